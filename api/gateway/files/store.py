"""Stores the files that statements name by hash: telemetry batches, envelopes, goods lists, photos and documents.

Each file is stored under its SHA-256, after a header with its sender, its time and a hash of these. A gateway cannot
recover these files from the validators, so each is written atomically: to a temporary name, synced, renamed, and then
the folder is synced.

Guarantees: when `put` returns, the file survives a crash. `get` returns only bytes with the requested hash: a corrupt
file is moved to `damaged/`, counted, and may be uploaded again. Total space, space per participant and retention time
are limited. Space is counted in disk blocks, so many small files cannot fill the disk or memory unnoticed. A file that
was deleted or has expired is not accepted again.

`api.gateway.files.copying` copies files between gateways, and `api.gateway._access.access` decides who may read what.

Only one process may use the folder: a second one is refused.
"""

from __future__ import annotations

import fcntl
import hashlib
import os
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from threading import Lock
from typing import BinaryIO, cast

import structlog

from comity.api.attachments.documents import parse_document_header
from comity.api.attachments.envelope import parse_envelope
from comity.api.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, HASH_BYTES, KINDS, TELEMETRY, AttachmentKind
from comity.api.gateway.config import AttachmentLimits
from comity.api.gateway.files.attachment_index import AttachmentIndex, IndexedFile
from comity.contracts.declaration.goods_list import parse_goods_list
from comity.ledger.cbor import decode, encode
from comity.ledger.errors import LedgerError, Malformed, Untrue

log = structlog.get_logger("comity.api.gateway.files.store")

MAGIC = b"comity attachment 1\n"
HEADER_LENGTH_BYTES = 2
MAX_HEADER_BYTES = 512
BLOCK_BYTES = 4096  # the block size of most file systems
DAY_S = 86_400
PARTIAL = "partial"
DAMAGED = "damaged"
INDEX = "index.sqlite"
FILE_MODE = 0o600
DIRECTORY_MODE = 0o700


