"""Twelve situations from other unmanned borders. Each ends in a true record, with this many officers' signatures."""

import pytest

from comity._contracts.escort.account import crossed_at_ms
from tests.support.contracts import corridor as c
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    MINUTE,
    SILK,
    STEPPE,
    T1,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
    intact,
)

pytestmark = pytest.mark.first_version(5)

HOME_EMPTY = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None, "tare_g": 15 * T}
NO_SCALE = {"not_weighed": "the lane has no scale", "mass_g": None}


def test_a_shuttle_takes_other_empty_boxes_on_each_of_seven_trips(escort):
    p = MemoryPost(escort)
    for trip in range(7):
        boxes = [box(2 * trip), box(2 * trip + 1)]
        m, plan = p.plan([], boxes, **HOME_EMPTY, **AGV)
        p.do("plan", KZ_SYSTEM, m, plan)
        p.do("load", GATE, m, {"containers": boxes, "mass_g": grams(18.8), "container_types": ["22G1"] * 2})
        p.do("start", KZ_SYSTEM, m)
        p.do("offer", GATE, m, p.weighed(m, 18.8))
        assert p.say("accept", FAR, m, p.weighed(m, 18.8)) == "discharged"
        assert (p.view(m)["findings"], p.view(m)["goods_g"]) == ([], 0)
    assert p.officer_signatures() == 0


