"""Who may send each event of `escort` version 4, and the conditions that it must meet.

No guard looks at what a reading says. `_invariants` has the conditions on the result of a decision.
"""

from __future__ import annotations

from typing import Any

from comity.contracts.declaration.record import load_declaration
from comity.contracts.escort import record as states
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.incidents import ABORTED, INCIDENTS_3
from comity.contracts.escort.record import Movement
from comity.contracts.escort.timeline import (
    BREACH,
    DEPARTING,
    DISPUTED,
    FINDING,
    HELD,
    LATE,
    OFFERED,
    PLANNED,
    RECOVERY,
)
from comity.contracts.escort.v1_2 import late_reports
from comity.contracts.escort.v1_2 import sides as by
from comity.contracts.escort.v1_2.payloads import MAX_SEALS
from comity.contracts.escort.v3.guards import new_seals, place_of
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.escort.v4._readings import answerable
from comity.contracts.kernel.machine import CARRIER, DECLARANT, ESEAL, OFFICER, TERMINAL, TRUCK, Context, refuses
from comity.contracts.kernel.notes import note_fault
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.registry.record import load_authority, load_participant

MAX_PARTED = 100  # declarations that have left one movement
_NAME_DECLARATIONS = frozenset(("declarations", "taken_off", "shares", "by_declaration"))

# Sides.


def near(ctx: Context) -> bool:
    """The side that has custody; both sides at the border, on the way back, and if it is found out of place."""
    timeline = timeline_of(ctx.record)
    both = timeline.milestone in (states.AT_BORDER, states.OFFERED, states.SENT_BACK)
    return (
        by.either(ctx) if both or any(f.kind == "out_of_place" for f in timeline.open_findings()) else by.custody(ctx)
    )


def custody_or_stopped_it(ctx: Context) -> bool:
    """The side that has custody; where both sides are near it, also the side that stopped it."""
    if by.custody(ctx):
        return True
    last = load_participant(ctx.working, ctx.record.by)
    return near(ctx) and last is not None and last.authority == ctx.issuer.authority


def decided_last(ctx: Context) -> bool:
    """The side that decided last; if a device stopped the movement, the side that has custody."""
    undo = timeline_of(ctx.record).undo
    return by.either(ctx) if undo is None else undo.authority == ctx.issuer.authority


def nominee(ctx: Context) -> bool:
    """The party that an amendment names as carrier or receiver."""
    return any(party == ctx.issuer.id for _, party in timeline_of(ctx.record).nominees)


# What a plan or an amendment names.


def _sides(ctx: Context) -> tuple[str, str]:
    if ctx.record is not None:
        return ctx.record.plan.departure, ctx.record.plan.destination
    named = ctx.payload["declarations"]
    first = load_declaration(ctx.working, named[0]) if named else None
    return ctx.issuer.authority, ctx.payload.get("partner", "") if first is None else first.partner


@refuses(
    Outcome.MOVEMENT_DECLARATION_UNKNOWN,
    Outcome.DECLARATION_HOME_DIFFERS,
    Outcome.DECLARATION_PARTNER_DIFFERS,
    Outcome.DECLARATION_NOT_ON_MOVEMENT,
    Outcome.MOVEMENT_LIMIT_REACHED,
)
def declarations_fit(ctx: Context) -> Outcome | None:
    """The declarations go from the departure side to the destination side. None is added after the handover."""
    payload, record = ctx.payload, ctx.record
    for ucr in payload.get("declarations", ()):
        declaration = load_declaration(ctx.working, ucr)
        if declaration is None:
            return Outcome.MOVEMENT_DECLARATION_UNKNOWN
        departure, destination = _sides(ctx)
        if declaration.home != departure:
            return Outcome.DECLARATION_HOME_DIFFERS
        if declaration.partner != destination:
            return Outcome.DECLARATION_PARTNER_DIFFERS
    if record is None or _NAME_DECLARATIONS.isdisjoint(payload):
        return None
    aboard, named = {ucr for ucr, _ in record.plan.declarations}, {*payload.get("declarations", ())}
    may_add = timeline_of(record).phase in (PLANNED, DEPARTING, OFFERED)
    fits = (may_add or named <= aboard) and aboard.issuperset(payload.get("taken_off", ()))
    fits = fits and all(each["ucr"] in (named or aboard) for each in payload.get("shares", ()))
    if not fits or any(each["ucr"] not in record.came_with() for each in payload.get("by_declaration", ())):
        return Outcome.DECLARATION_NOT_ON_MOVEMENT
    return Outcome.MOVEMENT_LIMIT_REACHED if named - aboard and len(record.extension.parted) > MAX_PARTED else None


_PARTIES = (
    ("truck", {TRUCK}, Outcome.TRUCK_UNKNOWN),
    ("carrier", {CARRIER}, Outcome.CARRIER_UNKNOWN),
    ("receiver", {CARRIER, DECLARANT}, Outcome.RECEIVER_UNKNOWN),
)


