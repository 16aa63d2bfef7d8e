"""The record of an escorted movement, stored under `escort/<mrn>`, and its encoding.

The record is an array `[tag, plan, custody, seals, offer, acceptance, incidents, progress, tracking]`. All parts except
the tracking rarely change, so their encodings are cached. A position report, the most frequent statement, therefore
encodes only a few numbers, not the route and the seals.

The encoding is canonical. The fields of contract version 2 are appended to the tracking part. Those of version 3 are in
one extra part, `[particulars, before]`. Both are omitted when empty, so a record that does not use them is byte for
byte the same as under version 1. Version 4 appends one more part, the timeline (`contracts.escort.timeline`).

A record with a timeline has no undo data in `before`. Version 5 stores the timeline's supplement in that byte string,
so the stored arrays keep their lengths.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from functools import lru_cache
from operator import attrgetter
from typing import Any, cast

from comity._contracts.escort.record_extension import (
    EMPTY_EXTENSION,
    REPORT_FIELDS,
    MovementExtension,
    decode_extension,
)
from comity._contracts.escort.timeline import Timeline, decode_timeline, encode_supplement
from comity._contracts.kernel.fast_replace import make_replacer
from comity._contracts.kernel.working_set import WorkingSet, decode_part, record_fields
from comity._ledger.cbor import encode, encode_sequence, head

TAG = "movement.v1"
ENCODING_CACHE_SIZE = 4096
_PART_COUNT = 8
_START = head(4, _PART_COUNT + 1) + encode(TAG)
_START_WITH_EXTENSION = head(4, _PART_COUNT + 2) + encode(TAG)
_START_WITH_TIMELINE = head(4, _PART_COUNT + 3) + encode(TAG)
_EXTENSION_START = head(4, 2)
_NULL = encode(None)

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


def _cache_encoding(part: Plan | Custody | Seal | Reading | IncidentReport) -> None:
    object.__setattr__(part, "encoded", encode(part.fields()))


@dataclass(frozen=True, slots=True)
class Plan:
    """The planned parties, goods, route and time limits of a movement."""

    mrn: str
    departure: str
    destination: str
    carrier: str  # liable up to the handover
    receiver: str  # liable after the handover
    declarations: tuple[tuple[str, int], ...]  # UCR and version
    containers: tuple[str, ...]  # the current containers; a transfer of the goods may change them
    exit_post: str
    entry_post: str
    route: tuple[str, ...]
    corridor_m: int
    limit_to_border_s: int
    limit_to_destination_s: int
    planned_ms: int
    planned_statement: bytes
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (
            self.mrn,
            self.departure,
            self.destination,
            self.carrier,
            self.receiver,
            self.declarations,
            self.containers,
            self.exit_post,
            self.entry_post,
            self.route,
            self.corridor_m,
            self.limit_to_border_s,
            self.limit_to_destination_s,
            self.planned_ms,
            self.planned_statement,
        )

    def __post_init__(self) -> None:
        _cache_encoding(self)


@dataclass(frozen=True, slots=True)
class Seal:
    """A seal applied to a movement. It is in force while `state` is intact, and never leaves the record."""

    id: str
    seal_class: str
    container: str | None
    device: str | None
    state: str
    by: str
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.id, self.seal_class, self.container, self.device, self.state, self.by)

    def now(self, state: str) -> Seal:
        return Seal(self.id, self.seal_class, self.container, self.device, state, self.by)

    def __post_init__(self) -> None:
        _cache_encoding(self)


@dataclass(frozen=True, slots=True)
class Reading:
    """The seal states and the mass that a terminal recorded at the border."""

    seals: tuple[tuple[str, str], ...]
    mass_g: int | None  # None if the vehicle was not weighed (since version 3)
    by: str
    time_ms: int
    statement: bytes
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.seals, self.mass_g, self.by, self.time_ms, self.statement)

    def __post_init__(self) -> None:
        _cache_encoding(self)


@dataclass(frozen=True, slots=True)
class Custody:
    """The authority that has custody and the party that is liable, with the time and statement of the change."""

    authority: str
    liable: str
    since_ms: int
    since_statement: bytes
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.authority, self.liable, self.since_ms, self.since_statement)

    def __post_init__(self) -> None:
        _cache_encoding(self)


@dataclass(frozen=True, slots=True)
class IncidentReport:
    """An incident as stored in the movement record."""

    code: str
    consequence: str
    seal: str | None
    by: str
    time_ms: int
    statement: bytes
    vehicle: str | None = None  # the vehicle that carries the goods after the incident
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.code, self.consequence, self.seal, self.by, self.time_ms, self.statement, self.vehicle)

    def __post_init__(self) -> None:
        _cache_encoding(self)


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
    offer: Reading | None = None
    acceptance: Reading | None = None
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
    particulars: MovementExtension | None = None
    before: bytes | None = None  # undo data of the last decision, while it can be undone
    # Since version 4, which derives `state`, `came_from`, `custody`, `differences` and `findings` from it.
    timeline: Timeline | None = None

    def seals_in_force(self) -> tuple[str, ...]:
        return tuple(seal.id for seal in self.seals if seal.state == INTACT)

    def onward_country(self) -> str | None:
        """Return where customs have sent the goods on to. A ruling voids that step, but leaves it in the extension."""
        steps = [step for step in self.timeline.steps if step.what == "forwarded"] if self.timeline else []
        is_void = bool(steps) and all(step.void for step in steps)
        return None if is_void or self.extension.onward is None else self.extension.onward[0]

    def came_with(self) -> tuple[str, ...]:
        """Return the UCRs of all current declarations, and of those whose goods were unloaded or taken off."""
        return (*(ucr for ucr, _ in self.plan.declarations), *(each[0] for each in self.extension.parted))

    def found_open(self) -> tuple[str, ...]:
        """Return the seals in force that the receiving terminal did not find intact."""
        read = () if self.acceptance is None else self.acceptance.seals
        return tuple(seal for seal in self.seals_in_force() if any(i == seal and s != INTACT for i, s in read))

    @property
    def extension(self) -> MovementExtension:
        """The fields added by version 3, with default values if the record has none."""
        return EMPTY_EXTENSION if self.particulars is None else self.particulars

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
            return (first, Custody(*over), self.custody)
        return (first,) if self.custody == first else (first, self.custody)

    def amended(self, **changes: Any) -> Movement:
        return _amend(self, changes)

    def encode(self) -> bytes:
        timeline = self.timeline
        v2_fields = _v2_fields(self)
        tracking = encode(_tracking(self) if v2_fields == _V2_DEFAULTS else _tracking(self) + v2_fields)
        if timeline is None:
            return tracking.join(self._encode_frame())
        framed = _framed(self)
        if timeline.frame is None or timeline.frame[0] != framed:
            timeline.frame = (framed, *self._encode_frame())
        return tracking.join(timeline.frame[1:])

    def _encode_frame(self) -> tuple[bytes, bytes]:
        """Return the encoding before and after the tracking part."""
        timeline = self.timeline
        has_extension = timeline is not None or self.particulars is not None or self.before is not None
        parts = [
            _START if not has_extension else _START_WITH_EXTENSION if timeline is None else _START_WITH_TIMELINE,
            self.plan.encoded,
            self.custody.encoded,
            head(4, len(self.seals)),
            *map(_encoded, self.seals),
        ]
        parts += [
            _NULL if self.offer is None else self.offer.encoded,
            _NULL if self.acceptance is None else self.acceptance.encoded,
            head(4, len(self.incidents)),
            *map(_encoded, self.incidents),
            _encode_progress(_progress(self)),
        ]
        if not has_extension:
            return b"".join(parts), b""
        after = [_EXTENSION_START, _NULL if self.particulars is None else self.particulars.encoded]
        opaque = self.before if timeline is None else encode_supplement(timeline.supplement)
        after += [_NULL] if opaque is None else [head(2, len(opaque)), opaque]
        return b"".join(parts), b"".join(after if timeline is None else (*after, timeline.encoded))


_PARTS = ("plan", "custody", "seals", "offer", "acceptance", "incidents")
_NAMES = tuple(each.name for each in fields(Movement))
TRACKING_NAMES = ("position", "position_count", "batch_count", "flagged")
V2_NAMES = ("late_reports", "journey_ended_ms", "vehicle_since_ms", "former_trucks")
_V2_DEFAULTS = (0, None, None, ())
_LATER_NAMES = ("particulars", "before", "timeline")
_PROGRESS_NAMES = tuple(name for name in _NAMES if name not in _PARTS + TRACKING_NAMES + V2_NAMES + _LATER_NAMES)
_amend = make_replacer(Movement)
_progress = attrgetter(*_PROGRESS_NAMES)
_framed = attrgetter(*_PARTS, *_PROGRESS_NAMES, "particulars", "before")
_tracking = attrgetter(*TRACKING_NAMES)
_v2_fields = attrgetter(*V2_NAMES)
_encoded = attrgetter("encoded")
# The progress fields from this index on rarely change, so their encoding is cached separately.
_STABLE_INDEX = _PROGRESS_NAMES.index("differences")
_PROGRESS_START = head(4, len(_PROGRESS_NAMES))
_encode_stable = lru_cache(ENCODING_CACHE_SIZE)(encode_sequence)


@lru_cache(ENCODING_CACHE_SIZE)
def _encode_progress(progress: tuple[Any, ...]) -> bytes:
    """Encode the progress part. Caching is safe because no field mixes booleans and integers (`True == 1`)."""
    return _PROGRESS_START + encode_sequence(progress[:_STABLE_INDEX]) + _encode_stable(progress[_STABLE_INDEX:])


def progress_names() -> tuple[str, ...]:
    """Return the field names of a record's progress part in order, for code that decodes records itself."""
    return _PROGRESS_NAMES


