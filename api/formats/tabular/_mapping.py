"""A saved mapping: what a user states about a kind of spreadsheet that cannot be read from the file itself.

## The mapping

A mapping is a TOML file of answers, given with `--mapping`. `Fracht = "charge"` under `[rows]` is the same as
`--answer rows.Fracht=charge`. An answer that names no row or column gets a warning. To fill in many tariff codes at
once, draft the file with `--write-mapping`.

- `currency`, `mass_unit` and `unit` apply to figures that have none. A unit of mass is `"kg"`, `"t"`, `"g"`, `"lb"` or
  `"jin"`.
- `decimal` is `"."` or `","`. `encoding` is the code page of a CSV file, such as `"windows-1251"`.
- `sheet` and `heading_row` say where the table is; `heading_row = 0` means that it has no headings. `skip_rows` lists
  rows to leave out.
- `[columns]` gives a heading or a letter for `description`, `specification`, `article`, `tariff_code`, `origin`,
  `quantity`, `unit`, `net_mass`, `net_mass_unit`, `gross_mass`, `gross_mass_unit`, `packages`, `unit_price`, `value`,
  `currency` or `line_number`.
- `[headings]` is the reverse. For a heading or a place (`"#F"`, `"#Invoice!F"`), it gives one of those names or
  `"none"`.
- `[rows]` says what a label or a place (`"#7"`, `"#Invoice!7"`) is: `"item"`, `"total"`, `"charge"`, `"tare"`,
  `"total_with_tare"`, `"continuation"`, `"same_goods"` or `"skip"`.
- `[multiply]` says that `gross_mass`, `net_mass`, `quantity` or `value` is for one of the `"packages"` or of the
  `"quantity"`, that it is in units of `"1000"`, `"10000"` or `"1000000"`, or `"none"` of these.
- `sheets` says whether sheets that look alike list the `"same"` goods, or `"more"` goods, which are added up.
- `[same]` gives, for a name in the second list, the name in the first. `order = "same"` pairs the rest in order.
- `[lists]` settles lists that disagree. `invoice = "same"` makes one consignment with the first header. `quantities` is
  `"first"` (the invoice's) or `"second"`. `unmatched` is `"keep"` or `"absent"` (not on this truck). `second = "none"`
  leaves the second list out.
- `masses` is the unit of all masses, or `"stated"`. `tare` is that of the `"vehicle"` or of the `"packaging"`.
- `consignment` is the invoice or consignee whose rows are read, or `"all"`.
- `[codes]` has tariff codes for items that have none, and `[fields]` has fields as for `--set`.
- `[units]` and `[countries]` add spellings, such as `"bale" = "XBL"` (UN/ECE Recommendation 20) or `"Peru" = "PE"`.
- In a supplier's file, `supplier` and `buyer` are the names on its sheets. `[[layouts]]` has the answers for each kind
  of sheet, with its headings (`match`) and the evidence (`basis`).
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from comity.api._messages import Message
from comity.api.formats.errors import FormatError
from comity.ledger.parsing._toml_table import TomlTable
from comity.ledger.parsing.text import CODE_PAGES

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
_ROLES = ("item", "total", "charge", "tare", "total_with_tare", "skip", "continuation", "same_goods")
MASS_UNITS = ("kg", "t", "g", "lb", "jin")
_SCALES = ("1000", "10000", "1000000")
_ENCODINGS = tuple(page.lower() for page in (*CODE_PAGES, "KZ1048"))
_LIST_ANSWERS = {"invoice": "same", "unmatched": "keep|absent", "quantities": "first|second", "second": NOT_READ}
_ROW = "a row number, or 0 for none"
_ROWS = "a list of row numbers, such as [27, 28]"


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
    # Saved answers, by their keys. They raise and settle questions, and decide nothing else.
    saved: Mapping[str, str] = field(default_factory=dict)
    match: tuple[str, ...] = ()  # of a saved mapping: the heading rows by which it is found


def lookup_key(text: str) -> str:
    """Ignore letter case, spaces and the width of characters."""
    return "".join(unicodedata.normalize("NFKC", text).casefold().split())


def parse_mapping(values: Mapping[str, Any]) -> ColumnMapping:
    """Check the values of a mapping file. Raise FormatError for the first that is wrong."""
    table = _MappingTable("", values)
    known = [each.name for each in fields(ColumnMapping)]
    for key in table.left():
        table.expect(key in known, key, f"one of the keys {', '.join(known)}", key)
    columns = table.strings("columns")
    for name in columns:
        table.expect(name in COLUMNS, f"columns.{name}", f"one of {', '.join(COLUMNS)}", name)
    heading_row = table.take("heading_row", int | None, _ROW) if "heading_row" in table else None
    table.expect(heading_row is None or heading_row >= 0, "heading_row", _ROW, heading_row)
    skip_rows = table.take_list("skip_rows", int, _ROWS) if "skip_rows" in table else []
    table.expect(all(row >= 0 for row in skip_rows), "skip_rows", _ROWS, skip_rows)
    multiply = table.choices("multiply", ("packages", "quantity", *_SCALES, NOT_READ))
    for name in multiply:
        allowed = (*MASSES, "quantity", "value")
        table.expect(name in allowed, f"multiply.{name}", " or ".join(allowed), name)
    lists = table.strings("lists")
    for name, answer in lists.items():
        table.expect(name in _LIST_ANSWERS, f"lists.{name}", f"one of {', '.join(_LIST_ANSWERS)}", name)
        choices = _LIST_ANSWERS[name].split("|")
        table.expect(answer in choices, f"lists.{name}", " or ".join(choices), answer)
    return ColumnMapping(
        lists=lists,
        consignment=table.text("consignment", ""),
        masses=table.matching("masses", "|".join((*MASS_UNITS, "stated")), 'a unit of mass or "stated"').lower(),
        tare=table.matching("tare", "vehicle|packaging", '"vehicle" or "packaging"').lower(),
        supplier=table.text("supplier", ""),
        buyer=table.text("buyer", ""),
        fields=table.strings("fields"),
        sheet=table.text("sheet", ""),
        encoding=table.matching("encoding", "|".join(_ENCODINGS), " or ".join(_ENCODINGS)).lower(),
        heading_row=heading_row,
        skip_rows=frozenset(skip_rows),
        decimal=table.matching("decimal", "[.,]", '"." or ","'),
        currency=table.matching("currency", "[a-z]{3}", "an ISO 4217 code such as USD").upper(),
        mass_unit=table.matching("mass_unit", "|".join(MASS_UNITS), " or ".join(MASS_UNITS)).lower(),
        unit=table.text("unit", ""),
        columns=columns,
        codes=table.lookup("codes"),
        units=table.lookup("units"),
        countries=table.lookup("countries"),
        headings=table.choices("headings", (*COLUMNS, NOT_READ)),
        rows=table.choices("rows", _ROLES),
        multiply=multiply,
        same=table.strings("same"),
        order=table.matching("order", "same", '"same"').lower(),
        sheets=table.matching("sheets", "same|more", '"same" or "more"').lower(),
        basis=table.strings("basis"),
        saved=table.lookup("saved"),
        match=tuple(table.take_list("match", str, "a list of heading rows") if "match" in table else ()),
    )


class _MappingTable(TomlTable):
    def refuse(self, key: str, message: str) -> None:
        raise FormatError(
            "bad_table", Message("sheet.bad_mapping", detail=message), found="mapping", where=f"{self.field(key):.80}"
        )

    def expect(self, holds: bool, key: str, expected: str, got: object) -> None:
        if not holds:
            self.refuse(key, f"expected {expected}, got {got!r:.60}")

    def matching(self, key: str, pattern: str, expected: str) -> str:
        value = self.text(key, "")
        self.expect(not value or bool(re.fullmatch(pattern, value, re.IGNORECASE | re.ASCII)), key, expected, value)
        return value

    def strings(self, key: str) -> dict[str, str]:
        if key not in self:
            return {}
        table = self.subtable(key)
        return {name: table.text(name).strip() for name in table.left()}

    def choices(self, key: str, allowed: tuple[str, ...]) -> dict[str, str]:
        found = self.lookup(key)
        for name, value in found.items():
            self.expect(value in allowed, f"{key}.{name}", f"one of {', '.join(allowed)}", value)
        return found

    def lookup(self, key: str) -> dict[str, str]:
        found: dict[str, str] = {}
        for name, value in self.strings(key).items():
            first = value and found.setdefault(lookup_key(name), value)
            self.expect(first == value, f"{key}.{name}", f"one value for this key, which is also given {first}", value)
        return found
