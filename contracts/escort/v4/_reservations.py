"""What a movement reserves: its vehicle, containers and seals, and a part of each declaration.

Both follow from the record alone, so every transition, undo and ruling is covered by the same two updates.
"""

from __future__ import annotations

from comity.contracts.declaration import consignment
from comity.contracts.declaration.record import CLEARED, RELEASED, Declaration, declaration_key
from comity.contracts.escort import course as c
from comity.contracts.escort import record as m
from comity.contracts.escort.changeover import course_of
from comity.contracts.escort.record import Movement, load_movement
from comity.contracts.escort.v4._draft import Draft

_ON_THE_ROAD = frozenset((m.STARTED, m.AT_BORDER, m.OFFERED, m.HANDED_OVER))


def claims(record: Movement | Draft, course: c.Course) -> list[str]:
    """Return the index keys of what the movement has to itself at present."""
    if course.phase in (c.ENDED, c.CLOSED):
        return []
    left = record.more.containers_left
    keys = [m.container_key(each) for each in record.plan.containers if each not in left]
    if course.vehicle_left:
        return keys
    keys += [m.seal_key(seal.id) for seal in record.seals if seal.state == m.INTACT and seal.container not in left]
    if course.phase == c.PLANNED:  # a vehicle's next trip may be planned while it is under way
        return keys
    if course.trailer:
        keys.append(m.vehicle_key(course.trailer))
    if course.milestone != m.ARRIVED and c.VEHICLE_CHANGED not in course.flags:
        keys.append(m.vehicle_key(record.vehicle))
        if record.truck:
            keys.append(m.truck_key(record.truck))
    return keys


def other_holder(draft: Draft, key: str) -> str | None:
    """Return the other movement that has this key. A plan loses its keys after `plan_lapse_s`."""
    row = draft.working.row(key)
    holder = None if row is None or row[0] == draft.plan.mrn else load_movement(draft.working, str(row[0]))
    if holder is None or key not in claims(holder, course_of(holder)):
        return None
    lapsed = draft.time_ms - holder.since_ms > draft.parameters.plan_lapse_s * 1000
    return None if lapsed and course_of(holder).phase == c.PLANNED else holder.plan.mrn


def _earlier_claims(draft: Draft) -> list[str]:
    if draft.before.claims is None:
        draft.before.claims = claims(draft.record, draft.before)
    return draft.before.claims


def unsecured_claims(draft: Draft) -> list[str]:
    """Return the keys that the draft needs and may not have. Only a plan can lose a key that it has taken."""
    if _has_same_claims(draft):
        return []
    before = draft.before
    needed = draft.course.claims = claims(draft, draft.course)
    if not before.has_its_keys or (before.phase == c.PLANNED and draft.course.phase != c.PLANNED):
        return needed
    earlier = _earlier_claims(draft)
    return [] if needed == earlier else [key for key in needed if key not in earlier]


def _has_same_claims(draft: Draft) -> bool:
    """Return whether a vehicle that has all its keys has only moved on, without arriving."""
    course, before, record = draft.course, draft.before, draft.record
    moving = course.milestone in _ON_THE_ROAD and before.milestone in _ON_THE_ROAD and before.has_its_keys
    same_load = draft.plan is record.plan and draft.seals is record.seals and course.amendments is before.amendments
    same_vehicle = course.flags == before.flags and course.vehicle_left == before.vehicle_left
    return bool(moving and same_load and same_vehicle and draft.more.containers_left == record.more.containers_left)


def update_claims(draft: Draft) -> None:
    """Take every free key that the movement needs, and release the others. A seal's key keeps its last movement."""
    working, course, own = draft.working, draft.course, (draft.plan.mrn,)
    course.has_its_keys = 1
    if _has_same_claims(draft):
        course.claims = draft.before.claims
        return
    for key in unsecured_claims(draft):
        row = working.row(key)
        if row is None or (row != own and other_holder(draft, key) is None):
            working.put(key, own)
        elif row != own:
            course.has_its_keys = 0
    needed, earlier = course.claims or (), _earlier_claims(draft)
    for key in earlier if needed != earlier else ():
        if key not in needed and not key.startswith("seal/") and working.row(key) == own:
            working.put(key, None)


