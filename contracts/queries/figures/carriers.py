"""Adds up the small losses of each carrier, beside those of the others.

### Carriers

A trip's **loss** is its net mass at loading, less that at unloading. Some loss is normal, as when grain dries. So a
trip is compared with others of the same UTC day, yards and tariff heading, if at least three carriers made them. What
it loses beyond their usual loss is its **excess**: if others lose 30 kg and this truck 130 kg, that is 100 kg.

A carrier is **listed** if the mean excess of its last 5 to 30 trips is more than 40 kg plus three standard errors. So
is a carrier whose loads gain that much. With too few carriers or trips, it is shown as **not compared**. Look at its
mean loss yourself then, because the only carrier of some goods may still be a thief.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import groupby
from math import isqrt
from operator import attrgetter
from typing import NamedTuple

from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.peers import TOO_FEW_CARRIERS, TOO_FEW_TRIPS, median, usual_value
from comity._contracts.queries.figures.weighings import MILLION, WeighedTrip

MIN_TRIPS = 5
CARRIER_TRIPS = 30
MARGIN_G = 40_000  # honest trailers retain different amounts
STANDARD_ERRORS = 3
MAX_EXCESS_G = 450_000  # a greater loss is a finding of its own, and must not decide the mean
MIN_DEVIATION_G = 30_000  # a few trips may agree by chance
_PEER_GROUPS = (attrgetter("load.scale"), attrgetter("arrival.scale"), attrgetter("goods"))
_POLISH_ROUNDS = 2


class CarrierComparison(NamedTuple):
    """A carrier's mean excess on its latest trips, which is negative for a gain, and the limit for listing it."""

    mean_excess_g: int
    limit_g: int
    mrns: tuple[str, ...]

    @property
    def listed(self) -> bool:
        return abs(self.mean_excess_g) > self.limit_g


class CarrierResult(NamedTuple):
    """A carrier over a period. `latest` is None if there is a `reason`, and `worst` if it was never listed."""

    carrier: str
    mrns: tuple[str, ...]
    loaded_g: int
    loss_g: int
    compared_trips: int
    usual_loss_g: int  # what others would have lost on the compared trips
    excess_g: int  # what it lost on them beyond that
    reason: str
    latest: CarrierComparison | None
    worst: CarrierComparison | None
    first_listed_ms: int | None
    last_listed_ms: int | None


def compare_carriers(trips: Iterable[WeighedTrip], from_ms: int, until_ms: int) -> list[CarrierResult]:
    """Return each carrier that has trips in a period, which excludes its end. Pass the earlier trips too."""
    ordered = sorted((trip for trip in trips if trip.ended_ms < until_ms), key=attrgetter("ended_ms", "mrn"))
    excesses_g: dict[str, int] = {}
    # Across days, a jump of a yard's scale would be blamed on the carriers that use that yard.
    for _, day in groupby(ordered, _day_of):
        excesses_g |= _excesses_g(list(day))
    by_carrier = defaultdict[str, list[WeighedTrip]](list)
    for trip in ordered:
        by_carrier[trip.carrier].append(trip)
    return [_result(own, excesses_g, from_ms) for _, own in sorted(by_carrier.items()) if own[-1].ended_ms >= from_ms]


def _day_of(trip: WeighedTrip) -> int:
    return trip.ended_ms // DAY_MS


def _excesses_g(trips: Sequence[WeighedTrip]) -> dict[str, int]:
    """Return, by MRN, the losses that yards and goods do not explain. Trips without peers drop out."""
    # Where a yard loads mostly one kind of goods, whichever is taken first absorbs the effect of both. That would give
    # the yard's other goods a false excess, so only what remains in both orders counts.
    yards_first = _median_polish_g(trips, _PEER_GROUPS)
    goods_first = _median_polish_g(trips, _PEER_GROUPS[::-1])
    return {mrn: median((0, excess_g, goods_first[mrn])) for mrn, excess_g in yards_first.items() if mrn in goods_first}


def _median_polish_g(
    trips: Sequence[WeighedTrip], peer_groups: tuple[Callable[[WeighedTrip], str], ...]
) -> dict[str, int]:
    # A stated mass does not say which yard it is from.
    residuals = [
        (trip, trip.loss_g * MILLION // trip.loaded_g) for trip in trips if trip.load.scale and trip.arrival.scale
    ]
    for group_of in peer_groups * _POLISH_ROUNDS:
        groups = defaultdict[str, list[tuple[WeighedTrip, int]]](list)
        for trip, loss_ppm in residuals:
            groups[group_of(trip)].append((trip, loss_ppm))
        residuals = []
        for group in groups.values():
            usual_ppm = usual_value((trip.carrier, loss_ppm) for trip, loss_ppm in group)
            if usual_ppm is not None:
                residuals += [(trip, loss_ppm - usual_ppm) for trip, loss_ppm in group]
    return {trip.mrn: loss_ppm * trip.loaded_g // MILLION for trip, loss_ppm in residuals}


def _compare(mrns: Sequence[str], excesses_g: Mapping[str, int]) -> CarrierComparison:
    values_g = [max(-MAX_EXCESS_G, min(MAX_EXCESS_G, excesses_g[mrn])) for mrn in mrns]
    mean_g = sum(values_g) // len(mrns)
    variance = sum((value_g - mean_g) ** 2 for value_g in values_g) // (len(mrns) - 1)
    standard_error_g = isqrt(max(variance, MIN_DEVIATION_G**2) // len(mrns))
    return CarrierComparison(mean_g, MARGIN_G + STANDARD_ERRORS * standard_error_g, tuple(mrns))


def _result(history: Sequence[WeighedTrip], excesses_g: Mapping[str, int], from_ms: int) -> CarrierResult:
    mrns: list[str] = []
    latest = None
    listings: dict[int, CarrierComparison] = {}
    for _, group in groupby((trip for trip in history if trip.mrn in excesses_g), _day_of):
        day = list(group)
        mrns += [trip.mrn for trip in day]
        if len(mrns) >= MIN_TRIPS and day[-1].ended_ms >= from_ms:
            latest = _compare(mrns[-CARRIER_TRIPS:], excesses_g)
            if latest.listed:
                listings[day[-1].ended_ms] = latest
    trips = [trip for trip in history if trip.ended_ms >= from_ms]
    compared = [trip for trip in trips if trip.mrn in excesses_g]
    excess_g = sum(excesses_g[trip.mrn] for trip in compared)
    reason = TOO_FEW_TRIPS if len(compared) == len(trips) else TOO_FEW_CARRIERS
    return CarrierResult(
        carrier=history[0].carrier,
        mrns=tuple(trip.mrn for trip in trips),
        loaded_g=sum(trip.loaded_g for trip in trips),
        loss_g=sum(trip.loss_g for trip in trips),
        compared_trips=len(compared),
        usual_loss_g=sum(trip.loss_g for trip in compared) - excess_g,
        excess_g=excess_g,
        reason=reason if latest is None else "",
        latest=latest,
        worst=max(listings.values(), key=lambda comparison: abs(comparison.mean_excess_g), default=None),
        first_listed_ms=min(listings, default=None),
        last_listed_ms=max(listings, default=None),
    )
