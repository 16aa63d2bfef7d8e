"""Compares this gateway's holds with those that its lanes report.

### Which lanes have a hold

A hold stops a truck only at the lanes that have received it. Each lane confirms a new hold within about three seconds,
to every gateway in its file. Officers see which lanes have not confirmed it, except those that have been silent for
over a day. If one still has not after 30 seconds, the gateway reports the condition `hold_undelivered`.

If two gateways do not share their storage, an unsigned hold is stored only at the one where it was placed. Officers at
the other still see it, because the lanes report it.

Without shared storage, lifting a hold frees the truck only at the lanes and at the gateway that you used. If the other
gateway has that hold too, it keeps refusing the truck's passes and routine steps. It reports `hold_lifted_elsewhere`
until an officer lifts the hold there.

A lane also reports up to 50 stops that were placed on its machine with `comity bridge stop`. They appear in the list of
holds, but no other lane gets them, and you lift them on that machine.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Final

from comity._api.gateway.files.notices import Notice
from comity._api.gateway.holds.hold import (
    HoldIndex,
    TruckHold,
    holds_naming,
    oldest_first,
    spellings_of,
    stopping_names,
)
from comity._api.gateway.holds.store import MAX_ORDINARY_HOLDS, TOO_MANY_HOLDS, TruckHolds
from comity._api.protocol.conditions import Observation
from comity._api.protocol.lanes import SILENT_AFTER_S, HoldDelivery
from comity._contracts.escort.record import Movement

_UNDELIVERED_AFTER_S: Final = 30.0


@dataclass(frozen=True, slots=True)
class LaneHolds:
    """What one lane has last said of holds."""

    terminal: str
    lane: str
    is_silent: bool
    kept: frozenset[str]
    lifted: frozenset[str]
    others: Sequence[TruckHold]
    sent: frozenset[str] | None = None  # the only holds that a yard was sent; None for a customs lane
    stops: Sequence[dict[str, Any]] = ()  # those that were placed on its machine
    unlisted_stops: int = 0

    @classmethod
    def of_report(cls, report: Notice, now_s: float) -> LaneHolds:
        status = report.content
        lifted = frozenset(status.get("lifted_holds", ()))
        others = [TruckHold.of_report(hold) for hold in status.get("other_holds", ())]
        is_silent = abs(now_s - report.at_s) >= SILENT_AFTER_S
        kept = frozenset(status.get("holds", ())) - lifted
        sent = frozenset(status["sent_holds"]) if "sent_holds" in status else None
        stops = status.get("stops", ()), status.get("unlisted_stops", 0)
        return cls(report.sender, status["lane"], is_silent, kept, lifted, others, sent, *stops)

    def expects(self, hold_ids: Collection[str]) -> bool:
        """Return whether the lane should have any of these holds. A yard may have one from another gateway."""
        return self.sent is None or not (self.sent | self.kept).isdisjoint(hold_ids)

    def delivery_of(self, hold_ids: Collection[str]) -> HoldDelivery:
        """Any one of a truck's holds keeps the barrier shut. A silent lane may since have dropped an earlier one."""
        is_confirmed = self.kept.issuperset(hold_ids) if self.is_silent else not self.kept.isdisjoint(hold_ids)
        if is_confirmed:
            return "confirmed"
        if self.lifted.issuperset(hold_ids):
            return "lifted"
        return "silent" if self.is_silent else "waiting"


@dataclass(frozen=True)
class TruckHoldOverview:
    """`others` are the holds that only lanes report. They are shown to officers, and not passed on to other lanes."""

    own: HoldIndex
    others: Sequence[TruckHold] = ()
    lanes: Sequence[LaneHolds] = ()

    @classmethod
    def read(cls, store: TruckHolds, reports: Iterable[Notice], now_s: float) -> TruckHoldOverview:
        """Blocks on the disk, and raises a Problem."""
        own = store.read()
        lanes = [LaneHolds.of_report(report, now_s) for report in sorted(reports, key=lambda each: each.name)]
        reported = {hold.lift_id: hold for lane in lanes for hold in lane.others}
        lifted = set(store.lifted_among({*reported, *(hold.id for hold in reported.values())}))
        unknown = (hold for hold in reported.values() if hold.id not in own.by_id)
        return cls(own, [hold for hold in unknown if lifted.isdisjoint((hold.lift_id, hold.id))], lanes)

    @cached_property
    def holds(self) -> list[TruckHold]:
        return [*oldest_first(self.own.by_id.values()), *self.others]

    def naming(self, names: Sequence[str]) -> list[TruckHold]:
        return [*self.own.naming(names), *holds_naming(self.others, names)]

    def on(self, trip: Movement) -> list[TruckHold]:
        """Return the holds that stop a trip."""
        return self.naming(stopping_names(trip)) if self.own.by_id or self.others else []

    def of_customs(self) -> TruckHoldOverview:
        """Leave out the holds that only a yard reports. It may have invented them, and they stop nothing elsewhere."""
        yards = {lane.terminal for lane in self.lanes if lane.sent is not None}
        return TruckHoldOverview(self.own, [hold for hold in self.others if hold.by not in yards], self.lanes)

    def narrowed(self, lift_ids: Collection[str]) -> TruckHoldOverview:
        own = HoldIndex(self.own.by_id[each] for each in lift_ids if each in self.own.by_id)
        return TruckHoldOverview(own, [hold for hold in self.others if hold.lift_id in lift_ids], self.lanes)

    def is_lifted_at_lanes(self, hold: TruckHold) -> bool:
        """Return whether every customs lane has dropped a hold, as after a lift at another gateway."""
        return {hold.id in lane.lifted for lane in self.lanes if lane.sent is None} == {True}

    def stops_on(self, names: Sequence[str]) -> list[dict[str, Any]]:
        """Return the stops of customs lanes' machines on any of these names."""
        stops = (stop | {"lane": lane.lane} for lane in self.lanes if lane.sent is None for stop in lane.stops)
        return [stop for stop in stops if stop["name"] in spellings_of(names)]

    def describe(self, holds: Sequence[TruckHold]) -> dict[str, object]:
        """Return `lanes` and `elsewhere` for the holds on one truck."""
        ids = [hold.id for hold in holds]
        concerned = (lane for lane in self.lanes if lane.expects(ids))
        lanes = [{"terminal": lane.terminal, "lane": lane.lane, "state": lane.delivery_of(ids)} for lane in concerned]
        return {"lanes": lanes, "elsewhere": all(hold.is_reported for hold in holds)}

    def observations(self, gateway: str, now_s: float) -> Iterator[Observation]:
        """Conditions are shown to anybody, so they name neither the truck nor the lane that would open for it."""
        due = [hold.id for hold in self.of_customs().holds if abs(now_s - hold.at_s) >= _UNDELIVERED_AFTER_S]
        states = {lane.delivery_of([hold_id]) for lane in self.lanes for hold_id in due if lane.expects([hold_id])}
        if states & {"waiting", "silent"}:
            yield Observation("hold_undelivered", gateway, "a lane has not confirmed a hold on a truck")
        elif self.own.unsigned_count >= MAX_ORDINARY_HOLDS:
            yield Observation("hold_undelivered", gateway, TOO_MANY_HOLDS)
        if "lifted" in states:
            yield Observation("hold_lifted_elsewhere", gateway, "it has a hold that a lane was told to drop")
