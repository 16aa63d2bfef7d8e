"""Reads an R.055 goods declaration into the model."""

import copy
from decimal import Decimal

from comity._api.documents.formats import xml
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.model import (
    Address,
    Declaration,
    Document,
    Item,
    Money,
    Office,
    Party,
    Producer,
    Quantity,
    Valuation,
    Vehicle,
)
from comity._api.documents.formats.r055 import schema
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.units import KILOGRAMS
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message
from comity._contracts.declaration.newest import MAX_DOCUMENTS

# By code of the EAEU's classifier of documents; the longest prefix counts. Section 01 is permits and certificates.
_CERTIFICATES = {
    "01207": "phytosanitary",
    "01201": "veterinary",
    "01205": "health",
    "01206": "health",
    "01401": "conformity",
    "01402": "conformity",
    # The rest of section 06, such as advance rulings and declarations of origin, are not certificates.
    **dict.fromkeys(("06011", "06013", "06014", "06017", "06018", "06019", "06020"), "origin"),
    "01": "permit",
}
# A person's identity document and power of attorney, whose numbers must not be open on the ledger.
# These two codes are not confirmed against the official classifier.
_PERSONAL_DOCUMENTS = ("11001", "11004")
_CODE_LIST_ATTRIBUTES = ("codeListId", "currencyCodeListId", "measurementUnitCodeListId", "countryCodeListId")
_NOT_SHARED = {
    "duties, taxes and guarantees concern the home authority only": (
        "CustomsPaymentDetails",
        "GDFactPaymentDetails",
        "DefferedPaymentDetails",
        "PaymentGuaranteeDetails",
        "PreferenceDetails",
    ),
    "personal details stay in the original file": (
        "SignatoryPersonV2Details",
        "GDCSignatoryPersonDetails",
        "IdentityDocV3Details",
        "CommunicationDetails",
    ),
    "describes this copy of the file, not the declaration": (
        "EDocId",
        "EDocRefId",
        "EDocDateTime",
        "EDocIndicatorCode",
    ),
}
_WHY_NOT_SHARED = {name: why for why, names in _NOT_SHARED.items() for name in names}
# Codes of the whole declaration that only the home country uses.
_NATIONAL_FIELDS = {
    "DeclarationFeatureCode": "DeclarationFeatureCode",
    "TransactionNatureCode": "GDGoodsShipmentDetails/TransactionNatureDetails/TransactionNatureCode",
    "TransactionFeatureCode": "GDGoodsShipmentDetails/TransactionNatureDetails/TransactionFeatureCode",
}


def detect(file: InputFile) -> bool:
    return (
        file.has_element("GoodsDeclaration", schema.NAMESPACE_PREFIX)
        or file.has_element("KedenGoodsDeclaration")
        or file.has_element("GDGoodsShipmentDetails")
    )


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    document = xml.parse(file.data, report, item="GDGoodsItemDetails")
    found = [element for element in document.walk() if element.name == "GoodsDeclaration"]
    if len(found) != 1:
        raise FormatError("malformed", Message("import.one_declaration", got=len(found)), where=document.path)
    root = found[0]
    version = root.namespace.removeprefix(schema.NAMESPACE_PREFIX)
    if root.namespace and version not in schema.READ_VERSIONS:
        message = Message("import.format_version", versions=", ".join(schema.READ_VERSIONS), got=f"{version:.80}")
        raise FormatError("unsupported_version", message, where=root.path)
    explain_unread(document, root)
    return DeclarationReader(root, options, report).read()


def explain_unread(document: Element, root: Element) -> None:
    """Give the reason for values that are never carried. Reading a value afterwards overrides it."""
    for value in document.values() if document is not root else ():
        if not value.path.startswith(f"{root.path}/"):
            value.skip("belongs to the wrapper")
    for element in root.walk():
        if element.name in _WHY_NOT_SHARED:
            element.skip(_WHY_NOT_SHARED[element.name])
        for attribute in element.attributes:
            if attribute.name in _CODE_LIST_ATTRIBUTES:
                attribute.skip("names a code list")


