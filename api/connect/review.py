"""Reads the log again from its start, into scratch space: to replay, to fill a new output, and to reconcile."""

import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

from comity._api.connect.config import Output
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.followers.follower import EventSink
from comity._api.connect.followers.log_follower import LogFollower
from comity._api.connect.outputs.outbox import Outbox
from comity._api.connect.session import Session
from comity._api.connect.store import Store
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.errors import Misuse
from comity._ledger.tlog.policy import verify_checkpoint

Progress = Callable[[int, int], None]


@contextmanager
def scratch_store(beside: Store | None = None) -> Iterator[Store]:
    """Yield an empty store that is deleted afterwards. It may grow as large as the real one, so it lies beside it."""
    with (
        tempfile.TemporaryDirectory(prefix="scratch-", dir=None if beside is None else beside.path.parent) as folder,
        closing(Store(Path(folder), durable=False)) as store,
    ):
        yield store


def read_again(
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
                if only_new:
                    count += sum(outbox.put_new(each) for each in wanted if outbox.fate(each) is None)
                else:
                    count += sum(map(outbox.put, wanted))

    with scratch_store(store) as scratch:
        read_again(session, store, scratch, queue, progress)
    return count
