"""Version 5 of the `escort` contract: one account of the goods, and one rule for crossing.

It has the events, the record and the four mechanisms of version 4, with these rules:

1. Declarations, documents and the trip request follow from the lots, after every statement (`settlement`).
2. One function says whether goods may cross at a given time (`crossing`). Late statements (`handover`) and rulings
   (`rulings`) are judged as of when the goods crossed.
3. An inspection is of one load, and an adverse one is a finding (`inspections`).
4. Only the side that has the vehicle changes facts about it (`reports`).
5. The record tells no party about another's documents, quantities or movements.
6. A second scale can outvote a faulty one (`scales`).

Movements of every earlier version continue under it.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from comity.contracts.escort._v5 import guards, handover, inspections, reports, rulings
from comity.contracts.escort._v5.crossing import obstacles
from comity.contracts.escort._v5.draft import MovementDraft5, commit
from comity.contracts.escort._v5.payloads import SCHEMAS
from comity.contracts.escort._v5.scales import answer_findings, scale_tasks
from comity.contracts.escort.listing import LISTING
from comity.contracts.escort.record import Movement
from comity.contracts.escort.required_documents import documents_allow_start
from comity.contracts.escort.timeline import CLOSED, DEPARTING, OFFERED, RECEIVED
from comity.contracts.escort.trip_request import request_is_open
from comity.contracts.escort.v4 import _events as do
from comity.contracts.escort.v4 import _guards as guards_4
from comity.contracts.escort.v4 import contract as v4
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._invariants import OUTCOMES
from comity.contracts.kernel.machine import (
    CARRIER,
    DECLARANT,
    TERMINAL,
    Context,
    DeadlineContext,
    Deadlines,
    Guard,
    Transitions,
    refusals,
    refuses,
)
from comity.contracts.kernel.outcome import Outcome

# Changes.


def _plan(ctx: Context, draft: MovementDraft) -> None:
    do.plan(ctx, draft)
    if "request" in ctx.payload:
        draft.timeline.supplement = draft.timeline.supplement._replace(request=ctx.payload["request"])


def _load(ctx: Context, draft: MovementDraft) -> None:
    if "shares" not in ctx.payload:
        draft.timeline.supplement = draft.timeline.supplement._replace(stowage=())
    if draft.extension.empty and draft.timeline.phase != DEPARTING:
        draft.amend_extension(containers_g=0)  # they are weighed anew
    do.load(ctx, draft)


def _after_inspections(change: v4._Change) -> v4._Change:
    """Extend a change that can discharge the movement."""

    def changed(ctx: Context, draft: MovementDraft) -> None:
        inspections.take_up_inspections(draft)
        change(ctx, draft)

    return changed


def _lapse(ctx: DeadlineContext) -> Movement:
    draft = MovementDraft(ctx)
    do.pass_limit(ctx, draft)
    return commit(draft)


# Guards on the result of a change.


def _refusal(ctx: Context, found: list[Violation]) -> Outcome | None:
    if not found:
        return None
    ctx.detail = f"{found[0].subject} {found[0].detail}".strip()
    return found[0].outcome


@refuses(*OUTCOMES, *refusals(documents_allow_start))
def goods_may_start(ctx: Context) -> Outcome | None:
    """Nothing stands in the way of the crossing that cannot be mended on the road: the goods are released, recognised,
    within what was declared and covered by their documents, and nothing is on another movement.
    """
    return _refusal(ctx, obstacles(v4._drafted(ctx, do.start, MovementDraft5), starting=True))


@refuses(*refusals(v4.no_breach_follows))
def no_breach_follows(ctx: Context) -> Outcome | None:
    """A handover that ends a dispute meets no obstacle. To record one that did, as a breach, use `rule`."""
    return _refusal(ctx, list(v4._drafted(ctx, rulings.resolve, MovementDraft5).breaches))


def _crossing_stands_after(change: v4._Change) -> Guard:
    @refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
    def what_crossed_stands(ctx: Context) -> Outcome | None:
        """No less of any declaration counts as crossed than before. Only `rule` can lower or shift that."""
        ucr = guards.lowered_crossing(ctx, v4._drafted(ctx, change, MovementDraft5))
        if ucr is None:
            return None
        ctx.detail = f"less of {ucr} would count as crossed: that needs a joint ruling (rule, with shares or goods_g)"
        return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED

    return what_crossed_stands


# The table, as that of version 4 with what differs.

_CHANGES: dict[str, v4._Change] = {
    "plan": _plan,
    "load": _load,
    "offer": handover.offer,
    "accept": handover.accept,
    "accept_with_differences": handover.accept,
    "resolve": rulings.resolve,
    "unload": _after_inspections(do.unload),
    "forward": _after_inspections(do.forward),
    "incident": reports.incident,
    "resume": reports.resume,
    "seen": reports.seen,
    "read": reports.reading,
    "answer": answer_findings,
}
_REPLACED_GUARDS = {
    guards_4.parties_are_known: guards.parties_are_known,
    guards_4.route_is_allowed: guards.route_is_allowed,
    guards_4.new_seals_fit: guards.new_seals_fit,
    request_is_open: guards.request_is_for_these_goods,
    v4.no_breach_follows: no_breach_follows,
}
_FIRST_GUARDS = {
    "load": (guards.goods_are_aboard,),
    "amend": (guards.goods_are_aboard,),
    "send_back": (guards.goods_are_aboard,),
    "resume": (guards.only_the_holder_restates, guards.goods_are_aboard),
}
_RESTATING = ("amend", "resume", "send_back", "answer", "discharge")
_PHASES = {"answer": v4._ALL}
_SENDERS = {"consent": v4._senders(guards_4.nominee, CARRIER, DECLARANT, TERMINAL)}
_TARGETS = {"offer": (OFFERED, RECEIVED, CLOSED)}


def _rows(event: str, phases: tuple[str, ...], who: Any, change: v4._Change, to: Any, *named: Any) -> Transitions:
    named = (goods_may_start,) if event == "start" else tuple(_REPLACED_GUARDS.get(each, each) for each in named)
    entry = (_PHASES.get(event, phases), _SENDERS.get(event, who), _CHANGES.get(event, change), _TARGETS.get(event, to))
    named += (_crossing_stands_after(entry[2]),) if event in _RESTATING else ()
    return v4._rows(event, *entry, *_FIRST_GUARDS.get(event, ()), *named, kind=MovementDraft5, write=commit)


def _late_rows(event: str) -> Transitions:
    """Return the rows of an acceptance in the phases without an open offer."""
    _, who, change, to, *named = v4._TABLE[event]
    rows: Transitions = {}
    for phase in v4._ALL:
        if phase != OFFERED:
            reopened = (OFFERED, *to[1:]) if phase == DEPARTING else ()
            rows |= _rows(event, (phase,), who, change, (phase, *reopened), handover.acceptance_was_delayed, *named)
    return rows


def _transitions() -> Transitions:
    rows = dict(v4.TRANSITIONS_4)
    for event, entry in v4._TABLE.items():
        rows |= _rows(event, *entry)
    rows |= _late_rows("accept") | _late_rows("accept_with_differences")
    for phase in v4._ALL:
        rule = rows[phase, "rule"]
        added = (rulings.ruling_agrees_with_the_record, rulings.ruled_shares_fit, rulings.ruled_removals_fit)
        rows[phase, "rule"] = replace(rule, effect=rulings.rule, guards=(*rule.guards, *added))
        rows[phase, "control"] = replace(rows[phase, "control"], effect=inspections.control)
    return rows


ESCORT_5 = replace(
    v4.ESCORT_4,
    version=5,
    machines=(replace(v4.ESCORT_4.machines[0], transitions=_transitions()),),
    schemas=SCHEMAS,
    deadlines=Deadlines(
        "movement",
        lambda movement: movement.deadline_s,
        {phase: replace(rule, effect=_lapse) for phase, rule in v4.DEADLINES_4.items()},
    ),
    listing=replace(LISTING, adds_tasks={"registry": scale_tasks}),
)
