"""Receives the files of a watched folder. Hidden files are work in progress."""

import logging
import os
import re
import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from comity._api.connect.config import Folder
from comity._api.connect.dead_letters import REASON_SUFFIX, DeadLetters, plain_file_name
from comity._api.connect.inputs.documents import is_incomplete
from comity._api.connect.inputs.inbox import LeftFile
from comity._api.documents.formats.interface import MAX_FILE_BYTES
from comity._ledger.paths import matching

_UNFINISHED_SUFFIXES = (".part", ".partial", ".tmp", ".filepart", ".crdownload", "~", REASON_SUFFIX)
_TAKEN = re.compile(r"\.[0-9a-f]{8}\.taken-.*", re.DOTALL)
_TAKEN_NAME_BYTES = 200
_FILES_PER_STEP = 200
_RETRY_S = 30.0
_REPORTED_FILES = 1000

_log = logging.getLogger("comity.api.connect._transports.folder_reader")


def _listing(folder: Path) -> tuple[list[tuple[Path, os.stat_result]], list[Path]]:
    """Return the regular files that have their final name, oldest first, and whatever else has such a name."""
    files, others = [], []
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.name.startswith((".", "~$")) or entry.name.lower().endswith(_UNFINISHED_SUFFIXES):
                continue
            if not entry.is_file(follow_symlinks=False):
                others.append(Path(entry.path))
                continue
            with suppress(FileNotFoundError):
                files.append((Path(entry.path), entry.stat(follow_symlinks=False)))
    return sorted(files, key=lambda each: (each[1].st_mtime_ns, each[0].name)), others


def waiting_files(folder: Path) -> list[tuple[Path, os.stat_result]]:
    """Return the regular files that a sender has given their final name, oldest first."""
    return _listing(folder)[0]


def read_limited(path: Path) -> bytes:
    """Read a file, or just enough of it to know that it is too large. Links are not followed."""
    with os.fdopen(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        return file.read(MAX_FILE_BYTES + 1)


class _FileError(Exception):
    """One file cannot be read, renamed or deleted."""


@contextmanager
def _on_one_file() -> Iterator[None]:
    try:
        yield
    except FileNotFoundError:
        raise
    except OSError as error:
        raise _FileError(error.strerror or type(error).__name__) from error


class FolderReader:
    """Moves complete files into the inbox. A file is deleted only after `accept` has stored it.

    `report` is told what stays in the folder, whenever that changes.
    """

    def __init__(
        self,
        name: str,
        folder: Folder,
        accept: Callable[[str, bytes], object],
        dead_letters: DeadLetters,
        clock_s: Callable[[], float] = time.monotonic,
        report: Callable[[list[LeftFile]], None] = lambda _files: None,
    ) -> None:
        self._name = name
        self._folder = folder
        self._accept = accept
        self._dead_letters = dead_letters
        self._clock_s = clock_s
        self._report = report
        # For each file: its size and time, and when it may be taken if they stay so.
        self._seen: dict[Path, tuple[tuple[int, int], float]] = {}
        self._left: dict[Path, LeftFile] = {}
        self._incomplete: set[Path] = set()
        self._reported: list[LeftFile] | None = None

    @property
    def is_settling(self) -> bool:
        """Whether a file is about to be taken."""
        return bool(self._seen.keys() - self._left.keys())

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        """Take the files that are ready, and return whether there were any."""
        now_s = self._clock_s()
        self._look(now_s)
        ready = [path for path, (_, from_s) in self._seen.items() if from_s <= now_s][:_FILES_PER_STEP]
        for path in ready:
            try:
                self._take(path, now_s)
            except FileNotFoundError:
                pass
            except _FileError as error:
                if path in self._seen:  # otherwise it was renamed, and the next step meets it again
                    self._seen[path] = self._seen[path][0], now_s + _RETRY_S
                    self._leave(path, f"cannot be taken: {error}", time.time(), logging.WARNING)
        left = list(self._left.values())[:_REPORTED_FILES]
        if left != self._reported:
            self._report(left)
            self._reported = left
        return bool(ready)

    def _look(self, now_s: float) -> None:
        files, others = _listing(self._folder.path)
        before, self._seen = self._seen, {}
        for path in matching(self._folder.path, ".*.taken-*"):
            if _TAKEN.fullmatch(path.name):
                self._seen[path] = before.get(path, ((0, 0), now_s))
        for path, status in files:
            mark = status.st_size, status.st_mtime_ns
            if path in before and before[path][0] == mark:
                self._seen[path] = before[path]
            else:
                self._seen[path] = mark, now_s + self._folder.settle_s
                self._incomplete.discard(path)
                self._left.pop(path, None)
        self._incomplete &= self._seen.keys()
        present = {*self._seen, *others}
        self._left = {path: each for path, each in self._left.items() if path in present}
        for path in others:
            self._leave(path, "is passed over: only regular files are taken, and no subfolders", None, logging.INFO)

    def _leave(self, path: Path, reason: str, since_s: float | None, level: int) -> None:
        if path not in self._left or self._left[path].reason != reason:
            self._left[path] = LeftFile(plain_file_name(path.name), reason, since_s)
            _log.log(level, "%s: %s %s", self._name, plain_file_name(path.name), reason)

    def _take(self, path: Path, now_s: float) -> None:
        taken = path
        if not _TAKEN.fullmatch(path.name):
            with _on_one_file():
                if path not in self._incomplete and self._waits_for_the_rest(path, now_s):
                    return
                # Renamed first, so that a new file of the same name is never the one that is deleted.
                short_name = os.fsencode(path.name)[-_TAKEN_NAME_BYTES:].decode(errors="ignore")
                taken = path.rename(path.with_name(f".{secrets.token_hex(4)}.taken-{short_name}"))
            self._forget(path)
        self._store(taken)
        self._forget(taken)

    def _forget(self, path: Path) -> None:
        self._seen.pop(path, None)
        self._left.pop(path, None)

    def _waits_for_the_rest(self, path: Path, now_s: float) -> bool:
        with suppress(PermissionError):  # some senders make a file readable last
            if not is_incomplete(read_limited(path)):
                return False
        # The file's own age outlasts a restart. Not its modification time, which a copy sets to that of its original.
        changed_s = min(path.lstat().st_ctime, time.time())
        remaining_s = self._folder.incomplete_s - (time.time() - changed_s)
        if remaining_s <= 0:
            return False
        self._incomplete.add(path)
        self._seen[path] = self._seen[path][0], now_s + remaining_s
        reason = f"is unfinished or malformed, and waits for up to {self._folder.incomplete_s:g} s"
        self._leave(path, f"{reason}: `run --dry-run` says what is wrong", changed_s, logging.INFO)
        return True

    def _store(self, taken: Path) -> None:
        name = taken.name.partition(".taken-")[2]
        with _on_one_file():
            try:
                body = read_limited(taken)
            except PermissionError:
                self._dead_letters.put(self._name, name, taken, "the connector may not read the file")
                return
            if len(body) > MAX_FILE_BYTES:
                self._dead_letters.put(self._name, name, taken, f"too large: expected at most {MAX_FILE_BYTES} bytes")
                return
        self._accept(name, body)
        with _on_one_file():
            taken.unlink()
