"""The elements of an R.055 import that an importer's profile may fill."""

from functools import reduce

from comity._api.documents.formats import xml
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.profiles.profile import (
    DOCUMENT,
    IMPORTER,
    PRODUCT,
    ROUTE,
    SUPPLIER,
    TERMS,
    FiledValues,
    ProfileForm,
    Slot,
)
from comity._api.documents.formats.r055.schema import MEMBER_STATES
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import Element

_SHIPMENT = "GDGoodsShipmentDetails"
_LOCATION = f"{_SHIPMENT}/GoodsLocationDetails"
_SIGNER = "SignatoryPersonV2Details/SigningDetails"
ADDRESS = (
    "RegionName",
    "DistrictName",
    "CityName",
    "SettlementName",
    "StreetName",
    "BuildingNumberId",
    "RoomNumberId",
    "PostCode",
)
MEASURE_UNIT = "GoodsMeasureDetails/GoodsMeasure/@measurementUnitCode"


def _party(prefix: str, scope: str, path: str) -> dict[str, Slot]:
    slots = {
        f"{prefix}Name": Slot(scope, f"{path}/SubjectName"),
        f"{prefix}Country": Slot(scope, f"{path}/SubjectAddressDetails/UnifiedCountryCode"),
        **{prefix + name: Slot(scope, f"{path}/SubjectAddressDetails/{name}") for name in ADDRESS},
    }
    numbers = ("TaxpayerId", "CAUniqueCustomsNumberId") if scope == IMPORTER else ()
    return slots | {prefix + name: Slot(scope, f"{path}/{name}") for name in numbers}


_SLOTS = {
    "CustomsProcedureCode": Slot(IMPORTER, "CustomsProcedureCode", 2),
    **_party("Declarant", IMPORTER, "DeclarantDetails"),
    **_party("Consignee", IMPORTER, f"{_SHIPMENT}/ConsigneeDetails"),
    **_party("Payer", IMPORTER, f"{_SHIPMENT}/FinancialSettlementSubjectDetails"),
    **{
        f"Signatory{name}": Slot(IMPORTER, f"{_SIGNER}/FullNameDetails/{name}")
        for name in ("FirstName", "MiddleName", "LastName")
    },
    "SignatoryPositionName": Slot(IMPORTER, f"{_SIGNER}/PositionName"),
    "BorderCustomsOfficeCode": Slot(
        ROUTE, f"{_SHIPMENT}/GDConsignmentDetails/BorderCustomsOfficeDetails/CustomsOfficeCode"
    ),
    "GoodsLocationCode": Slot(ROUTE, f"{_LOCATION}/GoodsLocationCode", 2),
    **{
        f"Location{name}": Slot(ROUTE, f"{_LOCATION}/{name}")
        for name in ("CustomsOfficeCode", "PlaceName", "CustomsControlZoneId")
    },
    "LocationRegistrationNumberId": Slot(ROUTE, f"{_LOCATION}/RegisterDocumentIdDetails/RegistrationNumberId"),
    **_party("Consignor", SUPPLIER, f"{_SHIPMENT}/ConsignorDetails"),
    "TradeCountry": Slot(SUPPLIER, f"{_SHIPMENT}/TradeCountryDetails/CACountryCode"),
    "TransactionNatureCode": Slot(SUPPLIER, f"{_SHIPMENT}/TransactionNatureDetails/TransactionNatureCode", 3),
    "TransactionFeatureCode": Slot(SUPPLIER, f"{_SHIPMENT}/TransactionNatureDetails/TransactionFeatureCode", 2),
    "PlaceName": Slot(TERMS, f"{_SHIPMENT}/DeliveryTermsDetails/PlaceName"),
    "DocKindCode": Slot(DOCUMENT, "DocKindCode", 5),
    "DocCreationDate": Slot(DOCUMENT, "DocCreationDate"),
    "CommodityCode": Slot(PRODUCT, "CommodityCode", 10),
    "CommodityAddCode": Slot(PRODUCT, "CommodityAddCode", 4),
    "GoodsDescriptionText": Slot(PRODUCT, "GoodsDescriptionText"),
    "MeasurementUnitCode": Slot(PRODUCT, MEASURE_UNIT, 3),
    "PreviousCustomsProcedureModeCode": Slot(PRODUCT, "CustomsProcedureDetails/PreviousCustomsProcedureModeCode", 2),
    "GoodsMoveFeatureCode": Slot(PRODUCT, "CustomsProcedureDetails/GoodsMoveFeatureCode", 3),
}


def _extract(data: bytes, filed: Declaration) -> FiledValues:
    root = next(each for each in xml.parse(data, Report()).walk() if each.name == "GoodsDeclaration")

    def step(parent: Element, name: str) -> Element:
        child = parent.attribute(name[1:]) if name.startswith("@") else parent.find(name)
        is_declarant = child.find("EqualIndicator").text.lower() in ("1", "true") and not child.find("SubjectName").text
        return root.find("DeclarantDetails") if is_declarant else child

    def texts(parent: Element, *scopes: str) -> dict[str, str]:
        paths = {name: slot.path.split("/") for name, slot in _SLOTS.items() if slot.scope in scopes}
        return {name: reduce(step, path, parent).text for name, path in paths.items()}

    whole = texts(root, IMPORTER, ROUTE, SUPPLIER, TERMS)
    # Half a location would pass for a whole one: a vehicle changes each time, and an address has no slot.
    if any(
        root.find_all(f"{_LOCATION}/{name}") for name in ("GoodLocationTransportMeansDetails", "SubjectAddressDetails")
    ):
        whole = {name: text for name, text in whole.items() if not _SLOTS[name].path.startswith(_LOCATION)}
    items = zip(root.find_all(f"{_SHIPMENT}/GDGoodsItemDetails"), filed.items, strict=True)
    return FiledValues(
        whole, tuple(texts(row, PRODUCT) | {"GoodsDescriptionText": item.description} for row, item in items)
    )


PROFILE = ProfileForm(_SLOTS, "CommodityCode", MEMBER_STATES, _extract)
