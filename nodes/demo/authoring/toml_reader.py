"""Reads a TOML file table by table, and collects all mistakes, each with its line and field."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, datetime
from pathlib import Path
from typing import Any, TypeVar

from comity.ledger.parsing.text import UnparsableInput
from comity.ledger.parsing.toml_text import TomlText

T = TypeVar("T")

MAX_SCENARIO_BYTES = 1024 * 1024
MAX_TEXT_CHARACTERS = 500
FAULTS_SHOWN = 20


@dataclass(frozen=True, slots=True)
class FieldError:
    line: int
    field: str
    message: str

    def __str__(self) -> str:
        return f"line {self.line}: {self.field}: {self.message}"


class ScenarioError(Exception):
    """The scenario is invalid; `faults` lists every error."""

    def __init__(self, path: Path, faults: list[FieldError]) -> None:
        self.path = path
        self.faults = tuple(faults)
        shown = [str(fault) for fault in faults[:FAULTS_SHOWN]]
        if len(faults) > FAULTS_SHOWN:
            shown.append(f"... and {len(faults) - FAULTS_SHOWN} more")
        super().__init__("\n".join([f"{path}: {len(faults)} fault(s)", *(f"  {line}" for line in shown)]))


class TomlDocument:
    """A TOML file being read, with the errors found so far."""

    def __init__(self, path: Path, text: str | bytes) -> None:
        self.path = path
        self.faults: list[FieldError] = []
        try:
            self._text = TomlText(text)
        except UnparsableInput as error:
            raise ScenarioError(path, [FieldError(error.line or 1, "(file)", error.message)]) from error
        self.root = TableReader(self, "", self._text.values)

    def fault(self, field: str, message: str) -> None:
        self.faults.append(FieldError(self._text.line_of(field), field, message))

    def end(self) -> None:
        """Raise ScenarioError if any error was recorded."""
        if self.faults:
            raise ScenarioError(self.path, sorted(self.faults, key=lambda fault: (fault.line, fault.field)))


def read_document(path: Path) -> TomlDocument:
    """Parse a TOML file. Raises ScenarioError if it is unreadable or not TOML."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_SCENARIO_BYTES + 1)
    except OSError as error:
        raise ScenarioError(path, [FieldError(1, "(file)", f"cannot be read: {error.strerror or error}")]) from error
    if len(data) > MAX_SCENARIO_BYTES:
        raise ScenarioError(path, [FieldError(1, "(file)", f"too large: limit {MAX_SCENARIO_BYTES} bytes")])
    return TomlDocument(path, data)


