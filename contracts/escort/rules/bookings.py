"""How each lot of a movement counts in its declaration: as free, under way, exported or breached.

A booking follows from the record alone, so one update covers every transition, undo and ruling.
"""

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import CLEARED, RELEASED, Declaration, declaration_key
from comity._contracts.escort import record as states
from comity._contracts.escort.account import undeclared_abroad_g
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import (
    ABOARD,
    BREACHED,
    CLOSED,
    DELIVERED,
    EXPORTED,
    FINDING,
    FREE,
    GRAMS,
    JOURNEY,
    MISSING,
    PLANNED,
    TAKEN_OFF,
    UNDER_WAY,
    Lot,
    Timeline,
)

# An unweighed load counts as all that is left of its declarations. That is not credible above this mass.
MAX_UNWEIGHED_G = 60_000_000


def available_g(draft: MovementDraft, lot: Lot) -> int | None:
    """Return the declared mass that other movements have left for this one, or None if it is not tracked."""
    left_g = consignment.remaining_g(draft.declaration(lot.ucr), draft.plan.mrn)
    if left_g is None or lot.booked not in (EXPORTED, BREACHED):
        return left_g
    return left_g + lot.booked_g + booked_as_undeclared_g(draft.record.plan, draft.before, lot.ucr)


def booked_as_undeclared_g(plan: Plan, timeline: Timeline, ucr: str) -> int:
    """Return the part of an exported lot that uses up its declaration as a breach, because it was other goods."""
    lots = (lot for lot in timeline.lots if lot.ucr == ucr and lot.booked == EXPORTED)
    return sum(undeclared_abroad_g(plan, timeline, lot) for lot in lots)


def _due_booking(draft: MovementDraft, lot: Lot) -> tuple[str, int]:
    """Return how a lot must count in its declaration, and with which mass."""
    timeline = draft.timeline
    if lot.booked == UNDER_WAY and _is_unsettled_abroad(draft) and lot.place not in (TAKEN_OFF, MISSING):
        return UNDER_WAY, lot.mass_g
    if FINDING in timeline.flags and timeline.phase not in JOURNEY and draft.rules.balances_follow_account:
        is_out_of_place = any(each.kind == FindingKind.OUT_OF_PLACE for each in timeline.open_findings())
        if is_out_of_place and not draft.has_crossed and lot.place == ABOARD and not is_unweighed(timeline):
            return UNDER_WAY, lot.mass_g  # they may be abroad, so no other truck may take them before that is settled
        if timeline.phase == CLOSED:  # a later finding does not undo the count
            return final_booking(draft, lot)
    if lot.place in (TAKEN_OFF, MISSING) or timeline.phase == PLANNED or timeline.milestone == states.REFUSED:
        return FREE, 0
    crossed = BREACHED if lot.breached else EXPORTED
    if lot.place == DELIVERED and (
        FINDING not in timeline.flags or (lot.booked == crossed and not _is_doubted(draft, lot))
    ):
        return crossed, lot.mass_g
    if timeline.phase in JOURNEY or FINDING in timeline.flags:
        if lot.mass_g == lot.booked_g or draft.has_crossed:
            return UNDER_WAY, lot.mass_g
        # An overloaded truck cannot cross, so it must not take what other trucks have loaded.
        most_g = consignment.loadable_g(draft.declaration(lot.ucr), draft.parameters, draft.plan.mrn)
        return UNDER_WAY, lot.mass_g if most_g is None else min(lot.mass_g, most_g)
    return final_booking(draft, lot)


def _is_unsettled_abroad(draft: MovementDraft) -> bool:
    """Return whether the clearance must wait for a second source, or for the finding of an officer who disagreed."""
    additions, timeline = draft.additions, draft.timeline
    is_contested = bool(additions.witnesses) and FINDING in timeline.flags
    return draft.has_crossed and (bool(additions.awaiting_second) or is_contested)


def _is_doubted(draft: MovementDraft, lot: Lot) -> bool:
    return any(each[1:3] == (FindingKind.UNDECLARED, lot.ucr) for each in draft.timeline.open_findings())


