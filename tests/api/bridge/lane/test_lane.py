"""A gate lane against the real contracts: from device readings to the open barrier."""

import asyncio
import json
import time
from pathlib import Path

import pytest

from comity._api.bridge import alerts, health
from comity._api.bridge.drivers.indicators.driver import Weighing
from comity._api.bridge.drivers.weighbridge import TcpLineSource, Weighbridge
from comity._api.bridge.lane.core.readings import weighing
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.report import Unreadable
from comity._api.client.exchange import ClientError, Unreachable, error_of
from comity._api.messages import catalogue
from comity._ledger.keys.token import KeyUnavailable
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    JPEG,
    PHOTO,
    PLATE,
    SEALS,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
    SubmitAnswer,
    ledger_at,
)
from tests.support.proofs.proving import Proven, signed
from tests.support.waiting import PATIENCE_S, until


async def test_a_vehicle_is_offered_and_the_barrier_opens_once_it_is_final(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"), final=False)
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    gate.see_all()
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 0)
    link.final = True
    await gate.go()
    assert (link.said, gate.barrier.opened, link.photos) == (["offer"], 1, [JPEG])
    assert gate.rows == []


async def test_a_gateway_response_without_proof_does_not_open_the_barrier(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border"), signers=("kz-kgd-1",)), ("offer",))
    gate.see_all()
    gate.now_ms += 91_000
    await gate.go()
    assert gate.barrier.opened == 0
    assert "a person is needed: the gateway gives no answer that helps: the proof of the movement" in gate.told[0]


async def test_the_gate_reports_the_border_and_waits_for_the_truck_to_do_so(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"))
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    gate.see_all()
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["reach_border"], 0)
    link.ledger.must("escort.reach_border", "kz/truck/t-001", c.MRN)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["reach_border", "offer"], 1)


async def test_the_destination_accepts_a_truck_that_matches(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)

    gate.see_all()
    await gate.go()

    assert link.said == ["accept"]
    assert gate.barrier.opened == 1


async def test_a_difference_at_the_destination_is_a_dispute_until_both_sides_resolve_it(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)
    gate.see_all(c.MASS // 2)
    await gate.go()
    assert link.ledger.movement(c.MRN).state == "disputed"
    assert gate.barrier.opened == 0

    for officer in ("kz-kgd/officer", "cn-gacc/officer"):
        link.ledger.must("escort.resolve", officer, c.MRN, {"decision": "handed_over", "reason": "weighed again"})
    await gate.go()

    assert gate.barrier.opened == 1


async def test_incomplete_readings_raise_an_alert_listing_what_is_present_and_missing(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL]}), (PHOTO, JPEG))
    await gate.go()
    assert gate.rows == []
    gate.now_ms += 91_000
    await gate.go()
    (row,) = gate.rows
    assert row is not None
    assert row.missing == ("mass",)
    assert row.there == (f"vehicle {VEHICLE}", f"seals {c.SEAL}", "photo")
    assert (row.movement, link.said) == (c.MRN, ["read"])
    # It comes after all: the lane goes on, and nobody is needed.
    gate.see((SEALS, {"tags": [c.ESEAL_ID]}))
    gate.lane.weighed(c.MASS)
    await gate.go()
    assert (link.said, gate.barrier.opened, gate.rows[-1]) == (["read", "offer"], 1, None)


async def test_an_unexpected_vehicle_does_not_open_the_barrier(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("planned")), ("offer",))
    gate.see_all()
    gate.now_ms += 91_000
    await gate.go()
    (row,) = gate.rows
    assert row is not None
    assert (row.why, row.detail) == ("no_movement", VEHICLE)
    assert gate.barrier.opened == 0


@pytest.mark.parametrize("kills", range(1, 5))
async def test_a_lane_killed_at_any_step_resumes_without_duplicates(tmp_path: Path, kills: int) -> None:
    link = ScriptedLink(ledger_at("started"))
    link.ledger.must("escort.reach_border", "kz/truck/t-001", c.MRN)
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    steps = [
        lambda: gate.see((PLATE, {"plate": VEHICLE})),
        lambda: gate.see((SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG)),
        lambda: gate.lane.weighed(c.MASS),
    ]
    for step in steps:
        step()
        gate.restart()
    for _ in range(kills):
        await gate.lane.step()
        gate.restart()
    await gate.go()
    assert link.steps == ["reach_border", "offer"]
    assert gate.barrier.opened == 1


