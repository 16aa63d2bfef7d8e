"""Helpers for views: records converted to plain JSON data, as a gateway returns them.

A view contains strings, integers, booleans, null, lists and maps with string keys. Bytes are lower-case hex, and times
are Unix milliseconds. `pending` lists the events that a record is waiting for, and from whom.
"""

from __future__ import annotations

from typing import Any

View = dict[str, Any]


def hex_view(value: bytes | None) -> str | None:
    return None if value is None else value.hex()


def pending_view(event: str, by: str, role: str) -> View:
    return {"event": event, "by": by, "role": role}
