"""Warns of what gateways and verifiers will report, by their rules, before the onward declaration is lodged."""

from __future__ import annotations

from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from comity.api._messages import Message
from comity.api.formats.model import plain
from comity.api.formats.report import Report
from comity.contracts.proofs._journey.comparison import compare
from comity.contracts.proofs._journey.legs import goods_in


def warn_of_differences(ucr: str, home_country: str, content: Mapping[str, Any], report: Report) -> None:
    """Compare a valid content with the legs that it cites. No onward truck is known yet."""
    for found in compare(report.arrivals, goods_in(ucr, home_country, content), ()):
        values = {"subject": found.subject, "expected": _spelled(found.expected), "seen": _spelled(found.seen)}
        report.warn(Message("import.previous_leg", text=Message(f"journey.{found.kind}", **values)))


def kilograms(mass_g: int) -> Message:
    return Message("import.kilograms", mass=plain(Decimal(mass_g).scaleb(-3)))


def _spelled(value: int | str) -> str:
    return kilograms(value) if isinstance(value, int) else value or Message("text.none")
