"""The mapping table of the WCO import: what happens to each element and attribute of a declaration.

The page docs/wco.md is generated from this table. A pattern is the path below `Declaration`, with `@` before an
attribute. A pattern that begins with `/` starts at the root. One that ends in `/…` matches everything below it.

Values without a row are dropped, and the report lists each of them.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from comity.api.wco import field_locations
from comity.api.wco.field_locations import CONSIGNMENT, ITEM, Ranks


class Fate(StrEnum):
    """What the import does with a value. Every leaf element and attribute has exactly one disposition."""

    FIELD = "field"  # stored in the payload
    SUBJECT = "subject"  # identifies the declaration that the statement is about
    COMMERCIAL = "commercial"  # stored in the payload, and may be sealed
    CHECK = "check"  # used only for a check
    ESCORT = "escort"  # returned in the report, for planning the escort
    NOWHERE = "nowhere"  # dropped; the report gives the reason
    FAULT = "fault"  # required, but invalid


@dataclass(frozen=True, slots=True)
class Row:
    """The mapping for one path pattern: the target field, or the reason for dropping its values."""

    pattern: str
    fate: Fate
    to: str


_SEQUENCE = "counts from 1 (an omitted or other number is only noted)"
_ADDRESS = "the ledger names parties, not their addresses"
_ELSE = ", if no element above gives it"
_DCR = "UCR, of type DCR (declaration unique consignment reference)"
_NATIONAL = "a national code without meaning to the other side"


def _ranked_rows(to: str, ranks: Ranks, fate: Fate) -> Iterator[Row]:
    """Yield the rows of a single-valued field: first its highest-ranked paths, then the fallbacks."""
    before = ""
    for paths in ranks:
        for path in paths:
            yield Row(path, fate if not before else Fate.CHECK, to + before)
        before = _ELSE


def _party(to: str, ranks: Ranks) -> Iterator[Row]:
    before = ""
    for paths in ranks:
        for path in paths:
            yield Row(f"{path}/Name", Fate.COMMERCIAL, to + before)
            yield Row(f"{path}/ID", Fate.COMMERCIAL, f"{to}{before}, where no name is given")
            yield Row(f"{path}/Address/…", Fate.NOWHERE, _ADDRESS)
        before = _ELSE


def _documents() -> Iterator[Row]:
    kind = "content.documents.kind, where the file is given"
    for path in field_locations.DOCUMENTS:
        yield Row(f"{path}/ID", Fate.COMMERCIAL, "content.documents.number, where the file is given, for its hash")
        yield Row(f"{path}/CategoryCode", Fate.COMMERCIAL, kind)
        yield Row(f"{path}/TypeCode", Fate.COMMERCIAL, kind)


def _containers() -> Iterator[Row]:
    for path in field_locations.CONTAINERS:
        yield Row(f"{path}/ID", Fate.FIELD, "content.containers (ISO 6346), each once")
        yield Row(f"{path}/SequenceNumeric", Fate.CHECK, "counts from 1; 0: no container")


ROWS: tuple[Row, ...] = (
    # Metadata.
    Row("/MetaData/WCODataModelVersionCode", Fate.CHECK, "must be 3.6"),
    Row("/MetaData/WCOTypeName", Fate.CHECK, "must be DEC"),
    Row("/MetaData/ResponsibleCountryCode", Fate.CHECK, "country of the home authority, if there is no ExportCountry"),
    Row("/MetaData/ResponsibleAgencyName", Fate.NOWHERE, "the user names the home authority"),
    Row("/MetaData/AgencyAssignedCustomizationCode", Fate.NOWHERE, "the version of a national profile"),
    Row("/MetaData/AgencyAssignedCustomizationVersionCode", Fate.NOWHERE, "the version of a national profile"),
    Row("/MetaData@schemaLocation", Fate.NOWHERE, "a hint for validators; nothing is fetched"),
    Row("@schemaLocation", Fate.NOWHERE, "a hint for validators; nothing is fetched"),
    # The kind of request.
    Row("FunctionCode", Fate.CHECK, "9 lodges; 4 and 5 amend; 13 with type INV or COR asks to invalidate or amend"),
    Row("TypeCode", Fate.CHECK, "with function 13: INV or COR"),
    Row("FunctionalReferenceID", Fate.NOWHERE, "a trader's own reference: the ledger uses the UCR"),
    Row("ID", Fate.CHECK, "the declaration's existing number; the user gives its UCR"),
    Row("AdditionalInformation/StatementDescription", Fate.FIELD, "reason, of type AES"),
    Row("AdditionalInformation/StatementTypeCode", Fate.CHECK, "AES: a reason in words"),
    Row("AdditionalInformation/StatementCode", Fate.NOWHERE, _NATIONAL),
    Row("AdditionalInformation/Pointer/…", Fate.NOWHERE, "the target of an amendment: the whole content is sent again"),
    Row("Amendment/ChangeReasonCode", Fate.FIELD, "reason, where no words are given"),
    Row("Amendment/Pointer/…", Fate.NOWHERE, "the target of an amendment: the whole content is sent again"),
    Row("AcceptanceDateTime/DateTimeString", Fate.NOWHERE, "the ledger dates each acceptance itself"),
    Row("AcceptanceDateTime/DateTimeString@formatCode", Fate.NOWHERE, "the ledger dates each acceptance itself"),
    Row("IssueDateTime/DateTimeString", Fate.NOWHERE, "the statement has the time at which it is signed"),
    Row("IssueDateTime/DateTimeString@formatCode", Fate.NOWHERE, "the statement has the time at which it is signed"),
    # Parties. The signer of the statement is the declarant.
    Row("Declarant/ID", Fate.NOWHERE, "the signer of the statement is the declarant"),
    Row("Declarant/Name", Fate.NOWHERE, "the signer of the statement is the declarant"),
    Row("Declarant/Address/…", Fate.NOWHERE, _ADDRESS),
    Row("Submitter/ID", Fate.NOWHERE, "the signer of the statement is the submitter"),
    Row("Agent/ID", Fate.NOWHERE, "an agent signs as the declarant"),
    Row("Agent/FunctionCode", Fate.NOWHERE, "an agent signs as the declarant"),
    Row("Agent/Name", Fate.NOWHERE, "an agent signs as the declarant"),
    *_party("content.consignor", field_locations.CONSIGNOR),
    *_party("content.consignee", field_locations.CONSIGNEE),
    Row("Consignment/Carrier/…", Fate.NOWHERE, "the user names the carrier, which must be an enrolled participant"),
    Row("AuthorisationHolder/…", Fate.NOWHERE, "authorisations concern only the home authority"),
    # The subject.
    Row("GoodsShipment/UCR/ID", Fate.SUBJECT, "UCR"),
    Row("GoodsShipment/UCR/TraderAssignedReferenceID", Fate.SUBJECT, f"UCR{_ELSE}"),
    Row(f"{ITEM}/UCR/ID", Fate.SUBJECT, "UCR, where the shipment has none"),
    Row(f"{ITEM}/UCR/TraderAssignedReferenceID", Fate.SUBJECT, "UCR, where the shipment has none"),
    Row("GoodsShipment/PreviousDocument/ID", Fate.SUBJECT, _DCR),
    Row(f"{ITEM}/PreviousDocument/ID", Fate.SUBJECT, f"{_DCR}, where the shipment has none"),
    Row("GoodsShipment/PreviousDocument/TypeCode", Fate.CHECK, "DCR: the ID is the UCR"),
    Row(f"{ITEM}/PreviousDocument/TypeCode", Fate.CHECK, "DCR: the ID is the UCR"),
    Row("GoodsShipment/PreviousDocument/CategoryCode", Fate.NOWHERE, _NATIONAL),
    Row(
        "GoodsShipment/PreviousDocument/LineNumeric",
        Fate.NOWHERE,
        "the ledger refers to declarations, not to their lines",
    ),
    # Origin and destination.
    *_ranked_rows("content.origin", field_locations.ORIGIN, Fate.FIELD),
    *_ranked_rows("content.destination", field_locations.DESTINATION, Fate.FIELD),
    Row("ExitOffice/ID", Fate.ESCORT, "exit_office"),
    Row("SupervisingOffice/ID", Fate.NOWHERE, "the home authority knows its offices"),
    Row(f"{CONSIGNMENT}/GoodsLocation/Name", Fate.ESCORT, "goods_location, a UN/LOCODE where it is one"),
    Row(f"{CONSIGNMENT}/GoodsLocation/TypeCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode", Fate.CHECK, "U: the place begins with a UN/LOCODE"),
    Row(f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode", Fate.CHECK, "country of the goods' location"),
    Row("Consignment/Itinerary/RoutingCountryCode", Fate.ESCORT, "routing_countries"),
    Row("Consignment/Itinerary/SequenceNumeric", Fate.CHECK, _SEQUENCE),
    # Transport.
    Row(f"{CONSIGNMENT}/ContainerCode", Fate.CHECK, "1: there are containers, 0: there are none"),
    *_containers(),
    Row(f"{CONSIGNMENT}/TransportEquipment/Seal/ID", Fate.ESCORT, "seals: they are put on by `escort.seal`"),
    Row(f"{CONSIGNMENT}/TransportEquipment/Seal/SequenceNumeric", Fate.CHECK, _SEQUENCE),
    Row(f"{CONSIGNMENT}/DepartureTransportMeans/ID", Fate.ESCORT, "departure_transport"),
    Row(f"{CONSIGNMENT}/DepartureTransportMeans/IdentificationTypeCode", Fate.ESCORT, "departure_transport"),
    Row(f"{CONSIGNMENT}/DepartureTransportMeans/ModeCode", Fate.ESCORT, "departure_transport"),
    Row("BorderTransportMeans/ID", Fate.ESCORT, "border_transport"),
    Row("BorderTransportMeans/IdentificationTypeCode", Fate.ESCORT, "border_transport"),
    Row("BorderTransportMeans/RegistrationNationalityCode", Fate.ESCORT, "border_transport"),
    Row("BorderTransportMeans/ModeCode", Fate.ESCORT, "border_transport"),
    Row("Consignment/Freight/PaymentMethodCode", Fate.NOWHERE, "customs does not share how freight is paid"),
    # Goods.
    Row("GoodsItemQuantity", Fate.CHECK, "the number of goods items"),
    Row("TotalPackageQuantity", Fate.CHECK, "the sum of the packages"),
    Row(
        "TotalGrossMassMeasure", Fate.FIELD, "content.gross_mass_g; must be the sum of the items', where they have one"
    ),
    Row("TotalGrossMassMeasure@unitCode", Fate.CHECK, "the unit of the mass"),
    Row(f"{ITEM}/SequenceNumeric", Fate.CHECK, _SEQUENCE),
    Row(f"{ITEM}/Commodity/Description", Fate.COMMERCIAL, "content.goods.description"),
    Row(
        f"{ITEM}/Commodity/Classification/ID",
        Fate.FIELD,
        "content.goods.hs: the first six digits, of type TSP, HS or none",
    ),
    Row(f"{ITEM}/Commodity/Classification/IdentificationTypeCode", Fate.CHECK, "TSP, HS or none: a tariff code"),
    Row(f"{ITEM}/Commodity/DangerousGoods/UNDGID", Fate.FIELD, "content.goods.dangerous.un, with four digits"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure", Fate.FIELD, "content.goods.mass_g"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/NetNetWeightMeasure@unitCode", Fate.CHECK, "the unit of the mass"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure", Fate.FIELD, "content.gross_mass_g, summed over the items"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/GrossMassMeasure@unitCode", Fate.CHECK, "the unit of the mass"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity", Fate.NOWHERE, "supplementary units of a tariff"),
    Row(f"{ITEM}/Commodity/GoodsMeasure/TariffQuantity@unitCode", Fate.NOWHERE, "supplementary units of a tariff"),
    Row(f"{ITEM}/Packaging/QuantityQuantity", Fate.FIELD, "content.goods.packages, summed over the packagings"),
    Row(f"{ITEM}/Packaging/SequenceNumeric", Fate.CHECK, _SEQUENCE),
    Row(f"{ITEM}/Packaging/MarksNumbersID", Fate.NOWHERE, "the ledger counts packages; their marks are on the papers"),
    Row(f"{ITEM}/Packaging/TypeCode", Fate.NOWHERE, "the ledger counts packages; their marks are on the papers"),
    Row(f"{ITEM}/GovernmentProcedure/CurrentCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/GovernmentProcedure/PreviousCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/TransactionNatureCode", Fate.NOWHERE, "for statistics"),
    Row(f"{ITEM}/AdditionalInformation/StatementCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/AdditionalInformation/StatementDescription", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/PreviousDocument/…", Fate.NOWHERE, "previous documents concern only the home authority"),
    # Values.
    Row("InvoiceAmount", Fate.COMMERCIAL, "content.value, in the smallest unit of the currency"),
    Row("InvoiceAmount@currencyID", Fate.COMMERCIAL, "content.value"),
    Row(f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount", Fate.COMMERCIAL, "content.goods.value"),
    Row(f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID", Fate.COMMERCIAL, "content.goods.value"),
    Row(f"{ITEM}/StatisticalValueAmount", Fate.COMMERCIAL, "content.goods.value, if there is no invoice line"),
    Row(f"{ITEM}/StatisticalValueAmount@currencyID", Fate.COMMERCIAL, "content.goods.value"),
    # Documents.
    *_documents(),
    Row(f"{ITEM}/AdditionalDocument/Name", Fate.NOWHERE, "the file itself contains it"),
    Row(f"{ITEM}/AdditionalDocument/LPCOExemptionCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/AdditionalDocument/WriteOff/…", Fate.NOWHERE, "written off where the document was issued"),
)
UNNAMED = "the ledger has no field for it"

_EXACT = {row.pattern: row for row in ROWS if not row.pattern.endswith("/…")}
_BELOW = {row.pattern.removesuffix("…"): row for row in ROWS if row.pattern.endswith("/…")}


def row_of(pattern: str) -> Row | None:
    """Return the row for a pattern: the exact match, or else the nearest wildcard row above it."""
    row = _EXACT.get(pattern)
    at = pattern.rfind("/")
    while row is None and at > 0:
        row = _BELOW.get(pattern[: at + 1])
        at = pattern.rfind("/", 0, at)
    return row
