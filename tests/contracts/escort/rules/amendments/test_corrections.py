"""Putting a record right: wrong removals, crossings that were recorded late, and loads that nobody weighed."""

import pytest

from comity._contracts.escort.rules import queries
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.freight import UNWEIGHED, a_moment, mixed_load, shares, unweighed
from tests.support.harnesses.memory_post import CITES, CN, CN_SYSTEM, FAR, GATE, KZ, MINUTE, WHY, MemoryPost, T, box

pytestmark = pytest.mark.first_version(5)

ONE_LINE = {"mass_g": 200 * T, "goods": [{"hs": "1001", "mass_g": 60 * T}]}


def gone(ucr, tonnes, fate="destroyed", **more):
    return {"ucr": ucr, "mass_g": tonnes * T, "fate": fate, **more}


def statuses(p, truck):
    return [(status, tonnes) for status, _, tonnes in p.account(truck)]


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


# Removals.


@pytest.mark.parametrize("is_weighed_again", [False, True])
def test_a_ruling_takes_back_a_destruction_that_did_not_happen(p, is_weighed_again):
    certificate, wheat = p.certificate(40), p.wheat(40)
    truck = p.trip(wheat, "at_border")
    p.do("amend", KZ, truck, {"removed": [gone(wheat, 5)], **WHY})
    if is_weighed_again:
        p.do("read", GATE, truck, {"mass_g": 45 * T})
        p.answer(KZ, truck)
        assert p.used(certificate) == 35
    assert p.rule(truck, "departing", removed=[], goods_g=30 * T) == "at_border"
    assert (statuses(p, truck), p.used(certificate)) == ([("under_way", 30)], 30)
    assert p.offer_and_accept(truck)


def test_goods_that_are_put_back_go_to_their_own_declaration(p):
    certificate, wheat, machines = p.certificate(20), p.wheat(20), p.declare(30)
    truck = p.trip([wheat, machines], "at_border", load={"shares": shares({wheat: 20, machines: 10})})
    p.do("amend", KZ, truck, {"removed": [gone(wheat, 5)], **WHY})
    p.rule(truck, "departing", removed=[gone(machines, 5, abroad=False)], goods_g=25 * T)
    assert (statuses(p, truck), p.used(certificate)) == ([("under_way", 20), ("destroyed", 5), ("under_way", 5)], 20)


def test_a_ruling_takes_back_a_delivery_of_goods_that_came_back(p):
    certificate, wheat = p.certificate(30), p.wheat(30)
    truck = p.trip(wheat, "handed_over")
    p.do("send_back", CN, truck, {"removed": [gone(wheat, 10, "delivered")], **WHY})
    p.do("take_back", GATE, truck, p.weighed(truck, 45))
    p.answer(KZ, truck)
    assert (p.used(certificate), p.exported(wheat)) == (10, 10)
    p.rule(truck, "returned", removed=[], goods_g=30 * T)
    assert (statuses(p, truck), p.used(certificate), p.exported(wheat)) == ([("returned", 30)], 0, 0)


def test_a_ruling_records_a_delivery_that_nobody_reported(p):
    p.certificate(30)
    truck = p.trip(wheat := p.wheat(30), "offered")
    p.do("accept", FAR, truck, unweighed(p, truck))
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, unweighed(p, truck))
    p.rule(truck, "returned", removed=[gone(wheat, 20, "delivered", abroad=True)], goods_g=10 * T)
    assert (statuses(p, truck), p.exported(wheat)) == ([("crossed", 20), ("returned", 10)], 20)


def test_goods_that_were_weighed_abroad_are_not_counted_twice_when_they_are_put_back(p):
    certificate, wheat = p.certificate(40), p.wheat(30)
    truck = p.trip(wheat, "at_border")
    p.do("amend", KZ, truck, {"removed": [gone(wheat, 5)], "mass_g": 45 * T, **WHY})
    assert p.offer_and_accept(truck)
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 45))
    p.rule(truck, "returned", removed=[], goods_g=30 * T)
    assert (statuses(p, truck), p.used(certificate)) == ([("returned", 30)], 0)


@only_version_5
@pytest.mark.parametrize(("back", "account"), [(30, [("returned", 30)]), (20, [("crossed", 5), ("returned", 20)])])
def test_what_came_back_is_in_the_account_once_a_removal_is_taken_back(p, back, account):
    p.certificate(30)
    truck = p.trip(wheat := p.wheat(30), "at_border")
    p.do("amend", KZ, truck, {"removed": [gone(wheat, 5)], **WHY})
    assert p.offer_and_accept(truck, 40)
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, unweighed(p, truck))
    p.rule(truck, "returned", removed=[], goods_g=back * T)
    assert statuses(p, truck) == account


