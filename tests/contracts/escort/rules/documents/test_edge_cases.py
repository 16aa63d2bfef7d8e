"""Cases just outside the rules on certificates, permits and inspections."""

import pytest

from comity._contracts.escort.rules.queries import crossing_obstacles, required_documents
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from tests.support.contracts.documents import PLANTS, ROADS, WHEAT
from tests.support.contracts.freight import AGV, EMPTY, ask
from tests.support.harnesses.memory_post import (
    CITES,
    FAR,
    GATE,
    HOUR,
    KZ,
    STEPPE,
    WHY,
    MemoryPost,
    T,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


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
