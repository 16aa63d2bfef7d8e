"""Merges gateways' folders into shared storage. The folders are only read.

Guarantees: a run can be interrupted anywhere and repeated, because it compares the two sides and keeps no position.
Holds arrive first, and a deletion before any copy of its file. A file is indexed only after it has been read back from
the bucket. What the shared database has recorded as deleted is never stored again.

Only a gateway can tell what a hold covers, since that needs the ledger. So while any hold stands, a file that one
gateway has deleted and another still has is stored with a pending deletion, which the gateways carry out unless the
file is held.

### Move existing gateways in

`comity gateway move-in` merges the folders of one or more gateways, or their backups, into shared storage. If some
files have no intact copy, it stores everything else and exits with 1; `--json` lists those files.

If the merged gateways disagree, these rules apply:

- A lift ends only the legal holds that it names. Another gateway's legal hold on the same subject stands.
- A hold on a truck stands, unless that very hold has been lifted at any of them.
- An erasure request that is open at one gateway is open.
- If one gateway has erased a file that another still has, the erasure wins, unless a legal hold covers the file. So
  while any legal hold is in force, the command stores such files. At their start, the gateways delete those that no
  hold covers, and they delete the others within an hour after the hold is lifted.
- If one gateway has erased a subject and another has older files about it, a warning tells you to run `comity erase`
  again. Newer files stay.
- Of a file that is damaged at one gateway, the oldest intact copy is stored.
- If you move another folder in later, it may have legal holds, and files that the shared storage has already deleted.
  The command then refuses, because a hold might cover those files. Pass `--skip-erased` to move the rest, and keep the
  folder, which has their only copy.

Until its folder has been moved in, a gateway treats the shared storage as unavailable, because it would otherwise
ignore that folder's holds and erasures. If one gateway lacks the storage settings, it goes on with its folder, and the
others report `storage_not_shared`.
"""

import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import chain

from comity._api.gateway.files.attachment_index import IndexedFile
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS, legal_holds_in_force
from comity._api.gateway.files.storage.file_format import MAX_STORED_BYTES, AttachmentInfo, decode_stored
from comity._api.gateway.files.storage.interfaces import BUCKET, StorageUnavailable, hash_in
from comity._api.gateway.files.store import subject_in
from comity._api.gateway.files.transfer import records
from comity._api.gateway.files.transfer.backup_folder import Progress
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.gateway.files.transfer.tables import FIRST_BYTES
from comity._ledger.errors import LedgerError, Misuse

_UPLOAD_THREADS = 8
# Each takes a lock, of which PostgreSQL has a few thousand.
_DELETIONS_PER_TRANSACTION = 200


@dataclass(slots=True)
class MoveReport:
    """The numbers count what this run added or skipped. The lists describe the result, so every run repeats them."""

    copied: int = 0
    copied_bytes: int = 0
    deletions: int = 0
    holds: int = 0
    erasures: int = 0
    openings: int = 0
    notices: int = 0
    cursor_key_replaced: bool = False
    # The number of files that were not copied because they have been erased or have expired.
    skipped_erased: int = 0
    # Files that one gateway has deleted and another still had, and which a hold may cover.
    pending_deletions: list[str] = field(default_factory=list)
    # Files of which there is no intact copy, and files that an index lists but nobody has.
    damaged: list[str] = field(default_factory=list)
    missing: list[str] = field(default_factory=list)
    # Subjects that one gateway has erased, and about which another had files that the first did not know.
    incomplete_erasures: list[str] = field(default_factory=list)


def move_in(
    folders: Sequence[SourceFolder],
    shared: SharedState,
    authority: str,
    progress: Progress,
    *,
    skip_erased: bool = False,
) -> MoveReport:
    """Merge `folders` into `shared`. Raises Misuse before anything is changed, or OSError.

    Without `skip_erased`, a folder is refused if its holds may cover files that `shared` has deleted.
    """
    for folder in folders:
        records.check_signed(folder, authority)
    shared.blobs.check()
    shared.journals.sync()
    if not skip_erased:
        _refuse_late_holds(folders, shared)
    report = merge_records(folders, shared)
    merge_files(folders, shared, report, progress)
    return report


