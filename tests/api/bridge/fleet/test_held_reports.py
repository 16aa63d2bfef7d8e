"""Reports that name no movement are held until the gateway identifies it."""

import datetime
import json
import time
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import jt808, seals
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet import fleet as fleet_module
from comity._api.bridge.fleet.fleet import SEALS, Fleet, InboxSigner, MessageSource, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.runner import Bridge, OutboxSender
from comity._api.bridge.fleet.truck import FleetRules, Journey
from comity._api.bridge.report import Incident, Place, Report
from comity._api.client.exchange import Unreachable
from tests.support.contracts.corridor import make_mrn
from tests.support.lanes.fleets import SOURCE, vehicle

TRUCK = "kz/truck/t-001"
A, B = make_mrn(1), make_mrn(2)
NOW_MS = 1_797_000_000_000
DAY_MS = 86_400_000
SOURCES = [
    SOURCE,
    MessageSource("JT/T 808", ("jt808/#",), partial(jt808.read, datum="WGS-84")),
    MessageSource(SEALS, ("seals/#",), partial(seals.read, fields=seals.SealFieldPaths("id", "code", "time"))),
]


class Bridged:
    """A fleet with one truck, whose reports name no movement."""

    def __init__(self, folder: Path, **devices: str) -> None:
        self.folder = folder
        known = {"jt808": ("JT/T 808", "1"), "vda": ("VDA 5050", "ACME/T-001")}
        self.truck = TruckConfig(TRUCK, dict(known[name] for name in devices), {"42": "KZE0000001"})
        self.start()

    def start(self) -> None:
        self.said: list[str] = []
        self.counts = BridgeCounters(self.said.append)
        self.inbox = Inbox(self.folder / "inbox.sqlite")
        self.fleet = Fleet([self.truck], SOURCES, FleetRules(), self.inbox, self.counts)

    def restart(self) -> None:
        self.inbox.close()
        self.start()

    def facts(self) -> list[tuple[str, str]]:
        rows = self.inbox._db.execute("SELECT movement, once FROM fact ORDER BY number")
        return [(movement, once.split("/")[-3]) for movement, once in rows]

    def track(self) -> list[tuple[str, int]]:
        rows = self.inbox._db.execute("SELECT movement, at_ms FROM fix ORDER BY at_ms")
        return [(movement, at_ms - NOW_MS) for movement, at_ms in rows]


def broken(at_ms: int) -> Message:
    moment = datetime.datetime.fromtimestamp(at_ms / 1000, datetime.UTC).isoformat()
    return Message("seals/42", json.dumps({"id": "42", "code": "01", "time": moment}).encode(), at_ms + 500)


def position(at_ms: int, come_ms: int | None = None) -> Message:
    moment = datetime.datetime.fromtimestamp(at_ms / 1000, jt808.ZONE).strftime("%y%m%d%H%M%S")
    body = {"alarm": 0, "status": 2, "latitude": 46_660_000, "longitude": 82_750_000, "speed": 600, "time": moment}
    message = {"header": {"msg_id": 0x200, "phone": "1"}, "body": body}
    return Message("jt808/1", json.dumps(message).encode(), at_ms if come_ms is None else come_ms)


def test_a_seal_that_breaks_before_the_movement_is_known_is_an_incident_once_it_is(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path)
    bridged.fleet.take([broken(NOW_MS)])
    assert bridged.facts() == []
    assert bridged.said == [f"{TRUCK}: seal 42 reports event 01: kept until the gateway says which movement it is on"]
    assert bridged.counts.numbers["kept for a movement"] == 1
    bridged.restart()
    bridged.fleet.take([broken(NOW_MS)])  # the broker sends it again
    assert bridged.fleet.nameless() == {TRUCK}
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS + 1000)
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS + 2000)
    assert bridged.facts() == [(A, "01")]
    assert bridged.inbox.held() == {}


def test_the_gateway_is_queried_again_the_next_day(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path)
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS)
    bridged.fleet.take([broken(NOW_MS + DAY_MS)])
    assert bridged.facts() == []
    bridged.fleet.assign(TRUCK, B, asked_ms=NOW_MS + DAY_MS + 1000)
    assert bridged.facts() == [(B, "01")]


