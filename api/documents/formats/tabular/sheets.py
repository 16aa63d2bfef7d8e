"""Makes one declaration of the tables of a file. Sheets are joined by the same rules as files, in `combining`."""

from typing import Any

from comity._api.documents.formats.combining import append_list, combine
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import MAX_ITEMS, Declaration, Item
from comity._api.documents.formats.questions import Interpretation, Question
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.header import apply_header
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.listing import FIELDS, Line, Listing
from comity._api.documents.formats.tabular.mapping import SUMMED, ColumnMapping
from comity._api.documents.formats.tabular.tariff_codes import set_code
from comity._api.documents.formats.tabular.units import Names
from comity._api.messages import Message


def join_sheets(
    tables: list[Table], listings: list[Listing], mapping: ColumnMapping, names: Names, report: Report
) -> tuple[Listing, Declaration]:
    """Return the declaration, and its sums. Every sheet but the first has a report of its own, which is taken over."""
    whole = Listing([], {}, {})
    alike: dict[frozenset[str], list[Listing]] = {}
    for each in listings:
        alike.setdefault(frozenset(each.lines[0].table.columns.keys() & SUMMED), []).append(each)
    groups = list(alike.values()) if mapping.sheets == "more" else [[each] for each in listings]
    if len(alike) < len(listings) and not mapping.sheets:
        report.ask(alike_sheets([each.lines[0].table for each in listings]))
        groups = groups[:1]
    is_settled = not any(table.sheet.report.questions or table.sheet.report.doubts for table in tables)
    known = {name: total for each in reversed(listings) for name, total in each.totals.items()}
    parts = []
    for group in groups:
        for each in group:
            whole.stated, whole.figures = each.stated | whole.stated, each.figures | whole.figures
            if is_settled:
                _check_notes(each, {} if mapping.sheets == "more" else known, whole.figures)
        parts.append(_part(group[0], names, report))
        for each in group[1:]:
            append_list(*parts[-1][:2], *_part(each, names, report)[:2])
    declaration, first_report, _ = parts[0] if parts else (Declaration(), report, "")
    for listed, list_report, name in parts[1:]:
        combine(declaration, first_report, listed, list_report, name, prefix="")
    if first_report is not report:
        report.articles = first_report.articles
    for table in tables:
        own = table.sheet.report
        if own is not report and all(
            each.report is own for each in own.values[:1]
        ):  # it was not joined, and so not taken over
            report.absorb(own, "")
    if len(declaration.items) > MAX_ITEMS:
        raise FormatError("too_many", Message("sheet.too_many_items", limit=MAX_ITEMS, got=len(declaration.items)))
    whole.lines = groups[0][0].lines if groups else []
    return whole, declaration


def alike_sheets(tables: list[Table]) -> Question:
    names = [table.sheet.name for table in tables]
    readings = [Interpretation(Message("sheet.only_rows_of", name=name), {"sheet": name}) for name in names]
    readings += [Interpretation(Message("sheet.same_goods"), {"sheets": "same"})]
    readings += [Interpretation(Message("sheet.more_goods"), {"sheets": "more"})]
    return Question(Message("sheet.ask_sheets", names=", ".join(map(repr, names))), "", readings)


def _check_notes(listing: Listing, known: dict[str, Any], figures: dict[str, Any]) -> None:
    """An invoice's footer may state a total that only the packing list has the figures for, or add pallets to it."""
    totals = known | listing.totals
    before = dict(totals)
    for notes in listing.notes:
        notes.check_totals(totals, figures | listing.figures)
    listing.totals |= {name: total for name, total in totals.items() if total != before[name]}


def _part(listing: Listing, names: Names, file_report: Report) -> tuple[Declaration, Report, str]:
    table = listing.lines[0].table
    report = table.sheet.report
    report.is_goods_list, report.mapping, report.stated_totals = True, file_report.mapping, listing.stated
    report.articles = [_article(line) for line in listing.lines]
    totals = {FIELDS[name]: total for name, total in listing.totals.items()}
    declaration = Declaration(items=[_item(line) for line in listing.lines], **totals)
    table.header = apply_header(table.header, declaration, names)
    return declaration, report, table.sheet.name


def _article(line: Line) -> str:
    """`Item No.` heads the numbers of the rows as well as articles. Only the values tell which."""
    heading = " ".join(map(line.table.heading, line.table.columns.get("line_number", ())))
    number = line.text("line_number")
    is_article = "item" in heading.casefold() and number[:1].isalpha()
    return line.article or (number if is_article else "")


def _item(line: Line) -> Item:
    values = line.values
    fields: dict[str, Any] = {FIELDS[name]: [value] if name == "quantity" else value for name, value in values.items()}
    item = Item(**fields)
    item.quantities += line.second_quantities
    item.description = "" if line.table.is_nameless else item.description
    set_code(item, item.hs)
    return item
