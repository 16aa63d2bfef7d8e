"""The working copy of a movement, which a statement or a deadline changes and then commits.

Changing a draft writes nothing, so a guard can check the result before it is accepted. `commit` is the only place that
derives the released fields, runs the time limit, and updates indexes, declarations and documents.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, cast

from comity.contracts.declaration.record import Declaration, load_declaration
from comity.contracts.escort import course as c
from comity.contracts.escort import record as m
from comity.contracts.escort.changeover import course_of
from comity.contracts.escort.record import Custody, Movement, movement_key
from comity.contracts.escort.record_extension import EMPTY_EXTENSION
from comity.contracts.escort.required_documents import update_documents
from comity.contracts.escort.v1_2.payloads import MAX_FINDINGS
from comity.contracts.escort.v4._reservations import book_goods, update_claims
from comity.contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity.contracts.kernel.machine import DEADLINE, Context, DeadlineContext
from comity.contracts.kernel.outcome import Outcome

_JOURNEY_IS_OVER = frozenset((m.ARRIVED, m.UNLOADED, m.DISCREPANCY, m.RETURNED, m.ABORTED, m.DISCHARGED))
_RESTARTING = frozenset((c.DISPUTED, c.LATE))
_TIMED = frozenset((m.STARTED, m.OFFERED, m.HANDED_OVER))


def _texts(findings: Sequence[c.Finding]) -> tuple[str, ...]:
    return tuple(each.text() for each in findings[-MAX_FINDINGS:])


class Violation(NamedTuple):
    """An invariant that a draft breaks."""

    kind: str  # a kind of finding
    subject: str
    outcome: Outcome
    detail: str = ""


class Draft:
    """A movement while it is being changed. `record` stays as it was; `changes` has its new fields."""

    def __init__(self, ctx: Context | DeadlineContext, record: Movement | None = None) -> None:
        self.working, self.parameters, self.time_ms = ctx.working, ctx.parameters, ctx.time_ms
        self.record: Movement = record or ctx.record
        self.before = course_of(self.record)
        self.course = self.before.copy()
        self.plan, self.seals, self.more = self.record.plan, self.record.seals, self.record.more
        self.truck, self.vehicle = self.record.truck, self.record.vehicle
        self.changes: dict[str, Any] = {}
        self.limit_s: int | None = None  # a new time limit from now
        self.undoable = True
        self.breaches: Sequence[Violation] = ()  # those that a ruling has just found
        self.happened_ms = ctx.time_ms
        self._steps: list[tuple[str, int]] = []
        self.payload: Mapping[str, Any] = {}
        self.event, self.by, self.authority, self.statement = DEADLINE, DEADLINE, "", b""
        if isinstance(ctx, Context):
            self.payload, self.statement = ctx.payload, ctx.statement.id
            self.event, self.by, self.authority = ctx.statement.kind[7:], ctx.issuer.id, ctx.issuer.authority
            # A statement that was signed offline happened when it was signed, but not before what it follows.
            if ctx.time_ms > (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000:
                self.happened_ms = max(ctx.statement.iat_s * 1000, self.course.moved_ms)

    @property
    def stamp(self) -> tuple[str, bytes, int, int]:
        return self.by, self.statement, self.happened_ms, self.time_ms

    @property
    def reason(self) -> tuple[str, str]:
        """The statement's reason code and its words."""
        payload = self.payload
        return payload.get("reason_code", ""), c.shortened(payload.get("reason", payload.get("note", "")))

    @property
    def has_crossed(self) -> bool:
        """Whether the destination side has custody."""
        return self.course.custody[-1].authority == self.plan.destination

    def declaration(self, ucr: str) -> Declaration:
        return cast(Declaration, load_declaration(self.working, ucr))

    def aboard(self) -> list[c.Lot]:
        return [lot for lot in self.course.lots if lot.place == c.ABOARD]

    def set_more(self, **changes: Any) -> None:
        self.more = self.more.amended(**changes)

    def set_flag(self, flag: str, is_set: bool = True) -> None:
        flags = self.course.flags
        if is_set != (flag in flags):
            self.course.flags = tuple(sorted({*flags} ^ {flag}))

    def step(self, what: str, happened_ms: int | None = None) -> None:
        self._steps.append((what, self.happened_ms if happened_ms is None else happened_ms))

    def move(self, milestone: str, what: str = "") -> None:
        """Reach a milestone. This ends a dispute and a delay; the end of the journey also ends a hold."""
        course = self.course
        course.milestone, course.phase, course.moved_ms = milestone, c.PHASE_OF[milestone], self.happened_ms
        if course.flags:
            self.end_delay(self.happened_ms)
            stay = (
                (c.FINDING, c.BREACH, c.HELD, c.VEHICLE_CHANGED) if course.phase in c.JOURNEY else (c.FINDING, c.BREACH)
            )
            course.flags = tuple(each for each in course.flags if each in stay)
        if what:
            self.step(what)

    def end_delay(self, time_ms: int) -> None:
        if c.LATE in self.course.flags:
            self.set_flag(c.LATE, False)
            self.set_more(late_s=self.more.late_s + max(0, time_ms - (self.course.late_since_ms or time_ms)) // 1000)

    def pass_custody(self, authority: str, liable: str) -> None:
        periods = self.course.custody
        happened_ms = max(self.happened_ms, periods[-1].happened_ms)
        period = c.CustodyPeriod(authority, liable, self.statement, happened_ms, self.time_ms)
        self.course.custody, self.undoable = c.appended(periods, period), False

    def preview(self) -> Movement:
        """Return the record with the load and the vehicle of this draft, for checks that take a record."""
        parts = {"plan": self.plan, "seals": self.seals, "truck": self.truck, "vehicle": self.vehicle}
        return self.record.amended(course=self.course, particulars=self.more, **parts)

    def commit(self) -> Movement:
        """Write everything that follows from the changes, and return the new record."""
        record, course, changes = self.record, self.course, self.changes
        if course.findings:
            self.set_flag(c.FINDING, bool(course.open_findings()))
        state = course.released_state()
        if self._steps:
            self._record_steps(state)
        self._run_time_limit()
        self._derive_released_fields(state)
        book_goods(self)
        update_claims(self)
        after = record.amended(
            plan=self.plan,
            seals=self.seals,
            truck=self.truck,
            vehicle=self.vehicle,
            particulars=None if self.more is EMPTY_EXTENSION else self.more,
            course=course.freeze(self.before),
            **changes,
        )
        update_documents(self.working, self.parameters, self.time_ms, record, after)
        return after

    def _record_steps(self, state: str) -> None:
        course, before, statement = self.course, self.before, self.statement or None
        for what, happened_ms in self._steps:
            step = c.Step(self.event, what, state, self.by, statement, happened_ms, self.time_ms)
            course.steps = c.appended(course.steps, step)
        course.undo = None
        if self.undoable and statement and (before.milestone != course.milestone or before.flags != course.flags):
            seal_states = tuple([seal.state for seal in self.record.seals])
            deadline_s = self.record.deadline_s
            course.undo = c.Undo(statement, self.authority, before.milestone, before.flags, seal_states, deadline_s)

    def _run_time_limit(self) -> None:
        """Start a limit on each leg, offer and dispute. It pauses while the movement is held."""
        record, course, before = self.record, self.course, self.before
        if course.milestone not in _TIMED and record.deadline_s is None and record.remaining_s is None:
            return
        now_s, limit_s = ceil_s(self.time_ms), self.limit_s
        same = before.milestone == course.milestone and _RESTARTING.isdisjoint({*before.flags} ^ {*course.flags})
        if course.milestone not in _TIMED or c.LATE in course.flags:
            limit_s = None
        elif limit_s is None and not same:
            limit_s = self._full_limit_s()
        elif limit_s is None:
            if (c.HELD in before.flags) == (c.HELD in course.flags):
                return
            limit_s = record.remaining_s if record.deadline_s is None else record.deadline_s - now_s
        key = movement_key(self.plan.mrn)
        if record.deadline_s is not None:
            cancel_deadline(self.working, record.deadline_s, key)
        if limit_s is None or c.HELD in course.flags:
            self.changes.update(deadline_s=None, remaining_s=limit_s)
        else:
            self.changes.update(deadline_s=set_deadline(self.working, now_s + max(0, limit_s), key), remaining_s=None)

    def _full_limit_s(self) -> int:
        if self.course.milestone == m.OFFERED:
            return self.parameters.dispute_s if c.DISPUTED in self.course.flags else self.parameters.offer_lapse_s
        if self.course.milestone == m.STARTED:
            return self.plan.limit_to_border_s
        return self.plan.limit_to_destination_s or self.parameters.leg_limit_s

    def _derive_released_fields(self, state: str) -> None:
        """Keep the fields that programs written for version 3 read."""
        record, course, changes = self.record, self.course, self.changes
        if state != record.state:
            changes.update(state=state, since_ms=self.time_ms, since_statement=self.statement or None, by=self.by)
        if course.flags or self.before.flags:
            in_dispute = c.DISPUTED in course.flags and state == m.HELD
            stopped = state in (m.HELD, m.OVERDUE, m.RECOVERY)
            changes["came_from"] = m.DISPUTED if in_dispute else course.milestone if stopped else ""
            changes["vehicle_changed"] = c.VEHICLE_CHANGED in course.flags
        if course.milestone != self.before.milestone:
            over = course.milestone in _JOURNEY_IS_OVER
            changes["journey_ended_ms"] = (record.journey_ended_ms or self.time_ms) if over else None
            frees = course.milestone == m.DISCHARGED or (course.phase == c.CLOSED and self.more.guarantee)
            changes["guarantee_free_ms"] = self.time_ms if frees else None
            if course.phase == c.DEPARTING:
                changes["offer"] = None
        if course.custody is not self.before.custody:
            now = course.custody[-1]
            changes["custody"] = Custody(now.authority, now.liable, now.happened_ms, now.statement)
        if course.findings is not self.before.findings:
            changes["findings"] = _texts([each for each in course.findings if each.verdict != c.MISREAD])
            changes["differences"] = _texts(course.open_findings())
        if record.before is not None:
            changes["before"] = None
        if "reason" in self.payload or "reason_code" in self.payload:
            course.reason_code = self.payload.get("reason_code", "")
            changes["reason"] = self.payload.get("reason", course.reason_code)
