"""An operator's direct access to the shared database and bucket. Gateways may be using them meanwhile."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any

# First, because the command line names the missing extra by this module's library.
from comity._api.gateway.files.storage.s3 import S3BlobStore

# isort: split
from comity._api.gateway.files.attachment_index import TABLES, AttachmentIndex
from comity._api.gateway.files.journals import Journals
from comity._api.gateway.files.notices import TABLES as _NOTICE_TABLES
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS, SignedRow
from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.file_format import MAX_STORED_BYTES
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.postgres import PostgresDatabase
from comity._api.gateway.files.storage.sqlite import SqliteDatabase
from comity._api.gateway.files.transfer.tables import StateTables
from comity._api.gateway.shared_storage import SharedStorage

# What a check finds in a schema that has not been set up.
_EMPTY = TABLES + "".join(
    f"CREATE TABLE {name} (number, {', '.join(SignedRow._fields)});" for name in (HOLDS, ERASURES)
)


class SharedState(StateTables):
    """Calls raise StorageUnavailable. With `read_only`, reading neither sets up the schema nor pairs the bucket."""

    def __init__(self, storage: SharedStorage, *, read_only: bool = False) -> None:
        self.storage = storage
        self.server = PostgresDatabase(storage.database, storage.schema, storage.owner)
        self.database: Database = self.server
        if read_only and not self.server.has_tables():
            self.database = SqliteDatabase(None, _EMPTY + _NOTICE_TABLES)
        self.blobs = S3BlobStore(storage.bucket, self.database, pairs=not read_only)
        self.index = AttachmentIndex(self.database)
        self.holds, erasures = SignedRecords(self.database, HOLDS), SignedRecords(self.database, ERASURES)
        self.journals = Journals(self.index, self.holds, erasures, self.blobs, shared=True)

    def close(self) -> None:
        self.database.close()
        self.blobs.close()

    def select(self, table: str, columns: str, rest: str = "", parameters: Sequence[object] = ()) -> list[Any]:
        with self.database.transaction() as db:
            return db.execute(f"SELECT {columns} FROM {table} {rest}", parameters).fetchall()

    def hashes(self, first_byte: int) -> Iterator[bytes]:
        return self.blobs.hashes(first_byte)

    def read_stored(self, sha256: bytes, length: int = MAX_STORED_BYTES + 1) -> bytes | None:
        stored = self.blobs.read(sha256, 0, length)
        return None if stored is None else stored.data

    def is_quarantined(self, sha256: bytes) -> bool:
        return self.blobs.is_quarantined(sha256)

    def open_index(self) -> AbstractContextManager[AttachmentIndex]:
        return nullcontext(self.index)

    def setting(self, name: str) -> str | None:
        with self.database.transaction() as db:
            return settings.get_setting(db, name)

    def set_setting(self, name: str, value: str | None) -> None:
        """Store a setting, or remove it if `value` is None."""
        with self.database.transaction() as db:
            if value is None:
                settings.remove_setting(db, name)
            else:
                settings.set_setting(db, name, value)
