"""A position takes what a receiver gives, and signs integers."""

from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest

from comity._api.client.sdk.signing import payload_of
from comity.client import PayloadError
from tests.support.contracts import corridor as c

AT = datetime(2027, 1, 1, 5, 0, 0, 123_900, timezone(timedelta(hours=5)))
READING = {"latitude": -16.000002, "longitude": Decimal("82.7350006"), "at": AT}


def test_degrees_are_rounded_and_the_time_zone_counts():
    fix = {"at_ms": 1_798_761_600_123, "latitude_udeg": -16_000_002, "longitude_udeg": 82_735_001}
    assert payload_of("escort.position", c.MRN, READING) == {"fix": fix}


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("latitude", 46_672_000),
        ("latitude", float("nan")),
        ("longitude", "82.7"),
        ("longitude", True),
        ("at", AT.replace(tzinfo=None)),
        ("at", 1_798_761_600),
        ("fix", c.FIX),
    ],
)
def test_a_doubtful_reading_is_refused(name, value):
    with pytest.raises(PayloadError) as error:
        payload_of("escort.position", c.MRN, READING | {name: value})
    assert error.value.path == name
