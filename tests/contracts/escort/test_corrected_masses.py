"""One officer's correction is in order only if somebody else has since weighed the same."""

import pytest

from comity._contracts.verdict.movement import summarise
from tests.support.harnesses.memory_post import AGRO, GATE, KZ

pytestmark = pytest.mark.first_version(7)


def standing(p, mrn):
    return [(each.topic, each.value) for each in summarise(p.movement(mrn)).adverse]


@pytest.mark.parametrize(("reason", "is_cured"), [("data_error", True), ("checked", False)])
def test_a_corrected_mass_needs_an_independent_reading(p, reason, is_cured):
    mrn = p.trip(p.declare(), "at_border")
    p.do("offer", GATE, mrn, p.weighed(mrn, 42))
    p.do("answer", KZ, mrn, {"findings": [1], "verdict": "confirmed", "reason_code": reason})
    for same_party in (KZ, GATE):
        p.do("read", same_party, mrn, p.weighed(mrn, 42))
        assert ("finding", "mass") in standing(p, mrn)
    assert p.offer_and_accept(mrn, 42)
    assert (standing(p, mrn) == []) == is_cured


def test_a_request_to_invalidate_is_remarked_on(p):
    mrn = p.trip(ucr := p.declare(), "started")
    p.do("declaration.request_invalidation", AGRO, ucr, {"reason": "The sale was cancelled."})
    remarks = summarise(p.movement(mrn), [p.declaration(ucr)]).remarks
    assert ("request", "invalidation") in [(each.topic, each.value) for each in remarks]


@pytest.mark.parametrize("codes", [("customs_hold", "accident"), ("accident", "customs_hold")])
def test_an_officers_hold_hides_no_other_cause_of_the_same_stop(p, codes):
    mrn = p.trip(p.declare(), "started")
    for code in codes:
        p.do("incident", KZ, mrn, {"code": code})
    assert summarise(p.movement(mrn)).stopped_by == "accident"
    p.do("resume", KZ, mrn, {"reason_code": "checked"})
    p.do("incident", KZ, mrn, {"code": "customs_hold"})
    assert summarise(p.movement(mrn)).stopped_by == "customs_hold"
