"""Write-offs, inspections and clearance just outside their rules."""

import pytest

from comity._contracts.escort.rules.draft import RecordContext
from comity._contracts.escort.rules.queries import crossing_obstacles, required_documents, uncovered_crossing
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, ROADS, WHEAT
from tests.support.contracts.freight import EMPTY, UNWEIGHED, ask, under
from tests.support.harnesses.memory_post import CITES, CN, FAR, GATE, HOUR, KZ, STEPPE, WHY, MemoryPost, T, bolt

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def wheat_line(tonnes):
    return [{"hs": "1001", "mass_g": tonnes * T}]


def amend_to_wheat(p, ucr):
    assert p.amend_declaration(ucr, p.content(30, hs=WHEAT, **CITES)) == "accepted"


def reseal(p, mrn):
    p.do("amend", KZ, mrn, {"seals": [bolt("NEW")], **WHY})


# Write-offs.


def test_a_new_load_is_written_off_against_the_certificate_that_is_in_force(p):
    first, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "started")
    p.do("document.withdraw", PLANTS, first, {"reason": "typing error"})
    second = p.certificate(30, "2", ucr=u)
    reseal(p, m)
    assert (p.used(first), p.used(second)) == (0, 30)


def test_goods_whose_certificate_is_suspended_keep_what_they_had_and_take_nothing_more(p):
    first, u = p.certificate(60, goods=wheat_line(60)), p.wheat(60)
    m = p.trip(u, "started")
    p.do("document.suspend", PLANTS, first, {"reason": "doubt"})
    second = p.certificate(10, "2", ucr=u)
    p.do("amend", KZ, m, {"mass_g": 55 * T, **WHY})
    assert (p.used(first), p.used(second)) == (30, 0)


def test_goods_that_had_no_certificate_use_one_that_covers_a_part(p):
    certificate, u = p.certificate(10), p.declare(30)
    p.trip(u, "started")
    amend_to_wheat(p, u)
    assert p.used(certificate) == 10


@pytest.mark.parametrize("is_empty", [False, True])
def test_a_truck_gives_back_a_permit_that_another_has_replaced(escort, is_empty):
    p = MemoryPost(escort, road_permit="all")
    first = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    if is_empty:
        m, plan = p.plan([], tare_g=15 * T, **EMPTY)
        p.do("plan", KZ, m, plan)
        p.do("start", KZ, m)
    else:
        m = p.trip(p.declare(), "offered")
    p.do("document.withdraw", ROADS, first, {"reason": "typing error"})
    second = p.issue("road_permit", "R2", ROADS, mrn=m, trips=1)
    if is_empty:
        p.do("load", GATE, m, {"containers": [], "mass_g": 15 * T})
    else:
        p.on(m, "handed_over")
    assert (p.used(first) * T, p.used(second) * T) == (0, 1)


def test_goods_that_were_taken_off_need_no_certificate(p):
    certificate, wheat, other = p.certificate(10), p.wheat(10), p.declare(20)
    m = p.trip([wheat, other], "at_border")
    p.do("amend", KZ, m, {"declarations": [other], **WHY})
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert p.offer_and_accept(m, 35)


def test_a_greater_load_at_home_raises_no_finding_about_its_documents(p):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "loaded", mass=35)
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.do("load", GATE, m, {"containers": [], "mass_g": 45 * T})
    assert p.open(m) == []


# Goods lines.


def test_what_a_truck_has_of_one_certificate_is_no_room_on_another(p):
    p.certificate(90, goods=wheat_line(50))
    u = p.wheat(50)
    p.trip(p.wheat(30), "started")
    p.certificate(60, "2", goods=wheat_line(10), ucr=u)
    m = p.trip(u, "at_border")
    p.do("amend", KZ, m, {"mass_g": 55 * T, **WHY})
    assert not p.offer_and_accept(m, 55)


def test_what_a_truck_has_of_one_line_is_no_room_on_another(escort):
    p = MemoryPost(escort, phytosanitary="10 12")
    p.certificate(90, goods=[*wheat_line(20), {"hs": "1206", "mass_g": 20 * T}])
    wheat, seeds = p.wheat(20), p.wheat(20, hs="120600")
    p.trip(p.wheat(10, hs="120600"), "started", mass=25)

    def shares(seeds_t):
        return {"shares": [{"ucr": wheat, "mass_g": (30 - seeds_t) * T}, {"ucr": seeds, "mass_g": seeds_t * T}]}

    m = p.trip([wheat, seeds], "at_border", load=shares(10))
    p.do("amend", KZ, m, {**shares(15), **WHY})
    assert not p.offer_and_accept(m)


