"""What the importing side must see to free the trucks of an export, and its task to do so."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from comity._contracts.declaration import objections
from comity._contracts.declaration.export_trucks import listed_trucks
from comity._contracts.declaration.given_up_trips import given_up_trips_key
from comity._contracts.declaration.objections import Objection
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, SYSTEM
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing.exports import project_export
from comity._contracts.verdict.objections import handover_ms, is_in_doubt
from comity._contracts.verdict.standings import TruckExport

_DESCRIPTIONS = {
    objections.REFUSAL: "the goods of {mrn} are refused",
    objections.TURNED_AWAY: "{mrn} was turned away",
    objections.SENT_HOME: "goods of {mrn} were sent home",
    objections.DOCUMENT: "a document was stopped, had findings or awaited a result",
    objections.EARLIER_RETURN: "an earlier movement was given up",
}


class ObjectionReview(NamedTuple):
    """What a signer must see."""

    total: int
    open: list[Objection]  # a refusal has the number 0
    waiting: list[str]


def describe(objection: Objection) -> str:
    text = _DESCRIPTIONS[objection.kind].format(mrn=objection.mrn)
    return f"{text} ({objection.reason_code})" if objection.reason_code else text


def crossed_trucks(export: Declaration, working: WorkingSet, mrns: Iterable[str] = ()) -> list[Movement]:
    """Return them in the order of their handovers. An export lists only the trucks under way and its latest exits, so
    `mrns` can add earlier ones.
    """
    # All are read, so that a gateway fetches them together.
    trucks = [load_movement(working, mrn) for mrn in dict.fromkeys((*listed_trucks(export), *mrns))]
    own = (truck for truck in trucks if truck and export.ucr in dict(truck.plan.declarations))
    return sorted((truck for truck in own if handover_ms(truck) is not None), key=lambda truck: handover_ms(truck) or 0)


def open_objections(export: Declaration, working: WorkingSet) -> list[Objection]:
    listed = objections.load_objections(working, export.ucr).listed
    freeing = objections.load_freeing(working, export.ucr)
    standing = [each for each in listed if not freeing.has_closed(each.number)]
    if len(standing) == objections.OBJECTIONS_LISTED and not freeing.has_closed(standing[0].number - 1):
        standing.insert(0, Objection(0, objections.EARLIER_RETURN))  # the list may have dropped some
    if not freeing.has_closed(freeing.last_refusal):
        standing += [Objection(0, objections.REFUSAL, mrn) for mrn in sorted(objections.refused_trucks(export))]
    return standing


def trucks_in_doubt(export: Declaration, trucks: Iterable[Movement], working: WorkingSet) -> list[str]:
    standing, freeing = project_export(export, working), objections.load_freeing(working, export.ucr)
    refused = objections.refused_trucks(export)
    return [
        truck.plan.mrn
        for truck in trucks
        if is_in_doubt(truck, TruckExport(export.ucr, standing, truck.plan.mrn in refused), freeing)
    ]


def review_objections(export: Declaration, working: WorkingSet, mrns: Iterable[str] = ()) -> ObjectionReview:
    total = objections.load_objections(working, export.ucr).total
    if objections.load_freeing(working, export.ucr).has_closed(total):
        return ObjectionReview(total, [], [])
    standing = open_objections(export, working)
    waiting = trucks_in_doubt(export, crossed_trucks(export, working, mrns), working)
    if waiting and not standing:
        standing = [Objection(0, objections.EARLIER_RETURN)]
    return ObjectionReview(total, standing, waiting)


def freeing_tasks(export: Declaration, working: WorkingSet) -> Iterator[Task]:
    # Most exports end here, so that their listing does not depend on every truck.
    # Only a truck under way can be given up. The lists themselves follow objections, which can come at any time.
    has = working.has if export.consignment and export.consignment.under_way else working.has_untracked
    has_record = has(objections.objections_key(export.ucr)) or has(given_up_trips_key(export.ucr))
    if not (has_record or objections.refused_trucks(export)):
        return
    review = review_objections(export, working)
    if review.waiting and objections.can_free_trucks(working):
        roles = (OFFICER, SYSTEM)
        yield Task.of(["free_trucks"], export.partner, roles, "objection", detail=describe(review.open[-1]))
