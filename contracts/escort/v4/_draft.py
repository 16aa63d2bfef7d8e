"""The working copy of a movement, which a statement or a deadline changes and then commits.

Changing a draft writes nothing, so a guard can check the result before it is accepted. The last methods of the class
are the rules of version 4 that a later version replaces.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, cast

from comity.contracts.declaration.record import Declaration, load_declaration
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement
from comity.contracts.escort.timeline import (
    ABOARD,
    BREACH,
    FINDING,
    HELD,
    JOURNEY,
    LATE,
    PHASE_OF,
    VEHICLE_CHANGED,
    CustodyPeriod,
    Finding,
    Lot,
    Reading,
    appended,
    shortened,
)
from comity.contracts.kernel.machine import DEADLINE, Context, DeadlineContext
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.parameters import Parameters
from comity.contracts.kernel.working_set import WorkingSet


class Violation(NamedTuple):
    """An invariant that a draft breaks."""

    kind: str  # a kind of finding
    subject: str
    outcome: Outcome
    detail: str = ""
    summary: str = ""  # what every party of the movement may know of the detail; since version 5


class RecordContext(NamedTuple):
    """The input of a draft that no statement about the movement causes."""

    working: WorkingSet
    parameters: Parameters
    time_ms: int
    record: Movement


class MovementDraft:
    """A movement while it is being changed. `record` stays as it was; `changes` has its new fields."""

    def __init__(self, ctx: Context | DeadlineContext | RecordContext, record: Movement | None = None) -> None:
        self.working, self.parameters, self.time_ms = ctx.working, ctx.parameters, ctx.time_ms
        self.record: Movement = record or ctx.record
        self.before = timeline_of(self.record)
        self.timeline = self.before.copy()
        self.plan, self.seals, self.extension = self.record.plan, self.record.seals, self.record.extension
        self.truck, self.vehicle = self.record.truck, self.record.vehicle
        self.changes: dict[str, Any] = {}
        self.limit_s: int | None = None  # a new time limit from now
        self.undoable = True
        self.breaches: Sequence[Violation] = ()  # those that a ruling has just found
        self.happened_ms = ctx.time_ms
        self.new_steps: list[tuple[str, int]] = []
        self.payload: Mapping[str, Any] = {}
        self.event, self.by, self.authority, self.statement = DEADLINE, DEADLINE, "", b""
        if isinstance(ctx, Context):
            self.payload, self.statement = ctx.payload, ctx.statement.id
            self.event, self.by, self.authority = ctx.statement.kind[7:], ctx.issuer.id, ctx.issuer.authority
            # A statement that was signed offline happened when it was signed, but not before what it follows.
            if ctx.time_ms > (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000:
                self.happened_ms = max(ctx.statement.iat_s * 1000, self.timeline.moved_ms)

    @property
    def stamp(self) -> tuple[str, Any, int, int]:
        return self.by, self.statement or None, self.happened_ms, self.time_ms

    @property
    def reason(self) -> tuple[str, str]:
        """The statement's reason code and its words."""
        payload = self.payload
        return payload.get("reason_code", ""), shortened(payload.get("reason", payload.get("note", "")))

    @property
    def has_crossed(self) -> bool:
        """Whether the destination side has custody."""
        return self.timeline.custody[-1].authority == self.plan.destination

    @property
    def is_ruling(self) -> bool:
        """Whether the statement takes effect only with a signature of each side."""
        return self.event in ("rule", "resolve")

    def declaration(self, ucr: str) -> Declaration:
        return cast(Declaration, load_declaration(self.working, ucr))

    def aboard(self) -> list[Lot]:
        return [lot for lot in self.timeline.lots if lot.place == ABOARD]

    def amend_extension(self, **changes: Any) -> None:
        self.extension = self.extension.amended(**changes)

    def set_flag(self, flag: str, is_set: bool = True) -> None:
        flags = self.timeline.flags
        if is_set != (flag in flags):
            self.timeline.flags = tuple(sorted({*flags} ^ {flag}))

    def step(self, what: str, happened_ms: int | None = None) -> None:
        self.new_steps.append((what, self.happened_ms if happened_ms is None else happened_ms))

    def move(self, milestone: str, what: str = "") -> None:
        """Reach a milestone. This ends a dispute and a delay; the end of the journey also ends a hold."""
        timeline = self.timeline
        timeline.milestone, timeline.phase, timeline.moved_ms = milestone, PHASE_OF[milestone], self.happened_ms
        if timeline.flags:
            self.end_delay(self.happened_ms)
            stay = (FINDING, BREACH, HELD, VEHICLE_CHANGED) if timeline.phase in JOURNEY else (FINDING, BREACH)
            timeline.flags = tuple(each for each in timeline.flags if each in stay)
        if what:
            self.step(what)

    def end_delay(self, time_ms: int) -> None:
        if LATE in self.timeline.flags:
            self.set_flag(LATE, False)
            self.amend_extension(
                late_s=self.extension.late_s + max(0, time_ms - (self.timeline.late_since_ms or time_ms)) // 1000
            )

    def pass_custody(self, authority: str, liable: str) -> None:
        periods = self.timeline.custody
        happened_ms = max(self.happened_ms, periods[-1].happened_ms)
        period = CustodyPeriod(authority, liable, self.statement, happened_ms, self.time_ms)
        self.timeline.custody, self.undoable = appended(periods, period), False

    def preview(self) -> Movement:
        """Return the record with the load and the vehicle of this draft, for checks that take a record."""
        parts = {"plan": self.plan, "seals": self.seals, "truck": self.truck, "vehicle": self.vehicle}
        return self.record.amended(course=self.timeline, particulars=self.extension, **parts)

    def removed_abroad_g(self) -> int:
        """Return the mass that the lots aboard count, and that has left the vehicle since they crossed."""
        supplement = self.timeline.supplement
        return sum(supplement.removed_g(lot.ucr, abroad=True) for lot in self.aboard()) if supplement.removed else 0

    def public_detail(self, violation: Violation) -> str:
        """Return what a finding, which every party of the movement reads, says about a violation."""
        return violation.detail

    def explains_new_tare(self) -> bool:
        """Return whether the statement may state another tare after the start without a finding."""
        before = (self.record.vehicle, self.before.trailer, self.record.plan.containers)
        return before != (self.vehicle, self.timeline.trailer, self.plan.containers)

    def yielded_g(self, declaration: Declaration) -> int:
        """Return the mass of a declaration that has crossed on other trucks, and must give way to these goods."""
        return 0

    def weighs_this_load(self) -> bool:
        """Return whether the statement's weighing is of the goods that are on the vehicle now."""
        return True

    def before_weighing(self, mass_g: int) -> None:
        """Prepare for the comparison of a weighing."""

    def after_reading(self, reading: Reading) -> None:
        """Draw further conclusions from a reading that has been recorded and compared."""

    def before_following(self, finding: Finding) -> bool:
        """Return whether the record is to follow a confirmed finding in the usual way."""
        return True

    def after_ruling_custody(self, goods_g: int | None) -> int | None:
        """Return the mass on the vehicle, given the mass that a ruling states, once it has rewritten the custody."""
        return goods_g

    def before_restating(self, terms: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the terms of an amendment as they are to be applied."""
        return terms
