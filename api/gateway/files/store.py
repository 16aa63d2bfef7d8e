"""Stores the files that statements name by hash: telemetry batches, envelopes, goods lists, photos and documents.

The files are in a folder with an SQLite index, or in a bucket with an index in PostgreSQL that several gateways share.
The index decides which files exist. A change is recorded as unsettled before the file is touched, so recovery from a
crash looks only at those files, and neither memory nor start time depends on the number of files.

Guarantees: when `put` returns, the file survives a crash. `get` returns only bytes with the requested hash: a corrupt
file is moved to `damaged/`, counted, and may be uploaded again. Total space, space per participant and retention time
are limited. Space is counted in disk blocks, so many small files cannot fill the disk unnoticed. A file that was
deleted or has expired is not accepted again, and only such a file is ever removed, once the index and the files
agree on the holds (`api.gateway.files.journals`).

`api.gateway.files.copying` copies files between gateways, and `api.gateway.access.access` decides who may read what.

## Attachments

Each gateway stores its attachments in its own `attachments.directory`, or in [shared storage](#shared-storage). A
gateway without `[attachments]` refuses declarations with private fields, and forgets enrolment requests at a restart.

A corrupt file is moved to `damaged/`, and counted in `comity_gateway_attachments_damaged`. A damaged or lost file still
expires, with all its versions in a bucket.
"""

import hashlib
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext

import structlog

from comity._api.documents.attachments.documents import parse_document_header
from comity._api.documents.attachments.envelope import parse_envelope
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, KINDS, TELEMETRY, AttachmentKind
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.attachment_index import AttachmentIndex, IndexedFile
from comity._api.gateway.files.journals import DELETIONS, Journals
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS
from comity._api.gateway.files.storage import file_format, folder
from comity._api.gateway.files.storage.database_id import database_id
from comity._api.gateway.files.storage.digest_cache import CHUNK_BYTES, DigestCache, chunk_digests
from comity._api.gateway.files.storage.file_format import MAX_OVERHEAD_BYTES, MAX_STORED_BYTES, AttachmentInfo
from comity._api.gateway.files.storage.interfaces import (
    DATABASE,
    BlobStore,
    Database,
    DeletionPaused,
    StorageUnavailable,
    hash_in,
)
from comity._api.gateway.files.storage.losses import count_losses, still_damaged
from comity._api.gateway.files.storage.missing_files import keep_missing, missing_files
from comity._api.gateway.files.storage.retention import Retention, announce_retention, announced_retentions
from comity._api.gateway.files.storage.upload_count import UploadCount
from comity._contracts.declaration.goods_list import parse_goods_list
from comity._ledger.errors import LedgerError, Malformed, Untrue

log = structlog.get_logger("comity.api.gateway.files.store")

MAGIC, BLOCK_BYTES = file_format.MAGIC, file_format.BLOCK_BYTES
HEADER_LENGTH_BYTES, MAX_HEADER_BYTES = file_format.HEADER_LENGTH_BYTES, file_format.MAX_HEADER_BYTES
PARTIAL, DAMAGED = folder.PARTIAL, folder.DAMAGED
DAY_S = 86_400
INDEX = "index.sqlite"
# Longer than any request to a bucket, so that a write which was given up has arrived or never will.
_SETTLE_AFTER_S = 600
# How long a request may spend on completing the index. A larger store is left to the background task.
_RECONCILE_IN_REQUEST_S = 5
# The rest stays free for holds and deletions, and for a validator or a lane on the same disk.
_DISK_SHARE_PERCENT = 90

# Entered around the transaction that records a deletion. It raises to prevent the deletion.
_Guard = Callable[[], AbstractContextManager[object]]


class QuotaExceeded(Exception):
    """The storage quota of the participant or of the gateway is exhausted."""


class AttachmentDeleted(Exception):
    """The attachment was deleted at this gateway and cannot be stored again."""


