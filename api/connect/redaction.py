"""Takes a declaration's values out of the texts that a connector logs, or gives as a dead letter's reason.

Importers and checks write for the person who has the file, and quote its prices and parties. Logs and reasons are read
by others, and no erasure reaches them. So they say which field is wrong and why, but not what it contains.
"""

import re
from collections.abc import Sequence
from typing import Any

from comity._api.documents.formats.errors import CsvEncodingError, FormatError
from comity._api.messages import Message

_HIDDEN = "…"
_SHOWN_PROBLEMS = 5
# The parameters that are places, counts or names of the product's own. Any other may be a value, and so is hidden.
_SHOWN_PARAMETERS = frozenset(
    {"field", "place", "path", "cell", "row", "rows", "column", "item", "n", "count", "limit"}
    | {"table", "choices", "version", "needed", "library", "command", "direction", "encoding"}
)
# A contract's or a parser's own text ends with what it got.
_QUOTED_VALUE = re.compile(r"(?<=, got )(?!none$).*", re.DOTALL)


def without_values(text: str) -> str:
    """Return a warning or an error with a placeholder for each value that it quotes."""
    return str(_redacted(text)) if isinstance(text, Message) else _QUOTED_VALUE.sub(_HIDDEN, text)


def problems_text(problems: Sequence[Any]) -> str:
    """Return the first problems of an import or a draft, each with its field and its place in the file."""
    lines = ((each.field, each.path, each.line, without_values(each.message)) for each in problems[:_SHOWN_PROBLEMS])
    return "; ".join(": ".join(str(part) for part in line if part) for line in lines)


def refusal_text(error: FormatError) -> str:
    """Return why a file cannot be read."""
    text = ": ".join(filter(None, (error.found, error.where, without_values(error.message))))
    return f"{text}; `encoding` is a setting of the input" if isinstance(error, CsvEncodingError) else text


def _redacted(message: Message) -> Message:
    return Message(message.code, **{name: _parameter(name, value) for name, value in message.params.items()})


def _parameter(name: str, value: object) -> object:
    if isinstance(value, Message):
        return _redacted(value)
    if isinstance(value, list | tuple):
        return type(value)(_parameter(name, each) for each in value)
    if name in ("detail", "hint"):
        return without_values(str(value))
    return value if name in _SHOWN_PARAMETERS else _HIDDEN
