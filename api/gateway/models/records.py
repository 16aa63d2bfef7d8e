"""Models of the gateway's JSON documents, used for its OpenAPI description and in tests.

Time fields end in their unit. Bytes are lower-case hex, or base64 in `statement`.

The routes build their responses directly, and tests check them against these models.
"""

from typing import Annotated, Any, Literal

from pydantic import BaseModel, ConfigDict, Field, WithJsonSchema

from comity._api.protocol.lanes import HoldDelivery, HoldKind

Hex32 = Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")]
# Names the view of `contracts.view_types` that a member has. `api.gateway.server.openapi` makes it a reference.
RECORD_TYPE = "x-record-type"
_Movement = Annotated[dict[str, Any], WithJsonSchema({RECORD_TYPE: "Movement"})]
_Declaration = Annotated[dict[str, Any], WithJsonSchema({RECORD_TYPE: "Declaration"})]
_Participant = Annotated[dict[str, Any], WithJsonSchema({RECORD_TYPE: "Participant"})]
_OfficialDocument = Annotated[dict[str, Any], WithJsonSchema({RECORD_TYPE: "OfficialDocument"})]


class Model(BaseModel):
    """The base of response models. It forbids undeclared fields."""

    model_config = ConfigDict(extra="forbid")


class CodedMessage(Model):
    """A message as a code and parameters, from which a program can make the text in another language."""

    code: str = Field("text.plain", description="A key of the message catalogue. Codes may change between releases.")
    params: dict[str, Any] = Field(
        {},
        description="For each placeholder a text, another message, or `items` and the code of their `separator`.",
    )


class ProblemDocument(BaseModel):
    """An RFC 9457 problem document. `type` is stable: branch on it, not on the text."""

    model_config = ConfigDict(extra="allow")

    type: str
    title: str
    status: int
    detail: str | None = None
    detail_message: CodedMessage | None = Field(None, description="The detail, for translation, if a file is refused.")
    instance: str | None = None
    id: Hex32 | None = None
    field: str | None = None
    outcome_code: int | None = None
    outcome: str | None = None
    help: str | None = Field(None, description="Path at this gateway: what the outcome means and what to do.")
    too_early: bool | None = Field(None, description="A step before this statement is still to come: send it later.")
    missing_authorities: list[str] | None = None
    retry_after_ms: int | None = None


class StatementResult(Model):
    """A statement on the log: `committed`, or `final` once both authorities have cosigned."""

    id: Hex32
    state: Literal["committed", "final"]
    index: int
    height: int
    block_time_ms: int
    duplicate: bool = Field(description="The ledger had it already; nothing happened twice.")
    unlisted: list[str] | None = Field(
        default=None, description="Codes that are not in this gateway's reference tables, if it only reports that."
    )
    missing_authorities: list[str] | None = Field(
        default=None, description="If it is not final in time: the authorities that cannot be reached."
    )


class FailedResult(Model):
    """The result for a statement of a sequence that was not accepted, with the reason."""

    id: Hex32
    state: Literal["rejected", "refused", "unavailable"]
    problem: ProblemDocument


class SequenceResult(Model):
    """One result for each statement of a sequence, in its order."""

    results: list[StatementResult | FailedResult]


class StatementRecord(Model):
    """A statement on the log, with its position and finality."""

    id: Hex32
    state: Literal["committed", "final"]
    index: int
    height: int
    block_time_ms: int
    cosigned_at_s: dict[str, int] = Field(
        description="When each authority first cosigned a checkpoint that includes it."
    )
    kind: str
    iss: str
    sub: str
    iat_s: int
    statement: str = Field(description="The signed bytes, base64.")


class RecordDocument(Model):
    """The current record of one subject, in the state after `size` entries."""

    key: str
    size: int
    record: dict[str, Any]


class MovementResponse(RecordDocument):
    """A movement, in the state after `size` entries."""

    record: _Movement


class DeclarationResponse(RecordDocument):
    """A declaration, in the state after `size` entries."""

    record: _Declaration


class ParticipantResponse(RecordDocument):
    """A participant, in the state after `size` entries."""

    record: _Participant


class OfficialDocumentResponse(RecordDocument):
    """An official document, in the state after `size` entries."""

    record: _OfficialDocument