def test_ruled_shares_include_the_ruled_removals_and_set_the_next_weighing(escort):
    p, _, wheat, machines, truck = mixed_load(escort)
    p.do("amend", CN, truck, {"removed": [gone(wheat, 15)], **WHY})
    crossed = shares({wheat: 10, machines: 20})
    assert p.try_to_rule(truck, "handed_over", shares=crossed) == "goods_not_aboard"
    p.rule(truck, "handed_over", shares=crossed, removed=[gone(machines, 5, "delivered", abroad=True)])
    p.do("read", FAR, truck, {"mass_g": 40 * T})
    assert (statuses(p, truck), p.open(truck)) == ([("crossed", 10), ("crossed", 5), ("crossed", 15)], [])


def test_a_ruling_changes_the_fate_of_goods_and_not_what_crossed(escort):
    p, certificate, wheat, _, truck = mixed_load(escort)
    p.do("amend", CN, truck, {"removed": [gone(wheat, 15)], **WHY})
    p.rule(truck, "handed_over", goods_g=30 * T, removed=[gone(wheat, 15, "delivered", abroad=True)])
    assert (statuses(p, truck), p.used(certificate)) == ([("crossed", 15), ("crossed", 5), ("crossed", 10)], 20)


@only_version_5
def test_ruled_removals_must_fit_the_movement(escort):
    p, _, wheat, _, truck = mixed_load(escort)
    at_home, mass = p.trip(own := p.declare(), "at_border"), {"goods_g": 30 * T}
    for mrn, result, removal, terms in (
        (truck, "delivered", gone(wheat, 5, abroad=True), {}),
        (truck, "delivered", gone(own, 5, abroad=False), mass),
        (truck, "delivered", gone(wheat, 5, abroad=True, container=box(1)), mass),
        (truck, "delivered", gone(wheat, 5, "delivered", abroad=False), mass),
        (truck, "delivered", gone(wheat, 25, abroad=True), mass),
        (at_home, "delivered", gone(own, 10, abroad=True), {"goods_g": 5 * T}),
        (at_home, "returned", gone(own, 5, abroad=True), mass),
    ):
        assert p.try_to_rule(mrn, result, removed=[removal], **terms) == "goods_not_aboard", (removal, terms)


def test_a_ruling_cannot_find_goods_missing_that_it_has_delivered(escort):
    p, _, wheat, _, truck = mixed_load(escort)
    p.do("unload", CN_SYSTEM, truck, p.weighed(truck, 45, as_declared=False, note="no wheat"))
    p.do("discrepancy", CN, truck, {"findings": ["no wheat"], "by_declaration": [{"ucr": wheat, "missing": True}]})
    removed = [gone(wheat, 5, "delivered", abroad=True)]
    assert p.try_to_rule(truck, "delivered", removed=removed, goods_g=30 * T) == "goods_not_aboard"


# A crossing that is recorded late.


def unrecorded_crossing(p, ucr=None):
    """A truck crosses during an outage, and a clerk writes it off as returned."""
    truck = p.trip(ucr or p.wheat(30), "offered")
    crossed_ms = p.now_ms
    p.wait(10 * MINUTE)
    p.do("turn_back", KZ, truck, WHY)
    return truck, crossed_ms


def later(p, until="discharged", ucr=None):
    p.wait(MINUTE)
    return p.trip(ucr or p.wheat(30), until)


@only_version_5
@pytest.mark.parametrize("limit", [{}, ONE_LINE])
def test_the_last_truck_to_cross_bears_the_shortfall_of_a_late_ruling(p, limit):
    certificate = p.certificate(60, **limit)
    first, crossed_ms = unrecorded_crossing(p)
    third, second = later(p, "at_border", wheat := p.wheat(30)), later(p)
    p.wait(MINUTE)
    p.cross(third, 45)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert [p.breaches(each) for each in (first, second, third)] == [[], [], ["document"]]
    assert (p.used(certificate), p.exported(wheat), p.view(third)["breaches"][0]["statement"]) == (90, 0, None)
    for each in (first, second, third):
        p.rule(each, "delivered", lift_breaches=True)
    assert [p.breaches(each) for each in (first, second, third)] == [[], [], ["document"]]
    p.certificate(30, "2", ucr=wheat)
    p.rule(third, "delivered", lift_breaches=True)
    assert (p.breaches(third), p.used(certificate), p.exported(wheat)) == ([], 60, 30)


