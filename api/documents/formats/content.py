"""Converts between the model and the content of the newest version of the contract `declaration`.

`from_content(ucr, to_content(declaration, report))` returns every value, with two exceptions that the report shows: the
ledger counts whole grams and whole minor units of a currency, and it has no place for a document without a number.
"""

from __future__ import annotations

from typing import Any

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.from_content import from_content
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.to_content import ContentBuilder

__all__ = ["from_content", "to_content"]


def to_content(declaration: Declaration, report: Report, tables: CodeTables | None = None) -> dict[str, Any]:
    """Return the open content. Whatever is missing, or would be refused by the contract, is a problem in the report."""
    builder = ContentBuilder(report, tables or CodeTables())
    content = builder.build(declaration)
    builder.check(content)
    return content
