"""Movements, declarations and documents that are under way when the versions change, and mixed versions."""

import pytest

from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.freight import under
from tests.support.harnesses.memory_post import (
    CITES,
    GATE,
    KZ,
    MemoryPost,
    T,
    bolt,
)

pytestmark = pytest.mark.first_version(5)

STATES = ("planned", "sealed", "started", "at_border", "offered", "handed_over", "arrived")
MIXES = [(escort, declaration, document) for escort in (4, 5) for declaration in (3, 4) for document in (1, 2)]


@pytest.mark.parametrize("began", [3, 4])
@pytest.mark.parametrize("state", STATES)
def test_a_truck_finishes_under_the_new_versions_and_is_counted_once(began, state):
    p = MemoryPost(began, phytosanitary="10")
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, state)
    under(p).on(m, "discharged")
    assert (p.account(m), p.exported(u), p.used(certificate), p.clear(u)) == (
        [("crossed", None, 30)],
        30,
        30,
        "accepted",
    )


@pytest.mark.parametrize("versions", MIXES)
def test_every_mix_carries_an_amended_consignment_and_escort_5_stops_an_escape(escort, versions):
    p = under(MemoryPost(escort, phytosanitary="10"), *versions)
    certificate, lawful, escaping = p.certificate(60), p.wheat(30), p.wheat(30)
    first, second = p.trip(lawful, "at_border"), p.trip(escaping, "at_border")
    p.correct(lawful, 30, hs=WHEAT, **CITES)
    assert (p.cross(first, 45), p.used(certificate), p.clear(lawful)) == ("discharged", 60, "accepted")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.amend_declaration(escaping, p.content(30))
    assert p.offer_and_accept(second) == (versions[0] == 4)


def test_an_amendment_from_before_the_changeover_must_be_recognised_before_the_goods_cross():
    p = MemoryPost(4, phytosanitary="10")
    certificate, u = p.certificate(30), p.wheat(30)
    m = p.trip(u, "at_border")
    p.amend_declaration(u, p.content(30, hs=WHEAT, item={"mass_g": T}, **CITES))
    assert under(p).objections(m)
    p.do("incident", KZ, m, {"code": "customs_hold"})
    assert p.used(certificate) == 30
    p.do("resume", KZ, m)
    p.recognise(u)
    assert (p.offer_and_accept(m), p.used(certificate)) == (True, 1)


@pytest.mark.parametrize("state", ["at_border", "arrived"])
def test_an_adverse_inspection_under_document_1_is_taken_up_at_the_next_step(escort, state):
    p = under(MemoryPost(escort), document=1)
    m = p.trip(p.declare(), state)
    p.inspect(m, "A", "scan", "differs")
    p.offer_and_accept(m) if state == "at_border" else p.unload(m)
    assert p.open(m) == ["inspection"]


@pytest.mark.parametrize("opened", [False, True])
def test_an_inspection_from_before_the_changeover_counts_unless_a_seal_was_opened_since(opened):
    p = MemoryPost(4, inspection="all")
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.inspect(m, "A", "scan", "conforms")
    if opened:
        p.do("incident", GATE, m, {"code": "seal_broken", "seal": "S1"})
        p.do("resume", KZ, m)
    assert under(p).offer_and_accept(m) != opened


def test_a_certificate_from_before_the_changeover_keeps_its_meaning():
    p = MemoryPost(4, phytosanitary="10")
    p.certificate(30, goods=[{"hs": "1001", "mass_g": T}, {"description": "barley"}])
    assert under(p).goes_as_far_as("discharged", p.wheat(30, hs="100390"))


def test_a_false_breach_of_version_4_can_be_lifted():
    p = MemoryPost(4)
    u = p.wheat(30)
    m = p.trip(u, "discharged")
    p.require(phytosanitary="10")
    p.rule(m, "delivered", handed_over_ms=p.movement(m).custody.since_ms)
    assert p.exported(u) == 0
    under(p).rule(m, "delivered", lift_breaches=True)
    assert (p.breaches(m), p.exported(u)) == ([], 30)
