"""Finds, among several files, the packing lists that complete an invoice."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.names import number_key
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.header import NUMBER, propose_cells, read_header, texts_of
from comity._api.documents.formats.tabular.mapping import SUMMED
from comity._api.documents.formats.tabular.reader import detect, find_tables, open_sheets
from comity._api.documents.formats.tabular.supplier import with_supplier


@dataclass(frozen=True, slots=True)
class _Outline:
    columns: frozenset[str]
    invoices: frozenset[str]
    supplier: str


def packing_lists(files: Iterable[InputFile], options: ReadOptions, *, in_order: bool = False) -> dict[int, list[int]]:
    """Return the positions of packing lists, by that of their invoice. `in_order` applies keys such as `file2.items`.

    An invoice has amounts, and a packing list has none. They belong together if they name the same invoice, or if they
    are the only sheets and the invoice has no gross mass, without which it cannot be lodged.
    """
    sheets, unread = {}, {}
    for at, file in enumerate(files):
        if detect(file) and (outline := _outline(file, options, at + 1 if in_order else 0)):
            sheets[at] = outline
        elif detect(file):
            unread[at] = file
    # A packing list may be readable only with the answers that are saved for its invoice's seller.
    for supplier in dict.fromkeys(each.supplier for each in sheets.values() if each.supplier):
        for at in sorted(unread.keys() - sheets.keys()):
            if outline := _outline(unread[at], with_supplier(options, supplier)):
                sheets[at] = outline
    invoices = {at: each for at, each in sheets.items() if "value" in each.columns}
    found: dict[int, list[int]] = {}
    for at in sorted(sheets.keys() - invoices.keys()):
        own = [n for n, each in invoices.items() if each.invoices & sheets[at].invoices]
        if len(sheets) == 2:
            own = own or [n for n, each in invoices.items() if "gross_mass" not in each.columns]
        if len(own) == 1:
            found.setdefault(own[0], []).append(at)
    # Several lists of one invoice are those of its trucks, which are declared one by one.
    return {at: lists for at, lists in found.items() if len(lists) == 1}


def _outline(file: InputFile, options: ReadOptions, number: int = 0) -> _Outline | None:
    try:
        options = replace(options, has_other_files=True, file_number=number)  # 0 while the order is not known
        sheets, given, saved = open_sheets(file, options, Report())
        tables = find_tables(sheets, given, saved, options)
    except FormatError:  # its import reports it
        return None
    columns = frozenset(name for table in tables for name in table.columns)
    for table in tables:
        propose_cells(table)
    numbers = frozenset(number_key(each) for table in tables for each in texts_of(read_header(table), NUMBER))
    return _Outline(columns, numbers, saved.get("supplier", "")) if columns & {*SUMMED} else None
