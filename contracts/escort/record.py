"""The record of an escorted movement, `escort/<mrn>`.

It is an array `[tag, plan, custody, seals, offer, acceptance, incidents, progress, tracking]`. All parts except the
tracking change seldom, and their encodings are remembered. So a position, the most frequent statement, encodes only a
few numbers, not the route and the seals.

Promises: each record has exactly one form. What version 2 of the contract adds is at the end of the tracking. What
version 3 adds is in one more part, `[particulars, before]`. Each is there only if there is something in it, so a record
without such events is the same, byte for byte, as under version 1.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from functools import lru_cache
from operator import attrgetter
from typing import Any, cast

from comity.contracts.escort.record_extension import NOTHING, REPORTED, Particulars, particulars_of
from comity.contracts.kernel.fast_replace import amender
from comity.contracts.kernel.working_set import Working, record_fields
from comity.ledger.cbor import decode, encode, encode_sequence, head

TAG = "movement.v1"
MAX_REMEMBERED_ROWS = 4096
_PARTS_IN_ALL = 8
_START = head(4, _PARTS_IN_ALL + 1) + encode(TAG)
_START_WITH_MORE = head(4, _PARTS_IN_ALL + 2) + encode(TAG)
_TWO = head(4, 2)
_NOTHING = encode(None)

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

# States of a seal. A broken one is replaced when the movement goes on with new seals; at unloading each seal in force
# becomes what it is found to be: removed by customs, broken, or missing.
INTACT = "intact"
BROKEN = "broken"
REPLACED = "replaced"
REMOVED = "removed"
MISSING = "missing"
OPENED = "opened"  # by customs, for a control


def _keep_encoded(part: Plan | Custody | Seal | Reading | IncidentReport) -> None:
    object.__setattr__(part, "encoded", encode(part.fields()))


@dataclass(frozen=True, slots=True)
class Plan:
    mrn: str
    departure: str
    destination: str
    carrier: str  # liable up to the handover
    receiver: str  # liable after it
    declarations: tuple[tuple[str, int], ...]  # UCR and version
    containers: tuple[str, ...]  # those it is on now: a transfer of the goods on the way may change them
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
        _keep_encoded(self)


@dataclass(frozen=True, slots=True)
class Seal:
    """`state` intact: in force. A seal once put on stays in the record for ever."""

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
        _keep_encoded(self)


@dataclass(frozen=True, slots=True)
class Reading:
    """What a terminal read at the border."""

    seals: tuple[tuple[str, str], ...]
    mass_g: int | None  # None where it was not weighed, since version 3
    by: str
    time_ms: int
    statement: bytes
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.seals, self.mass_g, self.by, self.time_ms, self.statement)

    def __post_init__(self) -> None:
        _keep_encoded(self)


@dataclass(frozen=True, slots=True)
class Custody:
    """Which authority has custody, which party is liable, since when and since which statement."""

    authority: str
    liable: str
    since_ms: int
    since_statement: bytes
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.authority, self.liable, self.since_ms, self.since_statement)

    def __post_init__(self) -> None:
        _keep_encoded(self)


@dataclass(frozen=True, slots=True)
class IncidentReport:
    code: str
    consequence: str
    seal: str | None
    by: str
    time_ms: int
    statement: bytes
    vehicle: str | None = None  # that the goods are on since
    encoded: bytes = field(init=False, compare=False, repr=False)

    def fields(self) -> tuple[Any, ...]:
        return (self.code, self.consequence, self.seal, self.by, self.time_ms, self.statement, self.vehicle)

    def __post_init__(self) -> None:
        _keep_encoded(self)


@dataclass(frozen=True, slots=True)
class Movement:
    plan: Plan
    state: str
    since_ms: int  # of the state
    since_statement: bytes | None  # None if a deadline brought it there
    by: str  # who did; `deadline` if nobody
    custody: Custody
    truck: str  # participant id of its computer; none where a manned vehicle has none
    vehicle: str
    came_from: str = ""  # the state to go back to, while held or overdue; the one before, in recovery
    deadline_s: int | None = None  # Unix seconds of the deadline that runs
    remaining_s: int | None = None  # of the one that stands still, while held
    loaded_mass_g: int | None = None
    seals: tuple[Seal, ...] = ()
    truck_at_border_ms: int | None = None
    gate_at_border_ms: int | None = None
    offer: Reading | None = None
    acceptance: Reading | None = None
    differences: tuple[str, ...] = ()
    departure_decision: str = ""  # on a dispute
    destination_decision: str = ""
    vehicle_changed: bool = False  # and not yet resealed
    incidents: tuple[IncidentReport, ...] = ()  # the latest
    incident_count: int = 0
    position: tuple[int, int, int, int] | None = None  # device time ms, latitude and longitude udeg, speed mm/s
    position_count: int = 0
    batch_count: int = 0
    findings: tuple[str, ...] = ()
    reason: str = ""  # of the last refusal, abort, lapse or decision
    guarantee_free_ms: int | None = None
    flagged: int = 0
    # Since version 2.
    late_reports: int = 0  # taken of a part of the journey that was over
    journey_ended_ms: int | None = None  # by arrival, return, abort or recovery
    vehicle_since_ms: int | None = None  # that it is on another vehicle than it was planned with
    former_trucks: tuple[tuple[str, int], ...] = ()  # and until when the goods were on each
    # Since version 3.
    particulars: Particulars | None = None
    before: bytes | None = None  # what the last decision replaced, as long as it can be taken back

    def seals_in_force(self) -> tuple[str, ...]:
        return tuple(seal.id for seal in self.seals if seal.state == INTACT)

    def came_with(self) -> tuple[str, ...]:
        """The UCR of every declaration that is on it, or was until its goods were unloaded or taken off."""
        return (*(ucr for ucr, _ in self.plan.declarations), *(each[0] for each in self.more.parted))

    def found_open(self) -> tuple[str, ...]:
        """The seals in force that the receiving terminal did not find intact."""
        read = () if self.acceptance is None else self.acceptance.seals
        return tuple(seal for seal in self.seals_in_force() if any(i == seal and s != INTACT for i, s in read))

    @property
    def more(self) -> Particulars:
        """What version 3 knows of it beside; nothing, of most."""
        return NOTHING if self.particulars is None else self.particulars

    def custody_passages(self) -> tuple[Custody, ...]:
        """Who had custody and who was liable, from the plan on, each until the next.

        Custody passes with the handover, and once more if the goods go back.
        """
        plan, over = self.plan, self.more.handed_over
        first = Custody(plan.departure, plan.carrier, plan.planned_ms, plan.planned_statement)
        if over is not None:
            return (first, Custody(*over), self.custody)
        return (first,) if self.custody == first else (first, self.custody)

    def amended(self, **changes: Any) -> Movement:
        return _amend(self, changes)

    def encode(self) -> bytes:
        has_more = self.particulars is not None or self.before is not None
        parts = [
            _START_WITH_MORE if has_more else _START,
            self.plan.encoded,
            self.custody.encoded,
            head(4, len(self.seals)),
            *map(_encoded, self.seals),
        ]
        parts += [
            _NOTHING if self.offer is None else self.offer.encoded,
            _NOTHING if self.acceptance is None else self.acceptance.encoded,
            head(4, len(self.incidents)),
            *map(_encoded, self.incidents),
            _encode_progress(_progress(self)),
        ]
        later = _later(self)
        parts.append(encode(_tracking(self) if later == _NOTHING_LATER else _tracking(self) + later))
        if has_more:
            known = _NOTHING if self.particulars is None else self.particulars.encoded
            parts += [_TWO, known]
            parts += [_NOTHING] if self.before is None else [head(2, len(self.before)), self.before]
        return b"".join(parts)


_PARTS = ("plan", "custody", "seals", "offer", "acceptance", "incidents")
_NAMES = tuple(each.name for each in fields(Movement))
_TRACKING_NAMES = ("position", "position_count", "batch_count", "flagged")
_LATER_NAMES = ("late_reports", "journey_ended_ms", "vehicle_since_ms", "former_trucks")
_NOTHING_LATER = (0, None, None, ())
_MORE_NAMES = ("particulars", "before")
_PROGRESS_NAMES = tuple(name for name in _NAMES if name not in _PARTS + _TRACKING_NAMES + _LATER_NAMES + _MORE_NAMES)
_amend = amender(Movement)
_progress = attrgetter(*_PROGRESS_NAMES)
_tracking = attrgetter(*_TRACKING_NAMES)
_later = attrgetter(*_LATER_NAMES)
_encoded = attrgetter("encoded")
# The progress from here on is the same for most decisions.
_SELDOM = _PROGRESS_NAMES.index("differences")
_PROGRESS_START = head(4, len(_PROGRESS_NAMES))
_encode_seldom = lru_cache(MAX_REMEMBERED_ROWS)(encode_sequence)


@lru_cache(MAX_REMEMBERED_ROWS)
def _encode_progress(progress: tuple[Any, ...]) -> bytes:
    """Equal rows have equal encodings only because no field is now a boolean and now an integer."""
    return _PROGRESS_START + encode_sequence(progress[:_SELDOM]) + _encode_seldom(progress[_SELDOM:])


def progress_names() -> tuple[str, ...]:
    """The names of the progress part of a record, in their order: for who reads records elsewhere."""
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
    has_more = raw.startswith(_START_WITH_MORE)
    found = cast(Any, record_fields(TAG, raw, _PARTS_IN_ALL + has_more))
    plan, custody, seals, offer, acceptance, incidents, progress, tracking = found[:_PARTS_IN_ALL]
    particulars, before = found[_PARTS_IN_ALL] if has_more else (None, None)
    later = tracking[len(_TRACKING_NAMES) :] or list(_NOTHING_LATER)
    values = dict(
        zip(
            _PROGRESS_NAMES + _TRACKING_NAMES + _LATER_NAMES,
            progress + tracking[: len(_TRACKING_NAMES)] + later,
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
        particulars=None if particulars is None else particulars_of(particulars),
        before=before,
        **values,
    )


def _texts_as_tuples(progress: dict[str, Any]) -> None:
    for name in ("differences", "findings"):
        progress[name] = tuple(progress[name])


# What a decision replaces, so that it can be taken back: the progress as it was, and of the other parts those that the
# decision changed, in this order; one that it left alone is `False`, as no part is spelled.
_REPLACED = ("plan", "offer", "acceptance", "particulars")
_LEFT_ALONE = encode(False)
_SIX = head(4, len(_REPLACED) + 2)


def replaced_by(record: Movement, changes: Mapping[str, Any]) -> bytes:
    """What `restored` needs to make this record of the one with the changes."""
    parts = [_SIX, _encode_progress(_progress(record))]
    if "seals" in changes:
        parts += [head(4, len(record.seals)), *map(_encoded, record.seals)]
    else:
        parts.append(_LEFT_ALONE)
    for name in _REPLACED:
        if name in changes:
            part = getattr(record, name)
            parts.append(_NOTHING if part is None else part.encoded)
        else:
            parts.append(_LEFT_ALONE)
    return b"".join(parts)


# What is reported beside the decisions: no decision changes it, and taking one back does not either.
_REPORTED = attrgetter(*REPORTED)


def restored(record: Movement) -> Movement:
    """The record as it was before the last decision.

    What was reported since stays: positions, incidents, controls, sightings, and who has reached the border.
    """
    progress, seals, plan, offer, acceptance, particulars = cast(Any, decode(record.before or b""))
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
        known = NOTHING if particulars is None else particulars_of(particulars)
        reported = dict(zip(REPORTED, _REPORTED(record.more), strict=True))
        known = known.amended(**reported, stood_in=record.more.stood_in or known.stood_in)
        changes["particulars"] = None if known == NOTHING else known
    return record.amended(before=None, **changes)


def movement_key(mrn: str) -> str:
    return f"escort/{mrn}"


def container_key(container: str) -> str:
    """Index: the movement that a container is on now."""
    return f"container/{container}"


def seal_key(seal: str) -> str:
    """Index: the movement that a seal of this number was last put on."""
    return f"seal/{seal}"


def load_movement(working: Working, mrn: str) -> Movement | None:
    return working.record(movement_key(mrn), Movement, decode_movement)


# Where a movement is, and whose terminals have something to do with it there: a weighing, a reading, a gate to open. At
# the border both sides', since the one is offered what the other reads.
_TERMINALS_AT_WORK = {
    PLANNED: ("departure",),
    LOADED: ("departure",),
    STARTED: ("departure",),
    AT_BORDER: ("departure", "destination"),
    OFFERED: ("departure", "destination"),
    HANDED_OVER: ("destination",),
    SENT_BACK: ("departure",),
}


def terminals_at_work(movement: Movement) -> frozenset[str]:
    """The authorities whose terminals the movement's next step waits for, or may. A late one waits for the same."""
    state = movement.came_from if movement.state == OVERDUE else movement.state
    return frozenset(getattr(movement.plan, side) for side in _TERMINALS_AT_WORK.get(state, ()))


def movement_speakers(movement: Movement) -> frozenset[str]:
    """Who stands in the record of a movement by what it said: a reading, a seal, a report, the last decision."""
    readings = [reading.by for reading in (movement.offer, movement.acceptance) if reading is not None]
    seals = [seal.by for seal in movement.seals]
    incidents = [incident.by for incident in movement.incidents]
    controls = [by for _, _, by, _, _ in movement.more.controls]
    sightings = [by for by, _, _ in movement.more.sightings]
    return frozenset(
        filter(None, (*readings, *seals, *incidents, *controls, *sightings, *movement.more.gates, movement.by))
    )


def movement_members(movement: Movement) -> frozenset[str]:
    """Whose movement it is: the carrier, the receiver, its trucks and its electronic seals."""
    devices = [seal.device for seal in movement.seals]
    trucks = [movement.truck, *(truck for truck, _ in movement.former_trucks)]
    return frozenset(name for name in (movement.plan.carrier, movement.plan.receiver, *trucks, *devices) if name)


def movement_parties(movement: Movement) -> frozenset[str]:
    """Who has a part in a movement by its own record."""
    return movement_members(movement) | movement_speakers(movement)
