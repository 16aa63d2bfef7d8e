"""Tells the signer of a trial which exports its statements would put in doubt."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from pydantic import Field

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import Model
from comity._api.gateway.routes.records.objections import OpenObjection, described
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.objections import can_free_trucks, load_freeing, load_objections
from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort_views.objections import open_objections, review_objections
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.queries.signing_warnings import IN_DOUBT
from comity._contracts.queries.trial import Prediction, predict
from comity._ledger.statement import Statement

# The console translates each clause.
CROSSED_IN_DOUBT = "a truck that has crossed would be in doubt too, and the importing side would have a task to free it"
TECHNICAL_REASON = (
    "a technical reason such as a data error or a vehicle fault would raise no doubt; choose one only if it is true"
)


class Doubt(Model):
    """An export whose trucks would be in doubt, until its importing side signs `declaration.free_trucks`."""

    ucr: str
    objections: int = Field(description="How many it would then have. A freeing repeats this number.")
    others: list[OpenObjection] = Field(description="Those that are open already. A freeing answers them too.")
    waiting: list[str] = Field(description="The trucks that have crossed, and that its task would then ask to free.")
    may_answer: bool = Field(description="It is a lot, and the caller's side decides whether it may go on.")


async def doubts_of(
    gateway: Gateway,
    caller: Principal,
    statements: Sequence[Statement],
    predictions: Sequence[Prediction],
    time_ms: int,
    height: int,
) -> dict[str, Any]:
    """Return the members `doubts` and `doubt_warnings` of the last result, or nothing if no truck is put in doubt."""
    if any(each.outcome is not Outcome.ACCEPTED for each in predictions):
        return {}
    if any(IN_DOUBT in each.warnings for each in predictions):
        return {"doubt_warnings": [IN_DOUBT]}
    if not caller.sees_all or not isinstance(predictions[-1].record, Movement | Declaration):
        return {}

    def run(tried: Sequence[Statement], state: StateView) -> list[dict[str, Any]] | None:
        observe = partial(_new_doubts, WorkingSet(state), caller.authority)
        observed = predict(state, time_ms, height, tried, observe=observe)[-1].observed
        return observed[1] if observed else None

    doubts = await evaluate_on_snapshot(gateway, partial(run, statements))
    if not doubts:
        return {}
    is_harmless = await evaluate_on_snapshot(gateway, partial(run, _with_technical_reasons(statements))) == []
    warnings = {
        IN_DOUBT: True,
        CROSSED_IN_DOUBT: any(each["waiting"] for each in doubts),
        TECHNICAL_REASON: is_harmless,
    }
    return {"doubts": doubts, "doubt_warnings": [text for text, applies in warnings.items() if applies]}


def _new_doubts(before: WorkingSet, authority: str, after: WorkingSet, record: Any) -> list[dict[str, Any]]:
    """Return a `Doubt` for each export of a movement, or for a declaration, that has a further open objection."""
    ucrs = [record.ucr] if isinstance(record, Declaration) else []
    if isinstance(record, Movement):  # a statement may take an export off
        trips = filter(None, (load_movement(before, record.plan.mrn), record))
        ucrs += [lot.ucr for trip in trips for lot in timeline_of(trip).lots]
    doubts = []
    for ucr in dict.fromkeys(ucrs):
        total, export = load_objections(after, ucr).total, load_declaration(before, ucr)
        if export and total > load_objections(before, ucr).total and not load_freeing(after, ucr).has_closed(total):
            others = [described(each) for each in open_objections(export, before)]
            may_answer = export.partner == authority and is_lot(export) and can_free_trucks(after)
            waiting = review_objections(load_declaration(after, ucr) or export, after).waiting
            doubts.append(
                {"ucr": ucr, "objections": total, "others": others, "waiting": waiting, "may_answer": may_answer}
            )
    return doubts


def _with_technical_reasons(statements: Sequence[Statement]) -> list[Statement]:
    def corrected(payload: Any) -> Any:
        return {**payload, "reason_code": "data_error"} if payload.keys() & {"reason", "reason_code"} else payload

    return [replace(each, payload=corrected(each.payload)) for each in statements]
