"""Which trips can be compared. `tests/border_day/test_month.py` has the weighings of real lanes."""

from unittest import mock

import pytest

from comity._contracts.queries import period_figures
from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.scales import scale_samples
from comity._contracts.queries.figures.weighings import weighed_trip, weighings_of
from comity._contracts.verdict.movement import summarise
from tests.figures.trial import WeighingModel, with_error
from tests.support.harnesses.memory_post import CN, FAR, WHY, MemoryPost


def unloaded(tare_g=15_000_000, **amendment):
    border = MemoryPost(8)
    mrn = border.trip(border.declare(), "handed_over")
    if amendment:
        border.do("amend", CN, mrn, amendment | WHY)
    border.do("arrive", FAR, mrn)
    border.do("unload", CN, mrn, border.weighed(mrn, 44.96, as_declared=True, tare_g=tare_g))
    return border.movement(mrn)


def test_masses_that_people_state_give_a_loss_but_score_nobody():
    trip = weighed_trip(unloaded())
    assert (trip.loaded_g, trip.loss_g) == (30_000_000, 40_000)
    assert list(scale_samples(trip)) == []


@pytest.mark.parametrize("change", [{"tare_g": 12_800_000}, {"vehicle": "KZ/777ABC02"}])
def test_a_container_left_behind_or_another_tractor_is_no_loss(change):
    record = unloaded(**change)
    assert len(weighings_of(record)) == 6
    assert weighed_trip(record) is None


def test_old_trips_that_a_period_reviews_again_do_not_list_a_repaired_scale():
    trips = WeighingModel(1).trips(6)
    reviewed = [with_error(trip, "exit-0", 0.005) for trip in trips if trip.ended_ms < 3 * DAY_MS]
    reviewed += [trip for trip in trips if trip.ended_ms >= 5 * DAY_MS]
    figures = period_figures.PeriodFigures(5 * DAY_MS, {})
    record = unloaded()
    with mock.patch.object(period_figures, "weighed_trips", return_value=reviewed):
        figures.add_movement(record, summarise(record), [])
    assert {result.scale: result.worst for result in figures.scales}["exit-0"] is None
