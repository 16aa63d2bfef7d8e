"""Keeps incoming messages about one record in the order of their arrival."""

from collections.abc import Collection


class RetryOrder:
    """Holds back a message while an earlier one about its record awaits a retry.

    An answer that arrived too early holds nothing back. Nothing is stored: after a restart, every message is tried
    again in order.
    """

    def __init__(self) -> None:
        self._keys: dict[int, frozenset[str]] = {}
        self._waiting: dict[str, set[int]] = {}

    def is_behind(self, seq: int, key: str) -> bool:
        """Return whether an earlier message waits for the record."""
        return any(other < seq for other in self._waiting.get(key, ()))

    def keep(self, seq: int, keys: Collection[str]) -> None:
        """Keep a message's place at these records."""
        self.leave(seq)
        self._keys[seq] = frozenset(keys)
        for key in keys:
            self._waiting.setdefault(key, set()).add(seq)

    def leave(self, seq: int) -> list[str]:
        """Give up a message's place, and return the records at which others still wait."""
        keys = self._keys.pop(seq, frozenset())
        for key in keys:
            self._waiting[key].remove(seq)
            if not self._waiting[key]:
                del self._waiting[key]
        return [key for key in keys if key in self._waiting]
