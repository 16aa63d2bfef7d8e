"""Write-offs follow the account, and documents and inspections are judged on what crossed, and when."""

import pytest

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS, ROADS, WHEAT
from tests.support.harnesses.memory_post import (
    CITES,
    CN,
    FAR,
    GATE,
    HOUR,
    KZ,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def half_net(p):
    return p.content(30, hs=WHEAT, item={"mass_g": 15 * T}, **CITES)


def test_a_write_off_shrinks_only_when_the_partner_recognises_the_smaller_version(p):
    certificate, u = p.certificate(30), p.wheat(30)
    p.trip(u, "started")
    p.amend_declaration(u, half_net(p))
    assert p.used(certificate) == 30
    p.recognise(u)
    assert (p.used(certificate), f"recognised/{u}" in p.state.records) == (15, False)


def test_a_cleared_declaration_that_outgrows_its_certificate_is_released_again_and_spares_the_others(p):
    certificate = p.certificate(45)
    honest, grown = p.wheat(30), p.declare(30, hs=WHEAT, item={"mass_g": 15 * T}, **CITES)
    first = p.trip(honest, "discharged")
    p.trip(grown, "discharged")
    assert p.clear(grown) == "accepted"
    p.amend_declaration(grown, p.content(30, hs=WHEAT, **CITES))
    assert (p.used(certificate), p.declaration(grown).status) == (60, "released")
    assert p.clear(grown) == "required_document_exhausted"
    p.rule(first, "delivered", handed_over_ms=p.movement(first).custody.since_ms)
    assert p.breaches(first) == []
    second = p.certificate(15, "2", ucr=grown)
    assert (p.clear(grown), p.used(certificate), p.used(second)) == ("accepted", 45, 15)


def test_goods_that_are_amended_to_wheat_on_the_road_need_a_certificate_at_once(p):
    u = p.declare(30)
    m = p.trip(u, "at_border")
    p.amend_declaration(u, p.content(30, hs=WHEAT, **CITES))
    assert p.objections(m)
    certificate = p.certificate(30)
    assert (p.objections(m), p.offer_and_accept(m), p.used(certificate)) == ([], True, 30)


def test_each_line_covers_its_own_mass_through_returns_and_a_replacement(escort):
    p = MemoryPost(escort, phytosanitary="10 12")
    goods = [{"hs": "1001", "mass_g": 60 * T}, {"hs": "1206", "mass_g": 30 * T}]
    certificate = p.certificate(90, goods=goods)
    first, second = p.wheat(30, hs="120600"), p.wheat(30, hs="120600")
    m, waiting = p.trip(first, "started"), p.trip(second, "sealed")
    p.certificate(90, "2", goods=goods, replaces=certificate)
    assert p.say("start", KZ, waiting) == "movement_document_exhausted"
    p.do("turn_back", KZ, m, WHY)
    assert p.say("start", KZ, waiting) == "started"
    assert p.goes_as_far_as("discharged", p.wheat(30))


@pytest.mark.parametrize("how", ["incident", "ruling"])
def test_a_load_that_is_destroyed_at_home_keeps_its_certificate_but_not_its_road_permit(escort, how):
    p = MemoryPost(escort, phytosanitary="10", road_permit="all")
    certificate, permit = p.certificate(30), p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    u = p.wheat(30)
    m = p.trip(u, "started")
    assert p.used(permit) * T == 1
    p.do("incident", KZ, m, {"code": "goods_destroyed"}) if how == "incident" else p.rule(m, "lost")
    place = "destroyed" if how == "incident" else "lost"
    assert (p.account(m), p.used(certificate), p.used(permit), p.exported(u)) == ([(place, None, 30)], 30, 0, 0)


def test_a_first_weighing_abroad_that_the_certificate_does_not_cover_can_be_made_good(p):
    p.certificate(40)
    u, unweighed = p.wheat(40), {"not_weighed": "out of order", "mass_g": None}
    p.trip(p.wheat(20), "discharged", mass=35)
    m = p.trip(u, "at_border", seals=[], load={**unweighed, "estimate_g": 20 * T})
    for event, gate in (("offer", GATE), ("accept", FAR)):
        p.do(event, gate, m, {"seals": [], **unweighed})
    assert (p.unload(m, 45), p.open(m), p.breaches(m)) == ("unloaded", ["document"], [])
    second = p.certificate(10, "2", ucr=u)
    assert (p.say("discharge", CN, m, WHY), p.breaches(m), p.used(second), p.exported(u)) == ("discharged", [], 10, 30)


@pytest.mark.parametrize(
    ("changes", "outcome"),
    [
        ({"mass_g": 31 * T}, "goods_not_aboard"),
        ({"ucr": c.make_ucr(99)}, "goods_not_aboard"),
        ({"container": box(9)}, "goods_not_aboard"),
        ({"fate": "delivered"}, "goods_not_aboard"),
        ({}, "started"),
    ],
)
def test_only_goods_that_are_aboard_can_be_removed(p, changes, outcome):
    u = p.declare()
    removed = {"ucr": u, "mass_g": T, "fate": "destroyed", **changes}
    assert p.say("amend", KZ, p.trip(u, "started"), {"removed": [removed], **WHY}) == outcome


def test_a_gain_is_not_hidden_by_goods_that_were_delivered_on_the_way(p):
    u = p.declare(60)
    m = p.trip(u, "handed_over")
    p.do("amend", CN, m, {"removed": [{"ucr": u, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    assert (p.unload(m, 40), p.say("discharge", CN, m, WHY), p.exported(u)) == ("unloaded", "discharged", 35)
    p.rule(m, "delivered", goods_g=32 * T)
    assert (p.exported(u), p.view(m)["rulings"][0]["goods_g"]) == (32, 32 * T)


def test_a_finding_and_a_pass_name_only_the_declaration_and_the_kind(p):
    certificate = p.certificate(20, "FELLOW-9")
    u = p.declare(20, hs=WHEAT, documents=[{**CITES["documents"][0], "number": "FELLOW-9"}])
    m = p.trip([p.declare(10), u], "at_border")
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    told = str(p.objections(m))
    p.offer_and_accept(m)
    assert [(each["subject"], each["seen"]) for each in p.view(m)["finding_details"]] == [(u, "phytosanitary")]
    assert not [secret for secret in ("FELLOW", WHEAT, "suspended") if secret in told + str(p.view(m))]


def test_the_partner_acknowledges_a_withdrawal_after_the_discharge_once(p):
    certificate = p.certificate(30)
    p.trip(p.wheat(30), "discharged")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    answers = [p.say("document.acknowledge", who, certificate) for who in (KZ, CN, CN)]
    assert answers == ["nothing_to_acknowledge", "accepted", "nothing_to_acknowledge"]
    assert p.tasks("document", load_document(WorkingSet(p.state), certificate)) == ()


def test_an_inspection_is_of_the_load_that_it_names_or_that_there_was_when_it_was_signed(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(), "at_border")
    seen = p.view(m)["load_number"]
    p.wait(HOUR)
    p.do("amend", KZ, m, {"seals": [bolt("NEW")], **WHY})
    name, scan = document_id("inspection", "KZ", "A"), {"method": "scan", "result": "conforms"}
    issue = {"number": "A", "partner": "cn-gacc", "mrn": m}
    assert (
        p.say("document.issue", KZ, name, {**issue, "inspection": {**scan, "load": seen}}) == "inspected_load_differs"
    )
    p.do("document.issue", KZ, name, {**issue, "inspection": scan}, age_s=HOUR // 2)
    p.do("document.recognise", CN, name)
    assert p.objections(m)
    p.inspect(m, "B", "scan", "conforms", load=seen + 1)
    p.do("amend", KZ, m, {"add_seals": [bolt("FURTHER")], **WHY})
    assert (p.objections(m), p.offer_and_accept(m)) == ([], True)


def test_an_adverse_result_after_the_discharge_reaches_an_officer_and_leaves_the_count(p):
    u = p.declare()
    m = p.trip(u, "discharged")
    p.clear(u)
    p.inspect(m, "A", "scan", "differs")
    assert [(task.event, task.by) for task in p.tasks("escort", p.movement(m))] == [("answer", "kz-kgd")]
    assert (p.exported(u), p.declaration(u).status) == (30, "cleared")
    assert (p.answer(KZ, m), p.open(m)) == ("discharged", [])


def test_a_truck_whose_goods_all_came_back_has_used_its_permit_for_them(escort):
    p = MemoryPost(escort, road_permit="10")
    permit = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=2, goods=[{"hs": "10"}])
    m = p.trip(p.wheat(30), "arrived")
    p.do("send_back", CN, m, WHY)
    p.do("take_back", GATE, m, p.weighed(m, 45))
    assert (p.account(m), p.used(permit) * T) == ([("returned", None, 30)], 1)


def test_a_control_after_the_discharge_is_answered_and_cannot_be_undone(p):
    m = p.trip(p.declare(), "discharged")
    p.do("control", FAR, m, {"control": "scan", "result": "findings"})
    assert p.say("undo", CN, m, {"statement": p.last_statement.id, **WHY}) == "decision_stands"
    assert (p.open(m), p.answer(CN, m), p.open(m)) == (["inspection"], "discharged", [])


def inspected(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(60), "at_border", seals=[bolt("S1")])
    p.inspect(m, "A", "scan", "conforms")
    return p, m


def test_two_officers_who_settle_a_dispute_about_a_gain_do_not_pass_it_on_the_old_inspection(escort):
    p, m = inspected(escort)
    p.on(m, "offered")
    assert p.say("accept", FAR, m, p.weighed(m, 65)) == "disputed"
    answers = [p.say("resolve", officer, m, {"decision": "handed_over", **WHY}) for officer in (KZ, CN)]
    assert answers == ["disputed", "movement_document_not_in_force"]


@pytest.mark.parametrize(("tonnes", "breaches"), [(30.04, []), (50, ["document"])])
def test_a_ruled_mass_that_was_not_inspected_is_a_breach(escort, tonnes, breaches):
    p, m = inspected(escort)
    p.rule(m, "handed_over", goods_g=round(tonnes * T))
    assert p.breaches(m) == breaches


@pytest.mark.parametrize(("result", "goods_t"), [("returned", 20), ("handed_over", 30)])
def test_goods_that_left_the_truck_abroad_do_not_outdate_the_inspection_of_what_crossed(escort, result, goods_t):
    p = MemoryPost(escort, inspection="all")
    ucr = p.declare(60)
    m = p.trip(ucr, "at_border")
    p.inspect(m, "A", "scan", "conforms")
    crossed = {"handed_over_ms" if result == "returned" else "happened_ms": p.now_ms}
    p.wait(HOUR)
    removed = [{"ucr": ucr, "mass_g": 10 * T, "fate": "delivered", "abroad": True}]
    p.rule(m, result, goods_g=goods_t * T, removed=removed, **crossed)
    assert p.breaches(m) == []


@pytest.mark.parametrize(("found_after_s", "breaches"), [(0, ["document"]), (HOUR, [])])
def test_a_seal_outdates_an_inspection_only_if_it_was_found_broken_by_the_ruled_crossing(
    escort, found_after_s, breaches
):
    p, m = inspected(escort)
    crossed_ms = p.now_ms
    p.wait(found_after_s)
    p.do("read", FAR, m, {"seals": [{"id": "S1", "state": "broken"}]})
    p.rule(m, "handed_over", happened_ms=crossed_ms)
    assert p.breaches(m) == breaches


@pytest.mark.parametrize("then", ["unload", "amend"])
def test_goods_that_were_delivered_on_the_way_are_counted_once(p, then):
    first, second = p.declare(40), p.declare(40)
    m = p.trip([first, second], "handed_over", mass=55)
    p.do("amend", CN, m, {"removed": [{"ucr": first, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    if then == "unload":
        p.do("arrive", FAR, m)
        p.do("unload", CN, m, p.weighed(m, 45, as_declared=True, declarations=[first], new_seals=[bolt("NEXT")]))
    else:
        p.say("amend", CN, m, {"shares": [{"ucr": first, "mass_g": 10 * T}, {"ucr": second, "mass_g": 20 * T}], **WHY})
    assert (p.unload(m, 35 if then == "unload" else 45), p.exported(first), p.exported(second)) == (
        "discharged",
        20,
        20,
    )


@pytest.mark.parametrize(
    ("is_recognised", "has_certificate", "outcome"),
    [
        (True, False, "required_document_missing"),
        (False, True, "required_document_not_in_force"),
        (True, True, "accepted"),
    ],
)
def test_goods_that_are_amended_and_cleared_on_other_evidence_need_documents(
    p, is_recognised, has_certificate, outcome
):
    u = p.declare(30)
    p.amend_declaration(u, p.content(30, hs=WHEAT, **CITES))
    if is_recognised:
        p.recognise(u)
    if has_certificate:
        p.do("document.suspend", PLANTS, p.certificate(30), {"reason": "doubt"})
    assert p.clear(u, evidence={"kind": "letter", "number": "1", "sha256": c.PHOTO}) == outcome
