"""Computes a movement's summary from the records that a certificate proves.

## The summary

Lists, pages, figures and certificates all describe a trip from one `summary`. It says where the goods are, when they
crossed, what stops the truck, and which facts keep it from being [in order](docs/explanations/in-order.md). The summary
in a movement's record is based on that record alone. A certificate's summary also covers the truck's declarations and
documents.

Some adverse facts can be *resolved*, and then no longer count:

| fact | is resolved when |
| --- | --- |
| a stop | it is lifted |
| a differing reading | an officer has declared it wrong |
| another tractor or trailer, or an additional seal | an officer records it, even if a gate noticed it first |
| excess goods | they were declared before the crossing |
| a loss | both sides rule that the whole load was `delivered` |
| a mass corrected as `data_error` | somebody else has weighed the same, and a second officer agrees |
| another loading that an officer confirmed before the start | a border lane has weighed the same |
| a confirmed missing seal, or an exchanged container | never |

The summary's `masses_g` has a mass for each status of
[the account](docs/reference/border-rules.md#the-account-of-the-goods), and `sent_back` for goods on their way home.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort import record as states
from comity._contracts.escort.account import CROSSED, STATUSES, Entry, account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import DELIVERED, MISSING, PLANNED, RETURNED, RETURNING, UNDER_WAY, Timeline
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.verdict import remarks
from comity._contracts.verdict.crossing import crossing_time_ms, vehicle_at
from comity._contracts.verdict.later_events import judge_by_records, judge_by_rows
from comity._contracts.verdict.next_steps import next_steps
from comity._contracts.verdict.remark import Remark, worst_first
from comity._contracts.verdict.standings import StoredStandings, has_rows, whole_state
from comity._contracts.view_types.common import PendingView

PLACES = (*STATUSES, states.SENT_BACK)
_CARRIED = (PLANNED, states.LOADED, UNDER_WAY, CROSSED)
_STOPPED = frozenset(("held", "disputed", "overdue", "unloaded", "discrepancy", "recovery", "sent_back", "aborted"))


class CarriedGoods(NamedTuple):
    """The goods of one declaration on a truck."""

    ucr: str
    codes: tuple[str, ...]  # the tariff codes that were loaded; empty if nobody named them
    masses_g: Mapping[str, int]  # by place
    carried_g: int | None  # the declared goods that the truck has or has delivered; None if all are at home again
    undeclared_g: int = 0  # found among them and not at home again; `masses_g` includes it
    handed_over_g: int = 0  # crossed lawfully and not taken back, even if it was then lost, seized or destroyed
    breach_g: int = 0  # the same for what crossed against the rules


class MovementSummary(NamedTuple):
    goods: tuple[CarriedGoods, ...]
    has_loaded: bool
    crossed_ms: int | None
    vehicle: str  # the one that crossed, or else the present one
    remarks: tuple[Remark, ...]  # the worst first
    stopped_by: str | None  # an incident's code, the kind of a finding, or a state
    next_steps: list[PendingView]

    @property
    def masses_g(self) -> dict[str, int]:
        return added_up(self.goods)

    @property
    def loaded_g(self) -> int | None:
        return sum(mass_g for place, mass_g in self.masses_g.items() if place not in (PLANNED, MISSING)) or None

    @property
    def adverse(self) -> list[Remark]:
        return [each for each in self.remarks if each.stands]


def added_up(goods: Iterable[CarriedGoods]) -> dict[str, int]:
    totals_g: dict[str, int] = {}
    for each in goods:
        for place, mass_g in each.masses_g.items():
            totals_g[place] = totals_g.get(place, 0) + mass_g
    return {place: totals_g[place] for place in PLACES if place in totals_g}


def summarise(
    record: Movement, declarations: Iterable[Declaration] = (), documents: Mapping[str, bytes | None] | None = None
) -> MovementSummary:
    """Return the summary. `documents` has the records of the movement's documents, if the reader may see them."""
    return _summary(record, judge_by_records(record, declarations, documents))


