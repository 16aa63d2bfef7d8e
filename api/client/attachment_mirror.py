"""Copies the files that statements name by hash from one gateway to another, so that each authority has its own copies.

Gateways of two authorities never connect to each other. An enrolled participant with a customs role reads the ledger
and the files at one gateway, and uploads them to the other. A file is known by its hash, so it does not matter who sent
it.

Promises: every file that a final statement from `first` on names, and that the source has, is copied. A file that is
there already costs one question. After an interruption, it continues where it was told to begin. It asks for missing
files again in later runs, a few at a time. Where the destination is full, it stops, and the next run begins there. It
does not bring back or wait for files that the destination has deleted.

Does not: restore a file that both gateways have lost, or copy files that no final statement names.

Needs httpx (`comity[client]`), but neither grpc nor fastapi.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain
from typing import Any, Protocol

from comity.api.attachments.kinds import PHOTO, Kind, references_of
from comity.api.client.exchange import NotAuthenticated, NotFound, ProblemError, may_pass
from comity.ledger.errors import Malformed
from comity.ledger.merkle import TILE_WIDTH
from comity.ledger.statement import Statement, parse_statement
from comity.ledger.tlog.tiles import decode_entry_bundle, entries_path

# Entries whose attachments were not there: so many are remembered, the newest, and so many asked for in one run.
WAITING_MAX = 10_000
WAITING_AT_ONCE = 200
# A photo comes with its statement or soon after it, or stays where it was taken: looked for in so many newest entries.
PHOTO_MAX_ENTRIES = 10_000
INTERNAL = 500


class Source(Protocol):
    """What of a client is needed: `api.client.http.Client` has it."""

    def status(self) -> dict[str, Any]: ...
    def tile(self, path: str) -> bytes: ...
    def attachment(self, sha256: str, *, statement_id: str | None = None) -> bytes: ...


class Destination(Protocol):
    def has_attachment(self, sha256: str) -> bool: ...
    def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool: ...


@dataclass(slots=True)
class Mirrored:
    """What a run came to. `next` is the entry at which the next run begins; `waiting`, what it asks for again."""

    next: int
    copied: int = 0
    copied_bytes: int = 0
    there: int = 0
    missing: int = 0  # at the source: not sent yet, over, or deleted
    refused: int = 0  # by the destination
    waiting: list[int] = field(default_factory=list)  # those not asked for for longest first
    unsent: int = 0  # photos that nobody has left at the source: they may stay where they were taken
    deleted: int = 0  # at the destination, which does not want it back
    full: str = ""  # what the destination says that has no room; it ended the run

    @property
    def is_whole(self) -> bool:
        """Whether all is there that has to be: photos may stay where they were taken."""
        return not self.full and not self.missing and not self.refused and (not self.waiting or self.unsent > 0)


def statements_of(source: Source, first: int, size: int) -> Iterator[tuple[int, Statement]]:
    """The final statements from entry `first` up to `size`."""
    for bundle in range(first // TILE_WIDTH, -(-size // TILE_WIDTH)):
        start = bundle * TILE_WIDTH
        width = min(TILE_WIDTH, size - start)
        for offset, raw in enumerate(decode_entry_bundle(source.tile(entries_path(bundle, width)), width)):
            if start + offset < first:
                continue
            try:
                yield start + offset, parse_statement(raw)
            except Malformed:
                continue  # the genesis or a block record


def mirror(source: Source, destination: Destination, first: int = 0, waiting: Sequence[int] = ()) -> Mirrored:
    """Copy what is missing at the destination, of every final statement from entry `first` on.

    `waiting`: entries before that whose attachments were not there. They may come: a device sends its batches when its
    link is back. Or never: a device was lost, an envelope deleted.
    """
    size = int(source.status()["final_size"])
    again = [index for index in waiting[:WAITING_AT_ONCE] if index < size]
    # A gateway that has just begun may know of less than there was.
    beyond = [index for index in waiting[:WAITING_AT_ONCE] if index >= size]
    done = Mirrored(next=max(first, size), waiting=[*waiting[WAITING_AT_ONCE:], *beyond])
    unasked = set(again)
    for index, statement in chain(_statements_at(source, again, size), statements_of(source, first, size)):
        lacking, unsent = done.missing + done.refused, done.unsent
        for sha256, kind in references_of(statement.kind, statement.payload).items():
            _copy(source, destination, sha256.hex(), kind, statement, done)
        if done.full:  # this one and all after it, once there is room
            done.next = max(first, index)
            done.waiting += sorted(unasked)
            break
        unasked.discard(index)
        if done.missing + done.refused > lacking or (done.unsent > unsent and index >= size - PHOTO_MAX_ENTRIES):
            done.waiting.append(index)
    if len(done.waiting) > WAITING_MAX:
        newest = set(sorted(done.waiting)[-WAITING_MAX:])
        done.waiting = [index for index in done.waiting if index in newest]
    return done


def _statements_at(source: Source, indexes: Sequence[int], size: int) -> Iterator[tuple[int, Statement]]:
    """The statements at these entries, by rising indexes; what is in one bundle is fetched once."""
    wanted = set(indexes)
    for bundle in sorted({index // TILE_WIDTH for index in indexes}):
        start = bundle * TILE_WIDTH
        for index, statement in statements_of(source, start, min(size, start + TILE_WIDTH)):
            if index in wanted:
                yield index, statement


def _ends_the_run(error: ProblemError) -> bool:
    """Whether every other file would be answered the same. A gateway that fails over one file may take the next."""
    return isinstance(error, NotAuthenticated) or (may_pass(error) and error.status != INTERNAL)


def _was_deleted(destination: Destination, name: str, subject: str) -> bool:
    """Whether the destination says so; one of a release before cannot."""
    about = getattr(destination, "attachments_about", None)
    if about is None:
        return False
    try:
        return any(each["sha256"] == name and each["state"] == "deleted" for each in about(subject))
    except ProblemError as error:
        if _ends_the_run(error):
            raise
        return False


def _copy(
    source: Source, destination: Destination, name: str, kind: Kind, statement: Statement, done: Mirrored
) -> None:
    if destination.has_attachment(name):
        done.there += 1
        return
    try:
        data = source.attachment(name, statement_id=statement.id_hex)
    except NotFound:
        if _was_deleted(destination, name, statement.sub):
            done.deleted += 1
        elif kind is PHOTO:
            done.unsent += 1
        else:
            done.missing += 1
        return
    except ProblemError as error:
        if error.status != INTERNAL:
            raise
        done.missing += 1
        return
    try:
        destination.put_attachment(kind.media_type, data, statement_id=statement.id_hex)
    except ProblemError as error:
        if error.code == "attachments_full":
            done.full = str(error)
            return
        if _ends_the_run(error):
            raise
        if error.code == "attachment_deleted":
            done.deleted += 1
        else:
            done.refused += 1
        return
    done.copied += 1
    done.copied_bytes += len(data)
