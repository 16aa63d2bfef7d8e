"""Commits a draft, and makes every balance follow the lots: declarations, documents and the trip request.

Each is computed from the movement as it is now, never from the difference that a statement made. So an undo, a ruling
and an amendment need no rule of their own. The exception is what has been spent of a document: only a ruling frees it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace

from comity.contracts.declaration._recognised_content import recognised_content
from comity.contracts.escort import record as states
from comity.contracts.escort._account import CROSSED, account, crossed_at_ms
from comity.contracts.escort._v5.crossing import DOCUMENT, missing_documents, uncovered_gain
from comity.contracts.escort._v5.documents import Match, matches
from comity.contracts.escort._v5.precedence import lots_abroad, movements_key
from comity.contracts.escort.record import Movement, Plan
from comity.contracts.escort.timeline import (
    ABOARD,
    BREACHED,
    CLOSED,
    DESTROYED,
    FINDING,
    GRAMS,
    JOURNEY,
    PLANNED,
    UNDER_WAY,
    Lot,
    Supplement,
    Timeline,
)
from comity.contracts.escort.trip_request import DECLINED, Trip
from comity.contracts.escort.trip_request import PLANNED as REQUEST_PLANNED
from comity.contracts.escort.v4._commit import new_record, record_progress
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.escort.v4._invariants import excesses, is_unweighed
from comity.contracts.escort.v4._quantities import agrees
from comity.contracts.escort.v4._reservations import book_lots, due_booking, final_booking, update_claims
from comity.contracts.escort.v4._rulings import record_breaches
from comity.contracts.kernel.plain_record import load_plain
from comity.contracts.official_documents import kinds
from comity.contracts.official_documents._allocation import (
    TOTAL,
    Allocation,
    at_least,
    load_allocation,
    store_allocation,
)
from comity.contracts.official_documents.coverage import documents_matter
from comity.contracts.official_documents.ids import kind_in

# The movements of one declaration whose write-offs follow a new version of it. Earlier ones keep theirs.
MAX_MOVEMENTS_FOLLOWED = 1_000
_USE_DOCUMENTS = (UNDER_WAY, CROSSED, DESTROYED)


def commit(draft: MovementDraft) -> Movement:
    """Write everything that follows from the changes, and return the new record."""
    timeline, before = draft.timeline, draft.before
    same_goods = timeline.lots is before.lots and timeline.findings is before.findings
    if not draft.has_crossed:
        number_the_load(draft)
        if timeline.phase not in JOURNEY:
            _judge_what_stayed(draft)
    elif not same_goods and before.custody[-1].authority == draft.plan.destination:
        _judge_gain(draft)
    if before.phase == CLOSED:  # a later finding is answered, not undone
        draft.undoable = False
    record_progress(draft)
    # Most statements only move the same goods on. A record of an earlier version has not been settled yet.
    moves_on = (
        same_goods and timeline.phase in JOURNEY and before.phase in JOURNEY and draft.record.timeline is not None
    )
    is_planned = timeline.phase == PLANNED == before.phase and not timeline.findings
    if not is_planned and not (
        moves_on and timeline.custody is before.custody and timeline.supplement is before.supplement
    ):
        settle(draft)
    update_claims(draft)
    return new_record(draft)


def settle(draft: MovementDraft) -> None:
    """Bring every balance in line with the lots. Nothing else changes one."""
    book_lots(draft, _due_booking)
    for lot in draft.timeline.lots:
        if lot.booked == BREACHED:  # the declaration has only their total
            _list_movement(draft, lot.ucr)
    write_off(draft)
    if draft.timeline.supplement.request:
        _follow_request(draft)


def number_the_load(draft: MovementDraft, *, with_seals: bool = True, mass_g: int | None = None) -> None:
    """Begin a new load if an inspection could now see something else. A further seal hides nothing.

    `mass_g` is the mass at the time in question, if goods may have left the vehicle since.
    """
    timeline, before, record = draft.timeline, draft.before, draft.record
    changed = draft.event == "load" or (
        with_seals
        and draft.seals is not record.seals
        and not {*record.seals_in_force()} <= {seal.id for seal in draft.seals if seal.state == states.INTACT}
    )
    if not changed and timeline.amendments is not before.amendments:
        inspected = ("vehicle", "trailer", "containers", "declarations", "manifest", "removed_g")
        changed = any(change[0] in inspected for change in timeline.amendments[-1].changes)
    if not changed and timeline.measures is not before.measures:
        old, new = before.measure(GRAMS), timeline.measure(GRAMS)
        if old is not None and new is not None:
            new_g = new.reference if mass_g is None else mass_g
            changed = not agrees(draft, GRAMS, new_g, old.reference, draft.extension.tare_g or 0)
    if changed:
        timeline.supplement = Supplement(before.supplement.load_number + 1, draft.time_ms, *timeline.supplement[2:])


def _judge_gain(draft: MovementDraft) -> None:
    """Record a breach if more has crossed than the documents cover, once no finding about that is open."""
    still_open = {each.subject for each in draft.timeline.open_findings() if each.kind == DOCUMENT}
    answered = {each.subject for each in draft.before.open_findings() if each.kind == DOCUMENT} - still_open
    lacking = uncovered_gain(draft, crossed_at_ms(draft.plan, draft.timeline) or draft.time_ms, answered)
    record_breaches(draft, [each for each in lacking if each.subject not in still_open])


def _judge_what_stayed(draft: MovementDraft) -> None:
    """Record a breach if goods of a truck that came back turn out to be abroad, and others have used their cover."""
    crossed_ms, stayed = crossed_at_ms(draft.plan, draft.timeline), lots_abroad(draft)
    # An open finding books the whole lot as under way again, which does not show that its cover was still there.
    judges_all = draft.payload.get("lift_breaches")
    if any(lot.mass_g > lot.booked_g or lot.booked == UNDER_WAY or judges_all for lot in stayed):
        masses_g = {lot.ucr: lot.mass_g for lot in stayed}
        lacking = missing_documents(draft, crossed_ms, with_inspections=False, masses_g=masses_g)
        record_breaches(draft, [*excesses(draft, stayed, are_abroad=True), *lacking])


def _due_booking(draft: MovementDraft, lot: Lot) -> tuple[str, int]:
    timeline = draft.timeline
    if FINDING in timeline.flags and timeline.phase not in JOURNEY:
        may_be_abroad = not draft.has_crossed and any(each.kind == "out_of_place" for each in timeline.open_findings())
        if may_be_abroad and lot.place == ABOARD and not is_unweighed(draft):
            return UNDER_WAY, lot.mass_g  # no other truck may take them before that is settled
        if timeline.phase == CLOSED:  # a later finding does not undo the count
            return final_booking(draft, lot)
    return due_booking(draft, lot)


def _list_movement(draft: MovementDraft, ucr: str) -> None:
    listed = draft.working.row(movements_key(ucr)) or ()
    if draft.plan.mrn not in listed:
        draft.working.put(movements_key(ucr), (*listed, draft.plan.mrn)[-MAX_MOVEMENTS_FOLLOWED:])


def used_g(draft: MovementDraft) -> dict[str, int]:
    """Return the mass of each declaration that uses up documents."""
    return _used_g(draft.plan, draft.timeline)


def _used_g(plan: Plan, timeline: Timeline) -> Counter[str]:
    masses_g: Counter[str] = Counter()
    for entry in account(plan, timeline):
        if entry.status in _USE_DOCUMENTS:
            masses_g[entry.ucr] += entry.mass_g
    return masses_g


def is_under_way(timeline: Timeline) -> bool:
    return timeline.phase in JOURNEY or any(lot.booked == UNDER_WAY for lot in timeline.lots)


def write_off(draft: MovementDraft) -> None:
    """Make the movement's write-offs those of its account. Goods that have crossed are matched as of the crossing."""
    working, plan, timeline = draft.working, draft.plan, draft.timeline
    if not documents_matter(working, plan.departure, plan.destination):
        return
    masses_g, crossed_ms = used_g(draft), crossed_at_ms(plan, timeline)
    under_way = is_under_way(timeline)
    earlier = load_allocation(working, plan.mrn)
    # Where the recognised content is not known, what it had used stands in for it.
    unknown = {ucr for ucr in masses_g if recognised_content(working, draft.declaration(ucr)) is None}
    # A truck that has crossed has made its trip, even if all its goods came back.
    kept = unknown if masses_g or crossed_ms is None else {""}
    allocation = {share: amount for share, amount in earlier.items() if share.ucr in kept}
    for match in matches(draft, masses_g, crossed_ms or draft.time_ms, overdraw=crossed_ms is not None):
        for share, amount in _keeping_what_falls_short(match, earlier).items():
            allocation[share] = max(amount, allocation.get(share, 0))
    allocation = at_least(allocation, _spent(draft, earlier, masses_g))
    if not under_way and crossed_ms is None:  # the trip was never made
        allocation = {share: amount for share, amount in allocation.items() if share.ucr}
    store_allocation(working, plan.mrn, allocation, under_way=under_way)
    for ucr in masses_g:
        _list_movement(draft, ucr)


