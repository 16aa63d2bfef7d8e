"""Goods lists, invoices and packing lists as workbooks or CSV. See docs/reference/spreadsheets.md.

A file becomes a grid of cells (`_workbook`, `_xls`, `_ods`, `_csv`). `_headings`, `_columns`, `_rows` and `_header`
propose a `_layout`, and `_confirmation` decides whether the user must confirm it. `_listing` reads by it, `_notes` and
`_plausibility` check the result, and `_sheets` builds the declaration. Formulas are never evaluated.
"""

from comity.api._messages import Message
from comity.api.formats.interface import Format
from comity.api.formats.tabular._draft import draft_mapping
from comity.api.formats.tabular._reader import detect, read

FORMAT = Format("tabular", Message("sheet.title"), detect, read, goods_only=True)

__all__ = ["FORMAT", "draft_mapping"]
