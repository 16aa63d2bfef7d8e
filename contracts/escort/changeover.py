"""Gives a course to a movement that was recorded by an earlier version of `escort`.

The course is derived from the record alone. Version 4 stores it with its first decision about the movement, and views
derive it on every read. Its steps are only those that the old record still knows.
"""

from __future__ import annotations

from collections.abc import Iterator

from comity.contracts.escort import course as c
from comity.contracts.escort import record as m
from comity.contracts.escort import reservations
from comity.contracts.escort.course import Course
from comity.contracts.escort.record import Movement

_BOOKED = {reservations.FREE: c.FREE, reservations.UNDER_WAY: c.UNDER_WAY, reservations.GONE: c.EXPORTED}
_FLAG_OF = {m.HELD: c.HELD, m.OVERDUE: c.LATE, m.DISPUTED: c.DISPUTED, m.RECOVERY: c.RECOVERY}


def course_of(record: Movement) -> Course:
    """Return the course of a movement of any version."""
    return record.course or _derive_course(record)


def _milestone(record: Movement) -> str:
    if record.state == m.RECOVERY:
        return m.DISCREPANCY if record.came_from == m.DISCREPANCY else m.ABORTED
    state = record.came_from if record.state in (m.HELD, m.OVERDUE) else record.state
    return m.OFFERED if state == m.DISPUTED else state


def _derive_course(record: Movement) -> Course:
    milestone = _milestone(record)
    flags = {_FLAG_OF[each] for each in (record.state, record.came_from) if each in _FLAG_OF}
    if record.state == m.RECOVERY:
        flags = {c.RECOVERY}
    if record.vehicle_changed and record.state == m.HELD:
        flags.add(c.VEHICLE_CHANGED)
    course = Course(c.PHASE_OF[milestone], milestone, record.since_ms)
    course.late_since_ms = record.since_ms if c.LATE in flags else None
    course.custody = tuple(
        c.CustodyPeriod(each.authority, each.liable, each.since_statement, each.since_ms, each.since_ms)
        for each in record.custody_passages()
    )
    course.lots = tuple(_lots(record))
    course.steps = tuple(sorted(_steps(record), key=lambda step: step.happened_ms))
    _derive_mass(record, course)
    if c.DISPUTED in flags and record.acceptance is not None:
        course.findings = tuple(_dispute_findings(record, record.acceptance, course))
        course.finding_count = len(course.findings)
        flags.add(c.FINDING)
    course.flags = tuple(sorted(flags))
    return course


def _lots(record: Movement) -> Iterator[c.Lot]:
    places = {each[0]: c.DELIVERED if each[2] == m.UNLOADED else c.TAKEN_OFF for each in record.more.parted}
    for ucr, status, mass_g in reservations.counted_goods(record):
        place = places.get(ucr, c.ABOARD)
        if any(ucr == each[0] and each[3] for each in record.more.found):
            place = c.MISSING
        elif status == reservations.GONE and (place == c.TAKEN_OFF or record.more.not_back):
            place = c.DELIVERED
        yield c.Lot(ucr, mass_g, place, 0, _BOOKED[status], 0 if status == reservations.FREE else mass_g)


def _derive_mass(record: Movement, course: Course) -> None:
    """Take the goods as they were counted, and the last agreed weighing as the one to compare with."""
    crossed = record.custody.authority == record.plan.destination
    course.count_is_final = int(crossed or record.more.handed_over is not None)
    mass_g = record.loaded_mass_g
    for reading in (record.offer, record.acceptance if crossed else None):
        if reading is not None and reading.mass_g is not None and reading.time_ms > (record.vehicle_since_ms or 0):
            mass_g = reading.mass_g
    if mass_g is None:
        return
    goods_g = sum(lot.mass_g for lot in course.lots if lot.place == c.ABOARD)
    if record.more.tare_g is None:
        course.assumed_tare_g = (record.loaded_mass_g or mass_g) - goods_g
    tare_g = record.more.tare_g or course.assumed_tare_g or 0
    if not record.more.empty:
        course.measures = (c.Measure(c.GRAMS, mass_g - tare_g, mass_g - tare_g, 0),)


def _dispute_findings(record: Movement, reading: m.Reading, course: Course) -> Iterator[c.Finding]:
    """Turn the differences of an open dispute into findings of the receiving side."""
    stamp = (None, record.plan.destination, reading.by, reading.statement, reading.time_ms, reading.time_ms)
    tare_g = record.more.tare_g or course.assumed_tare_g or 0
    measure = course.measure(c.GRAMS)
    for number, difference in enumerate(record.differences, 1):
        words = difference.split(" ")
        if words[0] == "mass" and reading.mass_g is not None:
            yield c.Finding(number, "mass", "", measure and measure.latest, reading.mass_g - tare_g, *stamp)
        elif words[0] == "seal" and words[2:] in (["broken"], ["missing"], ["not", "read"]):
            yield c.Finding(
                number, "seal_broken" if words[2] == "broken" else "seal_missing", words[1], None, None, *stamp
            )
        else:
            yield c.Finding(number, "reported", "", None, difference, *stamp)


def _steps(record: Movement) -> Iterator[c.Step]:
    plan = record.plan
    yield c.Step("plan", "planned", m.PLANNED, "", plan.planned_statement, plan.planned_ms, plan.planned_ms)
    for what, time_ms in (("truck_at_border", record.truck_at_border_ms), ("gate_at_border", record.gate_at_border_ms)):
        if time_ms is not None:
            yield c.Step("reach_border", what, m.STARTED, "", None, time_ms, time_ms)
    if (offer := record.offer) is not None:
        yield c.Step("offer", "offered", m.OFFERED, offer.by, offer.statement, offer.time_ms, offer.time_ms)
    for each in record.custody_passages()[1:]:
        crossed = each.authority == plan.destination
        event, what, state = (
            ("accept", "handed_over", m.HANDED_OVER) if crossed else ("take_back", "taken_back", m.RETURNED)
        )
        yield c.Step(event, what, state, "", each.since_statement, each.since_ms, each.since_ms)
    if record.state == m.ARRIVED:
        yield c.Step("arrive", "arrived", m.ARRIVED, record.by, record.since_statement, *[record.since_ms] * 2)
