"""Unfinished downloads of the copier, and unfinished uploads. Losing them loses no file, and each is verified."""

import os
import re
from pathlib import Path

from comity._api.gateway.files.storage.interfaces import Database
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE
from comity._ledger.paths import exists, matching

_MAX_PARTIAL_FILES = 64
_ANY_SOURCE = "*"
_NAME = re.compile(r"[0-9a-f]{64}\.")
# The sources of uploads begin with this. No participant id and no name of a gateway has a tilde.
UPLOAD_PREFIX = "upload~"


class PartialFiles:
    """Unfinished downloads, apart for each source, so that one source's wrong bytes never spoil another's."""

    def __init__(self, directory: Path, most: int = _MAX_PARTIAL_FILES) -> None:
        self._directory, self._most = directory, most
        directory.mkdir(exist_ok=True, mode=PRIVATE_FOLDER_MODE)

    def _path(self, sha256: bytes, source: str) -> Path:
        return self._directory / f"{sha256.hex()}.{source}"

    def read(self, sha256: bytes, source: str) -> bytes:
        try:
            return self._path(sha256, source).read_bytes()
        except FileNotFoundError:
            return b""

    def size(self, sha256: bytes, source: str) -> int:
        try:
            return self._path(sha256, source).stat().st_size
        except FileNotFoundError:
            return 0

    def append(self, sha256: bytes, source: str, offset: int, part: bytes) -> None:
        """Add a part if it is the next. It is not synced: after a crash, the whole file's hash finds a torn one."""
        if self.size(sha256, source) != offset:
            return
        path = self._path(sha256, source)
        if not exists(path):
            self._evict_oldest()
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, PRIVATE_FILE_MODE), "ab") as file:
            file.write(part)

    def _newest_first(self) -> list[Path]:
        return sorted(self._directory.iterdir(), key=_modified_s, reverse=True)

    def listed(self) -> list[tuple[bytes, str]]:
        """Return the hash and the source of each file, the one that grew last first."""
        return [
            (bytes.fromhex(each.name[:64]), each.name[65:]) for each in self._newest_first() if _NAME.match(each.name)
        ]

    def _evict_oldest(self) -> None:
        for path in self._newest_first()[self._most - 1 :]:
            path.unlink(missing_ok=True)

    def discard(self, sha256: bytes, source: str = _ANY_SOURCE) -> None:
        for path in matching(self._directory, f"{sha256.hex()}.{source}"):
            path.unlink(missing_ok=True)


class SharedPartialFiles:
    """`PartialFiles` in the shared database, because the parts of a pushed file arrive at different gateways."""

    def __init__(self, database: Database, most: int = _MAX_PARTIAL_FILES, *, are_uploads: bool = False) -> None:
        self._database, self._most = database, most
        # Uploads and downloads share the table, but neither may push the other out.
        ours = f"substr(source, 1, {len(UPLOAD_PREFIX)}) {'=' if are_uploads else '<>'} '{UPLOAD_PREFIX}'"
        self._newest_first = (
            f"SELECT sha256, source FROM partial_files WHERE {ours} GROUP BY sha256, source ORDER BY max(number) DESC"
        )

    def listed(self) -> list[tuple[bytes, str]]:
        with self._database.transaction() as db:
            return [(bytes(sha256), source) for sha256, source in db.execute(self._newest_first).fetchall()]

    def read(self, sha256: bytes, source: str) -> bytes:
        sql = "SELECT part FROM partial_files WHERE sha256 = ? AND source = ? ORDER BY number"
        with self._database.transaction() as db:
            return b"".join(part for (part,) in db.execute(sql, (sha256, source)).fetchall())

    def size(self, sha256: bytes, source: str) -> int:
        sql = "SELECT coalesce(sum(length(part)), 0) FROM partial_files WHERE sha256 = ? AND source = ?"
        with self._database.transaction() as db:
            return int(db.execute(sql, (sha256, source)).fetchone()[0])

    def append(self, sha256: bytes, source: str, offset: int, part: bytes) -> None:
        oldest = f"{self._newest_first} OFFSET ?"
        with self._database.transaction("partial files") as db:
            if self.size(sha256, source) != offset:  # another gateway has just received the same part
                return
            db.execute("INSERT INTO partial_files (sha256, source, part) VALUES (?, ?, ?)", (sha256, source, part))
            db.execute(f"DELETE FROM partial_files WHERE (sha256, source) IN ({oldest})", (self._most,))

    def discard(self, sha256: bytes, source: str = _ANY_SOURCE) -> None:
        sql = "DELETE FROM partial_files WHERE sha256 = ? AND ? IN (source, ?)"
        with self._database.transaction("partial files") as db:
            db.execute(sql, (sha256, source, _ANY_SOURCE))


def _modified_s(path: Path) -> float:
    try:
        return path.stat().st_mtime
    except FileNotFoundError:  # another download has just finished
        return 0.0