class DeclarationReader:
    def __init__(self, root: Element, options: ReadOptions, report: Report) -> None:
        self._root = root
        self._shipment = root.find("GDGoodsShipmentDetails")
        self._common_origin = self._shipment.find("OriginCountryDetails")
        self._tables = options.tables
        states = set(options.countries) & set(schema.MEMBER_STATES)
        self._given_country = states.pop() if len(states) == 1 else ""
        self._report = report
        self._declaration = Declaration()
        self._document_positions: dict[tuple[str, ...], int] = {}

    def read(self) -> Declaration:
        root, shipment, declaration = self._root, self._shipment, self._declaration
        root.find("EDocCode").derive("", "identifies the format")
        self._direction()
        declaration.dispatch_country = _country(shipment.find("DepartureCountryDetails"), "dispatch_country")
        declaration.destination_country = _country(shipment.find("DestinationCountryDetails"), "destination_country")
        declaration.trade_country = _country(shipment.find("TradeCountryDetails"), "trade_country")
        self._parties()
        declaration.country = self._declaring_country()
        self._number()
        declaration.procedure = root.find("CustomsProcedureCode").take("procedure")
        declaration.packages = root.find("CargoQuantity").integer("packages")
        declaration.incoterm = shipment.find("DeliveryTermsDetails/DeliveryTermsCode").take("incoterm").upper()
        declaration.incoterm_place = shipment.find("DeliveryTermsDetails/PlaceName").take("incoterm_place")
        declaration.value = read_money(shipment.find("CAValueAmount"), "value")
        declaration.valuation.customs_value = read_money(shipment.find("CustomsValueAmount"), "valuation.customs_value")
        for name, path in _NATIONAL_FIELDS.items():
            self._national_field(name, root.find(path))
        self._transport(shipment.find("GDConsignmentDetails"))
        self._items()
        self._check_containers(shipment.find("GDConsignmentDetails").find("ContainerIndicator"))
        return declaration

    def _check_containers(self, indicator: Element) -> None:
        containers = {each for item in self._declaration.items for each in item.containers}
        if indicator.text.lower() in (("false", "0") if containers else ("true", "1")):
            self._report.warn(Message("import.container_indicator", stated=indicator.text, got=len(containers)))
        indicator.derive("containers", "follows from the containers of the items")

    def _direction(self) -> None:
        kind = self._root.find("DeclarationKindCode")
        self._declaration.direction = schema.DIRECTIONS.get(kind.take("direction").upper(), "")
        if not self._declaration.direction:
            kind.fault("direction", Message("import.declaration_kind", got=f"{kind.text:.40}" or Message("text.none")))
        correction = self._root.find("ObjectOrdinal").derive("", "marks a correction")
        if correction:
            self._report.warn(Message("import.correction", correction=f"{correction:.10}"))

    def _declaring_country(self) -> str:
        declaration = self._declaration
        declarant = declaration.other_parties.get("declarant", Party())
        side = declaration.dispatch_country if declaration.direction == "export" else declaration.destination_country
        countries = (declarant.address.country, side, self._given_country)
        return next((each for each in countries if each in schema.MEMBER_STATES), "") or self._assume_country()

    def _assume_country(self, country: str = schema.MEMBER_STATES[0]) -> str:
        self._report.warn(Message("import.country_assumed", country=country))
        return country

    def _number(self) -> None:
        details, declaration = self._root.find("CustomsDeclarationIdDetails"), self._declaration
        office = details.find("CustomsOfficeCode").take("number")
        declaration.date = details.find("DocCreationDate").date("date")
        serial = details.find("CustomsDocumentId").take("number")
        if office and declaration.date and serial:
            declaration.number = f"{office}/{declaration.date:%d%m%y}/{serial}"
            declaration.offices.append(Office("declaration", declaration.country, office))
        elif not details.is_blank():
            details.fault("number", Message("import.number_parts"))

    def _parties(self) -> None:
        declaration = self._declaration
        declarant = read_party(self._root.find("DeclarantDetails"), "other_parties.declarant")

        def party(name: str, to: str) -> Party:
            return party_or_declarant(self._shipment.find(name), to, declarant)

        declaration.consignor = party("ConsignorDetails", "consignor")
        declaration.consignee = party("ConsigneeDetails", "consignee")
        others = {"declarant": declarant, "payer": party("FinancialSettlementSubjectDetails", "other_parties.payer")}
        declaration.other_parties = {role: each for role, each in others.items() if each != Party()}

    def _national_field(self, name: str, element: Element) -> None:
        key = f"{self._declaration.country}:{name}"
        if element.text:
            self._declaration.national_fields[key] = element.take(f"national_fields.{key}")

    def _transport(self, consignment: Element) -> None:
        declaration = self._declaration
        transport = consignment.find("BorderTransportDetails")
        inland = consignment.find("ArrivalDepartureTransportDetails")
        if transport.is_blank():
            transport = inland
        else:
            inland.skip("only the transport at the border is shared")
        mode, modes = transport.find("UnifiedTransportModeCode"), self._tables.get(schema.TRANSPORT_TABLE)
        declaration.transport_mode = modes.to_standard(mode.take("transport_mode"))
        if mode.text != modes.to_national(declaration.transport_mode):  # such as 31, a lorry with a trailer
            self._national_field("UnifiedTransportModeCode", mode)
        nationality = transport.find("RegistrationNationalityCode")
        for means in transport.find_all("TransportMeansItemDetails"):
            to, plate = f"vehicles[{len(declaration.vehicles)}]", means.find("TransportMeansRegId")
            if plate.text:
                places = (plate.attribute("countryCode"), means.find("RegistrationNationalityCode"), nationality)
                country = next((country_code(each, f"{to}.country") for each in places if each.text), "")
                declaration.vehicles.append(Vehicle(plate.take(f"{to}.id"), country))
        role = "exit" if declaration.direction == "export" else "entry"
        for office in consignment.find_all("BorderCustomsOfficeDetails"):
            to = f"offices[{len(declaration.offices)}]"
            if code := office.find("CustomsOfficeCode").take(f"{to}.code"):
                country = country_code(office.find("UnifiedCountryCode"), f"{to}.country")
                declaration.offices.append(Office(role, country or declaration.country, code))

    def _items(self) -> None:
        elements, declaration = self._shipment.find_all("GDGoodsItemDetails"), self._declaration
        count = self._root.find("GoodsQuantity")
        if count.integer("items") not in (None, len(elements)):
            count.fault("items", Message("import.item_count", expected=count.text, got=len(elements)))
        count.derive("items", "checked against the number of items")
        declaration.items = [self._item(element, index) for index, element in enumerate(elements)]
        for document in declaration.documents:
            if len(document.items) == len(elements):
                document.items = []
        self._procedure_details([element.find("CustomsProcedureDetails") for element in elements])

    def _item(self, element: Element, index: int) -> Item:
        to, country = f"items[{index}]", self._declaration.country
        ordinal = element.find("ConsignmentItemOrdinal")
        if ordinal.derive(to, "the position of the item").lstrip("0") not in ("", str(index + 1)):
            self._report.note("the items are renumbered from 1, in the order of the file")
        origin = element.find("OriginCountryDetails") or self._common_origin
        item = Item(
            description=_text(element.find_all("GoodsDescriptionText"), f"{to}.description"),
            specification=_text(element.find_all("GoodsItemGroupDetails/GoodsDescriptionText"), f"{to}.specification"),
            origin=_country(origin, f"{to}.origin"),
            gross_mass_kg=self._kilograms(element.find("UnifiedGrossMassMeasure"), f"{to}.gross_mass_kg"),
            net_mass_kg=self._kilograms(element.find("UnifiedNetMassMeasure"), f"{to}.net_mass_kg"),
            quantities=self._quantities(element, f"{to}.quantities"),
            packages=element.find("CargoPackagePalletDetails/CargoQuantity").integer(f"{to}.packages"),
            package_kind=_package_kind(element, f"{to}.package_kind"),
            value=read_money(element.find("CAValueAmount"), f"{to}.value"),
            valuation=Valuation(
                customs_value=read_money(element.find("CustomsValueAmount"), f"{to}.valuation.customs_value"),
                statistical_value=read_money(element.find("StatisticValueAmount"), f"{to}.valuation.statistical_value"),
            ),
            producer=_producer(element, f"{to}.producer.name"),
        )
        if code := element.find("CommodityCode").take(f"{to}.tariff_codes.{country}"):
            item.tariff_codes[country] = code.replace(" ", "")
        if extension := element.find("CommodityAddCode").take(f"{to}.tariff_extensions.{country}"):
            item.tariff_extensions[country] = extension
        for container in element.find_all("ContainerListDetails/ContainerDetails/ContainerId"):
            if container.text:
                item.containers.append(container.take(f"{to}.containers[{len(item.containers)}]"))
        for document in element.find_all("PresentedDocDetails"):
            self._document(document, index + 1)
        for document in element.find_all("PrecedingDocDetails"):
            if not document.is_blank():
                document.skip("preceding documents concern the home authority only")
                name = " ".join(filter(None, (document.find(each).text for each in ("DocKindCode", "DocId"))))
                self._report.drop_document(
                    Message("import.preceding_document", name=name[:80].strip())
                    if name
                    else Message("import.unnamed_preceding_document"),
                    Message("import.stays_in_file"),
                )
        return item

    def _procedure_details(self, details: list[Element]) -> None:
        """Carry the procedure codes of the items if they are the same for all."""
        declaration = self._declaration
        for name in ("CustomsProcedureCode", "PreviousCustomsProcedureModeCode", "GoodsMoveFeatureCode"):
            codes = [each.find(name) for each in details]
            differs = name == "CustomsProcedureCode" and any(each.text != declaration.procedure for each in codes)
            for code in codes if not differs and len({each.text for each in codes}) == 1 else ():
                if name == "CustomsProcedureCode":
                    code.derive("procedure", "repeats the procedure of the declaration")
                elif name == "GoodsMoveFeatureCode":
                    self._national_field(name, code)
                else:
                    declaration.previous_procedure = code.take("previous_procedure")

    def _document(self, element: Element, item_number: int) -> None:
        """Add a document, or add this item to it: R.055 repeats a document under each item that it covers."""
        if element.is_blank():
            return
        parts = [
            element.find(name) for name in ("DocKindCode", "DocId", "DocName", "DocCreationDate", "DocValidityDate")
        ]
        if parts[0].text in _PERSONAL_DOCUMENTS:
            why = Message("import.personal_details")
            element.skip(why)
            self._report.drop_document(Message("import.document_kind", kind=parts[0].text), why)
            return
        documents = self._declaration.documents
        position = self._document_positions.setdefault(tuple(part.text for part in parts), len(documents))
        if position >= MAX_DOCUMENTS:
            raise FormatError(
                "too_many", Message("import.too_many_different_documents", limit=MAX_DOCUMENTS), where=element.path
            )
        to = f"documents[{position}]"
        code = parts[0].take(f"{to}.national_code")
        document = Document(
            kind=self._tables.get(schema.DOCUMENT_TABLE).to_standard(code),
            national_code=code,
            number=parts[1].take(f"{to}.number"),
            name=parts[2].take(f"{to}.name"),
            date=parts[3].date(f"{to}.date"),
            valid_until=parts[4].date(f"{to}.valid_until"),
            certificate=next((kind for prefix, kind in _CERTIFICATES.items() if code.startswith(prefix)), ""),
        )
        if position == len(documents):
            documents.append(document)
        if documents[position].items[-1:] != [item_number]:
            documents[position].items.append(item_number)

    def _kilograms(self, element: Element, to: str) -> Decimal | None:
        amount = element.decimal(to)
        unit = element.attribute("measurementUnitCode")
        if amount is None or not unit.derive(to, "the unit of the mass"):
            return amount
        factor = KILOGRAMS.get(self._tables.get(schema.UNIT_TABLE).to_standard(unit.text))
        if factor is None:
            unit.fault(to, Message("import.mass_unit", got=f"{unit.text!r:.40}"))
            return None
        return amount * factor

    def _quantities(self, item: Element, to: str) -> list[Quantity]:
        quantities: list[Quantity] = []
        for name, kind in (("GoodsMeasureDetails", "supplementary"), ("AddGoodsMeasureDetails", "")):
            for details in item.find_all(name):
                at, measure = f"{to}[{len(quantities)}]", details.find("GoodsMeasure")
                code = measure.attribute("measurementUnitCode")
                unit = self._tables.get(schema.UNIT_TABLE).to_standard(code.text)
                if measure.text and not unit:
                    why = Message("import.unknown_unit", unit=f"{code.text!r:.20}", table=schema.UNIT_TABLE)
                    details.skip(why)
                    self._report.warn(Message("import.quantity_dropped", why=why))
                elif (amount := measure.decimal(at)) is not None:
                    code.take(f"{at}.unit")
                    details.find("MeasureUnitAbbreviationCode").derive(f"{at}.unit", "repeats the unit")
                    quantities.append(Quantity(amount, unit, kind))
        return quantities