class PlaceDocument(Model):
    """A place that has a UN/LOCODE."""

    code: str
    country: str
    name: str
    subdivision: str | None
    function: str | None
    latitude_udeg: int | None
    longitude_udeg: int | None


class GoodsLine(Model):
    """A goods code and its description."""

    code: str
    description: str


class GoodsDocument(GoodsLine):
    """A goods code with its parent headings, the chapter first."""

    under: list[GoodsLine]


class DwellFigure(Model):
    """The number of completed passages through one interval, and their durations."""

    count: int
    p50_ms: int
    p95_ms: int
    max_ms: int


class DwellDay(DwellFigure):
    """The dwell time figures of one interval on one day."""

    day: str


class DwellInterval(Model):
    """The dwell times of one interval at one side of a post, in total and by day."""

    post: str
    side: Literal["departure", "destination"]
    interval: str
    all: DwellFigure
    days: list[DwellDay]


class DwellTimes(Model):
    """Dwell time statistics, computed from the first `size` entries of the log."""

    origin: str
    size: int
    first: str = Field(alias="from")
    to: str
    utc_offset_min: int = Field(default=0, description="As requested; omitted if it is 0.")
    post: str | None
    figures: list[DwellInterval]


class PassageTime(Model):
    """The time that one movement spent in an interval, and the statement that ended the interval."""

    post: str
    mrn: str
    statement: str
    ended_ms: int = Field(description="When it happened.")
    took_ms: int
    recorded_ms: int | None = Field(None, description="When the ledger recorded that.")


class PassageTimes(Model):
    """A page of the passages behind one dwell time figure, longest first. `count` covers all pages."""

    size: int
    first: str = Field(alias="from")
    to: str
    count: int
    passages: list[PassageTime]


class LookedFor(Model):
    """An identifier, and the kind as which it was looked up."""

    kind: str
    identifier: str


class FoundRecord(Model):
    """A record whose statements mention an identifier, with all the identifiers that belong to it."""

    key: str
    contract: str
    subject: str
    state: str | None
    found_by: LookedFor
    began_ms: int | None
    since_ms: int | None
    first_entry: int
    last_entry: int
    vehicle: str = ""
    title: str = ""
    category: str = ""
    identifiers: dict[str, Any]


class LookupPage(Model):
    """A page of look-up results, newest first for each identifier. It may be short or empty: follow `next` until
    null.
    """

    looked_for: list[LookedFor]
    found: list[FoundRecord]
    partial: bool = Field(
        default=False,
        description="The index is being built, so these are only the current and recent movements, and an "
        "unknown entry number is 0. `next` starts the whole search, which waits for the index; a terminal gets none.",
    )
    next: str | None
    size: int


class ImportProblem(CodedMessage):
    """A problem that must be fixed before the imported document can be signed."""

    field: str = Field(description="Field of the payload; empty if the problem is in the document as a whole.")
    path: str = Field(description="Element with the problem; empty if something is missing.")
    line: int
    message: str


class ImportedElement(Model):
    """A leaf element or attribute of the imported file, and how it was used."""

    path: str
    line: int
    value: str
    fate: Literal[
        "field", "subject", "commercial", "check", "escort", "nowhere", "fault", "mapped", "derived", "not carried"
    ]
    to: str | None = None
    why: str | None = None


class GoodsItems(Model):
    """All goods items of a declaration in its present version."""

    subject: str
    version: int
    items: list[dict[str, Any]] = Field(description="As in `goods` of a payload.")


class _ImportText(CodedMessage):
    """A text in English, and its code for translation."""

    text: str


class _ImportReading(Model):
    """One way to read what is in doubt."""

    label: _ImportText
    answers: dict[str, str] = Field(description="To choose it, import again with each as `answer=KEY=VALUE`.")
    totals: _ImportText | None = Field(description="Always null: import with the answers to see their totals.")


class _LayoutDoubt(_ImportText):
    """A reason to check the layout of a spreadsheet. Its first reading, if it has any, is the proposed one."""

    path: str
    readings: list[_ImportReading]


class _ImportQuestion(_ImportText):
    """Something that a spreadsheet leaves open. The file is not ready until it is answered."""

    path: str
    readings: list[_ImportReading]
    doubts: list[_LayoutDoubt] = Field([], description="Of the question that asks to confirm the layout.")


