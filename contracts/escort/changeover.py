"""Gives a timeline to a movement that was recorded by an earlier version of `escort`.

The timeline is derived from the record alone. Version 4 stores it with its first decision about the movement, and views
derive it on every read. Its steps are only those that the old record still knows.
"""

from collections.abc import Iterator

from comity._contracts.escort import record as states
from comity._contracts.escort import reservations
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import GateReading
from comity._contracts.escort.timeline import (
    ABOARD,
    DELIVERED,
    DISPUTED,
    EXPORTED,
    FINDING,
    FREE,
    GRAMS,
    HELD,
    LATE,
    MISSING,
    PHASE_OF,
    RECOVERY,
    TAKEN_OFF,
    UNDER_WAY,
    VEHICLE_CHANGED,
    CustodyPeriod,
    Finding,
    Lot,
    Measure,
    Step,
    Timeline,
)

_BOOKED = {reservations.FREE: FREE, reservations.UNDER_WAY: UNDER_WAY, reservations.GONE: EXPORTED}
_FLAG_OF = {states.HELD: HELD, states.OVERDUE: LATE, states.DISPUTED: DISPUTED, states.RECOVERY: RECOVERY}


def timeline_of(record: Movement) -> Timeline:
    """Return the timeline of a movement of any version."""
    return record.timeline or _derive_timeline(record)


def _milestone(record: Movement) -> str:
    if record.state == states.RECOVERY:
        return states.DISCREPANCY if record.came_from == states.DISCREPANCY else states.ABORTED
    state = record.came_from if record.state in (states.HELD, states.OVERDUE) else record.state
    return states.OFFERED if state == states.DISPUTED else state


def _derive_timeline(record: Movement) -> Timeline:
    milestone = _milestone(record)
    flags = {_FLAG_OF[each] for each in (record.state, record.came_from) if each in _FLAG_OF}
    if record.state == states.RECOVERY:
        flags = {RECOVERY}
    if record.vehicle_changed and record.state == states.HELD:
        flags.add(VEHICLE_CHANGED)
    timeline = Timeline(PHASE_OF[milestone], milestone, record.since_ms)
    timeline.late_since_ms = record.since_ms if LATE in flags else None
    timeline.custody = tuple(
        CustodyPeriod(each.authority, each.liable, each.since_statement, each.since_ms, each.since_ms)
        for each in record.custody_passages()
    )
    timeline.lots = tuple(_lots(record))
    timeline.steps = tuple(sorted(_steps(record), key=lambda step: step.happened_ms))
    _derive_mass(record, timeline)
    if DISPUTED in flags and record.acceptance is not None:
        timeline.findings = tuple(_dispute_findings(record, record.acceptance, timeline))
        timeline.finding_count = len(timeline.findings)
        flags.add(FINDING)
    timeline.flags = tuple(sorted(flags))
    return timeline


def _lots(record: Movement) -> Iterator[Lot]:
    places = {each.ucr: DELIVERED if each.how == states.UNLOADED else TAKEN_OFF for each in record.extension.parted}
    for ucr, status, mass_g in reservations.counted_goods(record):
        place = places.get(ucr, ABOARD)
        if any(ucr == each.ucr and each.missing for each in record.extension.found):
            place = MISSING
        elif status == reservations.GONE and (place == TAKEN_OFF or record.extension.not_back):
            place = DELIVERED
        yield Lot(ucr, mass_g, place, 0, _BOOKED[status], 0 if status == reservations.FREE else mass_g)


def _derive_mass(record: Movement, timeline: Timeline) -> None:
    """Take the goods as they were counted, and the last agreed weighing as the one to compare with."""
    crossed = record.custody.authority == record.plan.destination
    timeline.count_is_final = int(crossed or record.extension.handed_over is not None)
    mass_g = record.loaded_mass_g
    for reading in (record.offer, record.acceptance if crossed else None):
        if reading is not None and reading.mass_g is not None and reading.time_ms > (record.vehicle_since_ms or 0):
            mass_g = reading.mass_g
    if mass_g is None:
        return
    goods_g = sum(lot.mass_g for lot in timeline.lots if lot.place == ABOARD)
    if record.extension.tare_g is None:
        timeline.assumed_tare_g = (record.loaded_mass_g or mass_g) - goods_g
    tare_g = record.extension.tare_g or timeline.assumed_tare_g or 0
    if not record.extension.empty:
        timeline.measures = (Measure(GRAMS, mass_g - tare_g, mass_g - tare_g, 0),)


def _dispute_findings(record: Movement, reading: GateReading, timeline: Timeline) -> Iterator[Finding]:
    """Turn the differences of an open dispute into findings of the receiving side."""
    stamp = (None, record.plan.destination, reading.by, reading.statement, reading.time_ms, reading.time_ms)
    tare_g = record.extension.tare_g or timeline.assumed_tare_g or 0
    measure = timeline.measure(GRAMS)
    for number, difference in enumerate(record.differences, 1):
        words = difference.split(" ")
        if words[0] == "mass" and reading.mass_g is not None:
            yield Finding(number, "mass", "", measure and measure.latest, reading.mass_g - tare_g, *stamp)
        elif words[0] == "seal" and words[2:] in (["broken"], ["missing"], ["not", "read"]):
            yield Finding(
                number, "seal_broken" if words[2] == "broken" else "seal_missing", words[1], None, None, *stamp
            )
        else:
            yield Finding(number, "reported", "", None, difference, *stamp)


def _steps(record: Movement) -> Iterator[Step]:
    plan = record.plan
    yield Step("plan", "planned", states.PLANNED, "", plan.planned_statement, plan.planned_ms, plan.planned_ms)
    for what, time_ms in (("truck_at_border", record.truck_at_border_ms), ("gate_at_border", record.gate_at_border_ms)):
        if time_ms is not None:
            yield Step("reach_border", what, states.STARTED, "", None, time_ms, time_ms)
    if (offer := record.offer) is not None:
        yield Step("offer", "offered", states.OFFERED, offer.by, offer.statement, offer.time_ms, offer.time_ms)
    for each in record.custody_passages()[1:]:
        crossed = each.authority == plan.destination
        event, what, state = (
            ("accept", "handed_over", states.HANDED_OVER) if crossed else ("take_back", "taken_back", states.RETURNED)
        )
        yield Step(event, what, state, "", each.since_statement, each.since_ms, each.since_ms)
    if record.state == states.ARRIVED:
        yield Step("arrive", "arrived", states.ARRIVED, record.by, record.since_statement, *[record.since_ms] * 2)
