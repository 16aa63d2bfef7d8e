"""Parses hand-written JSON, and reports the line of every error.

Duplicate fields are refused. Numbers must be integers, because signed data has no fractions: `12.5` is refused and
`12.0` is 12. Exponents are refused too, because they mostly come from a spreadsheet that has dropped digits. An
`amount` of money counts cents or the like, so there any decimal point is refused: `7200.00` means something else.

`contracts.kernel.schema` validates the fields.
"""

import json
import re
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import Any, NoReturn

from comity._ledger.parsing.text import UnparsableInput, decode_text, look_alike_error, nearest_line, non_empty_lines

_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[{}\[\],:]|[^\s"{}\[\],:]+')
_is_clearly_valid = re.compile(r'["{\[].*|-?\d{1,19}|true|false|null', re.ASCII | re.DOTALL).fullmatch
_WHOLE = re.compile(r"(-?\d+)\.0+", re.ASCII)
# The `amount` of a quantity is a decimal text.
_MONEY_FIELD = re.compile(r"(?!.*quantities\[\d+\]\.amount$)(.*\.)?amount", re.DOTALL)
_WITH_DECIMAL_POINT = re.compile(r"-?\d+\.")
MINOR_UNITS_EXPECTED = (
    "expected a whole number of the currency's smallest unit, such as cents, without a decimal point: "
    "write 12.50 USD as 1250"
)
MAX_NUMBER_CHARS = 40
MAX_JSON_VALUES = 500_000


def is_money_field(path: str) -> bool:
    """Return whether a path such as `content.value.amount` is that of an amount of money."""
    return _MONEY_FIELD.fullmatch(path) is not None


def value_count(text: str | bytes) -> int:
    """Return an upper bound without parsing: every value follows a comma or bracket, and those in strings count too."""
    return sum(map(text.count, ",[{")) if isinstance(text, str) else sum(map(text.count, b",[{"))


def check_value_count(text: str | bytes) -> None:
    """Raise UnparsableInput for JSON that may have too many values: three bytes of `{},` become seventy in memory."""
    count = value_count(text)
    if count > MAX_JSON_VALUES:
        raise UnparsableInput(
            f"has too many values: expected at most {MAX_JSON_VALUES} commas and brackets, got {count}"
        )


class JsonText:
    """A parsed JSON document: its `value`, and the line number of each field. Raises UnparsableInput.

    `is_money` tells by a field's path whether it counts a currency's smallest unit.
    """

    def __init__(self, data: bytes | str, *, is_money: Callable[[str], bool] = is_money_field) -> None:
        self._is_money = is_money
        self._text = decode_text(data) if isinstance(data, bytes) else data
        check_value_count(self._text)
        self._has_decimal_point = False
        numbers: dict[str, Any] = _NUMBERS | {"parse_float": self._decimal_number}
        try:
            self.value: Any = json.loads(self._text, object_pairs_hook=_unique_members, **numbers)
        except json.JSONDecodeError as error:
            raise self._malformed(error) from error
        except RecursionError as error:
            raise UnparsableInput("is nested too deeply") from error
        except _InvalidValue as error:
            raise self._first_fault() or UnparsableInput(str(error)) from error
        if self._has_decimal_point and (fault := self._first_fault()):
            raise fault

    def _decimal_number(self, text: str) -> int:
        self._has_decimal_point = True
        return _integral_float(text)

    def line_of(self, field: str) -> int:
        """Return the line of a field, such as `content.goods[0].hs`, or of its nearest parent."""
        return nearest_line(field, self._lines)

    @cached_property
    def _lines(self) -> dict[str, int]:
        return {_format_path(path): line for line, path, _ in _fields(self._text)}

    def _malformed(self, error: json.JSONDecodeError) -> UnparsableInput:
        if not self._text.strip():
            return UnparsableInput("the file is empty")
        found = self._text[error.pos : error.pos + 1]
        message = f"{error.msg}, got {found!r}" if found else f"{error.msg}, got the end"
        if quoted := look_alike_error(found):
            message = quoted
        elif found in ("}", "]") and self._text[: error.pos].rstrip().endswith(","):
            message = f"there is a comma before {found}, and nothing follows it"
        return UnparsableInput(f"is not JSON: {message}", error.lineno, error.colno)

    def _first_fault(self) -> UnparsableInput | None:
        """Return the first invalid value with its line and field, which the parser does not know."""
        seen: dict[tuple[str | int, ...], int] = {}
        for line, path, token in _fields(self._text):
            if path in seen:
                return UnparsableInput(
                    f"is given twice, the first time in line {seen[path]}", line, 0, _format_path(path)
                )
            seen[path] = line
            if _WITH_DECIMAL_POINT.match(token) and self._is_money(_format_path(path)):
                return UnparsableInput(MINOR_UNITS_EXPECTED, line, 0, _format_path(path))
            try:
                if not _is_clearly_valid(token):
                    json.loads(token, **_NUMBERS)
            except _InvalidValue as error:
                return UnparsableInput(str(error), line, 0, _format_path(path))
        return None


def parse_json_text(data: bytes | str) -> Any:
    """Parse a JSON document and return its value. Raises UnparsableInput."""
    return JsonText(data).value


def parse_json_lines(data: bytes) -> Iterator[tuple[int, Any]]:
    """Yield the line number and value of each item of a JSON Lines file or a JSON array. Empty lines are skipped.

    Raises UnparsableInput.
    """
    text = decode_text(data)
    if text.lstrip()[:1] == "[":
        document = JsonText(text)
        yield from ((document.line_of(f"[{place}]"), value) for place, value in enumerate(document.value))
        return
    for number, line in non_empty_lines(text):
        try:
            yield number, parse_json_text(line)
        except UnparsableInput as error:
            raise UnparsableInput(error.message, number, error.column, error.field) from error


class _InvalidValue(Exception):
    """A value was refused during parsing; its position is looked up afterwards."""


def _unique_members(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) < len(pairs):
        raise _InvalidValue("a field is given twice")
    return members


def _integer(text: str) -> int:
    if len(text) > MAX_NUMBER_CHARS:
        raise _InvalidValue(f"expected a number of at most {MAX_NUMBER_CHARS} digits, got {len(text)}")
    return int(text)


def _integral_float(text: str) -> int:
    whole = _WHOLE.fullmatch(text)
    if whole is None:
        lost = ": an exponent may have lost digits; write them all" if "e" in text.lower() else ""
        raise _InvalidValue(f"expected a whole number, got {text[:40]}{lost}")
    return _integer(whole[1])


def _refuse_constant(text: str) -> NoReturn:
    raise _InvalidValue(f"expected a whole number, got {text}")


_NUMBERS: dict[str, Any] = {"parse_int": _integer, "parse_float": _integral_float, "parse_constant": _refuse_constant}


def _fields(text: str) -> Iterator[tuple[int, tuple[str | int, ...], str]]:
    """Yield the line (of the name, if it has one), path and first token of every value in valid JSON."""
    above: list[str | int] = []  # the current member of each open object, or index of each open array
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


def _format_path(path: tuple[str | int, ...]) -> str:
    """Format a path as messages show it, such as `content.goods[0].hs`."""
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in path).removeprefix(".")
