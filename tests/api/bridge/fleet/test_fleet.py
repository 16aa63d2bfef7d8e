"""From messages to signed statements, with a power cut at every step: nothing is lost or duplicated."""

import itertools
import os
import random
import sqlite3
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet.fleet import Fleet, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.runner import Bridge, OutboxSender
from comity._api.bridge.report import Report
from comity._api.client.exchange import RejectedStatement
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.statement import parse_statement
from tests.api.client.onboard_support import PowerCut, power_cut_at_sync
from tests.support.contracts.corridor import make_mrn
from tests.support.lanes.fleets import MRN, RULES, SOURCE, START_MS, FakeFleetGateway, FleetAnswer, FleetParts, vehicle
from tests.support.waiting import until

TRUCK = "kz/truck/t-000"


def journey(seconds: int, *, gate_at: int = 30, order: str = MRN) -> list[Message]:
    """A state a second along the road, the last will now and then, and the gate."""
    truck = vehicle(0)
    messages = []
    for second in range(seconds):
        at_ms = START_MS + second * 1000
        reached = "GATE" if second >= gate_at else ""
        messages.append(Message(*truck.state(at_ms, second * 8.0, 0.0, order=order, reached=reached), at_ms + 40))
        if second % 20 == 10:
            messages.append(Message(*truck.connection(at_ms, broken=True), at_ms + 41))
    return messages


def ledger_of(gateway: FakeFleetGateway) -> tuple[list[int], list[str]]:
    fixes = [fix.at_ms for fix in gateway.fixes(TRUCK)]
    others = [each for each in gateway.log.values() if each.kind != "escort.position"]
    return fixes, sorted(f"{each.kind} {each.payload.get('code', '')}".strip() for each in others)


def expected(messages: list[Message], seconds: int) -> tuple[list[int], list[str]]:
    lost = sum("connection" in message.topic for message in messages)
    fixes = [START_MS + second * 1000 for second in range(seconds)]
    return fixes, sorted(["escort.incident 06"] * lost + ["escort.reach_border"])


def test_a_journey_becomes_a_track_and_incident_statements(tmp_path: Path) -> None:
    parts, gateway, messages = FleetParts(tmp_path), FakeFleetGateway(), journey(60)
    parts.fleet.take(messages)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert ledger_of(gateway) == expected(messages, 60)
    assert [each.sub for each in gateway.log.values()] == [MRN] * len(gateway.log)
    assert parts.told == []
    parts.close()


def test_repeated_late_and_reordered_messages_are_recorded_once(tmp_path: Path) -> None:
    parts, gateway, messages = FleetParts(tmp_path), FakeFleetGateway(), journey(60)
    rng = random.Random(5)
    mixed = messages + rng.sample(messages, 40)
    rng.shuffle(mixed)
    # A state that arrives before its order is known is still of its own order; wills come after the first state.
    mixed.insert(0, messages[0])
    for start in range(0, len(mixed), 7):
        parts.fleet.take(mixed[start : start + 7])
        if start % 3 == 0:
            parts.signing.sign([TRUCK])
            parts.send(gateway)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert ledger_of(gateway) == expected(messages, 60)
    parts.close()


