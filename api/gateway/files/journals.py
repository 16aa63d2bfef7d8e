"""Keeps a database and its file store in agreement about holds, erasure requests and deletions.

The rule: each of these is committed to the database, then copied to a journal beside the files, and only then
acknowledged. Each journal has a generation that only rises, and the database records the one that it has read. A
gateway removes a file's bytes only after it has copied the deletion and then found no hold that its database lacks. If
a journal has something that the database lacks, the database is an old one or a copy: gateways add what is missing and
pause. So they do if the store has lost entries, if a backup is ahead of the database, and after the database has been
restored. Until an operator confirms, no gateway, command or backup removes a file. A hold that comes back, from a
journal or from a backup, turns every deletion whose bytes still exist into a pending one, which is carried out only if
no hold covers the file, as soon as nothing is paused. Meanwhile a backup copies that file only if its subject or sender
is held. A restore returns each file of the backup unless a deletion that stands is recorded for it.

A crash leaves either a row that is not copied yet, or an entry whose rows the database has. Neither is a disagreement,
and the next comparison completes it. Rows from releases without a journal are copied in the same way.

Databases are restored, copied and failed over on purpose, so no file is deleted on a database's word alone. The costs
are one small object for each deletion, and that a hold is not acknowledged while the file store is down. A rollback of
both stores to one moment shows only against a backup.

## When the stores disagree

Legal holds, lifts and erasures are kept twice: in the database, and in a journal beside the files. The two differ if
either has gone back in time, for example after an old dump was loaded. Gateways compare them every ten seconds, and at
each deletion. If both went back, the next backup notices. A gateway with its own folder compares its `index.sqlite` and
`holds` at its start.

If the database and the journal differ, the gateways complete each from the other. A legal hold might still be lost, so
they pause all deletion. Meanwhile a request to erase gets 503, and backups remove nothing. `comity doctor` and the
alert `ComityError` report the pause.
"""

import secrets
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from functools import partial

import structlog

from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS, SignedRow, add_signed, legal_holds_in_force
from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import BlobStore, Database
from comity._api.gateway.files.storage.journal import Journal, Row
from comity._ledger.time_format import time_text

DELETIONS = "deletions"
# In this order, a deleter looks for holds after others can see its deletion.
_ALL = (ERASURES, DELETIONS, HOLDS)
_SIGNED_PER_ENTRY = 100
_DELETIONS_PER_ENTRY = 1_000

log = structlog.get_logger("comity.api.gateway.files.storage")


class Journals:
    """Calls block and raise OSError. Do not call `sync` inside a transaction: it takes locks of its own."""

    def __init__(
        self, index: AttachmentIndex, holds: SignedRecords, erasures: SignedRecords, blobs: BlobStore, *, shared: bool
    ) -> None:
        self._database = database = index._database
        self._blobs = blobs
        tables = (
            _Signed(HOLDS, holds, partial(self._pause, has_late_holds=True)),
            _Signed(ERASURES, erasures, self._pause),
            _Deletions(index, blobs, self._pause),
        )

        def lock_of(name: str) -> Callable[[], AbstractContextManager[object]]:
            lock = threading.RLock()  # a folder has one process
            return partial(database.transaction, f"journal of {name}") if shared else lambda: lock

        self._journals = {each.name: Journal(each, blobs, lock_of(each.name), self._pause) for each in tables}

    def sync(self, *names: str) -> None:
        """Bring the named journals, or all, and the database up to date with each other."""
        for name in names or _ALL:
            self._journals[name].sync()

    def lacking(self, name: str) -> list[Row]:
        """Return the rows of a journal that the database lacks. This changes nothing."""
        return list({row[0]: row for row in self._journals[name].lacking()}.values())

    def have_lost_entries(self) -> bool:
        return any(each.has_lost_entries() for each in self._journals.values())

    def exist(self) -> bool:
        """Return whether the store has any entry."""
        return any(self._blobs.entries(name, "") for name in (HOLDS, ERASURES, DELETIONS))

    def _pause(self, *, has_late_holds: bool = False) -> None:
        if pause(self._database, has_late_holds=has_late_holds):
            log.error("stores_disagree")

    def late_holds(self) -> str | None:
        """Return a token if holds have come back, and the deletions have not been checked against the files since."""
        with self._database.transaction() as db:
            return settings.get_setting(db, settings.LATE_HOLDS)

    def mark_checked(self, late_holds: str | None) -> None:
        with self._database.transaction() as db:
            db.execute("DELETE FROM settings WHERE name = ? AND value = ?", (settings.LATE_HOLDS, late_holds))

    def is_paused(self) -> bool:
        with self._database.transaction() as db:
            return bool(db.execute(f"SELECT 1 FROM settings {settings.WHERE_PAUSED}").fetchall())


