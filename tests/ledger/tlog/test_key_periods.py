"""A key is in force until it is replaced, and counts until its overlap is over."""

import pytest

from comity._ledger.tlog.key_periods import KeyPeriod

CURRENT = KeyPeriod("kz-kgd", b"key", 10)
REPLACED = KeyPeriod("kz-kgd", b"key", 10, 20)
OVERLAPPING = KeyPeriod("kz-kgd", b"key", 10, 20, 5000, "kz/rotation")
HEIGHTS = (9, 10, 19, 20)


@pytest.mark.parametrize(
    ("period", "time_ms", "counting"),
    [
        (CURRENT, 5000, [10, 19, 20]),
        (REPLACED, 0, [10, 19]),
        (OVERLAPPING, 4999, [10, 19, 20]),
        (OVERLAPPING, 5000, [10, 19]),
    ],
    ids=["current", "without overlap", "during the overlap", "after the overlap"],
)
def test_a_key_is_valid_only_within_its_period(period, time_ms, counting):
    assert [height for height in HEIGHTS if period.counts(height, time_ms)] == counting


def test_the_description_of_a_period_names_its_proposal_and_its_end():
    assert all(fact in str(OVERLAPPING) for fact in ("kz/rotation", "20", "5000"))
