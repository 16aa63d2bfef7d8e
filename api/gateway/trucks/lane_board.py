"""Stores the live state of an authority's lanes, the photos of stopped trucks, and the orders that lanes will fetch.

### What the gateway keeps

For the lanes' screen, the gateway keeps each lane's latest report, its photos and the officers' orders. None of this is
on the ledger or in Comity's backups. Gateways that share their storage show the same lanes.

- A lane reports every three seconds, and every second while it has a stopped truck. After eight seconds without a
  report, the screen no longer shows the lane's trucks, photos and instructions. After 30 seconds the lane is in the
  officers' queue, and after a day it is forgotten.
- The gateway keeps a truck's photo, of at most 2 MiB, for the screen only while the truck is stopped or stands aside.
  It neither accepts nor shows a photo that has been erased. A photo that the lane names in a signed statement is stored
  separately, for as long as other attachments.
- For a year, the gateway remembers when each lane's data began, so that it notices
  [a replaced lane](docs/reference/holds.md#repeated-and-lost-alarms).
- An order that the lane has not fetched within ten seconds expires.
- A proxy may repeat a request, so give each order an `Idempotency-Key`. For ten minutes, a repeat then gets the first
  receipt, and does nothing.
"""

import base64
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from hashlib import sha256
from typing import Any, Final

from comity._api.gateway.files.notices import Notice, NoticeRules, NoticeStore
from comity._api.gateway.trucks.gate_alerts import MAX_LANES, MAX_LANES_PER_TERMINAL
from comity._api.protocol.lanes import MAX_ORDERS_PER_LANE, SILENT_AFTER_S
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


def lane_key(terminal: str, lane: str) -> str:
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

    def report(self, terminal: str, status: dict[str, Any]) -> dict[str, Any]:
        """Store a lane's state. Return its open orders, and the photos that it should upload."""
        key, now_s, shown = lane_key(terminal, status["lane"]), self._clock_s(), _photos_in(status)
        report = Notice(key, terminal, now_s, status)
        self._notices.put(_STATES, report)
        kept = self._notices.senders(_PHOTOS, now_s)
        for name in [name for name, sender in kept.items() if sender == key and name not in shown]:
            self._notices.remove_notice(_PHOTOS, name)
        wanted = [each for each in shown if each not in kept and not self._is_erased(bytes.fromhex(each))]
        orders = [each for each in self._notices.all(_ORDERS, now_s) if each.sender == key]
        return {
            "orders": [{"id": each.name, **each.content} for each in orders if each.name not in status["results"]],
            "wanted_photos": wanted[: max(0, MAX_PHOTOS - len(kept))],
            **({"replaced": True} if self._is_replaced(report) else {}),
        }

    def reports(self) -> list[Notice]:
        """Return each lane's latest report."""
        return self._notices.all(_STATES, self._clock_s())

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
            for name in ("stops", "unlisted_stops", "sent_holds", "heeds_current"):
                status.pop(name, None)
            status["milestones"] = _milestones_at(status["step"])
            withheld: dict[str, Any] = {"trucks": [], "devices": []} if is_silent else {}
            rows.append({"terminal": notice.sender, **status, "age_ms": age_ms, "silent": is_silent, **withheld})
        return rows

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
        report = self._notices.one(_STATES, lane_key(terminal, lane), self._clock_s())
        status = report.content if report else {}
        for alarm in status.get("alarms", ()):
            if alarm["since_ms"] == since_ms:
                return {**alarm, "milestones": _milestones_at(status["step"])}
        return None

    def receipt(self, order_id: str) -> dict[str, Any] | None:
        """Return the receipt of an order that has been given already."""
        stored = self._notices.one(_RECEIPTS, order_id, self._clock_s())
        return stored.content if stored else None

    def truck(self, terminal: str, lane: str, visit: int) -> dict[str, Any] | None:
        """Return a visit's truck, or None if it has left. Raises Problem if the lane could not be given an order."""
        status = next((row for row in self.lanes() if (row["terminal"], row["lane"]) == (terminal, lane)), None)
        if status is None or status["silent"]:
            raise Problem("bad_request", "lane: it does not report to this gateway now, so the order was not sent")
        return next((truck for truck in status["trucks"] if truck["visit"] == visit), None)

    def once(self, order_id: str, sender: str, receipt: dict[str, Any], act: Callable[[], None]) -> None:
        """Carry out an order and keep its receipt, in one transaction, unless it has a receipt already."""
        with self._notices._transaction("notices"):
            if not self.receipt(order_id):
                self._notices.put(_RECEIPTS, Notice(order_id, sender, self._clock_s(), receipt))
                act()

    def order(
        self,
        terminal: str,
        lane: str,
        order: dict[str, Any],
        receipt: dict[str, Any],
        change_holds: Callable[[], None] | None = None,
    ) -> None:
        """Leave an order for a lane, together with what it does to the holds. `receipt` has the order's `id`."""
        self.truck(terminal, lane, order.get("visit", 0))
        if change_holds is not None:  # the lane may be a warehouse's, and the reason is for customs
            order = {field: value for field, value in order.items() if field != "reason"}

        def act() -> None:
            if change_holds is not None:
                change_holds()
            self._notices.put(_ORDERS, Notice(receipt["id"], lane_key(terminal, lane), self._clock_s(), order))

        self.once(receipt["id"], lane_key(terminal, lane), receipt, act)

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
        self._notices.put(_PHOTOS, Notice(name, lane_key(terminal, lane["lane"]), self._clock_s(), content))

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
