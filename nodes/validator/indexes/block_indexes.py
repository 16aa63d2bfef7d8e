"""Opens the indexes, and writes them together with each block."""

from collections.abc import Mapping, Sequence

from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.dwell_index import completed_intervals
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.set_aside import Writes
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.metrics import Metrics


class Indexes:
    """Implements `BlockIndexes` and `LedgerIndexes`. Without `lists`, those are built at the next start."""

    def __init__(
        self, records: RecordIndex, log_index: LogIndex, lists: StateLists | None, metrics: Metrics | None
    ) -> None:
        self._records = records
        self._log_index = log_index
        self._lists = lists
        self._metrics = metrics
        self._log_index_writes: Writes = {}

    def genesis_additions(self, state: Mapping[str, bytes]) -> Writes:
        return {**self._records.additions(state), **self._log_index.beginning()}

    def genesis_added(self) -> None:
        self._log_index.begun()

    def additions(
        self, statements: Sequence[Statement], time_ms: int, changes: Mapping[str, bytes | None], size: int
    ) -> Writes:
        self._log_index_writes = self._log_index.additions(statements, time_ms, changes)
        list_writes = {} if self._lists is None else self._lists.additions(changes, size)
        return {**self._records.additions(changes), **self._log_index_writes, **list_writes}

    def added(self, statements: Sequence[Statement], changes: Mapping[str, bytes | None]) -> None:
        self._records.added(changes)
        self._log_index.added(len(statements))
        if self._lists is not None:
            self._lists.added()
        if self._metrics is not None:
            for interval, side, took_ms in completed_intervals(self._log_index_writes):
                self._metrics.dwell_s.labels(interval, side).observe(took_ms / 1000)


def open_all_indexes(
    store: Store, chain: Chain, clock: Clock | None = None
) -> tuple[RecordIndex, LogIndex, StateLists]:
    """Open a validator's indexes. `clock` limits how long they work between two blocks."""
    records = RecordIndex(store)
    lists = StateLists(store, chain, records, clock)
    return records, LogIndex(store, chain, clock), lists


def open_without_lists(store: Store, chain: Chain) -> Indexes:
    """Open the indexes of a ledger that is rebuilt from its entries."""
    return Indexes(RecordIndex(store), LogIndex(store, chain), None, None)
