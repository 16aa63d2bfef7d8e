"""The types of the records and figures that a connection returns.

`make generate` writes this file; do not edit it.
"""

from typing import Any, Literal

from comity._api.client.sdk.record import Record


class Since(Record):
    """When, by which statement and by whom something was done. A deadline that passes has no statement."""

    time_ms: int
    statement: str | None
    by: str


class Custody(Record):
    """The authority that has custody, and the party that is liable."""

    authority: str
    liable: str
    since_ms: int
    since_statement: str


class FormerTruck(Record):
    truck: str
    until_ms: int


class CarriedDeclaration(Record):
    ucr: str
    version: int


class Seal(Record):
    id: str
    class_: str
    container: str | None
    device: str | None
    state: str
    by: str


class Masses(Record):
    loaded: int | None
    offered: int | None
    accepted: int | None


class TimeLimits(Record):
    limit_to_border_s: int
    limit_to_destination_s: int
    deadline_ms: int | None
    remaining_s: int | None


class Recorded(Record):
    """A statement, and when the ledger recorded it."""

    time_ms: int
    statement: str


class AtBorder(Record):
    truck_ms: int | None
    gate_ms: int | None


class SealState(Record):
    id: str
    state: str


class HandoverReading(Record):
    """The seals and the mass that a terminal recorded at the border."""

    seals: list[SealState]
    mass_g: int | None
    by: str
    time_ms: int
    statement: str


class Incident(Record):
    code: str
    consequence: str
    seal: str | None
    by: str
    time_ms: int
    statement: str
    vehicle: str | None


class Position(Record):
    at_ms: int
    latitude_udeg: int
    longitude_udeg: int
    speed_mm_s: int | None


class Pending(Record):
    """An event that a record waits for. `by` is an authority or a participant."""

    event: str
    by: str
    role: str


class Guarantee(Record):
    reference: str
    amount: int
    currency: str


class StandIn(Record):
    for_: str
    by: str
    reason: str


class Control(Record):
    control: str
    result: str
    by: str
    time_ms: int
    statement: str


class OnwardTransit(Record):
    country: str
    number: str


class Posts(Record):
    exit_post: str
    entry_post: str


class PartedDeclaration(Record):
    """A declaration whose goods were unloaded or taken off."""

    ucr: str
    version: int
    how: str
    time_ms: int


class DeclarationFinding(Record):
    ucr: str
    hs: str | None
    mass_g: int | None
    missing: bool


class Correction(Record):
    statement: str
    by: str
    reason: str
    time_ms: int


class Manifest(Record):
    sha256: str
    lines: int
    mass_g: int


class LotItem(Record):
    """The goods of one tariff code within a lot."""

    ucr: str
    hs: str | None
    mass_g: int


class Nominee(Record):
    role: str
    party: str


class CountedQuantity(Record):
    """An amount, as decimal text, in a unit other than mass."""

    unit: str
    amount: str


class Lot(Record):
    """The goods of one declaration on this movement, and how that declaration counts them."""

    ucr: str
    mass_g: int
    place: str
    counted: str
    counted_g: int


class CustodyPeriod(Record):
    happened_ms: int
    recorded_ms: int
    authority: str
    liable: str
    statement: str


class Step(Record):
    """What one transition did. It is `void` if it was undone, or replaced by a joint ruling."""

    happened_ms: int
    recorded_ms: int
    event: str
    what: str
    state: str
    by: str | None
    statement: str | None
    void: bool


class Reading(Record):
    """What somebody saw. A part that was not read is null."""

    happened_ms: int
    recorded_ms: int
    event: str
    mass_g: int | None
    tare_g: int | None
    goods_g: int | None
    quantities: list[CountedQuantity]
    seals: list[SealState] | None
    containers: list[str] | None
    vehicle: str | None
    trailer: str | None
    remark: str | None
    authority: str
    by: str
    statement: str


class Finding(Record):
    """A difference, and the officer's answer. `expected` and `seen` are grams for masses, and otherwise text."""

    happened_ms: int
    recorded_ms: int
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


class Change(Record):
    field: str
    old: Any
    new: Any


class MovementAmendment(Record):
    happened_ms: int
    recorded_ms: int
    changes: list[Change]
    reason_code: str | None
    reason: str | None
    by: str
    statement: str


class ProposedRuling(Record):
    """One side's signature under a joint ruling."""

    authority: str
    event: str
    terms: dict[str, Any]
    reason_code: str | None
    reason: str | None
    by: str
    statement: str
    recorded_ms: int


class RulingSignature(Record):
    authority: str
    by: str
    statement: str
    reason_code: str
    reason: str


class Ruling(Record):
    happened_ms: int
    recorded_ms: int
    result: str
    goods_g: int | None
    paper_sha256: str | None
    signed_on: str | None
    signatures: list[RulingSignature]


