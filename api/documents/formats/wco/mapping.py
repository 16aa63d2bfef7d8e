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

import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from comity._api.documents.formats.report import Value, ValueDisposition, Vocabulary
from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.field_locations import CONSIGNMENT, ITEM, Ranks


class Handling(StrEnum):
    """What the import does with a value. These are the words of the report."""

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
    fate: Handling
    to: str


_SEQUENCE = "counts from 1 (an omitted or other number is only noted)"
_ADDRESS = "the ledger names parties, not their addresses"
_ELSE = ", if no element above gives it"
_DCR = "UCR, of type DCR (declaration unique consignment reference)"
_NATIONAL = "a national code without meaning to the other side"


def _ranked_rows(to: str, ranks: Ranks, fate: Handling) -> Iterator[ElementMapping]:
    """Yield the rows of a single-valued field: first its highest-ranked paths, then the fallbacks."""
    before = ""
    for paths in ranks:
        for path in paths:
            yield ElementMapping(path, fate if not before else Handling.CHECK, to + before)
        before = _ELSE


def _party(to: str, ranks: Ranks) -> Iterator[ElementMapping]:
    before = ""
    for paths in ranks:
        for path in paths:
            yield ElementMapping(f"{path}/Name", Handling.COMMERCIAL, to + before)
            yield ElementMapping(f"{path}/ID", Handling.COMMERCIAL, f"{to}{before}, where no name is given")
            yield ElementMapping(f"{path}/Address/…", Handling.NOWHERE, _ADDRESS)
        before = _ELSE


def _documents() -> Iterator[ElementMapping]:
    kind = "content.documents.kind"
    for path in field_locations.DOCUMENTS:
        yield ElementMapping(f"{path}/ID", Handling.COMMERCIAL, "content.documents.number")
        yield ElementMapping(f"{path}/CategoryCode", Handling.COMMERCIAL, kind)
        yield ElementMapping(f"{path}/TypeCode", Handling.COMMERCIAL, kind)


def _containers() -> Iterator[ElementMapping]:
    for path in field_locations.CONTAINERS:
        yield ElementMapping(f"{path}/ID", Handling.FIELD, "content.containers (ISO 6346), each once")
        yield ElementMapping(f"{path}/SequenceNumeric", Handling.CHECK, "counts from 1; 0: no container")


