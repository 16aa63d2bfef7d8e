"""Prints a sheet of an import report as a grid, with the keys of its layout."""

import shlex
import textwrap
from collections.abc import Iterator
from typing import Any

from comity._nodes.cli.text import padded, shortened, terminal_width, width_of

_CELL_WIDTH, _LINE_WIDTH, _ROWS_AT_EACH_END = 28, 110, 3
_MIN_CELL_WIDTH = 13


def grid_lines(sheet: dict[str, Any], full: bool) -> Iterator[str]:
    """Unless the report is `full`, leave out the middle of a long run of items."""
    layout, columns, rows = sheet["layout"], sheet["columns"], sheet["rows"]
    pointed = {text.upper() for key, text in layout.items() if key.startswith("cells.")}
    table = [
        ["", *(each["letter"] + " (hidden)" * each["hidden"] for each in columns)],
        ["", *(each["meaning"].replace("none", "-") for each in columns)],
    ]
    for at, row in enumerate(rows):
        addresses = [f"{each['letter']}{row['number']}" for each in columns]
        mark = " ?" if set(addresses) & set(sheet["doubtful"]) else ""
        around = rows[max(at - _ROWS_AT_EACH_END, 0) : at + _ROWS_AT_EACH_END + 1]
        if full or mark or sum(each["role"] == "item" for each in around) <= 2 * _ROWS_AT_EACH_END:
            cells = zip(addresses, (shortened(each, _CELL_WIDTH) for each in row["cells"]), strict=True)
            role = row["role"].replace("text", "") + " (struck out)" * row["struck"] + mark
            table.append(
                [f"{row['number']:>3} {role}", *(f"[{text}]" if own in pointed else text for own, text in cells)]
            )
        elif table[-1][0] != "  …":
            table.append(["  …", *[""] * len(columns)])
    if len(sheet["workbook"]) > 1:
        yield f"  sheet {sheet['name']!r} of {', '.join(map(repr, sheet['workbook']))}; --sheet chooses another"
    yield from _fitted(table)
    keys = " ".join(f"{shlex.quote(key)}={text or '?'}" for key, text in layout.items() if text != "*")
    yield f"  layout (change a part with --answer {sheet['prefix']}KEY=VALUE):"
    yield from (
        f"    {line}" for line in textwrap.wrap(keys, min(_LINE_WIDTH, terminal_width() - 4), break_on_hyphens=False)
    )


def _fitted(table: list[list[str]]) -> Iterator[str]:
    """Narrow the widest columns until the grid fits the terminal. Those that still do not fit follow below it."""
    widths, room = [max(map(width_of, column)) for column in zip(*table, strict=True)], terminal_width()

    def is_too_wide() -> bool:
        return sum(widths) + 3 * len(widths) - 1 > room

    while is_too_wide() and (widest := max(widths[1:], default=0)) > _MIN_CELL_WIDTH:
        widths[widths.index(widest, 1)] -= 1
    while is_too_wide() and len(widths) > 2:
        widths.pop()
    yield from (f"  {' | '.join(map(padded, texts, widths, strict=False))}".rstrip(" |") for texts in table)
    if len(widths) < len(table[0]):
        yield from _fitted([[texts[0], *texts[len(widths) :]] for texts in table if any(texts[len(widths) :])])
