"""Checks an archive's list of files: which Merkle tree tiles are missing, and which files do not belong.

Consecutive missing files count as one fault. `ledger.audit.report` limits how many faults are listed. Links are never
followed. `ledger.audit.tree` compares the hashes.
"""

import errno
import os
import re
from collections.abc import Iterator

from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP, POLICY, TRUST, archive_levels, tiles_above
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.audit.chunks import BundleTask, read_first_entry
from comity._ledger.audit.report import MAX_FAULTS_PER_CHECK, AuditCheck, FaultCode, FaultList
from comity._ledger.errors import LedgerError, Malformed
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TILE_WIDTH
from comity._ledger.paths import exists, is_symlink
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis, parse_entry
from comity._ledger.tlog.tiles import ENTRIES, decode_entry_bundle, parse_tile_path, tile_path, tile_width

# Files that macOS and Windows create in a folder that was opened or copied to a memory stick.
_is_file_manager_file = re.compile(r"\.DS_Store|\._.*|Thumbs\.db|desktop\.ini", re.IGNORECASE).fullmatch


class FileCheck:
    """Lists an archive's files on creation. Call `check` once the size of the log is known."""

    def __init__(self, directory: str, faults: FaultList) -> None:
        self._directory = directory
        self._faults = faults
        # The tiles found, as level -> index -> widths, and the paths of all other files.
        self._present: dict[int, dict[int, set[int]]] = {}
        self._unexpected: list[str] = []
        self._outgrown: list[str] = []
        self._list()

    def bundles(self) -> list[int]:
        """Return the sorted indexes of the bundles whose entries or leaf hashes are present."""
        return sorted({*self._present.get(ENTRIES, {}), *self._present.get(0, {})})

    def peek_genesis(self) -> Genesis | None:
        """Read the genesis record early, for its keys. Its faults are reported later, by the main pass."""
        for width in sorted(self._present.get(ENTRIES, {}).get(0, ()), reverse=True):
            raw = read_first_entry(BundleTask(self._directory, 0, width))
            try:
                entry = None if raw is None else parse_entry(raw)
            except LedgerError:
                continue
            if isinstance(entry, Genesis):
                return entry
        return None

    def size(self, checkpoint: Checkpoint | None, attested: bool) -> int:
        """Return the size to audit: the checkpoint's if it is validly signed, or else the size that the bundles
        imply.
        """
        if checkpoint is not None and attested:
            return checkpoint.size
        bundles = self._present.get(ENTRIES, {})
        if not bundles:
            return 0 if checkpoint is None else checkpoint.size
        last = max(bundles)
        found = min(last * TILE_WIDTH + max(bundles[last]), MAX_TREE_SIZE)
        if checkpoint is not None and checkpoint.size != found:
            message = f"files contain {found} entries, expected {checkpoint.size} as the checkpoint says"
            self._faults.add(AuditCheck.FILES, message)
        return found

    def check(self, size: int) -> None:
        """Report the missing and the unexpected files, for a tree of this size."""
        for path in self._unexpected:
            message = "does not belong to an archive"
            if _is_file_manager_file(os.path.basename(path)):
                message += ": a file manager has left it in the archive; delete it"
            self._faults.add(AuditCheck.NOTHING_ELSE, message, file=path)
        for level, indexes in self._present.items():
            for index, widths in indexes.items():
                for width in widths:
                    if self._is_outgrown(level, index, width, size):
                        self._outgrown.append(tile_path(level, index, width))
                    elif width != tile_width(level, index, size):
                        message = f"does not belong to a tree of {size} entries"
                        self._faults.add(AuditCheck.NOTHING_ELSE, message, file=tile_path(level, index, width))
        for level, count in archive_levels(size):
            present = sorted(
                index
                for index, widths in self._present.get(level, {}).items()
                if tile_width(level, index, size) in widths
            )
            for first, last in _gaps(present, -(-count // TILE_WIDTH)):
                self._report_missing(level, first, last, size)

    def _is_outgrown(self, level: int, index: int, width: int, size: int) -> bool:
        """Return whether a file is what an earlier tree had, as after copying a newer archive over an older one."""
        present = tile_width(level, index, size)
        if width >= present:
            return False
        folder = ArchiveFolder(self._directory)
        try:
            old, new = (folder.tile(tile_path(level, index, each)) for each in (width, present))
            if level == ENTRIES:
                return decode_entry_bundle(old, width) == decode_entry_bundle(new, present)[:width]
        except Malformed:
            return False
        return old == new[: width * HASH_BYTES]

    def _remarks(self) -> list[str]:
        if not self._outgrown:
            return []
        return [f"outgrown partial tiles, which may be deleted: {len(self._outgrown)}, such as {min(self._outgrown)}"]

    def _list(self) -> None:
        for parent, directories, names in os.walk(self._directory, onerror=_raise_unavailable, followlinks=False):
            inside = os.path.relpath(parent, self._directory)
            for name in [*names, *(each for each in directories if is_symlink(os.path.join(parent, each)))]:
                path = name if inside == "." else f"{inside}/{name}".replace(os.sep, "/")
                try:
                    level, index, width = parse_tile_path(path)
                except Malformed, UnicodeError:
                    if path not in (CHECKPOINT, POLICY, MEMBERSHIP, TRUST):
                        self._unexpected.append(path)
                    continue
                full_path = os.path.join(parent, name)
                if not os.access(full_path, os.R_OK) and not is_symlink(full_path):
                    _raise_unavailable(PermissionError(errno.EACCES, os.strerror(errno.EACCES), full_path))
                self._present.setdefault(level, {}).setdefault(index, set()).add(width)

    def _report_missing(self, level: int, first: int, last: int, size: int) -> None:
        path = tile_path(level, first, tile_width(level, first, size))
        message = "is missing"
        if last > first:
            message = f"is missing, and all up to {tile_path(level, last, tile_width(level, last, size))}"
        entry = first * TILE_WIDTH if level == ENTRIES else None
        self._faults.add(AuditCheck.FILES, message, entry=entry, file=path, code=FaultCode.FILE_MISSING)


class PeriodFiles(FileCheck):
    """Looks only for the files of entries `first` to `end`, and so does not notice files that do not belong."""

    def __init__(self, directory: str, faults: FaultList, first: int, end: int | None) -> None:
        super().__init__(directory, faults)
        self._first, self._end = first, end
        self._bundles = range(0)

    def bundles(self) -> list[int]:
        return list(self._bundles)

    def size(self, checkpoint: Checkpoint | None, attested: bool) -> int:
        return 0 if checkpoint is None else checkpoint.size

    def check(self, size: int) -> None:
        end = min(size, self._end or size)
        self._bundles = range(self._first // TILE_WIDTH, -(-end // TILE_WIDTH))
        for level, count in archive_levels(size):
            missing = 0
            for index in tiles_above(self._bundles, level, -(-count // TILE_WIDTH)):
                path = os.path.join(self._directory, tile_path(level, index, tile_width(level, index, size)))
                if not exists(path, follow_symlinks=False):
                    self._report_missing(level, index, index, size)
                    missing += 1
                elif not os.access(path, os.R_OK) and not is_symlink(path):
                    _raise_unavailable(PermissionError(errno.EACCES, os.strerror(errno.EACCES), path))
                if missing >= MAX_FAULTS_PER_CHECK:  # a forged checkpoint may claim any size
                    self._bundles = range(0)
                    return

    def _list(self) -> None:
        """Note the widths that the first bundle may have, for `peek_genesis`."""
        paths = {width: f"{self._directory}/{tile_path(ENTRIES, 0, width)}" for width in range(1, TILE_WIDTH + 1)}
        self._present[ENTRIES] = {0: {width for width in paths if exists(paths[width], follow_symlinks=False)}}


def _raise_unavailable(error: OSError) -> None:
    """Raise StoreUnavailable for what cannot be read, which is the auditor's problem and not a fault of the archive."""
    if not isinstance(error, FileNotFoundError | NotADirectoryError):
        raise StoreUnavailable(f"{error.filename}: {error.strerror}: an audit has to read the whole archive") from error


def _gaps(there: list[int], count: int) -> Iterator[tuple[int, int]]:
    """Yield first and last of each run of numbers below ``count`` that is not in the ordered list."""
    expected = 0
    for index in [*there, count]:
        if index > expected:
            yield expected, index - 1
        expected = index + 1
