"""Only the side that has the vehicle changes facts about it.

What the other side reports is recorded and compared as usual. Each difference becomes a finding that the side with
custody answers, so the record follows it only if that side confirms it.
"""

from __future__ import annotations

from comity.contracts.escort import record as states
from comity.contracts.escort.timeline import HELD, RECEIVED, VEHICLE_CHANGED, Finding, Timeline
from comity.contracts.escort.v4 import _events as v4
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.escort.v4._readings import find, read
from comity.contracts.kernel.machine import ESEAL, OFFICER, TRUCK, Context

LEFT = "left"


def has_vehicle(timeline: Timeline, authority: str) -> bool:
    """Return whether a side has custody, or the vehicle stands at the line, where both sides can reach it."""
    return timeline.custody[-1].authority == authority or timeline.milestone in (states.AT_BORDER, states.OFFERED)


def _find_for_custodian(draft: MovementDraft, kind: str, subject: str) -> None:
    reporter, draft.authority = draft.authority, draft.timeline.custody[-1].authority
    find(draft, kind, subject)
    draft.authority = reporter


def read_from_afar(draft: MovementDraft) -> None:
    """Record and compare a reading in the name of the side with custody, and keep nothing of it but the findings."""
    timeline, before, extension = draft.timeline, draft.timeline.copy(), draft.extension
    reporter, draft.authority = draft.authority, timeline.custody[-1].authority
    read(draft)
    draft.authority, draft.extension = reporter, extension
    for name in ("measures", "lots", "assumed_tare_g", "weighed_by", "count_is_final"):
        setattr(timeline, name, getattr(before, name))
    timeline.readings = (*timeline.readings[:-1], timeline.readings[-1]._replace(authority=reporter))


def _check_return(ctx: Context, draft: MovementDraft) -> None:
    """Gates see across the line, but a departure side that has the vehicle after the handover has found it."""
    timeline = draft.timeline
    has_it = ctx.payload.get("here", OFFICER in ctx.issuer.roles) and not ctx.payload.get("vehicle_left")
    if has_it and timeline.milestone == states.HANDED_OVER and not timeline.vehicle_left:
        find(draft, "out_of_place")


def reading(ctx: Context, draft: MovementDraft) -> None:
    if has_vehicle(draft.timeline, draft.authority):
        v4.reading(ctx, draft)
        return
    read_from_afar(draft)
    v4._check_place(ctx, draft)
    _check_return(ctx, draft)


def seen(ctx: Context, draft: MovementDraft) -> None:
    v4.seen(ctx, draft)
    timeline, known = draft.timeline, draft.record.extension.containers_left
    if ctx.payload.get("here") and draft.authority == draft.plan.destination and not draft.has_crossed:
        find(draft, "out_of_place")
    if has_vehicle(timeline, draft.authority):
        return
    for container in draft.extension.containers_left:
        if container not in known:
            _find_for_custodian(draft, LEFT, container)
    # A vehicle that has arrived is free already.
    if timeline.vehicle_left > draft.before.vehicle_left and timeline.milestone != states.ARRIVED:
        _find_for_custodian(draft, LEFT, "")
    draft.amend_extension(containers_left=known)
    timeline.vehicle_left = draft.before.vehicle_left
    del draft.changes["position"]
    _check_return(ctx, draft)


def follow_departure(draft: MovementDraft, finding: Finding) -> None:
    """Free the vehicle or container that a confirmed finding saw leaving."""
    if draft.timeline.phase != RECEIVED:
        return
    if not finding.subject:
        draft.timeline.vehicle_left = 1
    left = {*draft.extension.containers_left, finding.subject}
    draft.amend_extension(containers_left=tuple(each for each in draft.plan.containers if each in left))


def incident(ctx: Context, draft: MovementDraft) -> None:
    is_near = has_vehicle(draft.timeline, draft.authority) or not {TRUCK, ESEAL}.isdisjoint(ctx.issuer.roles)
    v4.incident(ctx, draft)
    if is_near:
        return
    for old, new in zip(draft.record.seals, draft.seals, strict=True):
        if old != new:
            _find_for_custodian(draft, "seal_broken", old.id)
    draft.seals = draft.record.seals
    draft.set_flag(VEHICLE_CHANGED, VEHICLE_CHANGED in draft.before.flags)
    del draft.changes["position"]


def resume(ctx: Context, draft: MovementDraft) -> None:
    if has_vehicle(draft.timeline, draft.authority):
        v4.resume(ctx, draft)
    else:
        draft.set_flag(HELD, False)
        draft.step("resumed")
