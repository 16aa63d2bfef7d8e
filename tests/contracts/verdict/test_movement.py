"""A summary says when the truck crossed, where each declaration's goods are, and what stops the truck."""

import pytest

from comity._contracts.escort.timeline import Lot, Part, Removal
from comity._contracts.verdict.crossing import crossing_time_ms, vehicle_at
from comity._contracts.verdict.declaration import summarise_declaration
from comity._contracts.verdict.movement import summarise
from tests.contracts.verdict.records_support import (
    AFTER,
    BEFORE,
    NOW,
    OTHER_UCR,
    UCR,
    amendment,
    breach,
    crossing,
    incident,
    movement,
    ruling,
    step,
)
from tests.support.harnesses.memory_post import T


def at_home_again(**changes):
    custody = movement().timeline.custody
    return movement(custody=(*custody, custody[0]), lots=(Lot(UCR, 30 * T),), **changes)


def test_only_a_later_ruling_that_nothing_left_annuls_a_crossing():
    crossed_ms = movement().timeline.custody[-1].happened_ms
    never_left = (ruling("departing"),)
    assert crossing_time_ms(at_home_again(rulings=never_left)) is None
    assert crossing_time_ms(at_home_again(rulings=(ruling("returned"),))) == crossed_ms
    assert crossing_time_ms(at_home_again(rulings=(ruling("departing", at=1),))) == crossed_ms
    assert crossing_time_ms(movement(rulings=never_left, lots=())) == crossed_ms
    delivered = (Removal(UCR, "", T, "delivered", 1),)
    assert crossing_time_ms(at_home_again(rulings=never_left, removed=delivered)) == crossed_ms


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"vehicle_since_ms": BEFORE}, "NEW"),
        ({"vehicle_since_ms": AFTER}, ""),
        ({"amendments": (amendment("vehicle"),)}, "OLD"),
        ({"amendments": (amendment("trailer"),)}, "NEW"),
        ({"amendments": (amendment("vehicle", at=BEFORE),), "vehicle_since_ms": AFTER}, "NEW"),
    ],
)
def test_a_later_vehicle_is_never_named_as_the_one_that_crossed(changes, expected):
    assert vehicle_at(movement(vehicle="NEW", **changes), NOW) == expected


def test_a_truck_has_loaded_once_it_is_loaded_or_ruled_across():
    planned = summarise(movement("planned"))
    assert (planned.has_loaded, planned.loaded_g) == (False, None)
    assert summarise(movement("loaded")).has_loaded
    assert summarise(movement(milestone="planned")).has_loaded


def test_a_declaration_adds_up_only_its_own_loaded_goods_and_may_ship_returned_ones_again():
    groupage = movement(lots=(Lot(UCR, 10 * T), Lot(OTHER_UCR, 20 * T)))
    summaries = map(summarise, (groupage, movement("planned"), at_home_again()))
    total = summarise_declaration(crossing()[0].declaration(UCR), summaries)
    assert total == ({"crossed": 10 * T, "returned": 30 * T}, 20 * T)


def test_goods_on_their_way_home_do_not_count_as_crossed():
    removed = (Removal(UCR, "", 4 * T, "delivered", 1), Removal(UCR, "", T, "seized", 1))
    summary = summarise(movement("handed_over", phase="returning", removed=removed))
    assert summary.masses_g == {"crossed": 4 * T, "seized": T, "sent_back": 25 * T}


def test_a_consignment_has_the_codes_of_its_own_named_goods():
    parts = [(UCR, "1003"), (UCR, ""), (OTHER_UCR, "1005")]
    removed = tuple(Removal(ucr, "", T, "seized", 0, hs=code) for ucr, code in parts)
    items = (Part(UCR, "1001", T), Part(OTHER_UCR, "1002", T))
    assert summarise(movement(items=items, removed=removed)).goods[0].codes == ("1001", "1003")
    assert summarise(movement(removed=removed)).goods[0].codes == ()


def test_undeclared_goods_are_a_breach_and_goods_at_home_are_not_handed_over():
    left_at_home = (Removal(UCR, "", T, "returned", 0, undeclared="2402"),)
    (goods,) = summarise(movement(undeclared=(Part(UCR, "2402", 2 * T),), removed=left_at_home)).goods
    assert (goods.handed_over_g, goods.breach_g, goods.undeclared_g) == (28 * T, 2 * T, 2 * T)


REFUSAL = step("handover_refused", "at_border")


@pytest.mark.parametrize(
    ("at", "changes", "expected"),
    [
        ("started", {"state": "held", "incidents": (incident("accident"),)}, "accident"),
        ("started", {"state": "held", "incidents": (incident("deviation", "noted"),)}, "held"),
        ("at_border", {}, None),
        ("at_border", {"then": [REFUSAL, step("amended")]}, "handover_refused"),
        ("at_border", {"then": [REFUSAL, step("offered")]}, None),
        ("at_border", {"then": [REFUSAL._replace(void=NOW)]}, None),
        ("handed_over", {"then": [REFUSAL]}, None),
        ("handed_over", {"breaches": (breach("held"),)}, "breach"),
        ("discharged", {"breaches": (breach("held"),)}, None),
    ],
)
def test_a_stop_names_its_present_cause(at, changes, expected):
    assert summarise(movement(at, **changes)).stopped_by == expected
