"""Time formatting: ISO 8601 within the calendar's range, and no exception beyond it."""

from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.time_format import signed_text, time_text

LAST_S = 253_402_300_799  # the last second of the year 9999


@given(st.integers(0, LAST_S))
def test_a_time_within_the_calendar_is_formatted_as_iso_8601(at_s: int) -> None:
    assert time_text(at_s) == datetime.fromtimestamp(at_s, UTC).isoformat()


@pytest.mark.parametrize("at_s", [LAST_S + 1, 2**63 - 1, 2**64 - 1, 2**200])
def test_a_time_beyond_the_calendar_is_shown_as_a_number(at_s: int) -> None:
    assert time_text(at_s) == f"{at_s} s"


def test_a_custom_format_can_be_given() -> None:
    assert time_text(1_795_312_800, "%Y-%m-%d %H:%M:%SZ") == "2026-11-22 02:00:00Z"


def test_a_cosignature_without_a_time_is_not_shown_as_1970() -> None:
    assert signed_text("kz-kgd-1", 1_795_312_800) == "kz-kgd-1 at 2026-11-22T02:00:00+00:00"
    assert signed_text("kz-kgd-1", 0) == "kz-kgd-1 (no time given)"
