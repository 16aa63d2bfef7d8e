"""The types of the maps within payloads. Write them as dictionaries.

`make generate` writes this file; do not edit it.
"""

from typing import Literal, NotRequired, TypedDict


class Guarantee(TypedDict):
    """- `reference`: the guarantor's reference number
    - `amount`: in the smallest unit of the currency, such as tiyn or fen
    - `currency`: ISO 4217, three letters
    """

    reference: str
    amount: int
    currency: str


class Manifest(TypedDict):
    sha256: bytes
    lines: int
    mass_g: int


class ContainerTare(TypedDict):
    """- `tare_g`: as on its plate"""

    container: str
    type: str
    tare_g: int


class CountedQuantity(TypedDict):
    """- `unit`: UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR`"""

    amount: str
    unit: str


class Share(TypedDict):
    """- `hs`: which of the declaration's goods these are"""

    ucr: str
    mass_g: int
    container: NotRequired[str]
    hs: NotRequired[str]


class Passage(TypedDict):
    """- `step`: the step after which this lane opens its barrier
    - `ticket`: a number that the lane changes each time that it opens
    - `strictness`: how poor readings are treated at this lane
    - `unread`: what it could not read
    - `garbled`: container numbers that are not valid
    - `seals_per_container`: 1 by default; the plan's `seal_count` comes first
    - `net`: true: the scale has already subtracted the vehicle
    - `opened`: from an offline lane: whether its barrier has opened on the crossing pass
    - `offer`: from an offline entry lane: the id of the offer on which it has opened
    - `kept_back`: true, in `read`: the lane signed for this visit, and never opened
    - `tags`: the vehicles' radio tags that it has read
    - `approved_by`: the required systems that have said yes
    - `called`: in `read`: why the lane has called a person
    - `blocked_s`: in `read`: how long the stopped truck blocked the lane. The `ticket` is then the time at
      which that began
    """

    step: Literal["weigh_in", "load", "seal", "reach_border", "offer", "accept", "arrive", "weigh_out"]
    ticket: int
    strictness: NotRequired[Literal["strict", "normal", "lenient"]]
    unread: NotRequired[list[Literal["vehicle", "trailer", "mass"]]]
    garbled: NotRequired[list[str]]
    seals_per_container: NotRequired[int]
    net: NotRequired[bool]
    opened: NotRequired[bool]
    offer: NotRequired[bytes]
    kept_back: NotRequired[bool]
    tags: NotRequired[list[str]]
    approved_by: NotRequired[list[str]]
    called: NotRequired[str]
    blocked_s: NotRequired[int]


NewSeal = TypedDict(
    "NewSeal", {"id": str, "class": Literal["I", "S", "H"], "container": NotRequired[str], "device": NotRequired[str]}
)


class Fix(TypedDict):
    """- `at_ms`: the device's clock"""

    at_ms: int
    latitude_udeg: int
    longitude_udeg: int
    speed_mm_s: NotRequired[int]


class Batch(TypedDict):
    """- `sha256`: hash of the telemetry, which is stored off the ledger"""

    sha256: bytes
    fixes: int
    from_ms: int
    until_ms: int


class SealReading(TypedDict):
    id: str
    state: Literal["intact", "broken", "missing"]


class LineFinding(TypedDict):
    line: int
    found: str


class Finding(TypedDict):
    """- `mass_g`: the difference in mass
    - `missing`: true: all goods of this declaration are missing, so they do not count as exited
    """

    ucr: str
    hs: NotRequired[str]
    mass_g: NotRequired[int]
    missing: NotRequired[bool]


class RemovedGoods(TypedDict):
    """- `hs`: which goods; required if `shares` name several"""

    ucr: str
    mass_g: int
    container: NotRequired[str]
    fate: Literal["delivered", "destroyed", "seized", "returned"]
    hs: NotRequired[str]


class OnwardTransit(TypedDict):
    """- `country`: the country to which it continues
    - `number`: number of the onward transit declaration
    """

    country: str
    number: str


class Referral(TypedDict):
    step: Literal["plan", "start", "unload"]
    cause: Literal["officers_share", "not_routine"]


