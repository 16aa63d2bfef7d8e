"""Lists of state records: by status, by who may see them, and by who must act next.

`contracts.queries.lists` defines which record is in which list. The lists are derived from the state alone, and never
hashed (docs/design.md#lists-of-records).

Guarantees:
- The time to read a page does not depend on the total number of records.
- The write that changes a record also updates its rows, or marks the record as deferred. No page is returned while a
  record is deferred.
- Lists that are missing, incomplete or of another version are rebuilt between blocks, and cannot be read until then.

Records are deferred only while blocks are large and nobody has read the lists recently. A crossing changes its rows
many times, and without readers only the last change matters.

Only the executing thread may call `additions`, `catch_up` and `list_waiting`. Any thread may call the rest.

    listed/at                                              -> version, size of the log, the last record that was listed
    listed/r/ list NUL facet NUL ... order, record key     -> nothing
    listed/k/ record key                                   -> the rows of this record
    listed/d/ state key NUL record key                     -> nothing: the record's rows depend on this key
    listed/w/ record key                                   -> nothing: marks a deferred record, whose rows are stale
    listed/s/ record key                                   -> what this declaration adds to the trade of its month
    listed/t/ month NUL heading NUL home NUL partner       -> the sums: declarations and grams, recognised ones, grams
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from heapq import merge
from itertools import chain as chained
from itertools import groupby, islice
from typing import Any, cast

from comity.contracts.catalogue import read_record
from comity.contracts.kernel.working_set import WorkingSet, cached_record
from comity.contracts.queries.lists import (
    FACETS,
    NUMBER_BYTES,
    NUMBERED,
    Row,
    TradeShare,
    row_inputs,
    rows_of,
    shares_of,
)
from comity.contracts.queries.trade import TradeTotal, counts_of, group_of
from comity.contracts.queries.work import LISTINGS, TrackedState
from comity.ledger import cbor
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.store.interface import Store
from comity.nodes.execution.log_index import IndexIncomplete
from comity.nodes.execution.record_index import RecordIndex

# Increase this when `contracts.queries.lists` or the keys above change: all lists are then rebuilt.
VERSION = 9
PREFIX = b"listed/"
AT = PREFIX + b"at"
ROW = PREFIX + b"r/"
ROWS_OF = PREFIX + b"k/"
DEPENDENCY = PREFIX + b"d/"
WAITING = PREFIX + b"w/"
SHARES_OF = PREFIX + b"s/"
TRADE = PREFIX + b"t/"
DECLARED = "declaration/"
LISTED_PREFIXES = tuple(sorted(f"{name}/" for name in LISTINGS))
SLICE_RECORDS = 200
# A block that changes this many listed records is large. A small block also lists this many deferred records.
LARGE_BLOCK_RECORDS = 8
# Limits deferred records, because the first reader waits until all of them are listed.
WAITING_MAX_RECORDS = 4096
# No record is deferred for this many blocks after a read: a minute or two on a busy network.
RECENT_READ_BLOCKS = 1000
PAGE_MAX_LISTED = 500
COUNT_MAX = 10_000
RECORD_CACHE_SIZE = 8_192
DECLARANT_CACHE_SIZE = 16_384
MAX_ROWS_BYTES = 1024 * 1024
_NUL = b"\x00"


@dataclass(frozen=True, slots=True)
class ListedRecord:
    """A record on a page; `position` is where the next page begins."""

    key: str
    position: bytes


class RecordsDeferred(IndexIncomplete):
    """Some records are deferred and not listed yet. Call `list_waiting`, then retry."""


class StateLists:
    """Maintains the lists of state records and the monthly trade totals, and reads pages from them."""

    def __init__(self, store: Store, chain: Chain, records: RecordIndex) -> None:
        self._store = store
        self._chain = chain
        self._records = records
        self._rows: dict[str, tuple[Any, tuple[bytes, ...]]] = {}
        self._changed: dict[str, tuple[Any, tuple[bytes, ...]]] = {}
        self._declarants: dict[str, str] = {}
        self._done = 0
        # Deferred records, least recently changed first: the others are likely to change again.
        self._waiting = OrderedDict.fromkeys(
            key[len(WAITING) :].decode() for key, _ in store.iterate(WAITING, WAITING + b"\xff")
        )
        # The records whose rows depend on each state key. Only records that wait for somebody have dependencies.
        self._dependents: dict[str, set[str]] = {}
        self._new_dependencies: dict[bytes, bool] = {}
        for row, _ in store.iterate(DEPENDENCY, DEPENDENCY + b"\xff"):
            self._set_dependency(row, True)
        # For the write in progress: the records that it defers, and those that it lists.
        self._deferring: Sequence[str] = ()
        self._listed: Sequence[str] = ()
        self._blocks = 0
        self._eager_until_block = 0
        stored = store.get(AT)
        size, after = (-1, "") if stored is None else _decode_at(stored)
        # If blocks were executed without updating the lists, any record may have changed.
        self._after = after if chain.initialised and size == chain.size else ""

    @property
    def covered(self) -> int:
        """How many records the current rebuild has listed."""
        return self._done

    @property
    def complete(self) -> bool:
        return self._after is None

    # --- writing -----------------------------------------------------------------------------------------------------

    def additions(self, changes: Mapping[str, bytes | None], size: int) -> dict[bytes, bytes | None]:
        """Return the writes to store with the next block, which extends the log to `size`."""
        self._begin()
        self._blocks += 1
        writes: dict[bytes, bytes | None] = {AT: _encode_at(size, self._after)}
        affected = {key for read in changes.keys() & self._dependents.keys() for key in self._dependents[read]}
        for key in affected:
            self._rows.pop(key, None)
        keys = [key for key in changes if key.startswith(LISTED_PREFIXES)] + sorted(affected - changes.keys())
        unchanged = (key for key in self._waiting if key not in changes and key not in affected)
        if len(keys) < LARGE_BLOCK_RECORDS or self._blocks <= self._eager_until_block:
            self._list(writes, [*keys, *islice(unchanged, LARGE_BLOCK_RECORDS)], changes)
            return writes
        self._deferring = keys
        noted = {WAITING + key.encode(): b"" for key in keys if key not in self._waiting}
        too_many = len(self._waiting) + len(noted) - WAITING_MAX_RECORDS
        self._list(writes, list(islice(unchanged, max(0, too_many))), changes)
        return writes | noted

    def list_waiting(self) -> bool:
        """List some deferred records, and return whether more remain. Raises StoreUnavailable, UnknownDurableState."""
        self._begin()
        if self._waiting:
            writes: dict[bytes, bytes | None] = {}
            self._list(writes, list(islice(self._waiting, SLICE_RECORDS)), {})
            # Synced: the rows of later blocks depend on these.
            self._store.write(writes, sync=True)
            self.added()
        return bool(self._waiting)

    def _begin(self) -> None:
        """Reset the state of the write in progress, which a failed write may have left behind."""
        self._changed, self._deferring, self._listed = {}, (), ()
        self._new_dependencies = {}

    def _set_dependency(self, row: bytes, exists: bool) -> None:
        read, _, key = row[len(DEPENDENCY) :].decode().rpartition("\x00")
        dependents = self._dependents.setdefault(read, set())
        if exists:
            dependents.add(key)
        else:
            dependents.discard(key)
        if not dependents:
            del self._dependents[read]

    def _list(
        self, writes: dict[bytes, bytes | None], keys: Sequence[str], changes: Mapping[str, bytes | None]
    ) -> None:
        self._listed = keys
        for key in keys:
            self._put(writes, key, changes[key] if key in changes else self._chain.state.get(key), changes)
            if key in self._waiting:
                writes[WAITING + key.encode()] = None

    def added(self) -> None:
        """Record that the block has been written with its additions."""
        for key in self._deferring:
            self._waiting[key] = None
            self._waiting.move_to_end(key)
        for key in self._listed:
            self._waiting.pop(key, None)
        for row, exists in self._new_dependencies.items():
            self._set_dependency(row, exists)
        if len(self._rows) + len(self._changed) > RECORD_CACHE_SIZE:
            self._rows.clear()
        self._rows.update(self._changed)
        self._begin()

    def _put(
        self, writes: dict[bytes, bytes | None], key: str, raw: bytes | None, changes: Mapping[str, bytes | None]
    ) -> None:
        """Replace a record's old rows with its current ones."""
        record = None if raw is None else cached_record(raw) or read_record(key.partition("/")[0], raw)[1]
        if key.startswith(DECLARED):
            self._add_up(writes, key, record)
        decides = row_inputs(record)
        known = self._rows.get(key)
        if known is not None and decides is not None and known[0] == decides:
            return
        before = known[1] if known is not None else self._stored_rows(key)
        state = TrackedState(lambda read: changes[read] if read in changes else self._chain.state.get(read))
        rows = rows_of(record, lambda ucr: self._declarant(ucr, changes), WorkingSet(state))
        dependencies = [DEPENDENCY + f"{read}\x00{key}".encode() for read in state.read]
        after = tuple(sorted([_row_key(row, key) for row in rows] + dependencies))
        self._changed[key] = (decides, after)
        if after == before:
            return
        for row in set(before).symmetric_difference(after):
            exists = row in after
            writes[row] = b"" if exists else None
            if row.startswith(DEPENDENCY):
                self._new_dependencies[row] = exists
        writes[ROWS_OF + key.encode()] = cbor.encode(after) if after else None

    def _add_up(self, writes: dict[bytes, bytes | None], key: str, record: Any) -> None:
        """Replace a declaration's old contribution to the trade totals with its current one."""
        place = SHARES_OF + key.encode()
        stored = self._store.get(place)
        before: list[Any] = [] if stored is None else cast(Any, cbor.decode(stored, max_bytes=MAX_ROWS_BYTES))
        after: list[Any] = [_group_and_sums(share) for share in shares_of(record)]
        if after == before:
            return
        writes[place] = cbor.encode(after) if after else None
        for sign, shares in ((-1, before), (1, after)):
            for group, *added in shares:
                found = writes.get(TRADE + group) or self._store.get(TRADE + group)
                sums: Any = [0] * len(added) if found is None else cbor.decode(found, max_bytes=MAX_ROWS_BYTES)
                writes[TRADE + group] = cbor.encode([old + sign * new for old, new in zip(sums, added, strict=True)])

    def _stored_rows(self, key: str) -> tuple[bytes, ...]:
        stored = self._store.get(ROWS_OF + key.encode())
        return () if stored is None else tuple(cast(Any, cbor.decode(stored, max_bytes=MAX_ROWS_BYTES)))

    def _declarant(self, ucr: str, changes: Mapping[str, bytes | None]) -> str | None:
        """Return who lodged a declaration. That never changes, so it is cached."""
        known = self._declarants.get(ucr)
        if known is not None:
            return known
        key = f"declaration/{ucr}"
        raw = changes.get(key) or self._chain.state.get(key)
        if raw is None:
            return None
        declaration: Any = cached_record(raw) or read_record("declaration", raw)[1]
        if len(self._declarants) >= DECLARANT_CACHE_SIZE:
            self._declarants.clear()
        self._declarants[ucr] = str(declaration.declarant)
        return self._declarants[ucr]

    def catch_up(self) -> bool:
        """List the next slice, and return whether more remains. Raises StoreUnavailable, UnknownDurableState."""
        if self._after is None:
            return False
        self._begin()
        writes: dict[bytes, bytes | None] = {}
        last, count = None, 0
        names = chained.from_iterable(self._records.keys(each, self._after) for each in LISTED_PREFIXES)
        for count, key in enumerate(names, 1):
            self._put(writes, key, self._chain.state.get(key), {})
            if count == SLICE_RECORDS:
                last = key
                break
        writes[AT] = _encode_at(self._chain.size, last)
        # Synced: otherwise a later block could persist the rebuild position while these rows are lost.
        self._store.write(writes, sync=True)
        self.added()
        self._done += count
        self._after = last
        return last is not None

    # --- reading -----------------------------------------------------------------------------------------------------

    def page(
        self, name: str, facets: Sequence[Sequence[str]], *, after: bytes = b"", limit: int, newest_first: bool = False
    ) -> tuple[list[ListedRecord], bool]:
        """Return a page of a list, without duplicates, and whether more follows. Raises IndexIncomplete, Misuse.

        `facets` has the allowed values of each facet; an empty sequence allows any.
        """
        groups = self._checked_groups(name, facets)
        limit = min(limit, PAGE_MAX_LISTED)
        found: list[ListedRecord] = []
        last = b""
        for position in merge(*(self._rows_in(group, after, newest_first) for group in groups), reverse=newest_first):
            if position == last:  # the record matches in more than one group
                continue
            if len(found) == limit:
                return found, True
            last = position
            found.append(ListedRecord(_key_of(name, position), position))
        return found, False

    def count(self, name: str, facets: Sequence[Sequence[str]], count_to: int) -> int:
        """Count the records of a list, stopping at `count_to`. Raises IndexIncomplete, Misuse."""
        groups = self._checked_groups(name, facets)
        # A record that matches in more than one group has the same position in each.
        records = groupby(merge(*(self._rows_in(group, b"", False) for group in groups)))
        return sum(1 for _ in islice(records, min(count_to, COUNT_MAX)))

    def trade(self, first_month: str, last_month: str) -> list[TradeTotal]:
        """Return the trade totals of these months (as `2026-12`), by month, heading and sides. Raises
        IndexIncomplete.
        """
        self._begin_read()
        found = []
        for key, value in self._store.iterate(TRADE + first_month.encode(), TRADE + last_month.encode() + b"\xff"):
            sums: Any = cbor.decode(value, max_bytes=MAX_ROWS_BYTES)
            if sums[0]:
                month, heading, home, partner = key[len(TRADE) :].decode().split("\x00")
                found.append(TradeTotal(month, heading, home, partner, *sums))
        return found

    def _begin_read(self) -> None:
        """Note a read, which stops records from being deferred for a while. Raises IndexIncomplete."""
        self._eager_until_block = self._blocks + RECENT_READ_BLOCKS
        if not self.complete:
            raise IndexIncomplete(self.covered, self._chain.size)
        # Check in this order: the executing thread moves records from the first to the second.
        if self._deferring or self._waiting:
            raise RecordsDeferred(self.covered, self._chain.size)

    def _checked_groups(self, name: str, facets: Sequence[Sequence[str]]) -> Iterator[bytes]:
        self._begin_read()
        if name not in FACETS or len(facets) != len(FACETS[name]):
            raise Misuse(f"list {name[:40]!r}: expected one of {', '.join(FACETS)}, with all of its facets")
        return self._groups(ROW + name.encode() + _NUL, [[each.encode() for each in values] for values in facets])

    def _groups(self, prefix: bytes, facets: Sequence[Sequence[bytes]]) -> Iterator[bytes]:
        """Yield the key prefixes of the matching rows. For an unrestricted facet, use only the values that exist."""
        if not facets:
            yield prefix
            return
        if facets[0]:
            for value in dict.fromkeys(facets[0]):
                yield from self._groups(prefix + value + _NUL, facets[1:])
            return
        start = prefix
        while (row := next(self._store.iterate(start, prefix + b"\xff"), None)) is not None:
            value = row[0][len(prefix) :].partition(_NUL)[0]
            yield from self._groups(prefix + value + _NUL, facets[1:])
            start = prefix + value + b"\x01"

    def _rows_in(self, group: bytes, after: bytes, newest_first: bool) -> Iterator[bytes]:
        start, stop = group, group + b"\xff"
        if after:
            start, stop = (group, group + after) if newest_first else (group + after + _NUL, stop)
        for key, _ in self._store.iterate(start, stop, reverse=newest_first):
            yield key[len(group) :]


def _group_and_sums(share: TradeShare) -> list[bytes | int]:
    return ["\x00".join(group_of(share)).encode(), *counts_of(share)]


def _row_key(row: Row, key: str) -> bytes:
    return b"".join((ROW, "\x00".join((row.list, *row.facets)).encode(), _NUL, row.order, key.encode()))


def _key_of(name: str, position: bytes) -> str:
    """Extract the record's key from a position. In numbered lists it follows an eight-byte sort number."""
    return position[NUMBER_BYTES if name in NUMBERED else 0 :].decode()


def _encode_at(size: int, after: str | None) -> bytes:
    return cbor.encode([VERSION, size, after])


def _decode_at(stored: bytes) -> tuple[int, str | None]:
    try:
        value: Any = cbor.decode(stored, max_bytes=1024)
    except Malformed:
        return -1, ""
    return (value[1], value[2]) if isinstance(value, list) and len(value) == 3 and value[0] == VERSION else (-1, "")
