"""Single trucks at real lanes: the cases that a random day seldom has. Masses are in tonnes, and a truck weighs 15."""

import pytest

from comity._api.bridge.lane.shell.stops import Stops
from comity._contracts.queries.figures.crossings import traffic_of, traffic_report
from tests.support.contracts.freight import EMPTY
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, MINUTE, WHY, box, grams
from tests.support.lanes.single_trucks import PLATE, TRAILER, drives_in, opens, trip


@pytest.fixture
def p():
    return LanePost()


@pytest.fixture
def gate(p, tmp_path):
    return lambda signs, name="", **rules: LaneOnContracts(p, tmp_path, signs, name, **rules)


async def test_a_swapped_container_without_a_seal_is_held(p, tmp_path):
    mrn = trip(p, "started", containers=[box(1)], seals=[])
    assert not await drives_in(LaneOnContracts(p, tmp_path, EXIT), mrn, containers=[box(9)])
    assert p.open(mrn) == ["container_missing", "container_unknown"]


async def test_a_running_lane_and_a_truck_under_way_follow_the_changeover(tmp_path):
    p = LanePost()
    p.under("escort", 6)
    mrn, lane = trip(p, "started"), LaneOnContracts(p, tmp_path, EXIT)
    assert not await drives_in(lane, mrn, plate=["KZ/778A8C18"])
    p.under("escort", NEWEST_ESCORT)
    assert await drives_in(lane, mrn, plate=["KZ/778A8C18"])


async def test_a_truck_that_matches_is_signed_for_at_once(p, gate):
    mrn, lane = trip(p, "started"), gate(EXIT)
    lane.enter(grams(45), plate=[PLATE], trailer=[TRAILER], seals=[*p.movement(mrn).seals_in_force()])
    assert await lane.work()
    assert lane.link.said == ["reach_border", "offer"]


async def test_only_the_truck_in_the_lane_is_held_if_its_plate_is_that_of_another(p, gate):
    mine, other = trip(p, "started"), trip(p, "started", vehicle="KZ/779ABC18", trailer="KZ/77XYZ16")
    before = p.view(other)
    assert not await drives_in(gate(EXIT), mine, plate=["KZ/779ABC18"])
    assert (p.open(mine), p.view(other)) == (["vehicle"], before)


async def test_nothing_is_signed_if_no_movement_has_a_majority(p, gate):
    mine, _, lane = trip(p, "started", trailer=None), trip(p, "started", vehicle="KZ/779ABC18"), gate(EXIT)
    assert not await drives_in(lane, mine, plate=["KZ/779ABC18"])
    assert (lane.alert.why, lane.link.said) == ("ambiguous", [])


async def test_an_empty_lane_signs_nothing_about_the_seal_next_door(p, gate):
    mrn, lane = trip(p, "started"), gate(EXIT)
    lane.see(seals=[*p.movement(mrn).seals_in_force()])
    assert (await opens(lane), lane.link.said) == (False, [])


@pytest.mark.parametrize(("signs", "state", "officer"), [(EXIT, "started", KZ), (ENTRY, "offered", CN)])
async def test_a_barrier_opens_once_unless_an_officer_names_a_lane(p, gate, signs, state, officer):
    mrn, first, second = trip(p, state), gate(signs), gate(signs, "second")
    assert await drives_in(first, mrn)
    first.start()
    for lane in (first, second):
        assert not await drives_in(lane, mrn)
        assert (lane.alert.why, p.open(mrn)) == ("already_passed", [])
    p.do("read", officer, mrn, {"lane": second.who})
    assert await opens(second)
    assert not await drives_in(second, mrn)


async def test_a_truck_that_backs_off_a_stuck_barrier_is_compared_again_when_it_returns(p, gate):
    mrn, lane = trip(p, "started"), gate(EXIT)
    lane.barrier.stuck = True
    assert not await drives_in(lane, mrn)
    lane.barrier.stuck = False
    assert not await drives_in(lane, mrn, 42)
    p.answer(KZ, mrn)
    assert await opens(lane)


