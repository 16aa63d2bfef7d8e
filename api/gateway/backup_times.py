"""When each backup last succeeded. `comity backup` records it, and the gateway exports it.

The backup of the archive also records where its states are, so that the gateway can serve them.

All this is in the shared database, or else in the attachments folder.
"""

import math
import os
from collections.abc import Callable
from functools import partial
from hashlib import sha256
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge

from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.settings import get_setting, set_setting
from comity._ledger.atomic_files import replace_file
from comity._ledger.paths import exists, read_if_present

BACKUPS = ("archive", "attachments")


def _stamp(what: str) -> str:
    return f"last-backup-of-{what}"


def _write(place: Path | Database, what: str, text: str) -> None:
    if isinstance(place, Path):
        replace_file(place / _stamp(what), os.fsencode(f"{text}\n"))
    else:
        with place.transaction() as db:
            set_setting(db, _stamp(what), text)


def _read(place: Path | Database, what: str) -> str:
    if not isinstance(place, Path):
        with place.transaction() as db:
            return get_setting(db, _stamp(what)) or ""
    return os.fsdecode(read_if_present(place / _stamp(what)) or b"").removesuffix("\n")


def record_backup(place: Path | Database, what: str, time_s: int) -> None:
    """Record a successful backup. Raises OSError."""
    _write(place, what, str(time_s))


def last_backup_s(place: Path | Database, what: str) -> int:
    """Return the Unix time of the last successful backup, or 0 if there is none. Raises OSError."""
    text = _read(place, what).strip()
    return int(text) if text.isdecimal() else 0


def record_states(place: Path | Database, folder: Path) -> None:
    _write(place, "states", str(folder))


def backed_up_states(place: Path | Database | None) -> Path | None:
    """Return the folder of states of the last backup, which may be on another machine. Raises OSError."""
    return Path(text) if place is not None and (text := _read(place, "states")) else None


def record_device(folder: Path, what: str, backup: Path) -> None:
    """Record whether the latest backup would be lost with the device of the attachments folder. Raises OSError."""
    if backup.stat().st_dev == folder.stat().st_dev:
        replace_file(_same_device_marker(folder, what), b"")
    else:
        _same_device_marker(folder, what).unlink(missing_ok=True)


def is_on_same_device(folder: Path, what: str) -> bool:
    return exists(_same_device_marker(folder, what))


def _same_device_marker(folder: Path, what: str) -> Path:
    return folder / _stamp(f"{what}-on-this-device")


def _last_backup_or_nan(folder: Path, what: str) -> float:
    try:
        return last_backup_s(folder, what)
    except OSError:  # it must not cost the other metrics
        return math.nan


def export_backup_times(place: Path | Database | None, registry: CollectorRegistry) -> Callable[[], None]:
    """Add the gauge, and return the blocking call that updates it from a database. Without a place it has no series."""
    gauge = Gauge(
        "comity_gateway_backup_last_success_seconds",
        "Unix time at which comity backup last succeeded; 0 before the first",
        ["what"],
        registry=registry,
    )
    if isinstance(place, Path):
        for what in BACKUPS:
            gauge.labels(what).set_function(partial(_last_backup_or_nan, place, what))

    def update() -> None:
        if place is not None and not isinstance(place, Path):
            for what in BACKUPS:
                time_s = last_backup_s(place, what)  # first, so that an outage creates no series with 0
                gauge.labels(what).set(time_s)

    return update


def backup_at(what: str, directory: Path) -> str:
    """Name the backup in one folder. Links are not followed, because they may lead elsewhere once a disk is gone."""
    return f"{what}-at-{sha256(os.fsencode(os.path.abspath(directory))).hexdigest()[:16]}"
