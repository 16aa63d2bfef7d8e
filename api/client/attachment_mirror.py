"""Copies attachments from one gateway to another, so that each authority has its own copies.

Gateways of two authorities never connect to each other. An enrolled participant with a customs role reads the ledger
and the files at one gateway, and uploads them to the other. A file is identified by its hash, so the sender does not
matter.

Guarantees: every file that the source has and that a final statement from index `first` onwards refers to is copied. A
file that the destination already has costs one request. Missing files are retried in later runs, a few at a time. If
the destination is full, the run stops and the next one resumes there. Files that the destination has deleted are
neither restored nor waited for.

The entries are not proven, because the caller has no policy. A source that hides a statement therefore withholds its
file unnoticed here. The destination's list of wanted attachments, which comes from its own ledger, still names it.

It cannot restore a file that both gateways have lost. Needs httpx (the extra `client`), but neither grpc nor fastapi.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain
from typing import Any, Protocol

from comity._api.client.exchange import NotAuthenticated, NotFound, ProblemError, is_temporary_error
from comity._api.documents.attachments.kinds import PHOTO, AttachmentKind, references_of
from comity._ledger.archive.reader import read_bundle
from comity._ledger.errors import Malformed
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.statement import Statement, parse_statement

# Entries with missing attachments: how many of the newest are tracked, and how many are retried in one run.
WAITING_MAX = 10_000
RETRIES_PER_RUN = 200
# A photo arrives soon after its statement or never, so it is only retried within this many newest entries.
PHOTO_MAX_ENTRIES = 10_000
INTERNAL = 500


class AttachmentSource(Protocol):
    """The client methods needed to read attachments. `api.client.http.Client` implements them."""

    def status(self) -> dict[str, Any]: ...
    def tile(self, path: str) -> bytes: ...
    def attachment(self, sha256: str, *, statement_id: str | None = None) -> bytes: ...


class AttachmentDestination(Protocol):
    def has_attachment(self, sha256: str) -> bool: ...
    def attachments_about(self, subject: str) -> Iterable[dict[str, Any]]: ...
    def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool: ...


@dataclass(slots=True)
class MirrorResult:
    """The result of a mirror run. The next run starts at index `next` and retries the entries in `waiting`."""

    next: int
    copied: int = 0
    copied_bytes: int = 0
    there: int = 0
    missing: int = 0  # at the source: not uploaded yet, expired or deleted
    refused: int = 0  # by the destination
    waiting: list[int] = field(default_factory=list)  # least recently tried first
    unsent: int = 0  # photos never uploaded to the source, which is allowed
    deleted: int = 0  # deleted at the destination, so not copied again
    full: str = ""  # the destination's error, if it was full and so ended the run

    @property
    def is_whole(self) -> bool:
        """Return whether the destination has every required file. Photos are optional."""
        return not self.full and not self.missing and not self.refused and (not self.waiting or self.unsent > 0)


def statements_of(source: AttachmentSource, first: int, size: int) -> Iterator[tuple[int, Statement]]:
    """Yield the final statements with their indexes, from `first` up to `size`."""
    for bundle in range(first // TILE_WIDTH, -(-size // TILE_WIDTH)):
        for index, raw in enumerate(read_bundle(source, bundle, size), bundle * TILE_WIDTH):
            if index < first:
                continue
            try:
                yield index, parse_statement(raw)
            except Malformed:
                continue  # the genesis or a block record


def mirror(
    source: AttachmentSource, destination: AttachmentDestination, first: int = 0, waiting: Sequence[int] = ()
) -> MirrorResult:
    """Copy the files that the destination lacks, for every final statement from index `first` onwards.

    `waiting` lists earlier entries whose attachments were missing. These may arrive late (a device was offline) or
    never (a device was lost, or an envelope was deleted).
    """
    size = int(source.status()["final_size"])
    again = [index for index in waiting[:RETRIES_PER_RUN] if index < size]
    # A gateway that has just started may report a smaller log than before.
    beyond = [index for index in waiting[:RETRIES_PER_RUN] if index >= size]
    done = MirrorResult(next=max(first, size), waiting=[*waiting[RETRIES_PER_RUN:], *beyond])
    untried = set(again)
    for index, statement in chain(_statements_at(source, again, size), statements_of(source, first, size)):
        lacking, unsent = done.missing + done.refused, done.unsent
        for sha256, kind in references_of(statement.kind, statement.payload).items():
            _copy(source, destination, sha256.hex(), kind, statement, done)
        if done.full:  # resume at this entry once there is space
            done.next = max(first, index)
            done.waiting += sorted(untried)
            break
        untried.discard(index)
        if done.missing + done.refused > lacking or (done.unsent > unsent and index >= size - PHOTO_MAX_ENTRIES):
            done.waiting.append(index)
    if len(done.waiting) > WAITING_MAX:
        newest = set(sorted(done.waiting)[-WAITING_MAX:])
        done.waiting = [index for index in done.waiting if index in newest]
    return done


def _statements_at(source: AttachmentSource, indexes: Sequence[int], size: int) -> Iterator[tuple[int, Statement]]:
    """Yield the statements at these indexes in ascending order, fetching each bundle once."""
    wanted = set(indexes)
    for bundle in sorted({index // TILE_WIDTH for index in indexes}):
        start = bundle * TILE_WIDTH
        for index, statement in statements_of(source, start, min(size, start + TILE_WIDTH)):
            if index in wanted:
                yield index, statement


def _is_fatal(error: ProblemError) -> bool:
    """Return whether the error would recur for every other file. An internal error may affect only one."""
    return isinstance(error, NotAuthenticated) or (is_temporary_error(error) and error.status != INTERNAL)


def _was_deleted(destination: AttachmentDestination, name: str, subject: str) -> bool:
    """Return whether the destination reports the file as deleted."""
    try:
        files = destination.attachments_about(subject)
        return any(each["sha256"] == name and each["state"] == "deleted" for each in files)
    except ProblemError as error:
        if _is_fatal(error):
            raise
        return False


def _copy(
    source: AttachmentSource,
    destination: AttachmentDestination,
    name: str,
    kind: AttachmentKind,
    statement: Statement,
    done: MirrorResult,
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
        if _is_fatal(error):
            raise
        if error.code == "attachment_deleted":
            done.deleted += 1
        else:
            done.refused += 1
        return
    done.copied += 1
    done.copied_bytes += len(data)
