"""What a movement has to itself: its vehicle, trailer, containers and seals, each under an index key.

The claims follow from the record alone, so one update covers every transition, undo and ruling.
"""

from comity._contracts.escort import record as states
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, container_key, load_movement, seal_key, truck_key, vehicle_key
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import CLOSED, ENDED, PLANNED, VEHICLE_CHANGED, Timeline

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


def plate_key(plate: str) -> str:
    """Return the key of the row with a plate's newest plan. A plan does not claim its vehicle before the start."""
    return f"plate/{plate}"


def index_plates(draft: MovementDraft) -> None:
    if draft.timeline.phase == PLANNED:
        for plate in filter(None, (draft.vehicle, draft.timeline.trailer)):
            draft.working.put(plate_key(plate), (draft.plan.mrn,))


def is_plate_of_other_movement(draft: MovementDraft, plate: str) -> bool:
    """Return whether a vehicle or trailer is under way on another movement, or its newest plan is still open."""
    if other_holder(draft, vehicle_key(plate)) is not None:
        return True
    row = draft.working.row(plate_key(plate))
    other = None if row is None or row[0] == draft.plan.mrn else load_movement(draft.working, str(row[0]))
    if other is None:
        return False
    timeline = timeline_of(other)
    return timeline.phase not in (ENDED, CLOSED) and plate in (other.vehicle, timeline.trailer)
