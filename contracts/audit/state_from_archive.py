"""Rebuilds the state from the entries of an archive by re-executing every block.

The state after each complete block must have the root that the log records; otherwise `Untrue` is raised. Memory use
does not grow with the log.

Signatures and inclusion in a checkpoint are not checked here. The caller verifies hashes while reading
(`ledger.archive.entries`); `comity audit` verifies everything.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from comity._contracts.audit.replay import ContractReplay
from comity._contracts.catalogue import contract_of, read_record
from comity._ledger.audit.replay import execute_block
from comity._ledger.audit.state import AuditState
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry

# Called with each statement and its log index, after its block has been executed.
Observer = Callable[[int, Statement], None]


class ArchivedState:
    """The state rebuilt from an archive. Use it as a context manager: large states spill to a temporary file."""

    def __init__(self, observe: Observer | None = None) -> None:
        self._state = AuditState()
        self._replay = ContractReplay()
        self._observe = observe
        self.last_time_ms = 0  # of the last block, or of the genesis
        self.height = 0
        self.size = 0  # number of entries in the executed blocks

    def __enter__(self) -> ArchivedState:
        return self

    def __exit__(self, *_: object) -> None:
        self._state.close()

    def read(self, entries: Iterable[bytes], size: int) -> None:
        """Execute the complete blocks within the first `size` entries.

        Later entries are consumed but ignored, so that a hashing iterator runs to its end. Raises Malformed for an
        invalid entry, and Untrue if a block's result differs from its block record.
        """
        block: list[Statement] = []
        for index, raw in enumerate(entries):
            if index >= size:
                continue
            entry = parse_entry(raw)
            if isinstance(entry, Statement):
                block.append(entry)
                continue
            self._close_block(block, entry, index)
            block.clear()

    def _close_block(self, statements: list[Statement], record: BlockRecord | Genesis, index: int) -> None:
        execute_block(self._replay, self._state, statements, record)
        self.last_time_ms, self.size = record.time_ms, index + 1
        if isinstance(record, BlockRecord):
            self.height = record.height
        if self._observe is not None:
            for at, statement in enumerate(statements, index - len(statements)):
                self._observe(at, statement)

    def get(self, key: str) -> bytes | None:
        """Return the encoded record at `key`, or None."""
        return self._state.get(key)

    def prove(self, key: str) -> tuple[str, bytes | None, bytes]:
        """Return a key with its value, or None, and the encoded state proof of that."""
        return key, self._state.get(key), self._state.prove(key).encode()

    def records(self, contract: str) -> Iterator[Any]:
        """Yield every record of a contract."""
        prefix = f"{contract}/".encode()
        if contract_of(contract) is not None:
            for key, raw in self._state.records():
                if key.startswith(prefix):
                    yield read_record(contract, raw)[1]