def available_g(draft: Draft, lot: c.Lot) -> int | None:
    """Return the declared mass that other movements have left for this one, or None if it is not tracked."""
    left_g = consignment.remaining_g(draft.declaration(lot.ucr), draft.plan.mrn)
    return left_g + lot.booked_g if left_g is not None and lot.booked in (c.EXPORTED, c.BREACHED) else left_g


def due_booking(draft: Draft, lot: c.Lot) -> tuple[str, int]:
    """Return how a lot must count in its declaration, and with which mass."""
    course = draft.course
    if lot.place in (c.TAKEN_OFF, c.MISSING) or course.phase == c.PLANNED or course.milestone == m.REFUSED:
        return c.FREE, 0
    crossed = c.BREACHED if lot.breached else c.EXPORTED
    if lot.place == c.DELIVERED and (lot.booked == crossed or c.FINDING not in course.flags):
        return crossed, lot.mass_g
    if course.phase in c.JOURNEY or c.FINDING in course.flags:
        if lot.mass_g == lot.booked_g or draft.has_crossed:
            return c.UNDER_WAY, lot.mass_g
        # An overloaded truck cannot cross, so it must not take what other trucks have loaded.
        most_g = consignment.loadable_g(draft.declaration(lot.ucr), draft.parameters, draft.plan.mrn)
        return c.UNDER_WAY, lot.mass_g if most_g is None else min(lot.mass_g, most_g)
    if draft.has_crossed:
        return crossed, lot.mass_g
    stayed_g = _stayed_abroad_g(draft, lot)
    return (crossed, stayed_g) if stayed_g else (c.FREE, 0)


def _stayed_abroad_g(draft: Draft, lot: c.Lot) -> int:
    """Return the part of a lot that crossed and is confirmed not to have come back."""
    measure = draft.course.measure(c.GRAMS)
    if not draft.course.count_is_final or measure is None:
        return 0
    crossed_g = sum(each.mass_g for each in draft.aboard())
    missing_g = crossed_g - max(measure.reference, measure.latest)
    if missing_g * 1000 <= crossed_g * draft.parameters.explained_mass_permille:
        return 0
    return min(lot.mass_g, lot.mass_g * missing_g // max(1, crossed_g))


def _is_same_journey(draft: Draft) -> bool:
    """Return whether the same goods are still under way with the same custodian, which is the usual case."""
    course, before = draft.course, draft.before
    unchanged = course.lots is before.lots and course.custody is before.custody and course.findings is before.findings
    return unchanged and course.phase in c.JOURNEY and before.phase in c.JOURNEY and draft.record.course is not None


def book_goods(draft: Draft) -> None:
    """Bring every declaration's count in line with the movement."""
    course = draft.course
    if course.phase == c.PLANNED == draft.before.phase or _is_same_journey(draft):
        return
    for at, lot in enumerate(course.lots):
        status, mass_g = due_booking(draft, lot)
        if status != lot.booked or mass_g != lot.booked_g:
            draft.working.put(declaration_key(lot.ucr), _rebooked(draft, lot, status, mass_g))
            course.lots = (*course.lots[:at], c.Lot(*lot[:4], status, mass_g), *course.lots[at + 1 :])


def _rebooked(draft: Draft, lot: c.Lot, status: str, mass_g: int) -> Declaration:
    declaration, mrn = draft.declaration(lot.ucr), draft.plan.mrn
    if declaration.status == CLEARED:  # it was cleared on a count that no longer holds
        declaration = declaration.reopened(RELEASED, draft.time_ms, draft.statement, draft.by)
    if lot.booked == c.EXPORTED:
        declaration = consignment.revert_exit(declaration, mrn, lot.booked_g)
    elif lot.booked == c.BREACHED:
        declaration = consignment.count_breach(declaration, -1, -lot.booked_g)
    movements_open = declaration.movements_open + (status == c.UNDER_WAY) - (lot.booked == c.UNDER_WAY)
    if status == c.UNDER_WAY:
        return consignment.record_loading(declaration, mrn, mass_g, movements_open=movements_open)
    if status == c.EXPORTED:
        if lot.booked != c.UNDER_WAY:  # this begins the count of a declaration that has none yet
            declaration = consignment.record_loading(declaration, mrn, mass_g)
        return consignment.record_exit(declaration, mrn, mass_g, movements_open=movements_open)
    declaration = consignment.cancel_loading(declaration, mrn, movements_open=movements_open)
    return consignment.count_breach(declaration, 1, mass_g) if status == c.BREACHED else declaration
