"""The working copy of a movement, which a statement or a deadline changes and then commits.

Changing a draft writes nothing, so a guard can check the result before the statement is accepted.
"""

from collections.abc import Callable, Mapping, Sequence
from copy import copy
from typing import Any, NamedTuple, cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort import record as states
from comity._contracts.escort.additions import Additions
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.yards import has_truck, is_sent_by_yard
from comity._contracts.escort.timeline import (
    ABOARD,
    BREACH,
    DELIVERED,
    FINDING,
    HELD,
    JOURNEY,
    LATE,
    PHASE_OF,
    VEHICLE_CHANGED,
    CustodyPeriod,
    Lot,
    Part,
    Step,
    Timeline,
    appended,
    shortened,
)
from comity._contracts.escort.versions import Rules
from comity._contracts.kernel.machine import DEADLINE, Context, DeadlineContext, Issuer
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet

Terms = Mapping[str, Any]


class Violation(NamedTuple):
    """A rule that a draft breaks."""

    kind: str  # a `FindingKind`, `crossing.OPEN_FINDING`, or the breach that a ruling states
    subject: str
    outcome: Outcome
    detail: str = ""
    summary: str = ""  # what every party of the movement may know of the detail


class RecordContext(NamedTuple):
    """The input of a draft that no statement about the movement causes."""

    working: WorkingSet
    parameters: Parameters
    time_ms: int
    record: Movement


