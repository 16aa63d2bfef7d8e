"""The masses of a document's goods lines, and how much of each is used: `documents/lines/<id>`.

Only version 2 of `document` writes the row, and only for a document with a line that states a mass.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from comity._contracts.kernel.working_set import WorkingSet


class Line(NamedTuple):
    limit_g: int  # 0 if the line states no mass
    used_g: int = 0


def lines_key(document: str) -> str:
    return f"documents/lines/{document}"


def load_lines(working: WorkingSet, document: str) -> dict[str, Line]:
    """Return a document's lines by the beginning of their tariff code."""
    row = working.row(lines_key(document)) or ()
    return {str(row[at]): Line(int(row[at + 1]), int(row[at + 2])) for at in range(0, len(row), 3)}


def line_for(codes: Iterable[str], code: str) -> str | None:
    """Return the most specific of these lines that covers a tariff code."""
    matching = (each for each in codes if code.startswith(each) or each.startswith(code))
    return max(matching, key=lambda each: (len(each), each), default=None)


def add_usage(working: WorkingSet, document: str, amounts: Iterable[tuple[str, int]]) -> None:
    """Add masses, which may be negative, to the lines that cover their codes."""
    lines = load_lines(working, document)
    for code, mass_g in amounts:
        if (name := line_for(lines, code)) is not None:
            lines[name] = Line(lines[name].limit_g, max(0, lines[name].used_g + mass_g))
    _put(working, document, lines)


def open_lines(working: WorkingSet, document: str, goods: Sequence[Mapping[str, Any]], replaces: str) -> None:
    """Store the lines of a new document, with what was used of the one that it replaces."""
    masses: dict[str, list[int]] = {}
    for each in goods:
        if "hs" in each:
            masses.setdefault(each["hs"], []).append(each.get("mass_g", 0))
    lines = {code: Line(sum(stated) if all(stated) else 0) for code, stated in masses.items()}
    if any(each.limit_g for each in lines.values()):
        _put(working, document, lines)
        earlier = load_lines(working, replaces) if replaces else {}
        add_usage(working, document, [(code, each.used_g) for code, each in earlier.items()])


def _put(working: WorkingSet, document: str, lines: Mapping[str, Line]) -> None:
    if lines:
        working.put(lines_key(document), tuple(value for code, line in lines.items() for value in (code, *line)))
