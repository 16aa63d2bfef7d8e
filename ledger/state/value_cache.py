"""A cache, in front of the state map, of the values that execution has recently read or written.

A block reads about twenty records that the previous block also read: parameters, contract versions, busy participants
and movements. Each read from the store costs a checksum and a copy.

Guarantees: a cached value equals the one in the state map. A block's values are cached only after the block is
persisted. The cache is bounded, and keeps the values in use.

It is not thread-safe: it belongs to the thread that executes blocks, in a validator or an audit.
"""

from collections.abc import Mapping
from typing import Protocol

CACHE_MAX_VALUES = 16_384


class State(Protocol):
    def get(self, key: str) -> bytes | None: ...


class StateCache:
    """A read cache over the state, for executing blocks. Call `written` after each block, once it is persisted."""

    def __init__(self, state: State, max_values: int = CACHE_MAX_VALUES) -> None:
        self._state = state
        self._generation_values = max_values // 2
        self._young: dict[str, bytes | None] = {}
        self._old: dict[str, bytes | None] = {}

    def __len__(self) -> int:
        return len(self._young.keys() | self._old.keys())

    def get(self, key: str) -> bytes | None:
        young = self._young
        if key in young:
            return young[key]
        value = self._old[key] if key in self._old else self._state.get(key)
        self._put(key, value)
        return value

    def written(self, changes: Mapping[str, bytes | None]) -> None:
        """Update the cache with changes that have been written to the state map."""
        for key, value in changes.items():
            self._put(key, value)

    def _put(self, key: str, value: bytes | None) -> None:
        if len(self._young) >= self._generation_values:
            self._old, self._young = self._young, {}
        self._young[key] = value
