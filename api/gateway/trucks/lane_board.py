"""Stores the live state of an authority's lanes, the photos of stopped trucks, and the orders that lanes will fetch.

### What the gateway keeps

For the lanes' screen, the gateway keeps each lane's latest report, its photos and the officers' orders. None of this is
on the ledger or in Comity's backups. Gateways that share their storage show the same lanes.

- A lane reports every three seconds, and every second while it has a stopped truck. After eight seconds without a
  report it is silent: its trucks, photos and instructions are no longer shown. After 30 seconds it is in the
  officers' queue, and after a day it is forgotten.
- The gateway keeps a truck's photo, of at most 2 MiB, for the screen only while the truck is stopped or stands aside.
  It neither accepts nor shows a photo that has been erased. A photo that the lane names in a signed statement is stored
  separately, for as long as other attachments.
- For a year, it remembers when each lane's data began, so that it notices
  [a replaced lane](docs/reference/holds.md#repeated-and-lost-alarms).
- An order that the lane has not fetched within ten seconds expires.
- For ten minutes, an order that is repeated with the same `Idempotency-Key` gets its first receipt, and does nothing.
  A proxy may repeat any request, so give each order a key, as the console and the commands do.
"""

from __future__ import annotations

import base64
import secrets
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from typing import Any, Final

import structlog

from comity._api.gateway.files.notices import Notice, NoticeRules, NoticeStore
from comity._api.gateway.holds.delivery import LaneHolds, TruckHoldOverview
from comity._api.gateway.holds.hold import TruckHold, holds_naming
from comity._api.gateway.holds.store import TruckHolds
from comity._api.gateway.trucks.gate_alerts import MAX_LANES, MAX_LANES_PER_TERMINAL
from comity._api.protocol.conditions import Observation
from comity._api.protocol.lanes import MAX_LOCAL_LIFTS, MAX_ORDERS_PER_LANE, SILENT_AFTER_S, is_alarm_hold
from comity._api.protocol.problems import Problem
from comity._contracts.escort.lane_steps import LANE_STEPS

MAX_PHOTOS, MAX_PHOTOS_PER_LANE = 512, 48
# A lane that only restarts calls nobody.
_ALERT_AFTER_MS: Final = 30_000
_STATES: Final = NoticeRules("lane", 86_400.0, MAX_LANES, MAX_LANES_PER_TERMINAL, "too many lanes report their state")
_PHOTOS: Final = NoticeRules("lane_photo", 3600.0, MAX_PHOTOS, MAX_PHOTOS_PER_LANE, "too many photos of stopped trucks")
_ORIGINS: Final = NoticeRules("lane_origin", 366 * 86_400.0, 10 * MAX_LANES, MAX_LANES, "too many lanes were named")
_ORDERS: Final = NoticeRules("lane_order", 10.0, MAX_LANES, MAX_ORDERS_PER_LANE, "too many orders wait for this lane")
_RECEIPTS: Final = NoticeRules("lane_receipt", 600.0, 100_000, 2_000, "too many orders within ten minutes")

log = structlog.get_logger("comity.api.gateway.trucks.lane_board")


def _key(terminal: str, lane: str) -> str:
    return f"{terminal} {lane}"  # no id has a space


def _photos_in(status: Mapping[str, Any]) -> list[str]:
    return [photo["sha256"] for truck in status["trucks"] for photo in truck["photos"]][:MAX_PHOTOS_PER_LANE]


def _assumed_orders(truck: Mapping[str, Any]) -> list[str]:
    """A report need not list its orders, and its truck must still be held. A lane answers `not_now` to a misfit."""
    orders = ["read_again", "aside"] if truck["in_lane"] and truck["action"] == "wait" else ["recall", "dismiss"]
    return [*orders, "release" if truck["held"] else "hold"]


def _milestones_at(step: str) -> list[str]:
    if step not in LANE_STEPS:
        return []
    # A lane that seals also loads, and a truck may come to the entry without an offer.
    earlier = {"seal": LANE_STEPS["load"].due, "accept": ("at_border",)}.get(step, ())
    return [*earlier, *LANE_STEPS[step].due, *LANE_STEPS[step].done]


