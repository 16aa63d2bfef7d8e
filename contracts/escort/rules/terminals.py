"""Keeps a terminal to its steps, and a yard from overruling customs, under `Rules.terminals_keep_to_steps`."""

from collections.abc import Iterable, Mapping
from functools import cache

from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import PLANNED, Reading
from comity._contracts.kernel.machine import OFFICER, TERMINAL, AllowedSender, Context, Side, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.firms import is_firm
from comity._contracts.registry.terminal_steps import is_yard, may_take_step, standing_of

_AT_THE_BORDER = ("offer", "accept")
# For each event, the steps of which a terminal needs one.
TERMINAL_EVENTS: Mapping[str, tuple[str, ...]] = {
    **{step: (step,) for step in ("load", "seal", "offer", "accept", "arrive")},
    "reach_border": ("reach_border", "offer"),
    "accept_with_differences": ("accept",),
    "refuse_handover": _AT_THE_BORDER,
    "take_back": _AT_THE_BORDER,
    "read": (),
}
# Under `Rules.yards_are_not_customs`, a yard has no other row, except that any terminal may consent to be liable.
YARD_EVENTS = ("load", "seal", "reach_border", "arrive", "read")


@cache  # the reference lists a side once
def _customs_lane_of(side: Side) -> Side:
    def customs_lane(ctx: Context) -> bool:
        return side(ctx) and not is_yard(ctx.working, ctx.issuer)

    customs_lane.__name__ = f"{side.__name__}_customs_lane"
    customs_lane.__doc__ = f"{side.__doc__} The terminal is a customs lane, or is unrestricted."
    return customs_lane


@cache
def _yard_of(side: Side) -> Side:
    def yard(ctx: Context) -> bool:
        return side(ctx) and is_yard(ctx.working, ctx.issuer)

    yard.__name__ = f"{side.__name__}_yard"
    yard.__doc__ = f"{side.__doc__} The terminal is a yard."
    return yard


def lanes_and_yards(event: str, senders: tuple[AllowedSender, ...]) -> tuple[AllowedSender, ...]:
    """Return a row's senders with customs lanes in the place of terminals, and with yards if the event is theirs."""
    if event == "consent":
        return senders
    lanes = [
        AllowedSender(TERMINAL, _customs_lane_of(each.side)) if each.role == TERMINAL else each for each in senders
    ]
    yards = [AllowedSender(TERMINAL, _yard_of(each.side)) for each in senders if each.role == TERMINAL]
    return (*lanes, *yards) if event in YARD_EVENTS else tuple(lanes)


# "Terminals and their steps": two yards could otherwise sign a crossing that no border lane has seen.
@refuses(Outcome.TERMINAL_NOT_ENROLLED_FOR_STEP)
def terminal_is_enrolled_for_it(ctx: Context) -> Outcome | None:
    """A terminal is enrolled for this step, and for the one after which it asks to open its barrier."""
    issuer, event = ctx.issuer, ctx.statement.kind.partition(".")[2]
    if TERMINAL not in issuer.roles or OFFICER in issuer.roles:
        return None
    of_barrier = (ctx.payload["passage"]["step"],) if "passage" in ctx.payload else ()
    for steps in (TERMINAL_EVENTS[event], of_barrier):
        if steps and not any(may_take_step(ctx.working, issuer, each) for each in steps):
            own = ", ".join(issuer.steps) or "no step"
            ctx.detail = f"expected a terminal that is enrolled for {steps[0]}, got one for {own}"
            return Outcome.TERMINAL_NOT_ENROLLED_FOR_STEP
    return None


def may_overrule(draft: MovementDraft, reader: str, reporter: str) -> bool:
    """Return whether one participant's reading may set aside what another has reported."""
    if not draft.rules.terminals_keep_to_steps:
        return True
    if draft.rules.yards_are_not_customs and is_firm(draft.working, reader):
        return reader == reporter
    return standing_of(draft.working, reader) >= standing_of(draft.working, reporter)


def may_replace(draft: MovementDraft, signers: Iterable[str]) -> bool:
    """Return whether the sender may restate, without a finding, what these signers have put on record."""
    return not draft.is_from_yard or all(is_firm(draft.working, each) for each in signers)


def is_load_fixed(draft: MovementDraft) -> bool:
    """Return whether the sender is a yard, and customs has started the load or said what it is."""
    if not draft.is_from_yard:
        return False
    before = draft.before
    loaded_ms = next((each.recorded_ms for each in before.steps if each.what == StepKind.LOADED), draft.time_ms + 1)
    amended = {name for each in before.amendments if each.recorded_ms >= loaded_ms for name, _, _ in each.changes}
    signers = (each.by for each in before.readings if _states_load(draft, each))
    return before.phase != PLANNED or "shares" in amended or not may_replace(draft, signers)


def _states_load(draft: MovementDraft, reading: Reading) -> bool:
    """A weighing of a truck that has yet to take on its goods says nothing about them."""
    has_no_goods = reading.goods_g is not None and reading.goods_g <= draft.parameters.empty_tolerance_g
    is_weighed = bool(reading.mass_g) and (draft.extension.empty or not has_no_goods)
    return is_weighed or bool(reading.quantities) or reading.event == "load"
