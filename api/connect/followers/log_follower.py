"""Follows the whole log, for customs and auditors: checks it against the checkpoint, and executes it.

So nothing can be withheld, and each event has the exact record that it left behind, deadlines included. No entry is
used before it is proven to be part of a log that both authorities cosigned.
"""

from collections.abc import Iterator
from dataclasses import replace

from comity._api.connect.followers.events import AFFECTED, DEADLINE, RecordEvent
from comity._api.connect.followers.follower import Batch, EventSink
from comity._api.connect.store import Store
from comity._contracts.audit.follower import ChangedRecord, Effect, follow_blocks
from comity._ledger.archive.export import TileSource
from comity._ledger.archive.verified_blocks import LogPosition, verified_blocks
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis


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
            for effect in follow_blocks(batch, blocks):
                _add_events(batch, effect)
            batch.commit(self._sink, position=position.size, frontier=position.frontier)
            yield position.size


def _add_events(batch: Batch, effect: Effect) -> None:
    block, statement = effect.block, effect.statement
    if isinstance(block, Genesis):
        return
    if statement is None:
        batch.meta["height"] = block.height
        own, cause = None, RecordEvent(DEADLINE, "", str(block.time_ms), block.first, block.time_ms)
    else:
        batch.saw(statement, effect.entry)
        event = RecordEvent(
            statement.kind, statement.sub, statement.id_hex, effect.entry, block.time_ms, 0, statement.raw
        )
        own, cause = next(each for each in effect.changed if each.key == event.key), replace(event, kind=AFFECTED)
        batch.add(replace(_with_record(event, own), states=effect.states or {}))
    for changed in effect.changed:
        if changed is not own:
            _add_if_moved(batch, changed, cause)


def _with_record(event: RecordEvent, changed: ChangedRecord) -> RecordEvent:
    version = getattr(changed.record, "version", None)
    states = {changed.contract.machines[0].name: changed.state}
    return replace(event, version=version, state=changed.state, states=states, record=changed.record.encode())


def _add_if_moved(batch: Batch, changed: ChangedRecord, cause: RecordEvent) -> None:
    if changed.state != batch.summary(changed.key).state:
        event = replace(cause, kind=f"{changed.contract.name}.{cause.kind}", subject=changed.subject)
        batch.add(_with_record(event, changed))