@settings(max_examples=12, deadline=None)
@given(cuts=st.lists(st.integers(1, 12) | st.none(), min_size=4, max_size=4), seed=st.integers(0, 999))
def test_a_power_cut_at_any_moment_loses_nothing(
    cuts: list[int | None], seed: int, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """SQLite syncs by itself; the cuts are at the syncs of the outbox. What was not acknowledged comes again."""
    folder, gateway, messages = tmp_path_factory.mktemp("fleet"), FakeFleetGateway(), journey(20, gate_at=10)
    rng = random.Random(seed)
    parts = FleetParts(folder)
    groups = [messages[start : start + 5] for start in range(0, len(messages), 5)]
    for group, cut in zip(groups, itertools.cycle(cuts)):
        again = rng.random() < 0.3  # the acknowledgement was lost
        parts.fleet.take(group)
        try:
            with power_cut_at_sync(cut or 10_000):
                parts.signing.sign([TRUCK] if rng.random() < 0.5 else [])
        except PowerCut:
            parts.close()
            parts = FleetParts(folder)
        if again:
            parts.fleet.take(group)
        if rng.random() < 0.5:
            parts.send(gateway)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert ledger_of(gateway) == expected(messages, 20)
    parts.close()


def test_a_statement_final_before_it_is_marked_as_sent_is_not_signed_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    parts, gateway, messages = FleetParts(tmp_path), FakeFleetGateway(), journey(5)
    parts.fleet.take(messages)

    def full(numbers: object) -> None:
        raise sqlite3.OperationalError("database or disk is full")

    with monkeypatch.context() as patched:
        patched.setattr(parts.inbox, "handed_on", full)
        with pytest.raises(sqlite3.OperationalError):
            parts.signing.sign([TRUCK])
    parts.send(gateway)
    signed = set(gateway.log)
    assert len(signed) == 1
    parts.close()
    parts = FleetParts(tmp_path)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert set(gateway.log) == signed
    assert gateway.sent == 2
    parts.close()


def test_a_failed_disk_write_leaves_messages_unacknowledged(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    parts, gateway, messages = FleetParts(tmp_path), FakeFleetGateway(), journey(5)

    def full(*_: object) -> None:
        raise sqlite3.OperationalError("database or disk is full")

    with monkeypatch.context() as patched:
        patched.setattr(parts.inbox, "_add", full)
        patched.setattr(parts.inbox, "_prune", full)
        patched.setattr("comity._api.bridge.fleet.inbox.PRUNE_EVERY_MESSAGES", 1)
        with pytest.raises(sqlite3.OperationalError):
            parts.fleet.take(messages)
    assert parts.counts.numbers["messages"] == 0
    parts.fleet.take(messages)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert len(gateway.fixes(TRUCK)) == 5
    parts.close()


def test_a_clock_an_hour_ahead_loses_no_fix_and_reports_none_from_the_future(tmp_path: Path) -> None:
    parts, gateway = FleetParts(tmp_path), FakeFleetGateway()
    ahead = [message._replace(come_ms=message.come_ms - 3_600_000) for message in journey(30)]
    parts.fleet.take(ahead)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    times = [fix.at_ms for fix in gateway.fixes(TRUCK)]
    assert times == [START_MS - 3_600_000 + second * 1000 + 40 for second in range(30)]
    parts.close()


def test_a_clock_corrected_during_the_journey_keeps_the_track_in_order(tmp_path: Path) -> None:
    """It is an hour ahead for the first ten seconds. The batch in between is cut there, too."""
    for cut in (30, 12, 5):
        parts, gateway, truck = FleetParts(tmp_path / str(cut)), FakeFleetGateway(), vehicle(0)
        for second in range(30):
            come_ms = START_MS + second * 1000
            at_ms = come_ms + (3_600_000 if second < 10 else -40)
            parts.fleet.take([Message(*truck.state(at_ms, second * 8.0, 0.0, order=MRN), come_ms)])
            if second == cut:
                parts.signing.sign([TRUCK])
        parts.signing.sign([TRUCK])
        parts.send(gateway)
        fixes = gateway.fixes(TRUCK)
        assert [each.longitude_udeg for each in fixes] == sorted(each.longitude_udeg for each in fixes)
        assert [round(each.at_ms - START_MS, -3) for each in fixes] == [second * 1000 for second in range(30)]
        parts.close()


def test_unusable_messages_are_counted_logged_once_and_skipped(tmp_path: Path) -> None:
    parts, gateway = FleetParts(tmp_path), FakeFleetGateway()
    stranger = vehicle(9).state(START_MS, 0, 0, order=MRN)
    nonsense = [Message("uagv/v2/ACME/T-000/state", os.urandom(9), START_MS) for _ in range(50)]
    parts.fleet.take([*nonsense, Message(*stranger, START_MS), *journey(3), *nonsense])
    assert parts.counts.numbers["not understood"] == 50
    assert parts.counts.numbers["repeated"] == 50
    assert parts.told == [
        "uagv/v2/ACME/T-000/state: is not valid JSON",
        "uagv/v2/ACME/T-009/state: no truck is configured for VDA 5050 device 'ACME/T-009'",
    ]
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert len(gateway.fixes(TRUCK)) == 3
    parts.close()


def test_a_parser_bug_on_one_message_does_not_affect_others(tmp_path: Path) -> None:
    def read(topic: str, payload: bytes) -> Report:
        if payload == b"odd":
            raise ZeroDivisionError("division by zero")
        return SOURCE.read(topic, payload)

    inbox, told = Inbox(None), []
    fleet = Fleet(
        [TruckConfig(TRUCK, {"VDA 5050": "ACME/T-000"})],
        [replace(SOURCE, read=read)],
        RULES,
        inbox,
        BridgeCounters(told.append),
    )
    fleet.take([Message("uagv/v2/ACME/T-000/state", b"odd", START_MS), *journey(3)])
    assert (fleet.counts.numbers["messages"], fleet.counts.numbers["faults"]) == (4, 1)
    assert told == ["uagv/v2/ACME/T-000/state: ZeroDivisionError: division by zero"]
    inbox.close()


def test_an_unavailable_key_blocks_only_its_own_truck(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """As a key in hardware may be (`ledger.keys.token`)."""
    parts, gateway = FleetParts(tmp_path, trucks=2), FakeFleetGateway()
    parts.fleet.take([*journey(5), Message(*vehicle(1).state(START_MS, 0, 0, order=MRN), START_MS)])

    def away(*_: object) -> None:
        raise KeyUnavailable("the token does not answer")

    with monkeypatch.context() as patched:
        patched.setattr(parts.devices[TRUCK], "make", away)
        parts.signing.sign([TRUCK, "kz/truck/t-001"])
        parts.send(gateway)
    assert (len(gateway.fixes(TRUCK)), len(gateway.fixes("kz/truck/t-001"))) == (0, 1)
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert len(gateway.fixes(TRUCK)) == 5
    parts.close()


def movement_of(truck: str) -> dict[str, Any]:
    """As a gateway lists it."""
    planned = {"time_ms": START_MS}
    return {"mrn": MRN, "state": "started", "truck": truck, "planned": planned, "journey_ended_ms": None}


async def test_an_unavailable_key_does_not_block_the_movement_lookup_of_another_truck(tmp_path: Path) -> None:
    parts = FleetParts(tmp_path, trucks=2)
    other = "kz/truck/t-001"

    class Link:
        def __init__(self, name: str) -> None:
            self._name = name

        def trying_once(self) -> Link:
            return self

        async def movements(self) -> AsyncIterator[dict[str, Any]]:
            if self._name == TRUCK:
                raise KeyUnavailable("the token does not answer")
            yield movement_of(self._name)

    links: Any = {name: Link(name) for name in (TRUCK, other)}
    bridge = Bridge(parts.fleet, parts.signing, OutboxSender(parts.devices, links, parts.counts), links, batch_s=60)
    bridge._unassigned = {TRUCK, other}
    await bridge._look_up_movements(1000.0)
    assert parts.fleet._states[other].assigned == MRN
    assert "the token does not answer" in parts.told[0]
    parts.close()


async def test_a_damaged_or_failing_outbox_stops_no_other_truck(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (before := FleetParts(tmp_path, trucks=2)).close()
    damaged: Any = before.devices["kz/truck/t-001"]._queue.path
    other, gateway = "kz/truck/t-001", FakeFleetGateway()
    damaged.write_bytes(bytes(8192))
    parts = FleetParts(tmp_path, trucks=2)
    for number in (0, 1):
        state = vehicle(number).state(START_MS, 0.0, 0.0, order=make_mrn(number + 1))
        parts.fleet.take([Message(*state, START_MS + 40)])

    def keep(*_: object) -> None:
        raise OSError("input/output error")

    sending = OutboxSender(parts.devices, dict.fromkeys(parts.devices, gateway), parts.counts)
    with monkeypatch.context() as patch:
        patch.setattr(parts.devices[TRUCK], "keep", keep)
        sending.begin(parts.signing.sign(parts.devices))
        await until(lambda: parts.counts.numbers["damaged outboxes"])
    assert (parts.counts.numbers["final"], parts.counts.numbers["disk"]) == (1, 1)
    assert any(each.startswith(other) and "was damaged" in each for each in parts.told)
    sending.begin(parts.signing.sign())
    await until(lambda: parts.counts.numbers["final"] == 2)
    parts.close()


async def test_a_stale_order_id_is_ignored_once_the_journey_has_ended(
    tmp_path: Path,
) -> None:
    """VDA 5050 keeps an orderId until there is another: without this, each batch would be refused."""
    parts, gateway = FleetParts(tmp_path), FakeFleetGateway()
    refused: list[str] = []

    class Link:
        async def submit(self, raw: bytes, *, wait: str = "committed") -> FleetAnswer:
            statement = parse_statement(raw)
            if statement.kind == "escort.position" and statement.sub == MRN:
                refused.append(statement.id_hex)
                raise RejectedStatement("rejected", {"outcome": "report_after_journey", "outcome_code": 338})
            return FleetAnswer(gateway.submit(raw).final)

        async def put_attachment(self, media_type: str, data: bytes) -> bool:
            return gateway.put_attachment(media_type, data)

    sending = OutboxSender(parts.devices, {TRUCK: Link()}, parts.counts, parts.fleet.is_over)
    for start in (0, 10, 20):
        parts.fleet.take(journey(30, gate_at=99)[start : start + 10])
        sending.begin(parts.signing.sign([TRUCK]))
        await until(lambda: not sending.waiting)
    assert len(refused) == 1
    other = make_mrn(2)
    parts.fleet.take(journey(5, gate_at=99, order=other))
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert [each.sub for each in gateway.of_kind("escort.position")] == [other]
    parts.close()


def test_an_ended_journey_that_resumes_is_tracked_again(tmp_path: Path) -> None:
    """Its truck was sent back, or an officer has taken back a wrong decision. The order is the same all the time."""
    parts, gateway = FleetParts(tmp_path), FakeFleetGateway()
    states = [each for each in journey(400, gate_at=999) if each.topic.endswith("/state")]
    parts.fleet.take(states[:10])
    parts.fleet.is_over(TRUCK, MRN)
    parts.fleet.assign(TRUCK, "", asked_ms=START_MS + 10_000)
    parts.fleet.nameless()
    parts.fleet.take(states[10:20])
    assert parts.fleet.nameless() == set()  # a vehicle may stand there for days
    parts.fleet.take(states[-20:-10])
    assert parts.fleet.nameless() == {TRUCK}
    parts.fleet.assign(TRUCK, MRN, asked_ms=START_MS + 390_000)
    parts.fleet.take(states[-10:])
    parts.signing.sign([TRUCK])
    parts.send(gateway)
    assert gateway.fixes(TRUCK)[-1].at_ms == START_MS + 399_000
    parts.close()
