"""The order in which things happened decides, not the order in which the ledger learns of them."""

import pytest

from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import EMPTY, a_moment, on_paper
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, MINUTE, WHY, MemoryPost, T, bolt

pytestmark = pytest.mark.first_version(5)

# Handovers.


def test_a_handover_that_a_late_offer_completes_starts_the_limit_to_the_destination(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "at_border", limit_to_destination_s=24 * 60 * MINUTE)
    p.wait(20 * MINUTE)
    p.do("accept", FAR, truck, p.weighed(truck, 45), age_s=10 * MINUTE)
    assert p.do("offer", GATE, truck, p.weighed(truck, 45), age_s=11 * MINUTE) == "handed_over"
    p.wait(23 * 60 * MINUTE)
    assert p.movement(truck).state == "handed_over"
    p.wait(2 * 60 * MINUTE)
    assert p.movement(truck).state == "overdue"


def test_only_a_ruling_dates_a_handover_before_an_offer_that_saw_the_truck_at_home(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "offered")
    signed_s = p.now_ms // 1000 + MINUTE
    p.wait(120 * MINUTE)
    p.do("offer", GATE, truck, p.weighed(truck, 45))
    second, offered_ms = p.last_statement.id, p.movement(truck).offer.time_ms
    p.do("accept", FAR, truck, p.weighed(truck, 45), age_s=p.now_ms // 1000 - signed_s)
    assert p.movement(truck).custody.since_ms == offered_ms
    assert p.try_to_rule(truck, "handed_over", happened_ms=signed_s * 1000) == "ruling_contradicts_record"
    assert p.try_to_rule(truck, "handed_over", happened_ms=signed_s * 1000, denies=[second]) == "handed_over"
    assert p.movement(truck).custody.since_ms == signed_s * 1000


# Weighings.


def loss_found(p):
    """A truck is weighed with 30 t, and ten minutes later with 25 t. Return it and another scale of that side."""
    second, truck = p.enrol("kz/terminal/second", "terminal"), p.trip(p.declare(), "started")
    p.wait(10 * MINUTE)
    p.do("reach_border", GATE, truck)
    p.do("offer", GATE, truck, p.weighed(truck, 40))
    return truck, second


@pytest.mark.parametrize(("age_s", "still_open"), [(0, []), (1, []), (2, ["mass"]), (6 * MINUTE, ["mass"])])
def test_only_a_weighing_from_the_same_second_or_later_outvotes_another(escort, age_s, still_open):
    p = MemoryPost(escort)
    truck, second = loss_found(p)
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=age_s)
    assert p.open(truck) == still_open


def test_a_weighing_does_not_outvote_a_scale_that_has_found_the_loss_again_since(escort):
    p = MemoryPost(escort)
    truck, second = loss_found(p)
    p.wait(MINUTE)
    p.do("read", GATE, truck, {"mass_g": 40 * T})
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=30)
    assert p.open(truck) == ["mass"]


@pytest.mark.parametrize(("age_s", "tonnes"), [(0, 30), (30, 25), (6 * MINUTE, 25)])
def test_a_confirmed_loss_counts_unless_a_later_weighing_has_replaced_it(escort, age_s, tonnes):
    p = MemoryPost(escort)
    p.govern("second_scale", 0)
    truck, second = loss_found(p)
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=age_s)
    p.answer(KZ, truck)
    assert p.not_lost(truck) == [("under_way", None, tonnes)]


