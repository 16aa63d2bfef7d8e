"""Documents bear all that crossed or was destroyed on them, and nothing else."""

import pytest

from tests.support.contracts.documents import PLANTS, ROADS, WHEAT
from tests.support.contracts.freight import a_moment, on_paper
from tests.support.harnesses.memory_post import AGRO, CITES, CN, GATE, KZ, STEPPE, WHY, MemoryPost, T

pytestmark = pytest.mark.first_version(5)

AMENDMENTS = {
    "gross mass": {"tonnes": 15, "hs": WHEAT, **CITES},
    "net mass": {"tonnes": 30, "hs": WHEAT, "item": {"mass_g": 15 * T}, **CITES},
    "goods": {"tonnes": 30},
    "certificate": {"tonnes": 30, "hs": WHEAT, "documents": [{**CITES["documents"][0], "number": "2"}]},
}


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def amend(p, ucr, what):
    assert p.amend_declaration(ucr, p.content(**AMENDMENTS[what])) == "accepted"
    p.recognise(ucr)


@pytest.mark.parametrize("what", AMENDMENTS)
def test_an_amendment_frees_nothing_that_has_crossed(p, what):
    certificate, u, other = p.certificate(30), p.wheat(30), p.wheat(15)
    p.certificate(30, "2")
    p.trip(u, "discharged")
    amend(p, u, what)
    assert (p.used(certificate), p.goes_as_far_as("started", other, mass=30)) == (30, False)


def test_an_amendment_frees_no_goods_line_and_no_permit(escort):
    p = MemoryPost(escort, phytosanitary="10", road_permit="10")
    p.certificate(90, goods=[{"hs": "1001", "mass_g": 30 * T}])
    permit = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=2, goods=[{"hs": "10"}])
    u, other = p.wheat(30), p.wheat(30)
    p.trip(u, "discharged")
    amend(p, u, "goods")
    assert (p.used(permit) * T, p.say("start", KZ, p.trip(other, "sealed"))) == (1, "movement_document_exhausted")


def test_an_amendment_frees_nothing_of_a_destroyed_load(p):
    certificate, u = p.certificate(30), p.wheat(30)
    p.do("incident", KZ, p.trip(u, "started"), {"code": "goods_destroyed"})
    amend(p, u, "goods")
    assert p.used(certificate) == 30


