"""When each backup last succeeded. `comity backup` records it in the attachments folder, and the gateway exports it."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from prometheus_client import CollectorRegistry, Gauge

from comity.ledger.atomic_files import replace_file

BACKUPS = ("archive", "attachments")


def _stamp(folder: Path, what: str) -> Path:
    return folder / f"last-backup-of-{what}"


def record_backup(folder: Path, what: str, time_s: int) -> None:
    """Record a successful backup. Raises OSError."""
    replace_file(_stamp(folder, what), f"{time_s}\n".encode())


def last_backup_s(folder: Path, what: str) -> int:
    """Return the Unix time of the last successful backup, or 0 if there is none."""
    try:
        return int(_stamp(folder, what).read_bytes())
    except (OSError, ValueError):
        return 0


def export_backup_times(folder: Path | None, registry: CollectorRegistry) -> None:
    """Add the gauge. A gateway without an attachments folder has no series."""
    gauge = Gauge(
        "comity_gateway_backup_last_success_seconds",
        "Unix time at which comity backup last succeeded; 0 before the first",
        ["what"],
        registry=registry,
    )
    if folder is not None:
        for what in BACKUPS:
            gauge.labels(what).set_function(partial(last_backup_s, folder, what))
