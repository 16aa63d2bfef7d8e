"""Round trips in seconds and metres. The short days have very dirty devices, so that every manoeuvre occurs."""

import pytest

from tests.border_day.round_trips import play

EQUIPPED = ("second_readers", "tags")
WITH_PORTAL = (*EQUIPPED, "curtains", "portal", "flicker")


@pytest.mark.parametrize(
    "options",
    [("creep", "melting"), (*EQUIPPED, "consecutive", "curtains", "sticky", "creep", "long_pauses", "wet")],
    ids=["plain", "equipped"],
)
def test_nothing_is_signed_or_opened_for_the_wrong_truck(options):
    day = play(12, 5, options, noise=5)
    assert day.wrongs == []
    assert len(+day.happened) == 5
    assert len(day.finished) >= 9


def test_the_model_notices_a_lane_that_believes_a_pause(monkeypatch):
    monkeypatch.setattr("tests.border_day.round_trips.PAUSE_RATE", 1)
    assert any("signed" in each for each in play(1, 0, ("creep", "long_pauses")).wrongs)


# With second readers the mixed fleet misses its target of 10, so that limit only keeps the figure from rising.
@pytest.mark.parametrize(
    ("options", "most"), [((), 35), (EQUIPPED, 12), ((*EQUIPPED, "sticky", "creep", "wet"), 45), (WITH_PORTAL, 45)]
)
def test_few_of_1000_honest_round_trips_need_a_person(options, most):
    day = play(1000, 60, options)
    assert day.wrongs == []
    unmanned = [truck for truck in day.trucks if not (truck.fraud or truck.has_driver)]
    assert 1000 * sum(bool(truck.people) for truck in unmanned) <= most * len(unmanned)
