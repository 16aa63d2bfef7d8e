"""Writes the reports of `comity import` as JSON, with one line for each entry of a list.

A report can have 60,000 entries. With `indent`, `json.dumps` uses its slow encoder and keeps every token in memory.
"""

import json
from collections.abc import Iterator
from typing import Any

_compact = json.JSONEncoder(ensure_ascii=False).encode


def json_bytes(document: Any) -> bytes:
    """Return the document in UTF-8, with a final newline. The keys of its maps must be text."""
    written = bytearray()
    for piece in _pieces(document, "\n", ""):
        written += piece.encode(errors="backslashreplace")
    return bytes(written + b"\n")


def _pieces(value: Any, newline: str, key: str) -> Iterator[str]:
    inner = newline + "  "
    if isinstance(value, dict) and value:
        for index, (name, entry) in enumerate(value.items()):
            yield f"{',' if index else '{'}{inner}{_compact(name)}: "
            yield from _pieces(entry, inner, name)
        yield newline + "}"
    elif isinstance(value, list) and value:
        for index, entry in enumerate(value):
            yield f"{',' if index else '['}{inner}"
            # Each of `documents` may be a whole report.
            yield from _pieces(entry, inner, "") if key == "documents" else (_compact(entry),)
        yield newline + "]"
    else:
        yield _compact(value)