def test_goods_that_crossed_keep_their_part_of_a_line_that_others_overdraw(p):
    p.certificate(90, goods=wheat_line(45))
    grown = p.declare(30, hs=WHEAT, item={"mass_g": 15 * T}, **CITES)
    first = p.trip(p.wheat(30), "discharged")
    p.trip(grown, "discharged")
    amend_to_wheat(p, grown)
    p.rule(first, "delivered", lift_breaches=True)
    assert p.breaches(first) == []


def test_a_truck_from_version_3_uses_its_line_from_its_next_statement():
    p = MemoryPost(3, phytosanitary="10").under("document", 2)
    p.certificate(90, goods=wheat_line(30))
    first, second = p.wheat(30), p.wheat(30)
    m = p.trip(first, "started")
    under(p).on(m, "at_border")
    assert not p.goes_as_far_as("started", second)


def test_escort_4_knows_no_lines_and_its_crossing_is_cleared_as_it_was_planned():
    p = MemoryPost(4, phytosanitary="10").under("document", 2)
    p.certificate(30, goods=wheat_line(1))
    u = p.wheat(30)
    p.correct(u, 30, hs=WHEAT, **CITES)
    m = p.trip(u, "started")
    assert [each.shortfalls for each in ask(required_documents, p, m)] == [()]
    p.on(m, "discharged")
    assert under(p).clear(u) == "accepted"


# Gains abroad.


def wheat_with_room_for(p, tonnes):
    """Declare 40 tonnes on a certificate of which another truck leaves only this much."""
    p.certificate(40)
    ucr = p.wheat(40)
    p.trip(p.wheat(40 - tonnes), "started", mass=55 - tonnes)
    return ucr


def test_a_confirmed_document_finding_abroad_is_a_breach_at_once(p):
    m = p.trip(wheat_with_room_for(p, 20), "at_border", seals=[], load={**UNWEIGHED, "estimate_g": 20 * T})
    for event, gate in (("offer", GATE), ("accept", FAR)):
        p.do(event, gate, m, {"seals": [], **UNWEIGHED})
    p.do("read", FAR, m, {"mass_g": 45 * T})
    assert (p.open(m), p.breaches(m)) == (["document"], [])
    p.answer(CN, m)
    assert p.breaches(m) == ["document"]


def test_a_confirmed_gain_is_a_breach_while_an_excess_is_still_open(p):
    m = p.trip(wheat_with_room_for(p, 30), "handed_over")
    for tonnes in (60, 50):
        p.do("read", FAR, m, {"mass_g": tonnes * T})
    p.do("answer", CN, m, {"findings": [3], "verdict": "confirmed", **WHY})
    assert (p.open(m), p.breaches(m)) == (["mass", "excess"], ["document"])


def test_a_misread_gain_makes_no_breach_of_an_amendment_after_the_crossing(p):
    u = p.declare(30)
    m = p.trip(u, "handed_over")
    amend_to_wheat(p, u)
    p.do("read", FAR, m, {"mass_g": 55 * T})
    p.answer(CN, m, "misread")
    assert p.breaches(m) == []


@only_version_5
def test_a_gain_raises_no_finding_about_the_documents_of_the_trip(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(60), "at_border")
    p.rule(m, "handed_over")
    p.do("read", FAR, m, {"mass_g": 45 * T + 50_000})
    assert (p.breaches(m), p.open(m), p.account(m)) == (["document"], [], [("crossed", None, 30.05)])


# Inspections.


def test_a_truck_that_was_ruled_back_to_the_border_needs_its_documents_now(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "handed_over")
    p.wait(HOUR)
    p.rule(m, "departing")
    p.wait(HOUR)
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert [each.kind for each in ask(crossing_obstacles, p, m)] == ["document"]
    assert [bool(each.shortfalls) for each in ask(required_documents, p, m)] == [True]


def test_an_inspection_under_document_1_counts_for_the_load_before_it(escort):
    p = under(MemoryPost(escort, inspection="all"), document=1)
    m = p.trip(p.declare(), "at_border")
    p.inspect(m, "A", "scan", "conforms")
    p.do("amend", KZ, m, {"add_seals": [bolt("FURTHER")], **WHY})
    assert p.objections(m) == []
    reseal(p, m)
    assert not p.offer_and_accept(m)


