"""Random days with drifting scales, changing tares, several items and certificates, and entries made twice."""

import pytest

from tests.contracts.escort.versions_support import only_newest_version
from tests.support.border_model.yard_day import YardDay

pytestmark = pytest.mark.first_version(6)


def play(escort, seed, steps=30):
    """Return the day, which stops at the first step that breaks a check."""
    day = YardDay(escort, seed)
    for _ in range(steps):
        day.act()
        day.check()
        if day.broken:
            break
    return day


def assert_true(escort, seeds):
    for seed in seeds:
        day = play(escort, seed)
        assert not day.broken, "\n".join(day.log)


def test_the_account_stays_true_on_a_few_days(escort):
    assert_true(escort, range(2))


def test_the_account_stays_true_on_many_days(escort):
    assert_true(escort, range(2, 15))


@only_newest_version
@pytest.mark.parametrize("first_seed", range(15, 1000, 197))
def test_the_account_stays_true_on_very_many_days(escort, first_seed):
    assert_true(escort, range(first_seed, first_seed + 197))


def test_version_5_breaks_the_checks_on_random_days():
    # A day stops at its first broken check, and most begin with the wrong certificates. So these days go on.
    found = set()
    for seed in range(12):
        day = YardDay(5, seed)
        for _ in range(12):
            day.act()
            day.check()
        found |= day.broken
    assert found >= {"account", "certificates", "exports", "no needless finding", "pests stay at home", "plate"}
