"""Turns the goods tables of a file into a declaration, and works out what each open reading would add up to.

## What is read

A column, a unit or a row is accepted if its words are unambiguous, if the sheet's own sums and products confirm it, or
if you say what it is. Anything else is a question, and the file is not ready until you answer it.

Labels and headings may be in English, Russian or Chinese. The word lists are model-written, and were tried on two real
workbooks of one exporter.

These are read:

- A labelled invoice number, date, seller, buyer, vehicle or origin, a container number, and an Incoterm. The invoice
  becomes a document. `To:` is the buyer if a company follows. An ambiguous date such as `04/03/2026` is left out.
- Spellings such as `1 234,5`, `24,5 т`, `$12`, `шт./pcs`, `Китай/China` and `156`. `$` is USD and `¥` is CNY, unless
  the sheet names another currency with that sign.
- Ditto marks, merged codes and names, and a name that continues in the next row.
- A line's figures beside those of one carton, if they are the carton's times the number of cartons.
- The currency or unit of mass in the text around the table, if the column names none.
- CSV in Windows-1251 or GB18030, if the headings show the code page.

These are a question, unless a total, a product or the other numbers decide them:

- An unread column that could be a figure, or a figure that could be that of one package.
- A missing unit or currency, or a number such as `1,234`.
- A row that could be a total, a part of another row or a section heading.
- A row that is struck out, has a remark or is below a section heading.

These are always a question:

- An item without a name of goods, several invoices or consignees in a column, or a tare of 1 t or more.
- Over 75 t in a vehicle or in a line that is not sold by mass, a carton over 2 t, or a package under 20 g.
- A hidden column, if no visible one has its figure.
- Text around the table that contradicts it: another unit or total, `in thousands`, or `per drum`.

These give a warning:

- Freight, tax and discounts, which are not part of the declared value.
- A row of pallets, a total with pallets, a merged figure, or a gross mass above an empty cell. They count only in the
  total.
- A hidden row, which is read.
- A unit price without an amount, or items in several currencies. There is then no total value.

These stop the import:

- A total or subtotal that differs from the items.
- A heading in thousands, two figures in one cell, two tables in one sheet, or a tariff code such as `1.00199E+09`.
- `#REF!` or a formula without a saved result, if an item needs it. Formulas are never evaluated.

**Check the control totals.** A lone `Gross weight (kg)` is taken for the whole line's if it is over 60 kg and leaves at
least 1 kg for each package. If it is really one drum's, only the totals show the mistake. A note in another language is
not read, nor is a colour that marks goods as not shipped.

A file has at most 16 MiB and 999 items. Oversized or highly compressed workbooks are refused, and so are XML entities.
In a very large sheet, only the first possible answers to a question come with totals. Save these as plain `.xlsx`
first: `.xlsb`, workbooks with a password, and web pages or XML that are named `.xls`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from comity.api._messages import Message
from comity.api.formats._matching import only_unit
from comity.api.formats._questions import FIGURE_NAMES, overlaid, with_answers
from comity.api.formats.codes import CodeTables
from comity.api.formats.errors import FormatError, require
from comity.api.formats.interface import InputFile, ReadOptions
from comity.api.formats.model import Declaration
from comity.api.formats.report import Report
from comity.api.formats.tabular import _csv
from comity.api.formats.tabular._codes import supply_codes
from comity.api.formats.tabular._columns import assign_columns
from comity.api.formats.tabular._grid import Sheet
from comity.api.formats.tabular._header import CONSIGNOR, read_header, texts_of
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING, Table, find_table
from comity.api.formats.tabular._letterhead import shows, texts_above
from comity.api.formats.tabular._listing import Listing, read_listing
from comity.api.formats.tabular._mapping import SUMMED, ColumnMapping, lookup_key, parse_mapping
from comity.api.formats.tabular._plausibility import check_masses
from comity.api.formats.tabular._saved import (
    Values,
    answers_of,
    basis_of,
    find_saved,
    meanings_of,
    out_of_scale,
    renewed_basis,
    settled,
    to_save,
)
from comity.api.formats.tabular._sheets import join_sheets
from comity.api.formats.tabular._units import Names
from comity.api.formats.tabular._view import sheet_view
from comity.api.formats.tabular._vocabulary import multiplier_in

_ZIP = b"PK\x03\x04"
_OPEN_DOCUMENT = b"opendocument.spreadsheet"
_WRITE_MAPPING = Message("sheet.write_mapping")
_SHOWN_ELSEWHERE = ("codes", "saved", "fields", "supplier", "buyer")
_OUTSIDE = "outside the goods table"
_COMPOUND_FILE = b"\xd0\xcf\x11\xe0"
# The names of the stream that has the sheets. Word files and encrypted `.xlsx` files are compound files too.
_XLS_STREAMS = tuple(f"{name}\0".encode("utf-16-le") for name in ("Workbook", "Book"))
# Trying a reading means reading the file again. Past this many cells in all, readings are offered without totals.
_CELLS_TO_TRY = 120_000


def detect(file: InputFile) -> bool:
    if file.data.startswith(_ZIP):
        return b"xl/work" in file.data or _OPEN_DOCUMENT in file.data[:100]
    if file.data.startswith(_COMPOUND_FILE):
        return any(name in file.data for name in _XLS_STREAMS)
    return _csv.looks_like_csv(file.data)


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    sheets, given, saved = open_sheets(file, options, report)
    values = _with_saved(sheets, given, saved, options)
    stated = answers_of(given)
    applied = {key: text for key, text in answers_of(values).items() if key not in stated}
    # Another supplier may use the same headings, so the answers that decide figures are always shown.
    if shown := [f"{key} = {text}" for key, text in applied.items() if key.partition(".")[0] not in _SHOWN_ELSEWHERE]:
        report.warn(Message("sheet.saved_applied", answers=f"{'; '.join(shown):.600}"))
    tables, whole, declaration = _read_tables(sheets, values, options, report)
    _try_readings(sheets, values, options, report)
    report.sheets += map(sheet_view, tables)
    used = {key for table in tables for key in table.keys}
    report.answers_used |= {key: lookup_key(key) in used for key in stated if key.startswith(("rows.", "headings."))}
    basis = renewed_basis(saved, answers_of(values), basis_of(tables, whole) | {"sheet": _names(sheets)})
    kept = overlaid(saved, {**given, "codes": {}})
    kept["supplier"] = declaration.consignor.name or kept.get("supplier", "")
    report.mappings_to_save.append(to_save(kept, sheets, tables, basis))
    buyer = saved.get("buyer") or saved.get("fields", {}).get("consignee.name", "")
    report.shows_saved_buyer = bool(buyer) and shows(sheets, saved, "buyer", buyer)
    report.texts_above = texts_above(sheets, report.mappings_to_save[-1].get("match", ()))
    if not options.has_other_files:  # otherwise the items are known only when the files are joined
        supply_codes(declaration.items, given.get("codes", {}), report, whole.lines if len(tables) == 1 else ())
    return declaration


def open_sheets(file: InputFile, options: ReadOptions, report: Report) -> tuple[list[Sheet], Values, Values]:
    """Return the sheets of a file, the mapping that is given for it, and the one that is saved for its supplier."""
    given = {**options.columns, **({"sheet": options.sheet} if options.sheet else {})}
    parse_mapping(given)
    # The console keeps its answers itself, and sends them under `saved`.
    sent = with_answers({}, given.pop("saved", {}))
    parse_mapping(sent)
    try:
        mapping = parse_mapping(overlaid(meanings_of(sent), given))
        sheets = read_sheets(file, mapping, report)
        seller = _seller(sheets, mapping) if options.saved else ""
        saved = sent or find_saved(options.saved, sheets, seller or mapping.supplier)
    except FormatError as error:
        saved = _saved_with_encoding(file, options) if error.code == "encoding" else {}
        if not saved:
            raise
        sheets = read_sheets(file, parse_mapping(saved), report)
    return sheets, given, saved


def _seller(sheets: list[Sheet], mapping: ColumnMapping) -> str:
    for sheet in (each for each in sheets if each.rows and not each.hidden):
        # Headings that only the saved mapping explains are not found yet.
        table = find_table(sheet, mapping) or Table(sheet, [min(max(sheet.rows), MAX_ROWS_TO_HEADING)], {})
        for name in texts_of(read_header(table), CONSIGNOR):
            return name
    return ""


def _with_saved(sheets: list[Sheet], given: Values, saved: Values, options: ReadOptions) -> dict[str, Any]:
    """Return the given mapping, with the saved answers to those questions that the file raises again."""
    values, earlier = overlaid(meanings_of(saved), given), saved.get("basis", {})
    if saved.get("sheet") and earlier.get("sheet") in (None, _names(sheets)):
        values.setdefault("sheet", saved["sheet"])
    answers: dict[str, str] = {}
    basis: dict[str, str] = {}
    while "saved" in values:  # an answer may bring up the next question
        trial = Report()
        copies = [each.copy(trial) for each in sheets]
        tables, whole, _ = _read_tables(copies, with_answers(values, answers), options, trial)
        basis = basis_of(tables, whole)
        found = settled(trial.questions, saved, basis)
        if not (new := found.keys() - answers.keys() - answers_of(given).keys()):
            break
        answers |= {key: found[key] for key in sorted(new)}
    doubtful = out_of_scale(answers, earlier, basis)
    return with_answers(values, {key: text for key, text in answers.items() if key not in doubtful})


def _saved_with_encoding(file: InputFile, options: ReadOptions) -> Mapping[str, Any]:
    for saved in (each for each in options.saved if each.get("encoding")):
        with suppress(FormatError):
            if find_saved([saved], read_sheets(file, parse_mapping(saved), Report()), ""):
                return saved
    return {}


def read_sheets(file: InputFile, mapping: ColumnMapping, report: Report) -> list[Sheet]:
    if not file.data.startswith((_ZIP, _COMPOUND_FILE)):
        return [_csv.read_sheet(file.data, mapping, report)]
    require("openpyxl")
    from comity.api.formats.tabular import _ods, _workbook

    if _OPEN_DOCUMENT in file.data[:100]:
        return _ods.read_sheets(file.data, report)
    if file.data.startswith(_ZIP):
        return _workbook.read_sheets(file.data, report)
    require("xlrd")
    from comity.api.formats.tabular import _xls

    return _xls.read_sheets(file.data, report)


def _read_tables(
    sheets: list[Sheet], values: Mapping[str, Any], options: ReadOptions, report: Report
) -> tuple[list[Table], Listing, Declaration]:
    mapping = parse_mapping(values)
    report.is_goods_list, report.mapping = True, dict(values)
    for value in report.values:
        value.skip(_OUTSIDE)
    if options.has_other_files:
        mapping = _with_own_columns(sheets, mapping, options.tables, report)
    tables = find_tables(sheets, mapping, options.tables, options.has_other_files)
    _check_columns(tables, sheets, mapping)
    names, listings = Names(mapping, options.tables), []
    for table in tables:
        if table is not tables[0]:
            table.sheet.move_to(Report())
        _account_for_columns(table)
        listing = read_listing(table, mapping, names)
        check_masses(table, listing.lines, mapping, len(texts_of(table.header, "vehicles")))
        for question in table.questions:
            table.sheet.report.ask(question)
        listings += [listing] if listing.lines else []
        unit = only_unit(line.values["quantity"] for line in listing.lines if "quantity" in line.values)
        mapping = replace(mapping, unit=mapping.unit or unit)  # the next sheet need not repeat it
    if not listings and not any(table.sheet.report.questions for table in tables):
        raise FormatError("malformed", Message("sheet.no_items"), where=tables[0].sheet.name)
    for sheet in sheets:
        if sheet.rows and all(table.sheet is not sheet for table in tables):
            report.warn(Message("sheet.hidden_unread" if sheet.hidden else "sheet.unread", name=repr(sheet.name)))
    whole, declaration = join_sheets(tables, listings, mapping, names, report)
    return tables, whole, declaration


def _with_own_columns(sheets: list[Sheet], mapping: ColumnMapping, codes: CodeTables, report: Report) -> ColumnMapping:
    """Leave out the columns that this file lacks: one mapping serves an invoice and its packing list."""
    if not any(mapping.columns.values()):
        return mapping
    found = {name for table in find_tables(sheets, mapping, codes) for name in table.columns}
    report.answers_used |= {f"columns.{name}": name in found for name, stated in mapping.columns.items() if stated}
    return replace(mapping, columns={name: at for name, at in mapping.columns.items() if name in found or not at})


def _try_readings(sheets: list[Sheet], values: Mapping[str, Any], options: ReadOptions, report: Report) -> None:
    """Give each candidate reading those totals in which it differs from the other readings of its question."""
    budget = _CELLS_TO_TRY // len(report.values)
    for question in report.questions:
        tried = []
        for reading in question.readings[: max(budget, 0)]:
            trial = Report()
            with suppress(FormatError):
                copies = [sheet.copy(trial) for sheet in sheets]
                tried.append((reading, _read_tables(copies, with_answers(values, reading.answers), options, trial)[1]))
        budget -= len(question.readings)
        differing = [name for name in FIGURE_NAMES if len({each.sums.get(name) for _, each in tried}) > 1]
        for reading, listing in tried if differing else ():
            figures = {name: listing.sums.get(name, Message("text.none")) for name in differing}
            parts = (Message("sheet.figure", name=FIGURE_NAMES[name], figure=text) for name, text in figures.items())
            reading.totals = Message("text.plain", text=tuple(parts))


def _chosen(sheets: list[Sheet], name: str) -> list[Sheet]:
    if not name or not sheets or not sheets[0].name:
        return [sheet for sheet in sheets if not sheet.hidden]
    named = [sheet for sheet in sheets if lookup_key(sheet.name) == lookup_key(name)]
    if not named:
        raise FormatError("malformed", Message("sheet.no_such_sheet", name=f"{name!r:.60}", got=_names(sheets)))
    return named


def _names(sheets: Iterable[Sheet]) -> str:
    return ", ".join(repr(sheet.name) for sheet in sheets)


def find_tables(
    sheets: list[Sheet], mapping: ColumnMapping, codes: CodeTables, has_other_files: bool = False
) -> list[Table]:
    found = [table for sheet in _chosen(sheets, mapping.sheet) if (table := find_table(sheet, mapping))]
    for table in found:
        table.is_only = len(found) == 1
        table.completes_another = has_other_files or not table.is_only
        assign_columns(table, mapping, Names(mapping, codes))
    if has_other_files or any("description" in table.columns and "gross_mass" not in table.columns for table in found):
        for table in (each for each in found if "description" not in each.columns and "gross_mass" in each.columns):
            _name_rows_by_number(table)
    return [table for table in found if "description" in table.columns] or found[:1]


def _name_rows_by_number(table: Table) -> None:
    """A packing list need not repeat the invoice's names. Its articles or the numbers of its packages mark the rows."""
    figures = {table.columns[name][0] for name in SUMMED if name in table.columns}
    others = table.columns.get("article") or sorted(table.headings.keys() - figures)[:1]
    if others and "value" not in table.columns:
        table.columns["description"], table.is_nameless = others, True
        table.columns.setdefault("line_number", others)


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