def _reading(raw_fields: Any) -> Reading | None:
    if raw_fields is None:
        return None
    seals, *rest = raw_fields
    return Reading(tuple((seal, state) for seal, state in seals), *rest)


def _plan(raw_fields: Any) -> Plan:
    raw_fields[5] = tuple((ucr, version) for ucr, version in raw_fields[5])
    raw_fields[6] = tuple(raw_fields[6])
    raw_fields[9] = tuple(raw_fields[9])
    return Plan(*raw_fields)


def decode_movement(raw: bytes) -> Movement:
    has_timeline = raw.startswith(_START_WITH_TIMELINE)
    has_extension = has_timeline or raw.startswith(_START_WITH_EXTENSION)
    found = cast(Any, record_fields(TAG, raw, _PART_COUNT + has_extension + has_timeline))
    plan, custody, seals, offer, acceptance, incidents, progress, tracking = found[:_PART_COUNT]
    particulars, opaque = found[_PART_COUNT] if has_extension else (None, None)
    v2_fields = tracking[len(TRACKING_NAMES) :] or list(_V2_DEFAULTS)
    values = dict(
        zip(
            _PROGRESS_NAMES + TRACKING_NAMES + V2_NAMES,
            progress + tracking[: len(TRACKING_NAMES)] + v2_fields,
            strict=True,
        )
    )
    values["former_trucks"] = tuple((truck, until_ms) for truck, until_ms in values["former_trucks"])
    _texts_as_tuples(values)
    if values["position"] is not None:
        values["position"] = tuple(values["position"])
    return Movement(
        plan=_plan(plan),
        custody=Custody(*custody),
        seals=tuple(Seal(*seal) for seal in seals),
        offer=_reading(offer),
        acceptance=_reading(acceptance),
        incidents=tuple(IncidentReport(*incident) for incident in incidents),
        particulars=None if particulars is None else decode_extension(particulars),
        before=None if has_timeline else opaque,
        timeline=decode_timeline(found[-1], opaque) if has_timeline else None,
        **values,
    )