class Breach(Record):
    happened_ms: int
    recorded_ms: int
    kind: str
    subject: str | None
    statement: str | None


class Note(Record):
    """A result, a pending result or a reference that was added to a record. Its `role` is `ordinary`,
    `recall`, `recalled_crossing`, `lift`, `retraction` or `recall_reply`, which only acknowledges or closes
    a recall.
    """

    role: str | None
    kind: str
    result: str | None
    pending: bool
    retracted: bool
    settles: str | None
    sha256: str | None
    record: str | None
    ledger: str | None
    line: int | None
    note: str | None
    authority: str
    by: str
    statement: str
    recorded_ms: int


class PoorReading(Record):
    """What a lane could not read, or read nearly right. Unless it was `forgiven`, it stopped the truck."""

    part: str
    expected: str | None
    seen: str | None
    step: str
    by: str
    statement: str
    forgiven: bool


class Clearance(Record):
    """The permission for one lane to open its barrier once."""

    step: str
    lane: str
    ticket: int


class Assistance(Record):
    """An event that an officer signed in the place of a lane."""

    event: str
    lane: str | None
    by: str
    recorded_ms: int


class SystemStandIn(Record):
    """An officer has said yes in the place of a system that a lane requires."""

    lane: str
    system: str
    by: str
    recorded_ms: int


class ContainerTare(Record):
    """A container's own mass. Its source is `attested`, `recorded` on an earlier trip, or `stated` for this
    one.
    """

    container: str
    type: str
    tare_g: int
    source: str


class WeatherGain(Record):
    """The part of one weighing that was put down to declared snow or slush."""

    authority: str
    mass_g: int
    statement: str


class AccountEntry(Record):
    """Goods of one declaration that share a container and a status."""

    ucr: str
    container: str | None
    status: str
    mass_g: int
    crossed: bool
    breach: bool
    undeclared: str | None


class Balance(Record):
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


class CarriedGoods(Record):
    """The goods of one declaration on a truck: their tariff codes, if they were named, and how much is where
    now.
    """

    ucr: str
    codes: list[str]
    masses_g: dict[str, int]


class AdverseFact(Record):
    """If it is the finding of an alarm, `alarm` is `open`, `confirmed` or `dismissed`."""

    topic: str
    value: str
    severity: str
    subject: str | None
    alarm: str | None


class WitnessedFact(Record):
    """Who saw the `mass`, or a `vehicle`, `trailer`, `container` or `seal`. `witness` is `both`, `departure`
    or `destination` for customs, or else `trade`, `nobody` or `not_shown`.
    """

    part: str
    subject: str | None
    witness: str


class MovementSummary(Record):
    """What became of a truck, by its own record. `vehicle` is the one that crossed, and the worst fact comes
    first.
    """

    goods: list[CarriedGoods]
    loaded_g: int | None
    masses_g: dict[str, int]
    crossed_ms: int | None
    vehicle: str
    stopped_by: str | None
    adverse: list[AdverseFact]
    witnessed: list[WitnessedFact]


class Movement(Record):
    """One truck's trip across the border: its plan, its state, what was found, and where its goods are."""

    mrn: str
    state: Literal[
        "planned",
        "loaded",
        "sealed",
        "started",
        "refused",
        "at_border",
        "offered",
        "disputed",
        "handed_over",
        "arrived",
        "unloaded",
        "discrepancy",
        "held",
        "overdue",
        "aborted",
        "returned",
        "recovery",
        "discharged",
        "sent_back",
    ]
    since: Since
    custody: Custody
    custody_passages: list[Custody]
    departure: str
    destination: str
    carrier: str
    receiver: str
    truck: str
    former_trucks: list[FormerTruck]
    vehicle: str
    vehicle_since_ms: int | None
    declarations: list[CarriedDeclaration]
    containers: list[str]
    seals: list[Seal]
    masses_g: Masses
    exit_post: str
    entry_post: str
    route: list[str]
    corridor_m: int
    legs: TimeLimits
    planned: Recorded
    came_from: str | None
    at_border: AtBorder
    offer: HandoverReading | None
    acceptance: HandoverReading | None
    differences: list[str]
    decisions: dict[str, str | None]
    incidents: list[Incident]
    incident_count: int
    position: Position | None
    position_count: int
    batch_count: int
    late_reports: int
    journey_ended_ms: int | None
    findings: list[str]
    reason: str | None
    guarantee_free_ms: int | None
    flagged: int
    pending: list[Pending]
    empty: bool
    manned: bool
    burns_fuel: bool
    priority: str | None
    guarantee: Guarantee | None
    unsealed: str | None
    not_weighed: int
    tare_g: int | None
    mass_reason: str | None
    late_s: int
    stood_in: list[StandIn]
    controls: list[Control]
    control_count: int
    sightings: list[Since]
    gates: list[str]
    taken_back: HandoverReading | None
    containers_left: list[str]
    onward: OnwardTransit | None
    former_posts: list[Posts]
    parted: list[PartedDeclaration]
    findings_by_declaration: list[DeclarationFinding]
    corrections: list[Correction]
    can_be_undone: str | None
    phase: str
    milestone: str
    flags: list[str]
    reason_code: str | None
    trailer: str | None
    request: str | None
    manifest: Manifest | None
    load_number: int
    removals: int
    items: list[LotItem]
    keeps_documents: bool
    awaiting_consent: list[Nominee]
    goods_g: int | None
    quantities: list[CountedQuantity]
    lots: list[Lot]
    custody_periods: list[CustodyPeriod]
    steps: list[Step]
    readings: list[Reading]
    finding_details: list[Finding]
    amendments: list[MovementAmendment]
    proposed_rulings: list[ProposedRuling]
    lapsed_rulings: list[ProposedRuling]
    rulings: list[Ruling]
    breaches: list[Breach]
    notes: list[Note]
    seal_count: int | None
    poor_readings: list[PoorReading]
    clearances: list[Clearance]
    assistance: list[Assistance]
    stand_ins: list[SystemStandIn]
    tare_basis: str | None
    by_crane: bool
    container_tares: list[ContainerTare]
    tags: list[str]
    weather_gains: list[WeatherGain]
    account: list[AccountEntry]
    balance: Balance
    summary: MovementSummary

    @property
    def open_findings(self) -> list[Finding]:
        """The findings that no officer has answered yet."""
        return [each for each in self.finding_details if each.open]


