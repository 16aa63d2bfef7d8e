"""What the core asks of the shell, and what the shell tells the core."""

from collections.abc import Collection, Mapping, Sequence
from enum import Enum, auto
from typing import Literal, NamedTuple, cast

from comity._api.bridge.alerts import Halt
from comity._api.bridge.lane.core.readings import DeviceReading
from comity._api.bridge.lane.core.state import AsideTruck, Hold, Notice, Opening
from comity._api.bridge.lane.core.suspicion_table import Suspicion
from comity._api.bridge.lane.core.visit import Outcome, Visit
from comity._contracts.proofs.crossing_pass import PassFacts
from comity._contracts.view_types.movement import MovementView

Fields = Mapping[str, object]  # of a statement's payload
Identifier = tuple[str, str]  # the kind under which it is looked up, and its text

# ---- effects, which the shell carries out in order once it has saved the state


class Action(Enum):
    OPEN_BARRIER = auto()  # answered by `Commanded`
    OPEN_SIDE_EXIT = auto()  # answered by `Commanded`
    FETCH_PLATES = auto()  # answered by `PlatesInUse`, and then `LOOK_UP_AGAIN`
    TRIGGER = auto()  # have the readers read again


class Log(NamedTuple):
    text: str


class Sign(NamedTuple):
    """Answered by `Signed`. The visit keeps the `marks`, so that the lane says nothing twice."""

    event: str
    movement: str
    payload: Fields
    marks: tuple[str, ...] = ()
    notice: Notice | Suspicion | None = None  # what this statement reports

    @property
    def passage(self) -> Fields:
        return cast(Fields, self.payload.get("passage", {}))


class LookUp(NamedTuple):
    """Answered by `Found`. The records are wanted for a truck aside, for bad news, or else for the waiting vehicle."""

    movement: str
    identifiers: tuple[Identifier, ...]
    about: AsideTruck | Notice | Suspicion | None = None


class FetchProof(NamedTuple):
    """Answered by `Proven`."""

    movement: str


class ReadPasses(NamedTuple):
    """Answered by `Passes`."""

    visit: Visit
    identifiers: tuple[Identifier, ...]


class LogPassage(NamedTuple):
    """Note in `let-through.jsonl` that a vehicle passes offline."""

    visit: Visit


# An `Opening` is to be queued and handed to the entry lanes, and is answered by `Queued`.
LaneEffect = Action | Log | Sign | LookUp | FetchProof | ReadPasses | LogPassage | Opening

# ---- events


class Signal(Enum):
    TICK = auto()
    SCALE_LOST = auto()
    LOOK_UP_AGAIN = auto()
    REPORT_NOTICES = auto()
    REVIEW_ASIDE = auto()
    REPLACED = auto()  # a gateway has known this lane with other data


class Local(NamedTuple):
    """What the lane's own machine has: the files of `comity bridge stop` and `lift`, and the outbox."""

    stops: Mapping[str, str]
    lifted: Collection[str]  # the ids of holds
    unsent: Collection[tuple[str, str]]  # movements and events


class Versions(NamedTuple):
    """The lane has asked the ledger for its contract versions."""

    escort: int
    refusal: str = ""  # which versions must be activated before the lane can work


class Poll(NamedTuple):
    """The outbox has been sent as far as possible, so the waiting vehicle can be judged."""

    send_error: str = ""
    is_too_early: bool = False  # such a statement holds up only its own movement


class PlatesInUse(NamedTuple):
    plates: frozenset[str]
    tags: Mapping[str, str]  # the plate of each


class Found(NamedTuple):
    request: LookUp
    views: Sequence[MovementView]
    suspended: Collection[str] = ()  # the movements with a suspended or withdrawn recognition


class Proven(NamedTuple):
    view: MovementView | None  # None while the record is not final


class Failed(NamedTuple):
    """An effect has failed, and the later ones were dropped."""

    halt: Halt | None


class Outage(NamedTuple):
    error: str
    asked_ms: int
    stored: PlatesInUse


class KnownPass(NamedTuple):
    facts: PassFacts
    fault: str  # why it does not count now
    offer: bytes  # the id of the offer that the truck has left with
    at_exit: tuple[bytes, ...]  # that statement, unless the pass has its readings


class Passes(NamedTuple):
    """The passes that the readings point to, or None at a lane that goes only by the pass that the truck shows."""

    known: Sequence[KnownPass] | None
    shown_fault: str = ""
    policy: bytes = b""
    logged_for: Literal["nobody", "this visit", "another"] = "nobody"  # who has passed with the shown pass


class PassRenewed(NamedTuple):
    movement: str


class Signed(NamedTuple):
    request: Sign
    statement: bytes = b""  # given for the statements of an outage


class Queued(NamedTuple):
    opening: Opening


class Refused(NamedTuple):
    event: str
    outcome: str


class Commanded(NamedTuple):
    outcome: Outcome | None  # None if the barrier has certainly not opened
    error: str = ""


class OfficersOrder(NamedTuple):
    id: str
    order: str
    visit: int
    movement: str
    by: str
    # With `close_alarm`, `movement` may also be a plate, and these follow.
    other_names: tuple[str, ...] = ()  # the same truck's other plates, containers and MRNs
    is_decided: bool = False  # whether a gateway has placed the holds, or has found that none is wanted
    reason: str = ""
    lifted: tuple[str, ...] = ()  # with `release`: the ids of the holds whose lift the gateway has recorded
    holds: tuple[str, ...] | None = None  # with `release`: the ids of the only holds to lift


class SideHolds(NamedTuple):
    """The gateway's holds. A lane drops one only when told, so that a gateway which has lost its data frees nobody."""

    holds: Mapping[str, Hold]
    lifted: Collection[str]


_FromGateway = Versions | Poll | PlatesInUse | Found | Proven | Refused | Outage | OfficersOrder | SideHolds
LaneEvent = DeviceReading | Signal | Local | Passes | PassRenewed | Signed | Queued | Commanded | Failed | _FromGateway
