"""Fuel, snow and an officer's explanation excuse a difference in mass only as far as they can have caused it."""

import pytest

from comity._contracts.escort.additions import VehicleChange, WeatherGain
from comity._contracts.escort.rules.vehicle_mass import claimed_change_g, fuel_change_g, road_times_ms
from comity._contracts.escort.rules.weather import weather_change_g
from tests.contracts.escort.rules.drafts_support import (
    SCALE,
    SIGNED_MS,
    YARD,
    draft_of,
)
from tests.contracts.verdict.records_support import (
    ABROAD,
    AFTER,
    BEFORE,
    HOME,
    STATEMENT,
    amendment,
    finding,
    movement,
    reading,
    step,
)
from tests.support.harnesses.memory_post import FAR, GATE, T

KG = 1000
ELECTRIC = {"burns_fuel": 0}
EMPTY = {"extension": {"empty": True}}
REFUELLED = reading("read", SCALE, mass_g=45 * T + 400 * KG)


def snow_kg(goods_kg, who=SCALE, at="started", **changes):
    return weather_change_g(draft_of(movement(at, **changes), "read", who), goods_kg * KG) // KG


def test_snow_is_recorded_only_where_it_is_needed_and_explains_the_whole_difference():
    assert snow_kg(30_300, **ELECTRIC) == 300
    assert snow_kg(30_010, **ELECTRIC) == 0
    assert snow_kg(32_000, **ELECTRIC) == 0
    assert snow_kg(30_300, at="loaded", **ELECTRIC) == 0


def test_an_empty_truck_may_have_snow_but_gets_no_second_allowance_for_fuel():
    nothing = (movement().timeline.measures[0]._replace(reference=0, latest=0),)
    assert snow_kg(700, measures=(), **EMPTY) == 300
    assert snow_kg(700, measures=nothing, **EMPTY) == 300


@pytest.mark.parametrize(("side", "expected"), [(ABROAD, 300), (HOME, 0)])
def test_what_one_side_has_allowed_does_not_bind_the_other(side, expected):
    assert snow_kg(30_300, FAR, weather_gains=(WeatherGain(side, 300 * KG, STATEMENT),), **ELECTRIC) == expected


def test_only_a_gain_that_was_weighed_on_the_road_in_snow_may_melt():
    assert snow_kg(30_100, readings=(REFUELLED,)) == -300
    assert snow_kg(30_100, readings=(REFUELLED._replace(event="seal"),)) == 0
    unweighed = reading("read", mass_g=None, goods_g=None)
    assert snow_kg(30_100, readings=(REFUELLED._replace(event="seal"), unweighed)) == 0
    assert snow_kg(29_600, readings=(reading(),), **ELECTRIC) == 0
    assert snow_kg(29_300, readings=(REFUELLED,), **EMPTY) == 0


def is_starting_point(weighing, now=None, **changes):
    """Return whether the truck is now expected to have the 400 kg of fuel that this weighing has found."""
    record = movement("started", readings=(weighing,), **changes)
    draft = draft_of(record, "read", GATE)
    draft.amend_extension(**now or {})
    return fuel_change_g(draft, 30 * T) != 0


def test_the_fuel_is_counted_from_the_last_weighing_that_customs_can_rely_on():
    assert is_starting_point(REFUELLED)
    assert is_starting_point(REFUELLED._replace(event="accept", authority=ABROAD))
    assert is_starting_point(REFUELLED._replace(by=YARD, recorded_ms=1))
    assert not is_starting_point(REFUELLED._replace(by=YARD))
    assert not is_starting_point(REFUELLED._replace(authority=ABROAD))
    assert not is_starting_point(REFUELLED._replace(goods_g=20 * T))


def test_only_a_new_tare_ends_what_an_earlier_weighing_says_about_the_fuel():
    assert not is_starting_point(REFUELLED, now={"tare_g": 15 * T + 1})
    assert not is_starting_point(REFUELLED, amendments=(amendment("tare_g", at=SIGNED_MS),))
    assert is_starting_point(REFUELLED, amendments=(amendment("route", at=SIGNED_MS),))
    assert is_starting_point(REFUELLED, findings=(finding("vehicle", answered_ms=SIGNED_MS),))


def test_an_undone_start_burns_no_fuel():
    assert list(road_times_ms(movement("loaded", then=[step("started", void=AFTER)]).timeline)) == []


@pytest.mark.parametrize(
    ("found", "expected_g"),
    [
        (finding(), -9 * T),
        (finding("tare"), -10 * T),
        (finding("excess"), None),
        (finding("tare", expected=None), None),
    ],
)
def test_the_vehicle_can_explain_only_a_known_mass_or_tare(found, expected_g):
    draft = draft_of(movement("started", vehicle_changes=(VehicleChange(HOME, T, BEFORE),)))
    assert claimed_change_g(draft, found) == expected_g
