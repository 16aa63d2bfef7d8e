"""What a movement of version 3 reserves, which later versions take over."""

from dataclasses import replace

import pytest

from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort import reservations
from comity._contracts.escort.record import container_key
from comity._contracts.escort.record_parts import Custody, PartedGoods, UnloadingDifference
from comity._contracts.escort.reservations import FREE, GONE, UNDER_WAY
from comity._contracts.kernel.machine import ContractBug
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    OTHER_BOX,
    OTHER_MRN,
    SECOND_UCR,
    customs_post,
    lot,
    with_plan,
)
from tests.contracts.verdict.records_support import NOW, OTHER_UCR, UCR, movement
from tests.support.harnesses.memory_post import MACHINES, T

BOTH = ((UCR, 1), (SECOND_UCR, 1))
SHARES = ((UCR, 20 * T), (SECOND_UCR, 10 * T))
ALL_MISSING = (UnloadingDifference(UCR, MACHINES, 0, True),)


def truck(state, *, abroad=False, mass_g=30 * T, came_from=None, plan=None, **extension):
    """Return a record without a timeline. Records share their plan unless it has changed, as in the contract."""
    return movement(
        "handed_over" if abroad else "started",
        extension={"tare_g": None, "shares": (), "counted_ms": None, **extension},
        timeline=None,
        state=state,
        came_from=came_from,
        loaded_mass_g=mass_g,
        plan=plan or movement().plan,
    )


def plan_with(**changes):
    return with_plan(movement(), **changes).plan


def after(*records, working=None):
    """Return the state after a planned movement has been each of these records in turn."""
    working = working or WorkingSet(customs_post().state)
    before = replace(records[0], state="planned")
    for record in records:
        reservations.update_reservations(working, before, record)
        before = record
    return working


