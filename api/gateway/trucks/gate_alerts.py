"""Stores alerts from gates and fleets about vehicles and devices that need a person, for this authority's officers.

Alerts do not affect the ledger. A gate repeats its alert while it applies, and an alert expires after two minutes
otherwise. There is one alert per lane, and a limited number of lanes per terminal. Gateways that share their notices
(`api.gateway.files.notices`) show the same alerts.
"""

import time
from collections.abc import Callable
from typing import Any

from comity._api.gateway.files.notices import Notice, NoticeRules, NoticeStore

TTL_S = 120.0
MAX_LANES_PER_TERMINAL = 32
MAX_LANES = 1_024
MAX_ALERTS_PER_TRUCK = 4
# What an alert is about, as the metric `comity_gateway_gate_alerts` labels it.
ALERT_KINDS = ("vehicle", "barrier", "device")


class GateAlerts:
    """The active alerts of gate lanes. `clock` returns seconds since the epoch. Calls block on the disk."""

    def __init__(self, clock: Callable[[], float] = time.time, notices: NoticeStore | None = None) -> None:
        self._clock = clock
        self._notices = notices or NoticeStore()

    @property
    def _rules(self) -> NoticeRules:
        too_many = "too many lanes need a person: report it again later"
        return NoticeRules("gate", TTL_S, MAX_LANES, MAX_LANES_PER_TERMINAL, too_many)

    @property
    def _truck_rules(self) -> NoticeRules:
        """Trucks have a quota of their own, so that a fleet cannot crowd out the gates."""
        too_many = "too many trucks report a fault: report it again later"
        return NoticeRules("truck", TTL_S, MAX_LANES, MAX_ALERTS_PER_TRUCK, too_many)

    def tell(self, terminal: str, lane: str, row: dict[str, Any], *, is_truck: bool = False) -> None:
        """Store the alert of a lane, replacing its previous one. Raises Problem("overloaded") if there are too many."""
        content = {"terminal": terminal, "lane": lane, **row}
        rules = self._truck_rules if is_truck else self._rules
        self._notices.put(rules, Notice(_name(terminal, lane), terminal, self._clock(), content))

    def settle(self, terminal: str, lane: str, *, is_truck: bool = False) -> None:
        """Clear the alert of a lane that no longer needs a person."""
        self._notices.remove_notice(self._truck_rules if is_truck else self._rules, _name(terminal, lane))

    def sweep(self) -> None:
        """Delete expired alerts."""
        for rules in (self._rules, self._truck_rules):
            self._notices.sweep(rules, self._clock())

    def rows(self) -> list[dict[str, Any]]:
        """Return the active alerts, oldest first."""
        now_s = self._clock()
        notices = [*self._notices.all(self._rules, now_s), *self._notices.all(self._truck_rules, now_s)]
        # An alert that an earlier release has stored has no `device`.
        found = [{"device": "", **notice.content} for notice in notices]
        return sorted(found, key=lambda row: int(row["since_ms"]))

    def counts(self) -> dict[str, int]:
        """Return the number of active alerts of each kind in `ALERT_KINDS`."""
        counts = dict.fromkeys(ALERT_KINDS, 0)
        for row in self.rows():
            if row.get("why") == "barrier":
                counts["barrier"] += 1
            else:
                counts["device" if row["device"] else "vehicle"] += 1
        return counts


def _name(terminal: str, lane: str) -> str:
    return f"{terminal} {lane}"  # no id has a space
