"""The parts of a movement's record, other than its timeline. The order of their fields is part of the stored form."""

from dataclasses import dataclass, field
from typing import Any, NamedTuple

from comity._contracts.kernel.fast_replace import make_replacer
from comity._ledger.cbor import encode

MAX_KEPT = 16  # most recent controls, sightings, corrections and gates kept per movement


def _cache_encoding(part: Plan | Custody | Seal | GateReading | IncidentReport) -> None:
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
class GateReading:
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


class Guarantee(NamedTuple):
    reference: str
    amount: int
    currency: str


class SubstituteReport(NamedTuple):
    party: str  # `truck` or `gate`, in whose place the arrival at the border was reported
    by: str
    reason: str


class Control(NamedTuple):
    control: str
    result: str
    by: str
    time_ms: int
    statement: bytes


class Sighting(NamedTuple):
    by: str
    time_ms: int
    statement: bytes


class OnwardTransit(NamedTuple):
    country: str
    number: str


class PartedGoods(NamedTuple):
    ucr: str
    version: int
    how: str  # `unloaded` or `taken off`
    time_ms: int
    mass_g: int  # as allocated to the declaration


class UnloadingDifference(NamedTuple):
    ucr: str
    hs: str
    mass_g: int
    missing: bool  # all goods of the declaration were


class UndoneDecision(NamedTuple):
    statement: bytes  # of the decision
    by: str
    reason: str
    time_ms: int


@dataclass(frozen=True, slots=True)
class MovementExtension:
    """The fields that contract version 3 adds to a movement record."""

    empty: bool = False  # a vehicle or containers without goods
    manned: bool = False  # somebody is on board
    priority: str = ""
    guarantee: Guarantee | None = None
    unsealed: str = ""  # why there are no seals
    not_weighed: int = 0  # number of statements that gave a reason instead of a mass
    tare_g: int | None = None  # the vehicle without its goods
    # The mass allocated to each declaration, if that is not simply the loaded mass.
    shares: tuple[tuple[str, int], ...] = ()
    mass_reason: str = ""  # why the mass at the border differs from the loaded mass
    late_s: int = 0  # the delay, if the movement reached a gate while still overdue
    stood_in: tuple[SubstituteReport, ...] = ()
    odd_fixes: int = 0  # number of implausible position fixes
    controls: tuple[Control, ...] = ()
    control_count: int = 0
    sightings: tuple[Sighting, ...] = ()
    sighting_count: int = 0
    containers_left: tuple[str, ...] = ()  # containers seen leaving before the unloading was recorded
    onward: OnwardTransit | None = None
    handed_over: Custody | None = None  # of the destination side, if the goods were sent back
    former_posts: tuple[tuple[str, str], ...] = ()  # exit and entry posts before each rerouting
    parted: tuple[PartedGoods, ...] = ()  # the declarations that are no longer on the movement
    found: tuple[UnloadingDifference, ...] = ()
    counted_ms: int | None = None  # since when the declarations count the movement as ended
    corrections: tuple[UndoneDecision, ...] = ()
    correction_count: int = 0
    containers_g: int = 0  # tare mass of the containers, from their types
    gates: tuple[str, ...] = ()  # terminals that reported the border or the arrival
    taken_back: GateReading | None = None  # when the goods came back
    not_back: bool = False  # some goods were missing on return; `shares` has the amounts

    def amended(self, **changes: Any) -> MovementExtension:
        return _amend(self, changes)


# Fields that come from reports, not decisions.
REPORT_FIELDS = (
    "odd_fixes",
    "controls",
    "control_count",
    "sightings",
    "sighting_count",
    "containers_left",
    "corrections",
    "correction_count",
    "gates",
)
_amend = make_replacer(MovementExtension)
EMPTY_EXTENSION = MovementExtension()


def append_bounded(entries: tuple[Any, ...], entry: Any) -> tuple[Any, ...]:
    return (*entries, entry)[-MAX_KEPT:]
