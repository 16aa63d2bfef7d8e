"""Checks that the disk has room for a snapshot before any of it is fetched.

Otherwise a validator would fill its disk, free the space and start again in a loop. A snapshot's exact size is not
known in advance; the sender reports its own ledger's size on disk, which is about the same.
"""

from pathlib import Path

from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.storage.install_snapshot import STAGING_RESERVE_BYTES

MIB = 1024 * 1024


class InsufficientDiskSpace(StoreUnavailable):
    """The disk is not full, but has too little free space for the planned write. Nothing was written."""


def folder_bytes(files: DataFiles, folder: Path) -> int:
    """Return a folder's size on disk, or 0 if it is missing or cannot be measured now."""
    try:
        return files.size_bytes(folder) if files.exists(folder) else 0
    except OSError:
        return 0


def expected_bytes(whole_bytes: int, size: int, *, have: int = 0, again: bool = False) -> int:
    """Estimate the disk space for a snapshot of ``size`` entries whose complete ledger takes ``whole_bytes``.

    `have` is the number of entries already present: only an increment is then fetched, and stored twice, first staged
    and then in the ledger. `again` means that the log is re-executed, which builds a second ledger.
    """
    snapshot_bytes = 2 * whole_bytes * max(0, size - have) // size if have else whole_bytes
    return snapshot_bytes + whole_bytes if again else snapshot_bytes


def check_free_space(files: DataFiles, folder: Path, needed_bytes: int, what: str) -> None:
    """Raise InsufficientDiskSpace unless ``folder`` has room for ``needed_bytes`` plus the Raft log's reserve.

    Raises a plain StoreUnavailable if even the reserve is not free.
    """
    wanted = max(0, needed_bytes) + STAGING_RESERVE_BYTES
    try:
        free = files.free_bytes(folder)
    except OSError as error:
        raise InsufficientDiskSpace(f"cannot determine the free space on the disk of {folder}: {error}") from error
    if free < wanted:
        raise (InsufficientDiskSpace if free >= STAGING_RESERVE_BYTES else StoreUnavailable)(
            f"no room for {what} on the disk of {folder}: expected about {-(-wanted // MIB)} MiB free, got "
            f"{free // MIB} MiB; free {-(-(wanted - free) // MIB)} MiB more or enlarge the disk, and the "
            "validator resumes"
        )