@pytest.mark.parametrize("limit", [{}, ONE_LINE])
def test_a_truck_at_home_gives_way_before_one_that_has_crossed(p, limit):
    p.certificate(60, **limit)
    first, crossed_ms = unrecorded_crossing(p)
    waiting, crossed = later(p, "offered"), later(p)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert [p.breaches(each) for each in (first, crossed, waiting)] == [[], [], []]
    assert p.objections(waiting)


@only_version_5
def test_one_ruling_on_two_crossings_displaces_two_trucks(p):
    p.certificate(60)
    (first, first_ms), (second, second_ms) = unrecorded_crossing(p), unrecorded_crossing(p)
    others = [later(p), later(p)]
    p.rule(second, "handed_over", happened_ms=second_ms, also=[{"mrn": first, "happened_ms": first_ms}])
    assert [p.breaches(each) for each in (first, second, *others)] == [[], [], ["document"], ["document"]]


def test_a_late_crossing_takes_a_free_document_before_a_later_trucks(p):
    names = [p.certificate(45), p.certificate(30, "2")]
    cited = [{**CITES["documents"][0], "number": n} for n in "12"]
    wheat = p.declare(60, hs=WHEAT, documents=cited)
    first, crossed_ms = unrecorded_crossing(p, wheat)
    second = later(p, "offered", wheat)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert [p.used(each) for each in names] == [45, 15]
    assert not p.objections(second)


@only_version_5
def test_a_displaced_truck_takes_another_document_of_its_own(p):
    shared = p.certificate(30)
    first, crossed_ms = unrecorded_crossing(p)
    second = later(p, ucr=(wheat := p.wheat(30)))
    own, before = p.certificate(30, "2", ucr=wheat), p.view(second)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert (p.used(shared), p.used(own), p.view(second)) == (30, 30, before)


@only_version_5
def test_a_displaced_truck_is_not_blamed_for_what_another_declaration_lacked_before(p):
    p.certificate(30)
    first, crossed_ms = unrecorded_crossing(p)
    wheat, other = p.wheat(30), p.declare(10)
    second = p.trip([wheat, other], "discharged", mass=55)
    p.amend_declaration(other, p.content(10, hs=WHEAT))
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert [each["subject"] for each in p.view(second)["breaches"]] == [wheat]


def test_a_truck_from_a_time_on_paper_keeps_its_place(p):
    p.certificate(30)
    first, crossed_ms = unrecorded_crossing(p)
    paper = later(p, "started")
    p.rule(paper, "handed_over", happened_ms=crossed_ms - 60_000)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert p.breaches(first) == ["document"]


@only_version_5
@pytest.mark.parametrize("lifts", [False, True])
def test_a_corrected_time_moves_a_breach_only_if_the_ruling_lifts_it(p, lifts):
    p.certificate(30)
    first, crossed_ms = unrecorded_crossing(p)
    second = later(p)
    p.wait(MINUTE)
    p.rule(first, "delivered")
    assert (p.breaches(first), p.breaches(second)) == (["document"], [])
    p.rule(first, "delivered", handed_over_ms=crossed_ms, lift_breaches=lifts)
    assert (bool(p.breaches(first)), bool(p.breaches(second))) == (not lifts, lifts)


@pytest.mark.parametrize("by", ["ruling", "answer"])
def test_a_truck_that_carried_more_bears_its_own_shortfall(p, by):
    p.certificate(60)
    first = p.trip(p.wheat(40), "handed_over")
    second = later(p)
    if by == "ruling":
        p.rule(first, "delivered", goods_g=38 * T)
    else:
        p.unload(first, 53)
        p.answer(CN, first)
    assert (p.breaches(first), p.breaches(second)) == (["document"], [])


def test_a_truck_keeps_what_it_was_given_if_a_late_crossing_grows_afterwards(p):
    p.certificate(60)
    first, crossed_ms = unrecorded_crossing(p, p.wheat(40))
    second = later(p, "at_border")
    p.rule(first, "handed_over", happened_ms=crossed_ms)
    p.cross(second, 45)
    p.rule(first, "delivered", goods_g=38 * T)
    p.rule(second, "delivered", lift_breaches=True)
    assert (p.breaches(first), p.breaches(second)) == (["document"], [])


