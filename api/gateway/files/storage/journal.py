"""A copy of an append-only table, kept beside the files, by which a database and a file store check each other.

An entry has a batch of rows and is never changed. Its name is a generation, one above the highest that its writer saw,
and the hash of its content. The database records the entries of the highest generation that it has read. So the two
agree if a listing from that generation shows exactly those entries.

Copies of a database cannot lock each other out, and not every store has conditional writes. So a writer lists again
after its write, and counts its rows as copied only if nobody else has written. Otherwise it reads what is new, and
writes them again under a higher generation. Every other database then finds them at or above its own generation,
provided that a listing shows every write that has finished.
"""

import hashlib
import json
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Any, NamedTuple, Protocol

from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import BlobStore, Database, StorageUnavailable

Row = list[Any]  # of JSON values
_FORMAT = 1
_ATTEMPTS = 10
_is_entry = re.compile(r"[0-9]{12}-[0-9a-f]{32}").fullmatch


class JournaledTable(Protocol):
    """A table whose rows are numbered in the order in which they become visible."""

    name: str
    database: Database

    def rows_after(self, number: int) -> tuple[int, list[Row]]:
        """Return the number of the last row of the next batch, and the batch."""

    def count_until(self, number: int) -> int:
        """Return a count that changes if the rows up to a number change, or 0 if counting would take too long."""

    def lacking(self, rows: list[Row]) -> list[Row]: ...

    def add(self, rows: list[Row]) -> None:
        """Add rows that the table lacks. Repeating it changes nothing."""


class _Position(NamedTuple):
    """The highest `generation` that the database has read, and its `entries`. Rows up to `number` have been copied."""

    generation: int = 0
    entries: tuple[str, ...] = ()
    number: int = 0
    counted: int = 0


class Journal:
    """`locked` keeps the users of one database from writing at once. `on_loss` is called if entries have vanished."""

    def __init__(
        self,
        table: JournaledTable,
        blobs: BlobStore,
        locked: Callable[[], AbstractContextManager[object]],
        on_loss: Callable[[], None],
    ) -> None:
        self._table, self._blobs, self._locked, self._on_loss = table, blobs, locked, on_loss
        self._setting = f"{settings.JOURNAL} {table.name}"

    def sync(self) -> None:
        """Give each side the rows that it lacks. When this returns, the journal has every row from before the call."""
        for _ in range(_ATTEMPTS):
            unread: list[str] | None = None
            while unread is None:
                with self._locked():
                    unread, position = self._write_batch(), self._position()
            if not unread:
                return
            for name in unread:
                if rows := self._table.lacking(self._read(name)):
                    self._table.add(rows)
            with self._locked():
                if self._position() == position:
                    top = _generation(unread[-1])
                    entries = tuple(each for each in (*position.entries, *unread) if _generation(each) == top)
                    self._save(position._replace(generation=top, entries=entries))
        raise StorageUnavailable("storage", f"another database keeps writing to the journal of {self._table.name}")

    def _write_batch(self) -> list[str] | None:
        """Copy the next rows and return None. Otherwise return the entries to read first; none if all is copied."""
        position = self._position()
        listed = self._list(position)
        is_lost = not listed.issuperset(position.entries)
        if is_lost:
            self._blobs.check()
            self._on_loss()
        if is_lost or self._table.count_until(position.number) != position.counted:
            self._save(position := _Position())
            listed = self._list(position)
        if unread := listed.difference(position.entries):
            return sorted(unread)
        number, rows = self._table.rows_after(position.number)
        if number == position.number:
            return []
        counted = self._table.count_until(number)
        content = json.dumps({"format": _FORMAT, "rows": rows}).encode()
        name = _name(position.generation + 1, content)
        self._blobs.write_entry(self._table.name, name, content)
        unread = self._list(position).difference(position.entries)
        if name not in unread:
            raise StorageUnavailable("storage", "a listing does not show the latest write")
        if unread != {name}:
            return sorted(unread)
        self._save(_Position(position.generation + 1, (name,), number, counted))
        return None

    def has_lost_entries(self) -> bool:
        position = self._position()
        return not self._list(position).issuperset(position.entries)

    def lacking(self) -> Iterator[Row]:
        """Yield the rows that the journal has and the database lacks, some perhaps twice. This changes nothing."""
        position = self._position()
        if self._table.count_until(position.number) != position.counted:
            position = _Position()
        for name in sorted(self._list(position).difference(position.entries)):
            yield from self._table.lacking(self._read(name))

    def _list(self, position: _Position) -> set[str]:
        return set(filter(_is_entry, self._blobs.entries(self._table.name, f"{position.generation:012d}")))

    def _read(self, name: str) -> list[Row]:
        return rows_of(self._table.name, name, self._blobs.read_entry(self._table.name, name))

    def _position(self) -> _Position:
        with self._table.database.transaction() as db:
            saved = settings.get_setting(db, self._setting)
        if saved is None:
            return _Position()
        generation, entries, number, counted = json.loads(saved)
        return _Position(generation, tuple(entries), number, counted)

    def _save(self, position: _Position) -> None:
        with self._table.database.transaction() as db:
            settings.set_setting(db, self._setting, json.dumps(position))


def rows_of(journal: str, name: str, content: bytes) -> list[Row]:
    """Return the rows of an entry. Raises StorageUnavailable: nothing may be deleted without reading it."""
    if not _is_entry(name) or name != _name(_generation(name), content):
        raise StorageUnavailable("storage", f"{name} in journal/{journal} is damaged: put back a copy, or remove it")
    entry = json.loads(content)
    if entry["format"] != _FORMAT:
        raise StorageUnavailable("storage", f"journal/{journal} has format {entry['format']}: upgrade this gateway")
    return list(entry["rows"])


def _name(generation: int, content: bytes) -> str:
    return f"{generation:012d}-{hashlib.sha256(content).hexdigest()[:32]}"


def _generation(name: str) -> int:
    return int(name.partition("-")[0])
