"""Cases just outside a rule, in which it must not apply."""

import pytest

from comity._contracts.escort.rules.queries import crossing_obstacles, required_documents
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from tests.contracts.escort.versions_support import before_version_7, only_version_5
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, ROADS, WHEAT
from tests.support.contracts.freight import AGV, EMPTY, ask
from tests.support.harnesses.memory_post import (
    CITES,
    CN,
    FAR,
    GATE,
    HOUR,
    KZ,
    STEPPE,
    T1,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


# The account.


def test_goods_are_planned_and_then_loaded(p):
    m = p.trip(p.declare(), "planned")
    assert p.account(m) == [("planned", None, 30)]
    assert p.account(p.on(m, "loaded")) == [("loaded", None, 30)]


def stowed(p, until):
    first, second, boxes = p.declare(20), p.declare(10), [box(1), box(2)]
    parts = ((first, 0, 10), (first, 1, 10), (second, 1, 10))
    shares = [{"ucr": ucr, "container": boxes[at], "mass_g": tonnes * T} for ucr, at, tonnes in parts]
    return p.trip([first, second], until, containers=boxes, load={"shares": shares}), second


def test_exported_goods_keep_their_containers(p):
    m, _ = stowed(p, "discharged")
    assert p.account(m) == [("crossed", box(1), 10), ("crossed", box(2), 10), ("crossed", box(2), 10)]


def test_a_removal_changes_the_stowage_of_its_own_declaration_only(p):
    m, second = stowed(p, "started")
    removed = [{"ucr": second, "container": box(2), "mass_g": 4 * T, "fate": "destroyed"}]
    p.do("amend", KZ, m, {"removed": removed, **WHY})
    assert [each[1:] for each in p.account(m)] == [(box(1), 10), (box(2), 10), (box(2), 4), (box(2), 6)]


def test_goods_are_in_no_container_that_has_left_the_movement(p):
    m, second = stowed(p, "started")
    removed = [{"ucr": second, "mass_g": 4 * T, "fate": "destroyed"}]
    p.do("amend", KZ, m, {"removed": removed, "containers": [box(1)], **WHY})
    assert {each[1] for each in p.account(m)} == {None}


def test_a_late_acceptance_reserves_the_goods_and_the_permit_of_a_truck_that_has_not_started(escort):
    p = MemoryPost(escort, road_permit="all")
    permit, m = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1), p.trip(p.declare(), "sealed")
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    assert (p.account(m), p.used(permit) * T) == ([("under_way", None, 30)], 1)


def test_another_finding_does_not_reserve_goods_that_came_home(p):
    u = p.declare()
    m = p.trip(u, "started")
    p.do("turn_back", KZ, m, WHY)
    p.do("discharge", KZ, m, WHY)
    p.do("control", KZ, m, {"control": "scan", "result": "findings", "note": "doubt"})
    assert p.account(m) == [("returned", None, 30)]
    assert p.say("declaration.invalidate", KZ, u, {"reason": "not needed"}) == "accepted"


@pytest.mark.parametrize(("tare_g", "found"), [(15 * T, ["mass"]), (None, ["tare", "mass"])])
def test_empty_containers_are_not_weighed_anew_after_the_start(p, tare_g, found):
    m, plan = p.plan([], [box(1)], tare_g=tare_g, **EMPTY)
    p.do("plan", KZ, m, plan)
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": grams(17.2)})
    p.do("start", KZ, m)
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": 19 * T})
    assert p.open(m) == found


# Reports.


def test_a_report_without_a_weighing_outvotes_no_scale(p):
    m = p.trip(p.declare(), "offered")
    p.do("read", FAR, m, {"mass_g": 40 * T})
    p.do("read", p.enrol("cn/terminal/camera", "terminal"), m, {"seals": p.weighed(m, 45)["seals"]})
    assert p.open(m) == ["mass"]


@pytest.mark.parametrize(("state", "gate"), [("started", GATE), ("handed_over", FAR)])
def test_the_side_with_custody_may_have_the_truck(p, state, gate):
    m = p.trip(p.declare(), state)
    p.do("seen", gate, m, {"here": True})
    assert p.open(m) == []


def test_a_truck_abroad_reports_its_own_seal(p):
    m = p.trip(p.declare(), "handed_over", seals=[bolt("S1")], **AGV)
    p.do("incident", T1, m, {"code": "seal_broken", "seal": "S1"})
    assert p.movement(m).seals_in_force() == ()


