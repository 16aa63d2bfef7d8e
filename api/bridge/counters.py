"""Counts what a bridge has done, and the messages that it could not use, by reason."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Final

# Strangers choose the texts of messages: no more different ones are told.
TOLD_MAX: Final = 500


class Counts:
    """`say` is told each reason once. Numbers only rise; who wants a rate compares two of them."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self.numbers: Counter[str] = Counter()
        self._say = say
        self._told: set[str] = set()

    def add(self, what: str, number: int = 1) -> None:
        self.numbers[what] += number

    def unusable(self, what: str, text: str) -> None:
        """Count something that could not be used; the first time, say it."""
        self.numbers[what] += 1
        if text not in self._told and len(self._told) < TOLD_MAX:
            self._told.add(text)
            more = " (further reasons are counted only)" if len(self._told) == TOLD_MAX else ""
            self._say(text + more)
