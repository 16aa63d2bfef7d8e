"""The part of a movement's view that shows its timeline."""

from typing import Any, TypedDict

from comity._contracts.view_types.common import NoteView


class _Timed(TypedDict):
    happened_ms: int
    recorded_ms: int


class SealStateView(TypedDict):
    id: str
    state: str


class CountedQuantityView(TypedDict):
    """An amount, as decimal text, in a unit other than mass."""

    unit: str
    amount: str


class ManifestView(TypedDict):
    sha256: str
    lines: int
    mass_g: int


class LotItemView(TypedDict):
    """The goods of one tariff code within a lot."""

    ucr: str
    hs: str | None
    mass_g: int


class NomineeView(TypedDict):
    role: str
    party: str


class LotView(TypedDict):
    """The goods of one declaration on this movement, and how that declaration counts them."""

    ucr: str
    mass_g: int
    place: str
    counted: str
    counted_g: int


class CustodyPeriodView(_Timed):
    authority: str
    liable: str
    statement: str


class StepView(_Timed):
    """What one transition did. It is `void` if it was undone, or replaced by a joint ruling."""

    event: str
    what: str
    state: str
    by: str | None
    statement: str | None
    void: bool


class ReadingView(_Timed):
    """What somebody saw. A part that was not read is null."""

    event: str
    mass_g: int | None
    tare_g: int | None
    goods_g: int | None
    quantities: list[CountedQuantityView]
    seals: list[SealStateView] | None
    containers: list[str] | None
    vehicle: str | None
    trailer: str | None
    remark: str | None
    authority: str
    by: str
    statement: str


class FindingView(_Timed):
    """A difference, and the officer's answer. `expected` and `seen` are grams for masses, and otherwise text."""

    number: int
    kind: str
    subject: str | None
    expected: int | str | None
    seen: int | str | None
    line: int | None
    authority: str
    by: str | None
    statement: str | None
    verdict: str | None
    reason_code: str | None
    reason: str | None
    answered_by: str | None
    answer_statement: str | None
    answered_ms: int | None
    open: bool
    awaits_second_source: bool
    witnesses: list[str]


class ChangeView(TypedDict):
    field: str
    old: Any
    new: Any


class MovementAmendmentView(_Timed):
    changes: list[ChangeView]
    reason_code: str | None
    reason: str | None
    by: str
    statement: str


class ProposedRulingView(TypedDict):
    """One side's signature under a joint ruling."""

    authority: str
    event: str
    terms: dict[str, Any]
    reason_code: str | None
    reason: str | None
    by: str
    statement: str
    recorded_ms: int


class RulingSignatureView(TypedDict):
    authority: str
    by: str
    statement: str
    reason_code: str
    reason: str


class RulingView(_Timed):
    result: str
    goods_g: int | None
    paper_sha256: str | None
    signed_on: str | None
    signatures: list[RulingSignatureView]


class BreachView(_Timed):
    kind: str
    subject: str | None
    statement: str | None


class PoorReadingView(TypedDict):
    """What a lane could not read, or read nearly right. Unless it was `forgiven`, it stopped the truck."""

    part: str
    expected: str | None
    seen: str | None
    step: str
    by: str
    statement: str
    forgiven: bool


class ClearanceView(TypedDict):
    """The permission for one lane to open its barrier once."""

    step: str
    lane: str
    ticket: int


class AssistanceView(TypedDict):
    """An event that an officer signed in the place of a lane."""

    event: str
    lane: str | None
    by: str
    recorded_ms: int


class SystemStandInView(TypedDict):
    """An officer has said yes in the place of a system that a lane requires."""

    lane: str
    system: str
    by: str
    recorded_ms: int


class ContainerTareView(TypedDict):
    """A container's own mass. Its source is `attested`, `recorded` on an earlier trip, or `stated` for this one."""

    container: str
    type: str
    tare_g: int
    source: str


class WeatherGainView(TypedDict):
    """The part of one weighing that was put down to declared snow or slush."""

    authority: str
    mass_g: int
    statement: str


class TimelineView(TypedDict):
    phase: str
    milestone: str
    flags: list[str]
    reason_code: str | None
    trailer: str | None
    request: str | None
    manifest: ManifestView | None
    load_number: int
    removals: int
    items: list[LotItemView]
    keeps_documents: bool
    awaiting_consent: list[NomineeView]
    goods_g: int | None
    quantities: list[CountedQuantityView]
    lots: list[LotView]
    custody_periods: list[CustodyPeriodView]
    steps: list[StepView]
    readings: list[ReadingView]
    finding_details: list[FindingView]
    amendments: list[MovementAmendmentView]
    proposed_rulings: list[ProposedRulingView]
    lapsed_rulings: list[ProposedRulingView]
    rulings: list[RulingView]
    breaches: list[BreachView]
    notes: list[NoteView]
    seal_count: int | None
    poor_readings: list[PoorReadingView]
    clearances: list[ClearanceView]
    assistance: list[AssistanceView]
    stand_ins: list[SystemStandInView]
    tare_basis: str | None
    by_crane: bool
    container_tares: list[ContainerTareView]
    tags: list[str]
    weather_gains: list[WeatherGainView]
