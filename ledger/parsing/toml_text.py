"""Parses hand-written TOML, and finds the line of each field.

The standard parser has no line numbers, so lines are found by scanning the text for headers and keys. A header inside a
multi-line string could give a wrong line number; nothing else depends on it.

The standard parser has no limits either. A dotted key costs it memory in the square of the key's depth, each table
about a kilobyte, and each digit of a number over a hundred bytes. So the text is measured before it is parsed.
"""

import re
import tomllib
from functools import cached_property
from typing import Any

from comity._ledger.parsing.text import UnparsableInput, decode_text, look_alike_error, nearest_line

MAX_TOML_DEPTH = 32
MAX_TOML_TABLES = 50_000
MAX_TOML_WORD_CHARS = 1_000

# A string or a comment, once escaped quotation marks are gone; punctuation; or a bare key, number, date or boolean.
_TOKEN = re.compile(
    r"""(?P<skipped>"{3}.*?"{3,5}|'{3}.*?'{3,5}|"[^"\n]*"|'[^'\n]*'|#[^\n]*)|[][{}.,=\n]|[^][{}.,=\s"'#]+""", re.DOTALL
)
_HEADER = re.compile(r"^\s*(\[\[|\[)([A-Za-z0-9_.\-\s]+)(\]\]|\])\s*(?:#.*)?$")
_KEY = re.compile(r"^\s*([A-Za-z0-9_.\-]+)\s*=")
_PLACE = re.compile(r" \(at line (\d+), column (\d+)\)$| \(at end of document\)$")


def _check_limits(text: str) -> None:
    """Raise UnparsableInput for a text beyond the limits. Other faults are left to the parser.

    A value's depth is the number of tables and arrays around it, whether a header, a dotted key or a bracket opened
    them. Each dot and opening bracket outside strings and comments is counted as a table.
    """
    enclosing: list[int] = []  # the depth outside each open bracket
    depth = header_depth = tables = 0
    is_value = False  # whether the line is past its `=`, so that a bracket is no header
    for match in _TOKEN.finditer(text.replace("\\\\", "__").replace('\\"', "__")):
        token, fault = match[0], ""
        if token in ("[", "{", "."):
            if token != ".":
                enclosing.append(depth if is_value else 0)
            depth = 1 if token == "[" and not is_value and len(enclosing) == 1 else depth + 1
            header_depth = depth if enclosing and not is_value else header_depth
            tables += 1
        elif token in ("]", "}") and enclosing:
            depth = enclosing.pop()
        elif token == "," and enclosing:
            depth = enclosing[-1] + 1
        elif token == "=":
            is_value = True
        elif token == "\n" and not enclosing:
            depth, is_value = header_depth, False
        if depth > MAX_TOML_DEPTH:
            fault = f"is nested too deeply: expected at most {MAX_TOML_DEPTH} levels of tables, dotted keys and arrays"
        elif tables > MAX_TOML_TABLES:
            fault = f"has too many tables: expected at most {MAX_TOML_TABLES} dots and opening brackets"
        elif len(token) > MAX_TOML_WORD_CHARS and not match["skipped"]:
            fault = f"has a key or number of {len(token)} characters: expected at most {MAX_TOML_WORD_CHARS}"
        if fault:
            raise UnparsableInput(fault, text.count("\n", 0, match.start()) + 1)


class TomlSyntaxError(UnparsableInput):
    """The file is readable text, but not TOML."""


class TomlText:
    """A parsed TOML document: its `values`, and the line number of each field. Raises UnparsableInput."""

    def __init__(self, data: bytes | str) -> None:
        self._text = decode_text(data if isinstance(data, bytes) else data.encode(errors="surrogatepass"))
        _check_limits(self._text)
        try:
            self.values: dict[str, Any] = tomllib.loads(self._text)
        except ValueError as error:  # a TOMLDecodeError, or a number with more digits than Python is set to convert
            raise self._malformed(str(error)) from error

    def _malformed(self, message: str) -> UnparsableInput:
        place = _PLACE.search(message)
        lines = self._text.split("\n")
        line, column = (int(place[1]), int(place[2])) if place and place[1] else (len(lines), 0)
        found = lines[line - 1][column - 1 : column] if column else ""
        is_invisible = not found.isprintable() and not found.isspace()
        advice = f": remove the invisible character U+{ord(found):04X}" if is_invisible else ""
        what = look_alike_error(found) or _PLACE.sub("", message) + advice
        return TomlSyntaxError(f"is not TOML: {what}", line, column)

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
