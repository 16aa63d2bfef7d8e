"""Cases just outside the rules on the account of the goods."""

import pytest

from comity._contracts.escort.payloads.events import MAX_REMOVALS
from tests.contracts.escort.rules.edge_cases_support import BOXES, removal, stowage, stowed
from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts.documents import ROADS
from tests.support.contracts.freight import EMPTY, UNWEIGHED
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def test_goods_are_planned_and_then_loaded(p):
    m = p.trip(p.declare(), "planned")
    assert p.account(m) == [("planned", None, 30)]
    assert p.account(p.on(m, "loaded")) == [("loaded", None, 30)]


def test_exported_goods_keep_their_containers(p):
    m, _ = stowed(p, "discharged")
    assert p.account(m) == [("crossed", box(1), 10), ("crossed", box(2), 10), ("crossed", box(2), 10)]


def test_a_removal_changes_the_stowage_of_its_own_declaration_only(p):
    m, second = stowed(p, "started")
    removed = [{"ucr": second, "container": box(2), "mass_g": 4 * T, "fate": "destroyed"}]
    p.do("amend", KZ, m, {"removed": removed, **WHY})
    assert [each[1:] for each in p.account(m)] == [(box(1), 10), (box(2), 10), (box(2), 4), (box(2), 6)]


def test_goods_are_in_no_container_that_has_left_the_movement(p):
    m, second = stowed(p, "started")
    removed = [{"ucr": second, "mass_g": 4 * T, "fate": "destroyed"}]
    p.do("amend", KZ, m, {"removed": removed, "containers": [box(1)], **WHY})
    assert {each[1] for each in p.account(m)} == {None}


def test_a_late_acceptance_reserves_the_goods_and_the_permit_of_a_truck_that_has_not_started(escort):
    p = MemoryPost(escort, road_permit="all")
    permit, m = p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1), p.trip(p.declare(), "sealed")
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    assert (p.account(m), p.used(permit) * T) == ([("under_way", None, 30)], 1)


def test_another_finding_does_not_reserve_goods_that_came_home(p):
    u = p.declare()
    m = p.trip(u, "started")
    p.do("turn_back", KZ, m, WHY)
    p.do("discharge", KZ, m, WHY)
    p.do("control", KZ, m, {"control": "scan", "result": "findings", "note": "doubt"})
    assert p.account(m) == [("returned", None, 30)]
    assert p.say("declaration.invalidate", KZ, u, {"reason": "not needed"}) == "accepted"


@pytest.mark.parametrize(("tare_g", "found"), [(15 * T, ["mass"]), (None, ["tare", "mass"])])
def test_empty_containers_are_not_weighed_anew_after_the_start(p, tare_g, found):
    m, plan = p.plan([], [box(1)], tare_g=tare_g, **EMPTY)
    p.do("plan", KZ, m, plan)
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": grams(17.2)})
    p.do("start", KZ, m)
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": 19 * T})
    assert p.open(m) == found


def test_a_share_is_in_a_container_of_the_movement(p):
    u = p.declare()
    shares = [{"ucr": u, "container": box(9), "mass_g": 30 * T}]
    assert p.say("amend", KZ, p.trip(u, "started"), {"shares": shares, **WHY}) == "goods_not_aboard"


def test_goods_that_were_taken_off_cannot_be_removed(p):
    m, second = stowed(p, "started")
    p.do("amend", KZ, m, {"declarations": [p.view(m)["lots"][0]["ucr"]], **WHY})
    removed = [{"ucr": second, "mass_g": T, "fate": "destroyed"}]
    assert p.say("amend", KZ, m, {"removed": removed, **WHY}) == "goods_not_aboard"


def test_a_container_that_was_not_seen_leaving_stays_reserved(p):
    m, _ = stowed(p, "handed_over")
    p.do("seen", GATE, m, {"containers": [box(1)]})
    p.answer(CN, m)
    assert p.view(m)["containers_left"] == [box(1)]


def test_a_vehicle_that_has_left_the_load_may_come_home(p):
    m = p.trip(p.declare(), "handed_over")
    p.do("seen", FAR, m, {"vehicle_left": True})
    p.do("seen", KZ, m)
    assert p.open(m) == []


