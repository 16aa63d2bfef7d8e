"""Measures how soon the comparisons name a carrier or a scale, and how often they name an honest one.

There are 200 trucks a day, 40 carriers of unequal size and 11 scales. All the noise is assumed: no real weighing was
available. Masses are in kilograms. The exit status is 1 if a target is missed.
"""

import argparse
import math
import random
import sys
from typing import NamedTuple

from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.carriers import compare_carriers
from comity._contracts.queries.figures.scales import compare_scales
from comity._contracts.queries.figures.weighings import PLACES, WeighedTrip, Weighing

TRUCKS_A_DAY = 200
CARRIERS = 40
SCALES = {"load": 4, "exit": 2, "entry": 2, "arrival": 3}
# The least and the most tonnes on a truck, and the mean natural loss.
GOODS = {"10": (22, 30, 0.0007), "12": (18, 24, 0.0007), "02": (17, 21, 0.001), "84": (6, 20, 0)}
HONEST_DAYS = 28
CHANGE_MS = HONEST_DAYS * DAY_MS
FOREVER_MS = 1000 * DAY_MS


class Carrier(NamedTuple):
    name: str
    preferences: list[str]  # four scales, and the goods
    fuel_kg_an_hour: float
    refuelling_rate: float
    retained_kg: float  # what honestly stays in its trailers


class WeighingModel:
    def __init__(self, seed):
        self.dice = dice = random.Random(seed)
        places = [[f"{place}-{number}" for number in range(count)] for place, count in SCALES.items()]
        self.errors = {scale: max(-0.001, min(0.001, dice.gauss(0, 0.0005))) for place in places for scale in place}
        self.hours_to_border = {yard: dice.uniform(0.5, 8) for yard in places[0]}
        self.choices = [*places, ["10", *GOODS]]
        self.carriers = [
            Carrier(
                name=f"carrier-{number}",
                preferences=[dice.choice(choices) for choices in self.choices],
                fuel_kg_an_hour=number % 2 * dice.uniform(13, 17),
                refuelling_rate=dice.uniform(0, 0.8),
                retained_kg=dice.gauss(0, 10),
            )
            for number in range(CARRIERS)
        ]
        self.is_wet = False

    def trips(self, days):
        dice = self.dice
        sizes = [1 / (number + 2) for number in range(CARRIERS)]
        trips = []
        for _ in range(days):
            self.is_wet = dice.random() < (0.6 if self.is_wet else 0.1)
            self.slush_kg = self.is_wet * dice.uniform(-60, 150)
            self.calibration = {
                scale: (1 + error + dice.gauss(0, 0.00015), dice.gauss(0, 5)) for scale, error in self.errors.items()
            }
            for carrier in dice.choices(self.carriers, sizes, k=TRUCKS_A_DAY):
                trips.append(self._trip(len(trips), carrier))
        return trips

    def _trip(self, number, carrier):
        dice = self.dice
        yard, exit_lane, entry_lane, depot, goods = (
            preferred if dice.random() < 0.85 else dice.choice(choices)
            for preferred, choices in zip(carrier.preferences, self.choices, strict=True)
        )
        least, most, natural_loss = GOODS[goods]
        loaded_kg = dice.uniform(least, most) * 1000
        tare_kg = dice.uniform(14_000, 16_000)
        slush_kg = self.slush_kg * dice.uniform(0.5, 1.5)
        absorbs_water = self.is_wet and goods != "84"
        goods_kg = loaded_kg * (1 - natural_loss * dice.uniform(0, 2) + absorbs_water * dice.uniform(0, 0.001))
        refuels = carrier.fuel_kg_an_hour and dice.random() < carrier.refuelling_rate
        at_border_kg = tare_kg + refuels * dice.uniform(84, 420) - carrier.fuel_kg_an_hour * self.hours_to_border[yard]
        at_depot_kg = at_border_kg - carrier.fuel_kg_an_hour / 2
        masses = {
            "load": (yard, tare_kg + loaded_kg),
            "exit": (exit_lane, at_border_kg + slush_kg + goods_kg),
            "entry": (entry_lane, at_border_kg + 0.95 * slush_kg + goods_kg),
            "arrival": (depot, at_depot_kg + slush_kg + goods_kg),
            "weigh_in": (yard, tare_kg),
            "weigh_out": (depot, at_depot_kg + 0.8 * slush_kg + dice.gauss(carrier.retained_kg, 10)),
        }
        time_ms = number * DAY_MS // TRUCKS_A_DAY
        weighings = {
            place: Weighing(scale, self._weigh(scale, kg, carrier), time_ms) for place, (scale, kg) in masses.items()
        }
        return WeighedTrip(f"trip-{number}", carrier.name, goods, **weighings)

    def _weigh(self, scale, kg, carrier):
        luck = self.dice.random()
        if luck < 0.001:  # an axle is off the scale
            kg -= 4000
        elif luck < 0.05 and carrier.fuel_kg_an_hour:  # the driver has left the cab
            kg -= 80
        factor, zero_kg = self.calibration[scale]
        return shown_g(kg * factor + self.dice.gauss(zero_kg, 10))


