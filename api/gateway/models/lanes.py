"""The documents of the live lanes. Unknown members of a report are dropped, so that a lane may be upgraded first."""

from typing import Annotated, Self

from pydantic import BaseModel, ConfigDict, Field, model_validator

from comity._api.gateway.models.records import Model
from comity._api.protocol.lanes import (
    MAX_ALARMS_SHOWN,
    MAX_HOLDS,
    MAX_HOLDS_PER_ORDER,
    MAX_LOCAL_LIFTS,
    MAX_LOCAL_STOPS,
    MAX_ORDERS_PER_LANE,
    MAX_OTHER_HOLDS,
    MAX_PHOTOS_PER_VISIT,
    MAX_REASON_CHARS,
    MAX_REPORTED_HOLDS,
    MAX_TRUCKS_ASIDE,
    Action,
    Order,
    OrderResult,
)

SHA256_PATTERN = r"^[0-9a-f]{64}$"
Text = Annotated[str, Field(max_length=200)]
Name = Annotated[str, Field(min_length=1, max_length=200, pattern=r"^[^\x00]+$")]
Texts = Annotated[list[Text], Field(max_length=16)]
ReasonText = Annotated[str, Field(max_length=MAX_REASON_CHARS)]
Mrn = Annotated[str, Field(pattern=r"^([0-9A-Z]{18})?$")]
Number = Annotated[int, Field(strict=True, ge=0, lt=2**53)]


class LaneSeal(BaseModel):
    id: Text
    state: Text


class LaneReading(BaseModel):
    vehicle: Text
    other_plates: Annotated[list[Text], Field(max_length=16)] = []
    reported_plates: Texts = Field([], description="As the cameras sent them.")
    trailer: Text
    containers: Annotated[list[Text], Field(max_length=16)]
    seals: Annotated[list[LaneSeal], Field(max_length=16)]
    mass_g: Number | None


class LanePhoto(BaseModel):
    """A photo, with the `part` of the truck that its camera read, if any."""

    device: Text
    part: Text
    reading: Text
    sha256: Annotated[str, Field(pattern=SHA256_PATTERN)]


class LaneDevice(BaseModel):
    name: Text
    fault: Text


class LaneTruck(BaseModel):
    """The truck that is first in a lane, or one that stands aside."""

    visit: Number
    movement: Mrn = Field(description="Empty unless the lane knows whose truck it has.")
    claimed_movement: Mrn = Field(description="The movement that the readings point to, even if its truck has passed.")
    vehicle: Text = Field(description="The plate for which the instruction is meant; empty in case of doubt.")
    in_lane: bool
    since_ms: Number
    action: Action | None
    place: Text
    why: Text = Field(description="What has stopped it, as in a gate's alert; empty if nothing has.")
    detail: Text
    held: bool
    holds: list[Name] | None = Field(None, max_length=16, description="The ids of the holds that concern it.")
    hold_names: list[Texts] = Field(
        [], max_length=MAX_HOLDS_PER_ORDER, description="The holds that `hold` would place."
    )
    orders: Texts | None = Field(None, description="Those that are possible now.")
    overdue: bool
    read: LaneReading
    photos: Annotated[list[LanePhoto], Field(max_length=MAX_PHOTOS_PER_VISIT)]


class _LaneState(BaseModel):
    lane: Name
    step: Text
    side_exit: Text = Field(description="The place to which it sends trucks; empty if it has no side exit.")
    unconfirmed_barrier: bool = Field(False, description="Whether its barrier cannot confirm that it has opened.")
    devices: Annotated[list[LaneDevice], Field(max_length=100)]
    results: Annotated[dict[Text, OrderResult], Field(max_length=MAX_ORDERS_PER_LANE, description="By order.")]


class LaneHold(BaseModel):
    id: Name
    names: Texts
    by: Text
    since_ms: Number = 0
    entry: Number = Field(0, description="The log index of its statement, or 0 without one.")


class LaneClosure(BaseModel):
    """An alarm that was closed on the lane's machine."""

    id: Name
    since_ms: Number = Field(description="When the alarm came.")


class ReportedHold(LaneHold):
    closure: LaneClosure | None = Field(None, description="Asks the gateway to hold this truck at every lane.")


class LocalLift(LaneHold):
    reason: ReasonText = ""


class LocalStop(BaseModel):
    """A stop that was placed on a lane's machine. It counts at that lane alone, and can be lifted only there."""

    name: Text = Field(description="A plate, container, MRN or UCR, or `all`.")
    reason: Text
    since_ms: Number


class LaneAlarm(BaseModel):
    since_ms: Number
    source: Text
    required: bool = Field(description="Whether the lane needs that system's approval.")


