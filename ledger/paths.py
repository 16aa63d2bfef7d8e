"""Examines files and folders without hiding errors: a path is absent only if the system says so.

`Path.exists`, `Path.glob`, `os.walk` and their relatives treat what they cannot examine as absent. A failing disk or a
missing permission would then lift a stop, or make intact data look lost. Every function here raises OSError instead.
"""

import fnmatch
import os
import stat
from collections.abc import Iterator
from pathlib import Path

type AnyPath = str | os.PathLike[str]

# The root of a newly formatted ext4 volume has this folder, which only root may enter.
LOST_AND_FOUND = "lost+found"


def _mode(path: AnyPath, *, follow_symlinks: bool = True) -> int | None:
    """Return the type and the permissions of a path, or None if there is nothing of that name."""
    try:
        return os.stat(path, follow_symlinks=follow_symlinks).st_mode
    except FileNotFoundError, NotADirectoryError, ValueError:  # the last is for a name that no file can have
        return None


def exists(path: AnyPath, *, follow_symlinks: bool = True) -> bool:
    return _mode(path, follow_symlinks=follow_symlinks) is not None


def is_file(path: AnyPath) -> bool:
    return stat.S_ISREG(_mode(path) or 0)


def is_dir(path: AnyPath) -> bool:
    return stat.S_ISDIR(_mode(path) or 0)


def is_symlink(path: AnyPath) -> bool:
    return stat.S_ISLNK(_mode(path, follow_symlinks=False) or 0)


def is_vacant(folder: Path) -> bool:
    """Return whether `folder` does not exist, is empty, or is the root of a new volume."""
    return not exists(folder) or (is_dir(folder) and all(name == LOST_AND_FOUND for name in os.listdir(folder)))


def read_if_present(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except FileNotFoundError, NotADirectoryError:
        return None


def matching(folder: Path, pattern: str = "*") -> list[Path]:
    """Return the sorted paths in a folder that match a pattern such as `*/*.csv`. An absent folder has none."""
    first, _, rest = pattern.partition("/")
    try:
        names = os.listdir(folder)
    except FileNotFoundError:
        return []
    found = [folder / name for name in sorted(fnmatch.filter(names, first))]
    if not rest:
        return found
    return [path for each in found if each.name != LOST_AND_FOUND and is_dir(each) for path in matching(each, rest)]


def raise_unless_absent(error: OSError) -> None:
    """Handle an error of a walk through a tree, whose folders may be removed meanwhile."""
    if not isinstance(error, FileNotFoundError):
        raise error


def walk(folder: Path) -> Iterator[tuple[Path, list[str], list[str]]]:
    """Walk a tree like `Path.walk`, but without `lost+found`. An absent folder yields nothing."""
    for parent, folders, names in folder.walk(on_error=raise_unless_absent):
        folders[:] = [name for name in folders if name != LOST_AND_FOUND]
        yield parent, folders, names


def descendants(folder: Path, pattern: str = "*") -> list[Path]:
    """Return the sorted paths of the files and folders at any depth whose names match a pattern."""
    return sorted(
        parent / name for parent, folders, names in walk(folder) for name in fnmatch.filter(folders + names, pattern)
    )
