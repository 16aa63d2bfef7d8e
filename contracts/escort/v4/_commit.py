"""Commits a draft: the only place that records steps, runs the time limit, derives the released fields, and updates
indexes, declarations and documents.
"""

from __future__ import annotations

from collections.abc import Sequence

from comity.contracts.escort import course as c
from comity.contracts.escort import record as m
from comity.contracts.escort.record import Custody, Movement, movement_key
from comity.contracts.escort.record_extension import EMPTY_EXTENSION
from comity.contracts.escort.required_documents import update_documents
from comity.contracts.escort.v1_2.payloads import MAX_FINDINGS
from comity.contracts.escort.v4._draft import Draft
from comity.contracts.escort.v4._reservations import book_goods, update_claims
from comity.contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline

_JOURNEY_IS_OVER = frozenset((m.ARRIVED, m.UNLOADED, m.DISCREPANCY, m.RETURNED, m.ABORTED, m.DISCHARGED))
_RESTARTING = frozenset((c.DISPUTED, c.LATE))
_TIMED = frozenset((m.STARTED, m.OFFERED, m.HANDED_OVER))


def _texts(findings: Sequence[c.Finding]) -> tuple[str, ...]:
    return tuple(each.text() for each in findings[-MAX_FINDINGS:])


def commit(draft: Draft) -> Movement:
    """Write everything that follows from the changes, and return the new record."""
    record, course, changes = draft.record, draft.course, draft.changes
    if course.findings:
        draft.set_flag(c.FINDING, bool(course.open_findings()))
    if course.nominees and course.custody[-1].authority != draft.before.custody[-1].authority:
        course.nominees = ()  # the side that named them no longer answers for the goods
    state = course.released_state()
    if draft.new_steps:
        _record_steps(draft, state)
    if course.milestone in _TIMED or record.deadline_s is not None or record.remaining_s is not None:
        _run_time_limit(draft)
    _derive_released_fields(draft, state)
    book_goods(draft)
    update_claims(draft)
    after = record.amended(
        plan=draft.plan,
        seals=draft.seals,
        truck=draft.truck,
        vehicle=draft.vehicle,
        particulars=None if draft.more is EMPTY_EXTENSION else draft.more,
        course=course.freeze(draft.before),
        **changes,
    )
    before = draft.before
    stays = course.phase == before.phase or (course.phase in c.JOURNEY and before.phase in c.JOURNEY)
    if not (stays and course.custody is before.custody and (course.lots is before.lots or course.phase == c.PLANNED)):
        update_documents(draft.working, draft.parameters, draft.time_ms, record, after)
    return after


def _record_steps(draft: Draft, state: str) -> None:
    course, before, statement = draft.course, draft.before, draft.statement or None
    for what, happened_ms in draft.new_steps:
        step = c.Step(draft.event, what, state, draft.by, statement, happened_ms, draft.time_ms)
        course.steps = c.appended(course.steps, step)
    course.undo = None
    if draft.undoable and statement and (before.milestone != course.milestone or before.flags != course.flags):
        seal_states = tuple([seal.state for seal in draft.record.seals])
        deadline_s = draft.record.deadline_s
        course.undo = c.Undo(statement, draft.authority, before.milestone, before.flags, seal_states, deadline_s)


def _run_time_limit(draft: Draft) -> None:
    """Start a limit on each leg, offer and dispute. It pauses while the movement is held."""
    record, course, before = draft.record, draft.course, draft.before
    now_s, limit_s = ceil_s(draft.time_ms), draft.limit_s
    same = before.milestone == course.milestone and _RESTARTING.isdisjoint({*before.flags} ^ {*course.flags})
    if course.milestone not in _TIMED or c.LATE in course.flags:
        limit_s = None
    elif limit_s is None and not same:
        limit_s = _full_limit_s(draft)
    elif limit_s is None:
        if (c.HELD in before.flags) == (c.HELD in course.flags):
            return
        limit_s = record.remaining_s if record.deadline_s is None else record.deadline_s - now_s
    key = movement_key(draft.plan.mrn)
    if record.deadline_s is not None:
        cancel_deadline(draft.working, record.deadline_s, key)
    if limit_s is None or c.HELD in course.flags:
        draft.changes.update(deadline_s=None, remaining_s=limit_s)
    else:
        draft.changes.update(deadline_s=set_deadline(draft.working, now_s + max(0, limit_s), key), remaining_s=None)


def _full_limit_s(draft: Draft) -> int:
    if draft.course.milestone == m.OFFERED:
        return draft.parameters.dispute_s if c.DISPUTED in draft.course.flags else draft.parameters.offer_lapse_s
    if draft.course.milestone == m.STARTED:
        return draft.plan.limit_to_border_s
    return draft.plan.limit_to_destination_s or draft.parameters.leg_limit_s


def _derive_released_fields(draft: Draft, state: str) -> None:
    """Keep the fields that programs written for version 3 read."""
    record, course, changes = draft.record, draft.course, draft.changes
    if state != record.state:
        changes.update(state=state, since_ms=draft.time_ms, since_statement=draft.statement or None, by=draft.by)
    if course.flags or draft.before.flags:
        in_dispute = c.DISPUTED in course.flags and state == m.HELD
        stopped = state in (m.HELD, m.OVERDUE, m.RECOVERY)
        changes["came_from"] = m.DISPUTED if in_dispute else course.milestone if stopped else ""
        changes["vehicle_changed"] = c.VEHICLE_CHANGED in course.flags
    if course.milestone != draft.before.milestone:
        over = course.milestone in _JOURNEY_IS_OVER
        changes["journey_ended_ms"] = (record.journey_ended_ms or draft.time_ms) if over else None
        frees = course.milestone == m.DISCHARGED or (course.phase == c.CLOSED and draft.more.guarantee)
        changes["guarantee_free_ms"] = draft.time_ms if frees else None
        if course.phase == c.DEPARTING:
            changes["offer"] = None
    if course.custody is not draft.before.custody:
        now = course.custody[-1]
        changes["custody"] = Custody(now.authority, now.liable, now.happened_ms, now.statement)
    if course.findings is not draft.before.findings:
        changes["findings"] = _texts([each for each in course.findings if each.verdict != c.MISREAD])
        changes["differences"] = _texts(course.open_findings())
    if record.before is not None:
        changes["before"] = None
    if "reason" in draft.payload or "reason_code" in draft.payload:
        course.reason_code = draft.payload.get("reason_code", "")
        changes["reason"] = draft.payload.get("reason", course.reason_code)
