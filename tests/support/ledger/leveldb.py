"""Finds and damages the files of a LevelDB store."""

from pathlib import Path


def newest_log(directory: Path) -> Path:
    return max(directory.glob("*.log"), key=lambda path: int(path.stem))


def make_unreadable(file):
    """Replace a file by one whose first read fails with EIO: no process has memory at address 0."""
    file.unlink()
    file.symlink_to("/proc/self/mem")
    return file
