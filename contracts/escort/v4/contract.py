"""Version 4 of the `escort` contract: records what was seen, and never certifies something false.

Four mechanisms replace the special cases of version 3:

1. A reading is always recorded. A difference becomes a finding, which blocks handover and clearance until an officer
   answers it (`_readings`).
2. The side with custody amends any part of the movement (`_amendments`).
3. An officer of each side signs a joint ruling on what really happened, and when (`_rulings`).
4. A note adds a result or a reference in any phase (`contracts.kernel.notes`).

The states of the machine are phases. Custody and flags are stored beside them (`contracts.escort.timeline`). Only the
rules in `_invariants` are strict. All events and payloads of version 3 are still accepted.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from comity.contracts.escort import required_documents as documents
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.listing import LISTING
from comity.contracts.escort.record import Movement
from comity.contracts.escort.timeline import CLOSED, DEPARTING, ENDED, JOURNEY, OFFERED, PLANNED, RECEIVED, RETURNING
from comity.contracts.escort.trip_request import mark_planned, request_is_open
from comity.contracts.escort.v1_2 import guards as guard_2
from comity.contracts.escort.v1_2 import sides as by
from comity.contracts.escort.v3 import guards as guard_3
from comity.contracts.escort.v3 import sides as by_3
from comity.contracts.escort.v3.contract import ESCORT_3
from comity.contracts.escort.v3.exception_effects import control
from comity.contracts.escort.v3.exception_guards import only_an_officer_ends_movement
from comity.contracts.escort.v4 import _amendments, _rulings
from comity.contracts.escort.v4 import _events as do
from comity.contracts.escort.v4 import _guards as guard
from comity.contracts.escort.v4._commit import commit
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.escort.v4._invariants import OUTCOMES, violations
from comity.contracts.escort.v4.payloads import REASONED, SCHEMAS
from comity.contracts.kernel.machine import (
    ABSENT,
    CARRIER,
    DECLARANT,
    ESEAL,
    OFFICER,
    SYSTEM,
    TERMINAL,
    TRUCK,
    AllowedSender,
    Context,
    DeadlineRule,
    Deadlines,
    Effect,
    Guard,
    Machine,
    Transition,
    Transitions,
    refusals,
    refuses,
)
from comity.contracts.kernel.outcome import Outcome

_Change = Callable[[Context, MovementDraft], None]
_Commit = Callable[[MovementDraft], Movement]


def _drafted(ctx: Context, change: _Change, kind: type[MovementDraft] = MovementDraft) -> MovementDraft:
    """Return the draft after the change. A guard and then the effect get the same one."""
    if ctx.looked_up is None:
        draft = kind(ctx, ctx.record or do.planned_record(ctx))
        change(ctx, draft)
        ctx.looked_up = draft
    found: MovementDraft = ctx.looked_up
    return found


def _effect(change: _Change, kind: type[MovementDraft], write: _Commit) -> Effect:
    def effect(ctx: Context) -> Movement:
        if "request" in ctx.payload:
            mark_planned(ctx)
        return write(_drafted(ctx, change, kind))

    return effect


def _invariants_after(change: _Change, kind: type[MovementDraft]) -> Guard:
    @refuses(*OUTCOMES, Outcome.AMENDMENT_CHANGES_NOTHING)
    def invariants_hold(ctx: Context) -> Outcome | None:
        """The result breaks no invariant that held before: goods are released, recognised and within what was declared,
        the liable parties can act, and vehicle, containers and seals are on no other movement.
        """
        draft = _drafted(ctx, change, kind)
        if draft.event == "amend" and draft.timeline == draft.before:
            return Outcome.AMENDMENT_CHANGES_NOTHING
        found = [] if ctx.payload.get("on_paper") else list(violations(draft))
        if found and draft.event not in ("plan", "start"):
            # What is already wrong must stay possible to record and to mend. An excess is stopped at the handover.
            known = {each[:2] for each in violations(MovementDraft(ctx))}
            found = [each for each in found if each[:2] not in known and (each.kind != "excess" or draft.has_crossed)]
        if found:
            ctx.detail = f"{found[0].subject} {found[0].detail}".strip()
        return found[0].outcome if found else None

    return invariants_hold


@refuses(*OUTCOMES, *refusals(documents.documents_allow_handover), Outcome.WEIGHING_MISSING)
def no_breach_follows(ctx: Context) -> Outcome | None:
    """A handover that ends a dispute breaks no invariant. Only `rule` can record a breach."""
    found = _drafted(ctx, _resolve).breaches
    ctx.detail = f"{found[0].subject} {found[0].detail}".strip() if found else None
    return found[0].outcome if found else None


def _resolve(ctx: Context, draft: MovementDraft) -> None:
    _rulings.resolve(draft, _rulings.breaches_of)


def _consent(ctx: Context, draft: MovementDraft) -> None:
    _amendments.consent(draft)


def _senders(side: Callable[[Context], bool], *roles: str) -> tuple[AllowedSender, ...]:
    return tuple(AllowedSender(role, side) for role in roles)


_CUSTODIAN, _CUSTOMS, _EITHER = by.OFFICER_WITH_CUSTODY, by.CUSTOMS_WITH_CUSTODY, by_3.OFFICER_OF_EITHER
_SEALERS = (*by.DEPARTURE, *by.DEPARTURE_TERMINAL)
_NEAR = _senders(guard.near, TERMINAL, OFFICER)
_REPORTERS = (AllowedSender(TRUCK, by.its_truck), AllowedSender(ESEAL, by.its_seal), *_NEAR)
_ANY_CUSTOMS = _senders(by.either, OFFICER, SYSTEM, TERMINAL)
_OPEN = (PLANNED, *JOURNEY, ENDED)
_ALL = (*_OPEN, CLOSED)
_SAME = ""  # as a target: the phase does not change
_CHECKED: Any = object()  # as a guard: the invariants are checked on the result
_NAMED = (guard.declarations_fit, guard.parties_are_known, guard.route_is_allowed)
_RESTATED = (*_NAMED, guard.new_seals_fit, _CHECKED)
_PLANNED = (
    guard_3.plan_has_goods_or_is_empty,
    guard_3.partner_is_known,
    *_NAMED,
    guard_2.mrn_is_of_departure_country,
    guard_2.corridor_is_narrow_enough,
)
_AFTER_STOP = guard.decision_follows_the_stop
_ANSWERED = (guard.findings_can_be_answered, _CHECKED)

# Event: phases, senders, change, next phases, guards.
_TABLE: dict[str, tuple[Any, ...]] = {
    "plan": ((ABSENT,), by.DEPARTURE, do.plan, (PLANNED,), *_PLANNED, request_is_open, _CHECKED),
    "load": ((PLANNED, DEPARTING), by_3.LOADING, do.load, (_SAME,), guard.declarations_fit),
    "seal": ((PLANNED,), _SEALERS, do.seal, (_SAME,), guard.new_seals_fit, _CHECKED),
    "start": ((PLANNED,), by.DEPARTURE, do.start, (DEPARTING,), _CHECKED, documents.documents_allow_start),
    "refuse_start": ((PLANNED,), by.DEPARTURE, do.refuse_start, (CLOSED,)),
    "reach_border": (
        (DEPARTING, OFFERED, RECEIVED),
        by_3.REACHING,
        do.reach_border,
        (_SAME,),
        guard_3.stand_in_gives_reason,
        guard_3.border_is_not_yet_reported,
    ),
    "offer": ((DEPARTING, OFFERED), by_3.LOADING, do.offer, (OFFERED,)),
    "accept": ((OFFERED,), by_3.RECEIVING, do.accept, (_SAME, RECEIVED, CLOSED)),
    "accept_with_differences": ((OFFERED,), by_3.RECEIVING, do.accept, (_SAME,), guard.lines_exist),
    "refuse_handover": ((OFFERED,), (*by.DESTINATION, *by.DESTINATION_TERMINAL), do.refuse_handover, (DEPARTING,)),
    "resolve": (
        (OFFERED,),
        _EITHER,
        _resolve,
        (_SAME, RECEIVED, ENDED, CLOSED),
        _AFTER_STOP,
        _rulings.signature_is_current,
        guard.new_seals_fit,
        no_breach_follows,
    ),
    "turn_back": ((DEPARTING, OFFERED), by.DEPARTURE[:1], do.turn_back, (ENDED,)),
    "arrive": ((RECEIVED,), by_3.RECEIVING, do.arrive, (_SAME, CLOSED)),
    "unload": (
        (RECEIVED,),
        by.DESTINATION,
        do.unload,
        (_SAME, ENDED, CLOSED),
        guard.declarations_fit,
        guard.new_seals_fit,
        guard.lines_exist,
    ),
    "forward": ((RECEIVED,), by.DESTINATION, do.forward, (_SAME, ENDED, CLOSED)),
    "discrepancy": ((ENDED,), by.DESTINATION, do.discrepancy, (_SAME,), guard.declarations_fit, guard.lines_exist),
    "recover": ((ENDED,), _CUSTOMS, do.recover, (_SAME,)),
    "discharge": ((ENDED,), _CUSTOMS, do.discharge, (CLOSED,), *_ANSWERED),
    "send_back": ((RECEIVED, ENDED), by.DESTINATION, do.send_back, (RETURNING,), *_RESTATED),
    "take_back": ((RETURNING,), by_3.TAKING_BACK, do.take_back, (ENDED,)),
    "incident": (JOURNEY, _REPORTERS, do.incident, (_SAME, ENDED), guard.reporter_may_know),
    "resume": (JOURNEY, _senders(guard.custody_or_stopped_it, OFFICER), do.resume, (_SAME,), _AFTER_STOP, *_RESTATED),
    "abort": (JOURNEY, _CUSTODIAN, do.abort, (ENDED,), _AFTER_STOP),
    "resolve_overdue": (
        (DEPARTING, RECEIVED),
        _CUSTOMS,
        do.resolve_overdue,
        (_SAME, ENDED),
        _AFTER_STOP,
        only_an_officer_ends_movement,
        guard.route_is_allowed,
    ),
    "reroute": ((PLANNED, DEPARTING), by.DEPARTURE, do.amend, (_SAME,), guard.route_is_allowed),
    "give_up": (_OPEN, _EITHER, do.give_up, (ENDED, CLOSED), guard.movement_is_abandoned, _CHECKED),
    "undo": (_ALL, _senders(guard.decided_last, OFFICER), do.undo, _OPEN, guard.decision_can_be_undone, _CHECKED),
    "seen": (_ALL, by_3.OBSERVERS, do.seen, (_SAME,)),
    "read": (_ALL, by_3.OBSERVERS, do.reading, (_SAME,), guard.lines_exist),
    "answer": (_OPEN, _EITHER, do.answer_findings, (_SAME,), *_ANSWERED),
    "amend": (_OPEN, _CUSTODIAN, do.amend, (_SAME,), *_RESTATED),
    "consent": (_OPEN, _senders(guard.nominee, CARRIER, DECLARANT), _consent, (_SAME,), _rulings.signature_is_current),
    "note": (_ALL, _ANY_CUSTOMS, do.note, (_SAME,), guard.note_refers_to_what_exists),
}
# A terminal may report an observation from any post.
_AT_ANY_POST = ("incident", "seen", "read", "note")


def _rows(
    event: str,
    phases: tuple[str, ...],
    who: Any,
    change: _Change,
    to: Any,
    *named: Any,
    kind: type[MovementDraft] = MovementDraft,
    write: _Commit = commit,
) -> Transitions:
    """Return the rows of an event, whose `change` is made on a draft of this `kind` and committed by `write`."""
    guards = [_invariants_after(change, kind) if each is _CHECKED else each for each in named]
    if event in REASONED:
        guards.insert(0, guard.reason_is_given)
    if event in guard.EVENTS_WITH_OCCASION:
        guards.insert(0, guard.has_occasion(event))
    if event not in _AT_ANY_POST and any(each.role == TERMINAL for each in who):
        guards.insert(0, by_3.terminal_is_on_route)
    rows = {}
    for phase in phases:
        targets = [each or phase for each in to]
        if phase == OFFERED and event in ("amend", "resume"):  # a changed load must be offered again
            targets.append(DEPARTING)
        rows[phase, event] = Transition(who, _effect(change, kind, write), tuple(targets), tuple(guards))
    return rows


_RULED = (DEPARTING, RECEIVED, ENDED, CLOSED)
_RULING = (guard.reason_is_given, _rulings.ruling_is_possible, _rulings.signature_is_current)

TRANSITIONS_4: Transitions = {
    **{place: row for event, entry in _TABLE.items() for place, row in _rows(event, *entry).items()},
    **{
        (phase, "position"): Transition(by_3.TRUCKS, do.position, (phase,), (guard.report_is_timely,))
        for phase in _ALL[1:]
    },
    **_rows("accept", (DEPARTING,), by_3.RECEIVING, do.accept_without_offer, (_SAME,), guard.gate_was_offline),
    **{(phase, "control"): Transition(_ANY_CUSTOMS, control, (phase,)) for phase in _ALL},
    **{
        (phase, "rule"): Transition(_EITHER, _rulings.rule, tuple(dict.fromkeys((phase, *_RULED))), _RULING)
        for phase in _ALL
    },
}

DEADLINES_4 = {
    DEPARTING: DeadlineRule(DEPARTING, "time limit of the leg to the border passed", do.lapse),
    OFFERED: DeadlineRule(DEPARTING, "offer lapsed", do.lapse),
    RECEIVED: DeadlineRule(RECEIVED, "time limit of the leg to the destination passed", do.lapse),
}

PHASES = {
    PLANNED: "planned, and being loaded and sealed; the containers are reserved",
    DEPARTING: "on its way to the border, or waiting there",
    OFFERED: "the departure side has offered the goods",
    RECEIVED: "custody and liability have passed to the destination side",
    RETURNING: "on its way back; the destination side has custody until the departure side has the goods",
    ENDED: "unloaded, returned or lost; not yet accounted for",
    CLOSED: "discharged or cancelled; the guarantee is released",
}


def _phase(record: Movement, payload: Mapping[str, Any]) -> str | Outcome:
    return (record.timeline or timeline_of(record)).phase


_NOT_ALLOWED = Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
ESCORT_4 = replace(
    ESCORT_3,
    version=4,
    machines=(
        Machine("movement", TRANSITIONS_4, _phase, _NOT_ALLOWED, PHASES, ends=(CLOSED,), corrections=("undo", "rule")),
    ),
    schemas=SCHEMAS,
    deadlines=Deadlines("movement", lambda movement: movement.deadline_s, DEADLINES_4),
    listing=LISTING,
)