def party_or_declarant(element: Element, to: str, declarant: Party) -> Party:
    same = element.find("EqualIndicator").derive(to, "says whether this party is the declarant")
    # Some programs set the flag and repeat the details too.
    if same.lower() in ("1", "true") and not element.find("SubjectName").text:
        return copy.deepcopy(declarant)
    return read_party(element, to)


def read_party(element: Element, to: str) -> Party:
    register = element.find("RegisterDocumentIdDetails")
    return Party(
        name=_first(element, "SubjectName", "SubjectBriefName").take(f"{to}.name"),
        business_number=_first(element, "TaxpayerId", "PersonId", "BusinessEntityId").take(f"{to}.business_number"),
        customs_number=element.find("CAUniqueCustomsNumberId").take(f"{to}.customs_number"),
        aeo_number=(number := register.find("RegistrationNumberId").take(f"{to}.aeo_number")),
        aeo_country=country_code(register.find("UnifiedCountryCode"), f"{to}.aeo_country") if number else "",
        address=_address(element, f"{to}.address"),
    )


def _address(party: Element, to: str) -> Address:
    addresses = party.find_all("SubjectAddressDetails") or [party.find("SubjectAddressDetails")]
    for other in addresses[1:]:
        other.skip("only the first address of a party is shared")
    address = addresses[0]
    street = (address.find(name).take(f"{to}.street") for name in ("StreetName", "BuildingNumberId", "RoomNumberId"))
    region = (address.find(name).take(f"{to}.region") for name in ("RegionName", "DistrictName"))
    city = (address.find(name).take(f"{to}.city") for name in ("CityName", "SettlementName"))
    return Address(
        country=country_code(address.find("UnifiedCountryCode") or party.find("UnifiedCountryCode"), f"{to}.country"),
        region=", ".join(filter(None, region)),
        city=", ".join(filter(None, city)),
        street=", ".join(filter(None, street)),
        postcode=address.find("PostCode").take(f"{to}.postcode"),
    )


