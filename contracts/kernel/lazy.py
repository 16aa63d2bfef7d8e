"""A dictionary whose values are computed on first use."""

from collections import UserDict
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Self


@dataclass(frozen=True, slots=True)
class _Pending:
    load: Callable[[], Any]


class LazyDict[K, V](UserDict[K, V]):
    """Listing the keys, or testing for one, computes no value."""

    @classmethod
    def from_loaders(cls, loaders: Mapping[K, Callable[[], V]]) -> Self:
        pending: dict[K, Any] = {key: _Pending(load) for key, load in loaders.items()}
        return cls(pending)

    def __getitem__(self, key: K) -> V:
        value = self.data[key]
        if isinstance(value, _Pending):
            value = self.data[key] = value.load()
        return value
