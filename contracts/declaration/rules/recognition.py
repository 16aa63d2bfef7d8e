"""The partner's decisions on one version of a declaration.

## Recognition

By recognising a declaration, the other country's customs (the *partner*) relies on the home authority's acceptance of
it. Each decision of the partner names one version of the declaration, and the agreement that is its legal basis. The
partner may add its own national number.

| recognition | follows | may goods cross? |
| --- | --- | --- |
| `none` | lodging, or a new version | only on trucks planned under a recognised version, up to its mass |
| `recognised` | `recognise`, or `resume_recognition` | yes, once the home authority has released them |
| `refused` | `refuse_recognition` of an undecided version | not until `recognise` |
| `suspended` | `suspend_recognition` of a recognised version | not until `resume_recognition` |
| `withdrawn` | `withdraw_recognition` of a recognised or suspended version | not until `recognise` |

[Another table](docs/reference/verdicts.md#later-events) says what these mean for a truck that has crossed.
"""

from comity._contracts.declaration.record import (
    RECOGNISED,
    REFUSED,
    SUSPENDED,
    WITHDRAWN,
    Declaration,
    Recognition,
    number_key,
)
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import stated_reason
from comity._contracts.registry.struck_bases import is_struck

MAX_UNRECOGNISED_PERIODS = 16  # beyond this, the two oldest are joined


@refuses(Outcome.LEGAL_BASIS_UNKNOWN)
def legal_basis_is_not_struck(ctx: Context) -> Outcome | None:
    """Neither authority has struck the legal basis."""
    basis = ctx.payload["legal_basis"]
    if not is_struck(ctx.working, basis["agreement"], basis["article"]):
        return None
    ctx.detail = "legal_basis: an authority has struck this article"
    return Outcome.LEGAL_BASIS_UNKNOWN


@refuses(Outcome.RECOGNITION_TRANSITION_NOT_ALLOWED)
def present_basis_is_struck(ctx: Context) -> Outcome | None:
    """The present recognition rests on a legal basis that an authority has struck."""
    struck = is_struck(ctx.working, *ctx.record.recognition.legal_basis[:2])
    return None if struck else Outcome.RECOGNITION_TRANSITION_NOT_ALLOWED


def _with_recognition(ctx: Context, state: str) -> Declaration:
    record: Declaration = ctx.record
    basis = ctx.payload["legal_basis"]
    number = ctx.payload.get("number", record.recognition.number)
    if "number" in ctx.payload:
        ctx.working.put(number_key(record.partner_country, number), (record.ucr,))
    recognition = Recognition(
        state=state,
        version=record.version,
        number=number,
        reason=stated_reason(ctx),
        legal_basis=(basis["agreement"], basis["article"], basis["effective"]),
        by=ctx.issuer.id,
        since_ms=ctx.time_ms,
        statement=ctx.statement.id,
    )
    if record.recognition_before is None:
        return record.amended(recognition=recognition)
    # Trucks planned with an earlier version relied on its recognition only until this decision.
    return record.amended(recognition=recognition, recognition_before=None, recognised_g=None)


def recognise(ctx: Context) -> Declaration:
    return _with_recognition(ctx, RECOGNISED)


def refuse_recognition(ctx: Context) -> Declaration:
    return _with_recognition(ctx, REFUSED)


def suspend_recognition(ctx: Context) -> Declaration:
    return _with_recognition(ctx, SUSPENDED)


def withdraw_recognition(ctx: Context) -> Declaration:
    return _with_recognition(ctx, WITHDRAWN)


def remember_gap(ctx: Context, after: Declaration) -> Declaration:
    """Store the period in which the partner did not recognise the declaration, for rulings about the past."""
    before: Declaration = ctx.record
    if before.recognised_under_way():
        return after
    # The period lasted until this decision. If that is against the goods, it begins the next period.
    periods = (*before.additions.unrecognised, (before.recognition.since_ms, ctx.time_ms))
    if len(periods) > MAX_UNRECOGNISED_PERIODS:
        periods = ((periods[0][0], periods[1][1]), *periods[2:])
    return after.with_additions(unrecognised=periods)
