"""Whether the disk has room for a snapshot, looked at before anything of it is fetched.

Otherwise a validator fills its disk, gives the room back, and begins again. How large a snapshot will be, nobody knows
exactly. The sender says what its own ledger takes on its disk, which is about the same.
"""

from __future__ import annotations

from pathlib import Path

from comity.ledger.store.interface import StoreUnavailable
from comity.nodes.data_files import Files
from comity.nodes.environment import STAGING_RESERVE_BYTES

MIB = 1024 * 1024


class NoRoom(StoreUnavailable):
    """The disk is not full, but too small for what is to come. Nothing was written."""


def folder_bytes(files: Files, folder: Path) -> int:
    """What a store takes on the disk; 0 where that cannot be known now."""
    try:
        return files.size_bytes(folder) if files.exists(folder) else 0
    except OSError:
        return 0


def expected_bytes(whole_bytes: int, size: int, *, have: int = 0, again: bool = False) -> int:
    """What a snapshot of ``size`` entries takes, if a whole ledger of that size takes ``whole_bytes``.

    `have`: so many entries are here, and only an increment comes: once beside the ledger, and then once in it. `again`:
    all is executed once more, which makes another ledger.
    """
    snapshot_bytes = 2 * whole_bytes * max(0, size - have) // size if have else whole_bytes
    return snapshot_bytes + whole_bytes if again else snapshot_bytes


def check_room(files: Files, folder: Path, needed_bytes: int, what: str) -> None:
    """Raise NoRoom unless ``folder`` can take so much more and leave the Raft log its room, which has to go on.

    Raise StoreUnavailable if not even that room is left.
    """
    wanted = max(0, needed_bytes) + STAGING_RESERVE_BYTES
    try:
        free = files.free_bytes(folder)
    except OSError as error:
        raise NoRoom(f"the disk of {folder} does not say how much is free: {error}") from error
    if free < wanted:
        raise (NoRoom if free >= STAGING_RESERVE_BYTES else StoreUnavailable)(
            f"no room for {what} on the disk of {folder}: expected about {-(-wanted // MIB)} MiB free, got "
            f"{free // MIB} MiB; free {-(-(wanted - free) // MIB)} MiB more or enlarge the disk, and it goes on"
        )