@refuses(*(outcome for _, _, outcome in _PARTIES))
def parties_are_known(ctx: Context) -> Outcome | None:
    """Truck, carrier and receiver are enrolled in their roles, by either side. A plan for goods names a receiver, and
    one for an unmanned vehicle its computer.
    """
    payload = ctx.payload
    for name, roles, outcome in _PARTIES:
        if name in payload:
            party = load_participant(ctx.working, payload[name])
            if party is None or roles.isdisjoint(party.roles):
                return outcome
        elif ctx.record is None and not payload.get("manned" if name == "truck" else "empty"):
            return outcome
    return None


@refuses(Outcome.POST_NOT_ALLOWED, Outcome.LEG_LIMIT_MISSING, Outcome.LEG_LIMIT_TOO_LONG)
def route_is_allowed(ctx: Context) -> Outcome | None:
    """Each post is in the parameter `posts`, lies on its own side, and is not passed yet. Each leg has a time limit
    that the authorities allow.
    """
    payload = ctx.payload
    for position, name in enumerate(("exit_post", "entry_post")):
        if name in payload:
            authority, place = load_authority(ctx.working, _sides(ctx)[position]), place_of(payload[name])
            passed = ctx.record is not None and ctx.record.custody.authority != ctx.record.plan.departure
            if (
                passed
                or authority is None
                or place.code not in ctx.parameters.posts
                or place.country != authority.country
            ):
                return Outcome.POST_NOT_ALLOWED
    needs_second = ctx.record is None and not payload.get("empty") and "limit_to_destination_s" not in payload
    if needs_second or (payload.get("decision") == "continue" and "limit_s" not in payload):
        return Outcome.LEG_LIMIT_MISSING
    limits = [payload.get(name, 0) for name in ("limit_s", "limit_to_border_s", "limit_to_destination_s")]
    return Outcome.LEG_LIMIT_TOO_LONG if max(limits) > ctx.parameters.leg_limit_s else None


@refuses(Outcome.SEAL_LIMIT_REACHED, Outcome.SEAL_CONTAINER_NOT_ON_MOVEMENT, Outcome.SEAL_DEVICE_UNKNOWN)
def new_seals_fit(ctx: Context) -> Outcome | None:
    """New seals close the movement's containers, their devices are enrolled, and there are not too many."""
    entries = new_seals(ctx)
    if not entries:
        return None
    if len({*(seal.id for seal in ctx.record.seals), *(each["id"] for each in entries)}) > MAX_SEALS:
        return Outcome.SEAL_LIMIT_REACHED
    containers = ctx.payload.get("containers", ctx.record.plan.containers)
    for entry in entries:
        if "container" in entry and entry["container"] not in containers:
            return Outcome.SEAL_CONTAINER_NOT_ON_MOVEMENT
        if "device" in entry:
            device = load_participant(ctx.working, entry["device"])
            if device is None or ESEAL not in device.roles:
                return Outcome.SEAL_DEVICE_UNKNOWN
    return None


@refuses(Outcome.MANIFEST_LINE_UNKNOWN)
def lines_exist(ctx: Context) -> Outcome | None:
    """A finding by line names a line of the manifest."""
    if "by_line" not in ctx.payload:
        return None
    manifest = timeline_of(ctx.record).manifest
    lines = 0 if manifest is None else manifest[1]
    return Outcome.MANIFEST_LINE_UNKNOWN if any(each["line"] > lines for each in ctx.payload["by_line"]) else None


@refuses(Outcome.REASON_MISSING)
def reason_is_given(ctx: Context) -> Outcome | None:
    """There is a reason in words, or a reason code other than `other`."""
    given = "reason" in ctx.payload or ctx.payload.get("reason_code", "other") != "other"
    return None if given else Outcome.REASON_MISSING


@refuses(Outcome.MOVEMENT_NOTE_REFERENCE_UNKNOWN)
def note_refers_to_what_exists(ctx: Context) -> Outcome | None:
    """A record of this ledger that the note refers to exists, and so does the pending note that it settles."""
    ctx.detail = note_fault(ctx, timeline_of(ctx.record).notes)
    return None if ctx.detail is None else Outcome.MOVEMENT_NOTE_REFERENCE_UNKNOWN


# When a decision is due.

