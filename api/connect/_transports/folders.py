"""Folders as a transport. Hidden files are work in progress, in both directions."""

from __future__ import annotations

import logging
import os
import re
import secrets
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from comity.api.connect._config import Folder
from comity.api.connect._dead_letters import REASON_SUFFIX, DeadLetters, plain_file_name
from comity.api.connect._inputs.documents import is_incomplete
from comity.api.formats.interface import MAX_FILE_BYTES
from comity.ledger.atomic_files import sync

# Messages have opened prices: the owner and the folder's group may read them.
_FILE_MODE = 0o660
_UNFINISHED_SUFFIXES = (".part", ".partial", ".tmp", ".filepart", ".crdownload", "~", REASON_SUFFIX)
_TAKEN = re.compile(r"\.[0-9a-f]{8}\.taken-(.*)", re.DOTALL)
_TAKEN_NAME_BYTES = 200
_FILES_PER_STEP = 200

_log = logging.getLogger(__name__)


class FolderWriter:
    """Writes a file under a hidden name, and renames it in a second step."""

    def __init__(self, folder: Folder) -> None:
        self._folder = folder.path

    def _hidden(self, name: str) -> Path:
        return self._folder / f".{name}.part"

    def stage(self, name: str, body: bytes) -> None:
        descriptor = os.open(self._hidden(name), os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, _FILE_MODE)
        with os.fdopen(descriptor, "wb") as file:
            file.write(body)
            file.flush()
            os.fsync(descriptor)

    def publish(self, name: str) -> None:
        with suppress(FileNotFoundError):
            self._hidden(name).replace(self._folder / name)

    def sync(self) -> None:
        """Raises OSError if the folder is gone, as a share that is not mounted is."""
        sync(self._folder)


def waiting_files(folder: Path) -> list[tuple[Path, os.stat_result]]:
    """Return the regular files that a sender has given their final name, oldest first."""
    found = []
    with os.scandir(folder) as entries:
        for entry in entries:
            is_named = not entry.name.startswith((".", "~$")) and not entry.name.lower().endswith(_UNFINISHED_SUFFIXES)
            if is_named and entry.is_file(follow_symlinks=False):
                with suppress(FileNotFoundError):
                    found.append((Path(entry.path), entry.stat(follow_symlinks=False)))
    return sorted(found, key=lambda each: (each[1].st_mtime_ns, each[0].name))


def read_limited(path: Path) -> bytes:
    """Read a file, or just enough of it to know that it is too large. Links are not followed."""
    with os.fdopen(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        return file.read(MAX_FILE_BYTES + 1)


class FolderReader:
    """Moves complete files into the inbox. A file is deleted only after `accept` has stored it."""

    def __init__(
        self,
        name: str,
        folder: Folder,
        accept: Callable[[str, bytes], object],
        dead_letters: DeadLetters,
        clock_s: Callable[[], float] = time.monotonic,
    ) -> None:
        self._name = name
        self._folder = folder
        self._accept = accept
        self._dead_letters = dead_letters
        self._clock_s = clock_s
        # For each file: its size and time, and when it may be taken if they stay so.
        self._seen: dict[Path, tuple[tuple[int, int], float]] = {}
        self._incomplete: set[Path] = set()

    @property
    def is_settling(self) -> bool:
        """Whether a file is about to be taken."""
        return bool(self._seen.keys() - self._incomplete)

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        """Take the files that are ready, and return whether there were any."""
        for path in sorted(self._folder.path.glob(".*.taken-*")):
            self._store(path)
        now_s, before, self._seen = self._clock_s(), self._seen, {}
        for path, status in waiting_files(self._folder.path):
            mark = status.st_size, status.st_mtime_ns
            if path in before and before[path][0] == mark:
                self._seen[path] = before[path]
            else:
                self._seen[path] = mark, now_s + self._folder.settle_s
                self._incomplete.discard(path)
        self._incomplete &= self._seen.keys()
        ready = [path for path, (_, from_s) in self._seen.items() if from_s <= now_s][:_FILES_PER_STEP]
        for path in ready:
            with suppress(FileNotFoundError):
                self._take(path, now_s)
        return bool(ready)

    def _take(self, path: Path, now_s: float) -> None:
        if path not in self._incomplete and self._is_incomplete(path):
            self._incomplete.add(path)
            self._seen[path] = self._seen[path][0], now_s + self._folder.incomplete_s
            note = "%s: %s is unfinished or malformed, and waits for up to %g s: `run --dry-run` says what is wrong"
            _log.info(note, self._name, plain_file_name(path.name), self._folder.incomplete_s)
            return
        # Renamed first, so that a new file of the same name is never the one that is deleted.
        short_name = os.fsencode(path.name)[-_TAKEN_NAME_BYTES:].decode(errors="ignore")
        taken = path.rename(path.with_name(f".{secrets.token_hex(4)}.taken-{short_name}"))
        del self._seen[path]
        self._store(taken)

    @staticmethod
    def _is_incomplete(path: Path) -> bool:
        try:
            return is_incomplete(read_limited(path))
        except PermissionError:
            return True  # some senders make a file readable last

    def _store(self, taken: Path) -> None:
        match = _TAKEN.fullmatch(taken.name)
        if match is None:
            return
        try:
            body = read_limited(taken)
        except PermissionError:
            self._dead_letters.put(self._name, match[1], taken, "the connector may not read the file")
            return
        if len(body) > MAX_FILE_BYTES:
            self._dead_letters.put(self._name, match[1], taken, f"too large: expected at most {MAX_FILE_BYTES} bytes")
            return
        self._accept(match[1], body)
        taken.unlink()
