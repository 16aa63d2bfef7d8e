"""Reads a TOML file table by table, and collects all mistakes, each with its line and field."""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, datetime
from pathlib import Path
from typing import Any, Self

from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_table import TomlTable, read_limited
from comity._ledger.parsing.toml_text import TomlText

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
        return TomlDocument(path, read_limited(path, MAX_SCENARIO_BYTES))
    except UnparsableInput as error:
        raise ScenarioError(path, [FieldError(1, "(file)", error.message)]) from error


class TableReader(TomlTable):
    """A table of a scenario. An invalid value is recorded and replaced with an empty one, so that reading continues."""

    def __init__(self, document: TomlDocument, where: str, values: Mapping[str, Any]) -> None:
        super().__init__(where, values)
        self._document = document

    def refuse(self, key: str, message: str) -> None:
        self._document.fault(self.field(key), message)

    fault = refuse

    def text(self, key: str, default: str | None = None) -> str:
        value = super().text(key, default)
        if len(value) > MAX_TEXT_CHARACTERS:
            self.fault(key, f"is too long: limit {MAX_TEXT_CHARACTERS} characters, got {len(value)}")
            return ""
        return value

    def mapping(self, key: str) -> dict[str, Any]:
        """Return the named table unchecked, or an empty one. The caller validates it."""
        return self._plain(key, dict(self.take(key, dict, "a table", {}))) if key in self._left else {}

    def mappings(self, key: str) -> list[dict[str, Any]]:
        """Return a list of tables unchecked. The caller validates them."""
        values = self.take_list(key, dict, "a list of tables")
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
        value = self.take(key, object, expected, date(1970, 1, 1))
        if isinstance(value, str):
            with suppress(ValueError):
                value = date.fromisoformat(value)
        if not isinstance(value, date) or isinstance(value, datetime):
            self.fault(key, f"expected {expected}, got {value}")
            return date(1970, 1, 1)
        return value

    def texts(self, key: str, at_least: int = 0) -> tuple[str, ...]:
        values = self._list(key, at_least, super().texts)
        if len(set(values)) != len(values):
            self.fault(key, "a text is there twice")
        return tuple(values)

    def tables(self, key: str, at_least: int = 0) -> list[Self]:
        return self._list(key, at_least, super().tables)

    def _list[T](self, key: str, at_least: int, read: Callable[[str], Iterable[T]]) -> list[T]:
        """Read a list, which may be left out if it may be empty."""
        values = list(read(key)) if at_least or key in self else []
        if len(values) < at_least:
            self.fault(key, f"expected at least {at_least}, got {len(values)}")
        return values

    def table(self, key: str) -> TableReader | None:
        """Return the named table, or None if it is absent."""
        return self.subtable(key) if key in self else None

    def required_table(self, key: str) -> TableReader:
        return self.subtable(key)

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
