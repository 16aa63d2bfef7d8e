"""Short days with very dirty devices, so that every way of needing a person occurs."""

import pytest

from tests.border_day.__main__ import FLEETS
from tests.border_day.day import Day, trucks_of
from tests.border_day.verdict import wrongs


@pytest.mark.parametrize("fleet", FLEETS)
def test_every_record_is_true_and_every_fraud_is_on_it(tmp_path, fleet):
    day = Day(tmp_path, trucks_of(fleet, 50, 24, **FLEETS[fleet]), noise=8).play()
    assert [*wrongs(day)] == []
    assert {place for each in day.trucks if not each.fraud for place, _ in each.people} >= {"yard", "entry"}


@pytest.mark.parametrize("fleet", ["shuttles", "diesel"])
def test_at_most_35_of_1000_honest_trucks_need_a_person(tmp_path, fleet):
    day = Day(tmp_path, trucks_of(1, 1000, 240, **FLEETS[fleet])).play()
    assert [*wrongs(day)] == []
    assert sum(bool(each.people) for each in day.trucks if not each.fraud) <= 35


def test_the_model_notices_a_tolerance_that_lets_thieves_pass(tmp_path):
    day = Day(tmp_path, trucks_of(1, 0, 2), noise=0)
    day.ledger.govern("mass_tolerance_g", 2_000_000)
    assert ["nothing is on record" in each for each in wrongs(day.play())] == [True]
