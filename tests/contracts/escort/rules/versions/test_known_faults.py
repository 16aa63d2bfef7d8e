"""Faults of released rules, and the remedies that the reference gives for them."""

from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import CN, FAR, KZ, MINUTE, WHY, MemoryPost, T

SHIRTS = "610910"


def wheat_truck(state):
    post = MemoryPost(8, phytosanitary="10")
    certificate = post.certificate(100)
    ucr = post.wheat(60)
    return post, certificate, ucr, post.trip(ucr, state)


def test_a_second_crossing_on_another_certificate_uses_both_until_a_ruling():
    post, first, ucr, mrn = wheat_truck("handed_over")
    post.wait(6 * MINUTE)
    second = post.certificate(100, "2", ucr=ucr)
    post.do("document.suspend", PLANTS, first, {"reason": "doubt"})
    post.rule(mrn, "departing")
    post.wait(6 * MINUTE)
    assert post.offer_and_accept(mrn)
    assert (post.used(first), post.used(second)) == (30, 30)
    post.rule(mrn, "handed_over")
    assert (post.used(first), post.used(second)) == (0, 30)


def test_wheat_that_is_destroyed_beside_undeclared_goods_is_written_off_only_if_it_has_a_code():
    post, certificate, ucr, mrn = wheat_truck("handed_over")
    destroyed = {"ucr": ucr, "status": "destroyed", "mass_g": 20 * T}
    others = [
        {"ucr": ucr, "status": "lost", "mass_g": 6 * T, "hs": WHEAT},
        {"ucr": ucr, "status": "crossed", "mass_g": 4 * T, "hs": SHIRTS},
    ]
    post.rule(mrn, "handed_over", account=[destroyed, *others])
    assert post.used(certificate) == 6
    post.rule(mrn, "handed_over", account=[destroyed | {"hs": WHEAT}, *others])
    assert post.used(certificate) == 26


def test_a_disputed_handover_of_undeclared_goods_needs_a_ruling():
    post, _, ucr, mrn = wheat_truck("at_border")
    post.rule(mrn, "departing", account=[{"ucr": ucr, "status": "under_way", "mass_g": 30 * T, "hs": SHIRTS}])
    post.do("offer", KZ, mrn, post.weighed(mrn, 45))
    post.do("accept_with_differences", FAR, mrn, post.weighed(mrn, 35))
    results = [post.say("resolve", officer, mrn, {"decision": "handed_over", **WHY}) for officer in (CN, KZ)]
    assert results == ["disputed", "findings_on_record"]
    assert post.rule(mrn, "handed_over") == "handed_over"