def test_of_two_boxes_one_is_accepted_and_one_sent_back(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, u = p.certificate(40), p.wheat(40)
    shares = [{"ucr": u, "container": box(n), "mass_g": tonnes * T} for n, tonnes in ((1, 22), (2, 18))]
    m = p.trip(u, "arrived", mass=60, tare=20, containers=[box(1), box(2)], load={"shares": shares})
    assert p.account(m) == [("crossed", box(1), 22), ("crossed", box(2), 18)]
    removed = [{"ucr": u, "container": box(1), "mass_g": 22 * T, "fate": "delivered"}]
    rest = {"containers": [box(2)], "mass_g": grams(35.5), "tare_g": grams(17.5)}
    p.do("send_back", CN_SYSTEM, m, {"removed": removed, **rest, **WHY})
    p.do("take_back", GATE, m, p.weighed(m, 35.5))
    assert p.say("discharge", KZ_SYSTEM, m, WHY) == "discharged"
    assert p.account(m) == [("crossed", box(1), 22), ("returned", box(2), 18)]
    assert (p.exported(u), p.used(certificate), p.view(m)["findings"], p.officer_signatures()) == (22, 22, [], 0)


@pytest.mark.parametrize("order", ["the offer lapsed", "the far gate uploads first"])
def test_a_vehicle_without_a_key_crosses_a_lane_without_a_scale_while_the_link_is_down(escort, order):
    p = MemoryPost(escort)
    u = p.declare(900)
    m = p.trip(u, "at_border", seals=[bolt("S1")], manned=False, load={**NO_SCALE, "estimate_g": 30 * T})
    read = {"seals": intact("S1"), **NO_SCALE}
    if order == "the offer lapsed":
        p.do("offer", GATE, m, read)
    crossed_ms = p.now_ms + MINUTE * 1000
    p.wait(2 * HOUR + MINUTE)
    p.do("accept", FAR, m, read, age_s=2 * HOUR)
    acceptance = p.last_statement.id
    if order == "the far gate uploads first":
        p.do("offer", GATE, m, read, age_s=2 * HOUR + 30)
    custody = p.movement(m).custody
    assert (custody.authority, custody.since_ms, custody.since_statement) == ("cn-gacc", crossed_ms, acceptance)
    assert p.say("unload", CN_SYSTEM, m, {"as_declared": True, **read}) == "discharged"
    assert (p.exported(u), p.view(m)["manned"], p.officer_signatures()) == (30, False, 0)


def test_a_load_passes_from_a_manned_truck_through_a_yard_to_an_unmanned_vehicle_and_a_third_truck(escort):
    p = MemoryPost(escort)
    u, yard = p.declare(60), p.enrol("kz/terminal/yard", "terminal")
    m = p.trip(u, "started")
    p.do("amend", KZ, m, {"carrier": yard, **WHY})
    p.do("consent", yard, m)
    p.do("amend", KZ, m, {"vehicle": "fleet/AGV-1", "truck": T1, "carrier": STEPPE, **WHY})
    p.do("consent", STEPPE, m)
    assert (p.view(m)["manned"], p.view(m)["truck"]) == (False, T1)
    assert p.offer_and_accept(m)
    p.do("amend", CN, m, {"vehicle": "CN/A12345", **WHY})
    assert (p.view(m)["manned"], p.view(m)["truck"]) == (True, "")
    assert p.goes_as_far_as("started", u, **AGV)
    assert [each["liable"] for each in p.view(m)["custody_periods"]] == [STEPPE, yard, STEPPE, SILK]
    assert (p.unload(m), p.officer_signatures()) == ("discharged", 3)


def test_a_new_car_drives_itself_across_as_the_goods(escort):
    p = MemoryPost(escort)
    u = p.declare(2, hs="870323")
    m = p.trip(u, "discharged", mass=2, tare=0, seals=[])
    assert (p.account(m), p.exported(u), p.officer_signatures()) == ([("crossed", None, 2)], 2, 0)


def test_the_record_of_a_vehicle_that_overstays_says_since_when_it_has_been_abroad(escort):
    p = MemoryPost(escort)
    m = p.trip(p.declare(), "handed_over", vehicle="KZ/123ABC16")
    entered_ms = p.movement(m).custody.since_ms
    p.on(m, "discharged")
    p.wait(40 * DAY)
    record = p.movement(m)
    assert (record.vehicle, crossed_at_ms(record.plan, record.timeline)) == ("KZ/123ABC16", entered_ms)
    assert (record.custody.authority, p.officer_signatures()) == ("cn-gacc", 0)


def test_a_truck_waits_ten_days_for_its_slot(escort):
    p = MemoryPost(escort)
    p.govern("leg_limit_s", 14 * DAY)
    m = p.trip(p.declare(), "started", limit_to_border_s=11 * DAY)
    p.wait(10 * DAY)
    p.on(m, "discharged")
    assert (p.view(m)["late_s"], p.officer_signatures()) == (0, 0)


def test_a_truck_goes_home_when_the_daily_number_is_cut(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "at_border")
    p.do("turn_back", KZ, m, {"reason_code": "quota"})
    p.do("discharge", KZ_SYSTEM, m, WHY)
    assert (p.account(m), p.used(certificate), p.officer_signatures()) == ([("returned", None, 30)], 0, 1)
    assert p.goes_as_far_as("discharged", u)


@pytest.mark.parametrize("field", ["add_seals", "seals"])
def test_another_operators_navigation_seal_is_added_after_the_handover(escort, field):
    p = MemoryPost(escort)
    own, other = {**bolt("KZ1"), "device": "kz/eseal/e-1"}, {**bolt("NAV1"), "device": p.enrol("cn/eseal/n-1", "eseal")}
    m = p.trip(p.declare(), "handed_over", seals=[own])
    p.do("amend", CN, m, {field: [other] if field == "add_seals" else [bolt("KZ1"), other], **WHY})
    assert [(each["id"], each["by"]) for each in p.view(m)["seals"]] == [("KZ1", GATE), ("NAV1", CN)]
    assert [p.say("incident", each["device"], m, {"code": "01", "seal": each["id"]}) for each in (own, other)] == [
        "held"
    ] * 2
    assert p.officer_signatures() == 1


def test_the_importer_declares_the_goods_in_five_declarations(escort):
    p = MemoryPost(escort)
    u = p.declare()
    p.trip(u, "discharged")
    for number in range(901, 906):
        p.do("declaration.declare_import", CN_SYSTEM, u, {"number": c.make_cn_number(number)})
    assert (len(p.declaration(u).imports), p.exported(u), p.officer_signatures()) == (5, 30, 0)


def test_a_remote_operator_reverses_the_vehicle_across_the_line_after_the_handover(escort):
    p = MemoryPost(escort)
    u = p.declare()
    m = p.trip(u, "handed_over", **AGV)
    assert p.say("seen", GATE, m) == "handed_over"  # a gate sees across the line
    assert (p.say("seen", GATE, m, {"here": True}), p.open(m)) == ("held", ["out_of_place"])
    assert p.rule(m, "departing") == "at_border"
    assert [each["authority"] for each in p.view(m)["custody_periods"]] == ["kz-kgd", "cn-gacc", "kz-kgd"]
    assert (p.account(m), p.exported(u), p.officer_signatures()) == ([("under_way", None, 30)], 0, 2)


def test_trailers_are_swapped_at_the_line_and_half_the_fruit_is_destroyed(escort):
    p = MemoryPost(escort, phytosanitary="08")
    certificate, u = p.certificate(30, goods=[{"hs": "08"}]), p.wheat(30, hs="080810")
    fruit = p.trip(u, "at_border", vehicle="fleet/A", trailer="KZ/12ABC16")
    other = p.trip(p.declare(), "at_border", vehicle="fleet/B", trailer="KZ/13ABC16")
    p.do("incident", GATE, other, {"code": "vehicle_changed", "vehicle": "fleet/A"})
    removed = [{"ucr": u, "mass_g": 15 * T, "fate": "destroyed"}]
    p.do("amend", KZ, fruit, {"vehicle": "fleet/B", "removed": removed, "reason_code": "health"})
    p.do("resume", KZ, other)
    assert (p.offer_and_accept(fruit, 30), p.unload(fruit, 30)) == (True, "discharged")
    assert p.account(fruit) == [("destroyed", None, 15), ("crossed", None, 15)]
    assert (p.exported(u), p.used(certificate), p.officer_signatures()) == (15, 30, 2)
    assert p.say("start", KZ_SYSTEM, p.trip(u, "sealed", mass=30)) == "movement_document_exhausted"
