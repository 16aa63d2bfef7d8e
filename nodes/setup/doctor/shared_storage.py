"""Checks of the database and the bucket that an authority's gateways share.

They set up no schema and pair no bucket. Their one write is a probe, which they erase.
"""

import random
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from comity._api.gateway.backup_times import BACKUPS
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.journals import DELETIONS
from comity._api.gateway.files.signed_rows import HOLDS
from comity._api.gateway.files.storage.interfaces import hash_in
from comity._api.gateway.files.storage.retention import Retention, announced_retentions
from comity._api.gateway.files.storage.settings import IDENTITY
from comity._api.gateway.files.transfer.move_in import is_moved_in
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.gateway.files.transfer.tables import FIRST_BYTES
from comity._api.gateway.shared_storage import SharedStorage
from comity._api.runtime.keepalive import MIN_POSTGRES_VERSION
from comity._nodes.setup.doctor.attachments import check_backup, check_damaged, check_files, check_pause
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning

_LATEST_DELETIONS = 100
_SCAN_S = 20.0
# A gateway needs no longer to remove a file whose deletion it has recorded.
_PURGE_S = 60


def check_shared_storage(limits: AttachmentLimits, storage: SharedStorage, authority: str) -> Iterator[Finding]:
    try:
        with closing(SharedState(storage, read_only=True)) as shared:
            yield (database := _check_database(shared))
            if database.verdict != "failed":
                yield from _check_folder(shared, limits.directory, authority)
                yield from _check_bucket(shared)
                yield from check_files(shared)
                yield from _check_retention(shared, Retention.of(limits))
                yield from (check_backup(shared.database, what) for what in BACKUPS)
    except OSError as error:
        advice = "Check [attachments.database], the server and the firewall. `address` must name the primary server."
        yield failed("database", "", _reason(error), advice)


def _check_database(shared: SharedState) -> Finding:
    if (major_version := shared.server.major_version()) < MIN_POSTGRES_VERSION:
        detail = f"expected PostgreSQL {MIN_POSTGRES_VERSION} or later, got {major_version}"
        return failed("database", "", detail, "Upgrade the server.")
    version, fsync, is_read_only = shared.server.server_settings("server_version", "fsync", "transaction_read_only")
    if is_read_only == "on":
        return failed("database", "", "the server is read-only", "Name the primary server in `address`.")
    shared.setting(IDENTITY)  # fails if the schema is another's
    if shared.database is not shared.server and not shared.server.may_set_up():
        detail = f"the user may not create the schema {shared.storage.schema} or its tables"
        return failed("database", "", detail, "Grant it CREATE on the database, or on that schema.")
    if fsync == "off":
        return warning("database", "", "fsync is off", "Turn it on, or a power failure loses acknowledged uploads.")
    return ok("database", "", f"connected to PostgreSQL {version}, schema {shared.storage.schema}")


def _check_folder(shared: SharedState, folder: Path, authority: str) -> Iterator[Finding]:
    try:
        with closing(SourceFolder(folder, authority)) as source:
            if not is_moved_in(source, shared):
                detail = f"{folder} has files, holds or erasures that the shared storage lacks"
                yield failed("move-in", "", detail, "Run comity gateway move-in with all gateways' folders.")
    except OSError as error:
        yield failed("move-in", "", _reason(error), "Run this as the gateway's user, or move the old folder away.")


def _check_bucket(shared: SharedState) -> Iterator[Finding]:
    paused = list(check_pause(shared))
    yield from paused
    try:
        shared.blobs.check_pairing()
        shared.blobs.probe()
        yield ok("bucket", "", f"wrote, read and erased an object in {shared.storage.bucket.name}")
        yield _check_lifecycle_rules(shared)
        if not paused:
            yield _check_agreement(shared)
        yield _check_erased(shared)
        yield from check_damaged(shared, lambda: map(hash_in, shared.blobs.quarantined()))
    except OSError as error:
        advice = (
            "Check [attachments.bucket]. Its key must be able to list and delete versions; turn object lock off. "
            'Alibaba OSS and Tencent COS need addressing = "virtual".'
        )
        yield failed("bucket", "", _reason(error), advice)


def _check_lifecycle_rules(shared: SharedState) -> Finding:
    rules = shared.blobs.lifecycle_rules()
    if rules is None:
        advice = "Let the key read them, or make sure yourself that none expires objects."
        return warning("bucket rules", "", "the store does not show the bucket's lifecycle rules", advice)
    if rules.expiring:
        detail = f"the lifecycle rule {rules.expiring[0]} deletes objects, whether or not they are held"
        return failed("bucket rules", "", detail, "Remove it. The gateways let files expire themselves.")
    if rules.archiving:
        detail = f"the lifecycle rule {rules.archiving[0]} moves objects to an archive, where they cannot be read"
        return warning("bucket rules", "", detail, "Remove it, or choose a class that needs no restoring.")
    return ok("bucket rules", "", "no lifecycle rule expires the files")


def _check_agreement(shared: SharedState) -> Finding:
    advice = "Make sure that all gateways use one database, and run comity backup restore."
    holds, deletions = (len(shared.journals.lacking(name)) for name in (HOLDS, DELETIONS))
    if holds or deletions:
        detail = f"the database lacks {holds} holds and lifts and {deletions} deletions that the bucket has"
        return failed("generations", "", f"{detail}: it is an old one or a copy", advice)
    if shared.journals.have_lost_entries():
        return failed("generations", "", "the bucket is behind the database: it was rolled back", advice)
    return ok("generations", "", "the database has every hold and deletion that the bucket has")


def _check_retention(shared: SharedState, own: Retention) -> Iterator[Finding]:
    for name, other in announced_retentions(shared.database, int(time.time())).items():
        if other != own:
            detail = f"{name} runs with telemetry_days {other.telemetry_days} and envelope_days {other.envelope_days}"
            advice = "Give all gateways the same values, and restart them. Until then the longest apply."
            yield warning("retention", "", detail, advice)


def _reason(error: OSError) -> str:
    return f"{error.filename}: {error.strerror}" if error.filename else str(error.strerror or error)


def _check_erased(shared: SharedState) -> Finding:
    """Look for versions of the latest deletions, and then of all others for as long as time allows."""
    newest_first = "JOIN deleted USING (sha256) ORDER BY number DESC LIMIT ?"
    latest = shared.select("deletions", "sha256", newest_first, (_LATEST_DELETIONS,))
    suspects, scanned, until_s = {row[0] for row in latest}, 0, time.monotonic() + _SCAN_S
    # In random order, so that repeated runs cover a large bucket.
    for first_byte in random.sample(FIRST_BYTES, len(FIRST_BYTES)):
        if time.monotonic() > until_s:
            break
        if deleted := shared.deleted(first_byte):
            suspects |= deleted.keys() & shared.blobs.hashes_with_versions(first_byte)
        scanned += 1
    suspects -= {sha256 for _, sha256, since_s in shared.index.unsettled() if time.time() - since_s < _PURGE_S}
    if example := next((each for each in sorted(suspects) if shared.blobs.has_trace(each)), None):
        advice = (
            "After a rollback, run comity backup confirm: the gateways then remove it. Otherwise delete all its "
            "versions with the store's tools, and find what restores or replicates them."
        )
        return failed("erased files", "", f"the bucket still has a version of {example.hex()}", advice)
    share = "" if scanned == len(FIRST_BYTES) else f" (checked: the latest, and {scanned}/256 of the others)"
    return ok("erased files", "", f"the bucket has no version of a deleted file{share}")
