"""What a lane does without an officer: a faulty scale, no scale, no link, a vehicle without a key."""

import pytest

from comity._api.bridge.lane.devices.parsing import ReaderConfig
from comity._nodes.config import ConfigError
from comity._nodes.config.lane import load_lane_config
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.harnesses.memory_post import DAY
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    GATE,
    LANE_FILE,
    PLATE,
    SEALS,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
    ledger_at,
)
from tests.support.proofs.proving import POLICY, Proven, signed

LIGHT_G = c.MASS - 5_000_000
LANES = {"offer": ("at_border", GATE), "accept": ("offered", FAR_GATE)}


async def weighed_twice(tmp_path, event, second_g, same_key=False):
    """One lane finds the truck too light. It drives to another lane of that side."""
    state, first = LANES[event]
    ledger, second = ledger_at(state), first if same_key else f"{first}-2"
    registrar = c.CAST[first][0]
    ledger.send("registry.enrol", registrar, f"{first}-2", {"key": c.key_of("2").cose_key, "roles": ["terminal"]})
    gates = []
    for name, who, mass_g in (("a", first, LIGHT_G), ("b", second, second_g)):
        (tmp_path / name).mkdir()
        gates.append(
            ScriptedLane(
                tmp_path / name, ScriptedLink(ledger, key=None if who == first else c.key_of("2")), (event,), who
            )
        )
        gates[-1].see_all(mass_g)
        await gates[-1].go(10)
    assert (gates[0].link.said, gates[0].barrier.opened) == ([event], 0)
    return gates[1], ledger.movement(c.MRN)


@pytest.mark.parametrize(("event", "said"), [("offer", ["read"]), ("accept", ["read", "accept"])])
async def test_a_second_scale_that_agrees_with_the_record_opens_its_barrier(tmp_path, event, said):
    gate, movement = await weighed_twice(tmp_path, event, c.MASS)
    assert (gate.link.said, gate.barrier.opened) == (said, 1)
    assert [each.answered_by for each in movement.timeline.findings] == ["rule"]


async def test_a_second_scale_that_differs_too_signs_once_and_stays_shut(tmp_path):
    gate, movement = await weighed_twice(tmp_path, "accept", LIGHT_G)
    assert (gate.link.said, gate.barrier.opened, movement.custody.authority) == (["read"], 0, "kz-kgd")


async def test_a_second_weighing_under_the_same_key_closes_nothing(tmp_path):
    gate, movement = await weighed_twice(tmp_path, "accept", c.MASS, same_key=True)
    assert gate.barrier.opened == 0
    assert [each.kind for each in movement.timeline.open_findings()] == ["mass"]


async def test_a_second_camera_that_reads_the_trailer_on_record_opens_its_barrier(tmp_path):
    ledger, second = ledger_at("at_border"), f"{FAR_GATE}-2"
    ledger.must("escort.amend", "kz-kgd/officer", c.MRN, {"trailer": "KZ/12ABC16", "reason_code": "data_error"})
    ledger.must("escort.offer", GATE, c.MRN, {"seals": c.readings(c.SEAL, c.ESEAL_ID)})
    ledger.must("registry.enrol", "cn-gacc/registrar", second, {"key": c.key_of("2").cose_key, "roles": ["terminal"]})
    for name, who, plate in (("a", FAR_GATE, "77XYZ18"), ("b", second, "12ABC16")):
        (tmp_path / name).mkdir()
        gate = ScriptedLane(
            tmp_path / name, ScriptedLink(ledger, key=c.key_of("2") if who == second else None), ("accept",), who
        )
        gate.see((ReaderConfig("rear", "vehicle", "plate", "KZ", of_trailer=True), {"plate": plate}))
        gate.see_all(c.MASS)
        await gate.go_on_reading()
    assert [(each.kind, each.answered_by) for each in ledger.movement(c.MRN).timeline.findings] == [("trailer", "rule")]
    assert (gate.link.said, gate.barrier.opened) == (["read", "accept"], 1)


async def test_a_lane_without_a_scale_signs_why(tmp_path):
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE, not_weighed="lane 2 has no scale")
    gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}))
    await gate.go()
    assert (link.ledger.last_statement.payload["not_weighed"], gate.barrier.opened) == ("lane 2 has no scale", 1)


def test_only_a_lane_without_a_weighbridge_may_say_that_it_does_not_weigh(tmp_path):
    (tmp_path / "kz.policy").write_bytes(POLICY)
    file, barrier = tmp_path / "lane.toml", '[barrier]\nurl = "http://barrier.invalid"\n'
    file.write_text(f'{LANE_FILE}not_weighed = "no scale"\n{barrier}')
    assert load_lane_config(file).rules.not_weighed == "no scale"
    file.write_text(f'{file.read_text()}[weighbridge]\nlines = "scale.invalid:1"\n')
    with pytest.raises(ConfigError, match="not_weighed"):
        load_lane_config(file)


async def test_an_acceptance_from_an_outage_passes_custody_although_the_offer_has_lapsed_since(tmp_path):
    link = ScriptedLink(ledger_at("offered"), away=True)
    gate, crossed_s = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE), link.ledger.now_ms // 1000
    gate.now_ms = crossed_s * 1000
    gate.see_all()
    gate.see((ReaderConfig("qr", "pass"), signed(Proven(link.ledger.state.records).facts(at_s=crossed_s)).encode()))
    for _ in range(2):
        await gate.go()
        gate.now_ms += 6_000
    assert (link.said, gate.barrier.opened) == ([], 1)
    link.ledger.now_ms += DAY * 1000
    link.away, link.age_s = False, DAY
    await gate.go()
    movement = link.ledger.movement(c.MRN)
    assert "offer_lapsed" in [step.what for step in movement.timeline.steps]
    assert (movement.custody.authority, movement.custody.since_ms) == ("cn-gacc", crossed_s * 1000)


async def test_a_lane_offers_an_unmanned_vehicle_that_has_no_key(tmp_path):
    ledger = today.to("recognise", today.NEWEST_ESCORT)
    for _, event, who, payload in c.ESCORT_STEPS:
        if event == "plan":
            payload = {name: value for name, value in payload.items() if name != "truck"} | {"manned": False}
        assert ledger.send(f"escort.{event}", who, c.MRN, payload).fact == "accepted"
        if event == "start":
            break
    gate = ScriptedLane(tmp_path, ScriptedLink(ledger), ("reach_border", "offer"))
    gate.see_all()
    await gate.go(8)
    assert (gate.link.said, gate.barrier.opened) == (["reach_border", "offer"], 1)