class CrossedGoods(TypedDict):
    ucr: str
    mass_g: int


class RuledGoods(TypedDict):
    """- `hs`: their tariff code; one that the declaration does not have makes them undeclared
    - `abroad`: where they were destroyed, seized or lost; by default, where the truck is
    """

    ucr: str
    mass_g: int
    status: Literal["under_way", "crossed", "returned", "destroyed", "seized", "lost"]
    hs: NotRequired[str]
    abroad: NotRequired[bool]


class RuledMovement(TypedDict):
    """- `happened_ms`: when the result really came about
    - `goods_g`: the mass of the goods, if both sides state it
    - `denies`: statements on record that contradict the time of the crossing, and that both sides hold to
      be wrong
    - `shares`: how much of each declaration crossed, in place of `goods_g`; one that is left out was not on
      the vehicle
    - `account`: where all the goods are; a declaration that is left out was not on the vehicle
    - `loaded_g`: the sum of `account`, if that is not what the record has as loaded and gained
    """

    mrn: str
    happened_ms: int
    goods_g: NotRequired[int]
    started_ms: NotRequired[int]
    truck_at_border_ms: NotRequired[int]
    gate_at_border_ms: NotRequired[int]
    offered_ms: NotRequired[int]
    handed_over_ms: NotRequired[int]
    arrived_ms: NotRequired[int]
    denies: NotRequired[list[bytes]]
    shares: NotRequired[list[CrossedGoods]]
    account: NotRequired[list[RuledGoods]]
    loaded_g: NotRequired[int]


class RuledRemoval(TypedDict):
    """- `abroad`: true: they had crossed"""

    ucr: str
    mass_g: int
    container: NotRequired[str]
    fate: Literal["delivered", "destroyed"]
    abroad: bool


class InvoiceValue(TypedDict):
    """- `amount`: in the smallest unit of the currency, such as tiyn or fen
    - `currency`: ISO 4217, three letters
    """

    amount: int
    currency: str


DangerousGoods = TypedDict(
    "DangerousGoods", {"un": str, "class": NotRequired[str], "packing_group": NotRequired[Literal["I", "II", "III"]]}
)


class TariffCode(TypedDict):
    """- `country`: whose tariff it is
    - `code`: with all its digits; the first six are those of the item's `hs`
    - `extension`: such as China's CIQ code
    """

    country: str
    code: str
    extension: NotRequired[str]


class Quantity(TypedDict):
    """- `unit`: UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR`
    - `kind`: the unit of the sale, or the tariff's first or second unit
    """

    amount: str
    unit: str
    kind: NotRequired[Literal["commercial", "statutory", "supplementary"]]


class Producer(TypedDict):
    """- `registration`: its number in the importing country's register of producers"""

    registration: NotRequired[str]
    name: NotRequired[str]
    country: NotRequired[str]


class Charge(TypedDict):
    """- `amount`: the total, in the smallest unit of the currency
    - `per_unit`: a price per unit, in whole units of the currency
    - `percent`: a rate of the goods' value
    - `currency`: ISO 4217
    - `unit`: the unit that `per_unit` refers to
    """

    amount: NotRequired[int]
    per_unit: NotRequired[str]
    percent: NotRequired[str]
    currency: NotRequired[str]
    unit: NotRequired[str]


class Valuation(TypedDict):
    unit_price: NotRequired[Charge]
    freight: NotRequired[Charge]
    insurance: NotRequired[Charge]
    other_charges: NotRequired[Charge]
    customs_value: NotRequired[InvoiceValue]
    statistical_value: NotRequired[InvoiceValue]


class NationalField(TypedDict):
    """- `name`: country and element, such as `CN:CutMode`"""

    name: str
    text: str


