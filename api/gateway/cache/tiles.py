"""Caches hash tiles, so that repeated requests need no validator.

A tile of a given width never changes, and a narrower tile at the same position is a prefix of it (C2SP tlog-tiles). So
the cache keeps only the widest tile for each position, and serves narrower ones from it.

Guarantees: the cache is limited in bytes and evicts the least recently used tile. A tile of the wrong length is never
cached. If two tiles contradict each other, both are dropped.

The caller checks the width against the newest final checkpoint on every request. Entry bundles are not cached, because
each reader fetches them once.
"""

from collections import OrderedDict

from comity._ledger.merkle import HASH_BYTES

# Enough for the full tiles of a log with a million entries.
CACHE_MAX_BYTES = 36 * 1024 * 1024
# Estimated memory of an entry and its key, in addition to the hashes.
OVERHEAD_BYTES = 256


class TileCache:
    """An LRU cache of the widest known hash tile for each (level, index)."""

    def __init__(self, max_bytes: int = CACHE_MAX_BYTES) -> None:
        self._max_bytes = max_bytes
        self._tiles: OrderedDict[tuple[int, int], bytes] = OrderedDict()
        self.size_bytes = 0

    def __len__(self) -> int:
        return len(self._tiles)

    def get(self, level: int, index: int, width: int) -> bytes | None:
        tile = self._tiles.get((level, index))
        if tile is None or len(tile) < width * HASH_BYTES:
            return None
        self._tiles.move_to_end((level, index))
        return tile[: width * HASH_BYTES]

    def keep(self, level: int, index: int, width: int, tile: bytes) -> None:
        """Cache a tile of this width, unless a wider one is already cached."""
        if len(tile) != width * HASH_BYTES:
            return
        known = self._tiles.get((level, index))
        if known is not None:
            shorter = min(len(known), len(tile))
            if known[:shorter] != tile[:shorter]:
                self._forget(level, index)
                return
            if len(known) >= len(tile):
                return
            self._forget(level, index)
        self._tiles[(level, index)] = tile
        self.size_bytes += len(tile) + OVERHEAD_BYTES
        while self.size_bytes > self._max_bytes:
            self._forget(*next(iter(self._tiles)))

    def _forget(self, level: int, index: int) -> None:
        self.size_bytes -= len(self._tiles.pop((level, index))) + OVERHEAD_BYTES