class Money(Record):
    """An amount in the currency's smallest unit."""

    amount: int
    currency: str


class Danger(Record):
    un: str
    class_: str | None
    packing_group: str | None


class TariffCode(Record):
    """- `country`: whose tariff it is
    - `code`: with all its digits; the first six are those of the item's `hs`
    - `extension`: such as China's CIQ code
    """

    country: str
    code: str
    extension: str | None


class Quantity(Record):
    """- `unit`: UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR`
    - `kind`: the unit of the sale, or the tariff's first or second unit
    """

    amount: str
    unit: str
    kind: str | None


class Producer(Record):
    """- `registration`: its number in the importing country's register of producers"""

    registration: str | None
    name: str | None
    country: str | None


class Charge(Record):
    """- `amount`: the total, in the smallest unit of the currency
    - `per_unit`: a price per unit, in whole units of the currency
    - `percent`: a rate of the goods' value
    - `currency`: ISO 4217
    - `unit`: the unit that `per_unit` refers to
    """

    amount: int | None
    per_unit: str | None
    percent: str | None
    currency: str | None
    unit: str | None


class InvoiceValue(Record):
    """- `amount`: in the smallest unit of the currency, such as tiyn or fen
    - `currency`: ISO 4217, three letters
    """

    amount: int
    currency: str


class Valuation(Record):
    unit_price: Charge | None
    freight: Charge | None
    insurance: Charge | None
    other_charges: Charge | None
    customs_value: InvoiceValue | None
    statistical_value: InvoiceValue | None


class NationalField(Record):
    """- `name`: country and element, such as `CN:CutMode`"""

    name: str
    text: str


class GoodsItem(Record):
    """- `specification`: model, brand, composition
    - `tariff_codes`: at most one for each country
    - `origin`: where the goods were produced
    - `package_kind`: UN/ECE Recommendation 21, such as `BG`
    - `containers`: among those of the content
    - `valuation`: public for ever unless replaced by a commitment
    - `national_fields`: for one country only; public for ever unless replaced by a commitment
    """

    hs: str
    description: str | None
    mass_g: int | None
    packages: int | None
    value: Money | None
    dangerous: Danger | None
    gross_mass_g: int | None
    specification: str | None
    tariff_codes: list[TariffCode] | None
    quantities: list[Quantity] | None
    origin: str | None
    producer: Producer | None
    package_kind: str | None
    containers: list[str] | None
    valuation: Valuation | None
    national_fields: list[NationalField] | None


class ListedTariffCodes(Record):
    """- `codes`: each once, in order; an additional code follows a dot"""

    country: str
    codes: list[str]


class ListedQuantities(Record):
    """- `unit`: masses are in `KGM`
    - `totals`: such as `100199 24500`; by four or two digits if six would not fit the statement
    """

    unit: str
    totals: list[str]


class ListedCertificates(Record):
    certificate: str
    numbers: list[str]


class GoodsList(Record):
    """The hash and the summary of a goods list that is kept beside the ledger.

    - `gross_mass_g`: their gross masses together
    - `producers`: their registrations
    - `documents`: how many the list holds, if they are too many for a statement
    - `certificates`: among them
    """

    sha256: str
    items: int
    mass_g: int | None
    hs: list[str]
    dangerous: list[Danger]
    sealed: list[str]
    gross_mass_g: int | None
    tariff_codes: list[ListedTariffCodes] | None
    quantities: list[ListedQuantities] | None
    origins: list[str] | None
    producers: list[str] | None
    documents: int | None
    certificates: list[ListedCertificates] | None