def test_a_truck_that_had_started_keeps_its_part_when_its_crossing_is_ruled(p):
    p.certificate(60)
    first, second = p.trip(p.wheat(40), "at_border"), later(p, "at_border")
    p.wait(MINUTE)
    assert p.offer_and_accept(first)
    p.rule(first, "delivered", goods_g=38 * T)
    p.rule(second, "handed_over")
    assert (p.breaches(first), p.breaches(second)) == (["document"], [])


@only_version_5
def test_a_displaced_truck_keeps_its_other_documents(escort):
    p = MemoryPost(escort, phytosanitary="10 12")
    p.certificate(30)
    p.certificate(20, "2", goods=[{"hs": "1206"}])
    seeds, more = (p.declare(20, hs="120600", documents=[{**CITES["documents"][0], "number": "2"}]) for _ in "12")
    first, crossed_ms = unrecorded_crossing(p)
    grown, wheat = p.trip(more, "handed_over", mass=25), p.wheat(30)
    second = p.trip([wheat, seeds], "discharged", mass=55, load={"shares": shares({wheat: 30, seeds: 10})})
    p.rule(grown, "delivered", goods_g=15 * T)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert [each["subject"] for each in p.view(second)["breaches"]] == [wheat]


@only_version_5
def test_a_late_crossing_that_exceeds_the_whole_document_is_a_breach_too(p):
    p.certificate(40)
    wheat = p.wheat(40)
    p.trip(p.wheat(10), "discharged", mass=25)
    first, crossed_ms = unrecorded_crossing(p, wheat)
    second = later(p)
    p.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=38 * T)
    assert (p.breaches(first), p.breaches(second)) == (["document"], ["document"])


def test_a_ruling_that_a_truck_never_crossed_gives_its_documents_back(p):
    certificate, truck = p.certificate(30), p.trip(p.wheat(30), "handed_over")
    p.rule(truck, "returned", happened_ms=p.view(truck)["custody_periods"][-1]["happened_ms"])
    assert p.used(certificate) == 0


@pytest.mark.parametrize(("tonnes", "breaches"), [(35, []), (45, ["document"])])
def test_a_gain_takes_from_later_trucks_only_while_they_are_at_home(p, tonnes, breaches):
    p.certificate(60)
    first = p.trip(p.wheat(50), "handed_over")
    p.wait(MINUTE)
    crossed, waiting = p.trip(p.wheat(20), "discharged", mass=35), p.trip(p.wheat(10), "offered", mass=25)
    p.rule(first, "delivered", goods_g=tonnes * T)
    assert (p.breaches(first), p.breaches(crossed), bool(p.objections(waiting))) == (breaches, [], True)


def test_a_truck_from_a_time_on_paper_does_not_give_way_to_itself(p):
    p.certificate(40)
    wheat = p.wheat(40)
    p.trip(p.wheat(10), "discharged", mass=25)
    p.wait(10 * MINUTE)
    truck = p.trip(wheat, "started")
    p.rule(truck, "handed_over", happened_ms=p.now_ms - 60_000, goods_g=38 * T)
    assert p.breaches(truck) == ["document"]


@pytest.mark.parametrize("is_ruled", [False, True])
def test_the_start_and_not_the_plan_gives_a_truck_its_place(p, is_ruled):
    p.certificate(30)
    second = p.trip(p.wheat(30), "sealed")
    first, crossed_ms = unrecorded_crossing(p)
    p.on(second, "at_border")
    if is_ruled:
        p.rule(second, "departing", started_ms=crossed_ms - 1000)
    p.rule(first, "delivered", handed_over_ms=crossed_ms)
    assert p.breaches(first) == (["document"] if is_ruled else [])


def test_a_truck_that_may_be_abroad_stays_under_way_on_its_document(p):
    certificate = p.certificate(30)
    truck, _ = unrecorded_crossing(p)
    p.do("accept", FAR, truck, p.weighed(truck, 45), age_s=8 * MINUTE)
    assert load_document(WorkingSet(p.state), certificate).under_way == ((truck, 30 * T),)


def test_a_load_that_grows_at_home_has_its_documents_judged_only_at_the_offer(p):
    p.certificate(40)
    wheat = p.wheat(40)
    p.trip(p.wheat(10), "discharged", mass=25)
    truck = p.trip(wheat, "at_border", load={**UNWEIGHED, "estimate_g": 30 * T})
    p.do("read", GATE, truck, {"mass_g": 53 * T})
    assert (p.open(truck), p.offer_and_accept(truck, 53), p.open(truck)) == ([], False, ["document"])


# A load that nobody weighed before it crossed.


