"""How the goods of a movement count in their declarations and in its own account."""

import pytest

from comity._contracts.declaration import consignment
from comity._contracts.escort.account import account_of, balance_of
from comity._contracts.escort.record import movement_key
from comity._contracts.escort.record_parts import UnloadingDifference
from comity._contracts.escort.rules import bookings, invariants, mass, quantities, settlement
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.order import movements_of
from comity._contracts.escort.timeline import Measure
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    SECOND_UCR,
    after_rule,
    change_declaration,
    draft_of,
    lot,
    removal,
    store_declaration,
    two_lots,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, HOME, OTHER_UCR, UCR, movement, ruling, step
from tests.support.harnesses.memory_post import MACHINES, T

UNLOADED = {"phase": "ended", "milestone": "unloaded"}
RETURNED = {"phase": "ended", "milestone": "returned"}
UNBOOKED = lot(booked="free", booked_g=0)
EXPORTED = lot(booked="exported")
UNDER_WAY, GONE, FREE = ("under_way", 30 * T), ("exported", 30 * T), ("free", 0)


def booking(record, **declared):
    draft = draft_of(record)
    change_declaration(draft, **declared)
    first = record.timeline.lots[0]
    if first.booked == "under_way":
        store_declaration(
            draft, consignment.record_loading(draft.declaration(UCR), record.plan.mrn, first.booked_g, movements_open=1)
        )
    bookings.book_lots(draft)
    booked = draft.timeline.lots[0]
    return booked.booked, booked.booked_g


def test_only_goods_abroad_that_are_not_counted_yet_wait_for_a_second_source():
    assert booking(movement(lots=(lot(),), awaiting_second=(1,))) == UNDER_WAY
    assert booking(movement(lots=(EXPORTED,), awaiting_second=(1,))) == GONE
    assert booking(movement(lots=(lot(place="taken_off"),), awaiting_second=(1,))) == FREE
    assert booking(movement("started", awaiting_second=(1,), **RETURNED)) == FREE


def test_a_finding_delays_the_count_only_until_the_discharge():
    assert booking(with_findings("handed_over", unanswered(), **UNLOADED)) == UNDER_WAY
    assert booking(with_findings("discharged", unanswered(), lots=(lot(),))) == GONE
    assert booking(with_findings("discharged", unanswered("out_of_place"))) == GONE


def test_a_truck_keeps_what_it_has_booked_when_the_declaration_is_lowered():
    assert booking(movement("started", lots=(lot(40),))) == ("under_way", 40 * T)


def test_a_declaration_from_before_masses_were_counted_sets_no_limit():
    record = movement("started", lots=(UNBOOKED._replace(mass_g=40 * T),))
    assert booking(record, exits=1) == ("under_way", 40 * T)
    draft = draft_of(record)
    change_declaration(draft, exits=1)
    assert not list(invariants.violations(draft))
    assert quantities.divided(draft, None, anew=True)[0].mass_g == 30 * T


def test_of_a_truck_that_came_back_only_what_is_known_to_have_stayed_is_exported():
    def final(one, **changes):
        return bookings.final_booking(draft_of(movement("started", lots=(one,), **RETURNED, **changes)), one)

    lighter = (Measure("g", 20 * T, 20 * T, 0),)
    assert final(lot(place="delivered")) == GONE
    assert final(lot(), measures=lighter, count_is_final=1) == ("exported", 10 * T)
    assert final(lot(), measures=lighter) == FREE
    assert final(lot(), measures=(), count_is_final=1) == FREE


def test_a_vehicle_whose_goods_were_taken_off_needs_no_weighing():
    assert not bookings.is_unweighed(
        movement("started", lots=(lot(place="taken_off"),), measures=(Measure("g", 0, 0, 0),)).timeline
    )


@pytest.mark.parametrize("at", ["planned", "handed_over"])
def test_a_finding_makes_the_balances_be_checked(at):
    draft = draft_of(movement(at))
    open_finding(draft, "out_of_place")
    assert settlement.balances_may_have_changed(draft)


@pytest.mark.parametrize(("changes", "basis"), [({"readings": ()}, "weighed"), ({"measures": ()}, "not_weighed")])
def test_a_balance_is_weighed_if_a_weighing_has_become_its_mass(changes, basis):
    assert balance_of(movement("started", **changes)).basis == basis


@pytest.mark.parametrize(("event", "status"), [("incident", "destroyed"), ("rule", "lost")])
def test_a_ruling_does_not_turn_destroyed_goods_into_lost_ones(event, status):
    record = movement("started", [step("aborted", event=event)], rulings=(ruling("lost"),))
    assert [each.status for each in account_of(record)] == [status]


def test_goods_on_their_way_to_the_border_are_under_way_and_no_breach():
    (entry,) = account_of(movement("started", lots=(UNBOOKED._replace(breached=1),)))
    assert (entry.status, entry.breach) == ("under_way", False)


