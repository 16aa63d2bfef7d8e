"""Decides whether a folder is free for a command to fill."""

from pathlib import Path

# The root of a newly formatted ext4 volume has this folder.
LOST_AND_FOUND = "lost+found"


def is_vacant(folder: Path) -> bool:
    """Return whether `folder` does not exist, is empty, or is the root of a new volume."""
    if not folder.exists():
        return True
    return folder.is_dir() and all(each.name == LOST_AND_FOUND for each in folder.iterdir())
