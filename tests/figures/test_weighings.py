"""Which trips can be compared. `tests/border_day/test_month.py` has the weighings of real lanes."""

import pytest

from comity._contracts.queries.figures.scales import scale_samples
from comity._contracts.queries.figures.weighings import weighed_trip, weighings_of
from tests.contracts.escort.v4.post_support import CN, FAR, WHY
from tests.contracts.escort.v5.border_support import Border


def unloaded(tare_g=15_000_000, **amendment):
    border = Border(8)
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
