"""Reports a lane's state to each of its gateways, and fetches the officers' orders and holds from all of them."""

import asyncio
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

from comity._api.bridge.alerts import Reason, with_timeout
from comity._api.bridge.health import DEVICE_FAULT, DeviceHealth
from comity._api.bridge.lane.core import alarms, aside
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.director import DirectedTruck
from comity._api.bridge.lane.core.events import OfficersOrder, SideHolds, Signal
from comity._api.bridge.lane.core.holds import holds_on, names_to_hold, present_stop
from comity._api.bridge.lane.core.state import Alarm, Hold
from comity._api.bridge.lane.core.visit import has_lasted
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.client.errors import ProblemError, Unreachable
from comity._api.client.exchange import ClientError
from comity._api.client.http import AsyncClient
from comity._api.protocol.lanes import (
    MAX_LOCAL_LIFTS,
    MAX_LOCAL_STOPS,
    MAX_OTHER_HOLDS,
    MAX_REASON_CHARS,
    MAX_REPORTED_HOLDS,
    SILENT_AFTER_S,
)
from comity._api.protocol.plates import Relation
from comity._api.runtime.program_metrics import LANE_OFFLINE
from comity._api.runtime.redaction import redact
from comity._ledger.keys.token import KeyUnavailable

# The name under which a wrong scale or presence sensor is reported.
_SENSORS: Final = "sensors"
# A gateway that answers so has no holds to give, and the lane goes by those that it has.
_WITHOUT_HOLDS: Final = ("not_found", "bad_request", "too_large", "storage_unavailable")
_POLL_S: Final = 0.25
# Orders come with the answer to a report, so a lane with a stopped truck reports more often.
_STOPPED_INTERVAL_S, _INTERVAL_S = 1.0, 3.0
# A gateway forgets a lift after a year, and would then take it for a new one.
_LIFT_REPORTED_S: Final = 300 * 86_400
# The limits of `api.gateway.models.lanes`.
_TEXT_CHARS, _ENTRIES = 200, 16


def _truck_status(lane: LaneContext, truck: DirectedTruck) -> dict[str, Any]:
    visit = truck.visit
    seen = visit.seen
    why, detail = present_stop(lane, visit)
    why = (why or (Reason.STOPPED if truck.is_held else "")) if truck.instruction else ""
    photos = visit.photos if why else ()
    seals = sorted(seen.seals.items(), key=lambda each: each[1] == "intact")
    return {
        "visit": visit.began_ms,
        "movement": truck.movement,
        "claimed_movement": "" if why == Reason.AMBIGUOUS else visit.movement,
        "vehicle": truck.vehicle,
        "in_lane": truck.is_in_lane,
        "since_ms": truck.aside.sent_ms
        if truck.aside and not truck.is_in_lane
        else visit.stop.blocking_ms or visit.began_ms,
        "action": truck.instruction and truck.instruction.action,
        "place": truck.aside.sent.place if truck.aside else "",
        "why": why,
        "detail": detail[:_TEXT_CHARS] if why else "",
        "held": truck.is_held,
        "holds": holds_on(lane, visit, Relation.LIKELY)[:_ENTRIES],
        "hold_names": names_to_hold(visit, truck.movement),
        "orders": truck.orders,
        "overdue": truck.aside is not None and aside.is_overdue(lane, truck.aside),
        "read": {
            "reported_plates": [*dict.fromkeys(reading.reported for reading in visit.plates)][:_ENTRIES],
            "vehicle": seen.vehicle,
            "other_plates": [each for each in visit.front_plates if each != seen.vehicle][:_ENTRIES],
            "trailer": seen.trailer,
            "containers": [*seen.containers, *seen.garbled][:_ENTRIES],
            "seals": [{"id": number, "state": state} for number, state in seals[:_ENTRIES]],
            "mass_g": seen.mass_g,
        },
        "photos": [{name: text[:_TEXT_CHARS] for name, text in each._asdict().items()} for each in photos],
    }


def _hold_status(hold_id: str, hold: Hold) -> dict[str, Any]:
    status = {"id": hold_id, "names": hold.names, "by": hold.by, "since_ms": hold.since_ms, "entry": hold.entry}
    return status | ({"closure": {"id": hold.alarm.id, "since_ms": hold.alarm.heard_ms}} if hold.alarm else {})


def _alarm_status(lane: LaneContext, alarm: Alarm) -> dict[str, Any]:
    is_required = alarm.source in lane.rules.required
    return {"since_ms": alarm.heard_ms, "source": alarm.source[:_TEXT_CHARS], "required": is_required}


def _order_of(sent: Mapping[str, Any], lifted: Sequence[str] = ()) -> OfficersOrder:
    about = (sent[name] for name in ("id", "order", "visit", "movement", "by"))
    closing = tuple(sent.get("other_movements", ())), sent.get("decided", False), sent.get("reason", "")
    holds = None if sent.get("holds") is None else tuple(sent["holds"])
    return OfficersOrder._make((*about, *closing, tuple(lifted), holds))