class AttachmentStore:
    """The attachment store. `wall_clock` returns seconds since the epoch. Calls block, and raise OSError.

    Only one process may use a folder: a second one gets DirectoryLocked. Shared storage is unavailable until
    `precondition` has returned without an OSError.
    """

    def __init__(
        self, limits: AttachmentLimits, wall_clock: Callable[[], float], precondition: Callable[[], None] | None = None
    ) -> None:
        self._limits = limits
        self._clock = wall_clock
        self._digests = DigestCache()
        # The database that the authority's gateways share, if they do.
        self.shared: Database | None = None
        self._blobs: BlobStore
        if limits.shared is not None:
            # First, because the command line names the missing extra by this module's library.
            from comity._api.gateway.files.storage.s3 import S3BlobStore  # noqa: I001
            from comity._api.gateway.files.storage.postgres import PostgresDatabase

            storage = limits.shared
            self.shared = PostgresDatabase(storage.database, storage.schema, storage.owner, precondition)
            self._blobs = S3BlobStore(storage.bucket, self.shared)
        else:
            self._blobs = folder.FolderBlobStore(limits.directory)
        self._index = AttachmentIndex(self.shared or limits.directory / INDEX)
        self._signed = [SignedRecords(self.shared or limits.directory / name, name) for name in (HOLDS, ERASURES)]
        holds, erasures = self._signed
        self._journals = Journals(self._index, holds, erasures, self._blobs, shared=self.shared is not None)
        self._uploads = None if self.shared else UploadCount(limits.directory, self._index._database)
        if self._uploads is not None:
            self._uploads.check()
            self._recover()

    def _recover(self) -> None:
        try:
            self._journals.sync()
        except OSError as error:  # files can still be read, and every deletion tries again
            log.error("stores_not_compared", error=str(error))
        if self._index.reconciled_s() is None:  # the folder is new, restored, or from an earlier release
            with self._index.locked(b""):  # one transaction, since each costs a sync
                self._index.recount_usage()
                for _ in self.reconcile():
                    pass
        for token, sha256, _ in self._index.unsettled():
            self._settle(sha256, token)

    def close(self) -> None:
        for records in self._signed:
            records.close()
        self._index.close()
        self._blobs.close()

    # ---- totals

    def __len__(self) -> int:
        return sum(each.files for each in self._index.usage().values())

    @property
    def used_bytes(self) -> int:
        return sum(each.taken_bytes for each in self._index.usage().values())

    @property
    def free_bytes(self) -> int:
        """The space that both the quota and the disk leave."""
        return max(0, self._capacity_bytes() - self.used_bytes)

    def _capacity_bytes(self) -> int:
        disk_free_bytes = self._blobs.free_bytes()
        if disk_free_bytes is None:
            return self._limits.quota_bytes
        return min(self._limits.quota_bytes, (self.used_bytes + disk_free_bytes) * _DISK_SHARE_PERCENT // 100)

    def _terminal_quota_bytes(self) -> int:
        """It is a share of the real space, so that one yard cannot fill a small disk either."""
        share_bytes = self._capacity_bytes() * self._limits.terminal_share_percent // 100
        return max(share_bytes, self._limits.participant_quota_bytes)

    def _senders_near_terminal_quota(self, percent: int) -> list[str]:
        return self._index._senders_above(self._terminal_quota_bytes() * percent // 100)

    @property
    def damaged(self) -> int:
        """The number of files that were moved to `damaged/`, and have not been stored again."""
        return len(still_damaged(map(hash_in, self._blobs.quarantined()), self._index._select))

    def _count_losses(self) -> int:
        return count_losses(self._index._database)

    def counts(self) -> dict[str, tuple[int, int]]:
        """Return the number of files and their total bytes for each kind."""
        usage = self._index.usage()
        return {name: (usage[name].files, usage[name].size_bytes) if name in usage else (0, 0) for name in KINDS}

    # ---- metadata

    def entry(self, sha256: bytes) -> AttachmentInfo | None:
        """Return the metadata of a stored file, or None. Reads only the index."""
        row = self._index.find(sha256)
        if row is None or row.kind not in KINDS:
            return None
        return AttachmentInfo(sha256, KINDS[row.kind], row.sender, row.stored_s, row.size_bytes)

    def is_deleted(self, sha256: bytes) -> bool:
        """Return whether the file was deleted or has expired at this gateway."""
        return self._index.is_deleted(sha256)

    def deletions(self, after: int, limit: int) -> list[tuple[int, bytes]]:
        """Return the deletions after a number, oldest first: the number of each, and the file's hash."""
        return self._index.deletions(after, limit)

    def is_damaged(self, sha256: bytes) -> bool:
        """Return whether a file with this hash was moved to `damaged/`."""
        return self._blobs.is_quarantined(sha256)

    def about(self, subject: str) -> list[bytes]:
        """Return the hashes of the files about a subject, including damaged ones, and of the files that it uploaded."""
        return list(dict.fromkeys([*self._index.about(subject), *self._index.sent_by(subject)]))

    def note_subject(self, sha256: bytes, subject: str) -> None:
        """Record the subject of a stored file, if it became known only after the upload."""
        with self._index.locked(sha256):
            if self._index.find(sha256) is not None:
                self._index.add(sha256, subject)

    def subjects(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file."""
        return self._index.subjects(sha256)

    def whose(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file, together with its sender."""
        sender = self.sender(sha256)
        return self.subjects(sha256) | ({sender} if sender is not None else frozenset())

    def sender(self, sha256: bytes) -> str | None:
        """Return who uploaded a file, even if it has been lost or damaged since."""
        return self._index.sender_of(sha256)

    # ---- content

    def put(
        self,
        sha256: bytes,
        kind: AttachmentKind,
        by: str,
        data: bytes,
        about: str | None = None,
        *,
        is_copy: bool = False,
        is_terminal: bool = False,
    ) -> bool:
        """Store a file durably. Return False if it was already stored.

        `about` is the subject of a file that does not name one itself. `is_copy` marks a copy from another gateway,
        which is not limited by the participant's quota. A terminal has a larger quota.

        Raises Untrue if the hash differs, Malformed if the bytes are not valid for the kind, AttachmentDeleted,
        QuotaExceeded or OSError.
        """
        if len(data) > kind.max_bytes:
            raise Malformed("too_large", f"expected at most {kind.max_bytes} bytes of {kind.name}, got {len(data)}")
        got = hashlib.sha256(data).digest()
        if got != sha256:
            raise Untrue("attachment_hash_differs", f"expected bytes of hash {sha256.hex()}, got {got.hex()}")
        kind.check(data)
        entry = AttachmentInfo(sha256, kind, by, int(self._clock()), len(data))
        subject = subject_in(kind, data) or about
        quota_bytes = self._terminal_quota_bytes() if is_terminal else self._limits.participant_quota_bytes
        with self._index.locked(sha256):
            if not self._is_new(sha256):
                return False
            token = self._reserve(entry, quota_bytes, is_copy=is_copy)
            # Before the file, so that an erasure finds it even if this upload never finishes.
            if subject is not None:
                self._index.add(sha256, subject)
        with self._index.locked(sha256):
            is_new = self._is_new(sha256)
            if is_new:
                self._blobs.write(sha256, file_format.encode_stored(entry, data))
                self._index.keep([_row_of(entry)])
                if self._uploads is not None:
                    self._uploads.add()
            self._index.mark_settled(token)
        if self._uploads is not None:
            self._uploads.copy()
        return is_new

    def _is_new(self, sha256: bytes) -> bool:
        if self._index.find(sha256) is not None:
            return False
        if self._index.is_deleted(sha256):
            raise AttachmentDeleted(f"{sha256.hex()} was deleted at this gateway, and cannot be uploaded again")
        return True

    def _reserve(self, entry: AttachmentInfo, of_sender: int, *, is_copy: bool) -> bytes:
        """Reserve a file's space within the quotas, and return the token of the unsettled upload.

        The file is written later, so that no gateway waits for another's write. An interrupted upload keeps its space
        until it is settled, because its file may have arrived.
        """
        index = self._index
        of_all = self._capacity_bytes()
        with index.quota_locked():
            if not is_copy and index.claimed_bytes(entry.sha256, entry.by) + entry.taken_bytes > of_sender:
                raise QuotaExceeded(f"{entry.by} has used its quota of {of_sender} bytes at this gateway")
            if index.claimed_bytes(entry.sha256) + entry.taken_bytes > of_all:
                limit = "quota" if of_all == self._limits.quota_bytes else "disk space"
                raise QuotaExceeded(f"this gateway has used its {limit} of {of_all} bytes of attachments")
            return index.mark_unsettled(entry.sha256, entry.stored_s, entry.by, entry.taken_bytes)

    def get(self, sha256: bytes) -> bytes | None:
        """Return the bytes with this hash, or None. A corrupt file is moved to `damaged/`."""
        if self._index.find(sha256) is None:
            return None
        try:
            found = self._read(sha256)
        except LedgerError:
            found = None
        return self._settle(sha256) if found is None else found[1]

    def _read(self, sha256: bytes) -> tuple[AttachmentInfo, bytes] | None:
        stored = self._blobs.read(sha256, 0, MAX_STORED_BYTES + 1)
        return None if stored is None else file_format.decode_stored(sha256, stored.data)

    def get_part(self, sha256: bytes, offset: int, length: int) -> bytes | None:
        """Return up to `length` bytes from `offset`, or None. The part is not verified: its reader must do that."""
        row = self._index.find(sha256)
        if row is None:
            return None
        stored = self._blobs.read(sha256, offset, MAX_OVERHEAD_BYTES + length)
        header_bytes = 0 if stored is None else stored.total_bytes - row.size_bytes
        if stored is not None and len(MAGIC) < header_bytes <= MAX_OVERHEAD_BYTES:
            return stored.data[header_bytes : header_bytes + length]
        data = self.get(sha256)  # moves a corrupt file to `damaged/`
        return None if data is None else data[offset : offset + length]

    def get_verified_part(self, sha256: bytes, offset: int, length: int) -> bytes | None:
        """Like `get_part`, but return only bytes of the file with this hash. The first part verifies the whole file."""
        return self._verified_part(sha256, offset, length, self._digests.find(sha256) if offset > 0 else None)

    def get_verified_head(self, sha256: bytes, length: int) -> bytes | None:
        """Return the verified start of a file. The rest is read only if the file has not been verified recently."""
        return self._verified_part(sha256, 0, length, self._digests.find(sha256))

    def _verified_part(self, sha256: bytes, offset: int, length: int, digests: list[bytes] | None) -> bytes | None:
        if digests is not None:
            first, stop = offset // CHUNK_BYTES, -(-(offset + length) // CHUNK_BYTES)
            chunks = self.get_part(sha256, first * CHUNK_BYTES, (stop - first) * CHUNK_BYTES)
            if chunks is not None and chunk_digests(chunks) == digests[first:stop]:
                return chunks[offset % CHUNK_BYTES :][:length]
        data = self.get(sha256)
        if data is None:
            return None
        if length < len(data):
            self._digests.add(sha256, data)
        return data[offset : offset + length]

    # ---- deletion

    def delete(self, sha256: bytes, *, absent: bool = False, guard: _Guard = nullcontext) -> bool:
        """Delete a file permanently, whether intact or damaged. Return False if it is not present.

        With `absent`, a missing file is recorded as deleted too, so that it cannot be uploaded later.
        """
        index = self._index
        # Asking the bucket also keeps an outage from recording deletions that cannot be carried out.
        is_damaged = self._blobs.is_quarantined(sha256)
        with guard(), index.locked(sha256):
            self._check_not_paused()
            is_present = is_damaged or index.find(sha256) is not None or bool(index.unsettled(sha256))
            if not is_present and not absent:
                return False
            index.delete(sha256, int(self._clock()))
            token = index.mark_unsettled(sha256, int(self._clock()))
        if not self._finish_deletion(sha256, token):
            raise DeletionPaused
        return is_present

    def _check_not_paused(self) -> None:
        if self._journals.is_paused():
            raise DeletionPaused

    def _prepare_deletion(self, sha256: bytes | None = None) -> None:
        """Bring back what an old database lacks. Call this before the holds are checked."""
        self._journals.sync(DELETIONS, HOLDS)
        if sha256 is not None:
            self._index_if_stored(sha256)

    def _index_if_stored(self, sha256: bytes) -> None:
        """A hold can cover a file by its sender and subject only if it is indexed."""
        if self._index.find(sha256) is None:
            self._settle(sha256)

    def _finish_deletion(self, sha256: bytes, token: bytes | None) -> bool:
        """Remove the bytes of a deleted file if both stores agree, and return whether they are gone."""
        self._journals.sync(DELETIONS, HOLDS)
        with self._index.locked(sha256):
            is_deleted = self._index.is_deleted(sha256)
            if is_deleted and self._journals.is_paused():
                is_stored = self._blobs.read(sha256, 0, 1) is not None
                if is_stored and self._journals.late_holds():
                    log.error("deletion_suspended", attachment=sha256.hex())
                    self._index._suspend_deletion(sha256)
                    self._reindex(sha256)
                    is_deleted = False
                elif is_stored or self._blobs.is_quarantined(sha256):
                    return False
            elif is_deleted:
                self._blobs.purge(sha256)
                self._index.delete(sha256, int(self._clock()))
            if token is not None:
                self._index.mark_settled(token)
        return is_deleted

    def is_purged(self, sha256: bytes) -> bool:
        """Return whether the file was deleted and its bytes are gone. An interrupted deletion is finished first."""
        return self._index.is_deleted(sha256) and self._finish_deletion(sha256, None)

    def sweep(
        self, agreed_s: float, held: Callable[[bytes], bool] = lambda _: False, *, guard: _Guard = nullcontext
    ) -> int:
        """Delete the files that have expired or whose deletion is pending, except `held` ones. Return their number.

        A file must have expired by both the local clock and `agreed_s`, a time that the cosigners confirm. This
        prevents one clock that jumps ahead from destroying files.
        """
        if self._index.may_lack_holds() or self._journals.is_paused():
            log.warning("expiry_paused_after_restore")
            return 0
        now_s, deleted = int(min(self._clock(), agreed_s)), 0
        for sha256 in self._index.pending_deletions():
            # One that is not stored yet has no known sender, so a hold on that sender would be overlooked.
            deleted += self._index.find(sha256) is not None and not held(sha256) and self.delete(sha256, guard=guard)
        if self.shared is not None:
            for sha256 in filter(self._index.find, missing_files(self.shared)):
                if held(sha256):  # so it was lost, not erased
                    keep_missing(self.shared, [sha256])
                else:
                    deleted += self.delete(sha256, guard=guard)
        retention_s = self._retention_s(now_s)
        for kind in KINDS.values():
            for sha256 in self._index.stored_until(kind.name, now_s - retention_s[kind]):
                deleted += not held(sha256) and self.delete(sha256, guard=guard)
        deleted += self._sweep_damaged(now_s, retention_s, held, guard)
        if deleted:
            log.info("attachments_over", deleted=deleted)
        return deleted

    def _sweep_damaged(
        self, now_s: int, retention_s: dict[AttachmentKind, int], held: Callable[[bytes], bool], guard: _Guard
    ) -> int:
        """Delete the lost and damaged files that have expired. A bucket may still have them as older versions."""
        deleted, longest_s = 0, max(retention_s.values())  # for a file whose kind is unknown
        for sha256, kind, stored_s in self._index.forgotten(now_s):
            if now_s - stored_s >= (retention_s[KINDS[kind]] if kind in KINDS else longest_s) and not held(sha256):
                deleted += self.delete(sha256, absent=True, guard=guard)
        for name, written_s in self._blobs.quarantined().items():
            sha256 = hash_in(name)
            if now_s - written_s < longest_s or held(sha256):
                continue
            self._prepare_deletion()
            if sha256 and self._index.find(sha256) is None:
                deleted += self.delete(sha256, guard=guard)
                continue
            with guard():  # an intact copy has returned, or this is no attachment
                self._check_not_paused()
                self._blobs.remove_quarantined(name)
        return deleted

    def _due_deletions(self) -> set[bytes]:
        """Return the pending deletions that a sweep would carry out now, unless a hold covers them."""
        rows = self._index._select("pending_deletions", "sha256", "JOIN files USING (sha256)")
        return set() if not rows or self._journals.is_paused() else {row[0] for row in rows}

    def announce_retention(self, gateway: str) -> None:
        """Keep the gateways that share this store from deleting files earlier than this one would."""
        if self.shared is not None:
            announce_retention(self.shared, gateway, Retention.of(self._limits), int(self._clock()))

    def _retention_s(self, now_s: int) -> dict[AttachmentKind, int]:
        others = {} if self.shared is None else announced_retentions(self.shared, now_s)
        retentions = [Retention.of(self._limits), *others.values()]
        days = {
            kind: max(each.telemetry_days if kind is TELEMETRY else each.envelope_days for each in retentions)
            for kind in KINDS.values()
        }
        return {kind: min(each * DAY_S, 1 << 62) for kind, each in days.items()}  # the databases count in 64 bits

    # ---- repair

    def settle_interrupted(self) -> None:
        """Finish the uploads and deletions that a crash or an outage has interrupted, at any gateway."""
        for token, sha256, since_s in self._index.unsettled():
            is_over = abs(self._clock() - since_s) >= _SETTLE_AFTER_S
            if is_over or self._index.is_deleted(sha256):
                self._settle(sha256, token if is_over else None)

    def is_reconciliation_due(self) -> bool:
        last_s = self._index.reconciled_s()
        is_same_database = self._index.reconciled_database() == self._database_id()
        is_old = last_s is None or abs(self._clock() - last_s) >= DAY_S
        return is_old or not is_same_database or self._journals.late_holds() is not None

    def _complete_index(self) -> None:
        """Raise StorageUnavailable while the index may lack files, because an erasure would overlook them.

        That is so from a change of the shared database, which may be a rollback, until the next reconciliation.
        """
        if self.shared is None or self._index.reconciled_database() == self._database_id():
            return
        until_s = time.monotonic() + _RECONCILE_IN_REQUEST_S
        for _ in self.reconcile():
            if time.monotonic() > until_s:
                raise StorageUnavailable(DATABASE, "it may lack files, and is being compared with the bucket")

    def _database_id(self) -> str:
        return "" if self.shared is None else str(database_id(self.shared))

    def reconcile(self) -> Iterator[int]:
        """Compare the index with all stored files, which others may have added or removed. Yields after each 256th."""
        database, late_holds = self._database_id(), self._journals.late_holds()
        for first_byte in range(256):
            for sha256 in self._index.hashes(first_byte).symmetric_difference(self._blobs.hashes(first_byte)):
                self._settle(sha256)
            yield first_byte
        self._index.mark_reconciled(int(self._clock()), database)
        self._journals.mark_checked(late_holds)

    def _settle(self, sha256: bytes, token: bytes | None = None) -> bytes | None:
        """Make the index and the stored file agree, and return its content if it is intact."""
        with self._index.locked(sha256):
            if not self._index.is_deleted(sha256):
                data = self._reindex(sha256)
                if token is not None:
                    self._index.mark_settled(token)
                return data
        self._finish_deletion(sha256, token)
        return None

    def _reindex(self, sha256: bytes) -> bytes | None:
        row = self._index.find(sha256)
        try:
            found = self._read(sha256)
            if found is not None and row is None:
                self._index.keep([_row_of(found[0])], subject_in(found[0].kind, found[1]))
        except LedgerError as error:
            log.error("attachment_damaged", attachment=sha256.hex(), why=str(error))
            self._blobs.quarantine(sha256)
            self._index.forget([sha256])
            return None
        if found is None and row is not None:
            self._blobs.check()
            log.error("attachment_gone", attachment=sha256.hex())
            self._index._record_loss(sha256)
        return None if found is None else found[1]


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
