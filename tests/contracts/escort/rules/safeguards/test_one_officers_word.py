"""One officer's word lets a truck go, and does not make it in order. Masses are in tonnes."""

import pytest

from tests.support.contracts.customs import (
    colleague,
    crossed_despite,
    dismissed_shortage,
    in_order,
    lane,
    remarks,
    trip_through,
    with_customs_lanes,
)
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, KZ_SYSTEM, WHY, T, bolt, box

pytestmark = pytest.mark.first_version(8)


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


def awaiting(p, mrn):
    return [each["kind"] for each in p.view(mrn)["finding_details"] if each["awaits_second_source"]]


def again(p, who, mrn, verdict="misread"):
    return p.say("answer", who, mrn, {"findings": [1], "verdict": verdict, **WHY})


def test_a_dismissed_shortage_waits_for_another_officer_at_any_time(p):
    mrn = dismissed_shortage(p)
    (ucr,) = p.movement(mrn).came_with()
    assert (in_order(p, mrn), p.clear(ucr)) == ("not_yet", "declaration_in_movement")
    assert {each["by"] for each in p.view(mrn)["pending"]} == {"kz-kgd", "cn-gacc"}
    assert again(p, CN, mrn) == "second_officer_needed"
    settles = {"kind": "remark", "settles": p.movement(mrn).timeline.notes[0].statement}
    assert p.say("note", CN, mrn, settles) == "movement_note_reference_unknown"
    p.wait(90 * 86_400)
    again(p, KZ, mrn)
    assert (in_order(p, mrn), p.clear(ucr), p.view(mrn)["pending"]) == ("yes", "accepted", [])
    assert again(p, colleague(p), mrn) == "finding_not_open"


@pytest.mark.parametrize(("verdict", "result", "lost"), [("confirmed", "no", 10), ("misread", "not_yet", 0)])
def test_a_second_officer_who_disagrees_opens_the_finding_again(p, verdict, result, lost):
    mrn = dismissed_shortage(p)
    again(p, KZ, mrn, "confirmed")
    assert (p.open(mrn), p.clear(*p.movement(mrn).came_with())) == (["mass"], "declaration_in_movement")
    p.answer(CN, mrn, verdict)
    assert (in_order(p, mrn), p.view(mrn)["balance"]["lost_g"]) == (result, lost * T)


def test_a_joint_ruling_is_a_second_source_only_with_the_verdict_misread(p):
    mrn = dismissed_shortage(p)
    p.rule(mrn, "delivered")
    assert awaiting(p, mrn) == ["mass"]
    p.rule(mrn, "delivered", verdict="misread")
    assert in_order(p, mrn) == "yes"


NEWS = {
    "mass": {"mass_g": 35 * T},
    "seal_broken": {"seals": [{"id": "HS1", "state": "broken"}]},
    "container_unknown": {"containers": [box(777_777)]},
}


@pytest.mark.parametrize("kind", NEWS)
@pytest.mark.parametrize(
    "source",
    [
        "the same lane",
        "a yard",
        "an unrestricted terminal",
        "the officer",
        "the system",
        "an older reading",
        "a lane",
        "a colleague",
    ],
)
def test_only_a_later_reading_by_another_customs_lane_or_officer_settles_it(p, kind, source):
    others = {"a yard": lane(p, "kz/yard", "load"), "an unrestricted terminal": p.enrol("kz/old", "terminal")}
    others |= {"the same lane": GATE, "the officer": KZ, "the system": KZ_SYSTEM, "a colleague": colleague(p)}
    mrn = trip_through(p, "kz/yard", "at_border", containers=[box(1)], seals=[bolt("HS1")])
    p.do("read", GATE, mrn, NEWS[kind])
    assert p.answer(KZ, mrn, "misread") == "at_border"
    p.do("read", others.get(source, FAR), mrn, {"vehicle": p.movement(mrn).vehicle})
    assert awaiting(p, mrn) == [kind]
    p.do(
        "read",
        others.get(source, FAR),
        mrn,
        p.weighed(mrn, 45, containers=[box(1)]),
        age_s=60 * (source == "an older reading"),
    )
    assert awaiting(p, mrn) == ([] if source in ("a lane", "a colleague") else [kind])


def test_a_plate_and_an_unread_seal_need_one_officer_as_before(p):
    mrn = p.trip(p.declare(), "offered")
    p.do("accept", FAR, mrn, {"seals": [], "mass_g": 45 * T, "vehicle": "KZ/555XYZ02"})
    assert p.open(mrn) == ["seal_missing", "vehicle"]
    p.answer(CN, mrn, "misread")
    assert awaiting(p, mrn) == []


def test_undoing_the_report_of_a_broken_seal_is_a_dismissal(p):
    mrn = p.trip(p.declare(), "handed_over", seals=[bolt("HS1")])
    p.do("incident", FAR, mrn, {"code": "seal_broken", "seal": "HS1"})
    p.do("undo", CN, mrn, {"statement": p.last_statement.id, **WHY})
    assert (p.deliver(mrn, 45), in_order(p, mrn)) == ("discharged", "not_yet")


@pytest.mark.parametrize("more", [{}, {"vehicle": "fleet/B"}])
def test_no_gross_mass_supports_a_tare_that_one_officer_has_amended(p, more):
    mrn = p.trip(p.declare(), "started")
    p.do("amend", KZ, mrn, {"tare_g": 10 * T, "mass_g": 40 * T, **more, **WHY})
    assert (p.cross(mrn, 40), awaiting(p, mrn)) == ("discharged", ["tare"])
    again(p, CN, mrn, "misread")
    p.answer(CN, mrn)
    assert in_order(p, mrn) == "no"


