"""The home authority's decisions on a declaration's status, from registering it to reopening it.

A request to invalidate waits until the home authority invalidates the declaration or refuses the request. An officer
can reopen a declaration that has ended, and can revert a release as long as no goods are loaded or have left. There is
no time limit, since customs law allows years. Lodging again instead would change every reference for a typing error.

## A decision names its version

A declaration can change after an officer has read it. So a decision names the version, and is rejected if that is no
longer current. Copy the record's `version` into the decision's field `version`. To answer an amendment, copy the
record's `amendment.statement` into the field `amendment`.

The parameter `named_decisions` makes these fields mandatory, and is on in every newly founded network. A release, a
control and a control's result must then give `version`, and an answer to an amendment must give `amendment`. The
console and the connector fill them in.

Suppose that customs correct a cleared declaration, for example to goods that need a permit. If the new version lacks a
document that was required at the crossing, the declaration goes back from `cleared` to `released`.
"""

from dataclasses import replace
from typing import Any, cast

from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    INVALIDATED,
    LODGED,
    REFUSED,
    REGISTERED,
    REJECTED,
    RELEASED,
    UNDER_CONTROL,
    Declaration,
    number_key,
)
from comity._contracts.declaration.required_documents import REFUSALS, release_refusal
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import reason_guard, stated_reasons
from comity._contracts.official_documents.allocation import AllocatingMatcher

_ANSWERS = ("accept_amendment", "refuse_amendment")
_MUST_NAME = ("release", "control", "control_result", *_ANSWERS)
# The status after `reopen` if the record has no `ended_from`: a reverted release, or a final status from version 1.
_REOPENS_TO = {REJECTED: LODGED, REFUSED: ACCEPTED, INVALIDATED: ACCEPTED, CLEARED: RELEASED, RELEASED: ACCEPTED}

reason_is_given = reason_guard(Outcome.DECLARATION_REASON_MISSING)


@refuses(Outcome.DECISION_SUBJECT_MISSING, Outcome.DECLARATION_VERSION_DIFFERS, Outcome.AMENDMENT_DIFFERS)
def subject_is_current(ctx: Context) -> Outcome | None:
    """The version and the amendment that it names are the present ones. With `named_decisions`, it names one."""
    record: Declaration = ctx.record
    payload, pending = ctx.payload, record.additions.amendment_statement
    if ctx.parameters.named_decisions and (event := ctx.statement.kind.partition(".")[2]) in _MUST_NAME:
        # An amendment that was requested under version 2 has no statement on record.
        needed = "amendment" if event in _ANSWERS and pending is not None else "version"
        if needed not in payload:
            ctx.detail = f"{needed}: expected the field, got none"
            return Outcome.DECISION_SUBJECT_MISSING
    if payload.get("version", record.version) != record.version:
        ctx.detail = f"version: expected {record.version}, got {payload['version']}"
        return Outcome.DECLARATION_VERSION_DIFFERS
    if payload.get("amendment", pending) != pending:
        ctx.detail = f"amendment: expected {pending.hex() if pending else 'none'}, got {payload['amendment'].hex()}"
        return Outcome.AMENDMENT_DIFFERS
    return None


@refuses(Outcome.DECLARATION_VERSION_DIFFERS)
def version_is_current(ctx: Context) -> Outcome | None:
    """The decision names the present version of the content."""
    return None if ctx.payload["version"] == ctx.record.version else Outcome.DECLARATION_VERSION_DIFFERS


@refuses(Outcome.DECLARATION_NOT_ACCEPTED)
def declaration_is_accepted(ctx: Context) -> Outcome | None:
    """The home authority has accepted it, and it has not ended."""
    accepted = ctx.record.status in (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)
    return None if accepted else Outcome.DECLARATION_NOT_ACCEPTED


def with_status(ctx: Context, status: str, **changes: Any) -> Declaration:
    record: Declaration = ctx.record
    return record.amended(
        status=status,
        since_ms=ctx.time_ms,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        **changes,
    )


def _with_final_status(ctx: Context, status: str, reasons: tuple[str, ...]) -> Declaration:
    """Move the declaration to a final status, discarding pending requests."""
    return with_status(ctx, status, reasons=reasons, amendment=None, amendment_reason="", invalidation_reason="")


def give_home_number(ctx: Context) -> str:
    number: str | None = ctx.payload.get("number")
    if number is None:
        return str(ctx.record.number)
    ctx.working.put(number_key(ctx.record.home_country, number), (ctx.record.ucr,))
    return number


def register(ctx: Context) -> Declaration:
    return with_status(ctx, REGISTERED)


def reject(ctx: Context) -> Declaration:
    return _with_final_status(ctx, REJECTED, stated_reasons(ctx))


def accept(ctx: Context) -> Declaration:
    return with_status(ctx, ACCEPTED, number=give_home_number(ctx))


def control(ctx: Context) -> Declaration:
    return with_status(ctx, UNDER_CONTROL, control=ctx.payload["control"], control_result="")


def refuse(ctx: Context) -> Declaration:
    return _with_final_status(ctx, REFUSED, stated_reasons(ctx))


@refuses(*REFUSALS)
def documents_cover_the_goods(ctx: Context) -> Outcome | None:
    """Every document that both authorities require is valid, and has enough left for each kind of goods."""
    return release_refusal(ctx, AllocatingMatcher)


def release(ctx: Context) -> Declaration:
    return with_status(ctx, RELEASED)


@refuses(Outcome.INVALIDATION_NOT_REQUESTED)
def invalidation_is_requested(ctx: Context) -> Outcome | None:
    """The declarant has asked to invalidate it."""
    return None if ctx.record.invalidation_reason else Outcome.INVALIDATION_NOT_REQUESTED


@refuses(Outcome.INVALIDATION_PENDING)
def no_invalidation_is_requested(ctx: Context) -> Outcome | None:
    """No request to invalidate it waits for a decision."""
    return Outcome.INVALIDATION_PENDING if ctx.record.invalidation_reason else None


def request_invalidation(ctx: Context) -> Declaration:
    return replace(cast(Declaration, ctx.record), invalidation_reason=ctx.payload["reason"])


def refuse_invalidation(ctx: Context) -> Declaration:
    return replace(cast(Declaration, ctx.record), invalidation_reason="")


def invalidate(ctx: Context) -> Declaration:
    return _with_final_status(ctx, INVALIDATED, stated_reasons(ctx))


def remember_status(ctx: Context, after: Declaration) -> Declaration:
    """Store the status from which the declaration has ended, for `reopen`."""
    return after.amended(ended_from=ctx.record.status)


def _reopened_to(record: Declaration) -> str:
    to = record.ended_from or _REOPENS_TO[record.status]
    # If its number has been freed in the meantime, it must be accepted again with a new one.
    return to if record.number or to in (LODGED, REGISTERED) else REGISTERED


def reopen(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.reopened(_reopened_to(record), ctx.time_ms, ctx.statement.id, ctx.issuer.id)