class CitedDocument(Record):
    """- `code_list`: the country whose code `kind` is
    - `name`: its title
    - `items`: counted from 1; all if left out
    - `certificate`: marks a certificate or permit, which stays open
    """

    kind: str
    number: str
    sha256: str | None
    code_list: str | None
    name: str | None
    date: str | None
    valid_until: str | None
    items: list[int] | None
    certificate: str | None


class Procedure(Record):
    """- `kind`: of the national declaration
    - `country`: whose codes these are
    - `code`: such as `10` in the EAEU, or `0110` in China
    """

    kind: str
    country: str | None
    code: str | None
    previous_code: str | None


class Office(Record):
    role: str
    country: str
    code: str


class DeliveryTerms(Record):
    """- `code`: the Incoterm, such as `DAP`"""

    code: str
    place: str | None


class DeclaredVehicle(Record):
    """- `id`: number plate, wagon number or name, as declared
    - `country`: of registration
    """

    id: str
    country: str | None


class Address(Record):
    """- `street`: street and building, or the whole address as one text"""

    country: str | None
    region: str | None
    city: str | None
    street: str | None
    postcode: str | None


class Party(Record):
    """- `name`: the names of consignor and consignee are in the content itself
    - `other_name`: in another language or script
    - `business_number`: such as a BIN or a unified social credit code
    - `customs_number`: its registration with customs
    - `contact`: person, telephone or e-mail
    """

    role: str
    name: str | None
    other_name: str | None
    business_number: str | None
    customs_number: str | None
    address: Address | None
    contact: str | None


class TrustedTrader(Record):
    """- `number`: the AEO number
    - `country`: which granted the status
    """

    role: str
    number: str
    country: str | None


class Original(Record):
    """- `format`: such as `eaeu-r055` or `cn-decmessage`
    - `sha256`: of the sealed file; list it in `attachments` too
    - `number`: the national number that the file has
    - `date`: the date that the file has
    """

    format: str
    sha256: str | None
    number: str | None
    date: str | None


class Content(Record):
    """What is declared. A sealed field is null, and its hash is in `commitments`.

    - `net_mass_g`: of the whole
    - `packages`: of the whole
    - `package_kind`: UN/ECE Recommendation 21, such as `BG`
    - `trade_country`: where the other party to the sale is established
    - `vehicles`: public for ever unless replaced by a commitment
    - `parties`: public for ever unless replaced by a commitment
    - `valuation`: public for ever unless replaced by a commitment
    - `national_fields`: for one country only; public for ever unless replaced by a commitment
    - `original`: the national file that it was made from
    - `attachments`: the hashes of sealed files
    """

    consignor: str | None
    consignee: str | None
    origin: str
    destination: str
    gross_mass_g: int
    goods: list[GoodsItem]
    goods_list: GoodsList | None
    containers: list[str]
    documents: list[CitedDocument]
    value: Money | None
    commitments: dict[str, str]
    envelope_sha256: str | None
    net_mass_g: int | None
    packages: int | None
    package_kind: str | None
    trade_country: str | None
    procedure: Procedure | None
    offices: list[Office] | None
    delivery_terms: DeliveryTerms | None
    transport_mode: str | None
    vehicles: list[DeclaredVehicle] | None
    parties: list[Party] | None
    trusted_traders: list[TrustedTrader] | None
    valuation: Valuation | None
    national_fields: list[NationalField] | None
    original: Original | None
    attachments: list[str] | None


class RequestedAmendment(Record):
    reason: str
    content: Content
    statement: str | None


class LegalBasis(Record):
    agreement: str
    article: str
    effective: str


class Decided(Record):
    """When, by which statement and by whom it was decided; null until then."""

    time_ms: int | None
    statement: str | None
    by: str | None


class Recognition(Record):
    """The partner authority's decision on a declaration."""

    state: Literal["none", "recognised", "refused", "suspended", "withdrawn"]
    version: int | None
    in_force: bool
    in_force_under_way: bool
    number: str | None
    reason: str | None
    reason_code: str | None
    legal_basis: LegalBasis | None
    since: Decided


class ImportReceipt(Record):
    code: str | None
    time_ms: int | None


class ImportItem(Record):
    """- `hs`: the importing country's code, with all its digits
    - `extension`: such as China's CIQ code
    - `mass_g`: net mass
    - `value`: open, unless committed to
    """

    hs: str
    extension: str | None
    mass_g: int | None
    quantities: list[Quantity] | None
    value: InvoiceValue | None


class Commitment(Record):
    """- `sha256`: of the deterministic CBOR `[salt, name, value]`; the salt has 16 bytes"""

    name: str
    sha256: str


