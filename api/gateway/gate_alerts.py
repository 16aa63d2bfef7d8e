"""Vehicles at gates that need a person, as the gates say: kept for the officers of this authority.

Promises: nothing on the ledger follows from it. A gate tells it again while it lasts; what it tells no more is
forgotten after two minutes. Bounded: one row a lane, and so many lanes for each terminal. All gateways that share their
notices (`api.gateway.files.notices`) show the same rows.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from comity.api.gateway.files.notices import Notice, Notices, Rules

KEPT_S = 120.0
MAX_LANES_OF_TERMINAL = 32
MAX_LANES = 1_024


class Attended:
    """See the module. `clock`: seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: Notices | None = None) -> None:
        self._clock = clock
        self._notices = notices or Notices()

    @property
    def _rules(self) -> Rules:
        too_many = "too many lanes need a person: tell it again later"
        return Rules("gate", KEPT_S, MAX_LANES, MAX_LANES_OF_TERMINAL, too_many)

    def tell(self, terminal: str, lane: str, row: dict[str, Any]) -> None:
        """What a lane needs a person for, in the place of what it said before. Raises Problem("overloaded")."""
        said = {"terminal": terminal, "lane": lane, **row}
        self._notices.put(self._rules, Notice(_name(terminal, lane), terminal, self._clock(), said))

    def settle(self, terminal: str, lane: str) -> None:
        """The lane goes on by itself."""
        self._notices.take_down(self._rules, _name(terminal, lane))

    def sweep(self) -> None:
        """Delete what is forgotten."""
        self._notices.sweep(self._rules, self._clock())

    def rows(self) -> list[dict[str, Any]]:
        """The longest waiting first."""
        found = [notice.content for notice in self._notices.all(self._rules, self._clock())]
        return sorted(found, key=lambda row: int(row["since_ms"]))


def _name(terminal: str, lane: str) -> str:
    return f"{terminal} {lane}"  # no id has a space
