"""What becomes of each element and attribute of a WCO declaration: a table that the import follows.

The page docs/wco.md is made from this table. A pattern is the names below `Declaration`, with `@` before an attribute.
A pattern that begins with `/` counts from the root. One that ends in `/…` stands for everything below it.

Does not: keep what no row names. The report says so of each such value.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from comity.api.wco import field_locations
from comity.api.wco.field_locations import CONSIGNMENT, ITEM, Ranks


class Fate(StrEnum):
    """What becomes of a value. Every leaf element and attribute has exactly one."""

    FIELD = "field"  # stands in the payload
    SUBJECT = "subject"  # says which declaration the statement is about
    COMMERCIAL = "commercial"  # stands in the payload, where it may be committed to instead of open
    CHECK = "check"  # compared with something, and then not needed
    ESCORT = "escort"  # handed over for the plan of the escort, in the report
    NOWHERE = "nowhere"  # not kept; the report says why
    FAULT = "fault"  # should have been kept, and is not what it must be


@dataclass(frozen=True, slots=True)
class Row:
    """What is made of the values of one pattern: where they go, or why nowhere."""

    pattern: str
    fate: Fate
    to: str


_SEQUENCE = "counts from 1 (an omitted or other number is only noted)"
_ADDRESS = "the ledger names parties, not their addresses"
_ELSE = ", where nothing above says it"
_DCR = "UCR, of type DCR (declaration unique consignment reference)"
_NATIONAL = "a national code without meaning to the other side"


def _said(to: str, ranks: Ranks, fate: Fate) -> Iterator[Row]:
    """The rows of what is said once: in places of the first rank, else of the next."""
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
    # The wrapping.
    Row("/MetaData/WCODataModelVersionCode", Fate.CHECK, "must be 3.6"),
    Row("/MetaData/WCOTypeName", Fate.CHECK, "must be DEC"),
    Row(
        "/MetaData/ResponsibleCountryCode", Fate.CHECK, "country of the home authority, where no ExportCountry says it"
    ),
    Row("/MetaData/ResponsibleAgencyName", Fate.NOWHERE, "the home authority is named by who imports"),
    Row("/MetaData/AgencyAssignedCustomizationCode", Fate.NOWHERE, "the version of a national profile"),
    Row("/MetaData/AgencyAssignedCustomizationVersionCode", Fate.NOWHERE, "the version of a national profile"),
    Row("/MetaData@schemaLocation", Fate.NOWHERE, "a hint for validators; nothing is fetched"),
    Row("@schemaLocation", Fate.NOWHERE, "a hint for validators; nothing is fetched"),
    # What is asked for.
    Row("FunctionCode", Fate.CHECK, "9 lodges; 4 and 5 amend; 13 with type INV or COR asks to invalidate or amend"),
    Row("TypeCode", Fate.CHECK, "with function 13: INV or COR"),
    Row("FunctionalReferenceID", Fate.NOWHERE, "a trader's own reference: the UCR is what the ledger goes by"),
    Row("ID", Fate.CHECK, "the number under which the declaration is known; its UCR is given by who imports"),
    Row("AdditionalInformation/StatementDescription", Fate.FIELD, "reason, of type AES"),
    Row("AdditionalInformation/StatementTypeCode", Fate.CHECK, "AES: a reason in words"),
    Row("AdditionalInformation/StatementCode", Fate.NOWHERE, _NATIONAL),
    Row("AdditionalInformation/Pointer/…", Fate.NOWHERE, "what an amendment points at: the whole content is sent anew"),
    Row("Amendment/ChangeReasonCode", Fate.FIELD, "reason, where no words are given"),
    Row("Amendment/Pointer/…", Fate.NOWHERE, "what an amendment points at: the whole content is sent anew"),
    Row("AcceptanceDateTime/DateTimeString", Fate.NOWHERE, "the ledger dates each acceptance itself"),
    Row("AcceptanceDateTime/DateTimeString@formatCode", Fate.NOWHERE, "the ledger dates each acceptance itself"),
    Row("IssueDateTime/DateTimeString", Fate.NOWHERE, "the statement has the time at which it is signed"),
    Row("IssueDateTime/DateTimeString@formatCode", Fate.NOWHERE, "the statement has the time at which it is signed"),
    # Parties. The signer of the statement is the declarant.
    Row("Declarant/ID", Fate.NOWHERE, "the declarant is who signs the statement"),
    Row("Declarant/Name", Fate.NOWHERE, "the declarant is who signs the statement"),
    Row("Declarant/Address/…", Fate.NOWHERE, _ADDRESS),
    Row("Submitter/ID", Fate.NOWHERE, "the submitter is who signs the statement"),
    Row("Agent/ID", Fate.NOWHERE, "an agent signs as the declarant"),
    Row("Agent/FunctionCode", Fate.NOWHERE, "an agent signs as the declarant"),
    Row("Agent/Name", Fate.NOWHERE, "an agent signs as the declarant"),
    *_party("content.consignor", field_locations.CONSIGNOR),
    *_party("content.consignee", field_locations.CONSIGNEE),
    Row("Consignment/Carrier/…", Fate.NOWHERE, "a carrier is an enrolled participant, named by who imports"),
    Row("AuthorisationHolder/…", Fate.NOWHERE, "authorisations are the home authority's to know"),
    # Which declaration.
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
    # Where from, where to.
    *_said("content.origin", field_locations.ORIGIN, Fate.FIELD),
    *_said("content.destination", field_locations.DESTINATION, Fate.FIELD),
    Row("ExitOffice/ID", Fate.ESCORT, "exit_office"),
    Row("SupervisingOffice/ID", Fate.NOWHERE, "the home authority knows its offices"),
    Row(f"{CONSIGNMENT}/GoodsLocation/Name", Fate.ESCORT, "goods_location, a UN/LOCODE where it is one"),
    Row(f"{CONSIGNMENT}/GoodsLocation/TypeCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode", Fate.CHECK, "U: the place begins with a UN/LOCODE"),
    Row(f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode", Fate.CHECK, "of the goods' place"),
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
    Row("Consignment/Freight/PaymentMethodCode", Fate.NOWHERE, "how the freight is paid is not customs' to share"),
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
    Row(
        f"{ITEM}/PreviousDocument/…", Fate.NOWHERE, "what happened to the goods before is the home authority's to know"
    ),
    # Values.
    Row("InvoiceAmount", Fate.COMMERCIAL, "content.value, in the smallest unit of the currency"),
    Row("InvoiceAmount@currencyID", Fate.COMMERCIAL, "content.value"),
    Row(f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount", Fate.COMMERCIAL, "content.goods.value"),
    Row(f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID", Fate.COMMERCIAL, "content.goods.value"),
    Row(f"{ITEM}/StatisticalValueAmount", Fate.COMMERCIAL, "content.goods.value, where no invoice line says it"),
    Row(f"{ITEM}/StatisticalValueAmount@currencyID", Fate.COMMERCIAL, "content.goods.value"),
    # Documents.
    *_documents(),
    Row(f"{ITEM}/AdditionalDocument/Name", Fate.NOWHERE, "the file itself says it"),
    Row(f"{ITEM}/AdditionalDocument/LPCOExemptionCode", Fate.NOWHERE, _NATIONAL),
    Row(f"{ITEM}/AdditionalDocument/WriteOff/…", Fate.NOWHERE, "written off where the document was issued"),
)
UNNAMED = "the ledger has no field for it"

_EXACT = {row.pattern: row for row in ROWS if not row.pattern.endswith("/…")}
_BELOW = {row.pattern.removesuffix("…"): row for row in ROWS if row.pattern.endswith("/…")}


def row_of(pattern: str) -> Row | None:
    """The row of a leaf: the exact one, else the nearest that stands for all below."""
    row = _EXACT.get(pattern)
    at = pattern.rfind("/")
    while row is None and at > 0:
        row = _BELOW.get(pattern[: at + 1])
        at = pattern.rfind("/", 0, at)
    return row
