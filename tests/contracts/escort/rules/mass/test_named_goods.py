"""How a lot divides between tariff codes, in removals and in the account of a ruling."""

from collections import Counter

import pytest

from comity._contracts.declaration.consignment import record_loading
from comity._contracts.declaration.record import content_of
from comity._contracts.escort.rules import documents, invariants, items, load_parts, ruled_account
from comity._contracts.escort.timeline import Measure, Part
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.rules.drafts_support import (
    OTHER_MRN,
    SECOND_UCR,
    change_declaration,
    customs_post,
    draft_of,
    lot,
    removal,
    store_declaration,
    store_other_movement,
    two_lots,
    with_plan,
)
from tests.contracts.verdict.records_support import UCR, movement
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import MACHINES, MemoryPost, T

TOBACCO = "2402"
FIRST, SECOND = f"{MACHINES}01", f"{MACHINES}02"  # both are declared goods
MIXED = (Part(UCR, FIRST, 20 * T), Part(UCR, SECOND, 10 * T))


def timeline(**changes):
    return movement("handed_over", **changes).timeline


def entry(tonnes, hs="", status="crossed", ucr=UCR):
    return {"ucr": ucr, "status": status, "mass_g": tonnes * T, **({"hs": hs} if hs else {})}


def ruled(record, *account, **terms):
    draft = draft_of(record, "rule")
    ruled_account.rule_account(draft, "handed_over", {"account": account} if account else terms)
    return draft


def test_removals_name_the_goods_of_their_own_lot():
    foreign = removal(4, ucr=SECOND_UCR, hs=SECOND)
    assert not items.by_item(timeline(removed=(foreign,)), UCR, 30 * T)
    removed = (foreign, removal(5, hs=FIRST), removal(1, undeclared=TOBACCO))
    assert items.by_item(timeline(removed=removed), UCR, 30 * T) == {FIRST: 5 * T, "-": T, "": 24 * T}
    assert not items.named_codes(timeline(items=MIXED), SECOND_UCR)


def test_no_more_of_a_lot_escapes_its_documents_than_was_ruled_undeclared():
    removed = (removal(1, "returned", abroad=0, undeclared=TOBACCO), removal(1, ucr=SECOND_UCR, undeclared=TOBACCO))
    supplement = timeline(
        undeclared=(Part(UCR, TOBACCO, 2 * T), Part(SECOND_UCR, TOBACCO, T)), removed=removed
    ).supplement
    assert items.within_ruled_undeclared(supplement, UCR, Counter({"-": 5 * T, FIRST: 0}), ()) == {
        "-": 2 * T,
        "": 3 * T,
    }
    assert items.within_ruled_undeclared(supplement, UCR, Counter({"-": T}), ()) == {"-": T}


@pytest.mark.parametrize(
    ("gone", "tonnes"),
    [
        (removal(5, "lost", abroad=0), 35),
        (removal(5, "destroyed", abroad=0), 30),
        (removal(5, "lost"), 30),
        (removal(5, hs=MACHINES), 25),
    ],
)
def test_lost_goods_may_still_be_named_in_a_removal(gone, tonnes):
    assert items.removable_g(timeline(removed=(gone,)), customs_post().declaration(UCR), MACHINES) == tonnes * T


@pytest.mark.parametrize("earlier", [removal(3, ucr=SECOND_UCR, hs=FIRST), removal(3, "destroyed", abroad=0, hs=FIRST)])
def test_a_removal_lowers_only_the_goods_that_it_names(earlier):
    draft = draft_of(movement("handed_over", items=MIXED, removed=(earlier,)))
    items.take_from_items(draft, removal(5, hs=FIRST))
    assert [each.mass_g for each in draft.timeline.supplement.items] == [15 * T, 10 * T]


def test_a_removal_does_not_grow_a_full_list_of_items():
    full = tuple(Part(SECOND_UCR, str(1000 + number), T) for number in range(items.MAX_SHARES))
    draft = draft_of(two_lots("handed_over", items=full))
    items.take_from_items(draft, removal(5, hs=MACHINES))
    assert draft.timeline.supplement.items == full


