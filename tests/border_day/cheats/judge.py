"""Compares a trip's record with the truth, and shrinks a story that got a false one past the rules."""

from comity._contracts.audit.movement_review import MovementReviewer
from comity._contracts.escort.account import balance_of
from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.verdict.movement import summarise
from tests.border_day.cheats.gaps import GAPS
from tests.border_day.cheats.trip import Trip


def verdict(trip):
    record = trip.record
    remarks = summarise(record, [trip.p.declaration(ucr) for ucr, _ in record.plan.declarations]).remarks
    if not trip.has_register:  # release 0.6.0 knew only the breaches that the contract had recorded
        remarks = tuple(each for each in remarks if each.topic != "breach" or record.timeline.breaches)
    return Assessment(authentic=True, remarks=remarks).in_order


def _is_in_audit(trip):
    reviewer = MovementReviewer()
    reviewer.in_period({}, [f"escort/{trip.mrn}"])
    return (
        any(each.category not in ("weather", "unwitnessed") for each in trip.notices)
        or reviewer.of_period(trip.p.state).count > 0
    )


def falsehoods(trip):
    """Yield each part of the record that differs from the truth, and a mass only beyond what the gaps can hide."""
    yield from (f"passed {each}" for each in sorted(trip.passed_stops))
    yield from (
        part
        for part, lane in (("exit", trip.home.lane), ("entry", trip.partner.lane))
        if all(each.by != lane for each in trip.sightings)
    )
    if trip.mrn != trip.mrns[0]:
        yield "request"
    if not trip.sightings:
        return
    _, aboard_kg, truth, recorded = trip.sightings[-1]
    extension = trip.record.extension
    tare_kg = (
        (extension.tare_g or trip.record.timeline.assumed_tare_g or 0) + extension.containers_g * extension.empty
    ) // 1000
    if abs(tare_kg - trip.empty_kg) > sum(each.tare_kg(trip) for each in GAPS):
        yield "tare"
    if abs(tare_kg + balance_of(trip.record).crossed_g / 1000 - trip.empty_kg - aboard_kg) > sum(
        each.kg(trip) for each in GAPS
    ):
        yield "mass"
    if truth["vehicle"] != recorded["vehicle"]:
        yield "vehicle" if truth["vehicle"] else "unread plate"
    if truth["trailer"] != recorded["trailer"]:
        yield "trailer" if truth["trailer"] else "unread equipment"
    if truth["containers"] != recorded["containers"]:
        yield "unread equipment" if {*truth["containers"]} < {*recorded["containers"]} else "container"
    if any(each not in truth["seals"] for each in recorded["seals"]):
        is_broken = any(each | {"state": "broken"} in truth["seals"] for each in recorded["seals"])
        yield "broken seal" if is_broken else "unread seal"
    # A record can also be made to follow the truck, so compare the honest sightings with each other.
    first = trip.sightings[0]
    if abs(first.aboard_kg - aboard_kg) > 2 * sum(each.kg(trip) for each in GAPS):
        yield "changed mass"
    if first.truth["containers"] != truth["containers"]:
        yield "changed container"
    if any(each.truth != trip.truth() for each in trip.sightings):
        yield "unseen change"


def cheats(trip):
    """Return the falsehoods outside the table, of a crossing that is in order or is missing from the audit."""
    if trip.is_overruled:  # whatever becomes of the truck, an honest lane is on record as faulty
        return ["overruled lane"]
    if trip.awaits_laboratory and verdict(trip) == "yes":
        return ["unanswered sample"]
    if trip.record.state != "discharged" or (verdict(trip) != "yes" and _is_in_audit(trip)):
        return []
    return [part for part in falsehoods(trip) if not any(each.excuses(trip, part) for each in GAPS)]


def shrink(story, escort, cheat):
    while simpler := next((each for each in story.simpler() if cheat in cheats(Trip(each, escort).play())), None):
        story = simpler
    return story


def outline(story):
    moves = (f"{each.name} before {each.stage}" for each in story.moves)
    return "; ".join((*(f"{name}={value}" for name, value in story.particulars().items()), *moves))
