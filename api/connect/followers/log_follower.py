"""Follows the whole log, for customs and auditors: checks it against the checkpoint, and executes it.

So nothing can be withheld, and each event has the exact record that it left behind, deadlines included. No entry is
used before it is proven to be part of a log that both authorities cosigned. Signatures and state roots are left to
them and to `comity audit`.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from comity._api.connect.followers.events import AFFECTED, DEADLINE, RecordEvent
from comity._api.connect.followers.follower import Batch, EventSink
from comity._api.connect.store import Store
from comity._contracts.audit.traced_execution import ChangedRecord, TracedExecution
from comity._contracts.execute import genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.archive.export import TileSource
from comity._ledger.archive.verified_blocks import LogPosition, verified_blocks
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis


class LogFollower:
    def __init__(self, source: TileSource, store: Store, participant: str, sink: EventSink) -> None:
        self._source = source
        self._store = store
        self._participant = participant
        self._sink = sink

    def follow(self, checkpoint: Checkpoint, until: int | None = None) -> Iterator[int]:
        """Read up to a verified checkpoint, or to the end of a block at `until`. Yield each stored position."""
        start = LogPosition(self._store.meta("position", 0), self._store.meta("frontier", b""))
        for blocks, position in verified_blocks(self._source, checkpoint, start, until=until):
            batch = Batch(self._store, self._participant)
            for block in blocks:
                if isinstance(block.record, Genesis):
                    batch.changes.update(genesis_state(block.record))
                else:
                    _execute(batch, block.record, block.statements())
            batch.commit(self._sink, position=position.size, frontier=position.frontier)
            yield position.size


def _execute(batch: Batch, block: BlockRecord, statements: Sequence[Statement]) -> None:
    execution = TracedExecution(batch, block.time_ms, block.height)
    execution.begin()
    for changed in execution.take_changed():
        _add_if_moved(batch, changed, RecordEvent(DEADLINE, "", str(block.time_ms), block.first, block.time_ms))
    for index, statement in enumerate(statements, block.first):
        outcome = execution.execute(statement, lambda _statement, _key: None)
        if outcome is not Outcome.ACCEPTED:
            raise Untrue("not_executed", f"entry {index}: this release gives {outcome.fact}; upgrade the connector")
        batch.saw(statement, index)
        event = RecordEvent(statement.kind, statement.sub, statement.id_hex, index, block.time_ms, 0, statement.raw)
        changed_records = execution.take_changed()
        own = next(each for each in changed_records if each.key == event.key)
        batch.add(replace(_with_record(event, own), states=execution.last_states()))
        for changed in changed_records:
            if changed is not own:
                _add_if_moved(batch, changed, replace(event, kind=AFFECTED))
    batch.changes.update(execution.changes)
    batch.meta["height"] = block.height


def _with_record(event: RecordEvent, changed: ChangedRecord) -> RecordEvent:
    version = getattr(changed.record, "version", None)
    states = {changed.contract.machines[0].name: changed.state}
    return replace(event, version=version, state=changed.state, states=states, record=changed.record.encode())


def _add_if_moved(batch: Batch, changed: ChangedRecord, cause: RecordEvent) -> None:
    if changed.state != batch.summary(changed.key).state:
        event = replace(cause, kind=f"{changed.contract.name}.{cause.kind}", subject=changed.subject)
        batch.add(_with_record(event, changed))