async def test_a_barrier_that_is_stuck_is_tried_again(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    gate.barrier.stuck = True
    gate.see_all()
    await gate.go()
    assert "the barrier does not open: no answer" in gate.told
    gate.barrier.stuck = False
    await gate.go(1)
    assert gate.barrier.opened == 1


@pytest.mark.parametrize("without", [Unreachable("no answer"), error_of({"type": "about:blank", "status": 502})])
async def test_offline_the_pass_decides_and_readings_are_signed_and_sent_later(
    tmp_path: Path, without: ClientError
) -> None:
    ledger = ledger_at("at_border")
    link = ScriptedLink(ledger, away=True, without=without)
    now_s = int(time.time())
    crossing_pass = signed(Proven(ledger.state.records).facts(at_s=now_s)).encode()
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.now_ms = now_s * 1000 + 5_000
    gate.see_all()
    await gate.go()
    gate.now_ms += 6_000
    await gate.go()
    assert gate.barrier.opened == 0
    gate.see((ReaderConfig("qr", "pass"), crossing_pass))
    await gate.go()
    assert (gate.barrier.opened, link.said) == (1, [])
    (line,) = (tmp_path / "let-through.jsonl").read_text().splitlines()
    assert json.loads(line)["movement"] == c.MRN
    # The same pass again, on the next vehicle that says it is this one.
    gate.lane.weighed(0)
    gate.now_ms += 20_000
    gate.see_all()
    gate.see((ReaderConfig("qr", "pass"), crossing_pass))
    gate.now_ms += 91_000
    await gate.go()
    assert gate.barrier.opened == 1
    assert gate.rows[-1] is not None
    assert gate.rows[-1].why == "used_pass"
    link.away = False
    await gate.go()
    assert link.said == ["offer"]


@pytest.mark.parametrize("signs", ["questions", "statements"])
async def test_the_lane_stays_shut_while_its_key_is_unavailable_and_then_resumes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, signs: str
) -> None:
    """The key signs statements, and also the tokens with which the gateway is asked."""

    def away_now(*_: object) -> None:
        raise KeyUnavailable("pkcs11:token=gate: the token is not there")

    async def away(*_: object) -> None:
        away_now()

    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    with monkeypatch.context() as without_key:
        without_key.setattr(gate.device, "make", away_now)
        without_key.setattr(link, "put_attachment", away)
        if signs == "questions":
            without_key.setattr(link, "movement", away)
            without_key.setattr(gate.lane._alerts, "_publish", away)
        gate.see_all()
        gate.now_ms += 91_000
        await gate.go()
        assert gate.told[0].startswith("a person is needed: the token with the key of this lane cannot be reached")
        assert [row and row.why for row in gate.rows] == ([] if signs == "questions" else ["no_key"])
        assert (link.said, gate.barrier.opened) == ([], 0)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 1)


