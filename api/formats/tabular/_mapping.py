"""A saved mapping: what a user states about a kind of spreadsheet that cannot be read from the file itself."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from comity.api.formats.errors import FormatError
from comity.ledger.parsing.text import CODE_PAGES

# What a column can hold. The first five are added up, and are checked against total rows.
SUMMED = ("quantity", "net_mass", "gross_mass", "packages", "value")
COLUMNS = (
    *("line_number", "article", "description", "specification", "tariff_code", "origin"),
    *("unit", "unit_price", "currency", *SUMMED),
)
MASS_UNITS = ("kg", "t", "g", "lb")
_ENCODINGS = tuple(page.lower() for page in (*CODE_PAGES, "KZ1048"))


@dataclass(frozen=True, slots=True)
class ColumnMapping:
    """The keys of a mapping file. Tables that users key by text are keyed by `lookup_key` here."""

    sheet: str = ""
    encoding: str = ""
    heading_row: int | None = None  # 0 if the table has no headings
    skip_rows: frozenset[int] = frozenset()
    decimal: str = ""
    currency: str = ""
    mass_unit: str = ""
    unit: str = ""
    columns: Mapping[str, str] = field(default_factory=dict)
    codes: Mapping[str, str] = field(default_factory=dict)
    units: Mapping[str, str] = field(default_factory=dict)
    countries: Mapping[str, str] = field(default_factory=dict)


def lookup_key(text: str) -> str:
    """Ignore letter case, spaces and the width of characters."""
    return "".join(unicodedata.normalize("NFKC", text).casefold().split())


def parse_mapping(values: Mapping[str, Any]) -> ColumnMapping:
    """Check the values of a mapping file. Raise FormatError for the first that is wrong."""
    known = [each.name for each in fields(ColumnMapping)]
    for key in values:
        if key not in known:
            raise _error(key, f"one of the keys {', '.join(known)}", key)
    columns = _table(values, "columns")
    for name in columns:
        if name not in COLUMNS:
            raise _error(f"columns.{name}", f"one of {', '.join(COLUMNS)}", name)
    heading_row, skip_rows = values.get("heading_row"), values.get("skip_rows", [])
    if heading_row is not None and not _is_row(heading_row):
        raise _error("heading_row", "a row number, or 0 for none", heading_row)
    if not isinstance(skip_rows, list) or not all(map(_is_row, skip_rows)):
        raise _error("skip_rows", "a list of row numbers, such as [27, 28]", skip_rows)
    return ColumnMapping(
        sheet=_text(values, "sheet"),
        encoding=_text(values, "encoding", "|".join(_ENCODINGS), " or ".join(_ENCODINGS)).lower(),
        heading_row=heading_row,
        skip_rows=frozenset(skip_rows),
        decimal=_text(values, "decimal", "[.,]", '"." or ","'),
        currency=_text(values, "currency", "[a-z]{3}", "an ISO 4217 code such as USD").upper(),
        mass_unit=_text(values, "mass_unit", "|".join(MASS_UNITS), " or ".join(MASS_UNITS)).lower(),
        unit=_text(values, "unit"),
        columns=columns,
        codes=_lookup(values, "codes"),
        units=_lookup(values, "units"),
        countries=_lookup(values, "countries"),
    )


def _is_row(value: object) -> bool:
    return type(value) is int and value >= 0


def _text(values: Mapping[str, Any], key: str, pattern: str = ".*", expected: str = "text in quotation marks") -> str:
    value = values.get(key, "")
    if not isinstance(value, str) or (value and not re.fullmatch(pattern, value, re.IGNORECASE | re.ASCII)):
        raise _error(key, expected, value)
    return value


def _table(values: Mapping[str, Any], key: str) -> dict[str, str]:
    table = values.get(key, {})
    if not isinstance(table, Mapping):
        raise _error(key, f"a table [{key}]", table)
    for name, value in table.items():
        if not isinstance(value, str):
            raise _error(f"{key}.{name}", "text in quotation marks", value)
    return {name: value.strip() for name, value in table.items()}


def _lookup(values: Mapping[str, Any], key: str) -> dict[str, str]:
    found: dict[str, str] = {}
    for name, value in _table(values, key).items():
        if value and found.setdefault(lookup_key(name), value) != value:
            raise _error(
                f"{key}.{name}", f"one value for this key, which is also given {found[lookup_key(name)]}", value
            )
    return found


def _error(key: str, expected: str, got: object) -> FormatError:
    return FormatError("bad_table", f"expected {expected}, got {got!r:.60}", found="mapping", where=f"{key:.80}")
