"""How one side ends a movement early. `end` names the way in `result`; each also has an event of its own."""

from collections.abc import Callable
from typing import NamedTuple

from comity._contracts.escort import record as states
from comity._contracts.escort.base import sides as by
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.guards import (
    decision_follows_the_stop,
    has_occasion,
    movement_is_abandoned,
    reason_is_given,
)
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import CLOSED, CONFIRMED, DEPARTING, ENDED, JOURNEY, OFFERED, PLANNED
from comity._contracts.kernel.machine import OFFICER, AllowedSender, Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome


def cancel(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.REFUSED, StepKind.CANCELLED)


def turn_back(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.RETURNED, StepKind.RETURNED)


def abort(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.ABORTED, StepKind.ABORTED)


def abandon(ctx: Context, draft: MovementDraft) -> None:
    """End a movement that the other side has abandoned. Its findings stand, and any debt stays where custody is."""
    draft.confirms_for_both_sides = True
    close_findings(
        draft, [each for each in draft.timeline.open_findings() if each.kind != FindingKind.OUT_OF_PLACE], CONFIRMED
    )
    if draft.timeline.phase == PLANNED:
        cancel(ctx, draft)
    elif draft.timeline.phase != ENDED:
        abort(ctx, draft)


class Ending(NamedTuple):
    phases: tuple[str, ...]
    senders: tuple[AllowedSender, ...]
    guards: tuple[Guard, ...]
    change: Callable[[Context, MovementDraft], None]
    to: tuple[str, ...]
    allowed: str  # in words, for a rejection


ENDINGS = {
    "cancelled": Ending(
        (PLANNED,), by.DEPARTURE, (reason_is_given,), cancel, (CLOSED,), "from customs of departure, before the start"
    ),
    "returned": Ending(
        (DEPARTING, OFFERED),
        (AllowedSender(OFFICER, by.departure),),
        (reason_is_given,),
        turn_back,
        (ENDED,),
        "from an officer of the departure side, between the start and the handover; after it, use send_back",
    ),
    "aborted": Ending(
        JOURNEY,
        by.OFFICER_WITH_CUSTODY,
        (has_occasion("abort"), reason_is_given, decision_follows_the_stop),
        abort,
        (ENDED,),
        "from an officer of the side with custody, for a movement under way that is stopped or late",
    ),
    "abandoned": Ending(
        (PLANNED, *JOURNEY, ENDED),
        by.OFFICER_OF_EITHER,
        (reason_is_given, movement_is_abandoned),
        abandon,
        (ENDED, CLOSED),
        "from an officer, after `silence_s` without a decision",
    ),
}


# Rule 1: a side may end only what it has custody of, unless the other side has fallen silent.
@refuses(
    Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED,
    Outcome.REASON_MISSING,
    Outcome.DECISION_BEFORE_STOP,
    Outcome.DECISION_STILL_AWAITED,
)
def ending_is_allowed(ctx: Context) -> Outcome | None:
    """It gives a reason, and its `result` fits. Customs of departure sends `cancelled` before the start, and its
    officer `returned` before the handover. An officer of the side with custody sends `aborted` after a stop or a
    delay. An officer of either side sends `abandoned` after `silence_s` without a decision.
    """
    result = ctx.payload["result"]
    ending = ENDINGS[result]
    may_send = any(each.role in ctx.issuer.roles and each.side(ctx) for each in ending.senders)
    if may_send and timeline_of(ctx.record).phase in ending.phases:
        refusal = next((found for guard in ending.guards if (found := guard(ctx)) is not None), None)
    else:
        refusal = Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
    if refusal in (Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED, Outcome.DECISION_STILL_AWAITED):
        ctx.detail = f"result: {result} is accepted only {ending.allowed}"
    return refusal


def end(ctx: Context, draft: MovementDraft) -> None:
    ENDINGS[ctx.payload["result"]].change(ctx, draft)
