"""What an amendment changes besides the field that it names."""

from dataclasses import replace

import pytest

from comity._contracts.escort.record_parts import PartedGoods
from comity._contracts.escort.rules import amendments
from comity._contracts.escort.timeline import Measure
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    SEAL,
    SECOND_UCR,
    SIGNED_MS,
    after_event,
    draft_of,
    lot,
    removal,
    store_declaration,
    two_lots,
)
from tests.contracts.verdict.records_support import NOW, OTHER_UCR, UCR, movement
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, FAR, GATE, SILK, STEPPE, T1, T2, WHY, MemoryPost, T, bolt


def amended(record, **terms):
    return after_event(amendments.amend, record, **terms)


def masses(draft):
    return {each.ucr: each.mass_g / T for each in draft.aboard()}


def test_a_party_consents_only_for_itself():
    draft = after_event(amendments.consent, movement("started", nominees=(("carrier", GATE), ("receiver", FAR))), GATE)
    assert (draft.plan.carrier, draft.plan.receiver) == (GATE, SILK)
    assert draft.timeline.nominees == (("receiver", FAR),)


def test_naming_the_present_carrier_withdraws_a_nomination():
    assert amended(movement("started", nominees=(("carrier", GATE),)), carrier=STEPPE).timeline.nominees == ()


def test_a_restated_amount_is_on_record():
    assert ("goods_g", 30 * T, 20 * T) in amended(movement("started", burns_fuel=0), mass_g=35 * T).timeline.amendments[
        0
    ].changes
    assert amended(movement("started"), quantities=[{"unit": "LTR", "amount": "1"}]).timeline.measure("LTR")


def test_the_vehicles_own_seal_outlasts_a_change_of_containers():
    assert amended(movement("started"), containers=[BOX]).preview().seals_in_force() == (SEAL,)


def test_a_load_may_continue_unsealed_with_a_reason():
    draft = amended(movement("started"), unsealed="bulk")
    assert (draft.preview().seals_in_force(), draft.extension.unsealed) == ((), "bulk")


def test_a_missing_seal_stays_missing_when_it_is_replaced():
    record = movement("started", seals=(movement().seals[0].now("missing"),))
    assert [each.state for each in amended(record, seals=[bolt("NEW")]).seals] == ["missing", "intact"]


@pytest.mark.parametrize(
    ("terms", "burns"), [({"burns_fuel": True}, 1), ({"vehicle": "KZ/OTHER"}, None), ({"trailer": "KZ/OTHER"}, 0)]
)
def test_what_is_known_about_fuel_lasts_as_long_as_the_vehicle(terms, burns):
    assert amended(movement("started", burns_fuel=0), **terms).additions.burns_fuel == burns


def test_naming_a_truck_ends_a_change_of_vehicle():
    assert amended(movement("started", flags=("vehicle_changed",)), truck=T1).timeline.flags == ()


@pytest.mark.parametrize(
    ("changes", "former"),
    [
        ({}, None),
        ({"truck": T2}, None),
        ({"truck": T1, "state": "held", "since_ms": NOW}, ((T1, NOW),)),
        ({"truck": T1, "former_trucks": ((T1, 1),)}, ((T1, SIGNED_MS),)),
    ],
)
def test_a_replaced_truck_is_listed_once_with_the_end_of_its_part(changes, former):
    assert amended(movement("started", **changes), truck=T2).changes.get("former_trucks") == former


def test_a_declaration_that_is_taken_off_explains_a_loss_of_its_own_mass():
    lost = (removal(2, "lost", abroad=0), removal(1, "lost", SECOND_UCR, abroad=0))
    record = two_lots(
        "started", lots=(lot(4), lot(2, SECOND_UCR)), removed=lost, measures=(Measure("g", 6 * T, 6 * T, 0),)
    )
    draft = amended(record, declarations=[UCR])
    assert (masses(draft), draft.timeline.supplement.removed) == ({UCR: 6}, ())


def test_the_next_weighing_is_compared_with_the_goods_that_stayed():
    draft = draft_of(two_lots("handed_over"), "unload")
    amendments.restate_declarations(draft, [UCR])
    assert draft.timeline.measure("g").latest == 20 * T


def test_a_declaration_that_comes_back_shares_the_weighed_mass_and_is_no_longer_parted():
    record = movement("started", extension={"parted": (PartedGoods(SECOND_UCR, 1, "taken off", NOW, T),)})
    draft = amended(record, declarations=[UCR, SECOND_UCR])
    assert (draft.on_vehicle_g(), draft.extension.parted) == (30 * T, ())


@pytest.mark.parametrize(
    ("at", "measures", "tonnes"),
    [("planned", (), 30), ("loaded", (), 20), ("planned", (Measure("g", 20 * T, 20 * T, 0),), 20)],
)
def test_a_load_keeps_its_mass_under_the_right_declaration(at, measures, tonnes):
    record = movement(at, lots=(lot(20),), measures=measures)
    assert masses(amended(record, declarations=[SECOND_UCR], reason_code="data_error")) == {SECOND_UCR: tonnes}


def test_the_shares_of_a_correction_divide_the_mass_on_record():
    shares = [{"ucr": UCR, "mass_g": 10 * T}, {"ucr": OTHER_UCR, "mass_g": 10 * T}]
    draft = draft_of(
        two_lots("loaded", measures=()), "amend", declarations=[UCR, OTHER_UCR], shares=shares, reason_code="data_error"
    )
    store_declaration(draft, replace(draft.declaration(UCR), ucr=OTHER_UCR))
    amendments.restate(draft, draft.payload)
    assert masses(draft) == {UCR: 15, OTHER_UCR: 15}


def test_a_removal_without_a_code_names_no_goods():
    assert (
        amended(movement("started"), removed=[{"ucr": UCR, "mass_g": T, "fate": "destroyed"}]).timeline.supplement.items
        == ()
    )


def test_goods_that_are_returned_at_home_do_not_explain_a_loss_abroad():
    record = movement("started", removed=(removal(5, "lost"),), measures=(Measure("g", 25 * T, 25 * T, 0),))
    draft = amended(record, removed=[{"ucr": UCR, "mass_g": 5 * T, "fate": "returned"}])
    assert set(draft.timeline.supplement.removed) == {removal(5, "lost"), removal(5, "returned", abroad=0)}


def test_one_side_cannot_shift_what_crossed_before_it_has_weighed_it():
    post = MemoryPost(NEWEST_ESCORT)
    ucrs = [post.declare(), post.declare()]
    mrn = post.trip(ucrs, "offered")
    post.do("accept", FAR, mrn, {"seals": post.weighed(mrn, 45)["seals"], "not_weighed": "no scale"})
    shares = [{"ucr": ucr, "mass_g": tonnes * T} for ucr, tonnes in zip(ucrs, (20, 10), strict=True)]
    assert post.say("amend", CN, mrn, {"shares": shares, **WHY}) == Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED.fact


def test_a_correction_of_a_weighed_plan_keeps_the_share_of_the_other_declaration():
    record = two_lots("planned", measures=movement("loaded").timeline.measures)
    draft = draft_of(record, "amend", declarations=[UCR, OTHER_UCR], reason_code="data_error")
    store_declaration(draft, replace(draft.declaration(UCR), ucr=OTHER_UCR))
    amendments.restate(draft, draft.payload)
    assert masses(draft) == {UCR: 20, OTHER_UCR: 10}
