"""Says what the verdicts of an export's trucks would be after a decision on its imports."""

from collections.abc import Mapping, Sequence
from types import SimpleNamespace
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.trip_filter import TripFilter, scan_trips, trip_page
from comity._api.gateway.records.verdicts import TripVerdict, verdict_json
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.freed_trucks import fitting_imports, freed_trucks
from comity._contracts.declaration.objections import Freeing, freeing_key
from comity._contracts.declaration.procedure_marks import RELEASING, is_approved
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.declaration.views import declaration_view
from comity._contracts.escort.record import (
    ABORTED,
    LOADED,
    PLANNED,
    REFUSED,
    RETURNED,
    SEALED,
    SENT_BACK,
    decode_movement,
    movement_key,
)
from comity._contracts.kernel.working_set import StateView
from comity._contracts.queries.trial import decides_on_imports
from comity._contracts.verdict.movement import summarise_in_state
from comity._ledger.cbor import encode
from comity._ledger.statement import Statement

TRUCKS_JUDGED = 50
_NOT_DELIVERING = (PLANNED, LOADED, SEALED, REFUSED, ABORTED, RETURNED, SENT_BACK)


class PredictedVerdict(Model):
    """A truck, and the verdict that its crossing certificate would have."""

    mrn: str
    vehicle: str | None
    verdict: TripVerdict


def is_decision_on_imports(statements: Sequence[Statement]) -> bool:
    """Such statements change one export's record and its freeing, and nothing else that a verdict rests on.

    Remarks may follow them, such as that goods stay refused.
    """
    deciding = [each for each in statements if (each.kind, each.payload.get("kind")) != ("declaration.note", "remark")]
    are_imports = bool(deciding) and all(decides_on_imports(each.kind) for each in deciding)
    return are_imports and len({each.sub for each in statements}) == 1


async def predicted_verdicts(
    gateway: Gateway, caller: Principal, before: Declaration, after: Declaration, freeing: Freeing
) -> dict[str, Any]:
    """Return the verdicts and the freed trucks of a trial. The caller must be allowed to see every truck."""
    named = [movement_key(mrn) for mrn in _trucks_concerned(before, after)[: TRUCKS_JUDGED + 1]]
    fetched = await gateway.pool.records(named) if named else {}
    newest, following = await trip_page(gateway, caller, TripFilter(ucr=after.ucr), "", TRUCKS_JUDGED, lambda _: True)
    records = {key: fetched[key] for key in named} | {each.key: each.value for each in newest}
    trucks = [truck for truck in map(decode_movement, records.values()) if truck.state != REFUSED]
    judged = trucks[:TRUCKS_JUDGED]
    changed = {declaration_key(after.ucr): after.encode(), freeing_key(after.ucr): encode(tuple(freeing))}

    def judge(state: StateView) -> list[dict[str, Any]]:
        # A trial derives no rows, so its records are projected.
        afterwards = SimpleNamespace(get=lambda key: changed.get(key) or state.get(key))
        return [verdict_json(summarise_in_state(truck, afterwards).remarks) for truck in judged]

    verdicts = await evaluate_on_snapshot(gateway, judge)
    return {
        "verdicts": [
            {"mrn": truck.plan.mrn, "vehicle": truck.vehicle, "verdict": verdict}
            for truck, verdict in zip(judged, verdicts, strict=True)
        ],
        "more_verdicts": following is not None or len(trucks) > len(judged),
        "freed_trucks": freed_trucks(before, after),
        "lost_releases": await _lost_releases(gateway, caller, before, after),
    }


async def _lost_releases(gateway: Gateway, caller: Principal, before: Declaration, after: Declaration) -> list[str]:
    """Return the trucks whose released import is cancelled, although their goods are not refused.

    The imports that name no truck stand together for those that have left and have no import of their own. While one of
    them stays released, the record does not show which trucks the others had.
    """
    in_force = {each.number for each in after.imports if each.state != CANCELLED}
    ended = [each for each in before.imports if is_approved(each, RELEASING) and each.number not in in_force]
    released = {mrn for each in ended for mrn in each.movements or ()}
    has_unnamed_release = any(each.movements is None and is_approved(each, RELEASING) for each in after.imports)
    if any(each.movements is None for each in ended) and not has_unnamed_release:
        named = {mrn for each in before.all_imports for mrn in each.movements or ()}
        trips = scan_trips(gateway, caller, TripFilter(ucr=after.ucr))
        trucks = [decode_movement(listed.value) async for _, listed in trips if listed is not None]
        released |= {truck.plan.mrn for truck in trucks if truck.state not in _NOT_DELIVERING} - named
    refused = {mrn for each in after.all_imports if each.state == CANCELLED for mrn in each.movements or ()}
    return sorted(released - refused)


def assigned_imports(record: Declaration, payload: Mapping[Any, Any]) -> dict[str, Any]:
    """Return the import that the contract gives an assignment to, and those that would get it in its absence."""
    view = declaration_view(record)
    views = {each["since"]["statement"]: each for each in (*view.get("earlier_imports", ()), *view["imports"])}
    fitting = [views[each.since_statement.hex()] for each in fitting_imports(record, payload)]
    return {"assigned_import": next(iter(fitting), None), "also_fitting": fitting[1:]}


def _trucks_concerned(before: Declaration, after: Declaration) -> list[str]:
    """Return the trucks of the imports that change. Those that gain an import or a state, or lose one, come first."""

    def assignments(record: Declaration) -> set[tuple[str, bytes]]:
        return {(mrn, each.since_statement) for each in record.all_imports for mrn in each.movements or ()}

    gained = sorted(mrn for mrn, _ in assignments(after) - assignments(before))
    lost = sorted(mrn for mrn, _ in assignments(before) - assignments(after))
    changed = set(after.all_imports) - set(before.all_imports)
    others = sorted(mrn for each in changed for mrn in each.movements or ())
    return list(dict.fromkeys((*gained, *lost, *others)))
