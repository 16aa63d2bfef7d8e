"""Helpers for views: records converted to plain JSON data, as a gateway returns them.

A view contains strings, integers, booleans, null, lists and maps with string keys. Bytes are lower-case hex, and times
are Unix milliseconds. `pending` lists the events that a record is waiting for, and from whom.
"""

from typing import Any

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, SYSTEM
from comity._contracts.view_types.common import PendingView

View = dict[str, Any]


def hex_view(value: bytes | None) -> str | None:
    return None if value is None else value.hex()


def payload_view(value: Any) -> Any:
    """Return a part of a payload as JSON data, with bytes as hex."""
    if isinstance(value, dict):
        return {name: payload_view(each) for name, each in value.items()}
    if isinstance(value, list):
        return [payload_view(each) for each in value]
    return value.hex() if isinstance(value, bytes) else value


def plain_json_view(value: Any) -> Any:
    """Convert a value for JSON output. Bytes become {"hex": ...}, which `comity sign` can read back."""
    if isinstance(value, bytes):
        return {"hex": value.hex()}
    if isinstance(value, dict):
        return {str(name): plain_json_view(member) for name, member in value.items()}
    if isinstance(value, list | tuple):
        return [plain_json_view(member) for member in value]
    return value


def pending_view(event: str, by: str, role: str) -> PendingView:
    return {"event": event, "by": by, "role": role}


def pending_of(task: Task) -> PendingView:
    """Convert a task to an entry of `pending`, which has short names for the roles, as in `customs or terminal`."""
    role = " or ".join(task.roles).replace(f"{OFFICER} or {SYSTEM}", "customs").replace(OFFICER, "officer")
    return pending_view(task.event, task.by, role)