class _ControlTotal(Model):
    """A total to check before signing. Each figure has its unit, and is empty if there is none."""

    name: str = Field(description="items, packages, net_mass, gross_mass, value or quantity.")
    declared: str = Field(description="In the payload.")
    sum_of_items: str
    stated: str = Field(description="By the file itself.")


class _SheetLayout(Model):
    """The answers that hold for the next spreadsheet with the same headings."""

    id: str = Field(description="The same for the same headings; empty if there are none.")
    answers: dict[str, str]


class ImportReport(Model):
    """The payload made from an imported file, and a report on how each of its values was used."""

    ready: bool = Field(description="The contract accepts the payload.")
    kind: str = Field(description="The kind of statement; empty if the document does not say it.")
    subject: str | None
    payload: dict[str, Any] = Field(description='Bytes as {"hex": "00ff"}.')
    commercial: list[str] = Field(description="Fields that you can hide.")
    seal_all: bool = Field(False, description="Pass this on when you have the gateway seal the content.")
    uninvoiced_items: list[int] = Field([], description="Pass this on too: the items whose value is only statistical.")
    escort: dict[str, Any] = Field(description="For the plan of the escort: seals, transport, itinerary.")
    problems: list[ImportProblem]
    notes: list[str]
    fates: dict[str, int] = Field(description="How many elements and attributes have each fate.")
    elements: list[ImportedElement]
    format: str = Field("wco", description="The format that was detected.")
    warnings: list[str] = Field([], description="Show these first: for example, a certificate that was dropped.")
    warning_messages: list[CodedMessage] = Field([], description="The same warnings, for translation.")
    omitted: dict[str, int] = Field({}, description="How many entries each list lacks, if the report is cut short.")
    questions: list[_ImportQuestion] = []
    totals: list[_ControlTotal] = []
    sheets: list[dict[str, Any]] = Field([], description="Each sheet that is read, as a grid with its layout.")
    layouts: list[_SheetLayout] = []


class MissingElement(CodedMessage):
    """An element of the national format that the importer must still supply."""

    element: str
    what: str


class FilledElement(CodedMessage):
    """A value of a draft that comes from the importer's profile, or follows from it."""

    element: str
    value: str
    source: str


class ProfileRequest(Model):
    """An import declaration from which to make a profile."""

    model_config = ConfigDict(val_json_bytes="base64", ser_json_bytes="base64")

    name: str = Field(max_length=255, description="Of the declaration's file.")
    declaration: bytes = Field(description="The `DecMessage` or R.055 file, in base64.")
    profile: bytes = Field(b"", description="A profile of the same importer to extend, in base64.")


class ImporterProfile(Model):
    """A profile to save, edit and send with later requests for a draft."""

    format: str
    profile: str = Field(description="The TOML file, to be saved in UTF-8.")
    products: int
    notes: list[str] = Field(description="What was left out, and why.")
    note_messages: list[CodedMessage]


class NumberExample(Model):
    """The form of a country's declaration numbers."""

    country: str
    form: str
    example: str


class FormatEntry(Model):
    """A format that the gateway imports. With `drafts` it also writes it, for the national systems of `countries`."""

    name: str
    title: str
    short_name: str
    countries: list[str]
    drafts: bool
    versions: list[str]
    receipts: bool
    numbers: list[NumberExample]


class FormatList(Model):
    """The formats of this gateway."""

    formats: list[FormatEntry]


class NationalDraft(Model):
    """A national declaration to complete, made from the present version of a declaration."""

    subject: str
    version: int
    format: str
    media_type: str
    draft: str = Field(description="The file, to be saved in UTF-8.")
    missing: list[MissingElement]
    filled: list[FilledElement] = []
    notes: list[str] = Field(description="Fields that stayed sealed, values left out, and conversions to check.")
    note_messages: list[CodedMessage] = Field([], description="The same notes, for translation.")


class MovementPage(Model):
    """A page of movements, with the vehicle and period as `selection` if you gave any. Follow `next` until null."""

    movements: list[_Movement]
    next: str | None
    selection: dict[str, Any] | None = None


class DeclarationPage(Model):
    """A page of declarations, least recently changed first. Follow `next` until it is null."""

    declarations: list[_Declaration]
    next: str | None


class Refusal(Model):
    """A contract outcome that rejects a statement. `/v1/outcomes/{outcome_code}` explains it."""

    outcome_code: int
    outcome: str