ROWS: tuple[ElementMapping, ...] = (
    # Metadata.
    ElementMapping("/MetaData/WCODataModelVersionCode", Handling.CHECK, "must be 3.6"),
    ElementMapping("/MetaData/WCOTypeName", Handling.CHECK, "must be DEC"),
    ElementMapping(
        "/MetaData/ResponsibleCountryCode",
        Handling.CHECK,
        "country of the home authority, if there is no ExportCountry",
    ),
    ElementMapping("/MetaData/ResponsibleAgencyName", Handling.NOWHERE, "the user names the home authority"),
    ElementMapping("/MetaData/AgencyAssignedCustomizationCode", Handling.NOWHERE, "the version of a national profile"),
    ElementMapping(
        "/MetaData/AgencyAssignedCustomizationVersionCode",
        Handling.NOWHERE,
        "the version of a national profile",
    ),
    ElementMapping("/MetaData@schemaLocation", Handling.NOWHERE, "a hint for validators; nothing is fetched"),
    ElementMapping("@schemaLocation", Handling.NOWHERE, "a hint for validators; nothing is fetched"),
    # The kind of request.
    ElementMapping(
        "FunctionCode",
        Handling.CHECK,
        "9 lodges; 4 and 5 amend; 13 with type INV or COR asks to invalidate or amend",
    ),
    ElementMapping("TypeCode", Handling.CHECK, "with function 13: INV or COR"),
    ElementMapping("FunctionalReferenceID", Handling.NOWHERE, "a trader's own reference: the ledger uses the UCR"),
    ElementMapping("ID", Handling.CHECK, "the declaration's existing number; the user gives its UCR"),
    ElementMapping("AdditionalInformation/StatementDescription", Handling.FIELD, "reason, of type AES"),
    ElementMapping("AdditionalInformation/StatementTypeCode", Handling.CHECK, "AES: a reason in words"),
    ElementMapping("AdditionalInformation/StatementCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(
        "AdditionalInformation/Pointer/…",
        Handling.NOWHERE,
        "the target of an amendment: the whole content is sent again",
    ),
    ElementMapping("Amendment/ChangeReasonCode", Handling.FIELD, "reason, where no words are given"),
    ElementMapping(
        "Amendment/Pointer/…", Handling.NOWHERE, "the target of an amendment: the whole content is sent again"
    ),
    ElementMapping("AcceptanceDateTime/DateTimeString", Handling.NOWHERE, "the ledger dates each acceptance itself"),
    ElementMapping(
        "AcceptanceDateTime/DateTimeString@formatCode",
        Handling.NOWHERE,
        "the ledger dates each acceptance itself",
    ),
    ElementMapping(
        "IssueDateTime/DateTimeString", Handling.NOWHERE, "the statement has the time at which it is signed"
    ),
    ElementMapping(
        "IssueDateTime/DateTimeString@formatCode",
        Handling.NOWHERE,
        "the statement has the time at which it is signed",
    ),
    # Parties. The signer of the statement is the declarant.
    ElementMapping("Declarant/ID", Handling.NOWHERE, "the signer of the statement is the declarant"),
    ElementMapping("Declarant/Name", Handling.NOWHERE, "the signer of the statement is the declarant"),
    ElementMapping("Declarant/Address/…", Handling.NOWHERE, _ADDRESS),
    ElementMapping("Submitter/ID", Handling.NOWHERE, "the signer of the statement is the submitter"),
    ElementMapping("Agent/ID", Handling.NOWHERE, "an agent signs as the declarant"),
    ElementMapping("Agent/FunctionCode", Handling.NOWHERE, "an agent signs as the declarant"),
    ElementMapping("Agent/Name", Handling.NOWHERE, "an agent signs as the declarant"),
    *_party("content.consignor", field_locations.CONSIGNOR),
    *_party("content.consignee", field_locations.CONSIGNEE),
    ElementMapping(
        "Consignment/Carrier/…",
        Handling.NOWHERE,
        "the user names the carrier, which must be an enrolled participant",
    ),
    ElementMapping("AuthorisationHolder/…", Handling.NOWHERE, "authorisations concern only the home authority"),
    # The subject.
    ElementMapping("GoodsShipment/UCR/ID", Handling.SUBJECT, "UCR"),
    ElementMapping("GoodsShipment/UCR/TraderAssignedReferenceID", Handling.SUBJECT, f"UCR{_ELSE}"),
    ElementMapping(f"{ITEM}/UCR/ID", Handling.SUBJECT, "UCR, where the shipment has none"),
    ElementMapping(f"{ITEM}/UCR/TraderAssignedReferenceID", Handling.SUBJECT, "UCR, where the shipment has none"),
    ElementMapping("GoodsShipment/PreviousDocument/ID", Handling.SUBJECT, _DCR),
    ElementMapping(f"{ITEM}/PreviousDocument/ID", Handling.SUBJECT, f"{_DCR}, where the shipment has none"),
    ElementMapping("GoodsShipment/PreviousDocument/TypeCode", Handling.CHECK, "DCR: the ID is the UCR"),
    ElementMapping(f"{ITEM}/PreviousDocument/TypeCode", Handling.CHECK, "DCR: the ID is the UCR"),
    ElementMapping("GoodsShipment/PreviousDocument/CategoryCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(
        "GoodsShipment/PreviousDocument/LineNumeric",
        Handling.NOWHERE,
        "the ledger refers to declarations, not to their lines",
    ),
    # Origin and destination.
    *_ranked_rows("content.origin", field_locations.ORIGIN, Handling.FIELD),
    *_ranked_rows("content.destination", field_locations.DESTINATION, Handling.FIELD),
    ElementMapping("ExitOffice/ID", Handling.ESCORT, "exit_office"),
    ElementMapping("SupervisingOffice/ID", Handling.NOWHERE, "the home authority knows its offices"),
    ElementMapping(f"{CONSIGNMENT}/GoodsLocation/Name", Handling.ESCORT, "goods_location, a UN/LOCODE where it is one"),
    ElementMapping(f"{CONSIGNMENT}/GoodsLocation/TypeCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode", Handling.NOWHERE, "any type is reported"),
    ElementMapping(
        f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode", Handling.CHECK, "country of the goods' location"
    ),
    ElementMapping("Consignment/Itinerary/RoutingCountryCode", Handling.ESCORT, "routing_countries"),
    ElementMapping("Consignment/Itinerary/SequenceNumeric", Handling.CHECK, _SEQUENCE),
    # Transport.
    ElementMapping(f"{CONSIGNMENT}/ContainerCode", Handling.CHECK, "1: there are containers, 0: there are none"),
    *_containers(),
    ElementMapping(
        f"{CONSIGNMENT}/TransportEquipment/Seal/ID", Handling.ESCORT, "seals: they are put on by `escort.seal`"
    ),
    ElementMapping(f"{CONSIGNMENT}/TransportEquipment/Seal/SequenceNumeric", Handling.CHECK, _SEQUENCE),
    ElementMapping(f"{CONSIGNMENT}/DepartureTransportMeans/ID", Handling.ESCORT, "departure_transport"),
    ElementMapping(
        f"{CONSIGNMENT}/DepartureTransportMeans/IdentificationTypeCode", Handling.ESCORT, "departure_transport"
    ),
    ElementMapping(f"{CONSIGNMENT}/DepartureTransportMeans/ModeCode", Handling.ESCORT, "departure_transport"),
    ElementMapping("BorderTransportMeans/ID", Handling.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/IdentificationTypeCode", Handling.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/RegistrationNationalityCode", Handling.ESCORT, "border_transport"),
    ElementMapping("BorderTransportMeans/ModeCode", Handling.ESCORT, "border_transport"),
    ElementMapping(
        "Consignment/Freight/PaymentMethodCode", Handling.NOWHERE, "customs does not share how freight is paid"
    ),
    # Goods.
    ElementMapping("GoodsItemQuantity", Handling.CHECK, "the number of goods items"),
    ElementMapping("TotalPackageQuantity", Handling.CHECK, "the sum of the packages"),
    ElementMapping(
        "TotalGrossMassMeasure",
        Handling.FIELD,
        "content.gross_mass_g; must be the sum of the items', where they have one",
    ),
    ElementMapping("TotalGrossMassMeasure@unitCode", Handling.CHECK, "the unit of the mass"),
    ElementMapping(f"{ITEM}/SequenceNumeric", Handling.CHECK, _SEQUENCE),
    ElementMapping(f"{ITEM}/Commodity/Description", Handling.COMMERCIAL, "content.goods.description"),
    ElementMapping(
        f"{ITEM}/Commodity/Classification/ID",
        Handling.FIELD,
        "content.goods.hs and tariff_codes: the code of type TSP, HS or none",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/Classification/IdentificationTypeCode",
        Handling.CHECK,
        "TSP, HS or none: a tariff code",
    ),
    ElementMapping(
        f"{ITEM}/Commodity/DangerousGoods/UNDGID",
        Handling.FIELD,
        "content.goods.dangerous.un, with four digits",
    ),
    ElementMapping(f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure", Handling.FIELD, "content.goods.mass_g"),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure@unitCode", Handling.CHECK, "the unit of the mass"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure",
        Handling.FIELD,
        "content.gross_mass_g, summed over the items",
    ),
    ElementMapping(f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure@unitCode", Handling.CHECK, "the unit of the mass"),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity", Handling.NOWHERE, "supplementary units of a tariff"
    ),
    ElementMapping(
        f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity@unitCode",
        Handling.NOWHERE,
        "supplementary units of a tariff",
    ),
    ElementMapping(
        f"{ITEM}/Packaging/QuantityQuantity",
        Handling.FIELD,
        "content.goods.packages, summed over the packagings",
    ),
    ElementMapping(f"{ITEM}/Packaging/SequenceNumeric", Handling.CHECK, _SEQUENCE),
    ElementMapping(
        f"{ITEM}/Packaging/MarksNumbersID",
        Handling.NOWHERE,
        "the ledger counts packages; their marks are on the papers",
    ),
    ElementMapping(
        f"{ITEM}/Packaging/TypeCode",
        Handling.NOWHERE,
        "the ledger counts packages; their marks are on the papers",
    ),
    ElementMapping(f"{ITEM}/GovernmentProcedure/CurrentCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/GovernmentProcedure/PreviousCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/TransactionNatureCode", Handling.NOWHERE, "for statistics"),
    ElementMapping(f"{ITEM}/AdditionalInformation/StatementCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(f"{ITEM}/AdditionalInformation/StatementDescription", Handling.NOWHERE, _NATIONAL),
    ElementMapping(
        f"{ITEM}/PreviousDocument/…", Handling.NOWHERE, "previous documents concern only the home authority"
    ),
    # Values.
    ElementMapping("InvoiceAmount", Handling.COMMERCIAL, "content.value, in the smallest unit of the currency"),
    ElementMapping("InvoiceAmount@currencyID", Handling.COMMERCIAL, "content.value"),
    ElementMapping(f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount", Handling.COMMERCIAL, "content.goods.value"),
    ElementMapping(
        f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID", Handling.COMMERCIAL, "content.goods.value"
    ),
    ElementMapping(
        f"{ITEM}/StatisticalValueAmount",
        Handling.COMMERCIAL,
        "content.goods.value, if there is no invoice line",
    ),
    ElementMapping(f"{ITEM}/StatisticalValueAmount@currencyID", Handling.COMMERCIAL, "content.goods.value"),
    # Documents.
    *_documents(),
    ElementMapping(f"{ITEM}/AdditionalDocument/Name", Handling.NOWHERE, "the file itself contains it"),
    ElementMapping(f"{ITEM}/AdditionalDocument/LPCOExemptionCode", Handling.NOWHERE, _NATIONAL),
    ElementMapping(
        f"{ITEM}/AdditionalDocument/WriteOff/…", Handling.NOWHERE, "written off where the document was issued"
    ),
)
UNNAMED = "the ledger has no field for it"
ESCORT_PREFIX = "escort."  # of the fields that the report has beside the payload

_POSITION = re.compile(r"\[\d+\]")
_DECLARATION = re.compile(r"^/MetaData/Declaration(/|(?=@))")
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


def pattern_of(value: Value) -> str:
    return _DECLARATION.sub("", _POSITION.sub("", value.path).replace("/@", "@"))


def explanation(value: Value) -> str:
    """Return what the table says of a value that is dropped, or only checked."""
    row = row_of(pattern_of(value))
    if row is None:
        return UNNAMED
    is_unused = value.fate is ValueDisposition.NOT_CARRIED and row.fate is not Handling.NOWHERE
    return f"not needed: {row.to}" if is_unused else row.to


def _handling(value: Value) -> str:
    if value.fate is not ValueDisposition.MAPPED:
        return _UNMAPPED[value.fate].value
    if value.to.startswith(ESCORT_PREFIX):
        return Handling.ESCORT.value
    row = row_of(pattern_of(value))  # a value of a goods list has none
    return (Handling.FIELD if row is None else row.fate).value


_UNMAPPED = {
    ValueDisposition.DERIVED: Handling.CHECK,
    ValueDisposition.NOT_CARRIED: Handling.NOWHERE,
    ValueDisposition.FAULT: Handling.FAULT,
}
VOCABULARY = Vocabulary(tuple(each.value for each in Handling), _handling)