_IS_DUE: dict[str, Any] = {
    "start": lambda record, timeline: timeline.milestone == states.SEALED or record.extension.empty,
    "arrive": lambda record, timeline: timeline.milestone != states.ARRIVED,
    "resolve": lambda record, timeline: DISPUTED in timeline.flags,
    "resume": lambda record, timeline: HELD in timeline.flags or FINDING in timeline.flags,
    "abort": lambda record, timeline: bool(timeline.flags),
    "resolve_overdue": lambda record, timeline: LATE in timeline.flags,
    "recover": lambda record, timeline: RECOVERY not in timeline.flags,
    "discrepancy": lambda record, timeline: record.custody.authority == record.plan.destination,
    "send_back": lambda record, timeline: record.custody.authority == record.plan.destination,
}
EVENTS_WITH_OCCASION = tuple(_IS_DUE)


def has_occasion(event: str) -> Any:
    @refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
    def has_occasion(ctx: Context) -> Outcome | None:
        """The milestone and the flags call for it: goods start once sealed, only what is stopped resumes, and so on."""
        return None if _IS_DUE[event](ctx.record, timeline_of(ctx.record)) else Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED

    return has_occasion


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def gate_was_offline(ctx: Context) -> Outcome | None:
    """A terminal signed it more than `iat_skew_soft_s` ago, so it cannot wait for an offer any more."""
    is_gate = TERMINAL in ctx.issuer.roles
    late = is_gate and ctx.time_ms > (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000
    return None if late else Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


@refuses(Outcome.DECISION_BEFORE_STOP)
def decision_follows_the_stop(ctx: Context) -> Outcome | None:
    """The decision was signed after the last stop or finding happened, with a tolerance of `iat_skew_soft_s`."""
    steps = timeline_of(ctx.record).steps
    stops = [step.happened_ms for step in steps if step.what in ("held", "found", "late") and not step.void]
    signed_ms = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000
    return Outcome.DECISION_BEFORE_STOP if signed_ms < max(stops, default=ctx.record.since_ms) else None


@refuses(Outcome.OFFICER_NEEDED, Outcome.FINDING_NOT_OPEN, Outcome.FINDING_OF_OTHER_SIDE)
def findings_can_be_answered(ctx: Context) -> Outcome | None:
    """The findings that it closes are open, and an officer of this side may answer them. A discharge closes all,
    and needs an officer after a breach too.
    """
    found = {each.number for each in timeline_of(ctx.record).open_findings()}
    if (found or BREACH in timeline_of(ctx.record).flags) and OFFICER not in ctx.issuer.roles:
        return Outcome.OFFICER_NEEDED
    named = {*ctx.payload.get("findings", found)}
    if not named <= found:
        return Outcome.FINDING_NOT_OPEN
    return None if named <= {each.number for each in answerable(MovementDraft(ctx))} else Outcome.FINDING_OF_OTHER_SIDE


@refuses(Outcome.INCIDENT_REPORTER_NOT_ALLOWED, Outcome.SEAL_OF_OTHER_DEVICE)
def reporter_may_know(ctx: Context) -> Outcome | None:
    """The sender's role may report this code. A seal reports only about itself, and only an officer of the side with
    custody reports a total loss.
    """
    rule, roles = INCIDENTS_3[ctx.payload["code"]], ctx.issuer.roles
    if not any(role in roles for role in rule.reporters) or (rule.consequence == ABORTED and not by.custody(ctx)):
        return Outcome.INCIDENT_REPORTER_NOT_ALLOWED
    named = [seal for seal in ctx.record.seals if seal.id == ctx.payload.get("seal")]
    return Outcome.SEAL_OF_OTHER_DEVICE if ESEAL in roles and named and named[0].device != ctx.issuer.id else None


@refuses(Outcome.DECISION_STANDS)
def decision_can_be_undone(ctx: Context) -> Outcome | None:
    """It names the last decision, and that one passed no custody, restated nothing and answered no finding."""
    undo = timeline_of(ctx.record).undo
    return None if undo is not None and undo.statement == ctx.payload["statement"] else Outcome.DECISION_STANDS


@refuses(Outcome.DECISION_STILL_AWAITED)
def movement_is_abandoned(ctx: Context) -> Outcome | None:
    """Nothing was decided, read, inspected or noted about the movement for longer than `silence_s`."""
    record: Movement = ctx.record
    timeline = timeline_of(record)
    times = [
        each.recorded_ms for entries in (timeline.steps, timeline.readings, timeline.notes) for each in entries[-1:]
    ]
    times += [record.since_ms, *(each[3] for each in record.extension.controls)]
    return None if ctx.time_ms - max(times) > ctx.parameters.silence_s * 1000 else Outcome.DECISION_STILL_AWAITED


@refuses(Outcome.REPORT_AFTER_JOURNEY, Outcome.REPORT_TOO_LATE)
def report_is_timely(ctx: Context) -> Outcome | None:
    """A report is about the truck's own part of the journey, which ended at most `late_report_s` ago."""
    if ctx.record.state in late_reports.UNDER_WAY and ctx.record.truck == ctx.issuer.id:
        return None
    return late_reports.report_is_of_its_journey(ctx) or late_reports.report_is_not_too_late(ctx)