class GoodsItem(TypedDict):
    """- `description`: required: open, or as a commitment
    - `mass_g`: net mass
    - `packages`: 0 or left out where the goods are in bulk
    - `value`: open, unless committed to
    - `dangerous`: for dangerous goods; always open
    - `specification`: model, brand, composition
    - `tariff_codes`: at most one for each country
    - `origin`: where the goods were produced
    - `package_kind`: UN/ECE Recommendation 21, such as `BG`
    - `containers`: among those of the content
    - `valuation`: public for ever unless replaced by a commitment
    - `national_fields`: for one country only; public for ever unless replaced by a commitment
    """

    hs: str
    description: NotRequired[str]
    mass_g: NotRequired[int]
    packages: NotRequired[int]
    value: NotRequired[InvoiceValue]
    dangerous: NotRequired[DangerousGoods]
    gross_mass_g: NotRequired[int]
    specification: NotRequired[str]
    tariff_codes: NotRequired[list[TariffCode]]
    quantities: NotRequired[list[Quantity]]
    origin: NotRequired[str]
    producer: NotRequired[Producer]
    package_kind: NotRequired[str]
    containers: NotRequired[list[str]]
    valuation: NotRequired[Valuation]
    national_fields: NotRequired[list[NationalField]]


class ListedTariffCodes(TypedDict):
    """- `codes`: each once, in order; an additional code follows a dot"""

    country: str
    codes: list[str]


class ListedQuantities(TypedDict):
    """- `unit`: masses are in `KGM`
    - `totals`: such as `100199 24500`; by four or two digits if six would not fit the statement
    """

    unit: str
    totals: list[str]


class ListedCertificates(TypedDict):
    certificate: Literal["phytosanitary", "veterinary", "origin", "health", "conformity", "permit"]
    numbers: list[str]


class GoodsList(TypedDict):
    """- `sha256`: of the goods list, which is sent before the statement
    - `items`: number of items
    - `mass_g`: the net masses that items have, together
    - `hs`: the codes that no code of `tariff_codes` begins with
    - `dangerous`: all dangerous goods among them, each once
    - `sealed`: fields of items that the list commits to
    - `gross_mass_g`: their gross masses together
    - `producers`: their registrations
    - `documents`: how many the list holds, if they are too many for a statement
    - `certificates`: among them
    """

    sha256: bytes
    items: int
    mass_g: NotRequired[int]
    hs: NotRequired[list[str]]
    dangerous: NotRequired[list[DangerousGoods]]
    sealed: NotRequired[list[Literal["description", "value", "specification", "valuation", "national_fields"]]]
    gross_mass_g: NotRequired[int]
    tariff_codes: NotRequired[list[ListedTariffCodes]]
    quantities: NotRequired[list[ListedQuantities]]
    origins: NotRequired[list[str]]
    producers: NotRequired[list[str]]
    documents: NotRequired[int]
    certificates: NotRequired[list[ListedCertificates]]


class Document(TypedDict):
    """- `kind`: `invoice`, `cmr`, or a national code such as `04021`
    - `sha256`: of the file, if there is one
    - `code_list`: the country whose code `kind` is
    - `name`: its title
    - `items`: counted from 1; all if left out
    - `certificate`: marks a certificate or permit, which stays open
    """

    kind: str
    number: str
    sha256: NotRequired[bytes]
    code_list: NotRequired[str]
    name: NotRequired[str]
    date: NotRequired[str]
    valid_until: NotRequired[str]
    items: NotRequired[list[int]]
    certificate: NotRequired[Literal["phytosanitary", "veterinary", "origin", "health", "conformity", "permit"]]


class Commitment(TypedDict):
    """- `sha256`: of the deterministic CBOR `[salt, name, value]`; the salt has 16 bytes"""

    name: str
    sha256: bytes


class Procedure(TypedDict):
    """- `kind`: of the national declaration
    - `country`: whose codes these are
    - `code`: such as `10` in the EAEU, or `0110` in China
    """

    kind: Literal["export", "import", "transit"]
    country: NotRequired[str]
    code: NotRequired[str]
    previous_code: NotRequired[str]


class Office(TypedDict):
    role: Literal["declaration", "exit", "entry", "destination"]
    country: str
    code: str


class DeliveryTerms(TypedDict):
    """- `code`: the Incoterm, such as `DAP`"""

    code: str
    place: NotRequired[str]


class DeclaredVehicle(TypedDict):
    """- `id`: number plate, wagon number or name, as declared
    - `country`: of registration
    """

    id: str
    country: NotRequired[str]


