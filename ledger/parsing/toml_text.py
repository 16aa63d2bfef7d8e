"""Parses hand-written TOML, and finds the line of each field.

The standard parser has no line numbers, so lines are found by scanning the text for headers and keys. A header inside a
multi-line string could give a wrong line number; nothing else depends on it.
"""

from __future__ import annotations

import re
import tomllib
from functools import cached_property
from typing import Any

from comity.ledger.parsing.text import UnparsableInput, decode_text, look_alike_error, nearest_line

_HEADER = re.compile(r"^\s*(\[\[|\[)([A-Za-z0-9_.\-\s]+)(\]\]|\])\s*(?:#.*)?$")
_KEY = re.compile(r"^\s*([A-Za-z0-9_\-]+)\s*=")
_PLACE = re.compile(r" \(at line (\d+), column (\d+)\)$| \(at end of document\)$")


class TomlText:
    """A parsed TOML document: its `values`, and the line number of each field. Raises UnparsableInput."""

    def __init__(self, data: bytes | str) -> None:
        self._text = decode_text(data if isinstance(data, bytes) else data.encode(errors="surrogatepass"))
        try:
            self.values: dict[str, Any] = tomllib.loads(self._text)
        except ValueError as error:  # a TOMLDecodeError, or a number with thousands of digits
            raise self._malformed(str(error)) from error
        except RecursionError as error:
            raise UnparsableInput("is nested too deeply") from error

    def _malformed(self, message: str) -> UnparsableInput:
        place = _PLACE.search(message)
        lines = self._text.split("\n")
        line, column = (int(place[1]), int(place[2])) if place and place[1] else (len(lines), 0)
        found = lines[line - 1][column - 1 : column] if column else ""
        is_invisible = not found.isprintable() and not found.isspace()
        advice = f": remove the invisible character U+{ord(found):04X}" if is_invisible else ""
        what = look_alike_error(found) or _PLACE.sub("", message) + advice
        return UnparsableInput(f"is not TOML: {what}", line, column)

    def line_of(self, field: str) -> int:
        """Return the line of a field, such as `peers[0].name`, or of the nearest enclosing table."""
        return nearest_line(field, self._lines)

    @cached_property
    def _lines(self) -> dict[str, int]:
        lines: dict[str, int] = {}
        counts: dict[str, int] = {}
        path = ""
        for number, line in enumerate(self._text.split("\n"), start=1):
            if header := _HEADER.match(line):
                path = _enter("".join(header[2].split()), header[1] == "[[", counts)
                lines.setdefault(path, number)
            elif key := _KEY.match(line):
                lines.setdefault(f"{path}.{key[1]}" if path else key[1], number)
        return lines


def _enter(name: str, repeated: bool, counts: dict[str, int]) -> str:
    """Return the path of a table header with its array indexes, such as `passes[3].seal_broken`."""
    path = ""
    parts = name.split(".")
    for depth, part in enumerate(parts):
        path = f"{path}.{part}" if path else part
        if depth == len(parts) - 1 and repeated:
            counts[path] = counts.get(path, -1) + 1
        if path in counts:
            path = f"{path}[{counts[path]}]"
    return path
