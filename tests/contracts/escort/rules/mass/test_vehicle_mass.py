"""Fuel and the verdict `vehicle`. The truck weighs 15 t and carries 18 t of beef, whose tolerance is 90 kg."""

import pytest

from comity._contracts.verdict.remarks import of_movement
from tests.support.contracts.documents import BEEF
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, DAY, FAR, GATE, HOUR, KZ, WHY, grams

pytestmark = pytest.mark.first_version(7)


def driven(p, hours, **plan):
    mrn = p.trip(p.declare(60, hs=BEEF), "started", mass=33, limit_to_border_s=3 * DAY, **plan)
    p.wait(hours * HOUR)
    return mrn


def weigh(p, event, mrn, tonnes, tare=None):
    who = {"offer": GATE, "accept": FAR, "unload": CN_SYSTEM}[event]
    more = {"as_declared": True} if event == "unload" else {}
    p.do(event, who, mrn, p.weighed(mrn, tonnes, tare_g=tare and grams(tare), **more))
    return p.open(mrn)


def is_whole_and_in_order(p, mrn):
    standing = [each for each in of_movement(p.movement(mrn)) if each.stands]
    return (p.account(mrn), standing) == ([("crossed", None, 18)], [])


@pytest.mark.parametrize(
    ("hours", "plan", "least", "most"),
    [
        (0, {}, 32.91, 33.51),
        (8, {}, 32.774, 33.51),
        (60, {}, 32.66, 33.51),
        (8, {"burns_fuel": False}, 32.91, 33.09),
        (8, AGV, 32.91, 33.09),
        (8, {**AGV, "burns_fuel": True}, 32.774, 33.51),
    ],
)
def test_the_allowance_on_the_road(p, escort, hours, plan, least, most):
    if escort >= 8:  # 18 t may differ by 100 kg instead of 90
        least, most = least - 0.01, most + 0.01
    mrn = driven(p, hours, **plan)
    before = dict(p.state.records)
    for tonnes, found in ((least - 0.001, ["mass"]), (least, []), (most, []), (most + 0.001, ["mass"])):
        p.state.records = dict(before)
        assert weigh(p, "offer", mrn, tonnes) == found, tonnes


def test_burnt_fuel_changes_no_goods(p):
    mrn = driven(p, 8)
    assert (
        weigh(p, "offer", mrn, 32.87) == weigh(p, "accept", mrn, 32.87) == weigh(p, "unload", mrn, 32.87, 14.87) == []
    )
    assert is_whole_and_in_order(p, mrn)


@pytest.mark.parametrize("tare", [None, 15])
def test_there_is_no_allowance_between_the_gates_and_only_the_goods_are_booked(p, tare):
    mrn = driven(p, 8)
    assert weigh(p, "offer", mrn, 33.3, tare) == []
    p.wait(20 * HOUR)
    assert weigh(p, "accept", mrn, 33.1, tare) == ["mass"]
    p.answer(CN, mrn)
    assert (weigh(p, "accept", mrn, 33.1, tare), p.view(mrn)["balance"]["lost_g"]) == ([], grams(0.2))


@pytest.mark.parametrize(("gross", "tare"), [(33, 15.4), (32.85, 15)])
def test_unloading_finds_what_the_allowance_hid(p, gross, tare):
    mrn = driven(p, 8)
    assert weigh(p, "offer", mrn, gross) == weigh(p, "accept", mrn, gross) == []
    assert weigh(p, "unload", mrn, gross, tare) == ["mass"]


def test_the_verdict_vehicle_changes_no_goods_and_does_not_bind_the_other_side(p):
    mrn = driven(p, 0)
    for event, officer in (("offer", KZ), ("accept", CN)):
        assert weigh(p, event, mrn, 32.3) == ["mass"]
        p.answer(officer, mrn, "vehicle")
        assert weigh(p, event, mrn, 32.3) == []
    assert weigh(p, "unload", mrn, 32.3, 14.3) == []
    assert is_whole_and_in_order(p, mrn)


def test_small_verdicts_do_not_add_up_beyond_the_limit(p):
    mrn = driven(p, 0)
    for tonnes, result in ((32.4, "offered"), (31.8, "other_statement_needed")):
        weigh(p, "offer", mrn, tonnes)
        assert p.answer(KZ, mrn, "vehicle") == result


def test_the_vehicle_explains_no_seal(p):
    mrn = driven(p, 0)
    p.do("offer", KZ, mrn, {"seals": []})
    assert p.answer(KZ, mrn, "vehicle") == "other_statement_needed"


@pytest.mark.parametrize(("gross", "found"), [(33, []), (33.6, []), (28, ["mass"])])
def test_a_wrong_stored_tare_is_the_vehicles_but_hides_no_theft(p, gross, found):
    mrn = p.on(driven(p, 0), "arrived")
    assert weigh(p, "unload", mrn, gross, 15.6) == ["tare"]
    p.answer(CN, mrn, "vehicle")
    assert p.open(mrn) == found
    p.say("discharge", CN_SYSTEM, mrn, WHY)
    assert is_whole_and_in_order(p, mrn) == (not found)


@pytest.mark.parametrize(("declared", "basis"), [(300, "assumed_tare"), (45, "weighed")])
def test_an_older_bridges_mass_without_a_tare_is_shown_as_such(p, declared, basis):
    assert p.view(p.trip(p.declare(declared), "discharged", tare=0))["balance"]["basis"] == basis


def test_a_plan_can_state_the_tare_of_a_loaded_truck(p):
    assert p.view(p.trip(p.declare(300), "loaded", tare=0, tare_g=grams(15)))["goods_g"] == grams(30)


@pytest.mark.first_version(11)
@pytest.mark.parametrize("steps", [("answer", "amend"), ("amend", "answer")])
def test_an_amended_tare_and_the_verdict_vehicle_explain_one_difference_once(p, steps):
    mrn = p.trip(p.declare(200), "at_border", mass=45)
    weigh(p, "offer", mrn, 45.7)
    for step in steps:
        if step == "amend":
            p.do("amend", KZ, mrn, {"mass_g": grams(45.7), "tare_g": grams(15.7), **WHY})
        elif p.open(mrn):
            p.answer(KZ, mrn, "vehicle")

    assert p.offer_and_accept(mrn, 45.7)
    assert p.account(mrn) == [("crossed", None, 30)]
