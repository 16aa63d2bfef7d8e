"""The comparisons of scales and carriers, on traffic whose truth is known."""

import pytest

from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.carriers import compare_carriers
from comity._contracts.queries.figures.scales import compare_scales
from comity._contracts.queries.figures.weighings import PLACES
from tests.figures.trial import FOREVER_MS, WeighingModel, detection, ever_listed, with_error, with_loss


@pytest.fixture(scope="module")
def trips():
    return WeighingModel(1).trips(6)


def is_early(trip):
    return DAY_MS <= trip.ended_ms < 4 * DAY_MS


def test_honest_traffic_lists_nobody(trips):
    assert ever_listed(compare_scales, trips) == ever_listed(compare_carriers, trips) == []


def test_a_small_theft_and_a_small_error_are_named_in_time():
    carrier_trips, gate_trips = detection(7)
    assert carrier_trips <= 40
    assert gate_trips <= 200


@pytest.mark.parametrize("error", [0.007, -0.007])
@pytest.mark.parametrize("scale", ["load-0", "exit-0", "entry-1", "arrival-0"])
def test_a_wrong_scale_is_named_and_no_other_scale_or_carrier(trips, scale, error):
    trips = [with_error(trip, scale, error) for trip in trips]
    (result,) = [result for result in compare_scales(trips, 0, FOREVER_MS) if result.worst]
    assert result.scale == scale
    assert 0.3 < result.worst.offset_ppm / 1e6 / error < 1.2
    assert ever_listed(compare_carriers, trips) == []


def test_a_period_names_a_scale_that_was_repaired_in_it(trips):
    trips = [with_error(trip, "exit-0", 0.005) if is_early(trip) else trip for trip in trips]
    (result,) = [result for result in compare_scales(trips, 0, FOREVER_MS) if result.worst]
    assert not result.latest.listed
    assert {*result.worst.mrns} <= {trip.mrn for trip in trips if trip.exit.scale == "exit-0"}
    for period in ((0, DAY_MS), (5 * DAY_MS, FOREVER_MS)):
        assert not any(result.worst for result in compare_scales(trips, *period))


def test_a_period_names_the_largest_carrier_although_it_has_stopped_taking(trips):
    robbed = {trip.mrn for trip in trips if trip.carrier == "carrier-0" and is_early(trip)}
    trips = [with_loss(trip, 300) if trip.mrn in robbed else trip for trip in trips]
    results = compare_carriers(trips, 0, FOREVER_MS)
    (result,) = [result for result in results if result.worst]
    assert result.carrier == "carrier-0"
    assert not result.latest.listed
    assert result.worst.mean_excess_g == pytest.approx(300_000, rel=0.15)
    assert ever_listed(compare_scales, trips) == []
    assert compare_carriers(reversed(trips), 0, FOREVER_MS) == results


def test_goods_that_dry_out_at_every_carrier_list_nobody(trips):
    electric = [trip for trip in trips if int(trip.carrier[-1]) % 2 == 0]
    dried = [with_loss(trip, trip.loaded_g // 200_000) for trip in electric]
    assert ever_listed(compare_scales, dried) == ever_listed(compare_carriers, dried) == []


def test_two_carriers_get_their_totals_and_the_reason(trips):
    honest = [trip for trip in trips if trip.carrier in ("carrier-0", "carrier-1")]
    before = compare_carriers(honest, 0, FOREVER_MS)[0]
    after = compare_carriers([with_loss(trip, 300) for trip in honest], 0, FOREVER_MS)[0]
    assert after.loss_g - before.loss_g == 300_000 * len(after.mrns)
    assert (after.reason, after.latest, after.worst) == ("too_few_carriers", None, None)


def run_by(trips, carriers):
    return [trip._replace(carrier=f"carrier-{number % carriers}") for number, trip in enumerate(trips[:400])]


def robbed_before(trip, place):
    robbed = with_loss(trip, 300 * (trip.carrier == "carrier-0"))
    return trip._replace(**{later: getattr(robbed, later) for later in PLACES[PLACES.index(place) :]})


@pytest.mark.parametrize("carriers", [1, 2])
@pytest.mark.parametrize(("gate", "error"), [("exit-0", 0.003), ("entry-1", -0.003), ("exit-1", -0.01)])
def test_a_pilot_with_few_carriers_names_a_wrong_gate(trips, carriers, gate, error):
    trips = [with_error(trip, gate, error) for trip in run_by(trips, carriers)]
    assert ever_listed(compare_scales, trips) == [gate]


@pytest.mark.parametrize("carriers", range(1, 7))
@pytest.mark.parametrize("place", ["exit", "entry", "arrival"])
def test_one_thief_gets_no_sound_scale_blamed(trips, carriers, place):
    assert ever_listed(compare_scales, [robbed_before(trip, place) for trip in run_by(trips, carriers)]) == []


@pytest.mark.parametrize("carriers", [1, 2])
@pytest.mark.parametrize("place", ["exit", "entry", "arrival"])
def test_a_sound_gate_between_a_theft_and_a_wrong_gate_is_not_blamed_in_a_pilot(trips, carriers, place):
    one_way = [trip for trip in trips if (trip.exit.scale, trip.entry.scale) == ("exit-0", "entry-0")]
    robbed = [robbed_before(trip, place) for trip in run_by(one_way, carriers)]
    for gate, error in (("exit-0", -0.006), ("entry-0", 0.006)):
        assert ever_listed(compare_scales, [with_error(trip, gate, error) for trip in robbed]) in ([], [gate])


def test_the_carrier_of_onions_from_a_yard_of_tomatoes_is_not_named(trips):
    def varied(trip):
        number = int(trip.carrier[-1])
        trip = trip._replace(goods="0703", load=trip.load._replace(scale="greenhouse" if number < 4 else "field"))
        return with_loss(trip, 150)._replace(goods="0702") if number < 3 else trip

    assert ever_listed(compare_carriers, map(varied, run_by(trips, 8))) == []