@pytest.mark.parametrize("incident", [{"code": "customs_hold"}, {"code": "seal_broken", "seal": "S1"}])
def test_only_an_incident_with_a_seal_outdates_an_inspection_under_escort_4(incident):
    p = MemoryPost(4, inspection="all").under("document", 2)
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.inspect(m, "A", "scan", "conforms")
    p.do("incident", KZ, m, incident)
    p.do("resume", KZ, m)
    assert under(p).offer_and_accept(m) == ("seal" not in incident)


def test_a_second_loading_of_the_same_mass_outdates_an_inspection(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(), "at_border")
    p.inspect(m, "A", "scan", "conforms")
    p.do("load", GATE, m, {"containers": [], "mass_g": 45 * T})
    assert not p.offer_and_accept(m)


def test_an_adverse_inspection_that_was_answered_is_not_found_again(p):
    m = p.trip(p.declare(), "at_border")
    p.inspect(m, "A", "scan", "differs")
    p.answer(KZ, m, "misread")
    assert p.offer_and_accept(m)


# Acknowledgements.


def test_a_certificate_that_is_in_force_needs_no_acknowledgement(p):
    certificate = p.certificate(30)
    p.trip(p.wheat(30), "discharged")
    assert p.say("document.acknowledge", CN, certificate) == "nothing_to_acknowledge"


def test_both_sides_acknowledge_a_withdrawal_while_one_truck_is_still_under_way(p):
    certificate = p.certificate(60)
    p.trip(p.wheat(30), "discharged")
    p.trip(p.wheat(30), "started")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert [p.say("document.acknowledge", who, certificate) for who in (KZ, CN)] == ["accepted", "accepted"]


# The crossing and the clearance.


def test_a_truck_that_has_not_started_is_not_asked_whether_it_may_cross(p):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "sealed")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    assert ask(crossing_obstacles, p, m) == []


def test_an_amendment_from_before_the_changeover_crosses_where_no_document_is_required():
    p = MemoryPost(4)
    u = p.declare()
    m = p.trip(u, "at_border")
    p.amend_declaration(u, p.content(31))
    assert under(p).offer_and_accept(m)


def lacks_documents(p, ucr):
    context = RecordContext(WorkingSet(p.state), read_parameters(p.state.get), p.now_ms, None)
    return uncovered_crossing(context, p.declaration(ucr)) is not None


@pytest.mark.parametrize("state", ["started", "handed_over"])
def test_the_clearance_asks_only_for_the_documents_of_goods_that_have_crossed(p, state):
    u = p.declare(30)
    p.trip(u, state)
    amend_to_wheat(p, u)
    assert lacks_documents(p, u) == (state == "handed_over")


def test_the_clearance_does_not_ask_for_the_documents_of_a_breach(p):
    certificate, wheat = p.certificate(10), p.wheat(10)
    m = p.trip([wheat, p.declare(20)], "started")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.rule(m, "delivered")
    amend_to_wheat(p, wheat)
    assert (p.breaches(m), lacks_documents(p, wheat)) == (["document"], False)


def test_a_cleared_declaration_stays_cleared_if_its_new_version_has_its_documents(p):
    p.certificate(30)
    u = p.declare(30)
    p.trip(u, "discharged")
    p.clear(u)
    amend_to_wheat(p, u)
    assert p.declaration(u).status == "cleared"


def test_an_amendment_under_escort_4_leaves_a_declaration_cleared_and_so_does_its_recognition():
    p = MemoryPost(4, phytosanitary="10").under("declaration", 4)
    u = p.declare(30)
    p.trip(u, "discharged")
    p.clear(u)
    amend_to_wheat(p, u)
    under(p).recognise(u)
    assert p.declaration(u).status == "cleared"


@pytest.mark.parametrize("on_evidence", [False, True])
def test_a_later_requirement_does_not_prevent_a_clearance(escort, on_evidence):
    p = MemoryPost(escort)
    u = p.wheat(30)
    if not on_evidence:
        p.trip(u, "discharged", mass=35)
        amend_to_wheat(p, u)
    p.require(phytosanitary="10")
    evidence = {"kind": "letter", "number": "1", "sha256": c.PHOTO}
    assert (p.clear(u, evidence=evidence) if on_evidence else p.clear(u, rest="not shipped")) == "accepted"
