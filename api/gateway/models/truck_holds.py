"""The list of this side's holds on trucks, and of their lifts."""

from typing import Literal

from pydantic import Field

from comity._api.gateway.models.lanes import LocalStop
from comity._api.gateway.models.records import HoldAtLane, Model, PlacedHold


class HeldTruck(Model):
    """A trip, or a plate or container without one. A vehicle's hold is listed with each of its open trips."""

    movement: str
    names: list[str]
    holds: list[PlacedHold]
    alarm: Literal["open", "confirmed", "dismissed"] | None = Field(description="The answer to its trip's alarms.")
    open_alarms: list[int] = Field(description="The findings of alarms that this side has yet to answer.")
    on_ledger: bool = Field(description="Whether the ledger holds the trip too, until a signed `resume`.")
    lanes: list[HoldAtLane]
    elsewhere: bool


class LaneStops(Model):
    terminal: str
    lane: str
    silent: bool = Field(description="If true, its stops may have changed since its last report.")
    stops: list[LocalStop]
    unlisted: int = Field(description="How many more it has, which `comity bridge passes` lists on its machine.")


class HoldLift(Model):
    by: str
    lifted_ms: int
    alarm: Literal["open", "confirmed", "dismissed"] | None = Field(
        None, description="The present answer to the alarms of its trips, if they all have the same."
    )
    reason: str
    lane: str = Field(description="The lane on whose machine it was lifted, for that lane alone; otherwise empty.")
    holds: list[PlacedHold] = Field(description="Empty if the gateway did not know them, or did not yet keep them.")


class UnrecordedLift(HoldLift):
    """The lift of an alarm's hold whose note an officer has yet to sign."""

    movement: str
    vehicle: str


class TruckHoldList(Model):
    trucks: list[HeldTruck]
    lane_stops: list[LaneStops]
    unrecorded: list[UnrecordedLift]
    lifted: list[HoldLift] = Field(description="Those of the last `lifted_days`, newest first.")
    complete: bool = Field(description="If false, trips and `unrecorded` may be missing.")
    current: bool = Field(description="If false, the gateway is still reading the log, and may lack signed holds.")
    unreviewed_ms: int | None = Field(description="Null unless `restored` holds await a review, which takes this time.")


class HoldToLift(PlacedHold):
    recall_state: Literal["settled", "unsettled"] | None = Field(
        description="For a recall's hold: how its crossing stands. Lifting an `unsettled` one needs that flag."
    )
    choice: str = Field(description="Holds with the same value come from one decision, and are offered as one.")
    needs_resume: bool = Field(description="Its decision holds the trip on the ledger too, until a signed `resume`.")
    lifted_by_resume: bool = Field(
        description="A `resume` would lift it. To keep one of these, lift the others by their ids, and do not resume."
    )


class TruckToFree(HeldTruck):
    """A truck that some of the holds stop, with only those. A vehicle's hold may stop two trips."""

    holds: list[HoldToLift]  # type: ignore[assignment]
    staying: list[PlacedHold] = Field(description="Its other holds, which go on stopping it.")
    needs_note: bool = Field(description="Whether the officer must then sign the note of the lift on this trip.")


class LiftPreview(Model):
    trucks: list[TruckToFree]
    complete: bool = Field(description="If false, trips or signed holds may be missing.")
    current: bool = Field(description="As in the list of holds.")