class ImportFigures(Record):
    """The figures of an import declaration, as they were signed.

    - `goods`: items of one code may be merged
    - `value`: open, unless committed to
    - `commitments`: to `value` and `goods/<i>/value`, in the order of their names
    """

    envelope_sha256: str | None
    goods: list[ImportItem] | None
    value: InvoiceValue | None
    commitments: list[Commitment] | None


class ImportProcedure(Record):
    """What an import declaration asks for, if that is not a first release. Its `state` says whether it is
    approved.
    """

    kind: str
    awaits_answer: bool
    refused_truck: str | None


class ImportQuestion(Record):
    """What the partner is asked about an import declaration. It answers with `assign_import`."""

    kind: str
    only_truck: str | None
    needs_repeat: bool
    releases: list[str]


class Import(Record):
    """A declaration of these goods in the partner's country."""

    number: str
    state: str
    since: Since
    control: str | None
    receipt: ImportReceipt | None
    figures: ImportFigures | None
    figures_statement: str | None
    movements: list[str] | None
    procedure: ImportProcedure | None
    question: ImportQuestion | None
    may_have_refused_goods: bool | None


class ImportDifference(Record):
    """A figure on which the export and its imports differ."""

    field: str
    kind: str
    hs: str
    unit: str | None
    exported: str | None
    imported: str | None


class Truckload(Record):
    mrn: str
    mass_g: int


class Consignment(Record):
    """How much of the goods has left, is under way, and remains."""

    gone_g: int
    under_way_g: int
    to_come_g: int
    breached_g: int | None
    under_way: list[Truckload]


class Declaration(Record):
    """A customs declaration, and its recognition by the other authority."""

    ucr: str
    status: Literal[
        "lodged", "registered", "accepted", "under_control", "released", "cleared", "rejected", "refused", "invalidated"
    ]
    version: int
    home: str
    partner: str
    declarant: str
    carrier: str | None
    numbers: dict[str, str | None]
    content: Content
    content_statement: str | None
    attachments: list[str]
    lodged: Recorded
    since: Since
    amendment: RequestedAmendment | None
    invalidation_requested: str | None
    control: str | None
    control_result: str | None
    reasons: list[str]
    reason_code: str | None
    notes: list[Note]
    recognition: Recognition
    imports: list[Import]
    earlier_imports: list[Import] | None
    differences: list[ImportDifference]
    movements_open: int
    exits: int
    consignment: Consignment | None
    exit_evidence: CitedDocument | None
    flagged: int
    pending: list[Pending]
    share_g: int | None


class DocumentRecognition(Record):
    """The partner authority's decision on a document."""

    state: str
    by: str | None
    time_ms: int | None
    statement: str | None
    reason: str | None
    reason_code: str | None
    waived: bool


class WriteOff(Record):
    mrn: str
    amount: int
    under_way: bool


class CoveredGoods(Record):
    """- `hs`: the document covers any goods only if no line has one
    - `scientific_name`: such as `Triticum aestivum`
    - `mass_g`: the net mass of these goods that it covers
    """

    hs: str | None
    description: str | None
    scientific_name: str | None
    mass_g: int | None


class InspectionFinding(Record):
    """- `image`: the attachment that shows it"""

    code: str
    container: str | None
    image: str | None
    note: str | None


class Inspection(Record):
    """- `mass_g`: of the goods, without the vehicle; it is compared with the movement's
    - `equipment`: the scanner or weighbridge
    - `load`: the movement's `load_number` when it was inspected
    """

    method: str
    result: str
    mass_g: int | None
    equipment: str | None
    findings: list[InspectionFinding] | None
    load: int | None


class Detail(Record):
    name: str
    text: str


class OfficialDocument(Record):
    """A certificate, permit or inspection result. Quantities are in grams or trips, as `unit` says.

    - `name`: of the company or plant
    - `goods`: any if left out
    - `inspection`: for a kind that applies to a movement
    - `details`: anything else that it states
    """

    id: str
    kind: str
    number: str
    status: Literal[
        "awaiting_recognition",
        "in_force",
        "exhausted",
        "suspended",
        "recognition_suspended",
        "recognition_refused",
        "recognition_withdrawn",
        "withdrawn",
        "replaced",
        "expired",
    ]
    state: str
    version: int
    authority: str
    partner: str
    issued: Since
    since: Since
    reason: str | None
    reason_code: str | None
    notes: list[Note]
    recognition: DocumentRecognition
    valid_from: str
    valid_until: str
    valid_from_ms: int
    valid_until_ms: int
    applies_to: str
    holders: list[str]
    ucr: str | None
    mrn: str | None
    unit: str
    quantity: int | None
    used: int
    remaining: int | None
    overdrawn: int
    write_offs: list[WriteOff]
    attachments: list[str]
    replaces: str | None
    replaced_by: str | None
    flagged: int
    pending: list[Pending]
    name: str | None
    goods: list[CoveredGoods] | None
    inspection: Inspection | None
    details: list[Detail] | None


