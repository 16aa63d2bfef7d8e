"""A saved mapping: what a user states about a kind of spreadsheet that cannot be read from the file itself.

## The mapping

A mapping is a TOML file of answers, given with `--mapping`. `Fracht = "charge"` under `[rows]` is the same as
`--answer rows.Fracht=charge`. An answer that names no row or column gets a warning. To fill in many tariff codes at
once, draft the file with `--write-mapping`.

- `sheet` names the sheet, or several as `"Invoice/Packing"`. `heading_row = 0` means that the table has no headings.
- `items` and `skip_rows` are the rows to read and to leave out, as in `"5-20,22"`.
- `[cells]` gives the cell of the `invoice_number`, the `consignor` and the `consignee`, as `"B3"` or `"none"`.
- `currency` (ISO 4217), `unit` (`"pcs"`, or any code of UN/ECE Recommendation 20) and `mass_unit` (`"kg"`, `"t"`,
  `"g"`, `"lb"`, `"jin"`) apply to figures that have none. If the sheet states a wrong currency or unit, overrule it
  with `amounts`, `quantities` or `masses` instead.
- A key for one of several files or sheets begins with its number, as in `file2.items` or `sheet3.columns.value`.
  Without one, `items` and `[cells]` are for the first table, and other keys for all.
- `decimal` is `"."` or `","`. `encoding` is [that of a CSV file](#encodings), such as `"kz1048"`.
- `[columns]` gives a heading or a letter for `description`, `specification`, `article`, `tariff_code`, `origin`,
  `quantity`, `unit`, `net_mass`, `net_mass_unit`, `gross_mass`, `gross_mass_unit`, `packages`, `unit_price`, `value`,
  `currency` or `line_number`.
- `[headings]` is the reverse. For a heading or a place (`"#F"`, `"#Invoice!F"`), it gives one of those names or
  `"none"`.
- `[rows]` says what a label or a place (`"#7-9"`, `"#Invoice!7"`) is: `"item"`, `"total"`, `"charge"`, `"tare"`,
  `"total_with_tare"`, `"continuation"`, `"same_goods"` or `"skip"`.
- `[multiply]` is for a column that does not show the whole line's `gross_mass`, `net_mass`, `quantity` or `value`. For
  example, `gross_mass = "packages"` multiplies the mass of one package by their number. The factor may also be
  `"quantity"`, `"1000"`, `"10000"`, `"1000000"` or `"none"`.
- `sheets` says whether sheets that look alike list the `"same"` goods, or `"more"` goods, which are added up.
- `[same]` gives, for a name in the second list, the name in the first. `order = "same"` pairs the rest in order.
- `[lists]` says what to do if the invoice and the packing list disagree. `invoice = "same"` treats them as one
  consignment, with the invoice's header. `quantities` takes those of the invoice (`"first"`) or of the packing list
  (`"second"`). `unmatched` says whether to `"keep"` goods that have no match, or to leave them out as `"absent"` from
  this truck. `second = "none"` ignores the packing list.
- `masses = "stated"` accepts an unlikely mass. `tare` is that of the `"vehicle"` or of the `"packaging"`.
- `consignment` is the invoice or consignee whose rows are read, or `"all"`.
- `[codes]` has tariff codes for items that have none, and `[fields]` has fields as for `--set`.
- `[units]` and `[countries]` add spellings, such as `"bale" = "XBL"` (UN/ECE Recommendation 20) or `"Peru" = "PE"`.
- Comity writes further keys when it saves a supplier's answers, to recognise the next invoice. `supplier` and `buyer`
  are the names on the sheets. `[[layouts]]` has the answers for each kind of sheet, with its headings (`match`), and
  what the sheet looked like when you answered (`basis`, `confirmed`).
"""

import hashlib
import re
import unicodedata
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import CSV_ENCODINGS
from comity._api.documents.formats.questions import with_answers
from comity._api.documents.formats.tabular.grid import MAX_CELLS
from comity._api.messages import Message
from comity._ledger.parsing.toml_table import TomlTable