def shown_g(kg):
    return round(kg / 20) * 20_000


def with_loss(trip, kg):
    """Return the trip with some of its goods taken before the exit."""
    later = {place: getattr(trip, place) for place in ("exit", "entry", "arrival")}
    return trip._replace(**{place: old._replace(mass_g=old.mass_g - kg * 1000) for place, old in later.items()})


def with_error(trip, scale, share):
    for place in PLACES:
        if (old := getattr(trip, place)).scale == scale:
            trip = trip._replace(**{place: old._replace(mass_g=shown_g(old.mass_g / 1000 * (1 + share)))})
    return trip


def trips_until_listed(trips, is_affected, change, compare, name):
    """Change some trips after the honest days. Return how many of them end until the name is listed."""
    changed = {trip.mrn: change(trip) for trip in trips if trip.ended_ms >= CHANGE_MS and is_affected(trip)}
    results = compare([changed.get(trip.mrn, trip) for trip in trips], CHANGE_MS, FOREVER_MS)
    listed_ms = next(result.first_listed_ms for result in results if result[0] == name)
    return math.inf if listed_ms is None else sum(trip.ended_ms <= listed_ms for trip in changed.values())


def detection(seed):
    """Return the trips until a carrier that takes 100 kg is listed, and until a gate that is 0.3 % off is."""
    trips = WeighingModel(seed).trips(2 * HONEST_DAYS)
    carrier = f"carrier-{seed % CARRIERS}"
    gate = ("exit-0", "entry-0")[seed // 2 % 2]
    error = 0.003 * (-1) ** seed
    return (
        trips_until_listed(
            trips, lambda trip: trip.carrier == carrier, lambda trip: with_loss(trip, 100), compare_carriers, carrier
        ),
        trips_until_listed(
            [trip for trip in trips if abs(trip.ended_ms - CHANGE_MS) < 7 * DAY_MS],
            lambda trip: gate in (trip.exit.scale, trip.entry.scale),
            lambda trip: with_error(trip, gate, error),
            compare_scales,
            gate,
        ),
    )


def ever_listed(compare, trips):
    return [result[0] for result in compare(trips, 0, FOREVER_MS) if result.worst]


def measure(seed, runs, years):
    """Yield each figure, and whether it meets its target."""
    carriers, gates = zip(*map(detection, range(seed, seed + runs)), strict=True)
    for what, counts, target in (("a carrier that takes 100 kg", carriers, 40), ("a gate 0.3 % off", gates, 200)):
        named = sum(count <= target for count in counts)
        middle = sorted(counts)[runs // 2]
        yield f"{what}: {named} of {runs} named within {target} trips, median {middle}", named >= 0.9 * runs
    carriers = scales = 0
    for year in range(years):
        trips = WeighingModel(seed + year).trips(365)
        carriers += len(ever_listed(compare_carriers, trips))
        scales += len(ever_listed(compare_scales, trips))
    yield f"honest carriers listed: {carriers} in {years * CARRIERS} carrier-years", carriers * 100 <= years * CARRIERS
    scale_years = years * sum(SCALES.values())
    yield f"sound scales listed: {scales} in {scale_years} scale-years", scales * 10 <= scale_years


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.figures.trial", description=__doc__)
    for name, default in (("seed", 5000), ("runs", 80), ("years", 10)):
        parser.add_argument(f"--{name}", type=int, default=default)
    status = 0
    for line, is_met in measure(**vars(parser.parse_args())):
        print("ok    " if is_met else "MISSED", line, flush=True)  # noqa: T201
        status |= not is_met
    return status


if __name__ == "__main__":
    sys.exit(main())