def report_to_all(lane: Lane, reporters: Sequence[StatusReporter]) -> None:
    """Have a lane ask all its gateways for holds, because an officer may have used any of them."""

    async def refresh_holds(*, even_if_current: bool = False) -> None:
        due = [each for each in reporters if (even_if_current or not each.is_current) and not each.is_down_alone]
        reports = (reporter.refresh_holds(even_if_current=even_if_current) for reporter in due)
        results = await asyncio.gather(*reports, return_exceptions=True)
        require_current_holds()
        has_recent_holds = not even_if_current and any(reporter.is_current for reporter in reporters)
        for error in filter(None, results):
            if not (isinstance(error, ClientError) and has_recent_holds):
                raise error

    def require_current_holds() -> None:
        if any(each.is_behind for each in reporters) and not any(each.is_up_to_date for each in reporters):
            raise ClientError("its gateway is still reading the log, and does not know which trucks are held")

    lane.refresh_holds = refresh_holds
    lane.require_current_holds = require_current_holds
    for reporter in reporters:
        reporter.peers = reporters


class StatusReporter:
    """Reports to one gateway. `devices` names those of the lane. `warn` logs why reports fail."""

    def __init__(
        self, lane: Lane, link: AsyncClient, health: DeviceHealth, devices: Sequence[str], warn: Callable[[str], None]
    ) -> None:
        self._lane, self._link, self._health, self._devices, self._log = lane, link, health, devices, warn
        self._uploading: asyncio.Task[None] | None = None
        self._answered_ms = 0
        self._reached_ms = 0  # when the first report of the present connection began
        self._failed_ms: int | None = None  # when the last report began, if it has failed
        self._listed: Collection[str] = ()  # the ids of this gateway's holds
        self.error: Exception | None = None  # why the last regular report has failed
        self.is_behind = False  # whether its last answer may have lacked signed holds
        self._is_cut_off = False  # whether it could reach no validator then
        self.peers: Sequence[StatusReporter] = (self,)
        report_to_all(lane, self.peers)

    @property
    def is_current(self) -> bool:
        return not self.is_behind and not has_lasted(self._answered_ms, self._lane.clock_ms(), SILENT_AFTER_S)

    @property
    def is_up_to_date(self) -> bool:
        """Whether it has what a gateway that is behind may lack."""
        return self.is_current and self._failed_ms is None and not self._is_cut_off

    @property
    def is_down_alone(self) -> bool:
        """Whether it has failed while another gateway answered. A failure in a common outage says nothing of now."""
        failed_ms = self._failed_ms
        answering = (peer for peer in self.peers if peer.is_current and peer._failed_ms is None)
        return failed_ms is not None and any(peer._reached_ms <= failed_ms for peer in answering)

    async def refresh_holds(self, *, even_if_current: bool = False) -> None:
        """After a restart or an outage, the lane must not be quicker than the news of a hold."""
        if even_if_current or not self.is_current:
            try:
                await self.report(self.status())
            except ProblemError as error:
                may_have_new_hold = even_if_current and error.code == "storage_unavailable"
                if may_have_new_hold or error.code not in _WITHOUT_HOLDS:
                    raise
            self._answered_ms = self._lane.clock_ms()

    def _holds(self) -> dict[str, Any]:
        """Say which holds the lane keeps, and where it differs from this gateway."""
        lane = self._lane.core.lane
        lifted = {*lane.state.lifted_holds, *lane.local.lifted}
        holds = lane.state.holds
        others = [name for name in holds if name not in self._listed and name not in lifted]
        others.sort(key=lambda name: holds[name].alarm is None)  # no other lane could pass these on
        return {
            # Those that this gateway no longer lists come first, because the lane must hear whether they were lifted.
            "holds": sorted(holds, key=lambda name: name in self._listed)[:MAX_REPORTED_HOLDS],
            "heeds_current": True,
            "lifted_holds": sorted(lifted.intersection(self._listed))[:MAX_REPORTED_HOLDS],
            "other_holds": [_hold_status(name, holds[name]) for name in others[:MAX_OTHER_HOLDS]],
            "local_lifts": self._local_lifts(),
        }

    def _local_lifts(self) -> list[dict[str, Any]]:
        lane = self._lane.core.lane
        holds = lane.state.holds
        reasons = {name: "" for name in lane.local.lifted if name in holds}
        if reasons:
            with suppress(OSError):  # the gateway must learn of the lift even without its reason
                reasons = self._lane.stops.lift_reasons(time.time() - _LIFT_REPORTED_S)
        names = [name for name in reasons if name in holds][:MAX_LOCAL_LIFTS]
        return [_hold_status(name, holds[name]) | {"reason": reasons[name][:MAX_REASON_CHARS]} for name in names]

    def _local_stops(self) -> dict[str, Any]:
        reasons = self._lane.core.lane.local.stops
        stops = []
        for name in [*reasons][:MAX_LOCAL_STOPS]:
            since_ms = 0
            with suppress(OSError):  # it may have been lifted a moment ago
                since_ms = self._lane.stops.placed_ms(name)
            reason = redact(reasons[name])[:_TEXT_CHARS]
            stops.append({"name": name[:_TEXT_CHARS], "reason": reason, "since_ms": since_ms})
        return {"stops": stops, "unlisted_stops": len(reasons) - len(stops)}

    def status(self) -> dict[str, Any]:
        """Return the body of `PUT /v1/lanes/status`."""
        lane = self._lane
        if fault := lane.core.tracker.fault(lane.clock_ms()):
            self._health.fault(_SENSORS, DEVICE_FAULT, fault)
        else:
            self._health.recovered(_SENSORS)
        devices = dict.fromkeys(self._devices, "") | self._health.faults()
        return {
            "lane": lane.rules.name,
            "step": lane.rules.border_step or lane.rules.signs[-1],
            "now_ms": lane.clock_ms(),
            "side_exit": lane.rules.side_exit.place if lane.rules.side_exit else "",
            "unconfirmed_barrier": lane.rules.unconfirmed_barrier,
            "devices": [{"name": name[:_TEXT_CHARS], "fault": fault} for name, fault in devices.items()],
            "trucks": [_truck_status(lane.core.lane, truck) for truck in lane.director.trucks()],
            "alarms": [_alarm_status(lane.core.lane, alarm) for alarm in alarms.shown(lane.core.lane)],
            "created_ms": lane.core.state.created_ms,
            **self._holds(),
            **self._local_stops(),
            "results": lane.core.state.results,
        }

    async def report(self, status: dict[str, Any]) -> None:
        """Raises ClientError, KeyUnavailable or OSError."""
        began_ms = self._lane.clock_ms()
        try:
            answer = await with_timeout(self._link._report_lane(status))
        except ClientError:
            self._failed_ms = began_ms
            if self.is_behind:  # from now on this is an outage, and the earlier answer does not count
                self.is_behind, self._answered_ms = False, 0
            raise
        self.is_behind = not answer.get("current", True)
        self._is_cut_off = answer.get("cut_off", False)
        if not self.is_current or self._failed_ms is not None:
            self._reached_ms = began_ms
        self._failed_ms = None
        self._answered_ms = self._lane.clock_ms()
        if answer.get("replaced"):
            self._lane.apply(Signal.REPLACED)
        for each in answer["orders"]:
            self._lane.order(_order_of(each, answer.get("lifted", ())))
        # These come last, because a hold may be newer than an order to release.
        holds = {
            hold["id"]: Hold(tuple(hold["names"]), hold["by"], hold.get("since_ms", 0), hold.get("entry", 0))
            for hold in answer.get("holds", ())
        }
        self._listed = holds.keys()
        self._lane.apply(SideHolds(holds, answer.get("lifted", ())))
        if answer["wanted_photos"] and (self._uploading is None or self._uploading.done()):
            self._uploading = asyncio.create_task(self._upload(answer["wanted_photos"]))

    async def _upload(self, names: Sequence[str]) -> None:
        for name in names:
            with suppress(ClientError, KeyUnavailable):  # the gateway asks again
                if photo := self._lane.photos.get(name):
                    await self._link._put_lane_photo(name, photo)

    async def run(self) -> None:
        """Report until cancelled: at once when an officer or a carrier needs to know, and otherwise now and then."""
        reported = None
        due_s = 0.0
        offline = LANE_OFFLINE.labels(self._lane.rules.name)
        try:
            while True:
                status, pause_s = self.status(), _POLL_S
                trucks = [each if each["why"] else (each["movement"], each["action"]) for each in status["trucks"]]
                news = trucks, *(status[name] for name in ("results", "devices", "alarms", "holds", "lifted_holds"))
                if news != reported or time.monotonic() >= due_s:
                    is_stopped = any(each["why"] for each in status["trucks"])
                    try:
                        await self.report(status)
                        offline.set(0)
                        reported = news
                        self.error = None
                        due_s = time.monotonic() + (_STOPPED_INTERVAL_S if is_stopped else _INTERVAL_S)
                    except (ClientError, KeyUnavailable, OSError, KeyError, TypeError) as error:
                        if self.error is None:
                            self._log(f"the lanes' screen cannot show this lane: {error}")
                        self.error = error
                        offline.set(all(isinstance(peer.error, Unreachable) for peer in self.peers))
                        pause_s = _INTERVAL_S
                await asyncio.sleep(pause_s)
        finally:
            if self._uploading is not None:
                self._uploading.cancel()
