"""Reads JSON that people write, and names the line of every mistake.

Promises: a field that occurs twice is refused. Numbers are whole: signed data has no fractions, so `12.5` is refused
and `12.0` is 12. An exponent is refused too, because it mostly comes from a spreadsheet that has dropped digits.

Does not: check the fields; `contracts.kernel.schema` does.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from functools import cached_property
from typing import Any, NoReturn

from comity.ledger.parsing.text import NotUnderstood, filled_lines, nearest_line, text_of, written_for

_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[{}\[\],:]|[^\s"{}\[\],:]+')
_is_surely_good = re.compile(r'["{\[].*|-?\d{1,19}|true|false|null', re.ASCII | re.DOTALL).fullmatch
_WHOLE = re.compile(r"(-?\d+)\.0+", re.ASCII)
MAX_NUMBER_CHARS = 40


class JsonText:
    """One document: its `value`, and where each field of it stands. Raises NotUnderstood."""

    def __init__(self, data: bytes | str) -> None:
        self._text = text_of(data) if isinstance(data, bytes) else data
        try:
            self.value: Any = json.loads(self._text, object_pairs_hook=_each_once, **_NUMBERS)
        except json.JSONDecodeError as error:
            raise self._malformed(error) from error
        except RecursionError as error:
            raise NotUnderstood("is nested too deeply") from error
        except _Faulty as error:
            raise self._faulty(error) from error

    def line_of(self, field: str) -> int:
        """The line of a field, as `content.goods[0].hs`, or of the nearest around it."""
        return nearest_line(field, self._lines)

    @cached_property
    def _lines(self) -> dict[str, int]:
        return {_told(path): line for line, path, _ in _fields(self._text)}

    def _malformed(self, error: json.JSONDecodeError) -> NotUnderstood:
        if not self._text.strip():
            return NotUnderstood("the file is empty")
        found = self._text[error.pos : error.pos + 1]
        message = f"{error.msg}, got {found!r}" if found else f"{error.msg}, got the end"
        if quoted := written_for(found):
            message = quoted
        elif found in ("}", "]") and self._text[: error.pos].rstrip().endswith(","):
            message = f"there is a comma before {found}, and nothing follows it"
        return NotUnderstood(f"is not JSON: {message}", error.lineno, error.colno)

    def _faulty(self, fault: _Faulty) -> NotUnderstood:
        """What the parser refused, with its place, which the parser does not tell."""
        seen: dict[tuple[str | int, ...], int] = {}
        for line, path, token in _fields(self._text):
            if path in seen:
                return NotUnderstood(f"is given twice, the first time in line {seen[path]}", line, 0, _told(path))
            seen[path] = line
            try:
                if not _is_surely_good(token):
                    json.loads(token, **_NUMBERS)
            except _Faulty as error:
                return NotUnderstood(str(error), line, 0, _told(path))
        return NotUnderstood(str(fault))


def json_of(data: bytes | str) -> Any:
    """The value of one document. Raises NotUnderstood."""
    return JsonText(data).value


def json_lines_of(data: bytes) -> Iterator[tuple[int, Any]]:
    """The values of JSON Lines, or of an array, each with the number of its line. Empty lines are none.

    Raises NotUnderstood.
    """
    text = text_of(data)
    if text.lstrip()[:1] == "[":
        document = JsonText(text)
        yield from ((document.line_of(f"[{place}]"), value) for place, value in enumerate(document.value))
        return
    for number, line in filled_lines(text):
        try:
            yield number, json_of(line)
        except NotUnderstood as error:
            raise NotUnderstood(error.message, number, error.column, error.field) from error


class _Faulty(Exception):
    """Refused while parsing: the place is looked up afterwards."""


def _each_once(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) < len(pairs):
        raise _Faulty("a field is given twice")
    return members


def _integer(text: str) -> int:
    if len(text) > MAX_NUMBER_CHARS:
        raise _Faulty(f"expected a number of at most {MAX_NUMBER_CHARS} digits, got {len(text)}")
    return int(text)


def _whole(text: str) -> int:
    whole = _WHOLE.fullmatch(text)
    if whole is None:
        lost = ": an exponent may have lost digits; write them all" if "e" in text.lower() else ""
        raise _Faulty(f"expected a whole number, got {text[:40]}{lost}")
    return _integer(whole[1])


def _no_number(text: str) -> NoReturn:
    raise _Faulty(f"expected a whole number, got {text}")


_NUMBERS: dict[str, Any] = {"parse_int": _integer, "parse_float": _whole, "parse_constant": _no_number}


def _fields(text: str) -> Iterator[tuple[int, tuple[str | int, ...], str]]:
    """Of every value of a text that is JSON: the line of its beginning (or of its name), its path, its first token."""
    above: list[str | int] = []  # of each open object the present member, of each open array the present element
    line, counted, named_in = 1, 0, 0
    tokens = _TOKEN.finditer(text)
    token = next(tokens, None)
    while token is not None:
        line += text.count("\n", counted, token.start())
        counted = token.start()
        following = next(tokens, None)
        what = token[0]
        if what == ",":
            if isinstance(above[-1], int):
                above[-1] += 1
        elif what in "}]":
            above.pop()
        elif following is not None and following[0] == ":":
            above[-1] = json.loads(what)
            named_in = line
        elif what != ":":
            yield named_in or line, tuple(above), what
            named_in = 0
            if what in "{[":
                above.append("" if what == "{" else 0)
        token = following


def _told(path: tuple[str | int, ...]) -> str:
    """As messages name it: `content.goods[0].hs`."""
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in path).removeprefix(".")