class LaneBoard:
    """Calls block on the disk, and raise a Problem. `is_erased` takes the SHA-256 of a photo."""

    def __init__(
        self, notices: NoticeStore, is_erased: Callable[[bytes], bool], clock_s: Callable[[], float] = time.time
    ) -> None:
        self._notices, self._is_erased, self._clock_s = notices, is_erased, clock_s
        self.holds = TruckHolds(notices, clock_s)

    def report(
        self,
        terminal: str,
        status: dict[str, Any],
        holds_for_yard: Callable[[Sequence[TruckHold]], list[TruckHold]] | None = None,
    ) -> dict[str, Any]:
        """Store a lane's state. Return its open orders, this side's holds, and the photos that it should upload.

        For a yard, `holds_for_yard` selects what it may learn of the holds.
        """
        if holds_for_yard is not None:
            status = status | {"sent_holds": [hold.id for hold in holds_for_yard(self.holds.all())]}
        key, now_s, shown = _key(terminal, status["lane"]), self._clock_s(), _photos_in(status)
        report = Notice(key, terminal, now_s, status)
        self._notices.put(_STATES, report)
        kept = self._notices.senders(_PHOTOS, now_s)
        for name in [name for name, sender in kept.items() if sender == key and name not in shown]:
            self._notices.remove_notice(_PHOTOS, name)
        wanted = [each for each in shown if each not in kept and not self._is_erased(bytes.fromhex(each))]
        # The holds are read after the orders, so that no lane closes an alarm before it has the hold.
        orders = [each for each in self._notices.all(_ORDERS, now_s) if each.sender == key]
        holds = self.holds.all()
        try:
            self._record_local_lifts(report, holds)
        except Problem as problem:  # a lane must get its holds, and reports its lifts again
            log.error("hold_not_updated", terminal=terminal, error=str(problem))
        return {
            "holds": [
                {
                    "id": hold.id,
                    "names": hold.names,
                    "by": hold.by,
                    "since_ms": int(hold.at_s * 1000),
                    "entry": hold.entry,
                }
                for hold in (holds if holds_for_yard is None else holds_for_yard(holds))
            ],
            "lifted": self._lifted(
                LaneHolds.of_report(report, now_s), {*status.get("holds", ())} - {hold.id for hold in holds}
            ),
            "orders": [{"id": each.name, **each.content} for each in orders if each.name not in status["results"]],
            "wanted_photos": wanted[: max(0, MAX_PHOTOS - len(kept))],
            **({"replaced": True} if self._is_replaced(report) else {}),
        }

    def _record_local_lifts(self, report: Notice, holds: Sequence[TruckHold]) -> None:
        own = {hold.id: hold for hold in holds}
        lifts = report.content.get("local_lifts")
        # A lane that leaves this list out, or whose list is full, still says which of this gateway's holds it ignores.
        if lifts is None or len(lifts) >= MAX_LOCAL_LIFTS:
            ignored = [{"id": name, "reason": ""} for name in report.content.get("lifted_holds", ()) if name in own]
            lifts = [*(lifts or ()), *ignored]
        for lift in lifts:
            hold = own.get(lift["id"]) or TruckHold.of_report(lift)
            self.holds.record_lifted_at_lane(report, hold, lift["reason"])

    def _is_replaced(self, report: Notice) -> bool:
        """Return whether a lane has reported here with other data. The answer stays the same, in case it is lost."""
        created_ms = report.content.get("created_ms", 0)
        known = self._notices.one(_ORIGINS, report.name, report.at_s)
        if known is not None and known.content["created_ms"] == created_ms:
            origin = known.content
        else:
            origin = {"created_ms": created_ms, "is_replaced": known is not None and created_ms > 0}
        if known is None or known.content != origin or abs(report.at_s - known.at_s) >= _STATES.kept_s:
            with suppress(Problem):  # a lane must get its holds even if there is no room for this
                self._notices.put(_ORIGINS, report._replace(content=origin))
        return bool(origin["is_replaced"])

    def lanes(self) -> list[dict[str, Any]]:
        """Return every lane. Durations are as of now, so that neither a lane's clock nor a browser's matters."""
        now_s, rows = self._clock_s(), []
        for notice in sorted(self._notices.all(_STATES, now_s), key=lambda each: each.name):
            status, age_ms = notice.content, round(abs(now_s - notice.at_s) * 1000)
            lane_ms, is_silent = status.pop("now_ms") + age_ms, age_ms >= SILENT_AFTER_S * 1000
            for truck in status["trucks"]:
                truck["waited_ms"] = max(0, lane_ms - truck["since_ms"])
                if truck.get("orders") is None:
                    truck["orders"] = _assumed_orders(truck)
            for name in ("holds", "lifted_holds", "other_holds", "local_lifts", "alarms", "created_ms"):
                status.pop(name, None)
            for name in ("stops", "unlisted_stops", "sent_holds"):
                status.pop(name, None)
            status["milestones"] = _milestones_at(status["step"])
            withheld: dict[str, Any] = {"trucks": [], "devices": []} if is_silent else {}
            rows.append({"terminal": notice.sender, **status, "age_ms": age_ms, "silent": is_silent, **withheld})
        return rows

    def _lifted(self, lane: LaneHolds, hold_ids: set[str]) -> list[str]:
        """Return those of a lane's holds that were lifted here: as this gateway's own, or as that lane reports them."""
        ids = {hold_id: hold_id for hold_id in hold_ids}
        ids |= {hold.lift_id: hold.id for hold in lane.others if hold.id in hold_ids}
        return sorted({ids[name] for name in self.holds.lifted_among(ids)})

    def hold_overview(self) -> TruckHoldOverview:
        now_s = self._clock_s()
        own = self.holds.all()
        reports = sorted(self._notices.all(_STATES, now_s), key=lambda each: each.name)
        lanes = [LaneHolds.of_report(report, now_s) for report in reports]
        reported = {hold.lift_id: hold for lane in lanes for hold in lane.others}
        lifted = self.holds.lifted_among({*reported, *(hold.id for hold in reported.values())})
        known = {*(hold.id for hold in own), *lifted}
        others = [hold for name, hold in reported.items() if known.isdisjoint((name, hold.id))]
        return TruckHoldOverview(own, others, lanes)

    def truck_hold_observations(self, gateway: str) -> list[Observation]:
        return [*self.hold_overview().observations(gateway, self._clock_s())]

    def silence_alerts(self) -> list[dict[str, Any]]:
        """Return a gate's alert for each lane that has stopped reporting."""
        now_s = self._clock_s()
        alert = {"why": "lane_silent", "detail": "", "movement": "", "there": [], "missing": [], "device": ""}
        return [
            {"terminal": notice.sender, "lane": notice.content["lane"], "since_ms": int(notice.at_s * 1000), **alert}
            for notice in self._notices.all(_STATES, now_s)
            if abs(now_s - notice.at_s) * 1000 >= _ALERT_AFTER_MS
        ]

    def open_alarm(self, terminal: str, lane: str, since_ms: int) -> dict[str, Any] | None:
        """Return an alarm as its lane has last reported it, with the `milestones` of the trucks that may be there."""
        report = self._notices.one(_STATES, _key(terminal, lane), self._clock_s())
        status = report.content if report else {}
        for alarm in status.get("alarms", ()):
            if alarm["since_ms"] == since_ms:
                return {**alarm, "milestones": _milestones_at(status["step"])}
        return None

    def receipt(self, order_id: str) -> dict[str, Any] | None:
        """Return the receipt of an order that has been given already."""
        stored = self._notices.one(_RECEIPTS, order_id, self._clock_s())
        return stored.content if stored else None

    def order(
        self,
        terminal: str,
        lane: str,
        order: dict[str, Any],
        names: Sequence[str] = (),
        receipt: dict[str, Any] | None = None,
    ) -> str:
        """Leave an order for a lane, and return its id. A hold or its lift counts for every lane.

        `names` are those that the ledger has for the order's truck. `close_alarm` holds them all. `receipt` has the
        order's `id`, and is kept for a repetition.
        """
        status = next((row for row in self.lanes() if (row["terminal"], row["lane"]) == (terminal, lane)), None)
        if status is None or status["silent"]:
            raise Problem("bad_request", "lane: it does not report to this gateway now, so the order was not sent")
        receipt = receipt or {"id": secrets.token_hex(8)}
        name: str = receipt["id"]
        truck = next((truck for truck in status["trucks"] if truck["visit"] == order.get("visit")), None)
        with self._notices._transaction("notices"):
            if self.receipt(name):
                return name
            self._notices.put(_RECEIPTS, Notice(name, _key(terminal, lane), self._clock_s(), receipt))
            if order["order"] == "close_alarm":
                self.holds.place_for_alarm(name, names, order["by"], order.get("reason", ""))
            elif truck and truck["orders"] and order["movement"] in ("", truck["movement"]):
                self._change_holds(name, order, truck, names)
            holds_for_alarm = order["order"] == "close_alarm" and bool(names)
            changes_holds = holds_for_alarm or order["order"] in ("hold", "release")
            if changes_holds:  # the lane may be a warehouse's, and the reason is for customs
                order = {field: value for field, value in order.items() if field != "reason"}
            self._notices.put(_ORDERS, Notice(name, _key(terminal, lane), self._clock_s(), order))
        return name

    def lift_once(
        self, order_id: str, receipt: dict[str, Any], holds: Sequence[TruckHold], officer: str, reason: str
    ) -> None:
        """Lift holds by an order that needs no lane. A repetition must not lift those of a newer alarm."""
        with self._notices._transaction("notices"):
            if not self.receipt(order_id):
                self._notices.put(_RECEIPTS, Notice(order_id, officer, self._clock_s(), receipt))
                self.holds.lift([hold.lift_id for hold in holds], officer, reason, holds)

    def _change_holds(
        self, order_id: str, order: Mapping[str, Any], truck: Mapping[str, Any], on_record: Sequence[str] = ()
    ) -> None:
        known_as = [truck["movement"], truck["vehicle"]]  # a report need not give `hold_names` or `holds`
        if order["order"] == "hold":
            for number, names in enumerate(truck.get("hold_names") or [known_as]):
                # A lane that may not read the record names only its cameras' readings, which match no movement here.
                with_plate = dict.fromkeys((*names, truck["vehicle"]))
                self.holds.place(f"{order_id}-{number}", list(with_plate), order["by"], reason=order.get("reason", ""))
        elif order["order"] == "release":
            holds = self.hold_overview().holds
            listed = truck.get("holds")
            if listed is None:
                listed = [hold.id for hold in holds_naming(holds, known_as)]
            listed = [hold_id for hold_id in listed if hold_id in order.get("holds", listed)]
            # The terminal chose those ids, so the hold of a movement or an alarm is lifted only if the officer saw it.
            read = truck["read"]
            seen = [read["vehicle"], read.get("trailer", ""), *read.get("containers", ())]
            shown = holds_naming(holds, [*known_as, *on_record, *seen])
            shown += [hold for hold in holds if not hold.movement and not is_alarm_hold(hold.id)]
            known = {hold.id for hold in holds}
            hold_ids = [hold.lift_id for hold in holds if hold.id in listed and hold in shown]
            # Without its names, the lift of an alarm's hold could not become a task.
            hold_ids += [hold_id for hold_id in listed if hold_id not in known and not is_alarm_hold(hold_id)]
            self.holds.lift(hold_ids, order["by"], order.get("reason", ""), holds)

    def _lanes_showing(self, name: str) -> list[dict[str, Any]]:
        lanes = [each for each in self.lanes() if name in _photos_in(each)]
        return [] if not lanes or self._is_erased(bytes.fromhex(name)) else lanes

    def keep_photo(self, terminal: str, name: str, photo: bytes) -> None:
        lane = next((each for each in self._lanes_showing(name) if each["terminal"] == terminal), None)
        if lane is None:
            raise Problem("not_found")
        if sha256(photo).hexdigest() != name:
            raise Problem("attachment_differs", "the photo does not have the SHA-256 of its address")
        content = {"jpeg": base64.b64encode(photo).decode()}
        self._notices.put(_PHOTOS, Notice(name, _key(terminal, lane["lane"]), self._clock_s(), content))

    def photo(self, name: str) -> bytes:
        notice = self._notices.one(_PHOTOS, name, self._clock_s()) if self._lanes_showing(name) else None
        if notice is None:
            raise Problem("not_found")
        return base64.b64decode(notice.content["jpeg"])

    def sweep_orders(self) -> None:
        """Delete the expired orders."""
        self._notices.sweep(_ORDERS, self._clock_s())

    def sweep(self) -> None:
        """Delete what has expired, the photos of silent lanes, and those that have been erased."""
        for rules in (_STATES, _PHOTOS, _ORDERS, _RECEIPTS):
            self._notices.sweep(rules, self._clock_s())
        kept = self._notices.senders(_PHOTOS, self._clock_s())
        shown = {name for each in self.lanes() for name in _photos_in(each)}
        for name in kept:
            if name not in shown or self._is_erased(bytes.fromhex(name)):
                self._notices.remove_notice(_PHOTOS, name)
