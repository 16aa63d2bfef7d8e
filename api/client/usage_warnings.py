"""Warnings for the author of a program that uses a client."""

import inspect
import warnings
from collections.abc import Mapping
from typing import Any

from comity._ledger.errors import UsageWarning


def warn(message: str) -> None:
    """Issue a warning that points at the line of the user's program."""
    level = 1
    frame = inspect.currentframe()
    while frame is not None and frame.f_globals.get("__name__", "").startswith("comity."):
        frame = frame.f_back
        level += 1
    warnings.warn(message, UsageWarning, stacklevel=level)  # noqa: TID251


def warn_if_incomplete(document: Mapping[str, Any]) -> None:
    """Warn if a gateway says that its answer may lack records. An iterator over pages has no other way to show it."""
    keys = document.get("set_aside")
    if isinstance(keys, list):
        names = [str(key) for key in keys]
        if unnamed := document.get("set_aside_unnamed"):
            names.append(f"{unnamed} others")
        warn(f"the answer may lack records that the servers have set aside after an error: {', '.join(names)}")
