"""Checks of a gateway's attachments that apply to a folder and to shared storage alike."""

import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from comity._api.gateway.backup_times import is_on_same_device, last_backup_s
from comity._api.gateway.files.journals import describe_pause
from comity._api.gateway.files.storage import losses
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.settings import DISAGREED_S
from comity._api.gateway.files.transfer.tables import StateTables
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning

BACKUP_STALE_S = 3 * 3600  # as the alert ComityBackupStale


def check_pause(tables: StateTables) -> Iterator[Finding]:
    advice = "See docs/reference/storage.md#when-the-stores-disagree."
    try:
        values = dict(tables.select("settings", "name, value"))
    except OSError as error:
        yield failed("generations", "", str(error.strerror), "Run this as the gateway's user, and check the storage.")
        return
    if (reason := describe_pause(values)) is not None:
        yield failed("generations" if DISAGREED_S in values else "restore", "", reason, advice)


def check_files(tables: StateTables) -> Iterator[Finding]:
    try:
        lost, subjects = tables.losses(), tables.incomplete_erasures()
        pending = tables.select("pending_deletions", "sha256", "JOIN files USING (sha256) ORDER BY sha256")
    except OSError as error:
        yield failed("files", "", str(error.strerror), "Run this as the gateway's user, and check the storage.")
        return
    if lost:
        yield failed("lost files", "", losses.describe_losses(lost), f"Run comity backup restore. {losses.ADVICE}.")
    if subjects:
        detail = f"{len(subjects)} erased subjects have files from before their erasure, such as {subjects[0]}"
        yield warning("erasures", "", detail, "Run comity erase for them again.")
    if pending:
        detail = f"{len(pending)} erased files are still served, such as {pending[0][0].hex()}"
        advice = "A running gateway deletes them, unless deletion is paused or a legal hold covers them."
        yield warning("pending deletions", "", detail, advice)


def check_damaged(tables: StateTables, quarantined: Callable[[], Iterable[bytes]]) -> Iterator[Finding]:
    try:
        damaged = losses.still_damaged(quarantined(), tables.select)
    except OSError as error:
        yield failed("files", "", str(error.strerror), "Run this as the gateway's user, and check the storage.")
        return
    if damaged:
        detail = f"{len(damaged)} files have changed and were moved to damaged/, such as {damaged[0]}"
        advice = (
            "Check the disk or the store. Run comity backup restore, or upload them again. If nobody has an intact "
            "copy, give them up by removing them from damaged/."
        )
        yield failed("damaged files", "", detail, advice)


def check_backup(place: Path | Database, what: str) -> Finding:
    try:
        last_s = last_backup_s(place, what)
        if isinstance(place, Path) and is_on_same_device(place, what):
            advice = "Mount another disk for the backups, and make a new one there with --new."
            return failed("backup", what, f"it is on the same device as {place}, and would be lost with it", advice)
    except OSError as error:
        return failed("backup", what, str(error.strerror), "Check the database, and run this again.")
    age_s = time.time() - last_s
    detail = f"{age_s / 3600:.1f} hours old" if last_s else "there is none yet"
    if age_s <= BACKUP_STALE_S:
        return ok("backup", what, detail)
    return warning("backup", what, detail, f"Enable comity-backup-{what}@.timer, or read its journal.")
