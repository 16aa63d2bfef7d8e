"""What has crossed stays on record, with the documents that covered it then."""

import pytest

from tests.contracts.escort.v4.post_support import CN, CN_SYSTEM, FAR, GATE, KZ, MINUTE, WHY, T
from tests.contracts.escort.v5.border_support import PLANTS, Border

NEEDS_RULING = "movement_transition_not_allowed"


def shares(masses):
    return [{"ucr": ucr, "mass_g": tonnes * T} for ucr, tonnes in masses.items()]


def mixed_load():
    p = Border(phytosanitary="10")
    certificate, wheat, machines = p.certificate(20), p.wheat(20), p.declare(30)
    truck = p.trip([wheat, machines], "handed_over", load={"shares": shares({wheat: 20, machines: 10})})
    return p, certificate, wheat, machines, truck


def unweighed(p, mrn):
    return {"seals": p.weighed(mrn, 0)["seals"], "not_weighed": "no scale"}


def test_only_a_ruling_shifts_goods_between_declarations():
    p, certificate, wheat, machines, truck = mixed_load()
    shifted = shares({wheat: 1, machines: 29})
    assert p.say("amend", CN, truck, {"shares": shifted, **WHY}) == NEEDS_RULING
    p.do("rule", CN, truck, {"result": "delivered", "happened_ms": p.now_ms, "shares": shifted, **WHY})
    assert p.used(certificate) == 20
    p.try_to_rule(truck, "delivered", shares=shifted)
    assert (p.used(certificate), p.account(truck)) == (1, [("crossed", None, 1), ("crossed", None, 29)])


def test_ruled_shares_must_be_of_goods_that_crossed():
    p, _, wheat, _, truck = mixed_load()
    own = shares({wheat: 1})
    for result, terms in (
        ("returned", {"shares": own}),
        ("delivered", {"shares": own, "goods_g": T}),
        ("delivered", {"shares": own * 2}),
        ("delivered", {"shares": shares({p.declare(): 1})}),
    ):
        assert p.try_to_rule(truck, result, **terms) == "goods_not_aboard"


def test_only_a_ruling_finds_that_goods_never_crossed():
    p, certificate, wheat, _, truck = mixed_load()
    p.do("unload", CN_SYSTEM, truck, p.weighed(truck, 45, as_declared=False, note="no wheat"))
    p.do("discrepancy", CN, truck, {"findings": ["no wheat"], "by_declaration": [{"ucr": wheat, "missing": True}]})
    assert (p.answer(CN, truck), p.say("discharge", CN, truck, WHY)) == (NEEDS_RULING, NEEDS_RULING)
    assert p.used(certificate) == 20
    p.try_to_rule(truck, "delivered")
    assert p.used(certificate) == 0


@pytest.mark.parametrize("event", ["amend", "read"])
def test_a_side_that_accepted_without_weighing_cannot_lower_the_count_later(event):
    p = Border(phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "offered")
    p.do("accept", FAR, truck, unweighed(p, truck))
    p.do(event, CN, truck, {"mass_g": 16 * T, **(WHY if event == "amend" else {})})
    if event == "read":
        p.answer(CN, truck)
    assert (p.used(certificate), p.view(truck)["goods_g"]) == (30, T)


def test_the_departure_side_cannot_lower_what_stayed_abroad():
    p = Border(phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "handed_over")
    p.do("send_back", CN, truck, {"mass_g": 25 * T, **WHY})
    p.do("take_back", GATE, truck, p.weighed(truck, 25))
    assert p.say("amend", KZ, truck, {"mass_g": 45 * T, **WHY}) == NEEDS_RULING
    assert p.used(certificate) == 20


@pytest.mark.parametrize("limit", [{}, {"mass_g": 90 * T, "goods": [{"hs": "1001", "mass_g": 30 * T}]}])
def test_a_crossing_comes_before_a_truck_that_started_later(limit):
    p = Border(phytosanitary="10")
    certificate, first = p.certificate(30, **limit), p.trip(p.wheat(30), "offered")
    crossed_ms = p.now_ms
    p.wait(MINUTE)
    p.do("turn_back", KZ, first, WHY)
    second = p.trip(p.wheat(30), "at_border")
    p.try_to_rule(first, "handed_over", happened_ms=crossed_ms)
    assert (p.breaches(first), p.used(certificate)) == ([], 60)
    assert p.objections(second)
    p.wait(MINUTE)
    p.try_to_rule(second, "handed_over")
    p.try_to_rule(first, "delivered", lift_breaches=True)
    assert (p.breaches(first), p.breaches(second)) == ([], ["document"])


def test_a_crossing_does_not_come_before_a_truck_that_had_started():
    p = Border(phytosanitary="10")
    p.certificate(30)
    first = p.trip(p.wheat(30), "offered")
    p.do("turn_back", KZ, first, WHY)
    p.trip(p.wheat(30), "at_border")
    p.wait(MINUTE)
    p.try_to_rule(first, "handed_over")
    assert p.breaches(first) == ["document"]


@pytest.mark.parametrize("result", ["differs", "conforms", "inconclusive"])
def test_the_record_follows_an_inspections_weighing_once_it_is_confirmed(result):
    p = Border()
    truck = p.trip(p.declare(30), "at_border")
    p.inspect(truck, "A", "weighing", result, mass_g=38 * T)
    assert "mass" in p.open(truck)
    p.answer(KZ, truck)
    p.say("offer", GATE, truck, unweighed(p, truck))
    p.say("accept", FAR, truck, unweighed(p, truck))
    assert (p.account(truck), p.open(truck)) == ([("under_way", None, 38)], ["excess"])


@pytest.mark.parametrize("tonnes", [30, 45])
def test_an_inspection_that_weighs_what_is_on_record_finds_nothing(tonnes):
    p = Border()
    truck = p.trip(p.declare(30), "at_border")
    p.inspect(truck, "A", "weighing", "conforms", mass_g=tonnes * T)
    assert not p.open(truck)


def test_an_inspection_by_the_side_without_the_truck_is_for_the_custodian_to_confirm():
    p = Border()
    truck = p.trip(p.declare(30), "handed_over")
    p.inspect(truck, "A", "weighing", "conforms", mass_g=20 * T)
    assert p.answer(KZ, truck) == "finding_of_other_side"


def test_a_suspension_stops_the_pass_even_if_the_readers_clock_is_behind_its_block():
    p = Border(phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "offered")
    p.wait(MINUTE)
    assert not p.objections(truck)
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.now_ms -= 2000
    assert p.objections(truck)


def test_a_document_that_is_not_required_shows_its_overrun():
    p = Border()
    certificate, wheat = p.certificate(40), p.wheat(60)
    trucks = [p.trip(wheat, "handed_over") for _ in range(2)]
    assert (p.used(certificate), p.breaches(trucks[1])) == (60, [])


def test_a_ruling_that_lifts_a_breach_leaves_the_movement_discharged():
    p = Border(phytosanitary="10")
    p.certificate(40)
    wheat = p.wheat(40)
    p.trip(p.wheat(10), "handed_over", mass=25)
    truck = p.trip(wheat, "handed_over")
    p.unload(truck, 53)
    p.answer(CN, truck)
    p.do("discharge", CN, truck, WHY)
    assert p.try_to_rule(truck, "delivered") == "discharged"
    p.certificate(10, "2", ucr=wheat)
    assert (p.breaches(truck), p.try_to_rule(truck, "delivered", lift_breaches=True)) == (["document"], "discharged")
    assert not p.breaches(truck)
    assert p.try_to_rule(truck, "delivered", goods_g=20 * T) == "unloaded"
