"""Formats times for display, in UTC.

A cosigner reports its own time, which may be outside the calendar's range; such a time is shown as a number. Nothing
here is hashed or signed.
"""

from datetime import UTC, datetime

ISO = "%Y-%m-%dT%H:%M:%S+00:00"
SHORT = "%Y-%m-%d %H:%M:%S UTC"
DAY = "%Y-%m-%d"


def time_text(at_s: int, form: str = ISO) -> str:
    """Format a Unix time given in seconds."""
    try:
        return datetime.fromtimestamp(at_s, UTC).strftime(form)
    except OverflowError, ValueError, OSError:
        return f"{at_s} s"


def signed_text(name: str, at_s: int, form: str = ISO) -> str:
    """Format a cosigner's name and signing time. A time of 0 means that none was given (tlog-cosignature)."""
    return f"{name} at {time_text(at_s, form)}" if at_s else f"{name} (no time given)"
