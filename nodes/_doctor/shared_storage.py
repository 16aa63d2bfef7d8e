"""Checks of the database and the bucket that an authority's gateways share."""

from __future__ import annotations

import random
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from comity.api.gateway.files._storage.retention import Retention, announced_retentions
from comity.api.gateway.files._storage.settings import RESTORED_S
from comity.api.gateway.files._transfer.move_in import is_moved_in
from comity.api.gateway.files._transfer.shared_state import SharedState
from comity.api.gateway.files._transfer.source_folder import SourceFolder
from comity.api.gateway.files._transfer.tables import FIRST_BYTES
from comity.ledger.time_format import time_text
from comity.nodes._doctor.findings import Finding, failed, ok, warning

_LATEST_DELETIONS = 100
_SCAN_S = 20.0
# A gateway needs no longer to remove a file whose deletion it has recorded.
_PURGE_S = 60


def check_database(shared: SharedState) -> Finding:
    sql = "SELECT current_setting('server_version'), current_setting('fsync'), current_setting('transaction_read_only')"
    try:
        with shared.database.transaction() as db:
            version, fsync, is_read_only = db.execute(sql).fetchone()
    except OSError as error:
        return failed("database", "", _reason(error), "Check [attachments.database], the server and the firewall.")
    if is_read_only == "on":
        return failed("database", "", "the server is read-only", "Name the primary server in `address`.")
    if fsync == "off":
        return warning("database", "", "fsync is off", "Turn it on, or a power failure loses acknowledged holds.")
    return ok("database", "", f"connected to PostgreSQL {version}, schema {shared.storage.schema}")


def check_contents(shared: SharedState, folder: Path, authority: str) -> Iterator[Finding]:
    """Check what needs a working database: the bucket, the gateway's former folder, and an unconfirmed restore."""
    try:
        if (restored_s := shared.setting(RESTORED_S)) is not None:
            detail = f"holds and erasures since {time_text(int(restored_s))} may be lost, so nothing expires"
            yield failed("restore", "", detail, "Repeat them, and run comity backup confirm.")
        with closing(SourceFolder(folder, authority)) as source:
            if not is_moved_in(source, shared):
                detail = f"{folder} has files, holds or erasures that the shared storage lacks"
                yield failed("move-in", "", detail, "Run comity gateway move-in with all gateways' folders.")
    except OSError as error:
        yield failed("move-in", "", _reason(error), "Run this as the gateway's user, or move the old folder away.")
    try:
        shared.blobs.check()
        shared.blobs.probe()
        yield ok("bucket", "", f"wrote, read and erased an object in {shared.storage.bucket.name}")
        yield _check_erased(shared)
    except OSError as error:
        advice = "Check [attachments.bucket]. Its key must be able to list and delete versions; turn object lock off."
        yield failed("bucket", "", _reason(error), advice)


def check_retention(shared: SharedState, own: Retention) -> Iterator[Finding]:
    for name, other in announced_retentions(shared.database, int(time.time())).items():
        if other != own:
            detail = f"{name} runs with telemetry_days {other.telemetry_days} and envelope_days {other.envelope_days}"
            advice = "Give all gateways the same values, and restart them. Until then the longest apply."
            yield warning("retention", "", detail, advice)


def _reason(error: OSError) -> str:
    return f"{error.filename}: {error.strerror}" if error.filename else str(error.strerror or error)


def _check_erased(shared: SharedState) -> Finding:
    """Look for versions of the latest deletions, and then of all others for as long as time allows."""
    latest = shared.select("deletions", "sha256", "ORDER BY number DESC LIMIT ?", (_LATEST_DELETIONS,))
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
        advice = "Delete all its versions with the store's tools, find what restores or replicates them, and run again."
        return failed("erased files", "", f"the bucket still has a version of {example.hex()}", advice)
    share = "" if scanned == len(FIRST_BYTES) else f" (checked: the latest, and {scanned}/256 of the others)"
    return ok("erased files", "", f"the bucket has no version of a deleted file{share}")
