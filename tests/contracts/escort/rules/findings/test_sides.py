"""Who changes facts about a vehicle, and when a second scale takes an officer's place."""

import pytest

from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts import corridor as c
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    KZ,
    MINUTE,
    STEPPE,
    T1,
    WHY,
    T,
    bolt,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def second(p):
    return p.enrol("cn/terminal/second", "terminal")


def test_the_side_with_custody_answers_what_the_other_side_reports(p):
    u = p.declare(60)
    m = p.trip(u, "started")
    p.do("read", FAR, m, {"mass_g": grams(45.1)})
    assert (p.view(m)["goods_g"], p.view(m)["readings"][-1]["authority"]) == (30 * T, "cn-gacc")
    p.do("read", FAR, m, {"mass_g": 35 * T})
    assert (p.answer(CN, m), p.answer(KZ, m), p.view(m)["goods_g"]) == ("finding_of_other_side", "started", 20 * T)


def test_a_vehicle_that_the_other_side_saw_leaving_is_free_once_the_custodian_confirms_it(p):
    u = p.declare(60, [box(1)])
    m = p.trip(u, "handed_over", containers=[box(1)], **AGV)
    p.do("seen", GATE, m, {"containers": [box(1)], "vehicle_left": True, "fix": c.FIX})
    assert (p.open(m), p.view(m)["position"], p.view(m)["containers_left"]) == (["left", "left"], None, [])
    p.answer(CN, m)
    assert p.goes_as_far_as("started", u, containers=[box(1)], **AGV)


def test_a_side_that_claims_to_have_found_the_truck_can_hold_it_and_change_nothing(p):
    m = p.trip(p.declare(), "started", seals=[bolt("S1")])
    p.do("seen", CN, m)
    p.do("incident", CN, m, {"code": "seal_broken", "seal": "S1"})
    assert (p.movement(m).seals_in_force(), p.open(m)) == (("S1",), ["out_of_place", "seal_broken"])
    assert p.say("resume", CN, m, {"mass_g": 20 * T}) == "vehicle_with_other_side"
    p.do("resume", CN, m)
    assert p.view(m)["flags"] == ["finding"]


def test_giving_up_does_not_confirm_a_report_from_afar(p):
    m = p.trip(p.declare(), "handed_over", seals=[bolt("S1")])
    p.do("read", GATE, m, {"seals": [{"id": "S1", "state": "broken"}]})
    p.wait(20 * DAY)
    assert (p.say("give_up", KZ, m, WHY), p.movement(m).seals_in_force()) == ("aborted", ("S1",))


def test_a_corrected_plate_keeps_the_computer(p):
    m = p.trip(p.declare(), "started", **AGV)
    p.do("amend", KZ, m, {"vehicle": "fleet/AGV-7", "reason_code": "data_error"})
    assert (p.view(m)["truck"], p.view(m)["manned"]) == (T1, False)


def test_empty_containers_keep_the_mass_of_their_first_weighing(p):
    empty = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None, "tare_g": 15 * T}
    m, plan = p.plan([], [box(1)], **empty)
    p.do("plan", KZ, m, plan)
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": grams(17.2)})
    p.do("start", KZ, m)
    assert (p.say("offer", GATE, m, p.weighed(m, 19)), p.open(m)) == ("held", ["mass"])


@pytest.mark.parametrize("faulty", [44.1, 45.9])
def test_a_second_scale_that_agrees_lets_the_truck_cross_without_an_officer(p, second, faulty):
    u = p.declare()
    m = p.trip(u, "offered")
    assert p.say("accept", FAR, m, p.weighed(m, faulty)) == "disputed"
    assert p.say("accept", second, m, p.weighed(m, 45)) == "handed_over"
    assert {(each["verdict"], each["answered_by"]) for each in p.view(m)["finding_details"]} == {("misread", "rule")}
    assert (p.unload(m), p.exported(u), p.officer_signatures()) == ("discharged", 30, 0)


@pytest.mark.parametrize(
    "why", ["same scale", "other side", "officer", "third scale", "governed", "reloaded", "earlier"]
)
def test_a_weighing_that_is_no_second_opinion_closes_nothing(p, second, why):
    m = p.trip(p.declare(), "offered")
    p.wait(20 * MINUTE)
    p.do("accept", FAR, m, p.weighed(m, 43.65))
    if why == "third scale":
        p.do("read", p.enrol("cn/terminal/third", "terminal"), m, {"mass_g": grams(43.6)})
    if why == "reloaded":
        p.do("amend", KZ, m, {"seals": [bolt("NEW")], **WHY})
    p.govern("second_scale", int(why != "governed"))
    who = {"same scale": FAR, "other side": GATE, "officer": CN}.get(why, second)
    p.do("read", who, m, {"mass_g": 45 * T}, age_s=10 * MINUTE if why == "earlier" else 0)
    assert "mass" in p.open(m)


def test_a_second_scale_closes_no_finding_about_a_seal(p, second):
    m = p.trip(p.declare(), "offered", seals=[bolt("S1")])
    p.do("accept", FAR, m, {"seals": [{"id": "S1", "state": "broken"}], "mass_g": grams(43.65)})
    assert (p.say("accept", second, m, p.weighed(m, 45)), p.open(m)) == ("disputed", ["seal_broken"])