class LaneStatus(_LaneState):
    now_ms: Number
    created_ms: Number = Field(0, description="When the lane began without data, or 0.")
    alarms: list[LaneAlarm] = Field([], max_length=MAX_ALARMS_SHOWN, description="The newest open ones.")
    holds: list[Name] = Field(
        [], max_length=MAX_REPORTED_HOLDS, description="The ids of the holds that the lane keeps."
    )
    heeds_current: bool = Field(False, description="The lane stays shut for an answer that is not `current`.")
    lifted_holds: list[Name] = Field(
        [], max_length=MAX_REPORTED_HOLDS, description="The ids of this gateway's holds that were lifted elsewhere."
    )
    other_holds: list[ReportedHold] = Field(
        [], max_length=MAX_OTHER_HOLDS, description="The lane's holds that this gateway has not listed."
    )
    local_lifts: list[LocalLift] | None = Field(
        None, max_length=MAX_LOCAL_LIFTS, description="The holds that were lifted on the lane's machine."
    )
    stops: list[LocalStop] = Field([], max_length=MAX_LOCAL_STOPS)
    unlisted_stops: Number = Field(0, description="How many more stops the lane has.")
    trucks: Annotated[list[LaneTruck], Field(max_length=MAX_TRUCKS_ASIDE + 1)]


class LiveTruck(LaneTruck):
    waited_ms: int


class LiveLane(_LaneState):
    """A `silent` lane has no trucks or devices, because their state is unknown."""

    terminal: str
    age_ms: int
    silent: bool
    milestones: list[str] = Field([], description="Those of the movements whose trucks may stand here.")
    trucks: list[LiveTruck]


class LiveLanes(Model):
    lanes: list[LiveLane]


class OrderRequest(BaseModel):
    model_config = ConfigDict(extra="forbid")

    terminal: Name = ""
    lane: Name = ""
    visit: Number = 0
    movement: Mrn = ""
    order: Order
    truck: Text = Field("", description="The plate or MRN for `close_alarm` or `release`, or the plate for `hold`.")
    unexpected: bool = Field(False, description="Confirms a `truck` that belongs to no open trip.")
    harmless: bool = Field(False, description="Do not hold the `truck`. It needs a `reason`.")
    reason: ReasonText = Field("", description="For the list of holds. If no hold changes, the lane logs it instead.")
    holds: list[Name] | None = Field(
        None, max_length=MAX_HOLDS, description="With `release`: lift only the holds with these ids."
    )
    unsettled: bool = Field(False, description="Lift a recall's hold even if its crossing is not settled.")
    dry_run: bool = Field(False, description="With `close_alarm`: only say what it would do.")

    @model_validator(mode="after")
    def _names_its_visit(self) -> Self:
        lifts_by_name = self.order == "release" and (self.truck or self.holds)
        holds_by_name = self.order == "hold" and self.truck
        if not (lifts_by_name or holds_by_name) and not self.model_fields_set.issuperset(("terminal", "lane", "visit")):
            raise ValueError("expected terminal, lane and visit")
        return self


class AlarmTrip(Model):
    mrn: str
    vehicle: str
    trailer: str
    held: bool = Field(description="Whether this side holds it already.")


class ClosedTruck(Model):
    """What closing an alarm does to the truck that was named."""

    name: str = Field(description="Its plate or MRN, as the ledger writes it.")
    expected: bool = Field(description="Whether that name belongs to an open trip.")
    trips: list[AlarmTrip] = Field(description="Those that get the finding.")
    held: list[str] = Field(description="The plates, containers and MRNs that are held.")
    finding: str = Field(
        "", description="With `harmless`: the `seen` of the lane's finding, for the officer to answer."
    )
    stands_in_for: list[str] = Field(
        [], description="With `harmless`: the systems in whose place the officer approves."
    )


class OrderReceipt(Model):
    id: str = Field(description="Empty after a dry run.")
    truck: ClosedTruck | None = None


class LaneOrder(Model):
    id: str
    order: Order
    visit: int
    movement: str
    by: str
    other_movements: list[str] = Field(default=[], description="With `close_alarm`: the vehicle's other open trips.")
    decided: bool = Field(False, description="With `close_alarm`: the gateway has seen to the holds.")
    reason: str = ""
    holds: list[str] | None = None


class HoldState(Model):
    held: bool


class HoldRequest(HoldState):
    reason: ReasonText = Field("", description="For the list of holds.")
    recall: str = Field("", pattern="^([0-9a-f]{64})?$", description="Hold it for this recall, and with its reason.")
    unsettled: bool = Field(False, description="Lift a recall's hold even if its crossing is not settled.")


class LaneAnswer(Model):
    holds: list[LaneHold] = Field([], description="All holds of this gateway, or for a yard those on its trips.")
    lifted: list[str] = Field([], description="Those of the lane's holds that an officer has lifted.")
    current: bool = Field(True, description="If false, signed holds may be missing: take these, and stay shut.")
    cut_off: bool = Field(False, description="Whether none of its validators answers, so that it cannot know more.")
    replaced: bool = Field(False, description="Whether the gateway has known this lane with other data.")
    orders: list[LaneOrder]
    wanted_photos: list[str]


class Instruction(Model):
    """What one lane tells a truck now. It is no driving command, and nobody has signed it."""

    terminal: str
    lane: str
    action: Action
    place: str = Field(description="Where to wait, with `aside`; otherwise empty.")
    age_ms: int = Field(description="How long ago the lane confirmed it.")


class Instructions(Model):
    instructions: list[Instruction]
