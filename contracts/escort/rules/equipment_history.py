"""What the state keeps of a truck's earlier trips, so that every connector judges its next start alike."""

from hashlib import sha256

from comity._contracts.escort import record as states
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.attested_tares import containers_in_tare_g
from comity._contracts.escort.rules.containers import record_first_tares
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import Timeline
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.cbor import encode


def _lightest_key(draft: MovementDraft) -> str:
    # Two plates in another alphabet may be longer than a key.
    return f"tare/lightest/{sha256(encode((draft.vehicle, draft.timeline.trailer))).hexdigest()}"


def _officer_start_key(authority: str, name: str) -> str:
    return f"officer_start/{authority}/{name}"


def equipment_of(record: Movement) -> list[str]:
    return [*filter(None, (record.vehicle, timeline_of(record).trailer)), *record.plan.containers]


def sealed_ms(timeline: Timeline) -> int:
    """Return when the load was last sealed, or 0."""
    return max((each.recorded_ms for each in timeline.steps if each.what == StepKind.SEALED), default=0)


def last_officer_start_ms(working: WorkingSet, authority: str, name: str) -> int:
    """Return when an officer last started a plate or a container, or 0. For a UCR, it is when that load was sealed."""
    return int((working.row(_officer_start_key(authority, name)) or (0,))[0])


def gain_over_lightest_g(draft: MovementDraft) -> int:
    """Return by how much the combination, less its containers, is certainly heavier than on its lightest trip."""
    row, tare_g = draft.working.row(_lightest_key(draft)), draft.extension.tare_g
    return 0 if row is None or tare_g is None else tare_g - containers_in_tare_g(draft)[1] - int(row[0])


def record_equipment_history(draft: MovementDraft) -> None:
    if draft.event == "start":
        record_first_tares(draft)
        if draft.issuer is not None and OFFICER in draft.issuer.roles:
            _record_officer_start(draft)
    elif draft.timeline.milestone == states.DISCHARGED != draft.before.milestone and draft.has_crossed:
        _record_lightest(draft)


def _record_officer_start(draft: MovementDraft) -> None:
    times_ms = dict.fromkeys(equipment_of(draft.record), draft.time_ms)
    times_ms |= {ucr: sealed_ms(draft.timeline) for ucr, _ in draft.plan.declarations}
    for name, time_ms in times_ms.items():
        if time_ms > last_officer_start_ms(draft.working, draft.authority, name):
            draft.working.put(_officer_start_key(draft.authority, name), (time_ms,))


def _record_lightest(draft: MovementDraft) -> None:
    """A tare that is too low would send the truck to an officer for good, so only an undisputed one counts."""
    tare_g, key = draft.extension.tare_g, _lightest_key(draft)
    is_disputed = any(each.kind in (FindingKind.MASS, FindingKind.TARE) for each in draft.timeline.findings)
    if tare_g is not None and not is_disputed and draft.record.vehicle_since_ms is None:
        own_g, row = max(0, tare_g - containers_in_tare_g(draft)[0]), draft.working.row(key)
        if row is None or own_g < int(row[0]):
            draft.working.put(key, (own_g,))
