"""Reads the log again from its start, into scratch space: to replay, to fill a new output, and to reconcile."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from comity.api.connect._config import Output
from comity.api.connect._followers.events import RecordEvent
from comity.api.connect._followers.follower import NOTE, EventSink
from comity.api.connect._followers.log_follower import LogFollower
from comity.api.connect._inputs.inbox import DONE, split_ctis
from comity.api.connect._outputs.outbox import Outbox
from comity.api.connect._session import Session
from comity.api.connect._store import Store
from comity.ledger.archive.proofs import ArchiveFolder
from comity.ledger.errors import Misuse
from comity.ledger.tlog.policy import verify_checkpoint

Progress = Callable[[int, int], None]
_SHOWN_DIFFERENCES = 100


@contextmanager
def scratch_store(beside: Store | None = None) -> Iterator[Store]:
    """Yield an empty store that is deleted afterwards. It may grow as large as the real one, so it lies beside it."""
    with (
        tempfile.TemporaryDirectory(prefix="scratch-", dir=None if beside is None else beside.path.parent) as folder,
        closing(Store(Path(folder), durable=False)) as store,
    ):
        yield store


def _read_again(
    session: Session, store: Store, scratch: Store, sink: EventSink, progress: Progress, archive: Path | None = None
) -> int:
    """Give `sink` every event up to the connector's position, or to the end of a shorter archive. Return that size."""
    if archive is None:
        follower, checkpoint = session.follower(scratch, sink), session.ledger.checkpoint()
    elif session.reads_whole_log:
        folder = ArchiveFolder(archive)
        checkpoint = session.ledger.verified(lambda: verify_checkpoint(folder.checkpoint(), session.ledger.policy))
        follower = LogFollower(folder, scratch, session.me.id, sink)
    else:
        raise Misuse(f"{session.me.id} sees only a part of the log: leave out the archive, to compare with the gateway")
    end = min(store.meta("position", 0), checkpoint.size)
    for position in follower.follow(checkpoint, end):
        progress(position, end)
    return int(end)


def replay(
    session: Session, store: Store, output: Output, first: int, progress: Progress, *, only_new: bool = False
) -> int:
    """Queue an output's events from the index `first` again, with the same ids. Return how many."""
    outbox, count = Outbox(store, output.name), 0

    def queue(events: Sequence[RecordEvent]) -> None:
        nonlocal count
        if wanted := session.wanted(output, events, first):
            with store.transaction():
                count += sum(outbox.put(each) for each in wanted if not (only_new and outbox.has_seen(each)))

    with scratch_store(store) as scratch:
        _read_again(session, store, scratch, queue, progress)
    return count


@dataclass(slots=True)
class Reconciliation:
    """`expected` counts each output's events. `differences` describes the first of `difference_count`."""

    size: int = 0
    expected: dict[str, int] = field(default_factory=dict)
    statements: int = 0
    differences: list[str] = field(default_factory=list)
    difference_count: int = 0
    queued_again: int = 0

    def differs(self, what: str) -> None:
        self.difference_count += 1
        if len(self.differences) < _SHOWN_DIFFERENCES:
            self.differences.append(what)


def reconcile(
    session: Session, store: Store, archive: Path | None, progress: Progress, *, repair: bool = False
) -> Reconciliation:
    """Check that each event was delivered, is queued or is a dead letter, and that each decision is on the log."""
    found = Reconciliation(expected={output.name: 0 for output in session.config.outputs})

    def compare(events: Sequence[RecordEvent]) -> None:
        for output in session.config.outputs:
            outbox = Outbox(store, output.name)
            for event in session.wanted(output, events, store.meta(f"first/{output.name}", 0)):
                found.expected[output.name] += 1
                if not outbox.has_seen(event):
                    found.differs(
                        f"{output.name}: {event.kind} about {event.subject}, entry {event.index}, was never sent"
                    )
                    found.queued_again += repair and outbox.put(event)

    with scratch_store(store) as scratch:
        found.size = _read_again(session, store, scratch, compare, progress, archive)
        _compare_statements(store, scratch, found)
        if session.reads_whole_log:
            _compare_state(store, scratch, found)
    return found


def _compare_statements(store: Store, scratch: Store, found: Reconciliation) -> None:
    for source, name, packed in store.stream("SELECT input, name, ctis FROM inbox WHERE status = ?", DONE):
        for cti in split_ctis(packed):
            index = store.value("SELECT entry FROM signed WHERE cti = ?", cti)
            if index is not None and index >= found.size:
                continue
            found.statements += 1
            if scratch.value("SELECT entry FROM signed WHERE cti = ?", cti) is None:
                found.differs(f"{source}: a statement for {name} is not on the log")


def _compare_state(store: Store, scratch: Store, found: Reconciliation) -> None:
    """The records can be compared only if the connector has not read beyond the archive."""
    with store.snapshot():
        if store.meta("position", 0) == found.size:
            for key, value in scratch.stream("SELECT key, value FROM state"):
                if not key.startswith(NOTE) and store.get(key) != value:
                    found.differs(f"the connector's copy of {key} is not what the log gives")