class Address(TypedDict):
    """- `street`: street and building, or the whole address as one text"""

    country: NotRequired[str]
    region: NotRequired[str]
    city: NotRequired[str]
    street: NotRequired[str]
    postcode: NotRequired[str]


class Party(TypedDict):
    """- `name`: the names of consignor and consignee are in the content itself
    - `other_name`: in another language or script
    - `business_number`: such as a BIN or a unified social credit code
    - `customs_number`: its registration with customs
    - `contact`: person, telephone or e-mail
    """

    role: Literal["consignor", "consignee", "declarant", "agent", "buyer", "seller", "owner", "payer", "carrier"]
    name: NotRequired[str]
    other_name: NotRequired[str]
    business_number: NotRequired[str]
    customs_number: NotRequired[str]
    address: NotRequired[Address]
    contact: NotRequired[str]


class TrustedTrader(TypedDict):
    """- `number`: the AEO number
    - `country`: which granted the status
    """

    role: Literal["consignor", "consignee", "declarant", "agent", "buyer", "seller", "owner", "payer", "carrier"]
    number: str
    country: NotRequired[str]


class Original(TypedDict):
    """- `format`: such as `eaeu-r055` or `cn-decmessage`
    - `sha256`: of the sealed file; list it in `attachments` too
    - `number`: the national number that the file has
    - `date`: the date that the file has
    """

    format: str
    sha256: NotRequired[bytes]
    number: NotRequired[str]
    date: NotRequired[str]


