"""All that a lane remembers across a restart. The shell saves it in one write. A new field needs a default."""

from dataclasses import dataclass, field, replace
from typing import Any, Final, Literal, NamedTuple

from comity._api.bridge.lane.core.device_clocks import ClockOffset
from comity._api.bridge.lane.core.instruction import Instruction
from comity._api.bridge.lane.core.suspicion_table import Suspicion
from comity._api.bridge.lane.core.visit import Visit
from comity._api.bridge.lane.core.visit_table import State
from comity._api.protocol.lanes import OrderResult

# The oldest are forgotten beyond this number. Their passes have expired by then.
_MOVEMENTS_KEPT: Final = 1000


@dataclass(slots=True)
class Notice:
    """A broken seal, an answer or a figure, until it is on record or has been used."""

    kind: Literal["seal", "plate", "visit", "mrn"]  # what `subject` is
    subject: str  # a name that `Visit.concerns` takes
    what: str  # a seal's state, a yes or a no, or one of `notices.FOR_FIGURES`
    source: str = ""  # the system that has answered, or why a person was called
    heard_ms: int = 0
    blocked_s: int = 0
    heard_during: str = ""  # the visit or movement that a no stops if its plate fits no open movement
    had_plate: bool | None = None  # whether an answer came with a plate; by default, its first `kind` decides
    is_signed: bool = False
    looked_up_ms: int = 0
    unrecorded_ms: int = 0  # since when the officers are told that it is on no record
    first_heard_ms: int = 0  # if this notice repeats an earlier one

    def __post_init__(self) -> None:
        if self.had_plate is None:
            self.had_plate = self.kind == "plate"


@dataclass(slots=True)
class Alarm:
    """An alarm with its repeats, until an officer closes it."""

    heard_ms: int  # an order names it by this, so no two have the same
    source: str
    plate: str  # as the system has reported it
    visit: str  # without a plate: the visit during which it came
    repeated_ms: int
    count: int = 1
    movements: tuple[str, ...] = ()  # those to which the lane has given it


@dataclass(frozen=True, slots=True)
class ClosedAlarm:
    """An alarm that was closed without a gateway."""

    id: str  # of the order that has closed it
    source: str
    heard_ms: int


class UsedMass(NamedTuple):
    mass_g: int
    visit: str  # the only one for which it may count


@dataclass(frozen=True, slots=True)
class Hold:
    names: tuple[str, ...]  # as `Visit.concerns` takes them
    by: str
    # Another gateway needs these two to tell whether a signed `resume` came after the hold.
    since_ms: int = 0
    entry: int = 0
    alarm: ClosedAlarm | None = None  # set where this lane is to pass the hold on to its gateways


@dataclass(slots=True)
class AsideTruck:
    visit: Visit
    sent: Instruction
    movement: str
    vehicle: str
    # What was known when it was sent, so that only news recalls it. None until the ledger can be asked.
    known: list[str] | None
    is_recalled: bool = False
    sent_ms: int = 0
    has_left: bool = False


@dataclass(frozen=True, slots=True)
class Memory:
    """What has happened to a movement in this lane, and may be missing from its pass."""

    findings: str = ""
    readings: tuple[bytes, ...] = ()  # the statements that kept the barrier shut in an outage
    opened_ticket: int = 0


class Opening(NamedTuple):
    """A statement that says that the barrier has opened in an outage. It is signed before, and sent after that."""

    movement: str
    ticket: int
    statement: bytes


@dataclass(slots=True)
class LaneState:
    # The state of `visit_table`, the vehicle that waits, and the last one that was let through or sent out.
    position: State = State.EMPTY
    waiting: Visit | None = None
    departed: Visit | None = None
    # What the scale has shown ever since that counted for the named visit, or since a sensor saw an empty deck.
    used_mass: UsedMass | None = None
    loaded_by: str | None = None  # the first visit since the scale showed zero, or "" if a sensor has seen it leave
    # It changes only when the barrier opens, so a truck that backs off a stuck barrier keeps its clearance.
    ticket: int = 0
    is_opening: bool = False  # whether the barrier's command is under way
    withheld: Opening | None = None  # the statement that depends on that command
    openings: list[Opening] = field(default_factory=list)  # those that are due for the outbox
    # The movement and ticket of each visit that a border lane has signed for, until it passes or is reported.
    pending: list[tuple[str, int]] = field(default_factory=list)
    aside: list[AsideTruck] = field(default_factory=list)
    holds: dict[str, Hold] = field(default_factory=dict)
    lifted_holds: list[str] = field(default_factory=list)  # their ids, since another gateway may still list them
    notices: list[Notice] = field(default_factory=list)  # oldest first
    alarms: list[Alarm] = field(default_factory=list)  # the open ones, oldest first
    suspicions: list[Suspicion] = field(default_factory=list)  # oldest first
    # When the lane began without data. A gateway tells by it that the lane was replaced. 0 once that needs no telling.
    created_ms: int = 0
    memory: dict[str, Memory] = field(default_factory=dict)
    lost_s: int = 0  # when a damaged file took that memory. No older pass counts.
    recent_plates: list[str] = field(default_factory=list)  # to complete the plate of a movement that has closed
    results: dict[str, OrderResult] = field(default_factory=dict)
    clocks: dict[str, ClockOffset] = field(default_factory=dict)
    # Why the lane refused its ledger when it last asked for the versions. A restart in an outage must not lift that.
    ledger_refusal: str = ""
    # Only a lane of 0.13.0 reads this, after going back. That release stops updating it at 8, so it may be too low.
    escort_version: int = 0

    def memory_of(self, mrn: str) -> Memory:
        return self.memory.get(mrn, Memory())

    def remember(self, mrn: str, **changes: Any) -> None:
        self.memory[mrn] = replace(self.memory_of(mrn), **changes)
        if self.memory[mrn] == Memory():
            del self.memory[mrn]
        elif len(self.memory) > _MOVEMENTS_KEPT:
            del self.memory[next(iter(self.memory))]