def test_a_ruling_confirms_a_report_from_afar_whoever_signs_last(p):
    m = p.trip(p.declare(), "started")
    p.do("read", FAR, m, {"mass_g": 35 * T})
    p.rule(m, "departing")
    assert p.view(m)["goods_g"] == 20 * T


def test_a_party_or_a_request_that_does_not_exist_is_refused(p):
    u = p.declare(60)
    assert "carrier" in p.say("amend", KZ, p.trip(u, "started"), {"carrier": "kz/carrier/nobody", **WHY})
    m, plan = p.plan(u, request="R-1")
    assert p.say("plan", KZ, m, plan) == "trip_not_requested"
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "empty": True})
    assert p.say("plan", KZ, m, plan) == "trip_not_requested"


# Times.


@before_version_7(5)
def test_a_late_statement_still_follows_the_milestones_since_a_lapse(p):
    m = p.trip(p.declare(), "offered")
    p.wait(2 * HOUR)
    p.do("offer", GATE, m, p.weighed(m, 45), age_s=HOUR // 4)
    p.do("accept", FAR, m, p.weighed(m, 45))
    p.do("arrive", FAR, m, age_s=HOUR)
    times = {each["what"]: each["happened_ms"] for each in p.view(m)["steps"] if not each["void"]}
    assert times["offer_lapsed"] < times["offered"] < times["handed_over"] == times["arrived"]


def test_a_late_offer_completes_no_handover_of_a_truck_that_is_held(p):
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.wait(HOUR)
    p.do("incident", KZ, m, {"code": "seal_broken", "seal": "S1"})
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    assert p.say("offer", GATE, m, p.weighed(m, 45), age_s=HOUR // 2) == "held"
    assert p.movement(m).custody.authority == "kz-kgd"


def test_an_officers_reading_abroad_is_no_acceptance(p):
    m = p.trip(p.declare(), "started")
    p.do("read", CN, m, p.weighed(m, 45))
    p.do("reach_border", GATE, m)
    assert (p.say("offer", GATE, m, p.weighed(m, 45)), p.open(m)) == ("held", ["out_of_place"])


def test_a_crossing_on_paper_is_not_contradicted_by_its_loading_or_by_a_plan_for_its_container(p):
    u = p.declare(60, [box(1)])
    p.trip(u, "planned", containers=[box(1)])
    then_ms = p.now_ms
    p.wait(HOUR)
    m = p.trip(u, "loaded", containers=[box(1)], on_paper=True)
    assert (p.try_to_rule(m, "handed_over", happened_ms=then_ms), p.breaches(m)) == ("handed_over", [])


def test_lifting_breaches_judges_the_crossing_again_and_is_a_step_only_if_there_were_any(p):
    u = p.declare()
    m = p.trip(u, "started")
    p.do("declaration.suspend_recognition", CN, u, c.decision())
    p.rule(m, "handed_over", lift_breaches=True)
    assert "breaches_lifted" not in p.story(m)
    p.rule(m, "delivered", lift_breaches=True)
    assert p.breaches(m) == ["unrecognised"]


# Documents.


@pytest.mark.parametrize(("version", "obstacles"), [(4, 0), (5, 1)])
def test_queries_answer_as_the_version_in_force_decides(version, obstacles):
    p = MemoryPost(version, phytosanitary="10")
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "at_border")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert len(ask(crossing_obstacles, p, m)) == obstacles
    p.amend_declaration(u, p.content(30))
    assert sum(len(each.shortfalls) for each in ask(required_documents, p, m)) == obstacles


def test_a_line_without_a_mass_is_limited_by_the_total_only(escort):
    p = MemoryPost(escort, phytosanitary="10 12")
    p.certificate(60, goods=[{"hs": "1001"}, {"hs": "1206", "mass_g": T}])
    assert p.goes_as_far_as("discharged", p.wheat(30))


def test_an_inspection_that_is_withdrawn_does_not_count(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(), "at_border")
    p.do("document.withdraw", KZ, p.inspect(m, "A", "scan", "conforms"), {"reason": "wrong truck"})
    assert not p.offer_and_accept(m)


def test_nobody_is_asked_to_acknowledge_a_withdrawn_certificate_that_no_truck_used(p):
    certificate = p.certificate(30)
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert p.tasks("document", load_document(WorkingSet(p.state), certificate)) == ()


def test_a_new_version_that_lacks_documents_does_not_release_a_released_declaration_again(p):
    u = p.declare()
    p.trip(u, "discharged")
    released = p.declaration(u).since_statement
    p.amend_declaration(u, p.content(30, hs=WHEAT, **CITES))
    assert p.declaration(u).since_statement == released


def test_a_declaration_with_a_shorter_code_keeps_to_the_mass_of_its_line(p):
    p.certificate(60, goods=[{"hs": "10019900", "mass_g": 40 * T}, {"hs": "1206", "mass_g": 20 * T}])
    first, second = p.wheat(30), p.wheat(30)
    assert [p.goes_as_far_as("started", u) for u in (first, second)] == [True, False]


def test_a_road_permit_that_is_withdrawn_after_the_trip_needs_no_acknowledgement(escort):
    p = MemoryPost(escort, road_permit="all")
    permit = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    p.trip(p.declare(), "discharged")
    p.do("document.withdraw", ROADS, permit, {"reason": "fraud"})
    assert p.tasks("document", load_document(WorkingSet(p.state), permit)) == ()


def test_an_empty_truck_uses_its_permit_from_the_start(escort):
    p = MemoryPost(escort, road_permit="all")
    permit = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    m, plan = p.plan([], tare_g=15 * T, **EMPTY)
    p.do("plan", KZ, m, plan)
    p.do("start", KZ, m)
    assert p.used(permit) * T == 1


@pytest.mark.parametrize(("later", "outcome"), [(-1, "accepted"), (1, "inspected_load_differs")])
def test_an_adverse_inspection_may_name_an_earlier_load_but_no_later_one(p, later, outcome):
    m = p.trip(p.declare(), "at_border")
    scan = {"method": "scan", "result": "differs", "load": p.view(m)["load_number"] + later}
    issue = {"number": "A", "partner": "cn-gacc", "mrn": m, "inspection": scan}
    assert p.say("document.issue", KZ, document_id("inspection", "KZ", "A"), issue) == outcome


def test_an_adverse_inspection_from_before_the_changeover_does_not_count_once_it_is_withdrawn():
    p = MemoryPost(4)
    p.under("document", 2)
    m = p.trip(p.declare(), "at_border")
    scan = p.inspect(m, "A", "scan", "differs")
    assert p.open(m) == []
    p.do("document.withdraw", KZ, scan, {"reason": "wrong truck"})
    p.under("escort", 5)
    assert p.offer_and_accept(m)


def test_a_control_that_found_nothing_opens_no_finding(p):
    m = p.trip(p.declare(), "at_border")
    p.do("control", GATE, m, {"control": "scan", "not_done": "scanner out of order"})
    assert p.open(m) == []


# Containers.


def test_a_share_is_in_a_container_of_the_movement(p):
    u = p.declare()
    shares = [{"ucr": u, "container": box(9), "mass_g": 30 * T}]
    assert p.say("amend", KZ, p.trip(u, "started"), {"shares": shares, **WHY}) == "goods_not_aboard"


def test_goods_that_were_taken_off_cannot_be_removed(p):
    m, second = stowed(p, "started")
    p.do("amend", KZ, m, {"declarations": [p.view(m)["lots"][0]["ucr"]], **WHY})
    removed = [{"ucr": second, "mass_g": T, "fate": "destroyed"}]
    assert p.say("amend", KZ, m, {"removed": removed, **WHY}) == "goods_not_aboard"


def test_a_container_that_was_not_seen_leaving_stays_reserved(p):
    m, _ = stowed(p, "handed_over")
    p.do("seen", GATE, m, {"containers": [box(1)]})
    p.answer(CN, m)
    assert p.view(m)["containers_left"] == [box(1)]


def test_a_vehicle_that_has_left_the_load_may_come_home(p):
    m = p.trip(p.declare(), "handed_over")
    p.do("seen", FAR, m, {"vehicle_left": True})
    p.do("seen", KZ, m)
    assert p.open(m) == []


def test_a_loss_that_a_ruling_denies_is_no_loss(p):
    m = p.trip(p.declare(), "started")
    p.rule(m, "lost")
    p.rule(m, "returned")
    assert p.account(m) == [("returned", None, 30)]


# Acceptances and rulings.


@pytest.mark.parametrize("state", ["at_border", "handed_over"])
def test_a_timely_acceptance_is_recorded_only_if_a_decision_has_overtaken_its_offer(p, state):
    m = p.trip(p.declare(), state)
    assert p.say("accept", FAR, m, p.weighed(m, 45), age_s=30) == "movement_transition_not_allowed"


@before_version_7(5)
def test_an_acceptance_does_not_answer_an_offer_that_was_made_later(p):
    m = p.trip(p.declare(), "at_border")
    p.wait(HOUR)
    p.on(m, "offered")
    p.wait(HOUR)
    assert (p.say("accept", FAR, m, p.weighed(m, 45), age_s=HOUR * 3 // 2), p.open(m)) == ("held", ["out_of_place"])


@only_version_5
def test_two_weighings_that_differ_from_each_other_complete_no_handover(p):
    m = p.trip(p.declare(60), "at_border")
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 44.85), age_s=HOUR // 2)
    assert (p.say("offer", GATE, m, p.weighed(m, 45.15), age_s=HOUR // 2), p.open(m)) == ("held", ["out_of_place"])


def test_a_late_acceptance_with_differences_has_opened_no_barrier(p):
    m = p.trip(p.declare(), "offered")
    p.wait(HOUR // 3)
    p.do("accept_with_differences", CN, m, p.weighed(m, 45, note="wet"), age_s=HOUR // 6)
    assert p.open(m) == ["reported"]


def test_a_ruling_denies_only_the_reports_that_it_names(p):
    m = p.trip(p.declare(), "at_border")
    p.do("read", FAR, m, {"seals": []})
    denied = p.last_statement.id
    p.do("read", FAR, m, {"mass_g": 40 * T})
    p.wait(HOUR)
    p.rule(m, "handed_over", denies=[denied])
    verdicts = [each["verdict"] for each in p.view(m)["finding_details"]]
    assert (verdicts, p.story(m).count("found")) == (["misread", "confirmed"], 2)


def test_a_weighing_at_the_line_counts_for_the_side_that_made_it(p):
    m = p.trip(p.declare(), "offered")
    p.do("read", FAR, m, {"mass_g": 40 * T})
    assert (p.answer(CN, m), p.view(m)["goods_g"]) == ("offered", 25 * T)


def test_a_scale_from_afar_outvotes_no_scale_of_the_side_with_custody(p):
    m = p.trip(p.declare(), "started")
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.do("read", FAR, m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]


def test_a_ruling_that_goods_came_back_states_the_mass_that_came_back(p):
    u = p.declare()
    m = p.trip(u, "handed_over")
    p.do("amend", CN, m, {"removed": [{"ucr": u, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    p.wait(HOUR)
    p.rule(m, "returned", goods_g=20 * T)
    assert p.account(m) == [("crossed", None, 10), ("returned", None, 20)]


def test_a_truck_counts_its_own_goods_once_as_room_on_a_line(escort):
    p = MemoryPost(escort, phytosanitary="10 12")
    p.certificate(90, goods=[{"hs": "1001", "mass_g": 60 * T}, {"hs": "1206", "mass_g": 30 * T}])
    first, second = p.wheat(30, hs="120600"), p.wheat(30, hs="120600")
    p.trip(first, "started", mass=30)
    m = p.trip(second, "at_border", mass=30)
    p.do("amend", KZ, m, {"mass_g": 40 * T, **WHY})
    assert not p.offer_and_accept(m, 40)


def test_a_certificate_that_is_issued_on_the_road_is_written_off_at_a_handover_without_a_weighing(p):
    first, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "offered")
    p.do("document.withdraw", PLANTS, first, {"reason": "typing error"})
    second = p.certificate(30, "2", ucr=u)
    p.do("accept", FAR, m, p.weighed(m, 45, mass_g=None, not_weighed="no scale"))
    assert (p.used(first), p.used(second)) == (0, 30)


def test_a_start_that_was_undone_does_not_hold_a_truck_against_an_earlier_crossing(p):
    u = p.declare(60)
    other = p.trip(u, "started", **AGV)
    p.do("undo", KZ, other, {"statement": p.last_statement.id, **WHY})
    p.wait(HOUR)
    then_ms = p.now_ms
    p.wait(HOUR)
    p.do("start", KZ, other)
    m, plan = p.plan(u, on_paper=True, **AGV)
    p.do("plan", KZ, m, plan)
    p.rule(m, "handed_over", happened_ms=then_ms, goods_g=30 * T)
    assert p.breaches(m) == []
