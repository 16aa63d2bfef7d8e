"""The running totals that validators keep, so that a figure costs the same however long the ledger is. Only the list of
foreign vehicles grows, with the number of vehicles that have ever crossed.

A record adds amounts to groups. A group is a tuple of texts, whose first names the kind of total.

    kind        rest of the group                                         amounts
    routes      exit post, entry post, departure                          movements
    traffic     exit post, entry post, departure, quarter of an hour      trucks, grams
    causes      the same, then lane and cause, or empty for all           the same, and trucks that needed a person
    lanes       as `causes`, with one of the `LANE_COUNTS` as the cause   as `causes`
    scales      lane, time (the latest first), MRN, carrier               1, a million plus the offset, and both
                                                                          again for a gate's offset, or zeros
    vehicles    the fields of a `VehicleEntry`                            1
    carried     UCR, post                                                 movements
    carried     UCR, `ONWARD`                                             `OnwardLoads`
    trade       post (empty for all), flow, month, heading, home, partner `TradeSums`
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from comity._contracts.escort.record import Movement
from comity._contracts.queries.figures.crossings import (
    TRAFFIC_STEP_MS,
    VehicleEntry,
    route_of,
    traffic_of,
    vehicle_entries,
)
from comity._contracts.queries.figures.lanes import LANE_COUNTS
from comity._contracts.queries.figures.loads import onward_loads
from comity._contracts.queries.figures.posts import carried_through
from comity._contracts.queries.figures.scales import ScaleSample, scale_samples
from comity._contracts.queries.figures.trade import NOTHING_ONWARD, OnwardLoads, trade_lines
from comity._contracts.queries.figures.weighings import MILLION, weighed_trip

ROUTES, TRAFFIC, VEHICLES, CARRIED, TRADE = "routes", "traffic", "vehicles", "carried", "trade"
CAUSES = "causes"
ONWARD = "onward"  # in place of a post, whose code has a slash
LANES = "lanes"
SCALES = "scales"
END_OF_TIME_MS = 10**16 - 1


class Total(NamedTuple):
    group: tuple[str, ...]
    amounts: tuple[int, ...]


def time_key(time_ms: int) -> str:
    """Return a time as a text that sorts as the time does."""
    return f"{time_ms:016}"


def descending_time_key(time_ms: int) -> str:
    """Return a text by which later times sort first."""
    return time_key(END_OF_TIME_MS - max(0, time_ms))


def scale_totals(record: Movement) -> Iterator[Total]:
    if (trip := weighed_trip(record)) is None:
        return
    for sample in scale_samples(trip):
        group = (SCALES, sample.scale, descending_time_key(sample.ended_ms), sample.mrn, sample.carrier)
        of_gate = (0, 0) if sample.gate_offset_ppm is None else (1, MILLION + sample.gate_offset_ppm)
        yield Total(group, (1, MILLION + sample.offset_ppm, *of_gate))  # amounts are unsigned


def scale_sample_of(group: Sequence[str], amounts: Sequence[int]) -> ScaleSample:
    _, scale, time, mrn, carrier = group
    gate_offset_ppm = amounts[3] - MILLION if amounts[2] else None
    return ScaleSample(scale, END_OF_TIME_MS - int(time), mrn, carrier, amounts[1] - MILLION, gate_offset_ppm)


def vehicle_entry_of(group: Sequence[str]) -> VehicleEntry:
    _, vehicle, since_ms, *rest = group
    return VehicleEntry(vehicle, int(since_ms), *rest)


def totals_of(record: object, posts: Iterable[str] = (), onward: OnwardLoads = NOTHING_ONWARD) -> Iterator[Total]:
    """Yield what a record adds. For a declaration, `posts` and `onward` say where its goods are carried."""
    if isinstance(record, Movement):
        yield from _of_movement(record)
    for line in trade_lines(record, onward):
        for post in ("", *posts):
            yield Total((TRADE, post, line.flow, line.month, line.heading, line.home, line.partner), line.sums)


def carried_totals(record: object) -> list[Total]:
    """Return what a record adds to `carried`, from which the posts and the flows of declarations follow."""
    if not isinstance(record, Movement):
        return []
    onward = [Total((CARRIED, ucr, ONWARD), load) for ucr, load in onward_loads(record).items()]
    return [*(Total((CARRIED, *each), (1,)) for each in carried_through(record)), *onward]


def _of_movement(record: Movement) -> Iterator[Total]:
    yield Total((ROUTES, *route_of(record)), (1,))
    yield from carried_totals(record)
    yield from scale_totals(record)
    if not (traffic := [*traffic_of([record])]):
        return
    for each in traffic:
        step = time_key(each.time_ms - each.time_ms % TRAFFIC_STEP_MS)
        if not each.cause:  # these date the first crossing of a route
            yield Total((TRAFFIC, *each.route, step), (each.trucks, each.mass_g))
        kind = LANES if each.cause in LANE_COUNTS else CAUSES
        yield Total((kind, *each.route, step, each.lane, each.cause), (each.trucks, each.mass_g, each.needed_person))
    if all(each.is_blockage for each in traffic):
        return
    for vehicle, since_ms, *rest in vehicle_entries(record):
        yield Total((VEHICLES, vehicle, time_key(since_ms), *map(str, rest)), (1,))
