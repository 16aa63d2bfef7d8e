"""Trial execution over HTTP: what would happen if the caller signed some statements now.

The gateway runs the contracts on records that it reads from its validators, so a trial cannot change or delay the
ledger, and no rule needs a second copy in the console.

Guarantees for a caller who does not see everything: the answer is the same whether a record that it may not see exists
or not, and whatever that record contains. A rejection has its explanation only if the payload alone causes it. What is
left is an outcome code that the ledger would give this signer too, such as that a carrier is not enrolled.
"""

import secrets
from dataclasses import replace
from typing import Any, Literal

import structlog
from fastapi import APIRouter, Request
from fastapi.responses import Response
from pydantic import Field, ValidationError

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import DescribedRecord, Model, StepObstacle
from comity._api.gateway.records.summaries import list_row
from comity._api.gateway.records.terminals import all_yards, premature_place
from comity._api.gateway.records.totals import expiring_bytes
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.routes.records.blocked_steps import TRUCKS_COMPARED, newly_stopped, trucks_of
from comity._api.gateway.routes.records.new_doubts import Doubt, doubts_of
from comity._api.gateway.routes.records.other_carriers import carrier_warnings
from comity._api.gateway.routes.records.predicted_verdicts import (
    TRUCKS_JUDGED,
    PredictedVerdict,
    assigned_imports,
    is_decision_on_imports,
    predicted_verdicts,
)
from comity._api.gateway.routes.records.work import DESCRIBED
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot, parameters_of
from comity._api.protocol.payload_json import payload_from_json
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.equipment.subjects import ledger_subject
from comity._contracts.kernel.machine import REGISTRAR, kind_parts
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.queries.expiry_limit import expiry_fault, issuer_of_new_expiry
from comity._contracts.queries.trial import Prediction, predict
from comity._contracts.queries.yard_places import place_taken, placed_yard
from comity._contracts.releases import ReleaseNeeded
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.statement import CTI_BYTES, Statement, sign_statement

MAX_TRIAL_STATEMENTS = 8
MAX_TRIAL_BYTES = 256 * 1024

router = APIRouter(tags=["statements"])

# Nobody has enrolled it. It only gives a statement the size and the id that a signed one has.
_STAND_IN_KEY = PrivateKey.generate()
# Every rule consults participants, if only the signer, and proposals are public.
_ALWAYS_CONSULTED = ("registry/", "governance/")


class UnsignedStatement(Model):
    """What a statement would say."""

    kind: str
    subject: str
    payload: dict[str, Any] = Field(description='Bytes are written as `{"hex": "…"}`.')


class TrialRequest(Model):
    """Statements of the caller, in the order in which it would send them."""

    statements: list[UnsignedStatement] = Field(min_length=1, max_length=MAX_TRIAL_STATEMENTS)


class StoppedTruck(Model):
    """A truck that has yet to cross, with the obstacles that the statements would add."""

    mrn: str
    vehicle: str | None
    obstacles: list[StepObstacle]


class TrialResult(Model):
    """What the ledger would do with one statement."""

    result: Literal["accepted", "rejected", "undisclosed"] = Field(
        description="`undisclosed`: it depends on a record that the caller may not see, or that does not exist."
    )
    outcome_code: int | None = None
    outcome: str | None = Field(None, description="Why it would be rejected.")
    detail: str | None = None
    after: DescribedRecord | None = Field(None, description="The subject's record, if it would be accepted.")
    before: dict[str, Any] | None = Field(None, description="The record's view before the statement.")
    once_agreed: dict[str, Any] | None = Field(
        None, description="If the last statement is a proposal: the record's view once the other side signs the same."
    )
    warnings: list[str] = Field(
        default_factory=list,
        description="For customs: what to know before signing, such as that an earlier signer is revoked.",
    )
    doubts: list[Doubt] = Field([], description="For customs, in the last result: the exports that are objected to.")
    doubt_warnings: list[str] = Field([], description="Those of the `warnings` that say so.")
    stopped: list[StoppedTruck] = Field(
        default_factory=list, description="For customs, if the last statement is about a declaration."
    )
    more_trucks: bool = Field(False, description=f"Only the first {TRUCKS_COMPARED} waiting trucks were compared.")
    verdicts: list[PredictedVerdict] | None = Field(
        None,
        description="For customs, in the last result, if all statements are accepted and concern one export's imports. "
        "The trucks of those imports come first, and then the export's newest.",
    )
    more_verdicts: bool = Field(False, description=f"The export has other trucks than these {TRUCKS_JUDGED}.")
    freed_trucks: list[str] | None = Field(
        None, description="Beside `verdicts`: the MRNs that a refusal names before the statements, and not after them."
    )
    lost_releases: list[str] = Field(
        [], description="Beside `verdicts`: the MRNs whose released import is cancelled, and that no refusal names."
    )
    assigned_import: dict[str, Any] | None = Field(
        None, description="For `assign_import`, even if it is rejected: the import that it is about, as it is before."
    )
    also_fitting: list[dict[str, Any]] = Field([], description="The earlier imports that it fits too, newest first.")
    assumes_free: bool = Field(
        False, description="It creates a record, whose number may be that of one which the caller may not see."
    )


