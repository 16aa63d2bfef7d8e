"""Judges a truck by the objections to its export's goods. `api/verify/objections.js` does the same.

### Objections

Suppose that China refuses one truck of a *lot*, an export with several trucks. The same goods could come again on
another truck, and no record would show that. So **after such an *objection*, a truck that may have the goods is "not
yet" in order, until the importing side [frees it](docs/reference/declarations.md#freeing-trucks).** That side gets a
task. No barrier shuts for this doubt.

| the objection | the trucks in doubt |
| --- | --- |
| a refusal names a truck | all others; once it has ended abroad, those since the refusal or an earlier return |
| a started trip is turned away, is sent home or leaves goods behind | those handed over later |
| at a handover, a document is stopped, has findings, or is unused and awaits a result | from that one on |

**A doubt begins when the goods went home, even if the bad news or its statement comes later.** If that trip may have
left a part of its load behind, or its record does not show the time, it begins with the loading. A certificate from
before the contract `standing` shows only the objections that were on record at its truck's handover. Once 16 further
objections have followed, a ruling no longer moves that time. If there were more than 16 before the export had its rows,
all its trucks are in doubt.

A trip that is given up with the reason `vehicle_fault`, `equipment_fault`, `outage`, `data_error` or `checked` is no
objection. Neither is a lower mass with one of those reasons, `natural_change` or `quantity_differs`. But both count if
the trip awaits a laboratory then, or ever has findings. A trip that has not started counts only if it has findings, and
is cancelled or then made lighter. The dry run of a statement warns of its objection. A doubt ends only with a freeing,
which [the connector](docs/reference/routine-steps.md#freeing-trucks) signs if the cause has provably ended.
"""

from collections.abc import Iterator

from comity._contracts.declaration.objections import Freeing
from comity._contracts.escort.account import last_handover
from comity._contracts.escort.additions import RECORDED_PREDECESSOR
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.standings import TruckExport
from comity._contracts.verdict.table import classified


def handover_ms(movement: Movement) -> int | None:
    """Return when the truck's handover was recorded, if it has crossed."""
    handover = last_handover(movement.plan, timeline_of(movement))
    return None if handover is None or crossing_time_ms(movement) is None else handover.recorded_ms


def of_objections(movement: Movement, export: TruckExport, freeing: Freeing) -> Iterator[Remark]:
    """Yield why a truck may have goods to which customs have objected, or else who has freed it."""
    crossed_ms = handover_ms(movement) if movement.timeline else None
    if crossed_ms is None or export.is_refused:
        return
    numbers = dict(_doubts(movement, export, crossed_ms, freeing))
    unanswered = [cause for cause, number in numbers.items() if not freeing.signer_for(number, crossed_ms)]
    for cause in unanswered:
        yield from classified("objection", cause, export.ucr)
    if numbers and not unanswered:
        yield from classified(
            "objection", "freed", export.ucr, seen=freeing.signer_for(max(numbers.values()), crossed_ms)
        )


def _doubts(movement: Movement, export: TruckExport, crossed_ms: int, freeing: Freeing) -> Iterator[tuple[str, int]]:
    """Yield each cause, with the number of the objection that a freeing must cover. Any freeing covers the number 0."""
    additions, standing = timeline_of(movement).supplement.additions, export.standing
    if standing.refusal_ms is not None and (crossed_ms >= standing.refusal_ms or additions.predecessors):
        yield "refusal", freeing.last_refusal
    numbers = [each.number for each in additions.objections if each.ucr == export.ucr]
    numbers += [number for number, left_ms in standing.returns if crossed_ms > left_ms]
    if numbers:
        yield "earlier", max(numbers)
    if additions.predecessors and RECORDED_PREDECESSOR not in additions.predecessors:
        yield "return", 0


def is_in_doubt(movement: Movement, export: TruckExport, freeing: Freeing) -> bool:
    return any(each.value != "freed" for each in of_objections(movement, export, freeing))