class Content(TypedDict):
    """- `consignor`: required: open, or as a commitment
    - `consignee`: required: open, or as a commitment
    - `origin`: the country of dispatch
    - `goods_list`: instead of `goods`: the summary of a separate file
    - `documents`: those that are open
    - `value`: open, unless committed to
    - `commitments`: the private fields, sorted by name, without duplicates
    - `envelope_sha256`: of the envelope that contains the openings; required exactly when there are
      commitments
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

    consignor: NotRequired[str]
    consignee: NotRequired[str]
    origin: str
    destination: str
    gross_mass_g: int
    goods: NotRequired[list[GoodsItem]]
    goods_list: NotRequired[GoodsList]
    containers: list[str]
    documents: NotRequired[list[Document]]
    value: NotRequired[InvoiceValue]
    commitments: NotRequired[list[Commitment]]
    envelope_sha256: NotRequired[bytes]
    net_mass_g: NotRequired[int]
    packages: NotRequired[int]
    package_kind: NotRequired[str]
    trade_country: NotRequired[str]
    procedure: NotRequired[Procedure]
    offices: NotRequired[list[Office]]
    delivery_terms: NotRequired[DeliveryTerms]
    transport_mode: NotRequired[Literal["sea", "rail", "road", "air", "post", "pipeline", "waterway", "other"]]
    vehicles: NotRequired[list[DeclaredVehicle]]
    parties: NotRequired[list[Party]]
    trusted_traders: NotRequired[list[TrustedTrader]]
    valuation: NotRequired[Valuation]
    national_fields: NotRequired[list[NationalField]]
    original: NotRequired[Original]
    attachments: NotRequired[list[bytes]]


class Evidence(TypedDict):
    """- `kind`: `invoice`, `cmr`, `phytosanitary certificate`"""

    kind: str
    number: str
    sha256: bytes


class LegalBasis(TypedDict):
    agreement: str
    article: str
    effective: str


class ImportItem(TypedDict):
    """- `hs`: the importing country's code, with all its digits
    - `extension`: such as China's CIQ code
    - `mass_g`: net mass
    - `value`: open, unless committed to
    """

    hs: str
    extension: NotRequired[str]
    mass_g: NotRequired[int]
    quantities: NotRequired[list[Quantity]]
    value: NotRequired[InvoiceValue]


class ImportFigures(TypedDict):
    """- `goods`: items of one code may be merged
    - `value`: open, unless committed to
    - `commitments`: to `value` and `goods/<i>/value`, in the order of their names
    - `envelope_sha256`: of the envelope that contains the openings; required exactly when there are
      commitments
    """

    goods: list[ImportItem]
    value: NotRequired[InvoiceValue]
    commitments: NotRequired[list[Commitment]]
    envelope_sha256: NotRequired[bytes]


class Receipt(TypedDict):
    """- `code`: such as `P` in China
    - `time_ms`: when the national system decided
    """

    code: NotRequired[str]
    time_ms: NotRequired[int]


class CoveredGoods(TypedDict):
    """- `hs`: the document covers any goods only if no line has one
    - `scientific_name`: such as `Triticum aestivum`
    - `mass_g`: the net mass of these goods that it covers
    """

    hs: NotRequired[str]
    description: NotRequired[str]
    scientific_name: NotRequired[str]
    mass_g: NotRequired[int]


class InspectionFinding(TypedDict):
    """- `image`: the attachment that shows it"""

    code: Literal[
        "undeclared_goods",
        "goods_differ",
        "mass_differs",
        "concealment",
        "seal_damaged",
        "pests",
        "temperature",
        "image_unclear",
        "other",
    ]
    container: NotRequired[str]
    image: NotRequired[bytes]
    note: NotRequired[str]


class Inspection(TypedDict):
    """- `mass_g`: of the goods, without the vehicle; it is compared with the movement's
    - `equipment`: the scanner or weighbridge
    - `load`: the movement's `load_number` when it was inspected
    """

    method: Literal["scan", "weighing", "physical"]
    result: Literal["conforms", "differs", "inconclusive"]
    mass_g: NotRequired[int]
    equipment: NotRequired[str]
    findings: NotRequired[list[InspectionFinding]]
    load: NotRequired[int]


class Detail(TypedDict):
    name: str
    text: str


ParameterChange = TypedDict("ParameterChange", {"name": str, "from": int | str, "to": int | str})
ContractChange = TypedDict("ContractChange", {"name": str, "from": int, "to": int, "release": str})
RegistrarKeyChange = TypedDict(
    "RegistrarKeyChange", {"authority": str, "from": bytes, "key": bytes, "overlap_s": NotRequired[int]}
)
LogKeyChange = TypedDict("LogKeyChange", {"authority": str, "from": bytes, "to": bytes, "overlap_s": NotRequired[int]})
CaChange = TypedDict("CaChange", {"authority": str, "from": bytes, "to": bytes, "overlap_s": NotRequired[int]})
LegalBasisChange = TypedDict(
    "LegalBasisChange", {"agreement": str, "article": str, "from": NotRequired[str], "to": NotRequired[str]}
)


class MembershipDecision(TypedDict):
    """- `change`: text of the membership change, as `comity membership propose` writes it"""

    change: str


FurtherCosignersChange = TypedDict("FurtherCosignersChange", {"from": NotRequired[bytes], "to": NotRequired[str]})
DocumentKindChange = TypedDict(
    "DocumentKindChange",
    {
        "name": str,
        "from": int,
        "title": str,
        "applies_to": Literal["goods", "producer", "declarant", "carrier", "movement"],
        "unit": Literal["none", "mass", "trips"],
        "issued_by": Literal["agency", "customs", "either", "nobody"],
        "valid_days": int,
        "cited_as": NotRequired[str],
        "priority": NotRequired[bool],
        "title_ru": NotRequired[str],
        "title_kk": NotRequired[str],
        "title_zh": NotRequired[str],
    },
)
DocumentRequirementChange = TypedDict(
    "DocumentRequirementChange",
    {"kind": str, "exporting": str, "importing": str, "from": NotRequired[str], "to": NotRequired[str]},
)


class Change(TypedDict):
    parameter: NotRequired[ParameterChange]
    contract: NotRequired[ContractChange]
    registrar_key: NotRequired[RegistrarKeyChange]
    log_key: NotRequired[LogKeyChange]
    ca: NotRequired[CaChange]
    legal_basis: NotRequired[LegalBasisChange]
    membership: NotRequired[MembershipDecision]
    further_cosigners: NotRequired[FurtherCosignersChange]
    document_kind: NotRequired[DocumentKindChange]
    document_requirement: NotRequired[DocumentRequirementChange]