def _refuse_late_holds(folders: Sequence[SourceFolder], shared: SharedState) -> None:
    present = shared.signed(HOLDS)
    in_force = legal_holds_in_force(chain(present, *(folder.signed(HOLDS) for folder in folders)))
    new = in_force - {row.id for row in present}
    for folder in folders:
        if subjects := sorted({row.subject for row in folder.signed(HOLDS) if row.id in new}):
            erased = [each for byte in FIRST_BYTES for each in shared.deleted(byte).keys() & set(folder.hashes(byte))]
            if erased:
                raise Misuse(
                    f"{folder.root}: has holds, such as on {subjects[0]}, that may cover {len(erased)} of its files "
                    f"which the shared storage has deleted, such as {min(erased).hex()}. Move all folders into an "
                    "empty schema and bucket in one run, or add --skip-erased and keep this folder while the holds last"
                )


def merge_records(folders: Sequence[SourceFolder], shared: SharedState) -> MoveReport:
    """Merge everything but the files and their deletions."""
    return MoveReport(
        holds=records.merge_signed(HOLDS, folders, shared),
        erasures=records.merge_signed(ERASURES, folders, shared),
        cursor_key_replaced=records.adopt_cursor_key(folders, shared),
        notices=records.merge_notices(folders, shared, time.time()),
        openings=records.merge_openings(folders, shared, shared.database),
    )


def merge_files(folders: Sequence[SourceFolder], shared: SharedState, report: MoveReport, progress: Progress) -> None:
    """Merge the deletions and the files. The holds must have been merged."""
    merger = _FileMerger(folders, shared, report)
    pool = ThreadPoolExecutor(_UPLOAD_THREADS)
    try:
        for first_byte in FIRST_BYTES:
            merger.merge(first_byte, pool)
            progress(first_byte + 1, len(FIRST_BYTES))
    finally:
        pool.shutdown(cancel_futures=True)
    shared.journals.sync()
    report.incomplete_erasures = shared.incomplete_erasures()