def test_goods_that_come_back_after_an_amendment_give_back_their_part(p):
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "arrived")
    amend(p, u, "net mass")
    p.do("send_back", CN, m, {"removed": [{"ucr": u, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    p.do("take_back", GATE, m, p.weighed(m, 35))
    assert p.used(certificate) == 10


def test_a_ruling_lowers_a_write_off_only_with_both_signatures(p):
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "discharged")
    amend(p, u, "net mass")
    ruling = {"result": "delivered", "happened_ms": p.now_ms, "goods_g": 30 * T, **WHY}
    p.do("rule", KZ, m, ruling)
    assert p.used(certificate) == 30
    p.do("rule", CN, m, ruling)
    assert p.used(certificate) == 15


def test_a_ruling_writes_off_all_that_crossed_though_less_is_declared(p):
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "discharged")
    amend(p, u, "gross mass")
    p.rule(m, "delivered", goods_g=30 * T)
    assert p.used(certificate) == 30


def refilled(p, ucr):
    """Return a truck at the border, of whose 30 tonnes 8 were destroyed and replaced."""
    m = p.trip(ucr, "at_border")
    p.do("amend", KZ, m, {"removed": [{"ucr": ucr, "mass_g": 8 * T, "fate": "destroyed"}], **WHY})
    p.do("amend", KZ, m, {"mass_g": 45 * T, **WHY})
    return m


def test_replacements_for_destroyed_goods_are_held_without_a_certificate(p):
    p.certificate(30)
    m = refilled(p, p.wheat(30))
    assert p.objections(m)
    assert (p.offer_and_accept(m), p.open(m)) == (False, ["document"])


def test_replacements_for_destroyed_goods_cross_on_a_further_certificate(p):
    first, u = p.certificate(30), p.wheat(30)
    m = refilled(p, u)
    second = p.certificate(10, "2", ucr=u)
    assert (p.offer_and_accept(m), p.used(first), p.used(second)) == (True, 30, 8)


def test_a_load_within_the_weighing_tolerance_uses_the_declared_mass(p):
    certificate = p.certificate(30)
    p.trip(p.wheat(30), "discharged", mass=45.05)
    assert p.used(certificate) == 30


def wheat_and_steel(p, order=1):
    goods = [{"hs": hs, "description": "goods", "mass_g": 10 * T} for hs in (WHEAT, "720810")]
    return p.declare(20, goods=goods[::order], **CITES)


@pytest.mark.parametrize("order", [1, -1])
def test_goods_that_need_no_certificate_leave_it_to_those_that_do(p, order):
    certificate = p.issue("phytosanitary", "1", PLANTS, holders=[AGRO], mass_g=10 * T)
    u = wheat_and_steel(p, order)
    for used in (5, 10):
        p.trip(u, "handed_over", mass=25)
        assert p.used(certificate) == used


def test_goods_that_need_no_certificate_use_one_that_names_them(p):
    certificate = p.certificate(20, goods=[{"hs": "1001"}, {"hs": "7208"}])
    p.trip(wheat_and_steel(p), "handed_over", mass=35)
    assert p.used(certificate) == 20


def test_goods_that_need_no_certificate_use_one_that_no_other_goods_need(p):
    certificate = p.issue("phytosanitary", "1", PLANTS, holders=[AGRO], mass_g=30 * T)
    p.trip(p.declare(30, **CITES), "handed_over")
    assert p.used(certificate) == 30


def test_goods_that_need_no_permit_share_the_one_that_the_truck_uses(escort):
    p = MemoryPost(escort, road_permit="10")
    general = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    for_steel = p.issue("road_permit", "R2", ROADS, holders=[STEPPE], trips=1, goods=[{"hs": "72"}])
    p.trip(wheat_and_steel(p), "handed_over", mass=35)
    assert (p.used(general) * T, p.used(for_steel)) == (1, 0)


def test_an_amendment_to_another_line_of_the_certificate_does_not_free_the_first(p):
    p.certificate(90, goods=[{"hs": "1001", "mass_g": 30 * T}, {"hs": "1005", "mass_g": 30 * T}])
    u, other = p.wheat(30), p.wheat(30)
    p.trip(u, "discharged")
    assert p.amend_declaration(u, p.content(30, hs="100590", **CITES)) == "accepted"
    p.recognise(u)
    assert p.say("start", KZ, p.trip(other, "sealed")) == "movement_document_exhausted"


def test_an_overdraft_outlasts_an_amendment_and_can_still_move_to_another_certificate(p):
    certificate, lawful, u = p.certificate(45), p.wheat(30), p.wheat(30)
    m = on_paper(p, u)
    p.trip(lawful, "discharged")
    p.rule(m, "delivered", happened_ms=a_moment(p), goods_g=30 * T)
    amend(p, u, "net mass")
    assert p.used(certificate) == 60
    p.certificate(30, "2")
    amend(p, u, "certificate")
    assert p.used(certificate) == 45


@pytest.mark.parametrize("is_suspended", [False, True])
def test_a_past_crossing_is_judged_on_the_replacement_that_had_been_issued(p, is_suspended):
    certificate, m = p.certificate(30), on_paper(p, p.wheat(30))
    replacement = p.certificate(30, "2", replaces=certificate)
    if is_suspended:
        p.do("document.suspend", PLANTS, replacement, {"reason": "doubt"})
    p.rule(m, "delivered", happened_ms=a_moment(p), goods_g=30 * T)
    assert p.breaches(m) == (["document"] if is_suspended else [])