# What a column can hold. The first five are added up, and are checked against total rows.
SUMMED = ("quantity", "net_mass", "gross_mass", "packages", "value")
COLUMNS = (
    *("line_number", "article", "description", "specification", "tariff_code", "origin"),
    *("unit", "unit_price", "currency", *SUMMED, "net_mass_unit", "gross_mass_unit"),
)
MASSES = ("net_mass", "gross_mass")
NOT_READ = "none"
# Begins a key that names a column or row by its place, as `#F` and `#Invoice!7` do.
POSITION = "#"
_MASS_UNITS = "kg|t|g|lb|jin"
# What each setting may be, as a pattern. It is kept in lower case, unless it is a currency.
_SETTINGS = {
    "encoding": "|".join(CSV_ENCODINGS),
    "decimal": "[.,]",
    "currency": "[A-Z]{3}",
    "amounts": "[A-Z]{3}",
    "mass_unit": _MASS_UNITS,
    "masses": f"{_MASS_UNITS}|stated",
    "tare": "vehicle|packaging",
    "order": "same",
    "sheets": "same|more",
    "confirm": "yes",
}
_CELL = "none|[A-Za-z]{1,3}[0-9]{1,7}"
# Likewise for the entries of tables. `*` stands for any name.
_TABLES = {
    "columns": dict.fromkeys(COLUMNS, "(?s).*"),
    "cells": dict.fromkeys(("invoice_number", "consignor", "consignee"), _CELL),
    "headings": {"*": "|".join((*COLUMNS, NOT_READ))},
    "rows": {"*": "item|total|charge|tare|total_with_tare|skip|continuation|same_goods"},
    "multiply": dict.fromkeys((*MASSES, "quantity", "value"), "packages|quantity|1000|10000|1000000|none"),
    "lists": {"invoice": "same", "unmatched": "keep|absent", "quantities": "first|second", "second": NOT_READ},
}
_EXPECTED = {"[.,]": '"." or ","', "[A-Z]{3}": "an ISO 4217 code such as USD", _CELL: "a cell such as B3, or none"}
_RANGE = re.compile(r"([0-9]{1,7})(?: ?[-–:] ?([0-9]{1,7}))?")


@dataclass(frozen=True, slots=True)
class ColumnMapping:
    """The keys of a mapping file. Tables that users key by text are keyed by `lookup_key` here."""

    sheet: str = ""
    encoding: str = ""
    heading_row: int | None = None  # 0 if the table has no headings
    items: frozenset[int] = frozenset()
    skip_rows: frozenset[int] = frozenset()
    cells: Mapping[str, str] = field(default_factory=dict)
    confirm: str = ""  # `yes`: the user has seen this file's layout
    confirmed: str = ""  # of a saved mapping: digests of what the confirmed files had
    amounts: str = ""  # the currency of all amounts, whatever the sheet says
    quantities: str = ""  # likewise, the unit of all quantities
    decimal: str = ""
    currency: str = ""
    mass_unit: str = ""
    unit: str = ""
    columns: Mapping[str, str] = field(default_factory=dict)
    codes: Mapping[str, str] = field(default_factory=dict)
    units: Mapping[str, str] = field(default_factory=dict)
    countries: Mapping[str, str] = field(default_factory=dict)
    headings: Mapping[str, str] = field(default_factory=dict)  # what the column with this heading holds
    rows: Mapping[str, str] = field(default_factory=dict)  # what the row with this label is
    multiply: Mapping[str, str] = field(default_factory=dict)  # figures that are given for one package or piece
    same: Mapping[str, str] = field(default_factory=dict)  # names in a second list, and theirs in the first
    order: str = ""  # `same`: items that cannot be matched are in the same order in both lists
    sheets: str = ""  # whether sheets that look alike list the `same` goods or `more`
    lists: Mapping[str, str] = field(default_factory=dict)  # how to join two lists that disagree
    consignment: str = ""  # the invoice or consignee whose rows are read, or `all`
    masses: str = ""  # the unit of all masses, whatever the sheet says; `stated` confirms the sheet's
    tare: str = ""  # whether a column of tare is that of the `vehicle` or the `packaging`
    supplier: str = ""  # the seller, as its sheets name it
    buyer: str = ""  # likewise: the one whom the consignee's `fields` describe
    fields: Mapping[str, str] = field(default_factory=dict)  # of the declaration, as `comity import --set` names them
    # Of a saved mapping: what the sheet said and added up to when the answers were given.
    basis: Mapping[str, str] = field(default_factory=dict)
    # Saved answers, by their keys. Those about rows and cells hold only on the same evidence.
    saved: Mapping[str, str] = field(default_factory=dict)
    match: tuple[str, ...] = ()  # of a saved mapping: the heading rows by which it is found

    @property
    def has_layout(self) -> bool:
        """Whether the user has confirmed a layout or pointed at its parts, so that it is kept."""
        has_places = self.items or self.cells or self.heading_row or any(key.startswith(POSITION) for key in self.rows)
        return bool(self.confirm or self.confirmed or has_places)


def lookup_key(text: str) -> str:
    """Ignore letter case, spaces and the width of characters."""
    return "".join(unicodedata.normalize("NFKC", text).casefold().split())


def name_key(name: str) -> str:
    """Ignore the punctuation of a company's name too."""
    return "".join(filter(str.isalnum, lookup_key(name)))


