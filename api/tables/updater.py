"""Keeps the tables current from a gateway: in an SQLite file, and from there in PostgreSQL if that is configured."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.tables.builder import update_tables
from comity._api.tables.contents import GatewayFiles, complete_contents
from comity._api.tables.database import TablesDatabase
from comity._api.tables.set_aside import MissingPart, missing_parts
from comity._ledger.tlog.checkpoint import Checkpoint

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._api.tables.postgres import PostgresCopy

# A step returns after so many entries, so that the caller can stop, and PostgreSQL fills as the log is read.
_ENTRIES_A_STEP = 100_000
_FILE_RETRY_S = 30


@dataclass(frozen=True, slots=True)
class TablesTarget:
    """Where the tables are kept. `postgres` is a libpq connection string. `keys` open the sealed fields."""

    sqlite: Path
    postgres: str = field(default="", repr=False)
    schema: str = "comity"
    keys: Sequence[EnvelopePrivateKey] = field(default=(), repr=False)


class TablesUpdater:
    """For one thread. `step` raises OSError, LedgerError or the client's errors, and can be repeated after any."""

    def __init__(self, target: TablesTarget, client: Client) -> None:
        self._target = target
        self._client = client
        self._database: TablesDatabase | None = None
        self._postgres: PostgresCopy | None = None
        if target.postgres:
            from comity._api.tables.postgres import PostgresCopy, writer_name

            self._postgres = PostgresCopy(target.postgres, target.schema, writer_name(target.sqlite))
        # The number of entries that the final destination has. While an upgrade is under way, it lacks whole tables.
        self.size = 0
        self.set_aside: list[MissingPart] = []

    def step(self, checkpoint: Checkpoint) -> bool:
        """Move towards a verified checkpoint, and return whether any entries were read."""
        database = self._database = self._database or TablesDatabase(self._target.sqlite)
        database.clear_if_invalid()
        until = database.position.size + _ENTRIES_A_STEP
        read = update_tables(database, self._client, checkpoint, until=until)
        complete_contents(database, GatewayFiles(self._client), self._target.keys, retry_s=_FILE_RETRY_S)
        if self._postgres is not None:
            self._postgres.update(database)
        self.size = 0 if database.needs_replay else database.position.size
        with database.transaction(write=False):
            self.set_aside = missing_parts(database)
        return read > 0

    def close(self) -> None:
        for part in (self._database, self._postgres):
            if part is not None:
                part.close()