def test_goods_that_were_destroyed_at_home_use_the_documents_of_their_own_lot_and_lost_ones_none():
    removed = (removal(5, "destroyed", abroad=0), removal(1, "lost", abroad=0))
    assert documents.carried_g(draft_of(two_lots("started", removed=removed, keeps_documents=1))) == {
        UCR: 25 * T,
        SECOND_UCR: 10 * T,
    }


@pytest.mark.parametrize(
    ("changes", "account"),
    [
        ({"items": MIXED}, [entry(20), entry(10, status="seized")]),
        ({"items": MIXED, "removed": (removal(5, hs=FIRST),)}, [entry(30)]),
        ({}, [entry(20, FIRST), entry(10)]),
    ],
)
def test_a_ruling_names_the_goods_where_a_guess_could_be_wrong(changes, account):
    with pytest.raises(ruled_account.ImpossibleAccount):
        ruled(movement("handed_over", **changes), *account)


@pytest.mark.parametrize("gone", [removal(5), removal(5, "seized", SECOND_UCR, hs=FIRST)])
def test_a_lot_that_is_ruled_as_a_whole_keeps_its_items(gone):
    draft = ruled(two_lots("handed_over", items=MIXED, removed=(gone,)), entry(20), entry(10, FIRST, ucr=SECOND_UCR))
    assert draft.timeline.supplement.items == (*MIXED, Part(SECOND_UCR, FIRST, 10 * T))


def test_undeclared_goods_that_a_ruling_repeats_stay_among_the_items():
    named = (MIXED[0], Part(UCR, TOBACCO, 10 * T))
    assert (
        ruled(
            movement("handed_over", items=named, undeclared=named[1:]), entry(20), entry(10, TOBACCO)
        ).timeline.supplement.items
        == named
    )


@pytest.mark.parametrize(
    ("place", "account", "stays"),
    [
        ("aboard", [entry(30)], True),
        ("delivered", [entry(30)], False),
        ("aboard", [entry(30, SECOND)], False),
        ("aboard", [entry(2), entry(28, TOBACCO)], False),
    ],
)
def test_a_delivery_on_the_way_stays_on_record_if_the_ruled_goods_have_room_for_it(place, account, stays):
    record = movement("handed_over", lots=(lot(place=place),), removed=(removal(5, hs=FIRST),))
    assert bool(ruled(record, *account).timeline.supplement.removed) is stays


def test_the_ruled_mass_includes_what_was_seized_abroad():
    account = [entry(20), entry(10, status="seized")]
    assert ruled_account.ruled_goods_g(ruled(movement("handed_over"), *account), {"account": account}) == 30 * T


def test_a_ruling_adds_no_declaration_to_a_full_movement():
    others = [(c.make_ucr(100 + number), 1) for number in range(ruled_account.MAX_DECLARATIONS - 1)]
    with pytest.raises(ruled_account.ImpossibleAccount):
        ruled(
            with_plan(movement("handed_over"), declarations=((UCR, 1), *others)), entry(20), entry(10, ucr=SECOND_UCR)
        )


def test_a_ruled_mass_replaces_a_loss_abroad():
    assert ruled(movement("handed_over", removed=(removal(5, "lost"),)), goods_g=30 * T).on_vehicle_g() == 30 * T


def test_a_ruled_mass_may_exceed_an_estimate():
    record = two_lots("handed_over", lots=(lot(20), lot(10, SECOND_UCR, place="delivered")), measures=())
    assert ruled(record, goods_g=25 * T).on_vehicle_g() == 25 * T


def test_no_less_has_crossed_than_was_delivered():
    with pytest.raises(ruled_account.ImpossibleAccount):
        ruled(movement("handed_over", removed=(removal(5),)), shares=[{"ucr": UCR, "mass_g": 4 * T}])


def test_a_ruled_removal_at_home_is_not_given_back_as_a_negative_loss():
    removed = [{"ucr": UCR, "mass_g": 5 * T, "fate": "destroyed", "abroad": False}]
    draft = ruled(movement("handed_over"), goods_g=25 * T, removed=removed)
    assert draft.timeline.supplement.removed == (removal(5, "destroyed", abroad=0),)
    assert not draft.timeline.findings