class _FileMerger:
    def __init__(self, folders: Sequence[SourceFolder], shared: SharedState, report: MoveReport) -> None:
        self._folders, self._shared, self._report = folders, shared, report
        self._quarantined_in_folders = {each for folder in folders for each in folder.quarantined()}
        self._quarantined_in_bucket = set(map(hash_in, shared.blobs.quarantined()))

    def merge(self, first_byte: int, pool: ThreadPoolExecutor) -> None:
        shared, report = self._shared, self._report
        copies: dict[bytes, list[SourceFolder]] = {}
        deletions: dict[bytes, int] = {}
        for folder in self._folders:
            for sha256 in folder.hashes(first_byte):
                copies.setdefault(sha256, []).append(folder)
            deletions = folder.pending_deletions(first_byte) | folder.deleted(first_byte) | deletions
        in_bucket, deleted = set(shared.hashes(first_byte)), shared.deleted(first_byte)
        self._purge(dict.fromkeys(in_bucket & deleted.keys()))  # an interrupted run has left them
        new = sorted(deletions.keys() - deleted.keys())
        for start in range(0, len(new), _DELETIONS_PER_TRANSACTION):
            batch = {each: deletions[each] for each in new[start : start + _DELETIONS_PER_TRANSACTION]}
            self._delete(batch, copies, in_bucket)
        deleted = shared.deleted(first_byte) if new else deleted
        report.skipped_erased += len(copies.keys() & deleted.keys())

        links = {link for folder in self._folders for link in folder.links(first_byte) if link[1] not in deleted}
        if links := links - shared.links(first_byte):
            with shared.database.transaction() as db:
                db.executemany(
                    "INSERT INTO about VALUES (?, ?) ON CONFLICT (subject, sha256) DO NOTHING", sorted(links)
                )

        settled = deleted.keys() | (shared.indexed(first_byte) & in_bucket)
        wanted = sorted(copies.keys() - settled)
        for sha256, entry in zip(wanted, pool.map(lambda each: self._copy(each, copies[each]), wanted), strict=True):
            if entry is None:
                report.damaged.append(sha256.hex())
            else:
                report.copied += 1
                report.copied_bytes += entry.size_bytes
        accounted = settled | copies.keys() | in_bucket
        damaged = {each for each in self._quarantined_in_folders if each[0] == first_byte} - accounted
        listed = {each for folder in self._folders for each in folder.indexed(first_byte)}
        report.damaged += sorted(each.hex() for each in damaged)
        report.missing += sorted(each.hex() for each in listed - accounted - damaged)
        report.pending_deletions += sorted(each.hex() for each in shared.pending_deletions(first_byte))

    def _delete(self, batch: Mapping[bytes, int], copies: Mapping[bytes, object], in_bucket: set[bytes]) -> None:
        shared, index, unsettled = self._shared, self._shared.index, []
        # The locks are taken in a gateway's order: the holds, the files, and then the deletions.
        with shared.database.transaction(HOLDS):
            may_be_held = shared.holds.open_requests() > 0 or shared.journals.is_paused()
            for sha256 in batch:
                with index.locked(sha256):  # held until the outer transaction ends
                    pass
            for sha256, at_s in batch.items():
                # A gateway may have stored it since the listing.
                is_stored = sha256 in in_bucket or (index.find(sha256) and shared.blobs.read(sha256, 0, 1))
                if may_be_held and (is_stored or sha256 in copies):
                    index.defer_deletion(sha256, at_s)
                    continue
                index.delete(sha256, at_s)
                self._report.deletions += 1
                if is_stored or sha256 in self._quarantined_in_bucket:
                    unsettled.append((sha256, index.mark_unsettled(sha256, int(time.time()))))
        self._purge(dict(unsettled))

    def _purge(self, tokens: Mapping[bytes, bytes | None]) -> None:
        """Remove the bytes of deleted files. If the two stores disagree, that is left to the gateways."""
        shared = self._shared
        if tokens:
            shared.journals.sync()
        for sha256, token in tokens.items():
            with shared.index.locked(sha256):
                if shared.index.is_deleted(sha256) and not shared.journals.is_paused():
                    shared.blobs.purge(sha256)
                    if token is not None:
                        shared.index.mark_settled(token)

    def _copy(self, sha256: bytes, folders: Sequence[SourceFolder]) -> AttachmentInfo | None:
        """Store the oldest intact copy, whose header names the real sender. Return None if there is none."""
        intact = []
        for folder in folders:
            raw = folder.read(sha256)
            try:
                entry, data = decode_stored(sha256, raw)
                intact.append((entry, raw, subject_in(entry.kind, data)))
            except LedgerError:
                continue
        if not intact:
            return None
        entry, raw, subject = min(intact, key=lambda copy: copy[0].stored_s)
        index, blobs = self._shared.index, self._shared.blobs
        with index.locked(sha256):
            if not index.is_deleted(sha256):
                stored = blobs.read(sha256, 0, MAX_STORED_BYTES + 1)
                if stored is None or stored.data != raw:
                    blobs.write(sha256, raw)
                    stored = blobs.read(sha256, 0, MAX_STORED_BYTES + 1)
                if stored is None or stored.data != raw:
                    raise StorageUnavailable(BUCKET, f"it does not return what was written as {sha256.hex()}")
                index.keep([IndexedFile(sha256, entry.kind.name, entry.by, entry.stored_s, entry.size_bytes)], subject)
        return entry


def is_moved_in(folder: SourceFolder, shared: SharedState) -> bool:
    """Return whether `shared` has a folder's holds and erasures, and the files that a run comes to last."""
    if not records.has_truck_holds(folder, shared):
        return False
    for table in (HOLDS, ERASURES):
        if {row.id for row in folder.signed(table)} - {row.id for row in shared.signed(table)}:
            return False
    for first_byte in reversed(FIRST_BYTES):
        present, deleted = set(folder.hashes(first_byte)), folder.deleted(first_byte).keys()
        if present or deleted:
            gone = shared.deleted(first_byte).keys() | shared.pending_deletions(first_byte).keys()
            lacking = present - gone - shared.indexed(first_byte) - shared.ever_lost(first_byte)
            return deleted <= gone and not any(_is_intact(folder, each) for each in lacking)
    return True


def _is_intact(folder: SourceFolder, sha256: bytes) -> bool:
    try:
        decode_stored(sha256, folder.read(sha256))
    except LedgerError:
        return False
    return True
