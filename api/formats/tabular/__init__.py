"""Goods lists, invoices and packing lists as workbooks or CSV. See docs/reference/spreadsheets.md.

A file becomes a grid of cells (`_workbook`, `_xls`, `_ods`, `_csv`). `_headings` finds the table, and `_vocabulary`
proposes what its words mean. `_columns` and `_rows` decide by the sheet's arithmetic, or ask. `_listing` reads the
values, `_header` and `_notes` the text around the table, and `_plausibility` checks the result. `_sheets` builds the
declaration.
Formulas are never evaluated.
"""

from comity.api._messages import Message
from comity.api.formats.interface import Format
from comity.api.formats.tabular._draft import draft_mapping
from comity.api.formats.tabular._reader import detect, read

FORMAT = Format("tabular", Message("sheet.title"), detect, read, goods_only=True)

__all__ = ["FORMAT", "draft_mapping"]
