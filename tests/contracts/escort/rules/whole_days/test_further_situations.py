"""Situations that were invented after the design was finished, to see whether the four mechanisms can express them."""

import pytest

from tests.contracts.escort.versions_support import before_version_7
from tests.support.harnesses.memory_post import CN, DAY, FAR, GATE, KZ, STEPPE, WHY, T, bolt, grams, intact

pytestmark = pytest.mark.first_version(4)


def test_half_of_a_load_moves_to_a_second_truck(p):
    u = p.declare(30)
    first = p.trip(u, "at_border")
    p.do("amend", KZ, first, {"mass_g": 30 * T, "seals": [bolt("N1")], "reason_code": "vehicle_fault"})
    p.trip(u, "discharged", mass=30)
    assert (p.cross(first, 30), p.exported(u), p.clear(u)) == ("discharged", 30, "accepted")


def test_two_part_loads_are_put_on_one_truck_at_the_border(p):
    one, two = p.declare(10), p.declare(14)
    first, second = p.trip(one, "at_border", mass=25), p.trip(two, "at_border", mass=29)
    p.do("turn_back", KZ, second, WHY)
    p.do("amend", KZ, first, {"declarations": [one, two], "mass_g": 39 * T, "seals": [bolt("N1")], **WHY})
    assert (p.cross(first, 39), p.exported(one), p.exported(two)) == ("discharged", 10, 14)


def test_a_week_of_weighings_is_corrected_after_a_calibration(p):
    u = p.declare(90)
    first, *others = [p.trip(u, "discharged") for _ in range(3)]
    p.clear(u)
    p.wait(7 * DAY)
    unloaded_ms = {m: p.movement(m).since_ms for m in (first, *others)}
    also = [{"mrn": m, "happened_ms": unloaded_ms[m], "goods_g": 28 * T} for m in others]
    p.rule(first, "delivered", happened_ms=unloaded_ms[first], goods_g=28 * T, also=also)
    assert (p.exported(u), p.declaration(u).status) == (84, "released")
    assert {p.say("discharge", CN, m, WHY) for m in (first, *others)} == {"discharged"}


def test_the_gate_accepts_one_truck_under_the_number_of_another(p):
    one, two = p.declare(), p.declare()
    crossed, waiting = p.trip(one, "offered", seals=[]), p.trip(two, "offered", seals=[])
    mistake_ms = p.now_ms
    p.do("accept", FAR, waiting, p.weighed(waiting, 45))
    assert p.rule(waiting, "departing", happened_ms=mistake_ms) == "at_border"
    assert p.rule(crossed, "handed_over", happened_ms=mistake_ms) == "handed_over"
    assert (p.deliver(crossed, 45), p.exported(one), p.exported(two)) == ("discharged", 30, 0)


def test_contraband_is_found_on_a_truck_that_was_discharged_as_empty(p):
    m, plan = p.plan([], empty=True, partner="cn-gacc", receiver=None, limit_to_destination_s=None, tare_g=15 * T)
    for event, who, payload in (("plan", KZ, plan), ("start", KZ, {}), ("reach_border", GATE, {})):
        p.do(event, who, m, payload)
    p.do("offer", GATE, m, p.weighed(m, 15.3))
    assert p.say("accept", FAR, m, p.weighed(m, 15.3)) == "discharged"
    assert p.rule(m, "delivered", goods_g=grams(0.3), breach="uncontrolled") == "unloaded"
    assert (p.say("recover", CN, m, WHY), p.movement(m).guarantee_free_ms) == ("recovery", None)


def test_a_tanker_delivers_one_declaration_to_two_depots(p):
    u = p.declare(25)
    m = p.trip(u, "arrived", mass=40)
    p.do("amend", CN, m, {"mass_g": 30 * T, "seals": [bolt("N1")], "reason": "10 t delivered to the first depot"})
    assert p.say("unload", CN, m, p.weighed(m, 30, as_declared=True)) == "discharged"
    assert (p.exported(u), p.clear(u)) == (25, "accepted")


def test_quarantine_sends_back_only_a_part_of_the_load(p):
    u = p.declare(30)
    m = p.trip(u, "arrived")
    p.do("unload", CN, m, p.weighed(m, 45, as_declared=False, findings=["5 t infested"]))
    p.do("amend", CN, m, {"mass_g": 20 * T, "reason_code": "health"})
    p.answer(CN, m)
    p.do("send_back", CN, m, {"seals": [bolt("N1")], "reason_code": "health"})
    assert p.say("take_back", GATE, m, p.weighed(m, 20)) == "returned"
    assert (p.exported(u), p.clear(u, rest="5 t came back")) == (25, "accepted")


def test_a_named_carrier_does_not_consent_and_the_amendment_is_taken_back(p):
    other = p.enrol("kz/carrier/other", "carrier")
    m = p.trip(p.declare(), "at_border")
    p.do("amend", KZ, m, {"carrier": other, **WHY})
    p.do("amend", KZ, m, {"carrier": STEPPE, **WHY})
    assert (p.say("consent", other, m), p.cross(m, 45)) == ("side_not_allowed", "discharged")


def test_ice_on_the_truck_at_one_scale_has_melted_at_the_next(p):
    u = p.declare(30)
    m = p.trip(u, "at_border")
    assert p.say("offer", GATE, m, p.weighed(m, 45.6)) == "held"
    p.do("answer", KZ, m, {"findings": [1, 2], "verdict": "misread", "reason_code": "natural_change"})
    assert p.say("accept", FAR, m, p.weighed(m, 45)) == "handed_over"
    assert (p.deliver(m, 45), p.exported(u)) == ("discharged", 30)


@before_version_7(4)
def test_the_second_trailer_of_a_road_train_is_only_a_note_but_its_seal_is_checked(p):
    m = p.trip(p.declare(), "at_border", trailer="KZ/12ABC16", seals=[bolt("FRONT"), bolt("REAR")])
    p.do("note", KZ, m, {"kind": "remark", "note": "second trailer KZ/13ABC16"})
    assert p.say("offer", GATE, m, {"seals": intact("FRONT"), "mass_g": 45 * T}) == "held"
