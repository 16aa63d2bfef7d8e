"""An operator's direct access to the shared database and bucket. Gateways may be using them meanwhile."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

# First, because the command line names the missing extra by this module's library.
from comity.api.gateway.files._storage.s3 import S3BlobStore

# isort: split
from comity.api.gateway._shared_storage import SharedStorage
from comity.api.gateway.files._storage import settings
from comity.api.gateway.files._storage.postgres import PostgresDatabase
from comity.api.gateway.files._transfer.tables import HOLDS, StateTables
from comity.api.gateway.files.attachment_index import AttachmentIndex
from comity.api.gateway.files.signed_records import SignedRecords


class SharedState(StateTables):
    """Calls raise StorageUnavailable."""

    def __init__(self, storage: SharedStorage) -> None:
        self.storage = storage
        self.database = PostgresDatabase(storage.database, storage.schema, storage.owner)
        self.blobs = S3BlobStore(storage.bucket, self.database)
        self.index = AttachmentIndex(self.database)
        self.holds = SignedRecords(self.database, HOLDS)

    def close(self) -> None:
        self.database.close()
        self.blobs.close()

    def select(self, table: str, columns: str, rest: str = "", parameters: Sequence[object] = ()) -> list[Any]:
        with self.database.transaction() as db:
            return db.execute(f"SELECT {columns} FROM {table} {rest}", parameters).fetchall()

    def hashes(self, first_byte: int) -> Iterator[bytes]:
        return self.blobs.hashes(first_byte)

    def setting(self, name: str) -> str | None:
        with self.database.transaction() as db:
            return settings.get_setting(db, name)

    def set_setting(self, name: str, value: str | None) -> None:
        """Store a setting, or remove it if `value` is None."""
        with self.database.transaction() as db:
            if value is None:
                db.execute("DELETE FROM settings WHERE name = ?", (name,))
            else:
                settings.set_setting(db, name, value)