class Key(Record):
    """An enrolled key. `alg` is its COSE algorithm."""

    kid: str
    alg: int
    cose_key: str
    valid_from_ms: int
    valid_until_ms: int | None
    state: str
    since_ms: int
    by: str
    statement: str | None


class Participant(Record):
    """A person, firm or device that may sign statements."""

    id: str
    authority: str
    country: str
    roles: list[str]
    description: str | None
    enrolled: Since
    keys: list[Key]
    flagged: int
    post: str | None
    document_kinds: list[str] | None
    steps: list[str] | None
    notes: list[Note] | None


class Event(Record):
    """A final statement. `version` and `state` are those in which it left its record; `statement` is base64. A
    proof covers only `index` and `statement`, with what is signed in it. `state`, `states`, `version`,
    `height` and `block_time_ms` are the gateway's word.
    """

    index: int
    id: str
    height: int
    block_time_ms: int
    kind: str
    iss: str
    sub: str
    iat_s: int
    version: int | None
    state: str | None
    states: dict[str, str]
    payload: dict[str, Any]
    statement: str


class LookedFor(Record):
    """An identifier, and the kind as which it was looked up."""

    kind: str
    identifier: str


class FoundRecord(Record):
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
    vehicle: str | None
    title: str | None
    category: str | None
    identifiers: dict[str, Any]


class RecordSummary(Record):
    """What a list shows of a record. A text is empty if it does not apply."""

    state: str
    since_ms: int
    began_ms: int | None
    title: str
    category: str
    vehicle: str


class RecordTask(Record):
    """A step that a record waits for. `event` and `reason` are for people.

    - `events`: The events that complete it. The first goes forward.
    - `code`: Why it is there, such as `recall_open`. Empty for an ordinary next step.
    - `about`: The id of the document or recall that it concerns.
    - `detail`: A document's status, a recall's reason, or why a signature does not count.
    - `by`: An authority or a participant.
    - `mine`: It waits for the caller.
    """

    events: list[str] | None
    code: str | None
    about: str | None
    detail: str | None
    event: str
    by: str
    roles: list[str]
    reason: str
    urgent: bool
    mine: bool


class StepObstacle(Record):
    """Why a truck may not cross, so that its next step would be rejected, stop it or lead to a dispute.

    - `recognition_by`: The authority that has yet to decide on `version` of `subject`.
    """

    event: str
    kind: str
    subject: str | None
    summary: str | None
    recognition_by: str | None
    version: int | None


class HoldAtLane(Record):
    """Whether a lane has a hold. Only a `confirmed` one is known to stay shut for the truck."""

    terminal: str
    lane: str
    state: Literal["confirmed", "waiting", "silent", "lifted"]


class PlacedHold(Record):
    """One hold.

    - `names`: The plates, containers and MRN that it stops.
    - `reason`: It may begin with a reason's code and a colon. Empty if none was given.
    - `recall`: The id of the recall that has placed it.
    - `signer`: The participant whom that recall is about.
    - `restored`: It was taken from the ledger again, and may have been lifted before.
    - `lifted_by`: In a trip's description: the events that would lift it now.
    """

    id: str
    kind: Literal["officer", "alarm", "recall"] | None
    names: list[str]
    by: str
    since_ms: int
    alarm: bool
    reason: str
    recall: str | None
    signer: str | None
    restored: bool | None
    lifted_by: list[str] | None


class SideHold(Record):
    """The hold of this gateway's authority on a truck. Only that authority learns who has placed it.

    - `lanes`: For its officers: the lanes that report to this gateway.
    - `elsewhere`: Whether only lanes have it, because it was placed at another gateway.
    - `alarm`: For its officers: whether an alarm was closed with this truck.
    - `reasons`: For its officers: the reasons that were given.
    - `holds`: For its officers: each hold.
    """

    authority: str
    by: str | None
    since_ms: int
    lanes: list[HoldAtLane] | None
    elsewhere: bool | None
    alarm: bool | None
    reasons: list[str] | None
    holds: list[PlacedHold] | None


class StopAtLane(Record):
    """A stop that was placed on a lane's machine, and can be lifted only there."""

    lane: str
    name: str
    reason: str
    since_ms: int


class NotPlanned(Record):
    """Why the connector has not planned a request, and who can act. It is not on the ledger.

    - `code`: A key of the message catalogue. Codes may change between releases.
    - `params`: For each placeholder a text, another message, or `items` and the code of their `separator`.
    - `text`: The message in English.
    - `detail`: For customs and auditors: the connector's own wording.
    """

    code: str | None
    params: dict[str, Any] | None
    text: str
    detail: str


