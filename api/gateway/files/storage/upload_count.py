"""Tells an old copy of a folder's index from the current one, without listing the files.

The index counts its uploads, and the count is then copied to a file. So an index with a lower count is an old one. The
file is not synced: after a power failure it may lag, which is never taken for a disagreement.
"""

import os
from pathlib import Path

from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import Database
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.paths import read_if_present

_FILE = "upload-count"


class UploadCount:
    def __init__(self, root: Path, index: Database) -> None:
        self._path, self._index = root / _FILE, index

    def _in_index(self) -> int:
        with self._index.transaction() as db:
            return int(settings.get_setting(db, settings.UPLOADS) or 0)

    def add(self) -> None:
        """Call this in the transaction that indexes a file."""
        with self._index.transaction() as db:
            settings.set_setting(db, settings.UPLOADS, str(self._in_index() + 1))

    def copy(self) -> None:
        """Call this after that transaction."""
        with self._index.transaction():  # so that a lower count never overwrites a higher one
            descriptor = os.open(self._path, os.O_WRONLY | os.O_CREAT, PRIVATE_FILE_MODE)
            with os.fdopen(descriptor, "wb") as file:
                file.write(b"%020d" % self._in_index())

    def check(self) -> None:
        """Mark the index as not reconciled if it is an old one."""
        copied = read_if_present(self._path) or b""
        if copied.isdigit() and int(copied) > self._in_index():
            with self._index.transaction() as db:
                settings.remove_setting(db, settings.RECONCILED_S)
                settings.set_setting(db, settings.UPLOADS, str(int(copied)))
