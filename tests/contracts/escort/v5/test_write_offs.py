"""Documents bear all that crossed or was destroyed on them, and nothing else."""

import pytest

from tests.contracts.escort.v4.post_support import CN, GATE, KZ, STEPPE, WHY, T
from tests.contracts.escort.v5.border_support import CITES, ROADS, WHEAT, Border

AMENDMENTS = {
    "gross mass": {"tonnes": 15, "hs": WHEAT, **CITES},
    "net mass": {"tonnes": 30, "hs": WHEAT, "item": {"mass_g": 15 * T}, **CITES},
    "goods": {"tonnes": 30},
    "certificate": {"tonnes": 30, "hs": WHEAT, "documents": [{**CITES["documents"][0], "number": "2"}]},
}


@pytest.fixture
def p():
    return Border(phytosanitary="10")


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


def test_an_amendment_frees_no_goods_line_and_no_permit():
    p = Border(phytosanitary="10", road_permit="10")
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
