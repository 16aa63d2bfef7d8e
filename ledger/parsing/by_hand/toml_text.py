"""Reads TOML that people write, and knows the line of each field.

The standard parser has no line numbers. So the line is found again in the text, by header and key. A header inside a
long string could give a wrong line number; nothing else depends on it.
"""

from __future__ import annotations

import re
import tomllib
from functools import cached_property
from typing import Any

from comity.ledger.by_hand.text import NotUnderstood, nearest_line, text_of, written_for

_HEADER = re.compile(r"^\s*(\[\[|\[)([A-Za-z0-9_.\-\s]+)(\]\]|\])\s*(?:#.*)?$")
_KEY = re.compile(r"^\s*([A-Za-z0-9_\-]+)\s*=")
_PLACE = re.compile(r" \(at line (\d+), column (\d+)\)$| \(at end of document\)$")


class TomlText:
    """One document: its `values`, and where each field of it stands. Raises NotUnderstood."""

    def __init__(self, data: bytes | str) -> None:
        self._text = text_of(data) if isinstance(data, bytes) else data
        try:
            self.values: dict[str, Any] = tomllib.loads(self._text)
        except ValueError as error:  # TOMLDecodeError is one; a number of thousands of digits is only that
            raise self._malformed(str(error)) from error
        except RecursionError as error:
            raise NotUnderstood("is nested too deeply") from error

    def _malformed(self, message: str) -> NotUnderstood:
        place = _PLACE.search(message)
        lines = self._text.split("\n")
        line, column = (int(place[1]), int(place[2])) if place and place[1] else (len(lines), 0)
        found = lines[line - 1][column - 1 : column] if column else ""
        what = written_for(found) or _PLACE.sub("", message)
        return NotUnderstood(f"is not TOML: {what}", line, column)

    def line_of(self, field: str) -> int:
        """The line of a field, as `peers[0].name`, or of the nearest table around it."""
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
    """The path of a header with the number of each array element it stands in: `passes[3].seal_broken`."""
    path = ""
    parts = name.split(".")
    for depth, part in enumerate(parts):
        path = f"{path}.{part}" if path else part
        if depth == len(parts) - 1 and repeated:
            counts[path] = counts.get(path, -1) + 1
        if path in counts:
            path = f"{path}[{counts[path]}]"
    return path
