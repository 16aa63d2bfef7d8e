"""Receipts, by which a national system reports the steps of an import procedure."""

from dataclasses import dataclass
from typing import ClassVar

ACTIONS = ("none", "failure", "declare", "control", "release_on_guarantee", "release", "clear", "cancel")


@dataclass(frozen=True, slots=True)
class NationalReceipt:
    """One receipt. `action` is one of `ACTIONS`, or empty if the format's table lacks the code."""

    table: ClassVar[str] = "of receipts"  # the code table that gives the action

    code: str
    action: str
    meaning: str
    message: str = ""  # the receipt's own text
    number: str = ""  # the customs number, once there is one
    time_ms: int = 0
    references: frozenset[str] = frozenset()  # of the sender and of the national system

    @property
    def is_about_export(self) -> bool:
        """A format whose receipts also answer exports overrides this."""
        return False

    @property
    def decides(self) -> bool:
        """Whether it reports a step of an import procedure."""
        return self.action not in ("", "none", "failure") and not self.is_about_export
