"""A vehicle, a container and a seal are on one movement at a time."""

from dataclasses import replace

import pytest

from comity._contracts.escort.record import container_key, movement_key, seal_key, vehicle_key
from comity._contracts.escort.rules import answers, claims, commit, seals
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    OTHER_MRN,
    PLATE,
    after_rule,
    draft_of,
    store_other_movement,
    with_plan,
)
from tests.contracts.verdict.records_support import NOW, amendment, movement
from tests.support.harnesses.memory_post import DAY, bolt

VEHICLE = vehicle_key(PLATE)
LONG_AGO = NOW - 8 * DAY * 1000


def with_container(at, **changes):
    return with_plan(movement(at, **changes), containers=(BOX,))


def test_a_seal_is_free_once_it_is_off_or_has_left_with_its_container():
    seal = movement("started").seals[0]
    for other in (seal.now("replaced"), replace(seal, container=BOX)):
        record = with_container("handed_over", seals=(other,), extension={"containers_left": (BOX,)})
        assert claims.claims(record, record.timeline) == [VEHICLE]


@pytest.mark.parametrize(
    ("at", "since_ms", "holder"),
    [("planned", NOW, OTHER_MRN), ("planned", LONG_AGO, None), ("started", LONG_AGO, OTHER_MRN)],
)
def test_only_a_lapsed_plan_loses_its_container(at, since_ms, holder):
    draft = draft_of(movement("planned"))
    store_other_movement(draft, with_container(at, since_ms=since_ms), container_key(BOX))
    assert claims.other_holder(draft, container_key(BOX)) == holder


def test_only_the_start_asks_again_for_what_a_movement_has_taken():
    def asked(record, milestone):
        draft = draft_of(record)
        draft.move(milestone)
        return claims.unsecured_claims(draft)

    assert container_key(BOX) in asked(with_container("loaded"), "started")
    assert asked(with_container("planned"), "loaded") == []
    assert asked(with_container("handed_over"), "arrived") == []


@pytest.mark.parametrize(("other_at", "is_taken"), [("started", False), ("discharged", True)])
def test_a_movement_takes_the_vehicle_that_it_lacked_as_soon_as_that_is_free(other_at, is_taken):
    draft = draft_of(movement("started", has_its_keys=0))
    store_other_movement(draft, movement(other_at), VEHICLE)
    claims.update_claims(draft)
    assert draft.working.row(VEHICLE) == (draft.plan.mrn if is_taken else OTHER_MRN,)
    assert draft.timeline.has_its_keys == is_taken


def test_equipment_that_is_added_on_the_road_is_claimed():
    boxed = draft_of(movement("started"))
    boxed.plan = replace(boxed.plan, containers=(BOX,))
    assert claims.unsecured_claims(boxed) == [container_key(BOX)]
    sealed = draft_of(movement("started"))
    seals.restate_seals(sealed, [bolt("NEW")])
    assert claims.unsecured_claims(sealed) == [seal_key("NEW")]
    coupled = draft_of(
        movement("started"), now=movement("started", trailer="KZ/NEW", amendments=(amendment("trailer"),))
    )
    assert claims.unsecured_claims(coupled) == [vehicle_key("KZ/NEW")]


@pytest.mark.parametrize("is_own", [True, False])
@pytest.mark.parametrize(("key", "boxes"), [(VEHICLE, []), (container_key(BOX), [BOX])])
def test_equipment_that_has_left_is_released_unless_another_movement_has_it(key, boxes, is_own):
    draft = draft_of(with_container("handed_over"))
    draft.working.put(key, (draft.plan.mrn if is_own else OTHER_MRN,))
    answers.release_what_left(draft, boxes, vehicle=not boxes)
    claims.update_claims(draft)
    assert draft.working.row(key) == (None if is_own else (OTHER_MRN,))


@pytest.mark.parametrize(
    ("at", "plate", "key", "is_other"),
    [
        ("started", PLATE, VEHICLE, True),
        ("planned", PLATE, claims.plate_key(PLATE), True),
        ("planned", "KZ/SINCE", claims.plate_key(PLATE), False),
    ],
)
def test_a_plate_is_of_another_movement_while_that_has_or_plans_it(at, plate, key, is_other):
    draft = draft_of(movement("started", vehicle="KZ/OWN"))
    store_other_movement(draft, movement(at, vehicle=plate), key)
    assert claims.is_plate_of_other_movement(draft, PLATE) is is_other


def test_a_movements_own_plate_is_of_no_other():
    draft = after_rule(claims.index_plates, movement("planned"))
    draft.working.put(movement_key(draft.plan.mrn), draft.record)
    assert not claims.is_plate_of_other_movement(draft, PLATE)


def test_a_reading_does_not_make_an_old_plan_the_newest_of_its_plate():
    assert after_rule(commit.commit, movement("planned")).working.row(claims.plate_key(PLATE)) is None
