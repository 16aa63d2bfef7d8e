"""The state map of an audit: gives the root after every block, with bounded memory.

It uses the hashing code of `ledger.state.statemap`. A validator must persist its state after each block, but an audit
can restart after a crash. So recently used values and pages stay in memory and are changed there. The others spill to a
temporary file, and are read back when needed.

`get` returns what the last `apply` wrote under the key. `root` is the root of a `StateMap` with the same contents. The
state does not outlive the process.
"""

import os
import sqlite3
import tempfile
from array import array
from collections.abc import Callable, Iterable, Iterator, Mapping
from hashlib import sha256
from typing import BinaryIO, cast

from comity._ledger.errors import UnknownDurableState
from comity._ledger.state.statemap import EMPTY_SLOT, Page, PageBatch, Slot, check_sizes, descend
from comity._ledger.state.stateproof import EMPTY, StateProof, state_path
from comity._ledger.store.interface import StoreUnavailable

# In-memory limits: about 10 MB of values and 20 MB of pages at typical sizes.
MAX_CACHED_VALUES = 16_384
MAX_CACHED_PAGES = 16_384
SCRATCH_CACHE_KIB = 8 * 1024
MAX_CACHED_NUMBERS = 128 * 1024


class ScratchStore:
    """A temporary key-value store on disk: SQLite without a journal, deleted when the process exits."""

    def __init__(self) -> None:
        self._database: sqlite3.Connection | None = None

    def get(self, name: bytes) -> bytes | None:
        if self._database is None:
            return None
        try:
            row = self._database.execute("SELECT value FROM scratch WHERE name = ?", (name,)).fetchone()
        except sqlite3.Error as error:
            raise _unavailable(error) from error
        return None if row is None else bytes(row[0])

    def put(self, values: Iterable[tuple[bytes, bytes | None]]) -> None:
        """Store each (name, value) pair; a value of None deletes the name."""
        ordered = sorted(values)  # names are unique, and neighbours share a page of the file
        try:
            database = self._database or self._open()
            database.execute("BEGIN")
            database.executemany("INSERT OR REPLACE INTO scratch VALUES (?, ?)", _present(ordered))
            database.executemany("DELETE FROM scratch WHERE name = ?", _absent(ordered))
            database.execute("COMMIT")
        except sqlite3.Error as error:
            raise _unavailable(error) from error

    def sorted_by_hash(self, prefix: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield the names with this prefix (without it) and their values, ordered by the SHA-256 of the name."""
        if self._database is None:
            return
        after = prefix[:-1] + bytes((prefix[-1] + 1,))
        self._database.create_function(
            "place", 1, lambda name: sha256(name[len(prefix) :]).digest(), deterministic=True
        )
        query = "SELECT name, value FROM scratch WHERE name >= ? AND name < ? ORDER BY place(name)"
        try:
            for name, value in self._database.execute(query, (prefix, after)):
                yield bytes(name[len(prefix) :]), bytes(value)
        except sqlite3.Error as error:
            raise _unavailable(error) from error

    def close(self) -> None:
        if self._database is not None:
            self._database.close()
            self._database = None

    def _open(self) -> sqlite3.Connection:
        # With an empty path, SQLite uses a temporary file that is deleted when the connection closes.
        database = sqlite3.connect("", isolation_level=None, cached_statements=8)
        database.execute(f"PRAGMA cache_size = -{SCRATCH_CACHE_KIB}")
        database.execute("PRAGMA journal_mode = OFF")
        database.execute("PRAGMA synchronous = OFF")
        database.execute("CREATE TABLE scratch (name BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID")
        self._database = database
        return database


def _present(values: Iterable[tuple[bytes, bytes | None]]) -> Iterable[tuple[bytes, bytes]]:
    return ((name, value) for name, value in values if value is not None)


def _absent(values: Iterable[tuple[bytes, bytes | None]]) -> Iterable[tuple[bytes]]:
    return ((name,) for name, value in values if value is None)


def _unavailable(error: sqlite3.Error | OSError) -> StoreUnavailable:
    return StoreUnavailable(
        f"the audit cannot write its scratch file: {error}; make room for temporary files, or set TMPDIR to a "
        "folder with free space"
    )


class SpillingIntList:
    """An append-only list of 64-bit numbers that spills all but the latest to an anonymous temporary file."""

    def __init__(self, held: int = MAX_CACHED_NUMBERS) -> None:
        self._held = held
        self._last = array("Q")
        self._file: BinaryIO | None = None
        self._filed = 0

    def __len__(self) -> int:
        return self._filed + len(self._last)

    def append(self, number: int) -> None:
        self._last.append(number)
        if len(self._last) >= self._held:
            self._spill()

    def extend(self, column: bytes) -> None:
        """Append concatenated 64-bit numbers in native byte order."""
        data = memoryview(column).cast("Q")
        while data:
            room = self._held - len(self._last)
            self._last.extend(data[:room])
            data = data[room:]
            if len(self._last) >= self._held:
                self._spill()

    def _spill(self) -> None:
        try:
            if self._file is None:
                self._file = cast(BinaryIO, tempfile.TemporaryFile())  # noqa: SIM115, closed by `close`
            self._file.seek(0, os.SEEK_END)
            self._file.write(self._last.tobytes())
            self._file.flush()
        except OSError as error:
            raise _unavailable(error) from error
        self._filed += len(self._last)
        self._last = array("Q")

    def __iter__(self) -> Iterator[int]:
        """Yield the numbers in order. Only one iteration may be active at a time."""
        if self._file is not None:
            self._file.seek(0)
            for _ in range(self._filed // self._held):
                part = array("Q")
                part.frombytes(self._file.read(self._held * part.itemsize))
                yield from part
        yield from self._last

    def close(self) -> None:
        if self._file is not None:
            self._file.close()
            self._file = None


class SpillingCache[T]:
    """A mapping that keeps recently used items in memory, in two generations, and spills the older one to disk."""

    def __init__(
        self,
        scratch: ScratchStore,
        prefix: bytes,
        most: int,
        spell: Callable[[T], bytes],
        read: Callable[[bytes], T],
    ) -> None:
        self._scratch = scratch
        self._prefix = prefix
        self._generation = max(1, most // 2)
        self._encode = spell
        self._read = read
        self._young: dict[bytes, T | None] = {}
        self._old: dict[bytes, T | None] = {}
        self._spilled = 0

    def get(self, name: bytes) -> T | None:
        young = self._young
        if name in young:
            return young[name]
        if name in self._old:
            found = self._old.pop(name)
        else:
            raw = self._scratch.get(self._prefix + name) if self._spilled else None
            found = None if raw is None else self._read(raw)
        young[name] = found
        return found

    def put(self, things: Mapping[bytes, T | None]) -> None:
        """Store items; a value of None marks an item as absent."""
        self._young.update(things)
        if len(self._young) < self._generation:
            return
        # Skip items that are also in the young generation, whose copy is newer.
        encoded = [
            (self._prefix + name, None if thing is None else self._encode(thing))
            for name, thing in self._old.items()
            if name not in self._young
        ]
        if encoded:
            self._scratch.put(encoded)
            self._spilled += len(encoded)
        self._old, self._young = self._young, {}

    def put_all_away(self) -> None:
        """Write every item to the scratch file, and keep it in memory too."""
        held = {**self._old, **self._young}
        self._scratch.put(
            (self._prefix + name, None if thing is None else self._encode(thing)) for name, thing in held.items()
        )
        self._spilled += len(held)


def altered_leaves(changes: Mapping[str, bytes | None]) -> tuple[dict[bytes, bytes | None], list[tuple[bytes, bytes]]]:
    """Convert changes to values by encoded key, and to the sorted leaves that `PageBatch.set` takes."""
    values: dict[bytes, bytes | None] = {}
    leaves: list[tuple[bytes, bytes]] = []
    for key, value in changes.items():
        name = key.encode()
        values[name] = value
        path = sha256(name).digest()
        if value is None:
            leaves.append((path, EMPTY))
        else:
            check_sizes(name, value)
            leaves.append((path, sha256(b"\x01" + path + sha256(value).digest()).digest()))
    leaves.sort()
    return values, leaves


class AuditState:
    """The state map that an audit recomputes, in bounded memory. Not thread-safe."""

    def __init__(self, *, held_values: int = MAX_CACHED_VALUES, held_pages: int = MAX_CACHED_PAGES) -> None:
        self._scratch = ScratchStore()
        self._values: SpillingCache[bytes] = SpillingCache(self._scratch, b"v", held_values, bytes, bytes)
        self._pages: SpillingCache[Page] = SpillingCache(self._scratch, b"p", held_pages, Page.encode, Page.decode)
        self._top: Slot = EMPTY_SLOT

    @property
    def root(self) -> bytes:
        return self._top.hash

    def get(self, key: str) -> bytes | None:
        """Return the value of ``key``, or None."""
        return self._values.get(key.encode())

    def apply(self, changes: Mapping[str, bytes | None]) -> None:
        """Set (bytes) and remove (None) keys. An exception leaves the state unusable."""
        if not changes:
            return
        values, leaves = altered_leaves(changes)
        batch = self._batch()
        self._top = batch.set(self._top, leaves)
        self._pages.put(batch.pages)
        self._values.put(values)

    def load(self, records: Mapping[str, bytes]) -> None:
        """Add records of a saved state."""
        self.apply(records)

    def prove(self, key: str) -> StateProof:
        """Return the proof of a key's value or absence. Proving an absence may read all records."""
        path = state_path(key)
        siblings, slot = descend(self._page, b"", path, self._top)
        if slot.leaf_path is None or slot.leaf_path == path:
            return StateProof(siblings)
        other = next(value for name, value in self.records() if sha256(name).digest() == slot.leaf_path)
        return StateProof(siblings, (slot.leaf_path, sha256(other).digest()))

    def records(self) -> Iterator[tuple[bytes, bytes]]:
        """Yield every key and value, in the order of the map. Do not call `apply` during the iteration."""
        self._values.put_all_away()
        yield from self._scratch.sorted_by_hash(b"v")

    def close(self) -> None:
        self._scratch.close()

    def _batch(self) -> PageBatch:
        return PageBatch(self._page, b"")

    def _page(self, page_key: bytes) -> Page:
        page = self._pages.get(page_key)
        if page is None:
            raise UnknownDurableState(f"page {page_key.hex()} of the re-derived state is missing")
        return page
