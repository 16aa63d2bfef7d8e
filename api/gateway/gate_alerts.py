"""Stores alerts from gates about vehicles that need a person, for the officers of this authority.

Alerts do not affect the ledger. A gate repeats its alert while it applies, and an alert expires after two minutes
otherwise. There is one alert per lane, and a limited number of lanes per terminal. Gateways that share their notices
(`api.gateway.files.notices`) show the same alerts.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from comity.api.gateway.files.notices import Notice, NoticeRules, NoticeStore

TTL_S = 120.0
MAX_LANES_PER_TERMINAL = 32
MAX_LANES = 1_024


class GateAlerts:
    """The active alerts of gate lanes. `clock` returns seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: NoticeStore | None = None) -> None:
        self._clock = clock
        self._notices = notices or NoticeStore()

    @property
    def _rules(self) -> NoticeRules:
        too_many = "too many lanes need a person: report it again later"
        return NoticeRules("gate", TTL_S, MAX_LANES, MAX_LANES_PER_TERMINAL, too_many)

    def tell(self, terminal: str, lane: str, row: dict[str, Any]) -> None:
        """Store the alert of a lane, replacing its previous one. Raises Problem("overloaded") if there are too many."""
        content = {"terminal": terminal, "lane": lane, **row}
        self._notices.put(self._rules, Notice(_name(terminal, lane), terminal, self._clock(), content))

    def settle(self, terminal: str, lane: str) -> None:
        """Clear the alert of a lane that no longer needs a person."""
        self._notices.remove_notice(self._rules, _name(terminal, lane))

    def sweep(self) -> None:
        """Delete expired alerts."""
        self._notices.sweep(self._rules, self._clock())

    def rows(self) -> list[dict[str, Any]]:
        """Return the active alerts, oldest first."""
        found = [notice.content for notice in self._notices.all(self._rules, self._clock())]
        return sorted(found, key=lambda row: int(row["since_ms"]))


def _name(terminal: str, lane: str) -> str:
    return f"{terminal} {lane}"  # no id has a space