async def test_the_backlog_also_waits_for_an_unavailable_key(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def away(*_: object, **__: object) -> None:
        raise KeyUnavailable("the token is not there")

    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    gate.device.sign("escort.reach_border", c.MRN, {})
    stop = asyncio.Event()

    def say(text: str) -> None:
        gate.told.append(text)
        stop.set()
        gate.lane._changed.set()

    monkeypatch.setattr(gate.lane, "_log", say)
    monkeypatch.setattr(gate.device, "send_async", away)
    await gate.lane.run(stop)
    assert gate.told == ["the lane waits for its key: the token is not there"]
    assert gate.device.waiting == 1


async def test_a_silently_dropped_connection_delays_no_vehicle(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(alerts, "RESPONSE_TIMEOUT_S", 0.02)
    ledger = ledger_at("at_border")
    link = ScriptedLink(ledger, cut=True)
    now_s = int(time.time())
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.now_ms = now_s * 1000 + 5_000
    gate.see_all()  # its photo cannot leave either
    gate.see((ReaderConfig("qr", "pass"), signed(Proven(ledger.state.records).facts(at_s=now_s)).encode()))
    async with asyncio.timeout(PATIENCE_S):
        await gate.go(1)
        assert gate.barrier.opened == 0
        gate.now_ms += 6_000
        await gate.go(1)
        assert gate.barrier.opened == 1
        # What it signed waits for an answer, and the next vehicle does not.
        monkeypatch.setattr(alerts, "RESPONSE_TIMEOUT_S", 3600)
        gate.lane._changed.clear()
        sending = asyncio.create_task(gate.lane.step())
        await asyncio.sleep(0.01)
        gate.see((PLATE, {"plate": "fleet/BKT-0009"}))
        await sending


async def test_the_next_vehicle_is_weighed_while_the_previous_one_leaves(tmp_path: Path) -> None:
    """A weighbridge tells a mass once: what it says before the next plate is read is of the next vehicle."""
    for empty_again, said in ((False, ["offer"]), (True, [])):
        folder = tmp_path / str(empty_again)
        folder.mkdir()
        link = ScriptedLink(ledger_at("at_border"))
        gate = ScriptedLane(folder, link, ("offer",))
        gate.see((PLATE, {"plate": "fleet/BKT-0009"}))
        passage = gate.lane.core.state.waiting
        assert passage is not None
        gate.lane.core.tracker.release("opened")  # for the vehicle before
        gate.lane.weighed(0)
        gate.now_ms += 4_000
        gate.lane.weighed(c.MASS)
        if empty_again:
            gate.lane.weighed(0)
        gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG))
        await gate.go()
        assert link.said == said


async def test_a_gateway_working_through_a_backlog_does_not_count_as_offline(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(alerts, "RESPONSE_TIMEOUT_S", 0.02)
    ledger = ledger_at("at_border")
    link = ScriptedLink(ledger)
    gate = ScriptedLane(tmp_path, link, ("offer",))
    for number in (7, 8):  # the ledger refuses these for good, so the backlog shrinks
        gate.device.sign("escort.start", c.make_mrn(number), {})
    submit, taken = link.submit, []

    async def slowly(raw: bytes, *, wait: str = "committed") -> SubmitAnswer:
        taken.append(raw)
        if len(taken) == 2:
            gate.now_ms += 11_000
            await asyncio.Event().wait()
        return await submit(raw, wait=wait)

    monkeypatch.setattr(link, "submit", slowly)
    now_s = gate.now_ms // 1000
    gate.see((ReaderConfig("qr", "pass"), signed(Proven(ledger.state.records).facts(at_s=now_s)).encode()))
    gate.see_all()
    await gate.go(1)
    assert gate.barrier.opened == 0
    monkeypatch.setattr(alerts, "RESPONSE_TIMEOUT_S", PATIENCE_S)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 1)
    assert not (tmp_path / "let-through.jsonl").exists()


