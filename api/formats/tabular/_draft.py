"""Drafts a mapping for a spreadsheet, for the user to edit."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from comity.api.formats._questions import overlaid
from comity.api.formats.interface import InputFile, ReadOptions
from comity.api.formats.report import Report
from comity.api.formats.tabular._codes import line_key, product_key
from comity.api.formats.tabular._grid import column_letters
from comity.api.formats.tabular._headings import Table
from comity.api.formats.tabular._listing import Line
from comity.api.formats.tabular._mapping import COLUMNS, ColumnMapping, lookup_key, parse_mapping
from comity.api.formats.tabular._reader import find_tables, open_sheets
from comity.api.formats.tabular._rows import Role, sort_rows
from comity.api.formats.tabular._saved import as_toml, meanings_of, quoted

_DRAFT_START = """\
# How to read this kind of spreadsheet. Edit it, then run: comity import FILE --mapping THIS_FILE
# Remove the # of a line to use it. Units and currency apply only where the sheet names none."""
_EXAMPLES = {
    "currency": "USD",
    "mass_unit": "kg",
    "unit": "pcs",
    "decimal": ",",
    "encoding": "windows-1251",
    "sheet": "Invoice",
    "heading_row": 1,
    "skip_rows": [],
}


def draft_mapping(file: InputFile, options: ReadOptions, others: Sequence[InputFile] = ()) -> str:
    """Return a mapping in TOML for the user to edit: the columns found, and a line for each missing tariff code.

    With `others`, it is one mapping for all the files of a consignment.
    """
    settings: dict[str, Any] = {}
    tables = []
    for each in (file, *others):
        sheets, given, saved = open_sheets(each, options, Report())
        # Saved answers to questions stay out of the draft, in which they would hold for any file.
        own = overlaid({key: value for key, value in meanings_of(saved).items() if key != "saved"}, given)
        tables += find_tables(sheets, parse_mapping(own), options.tables, bool(others))
        settings = overlaid(own, settings)
    tables.sort(key=lambda table: "value" not in table.columns)  # the invoice has the items
    mapping = parse_mapping(settings)
    lines = [_DRAFT_START]
    for key, example in _EXAMPLES.items():
        lines.append(f"{key} = {quoted(settings[key])}" if key in settings else f"# {key} = {quoted(example)}")
    lines += ["", "# Each column by its heading or its letter. An empty text means: do not read it.", "[columns]"]
    for name in COLUMNS:
        table = next((each for each in tables if name in each.columns), None)
        # Several columns of descriptions, or of several sheets, are only combined while they are not named.
        # Naming a column that is in doubt would answer the question for the user.
        if name in mapping.columns:
            lines.append(f"{name} = {quoted(mapping.columns[name])}")
        elif table is not None and len(tables) == 1 and len(table.columns[name]) == 1 and not table.questions:
            lines.append(f"{name} = {quoted(_reference(table, table.columns[name][0]))}")
        else:
            choices = [each.label(at) for each in tables for at in (each.columns | each.undecided).get(name, ())]
            lines.append(f'# {name} = ""' + (f"  # found: {quoted(', '.join(choices))}" if choices else ""))
    lines += [
        "",
        "# Tariff codes for items that have none in the sheet, by article or description, and specification.",
        "[codes]",
    ]
    lines += [f"{quoted(key)} = {quoted(code)}" for key, code in settings.get("codes", {}).items() if code.strip()]
    if tables and "description" in tables[0].columns:
        lines += _missing_codes(tables[0], mapping)
    rest = {key: each for key, each in settings.items() if isinstance(each, dict) and key not in ("columns", "codes")}
    return "\n".join(lines) + "\n" + as_toml(rest).rstrip("\n") + ("\n" if rest else "")


def _reference(table: Table, column: int) -> str:
    """Prefer the heading, which stays right when columns move."""
    for cell in table.headings.get(column, ()):
        same = [
            other
            for cells in table.headings.values()
            for other in cells
            if lookup_key(other.text) == lookup_key(cell.text)
        ]
        if len(same) == 1:
            return cell.text
    return column_letters(column)


def _missing_codes(table: Table, mapping: ColumnMapping) -> Iterator[str]:
    seen = set(mapping.codes)
    for row in sort_rows(table, mapping):
        line = Line(row, table)
        key, by_name = line_key(line), product_key(line.text("description"), line.text("specification"))
        known = lookup_key(key) in seen or lookup_key(by_name) in mapping.codes
        if row.role is Role.ITEM and "tariff_code" not in row.cells and key and not known:
            seen.add(lookup_key(key))
            comment = f"  # {quoted(line.text('description')[:60])}" if line.text("article") else ""
            yield f'{quoted(key)} = ""{comment}'
