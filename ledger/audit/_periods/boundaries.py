"""Finds the places in an archive at which blocks and months end.

Nothing is verified here. A dishonest archive can only move a boundary, and a report names the entries that it covers.
"""

from __future__ import annotations

import datetime
from bisect import bisect_left
from functools import lru_cache

from comity.ledger.archive.export import TileSource
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.merkle import TILE_WIDTH
from comity.ledger.statement import STATEMENT_START
from comity.ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity.ledger.tlog.tiles import ENTRIES, decode_entry_bundle, entries_path, tile_width

_CACHED_BUNDLES = 2
_LATEST_MS = 253_370_764_800_000  # the start of the year 9999


def next_month_ms(time_ms: int) -> int:
    """Return the start of the UTC month after a time."""
    day = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(milliseconds=min(time_ms, _LATEST_MS))
    following = (day.replace(day=1) + datetime.timedelta(days=31)).replace(day=1, hour=0, minute=0, second=0)
    return int(following.timestamp()) * 1000


class Boundaries:
    """Reads the block records of a log of `size` entries. Raises Malformed for an unreadable file or record."""

    def __init__(self, source: TileSource, size: int) -> None:
        self._source = source
        self.size = size
        self._bundle = lru_cache(_CACHED_BUNDLES)(self._read_bundle)

    def record_before(self, size: int) -> BlockRecord:
        """Return the block record with which the first `size` entries end. Raises Misuse if there is none."""
        if not 1 < size <= self.size:
            raise Misuse(f"expected a block that ends within the log's {self.size} entries, got {size}")
        end, record = self.block_of(size - 1)
        if end != size or isinstance(record, Genesis):
            raise Misuse(f"no block ends after {size} entries: the next one ends after {end}")
        return record

    def block_of(self, entry: int) -> tuple[int, BlockRecord | Genesis]:
        """Return the number of entries up to the end of an entry's block, and the record that ends it."""
        for index in range(entry, self.size):
            raw = self._bundle(index // TILE_WIDTH)[index % TILE_WIDTH]
            if not raw.startswith(STATEMENT_START) and isinstance(record := parse_entry(raw), BlockRecord | Genesis):
                return index + 1, record
        raise Malformed("bad_archive", f"no block record follows entry {entry}")

    def size_before(self, time_ms: int) -> int:
        """Return the number of entries up to the last block before a time, or 0 if there is no such block."""
        size = bisect_left(range(self.size), time_ms, key=lambda entry: self.block_of(entry)[1].time_ms)
        return size if size > 1 else 0

    def month_end_after(self, size: int) -> int | None:
        """Return where the month of the block after `size` entries ends, or None if no later month has a block."""
        first = max(size, 1)
        if first >= self.size:
            return None
        end_ms = next_month_ms(self.block_of(first)[1].time_ms)
        if self.block_of(self.size - 1)[1].time_ms < end_ms:
            return None
        end = self.size_before(end_ms)
        if end <= first:
            raise Malformed("bad_archive", f"the block times after entry {first} are out of order")
        return end

    def _read_bundle(self, index: int) -> list[bytes]:
        width = tile_width(ENTRIES, index, self.size)
        return list(decode_entry_bundle(self._source.tile(entries_path(index, width)), width))