class GeneralStatement(Model):
    """A kind of statement, and the values with which it says what a special case does."""

    kind: str
    payload: dict[str, str]


class FollowingEvent(Model):
    """A kind of statement that ordinarily follows another at once."""

    kind: str
    schema_: str = Field(alias="schema", description="Path at this gateway: the JSON Schema of its payload.")


class PossibleEvent(Model):
    """A kind of statement that the caller may sign about a record now."""

    kind: str
    schema_: str = Field(alias="schema", description="Path at this gateway: the JSON Schema of its payload.")
    to: list[str] = Field(description="The states to which it can lead.")
    refused: Refusal | None = Field(
        description="Why the ledger would reject it now, with any content; null if it would not."
    )
    superseded_by: list[GeneralStatement] = Field(
        default_factory=list,
        description="What to sign instead, if this kind is a special case of a more general one.",
    )
    followed_by: list[FollowingEvent] = Field(
        default_factory=list, description="The further steps of the same decision, which may be signed with it."
    )


class PossibleDocument(Model):
    """A record, and the statements that the caller may sign about it."""

    key: str
    size: int
    record: dict[str, Any]
    possible: list[PossibleEvent]


class BeginningsDocument(Model):
    """The statements with which the caller may create a new record."""

    possible: list[PossibleEvent]


class RecordSummary(Model):
    """What a list shows of a record. A text is empty if it does not apply."""

    state: str
    since_ms: int
    began_ms: int | None
    title: str
    category: str
    vehicle: str


class RecordTask(Model):
    """A step that a record waits for. `event` and `reason` are for people."""

    events: list[str] = Field([], description="The events that complete it. The first goes forward.")
    code: str = Field("", description="Why it is there, such as `recall_open`. Empty for an ordinary next step.")
    about: str = Field("", description="The id of the document or recall that it concerns.")
    detail: str = Field("", description="A document's status, a recall's reason, or why a signature does not count.")
    event: str
    by: str = Field(description="An authority or a participant.")
    roles: list[str]
    reason: str
    urgent: bool
    mine: bool = Field(description="It waits for the caller.")


class StepObstacle(Model):
    """Why a truck may not cross, so that its next step would be rejected, stop it or lead to a dispute."""

    event: str
    kind: str
    subject: str | None
    summary: str | None
    recognition_by: str | None = Field(description="The authority that has yet to decide on `version` of `subject`.")
    version: int | None


class HoldAtLane(Model):
    """Whether a lane has a hold. Only a `confirmed` one is known to stay shut for the truck."""

    terminal: str
    lane: str
    state: HoldDelivery


class PlacedHold(Model):
    """One hold."""

    id: str
    kind: HoldKind = "officer"
    names: list[str] = Field(description="The plates, containers and MRN that it stops.")
    by: str
    since_ms: int
    alarm: bool
    reason: str = Field(description="It may begin with a reason's code and a colon. Empty if none was given.")
    recall: str = Field("", description="The id of the recall that has placed it.")
    signer: str = Field("", description="The participant whom that recall is about.")
    restored: bool = Field(False, description="It was taken from the ledger again, and may have been lifted before.")
    lifted_by: list[str] = Field([], description="In a trip's description: the events that would lift it now.")


class StopAtLane(Model):
    """A stop that was placed on a lane's machine, and can be lifted only there."""

    lane: str
    name: str
    reason: str
    since_ms: int


class SideHold(Model):
    """The hold of this gateway's authority on a truck. Only that authority learns who has placed it."""

    authority: str
    by: str | None
    since_ms: int
    lanes: list[HoldAtLane] | None = Field(None, description="For its officers: the lanes that report to this gateway.")
    elsewhere: bool = Field(False, description="Whether only lanes have it, because it was placed at another gateway.")
    alarm: bool = Field(False, description="For its officers: whether an alarm was closed with this truck.")
    reasons: list[str] = Field([], description="For its officers: the reasons that were given.")
    holds: list[PlacedHold] = Field([], description="For its officers: each hold.")


class NotPlanned(CodedMessage):
    """Why the connector has not planned a request, and who can act. It is not on the ledger."""

    text: str = Field(description="The message in English.")
    detail: str = Field(description="For customs and auditors: the connector's own wording.")


