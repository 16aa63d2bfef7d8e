"""Cases just outside a rule, in which it must not apply."""

import pytest

from comity.contracts.escort._v5.queries import crossing_obstacles, required_documents
from comity.contracts.kernel.parameters import read_parameters
from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents.record import load_document
from tests.contracts import corridor as c
from tests.contracts.escort.v4.post_support import CN, FAR, GATE, HOUR, KZ, STEPPE, T1, WHY, T, bolt, box, grams
from tests.contracts.escort.v5.border_support import AGV, CITES, PLANTS, ROADS, WHEAT, Border

EMPTY = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None}


@pytest.fixture
def p():
    return Border(phytosanitary="10")


def ask(query, p, mrn):
    return query(WorkingSet(p.state), read_parameters(p.state.get), p.now_ms, p.movement(mrn))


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


def test_a_late_acceptance_reserves_the_goods_and_the_permit_of_a_truck_that_has_not_started():
    p = Border(road_permit="all")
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


@pytest.mark.parametrize(("escort", "obstacles"), [(4, 0), (5, 1)])
def test_queries_answer_as_the_version_in_force_decides(escort, obstacles):
    p = Border(escort, phytosanitary="10")
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "at_border")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert len(ask(crossing_obstacles, p, m)) == obstacles
    p.amend_declaration(u, p.content(30))
    assert sum(len(each.shortfalls) for each in ask(required_documents, p, m)) == obstacles


def test_a_line_without_a_mass_is_limited_by_the_total_only():
    p = Border(phytosanitary="10 12")
    p.certificate(60, goods=[{"hs": "1001"}, {"hs": "1206", "mass_g": T}])
    assert p.goes_as_far_as("discharged", p.wheat(30))


def test_an_inspection_that_is_withdrawn_does_not_count():
    p = Border(inspection="all")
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
