"""Turns the goods tables of a file into a declaration, and drafts a mapping for it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from typing import Any

from comity.api._messages import Message, located, message_of
from comity.api.formats.errors import FormatError, require
from comity.api.formats.interface import InputFile, ReadOptions
from comity.api.formats.model import Declaration, Item
from comity.api.formats.report import Report
from comity.api.formats.tabular import _csv
from comity.api.formats.tabular._grid import Sheet, column_letters
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING, Table, find_table
from comity.api.formats.tabular._listing import FIELDS, Line, Listing, read_listing
from comity.api.formats.tabular._mapping import COLUMNS, SUMMED, ColumnMapping, lookup_key, parse_mapping
from comity.api.formats.tabular._numbers import CODE_LENGTHS
from comity.api.formats.tabular._rows import Role, sort_rows
from comity.api.formats.tabular._vocabulary import multiplier_in
from comity.ledger.parsing.codes import code_digits
from comity.ledger.parsing.text import UnparsableInput

_ZIP = b"PK\x03\x04"
_OPEN_DOCUMENT = b"opendocument.spreadsheet"
_WRITE_MAPPING = Message("sheet.write_mapping")
_OUTSIDE = "outside the goods table"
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


def detect(file: InputFile) -> bool:
    if file.data.startswith(_ZIP):
        return b"xl/work" in file.data or _OPEN_DOCUMENT in file.data[:100]
    return _csv.looks_like_csv(file.data)


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    mapping = parse_mapping(options.columns)
    sheets = _sheets(file, mapping, report)
    for value in report.values:
        value.skip(_OUTSIDE)
    tables = _tables(_chosen(sheets, options.sheet or mapping.sheet), mapping)
    _check_columns(tables, sheets, mapping)
    for table in tables:
        _account_for_columns(table)
    listings = [each for table in tables if (each := read_listing(table, mapping, options.tables)).lines]
    if not listings:
        raise FormatError("malformed", Message("sheet.no_items"), where=tables[0].sheet.name)
    for sheet in sheets:
        if sheet.rows and all(table.sheet is not sheet for table in tables):
            report.warn(Message("sheet.hidden_unread" if sheet.hidden else "sheet.unread", name=repr(sheet.name)))
    whole = _combined(listings, report)
    _supply_codes(whole.lines, mapping, report)
    totals = {FIELDS[name]: total for name, total in whole.totals.items()}
    return Declaration(items=[_item(line.values) for line in whole.lines], **totals)


def _sheets(file: InputFile, mapping: ColumnMapping, report: Report) -> list[Sheet]:
    if not file.data.startswith(_ZIP):
        return [_csv.read_sheet(file.data, mapping, report)]
    if _OPEN_DOCUMENT in file.data[:100]:
        raise FormatError("unsupported_format", Message("sheet.save_as"), found=Message("sheet.ods"))
    require("openpyxl")
    from comity.api.formats.tabular._workbook import read_sheets

    return read_sheets(file.data, report)


def _chosen(sheets: list[Sheet], name: str) -> list[Sheet]:
    if not name or not sheets[0].name:
        return [sheet for sheet in sheets if not sheet.hidden]
    named = [sheet for sheet in sheets if lookup_key(sheet.name) == lookup_key(name)]
    if not named:
        raise FormatError("malformed", Message("sheet.no_such_sheet", name=f"{name!r:.60}", got=_names(sheets)))
    return named


def _names(sheets: Iterable[Sheet]) -> str:
    return ", ".join(repr(sheet.name) for sheet in sheets)


def _tables(sheets: list[Sheet], mapping: ColumnMapping) -> list[Table]:
    found = [table for sheet in sheets if (table := find_table(sheet, mapping))]
    return [table for table in found if "description" in table.columns] or found[:1]


def _check_columns(tables: list[Table], sheets: list[Sheet], mapping: ColumnMapping) -> None:
    if not tables:
        first = next((sheet.rows[min(sheet.rows)] for sheet in sheets if sheet.rows), {})
        got = " | ".join(cell.text for cell in first.values())[:120] or Message("text.nothing")
        expected = Message("sheet.usual_headings", rows=MAX_ROWS_TO_HEADING)
        advice = Message("sheet.name_columns", advice=_WRITE_MAPPING)
        raise FormatError("malformed", Message("sheet.no_headings", expected=expected, got=got, advice=advice))
    headings = ", ".join(tables[0].label(column) for column in sorted(tables[0].headings))
    for name, stated in mapping.columns.items():
        if stated and not any(name in table.columns for table in tables):
            message = Message("sheet.no_such_column", heading=f"{stated!r:.60}", got=f"{headings:.400}")
            raise FormatError("bad_table", message, found="mapping", where=f"columns.{name}")
    if "description" not in tables[0].columns:
        message = Message("sheet.no_description", got=f"{headings:.400}", advice=_WRITE_MAPPING)
        raise FormatError("malformed", message, where=tables[0].sheet.name)


def _account_for_columns(table: Table) -> None:
    """Say which columns are read, and give each cell that is not read its reason."""
    sheet, report = table.sheet, table.sheet.report
    read_as = {column: name for name, columns in table.columns.items() for column in columns}
    for name, columns in table.ambiguous.items():
        message = Message(
            "sheet.ambiguous_columns", columns=list(map(table.label, columns)), name=name.replace("_", " ")
        )
        advice = Message("sheet.choose_column", name=name, letter=column_letters(columns[0]))
        raise FormatError("malformed", located(message, advice), where=sheet.place(table.heading_rows[0], columns[0]))
    for column in (table.columns[name][0] for name in SUMMED if name in table.columns):
        if word := multiplier_in(table.heading(column)):
            message = Message("sheet.scaled_figures", column=table.label(column), word=repr(word))
            raise FormatError("malformed", message, where=table.headings[column][0].value.path)
    for row in table.heading_rows:
        sheet.skip_row(row, "heading")
    unread: set[int] = set()
    for row in table.body:
        for column, cell in sheet.rows[row].items():
            cell.value.skip("the shared declaration has no such field" if column in read_as else "column not read")
            if column not in read_as:
                unread.add(column)
    where = f"{sheet.name}: " if sheet.name else ""
    report.note(where + "columns read: " + ", ".join(f"{table.label(at)} as {read_as[at]}" for at in sorted(read_as)))
    if unread:
        report.note(f"{where}columns not read: {', '.join(map(table.label, sorted(unread))):.1000}")


def _combined(listings: list[Listing], report: Report) -> Listing:
    """Combine sheets that list the same items in the same order, as an invoice and its packing list do."""
    first, *others = listings
    names = _names(each.lines[0].table.sheet for each in listings)
    descriptions = {tuple(lookup_key(line.text("description")) for line in each.lines) for each in listings}
    if len(descriptions) > 1:
        raise FormatError("malformed", Message("sheet.different_sheets", names=names))
    for other in others:
        report.note(f"the sheets {names} list the same items, and are combined")
        for index, (line, same) in enumerate(zip(first.lines, other.lines, strict=True)):
            for name, value in same.values.items():
                if line.values.setdefault(name, value) != value and name not in ("description", "specification"):
                    message = Message("sheet.sheets_differ", place=line.place(name))
                    same.row.cells[name][0].value.fault(f"items[{index}].{FIELDS[name]}", message)
                elif line.values[name] != value:
                    same.row.cells[name][0].value.skip(f"the text of {line.place(name)} is used")
        for name, total in other.totals.items():
            if first.totals.setdefault(name, total) != total:
                report.problem(Message("sheet.totals_differ", names=names), FIELDS[name])
    return first


def _supply_codes(lines: list[Line], mapping: ColumnMapping, report: Report) -> None:
    """Give items without a tariff code the one that the mapping has for their article or description."""
    advice = Message("sheet.add_code", advice=_WRITE_MAPPING)
    if not mapping.codes and not any("tariff_code" in line.values or "tariff_code" in line.row.cells for line in lines):
        # Not a problem yet: a declaration that this list completes may have the codes.
        report.note(f"the sheet has no tariff codes. For each item that needs one, {advice}")
        return
    for index, line in enumerate(lines):
        if "tariff_code" in line.values or "tariff_code" in line.row.cells:
            continue
        to = f"items[{index}].hs"
        key = next((name for name in ("article", "description") if lookup_key(line.text(name)) in mapping.codes), "")
        if not key:
            report.problem(Message("sheet.no_code", advice=advice), to, line.place("tariff_code"), line.row.number)
            continue
        try:
            line.values["tariff_code"] = code_digits(mapping.codes[lookup_key(line.text(key))], CODE_LENGTHS)
        except UnparsableInput as error:
            raise FormatError(
                "bad_table", message_of(error.message), found="mapping", where=f"codes.{line.text(key):.60}"
            ) from error
        if key == "article":
            line.row.cells[key][0].value.derive(to, "selects the tariff code in the mapping")


def _item(values: dict[str, Any]) -> Item:
    fields: dict[str, Any] = {FIELDS[name]: [value] if name == "quantity" else value for name, value in values.items()}
    item = Item(**fields)
    if len(item.hs) == max(CODE_LENGTHS):
        item.tariff_codes["CN"], item.tariff_extensions["CN"], item.hs = item.hs[:10], item.hs[10:], ""
    return item


def draft_mapping(file: InputFile, options: ReadOptions) -> str:
    """Return a mapping in TOML for the user to edit: the columns found, and a line for each missing tariff code."""
    mapping = parse_mapping(options.columns)
    sheets = _chosen(_sheets(file, mapping, Report()), options.sheet or mapping.sheet)
    tables = _tables(sheets, mapping)
    settings = {**options.columns, **({"sheet": options.sheet} if options.sheet else {})}
    lines = [_DRAFT_START]
    for key, example in _EXAMPLES.items():
        lines.append(f"{key} = {_quoted(settings[key])}" if key in settings else f"# {key} = {_quoted(example)}")
    lines += ["", "# Each column by its heading or its letter. An empty text means: do not read it.", "[columns]"]
    for name in COLUMNS:
        table = next((each for each in tables if name in each.columns), None)
        # Several columns of descriptions, or of several sheets, are only combined while they are not named.
        if name in mapping.columns:
            lines.append(f"{name} = {_quoted(mapping.columns[name])}")
        elif table is not None and len(tables) == 1 and len(table.columns[name]) == 1:
            lines.append(f"{name} = {_quoted(_reference(table, table.columns[name][0]))}")
        else:
            choices = [each.label(at) for each in tables for at in (each.columns | each.ambiguous).get(name, ())]
            lines.append(f'# {name} = ""' + (f"  # found: {_quoted(', '.join(choices))}" if choices else ""))
    lines += ["", "# Tariff codes for items that have none in the sheet, by article or by description.", "[codes]"]
    lines += [f"{_quoted(key)} = {_quoted(code)}" for key, code in settings.get("codes", {}).items() if code.strip()]
    if tables and "description" in tables[0].columns:
        lines += _missing_codes(tables[0], mapping)
    for name in ("units", "countries"):
        if entries := [f"{_quoted(key)} = {_quoted(text)}" for key, text in settings.get(name, {}).items()]:
            lines += ["", f"[{name}]", *entries]
    return "\n".join(lines) + "\n"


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
        key = line.text("article") or line.text("description")
        known = lookup_key(key) in seen or lookup_key(line.text("description")) in mapping.codes
        if row.role is Role.ITEM and "tariff_code" not in row.cells and key and not known:
            seen.add(lookup_key(key))
            comment = f"  # {_quoted(line.text('description')[:60])}" if line.text("article") else ""
            yield f'{_quoted(key)} = ""{comment}'


def _quoted(value: object) -> str:
    """Write a text, a number or a list in TOML. That is JSON, except that DEL must be escaped too."""
    return re.sub("\x7f", r"\\u007f", json.dumps(value, ensure_ascii=False))