class DescribedRecord(Model):
    """A record of any contract, with the steps that it waits for."""

    key: str
    contract: str
    subject: str
    since_ms: int
    summary: RecordSummary | None = None
    tasks: list[RecordTask] = Field(default_factory=list)
    urgent: bool = False
    priority: str | None = Field(None, description="Why it is served before others.")
    obstacles: list[StepObstacle] = Field(default_factory=list, description="For customs, in the queue and in a view.")
    hold: SideHold | None = None
    lane_stops: list[StopAtLane] = Field([], description="For the officers of this gateway's authority.")
    not_planned: NotPlanned | None = Field(None, description="For an open request, in its list and its view.")
    answer_first: list[int] = Field([], description="The findings of a held truck that your `resume` would confirm.")
    record: dict[str, Any]


class RecordPage(Model):
    """A page of one contract's records. Follow `next` until it is null."""

    records: list[DescribedRecord]
    next: str | None


class PastStatement(Model):
    """A final statement about a record. Byte strings in its payload are hex."""

    index: int
    id: Hex32
    kind: str
    iss: str
    iat_s: int
    block_time_ms: int
    payload: dict[str, Any]


class PossibleEventWithSchema(PossibleEvent):
    """A kind of statement that the caller may sign now, with the JSON Schema of its payload."""

    json_schema: dict[str, Any]


class RecordView(DescribedRecord):
    """A record with its history and the statements that the caller may sign about it."""

    size: int
    expected_gross_g: int | None = Field(None, description="For customs: what a movement's truck should weigh.")
    listed_scales: dict[str, int] = Field(
        {}, description="For customs, while a mass is in doubt: the `offset_ppm` of each listed scale that weighed it."
    )
    contract_title: str
    state_meaning: str | None
    history: list[PastStatement]
    history_next: int | None
    possible: list[PossibleEventWithSchema]


class WorkCounts(Model):
    """The number of records that wait for the caller, by contract."""

    work: dict[str, int]
    counted_to: int


class StateCounts(Model):
    """The number of a contract's records that the caller may see, by state."""

    states: dict[str, int]
    counted_to: int


class Work(DescribedRecord):
    """A record that needs an action by the caller."""

    possible: list[PossibleEvent]
    set_aside_in: list[str] = Field(
        [], description="What lacks it after an error: `lists`, `totals`, `search`, `dwell times` or this `page`."
    )


class WorkPage(Model):
    """A page of the caller's work, in the order to serve it. Follow `next` until it is null."""

    work: list[Work]
    next: str | None


class CountsDocument(Model):
    """The number of records in each state. Counting stops at `counted_to`."""

    movements: dict[str, int]
    declarations: dict[str, int]
    counted_to: int


class Asked(Model):
    """A request to enrol a key. Everything but the key is an unverified claim."""

    participant: str
    thumbprint: Hex32 = Field(description="RFC 9679. Compare it with the person before you enrol the key.")
    key: str = Field(description="The public key, a canonical COSE_Key, in hex.")
    roles: list[str]
    description: str | None
    since_ms: int
    enrolled: bool = Field(
        description="The participant has had a key before: sign `registry.rotate`, not `registry.enrol`."
    )
    privileged: bool = Field(description="The key would act for customs, or as a terminal, an agency or an auditor.")
    declined_before: bool = Field(False, description="A registrar has declined this key in the last 30 days.")


class DeclinedRequest(Model):
    """The thumbprint of the enrolment request that was declined."""

    declined: Hex32


class EnrolmentRequests(Model):
    """The pending enrolment requests, oldest first."""

    asked: list[Asked]


class TradeFigure(Model):
    """The trade totals of one Harmonized System heading, for one month and direction."""

    month: str = Field(description="Month of lodging (UTC).")
    heading: str = Field(description="`several` for goods lists with more than one: their items are not on the log.")
    home: str
    partner: str
    declarations: int = Field(description="Declarations that the home authority has accepted and not withdrawn.")
    declared_g: int
    recognised: int = Field(description="Those of them whose present version the partner recognises.")
    recognised_g: int


class TradeStatistics(Model):
    """Trade totals by month, heading and direction. Every gateway returns the same bytes for the same `size`."""

    origin: str
    size: int
    first: str = Field(alias="from")
    to: str
    post: str | None = None
    transit: bool = False
    figures: list[TradeFigure]


class ParticipantPage(Model):
    """A page of participants, sorted by id. Follow `next` until it is null."""

    participants: list[_Participant]
    next: str | None