def is_late(ctx: Context) -> bool:
    """Return whether a statement was signed longer ago than clocks may differ, or says that its lane was offline."""
    if "opened" in ctx.payload.get("passage", ()):
        return True
    return ctx.time_ms > (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000


def lapse_of(timeline: Timeline) -> Step | None:
    """Return the lapse of an offer, if the movement has reached no milestone since."""
    lapses = (step for step in timeline.steps if step.what == StepKind.OFFER_LAPSED and not step.void)
    return next((step for step in lapses if step.happened_ms == timeline.moved_ms), None)


def has_vehicle(timeline: Timeline, authority: str) -> bool:
    """Return whether a side has custody, or the vehicle stands at the line, where both sides can reach it."""
    return timeline.custody[-1].authority == authority or timeline.milestone in (states.AT_BORDER, states.OFFERED)


class MovementDraft:
    """A movement while it is being changed. `record` stays as it was; `changes` has its new fields.

    It keeps no reference to its context, which caches it: the cycle would hold the block's state until a garbage
    collection.
    """

    def __init__(
        self, rules: Rules, ctx: Context | DeadlineContext | RecordContext, record: Movement | None = None
    ) -> None:
        self.rules = rules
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
        self.outvoted_scale: str | None = None  # the terminal that this statement's weighing has outvoted
        self.has_precedence = False  # whether trucks that crossed later give way to these goods on a declaration
        self.confirms_for_both_sides = False  # one side closes the findings, because the other is silent
        self.loaded_change_g = 0  # by how much the statement restates what was loaded
        self.absent_containers: Sequence[str] = ()  # those that are rightly off the vehicle while it is weighed empty
        self.happened_ms = ctx.time_ms
        self.new_steps: list[tuple[str, int]] = []
        self.payload: Terms = {}
        self.issuer: Issuer | None = None
        self.event, self.by, self.authority, self.statement = DEADLINE, DEADLINE, "", b""
        self.signed_s, self.is_late = 0, False
        self.is_from_yard = False
        self.is_yards_report = False  # from a yard that no longer has the truck
        if isinstance(ctx, Context):
            statement, issuer = ctx.statement, ctx.issuer
            self.payload, self.statement, self.event = ctx.payload, statement.id, statement.kind.removeprefix("escort.")
            self.issuer, self.by, self.authority = issuer, issuer.id, issuer.authority
            self.signed_s, self.is_late = statement.iat_s, is_late(ctx)
            self.is_from_yard = rules.yards_are_not_customs and is_sent_by_yard(ctx)
            self.is_yards_report = self.is_from_yard and not has_truck(issuer, self.record, ctx.time_ms)
            # A statement that was signed offline happened when it was signed, but not before what it follows.
            if self.is_late:
                self.happened_ms = max(min(self.signed_s * 1000, self.time_ms), self.timeline.moved_ms)

    @property
    def reason(self) -> tuple[str, str]:
        """The statement's reason code and its words."""
        payload = self.payload
        return payload.get("reason_code", ""), shortened(payload.get("reason", payload.get("note", "")))

    @property
    def reason_codes(self) -> list[str]:
        """The statement's reason code, or those of both sides if it completes a ruling. Words alone have none."""
        if self.timeline.rulings is not self.before.rulings:
            return [each.reason_code for each in self.timeline.rulings[-1].signatures]
        return [self.payload.get("reason_code", "")]

    @property
    def custodian(self) -> str:
        """The authority that has custody."""
        return self.timeline.custody[-1].authority

    @property
    def has_crossed(self) -> bool:
        """Whether the destination side has custody."""
        return self.timeline.custody[-1].authority == self.plan.destination

    @property
    def is_ruling(self) -> bool:
        """Whether the statement takes effect only with a signature of each side."""
        return self.event in ("rule", "resolve")

    @property
    def is_from_holding_side(self) -> bool:
        return not self.rules.only_holder_changes_facts or has_vehicle(self.timeline, self.authority)

    @property
    def may_change_facts(self) -> bool:
        """Whether the record follows what the sender reports about the vehicle, without an answer."""
        return self.is_from_holding_side and not self.is_yards_report

    @property
    def additions(self) -> Additions:
        return self.timeline.supplement.additions

    @property
    def passage(self) -> Terms:
        """What a lane says of the truck's visit. It is empty for other senders."""
        return cast(Terms, self.payload.get("passage", {}))

    @property
    def offer_limit_s(self) -> int:
        parameters = self.parameters
        return max(parameters.offer_lapse_s, parameters.gate_wait_s if self.rules.offer_outlasts_queue else 0)

    def declaration(self, ucr: str) -> Declaration:
        return cast(Declaration, load_declaration(self.working, ucr))

    def aboard(self) -> list[Lot]:
        return [lot for lot in self.timeline.lots if lot.place == ABOARD]

    def carried(self) -> list[Lot]:
        """Return the lots whose crossing is judged: those aboard, and those that were unloaded on the way."""
        places = (ABOARD, DELIVERED) if self.rules.ruling_states_account else (ABOARD,)
        return [lot for lot in self.timeline.lots if lot.place in places]

    def removed_abroad_g(self) -> int:
        """Return the mass that the lots aboard count, and that has left the vehicle since they crossed."""
        supplement = self.timeline.supplement
        return sum(supplement.removed_g(lot.ucr, abroad=True) for lot in self.aboard()) if supplement.removed else 0

    def on_vehicle_g(self) -> int:
        mass_g = 0
        for lot in self.timeline.lots:  # every statement asks this, and a loop is faster than a generator
            if lot.place == ABOARD:
                mass_g += lot.mass_g
        return mass_g - self.removed_abroad_g()

    def appended[Entry](self, entries: tuple[Entry, ...], entry: Entry, limit: int) -> tuple[Entry, ...]:
        """Append to a list that firms can fill. If its signers share its room, the commit trims it."""
        return (*entries, entry) if self.rules.signers_share_room else appended(entries, entry, limit)

    def amend_extension(self, **changes: Any) -> None:
        if "tare_g" in changes and self.additions.vehicle_changes:  # they were differences from the old tare
            self.amend_additions(vehicle_changes=())
        self.extension = self.extension.amended(**changes)

    def amend_supplement(self, **changes: Any) -> None:
        self.timeline.supplement = self.timeline.supplement._replace(**changes)

    def amend_additions(self, **changes: Any) -> None:
        self.amend_supplement(additions=self.additions._replace(**changes))

    def set_flag(self, flag: str, is_set: bool = True) -> None:
        flags = self.timeline.flags
        if is_set != (flag in flags):
            self.timeline.flags = tuple(sorted({*flags} ^ {flag}))

    def step(self, what: StepKind, happened_ms: int | None = None) -> None:
        self.new_steps.append((str(what), self.happened_ms if happened_ms is None else happened_ms))

    def void_steps(self, is_void: Callable[[Step], bool]) -> None:
        """Take steps out of the movement's story. They stay on record, with the time at which they became void."""
        steps = self.timeline.steps
        self.timeline.steps = tuple(step._replace(void=self.time_ms) if is_void(step) else step for step in steps)

    def move(self, milestone: str, what: StepKind | None = None) -> None:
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
            delay_ms = max(0, time_ms - (self.timeline.late_since_ms or time_ms))
            self.amend_extension(late_s=self.extension.late_s + delay_ms // 1000)

    def pass_custody(self, authority: str, liable: str, statement: bytes = b"") -> None:
        """Begin a custody period. It names `statement` as its cause, and by default the present one."""
        periods = self.timeline.custody
        happened_ms = max(self.happened_ms, periods[-1].happened_ms)
        period = CustodyPeriod(
            authority=authority,
            liable=liable,
            statement=statement or self.statement,
            happened_ms=happened_ms,
            recorded_ms=self.time_ms,
        )
        self.timeline.custody, self.undoable = appended(periods, period), False

    def preview(self) -> Movement:
        """Return the record with the load and the vehicle of this draft, for checks that take a record."""
        parts = {"plan": self.plan, "seals": self.seals, "truck": self.truck, "vehicle": self.vehicle}
        return self.record.amended(timeline=self.timeline, stored_extension=self.extension, **parts)

    def trial(self) -> MovementDraft:
        """Return a copy on which a change can be tried. Nothing that is done to the copy reaches this draft."""
        other = copy(self)
        other.timeline, other.changes, other.new_steps = self.timeline.copy(), {**self.changes}, [*self.new_steps]
        return other


def begin_change(rules: Rules, ctx: Context, record: Movement) -> MovementDraft:
    """Return the draft on which a statement makes its change."""
    draft = MovementDraft(rules, ctx, record)
    draft.has_precedence = rules.earlier_crossing_comes_first and not rules.ruling_displaces_nobody
    if draft.is_late and rules.late_handover_counts and lapse_of(draft.timeline) is not None:
        # A lapse is no event at the post, so a statement that was signed before it does not have to follow it.
        offers = (each.happened_ms for each in draft.timeline.readings if each.event == "offer")
        draft.happened_ms = max([min(draft.signed_s * 1000, draft.time_ms), *offers])
    if "shares" in draft.payload and rules.tracks_parts_of_load and not draft.is_ruling:
        shares, stowage = _split_shares(draft.payload["shares"])
        items = tuple(Part(each["ucr"], each["hs"], each["mass_g"]) for each in draft.payload["shares"] if "hs" in each)
        draft.payload = {**draft.payload, "shares": shares}
        draft.amend_supplement(stowage=stowage, items=items)
    return draft


def _split_shares(shares: Sequence[Terms]) -> tuple[list[Terms], tuple[tuple[str, str, int], ...]]:
    """Return one share for each declaration, and the stowage of those whose shares all name a container."""
    totals_g: dict[str, int] = {}
    stowed_g: dict[tuple[str, str], int] = {}
    for each in shares:
        place = (each.get("container", ""), each["ucr"])
        totals_g[each["ucr"]] = totals_g.get(each["ucr"], 0) + each["mass_g"]
        stowed_g[place] = stowed_g.get(place, 0) + each["mass_g"]
    stowage = tuple((*place, mass_g) for place, mass_g in stowed_g.items() if ("", place[1]) not in stowed_g)
    return [{"ucr": ucr, "mass_g": mass_g} for ucr, mass_g in totals_g.items()], stowage