@pytest.mark.parametrize(("tonnes", "minutes", "is_open"), [(45, 1, True), (42, 1, False), (45, 40, False)])
async def test_an_officers_signature_opens_the_barrier_for_that_truck_and_not_for_ever(
    p, gate, tonnes, minutes, is_open
):
    mrn = trip(p, "started")
    p.do("offer", KZ, mrn, p.weighed(mrn, 45))
    p.wait(minutes * MINUTE)
    assert await drives_in(gate(EXIT), mrn, tonnes, plate=["KZ/778A8C18"]) == is_open


async def test_an_empty_truck_with_an_unreadable_plate_passes_the_lanes_that_officers_name(p, gate):
    mrn = p.trip([], "planned", vehicle=PLATE, tare_g=grams(15), **EMPTY)
    p.do("start", KZ_SYSTEM, mrn)
    for lane, officer in ((gate(EXIT), KZ), (gate(ENTRY), CN)):
        assert not await drives_in(lane, mrn, 15, plate=[])
        p.do(lane.rules.signs[-1], officer, mrn, p.weighed(mrn, 15, lane=lane.who))
        assert await opens(lane)
    assert not await drives_in(lane, mrn, 15)


@pytest.mark.parametrize("verdict", ["misread", "vehicle", "confirmed"])
async def test_one_answer_opens_the_entry_although_the_scale_wavers(p, gate, verdict):
    mrn, lane = trip(p, "offered"), gate(ENTRY)
    assert not await drives_in(lane, mrn, 44.2)
    lane.lane.weighed(grams(44.22))
    assert not await opens(lane)
    p.answer(CN, mrn, verdict)
    assert await opens(lane)
    assert p.view(mrn)["balance"]["crossed_g"] == grams(29.2 if verdict == "confirmed" else 30)


@pytest.mark.parametrize("wrong", [{"tonnes": 40}, {"seals": []}])
async def test_a_second_lane_settles_a_fault_of_the_first(p, gate, wrong):
    mrn = trip(p, "offered")
    assert not await drives_in(gate(ENTRY), mrn, **wrong)
    assert await drives_in(gate(ENTRY, "second"), mrn)


async def test_a_silent_scale_opens_nothing_and_the_other_readings_are_recorded(p, gate):
    mrn, lane = trip(p, "offered"), gate(ENTRY)
    assert not await drives_in(lane, mrn, 0)
    assert (lane.why(), lane.link.said) == ("incomplete mass", ["read"])


async def test_a_refused_truck_is_offered_again(p, gate):
    mrn, lane = trip(p, "started"), gate(EXIT)
    assert await drives_in(lane, mrn)
    p.do("refuse_handover", CN, mrn, WHY)
    assert await drives_in(lane, mrn)


async def test_without_a_tare_nothing_is_loaded_until_an_officer_states_one(p, gate):
    mrn, lane = trip(p, "planned", 300), gate(YARD)
    assert not await drives_in(lane, mrn, seals=["HS1"])
    assert (p.open(mrn), p.view(mrn)["goods_g"], p.answer(KZ, mrn)) == (["tare"], None, "other_statement_needed")
    p.do("amend", KZ, mrn, {"tare_g": grams(15), **WHY})
    assert await opens(lane)
    assert p.view(mrn)["goods_g"] == grams(30)


async def test_a_lane_weighs_in_and_out(p, gate):
    mrn, lane = trip(p, "planned", 300), gate(("weigh_in", *YARD))
    assert await drives_in(lane, mrn, 15.2)
    assert await drives_in(lane, mrn, 45, seals=["HS1"])
    assert (p.view(mrn)["state"], p.view(mrn)["goods_g"]) == ("sealed", grams(29.8))


@pytest.mark.parametrize("planned", [{}, {"tare_g": grams(15)}])
@pytest.mark.parametrize("more", [(), YARD])
async def test_a_loaded_truck_is_never_weighed_in(p, gate, planned, more):
    mrn, lane = trip(p, "planned", 300, **planned), gate(("weigh_in", *more))
    is_loaded = bool(planned and more)
    assert await drives_in(lane, mrn, 45, seals=["HS1"]) == is_loaded
    assert (p.view(mrn)["tare_g"], p.open(mrn)) == (planned.get("tare_g"), [] if is_loaded else ["tare"])
    assert is_loaded or await drives_in(lane, mrn, 15)


