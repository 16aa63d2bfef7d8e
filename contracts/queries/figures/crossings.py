"""Crossings, their tonnes by day, and the vehicles that they bring into a country.

## Crossings

- A **crossing** is a movement whose custody passed to the destination side, by a gate's acceptance or a joint ruling.
  It counts once, on the day of its last handover. Empty trucks and breaches count. Trucks that were turned back do not,
  and goods that are sent back make no second crossing.
- **Trucks admitted** are the crossings of a day, by exit and entry post.
- **Tonnes** are the gross mass that crossed, including transit. They exclude the vehicle, goods that came back, and
  goods that were lost without a handover. A later ruling or return changes the figure for the day of the crossing.
- The **average a day** divides the total by the days of the period, counted from the first crossing at that post until
  today.
- **Foreign vehicles** are those whose last crossing took them into a country other than that of their plate, or of
  their carrier if they have no plate. A vehicle that left without a movement on this ledger is still listed.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from comity._contracts.escort.account import account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.queries.dwell import date_text, day_of, post_code
from comity._contracts.queries.figures.blockages import BLOCKED_FOR, blockage_report, blockages_of
from comity._contracts.queries.figures.interventions import causes_of
from comity._contracts.queries.figures.lanes import LANE_COUNTS, lane_counts, lane_report
from comity._contracts.verdict.crossing import crossing_time_ms, vehicle_at

# The days of every time zone in use begin at a multiple of this.
TRAFFIC_STEP_MS = 15 * 60_000


class Route(NamedTuple):
    """A pair of posts in one direction."""

    exit_post: str
    entry_post: str
    departure: str

    def passes(self, post: str) -> bool:
        """Return whether it leaves or enters at a post. An empty one stands for all."""
        return post in ("", self.exit_post, self.entry_post)


class Crossing(NamedTuple):
    """A movement that the destination side has taken over. `mass_g` is the gross mass of the goods that stay across."""

    mrn: str
    route: Route
    crossed_ms: int
    vehicle: str
    mass_g: int


class Traffic(NamedTuple):
    """The crossings of one route at or shortly after a time: all of them, or only those with one cause at one lane."""

    route: Route
    time_ms: int
    trucks: int
    mass_g: int
    needed_person: int = 0
    lane: str = ""
    cause: str = ""

    @property
    def is_blockage(self) -> bool:
        """Whether it counts the stops of one duration at a lane, instead of crossings."""
        return self.cause.startswith(BLOCKED_FOR)


class VehicleEntry(NamedTuple):
    """A vehicle's entry into an authority's country, with a handover or with goods that were sent back."""

    vehicle: str
    since_ms: int
    mrn: str
    host: str
    exit_post: str
    entry_post: str
    carrier: str


def route_of(record: Movement) -> Route:
    plan = record.plan
    return Route(post_code(plan.exit_post), post_code(plan.entry_post), plan.departure)


def crossing_of(record: Movement) -> Crossing | None:
    """Return a movement's crossing, at the time of its last handover, or None if it has not crossed."""
    crossed_ms = crossing_time_ms(record)
    if crossed_ms is None:
        return None
    mass_g = sum(entry.mass_g for entry in account_of(record) if entry.crossed)
    return Crossing(record.plan.mrn, route_of(record), crossed_ms, vehicle_at(record, crossed_ms), mass_g)


def traffic_of(records: Iterable[Movement]) -> Iterator[Traffic]:
    for record in records:
        for (time_ms, lane, duration), count in blockages_of(record, TRAFFIC_STEP_MS).items():
            yield Traffic(route_of(record), time_ms, count, 0, 0, lane, duration)
        if (crossing := crossing_of(record)) is not None:
            causes, when = causes_of(record), (crossing.route, crossing.crossed_ms)
            yield Traffic(*when, 1, crossing.mass_g, int(any(causes.values())))
            yield from (Traffic(*when, 1, 0, int(needed), *cause) for cause, needed in causes.items())
            yield from (Traffic(*when, 1, 0, 0, lane, name) for lane, name in lane_counts(record))


def traffic_row(route: Route, time_ms: int, sums: Sequence[int], cause: Sequence[str]) -> Traffic:
    """Rebuild a row from an index, which keeps its three sums under its route, time, lane and cause."""
    return Traffic._make((route, time_ms, *sums, *cause))


def traffic_report(
    traffic: Iterable[Traffic], first_day: int, last_day: int, post: str = "", utc_offset_min: int = 0
) -> dict[str, Any]:
    """Add up the crossings of these days at a post: by day and side of departure, by day and route, and in all."""
    trucks, mass_g = Counter[tuple[int, Route]](), Counter[tuple[int, Route]]()
    affected, needed = Counter[tuple[str, str]](), Counter[tuple[str, str]]()
    blocked = Counter[tuple[str, str]]()
    at_lanes = Counter[tuple[str, str]]()
    for each in traffic:
        day = day_of(each.time_ms, utc_offset_min)
        if not first_day <= day <= last_day or not each.route.passes(post):
            continue
        needed[each.lane, each.cause] += each.needed_person
        if each.is_blockage:
            blocked[each.lane, each.cause] += each.trucks
        elif each.cause in LANE_COUNTS:
            at_lanes[each.lane, each.cause] += each.trucks
        elif each.cause:
            affected[each.lane, each.cause] += each.trucks
        else:
            trucks[day, each.route] += each.trucks
            mass_g[day, each.route] += each.mass_g
    by_side: dict[tuple[int, str], dict[str, Any]] = {}
    by_route = []
    for day, route in sorted(trucks):
        sums = {"trucks": trucks[day, route], "mass_g": mass_g[day, route]}
        by_route.append({"day": date_text(day), **route._asdict(), **sums})
        empty = {"day": date_text(day), "departure": route.departure, "trucks": 0, "mass_g": 0}
        side = by_side.setdefault((day, route.departure), empty)
        side.update({name: side[name] + amount for name, amount in sums.items()})
    return {
        "figures": [by_side[key] for key in sorted(by_side)],
        "by_post": by_route,
        "trucks": trucks.total(),
        "mass_g": mass_g.total(),
        "unaided": trucks.total() - needed["", ""],
        "blocked": blockage_report(blocked),
        "lanes": lane_report(at_lanes),
        "causes": [
            {"lane": key[0], "cause": key[1], "crossings": affected[key], "needed_person": needed[key]}
            for key in sorted(affected, key=lambda key: (-needed[key], -affected[key], key))
        ],
    }


def days_in_service(first_crossing_day: int | None, first_day: int, last_day: int) -> int:
    """Return the days of a period over which averages are taken: those from the first crossing ever."""
    return 0 if first_crossing_day is None else max(0, last_day - max(first_day, first_crossing_day) + 1)


def vehicle_entries(record: Movement) -> Iterator[VehicleEntry]:
    """Yield an entry for each time that custody passed to the other authority, if the vehicle is known."""
    timeline, route = timeline_of(record), route_of(record)
    for before, period in pairwise(timeline.custody):
        if period.authority != before.authority and (vehicle := vehicle_at(record, period.happened_ms)):
            posts = route.exit_post, route.entry_post
            left, entered = posts[::-1] if period.authority == route.departure else posts
            plan = record.plan
            yield VehicleEntry(vehicle, period.happened_ms, plan.mrn, period.authority, left, entered, plan.carrier)


def home_country(entry: VehicleEntry, carriers_countries: Mapping[str, str]) -> str:
    """Return the country of a vehicle's plate. One without a plate is at home where its carrier is enrolled."""
    return parse_any_vehicle(entry.vehicle).country or carriers_countries[entry.carrier]
