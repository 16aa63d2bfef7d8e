"""A list of changes that can be shown before it is carried out."""

import hashlib
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import NamedTuple

from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file, write_new_file
from comity._ledger.paths import descendants, is_file, read_if_present


class Change(NamedTuple):
    action: str
    what: str
    run: Callable[[], object]


@dataclass(slots=True)
class Changes:
    """Paths are shown relative to `base`. `warnings` are the differences that only a person may remove."""

    base: Path
    steps: list[Change] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    next: str = ""
    # Why the run fails although its steps succeed.
    failures: list[str] = field(default_factory=list)

    def add(self, action: str, what: str | Path, run: Callable[[], object]) -> None:
        self.steps.append(Change(action, what if isinstance(what, str) else str(what.relative_to(self.base)), run))

    def note(self, action: str, what: str) -> None:
        """Explain a change that other steps carry out."""
        self.add(action, what, lambda: None)

    def write(self, path: Path, content: bytes, mode: int = PRIVATE_FILE_MODE) -> bool:
        """Add a change unless the file has this content, and return whether one was added."""
        present = read_if_present(path)
        if present == content:
            return False
        is_new = present is None
        self.add("create" if is_new else "update", path, partial(write_file, path, content, mode, replace=not is_new))
        return True


def write_file(path: Path, content: bytes, mode: int = PRIVATE_FILE_MODE, *, replace: bool = False) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    (replace_file if replace else write_new_file)(path, content, mode)


def files_in(folder: Path) -> dict[str, Path]:
    return {path.relative_to(folder).as_posix(): path for path in descendants(folder) if is_file(path)}


def backup_path(path: Path, content: bytes) -> Path:
    """Return where to keep a file's replaced content, so that a later replacement does not overwrite it."""
    return path.with_name(f"{path.name}.previous-{hashlib.sha256(content).hexdigest()[:8]}")