class Refusal(Record):
    """A contract outcome that rejects a statement. `/v1/outcomes/{outcome_code}` explains it."""

    outcome_code: int
    outcome: str


class GeneralStatement(Record):
    """A kind of statement, and the values with which it says what a special case does."""

    kind: str
    payload: dict[str, str]


class FollowingEvent(Record):
    """A kind of statement that ordinarily follows another at once.

    - `schema`: Path at this gateway: the JSON Schema of its payload.
    """

    kind: str
    schema: str


class PossibleEvent(Record):
    """A kind of statement that the caller may sign about a record now.

    - `schema`: Path at this gateway: the JSON Schema of its payload.
    - `to`: The states to which it can lead.
    - `refused`: Why the ledger would reject it now, with any content; null if it would not.
    - `superseded_by`: What to sign instead, if this kind is a special case of a more general one.
    - `followed_by`: The further steps of the same decision, which may be signed with it.
    """

    kind: str
    schema: str
    to: list[str]
    refused: Refusal | None
    superseded_by: list[GeneralStatement] | None
    followed_by: list[FollowingEvent] | None


class Work(Record):
    """A record that needs an action by the caller.

    - `priority`: Why it is served before others.
    - `obstacles`: For customs, in the queue and in a view.
    - `lane_stops`: For the officers of this gateway's authority.
    - `not_planned`: For an open request, in its list and its view.
    - `answer_first`: The findings of a held truck that your `resume` would confirm.
    - `set_aside_in`: What lacks it after an error: `lists`, `totals`, `search`, `dwell times` or this
      `page`.
    """

    key: str
    contract: str
    subject: str
    since_ms: int
    summary: RecordSummary | None
    tasks: list[RecordTask] | None
    urgent: bool | None
    priority: str | None
    obstacles: list[StepObstacle] | None
    hold: SideHold | None
    lane_stops: list[StopAtLane] | None
    not_planned: NotPlanned | None
    answer_first: list[int] | None
    record: dict[str, Any]
    possible: list[PossibleEvent]
    set_aside_in: list[str] | None


class TrafficFigure(Record):
    day: str
    departure: str
    trucks: int
    mass_g: int


class PostTraffic(Record):
    day: str
    departure: str
    trucks: int
    mass_g: int
    exit_post: str
    entry_post: str


class LaneCause(Record):
    """- `lane`: The participant that reported it; empty if there is none."""

    lane: str
    cause: str
    crossings: int
    needed_person: int


class LaneBlockage(Record):
    lane: str
    stops: int
    median_s: int
    worst_s: int


class LaneScale(Record):
    """- `offset_ppm`: By how many millionths it reads higher than other scales.
    - `reason`: Why there is no offset: `too_few_trips` or `too_few_carriers`.
    - `mrns`: The trips behind a listing.
    """

    offset_ppm: int | None
    listed: bool
    reason: str
    mrns: list[str]


class LaneFigures(Record):
    lane: str
    trucks: int
    poorly_read: int
    scale: LaneScale


class TrafficDocument(Record):
    """- `unaided`: The crossings that needed no person.
    - `blocked`: How long stopped trucks have blocked each lane.
    - `days`: For averages: the days of the period from the first crossing ever until today.
    """

    figures: list[TrafficFigure]
    by_post: list[PostTraffic]
    trucks: int
    mass_g: int
    unaided: int
    causes: list[LaneCause]
    blocked: list[LaneBlockage] | None
    lanes: list[LaneFigures] | None
    days: int


class TradeFigure(Record):
    """The trade totals of one Harmonized System heading, for one month and direction.

    - `month`: Month of lodging (UTC).
    - `heading`: `several` for goods lists with more than one: their items are not on the log.
    - `declarations`: Declarations that the home authority has accepted and not withdrawn.
    - `recognised`: Those of them whose present version the partner recognises.
    """

    month: str
    heading: str
    home: str
    partner: str
    declarations: int
    declared_g: int
    recognised: int
    recognised_g: int


class TradeStatistics(Record):
    """Trade totals by month, heading and direction. Every gateway returns the same bytes for the same `size`."""

    origin: str
    size: int
    from_: str
    to: str
    post: str | None
    transit: bool | None
    figures: list[TradeFigure]


class MirrorFigure(Record):
    """`undecided_g` waits for the partner. `contested_g` was refused, suspended or withdrawn by it.

    - `month`: Month of lodging (UTC).
    - `heading`: `several` for goods lists with more than one: their items are not on the log.
    - `declarations`: Declarations that the home authority has accepted and not withdrawn.
    - `recognised`: Those of them whose present version the partner recognises.
    - `compared_g`: The part of `declared_g` for which importers have stated their masses.
    - `imported_g`: What those importers declared under this heading.
    """

    month: str
    heading: str
    home: str
    partner: str
    declarations: int
    declared_g: int
    recognised: int
    recognised_g: int
    name: str | None
    undecided_g: int
    contested_g: int
    compared_g: int
    imported_g: int


