"""Goods lists, invoices and packing lists as `.xlsx` workbooks or CSV. See docs/spreadsheets.md.

A file becomes a grid of cells (`_workbook`, `_csv`). `_headings` finds the columns, `_rows` tells items from totals,
`_listing` reads their values, and `_reader` builds the declaration. Formulas are never evaluated.
"""

from comity.api._messages import Message
from comity.api.formats.interface import Format
from comity.api.formats.tabular._reader import detect, draft_mapping, read

FORMAT = Format("tabular", Message("sheet.title"), detect, read, goods_only=True)

__all__ = ["FORMAT", "draft_mapping"]
