"""Lists of the records of the state: by status, by who may see them, and by who must act next.

`contracts.queries.lists` says which record is in which list. The lists are made from the state alone, and never hashed
(docs/design.md#lists-of-records).

Promises: the time for a page depends on the page, not on the number of records. The write that changes a record also
changes its rows, or notes that it waits for them; no page is given while a record waits. If the lists are missing,
incomplete or of another version, they are made again between blocks, and answer nothing until they are complete.

Records wait only while blocks are large and nobody has asked lately. A crossing changes its rows again and again,
and where nobody looks, the last time is enough.

Only the executing thread may call `additions`, `catch_up` and `list_waiting`. Any thread may call the rest.

    listed/at                                              -> version, size of the log, the last record that was listed
    listed/r/ list NUL facet NUL ... order, record key     -> nothing
    listed/k/ record key                                   -> the rows of this record
    listed/w/ record key                                   -> nothing: its rows and its share are those of before
    listed/s/ record key                                   -> what this declaration adds to the trade of its month
    listed/t/ month NUL heading NUL home NUL partner       -> the sums: declarations and grams, recognised ones, grams
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from heapq import merge
from itertools import chain as chained
from itertools import islice
from typing import Any, cast

from comity.contracts.catalogue import read_record
from comity.contracts.kernel.working_set import remembered
from comity.contracts.queries.lists import FACETS, NUMBER_BYTES, NUMBERED, Row, Share, deciding, rows_of, shares_of
from comity.contracts.queries.trade import Trade, counts_of, group_of
from comity.ledger import cbor
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.store.interface import Store
from comity.nodes.execution.log_index import Incomplete
from comity.nodes.execution.record_index import RecordIndex

# Raised when `contracts.queries.lists` puts a record elsewhere, or the keys above change: all lists are made again.
VERSION = 7
PREFIX = b"listed/"
AT = PREFIX + b"at"
ROW = PREFIX + b"r/"
ROWS_OF = PREFIX + b"k/"
WAITING = PREFIX + b"w/"
SHARES_OF = PREFIX + b"s/"
TRADE = PREFIX + b"t/"
DECLARED = "declaration/"
LISTED_PREFIXES = ("declaration/", "escort/", "registry/")
SLICE_RECORDS = 200
# A block is large if it changes so many records that are listed. A small one also lists so many of those that wait.
LARGE_BLOCK_RECORDS = 8
# The first who asks waits until all of these are listed.
WAITING_MAX_RECORDS = 4096
# For so many blocks after a question no record waits: a minute or two of a busy network.
ASKED_LATELY_BLOCKS = 1000
PAGE_MAX_LISTED = 500
COUNT_MAX = 10_000
REMEMBERED_MAX_RECORDS = 8_192
REMEMBERED_MAX_DECLARANTS = 16_384
MAX_ROWS_BYTES = 64 * 1024
_NUL = b"\x00"


@dataclass(frozen=True, slots=True)
class Listed:
    """A record on a page; `position` is where the next page begins."""

    key: str
    position: bytes


class RecordsWait(Incomplete):
    """Some records wait for their rows: `list_waiting`, and ask again."""


class StateLists:
    """See the module."""

    def __init__(self, store: Store, chain: Chain, records: RecordIndex) -> None:
        self._store = store
        self._chain = chain
        self._records = records
        self._rows: dict[str, tuple[Any, tuple[bytes, ...]]] = {}
        self._changed: dict[str, tuple[Any, tuple[bytes, ...]]] = {}
        self._declarants: dict[str, str] = {}
        self._done = 0
        # The longest unchanged first: the others are likely to change again.
        self._waiting = OrderedDict.fromkeys(
            key[len(WAITING) :].decode() for key, _ in store.iterate(WAITING, WAITING + b"\xff")
        )
        # Of the write that is being made: who begins or goes on to wait, and who is listed.
        self._put_off: Sequence[str] = ()
        self._listed: Sequence[str] = ()
        self._blocks = 0
        self._asked_until_block = 0
        stored = store.get(AT)
        size, after = (-1, "") if stored is None else _decode_at(stored)
        # Where blocks were executed without the lists, any record may have changed.
        self._after = after if chain.initialised and size == chain.size else ""

    @property
    def covered(self) -> int:
        """How many records are listed, while the lists are being made."""
        return self._done

    @property
    def complete(self) -> bool:
        return self._after is None

    # --- writing -----------------------------------------------------------------------------------------------------

    def additions(self, changes: Mapping[str, bytes | None], size: int) -> dict[bytes, bytes | None]:
        """What to write with the next block, which makes the log so long."""
        self._begin()
        self._blocks += 1
        writes: dict[bytes, bytes | None] = {AT: _encode_at(size, self._after)}
        keys = [key for key in changes if key.startswith(LISTED_PREFIXES)]
        unchanged = (key for key in self._waiting if key not in changes)
        if len(keys) < LARGE_BLOCK_RECORDS or self._blocks <= self._asked_until_block:
            self._list(writes, [*keys, *islice(unchanged, LARGE_BLOCK_RECORDS)], changes)
            return writes
        self._put_off = keys
        noted = {WAITING + key.encode(): b"" for key in keys if key not in self._waiting}
        too_many = len(self._waiting) + len(noted) - WAITING_MAX_RECORDS
        self._list(writes, list(islice(unchanged, max(0, too_many))), changes)
        return writes | noted

    def list_waiting(self) -> bool:
        """List some of the records that wait; whether more do. Raises StoreUnavailable, UnknownDurableState."""
        self._begin()
        if self._waiting:
            writes: dict[bytes, bytes | None] = {}
            self._list(writes, list(islice(self._waiting, SLICE_RECORDS)), {})
            # Synced: the rows of a later block follow from these.
            self._store.write(writes, sync=True)
            self.added()
        return bool(self._waiting)

    def _begin(self) -> None:
        """A write that the disk refused may have left something here: it was never written."""
        self._changed, self._put_off, self._listed = {}, (), ()

    def _list(
        self, writes: dict[bytes, bytes | None], keys: Sequence[str], changes: Mapping[str, bytes | None]
    ) -> None:
        self._listed = keys
        for key in keys:
            self._put(writes, key, changes[key] if key in changes else self._chain.state.get(key), changes)
            if key in self._waiting:
                writes[WAITING + key.encode()] = None

    def added(self) -> None:
        """The block is on the disk, with its additions."""
        for key in self._put_off:
            self._waiting[key] = None
            self._waiting.move_to_end(key)
        for key in self._listed:
            self._waiting.pop(key, None)
        if len(self._rows) + len(self._changed) > REMEMBERED_MAX_RECORDS:
            self._rows.clear()
        self._rows.update(self._changed)
        self._begin()

    def _put(
        self, writes: dict[bytes, bytes | None], key: str, raw: bytes | None, changes: Mapping[str, bytes | None]
    ) -> None:
        """Take a record out of where it stood, and put it where it stands."""
        record = None if raw is None else remembered(raw) or read_record(key.partition("/")[0], raw)[1]
        if key.startswith(DECLARED):
            self._add_up(writes, key, record)
        decides = deciding(record)
        known = self._rows.get(key)
        if known is not None and decides is not None and known[0] == decides:
            return
        before = known[1] if known is not None else self._stored_rows(key)
        rows = rows_of(record, lambda ucr: self._declarant(ucr, changes))
        after = tuple(sorted([_row_key(row, key) for row in rows]))
        self._changed[key] = (decides, after)
        if after == before:
            return
        for row in set(before).difference(after):
            writes[row] = None
        for row in set(after).difference(before):
            writes[row] = b""
        writes[ROWS_OF + key.encode()] = cbor.encode(after) if after else None

    def _add_up(self, writes: dict[bytes, bytes | None], key: str, record: Any) -> None:
        """Take what a declaration added to the trade out of the sums, and put in what it adds now."""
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
        """Who lodged a declaration: the same for ever."""
        known = self._declarants.get(ucr)
        if known is not None:
            return known
        key = f"declaration/{ucr}"
        raw = changes.get(key) or self._chain.state.get(key)
        if raw is None:
            return None
        declaration: Any = remembered(raw) or read_record("declaration", raw)[1]
        if len(self._declarants) >= REMEMBERED_MAX_DECLARANTS:
            self._declarants.clear()
        self._declarants[ucr] = str(declaration.declarant)
        return self._declarants[ucr]

    def catch_up(self) -> bool:
        """List some more records; whether there are more to list. Raises StoreUnavailable, UnknownDurableState."""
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
        # Synced: how far they reach may be on the disk with a later block, and these rows in a log that is not.
        self._store.write(writes, sync=True)
        self.added()
        self._done += count
        self._after = last
        return last is not None

    # --- reading -----------------------------------------------------------------------------------------------------

    def page(
        self, name: str, facets: Sequence[Sequence[str]], *, after: bytes = b"", limit: int, newest_first: bool = False
    ) -> tuple[list[Listed], bool]:
        """Records of a list in its order, each once, and whether there are more; `facets`: the values that each may
        have, none for any. Raises Incomplete, Misuse.
        """
        groups = self._checked_groups(name, facets)
        limit = min(limit, PAGE_MAX_LISTED)
        found: list[Listed] = []
        last = b""
        for position in merge(*(self._rows_in(group, after, newest_first) for group in groups), reverse=newest_first):
            if position == last:  # seen in two ways
                continue
            if len(found) == limit:
                return found, True
            last = position
            found.append(Listed(_key_of(name, position), position))
        return found, False

    def count(self, name: str, facets: Sequence[Sequence[str]], count_to: int) -> int:
        """How many rows a list has, counted no further than asked for. Raises Incomplete, Misuse."""
        groups = self._checked_groups(name, facets)
        rows = chained.from_iterable(self._rows_in(group, b"", False) for group in groups)
        return sum(1 for _ in islice(rows, min(count_to, COUNT_MAX)))

    def trade(self, first_month: str, last_month: str) -> list[Trade]:
        """The sums of these months, `2026-12`, in the order of month, heading and sides. Raises Incomplete."""
        self._asked()
        found = []
        for key, value in self._store.iterate(TRADE + first_month.encode(), TRADE + last_month.encode() + b"\xff"):
            sums: Any = cbor.decode(value, max_bytes=MAX_ROWS_BYTES)
            if sums[0]:
                month, heading, home, partner = key[len(TRADE) :].decode().split("\x00")
                found.append(Trade(month, heading, home, partner, *sums))
        return found

    def _asked(self) -> None:
        """Somebody reads the lists, and is likely to do so again. Raises Incomplete."""
        self._asked_until_block = self._blocks + ASKED_LATELY_BLOCKS
        if not self.complete:
            raise Incomplete(self.covered, self._chain.size)
        # In this order: the executing thread moves records from the first to the second.
        if self._put_off or self._waiting:
            raise RecordsWait(self.covered, self._chain.size)

    def _checked_groups(self, name: str, facets: Sequence[Sequence[str]]) -> Iterator[bytes]:
        self._asked()
        if name not in FACETS or len(facets) != len(FACETS[name]):
            raise Misuse(f"list {name[:40]!r}: expected one of {', '.join(FACETS)}, with all of its facets")
        return self._groups(ROW + name.encode() + _NUL, [[each.encode() for each in values] for values in facets])

    def _groups(self, prefix: bytes, facets: Sequence[Sequence[bytes]]) -> Iterator[bytes]:
        """Where rows with the wanted facets begin. Of a facet that may be anything, only values that there are."""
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


def _group_and_sums(share: Share) -> list[bytes | int]:
    return ["\x00".join(group_of(share)).encode(), *counts_of(share)]


def _row_key(row: Row, key: str) -> bytes:
    return b"".join((ROW, "\x00".join((row.list, *row.facets)).encode(), _NUL, row.order, key.encode()))


def _key_of(name: str, position: bytes) -> str:
    """The record's key, which follows the order: eight bytes of a number, or nothing."""
    return position[NUMBER_BYTES if name in NUMBERED else 0 :].decode()


def _encode_at(size: int, after: str | None) -> bytes:
    return cbor.encode([VERSION, size, after])


def _decode_at(stored: bytes) -> tuple[int, str | None]:
    try:
        value: Any = cbor.decode(stored, max_bytes=1024)
    except Malformed:
        return -1, ""
    return (value[1], value[2]) if isinstance(value, list) and len(value) == 3 and value[0] == VERSION else (-1, "")