def test_a_confirmed_count_is_not_replaced_by_an_older_one(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started")
    for amount, age_s in (("100", 0), ("90", 0), ("100", 2)):
        p.do("read", GATE, truck, {"quantities": [{"unit": "H87", "amount": amount}]}, age_s=age_s)
    p.answer(KZ, truck)
    assert p.movement(truck).timeline.measure("H87").latest == 90_000_000


def test_a_new_loading_replaces_a_finding_even_if_it_was_signed_before_it(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "loaded")
    p.wait(10 * MINUTE)
    p.do("read", GATE, truck, {"mass_g": 40 * T})
    p.do("load", GATE, truck, {"containers": [], "mass_g": 43 * T, "tare_g": 15 * T}, age_s=30)
    p.answer(KZ, truck)
    assert p.account(truck) == [("loaded", None, 28)]


@pytest.mark.parametrize(("age_s", "tonnes"), [(0, 25), (5 * MINUTE, 25), (8 * MINUTE, 30)])
def test_a_confirmed_weighing_does_not_replace_one_that_is_clearly_newer(escort, age_s, tonnes):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started")
    p.wait(20 * MINUTE)
    p.do("reach_border", GATE, truck)
    p.do("offer", GATE, truck, p.weighed(truck, 45))
    p.do("read", GATE, truck, {"mass_g": 40 * T}, age_s=age_s)
    p.answer(KZ, truck)
    assert p.not_lost(truck) == [("under_way", None, tonnes)]


def test_a_confirmed_weighing_counts_if_only_a_late_or_differing_one_is_newer(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started")
    p.wait(40 * MINUTE)
    p.do("read", GATE, truck, {"mass_g": 45 * T}, age_s=10 * MINUTE)
    p.do("read", GATE, truck, {"mass_g": 35 * T})
    p.do("read", GATE, truck, {"mass_g": 40 * T}, age_s=30 * MINUTE)
    p.do("answer", KZ, truck, {"findings": [2], "verdict": "confirmed", **WHY})
    assert p.not_lost(truck) == [("under_way", None, 25)]


def test_a_confirmed_weighing_from_before_a_removal_does_not_put_the_goods_back(escort):
    p = MemoryPost(escort)
    ucr = p.declare()
    truck = p.trip(ucr, "started")
    p.wait(20 * MINUTE)
    p.do("amend", KZ, truck, {"removed": [{"ucr": ucr, "mass_g": 5 * T, "fate": "destroyed"}], **WHY})
    p.do("read", GATE, truck, {"mass_g": 45 * T}, age_s=10 * MINUTE)
    p.answer(KZ, truck)
    assert p.account(truck) == [("destroyed", None, 5), ("under_way", None, 25)]


@pytest.mark.parametrize("answers", [[[1, 2]], [[1], [2]], [[2], [1]]])
def test_the_newer_of_two_confirmed_weighings_counts_in_any_order(escort, answers):
    p = MemoryPost(escort)
    truck, _ = loss_found(p)
    p.do("read", GATE, truck, {"mass_g": 42 * T}, age_s=8 * MINUTE)
    for numbers in answers:
        p.do("answer", KZ, truck, {"findings": numbers, "verdict": "confirmed", **WHY})
    assert p.not_lost(truck) == [("under_way", None, 25)]


def test_the_departure_sides_newer_weighing_does_not_replace_the_receiving_sides(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "at_border")
    p.wait(20 * MINUTE)
    p.do("offer", GATE, truck, p.weighed(truck, 45))
    p.do("read", FAR, truck, {"mass_g": 40 * T}, age_s=10 * MINUTE)
    p.answer(CN, truck)
    assert p.not_lost(truck) == [("under_way", None, 25)]


@pytest.mark.parametrize(("reloads", "age_s", "goods_g"), [(True, 0, 20 * T), (True, 30, None), (False, 30, 20 * T)])
def test_a_weighing_from_before_a_reloading_is_not_the_first_of_the_new_load(escort, reloads, age_s, goods_g):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "loaded" if reloads else "planned")
    p.wait(10 * MINUTE)
    p.do("load", GATE, truck, {"containers": [], "not_weighed": "no scale", "estimate_g": 30 * T})
    p.do("read", GATE, truck, {"mass_g": 35 * T, "tare_g": 15 * T}, age_s=age_s)
    assert p.view(truck)["goods_g"] == goods_g
    assert p.movement(truck).timeline.readings[-1].mass_g == 35 * T


def reloaded(p, **mass):
    truck = p.trip(p.declare(), "loaded")
    p.wait(10 * MINUTE)
    p.do("load", GATE, truck, {"containers": [], **(mass or {"not_weighed": "no scale", "estimate_g": 30 * T})})
    return truck


def test_a_weighing_from_before_a_reloading_is_compared_if_the_new_load_has_a_mass(escort):
    p = MemoryPost(escort)
    truck = reloaded(p, mass_g=40 * T, tare_g=15 * T)
    p.do("read", GATE, truck, {"mass_g": 45 * T}, age_s=30)
    assert p.open(truck) == ["mass"]


def test_a_late_loading_gives_the_mass_of_its_own_load(escort):
    p = MemoryPost(escort)
    truck = reloaded(p)
    p.do("load", GATE, truck, {"containers": [], "mass_g": 35 * T, "tare_g": 15 * T}, age_s=30)
    assert p.view(truck)["goods_g"] == 20 * T


def test_a_late_weighing_of_the_new_load_is_its_first_whatever_else_was_read_since(escort):
    p = MemoryPost(escort)
    truck = reloaded(p)
    p.wait(10 * MINUTE)
    p.do("read", GATE, truck, {"quantities": [{"unit": "H87", "amount": "5"}]})
    p.do("read", GATE, truck, {"mass_g": 35 * T, "tare_g": 15 * T}, age_s=30)
    assert p.view(truck)["goods_g"] == 20 * T


def test_an_amendment_that_removes_nothing_does_not_replace_a_weighing(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started")
    p.wait(20 * MINUTE)
    p.do("amend", KZ, truck, {"vehicle": "KZ/222BBB02", **WHY})
    p.do("read", GATE, truck, {"mass_g": 40 * T}, age_s=10 * MINUTE)
    p.answer(KZ, truck)
    assert p.not_lost(truck) == [("under_way", None, 25)]


def test_a_newer_weighing_does_not_mend_a_broken_seal(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started", seals=[bolt("S1")])
    p.do("read", GATE, truck, {"seals": [{"id": "S1", "state": "broken"}]})
    p.wait(20 * MINUTE)
    p.do("read", GATE, truck, {"mass_g": 45 * T})
    p.answer(KZ, truck)
    assert not p.movement(truck).seals_in_force()


def test_the_receiving_sides_newer_weighing_replaces_its_own(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "handed_over")
    p.wait(20 * MINUTE)
    p.do("read", FAR, truck, {"mass_g": 45 * T})
    p.do("read", FAR, truck, {"mass_g": 40 * T}, age_s=10 * MINUTE)
    p.answer(CN, truck)
    assert p.view(truck)["goods_g"] == 30 * T


@pytest.mark.parametrize(
    ("first", "together"), [({"seals": [{"id": "S1", "state": "broken"}]}, True), ({"mass_g": 42 * T}, False)]
)
def test_an_older_finding_does_not_let_a_weighing_replace_a_newer_one(escort, first, together):
    p = MemoryPost(escort)
    p.govern("second_scale", 0)
    truck = p.trip(p.declare(), "started", seals=[bolt("S1")])
    for reading in (first, {"mass_g": 40 * T}, {"mass_g": 35 * T}):
        p.wait(30)
        p.do("read", GATE, truck, reading)
    for numbers in [[1, 3], [2]] if together else [[1], [3], [2]]:
        p.do("answer", KZ, truck, {"findings": numbers, "verdict": "confirmed", **WHY})
    assert p.not_lost(truck) == [("under_way", None, 20)]


def test_only_a_weighing_is_dated_before_the_last_milestone(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "started", seals=[bolt("S1")])
    p.wait(20 * MINUTE)
    p.do("reach_border", GATE, truck)
    reached_ms = p.movement(truck).timeline.steps[-1].happened_ms
    p.do("read", GATE, truck, {"mass_g": 40 * T, "seals": [{"id": "S1", "state": "broken"}]}, age_s=10 * MINUTE)
    is_earlier = {each.kind: each.happened_ms < reached_ms for each in p.movement(truck).timeline.findings}
    assert is_earlier == {"mass": True, "seal_broken": False}


def test_a_newer_reading_without_a_mass_does_not_show_that_a_truck_is_empty(escort):
    p = MemoryPost(escort)
    truck, plan = p.plan([], tare_g=15 * T, **EMPTY)
    p.do("plan", KZ, truck, plan)
    p.do("load", GATE, truck, {"containers": [], "mass_g": 15 * T})
    p.do("start", KZ, truck)
    p.do("read", GATE, truck, {"mass_g": 25 * T})
    p.wait(20 * MINUTE)
    p.do("read", GATE, truck, {"quantities": [{"unit": "H87", "amount": "5"}]})
    p.answer(KZ, truck)
    assert p.view(truck)["goods_g"] == 10 * T


def test_a_confirmed_weighing_of_an_earlier_load_is_not_the_mass_of_a_load_without_a_scale(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "loaded")
    p.do("read", GATE, truck, {"mass_g": 40 * T})
    p.wait(20 * MINUTE)
    p.do("load", GATE, truck, {"containers": [], "not_weighed": "no scale", "estimate_g": 30 * T})
    p.answer(KZ, truck)
    assert p.view(truck)["goods_g"] is None


# Crossings.

LOAD = {"goods_g": 30 * T}


@only_version_5
@pytest.mark.parametrize("until", ["handed_over", "discharged"])
@pytest.mark.parametrize("is_certified", [False, True])
def test_the_truck_that_crossed_later_exceeds_the_declaration(escort, is_certified, until):
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(30)
    ucr = p.wheat(30) if is_certified else p.declare(30)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    second = p.trip(ucr, until)
    breaches = [[], ["document", "excess"] if is_certified else ["excess"]]
    p.rule(first, "handed_over", happened_ms=crossed_ms, **LOAD)
    assert [p.breaches(first), sorted(p.breaches(second))] == breaches
    assert (p.view(second)["breaches"][-1]["statement"], p.exported(ucr)) == (None, 0)
    for truck in (first, second, first):
        p.rule(truck, "delivered", lift_breaches=True)
        assert [p.breaches(first), sorted(p.breaches(second))] == breaches
    assert p.exported(ucr) == 30


@only_version_5
def test_only_the_last_trucks_exceed_a_declaration_and_the_others_unload_as_usual(escort):
    p = MemoryPost(escort)
    ucr = p.declare(60)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    third, second = p.trip(ucr, "at_border"), p.trip(ucr, "handed_over")
    p.cross(third, 45)
    p.rule(first, "handed_over", happened_ms=crossed_ms, **LOAD)
    assert p.unload(second, 45.02) == "discharged"
    p.rule(second, "delivered", lift_breaches=True)
    assert [p.breaches(each) for each in (first, second, third)] == [[], [], ["excess"]]


def test_a_truck_that_had_started_keeps_its_part_of_the_declaration(escort):
    p = MemoryPost(escort)
    ucr = p.declare(30)
    first, second = on_paper(p, ucr), p.trip(ucr, "at_border")
    crossed_ms = a_moment(p)
    p.cross(second, 45)
    p.rule(first, "handed_over", happened_ms=crossed_ms, **LOAD)
    assert [p.breaches(first), p.breaches(second)] == [["excess"], []]


@only_version_5
@pytest.mark.parametrize("lifts", [False, True])
def test_a_corrected_time_moves_an_excess_only_if_the_ruling_lifts_it(escort, lifts):
    p = MemoryPost(escort)
    ucr = p.declare(30)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    second = p.trip(ucr, "discharged")
    p.rule(first, "delivered", **LOAD)
    p.rule(first, "delivered", handed_over_ms=crossed_ms, lift_breaches=lifts)
    assert (bool(p.breaches(first)), bool(p.breaches(second))) == (not lifts, lifts)


def stayed(ucr, tonnes=10):
    return {"goods_g": 30 * T, "removed": [{"ucr": ucr, "mass_g": tonnes * T, "fate": "delivered", "abroad": True}]}


@only_version_5
@pytest.mark.parametrize(("declared", "breaches", "exported"), [(30, ["excess"], 10), (40, [], 40)])
def test_goods_that_stayed_abroad_come_before_a_later_truck(escort, declared, breaches, exported):
    p = MemoryPost(escort)
    ucr = p.declare(declared)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    second = p.trip(ucr, "discharged")
    p.rule(first, "returned", handed_over_ms=crossed_ms, **stayed(ucr))
    assert [p.breaches(first), p.breaches(second), p.exported(ucr)] == [[], breaches, exported]


def test_goods_that_stayed_abroad_exceed_what_an_earlier_truck_has_left(escort):
    p = MemoryPost(escort)
    ucr = p.declare(30)
    second = on_paper(p, ucr)
    first, crossed_ms = p.trip(ucr, "discharged"), a_moment(p)
    p.rule(second, "returned", handed_over_ms=crossed_ms, **stayed(ucr))
    for _ in range(2):
        assert [p.breaches(first), p.breaches(second), p.exported(ucr)] == [[], ["excess"], 30]
        p.rule(second, "returned", lift_breaches=True)


@only_version_5
def test_a_truck_that_came_back_gives_way_with_what_stayed_abroad(escort):
    p = MemoryPost(escort)
    ucr = p.declare(40)
    first, third, first_ms = on_paper(p, ucr), on_paper(p, ucr), a_moment(p)
    second, second_ms, third_ms = on_paper(p, ucr), a_moment(p), a_moment(p)
    p.rule(second, "returned", handed_over_ms=second_ms, **stayed(ucr))
    p.rule(third, "returned", handed_over_ms=third_ms, **stayed(ucr))
    p.rule(first, "delivered", happened_ms=first_ms, **LOAD)
    assert [p.breaches(each) for each in (first, second, third)] == [[], [], ["excess"]]


@pytest.mark.parametrize("short_of", ["document", "excess"])
def test_a_loss_abroad_that_is_found_after_the_return_needs_cover_too(escort, short_of):
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(30)
    ucr, other = (p.wheat(30), p.wheat(30)) if short_of == "document" else [p.declare(30)] * 2
    first = p.trip(ucr, "handed_over")
    p.do("send_back", CN, first, WHY)
    p.do("take_back", GATE, first, p.weighed(first, 45))
    second = p.trip(other, "discharged")
    p.do("read", GATE, first, {"mass_g": 35 * T})
    p.answer(KZ, first)
    assert [p.breaches(first), p.breaches(second), p.exported(other)] == [[short_of], [], 30]


def paper_trucks(escort, short_of):
    """Two trucks of 30 t have crossed on paper, with 45 t between them. Return them with their times."""
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(45)
    ucrs = [p.wheat(30), p.wheat(30)] if short_of == "document" else [p.declare(45)] * 2
    return p, *(on_paper(p, each) for each in ucrs), a_moment(p), a_moment(p)


@only_version_5
@pytest.mark.parametrize("short_of", ["document", "excess"])
def test_paper_trucks_keep_their_order_if_the_later_one_is_ruled_first(escort, short_of):
    p, first, second, first_ms, second_ms = paper_trucks(escort, short_of)
    p.rule(second, "delivered", happened_ms=second_ms, **LOAD)
    p.rule(first, "delivered", happened_ms=first_ms, **LOAD)
    assert [p.breaches(first), p.breaches(second)] == [[], [short_of]]


@pytest.mark.parametrize("short_of", ["document", "excess"])
@pytest.mark.parametrize("is_signed_on_first", [False, True])
def test_a_list_is_ruled_in_the_order_of_crossing(escort, short_of, is_signed_on_first):
    p, first, second, first_ms, second_ms = paper_trucks(escort, short_of)
    started = {"started_ms": first_ms - 1000, **LOAD}  # so neither gives way to the other
    entries = [{"mrn": first, "happened_ms": first_ms, **started}, {"mrn": second, "happened_ms": second_ms, **started}]
    own, listed = entries if is_signed_on_first else reversed(entries)
    p.rule(own.pop("mrn"), "handed_over", **own, also=[listed])
    assert [p.breaches(first), p.breaches(second)] == [[], [short_of]]


def test_a_truck_with_a_breach_gets_no_pass_until_that_is_lifted(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, wheat = p.certificate(30), p.wheat(30)
    truck = p.trip(wheat, "at_border")
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.rule(truck, "handed_over")
    assert p.objections(truck) == [f"a breach is on record: document {wheat}"]
    p.certificate(30, "2", ucr=wheat)
    p.rule(truck, "handed_over", lift_breaches=True)
    assert p.objections(truck) == []


def test_a_truck_with_a_breach_gets_a_pass_to_go_back(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "at_border")
    p.rule(truck, "handed_over", breach="uncontrolled")
    assert p.objections(truck) == ["a breach is on record: uncontrolled"]
    p.do("send_back", CN, truck, WHY)
    assert p.objections(truck) == []