def final_booking(draft: MovementDraft, lot: Lot) -> tuple[str, int]:
    """Return how a lot counts once its movement has ended and nothing about it is open."""
    if lot.place in (TAKEN_OFF, MISSING):
        return FREE, 0
    crossed = BREACHED if lot.breached else EXPORTED
    if draft.has_crossed or lot.place == DELIVERED:
        return crossed, lot.mass_g
    stayed_g = _stayed_abroad_g(draft, lot)
    return (crossed, stayed_g) if stayed_g else (FREE, 0)


def _stayed_abroad_g(draft: MovementDraft, lot: Lot) -> int:
    """Return the part of a lot that crossed and is confirmed not to have come back."""
    measure = draft.timeline.measure(GRAMS)
    if not draft.timeline.count_is_final or measure is None:
        return 0
    removed_g = draft.timeline.supplement.removed_g(lot.ucr, abroad=True)
    crossed_g, own_g = sum(each.mass_g for each in draft.aboard()) - draft.removed_abroad_g(), lot.mass_g - removed_g
    missing_g = crossed_g - max(measure.reference, measure.latest)
    if missing_g * 1000 <= crossed_g * draft.parameters.explained_mass_permille:
        return removed_g
    return removed_g + min(own_g, own_g * missing_g // max(1, crossed_g))


def is_unweighed(timeline: Timeline) -> bool:
    """Return whether the count is not credible: a whole lot that nobody weighed, or goods without any mass."""
    measure, lots = timeline.measure(GRAMS), [lot for lot in timeline.lots if lot.place == ABOARD]
    if measure is None:
        return sum(lot.mass_g for lot in lots) > MAX_UNWEIGHED_G
    return bool(lots) and measure.latest <= 0


def is_same_journey(draft: MovementDraft) -> bool:
    """Return whether the same goods are still under way with the same custodian, which is the usual case.

    A record from before version 4 does not count, because its lots have never been booked under these rules.
    """
    timeline, before = draft.timeline, draft.before
    unchanged = (
        timeline.lots is before.lots and timeline.custody is before.custody and timeline.findings is before.findings
    )
    return unchanged and timeline.phase in JOURNEY and before.phase in JOURNEY and draft.record.timeline is not None


def book_lots(draft: MovementDraft) -> None:
    """Bring every declaration's count in line with the movement."""
    timeline = draft.timeline
    for at, lot in enumerate(timeline.lots):
        status, mass_g = _due_booking(draft, lot)
        undeclared_g = undeclared_abroad_g(draft.plan, timeline, lot) if status == EXPORTED else 0
        mass_g -= undeclared_g
        if status != lot.booked or mass_g != lot.booked_g:
            draft.working.put(declaration_key(lot.ucr), _rebooked(draft, lot, status, mass_g))
            booked = lot._replace(booked=status, booked_g=mass_g)
            timeline.lots = (*timeline.lots[:at], booked, *timeline.lots[at + 1 :])
        if undeclared_g != (before_g := booked_as_undeclared_g(draft.record.plan, draft.before, lot.ucr)):
            movements = bool(undeclared_g) - bool(before_g)
            counted = consignment.count_breach(draft.declaration(lot.ucr), movements, undeclared_g - before_g)
            draft.working.put(declaration_key(lot.ucr), counted)


def _rebooked(draft: MovementDraft, lot: Lot, status: str, mass_g: int) -> Declaration:
    declaration, mrn = draft.declaration(lot.ucr), draft.plan.mrn
    if declaration.status == CLEARED:  # it was cleared on a count that no longer holds
        declaration = declaration.reopened(RELEASED, draft.time_ms, draft.statement, draft.by)
    if lot.booked == EXPORTED:
        declaration = consignment.revert_exit(declaration, mrn, lot.booked_g)
    elif lot.booked == BREACHED:
        declaration = consignment.count_breach(declaration, -1, -lot.booked_g)
    movements_open = declaration.movements_open + (status == UNDER_WAY) - (lot.booked == UNDER_WAY)
    if status == UNDER_WAY:
        return consignment.record_loading(declaration, mrn, mass_g, movements_open=movements_open)
    if status == EXPORTED:
        if lot.booked != UNDER_WAY:  # this begins the count of a declaration that has none yet
            declaration = consignment.record_loading(declaration, mrn, mass_g)
        return consignment.record_exit(declaration, mrn, mass_g, movements_open=movements_open)
    declaration = consignment.cancel_loading(declaration, mrn, movements_open=movements_open)
    return consignment.count_breach(declaration, 1, mass_g) if status == BREACHED else declaration
