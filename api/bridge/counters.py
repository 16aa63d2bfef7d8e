"""Counts the work of a bridge, and its unusable messages by reason."""

from collections import Counter
from collections.abc import Callable
from typing import Final

# Log texts depend on untrusted messages, so the number of distinct texts is limited.
MAX_LOGGED_TEXTS: Final = 500
_LOGGED_CHARS: Final = 1000


class BridgeCounters:
    """Counters of a bridge, which only increase. Each distinct error text is passed to `warn` once."""

    def __init__(self, warn: Callable[[str], None]) -> None:
        self.numbers: Counter[str] = Counter()
        self._log = warn
        self._logged: set[str] = set()

    def add(self, what: str, number: int = 1) -> None:
        self.numbers[what] += number

    def unusable(self, what: str, text: str) -> None:
        """Count an unusable message under `what`, and log `text` if it is new."""
        self.numbers[what] += 1
        text = text[:_LOGGED_CHARS]
        if text not in self._logged and len(self._logged) < MAX_LOGGED_TEXTS:
            self._logged.add(text)
            more = " (further reasons are counted only)" if len(self._logged) == MAX_LOGGED_TEXTS else ""
            self._log(text + more)
