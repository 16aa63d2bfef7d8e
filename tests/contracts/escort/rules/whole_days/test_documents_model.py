"""Random days with documents, amendments, inspections and outages, checked against where each tonne really is."""

import pytest

from tests.contracts.escort.versions_support import only_newest_version
from tests.support.border_model.checks import (
    check_totals,
    check_truck,
    end_truthfully,
)
from tests.support.border_model.day import RandomDay

pytestmark = pytest.mark.first_version(5)


def play(escort, seed, steps=45):
    """Return the day, which stops at the first check that it breaks."""
    day = RandomDay(escort, seed)
    for step in range(steps + 1):
        day.act() if step < steps else end_truthfully(day)
        for truck in day.world.trucks:
            check_truck(day, truck)
        check_totals(day)
        if day.broken:
            break
    return day


def assert_true(escort, seeds, steps=45):
    for seed in seeds:
        day = play(escort, seed, steps)
        assert not day.broken, "\n".join(day.log)


def test_the_record_stays_true_on_a_few_days(escort):
    assert_true(escort, range(6))


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(517, id="equal goods are removed twice"),
        pytest.param(848, id="goods are lost on a long drive"),
        pytest.param(934, id="a wrong removal causes a breach"),
        pytest.param(2206, id="a truck crosses offline on a used-up declaration"),
    ],
)
def test_the_record_stays_true_on_a_rare_day(escort, seed):
    assert_true(escort, [seed], steps=70)


def test_the_record_stays_true_on_many_days(escort):
    assert_true(escort, range(6, 80))


def test_the_record_stays_true_on_more_days(escort):
    assert_true(escort, range(80, 240))


@only_newest_version
@pytest.mark.parametrize("first_seed", range(240, 3000, 460))
def test_the_record_stays_true_on_many_days_that_are_long(escort, first_seed):
    assert_true(escort, range(first_seed, first_seed + 460), steps=70)


def test_version_4_breaks_the_same_checks_on_random_days():
    wanted, found = {"lawful", "pass", "no lost acceptance", "write-offs"}, set()
    for seed in range(240):
        found |= {check for check, *_ in play(4, seed).broken}
        if wanted <= found:
            break
    assert wanted <= found
