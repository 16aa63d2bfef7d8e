"""Writes times for people, in UTC.

A cosigner states its own time, and nothing limits that to the calendar. A time outside the calendar is shown as its
number. Nothing here is hashed or signed.
"""

from __future__ import annotations

from datetime import UTC, datetime

ISO = "%Y-%m-%dT%H:%M:%S+00:00"
SHORT = "%Y-%m-%d %H:%M:%S UTC"
DAY = "%Y-%m-%d"


def time_text(at_s: int, form: str = ISO) -> str:
    """Write a Unix time in seconds."""
    try:
        return datetime.fromtimestamp(at_s, UTC).strftime(form)
    except (OverflowError, ValueError, OSError):
        return f"{at_s} s"


def signed_text(name: str, at_s: int, form: str = ISO) -> str:
    """Write who cosigned, and when. A time of 0 says nothing of it (tlog-cosignature)."""
    return f"{name} at {time_text(at_s, form)}" if at_s else f"{name} (it does not say when)"
