"""Receipts, by which a national system reports the steps of an import procedure, and how a format declares them."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, ClassVar

from comity.api.formats.codes import CodeTables

if TYPE_CHECKING:
    from comity.api.formats.interface import InputFile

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


@dataclass(frozen=True, slots=True)
class ReceiptForm:
    """The receipts of one format. `detect` never raises; `read` raises FormatError."""

    detect: Callable[[InputFile], bool]
    read: Callable[[InputFile, CodeTables], Sequence[NationalReceipt]]
    # The references by which receipts name a declaration's file before it has a customs number.
    references: Callable[[InputFile], frozenset[str]]