async def test_an_empty_truck_is_never_loaded(p, gate):
    mrn, lane = trip(p, "planned", 300), gate(("weigh_in", *YARD))
    assert await drives_in(lane, mrn, 15, plate=["KZ/778A8C18"])
    assert not await drives_in(lane, mrn, 15.02)
    assert await drives_in(lane, mrn, 45, seals=["HS1"])
    assert p.view(mrn)["goods_g"] == grams(30)


@pytest.mark.parametrize(("tare", "found"), [(15, []), (15.48, ["mass"])])
async def test_a_truck_that_came_to_weigh_out_too_early_is_judged_when_it_is_empty(p, gate, tare, found):
    mrn, lane = trip(p, "handed_over"), gate(("arrive", "weigh_out"))
    assert await drives_in(lane, mrn)
    assert not await drives_in(lane, mrn)
    assert (await drives_in(lane, mrn, tare, seals=[]), p.open(mrn)) == (not found, found)


@pytest.mark.parametrize(("tare", "found"), [(15, []), (15.48, ["mass"])])
async def test_weighing_out_finds_what_fuel_has_hidden(p, gate, tare, found):
    mrn, lane = trip(p, "handed_over"), gate(("arrive", "weigh_out"))
    assert await drives_in(lane, mrn)
    assert await drives_in(lane, mrn, tare, seals=[]) == (not found)
    assert p.open(mrn) == found


@pytest.mark.parametrize(("tare", "found"), [(15, []), (15.48, ["mass"])])
async def test_another_lane_weighs_out(p, gate, tare, found):
    mrn = trip(p, "handed_over")
    assert await drives_in(gate(("arrive",)), mrn)
    assert (await drives_in(gate(("weigh_out",)), mrn, tare), p.open(mrn)) == (not found, found)


@pytest.mark.parametrize("verdict", ["confirmed", "misread"])
@pytest.mark.parametrize(("tare", "found"), [(15, []), (9, []), (15.48, ["mass"]), (18, ["mass"]), (45, ["mass"])])
async def test_weighing_out_after_the_discharge_is_still_compared(p, gate, tare, found, verdict):
    mrn, lane = trip(p, "handed_over"), gate(("arrive", "weigh_out"))
    assert await drives_in(lane, mrn)
    seals = [{"id": each, "state": "intact"} for each in p.movement(mrn).seals_in_force()]
    assert p.say("unload", CN, mrn, {"as_declared": True, "seals": seals, "not_weighed": "later"}) == "discharged"
    assert (await drives_in(lane, mrn, tare), p.open(mrn)) == (not found, found)
    if found:
        assert [(each["event"], each["by"]) for each in p.view(mrn)["pending"]] == [("answer", "cn-gacc")]
        p.do("answer", CN, mrn, {"findings": [1], "verdict": verdict, **WHY})
        assert await opens(lane)
    lost_g = grams(tare) - grams(15) if found and verdict == "confirmed" else 0
    assert p.view(mrn)["balance"]["lost_g"] == lost_g


async def test_an_unread_truck_that_an_officer_names_is_weighed_out_and_does_not_arrive_again(p, gate):
    mrn, lane = trip(p, "handed_over"), gate(("arrive", "weigh_out"))
    assert await drives_in(lane, mrn)
    assert not await drives_in(lane, mrn, 15, plate=[], trailer=[], seals=[])
    p.do("read", CN, mrn, {"lane": lane.who})
    assert (await opens(lane), p.open(mrn), p.view(mrn)["readings"][-1]["tare_g"]) == (True, [], grams(15))


async def test_an_expected_trip_outranks_a_closed_one_that_matches_more(p, gate):
    lanes = gate(EXIT), gate(ENTRY)
    for trailer in (TRAILER, None):
        mrn = p.trip([], "planned", vehicle=PLATE, trailer=trailer, tare_g=grams(15), **EMPTY)
        p.do("start", KZ_SYSTEM, mrn)
        for lane in lanes:
            assert (await drives_in(lane, mrn, 15, trailer=[TRAILER]), lane.lane.leaving) == (True, mrn)
        p.wait(20 * 24 * 60 * MINUTE)


