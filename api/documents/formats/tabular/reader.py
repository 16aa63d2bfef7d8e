"""Proposes a layout for the tables of a file, reads them by it, and asks for a confirmation if it is in doubt.

## The layout

A *layout* says where things are in a spreadsheet: the item rows, the columns, the units, and the cells of the invoice
number and the parties. Comity proposes one, from headings in English, Russian or Chinese. Change any part by a click in
the console, or by [its key](#the-mapping) with `--answer`.

If anything in the layout is in doubt, such as a column, an amount or the cell of a party, you must confirm it with
`--answer confirm=yes`. That accepts whatever is shown, so do not put it in a script. Comity also doubts a name that
seems to include a street, and a name or a description that looks like a label, such as `GOODS:`.

Some rows need your confirmation in every file: a quantity of zero, a fraction of a piece, and a row whose figures are
all merged with the row above.

Some forms have numbered boxes, each with its value below its label. The cell to the right of a label is then the next
box's label. Comity skips that cell if it is a known label, such as `7 Invoice date`, or ends with a colon. Otherwise it
asks you, because a numbered text could be a firm's name, such as `1. Maj AD`.

**Size matrices, tables side by side and PDF are not read.**

## What is read

- Besides the items, Comity reads the invoice number, date, seller, buyer, vehicle and origin if they have a label, and
  any container number or Incoterm. The declaration cites the invoice as a document. `To:` is the buyer if a company
  follows. An ambiguous date such as `04/03/2026` is left out.
- Numbers, units and countries are understood in spellings such as `1 234,5`, `24,5 т`, `$12`, `шт./pcs`, `Китай/China`
  and `156`. `$` is USD and `¥` is CNY, unless the sheet names another currency with that sign.
- Ditto marks, merged codes and names, and a name that continues in the next row.
- A line's figures beside those of one carton, if they are the carton's times the number of cartons.
- The currency or unit of mass in the text around the table, if the column names none.

These give a warning:

- Freight, tax and discounts, which are not part of the declared value.
- A mass that belongs to no single item: a row of pallets, a total with pallets, a cell that is merged across rows, or a
  gross mass above an empty cell. It counts in the declaration's total, but in no item.
- A hidden row, which is read.
- A party's name that spans a line break, or is cut at a comma without a known legal form. Correct it with `--set`.
- A tariff code in `[codes]` that differs from the sheet's, which is kept.
- A unit price without an amount, or items in several currencies. There is then no total value.

These stop the import even if the layout is confirmed, and the report offers the answers that fit:

- A missing unit or currency, `1,234` with no known decimal mark, or a heading in thousands without `multiply`.
- A total that differs from the items, or an item without a value among priced ones, unless it says `FOC`.
- An implausible mass, which suggests a wrong unit: over 75 t in a vehicle or in a line that is not sold by mass, a
  carton over 2 t, or a package under 20 g.
- Several invoices or consignees in a column, or a tare of 1 t or more.
- Two figures in one cell, or a tariff code such as `1.00199E+09`.
- `#REF!` or a formula without a saved result, if an item needs it. Formulas are never evaluated.

A column `Gross weight (kg)` may mean the whole line, or one package. Comity asks which, unless its heading or a total
row decides. A net mass needs no question if it is over half of the line's gross mass, in the same unit. If a sheet
has only a quantity, and no count of packages, that column is taken for the whole line.

Comity does not read a note in an unknown language, or a colour that marks goods as not shipped.

A file has at most 16 MiB and 999 items. Oversized or highly compressed workbooks are refused, and so are XML entities.
Save these as plain `.xlsx` first: `.xlsb`, workbooks with a password, and web pages or XML that are named `.xls`.
"""

from collections.abc import Iterable
from dataclasses import replace

