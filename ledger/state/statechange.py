"""Updates a state map to match a stream of another state's records, hashing and writing only the differences.

The stream is that of `ledger.state.statestream`: records in path order. It is merged with the map's own records. An
identical record costs one comparison, a new or changed one is set, and one missing from the stream is removed. The
resulting root does not depend on the map's previous contents, so an interrupted stream can be followed by any newer
one. If the sender has listed the parts that differ (`ledger.state.statepages`), only those are read, and records of
other parts are refused.

Guarantees: as in `StateBuilder`, malformed and out-of-order records are refused, and the caller verifies the records by
comparing the root at the end. One chunk changes a bounded number of records.
"""

import struct
from collections.abc import Iterator, Mapping
from hashlib import sha256

from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.state.statemap import MAX_STATE_KEY_BYTES, StateMap
from comity._ledger.state.statepages import StateParts
from comity._ledger.state.statestream import LENGTH_BYTES
from comity._ledger.store.interface import Store
from comity._ledger.store.sequential_reader import SequentialReader

# Changes per chunk, including removals, at about 2 KB each. An honest chunk of `statestream.CHUNK_BYTES` has far fewer.
MAX_CHANGES = 50_000

_HEAD = struct.Struct(">IH")
_LAST_PATH = b"\xff" * 32
_PATH_BYTES = 32


class StateUpdater:
    """A receiver that updates an existing state map from a stream of records.

    Call `add` for each chunk and write its results in order; then call `finish` and compare the root.
    """

    def __init__(self, store: Store, prefix: bytes = b"") -> None:
        self._store = store
        self._map = StateMap(store, prefix, find_page=self._find_page)
        self._page_prefix = prefix + b"p"
        # A page reader for each depth, during one update.
        self._pages: dict[int, SequentialReader] = {}
        self._value_prefix = prefix + b"v"
        self._path = b""
        self._parts: StateParts | None = None
        self._finished = False
        self.records = 0
        self.changed = 0

    @property
    def fraction(self) -> float:
        """The fraction of the state received, from 0 to 1, estimated from the last path: paths are evenly spread
        hashes.
        """
        return 1.0 if self._finished else int.from_bytes(self._path[:4], "big") / 2**32

    def only(self, depth: int, bits: bytes) -> None:
        """Expect records only for these parts. Raises Malformed, or Misuse if records have already arrived."""
        if self._parts is not None or self._path:
            raise Misuse("the list of differing parts must be sent once, before the records")
        self._parts = StateParts(depth, bits)

    def add(self, chunk: bytes, names: list[bytes] | None = None) -> Mapping[bytes, bytes | None]:
        """Return the writes for a chunk's records, and append the keys of the changed ones to ``names``.

        Raises `Malformed` for an invalid chunk, and `Untrue` for out-of-order records or too many changes. After
        either, start again with a new object.
        """
        records = list(self._split(chunk))
        if not records:
            return {}
        last = sha256(_name(records[-1])).digest()
        changes: dict[str, bytes | None] = {}
        previous = self._path
        present = self._present(previous, last)
        own = next(present, None)
        for record in records:
            if own is not None and own[1] == record:
                previous = own[0]
                own = next(present, None)
                continue
            name = _name(record)
            path = sha256(name).digest()
            if path <= previous:
                raise Untrue("state_out_of_order", f"record {self.records} of the state or a later one is out of order")
            while own is not None and own[0] < path:
                _put(changes, _name(own[1]), None)
                own = next(present, None)
            previous = path
            if own is not None and own[0] == path:
                same = own[1] == record
                own = next(present, None)
                if same:
                    continue
            if self._parts is not None and path not in self._parts:
                raise Untrue(
                    "state_out_of_order",
                    f"record {self.records} of the state or a later one is outside the parts that differ",
                )
            _put(changes, name, record[2 + len(name) :])
            if names is not None:
                names.append(name)
        if own is not None or previous != last:
            raise Untrue("state_out_of_order", f"record {self.records} of the state or a later one is out of order")
        self._path = last
        self.records += len(records)
        return self._update(changes)

    def finish(self) -> tuple[bytes, Mapping[bytes, bytes | None]]:
        """Return the root and the last writes."""
        changes: dict[str, bytes | None] = {}
        for _, record in self._present(self._path, _LAST_PATH):
            _put(changes, _name(record), None)
        writes = self._update(changes)
        self._finished = True
        return self._map.root, writes

    def _update(self, changes: dict[str, bytes | None]) -> Mapping[bytes, bytes | None]:
        if not changes:
            return {}
        self.changed += len(changes)
        try:
            update = self._map.update(changes)
        finally:
            self._pages.clear()
        # Adopt before writing: the map caches the pages of recent updates, and a caller whose write fails starts again.
        self._map.adopt(update)
        return update.writes

    def _find_page(self, key: bytes) -> bytes | None:
        """Read a page with a sequential reader, since an update visits the pages of each depth in order."""
        depth = key[len(self._page_prefix)]
        pages = self._pages.get(depth)
        if pages is None:
            pages = self._pages[depth] = SequentialReader(self._store, self._page_prefix + bytes((depth + 1,)))
        return pages.get(key)

    def _split(self, chunk: bytes) -> Iterator[bytes]:
        """Yield the records of a chunk in the map's storage format."""
        position, end = 0, len(chunk)
        while position < end:
            if position + _HEAD.size > end:
                raise self._truncation_error()
            length, name_length = _HEAD.unpack_from(chunk, position)
            start = position + LENGTH_BYTES
            position = start + length
            if position > end or 2 + name_length > length or name_length > MAX_STATE_KEY_BYTES:
                raise self._truncation_error()
            yield chunk[start:position]

    def _truncation_error(self) -> Malformed:
        return Malformed("bad_state_chunk", f"record {self.records} of the state or a later one is truncated")

    def _present(self, after: bytes, last: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield the map's (path, record) pairs with ``after`` < path <= ``last``."""
        prefix = self._value_prefix
        if self._parts is not None:
            yield from self._parts.records(self._store, prefix, after, last)
            return
        start = prefix + after + b"\x00" if after else prefix
        for key, record in self._store.iterate(start, prefix + last + b"\x00"):
            yield key[-_PATH_BYTES:], record


def _name(record: bytes) -> bytes:
    return record[2 : 2 + int.from_bytes(record[:2], "big")]


def _put(changes: dict[str, bytes | None], name: bytes, value: bytes | None) -> None:
    if len(changes) == MAX_CHANGES:
        raise Untrue("state_differs", f"expected at most {MAX_CHANGES} records that differ in one piece")
    try:
        changes[name.decode()] = value
    except UnicodeDecodeError as error:
        raise Malformed("bad_state_chunk", "the key of a record of the state is not UTF-8") from error
