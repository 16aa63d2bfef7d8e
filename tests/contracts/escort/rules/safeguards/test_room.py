"""No signer uses up another's room in a movement's record, and nothing adverse is dropped without a trace."""

import pytest

from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, in_order, lane, with_customs_lanes
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, T1, WHY, T, bolt

pytestmark = pytest.mark.first_version(11)

FULL = "movement_limit_reached"


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


def report(p, who, mrn, count, word="dent"):
    """Report differences, ten at a time, and return the last result."""
    results = [p.say("read", who, mrn, {"found": [f"{word} {at} {n}" for n in range(10)]}) for at in range(count // 10)]
    return results[-1]


def findings_of(p, mrn, who):
    return [each for each in p.movement(mrn).timeline.findings if each.by == who]


def test_each_further_firm_gets_half_of_what_is_left(p):
    mrn = p.trip(p.declare(), "arrived")
    yards = [lane(p, f"cn/yard-{number}", "weigh_out") for number in range(3)]

    results = [report(p, each, mrn, 200) for each in yards]

    assert results == [FULL] * 3
    assert [len(findings_of(p, mrn, each)) for each in yards] == [50, 20, 10]
    assert "its share of this movement's findings" in p.detail


def test_a_flood_of_findings_leaves_the_officers_on_record(p):
    mrn = p.trip(p.declare(), "arrived")
    yard = lane(p, "cn/yard", "weigh_out")
    report(p, yard, mrn, 200)

    p.do("read", CN, mrn, {"found": ["undeclared cigarettes"]})
    for officer in (CN, colleague(p, CN)):
        for first in range(1, 51, 10):
            p.do("answer", officer, mrn, {"findings": [*range(first, first + 10)], "verdict": "misread", **WHY})

    assert p.open(mrn) == ["reported"]


def test_a_customs_lane_that_overfills_the_list_loses_its_own_findings_visibly(p):
    mrn = p.trip(p.declare(), "arrived")
    yard = lane(p, "cn/yard", "weigh_out")
    report(p, yard, mrn, 10)
    p.do("control", GATE, mrn, {"control": "scan", "result": "findings"})

    report(p, FAR, mrn, 250, "scratch")
    p.do("read", CN, mrn, {"found": ["undeclared cigarettes"]})

    timeline = p.movement(mrn).timeline
    assert [len(findings_of(p, mrn, each)) for each in (yard, GATE, CN, FAR)] == [10, 1, 1, 188]
    assert timeline.finding_count == 262


def test_a_firm_is_rejected_rather_than_push_out_a_finding_of_customs(p):
    mrn = p.trip(p.declare(), "arrived")
    report(p, FAR, mrn, 200, "scratch")

    assert report(p, lane(p, "cn/yard", "weigh_out"), mrn, 10) == FULL


def test_a_truck_that_reports_its_battery_for_days_keeps_its_verdict(p):
    mrn = p.trip(p.declare(), "started", **AGV)

    results = [p.say("incident", T1, mrn, {"code": "05"}) for _ in range(200)]

    assert (results.count("started"), results[-1]) == (64, FULL)
    assert p.fork().say("incident", T1, mrn, {"code": "accident"}) == "held"
    assert in_order(p, p.on(mrn, "discharged")) == "yes"


def test_a_firm_can_still_report_after_another_has_taken_room_in_its_list_of_seals(p):
    mrn = p.trip(p.declare(), "loaded")
    first, second = (lane(p, name, "seal") for name in ("kz/yard", "kz/other"))
    for who, count in ((first, 30), (second, 5)):
        seals = [bolt(f"{who[3:7].upper()}{number:06}") for number in range(count)]
        p.do("seal", who, mrn, {"seals": seals, "photo_sha256": c.PHOTO})

    p.do("read", first, mrn, {"found": ["radiation"]})

    assert p.open(mrn) == ["reported"]


def test_repeated_reports_push_out_no_other_incident(p):
    mrn = p.trip(p.declare(), "started", **AGV)
    p.do("incident", T1, mrn, {"code": "accident"})
    p.do("incident", KZ, mrn, {"code": "07"})
    p.do("resume", KZ, mrn, WHY)

    for _ in range(200):
        p.do("incident", KZ, mrn, {"code": "05"})

    assert [each.code for each in p.movement(mrn).incidents[:3]] == ["accident", "07", "05"]
    assert in_order(p, p.on(mrn, "discharged")) == "no"


def test_a_yards_readings_make_room_for_each_other(p):
    mrn = p.trip(p.declare(), "arrived")
    yard = lane(p, "cn/yard", "weigh_out")
    for _ in range(40):
        p.do("read", yard, mrn, {})
    p.do("read", CN, mrn, p.weighed(mrn, 45))

    for _ in range(100):
        p.do("read", yard, mrn, {})

    readings = p.movement(mrn).timeline.readings
    assert len(readings) == 64
    assert [each.by for each in readings if each.by != yard] == [GATE, GATE, FAR, CN]


def test_customs_can_seal_a_truck_on_which_a_yard_has_used_up_its_seals(p):
    mrn = p.trip(p.declare(), "loaded")
    yard = lane(p, "kz/yard", "seal")

    def seal(who, names):
        return p.say("seal", who, mrn, {"seals": [*map(bolt, names)], "photo_sha256": c.PHOTO})

    assert seal(yard, [f"YARD{number:06}" for number in range(32)]) == "sealed"
    assert seal(yard, ["YARD999999"]) == FULL
    assert p.say("amend", KZ, mrn, {"add_seals": [bolt("CUSTOMS001")], **WHY}) == "seal_limit_reached"
    assert seal(KZ, ["CUSTOMS001"]) == "sealed"


def test_customs_count_is_compared_although_a_yard_has_counted_in_every_unit(p):
    mrn = p.trip(p.declare(), "loaded")
    yard = lane(p, "kz/yard", "seal")
    for letter in "ABCDEFGHIJKLMNOPQRST":
        p.do("read", yard, mrn, {"quantities": [{"unit": f"XA{letter}", "amount": "1"}]})

    for amount in ("600", "500"):
        p.do("read", KZ, mrn, {"mass_g": 45 * T, "quantities": [{"unit": "XBG", "amount": amount}]})

    assert p.open(mrn) == ["quantity"]
