"""The weighings of one trip, in both countries.

## Scales and carriers

A scale that is slightly wrong, or a carrier that steals a little on every trip, stays within the tolerance. Comity
finds both by comparing many trips, and *lists* the suspects.

The comparison uses trips with six weighings: empty and loaded at each of the two yards, and loaded at each of the two
gates. If a truck was weighed twice at one place, the last weighing counts, even if an officer dismissed it.

A trip is left out if its load or vehicle was amended, or if its two empty weighings differ by over 1.5 t. Only masses
that a lane has signed are judged.

**A listed scale or carrier deserves a check, but nothing is proven.** The listing changes no verdict and stops no
truck, and only customs and auditors see it. Its thresholds were tested on assumed noise, not on real weighings.

The comparison cannot tell theft from spillage. It also misses these:

- occasional theft, or a scale that is rigged for one carrier;
- neighbouring scales that err alike;
- a loss that all carriers share, which may instead list a yard's scale;
- an exit scale that reads 0.3 % high, where all loads dry out.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from comity._contracts.declaration.net_mass import net_masses
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.order import started_ms
from comity._contracts.escort.timeline import PLANNED, Reading
from comity._contracts.event_traits import events_with
from comity._contracts.queries.figures.trade import HEADING_DIGITS, SEVERAL

PLACES = ("weigh_in", "load", "exit", "entry", "arrival", "weigh_out")
MILLION = 1_000_000
# More than fuel and snow explain, and less than a container weighs.
_MAX_TARE_CHANGE_G = 1_500_000
_PLACE_OF_EVENT = events_with("place")
_PLACE_OF_STEP = {"reach_border": "exit", "offer": "exit", "accept": "entry", "arrive": "arrival"}
_AMENDMENTS_OF_MASS = frozenset(("vehicle", "trailer", "containers", "declarations", "goods_g", "removed_g"))


class Weighing(NamedTuple):
    scale: str  # the lane, or empty if somebody else stated the mass
    mass_g: int
    happened_ms: int


class WeighedTrip(NamedTuple):
    """A trip on which the same vehicle and load were weighed at every place."""

    mrn: str
    carrier: str
    goods: str  # the headings of the tariff
    weigh_in: Weighing
    load: Weighing
    exit: Weighing
    entry: Weighing
    arrival: Weighing
    weigh_out: Weighing

    @property
    def ended_ms(self) -> int:
        return self.weigh_out.happened_ms

    @property
    def loaded_g(self) -> int:
        return self.load.mass_g - self.weigh_in.mass_g

    @property
    def loss_g(self) -> int:
        """The net mass at loading, less that at unloading. Neither includes fuel."""
        return self.loaded_g - (self.arrival.mass_g - self.weigh_out.mass_g)


def lanes_of(record: Movement) -> set[str]:
    """Return the lanes at which the truck has stood."""
    additions = timeline_of(record).supplement.additions
    return {
        *(clearance.lane for clearance in additions.clearances),
        *(call.lane for call in additions.calls),
        *(blockage.lane for blockage in additions.blockages),
        *(reading.by for reading in additions.poor_readings),
    }


def weighings_of(record: Movement) -> dict[str, Weighing]:
    """Return the last weighing at each of the `PLACES` that has one. A lane's takes precedence over a stated mass."""
    lanes = lanes_of(record)
    found: dict[str, Weighing] = {}
    for reading in sorted(timeline_of(record).readings, key=lambda reading: reading.by in lanes):
        scale = reading.by if reading.by in lanes else ""
        for place, mass_g in _masses_by_place(record, reading).items():
            # An empty weighing comes with the loaded mass, or the reverse, which another scale may have shown.
            is_repeated = place in found and found[place].scale and found[place].mass_g == mass_g
            if mass_g and not is_repeated:
                found[place] = Weighing(scale, mass_g, reading.happened_ms)
    return {place: found[place] for place in PLACES if place in found}


def _masses_by_place(record: Movement, reading: Reading) -> dict[str, int | None]:
    place = _place_of_read(record, reading) if reading.event == "read" else _PLACE_OF_EVENT.get(reading.event)
    if place == "load":
        return {"weigh_in": reading.tare_g, place: reading.mass_g}
    if place == "arrival":
        return {place: reading.mass_g, "weigh_out": reading.tare_g}
    return {} if place is None else {place: reading.mass_g}


def _place_of_read(record: Movement, reading: Reading) -> str | None:
    """A `read` does not name its step, so the place follows from what else its lane did."""
    timeline = timeline_of(record)
    steps = [clearance.step for clearance in timeline.supplement.additions.clearances if clearance.lane == reading.by]
    if reading.authority == record.plan.departure:
        start_ms = started_ms(record.plan, timeline)
        if timeline.phase == PLANNED or reading.happened_ms <= start_ms:
            return "load"
    elif "weigh_out" in steps:
        return "arrival"
    return next((_PLACE_OF_STEP[step] for step in reversed(steps) if step in _PLACE_OF_STEP), None)


def weighed_trip(record: Movement) -> WeighedTrip | None:
    """Return the trip, without its `goods`, or None if its weighings cannot be compared."""
    timeline = timeline_of(record)
    if record.extension.empty or record.extension.parted or timeline.supplement.named_removals():
        return None
    weighings = weighings_of(record)
    if len(weighings) < len(PLACES):
        return None
    trip = WeighedTrip(record.plan.mrn, record.plan.carrier, "", **weighings)
    amendments = [amendment for amendment in timeline.amendments if amendment.happened_ms > trip.load.happened_ms]
    if any(field in _AMENDMENTS_OF_MASS for amendment in amendments for field, _, _ in amendment.changes):
        return None
    is_same_vehicle = abs(trip.weigh_in.mass_g - trip.weigh_out.mass_g) <= _MAX_TARE_CHANGE_G
    return trip if is_same_vehicle and trip.loaded_g > 0 else None


def weighed_trips(movements: Iterable[Movement], declarations: Mapping[str, Declaration]) -> list[WeighedTrip]:
    """Return the trips that can be compared, with their goods. `declarations` are by UCR."""
    trips = []
    for record in movements:
        if (trip := weighed_trip(record)) is not None:
            contents = [declarations[ucr].content for ucr, _ in record.plan.declarations]
            headings = {heading for content in contents for heading in net_masses(content, HEADING_DIGITS, SEVERAL)}
            trips.append(trip._replace(goods=" ".join(sorted(headings))))
    return trips
