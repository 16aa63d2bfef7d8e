"""What stands in the way of a crossing, and what a lane is told about it beforehand."""

from dataclasses import replace

import pytest

from comity._contracts.declaration import consignment
from comity._contracts.escort.record import load_movement, truck_key
from comity._contracts.escort.rules import crossing, inspections, invariants, queries
from comity._contracts.escort.timeline import Measure
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.struck_bases import set_struck
from tests.contracts.escort.rules.drafts_support import (
    OTHER_MRN,
    SIGNED_MS,
    change_declaration,
    context_of,
    customs_post,
    draft_of,
    empty_truck,
    lot,
    removal,
    store_other_movement,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, NOW, UCR, movement
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import HOUR, T


def asked(query, draft):
    return query(draft.working, draft.parameters, draft.time_ms, draft.record)


def kinds(draft):
    return [each.kind for each in invariants.violations(draft)]


def set_recognition(draft, state, **changes):
    change_declaration(draft, recognition=replace(draft.declaration(UCR).recognition, state=state), **changes)


@pytest.mark.parametrize(
    ("at", "event", "found"),
    [("loaded", "start", ["not_released"]), ("loaded", "seal", []), ("handed_over", "amend", [])],
)
def test_a_lost_release_stops_neither_the_sealing_nor_goods_that_have_crossed(at, event, found):
    draft = draft_of(movement(at), event)
    change_declaration(draft, status="invalidated")
    assert kinds(draft) == found


def test_an_empty_truck_needs_no_receiver():
    assert kinds(draft_of(with_plan(empty_truck("started"), receiver=""))) == []


@pytest.mark.parametrize(
    ("event", "age_s", "found"), [("accept", HOUR, ["unrecognised"]), ("offer", HOUR, []), ("accept", 0, [])]
)
def test_only_a_late_acceptance_needs_a_recognition_at_its_signing(event, age_s, found):
    draft = draft_of(movement("at_border"), event, age_s=age_s)
    change_declaration(draft, additions=replace(draft.declaration(UCR).additions, unrecognised=((0, SIGNED_MS),)))
    assert kinds(draft) == found


@pytest.mark.parametrize(
    ("truck", "event", "found"),
    [(movement, "amend", []), (movement, "plan", ["unrecognised"]), (empty_truck, "amend", ["unrecognised"])],
)
def test_only_goods_that_were_planned_travel_on_the_recognition_from_before_a_correction(truck, event, found):
    draft = draft_of(truck("planned"), event, now=movement("planned"))
    set_recognition(
        draft, "none", version=2, recognition_before=draft.declaration(UCR).recognition, recognised_g=30 * T
    )
    assert kinds(draft) == found


def test_a_vehicle_may_cross_without_mass_if_its_goods_are_accounted_for():
    record = movement(
        "started", lots=(lot(0),), measures=(Measure("g", 0, 0, 0),), removed=(removal(30, "destroyed", abroad=0),)
    )
    assert crossing.obstacles(draft_of(record)) == []


@pytest.mark.parametrize(("at", "found"), [("loaded", [("excess", None)]), ("handed_over", [])])
def test_a_lane_is_told_of_an_excess_from_before_the_start_until_the_crossing(at, found):
    told = asked(queries.step_obstacles, draft_of(movement(at, lots=(lot(40),))))
    assert [(each.kind, awaited) for each, awaited in told] == found


def test_a_lane_is_told_which_obstacle_awaits_a_recognition():
    draft = draft_of(movement("started"))
    set_recognition(draft, "none", status="accepted")
    assert {each.kind: awaited for each, awaited in asked(queries.step_obstacles, draft)} == {
        "not_released": None,
        "unrecognised": draft.declaration(UCR),
    }


def test_goods_without_a_declaration_await_no_recognition():
    ((obstacle, awaited),) = asked(
        queries.step_obstacles, draft_of(empty_truck("started", measures=(Measure("g", T, T, 0),)))
    )
    assert (obstacle.kind, awaited) == ("excess", None)


def test_a_missing_weighing_does_not_keep_a_truck_from_the_scale():
    assert asked(queries.step_obstacles, draft_of(movement("started", measures=(Measure("g", 0, 0, 0),)))) == []


@pytest.mark.parametrize(
    ("at", "changes", "gross_g"),
    [("planned", {}, None), ("planned", {"assumed_tare_g": 4 * T}, 4 * T), ("loaded", {}, 45 * T)],
)
def test_a_truck_is_expected_to_weigh_its_tare_and_the_goods_that_were_weighed(at, changes, gross_g):
    assert asked(queries.expected_gross_g, draft_of(movement(at, **changes))) == gross_g


def test_a_ledger_under_version_3_predicts_nothing():
    draft = draft_of(movement("started"))
    draft.working = WorkingSet(c.MemoryLedger.of_corridor().state)
    assert not queries.awaits_crossing(draft.working, draft.record)
    assert asked(queries.step_obstacles, draft) == []
    assert asked(queries.expected_gross_g, draft) is None


@pytest.mark.parametrize(("truck", "found"), [(movement, []), (empty_truck, ["unrecognised"])])
def test_a_struck_legal_basis_stops_goods_that_are_added_but_not_those_under_way(truck, found):
    draft = draft_of(truck("started"), "amend", now=movement("started"))
    set_struck(draft.working, *draft.declaration(UCR).recognition.legal_basis[:2], ABROAD, True)
    assert kinds(draft) == found


def with_other_loads(record, *masses_g):
    draft = draft_of(record)
    count = consignment.record_loading(draft.declaration(UCR), OTHER_MRN, 1).consignment
    under_way = tuple((c.make_mrn(number), mass_g) for number, mass_g in enumerate(masses_g, 77))
    change_declaration(draft, consignment=replace(count, under_way=under_way))
    return draft


@pytest.mark.parametrize(("other_at", "found"), [("started", []), ("handed_over", ["excess"])])
def test_goods_that_have_crossed_come_before_a_truck_at_home(other_at, found):
    draft = with_other_loads(movement("handed_over"), 10 * T)
    store_other_movement(draft, movement(other_at))
    assert kinds(draft) == found


@pytest.mark.parametrize(("changes", "found"), [({}, []), ({"measures": ()}, ["excess"])])
def test_only_a_weighed_rest_fits_in_the_tolerance_of_a_used_up_declaration(changes, found):
    assert kinds(with_other_loads(movement("started", lots=(lot(mass_g=1000),), **changes), 30 * T)) == found


def test_a_cleared_declaration_covers_only_a_past_crossing():
    draft = draft_of(movement("started"))
    change_declaration(draft, status="cleared")
    assert kinds(draft) == ["not_released"]
    assert not list(invariants.violations(draft, NOW))


def test_the_limit_on_trucks_under_way_stops_only_a_further_one_that_has_not_crossed():
    draft = with_other_loads(movement("loaded"), *[1] * consignment.MAX_UNDER_WAY)
    assert kinds(draft) == ["in_use"]
    assert not list(invariants.violations(draft, NOW))
    assert not list(invariants.declaration_violations(draft, lot(), None))


def test_an_inspection_opens_no_finding_under_version_3():
    ctx = context_of(movement("started"))
    ctx.working = WorkingSet(c.MemoryLedger.of_corridor().state)
    store_other_movement(ctx, ctx.record)
    inspections.report_inspection(ctx, OTHER_MRN, {"load": 1, "method": "weighing", "result": "differs", "mass_g": T})
    assert not load_movement(ctx.working, OTHER_MRN).timeline.findings


def test_a_revoked_carrier_is_an_obstacle_even_if_its_name_is_the_key_of_a_later_truck():
    name = truck_key("steppe")
    draft = draft_of(with_plan(movement("started"), carrier=name))
    carrier = customs_post().participant(movement().plan.carrier)
    revoked = tuple(replace(key, state="revoked") for key in carrier.keys)
    draft.working.put(f"registry/{name}", replace(carrier, id=name, keys=revoked))
    store_other_movement(draft, movement("started", truck="steppe"), name)
    assert "liable" in [each.kind for each in crossing.obstacles(draft, draft.plan.planned_ms)]
