"""Drafts a mapping for a spreadsheet, for the user to edit."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.questions import overlaid
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import column_letters
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.layout import Role
from comity._api.documents.formats.tabular.listing import Line
from comity._api.documents.formats.tabular.mapping import COLUMNS, ColumnMapping, lookup_key, parse_mapping
from comity._api.documents.formats.tabular.reader import find_tables, open_sheets
from comity._api.documents.formats.tabular.rows import propose_rows
from comity._api.documents.formats.tabular.saved import MEANINGS, as_toml, quoted
from comity._api.documents.formats.tabular.tariff_codes import product_key

_DRAFT_START = """\
# How to read this kind of spreadsheet. Edit it, then run: comity import FILE --mapping THIS_FILE
# Remove the # of a line to use it. Units and currency apply only where the sheet names none."""
_EXAMPLES = {"currency": "USD", "mass_unit": "kg", "unit": "pcs", "decimal": ",", "sheet": "Invoice", "heading_row": 1}


def draft_mapping(file: InputFile, options: ReadOptions, others: Sequence[InputFile] = ()) -> str:
    """Return a mapping in TOML for the user to edit: the columns found, and a line for each missing tariff code.

    With `others`, it is one mapping for all the files of a consignment.
    """
    settings: dict[str, Any] = {}
    tables = []
    for each in (file, *others):
        sheets, given, saved = open_sheets(each, options, Report())
        # Saved answers to questions stay out of the draft, in which they would hold for any file.
        own = overlaid({key: saved[key] for key in MEANINGS if key in saved}, given)
        tables += find_tables(sheets, own, {}, replace(options, has_other_files=bool(others)))
        settings = overlaid(own, settings)
    tables.sort(key=lambda table: "value" not in table.columns)  # the invoice has the items
    mapping, table = parse_mapping(settings), tables[0]
    # Naming a column that is in doubt would confirm it, and those of several tables are only joined while unnamed.
    is_sure = len(tables) == 1 and all(each.only_if_new for each in table.doubts)
    found = {name: _reference(table, at[0]) for name, at in table.columns.items() if is_sure and len(at) == 1}
    columns, codes = found | settings.pop("columns", {}), settings.pop("codes", {})
    lines = [_DRAFT_START, *(f"# {key} = {quoted(text)}" for key, text in _EXAMPLES.items() if key not in settings)]
    lines += [as_toml(settings), "# Each column by its heading or letter. An empty text leaves it unread.\n[columns]"]
    lines += (f"{name} = {quoted(columns[name])}" if name in columns else f'# {name} = ""' for name in COLUMNS)
    lines += ["\n# Tariff codes for items that have none, by article or description, and specification.\n[codes]"]
    lines += [f"{quoted(key)} = {quoted(code)}" for key, code in codes.items() if code.strip()]
    return "\n".join((*lines, *_missing_codes(table, mapping), ""))


def _reference(table: Table, column: int) -> str:
    """Prefer the heading, which stays right when columns move."""
    texts = [lookup_key(cell.text) for cells in table.headings.values() for cell in cells]
    for cell in table.headings.get(column, ()):
        if texts.count(lookup_key(cell.text)) == 1:
            return cell.text
    return column_letters(column)


def _missing_codes(table: Table, mapping: ColumnMapping) -> Iterator[str]:
    seen = set(mapping.codes)
    for row in propose_rows(table):
        line = Line(row, table)
        name, specification = line.text("description"), line.text("specification")
        key, by_name = (product_key(each, specification) for each in (line.article or name, name))
        known = lookup_key(key) in seen or lookup_key(by_name) in mapping.codes
        if row.role is Role.ITEM and "tariff_code" not in row.cells and key and not known:
            seen.add(lookup_key(key))
            comment = f"  # {quoted(line.text('description')[:60])}" if line.article else ""
            yield f'{quoted(key)} = ""{comment}'
