"""What a lane's report does to the holds, and what the lane is told of them. Calls block on the disk."""

import time
from collections.abc import Callable, Sequence
from typing import Any

import structlog

from comity._api.gateway.files.notices import Notice, NoticeStore
from comity._api.gateway.holds.delivery import TruckHoldOverview
from comity._api.gateway.holds.hold import TruckHold
from comity._api.gateway.holds.store import TruckHolds
from comity._api.gateway.trucks.lane_board import LaneBoard, lane_key
from comity._api.protocol.conditions import Observation
from comity._api.protocol.lanes import MAX_HOLDS, MAX_LOCAL_LIFTS
from comity._api.protocol.problems import Problem

log = structlog.get_logger("comity.api.gateway.holds.lanes")


class HoldBoard(LaneBoard):
    """The lanes' board with this side's holds."""

    def __init__(
        self, notices: NoticeStore, is_erased: Callable[[bytes], bool], clock_s: Callable[[], float] = time.time
    ) -> None:
        super().__init__(notices, is_erased, clock_s)
        self.holds = TruckHolds(notices, clock_s)

    def report(
        self,
        terminal: str,
        status: dict[str, Any],
        holds_for_yard: Callable[[Sequence[TruckHold]], list[TruckHold]] | None = None,
    ) -> dict[str, Any]:
        """Also return this side's holds. For a yard, `holds_for_yard` selects what it may learn of them."""
        status = _trimmed(self.holds, status)
        if holds_for_yard is not None:
            status["sent_holds"] = [hold.id for hold in holds_for_yard(self.holds.all())]
        answer = super().report(terminal, status)
        # The holds are read after the orders, so that no lane closes an alarm before it has the hold.
        holds = self.holds.all()
        report = Notice(lane_key(terminal, status["lane"]), terminal, self._clock_s(), status)
        sent = holds if holds_for_yard is None else holds_for_yard(holds)
        return answer | {"holds": [*map(_lane_row, sent)], "lifted": _take_report(self.holds, report, holds)}

    def hold_overview(self) -> TruckHoldOverview:
        return TruckHoldOverview.read(self.holds, self.reports(), self._clock_s())

    def truck_hold_observations(self, gateway: str) -> list[Observation]:
        overview = self.hold_overview()
        observations = [*overview.observations(gateway, self._clock_s())]
        if self.holds.unreviewed(overview.holds):
            cause = "it began with empty storage, and has taken holds from the ledger that may have been lifted"
            observations.append(Observation("holds_restored", gateway, cause))
        return observations


def _take_report(store: TruckHolds, report: Notice, holds: Sequence[TruckHold]) -> list[str]:
    """Record what was lifted on a lane's machine, and return those of its holds that an officer has lifted."""
    own = {hold.id: hold for hold in holds}
    try:
        _record_local_lifts(store, report, own)
    except Problem as problem:  # a lane must get its holds, and reports its lifts again
        log.error("hold_not_updated", terminal=report.sender, error=str(problem))
    # It may have been lifted as this gateway's own, or as that lane reports it.
    ids = {hold_id: hold_id for hold_id in report.content.get("holds", ()) if hold_id not in own}
    others = map(TruckHold.of_report, report.content.get("other_holds", ()))
    ids |= {hold.lift_id: hold.id for hold in others if hold.id in ids}
    return sorted({ids[name] for name in store.lifted_among(ids)})


def _record_local_lifts(store: TruckHolds, report: Notice, own: dict[str, TruckHold]) -> None:
    lifts = report.content.get("local_lifts")
    # A lane that leaves this list out, or whose list is full, still says which of this gateway's holds it ignores.
    if lifts is None or len(lifts) >= MAX_LOCAL_LIFTS:
        ignored = [{"id": name, "reason": ""} for name in report.content.get("lifted_holds", ()) if name in own]
        lifts = [*(lifts or ()), *ignored]
    for lift in lifts:
        store.record_lifted_at_lane(report, own.get(lift["id"]) or TruckHold.of_report(lift), lift["reason"])


def _trimmed(store: TruckHolds, status: dict[str, Any]) -> dict[str, Any]:
    """Return a report without more unknown ids than `MAX_HOLDS`, each of which costs a query and room."""
    own = store.index().by_id
    result = dict(status)
    for name in status.keys() & {"holds", "lifted_holds"}:
        unknown = [hold_id for hold_id in status[name] if hold_id not in own]
        result[name] = [*(hold_id for hold_id in status[name] if hold_id in own), *unknown[:MAX_HOLDS]]
    return result


def _lane_row(hold: TruckHold) -> dict[str, Any]:
    """Return its `LaneHold`."""
    return {"id": hold.id, "names": hold.names, "by": hold.by, "since_ms": int(hold.at_s * 1000), "entry": hold.entry}
