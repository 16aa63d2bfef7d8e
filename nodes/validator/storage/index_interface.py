"""What storage and catching up know of the indexes, which their caller supplies."""

from collections.abc import Callable, Mapping
from typing import Protocol

from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import Batch, Store
from comity._nodes.validator.execution.executor import BlockIndexes


class IndexOfRecords(Protocol):
    """The part of `RecordIndex` that a new ledger needs."""

    def additions(self, changes: Mapping[str, bytes | None], /) -> Batch: ...


class IndexOfLog(Protocol):
    """The part of `LogIndex` that a new ledger needs."""

    def beginning(self) -> Batch: ...

    def begun(self) -> None: ...


class LedgerIndexes(BlockIndexes, Protocol):
    """Indexes that follow a ledger from its genesis record on."""

    def genesis_additions(self, state: Mapping[str, bytes]) -> Batch:
        """Return the writes to store before a new ledger is initialised with this state."""
        ...

    def genesis_added(self) -> None:
        """Note that the ledger has been initialised."""


OpenIndexes = Callable[[Store, Chain], LedgerIndexes]
