"""Write-offs follow joint rulings. `versions/test_known_faults.py` has what version 8 does."""

import pytest

from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import GATE, MINUTE, MemoryPost, T

pytestmark = pytest.mark.first_version(9)

SHIRTS = "610910"


def wheat_truck(escort, state):
    post = MemoryPost(escort, phytosanitary="10")
    certificate = post.certificate(100)
    ucr = post.wheat(60)
    return post, certificate, ucr, post.trip(ucr, state)


def test_a_second_crossing_on_another_certificate_frees_the_first(escort):
    post, first, ucr, mrn = wheat_truck(escort, "handed_over")
    post.wait(6 * MINUTE)
    second = post.certificate(100, "2", ucr=ucr)
    post.do("document.suspend", PLANTS, first, {"reason": "doubt"})
    post.rule(mrn, "departing")
    post.wait(6 * MINUTE)
    assert post.offer_and_accept(mrn)
    assert (post.used(first), post.used(second)) == (0, 30)


def test_goods_without_a_code_are_not_taken_for_undeclared_ones(escort):
    post, certificate, ucr, mrn = wheat_truck(escort, "handed_over")
    account = [
        {"ucr": ucr, "status": "destroyed", "mass_g": 20 * T},
        {"ucr": ucr, "status": "lost", "mass_g": 6 * T, "hs": WHEAT},
        {"ucr": ucr, "status": "crossed", "mass_g": 4 * T, "hs": SHIRTS},
    ]
    post.rule(mrn, "handed_over", account=account)
    assert post.used(certificate) == 26


@pytest.mark.parametrize(("escort", "used"), [(8, 30), (9, 26)])
def test_a_new_loading_writes_off_no_undeclared_goods(escort, used):
    post, certificate, ucr, mrn = wheat_truck(escort, "started")
    goods = ((WHEAT, 26), (SHIRTS, 4))
    account = [{"ucr": ucr, "status": "under_way", "mass_g": tonnes * T, "hs": hs} for hs, tonnes in goods]
    post.rule(mrn, "departing", account=account)
    post.do("load", GATE, mrn, {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T})
    assert post.used(certificate) == used
