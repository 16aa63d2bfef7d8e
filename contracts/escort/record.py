"""The record of an escorted movement, stored under `escort/<mrn>`.

Its fields lie in `Movement`, in the parts of `record_parts`, and in the `timeline` with its `additions`. `encoding` has
the stored form of them all.
"""

from dataclasses import dataclass
from functools import lru_cache
from operator import attrgetter
from typing import Any

from comity._contracts.escort.encoding import decode_fields, decode_undo_data, encode_movement
from comity._contracts.escort.record_parts import (
    EMPTY_EXTENSION,
    REPORT_FIELDS,
    Custody,
    GateReading,
    IncidentReport,
    MovementExtension,
    Plan,
    Seal,
)
from comity._contracts.escort.timeline import Timeline
from comity._contracts.kernel.fast_replace import make_replacer
from comity._contracts.kernel.working_set import WorkingSet

PLANNED = "planned"
LOADED = "loaded"
SEALED = "sealed"
STARTED = "started"
REFUSED = "refused"
AT_BORDER = "at_border"
OFFERED = "offered"
HANDED_OVER = "handed_over"
DISPUTED = "disputed"
RETURNED = "returned"
ARRIVED = "arrived"
UNLOADED = "unloaded"
DISCREPANCY = "discrepancy"
RECOVERY = "recovery"
DISCHARGED = "discharged"
HELD = "held"
OVERDUE = "overdue"
ABORTED = "aborted"
SENT_BACK = "sent_back"

# Seal states. A broken seal becomes `replaced` when the movement resumes with new seals. At unloading, each seal in
# force becomes `removed` (by customs), `broken` or `missing`, depending on how it was found.
INTACT = "intact"
BROKEN = "broken"
REPLACED = "replaced"
REMOVED = "removed"
MISSING = "missing"
OPENED = "opened"  # by customs, for an inspection


@dataclass(frozen=True, slots=True)
class Movement:
    """The ledger record of one escorted movement."""

    plan: Plan
    state: str
    since_ms: int  # when the movement entered this state
    since_statement: bytes | None  # None if an expired deadline caused the state
    by: str  # the participant who caused the state, or `deadline`
    custody: Custody
    truck: str  # participant id of the vehicle's computer; empty for a manned vehicle without one
    vehicle: str
    came_from: str = ""  # while held or overdue, the state to return to; in recovery, the previous state
    deadline_s: int | None = None  # the active deadline, in Unix seconds
    remaining_s: int | None = None  # time left on the paused deadline, while held
    loaded_mass_g: int | None = None
    seals: tuple[Seal, ...] = ()
    truck_at_border_ms: int | None = None
    gate_at_border_ms: int | None = None
    offer: GateReading | None = None
    acceptance: GateReading | None = None
    differences: tuple[str, ...] = ()
    departure_decision: str = ""  # in a dispute
    destination_decision: str = ""
    vehicle_changed: bool = False  # and not yet resealed
    incidents: tuple[IncidentReport, ...] = ()  # only the most recent
    incident_count: int = 0
    position: tuple[int, int, int, int] | None = None  # device time ms, latitude and longitude udeg, speed mm/s
    position_count: int = 0
    batch_count: int = 0
    findings: tuple[str, ...] = ()
    reason: str = ""  # for the last refusal, abort, expiry or decision
    guarantee_free_ms: int | None = None
    flagged: int = 0
    # Since version 2.
    late_reports: int = 0  # reports accepted after their part of the journey had ended
    journey_ended_ms: int | None = None  # by arrival, return, abort or recovery
    vehicle_since_ms: int | None = None  # when the vehicle was last changed
    former_trucks: tuple[tuple[str, int], ...] = ()  # each with the time until which it carried the goods
    # Since version 3.
    stored_extension: MovementExtension | None = None  # None if the record lacks that part; read `extension`
    before: bytes | None = None  # undo data of the last decision, while it can be undone
    # Since version 4, which derives `state`, `came_from`, `custody`, `differences` and `findings` from it.
    timeline: Timeline | None = None

    def seals_in_force(self) -> tuple[str, ...]:
        return tuple(seal.id for seal in self.seals if seal.state == INTACT)

    def onward_country(self) -> str | None:
        """Return where customs have sent the goods on to. A ruling voids that step, but leaves it in the extension."""
        steps = [step for step in self.timeline.steps if step.what == "forwarded"] if self.timeline else []
        is_void = bool(steps) and all(step.void for step in steps)
        return None if is_void or self.extension.onward is None else self.extension.onward.country

    def came_with(self) -> tuple[str, ...]:
        """Return the UCRs of all current declarations, and of those whose goods were unloaded or taken off."""
        return (*(ucr for ucr, _ in self.plan.declarations), *(each.ucr for each in self.extension.parted))

    def found_open(self) -> tuple[str, ...]:
        """Return the seals in force that the receiving terminal did not find intact."""
        read = () if self.acceptance is None else self.acceptance.seals
        return tuple(seal for seal in self.seals_in_force() if any(i == seal and s != INTACT for i, s in read))

    @property
    def extension(self) -> MovementExtension:
        """The fields added by version 3, with default values if the record has none."""
        return EMPTY_EXTENSION if self.stored_extension is None else self.stored_extension

    def custody_passages(self) -> tuple[Custody, ...]:
        """Return the custody history in order, starting with the plan.

        Custody passes at the handover, and passes again if the goods are sent back.
        """
        if self.timeline is not None:
            periods = self.timeline.custody
            return tuple(Custody(each.authority, each.liable, each.happened_ms, each.statement) for each in periods)
        plan, over = self.plan, self.extension.handed_over
        first = Custody(plan.departure, plan.carrier, plan.planned_ms, plan.planned_statement)
        if over is not None:
            return (first, over, self.custody)
        return (first,) if self.custody == first else (first, self.custody)

    def amended(self, **changes: Any) -> Movement:
        return _amend(self, changes)

    def encode(self) -> bytes:
        return encode_movement(self)


