"""Saved mappings: a supplier's answers, which are found again by the heading rows of its sheets."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from comity.api._messages import Message, message_of
from comity.api.formats.errors import FormatError
from comity.api.formats.tabular._grid import Sheet, column_letters
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING, Table
from comity.api.formats.tabular._mapping import POSITION, lookup_key, parse_mapping
from comity.ledger.parsing.text import UnparsableInput
from comity.ledger.parsing.toml_text import TomlText

MAX_MAPPING_BYTES = 1024 * 1024
# What is true of one file only. A row number that is remembered would drop an item of the next.
_FOR_ONE_FILE = ("skip_rows", "heading_row", "order")

Values = Mapping[str, Any]


def _row_text(sheet: Sheet, row: int) -> str:
    return " | ".join(f"{column_letters(at)}: {cell.text:.200}" for at, cell in sorted(sheet.rows[row].items()))


def to_save(values: Values, tables: Iterable[Table]) -> dict[str, Any]:
    """Return the part of a mapping that holds for the supplier's next file, with the headings to find it by."""
    kept = {key: value for key, value in values.items() if key not in _FOR_ONE_FILE}
    kept["rows"] = {label: role for label, role in values.get("rows", {}).items() if not label.startswith(POSITION)}
    kept["match"] = [_row_text(table.sheet, row) for table in tables for row in table.heading_rows]
    return {key: value for key, value in kept.items() if value}


def find_saved(saved: Sequence[Values], sheets: Iterable[Sheet]) -> Values:
    """Return the saved mapping whose heading rows are all in these sheets, or an empty one."""
    tops = ((sheet, row) for sheet in (sheets if saved else ()) for row in sorted(sheet.rows)[:MAX_ROWS_TO_HEADING])
    rows = {lookup_key(_row_text(sheet, row)) for sheet, row in tops}
    found = [each for each in saved if each.get("match") and rows.issuperset(map(lookup_key, each["match"]))]
    closest = [each for each in found if len(each["match"]) == max(len(other["match"]) for other in found)]
    if any(each != closest[0] for each in closest):
        raise FormatError("bad_table", Message("sheet.two_saved", count=len(closest)), found="mapping")
    return closest[0] if closest else {}


def answers_of(values: Values) -> dict[str, str]:
    """Return a mapping as the answers that would give it."""
    answers = {key: value for key, value in values.items() if isinstance(value, str)}
    tables = {key: value for key, value in values.items() if isinstance(value, dict)}
    return answers | {f"{key}.{name}": text for key, table in tables.items() for name, text in table.items()}


def layout_id(values: Values) -> str:
    """Return a name for the headings of a saved mapping, or an empty string if the table has none."""
    rows = "\n".join(map(lookup_key, values.get("match", ())))
    return rows and hashlib.sha256(rows.encode()).hexdigest()[:16]


def load_saved(folder: Path) -> list[Values]:
    """Read and check every mapping in a folder, which need not exist yet."""
    saved: list[Values] = []
    for path in sorted(folder.glob("*.toml")):
        try:
            with path.open("rb") as file:
                data = file.read(MAX_MAPPING_BYTES + 1)
            if len(data) > MAX_MAPPING_BYTES:
                raise FormatError("bad_table", Message("import.file_too_large", limit=MAX_MAPPING_BYTES))
            saved.append(TomlText(data).values)
            parse_mapping(saved[-1])
        except (OSError, UnparsableInput, FormatError) as error:
            raise FormatError("bad_table", message_of(str(error)), found=str(path)) from error
    return saved


def as_toml(values: Values) -> str:
    lines = [f"{key} = {quoted(value)}" for key, value in values.items() if not isinstance(value, dict)]
    for key, table in values.items():
        if isinstance(table, dict) and table:
            lines += ["", f"[{key}]", *(f"{quoted(name)} = {quoted(text)}" for name, text in table.items())]
    return "\n".join(lines) + "\n"


def quoted(value: object) -> str:
    """Write a text, a number or a list in TOML. That is JSON, except that DEL must be escaped too."""
    return re.sub("\x7f", r"\\u007f", json.dumps(value, ensure_ascii=False))