def test_a_division_keeps_the_masses_that_it_has_and_otherwise_follows_the_declarations():
    assert quantities.divided(draft_of(movement("started", lots=(lot(20),))), None) == [lot(20)]
    draft = draft_of(two_lots("started", lots=(lot(0), lot(0, SECOND_UCR))))
    assert [each.mass_g for each in quantities.divided(draft, None)] == [30 * T, 30 * T]


@pytest.mark.parametrize(
    ("at", "side", "final"), [("handed_over", ABROAD, 1), ("handed_over", HOME, 0), ("at_border", ABROAD, 0)]
)
def test_only_the_receiving_sides_weighing_in_custody_makes_the_count_final(at, side, final):
    draft = draft_of(movement(at, count_is_final=0))
    mass.take_amount(draft, "g", 30 * T, side, 0)
    assert draft.timeline.count_is_final == final


@pytest.mark.parametrize(
    ("ucr", "hs", "lost"),
    [
        (SECOND_UCR, MACHINES, {SECOND_UCR: 3 * T}),
        (SECOND_UCR, "2402", {UCR: 3 * T}),
        (OTHER_UCR, MACHINES, {UCR: 3 * T}),
    ],
)
def test_a_loss_moves_only_to_declared_goods_aboard_that_were_found_short(ucr, hs, lost):
    record = two_lots(
        "handed_over", removed=(removal(3, "lost"),), extension={"found": (UnloadingDifference(ucr, hs, 3 * T, False),)}
    )
    assert {
        each.ucr: each.mass_g for each in after_rule(mass.assign_losses, record).timeline.supplement.removed
    } == lost


def test_an_earlier_versions_weighing_within_tolerance_is_no_loss():
    record = movement("handed_over", measures=(Measure("g", 30 * T - 1000, 30 * T - 1000, 0),))
    assert after_rule(mass.take_over_account, record).on_vehicle_g() == 30 * T


@pytest.mark.parametrize(
    ("booked_t", "lifts", "breaches"), [(30, False, ["excess"]), (40, False, []), (40, True, ["excess"])]
)
def test_goods_that_stayed_abroad_are_judged_when_they_grow_or_breaches_are_lifted(booked_t, lifts, breaches):
    stayed = lot(40, place="delivered", booked="exported", booked_g=booked_t * T)
    draft = draft_of(movement("started", lots=(stayed,), **RETURNED), "rule", lift_breaches=lifts)
    loaded = consignment.record_loading(draft.declaration(UCR), draft.plan.mrn, stayed.booked_g)
    store_declaration(draft, consignment.record_exit(loaded, draft.plan.mrn, stayed.booked_g))
    settlement.judge_goods_abroad(draft)
    assert [each.kind for each in draft.timeline.breaches] == breaches


def test_a_declaration_can_find_a_movement_that_ended_in_a_breach():
    draft = after_rule(settlement.settle, movement(lots=(UNBOOKED._replace(breached=1),)))
    draft.working.put(movement_key(draft.plan.mrn), draft.record)
    assert list(movements_of(draft.working, draft.declaration(UCR))) == [draft.record]


def test_goods_that_were_delivered_on_the_way_are_counted_once_no_finding_is_open():
    assert booking(with_findings("handed_over", unanswered(), lots=(lot(place="delivered"),))) == UNDER_WAY


def test_an_exported_lot_of_an_uncounted_declaration_has_no_limit():
    draft = draft_of(movement())
    change_declaration(draft, exits=1)
    assert bookings.available_g(draft, EXPORTED) is None


def test_goods_that_were_taken_off_are_returned_and_in_no_container():
    record = with_plan(movement("started", lots=(EXPORTED._replace(place="taken_off"),)), containers=(BOX,))
    assert [(each.status, each.container) for each in account_of(record)] == [("returned", "")]


def test_a_lighter_weighing_that_version_3_let_pass_at_home_is_no_loss():
    lighter_g = 30 * T - 200_000  # within the tolerance of the whole vehicle, but not of its goods
    record = movement("at_border", measures=(Measure("g", lighter_g, lighter_g, 0),))
    assert after_rule(mass.take_over_account, record).on_vehicle_g() == 30 * T


def test_an_account_does_not_balance_if_more_has_left_the_vehicle_than_it_had():
    draft = draft_of(movement("handed_over"))
    draft.amend_supplement(removed=(removal(31),))
    assert mass.imbalance(draft) is not None


def test_under_version_4_a_cancelled_plan_books_nothing_despite_an_open_finding():
    record = with_findings("loaded", unanswered(), phase="closed", milestone="refused")
    assert after_rule(bookings.book_lots, record, version=4).timeline.lots[0].booked == "free"


def test_nothing_is_stored_about_documents_while_none_exists_or_is_required():
    assert not after_rule(settlement.write_off, movement("started")).working.changes()


def test_under_version_4_a_mass_beyond_every_tolerance_does_not_agree():
    assert not quantities.agrees(draft_of(movement("started"), version=4), "g", 20 * T, 30 * T)


def test_preparing_a_plan_needs_no_check_of_the_balances():
    assert not settlement.balances_may_have_changed(draft_of(movement("planned"), "load", now=movement("loaded")))