_amend = make_replacer(Movement)


@lru_cache(4)  # making or checking a certificate reads the same record in several places
def decode_movement(raw: bytes) -> Movement:
    return Movement(**decode_fields(raw))


# Fields that come from reports, not decisions. Undoing a decision leaves them unchanged.
_REPORTED = attrgetter(*REPORT_FIELDS)


def restore_previous(record: Movement) -> Movement:
    """Return the record as it was before the last decision.

    Later reports are kept: positions, incidents, controls, sightings and arrivals at the border.
    """
    changes = decode_undo_data(record.before or b"")
    changes["incident_count"] = record.incident_count
    for name in ("truck_at_border_ms", "gate_at_border_ms"):
        changes[name] = getattr(record, name) or changes[name]
    if "stored_extension" in changes:
        known = changes["stored_extension"] or EMPTY_EXTENSION
        reported = dict(zip(REPORT_FIELDS, _REPORTED(record.extension), strict=True))
        known = known.amended(**reported, stood_in=record.extension.stood_in or known.stood_in)
        changes["stored_extension"] = None if known == EMPTY_EXTENSION else known
    return record.amended(before=None, **changes)


def shortages_key(mrn: str) -> str:
    return f"shortages/{mrn}"


def movement_key(mrn: str) -> str:
    return f"escort/{mrn}"


def container_key(container: str) -> str:
    """Return the index key that maps a container to its current movement."""
    return f"container/{container}"


def seal_key(seal: str) -> str:
    """Return the index key that maps a seal number to the movement it was last applied to."""
    return f"seal/{seal}"


def vehicle_key(vehicle: str) -> str:
    """Return the index key that maps a vehicle or trailer to its current movement. Since version 4."""
    return f"vehicle/{vehicle}"


def truck_key(truck: str) -> str:
    """Return the index key that maps a vehicle's computer to its current movement. Since version 4."""
    return f"truck/{truck}"


def load_movement(working: WorkingSet, mrn: str) -> Movement | None:
    return working.record(movement_key(mrn), Movement, decode_movement)


# For each state, the sides whose terminals have work to do: weighing, reading seals or opening a gate. At the border
# both sides do, because one side's reading is offered to the other.
_TERMINALS_AT_WORK = {
    PLANNED: ("departure",),
    LOADED: ("departure",),
    STARTED: ("departure",),
    AT_BORDER: ("departure", "destination"),
    OFFERED: ("departure", "destination"),
    HANDED_OVER: ("destination",),
    SENT_BACK: ("departure",),
}


def active_terminal_authorities(movement: Movement) -> frozenset[str]:
    """Return the authorities whose terminals may act next. An overdue movement counts as in its previous state."""
    state = movement.came_from if movement.state == OVERDUE else movement.state
    return frozenset(getattr(movement.plan, side) for side in _TERMINALS_AT_WORK.get(state, ()))


def movement_authors(movement: Movement) -> frozenset[str]:
    """Return the participants recorded as authors of a reading, a seal, a report or the last decision."""
    readings = [reading.by for reading in (movement.offer, movement.acceptance) if reading is not None]
    seals = [seal.by for seal in movement.seals]
    incidents = [incident.by for incident in movement.incidents]
    controls = [each.by for each in movement.extension.controls]
    sightings = [each.by for each in movement.extension.sightings]
    if (timeline := movement.timeline) is not None:
        readings += [each.by for entries in (timeline.readings, timeline.notes) for each in entries]
        readings += [each.lane for each in timeline.supplement.additions.assistance]  # it must read the record to open
    return frozenset(
        filter(None, (*readings, *seals, *incidents, *controls, *sightings, *movement.extension.gates, movement.by))
    )


def movement_members(movement: Movement) -> frozenset[str]:
    """Return the participants that carry out a movement: carrier, receiver, trucks and electronic seals."""
    devices = [seal.device for seal in movement.seals]
    trucks = [movement.truck, *(truck for truck, _ in movement.former_trucks)]
    liable = [movement.plan.carrier, movement.plan.receiver]
    if (timeline := movement.timeline) is not None:
        liable += [each.liable for each in timeline.custody] + [party for _, party in timeline.nominees]
    return frozenset(name for name in (*liable, *trucks, *devices) if name)


def movement_parties(movement: Movement) -> frozenset[str]:
    """Return all participants that the record names as members or as authors."""
    return movement_members(movement) | movement_authors(movement)
