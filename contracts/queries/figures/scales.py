"""Compares each scale with those that weighed the same loads.

### Scales

If goods are lost, all later scales show less. If a scale is wrong, it differs from both the one before it and the one
after it. For example, readings of 45.0 t, 45.2 t and 45.0 t suggest that the second scale reads 200 kg high.

A scale's **offset** on one trip is the smaller of its differences from the previous and the next scale, as a share of
the gross mass. It is zero if the scale's reading lies between theirs.

Comity takes the median offset over a scale's last 60 trips, and lets each carrier count equally. The scale is
**listed** while both that median and the offsets of at least 38 of those trips are beyond 0.15 %. Its side's officers
then get a task to have it checked, which ends by itself some 25 trips after a repair.

With fewer than three carriers, one thief could make a good scale look wrong. Only the gates' scales are then judged,
and only by how far they read above or below all three other weighings of the loaded truck.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from comity._contracts.queries.figures.peers import TOO_FEW_CARRIERS, TOO_FEW_TRIPS, median, usual_value
from comity._contracts.queries.figures.weighings import MILLION, WeighedTrip

SCALE_TRIPS = 60
# More than half, because the test is repeated after every trip.
DIFFERING_TRIPS = 38
# A scale of class III may err by 60 kg in service, above 40 t.
LIMIT_PPM = 1500
_GATE_PLACES = (1, 2)  # among the four weighings of the loaded truck


class ScaleSample(NamedTuple):
    """How one scale differed from its neighbours on one trip, in millionths of the gross mass.

    `gate_offset_ppm` is how far a gate lay outside all the other weighings, which no loss explains. A yard has None.
    """

    scale: str
    ended_ms: int
    mrn: str
    carrier: str
    offset_ppm: int
    gate_offset_ppm: int | None = None


class ScaleComparison(NamedTuple):
    """How a scale compared at one time. `offset_ppm` is positive if it reads high, and None if there is a `reason`."""

    offset_ppm: int | None
    listed: bool
    reason: str
    mrns: tuple[str, ...]


class ScaleResult(NamedTuple):
    """A scale over a period. `worst` is its greatest offset while listed, and None if it never was."""

    scale: str
    trips: int
    latest: ScaleComparison
    worst: ScaleComparison | None
    first_listed_ms: int | None
    last_listed_ms: int | None


def scale_samples(trip: WeighedTrip) -> Iterator[ScaleSample]:
    """Yield a sample for each lane that weighed the loaded truck. The two yards count as neighbours."""
    weighings = (trip.load, trip.exit, trip.entry, trip.arrival)
    scales = [weighing.scale for weighing in weighings]
    # Most fuel is burnt or bought before the border, so the later empty weighing fits the gates better.
    goods_g = [trip.loaded_g, *(weighing.mass_g - trip.weigh_out.mass_g for weighing in weighings[1:])]
    for place, weighing in enumerate(weighings):
        expected_g = median((goods_g[place - 1], goods_g[place], goods_g[(place + 1) % len(weighings)]))
        offset_ppm = _share_ppm(goods_g[place] - expected_g, weighing.mass_g)
        if place == 0 and offset_ppm > 0 and trip.weigh_in.scale == weighing.scale:
            # Goods that dry out look like a loading scale that reads high. Only the scale overstates the tare too.
            tare_ppm = (trip.weigh_in.mass_g - trip.weigh_out.mass_g) * MILLION // trip.weigh_in.mass_g
            offset_ppm = min(offset_ppm, max(0, tare_ppm))
        gate_offset_ppm = None
        if place in _GATE_PLACES:
            others_g = goods_g[:place] + goods_g[place + 1 :]
            nearest_g = median((min(others_g), goods_g[place], max(others_g)))
            gate_offset_ppm = _share_ppm(goods_g[place] - nearest_g, weighing.mass_g)
        if weighing.scale and scales.count(weighing.scale) == 1:  # a scale is no check on itself
            yield ScaleSample(weighing.scale, trip.ended_ms, trip.mrn, trip.carrier, offset_ppm, gate_offset_ppm)


def _share_ppm(difference_g: int, mass_g: int) -> int:
    # The bound keeps an absurd mass from overflowing an index.
    return max(-MILLION, min(MILLION, difference_g * MILLION // mass_g))


def compare_scale(samples: Sequence[ScaleSample]) -> ScaleComparison:
    """Compare one scale, given its latest `SCALE_TRIPS` samples or as many as it has."""
    mrns = tuple(sample.mrn for sample in samples)
    if len(samples) < SCALE_TRIPS:
        return ScaleComparison(None, False, TOO_FEW_TRIPS, mrns)
    votes = [(sample.carrier, sample.offset_ppm) for sample in samples]
    offset_ppm = usual_value(votes)
    if offset_ppm is None:
        votes = [(sample.carrier, sample.gate_offset_ppm) for sample in samples if sample.gate_offset_ppm is not None]
        offset_ppm = usual_value(votes, min_carriers=1)
    if offset_ppm is None or len(votes) < DIFFERING_TRIPS:
        return ScaleComparison(None, False, TOO_FEW_CARRIERS, mrns)
    differing = sum(_direction(vote_ppm) == _direction(offset_ppm) for _, vote_ppm in votes)
    return ScaleComparison(offset_ppm, abs(offset_ppm) > LIMIT_PPM and differing >= DIFFERING_TRIPS, "", mrns)


def _direction(offset_ppm: int) -> int:
    """Return 1 above the limit, -1 below it, and 0 within it."""
    return (offset_ppm > LIMIT_PPM) - (offset_ppm < -LIMIT_PPM)


def compare_scales(trips: Iterable[WeighedTrip], from_ms: int, until_ms: int) -> list[ScaleResult]:
    """Return each scale that has trips in a period, which excludes its end. Pass the earlier trips too."""
    by_scale = defaultdict[str, list[ScaleSample]](list)
    for trip in trips:
        if trip.ended_ms < until_ms:
            for sample in scale_samples(trip):
                by_scale[sample.scale].append(sample)
    results = (_result(samples, from_ms) for _, samples in sorted(by_scale.items()))
    return [result for result in results if result.trips]


def _result(samples: list[ScaleSample], from_ms: int) -> ScaleResult:
    samples = sorted(samples, key=lambda sample: (-sample.ended_ms, sample.mrn))  # as the indexes have them
    trips = sum(sample.ended_ms >= from_ms for sample in samples)
    differs = [abs(sample.offset_ppm) > LIMIT_PPM for sample in samples]
    listings: dict[int, ScaleComparison] = {}
    # The last comparison before the period still stood when the period began.
    for start in range(trips + 1):
        window = slice(start, start + SCALE_TRIPS)
        if sum(differs[window]) >= DIFFERING_TRIPS and (comparison := compare_scale(samples[window])).listed:
            listings[max(from_ms, samples[start].ended_ms)] = comparison
    return ScaleResult(
        scale=samples[0].scale,
        trips=trips,
        latest=compare_scale(samples[:SCALE_TRIPS]),
        worst=max(listings.values(), key=lambda comparison: abs(comparison.offset_ppm or 0), default=None),
        first_listed_ms=min(listings, default=None),
        last_listed_ms=max(listings, default=None),
    )