async def test_an_early_statement_about_another_vehicle_keeps_no_barrier_shut(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    gate.device.sign("escort.reach_border", c.make_mrn(7), {})
    gate.see_all()
    await gate.go()
    assert (gate.barrier.opened, gate.device.subjects()) == (1, [c.make_mrn(7)])


def on_scale(mass_g: int | None) -> Weighing:
    """A stable mass, or with None a moving vehicle."""
    return Weighing(mass_g is not None, mass_g or c.MASS)


@pytest.mark.parametrize("lingers_ms", [0, 11_000])
async def test_a_vehicle_on_its_way_out_is_not_weighed_for_the_next_one(tmp_path: Path, lingers_ms: int) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    bridge = Weighbridge(
        TcpLineSource("127.0.0.1", 1),
        gate.lane.weighed,
        lambda _: None,
        moving=lambda g: gate.lane.take(weighing(g, is_stable=False)),
    )
    gate.see((PLATE, {"plate": "fleet/BKT-0009"}))
    bridge._take(on_scale(c.MASS + 10_000))
    passage = gate.lane.core.state.waiting
    assert passage is not None
    gate.lane.core.tracker.release("opened")
    gate.now_ms += lingers_ms
    bridge._take(on_scale(c.MASS + 20_000))  # it still stands there
    bridge._take(Weighing(False, c.MASS // 2))  # it goes, and the next one drives on close behind it
    gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG))
    await gate.go()
    assert link.said == []
    bridge._take(on_scale(c.MASS + 20_000))  # of the same mass, as it happens
    await gate.go()
    offer = link.ledger.movement(c.MRN).offer
    assert offer is not None
    assert (link.said, offer.mass_g) == (["offer"], c.MASS + 20_000)


def test_a_vehicle_rocking_on_the_weighbridge_changes_nothing(tmp_path: Path) -> None:
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    bridge = Weighbridge(TcpLineSource("127.0.0.1", 1), gate.lane.weighed, lambda _: None)
    gate.see((PLATE, {"plate": VEHICLE}))
    bridge._take(on_scale(c.MASS))
    passage = gate.lane.core.state.waiting
    assert passage is not None
    passage.signing.refused = "seal_unknown"
    for mass_g in (None, c.MASS):
        bridge._take(on_scale(mass_g))
    assert (passage.seen.mass_g, passage.signing.refused) == (c.MASS, "seal_unknown")


async def test_run_repeats_the_steps(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.bridge.lane.shell.lane.POLL_INTERVAL_S", 0.01)
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    stop = asyncio.Event()
    running = asyncio.create_task(gate.lane.run(stop))
    gate.see_all()
    await until(lambda: gate.barrier.opened)
    stop.set()
    await running


def test_devices_may_use_any_usual_spelling_of_identifiers() -> None:
    kz = ReaderConfig("lpr", "vehicle", "result.0.plate", "KZ")
    assert read(kz, b'{"result": [{"plate": "123 abc 02", "score": 0.97}]}').seen.vehicle == "KZ/123ABC02"
    seals = read(ReaderConfig("r", "seals", "t"), b'{"t": ["hs0000184", {"id": "HS2", "state": "broken"}]}').seen.seals
    assert seals == {"HS0000184": "intact", "HS2": "broken"}


@pytest.mark.parametrize(
    ("country", "plate", "vehicle"),
    [
        ("CN", "京A·12345", "CN/京A12345"),
        ("", "CN/新G·A1234", "CN/新GA1234"),
        ("CN", "新GA1234挂", "CN/新GA1234挂"),
        ("KZ", "123-ABC-02", "KZ/123ABC02"),
        ("KZ", "123АВС02", "KZ/123ABC02"),  # in Cyrillic letters
        ("MN", "1234 УБА", "MN/1234YБA"),
        ("fleet", "bkt-0001", "fleet/BKT-0001"),
        ("", "fleet/ALPHA", "fleet/ALPHA"),
    ],
)
def test_a_plate_may_be_written_as_it_is_printed(country: str, plate: str, vehicle: str) -> None:
    found = read(ReaderConfig("lpr", "vehicle", "plate", country), json.dumps({"plate": plate}).encode())
    assert found.seen.vehicle == vehicle


@pytest.mark.parametrize("country", ["KZ", "CN", "fleet"])
@pytest.mark.parametrize("plate", ["", "unknown", "No Plate", "无车牌", "N-A", "-"])
def test_a_cameras_no_read_placeholder_is_not_a_plate(country: str, plate: str) -> None:
    with pytest.raises(Unreadable):
        read(ReaderConfig("lpr", "vehicle", "plate", country), json.dumps({"plate": plate}).encode())


@pytest.mark.parametrize(
    ("reading", "payload"),
    [
        (PLATE, b"{}"),
        (PLATE, b"plate"),
        (PLATE, b'{"plate": 7}'),
        (PLATE, b'{"plate": "?"}'),
        (SEALS, b'{"tags": [{"id": "HS1", "state": "fine"}]}'),
        (PHOTO, b"GIF89a"),
        (ReaderConfig("qr", "pass"), b"no pass"),
    ],
)
def test_invalid_readings_are_refused(reading: ReaderConfig, payload: bytes) -> None:
    with pytest.raises(Unreadable):
        read(reading, payload)


def test_the_console_has_a_sentence_for_each_reason() -> None:
    reasons = (*alerts.HALT_REASONS, health.DEVICE_FAULT, health.DEVICE_SILENT, health.SESSION_LOST)

    assert [why for why in reasons if f"gate.why.{why}" not in catalogue()] == []