class MirrorDocument(Record):
    size: int
    figures: list[MirrorFigure]


class DwellFigure(Record):
    """The number of completed passages through one interval, and their durations."""

    count: int
    p50_ms: int
    p95_ms: int
    max_ms: int


class DwellDay(Record):
    """The dwell time figures of one interval on one day."""

    count: int
    p50_ms: int
    p95_ms: int
    max_ms: int
    day: str


class DwellInterval(Record):
    """The dwell times of one interval at one side of a post, in total and by day."""

    post: str
    side: Literal["departure", "destination"]
    interval: str
    all: DwellFigure
    days: list[DwellDay]


class DwellTimes(Record):
    """Dwell time statistics, computed from the first `size` entries of the log.

    - `utc_offset_min`: As requested; omitted if it is 0.
    """

    origin: str
    size: int
    from_: str
    to: str
    utc_offset_min: int | None
    post: str | None
    figures: list[DwellInterval]


class Instruction(Record):
    """What one lane tells a truck now. It is no driving command, and nobody has signed it.

    - `place`: Where to wait, with `aside`; otherwise empty.
    - `age_ms`: How long ago the lane confirmed it.
    """

    terminal: str
    lane: str
    action: Literal["go", "wait", "aside", "back_out", "return"]
    place: str
    age_ms: int


class Ending(Record):
    """The end of a trip: customs have closed its movement. Only its certificate says whether it is in order.
    Attributes: id: Where to resume: the entry that ended it, and the MRN. One joint ruling can end several
    trips. request: The reference under which the carrier asked for the trip. state: `discharged`, or
    `refused` if it was cancelled before its start. superseded: Whether this ending has been undone or
    replaced since. masses_g: How much of the load is where now, such as `crossed`, `returned` or `lost`.
    adverse: The topics of what stands against the movement now, worst first.
    """

    id: str
    index: int
    block_time_ms: int
    mrn: str
    vehicle: str
    request: str | None
    state: str
    superseded: bool
    masses_g: dict[str, int]
    adverse: list[str]


class WorstFact(Record):
    topic: str
    value: str
    alarm: str | None


class VerdictReason(Record):
    """A remark, as `comity verify --json` prints it. An integer in `expected` or `seen` is a mass in grams."""

    topic: str
    value: str
    severity: str
    subject: str
    resolved: bool
    expected: int | str | None
    seen: int | str | None
    answer: str
    leg: int | None


class TripVerdict(Record):
    """What the caller's own crossing certificate would say now. It is the gateway's word, and proves nothing.
    `reasons` are the worst remarks that keep it from `yes`. `needs_attention` is false for a trip that is
    in order, and for one that is under way with nothing against it.
    """

    in_order: Literal["yes", "no", "not_yet", "not_shown"]
    needs_attention: bool
    reasons: list[VerdictReason]


class TripPosition(Record):
    at_ms: int
    latitude_udeg: int
    longitude_udeg: int


class Trip(Record):
    """A movement as a row of a board. `trouble` is an incident code, a finding or a state; null if nothing
    stops it. `adverse` is the worst that stands on its record, or else an answer that awaits a second
    source. `mass_g` was loaded, and `masses_g` says where that is now. A truck that would be stopped at the
    border has `obstacles`, and the kind of the first as its `trouble`. `held` says that this side holds it,
    whatever its state on the ledger. `alarm` says that an alarm awaits its answer. `verdict` also covers
    its declarations, imports and documents. Only `GET /v1/trips` gives it.

    - `plates`: Its tractors and trailers, including those that were exchanged.
    - `request`: The carrier's own reference, for it and for customs.
    """

    mrn: str
    state: str
    stage: str
    milestone: str | None
    trouble: str | None
    held: bool | None
    alarm: bool | None
    adverse: WorstFact | None
    verdict: TripVerdict | None
    obstacles: list[dict[str, Any]] | None
    vehicle: str
    plates: list[str] | None
    truck: str
    carrier: str
    request: str | None
    departure: str
    destination: str
    exit_post: str
    entry_post: str
    declarations: list[str]
    mass_g: int | None
    masses_g: dict[str, int] | None
    planned_ms: int
    since_ms: int
    deadline_ms: int | None
    position: TripPosition | None


class VerdictEvent(Record):
    """The present verdict of a trip that has ended. It may repeat the last one, and only a certificate proves
    it. Attributes: id: Where to resume: the entry that may have changed the verdict, and the MRN. request:
    The reference under which the carrier asked for the trip. state: The movement's present state. It is
    `discharged` or `refused`, unless the ending has been undone. in_order: What your own certificate would
    say now: `yes`, `no`, `not_yet` or `not_shown`.
    """

    id: str
    index: int
    block_time_ms: int
    mrn: str
    vehicle: str
    request: str | None
    state: str
    in_order: str
