"""The old entries that a ledger does not have yet, because it came from a snapshot without them.

Such a ledger has its state, the tree above the bundles, the genesis record, the newest entries, and a summary of every
missing bundle (`ledger.chain._summaries`). So it can execute blocks. A read whose answer depends on a missing entry
raises `OldEntriesMissing`: it never gives a partial answer.
"""

from dataclasses import dataclass

from comity._ledger.chain.store_keys import GAP
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.store.interface import Store, StoreUnavailable


class OldEntriesMissing(StoreUnavailable):
    """The answer depends on entries that are still being fetched. Ask another validator, or retry later."""

    def __init__(self, gap: Gap) -> None:
        super().__init__(f"this validator is {gap}")


@dataclass(frozen=True, slots=True)
class Gap:
    """The bundles `start` <= index < `stop` may be missing. Some of them may have been fetched out of turn."""

    start: int
    stop: int

    @classmethod
    def read(cls, store: Store) -> Gap | None:
        stored = store.get(GAP)
        return None if stored is None else cls(int.from_bytes(stored[:8], "big"), int.from_bytes(stored[8:], "big"))

    def encode(self) -> bytes:
        return self.start.to_bytes(8, "big") + self.stop.to_bytes(8, "big")

    @property
    def missing_entries(self) -> int:
        return (self.stop - self.start) * TILE_WIDTH

    def overlaps(self, low: int, high: int) -> bool:
        """Return whether any of the entries `low` <= index < `high` may be missing."""
        return max(low, 1, self.start * TILE_WIDTH) < min(high, self.stop * TILE_WIDTH)

    def __str__(self) -> str:
        return f"fetching old entries: {self.start * TILE_WIDTH} of {self.stop * TILE_WIDTH}"
