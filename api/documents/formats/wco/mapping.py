"""The mapping table of the WCO import: what happens to each element and attribute of a declaration.

A pattern that begins with `/` starts at the root. Values without a row are dropped, and the report lists each of them.

### Elements

The tables below name each XML element by a pattern, which is its path below `Declaration`, with `@` before an
attribute. One that ends in `/…` matches everything below it. The report says how each value was handled:

| handling | the value |
| --- | --- |
| `field` | is in the payload |
| `commercial` | is in the payload, and can be sealed |
| `subject` | identifies the declaration |
| `check` | is compared |
| `escort` | is reported, for planning the movement |
| `nowhere` | is dropped, or repeated |
| `fault` | is invalid |
"""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.field_locations import CONSIGNMENT, ITEM, Ranks


class ValueDisposition(StrEnum):
    """What the import does with a value. Every leaf element and attribute has exactly one disposition."""

    FIELD = "field"  # stored in the payload
    SUBJECT = "subject"  # identifies the declaration that the statement is about
    COMMERCIAL = "commercial"  # stored in the payload, and may be sealed
    CHECK = "check"  # used only for a check
    ESCORT = "escort"  # returned in the report, for planning the escort
    NOWHERE = "nowhere"  # dropped; the report gives the reason
    FAULT = "fault"  # required, but invalid


@dataclass(frozen=True, slots=True)
class ElementMapping:
    """The mapping for one path pattern: the target field, or the reason for dropping its values."""

    pattern: str
    fate: ValueDisposition
    to: str


_SEQUENCE = "counts from 1 (an omitted or other number is only noted)"
_ADDRESS = "the ledger names parties, not their addresses"
_ELSE = ", if no element above gives it"
_DCR = "UCR, of type DCR (declaration unique consignment reference)"
_NATIONAL = "a national code without meaning to the other side"


def _ranked_rows(to: str, ranks: Ranks, fate: ValueDisposition) -> Iterator[ElementMapping]:
    """Yield the rows of a single-valued field: first its highest-ranked paths, then the fallbacks."""
    before = ""
    for paths in ranks:
        for path in paths:
            yield ElementMapping(path, fate if not before else ValueDisposition.CHECK, to + before)
        before = _ELSE


def _party(to: str, ranks: Ranks) -> Iterator[ElementMapping]:
    before = ""
    for paths in ranks:
        for path in paths:
            yield ElementMapping(f"{path}/Name", ValueDisposition.COMMERCIAL, to + before)
            yield ElementMapping(f"{path}/ID", ValueDisposition.COMMERCIAL, f"{to}{before}, where no name is given")
            yield ElementMapping(f"{path}/Address/…", ValueDisposition.NOWHERE, _ADDRESS)
        before = _ELSE


def _documents() -> Iterator[ElementMapping]:
    kind = "content.documents.kind"
    for path in field_locations.DOCUMENTS:
        yield ElementMapping(f"{path}/ID", ValueDisposition.COMMERCIAL, "content.documents.number")
        yield ElementMapping(f"{path}/CategoryCode", ValueDisposition.COMMERCIAL, kind)
        yield ElementMapping(f"{path}/TypeCode", ValueDisposition.COMMERCIAL, kind)


def _containers() -> Iterator[ElementMapping]:
    for path in field_locations.CONTAINERS:
        yield ElementMapping(f"{path}/ID", ValueDisposition.FIELD, "content.containers (ISO 6346), each once")
        yield ElementMapping(f"{path}/SequenceNumeric", ValueDisposition.CHECK, "counts from 1; 0: no container")


