"""What a movement reserves: its vehicle, containers and seals, and a part of each declaration.

Both follow from the record alone, so every transition, undo and ruling is covered by the same two updates.
"""

from __future__ import annotations

from collections.abc import Callable

from comity.contracts.declaration import consignment
from comity.contracts.declaration.record import CLEARED, RELEASED, Declaration, declaration_key
from comity.contracts.escort import record as states
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, container_key, load_movement, seal_key, truck_key, vehicle_key
from comity.contracts.escort.timeline import (
    BREACHED,
    CLOSED,
    DELIVERED,
    ENDED,
    EXPORTED,
    FINDING,
    FREE,
    GRAMS,
    JOURNEY,
    MISSING,
    PLANNED,
    TAKEN_OFF,
    UNDER_WAY,
    VEHICLE_CHANGED,
    Lot,
    Timeline,
)
from comity.contracts.escort.v4._draft import MovementDraft

_ON_THE_ROAD = frozenset((states.STARTED, states.AT_BORDER, states.OFFERED, states.HANDED_OVER))


def claims(record: Movement | MovementDraft, timeline: Timeline) -> list[str]:
    """Return the index keys of what the movement has to itself at present."""
    if timeline.phase in (ENDED, CLOSED):
        return []
    left = record.extension.containers_left
    keys = [container_key(each) for each in record.plan.containers if each not in left]
    if timeline.vehicle_left:
        return keys
    keys += [seal_key(seal.id) for seal in record.seals if seal.state == states.INTACT and seal.container not in left]
    if timeline.phase == PLANNED:  # a vehicle's next trip may be planned while it is under way
        return keys
    if timeline.trailer:
        keys.append(vehicle_key(timeline.trailer))
    if timeline.milestone != states.ARRIVED and VEHICLE_CHANGED not in timeline.flags:
        keys.append(vehicle_key(record.vehicle))
        if record.truck:
            keys.append(truck_key(record.truck))
    return keys


def other_holder(draft: MovementDraft, key: str) -> str | None:
    """Return the other movement that has this key. A plan loses its keys after `plan_lapse_s`."""
    row = draft.working.row(key)
    holder = None if row is None or row[0] == draft.plan.mrn else load_movement(draft.working, str(row[0]))
    if holder is None or key not in claims(holder, timeline_of(holder)):
        return None
    lapsed = draft.time_ms - holder.since_ms > draft.parameters.plan_lapse_s * 1000
    return None if lapsed and timeline_of(holder).phase == PLANNED else holder.plan.mrn


def _earlier_claims(draft: MovementDraft) -> list[str]:
    if draft.before.claims is None:
        draft.before.claims = claims(draft.record, draft.before)
    return draft.before.claims


def unsecured_claims(draft: MovementDraft) -> list[str]:
    """Return the keys that the draft needs and may not have. Only a plan can lose a key that it has taken."""
    if _has_same_claims(draft):
        return []
    before = draft.before
    needed = draft.timeline.claims = claims(draft, draft.timeline)
    if not before.has_its_keys or (before.phase == PLANNED and draft.timeline.phase != PLANNED):
        return needed
    earlier = _earlier_claims(draft)
    return [] if needed == earlier else [key for key in needed if key not in earlier]


def _has_same_claims(draft: MovementDraft) -> bool:
    """Return whether a vehicle that has all its keys has only moved on, without arriving."""
    timeline, before, record = draft.timeline, draft.before, draft.record
    moving = timeline.milestone in _ON_THE_ROAD and before.milestone in _ON_THE_ROAD and before.has_its_keys
    same_load = draft.plan is record.plan and draft.seals is record.seals and timeline.amendments is before.amendments
    same_vehicle = timeline.flags == before.flags and timeline.vehicle_left == before.vehicle_left
    return bool(
        moving and same_load and same_vehicle and draft.extension.containers_left == record.extension.containers_left
    )


def update_claims(draft: MovementDraft) -> None:
    """Take every free key that the movement needs, and release the others. A seal's key keeps its last movement."""
    working, timeline, own = draft.working, draft.timeline, (draft.plan.mrn,)
    timeline.has_its_keys = 1
    if _has_same_claims(draft):
        timeline.claims = draft.before.claims
        return
    for key in unsecured_claims(draft):
        row = working.row(key)
        if row is None or (row != own and other_holder(draft, key) is None):
            working.put(key, own)
        elif row != own:
            timeline.has_its_keys = 0
    needed, earlier = timeline.claims or (), _earlier_claims(draft)
    for key in earlier if needed != earlier else ():
        if key not in needed and not key.startswith("seal/") and working.row(key) == own:
            working.put(key, None)


def available_g(draft: MovementDraft, lot: Lot) -> int | None:
    """Return the declared mass that other movements have left for this one, or None if it is not tracked."""
    left_g = consignment.remaining_g(draft.declaration(lot.ucr), draft.plan.mrn)
    return left_g + lot.booked_g if left_g is not None and lot.booked in (EXPORTED, BREACHED) else left_g


def due_booking(draft: MovementDraft, lot: Lot) -> tuple[str, int]:
    """Return how a lot must count in its declaration, and with which mass."""
    timeline = draft.timeline
    if lot.place in (TAKEN_OFF, MISSING) or timeline.phase == PLANNED or timeline.milestone == states.REFUSED:
        return FREE, 0
    crossed = BREACHED if lot.breached else EXPORTED
    if lot.place == DELIVERED and (lot.booked == crossed or FINDING not in timeline.flags):
        return crossed, lot.mass_g
    if timeline.phase in JOURNEY or FINDING in timeline.flags:
        if lot.mass_g == lot.booked_g or draft.has_crossed:
            return UNDER_WAY, lot.mass_g
        # An overloaded truck cannot cross, so it must not take what other trucks have loaded.
        most_g = consignment.loadable_g(draft.declaration(lot.ucr), draft.parameters, draft.plan.mrn)
        return UNDER_WAY, lot.mass_g if most_g is None else min(lot.mass_g, most_g)
    return final_booking(draft, lot)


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


def _is_same_journey(draft: MovementDraft) -> bool:
    """Return whether the same goods are still under way with the same custodian, which is the usual case."""
    timeline, before = draft.timeline, draft.before
    unchanged = (
        timeline.lots is before.lots and timeline.custody is before.custody and timeline.findings is before.findings
    )
    return unchanged and timeline.phase in JOURNEY and before.phase in JOURNEY and draft.record.timeline is not None


def book_goods(draft: MovementDraft) -> None:
    """Bring every declaration's count in line with the movement."""
    timeline = draft.timeline
    if timeline.phase == PLANNED == draft.before.phase or _is_same_journey(draft):
        return
    book_lots(draft, due_booking)


def book_lots(draft: MovementDraft, due: Callable[[MovementDraft, Lot], tuple[str, int]]) -> None:
    """Make each lot, and its declaration, count as is `due`."""
    timeline = draft.timeline
    for at, lot in enumerate(timeline.lots):
        status, mass_g = due(draft, lot)
        if status != lot.booked or mass_g != lot.booked_g:
            draft.working.put(declaration_key(lot.ucr), _rebooked(draft, lot, status, mass_g))
            timeline.lots = (*timeline.lots[:at], Lot(*lot[:4], status, mass_g), *timeline.lots[at + 1 :])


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
