"""Describes a sheet as a grid with its layout, for the console and the command to show."""

from itertools import groupby
from typing import Any

from comity._api.documents.formats.questions import text_json
from comity._api.documents.formats.tabular.grid import Sheet, column_letters
from comity._api.documents.formats.tabular.header import CELLS, FIELD_NAMES
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.layout import ROLE_NAMES
from comity._api.documents.formats.tabular.mapping import NOT_READ
from comity._api.documents.formats.tabular.vocabulary import MEANINGS
from comity._api.messages import Message

_SHOWN_COLUMNS, _FIRST_ROWS, _LAST_ROWS, _SHOWN_CHARS = 60, 1200, 50, 100


def _shown(text: str) -> str:
    return text if len(text) <= _SHOWN_CHARS else f"{text[: _SHOWN_CHARS - 1]}…"


def sheet_view(table: Table, sheets: list[Sheet], prefix: str) -> dict[str, Any]:
    """Return the rows and columns that are not empty. `layout` has the keys that change it, each after `prefix`."""
    layout, mapping, rows = table.layout, table.mapping, sorted(table.sheet.rows.items())
    meanings = {column: name for name, columns in table.columns.items() for column in columns}
    columns = sorted({*sorted({at for _, cells in rows for at in cells})[:_SHOWN_COLUMNS], *meanings})
    roles = {row: role.value for row, role in layout.rows.items()} | dict.fromkeys(layout.heading_rows, "heading")
    names = {role.value: text_json(name) for role, name in ROLE_NAMES.items()}
    names["heading"] = text_json(Message("sheet.row_heading"))
    runs = ([row for _, row in run] for _, run in groupby(enumerate(layout.items), lambda each: each[1] - each[0]))
    return {
        "name": layout.sheet,
        "workbook": [each.name for each in sheets if each.rows],
        "doubtful": [each.question.path.rpartition("!")[2] for each in table.doubts if each.is_open][:_LAST_ROWS],
        "prefix": prefix,
        "confirmed": bool(mapping.confirm or mapping.confirmed or "invoice_number" in mapping.cells),
        "layout": {
            "heading_row": str(min(layout.heading_rows, default=0)),
            "items": ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs),
            **{f"columns.{name}": column_letters(at) for at, name in sorted(meanings.items())},
            **{f"cells.{name}": layout.cells.get(name, NOT_READ) for name in CELLS},
            **{f"multiply.{name}": factor for name, factor in mapping.multiply.items()},
            **dict(list(layout.units.items())[:_SHOWN_COLUMNS]),
        },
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
                "role": roles.get(row, "text"),
                "role_name": names[roles.get(row, "text")],
                "cells": [_shown(cells[at].text) if at in cells else "" for at in columns],
                "struck": any((row, at) in table.sheet.struck for at in cells),
            }
            for row, cells in rows[:_FIRST_ROWS] + rows[_FIRST_ROWS:][-_LAST_ROWS:]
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
        "items": len(layout.items),
        "roles": names,
        "meanings": {name: text_json(text) for name, text in MEANINGS.items()},
    }