def test_goods_can_be_removed_from_a_container_whose_contents_are_not_known(p):
    u = p.declare()
    m = p.trip(u, "started", containers=BOXES)
    p.do("amend", KZ, m, removal(u, 4, container=box(1)))
    assert p.account(m) == [("destroyed", box(1), 4), ("under_way", None, 26)]


def test_goods_can_be_removed_from_a_load_that_was_not_weighed(p):
    u = p.declare()
    m = p.trip(u, "started", load=UNWEIGHED)
    p.do("amend", KZ, m, removal(u, 4))
    assert p.account(m) == [("destroyed", None, 4), ("under_way", None, 26)]


def test_goods_cannot_be_removed_before_the_start(p):
    u = p.declare()
    assert p.say("amend", KZ, p.trip(u, "sealed"), removal(u, 4)) == "goods_not_aboard"


@only_version_5
def test_a_movement_keeps_a_limited_number_of_removals(p):
    u = p.declare(MAX_REMOVALS + 10)
    m, eight = p.trip(u, "started", mass=MAX_REMOVALS + 25), {"removed": removal(u, 1)["removed"] * 8, **WHY}
    for _ in range(MAX_REMOVALS // 8):
        p.do("amend", KZ, m, eight)
    assert p.say("amend", KZ, m, removal(u, 1)) == "movement_limit_reached"


def test_the_stowage_that_comes_with_other_containers_outlasts_the_next_amendment(p):
    u = p.declare()
    m = p.trip(u, "started", containers=[box(1)])
    p.do("amend", KZ, m, {"containers": BOXES, "shares": stowage(u, (box(1), 20), (box(2), 10)), **WHY})
    p.do("amend", KZ, m, {"limit_s": DAY, **WHY})
    assert p.account(m) == [("under_way", box(1), 20), ("under_way", box(2), 10)]


def test_a_second_loading_without_shares_forgets_the_stowage(p):
    u = p.declare()
    m = p.trip(u, "loaded", containers=BOXES, load={"shares": stowage(u, (box(1), 20), (box(2), 10))})
    p.do("load", GATE, m, {"containers": BOXES, "mass_g": 45 * T})
    assert p.account(m) == [("loaded", None, 30)]


def test_shares_that_name_only_some_containers_are_no_stowage(p):
    u = p.declare()
    m = p.trip(u, "started", containers=BOXES, load={"shares": stowage(u, (box(1), 20), (None, 10))})
    assert (p.account(m), p.movement(m).timeline.supplement.stowage) == ([("under_way", None, 30)], ())


def test_goods_that_were_taken_off_are_returned_and_no_finding_reserves_them(p):
    kept, off = p.declare(20), p.declare(10)
    m = p.trip([kept, off], "started")
    p.do("amend", KZ, m, {"declarations": [kept], **WHY})
    assert p.account(m) == [("under_way", None, 20), ("returned", None, 10)]
    p.do("seen", FAR, m, {"here": True})
    p.do("turn_back", KZ, m, WHY)
    assert [p.declaration(each).movements_open for each in (kept, off)] == [1, 0]


def test_the_goods_of_an_aborted_movement_are_not_destroyed(p):
    m = p.trip(p.declare(), "started")
    p.do("incident", KZ, m, {"code": "customs_hold"})
    p.do("abort", KZ, m, WHY)
    assert p.account(m) == [("returned", None, 30)]


def test_a_finding_abroad_does_not_reserve_a_whole_lot_that_nobody_weighed(p):
    u = p.declare(500)
    p.do("seen", FAR, p.trip(u, "planned"), {"here": True})
    assert p.declaration(u).movements_open == 0


def test_an_overloaded_truck_that_was_seen_abroad_leaves_the_others_their_goods(p):
    u = p.declare(60)
    honest, overloaded = p.trip(u, "at_border"), p.trip(u, "started")
    p.do("read", GATE, overloaded, {"mass_g": 65 * T})
    p.do("seen", FAR, overloaded, {"here": True})
    p.do("answer", KZ, overloaded, {"findings": [1], "verdict": "confirmed", **WHY})
    assert p.offer_and_accept(honest)
