"""Formats masses, times and tables for people."""

import datetime
import shutil
import sys
import textwrap
import unicodedata
from collections.abc import Iterator, Sequence

from comity._api.messages.formatting import mass
from comity._ledger.safe_text import printable_line

_MIN_WIDTH = 20
# The columns that a narrow terminal may cut. A time keeps its minutes.
_SHORT_WIDTHS = {"SINCE": 17, "RECORDED": 17, "DECLARATIONS": 24}


def kilograms(mass_g: int) -> str:
    text = mass(abs(mass_g)).replace("\N{NO-BREAK SPACE}", " ")  # so that a search of the output finds it
    return f"-{text}" if mass_g < 0 else text


def local_time(at_ms: int) -> str:
    """Return a time in the user's zone, in a form that options accept."""
    try:
        return datetime.datetime.fromtimestamp(at_ms // 1000, datetime.UTC).astimezone().isoformat(" ")
    except ValueError, OverflowError:  # a signer may state any number
        return f"{at_ms} ms after 1970"


def width_of(text: str) -> int:
    """Return the columns of a terminal that a text takes. A Chinese character takes two."""
    return sum(2 if unicodedata.east_asian_width(char) in "WF" else 1 for char in text)


def terminal_width() -> int:
    """Return the room for a line. Piped output has no limit, so that a script loses nothing."""
    return max(shutil.get_terminal_size().columns, _MIN_WIDTH) if sys.stdout.isatty() else sys.maxsize


def shortened(text: str, width: int) -> str:
    """Cut a text to a width, and mark the cut."""
    if width_of(text) <= width:
        return text
    return next(text[:end] for end in range(width, -1, -1) if width_of(text[:end]) < width) + "…"


def padded(text: str, width: int) -> str:
    return (text := shortened(text, width)) + " " * (width - width_of(text))


def table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield the rows below a header, or nothing without rows.

    If the terminal is too narrow, the last columns continue below each row, so that no number or cause is cut.
    """
    if not rows:
        return
    rows, room = [[*map(printable_line, row)] for row in rows], terminal_width()
    widths = [max(map(width_of, column)) for column in zip(header, *rows, strict=True)]

    def is_too_wide() -> bool:
        return sum(widths) + 2 * (len(widths) - 1) > room

    if is_too_wide():
        widths = [min(width, _SHORT_WIDTHS.get(name, room)) for name, width in zip(header, widths, strict=True)]
    while is_too_wide():
        widths.pop()
    yield "  ".join(map(padded, header, widths, strict=False)).rstrip()
    for row in rows:
        yield "  ".join(map(padded, row, widths, strict=False)).rstrip()
        for name, cell in [*zip(header, row, strict=True)][len(widths) :]:
            if cell not in ("", "-"):
                yield from _indented(f"{name.lower()}: {cell}" if name else cell, room)


def _indented(text: str, room: int) -> list[str]:
    chars = room if width_of(text) == len(text) else room // 2
    return textwrap.wrap(text, chars, initial_indent="  ", subsequent_indent="    ", break_on_hyphens=False)