def digest(text: str, length: int = 16) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:length]


def row_range(text: str) -> range:
    """Return the rows of `7` or `7-9`, and none for any other text."""
    found = _RANGE.fullmatch(text.strip())
    return range(int(found[1]), int(found[2] or found[1]) + 1) if found else range(0)


def answers_of(values: Mapping[str, Any]) -> dict[str, str]:
    """Return a mapping as the answers that would give it."""
    answers = {key: str(value) for key, value in values.items() if isinstance(value, str | int)}
    tables = {key: answers_of(value) for key, value in values.items() if isinstance(value, dict)}
    answers |= {key: ",".join(map(str, values[key])) for key in ("items", "skip_rows") if type(values.get(key)) is list}
    return answers | {f"{key}.{name}": text for key, table in tables.items() for name, text in table.items()}


def scoped(values: Mapping[str, Any], kind: str, number: int, *, is_first: bool = True) -> dict[str, Any]:
    """Return the keys that hold for the `file` or `sheet` with this number."""
    scopes = {key: own for key, own in values.items() if re.fullmatch(rf"{kind}[1-9]\d?", key) and type(own) is dict}
    others = {*scopes, *(() if is_first else ("items", "cells"))}
    shared = {key: value for key, value in values.items() if key not in others}
    return with_answers(shared, answers_of(scopes.get(f"{kind}{number}", {})))


def parse_mapping(values: Mapping[str, Any]) -> ColumnMapping:
    """Check the values of a mapping file. Raise FormatError for the first that is wrong."""
    table = _MappingTable("", scoped(values, "sheet", 0))
    known = [each.name for each in fields(ColumnMapping)]
    for key in table.left():
        table.expect(key in known, key, f"one of the keys {', '.join(known)}", key)
    found: dict[str, Any] = {key: table.text(key, "") for key in ("sheet", "unit", "quantities", "consignment")}
    found |= {key: table.text(key, "") for key in ("supplier", "buyer", "confirmed")}
    found |= {key: table.strings(key) for key in ("columns", "cells", "lists", "same", "fields", "basis")}
    found |= {
        key: table.lookup(key) for key in ("codes", "units", "countries", "headings", "rows", "multiply", "saved")
    }
    found |= {key: table.ranges(key, values.get(key, "")) for key in ("items", "skip_rows")}
    for key, pattern in _SETTINGS.items():
        text = table.text(key, "")
        found[key] = text and table.matching(key, pattern, text.upper() if pattern.isupper() else text.lower())
    for key, patterns in _TABLES.items():
        for name, text in found[key].items():
            table.expect(name in patterns or "*" in patterns, f"{key}.{name}", f"one of {', '.join(patterns)}", name)
            table.matching(f"{key}.{name}", patterns.get(name) or patterns["*"], text)
    if (row := values.get("heading_row")) is not None:
        table.expect(bool(re.fullmatch("[0-9]{1,7}", str(row))), "heading_row", "a row number, or 0 for none", row)
        found["heading_row"] = int(row)
    match = table.take_list("match", str, "a list of heading rows") if "match" in table else ()
    return ColumnMapping(**found, match=tuple(match))


class _MappingTable(TomlTable):
    def refuse(self, key: str, message: str) -> None:
        raise FormatError(
            "bad_table", Message("sheet.bad_mapping", detail=message), found="mapping", where=f"{self.field(key):.80}"
        )

    def expect(self, holds: bool, key: str, expected: str, got: object) -> None:
        if not holds:
            self.refuse(key, f"expected {expected}, got {got!r:.60}")

    def matching(self, key: str, pattern: str, text: str) -> str:
        self.expect(bool(re.fullmatch(pattern, text)), key, _EXPECTED.get(pattern, pattern.replace("|", " or ")), text)
        return text

    def ranges(self, key: str, given: object) -> frozenset[int]:
        parts = map(str, given) if isinstance(given, list) else re.split("[,;，]", str(given).strip("[] "))
        found = tuple(row_range(part) for part in parts if part)
        self.expect(all(found), key, "a list of row numbers, such as 5-20,22", given)
        self.expect(sum(map(len, found)) <= MAX_CELLS, key, f"at most {MAX_CELLS} rows", given)
        return frozenset().union(*found)

    def strings(self, key: str) -> dict[str, str]:
        if key not in self:
            return {}
        table = self.subtable(key)
        return {name: table.text(name).strip() for name in table.left()}

    def lookup(self, key: str) -> dict[str, str]:
        found: dict[str, str] = {}
        for name, value in self.strings(key).items():
            first = value and found.setdefault(lookup_key(name), value)
            self.expect(first == value, f"{key}.{name}", f"one value for this key, which is also given {first}", value)
        return found