def _summary(record: Movement, later_events: Iterable[Remark]) -> MovementSummary:
    timeline, entries, crossed_ms = timeline_of(record), account_of(record), crossing_time_ms(record)
    found = [*remarks.of_movement(record), *later_events]
    return MovementSummary(
        goods=tuple(_consignment(timeline, lot.ucr, entries) for lot in timeline.lots),
        has_loaded=timeline.milestone != states.PLANNED or crossed_ms is not None,
        crossed_ms=crossed_ms,
        vehicle=record.vehicle if crossed_ms is None else vehicle_at(record, crossed_ms) or record.vehicle,
        remarks=worst_first(found),
        stopped_by=_stopped_by(record, timeline),
        next_steps=next_steps(record),
    )


def summarise_shown(record: Movement, related: Mapping[str, bytes | None]) -> MovementSummary:
    """Return the summary for a reader who has only these related records, with a remark on each that it lacks.

    If they include the trip's row, the rows decide, and whole records are ignored.
    """
    if has_rows(record.plan.mrn, related):
        return _summary(record, judge_by_rows(record, StoredStandings(related)))
    working = WorkingSet(related)
    declarations = {ucr: load_declaration(working, ucr) for ucr in record.came_with()}
    summary = summarise(record, filter(None, declarations.values()), related if record.timeline else None)
    found = list(summary.remarks)
    for ucr, declaration in declarations.items():
        if declaration is None:
            found += remarks.not_shown("declaration", ucr)
    return summary._replace(remarks=worst_first(found))


def summarise_in_state(record: Movement, state: StateView) -> MovementSummary:
    """Return the summary as a certificate with all the movement's declarations and documents has it."""
    declarations = (load_declaration(WorkingSet(state), lot.ucr) for lot in timeline_of(record).lots)
    return summarise(record, filter(None, declarations), whole_state(state))


def delivered_early_g(timeline: Timeline, ucr: str) -> int:
    """Return what was delivered of a declaration while the truck went on."""
    supplement = timeline.supplement
    parts_g = sum(each.mass_g for each in supplement.removed if (each.ucr, each.fate) == (ucr, DELIVERED))
    whole = (lot for lot in timeline.lots if (lot.ucr, lot.place) == (ucr, DELIVERED))
    return parts_g + sum(lot.mass_g - supplement.removed_g(ucr, abroad=True) for lot in whole)


def _consignment(timeline: Timeline, ucr: str, entries: list[Entry]) -> CarriedGoods:
    own, masses_g = [each for each in entries if each.ucr == ucr], Counter[str]()
    for each in own:
        masses_g[each.status] += each.mass_g
    if timeline.phase == RETURNING:
        masses_g[states.SENT_BACK] = masses_g[CROSSED] - delivered_early_g(timeline, ucr)
        masses_g[CROSSED] -= masses_g[states.SENT_BACK]
    named = [each.hs for each in timeline.supplement.items if each.ucr == ucr]
    removed = [each.hs for each in timeline.supplement.removed if named and each.ucr == ucr and each.hs]
    carried_g = sum(each.mass_g for each in own if each.status in _CARRIED and not each.undeclared)
    is_at_home = all(each.status == RETURNED for each in own)
    undeclared_g = sum(each.mass_g for each in own if each.undeclared and each.status != RETURNED)
    codes = tuple(dict.fromkeys((*named, *removed)))
    handed_over_g = sum(each.mass_g for each in own if each.crossed and not each.breach)
    breach_g = sum(each.mass_g for each in own if each.crossed and each.breach)
    return CarriedGoods(ucr, codes, +masses_g, None if is_at_home else carried_g, undeclared_g, handed_over_g, breach_g)


def _stopped_by(record: Movement, timeline: Timeline) -> str | None:
    state = record.state
    # An incident explains a stop if it began that stop, or would have stopped the truck since.
    incidents = [
        each.code
        for each in (record.incidents if state == "held" else ())
        if each.statement == record.since_statement or (each.consequence == "held" and each.time_ms > record.since_ms)
    ]
    if causes := [*(each.kind for each in timeline.open_findings()), *incidents]:
        # Resuming accepts them all, so an officer's own hold must not hide the others.
        return next((each for each in reversed(causes) if each != "customs_hold"), "customs_hold")
    if state in _STOPPED:
        return state
    offers = (
        each.what for each in reversed(timeline.steps) if each.what in ("offered", "handover_refused") and not each.void
    )
    if state == states.AT_BORDER and next(offers, "") == "handover_refused":
        return "handover_refused"
    return "breach" if timeline.breaches and state != states.DISCHARGED else None