def test_two_officers_who_see_the_same_spare_wheel_support_each_other_and_their_own_scales_do_not(p):
    mrn = p.trip(p.declare(), "at_border", burns_fuel=False)
    p.do("offer", GATE, mrn, p.weighed(mrn, 45.7))
    p.answer(KZ, mrn, "vehicle")
    p.do("read", lane(p, "kz/scale", "control"), mrn, p.weighed(mrn, 45.7))
    assert awaiting(p, mrn) == ["mass"]
    p.do("accept", FAR, mrn, p.weighed(mrn, 45.7))
    p.answer(CN, mrn, "vehicle")
    assert awaiting(p, mrn) == []


def test_a_record_that_closed_earlier_keeps_its_verdict_and_one_under_way_needs_the_source(p):
    closed, moving = dismissed_shortage(p.under("escort", 7)), p.trip(p.declare(), "handed_over")
    p.do("read", FAR, moving, p.weighed(moving, 35))
    p.answer(CN, moving, "misread")
    p.under("escort", 8).deliver(moving, 45)
    p.do("note", KZ, closed, {"kind": "remark"})
    assert (in_order(p, closed), in_order(p, moving)) == ("yes", "not_yet")
    assert "sole_dismissal" in [each.topic for each in remarks(p, closed)]


@pytest.mark.parametrize("version", [7, 8])
@pytest.mark.parametrize("stops", [["hold"], ["suspension"], ["hold", "suspension"]])
def test_passing_a_stop_is_adverse_until_a_ruling_lifts_it(p, version, stops):
    p.under("escort", version)
    earlier, mrn = crossed_despite(p, *stops, age_s=60), crossed_despite(p, *stops)
    assert (in_order(p, earlier), in_order(p, mrn)) == ("yes", "no")
    assert sum(each.stands and each.topic == "breach" for each in remarks(p, mrn)) == len(stops)
    p.under("escort", 8).rule(mrn, "delivered")
    assert in_order(p, mrn) == "no"
    p.rule(mrn, "delivered", lift_breaches=True)
    assert in_order(p, mrn) == "yes"


def test_later_scales_cannot_tell_a_corrected_mass_from_a_theft(p):
    mrn = p.trip(p.declare(), "started")
    p.do("read", GATE, mrn, p.weighed(mrn, 40))
    p.do("answer", KZ, mrn, {"findings": [1], "verdict": "confirmed", "reason_code": "data_error"})
    p.do("read", lane(p, "kz/scale", "control"), mrn, p.weighed(mrn, 40))
    assert (awaiting(p, mrn), p.open(mrn)) == (["mass"], [])
    again(p, CN, mrn, "confirmed")
    assert awaiting(p, mrn) == []


@pytest.mark.parametrize(
    ("event", "payload", "kind"),
    [
        ("read", {"found": ["cigarettes"]}, "reported"),
        ("control", {"control": "scan", "result": "findings"}, "inspection"),
    ],
)
def test_one_officer_cannot_set_aside_what_a_colleague_has_found(p, event, payload, kind):
    mrn = p.trip(p.declare(), "handed_over")
    p.do(event, colleague(p, CN), mrn, payload)
    p.answer(CN, mrn, "misread")
    assert (p.deliver(mrn, 45), awaiting(p, mrn), in_order(p, mrn)) == ("discharged", [kind], "not_yet")
    again(p, KZ, mrn)
    assert in_order(p, mrn) == "yes"


@pytest.mark.parametrize(("holder", "resumer", "found"), [(CN, KZ, ["reported"]), (CN, CN, []), (KZ, KZ, [])])
def test_lifting_the_other_sides_hold_does_not_open_its_gate(p, holder, resumer, found):
    mrn = p.under("escort", 8).trip(p.declare(), "offered")
    p.do("incident", holder, mrn, {"code": "customs_hold"})
    p.do("resume", resumer, mrn, WHY)
    again(p, KZ, mrn)
    assert p.open(mrn) == found
    assert (p.say("accept", FAR, mrn, p.weighed(mrn, 45)) == "handed_over") == (not found)


@pytest.mark.parametrize(("reporter", "expected"), [(FAR, ["reported"]), (CN, [])])
def test_undoing_somebody_elses_incident_is_a_dismissal(p, reporter, expected):
    mrn = p.trip(p.declare(), "handed_over")
    p.do("incident", reporter, mrn, {"code": "07"})
    p.do("undo", CN, mrn, {"statement": p.last_statement.id, **WHY})
    assert (p.deliver(mrn, 45), awaiting(p, mrn)) == ("discharged", expected)


def test_a_strange_seal_is_not_borne_out_by_putting_it_on_the_record(p):
    mrn = p.trip(p.declare(), "started", seals=[bolt("HS1")])
    p.do("read", GATE, mrn, {"seals": [{"id": "ZZ77612", "state": "intact"}]})
    p.do("amend", KZ, mrn, {"seals": [bolt("ZZ77612")], **WHY})
    p.answer(KZ, mrn, "misread")
    assert (p.cross(mrn, 45), in_order(p, mrn)) == ("discharged", "not_yet")
    assert "seal_unknown" in awaiting(p, mrn)