from comity._api.documents.formats.errors import FormatError, require
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.matching import only_unit
from comity._api.documents.formats.model import MAX_ITEMS, Declaration
from comity._api.documents.formats.questions import with_answers
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular import csv
from comity._api.documents.formats.tabular.columns import ColumnProposer, propose_by_content
from comity._api.documents.formats.tabular.confirmation import ask_to_confirm, compare_with_saved, open_doubts
from comity._api.documents.formats.tabular.grid import Sheet
from comity._api.documents.formats.tabular.header import (
    CONSIGNOR,
    propose_cells,
    read_header,
    texts_of,
    unread_references,
)
from comity._api.documents.formats.tabular.headings import Table, find_table, table_by_shape
from comity._api.documents.formats.tabular.labels import doubt_labels
from comity._api.documents.formats.tabular.letterhead import shows, texts_above
from comity._api.documents.formats.tabular.listing import Listing, TableReader
from comity._api.documents.formats.tabular.mapping import (
    SUMMED,
    ColumnMapping,
    answers_of,
    lookup_key,
    name_key,
    parse_mapping,
    scoped,
)
from comity._api.documents.formats.tabular.plausibility import check_masses
from comity._api.documents.formats.tabular.rows import propose_rows
from comity._api.documents.formats.tabular.saved import Values, basis_of, find_saved, to_save, with_saved
from comity._api.documents.formats.tabular.sheets import alike_sheets, join_sheets
from comity._api.documents.formats.tabular.tariff_codes import supply_codes
from comity._api.documents.formats.tabular.units import Names
from comity._api.documents.formats.tabular.view import sheet_view
from comity._api.documents.formats.tabular.vocabulary import column_of, multiplier_in, names_goods
from comity._api.messages import Message

_ZIP = b"PK\x03\x04"
_OPEN_DOCUMENT = b"opendocument.spreadsheet"
_COMPOUND_FILE = b"\xd0\xcf\x11\xe0"
# The names of the stream that has the sheets. Word files and encrypted `.xlsx` files are compound files too.
_XLS_STREAMS = tuple(f"{name}\0".encode("utf-16-le") for name in ("Workbook", "Book"))


def detect(file: InputFile) -> bool:
    if file.data.startswith(_ZIP):
        return b"xl/work" in file.data or _OPEN_DOCUMENT in file.data[:100]
    if file.data.startswith(_COMPOUND_FILE):
        return any(name in file.data for name in _XLS_STREAMS)
    return csv.looks_like_csv(file.data)


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    sheets, given, saved = open_sheets(file, options, report)
    tables = find_tables(sheets, given, saved, options)
    _check_columns(tables, options, report)
    report.is_goods_list, report.mapping = True, with_saved(given, saved)
    for value in report.values:
        value.skip("outside the goods table")
    for sheet in sheets:
        if sheet.rows and all(table.sheet is not sheet for table in tables):
            report.warn(Message("sheet.hidden_unread" if sheet.hidden else "sheet.unread", name=repr(sheet.name)))
    mapping, listings, unit = tables[0].mapping, [], ""
    prefix = f"file{options.file_number}." if options.has_other_files else ""
    scopes = [f"sheet{sheets.index(table.sheet) + 1}" for table in tables]
    prefixes = [f"{prefix}{scope}." if len(sheets) > 1 else prefix for scope in scopes]
    for table, own in zip(tables, prefixes, strict=True):
        if table is not tables[0]:
            table.sheet.move_to(Report())
            table.mapping = replace(table.mapping, unit=table.mapping.unit or unit)  # it need not be repeated
        if (listing := _read_table(table, options, own)).lines:
            listings.append(listing)
            unit = unit or only_unit(line.values["quantity"] for line in listing.lines if "quantity" in line.values)
    if not listings and not report.questions:
        tables[0].ask(Message("sheet.no_items"), 0, [])
    whole, declaration = join_sheets(tables, listings, mapping, Names(mapping, options.tables), report)
    report.sheets += (sheet_view(table, sheets, own) for table, own in zip(tables, prefixes, strict=True))
    used = {key for table in tables for key in table.keys}
    places = (key for key in answers_of(given) if key.startswith(("rows.", "headings.")))
    report.answers_used |= {key: lookup_key(key) in used for key in places}
    basis = basis_of(tables, whole) | {"sheet": _names(sheets)}
    kept = compare_with_saved(dict(zip(scopes, tables, strict=True)), given, saved, basis, " ".join(whole.stated))
    kept["supplier"] = declaration.consignor.name or kept.get("supplier", "")
    report.mappings_to_save.append(to_save(kept, sheets, tables, basis))
    buyer = saved.get("buyer") or saved.get("fields", {}).get("consignee.name", "")
    report.shows_saved_buyer = bool(buyer) and shows(sheets, saved, "buyer", buyer)
    report.texts_above = texts_above(sheets, report.mappings_to_save[-1].get("match", ()))
    if not options.has_other_files:  # otherwise the items are known only when the files are joined
        ask_to_confirm(report)
        supply_codes(declaration.items, given.get("codes", {}), report, whole.lines if len(tables) == 1 else ())
    return declaration


