"""The view of a movement."""

from typing import TypedDict

from comity._contracts.view_types.common import PendingView, RecordedView, SinceView
from comity._contracts.view_types.timeline import SealStateView, TimelineView


class CustodyView(TypedDict):
    """The authority that has custody, and the party that is liable."""

    authority: str
    liable: str
    since_ms: int
    since_statement: str


class FormerTruckView(TypedDict):
    truck: str
    until_ms: int


class CarriedDeclarationView(TypedDict):
    ucr: str
    version: int


SealView = TypedDict(
    "SealView", {"id": str, "class": str, "container": str | None, "device": str | None, "state": str, "by": str}
)


class MassesView(TypedDict):
    loaded: int | None
    offered: int | None
    accepted: int | None


class TimeLimitsView(TypedDict):
    limit_to_border_s: int
    limit_to_destination_s: int
    deadline_ms: int | None
    remaining_s: int | None


class AtBorderView(TypedDict):
    truck_ms: int | None
    gate_ms: int | None


class HandoverReadingView(TypedDict):
    """The seals and the mass that a terminal recorded at the border."""

    seals: list[SealStateView]
    mass_g: int | None
    by: str
    time_ms: int
    statement: str


class IncidentView(TypedDict):
    code: str
    consequence: str
    seal: str | None
    by: str
    time_ms: int
    statement: str
    vehicle: str | None


class PositionView(TypedDict):
    at_ms: int
    latitude_udeg: int
    longitude_udeg: int
    speed_mm_s: int | None


class GuaranteeView(TypedDict):
    reference: str
    amount: int
    currency: str


StandInView = TypedDict("StandInView", {"for": str, "by": str, "reason": str})


class ControlView(TypedDict):
    control: str
    result: str
    by: str
    time_ms: int
    statement: str


class OnwardTransitView(TypedDict):
    country: str
    number: str


class PostsView(TypedDict):
    exit_post: str
    entry_post: str


class PartedDeclarationView(TypedDict):
    """A declaration whose goods were unloaded or taken off."""

    ucr: str
    version: int
    how: str
    time_ms: int


class DeclarationFindingView(TypedDict):
    ucr: str
    hs: str | None
    mass_g: int | None
    missing: bool


class CorrectionView(TypedDict):
    statement: str
    by: str
    reason: str
    time_ms: int


class AccountEntryView(TypedDict):
    """Goods of one declaration that share a container and a status."""

    ucr: str
    container: str | None
    status: str
    mass_g: int
    crossed: bool
    breach: bool
    undeclared: str | None


class BalanceView(TypedDict):
    """The first two masses add up to the other six. `basis` is `weighed`, `assumed_tare` or `not_weighed`."""

    loaded_g: int
    gained_g: int
    on_board_g: int
    crossed_g: int
    returned_g: int
    destroyed_g: int
    seized_g: int
    lost_g: int
    basis: str


class ExtensionView(TypedDict):
    empty: bool
    manned: bool
    burns_fuel: bool
    priority: str | None
    guarantee: GuaranteeView | None
    unsealed: str | None
    not_weighed: int
    tare_g: int | None
    mass_reason: str | None
    late_s: int
    stood_in: list[StandInView]
    controls: list[ControlView]
    control_count: int
    sightings: list[SinceView]
    gates: list[str]
    taken_back: HandoverReadingView | None
    containers_left: list[str]
    onward: OnwardTransitView | None
    former_posts: list[PostsView]
    parted: list[PartedDeclarationView]
    findings_by_declaration: list[DeclarationFindingView]
    corrections: list[CorrectionView]
    can_be_undone: str | None


class _CoreView(TypedDict):
    mrn: str
    state: str
    since: SinceView
    custody: CustodyView
    custody_passages: list[CustodyView]
    departure: str
    destination: str
    carrier: str
    receiver: str
    truck: str
    former_trucks: list[FormerTruckView]
    vehicle: str
    vehicle_since_ms: int | None
    declarations: list[CarriedDeclarationView]
    containers: list[str]
    seals: list[SealView]
    masses_g: MassesView
    exit_post: str
    entry_post: str
    route: list[str]
    corridor_m: int
    legs: TimeLimitsView
    planned: RecordedView
    came_from: str | None
    at_border: AtBorderView
    offer: HandoverReadingView | None
    acceptance: HandoverReadingView | None
    differences: list[str]
    decisions: dict[str, str | None]
    incidents: list[IncidentView]
    incident_count: int
    position: PositionView | None
    position_count: int
    batch_count: int
    late_reports: int
    journey_ended_ms: int | None
    findings: list[str]
    reason: str | None
    guarantee_free_ms: int | None
    flagged: int
    pending: list[PendingView]


class CarriedGoodsView(TypedDict):
    """The goods of one declaration on a truck: their tariff codes, if they were named, and how much is where now."""

    ucr: str
    codes: list[str]
    masses_g: dict[str, int]


class AdverseFactView(TypedDict):
    """If it is the finding of an alarm, `alarm` is `open`, `confirmed` or `dismissed`."""

    topic: str
    value: str
    severity: str
    subject: str | None
    alarm: str | None


class WitnessedFactView(TypedDict):
    """Who saw the `mass`, or a `vehicle`, `trailer`, `container` or `seal`.

    `witness` is `both`, `departure` or `destination` for customs, or else `trade`, `nobody` or `not_shown`.
    """

    part: str
    subject: str | None
    witness: str


class MovementSummaryView(TypedDict):
    """What became of a truck, by its own record. `vehicle` is the one that crossed, and the worst fact comes first."""

    goods: list[CarriedGoodsView]
    loaded_g: int | None
    masses_g: dict[str, int]
    crossed_ms: int | None
    vehicle: str
    stopped_by: str | None
    adverse: list[AdverseFactView]
    witnessed: list[WitnessedFactView]


class MovementView(_CoreView, ExtensionView, TimelineView):
    """One truck's trip across the border: its plan, its state, what was found, and where its goods are."""

    account: list[AccountEntryView]
    balance: BalanceView
    summary: MovementSummaryView
