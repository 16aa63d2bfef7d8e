"""Describes a table as it was read, so that a declarant can see and correct what each column and row was taken for."""

from __future__ import annotations

from typing import Any

from comity.api.formats._questions import text_json
from comity.api.formats.tabular._grid import column_letters
from comity.api.formats.tabular._header import FIELD_NAMES
from comity.api.formats.tabular._headings import Table
from comity.api.formats.tabular._mapping import NOT_READ
from comity.api.formats.tabular._rows import ROLE_NAMES, Role
from comity.api.formats.tabular._vocabulary import MEANINGS

_SHOWN_COLUMNS, _SHOWN_ITEMS, _SHOWN_OTHER_ROWS, _SHOWN_CHARS = 60, 8, 20, 60


def sheet_view(table: Table) -> dict[str, Any]:
    """Return the header, the columns, the first items, and the rows with figures that are no items."""
    meanings = {column: name for name, columns in table.columns.items() for column in columns}
    columns = sorted(table.headings.keys() | table.cells.keys())[:_SHOWN_COLUMNS]
    items = [row for row, role in table.roles.items() if role == Role.ITEM]
    others = [row for row, role in table.roles.items() if role not in (Role.ITEM, Role.TEXT)]

    def texts(row: int) -> list[str]:
        cells = table.sheet.rows[row]
        return [cells[column].text[:_SHOWN_CHARS] if column in cells else "" for column in columns]

    return {
        "name": table.sheet.name,
        "columns": [
            {
                "letter": column_letters(column),
                "heading": table.heading(column)[:_SHOWN_CHARS],
                "meaning": meanings.get(column, NOT_READ),
                "key": table.answer_key(column),
                "hidden": column in table.sheet.hidden_columns,
            }
            for column in columns
        ],
        "rows": [
            {
                "number": row,
                "role": table.roles[row],
                "role_name": text_json(ROLE_NAMES[Role(table.roles[row])]),
                "cells": texts(row),
            }
            for row in sorted(items[:_SHOWN_ITEMS] + others[-_SHOWN_OTHER_ROWS:])
        ],
        "header": [
            {
                "field": each.field,
                "name": text_json(FIELD_NAMES[each.field]),
                "text": each.text,
                "path": each.cell.value.path,
            }
            for each in table.header[:_SHOWN_COLUMNS]
        ],
        "items": len(items),
        "meanings": {name: text_json(text) for name, text in MEANINGS.items()},
    }