def _read_table(table: Table, options: ReadOptions, prefix: str) -> Listing:
    """Complete the layout, and read by it. `prefix` confines an answer to this table."""
    report, listing = table.sheet.report, Listing([], {}, {})
    _account_for_columns(table)
    propose_cells(table, options.given_fields)
    rows = propose_rows(table)
    reader = TableReader(table, Names(table.mapping, options.tables), options.given_fields)
    if "description" not in table.columns:
        table.ask(Message("sheet.no_description"), 0, [])
    elif (count := len(table.layout.items)) > MAX_ITEMS:
        table.ask(Message("sheet.too_many_items", limit=MAX_ITEMS, got=count), 0, [])
    else:
        listing = reader.read(rows)
    doubt_labels(table, listing.lines, options.given_fields)
    report._references = unread_references(table)
    report.doubts += open_doubts(table, "".join(texts_of(table.header, CONSIGNOR)))
    if not report.doubts:
        check_masses(table, listing.lines, table.mapping, len(texts_of(table.header, "vehicles")))
    for reading in (reading for each in (*report.questions, *report.doubts) for reading in each.readings):
        if any(key.startswith(("rows.", "cells.", "multiply.")) for key in reading.answers):
            reading.answers = {prefix + key: text for key, text in reading.answers.items()}
        elif "sheet" in reading.answers:
            reading.answers = {f"{prefix.partition('sheet')[0]}sheet": reading.answers["sheet"]}
    return listing


def open_sheets(file: InputFile, options: ReadOptions, report: Report) -> tuple[list[Sheet], Values, Values]:
    """Return the sheets of a file, the mapping that is given for it, and the one that is saved for its supplier."""
    given = {**options.columns, **({"sheet": options.sheet} if options.sheet else {})}
    given = scoped(given, "file", options.file_number, is_first=options.file_number == 1)
    parse_mapping(given)
    # The console keeps its answers itself, and sends them under `saved`.
    sent = with_answers({}, given.pop("saved", {}))
    parse_mapping(sent)
    mapping = parse_mapping(with_saved(given, sent))
    sheets = read_sheets(file, mapping, report)
    seller = _seller(sheets, given, options.saved) if options.saved else ""
    saved = sent or find_saved(options.saved, sheets, seller or mapping.supplier)
    return sheets or [Sheet("", report)], given, saved


def _seller(sheets: list[Sheet], given: Values, saved: Iterable[Values]) -> str:
    """Return the supplier who stands where its saved layout says, or else the proposed one."""
    text = name_key(" ".join(cell.text for sheet in sheets for row in sheet.rows.values() for cell in row.values()))
    for own in (*(each for each in saved if each.get("supplier") and name_key(each["supplier"]) in text), {}):
        for sheet in (each for each in sheets if each.rows and not each.hidden):
            mapping = _mapping_of(sheets.index(sheet), given, own, is_first=True)
            propose_cells(table := find_table(sheet, mapping) or table_by_shape(sheet, mapping))
            for name in texts_of(read_header(table), CONSIGNOR):
                if not own or name_key(name) == name_key(own.get("supplier", "")):
                    return name
    return ""


def _mapping_of(at: int, given: Values, saved: Values, *, is_first: bool) -> ColumnMapping:
    given, saved = (scoped(each, "sheet", at + 1, is_first=is_first) for each in (given, saved))
    for each in (given, saved):
        parse_mapping(each)
    return parse_mapping(with_saved(given, saved))


def read_sheets(
    file: InputFile, mapping: ColumnMapping, report: Report, count: csv.HeadingCounter | None = None
) -> list[Sheet]:
    if not file.data.startswith((_ZIP, _COMPOUND_FILE)):
        return [csv.read_sheet(file.data, mapping, report, count)]
    require("openpyxl")
    from comity._api.documents.formats.tabular import ods, workbook

    if _OPEN_DOCUMENT in file.data[:100]:
        return ods.read_sheets(file.data, report)
    if file.data.startswith(_ZIP):
        return workbook.read_sheets(file.data, report, mapping.sheet)
    require("xlrd")
    from comity._api.documents.formats.tabular import xls

    return xls.read_sheets(file.data, report, mapping.sheet)


def _chosen(sheets: list[Sheet], names: str) -> list[Sheet]:
    """A sheet's name cannot have a slash."""
    by_name = {lookup_key(sheet.name): sheet for sheet in sheets}
    wanted = dict.fromkeys(map(lookup_key, names.split("/"))) if names and sheets[0].name else {}
    if wanted.keys() - by_name.keys():
        raise FormatError("malformed", Message("sheet.no_such_sheet", name=f"{names!r:.60}", got=_names(sheets)))
    return [by_name[name] for name in wanted]


