"""What keeps trucks from their next step towards the crossing, for the queue, a record's page and a trial."""

from collections.abc import Iterable, Sequence
from itertools import islice
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.holds.answers import truck_hold_fields, truck_holds_seen_by
from comity._api.gateway.records.summaries import Found
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.protocol.lanes import CUSTOMS_HOLD
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.rules.order import movements_of
from comity._contracts.escort.rules.queries import step_obstacles
from comity._contracts.escort.timeline import DEPARTING, OFFERED, PLANNED
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import OfficialDocument

TRUCKS_COMPARED = 50
_STEP_IN_PHASE = {PLANNED: "start", DEPARTING: "offer", OFFERED: "accept"}


async def add_obstacles(
    gateway: Gateway, caller: Principal, rows: Sequence[dict[str, Any]], found: Sequence[Found]
) -> None:
    """Give `obstacles` to the rows of trucks that wait to start, to be offered or to be taken over. Add holds."""
    trucks = [(row, record) for row, (_, record, _) in zip(rows, found, strict=True) if isinstance(record, Movement)]
    if not trucks:
        return
    holds = await truck_holds_seen_by(gateway.holds, caller)
    for row, record in trucks:
        row.update(truck_hold_fields(gateway.holds, caller, holds, record))
    waiting = [(row, record) for row, record in trucks if _awaits_step(row, record)]
    lists = await obstacles_of(gateway, caller, [record for _, record in waiting])
    for (row, _), obstacles in zip(waiting, lists, strict=True):
        row["obstacles"] = obstacles


async def obstacles_of(gateway: Gateway, caller: Principal, records: Sequence[Movement]) -> list[list[dict[str, Any]]]:
    """Return the obstacles of movements that the caller may see. A trader learns nothing more of their declarations."""
    if not records:
        return []
    time_ms = int(gateway.access.now_s * 1000)
    lists = await evaluate(gateway, lambda working, parameters: _obstacles(working, parameters, time_ms, records))
    holds = await truck_holds_seen_by(gateway.holds, caller)
    for record, obstacles in zip(records, lists, strict=True):
        if holds.on(record) and (step := _STEP_IN_PHASE.get(timeline_of(record).phase)):
            unused = dict.fromkeys(("subject", "summary", "recognition_by", "version"))
            obstacles.append({"event": step, "kind": CUSTOMS_HOLD, **unused})
    hidden = {} if caller.sees_all else {"recognition_by": None, "version": None}
    return [[each | hidden for each in obstacles] for obstacles in lists]


def _relying_on(working: WorkingSet, record: Any) -> Iterable[Movement]:
    if isinstance(record, OfficialDocument):
        return filter(None, (load_movement(working, mrn) for mrn, _ in record.under_way))
    return movements_of(working, record) if isinstance(record, Declaration) else ()


def trucks_of(working: WorkingSet, parameters: Parameters, time_ms: int, record: Any) -> list[dict[str, Any]]:
    """Return the trucks that have yet to cross on a declaration or document: at most one more than are compared."""
    waiting = (each for each in _relying_on(working, record) if timeline_of(each).phase in _STEP_IN_PHASE)
    trucks = list(islice(waiting, TRUCKS_COMPARED + 1))
    return [
        {"mrn": truck.plan.mrn, "vehicle": truck.vehicle, "obstacles": obstacles}
        for truck, obstacles in zip(trucks, _obstacles(working, parameters, time_ms, trucks), strict=True)
    ]


def newly_stopped(before: list[dict[str, Any]], after: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the trucks of `after` that have gained obstacles, with only those."""
    known = {truck["mrn"]: truck["obstacles"] for truck in before}
    trucks = (
        {**truck, "obstacles": [each for each in truck["obstacles"] if each not in known.get(truck["mrn"], ())]}
        for truck in after[:TRUCKS_COMPARED]
    )
    return [truck for truck in trucks if truck["obstacles"]]


def _obstacles(
    working: WorkingSet, parameters: Parameters, time_ms: int, records: Sequence[Movement]
) -> list[list[dict[str, Any]]]:
    lists: list[list[dict[str, Any]]] = []
    failure: Exception | None = None
    for record in records:
        try:
            found = step_obstacles(working, parameters, time_ms, record)
        except Exception as error:  # going on lets one round fetch the missing records of all trucks
            failure = error
            continue
        lists.append(
            [
                {
                    "event": _STEP_IN_PHASE[timeline_of(record).phase],
                    "kind": str(each.kind),
                    "subject": each.subject or None,
                    "summary": each.summary or None,
                    "recognition_by": unrecognised.partner if unrecognised else None,
                    "version": unrecognised.version if unrecognised else None,
                }
                for each, unrecognised in found
            ]
        )
    if failure is not None:
        raise failure
    return lists


def _awaits_step(row: dict[str, Any], record: Movement) -> bool:
    awaits_start = any("start" in task["events"] for task in row["tasks"])
    return awaits_start or timeline_of(record).phase in (DEPARTING, OFFERED)
