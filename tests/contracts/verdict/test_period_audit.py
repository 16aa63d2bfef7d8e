"""A period's audit lists the trucks that became adverse in it, although their own records did not change."""

import pytest

from comity._contracts.audit.movement_review import MovementReviewer
from comity._ledger.audit.state import AuditState
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.memory_post import CN, MemoryPost


def listed(p, *statement):
    state, reviewer = AuditState(), MovementReviewer()
    state.apply(p.state.records)
    p.do(*statement)
    reviewer.in_period(state, p.last_changes)
    state.apply(p.last_changes)
    review = reviewer.of_period(state)
    assert review.balance_g == {}
    return [each.mrn for each in review.worst]


@pytest.mark.parametrize("cause", ["import", "document"])
def test_a_later_period_lists_the_truck_once(cause):
    p = MemoryPost(8, phytosanitary="10")
    certificate, ucr = p.certificate(30), p.wheat(30)
    mrn, _ = p.trip(ucr, "discharged"), p.trip(p.declare(), "discharged")
    number = c.make_cn_number(900)
    figures = {"goods": [{"hs": "1001990000", "mass_g": 30_000_000}]}
    p.do("declaration.declare_import", CN, ucr, {"number": number, "figures": figures})
    causes = {
        "import": ("declaration.cancel_import", CN, ucr, {"number": number, "reason": "sent back"}),
        "document": ("document.withdraw", PLANTS, certificate, {"reason": "pests"}),
    }
    assert listed(p, *causes[cause]) == [mrn]
    assert listed(p, "declaration.note", CN, ucr, {"kind": "remark"}) == []