def _names(sheets: Iterable[Sheet]) -> str:
    return ", ".join(repr(sheet.name) for sheet in sheets)


def find_tables(sheets: list[Sheet], given: Values, saved: Values, options: ReadOptions) -> list[Table]:
    """Propose the sheets to read, their headings and their columns. There is always a table."""
    has_same_sheets = saved.get("basis", {}).get("sheet") in (None, _names(sheets))
    chosen = _chosen(sheets, given.get("sheet") or (saved.get("sheet", "") if has_same_sheets else ""))
    found: list[Table] = []
    for sheet in chosen or [each for each in sheets if not each.hidden]:
        mapping = _mapping_of(sheets.index(sheet), given, saved, is_first=not found)
        found += filter(None, [find_table(sheet, mapping) or (table_by_shape(sheet, mapping) if chosen else None)])
    if not found:
        at = max(range(len(sheets)), key=lambda at: (not sheets[at].hidden, len(sheets[at].rows) > 1))
        found = [table_by_shape(sheets[at], _mapping_of(at, given, saved, is_first=True))]
    has_other_files = options.has_other_files
    for table in found:
        table.takes_bare_places = len(found) == 1 or f"sheet{sheets.index(table.sheet) + 1}" in {*given, *saved}
        table.completes_another = has_other_files or len(found) > 1
        ColumnProposer(table, Names(table.mapping, options.tables)).run(has_other_files)
    if has_other_files or any("description" in table.columns and "gross_mass" not in table.columns for table in found):
        for table in (each for each in found if "description" not in each.columns and "gross_mass" in each.columns):
            _name_rows_by_number(table)
    found = [table for table in found if chosen or "description" in table.columns] or found[:1]
    filled = [table for table in found if found[1:] and any(any(table.numbers(at).values()) for at in table.cells)]
    kinds = {frozenset(each.columns.keys() & SUMMED) for each in filled}
    if len(kinds) < len(filled) and not chosen and "sheets" not in given:
        (first,) = find_tables(sheets, {**given, "sheet": filled[0].sheet.name}, saved, options)
        question = alike_sheets(filled)
        first.doubt(question.message, "", question.readings)
        first.to_keep["sheet"] = first.sheet.name
        return [first]
    for table in found:
        if "description" not in table.columns:
            propose_by_content(table)
    return found


def _name_rows_by_number(table: Table) -> None:
    """A packing list need not repeat the invoice's names. Its articles or the numbers of its packages mark the rows."""
    figures = {table.columns[name][0] for name in SUMMED if name in table.columns}
    others = table.columns.get("article") or sorted(table.headings.keys() - figures)[:1]
    is_known = any(column_of((table.heading(at),)) for at in table.headings)
    has_names = not is_known and all(names_goods(cell.text) for at in others for cell in table.column(at).values())
    if others and "value" not in table.columns and not has_names:
        table.columns["description"], table.is_nameless = others, True
        table.columns.setdefault("line_number", others)


def _check_columns(tables: list[Table], options: ReadOptions, report: Report) -> None:
    for name, stated in (each for each in tables[0].mapping.columns.items() if each[1]):
        is_found = any(name in table.columns for table in tables) or (len(stated) <= 2 and stated.isascii())
        if options.has_other_files:
            report.answers_used[f"columns.{name}"] = is_found
        elif not is_found:
            headings = ", ".join(map(tables[0].label, sorted(tables[0].headings)))
            message = Message("sheet.no_such_column", heading=f"{stated!r:.60}", got=f"{headings:.400}")
            raise FormatError("bad_table", message, found="mapping", where=f"columns.{name}")


def _account_for_columns(table: Table) -> None:
    """Give each cell that is not read its reason."""
    read_as = {column: name for name, columns in table.columns.items() for column in columns}
    figures = {column: name for column, name in sorted(read_as.items()) if name in SUMMED}
    fact = " ".join(("columns", *(f"{table.label(column)} {name}" for column, name in figures.items())))
    table.doubt(Message("sheet.other_columns"), table.place(), fact=fact, only_if_new=True)
    for column, name in figures.items():
        if (word := multiplier_in(table.heading(column))) and not table.mapping.multiply.get(name, "").isdigit():
            table.ask(Message("sheet.scaled_figures", column=table.label(column), word=repr(word)), column, [])
    for row in table.layout.heading_rows:
        table.sheet.skip_row(row, "heading")
    for column, cells in table.cells.items():
        for cell in cells.values():
            cell.value.skip("the shared declaration has no such field" if column in read_as else "column not read")