def never_weighed(p):
    certificate = p.certificate(40)
    truck = p.trip(p.wheat(40), "at_border", load={**UNWEIGHED, "estimate_g": 30 * T})
    p.do("offer", GATE, truck, unweighed(p, truck))
    p.do("accept", FAR, truck, unweighed(p, truck))
    return certificate, truck


@pytest.mark.parametrize(("event", "who", "used"), [("read", FAR, 24), ("amend", CN, 24), ("read", GATE, 30)])
def test_only_the_side_that_has_the_truck_replaces_an_estimate_by_weighing(p, event, who, used):
    certificate, truck = never_weighed(p)
    p.do(event, who, truck, {"mass_g": 39 * T, **(WHY if event == "amend" else {})})
    assert p.used(certificate) == used


@pytest.mark.parametrize(("tonnes", "used"), [(15, 30), (16, 30), (50, 35)])
def test_a_first_weighing_after_unloading_can_only_raise_the_count(p, tonnes, used):
    certificate, truck = never_weighed(p)
    p.do("unload", CN_SYSTEM, truck, {**unweighed(p, truck), "as_declared": False, "note": "wet"})
    p.do("read", FAR, truck, {"mass_g": tonnes * T})
    p.answer(CN, truck)
    assert p.used(certificate) == used


@pytest.mark.parametrize("tonnes", [15, 20])
def test_a_first_weighing_does_not_lower_a_count_that_both_sides_have_ruled(p, tonnes):
    certificate, truck = never_weighed(p)
    p.rule(truck, "handed_over", shares=shares({p.view(truck)["lots"][0]["ucr"]: 28}))
    p.do("read", FAR, truck, {"mass_g": tonnes * T})
    p.answer(CN, truck)
    assert p.used(certificate) == 28


def test_a_first_weighing_of_goods_that_never_crossed_counts_after_their_return(p):
    p.certificate(30)
    truck = p.trip(p.wheat(30), "at_border", load={**UNWEIGHED, "estimate_g": 30 * T})
    p.do("turn_back", KZ, truck, WHY)
    p.do("read", GATE, truck, {"mass_g": 39 * T})
    assert statuses(p, truck) == [("returned", 24)]


def test_a_suspended_document_that_is_not_required_is_not_written_off(escort):
    p = MemoryPost(escort)
    wheat = p.wheat(30)
    certificate, _ = p.certificate(30), p.certificate(30, "2", ucr=wheat, goods=[{"hs": "1206"}])
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.trip(wheat, "handed_over")
    assert p.used(certificate) == 0


# The work of one amendment.


def test_goods_are_changed_only_while_all_movements_can_be_matched_again(p, monkeypatch):
    monkeypatch.setattr(queries, "MAX_LINES_MATCHED", 14)  # two movements of one line
    certificate, wheat = p.certificate(200), p.declare(120, hs=WHEAT, item={"mass_g": 30 * T}, **CITES)
    p.trip(wheat, "discharged"), p.trip(wheat, "discharged")
    two_lines = [{"hs": hs, "description": "goods", "mass_g": 60 * T} for hs in (WHEAT, "100119")]
    correction = {"content": p.content(120, goods=two_lines, **CITES), "reason": "weighed"}
    assert p.say("declaration.correct", KZ, wheat, correction) == "too_many_movements_affected"
    p.correct(wheat, 120, hs=WHEAT, item={"mass_g": 60 * T}, **CITES)
    assert p.used(certificate) == 30
    p.trip(wheat, "discharged")
    assert p.amend_declaration(wheat, p.content(120, hs=WHEAT, **CITES)) == "too_many_movements_affected"
    matched = []
    monkeypatch.setattr(queries, "write_off", matched.append)
    content = p.content(120, hs=WHEAT, item={"mass_g": 60 * T, "description": "durum"}, **CITES)
    p.do("declaration.correct", KZ, wheat, {"content": content, "reason": "typing error"})
    assert len(matched) == 2


@only_version_5
def test_a_second_crossing_comes_before_a_truck_that_started_later(p):
    p.certificate(30)
    first = p.trip(p.wheat(30), "handed_over")
    p.rule(first, "departing")
    crossed_ms = a_moment(p)
    p.do("turn_back", KZ, first, WHY)
    second = p.trip(p.wheat(30), "at_border")
    p.try_to_rule(first, "handed_over", happened_ms=crossed_ms)
    p.wait(MINUTE)
    p.try_to_rule(second, "handed_over")
    assert (p.breaches(first), p.breaches(second)) == ([], ["document"])
