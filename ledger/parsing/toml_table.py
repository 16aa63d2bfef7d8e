"""Reads the values of a TOML table by key and type, for configuration files, scenarios and column mappings.

Each key is removed as it is read, and `end` refuses those that are left, so a typing error never selects a default.
"""

import copy
import difflib
from abc import ABC, abstractmethod
from collections.abc import Mapping
from pathlib import Path
from types import UnionType
from typing import Any, Self

from comity._ledger.parsing.text import UnparsableInput


def read_limited(path: Path, max_bytes: int) -> bytes:
    """Return a file's bytes. Raises UnparsableInput if it is unreadable or too large."""
    try:
        with path.open("rb") as file:
            data = file.read(max_bytes + 1)
    except OSError as error:
        raise UnparsableInput(f"cannot be read: {error.strerror or error}") from error
    if len(data) > max_bytes:
        raise UnparsableInput(f"too large: limit {max_bytes} bytes")
    return data


class TomlTable(ABC):
    """One table. `where` is its path in the file, such as `peers[0]`. A key without a `default` is required."""

    def __init__(self, where: str, values: Mapping[str, Any]) -> None:
        self.where = where
        self._left = dict(values)

    @abstractmethod
    def refuse(self, key: str, message: str) -> None:
        """Raise an error, or record it and return. In the second case, reading continues with a placeholder."""

    def field(self, key: str) -> str:
        return f"{self.where}.{key}" if self.where else key

    def __contains__(self, key: str) -> bool:
        return key in self._left

    def take(self, key: str, kind: type | UnionType, expected: str, placeholder: object = None) -> Any:
        """Remove and return a required value. A boolean is accepted only as `bool`, never as a number."""
        if key not in self:
            similar = difflib.get_close_matches(key, self._left, n=1, cutoff=0.85)
            hint = f" (is {similar[0]} misspelt?)" if similar else ""
            self.refuse(key, f"is missing: expected {expected}{hint}")
            return placeholder
        value = self._left.pop(key)
        if not isinstance(value, kind) or (kind is not bool and isinstance(value, bool)):
            self.refuse(key, f"expected {expected}, got {value!r:.80}")
            return placeholder
        return value

    def take_list(self, key: str, kind: type, expected: str) -> list[Any]:
        values: list[Any] = self.take(key, list, expected, [])
        if not all(isinstance(value, kind) and not isinstance(value, bool) for value in values):
            self.refuse(key, f"expected {expected}, got {values!r:.80}")
            return []
        return values

    def text(self, key: str, default: str | None = None) -> str:
        if default is not None and key not in self:
            return default
        return str(self.take(key, str, "text in quotation marks", ""))

    def choice(self, key: str, choices: tuple[str, ...], default: str | None = None) -> str:
        if default is not None and key not in self:
            return default
        value = self.text(key)
        if value not in choices:
            expected = " or ".join(choices) if len(choices) <= 2 else f"one of {', '.join(choices)}"
            self.refuse(key, f"expected {expected}, got {value!r:.80}")
            return choices[0]
        return value

    def number(self, key: str, low: int, high: int, default: int | None = None) -> int:
        if default is not None and key not in self:
            return default
        value: int = self.take(key, int, "a whole number", low)
        if not low <= value <= high:
            self.refuse(key, f"expected {low} to {high}, got {value}")
            return low
        return value

    def flag(self, key: str, default: bool = False) -> bool:
        return bool(self.take(key, bool, "true or false", False)) if key in self else default

    def texts(self, key: str) -> tuple[str, ...]:
        return tuple(self.take_list(key, str, "a list of strings"))

    def subtable(self, key: str) -> Self:
        return self._child(self.field(key), self.take(key, Mapping, "a table", {}))

    def tables(self, key: str) -> list[Self]:
        values = self.take_list(key, Mapping, "a list of tables")
        return [self._child(f"{self.field(key)}[{number}]", value) for number, value in enumerate(values)]

    def _child(self, where: str, values: Mapping[str, Any]) -> Self:
        child = copy.copy(self)  # shares what the subclass knows about the file
        child.where, child._left = where, dict(values)
        return child

    def left(self) -> tuple[str, ...]:
        """Return the keys that have not been read yet, for a table whose keys are names."""
        return tuple(self._left)

    def end(self) -> None:
        for key in self._left:
            self.refuse(key, "is not a known key")