def test_reports_after_a_journey_has_ended_wait_for_the_next_journey(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path)
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS)
    bridged.fleet.is_over(TRUCK, A)
    bridged.fleet.take([broken(NOW_MS + 5000)])
    assert bridged.facts() == []
    bridged.fleet.assign(TRUCK, B, asked_ms=NOW_MS + 6000)
    assert bridged.facts() == [(B, "01")]


def test_reports_between_two_journeys_are_ignored(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path, jt808="1")
    bridged.fleet.take([position(NOW_MS), broken(NOW_MS)])
    bridged.fleet.assign(TRUCK, "", asked_ms=NOW_MS + 1000)
    assert (bridged.facts(), bridged.track(), bridged.inbox.held()) == ([], [], {})
    assert bridged.counts.numbers["without a movement"] == 2  # the position and the alarm


def test_positions_wait_while_the_gateway_is_unreachable(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path, jt808="1")
    bridged.fleet.take([position(NOW_MS + second * 1000) for second in range(5)])
    assert bridged.track() == []
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS + 2000)  # as it was two seconds ago, for two minutes
    assert bridged.track() == [(A, second * 1000) for second in range(5)]


def test_buffered_positions_are_assigned_to_the_journey_of_their_time(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path, jt808="1")
    bridged.fleet.assign(TRUCK, A, NOW_MS - DAY_MS, asked_ms=NOW_MS - DAY_MS)
    bridged.fleet.assign(TRUCK, "", asked_ms=NOW_MS - DAY_MS // 2)
    bridged.fleet.assign(TRUCK, B, NOW_MS - DAY_MS, asked_ms=NOW_MS)  # planned then, and begun since
    times = [NOW_MS - DAY_MS + 5000, NOW_MS - 2 * DAY_MS, NOW_MS]
    bridged.fleet.take([position(at_ms, NOW_MS + 1000) for at_ms in times])
    assert bridged.track() == [(A, 5000 - DAY_MS), (B, 0)]


def test_a_bridge_that_was_offline_learns_of_the_previous_journey(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path, jt808="1")
    before = Journey(A, NOW_MS - DAY_MS, NOW_MS - DAY_MS // 2)
    bridged.fleet.assign(TRUCK, B, NOW_MS - DAY_MS // 4, (before,), asked_ms=NOW_MS)
    bridged.fleet.take([position(at_ms, NOW_MS) for at_ms in (before.since_ms, before.until_ms + 1000, NOW_MS)])
    assert bridged.track() == [(A, -DAY_MS), (B, 0)]


def test_an_unassigned_truck_keeps_one_day_of_reports_and_all_incidents(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fleet_module, "HELD_MAX", 3)
    bridged = Bridged(tmp_path, jt808="1")
    for second in range(6):
        bridged.fleet.take([position(NOW_MS + second * 1000)])
    bridged.fleet.take([broken(NOW_MS + 9000)])
    assert bridged.inbox.held() == {TRUCK: 4}
    assert bridged.counts.numbers["without a movement"] == 3


async def test_the_gateway_query_is_retried_until_it_succeeds(tmp_path: Path) -> None:
    bridged = Bridged(tmp_path)

    class Link:
        answers = False

        def trying_once(self) -> Link:
            return self

        async def movements(self) -> AsyncIterator[dict[str, Any]]:
            if not self.answers:
                raise Unreachable("no answer")
            about = {"truck": TRUCK, "planned": {"time_ms": NOW_MS - DAY_MS}, "former_trucks": []}
            yield {**about, "mrn": A, "state": "arrived", "journey_ended_ms": NOW_MS - 1000}
            yield {**about, "mrn": B, "state": "started", "journey_ended_ms": None}

    link: Any = Link()
    signing = InboxSigner(bridged.inbox, {}, bridged.counts)
    bridge = Bridge(bridged.fleet, signing, OutboxSender({}, {}, bridged.counts), {TRUCK: link}, batch_s=60)
    bridged.fleet.take([broken(NOW_MS)])
    bridge._unassigned = bridged.fleet.nameless()
    await bridge._look_up_movements(1000.0)
    assert bridged.facts() == []
    link.answers = True
    await bridge._look_up_movements(1100.0)
    assert bridged.facts() == [(B, "01")]


async def test_an_unfinished_journey_takes_no_reports_from_the_next_one(tmp_path: Path) -> None:
    """A gate has not entered that the truck arrived: the ledger has it on two movements."""
    bridged = Bridged(tmp_path, jt808="1")

    class Link:
        def trying_once(self) -> Link:
            return self

        async def movements(self) -> AsyncIterator[dict[str, Any]]:
            about = {"truck": TRUCK, "former_trucks": [], "journey_ended_ms": None}
            yield {**about, "mrn": B, "state": "started", "planned": {"time_ms": NOW_MS - 5000}}
            yield {**about, "mrn": A, "state": "overdue", "planned": {"time_ms": NOW_MS - DAY_MS}}

    link: Any = Link()
    sending = OutboxSender({}, {}, bridged.counts)
    bridge = Bridge(bridged.fleet, InboxSigner(bridged.inbox, {}, bridged.counts), sending, {TRUCK: link}, batch_s=60)
    bridged.fleet.take([position(NOW_MS - DAY_MS // 2, NOW_MS), position(NOW_MS), broken(NOW_MS)])
    bridge._unassigned = bridged.fleet.nameless()
    await bridge._look_up_movements(1000.0)
    assert (bridged.facts(), bridged.track()) == ([(B, "01")], [(A, -DAY_MS // 2), (B, 0)])


def test_reports_from_an_unset_clock_are_dated_by_arrival_time(tmp_path: Path) -> None:
    """Receivers begin at a fixed date after a flat battery."""
    bridged = Bridged(tmp_path, jt808="1")
    bridged.fleet.assign(TRUCK, A, NOW_MS - DAY_MS, asked_ms=NOW_MS)
    weeks_ms = 1000 * 7 * DAY_MS
    bridged.fleet.take([position(NOW_MS + second * 1000 - weeks_ms, NOW_MS + second * 1000) for second in range(3)])
    assert bridged.track() == [(A, 0), (A, 1000), (A, 2000)]
    old = position(NOW_MS + 5000 - weeks_ms, NOW_MS + 5000)._replace(retained=True)
    bridged.fleet.take([old])  # what the broker has kept for years may be as old as it says
    assert len(bridged.track()) == 3


def test_a_lost_connection_is_attributed_to_the_current_journey(tmp_path: Path) -> None:
    """The broker says it, with the time that the vehicle wrote when it connected: perhaps on the journey before."""
    bridged = Bridged(tmp_path, vda="1")
    bridged.fleet.assign(TRUCK, B, NOW_MS - 5000, (Journey(A, NOW_MS - DAY_MS, NOW_MS - 10_000),), asked_ms=NOW_MS)
    connected_ms = NOW_MS - DAY_MS // 2
    bridged.fleet.take([Message(*vehicle(1).connection(connected_ms, broken=True), NOW_MS + 1000)])
    assert bridged.facts() == [(B, "06")]


async def test_a_truck_that_is_sent_back_reports_its_way_home(tmp_path: Path) -> None:
    """On the same movement, whose journey was over."""
    bridged = Bridged(tmp_path, jt808="1")
    bridged.fleet.assign(TRUCK, A, asked_ms=NOW_MS)
    bridged.fleet.is_over(TRUCK, A)

    class Link:
        def trying_once(self) -> Link:
            return self

        async def movements(self) -> AsyncIterator[dict[str, Any]]:
            about = {"truck": TRUCK, "planned": {"time_ms": NOW_MS - DAY_MS}, "former_trucks": []}
            yield {**about, "mrn": A, "state": "sent_back", "journey_ended_ms": None}

    link: Any = Link()
    bridge = Bridge(
        bridged.fleet,
        InboxSigner(bridged.inbox, {}, bridged.counts),
        OutboxSender({}, {}, bridged.counts),
        {TRUCK: link},
        batch_s=60,
    )
    bridged.fleet.take([position(NOW_MS + 5000)])
    bridge._unassigned = bridged.fleet.nameless()
    await bridge._look_up_movements(1000.0)
    later_ms = time.time_ns() // 1_000_000 + 1000  # than the answer
    bridged.fleet.take([position(later_ms)])
    assert [movement for movement, _ in bridged.track()] == [A, A]


def test_a_held_report_is_stored_completely() -> None:
    incident = Incident("01", "broken", "42")
    for report in (
        Report("T", 1),
        Report("T", 2, Place(1, -2), 3, "order", "GATE", (incident,), (incident, incident), "remark"),
        Report("T", 3, lasting=()),
    ):
        assert Report.decode(report.encode()) == report