def pause(database: Database, *, has_late_holds: bool = False) -> bool:
    """Record a disagreement, which stops all deletion. Return False if one was recorded already."""
    with database.transaction("pause") as db:
        is_new = settings.get_setting(db, settings.DISAGREED_S) is None
        settings.set_default(db, settings.DISAGREED_S, str(int(time.time())))
        if has_late_holds:
            settings.set_setting(db, settings.LATE_HOLDS, secrets.token_hex(8))
        settings.remove_setting(db, settings.RECONCILED_S)  # an old index also lacks files
    return is_new


def describe_pause(values: Mapping[str, str]) -> str | None:
    """Return why files are not deleted and what to do, given a database's settings; None if they are."""
    if settings.DISAGREED_S in values:
        return (
            f"nothing is deleted, because the database disagreed with the files or a backup at "
            f"{time_text(int(values[settings.DISAGREED_S]))}. Make sure that all gateways use one database, and run "
            "comity backup restore, or comity backup confirm if there is no backup"
        )
    if settings.RESTORED_S in values:
        return (
            f"nothing is deleted until you place the holds since {time_text(int(values[settings.RESTORED_S]))} again "
            "and run comity backup confirm. Then repeat the erasures since that time"
        )
    return None


def end_disagreement(database: Database) -> None:
    """Record that the stores agree again. A restore that awaits confirmation keeps the pause."""
    _clear(database, settings.DISAGREED_S)


def end_pause(database: Database) -> None:
    """Let the gateways delete again."""
    for name in (settings.DISAGREED_S, settings.RESTORED_S):
        _clear(database, name)


def _clear(database: Database, name: str) -> None:
    with database.transaction("pause") as db:
        if settings.get_setting(db, name) is not None:
            settings.remove_setting(db, name)
            settings.remove_setting(db, settings.RECONCILED_S)  # so that what was left in the pause is removed


def signed_row(row: Row) -> SignedRow:
    return SignedRow(bytes.fromhex(row[0]), row[1], row[2], row[3], bytes.fromhex(row[4]))


class _Signed:
    def __init__(self, name: str, records: SignedRecords, pause: Callable[[], None]) -> None:
        self.name, self.database = name, records._database
        self._records, self._pause = records, pause

    def rows_after(self, number: int) -> tuple[int, list[Row]]:
        columns = f"number, {', '.join(SignedRow._fields)}"
        found = self._records._select(columns, "number > ? ORDER BY number LIMIT ?", number, _SIGNED_PER_ENTRY)
        return found[-1][0] if found else number, [[row[1].hex(), *row[2:5], row[5].hex()] for row in found]

    def count_until(self, number: int) -> int:
        return int(self._records._select("count(*)", "number <= ?", number)[0][0])

    def lacking(self, rows: list[Row]) -> list[Row]:
        return [row for row in rows if not self._records.has(bytes.fromhex(row[0]))]

    def add(self, rows: list[Row]) -> None:
        records = self._records
        self._pause()
        with self.database.transaction(records._table) as db:
            found = records._select(", ".join(SignedRow._fields), "number > 0 ORDER BY number")
            present, added = [SignedRow(*row) for row in found], [signed_row(row) for row in self.lacking(rows)]
            wanted = legal_holds_in_force(present + added) if self.name == HOLDS else None
            add_signed(db, records._table, present, added, wanted)


class _Deletions:
    name = DELETIONS

    def __init__(self, index: AttachmentIndex, blobs: BlobStore, pause: Callable[[], None]) -> None:
        self.database = index._database
        self._index, self._blobs, self._pause = index, blobs, pause

    def rows_after(self, number: int) -> tuple[int, list[Row]]:
        sql = "SELECT number, sha256, at_s FROM deletions LEFT JOIN deleted USING (sha256) WHERE number > ?"
        found = self._index._rows(f"{sql} ORDER BY number LIMIT ?", number, _DELETIONS_PER_ENTRY)
        rows = [[sha256.hex(), at_s] for _, sha256, at_s in found if at_s is not None]
        return found[-1][0] if found else number, rows

    def count_until(self, number: int) -> int:
        return 0

    def lacking(self, rows: list[Row]) -> list[Row]:
        return [row for row in rows if not self._is_recorded(bytes.fromhex(row[0]))]

    def _is_recorded(self, sha256: bytes) -> bool:
        is_pending = self._index._rows("SELECT 1 FROM pending_deletions WHERE sha256 = ?", sha256)
        return self._index.is_deleted(sha256) or (bool(is_pending) and self._exists(sha256))

    def _exists(self, sha256: bytes) -> bool:
        return self._blobs.read(sha256, 0, 1) is not None

    def add(self, rows: list[Row]) -> None:
        self._pause()
        for name, at_s in rows:
            with self._index.locked(sha256 := bytes.fromhex(name)):
                if not self._exists(sha256):
                    self._index.delete(sha256, at_s)
                elif not self._index.is_deleted(sha256):  # its deleter may have stopped at a hold
                    self._index.defer_deletion(sha256, at_s)