class TrialResults(Model):
    """One result for each statement."""

    results: list[TrialResult]


_EXAMPLE = {"statements": [{"kind": "escort.incident", "subject": EXAMPLE_MRN, "payload": {"code": "customs_hold"}}]}
_SCHEMA = TrialRequest.model_json_schema()
_SCHEMA["properties"]["statements"]["items"] = _SCHEMA.pop("$defs")[UnsignedStatement.__name__]


@router.post(
    "/v1/trials",
    operation_id="tryStatements",
    summary="What would happen if the caller signed these statements now",
    description=(
        f"Use it to preview a decision before you sign it. The contracts execute up to {MAX_TRIAL_STATEMENTS} "
        "unsigned statements in order, on the current state, and nothing is recorded. The real statement can still "
        "fail, because another may come first, and because a trial skips the gateway's checks of files and code "
        "lists. Nor does a trial reveal that an identifier is taken by a record which you may not see."
    ),
    response_model=TrialResults,
    openapi_extra={
        "requestBody": {"required": True, "content": {"application/json": {"schema": _SCHEMA, "example": _EXAMPLE}}}
    },
    responses={
        200: example({"results": [{"result": "accepted", "after": DESCRIBED}]}),
        **problems("bad_request", *AUTHENTICATION, "too_large", "body_too_slow", "validators_unreachable"),
    },
)
async def try_statements(request: Request, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    body = await read_body(request, MAX_TRIAL_BYTES)
    async with gateway.work.trials.slot(caller):
        statements = await _statements(gateway, caller, body)
        subjects = {_key_of(each) for each in statements}
        hidden = {key for key in subjects if not await _may_see(gateway, caller, key)}
        status, time_ms = gateway.pool.best_status(), int(gateway.access.now_s * 1000)
        height = 1 + (status.height if status else 0)
        refusals = await _over_expiry_limit(gateway, statements, hidden, status.expiry_limit_bytes if status else 0)
        for statement in statements if REGISTRAR in caller.roles else ():
            if fault := await _rivals_place(gateway, statement) or await premature_place(gateway, statement):
                refusals[statement.id] = fault

        def run(state: StateView) -> list[Prediction]:
            def trucks(working: WorkingSet, record: Any) -> list[dict[str, Any]]:
                return trucks_of(working, parameters_of(state), time_ms, record)

            return predict(state, time_ms, height, statements, hidden, trucks if caller.sees_all else None, refusals)

        try:
            predictions = await evaluate_on_snapshot(gateway, run)
            doubts = await doubts_of(gateway, caller, statements, predictions, time_ms, height)
        except ReleaseNeeded as error:
            raise Problem("validators_unreachable", f"this gateway cannot execute the contracts: {error}") from error
        _log_failures(statements, predictions)
        results: list[dict[str, Any]] = []
        for statement, prediction in zip(statements, predictions, strict=True):
            if not await _may_know(gateway, caller, statement, prediction, subjects):
                break  # the later statements depend on this one
            results.append(_result(caller, statement, prediction))
            if statement.id in refusals:  # it names no record that the caller may not see
                results[-1]["detail"] = prediction.detail
            if statement.kind == "declaration.assign_import" and prediction.before is not None:
                results[-1] |= assigned_imports(prediction.before, statement.payload)
            if statement.kind == "escort.plan" and caller.sees_all and prediction.outcome is Outcome.ACCEPTED:
                results[-1]["warnings"] += await carrier_warnings(gateway, caller, prediction.record)
        are_accepted = all(each.outcome is Outcome.ACCEPTED for each in predictions)
        if caller.sees_all and are_accepted and is_decision_on_imports(statements):
            first, last = predictions[0], predictions[-1]
            results[-1] |= await predicted_verdicts(gateway, caller, first.before, last.record, last.freeing)
        if doubts and len(results) == len(statements):
            warnings = dict.fromkeys((*results[-1].get("warnings", ()), *doubts["doubt_warnings"]))
            results[-1] |= doubts | {"warnings": list(warnings)}
    results += [{"result": "undisclosed"}] * (len(statements) - len(results))
    return json_response({"results": results}, 200, NO_STORE)


async def _rivals_place(gateway: Gateway, statement: Statement) -> tuple[Outcome, str] | None:
    """Return the refusal that validators would give a yard at another firm's place, or None."""
    yard = await evaluate_on_snapshot(gateway, lambda state: placed_yard(WorkingSet(state), statement))
    return None if yard is None else place_taken(yard, await all_yards(gateway))


async def _over_expiry_limit(
    gateway: Gateway, statements: list[Statement], hidden: set[str], limit_bytes: int
) -> dict[bytes, tuple[Outcome, str]]:
    """Return, by statement id, the refusals of documents whose issuers have no room."""

    def issuers(state: StateView) -> dict[bytes, str | None]:
        tried = (each for each in statements if each.kind == "document.issue" or _key_of(each) not in hidden)
        return {each.id: issuer_of_new_expiry(state.get, each) for each in tried}

    refusals = {}
    for statement_id, issuer in (await evaluate_on_snapshot(gateway, issuers)).items():
        if limit_bytes and issuer and (fault := expiry_fault(await expiring_bytes(gateway, issuer), limit_bytes)):
            refusals[statement_id] = fault
    return refusals


def _log_failures(statements: list[Statement], predictions: list[Prediction]) -> None:
    """Log each error of a contract. Nobody signs what a trial rejects, so no validator may ever meet it."""
    for statement, prediction in zip(statements, predictions, strict=True):
        if (error := prediction.failure) is not None:
            structlog.get_logger().error(
                "trial_failed", kind=statement.kind, subject=statement.sub, error=error.name, traceback=error.traceback
            )


async def _statements(gateway: Gateway, caller: Principal, body: bytes) -> list[Statement]:
    """Return the statements of a request as the caller's key would sign them, apart from the signature."""
    key = await gateway.access.key_of(caller.id, caller.kid)
    if key is None:
        raise Problem("token_untrusted", "no such key of such a participant")
    try:
        signed = [
            sign_statement(
                _STAND_IN_KEY,
                kind=each.kind,
                iss=caller.id,
                sub=ledger_subject(each.kind, each.subject),
                iat_s=int(gateway.access.now_s),
                cti=secrets.token_bytes(CTI_BYTES),
                payload=payload_from_json(each.payload),
                genesis_sha256=gateway.genesis_sha256(),
            )
            for each in TrialRequest.model_validate_json(body).statements
        ]
    except ValidationError as error:
        first = error.errors()[0]
        raise Problem("bad_request", f"{'.'.join(map(str, first['loc']))[:80] or 'body'}: {first['msg']}") from error
    except (LedgerError, ValueError) as error:
        raise Problem("bad_request", str(error)) from error
    return [replace(each, alg=key.alg, kid=key.kid) for each in signed]


def _key_of(statement: Statement) -> str:
    return f"{kind_parts(statement.kind)[0]}/{statement.sub}"


async def _may_see(gateway: Gateway, caller: Principal, key: str) -> bool:
    contract, _, subject = key.partition("/")
    return contract_of(contract) is None or await gateway.access.may_see_record(caller, contract, subject)


async def _may_know(
    gateway: Gateway, caller: Principal, statement: Statement, prediction: Prediction, subjects: set[str]
) -> bool:
    """Return whether a prediction follows from what the caller may see. Hidden subjects were tried as absent."""
    if caller.sees_all:
        return True
    contract = contract_of(kind_parts(statement.kind)[0])
    if contract is not None and prediction.outcome is contract.unknown:
        return False
    for key in prediction.consulted:
        if key not in subjects and not key.startswith(_ALWAYS_CONSULTED) and not await _may_see(gateway, caller, key):
            return False
    return True


def _result(caller: Principal, statement: Statement, prediction: Prediction) -> dict[str, Any]:
    outcome = prediction.outcome
    if outcome is not Outcome.ACCEPTED:
        # A guard's explanation may quote an index, which names other people's records.
        is_explained = caller.sees_all or outcome.name.startswith(("PAYLOAD_", "SUBJECT_", "GOODS_MASS_"))
        detail = prediction.detail if is_explained else None
        return {"result": "rejected", "outcome_code": int(outcome), "outcome": outcome.name.lower(), "detail": detail}
    if prediction.work is None:
        return {"result": "accepted"}

    def read(record: Any) -> tuple[Any, dict[str, Any]]:
        record_type, stored = read_record(kind_parts(statement.kind)[0], record.encode())
        return stored, record_type.view(stored)

    trucks_before, trucks_after = prediction.observed or ([], [])
    return {
        "result": "accepted",
        "warnings": list(prediction.warnings) if caller.sees_all else [],
        "stopped": newly_stopped(trucks_before, trucks_after),
        "more_trucks": len(trucks_after) > TRUCKS_COMPARED,
        "after": list_row((_key_of(statement), *read(prediction.record)), prediction.work, caller),
        "before": None if prediction.before is None else read(prediction.before)[1],
        "once_agreed": read(prediction.agreed)[1] if prediction.agreed is not None and caller.sees_all else None,
        "assumes_free": prediction.before is None and not caller.sees_all,
    }
