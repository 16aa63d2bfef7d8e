"""Turns the goods tables of a file into a declaration, and works out what each open reading would add up to."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from decimal import Decimal
from typing import Any

from comity.api._messages import Message, message_of
from comity.api.formats._control_totals import figure_text
from comity.api.formats._matching import ListedItem, match_items, questions_about
from comity.api.formats._questions import FIGURE_NAMES, Question, Reading, overlaid, with_answers
from comity.api.formats.codes import CodeTables
from comity.api.formats.errors import FormatError, require
from comity.api.formats.interface import InputFile, ReadOptions
from comity.api.formats.model import MAX_ITEMS, Declaration, Item, Money
from comity.api.formats.report import Report
from comity.api.formats.tabular import _csv
from comity.api.formats.tabular._columns import assign_columns
from comity.api.formats.tabular._grid import Sheet
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING, Table, find_table
from comity.api.formats.tabular._listing import FIELDS, Line, Listing, read_listing
from comity.api.formats.tabular._mapping import SUMMED, ColumnMapping, lookup_key, parse_mapping
from comity.api.formats.tabular._numbers import CODE_LENGTHS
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
from comity.api.formats.tabular._units import Names
from comity.api.formats.tabular._view import sheet_view
from comity.api.formats.tabular._vocabulary import multiplier_in
from comity.ledger.parsing.codes import code_digits
from comity.ledger.parsing.text import UnparsableInput

_ZIP = b"PK\x03\x04"
_OPEN_DOCUMENT = b"opendocument.spreadsheet"
_WRITE_MAPPING = Message("sheet.write_mapping")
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
    values = _with_saved(sheets, given, saved, options.tables)
    stated = answers_of(given)
    applied = {key: text for key, text in answers_of(values).items() if key not in stated}
    # Another supplier may use the same headings, so the answers that decide figures are always shown.
    if shown := [f"{key} = {text}" for key, text in applied.items() if not key.startswith(("codes.", "saved."))]:
        report.warn(Message("sheet.saved_applied", answers=f"{'; '.join(shown):.600}"))
    tables, whole = _read_tables(sheets, values, options.tables, report)
    _try_readings(sheets, values, options.tables, report)
    report.is_goods_list = True
    report.stated_totals = whole.stated
    report.articles = [line.text("article") for line in whole.lines]
    report.sheets += map(sheet_view, tables)
    report.mapping = values
    used = {key for table in tables for key in table.keys}
    report.answers_used = {key: lookup_key(key) in used for key in stated if key.startswith(("rows.", "headings."))}
    basis = renewed_basis(saved, answers_of(values), basis_of(tables, whole) | {"sheet": _names(sheets)})
    report.mappings_to_save.append(to_save(overlaid(saved, given), tables, basis))
    totals = {FIELDS[name]: total for name, total in whole.totals.items()}
    return Declaration(items=[_item(line) for line in whole.lines], **totals)


def open_sheets(file: InputFile, options: ReadOptions, report: Report) -> tuple[list[Sheet], Values, Values]:
    """Return the sheets of a file, the mapping that is given for it, and the one that is saved for its headings."""
    given = {**options.columns, **({"sheet": options.sheet} if options.sheet else {})}
    parse_mapping(given)
    # The console keeps its answers itself, and sends them under `saved`.
    sent = with_answers({}, given.pop("saved", {}))
    parse_mapping(sent)
    try:
        sheets = read_sheets(file, parse_mapping(overlaid(meanings_of(sent), given)), report)
        saved = sent or find_saved(options.saved, sheets)
    except FormatError as error:
        saved = _saved_with_encoding(file, options) if error.code == "encoding" else {}
        if not saved:
            raise
        sheets = read_sheets(file, parse_mapping(saved), report)
    return sheets, given, saved


def _with_saved(sheets: list[Sheet], given: Values, saved: Values, codes: CodeTables) -> dict[str, Any]:
    """Return the given mapping, with the saved answers to those questions that the file raises again."""
    values, earlier = overlaid(meanings_of(saved), given), saved.get("basis", {})
    if saved.get("sheet") and earlier.get("sheet") in (None, _names(sheets)):
        values.setdefault("sheet", saved["sheet"])
    answers: dict[str, str] = {}
    basis: dict[str, str] = {}
    while "saved" in values:  # an answer may bring up the next question
        trial = Report()
        tables, whole = _read_tables([each.copy(trial) for each in sheets], with_answers(values, answers), codes, trial)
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
            if find_saved([saved], read_sheets(file, parse_mapping(saved), Report())):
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
    sheets: list[Sheet], values: Mapping[str, Any], codes: CodeTables, report: Report
) -> tuple[list[Table], Listing]:
    mapping = parse_mapping(values)
    for value in report.values:
        value.skip(_OUTSIDE)
    tables = find_tables(sheets, mapping, codes)
    _check_columns(tables, sheets, mapping)
    for table in tables:
        _account_for_columns(table)
    listings = [each for table in tables if (each := read_listing(table, mapping, Names(mapping, codes))).lines]
    for question in (question for table in tables for question in table.questions):
        report.ask(question)
    if not listings and not report.questions:
        raise FormatError("malformed", Message("sheet.no_items"), where=tables[0].sheet.name)
    for sheet in sheets:
        if sheet.rows and all(table.sheet is not sheet for table in tables):
            report.warn(Message("sheet.hidden_unread" if sheet.hidden else "sheet.unread", name=repr(sheet.name)))
    whole = _combined(listings, mapping, report) if listings else Listing([], {}, {}, {})
    for notes in whole.notes if not report.questions else ():
        notes.check_totals(whole.totals, whole.figures)
    if "gross_mass" in whole.totals:
        whole.sums["gross_mass"] = figure_text(whole.totals["gross_mass"], "kg")
    _supply_codes(whole.lines, mapping, report)
    return tables, whole


def _try_readings(sheets: list[Sheet], values: Mapping[str, Any], codes: CodeTables, report: Report) -> None:
    """Give each candidate reading the totals that the import would have with that answer."""
    readings = [reading for question in report.questions for reading in question.readings]
    for reading in readings[: _CELLS_TO_TRY // len(report.values)]:
        trial = Report()
        with suppress(FormatError):
            copies = [sheet.copy(trial) for sheet in sheets]
            sums = _read_tables(copies, with_answers(values, reading.answers), codes, trial)[1].sums
            parts = (Message("sheet.figure", name=FIGURE_NAMES[name], figure=text) for name, text in sums.items())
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


def find_tables(sheets: list[Sheet], mapping: ColumnMapping, codes: CodeTables) -> list[Table]:
    found = [table for sheet in _chosen(sheets, mapping.sheet) if (table := find_table(sheet, mapping))]
    for table in found:
        table.is_only = len(found) == 1
        assign_columns(table, mapping, Names(mapping, codes))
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


def _combined(listings: list[Listing], mapping: ColumnMapping, report: Report) -> Listing:
    """Combine sheets that list the same items, as an invoice and its packing list do."""
    names = _names(each.lines[0].table.sheet for each in listings)
    alike: dict[frozenset[str], list[Listing]] = {}
    for each in listings:
        alike.setdefault(frozenset(each.lines[0].table.columns.keys() & SUMMED), []).append(each)
    numbers = [found for each in listings if (found := each.notes[0].invoice_numbers)]
    if not mapping.sheets and (len(alike) < len(listings) or (numbers and not set.intersection(*numbers))):
        readings = [Reading(Message("sheet.same_goods"), {"sheets": "same"})]
        if len(alike) < len(listings):
            readings.append(Reading(Message("sheet.more_goods"), {"sheets": "more"}))
        report.ask(Question(Message("sheet.ask_sheets", names=names), listings[1].lines[0].table.sheet.name, readings))
        return listings[0]
    first, *others = [_added(each, report) for each in alike.values()] if mapping.sheets == "more" else listings
    for other in others:
        ours, theirs = (
            [ListedItem(_item(line), line.text("article")) for line in each.lines] for each in (first, other)
        )
        if len(ours) != len(theirs):
            if report.questions:
                continue  # an answer may add the missing item
            raise FormatError("malformed", Message("sheet.different_sheets", names=names))
        report.note(f"the sheets {names} are combined")
        pairs = match_items(ours, theirs, mapping.same, same_order=bool(mapping.order))
        sheet = other.lines[0].table.sheet
        for name in {line.table.sheet.name for line in other.lines}:
            report.renumber_items(pairs, f"{name}!")
        first.figures, first.notes = other.figures | first.figures, first.notes + other.notes
        for question in questions_about(ours, theirs, pairs, sheet.name):
            report.ask(question)
        for their, index in pairs.items():
            _complete(first.lines[index], other.lines[their], index)
        first.sums, first.stated = other.sums | first.sums, other.stated | first.stated
        for name, total in other.totals.items():
            if first.totals.setdefault(name, total) != total:
                report.problem(Message("sheet.totals_differ", names=names), FIELDS[name])
    return first


def _added(listings: list[Listing], report: Report) -> Listing:
    """Return one list of the goods of several sheets, such as one for each container."""
    whole = Listing([], {}, {}, {})
    for each in listings:
        for notes in each.notes if not report.questions else ():
            notes.check_totals(each.totals, each.figures)
        moved = {at: at + len(whole.lines) for at in range(len(each.lines))}
        report.renumber_items(moved, f"{each.lines[0].table.sheet.name}!")
        whole.lines += each.lines
    if len(whole.lines) > MAX_ITEMS:
        raise FormatError("too_many", Message("sheet.too_many_items", limit=MAX_ITEMS, got=len(whole.lines)))
    whole.sums["items"] = str(len(whole.lines))
    quantities = [line.values.get("quantity") for line in whole.lines]
    if all(quantities) and len(units := {each.unit for each in quantities if each}) == 1:
        whole.sums["quantity"] = figure_text(sum((each.amount for each in quantities if each), Decimal(0)), units.pop())
    for name in (name for name in SUMMED if all(name in each.totals for each in listings)):
        parts = [each.totals[name] for each in listings]
        if name != "value":
            whole.totals[name] = sum(parts)
        elif len({part.currency for part in parts}) == 1:
            whole.totals[name] = Money(sum(part.amount for part in parts), parts[0].currency)
        else:
            continue
        whole.sums[name] = figure_text(whole.totals[name], "kg" if name.endswith("mass") else "")
    return whole


def _complete(line: Line, same: Line, index: int) -> None:
    line.second_quantities = line.second_quantities or same.second_quantities
    for name, value in same.values.items():
        if line.values.setdefault(name, value) == value:
            continue
        if name in ("description", "specification"):
            same.row.cells[name][0].value.skip(f"the text of {line.place(name)} is used")
        else:
            message = Message("sheet.sheets_differ", place=line.place(name))
            same.row.cells[name][0].value.fault(f"items[{index}].{FIELDS[name]}", message)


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


def _item(line: Line) -> Item:
    values = line.values
    fields: dict[str, Any] = {FIELDS[name]: [value] if name == "quantity" else value for name, value in values.items()}
    item = Item(**fields)
    item.quantities += line.second_quantities
    if len(item.hs) == max(CODE_LENGTHS):
        item.tariff_codes["CN"], item.tariff_extensions["CN"], item.hs = item.hs[:10], item.hs[10:], ""
    return item