@pytest.mark.parametrize(("part", "value"), [("trailer", TRAILER), ("containers", [box(1)])])
@pytest.mark.parametrize("read_by", ["exit", "entry", "officer"])
async def test_the_entry_accepts_no_equipment_that_no_customs_has_read(p, gate, part, value, read_by):
    mrn, entry, hidden = trip(p, "started", containers=[box(1)]), gate(ENTRY), {part: []}
    assert await drives_in(gate(EXIT), mrn, **({} if read_by == "exit" else hidden))
    assert await drives_in(entry, mrn, **({} if read_by == "entry" else hidden)) == (read_by != "officer")
    if read_by == "officer":
        assert (entry.alert.why, p.view(mrn)["state"]) == ("unread_equipment", "offered")
        p.do("read", CN, mrn, {part: value})
        assert await opens(entry)


@pytest.mark.parametrize(("part", "value"), [("trailer", TRAILER), ("containers", [box(1)])])
async def test_a_second_yard_cannot_vouch_for_equipment_but_an_officer_with_any_id_can(p, gate, part, value):
    mrn = trip(p, "started", containers=[box(1)])
    entry = gate(ENTRY)
    p.do("read", gate(YARD, "second-yard").who, mrn, {part: value})
    assert await drives_in(gate(EXIT), mrn, **{part: []})
    assert not await drives_in(entry, mrn, **{part: []})
    assert entry.alert.why == "unread_equipment"
    p.do("read", p.enrol("cn/night-officer", "customs.officer"), mrn, {part: value})
    assert await opens(entry)


@pytest.mark.parametrize(
    ("stopped", "passes"),
    [("CN/G12345", False), ("CN/G5678", False), ("CN/甘G12345", True), ("KZ/G12345", True), ("CN/G12346", True)],
)
async def test_a_stop_that_is_typed_without_chinese_characters_stops_its_truck(p, gate, stopped, passes):
    mrn = trip(p, "started", vehicle="CN/新G12345", trailer="CN/新G5678挂")
    lane = gate(EXIT)
    Stops(lane.folder).add(stopped, "by telephone")
    assert await drives_in(lane, mrn) == passes


def test_a_seal_that_the_unloading_does_not_list_is_missing(p):
    mrn = trip(p, "arrived")
    p.do("unload", CN, mrn, {"as_declared": True, "seals": [], "not_weighed": "later"})
    assert [seal["state"] for seal in p.view(mrn)["seals"]] == ["missing"]


async def test_a_neighbours_seal_is_not_applied_and_does_not_stop_the_neighbour(p, gate):
    first, second, lane = trip(p, "planned"), trip(p, "planned", vehicle="KZ/123XYZ02", trailer=None), gate(YARD)
    assert not await drives_in(lane, first, tare=15, seals=["HS2", "HS3"])
    assert (p.open(first), p.view(first)["seals"]) == (["seal_count"], [])
    assert await drives_in(lane, second, tare=15, seals=["HS3"])
    assert await drives_in(lane, first, tare=15, seals=["HS2"])


@pytest.mark.parametrize(("plan", "rules"), [({"seal_count": 2}, {}), ({}, {"seals_per_container": 2})])
async def test_a_load_with_two_seals_waits_for_both(p, gate, plan, rules):
    mrn, lane = trip(p, "planned", **plan), gate(YARD, **rules)
    assert not await drives_in(lane, mrn, tare=15, seals=["HS1"])
    lane.see(seals=["HS2"])
    assert await opens(lane)


async def test_the_figures_name_the_lane_with_the_dirty_camera(p, gate):
    mrn, out, into = trip(p, "started"), gate(EXIT), gate(ENTRY)
    assert await drives_in(out, mrn, trailer=[])
    p.wait(35 * MINUTE)
    assert not await drives_in(into, mrn, seals=[])
    p.answer(CN, mrn, "misread")
    assert await opens(into)
    plain = p.trip(p.declare(), "discharged")
    report = traffic_report(traffic_of(map(p.movement, (mrn, plain))), 0, 99_999)
    assert (report["trucks"], report["unaided"]) == (2, 1)
    assert [tuple(each.values()) for each in report["causes"]] == [
        (into.who, "seal_missing", 1, 1),
        (into.who, "poor_seal", 1, 0),
        (out.who, "poor_trailer", 1, 0),
    ]
