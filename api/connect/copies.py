"""Finds the copies of a declaration's sealed content that a connector has made, and that an erasure does not reach.

### Erasure

[An erasure](docs/reference/sealed-data.md#erasure) at the gateway also removes the erased values from the connector's
tables, and from every message that is sent or replayed afterwards. A received message is overwritten in `data` within
seconds after the connector has finished with it.

**An erasure does not remove** messages that were already sent, dead letters, the files in `openings`, or received
messages that still wait. `comity connect copies` lists them, so that you can delete them or ask their receivers to. It
counts every message that a receiver has not confirmed as possibly sent.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from comity._api.connect.config import CERTIFICATE_FILE, ConnectorConfig, Folder, Output
from comity._api.connect.dead_letters import REASON_SUFFIX, plain_file_name
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.inputs.inbox import WAITING
from comity._api.connect.outputs.outbox import Fate, Outbox
from comity._api.connect.outputs.rendering import file_name
from comity._api.connect.review import Progress, read_again, scratch_store
from comity._api.connect.session import Session
from comity._api.connect.store import Store
from comity._ledger.paths import exists, matching


@dataclass(frozen=True, slots=True)
class ContentCopy:
    """`kind` is `file`, `delivered`, `unconfirmed`, `waiting`, or `unknown` for a message about no known record."""

    channel: str
    kind: str
    where: str


def find_copies(session: Session, store: Store, ucr: str, progress: Progress) -> list[ContentCopy] | None:
    """Return the copies, or None if the connector has read nothing about this declaration."""
    events: list[RecordEvent] = []

    def keep(batch: Sequence[RecordEvent]) -> None:
        events.extend(each for each in batch if each.key == f"declaration/{ucr}")

    with scratch_store(store) as scratch:
        read_again(session, store, scratch, keep, progress)
    if not events:
        return None
    config, copies = session.config, list[ContentCopy]()
    for output in config.outputs:
        if output.opens and output.format != CERTIFICATE_FILE:
            copies += _sent(config, output, Outbox(store, output.name), events)
    return [*copies, *_received(config, store, ucr)]


def _sent(config: ConnectorConfig, output: Output, outbox: Outbox, events: list[RecordEvent]) -> Iterator[ContentCopy]:
    """The output's filters are ignored, because they may have been wider once."""
    channel, folders = f"out.{output.name}", [config.dead_letters / output.name]
    folders += [output.transport.path] if isinstance(output.transport, Folder) else []
    for event in events:
        name = file_name(event, output.format)
        paths = [path for each in folders for path in (each / name, each / f".{name}.part") if exists(path)]
        yield from (ContentCopy(channel, "file", str(path)) for path in paths)
        if outbox.past_fate(event) is Fate.DELIVERED:
            yield ContentCopy(channel, "delivered", f"{event.kind}, with the id {event.id}")
        elif not isinstance(output.transport, Folder) and outbox.fate(event) in (Fate.WAITING, Fate.DEAD):
            # Also without a recorded attempt: a crash or a broken connection after sending leaves none.
            yield ContentCopy(channel, "unconfirmed", f"{event.kind}, with the id {event.id}")


def _received(config: ConnectorConfig, store: Store, ucr: str) -> Iterator[ContentCopy]:
    for source in config.inputs:
        channel = f"in.{source.name}"
        if source.openings is not None:
            for path in matching(source.openings, f"{plain_file_name(ucr)}.{'?' * 16}.openings"):
                yield ContentCopy(channel, "file", str(path))
        for path in matching(config.dead_letters / source.name, "[!.]*"):
            if not path.name.endswith(REASON_SUFFIX):
                is_about = _mentions(path.with_name(path.name + REASON_SUFFIX), ucr)
                yield ContentCopy(channel, "file" if is_about else "unknown", str(path))
        waiting = "SELECT name, record FROM inbox WHERE status = ? AND input = ? ORDER BY seq"
        for name, record in store.rows(waiting, WAITING, source.name):
            if record == f"declaration/{ucr}" or "/" not in record:
                yield ContentCopy(channel, "waiting" if "/" in record else "unknown", f"{name}, in {store.path}")


def _mentions(path: Path, ucr: str) -> bool:
    with suppress(OSError):
        return ucr in path.read_text(encoding="utf-8", errors="replace").replace(":", " ").split()
    return False