def _texts_as_tuples(progress: dict[str, Any]) -> None:
    for name in ("differences", "findings"):
        progress[name] = tuple(progress[name])


# The undo data of a decision is the previous progress part, then the previous seals and these parts, in this order. A
# part that the decision did not change is stored as `False`, which no real part encodes to.
_REPLACED = ("plan", "offer", "acceptance", "particulars")
_UNCHANGED = encode(False)
_UNDO_START = head(4, len(_REPLACED) + 2)


def encode_undo_data(record: Movement, changes: Mapping[str, Any]) -> bytes:
    """Encode the undo data that `restore_previous` needs to revert `changes` to this record."""
    parts = [_UNDO_START, _encode_progress(_progress(record))]
    if "seals" in changes:
        parts += [head(4, len(record.seals)), *map(_encoded, record.seals)]
    else:
        parts.append(_UNCHANGED)
    for name in _REPLACED:
        if name in changes:
            part = getattr(record, name)
            parts.append(_NULL if part is None else part.encoded)
        else:
            parts.append(_UNCHANGED)
    return b"".join(parts)


# Fields that come from reports, not decisions. Undoing a decision leaves them unchanged.
_REPORTED = attrgetter(*REPORT_FIELDS)


def restore_previous(record: Movement) -> Movement:
    """Return the record as it was before the last decision.

    Later reports are kept: positions, incidents, controls, sightings and arrivals at the border.
    """
    progress, seals, plan, offer, acceptance, particulars = decode_part(record.before or b"")
    changes: dict[str, Any] = dict(zip(_PROGRESS_NAMES, progress, strict=True))
    changes["incident_count"] = record.incident_count
    for name in ("truck_at_border_ms", "gate_at_border_ms"):
        changes[name] = getattr(record, name) or changes[name]
    _texts_as_tuples(changes)
    if seals is not False:
        changes["seals"] = tuple(Seal(*seal) for seal in seals)
    if plan is not False:
        changes["plan"] = _plan(plan)
    if offer is not False:
        changes["offer"] = _reading(offer)
    if acceptance is not False:
        changes["acceptance"] = _reading(acceptance)
    if particulars is not False:
        known = EMPTY_EXTENSION if particulars is None else decode_extension(particulars)
        reported = dict(zip(REPORT_FIELDS, _REPORTED(record.extension), strict=True))
        known = known.amended(**reported, stood_in=record.extension.stood_in or known.stood_in)
        changes["particulars"] = None if known == EMPTY_EXTENSION else known
    return record.amended(before=None, **changes)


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
    controls = [by for _, _, by, _, _ in movement.extension.controls]
    sightings = [by for by, _, _ in movement.extension.sightings]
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
