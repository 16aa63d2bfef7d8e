"""Version 1 of the `weather` contract. The subject is a reference that the first officer chooses.

Each side decides for its own scales, with two officers. Once one side has done so, the other is asked to follow.
"""

from collections.abc import Iterator
from dataclasses import replace

from comity._contracts.governance.record import ROOT as GOVERNED
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.deadlines import cancel_deadline
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import ABSENT, OFFICER, AllowedSender, Context, Subject, Transition, refuses
from comity._contracts.kernel.notes import any_authority, with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import create_record, plain_contract
from comity._contracts.kernel.schema import Field, Schema, choice, integer, text
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.weather.record import (
    ENDED,
    EXPIRED,
    IN_FORCE,
    MAX_HOURS,
    PROPOSED,
    AllowancePeriod,
    Weather,
    load_periods,
    store_periods,
    withdrawn_signer,
)

_SCHEMAS = {
    "declare": Schema(
        (
            Field("condition", choice("snow", "slush")),
            Field("allowance_g", integer(1_000, 2_000_000), meaning="how much one vehicle may gain"),
            Field("hours", integer(1, MAX_HOURS), meaning="for how long from now"),
        ),
        meaning="An officer declares snow or slush at their side's scales. It counts once a colleague confirms it.",
    ),
    "confirm": Schema(
        (), meaning="An officer signs the allowance. It applies at the scales of each side that has two signatures."
    ),
    "end": Schema(
        (Field("reason", text(), False),),
        meaning="An officer ends the allowance on their side, or declines to follow it.",
    ),
}


@refuses(Outcome.WEATHER_ALLOWANCE_TOO_HIGH)
def allowance_is_agreed(ctx: Context) -> Outcome | None:
    """The allowance is at most `weather_limit_g`."""
    if ctx.payload["allowance_g"] <= ctx.parameters.weather_limit_g:
        return None
    ctx.detail = f"allowance_g: expected at most {ctx.parameters.weather_limit_g}, got {ctx.payload['allowance_g']}"
    return Outcome.WEATHER_ALLOWANCE_TOO_HIGH


@refuses(Outcome.WEATHER_TRANSITION_NOT_ALLOWED)
def side_has_not_ended_it(ctx: Context) -> Outcome | None:
    """This side has neither ended nor declined it."""
    return Outcome.WEATHER_TRANSITION_NOT_ALLOWED if ctx.issuer.authority in ctx.record.ended_by else None


@refuses(Outcome.WEATHER_TRANSITION_NOT_ALLOWED, Outcome.WEATHER_NEEDS_SECOND_OFFICER)
def signature_is_needed(ctx: Context) -> Outcome | None:
    """This side has fewer than two signatures, and none by this officer."""
    signers = ctx.record.signers(ctx.issuer.authority)
    if len(signers) > 1:
        return Outcome.WEATHER_TRANSITION_NOT_ALLOWED
    return Outcome.WEATHER_NEEDS_SECOND_OFFICER if ctx.issuer.id in signers else None


def declare(ctx: Context) -> Weather:
    due_s = ctx.time_ms // 1000 + ctx.payload["hours"] * 3600
    signatures = ((ctx.issuer.authority, ctx.issuer.id),)
    return create_record(Weather, ctx, PROPOSED, until_ms=due_s * 1000, due_s=due_s, signatures=signatures)


def _decided(ctx: Context, record: Weather) -> Weather:
    is_wanted = any(side not in record.ended_by for side, _ in record.signatures)
    if not is_wanted and record.due_s is not None:
        cancel_deadline(ctx.working, record.due_s, Weather.key(record.subject))
        record = replace(record, due_s=None)
    state = IN_FORCE if record.in_force_at() else PROPOSED if is_wanted else ENDED
    return replace(record, state=state, since_ms=ctx.time_ms, by=ctx.issuer.id, statement=ctx.statement.id)


def confirm(ctx: Context) -> Weather:
    side = ctx.issuer.authority
    record: Weather = replace(ctx.record, signatures=(*ctx.record.signatures, (side, ctx.issuer.id)))
    if side in record.in_force_at():
        period = AllowancePeriod(record.subject, ctx.time_ms, record.until_ms, record.allowance_g)
        store_periods(ctx.working, side, [*load_periods(ctx.working, side), period])
    return _decided(ctx, record)


def end(ctx: Context) -> Weather:
    side, record = ctx.issuer.authority, ctx.record
    periods = [
        each._replace(until_ms=min(each.until_ms, ctx.time_ms)) if each.reference == record.subject else each
        for each in load_periods(ctx.working, side)
    ]
    store_periods(ctx.working, side, periods)
    return _decided(ctx, replace(record, ended_by=(*record.ended_by, side), reason=ctx.payload.get("reason", "")))


def _summary(record: Weather) -> Summary:
    return Summary(record.state, record.since_ms)


def _tasks(record: Weather, working: WorkingSet) -> Iterator[Task]:
    asked = [side for side, _ in record.signatures if record.state in (PROPOSED, IN_FORCE)]
    if record.state == IN_FORCE:
        asked += map(str, (working.row(GOVERNED) or ())[1:])
    undecided = (side for side in dict.fromkeys(asked) if side not in (*record.in_force_at(), *record.ended_by))
    is_enforced = contract_version(working, "weather") >= 2
    for side in undecided:
        if withdrawal := withdrawn_signer(working, record, side):
            yield withdrawal.task(["confirm", "end"], side, is_enforced=is_enforced, urgent=True)
        else:
            yield Task.of(["confirm", "end"], side, (OFFICER,), urgent=True)


def withdrawal_text(working: WorkingSet, record: Weather, side: str) -> str:
    """Say why a side's first signature does not count, or nothing if it does."""
    withdrawal = withdrawn_signer(working, record, side)
    return withdrawal.explain(is_enforced=contract_version(working, "weather") >= 2) if withdrawal else ""


_OFFICER = (AllowedSender(OFFICER, any_authority),)
_MAY_CONFIRM = (side_has_not_ended_it, signature_is_needed)
_PLAIN = plain_contract(
    Weather,
    1,
    "Allowances for snow and slush at the scales",
    Subject(parse_ucr, "reference"),
    visible_to=lambda record: frozenset(),
    transitions={
        (ABSENT, "declare"): Transition(_OFFICER, declare, (PROPOSED,), (allowance_is_agreed,)),
        (PROPOSED, "confirm"): Transition(_OFFICER, confirm, (PROPOSED, IN_FORCE), _MAY_CONFIRM),
        (IN_FORCE, "confirm"): Transition(_OFFICER, confirm, (IN_FORCE,), _MAY_CONFIRM),
        (PROPOSED, "end"): Transition(_OFFICER, end, (PROPOSED, ENDED), (side_has_not_ended_it,)),
        (IN_FORCE, "end"): Transition(_OFFICER, end, (IN_FORCE, PROPOSED, ENDED), (side_has_not_ended_it,)),
    },
    states={
        PROPOSED: "waiting for a second officer",
        IN_FORCE: "it applies at the scales of at least one side",
        ENDED: "officers have ended it early",
        EXPIRED: "its time has passed",
    },
    schemas=_SCHEMAS,
    outcomes=range(570, 580),
    lapse=(EXPIRED, "its time has passed"),
    listing=Listing(_summary, _tasks),
)
WEATHER = with_notes(_PLAIN, Outcome.WEATHER_NOTE_REFERENCE_UNKNOWN)