def tonnes(working, ucr=UCR):
    """Return a declaration's loads that are under way, and those that have left."""
    declaration = load_declaration(working, ucr)
    count = declaration.consignment or ExportBalance()
    assert (declaration.movements_open, declaration.exits) == (len(count.under_way), len(count.gone))
    return [mass_g // T for _, mass_g in count.under_way], [mass_g // T for _, mass_g in count.gone]


@pytest.mark.parametrize(
    ("state", "changes", "status"),
    [
        ("sealed", {"not_back": True}, FREE),
        ("started", {}, UNDER_WAY),
        ("returned", {}, FREE),
        ("returned", {"not_back": True}, GONE),
        ("aborted", {}, FREE),
        ("recovery", {"not_back": True}, GONE),
        ("unloaded", {"abroad": True}, UNDER_WAY),
        ("unloaded", {"abroad": True, "counted_ms": NOW}, GONE),
        ("recovery", {"abroad": True, "came_from": "discrepancy"}, UNDER_WAY),
        ("discharged", {"abroad": True, "came_from": "discrepancy"}, GONE),
    ],
)
def test_goods_are_reserved_from_the_start_and_gone_if_they_stay_abroad(state, changes, status):
    assert reservations.reservation_status(truck(state, **changes)) == status


@pytest.mark.parametrize(
    ("at", "state", "booked", "status"),
    [
        ("started", "started", "free", UNDER_WAY),
        ("started", "returned", "free", FREE),
        ("started", "returned", "under_way", UNDER_WAY),
        ("started", "returned", "exported", GONE),
        ("discharged", "discharged", "free", GONE),
    ],
)
def test_the_status_of_a_later_versions_ended_movement_follows_its_lots(at, state, booked, status):
    assert reservations.reservation_status(movement(at, state=state, lots=(lot(booked=booked),))) == status


def test_a_share_is_the_recorded_one_or_else_the_load_less_the_tare():
    assert reservations.shares_of(truck("started", tare_g=5 * T)) == ((UCR, 25 * T),)
    assert reservations.shares_of(truck("started", shares=SHARES)) == SHARES
    assert reservations.shares_of(truck("planned", mass_g=None)) == ()
    assert reservations.shares_of(movement(lots=(lot(20), lot(10, SECOND_UCR, place="taken_off")))) == SHARES[:1]


def test_a_load_has_a_limit_only_if_all_its_declarations_count_their_mass():
    parameters = read_parameters(customs_post().state.get)
    counted = customs_post().declaration(UCR)
    uncounted = counted.amended(exits=1)
    assert 60 * T <= reservations.max_load_g([counted, counted], parameters, OTHER_MRN) < 63 * T
    assert reservations.max_load_g([counted, uncounted], parameters, OTHER_MRN) is None
    assert reservations.max_load_g([], parameters, OTHER_MRN) is None
    assert reservations.remaining_mass_g(uncounted, OTHER_MRN) == 30 * T


@pytest.mark.parametrize(
    ("goods_g", "shares_g"),
    [
        (None, [30 * T]),
        ((20 * T, 40 * T), [30 * T]),
        ((10 * T, 20 * T), [20 * T]),
        (None, [30 * T, 30 * T]),
        ((60 * T + 1, 60 * T + 1), [30 * T, 30 * T]),
        ((40 * T, 40 * T), [30 * T, 10 * T]),
        ((70 * T, 70 * T), [30 * T, 40 * T]),
    ],
)
def test_a_load_fills_its_declarations_in_order_unless_it_matches_what_remains(goods_g, shares_g):
    post = customs_post()
    declarations = [post.declaration(ucr) for ucr, _ in BOTH[: len(shares_g)]]
    shares = reservations.allocate_mass(declarations, goods_g, read_parameters(post.state.get), OTHER_MRN)
    assert [mass_g for _, mass_g in shares] == shares_g


@pytest.mark.parametrize(
    ("state", "changes", "expected"),
    [
        ("at_border", {}, ([30], [])),
        ("sealed", {}, ([], [])),
        ("started", {"mass_g": 20 * T}, ([20], [])),
        ("started", {"tare_g": 5 * T}, ([25], [])),
        ("started", {"shares": SHARES[:1]}, ([20], [])),
        ("started", {"found": ALL_MISSING}, ([], [])),
        ("started", {"found": (UnloadingDifference(UCR, MACHINES, T, False),)}, ([30], [])),
        ("discharged", {"abroad": True, "mass_g": None}, ([], [30])),
    ],
)
def test_a_declaration_follows_a_change_of_its_truck_and_the_undoing_of_it(state, changes, expected):
    started = truck("started")
    changed = truck(state, **changes)
    assert tonnes(after(started, changed)) == expected
    assert tonnes(after(started, changed, started)) == ([30], [])


def test_a_truck_without_a_mass_leaves_with_the_last_one_that_is_known():
    unweighed = truck("arrived", abroad=True, mass_g=None)
    discharged = replace(unweighed, state="discharged")
    assert tonnes(after(truck("started"), unweighed, discharged)) == ([], [30])
    assert tonnes(after(unweighed)) == ([0], [])
    assert tonnes(after(truck("sealed"), unweighed)) == ([30], [])


@pytest.mark.parametrize("declarations", [BOTH[:1], BOTH])
def test_a_later_mass_does_not_change_an_exit(declarations):
    plan = plan_with(declarations=declarations)
    gone = truck("discharged", abroad=True, plan=plan)
    assert tonnes(after(truck("started", plan=plan), gone, replace(gone, loaded_mass_g=T))) == ([], [30])


@pytest.mark.parametrize("declarations", [BOTH[:1], BOTH])
def test_a_truck_whose_share_stays_the_same_keeps_its_place_among_the_others(declarations):
    first = truck("started", plan=plan_with(declarations=declarations), mass_g=20 * T)
    working = after(truck("started", plan=plan_with(mrn=OTHER_MRN), mass_g=10 * T), working=after(first))
    reservations.update_reservations(working, first, truck("started", plan=first.plan, mass_g=25 * T, tare_g=5 * T))
    assert tonnes(working) == ([20, 10], [])


@pytest.mark.parametrize(
    ("state", "changes", "first", "second"),
    [
        ("started", {"shares": (SHARES[0], (SECOND_UCR, 5 * T))}, ([20], []), ([5], [])),
        ("started", {"shares": SHARES, "found": ALL_MISSING}, ([], []), ([10], [])),
        ("returned", {"shares": SHARES[1:], "not_back": True}, ([], []), ([], [10])),
        ("started", {"shares": SHARES[1:]}, ([20], []), ([10], [])),
    ],
)
def test_each_declaration_of_a_truck_has_its_own_count(state, changes, first, second):
    plan = plan_with(declarations=BOTH)
    working = after(truck("started", plan=plan, shares=SHARES), truck(state, plan=plan, **changes))
    assert (tonnes(working), tonnes(working, SECOND_UCR)) == (first, second)


def test_a_replaced_declaration_is_freed():
    working = after(truck("started"), truck("started", plan=plan_with(declarations=BOTH[1:])))
    assert (tonnes(working), tonnes(working, SECOND_UCR)) == (([], []), ([30], []))


@pytest.mark.parametrize(
    ("how", "at_ms", "changes", "status"),
    [
        ("taken off", NOW, {}, FREE),
        ("taken off", 1, {"abroad": True}, FREE),
        ("taken off", NOW, {"abroad": True}, GONE),
        ("unloaded", NOW, {"handed_over": Custody("cn-gacc", "carrier", NOW, b"")}, GONE),
    ],
)
def test_goods_that_left_the_truck_stay_on_the_side_that_had_custody(how, at_ms, changes, status):
    parted = (PartedGoods(SECOND_UCR, 1, how, at_ms, T), PartedGoods(OTHER_UCR, 1, "unloaded", NOW, T))
    assert (SECOND_UCR, status, T) in reservations.counted_goods(truck("held", parted=parted, **changes))


def test_only_a_new_status_is_a_change_of_a_reservation():
    started = truck("started")
    assert list(reservations.reservation_changes(truck("sealed"), started)) == [(UCR, FREE, UNDER_WAY, 30 * T)]
    assert not list(reservations.reservation_changes(started, truck("at_border")))


def test_a_movement_with_an_unknown_declaration_is_a_bug():
    with pytest.raises(ContractBug):
        after(truck("started", plan=plan_with(declarations=((OTHER_UCR, 1),))))


def holders(working):
    return [working.row(container_key(each)) for each in (BOX, OTHER_BOX)]


def test_a_container_is_reserved_from_the_plan_until_it_leaves_or_the_movement_ends():
    plan = plan_with(containers=(BOX, OTHER_BOX))
    planned = (truck("planned"), truck("planned", plan=plan))
    assert holders(after(*planned)) == [(plan.mrn,), (plan.mrn,)]
    assert holders(after(*planned, truck("arrived", plan=plan, containers_left=(BOX,)))) == [None, (plan.mrn,)]
    assert holders(after(*planned, truck("refused", plan=plan))) == [None, None]


def test_a_movement_neither_frees_nor_takes_back_a_container_that_another_has_taken():
    plan = plan_with(containers=(BOX, OTHER_BOX))
    working = after(truck("planned"), truck("planned", plan=replace(plan, mrn=OTHER_MRN)))
    after(truck("arrived", plan=plan), truck("arrived", plan=plan, containers_left=(BOX,)), working=working)
    assert holders(working) == [(OTHER_MRN,), (OTHER_MRN,)]