@dataclass(frozen=True, slots=True)
class AttachmentInfo:
    """The metadata of a stored attachment."""

    sha256: bytes
    kind: AttachmentKind
    by: str
    stored_s: int
    size_bytes: int

    @property
    def taken_bytes(self) -> int:
        """The disk space that the file uses, in whole blocks, assuming the longest possible header."""
        file_bytes = len(MAGIC) + HEADER_LENGTH_BYTES + HASH_BYTES + MAX_HEADER_BYTES + self.size_bytes
        return -(-file_bytes // BLOCK_BYTES) * BLOCK_BYTES


class QuotaExceeded(Exception):
    """The storage quota of the participant or of the gateway is exhausted."""


class AttachmentDeleted(Exception):
    """The attachment was deleted at this gateway and cannot be stored again."""


class DirectoryLocked(Exception):
    """Another process has locked the attachments folder."""


class AttachmentStore:
    """The on-disk attachment store of one gateway. `wall_clock` returns seconds since the epoch. Calls block."""

    def __init__(self, limits: AttachmentLimits, wall_clock: Callable[[], float]) -> None:
        self._limits = limits
        self._clock = wall_clock
        self._root = limits.directory
        self._entries: dict[bytes, AttachmentInfo] = {}
        self._used_by: Counter[str] = Counter()
        # Running totals by kind: there may be millions of files, and metrics are read on the event loop.
        self._number_of: Counter[str] = Counter()
        self._bytes_of: Counter[str] = Counter()
        self.used_bytes = 0
        self.damaged = 0
        self._changing = Lock()  # the gateway calls from threads
        self._root.mkdir(parents=True, exist_ok=True, mode=DIRECTORY_MODE)
        self._lock = (self._root / "lock").open("ab")
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            self._lock.close()
            raise DirectoryLocked(f"{self._root}: another gateway keeps its attachments in this directory") from error
        for name in (PARTIAL, DAMAGED):
            (self._root / name).mkdir(exist_ok=True, mode=DIRECTORY_MODE)
        self._index = AttachmentIndex(self._root / INDEX)
        self._load()

    def close(self) -> None:
        with self._changing:
            self._index.close()
        self._lock.close()

    def _load(self) -> None:
        for left in (self._root / PARTIAL).iterdir():
            left.unlink()  # this upload was never acknowledged
        self.damaged = sum(1 for _ in (self._root / DAMAGED).iterdir())
        for folder in sorted(self._root.iterdir()):
            if len(folder.name) != 2 or not folder.is_dir():
                continue
            first_byte = _hash_in(folder.name)
            known = self._index.kept(first_byte[0]) if first_byte else {}
            unknown = []
            for name in sorted(os.listdir(folder)):
                file = known.pop(_hash_in(name), None)
                if file is not None and file.kind in KINDS:
                    self._add(
                        AttachmentInfo(file.sha256, KINDS[file.kind], file.sender, file.stored_s, file.size_bytes)
                    )
                    continue
                entry = self._read(folder / name)
                if entry is not None:
                    unknown.append(entry)
                    self._add(entry)
            if unknown:
                self._index.keep(map(_row_of, unknown))
            if known:
                self._index.forget(known)

    def _read(self, path: Path) -> AttachmentInfo | None:
        """Read the metadata of a file that is missing from the index, after an upgrade or a crash."""
        try:
            with path.open("rb") as file:
                entry = _read_header(file, bytes.fromhex(path.name), path.stat().st_size)
                if self._index.is_deleted(entry.sha256):
                    path.unlink()  # a crash interrupted its deletion
                    return None
                if entry.kind in _SUBJECTS and not self._index.subjects(entry.sha256):
                    self._index.add(entry.sha256, _SUBJECTS[entry.kind](_read_bytes(file, entry)))
                return entry
        except (LedgerError, ValueError) as error:
            self._set_aside(path, str(error))
            return None

    def __len__(self) -> int:
        return len(self._entries)

    def counts(self) -> dict[str, tuple[int, int]]:
        """Return the number of files and their total bytes for each kind."""
        return {name: (self._number_of[name], self._bytes_of[name]) for name in KINDS}

    def entry(self, sha256: bytes) -> AttachmentInfo | None:
        """Return the metadata of a stored file, or None. Does not access the disk."""
        return self._entries.get(sha256)

    def is_deleted(self, sha256: bytes) -> bool:
        """Return whether the file was deleted or has expired at this gateway."""
        with self._changing:
            return self._index.is_deleted(sha256)

    def deletions(self, after: int, limit: int) -> list[tuple[int, bytes]]:
        """Return the deletions after a number, oldest first: the number of each, and the file's hash."""
        with self._changing:
            return self._index.deletions(after, limit)

    def is_damaged(self, sha256: bytes) -> bool:
        """Return whether a file with this hash was moved to `damaged/`."""
        return (self._root / DAMAGED / sha256.hex()).exists()

    def about(self, subject: str) -> list[bytes]:
        """Return the hashes of the files about a subject, including damaged ones, and of the files that it uploaded."""
        with self._changing:
            indexed = self._index.about(subject)
            left = [entry.sha256 for entry in self._entries.values() if entry.by == subject]
        return list(dict.fromkeys([*indexed, *left]))

    def note_subject(self, sha256: bytes, subject: str) -> None:
        """Record the subject of a stored file, if it became known only after the upload."""
        with self._changing:
            if sha256 in self._entries:
                self._index.add(sha256, subject)

    def subjects(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file."""
        with self._changing:
            return self._index.subjects(sha256)

    def whose(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file, together with its sender."""
        entry = self._entries.get(sha256)
        return self.subjects(sha256) | ({entry.by} if entry is not None else frozenset())

    def put(
        self,
        sha256: bytes,
        kind: AttachmentKind,
        by: str,
        data: bytes,
        about: str | None = None,
        *,
        is_copy: bool = False,
    ) -> bool:
        """Store a file durably. Return False if it was already stored.

        `about` is the subject of a file that does not name one itself. `is_copy` marks a copy from another gateway,
        which is not limited by the participant's quota.

        Raises Untrue if the hash differs, Malformed if the bytes are not valid for the kind, Deleted, QuotaExceeded or
        OSError.
        """
        if len(data) > kind.max_bytes:
            raise Malformed("too_large", f"expected at most {kind.max_bytes} bytes of {kind.name}, got {len(data)}")
        got = hashlib.sha256(data).digest()
        if got != sha256:
            raise Untrue("attachment_hash_differs", f"expected bytes of hash {sha256.hex()}, got {got.hex()}")
        kind.check(data)
        entry = AttachmentInfo(sha256, kind, by, int(self._clock()), len(data))
        with self._changing:
            if sha256 in self._entries:
                return False
            if self._index.is_deleted(sha256):
                raise AttachmentDeleted(f"{sha256.hex()} was deleted at this gateway, and cannot be uploaded again")
            self._check_quota(entry, is_copy=is_copy)
            subject = subject_in(kind, data) or about
            # Index first: the next start removes the row of a file that was never written.
            self._index.keep([_row_of(entry)], subject)
            self._write(entry, data)
            self._add(entry)
        return True

    def get(self, sha256: bytes) -> bytes | None:
        """Return the bytes with this hash, or None. A corrupt file is moved to `damaged/`."""
        entry = self._entries.get(sha256)
        if entry is None:
            return None
        path = self._path(sha256)
        with self._changing:
            try:
                with path.open("rb") as file:
                    _read_header(file, sha256, path.stat().st_size)
                    data = _read_bytes(file, entry)
            except FileNotFoundError:
                if self._forget(entry):
                    log.error("attachment_gone", attachment=sha256.hex())
                return None
            except LedgerError as error:
                self._forget(entry)
                self._set_aside(path, str(error))
                return None
        return data

    def get_part(self, sha256: bytes, offset: int, length: int) -> bytes | None:
        """Return up to `length` bytes from `offset`, or None. A part cannot be verified: its reader must do that."""
        entry = self._entries.get(sha256)
        if entry is None:
            return None
        path = self._path(sha256)
        try:
            with path.open("rb") as file:
                _read_header(file, sha256, path.stat().st_size)
                file.seek(offset, os.SEEK_CUR)
                return file.read(length)
        except (FileNotFoundError, LedgerError):
            data = self.get(sha256)  # moves a corrupt file to `damaged/`
            return None if data is None else data[offset : offset + length]

    def delete(self, sha256: bytes, *, absent: bool = False) -> bool:
        """Delete a file permanently, whether intact or damaged. Return False if it is not present.

        With `absent`, a missing file is recorded as deleted too, so that it cannot be uploaded later.
        """
        with self._changing:
            entry = self._entries.get(sha256)
            damaged = self._root / DAMAGED / sha256.hex()
            is_damaged = damaged.exists()
            if entry is None and not is_damaged:
                if absent:
                    self._index.delete(sha256, int(self._clock()))
                return False
            # Index first: the next start deletes a file that a crash left behind.
            self._index.delete(sha256, int(self._clock()))
            if is_damaged:
                self._delete_damaged(damaged)
            if entry is not None:
                self._path(sha256).unlink(missing_ok=True)
                _sync_directory(self._path(sha256).parent)
                self._forget(entry)
            return True

    def _delete_damaged(self, path: Path) -> None:
        path.unlink(missing_ok=True)
        _sync_directory(path.parent)
        self.damaged -= 1

    def sweep(self, agreed_s: float, held: Callable[[bytes], bool] = lambda _: False) -> int:
        """Delete the files whose retention time has passed, except `held` ones, and return how many were deleted.

        A file must have expired by both the local clock and `agreed_s`, a time that the cosigners confirm. This
        prevents one clock that jumps ahead from destroying files.
        """
        now_s = min(self._clock(), agreed_s)
        expired = [e for e in list(self._entries.values()) if now_s - e.stored_s >= self._retention_s(e.kind)]
        expired = [entry for entry in expired if not held(entry.sha256)]
        for entry in expired:
            self.delete(entry.sha256)
        kept_aside = {path.name for path in (self._root / DAMAGED).iterdir() if held(_hash_in(path.name))}
        with self._changing:
            # The kind of a damaged file is unknown, so it gets the longest retention time.
            longest_s = max(self._retention_s(kind) for kind in KINDS.values())
            for path in list((self._root / DAMAGED).iterdir()):
                if path.name not in kept_aside and now_s - path.stat().st_mtime >= longest_s:
                    self._delete_damaged(path)
        if expired:
            log.info("attachments_over", deleted=len(expired))
        return len(expired)

    def _retention_s(self, kind: AttachmentKind) -> int:
        days = self._limits.telemetry_days if kind is TELEMETRY else self._limits.envelope_days
        return days * DAY_S

    # ---- the disk

    def _path(self, sha256: bytes) -> Path:
        name = sha256.hex()
        return self._root / name[:2] / name

    def _check_quota(self, entry: AttachmentInfo, *, is_copy: bool) -> None:
        limits = self._limits
        if not is_copy and self._used_by[entry.by] + entry.taken_bytes > limits.participant_quota_bytes:
            raise QuotaExceeded(
                f"{entry.by} has used its quota of {limits.participant_quota_bytes} bytes at this gateway"
            )
        if self.used_bytes + entry.taken_bytes > limits.quota_bytes:
            raise QuotaExceeded(f"this gateway has used its quota of {limits.quota_bytes} bytes of attachments")

    def _write(self, entry: AttachmentInfo, data: bytes) -> None:
        header = encode((entry.kind.name, entry.by, entry.stored_s))
        path = self._path(entry.sha256)
        partial = self._root / PARTIAL / path.name
        if not path.parent.exists():
            path.parent.mkdir(mode=DIRECTORY_MODE, exist_ok=True)
            _sync_directory(self._root)
        descriptor = os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, FILE_MODE)
        try:
            with os.fdopen(descriptor, "wb") as file:
                file.write(MAGIC + len(header).to_bytes(HEADER_LENGTH_BYTES, "big"))
                file.write(hashlib.sha256(header).digest() + header + data)
                file.flush()
                os.fsync(file.fileno())
            partial.replace(path)
        except BaseException:
            partial.unlink(missing_ok=True)
            raise
        _sync_directory(path.parent)

    def _set_aside(self, path: Path, why: str) -> None:
        log.error("attachment_damaged", attachment=path.name, why=why)
        aside = self._root / DAMAGED / path.name
        self.damaged += not aside.exists()
        path.replace(aside)

    def _add(self, entry: AttachmentInfo) -> None:
        self._entries[entry.sha256] = entry
        self._number_of[entry.kind.name] += 1
        self._bytes_of[entry.kind.name] += entry.size_bytes
        self._used_by[entry.by] += entry.taken_bytes
        self.used_bytes += entry.taken_bytes

    def _forget(self, entry: AttachmentInfo) -> bool:
        if self._entries.pop(entry.sha256, None) is None:
            return False
        self._number_of[entry.kind.name] -= 1
        self._bytes_of[entry.kind.name] -= entry.size_bytes
        self.used_bytes -= entry.taken_bytes
        self._used_by[entry.by] -= entry.taken_bytes
        if not self._used_by[entry.by]:
            del self._used_by[entry.by]
        return True


# The kinds of file that name their own subject, and how to read it.
_SUBJECTS: dict[AttachmentKind, Callable[[bytes], str]] = {
    ENVELOPE: lambda data: parse_envelope(data).subject,
    GOODS: lambda data: parse_goods_list(data).subject,
    DOCUMENT: lambda data: parse_document_header(data).subject,
}


def subject_in(kind: AttachmentKind, data: bytes) -> str | None:
    """Return the subject that a file names itself; None for kinds that name none. Raises Malformed."""
    return _SUBJECTS[kind](data) if kind in _SUBJECTS else None


def _row_of(entry: AttachmentInfo) -> IndexedFile:
    return IndexedFile(entry.sha256, entry.kind.name, entry.by, entry.stored_s, entry.size_bytes)


def _hash_in(name: str) -> bytes:
    """Return the hash in a file name, or empty bytes if the name is not hexadecimal."""
    try:
        return bytes.fromhex(name)
    except ValueError:
        return b""


def _read_header(file: BinaryIO, sha256: bytes, file_bytes: int) -> AttachmentInfo:
    """Parse the header of an attachment file. Raises Malformed if it is invalid."""
    start = file.read(len(MAGIC) + HEADER_LENGTH_BYTES)
    length = int.from_bytes(start[len(MAGIC) :], "big")
    if not start.startswith(MAGIC) or not 0 < length <= MAX_HEADER_BYTES or len(sha256) != HASH_BYTES:
        raise Malformed("bad_attachment_file", "not an attachment file: the header is missing or invalid")
    digest, header = file.read(HASH_BYTES), file.read(length)
    if hashlib.sha256(header).digest() != digest:
        raise Malformed("bad_attachment_file", "the file header is corrupt: its hash does not match")
    kind, by, stored_s = cast("tuple[str, str, int]", decode(header))
    if kind not in KINDS:
        raise Malformed("bad_attachment_file", f"expected one of {', '.join(KINDS)}, got {kind!r:.40}")
    return AttachmentInfo(sha256, KINDS[kind], by, stored_s, file_bytes - file.tell())


def _read_bytes(file: BinaryIO, entry: AttachmentInfo) -> bytes:
    """Read the content after the header. Raises Untrue if its hash does not match."""
    data = file.read(entry.kind.max_bytes + 1)
    if hashlib.sha256(data).digest() != entry.sha256:
        raise Untrue("attachment_hash_differs", "the file content is corrupt: its hash does not match")
    return data


def _sync_directory(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