def _spent(draft: MovementDraft, earlier: Allocation, masses_g: Mapping[str, int]) -> Allocation:
    """Return the write-offs that stand whatever is declared now: those of goods that had crossed or been destroyed.

    Goods that come back take their part with them. A joint ruling matches everything anew.
    """
    plan, timeline, before = draft.plan, draft.timeline, draft.before
    is_open = any(crossed_at_ms(plan, each) is None and is_under_way(each) for each in (before, timeline))
    if not earlier or is_open or timeline.rulings[-1:] != before.rulings[-1:]:
        return {}
    before_g, spent = _used_g(draft.record.plan, before), {}
    for share, amount in earlier.items():
        had_g, has_g = before_g[share.ucr], masses_g.get(share.ucr, 0)
        if has_g or not share.ucr:
            spent[share] = amount * has_g // had_g if has_g < had_g else amount
    return spent


def _keeping_what_falls_short(match: Match, earlier: Allocation) -> Allocation:
    """Return a match's allocation. Goods whose documents now fall short keep those that they had, up to their mass."""
    allocation = dict(match.allocation)
    for coverage in match.coverage:
        group = (coverage.kind.name, coverage.ucr)
        kept = {share: amount for share, amount in earlier.items() if (kind_in(share.document), share.ucr) == group}
        if coverage.complete or not kept:
            continue
        total = sum(amount for share, amount in kept.items() if share.part == TOTAL)
        if coverage.kind.unit == kinds.MASS and total > match.net_g[coverage.ucr]:
            kept = {share: amount * match.net_g[coverage.ucr] // total for share, amount in kept.items()}
        allocation = {
            share: n for share, n in allocation.items() if (kind_in(share.document), share.ucr) != group
        } | kept
    return allocation


def _follow_request(draft: MovementDraft) -> None:
    """A request whose plan is cancelled is declined, and planned again if that is undone."""
    trip = load_plain(Trip, draft.working, draft.timeline.supplement.request)
    cancelled = draft.timeline.milestone == states.REFUSED
    if trip is not None and cancelled != (trip.state == DECLINED):
        code, reason = draft.reason if cancelled else ("", "")
        state = DECLINED if cancelled else REQUEST_PLANNED
        changed = replace(trip, state=state, reason=reason, reason_code=code)
        draft.working.put(
            Trip.key(trip.subject),
            replace(changed, since_ms=draft.time_ms, by=draft.by, statement=draft.statement or None),
        )