def test_a_scale_that_is_outvoted_three_times_in_a_week_waits_for_a_note(p, second):
    def tasks_after(days):
        p.wait(days * DAY)
        m = p.trip(p.declare(), "offered")
        p.do("accept", FAR, m, p.weighed(m, 43.65))
        p.do("accept", second, m, p.weighed(m, 45))
        return [(task.event, task.by) for task in p.tasks("registry", p.participant(FAR))]

    assert [tasks_after(days) for days in (0, 8, 1, 1)] == [[], [], [], [("note", "cn-gacc")]]
    p.do("registry.note", CN, FAR, {"kind": "remark", "note": "calibrated"})
    assert p.tasks("registry", p.participant(FAR)) == ()


def test_a_request_is_declined_while_its_plan_is_cancelled(p):
    def state():
        return load_plain(Trip, WorkingSet(p.state), "R-1").state

    u = p.declare()
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "declarations": [u]})
    m = p.trip(u, "planned", request="R-1")
    p.do("refuse_start", KZ, m, WHY)
    assert state() == "declined"
    p.do("undo", KZ, m, {"statement": p.last_statement.id, **WHY})
    assert state() == "planned"


def test_two_scales_that_find_the_same_loss_do_not_outvote_each_other(p, second):
    m = p.trip(p.declare(), "offered")
    assert [p.say("accept", scale, m, p.weighed(m, 40)) for scale in (FAR, second)] == ["disputed", "disputed"]
    p.do("accept", p.enrol("cn/terminal/third", "terminal"), m, p.weighed(m, 45))
    assert p.open(m) == ["mass"]


def test_the_scale_of_the_loading_does_not_outvote_another_by_repeating_itself(p):
    m = p.trip(p.declare(), "at_border")
    p.do("read", p.enrol("kz/terminal/second", "terminal"), m, {"mass_g": grams(43.65)})
    p.do("read", GATE, m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]
    p.do("read", p.enrol("kz/terminal/third", "terminal"), m, {"mass_g": 45 * T})
    assert p.open(m) == []


def test_a_seal_that_is_in_use_does_not_name_the_other_movement(p):
    other = p.trip(p.declare(), "started", seals=[bolt("TAKEN")])
    first, second = p.declare(15), p.declare(15)
    m = p.trip([first, second], "arrived")
    p.do("unload", CN, m, p.weighed(m, 45, as_declared=True, declarations=[first], new_seals=[bolt("TAKEN")]))
    assert (p.open(m), other in str(p.view(m))) == (["in_use"], False)


@pytest.mark.parametrize(("verdict", "left", "tonnes"), [("misread", [], 30), ("confirmed", ["excess"], 35)])
def test_a_weighing_cannot_be_confirmed_once_it_was_found_misread(p, verdict, left, tonnes):
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.do("read", GATE, m, {"mass_g": 50 * T, "seals": []})
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.do("answer", KZ, m, {"findings": [1], "verdict": verdict, **WHY})
    assert (p.open(m), p.view(m)["goods_g"]) == ([*left, "seal_missing", "mass"], tonnes * T)


def test_each_side_outvotes_only_its_own_scales(p, second):
    m = p.trip(p.declare(), "offered")
    p.do("read", FAR, m, {"mass_g": grams(43.65)})
    p.do("read", GATE, m, {"mass_g": 50 * T})
    p.do("read", p.enrol("cn/terminal/camera", "terminal"), m, {"seals": p.weighed(m, 45)["seals"]})
    p.do("read", second, m, {"mass_g": 45 * T})
    assert [(each["kind"], each["by"]) for each in p.view(m)["finding_details"] if each["open"]] == [
        ("mass", GATE),
        ("excess", GATE),
    ]


@pytest.mark.parametrize("reporter", [KZ, FAR])
def test_a_scale_outvotes_no_officer_and_no_scale_of_the_other_side(p, reporter):
    m = p.trip(p.declare(), "started")
    p.do("read", reporter, m, {"mass_g": grams(43.65)})
    p.do("read", p.enrol("kz/terminal/second", "terminal"), m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]


def test_a_weighing_that_an_officer_found_misread_has_no_vote(p, second):
    m = p.trip(p.declare(), "offered")
    p.do("read", p.enrol("cn/terminal/third", "terminal"), m, {"mass_g": 40 * T})
    p.answer(CN, m, "misread")
    p.do("read", FAR, m, {"mass_g": grams(43.65), "vehicle": "fleet/OTHER"})
    p.do("read", second, m, {"mass_g": 45 * T})
    assert p.open(m) == ["vehicle"]


def test_a_further_loading_is_no_second_opinion(p):
    m = p.trip(p.declare(), "started")
    p.do("read", GATE, m, {"mass_g": grams(43.65)})
    p.do("load", p.enrol("kz/terminal/second", "terminal"), m, {"containers": [], "mass_g": 45 * T})
    assert p.open(m) == ["mass"]


def test_only_a_note_by_its_own_authority_clears_the_task_on_a_scale(p, second):
    p.govern("outvoted_scale_limit", 1)
    assert p.tasks("registry", p.participant(FAR)) == ()
    m = p.trip(p.declare(), "offered")
    p.do("accept", FAR, m, p.weighed(m, 43.65))
    p.do("accept", second, m, p.weighed(m, 45))
    p.say("registry.note", KZ, FAR, {"kind": "remark", "note": "looks fine"})
    assert [task.event for task in p.tasks("registry", p.participant(FAR))] == ["note"]


@only_version_5
def test_a_misread_mass_leaves_the_stated_tare_of_the_same_report_open(p):
    m = p.trip(p.declare(), "at_border")
    p.do("read", GATE, m, {"mass_g": 40 * T, "tare_g": 10 * T})
    p.do("answer", KZ, m, {"findings": [2], "verdict": "misread", **WHY})
    assert p.open(m) == ["tare"]