class TableReader:
    """Reads the keys of one TOML table. `end` reports the keys that were never read.

    An invalid value is recorded as an error and replaced with an empty one, so that reading continues.
    """

    def __init__(self, document: TomlDocument, where: str, values: Mapping[str, Any]) -> None:
        self.where = where
        self._document = document
        self._left = dict(values)

    def field(self, key: str) -> str:
        return f"{self.where}.{key}" if self.where else key

    def fault(self, key: str, message: str) -> None:
        self._document.fault(self.field(key), message)

    def __contains__(self, key: str) -> bool:
        return key in self._left

    def _take(self, key: str, kind: type[T], expected: str, empty: T) -> T:
        if key not in self._left:
            self.fault(key, f"is missing: expected {expected}")
            return empty
        value = self._left.pop(key)
        if not isinstance(value, kind) or (kind is not bool and isinstance(value, bool)):
            self.fault(key, f"expected {expected}, got {value!r}")
            return empty
        return value

    def text(self, key: str, default: str | None = None) -> str:
        if default is not None and key not in self._left:
            return default
        value = self._take(key, str, "a text", "")
        if len(value) > MAX_TEXT_CHARACTERS:
            self.fault(key, f"is too long: limit {MAX_TEXT_CHARACTERS} characters, got {len(value)}")
            return ""
        return value

    def choice(self, key: str, choices: tuple[str, ...], default: str | None = None) -> str:
        value = self.text(key, default)
        if value not in choices:
            self.fault(key, f"expected one of {', '.join(choices)}, got {value!r}")
            return choices[0]
        return value

    def number(self, key: str, low: int, high: int, default: int | None = None) -> int:
        if default is not None and key not in self._left:
            return default
        value = self._take(key, int, "a whole number", low)
        if not low <= value <= high:
            self.fault(key, f"expected {low} to {high}, got {value}")
            return low
        return value

    def flag(self, key: str) -> bool:
        return key in self._left and self._take_flag(key)

    def _take_flag(self, key: str) -> bool:
        value = self._left.pop(key)
        if not isinstance(value, bool):
            self.fault(key, f"expected true or false, got {value!r}")
        return value is True

    def mapping(self, key: str) -> dict[str, Any]:
        """Return the named table unchecked, or an empty one. The caller validates it."""
        return self._plain(key, dict(self._take(key, dict, "a table", {}))) if key in self._left else {}

    def mappings(self, key: str) -> list[dict[str, Any]]:
        """Return a list of tables unchecked. The caller validates them."""
        values = self._take(key, list, "a list of tables", [])
        if not all(isinstance(value, dict) for value in values):
            self.fault(key, f"expected a list of tables, got {values!r}")
            return []
        return [self._plain(f"{key}[{number}]", dict(value)) for number, value in enumerate(values)]

    def _plain(self, key: str, value: Any) -> Any:
        """Convert a value for a payload: text, integers, booleans, and dates as text. Anything else is an error."""
        if isinstance(value, dict):
            return {name: self._plain(f"{key}.{name}", member) for name, member in value.items()}
        if isinstance(value, list):
            return [self._plain(f"{key}[{number}]", member) for number, member in enumerate(value)]
        if type(value) is date:
            return value.isoformat()
        if not isinstance(value, str | int):
            self.fault(key, f"expected a text, a whole number, true, false or a date without a time, got {value}")
        return value

    def day(self, key: str) -> date:
        """Read a date, quoted or not. A time is refused, because the date would then depend on the time zone."""
        expected = "a date without a time, such as 2025-07-01"
        value = self._take(key, object, expected, date(1970, 1, 1))
        if isinstance(value, str):
            with suppress(ValueError):
                value = date.fromisoformat(value)
        if not isinstance(value, date) or isinstance(value, datetime):
            self.fault(key, f"expected {expected}, got {value}")
            return date(1970, 1, 1)
        return value

    def texts(self, key: str, at_least: int = 0) -> tuple[str, ...]:
        if at_least == 0 and key not in self._left:
            return ()
        values = self._take(key, list, "a list of texts", [])
        if not all(isinstance(value, str) for value in values):
            self.fault(key, f"expected a list of texts, got {values!r}")
            return ()
        if len(values) < at_least:
            self.fault(key, f"expected at least {at_least}, got {len(values)}")
        if len(set(values)) != len(values):
            self.fault(key, "a text is there twice")
        return tuple(values)

    def table(self, key: str) -> TableReader | None:
        """Return the named table, or None if it is absent."""
        if key not in self._left:
            return None
        return TableReader(self._document, self.field(key), self._take(key, dict, "a table", {}))

    def required_table(self, key: str) -> TableReader:
        return TableReader(self._document, self.field(key), self._take(key, dict, "a table", {}))

    def tables(self, key: str, at_least: int = 0) -> list[TableReader]:
        if at_least == 0 and key not in self._left:
            return []
        values = self._take(key, list, "a list of tables", [])
        if not all(isinstance(value, dict) for value in values):
            self.fault(key, "expected a list of tables")
            return []
        if len(values) < at_least:
            self.fault(key, f"expected at least {at_least}, got {len(values)}")
        return [
            TableReader(self._document, f"{self.field(key)}[{number}]", value) for number, value in enumerate(values)
        ]

    def entries(self) -> dict[str, Any]:
        """Return all unread entries, for tables whose keys are names."""
        left, self._left = self._left, {}
        return left

    def checked(self, key: str, value: str, check: Callable[[str], object]) -> str:
        """Return the value, recording an error if `check` raises."""
        if value:
            try:
                check(value)
            except Exception as error:  # each identifier type raises its own descriptive error
                self.fault(key, str(error))
        return value

    def end(self) -> None:
        for key in self._left:
            self.fault(key, "is not a known key")