def _producer(item: Element, to: str) -> Producer:
    names = item.find_all("GoodsItemGroupDetails/CommodityGroupItemDetails/ManufacturerDetails/SubjectName")
    if len({name.text for name in names}) > 1:
        for name in names:
            name.skip("an item of the shared declaration has one producer, and this one has several")
        return Producer()
    return Producer(name=max((name.take(to) for name in names), default=""))


def _package_kind(item: Element, to: str) -> str:
    """Return the kind of the first packaging (0), else of unpacked cargo (2). Others are inner packs or pallets."""
    entries = item.find_all("CargoPackagePalletDetails/PackagePalletDetails")
    for kinds in (("", "0"), ("2",)):
        for details in entries:
            if details.find("InformationKindCode").text in kinds:
                return details.find("PackageKindCode").take(to)
    return ""


def _first(element: Element, *names: str) -> Element:
    found = [element.find(name) for name in names]
    return next((each for each in found if each.text), found[0])


def _text(lines: list[Element], to: str) -> str:
    return schema.join_lines([line.take(to) for line in lines])


def _country(details: Element, to: str) -> str:
    details.find("ShortCountryName").derive(to, "repeats the country")
    return country_code(details.find("CACountryCode"), to)


def country_code(element: Element, to: str) -> str:
    if element.text.isdigit():
        element.skip("the code means an unknown country, or several")
        return ""
    return element.take(to).upper()


def read_money(element: Element, to: str) -> Money | None:
    amount = element.decimal(to)
    if amount is None:
        return None
    currency = element.attribute("currencyCode").take(f"{to}.currency").upper()
    if not currency:
        element.fault(to, Message("import.no_currency_code"))
        return None
    return Money(amount, currency)