@pytest.mark.parametrize(("codes", "named_ucr"), [([MACHINES], UCR), ([MACHINES, "720449"], SECOND_UCR)])
def test_goods_that_have_crossed_come_before_those_of_a_truck_at_home(codes, named_ucr):
    draft = draft_of(two_lots("handed_over", items=(Part(named_ucr, MACHINES, 10 * T),)), version=8)
    goods = [{"hs": code, "description": "goods", "mass_g": 10 * T} for code in codes]
    change_declaration(draft, content=content_of(customs_post().content(30, goods=goods)))
    store_declaration(draft, record_loading(draft.declaration(UCR), OTHER_MRN, 15 * T))
    store_other_movement(draft, movement("started", lots=(lot(15),)))
    assert not list(invariants.excesses(draft, draft.carried()))


@pytest.mark.parametrize(("version", "tonnes", "breaches"), [(8, 20, ["excess"]), (9, 20, []), (9, 32, ["excess"])])
def test_named_goods_that_are_still_at_home_make_no_breach_of_a_crossing(version, tonnes, breaches):
    post = MemoryPost(version)
    codes = (MACHINES, "720449")
    ucr = post.declare(30, goods=[{"hs": code, "description": "goods", "mass_g": 15 * T} for code in codes])

    def load(each_t):
        return {"shares": [{"ucr": ucr, "hs": code, "mass_g": each_t * T} for code in codes]}

    crossed = post.trip(ucr, "handed_over", mass=25, load=load(5))
    at_home = post.trip(ucr, "started", mass=35, load=load(10))
    post.rule(crossed, "handed_over", goods_g=tonnes * T)
    assert [each.kind for each in post.movement(crossed).timeline.breaches] == breaches
    assert excess_subjects(post, at_home) == [ucr]


def test_a_crossing_takes_its_named_goods_from_the_truck_at_home():
    post = MemoryPost(9)
    codes = (MACHINES, "720449")
    ucr = post.declare(60, goods=[{"hs": code, "description": "goods", "mass_g": 30 * T} for code in codes])
    load = {"shares": [{"ucr": ucr, "hs": MACHINES, "mass_g": 15 * T}]}
    crossed = post.trip(ucr, "handed_over", mass=30, load=load)
    at_home = post.trip(ucr, "started", mass=30, load=load)
    post.rule(crossed, "handed_over", goods_g=20 * T)
    assert not post.movement(crossed).timeline.breaches
    assert excess_subjects(post, at_home) == [ucr]
    post.rule(crossed, "handed_over", goods_g=35 * T)
    assert [each.kind for each in post.movement(crossed).timeline.breaches] == ["excess"]


def excess_subjects(post, mrn):
    draft = draft_of(post.movement(mrn))
    draft.working = WorkingSet(post.state)
    return [each.subject for each in invariants.excesses(draft, draft.carried())]


def test_named_goods_that_stayed_abroad_come_before_those_of_a_truck_at_home():
    draft = draft_of(movement("started", lots=(lot(14),), items=(Part(UCR, MACHINES, 14 * T),)))
    goods = [{"hs": code, "description": "goods", "mass_g": 15 * T} for code in (MACHINES, "720449")]
    change_declaration(draft, content=content_of(customs_post().content(30, goods=goods)))
    store_declaration(draft, record_loading(draft.declaration(UCR), OTHER_MRN, 15 * T))
    store_other_movement(draft, movement("started", lots=(lot(15),)))
    assert list(invariants.excesses(draft, draft.carried()))
    assert not list(invariants.excesses(draft, draft.carried(), are_abroad=True))


@pytest.mark.parametrize(("terms", "goods_g"), [({}, None), ({"goods_g": 20 * T}, 20 * T)])
def test_a_ruling_without_an_account_has_only_the_mass_that_it_states(terms, goods_g):
    assert ruled_account.ruled_goods_g(draft_of(movement("handed_over"), "rule"), terms) == goods_g


@pytest.mark.parametrize(("gross_t", "fates"), [(40, {"seized"}), (35, {"lost", "seized"})])
def test_a_removal_explains_a_loss_unless_the_truck_has_become_lighter_again(gross_t, fates):
    record = movement("handed_over", removed=(removal(5, "lost"),), measures=(Measure("g", 25 * T, 25 * T, 0),))
    draft = draft_of(record, "amend")
    load_parts.amend_parts(draft, {"removed": [{"ucr": UCR, "mass_g": 5 * T, "fate": "seized"}], "mass_g": gross_t * T})
    assert {each.fate for each in draft.timeline.supplement.removed} == fates