ROWS: tuple[ElementMapping, ...] = (
    # Metadata.
    ElementMapping("/MetaData/WCODataModelVersionCode", ValueDisposition.CHECK, "must be 3.6"),
    ElementMapping("/MetaData/WCOTypeName", ValueDisposition.CHECK, "must be DEC"),
    ElementMapping(
        "/MetaData/ResponsibleCountryCode",
        ValueDisposition.CHECK,
        "country of the home authority, if there is no ExportCountry",
    ),
    ElementMapping("/MetaData/ResponsibleAgencyName", ValueDisposition.NOWHERE, "the user names the home authority"),
    ElementMapping(
        "/MetaData/AgencyAssignedCustomizationCode", ValueDisposition.NOWHERE, "the version of a national profile"
    ),
    ElementMapping(
        "/MetaData/AgencyAssignedCustomizationVersionCode",
        ValueDisposition.NOWHERE,
        "the version of a national profile",
    ),
    ElementMapping("/MetaData@schemaLocation", ValueDisposition.NOWHERE, "a hint for validators; nothing is fetched"),
    ElementMapping("@schemaLocation", ValueDisposition.NOWHERE, "a hint for validators; nothing is fetched"),
    # The kind of request.
    ElementMapping(
        "FunctionCode",
        ValueDisposition.CHECK,
        "9 lodges; 4 and 5 amend; 13 with type INV or COR asks to invalidate or amend",
    ),
    ElementMapping("TypeCode", ValueDisposition.CHECK, "with function 13: INV or COR"),
    ElementMapping(
        "FunctionalReferenceID", ValueDisposition.NOWHERE, "a trader's own reference: the ledger uses the UCR"
    ),
    ElementMapping("ID", ValueDisposition.CHECK, "the declaration's existing number; the user gives its UCR"),
    ElementMapping("AdditionalInformation/StatementDescription", ValueDisposition.FIELD, "reason, of type AES"),
    ElementMapping("AdditionalInformation/StatementTypeCode", ValueDisposition.CHECK, "AES: a reason in words"),
    ElementMapping("AdditionalInformation/StatementCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(
        "AdditionalInformation/Pointer/…",
        ValueDisposition.NOWHERE,
        "the target of an amendment: the whole content is sent again",
    ),
    ElementMapping("Amendment/ChangeReasonCode", ValueDisposition.FIELD, "reason, where no words are given"),
    ElementMapping(
        "Amendment/Pointer/…", ValueDisposition.NOWHERE, "the target of an amendment: the whole content is sent again"
    ),
    ElementMapping(
        "AcceptanceDateTime/DateTimeString", ValueDisposition.NOWHERE, "the ledger dates each acceptance itself"
    ),
    ElementMapping(
        "AcceptanceDateTime/DateTimeString@formatCode",
        ValueDisposition.NOWHERE,
        "the ledger dates each acceptance itself",
    ),
    ElementMapping(
        "IssueDateTime/DateTimeString", ValueDisposition.NOWHERE, "the statement has the time at which it is signed"
    ),
    ElementMapping(
        "IssueDateTime/DateTimeString@formatCode",
        ValueDisposition.NOWHERE,
        "the statement has the time at which it is signed",
    ),
    # Parties. The signer of the statement is the declarant.
    ElementMapping("Declarant/ID", ValueDisposition.NOWHERE, "the signer of the statement is the declarant"),
    ElementMapping("Declarant/Name", ValueDisposition.NOWHERE, "the signer of the statement is the declarant"),
    ElementMapping("Declarant/Address/…", ValueDisposition.NOWHERE, _ADDRESS),
    ElementMapping("Submitter/ID", ValueDisposition.NOWHERE, "the signer of the statement is the submitter"),
    ElementMapping("Agent/ID", ValueDisposition.NOWHERE, "an agent signs as the declarant"),
    ElementMapping("Agent/FunctionCode", ValueDisposition.NOWHERE, "an agent signs as the declarant"),
    ElementMapping("Agent/Name", ValueDisposition.NOWHERE, "an agent signs as the declarant"),
    *_party("content.consignor", field_locations.CONSIGNOR),
    *_party("content.consignee", field_locations.CONSIGNEE),
    ElementMapping(
        "Consignment/Carrier/…",
        ValueDisposition.NOWHERE,
        "the user names the carrier, which must be an enrolled participant",
    ),
    ElementMapping("AuthorisationHolder/…", ValueDisposition.NOWHERE, "authorisations concern only the home authority"),
    # The subject.
    ElementMapping("GoodsShipment/UCR/ID", ValueDisposition.SUBJECT, "UCR"),
    ElementMapping("GoodsShipment/UCR/TraderAssignedReferenceID", ValueDisposition.SUBJECT, f"UCR{_ELSE}"),
    ElementMapping(f"{ITEM}/UCR/ID", ValueDisposition.SUBJECT, "UCR, where the shipment has none"),
    ElementMapping(
        f"{ITEM}/UCR/TraderAssignedReferenceID", ValueDisposition.SUBJECT, "UCR, where the shipment has none"
    ),
    ElementMapping("GoodsShipment/PreviousDocument/ID", ValueDisposition.SUBJECT, _DCR),
    ElementMapping(f"{ITEM}/PreviousDocument/ID", ValueDisposition.SUBJECT, f"{_DCR}, where the shipment has none"),
    ElementMapping("GoodsShipment/PreviousDocument/TypeCode", ValueDisposition.CHECK, "DCR: the ID is the UCR"),
    ElementMapping(f"{ITEM}/PreviousDocument/TypeCode", ValueDisposition.CHECK, "DCR: the ID is the UCR"),
    ElementMapping("GoodsShipment/PreviousDocument/CategoryCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(
        "GoodsShipment/PreviousDocument/LineNumeric",
        ValueDisposition.NOWHERE,
        "the ledger refers to declarations, not to their lines",
    ),
    # Origin and destination.
    *_ranked_rows("content.origin", field_locations.ORIGIN, ValueDisposition.FIELD),
    *_ranked_rows("content.destination", field_locations.DESTINATION, ValueDisposition.FIELD),
    ElementMapping("ExitOffice/ID", ValueDisposition.ESCORT, "exit_office"),
    ElementMapping("SupervisingOffice/ID", ValueDisposition.NOWHERE, "the home authority knows its offices"),
    ElementMapping(
        f"{CONSIGNMENT}/GoodsLocation/Name", ValueDisposition.ESCORT, "goods_location, a UN/LOCODE where it is one"
    ),
    ElementMapping(f"{CONSIGNMENT}/GoodsLocation/TypeCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode", ValueDisposition.NOWHERE, "any type is reported"),
    ElementMapping(
        f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode", ValueDisposition.CHECK, "country of the goods' location"
    ),
    ElementMapping("Consignment/Itinerary/RoutingCountryCode", ValueDisposition.ESCORT, "routing_countries"),
    ElementMapping("Consignment/Itinerary/SequenceNumeric", ValueDisposition.CHECK, _SEQUENCE),
    # Transport.
    ElementMapping(
        f"{CONSIGNMENT}/ContainerCode", ValueDisposition.CHECK, "1: there are containers, 0: there are none"
    ),
    *_containers(),
    ElementMapping(
        f"{CONSIGNMENT}/TransportEquipment/Seal/ID", ValueDisposition.ESCORT, "seals: they are put on by `escort.seal`"
    ),
    ElementMapping(f"{CONSIGNMENT}/TransportEquipment/Seal/SequenceNumeric", ValueDisposition.CHECK, _SEQUENCE),
    ElementMapping(f"{CONSIGNMENT}/DepartureTransportMeans/ID", ValueDisposition.ESCORT, "departure_transport"),
    ElementMapping(
        f"{CONSIGNMENT}/DepartureTransportMeans/IdentificationTypeCode", ValueDisposition.ESCORT, "departure_transport"
    ),
    ElementMapping(f"{CONSIGNMENT}/DepartureTransportMeans/ModeCode", ValueDisposition.ESCORT, "departure_transport"),
    ElementMapping("BorderTransportMeans/ID", ValueDisposition.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/IdentificationTypeCode", ValueDisposition.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/RegistrationNationalityCode", ValueDisposition.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/ModeCode", ValueDisposition.ESCORT, "border_transport"),
    ElementMapping(
        "Consignment/Freight/PaymentMethodCode", ValueDisposition.NOWHERE, "customs does not share how freight is paid"
    ),
    # Goods.
    ElementMapping("GoodsItemQuantity", ValueDisposition.CHECK, "the number of goods items"),
    ElementMapping("TotalPackageQuantity", ValueDisposition.CHECK, "the sum of the packages"),
    ElementMapping(
        "TotalGrossMassMeasure",
        ValueDisposition.FIELD,
        "content.gross_mass_g; must be the sum of the items', where they have one",
    ),
    ElementMapping("TotalGrossMassMeasure@unitCode", ValueDisposition.CHECK, "the unit of the mass"),
    ElementMapping(f"{ITEM}/SequenceNumeric", ValueDisposition.CHECK, _SEQUENCE),
    ElementMapping(f"{ITEM}/Commodity/Description", ValueDisposition.COMMERCIAL, "content.goods.description"),
    ElementMapping(
        f"{ITEM}/Commodity/Classification/ID",
        ValueDisposition.FIELD,
        "content.goods.hs and tariff_codes: the code of type TSP, HS or none",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/Classification/IdentificationTypeCode",
        ValueDisposition.CHECK,
        "TSP, HS or none: a tariff code",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/DangerousGoods/UNDGID",
        ValueDisposition.FIELD,
        "content.goods.dangerous.un, with four digits",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure", ValueDisposition.FIELD, "content.goods.mass_g"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure@unitCode", ValueDisposition.CHECK, "the unit of the mass"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure",
        ValueDisposition.FIELD,
        "content.gross_mass_g, summed over the items",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure@unitCode", ValueDisposition.CHECK, "the unit of the mass"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity", ValueDisposition.NOWHERE, "supplementary units of a tariff"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity@unitCode",
        ValueDisposition.NOWHERE,
        "supplementary units of a tariff",
    ),
    ElementMapping(
        f"{ITEM}/Packaging/QuantityQuantity",
        ValueDisposition.FIELD,
        "content.goods.packages, summed over the packagings",
    ),
    ElementMapping(f"{ITEM}/Packaging/SequenceNumeric", ValueDisposition.CHECK, _SEQUENCE),
    ElementMapping(
        f"{ITEM}/Packaging/MarksNumbersID",
        ValueDisposition.NOWHERE,
        "the ledger counts packages; their marks are on the papers",
    ),
    ElementMapping(
        f"{ITEM}/Packaging/TypeCode",
        ValueDisposition.NOWHERE,
        "the ledger counts packages; their marks are on the papers",
    ),
    ElementMapping(f"{ITEM}/GovernmentProcedure/CurrentCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/GovernmentProcedure/PreviousCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/TransactionNatureCode", ValueDisposition.NOWHERE, "for statistics"),
    ElementMapping(f"{ITEM}/AdditionalInformation/StatementCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/AdditionalInformation/StatementDescription", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(
        f"{ITEM}/PreviousDocument/…", ValueDisposition.NOWHERE, "previous documents concern only the home authority"
    ),
    # Values.
    ElementMapping("InvoiceAmount", ValueDisposition.COMMERCIAL, "content.value, in the smallest unit of the currency"),
    ElementMapping("InvoiceAmount@currencyID", ValueDisposition.COMMERCIAL, "content.value"),
    ElementMapping(
        f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount", ValueDisposition.COMMERCIAL, "content.goods.value"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID", ValueDisposition.COMMERCIAL, "content.goods.value"
    ),
    ElementMapping(
        f"{ITEM}/StatisticalValueAmount",
        ValueDisposition.COMMERCIAL,
        "content.goods.value, if there is no invoice line",
    ),
    ElementMapping(f"{ITEM}/StatisticalValueAmount@currencyID", ValueDisposition.COMMERCIAL, "content.goods.value"),
    # Documents.
    *_documents(),
    ElementMapping(f"{ITEM}/AdditionalDocument/Name", ValueDisposition.NOWHERE, "the file itself contains it"),
    ElementMapping(f"{ITEM}/AdditionalDocument/LPCOExemptionCode", ValueDisposition.NOWHERE, _NATIONAL),
    ElementMapping(
        f"{ITEM}/AdditionalDocument/WriteOff/…", ValueDisposition.NOWHERE, "written off where the document was issued"
    ),
)
UNNAMED = "the ledger has no field for it"

_EXACT = {row.pattern: row for row in ROWS if not row.pattern.endswith("/…")}
_BELOW = {row.pattern.removesuffix("…"): row for row in ROWS if row.pattern.endswith("/…")}


def row_of(pattern: str) -> ElementMapping | None:
    """Return the row for a pattern: the exact match, or else the nearest wildcard row above it."""
    row = _EXACT.get(pattern)
    at = pattern.rfind("/")
    while row is None and at > 0:
        row = _BELOW.get(pattern[: at + 1])
        at = pattern.rfind("/", 0, at)
    return row
