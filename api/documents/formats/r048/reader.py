"""Reads an R.048 transit declaration into the model. Parties, goods items and documents are read as in R.055."""

from decimal import Decimal

from comity._api.documents.formats import xml
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.model import Declaration, Document, Money, Office, Party, Vehicle, plain
from comity._api.documents.formats.r055 import schema
from comity._api.documents.formats.r055.reader import (
    DeclarationReader,
    country_code,
    explain_unread,
    party_or_declarant,
    read_money,
    read_party,
)
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message

_ROOT, _ITEM = "TransitDeclaration", "TransitGoodsItemDetails"
_SEAL = "CustomsIdentificationMeansId"
_NAMESPACE_PREFIX = "urn:EEC:R:048:TransitDeclaration:v"
_VERSIONS = ("1.0.0",)
_NOT_SHARED = {
    "TransitGuaranteeDetails": "duties, taxes and guarantees concern the home authority only",
    "SignatoryRepresentativeDetails": "personal details stay in the original file",
    "CarrierRepresentativeDetails": "personal details stay in the original file",
    "CustomsIdentificationDetails": "seals are recorded on the movement, by whoever checks them",
    "TranshipmentDetails": "a change of vehicle is recorded on the movement",
}
_NATIONAL_FIELDS = ("DeclarationKindCode", "DeclarationFeatureCode", "TransitFeatureCode")


def detect(file: InputFile) -> bool:
    return file.has_element(_ROOT, _NAMESPACE_PREFIX) or file.has_element("TDGoodsShipmentDetails")


def read(file: InputFile, options: ReadOptions, report: Report) -> Declaration:
    document = xml.parse(file.data, report, item=_ITEM)
    found = [element for element in document.walk() if element.name == _ROOT]
    if len(found) != 1:
        raise FormatError("malformed", Message("import.one_transit_declaration", got=len(found)), where=document.path)
    root = found[0]
    version = root.namespace.removeprefix(_NAMESPACE_PREFIX)
    if root.namespace and version not in _VERSIONS:
        message = Message("import.format_version", versions=", ".join(_VERSIONS), got=f"{version:.80}")
        raise FormatError("unsupported_version", message, where=root.path)
    explain_unread(document, root)
    for element in root.walk():
        if element.name in _NOT_SHARED:
            element.skip(_NOT_SHARED[element.name])
    return _TransitReader(root, options, report).read()


class _TransitReader(DeclarationReader):
    def read(self) -> Declaration:
        root, declaration = self._root, self._declaration
        root.find("EDocCode").derive("direction", "identifies the format")
        declaration.direction = "transit"
        declaration.procedure = root.find("TransitProcedureCode").take("procedure")
        shipments = root.find_all("TDGoodsShipmentDetails")
        self._consignment(shipments)
        for name in _NATIONAL_FIELDS:
            self._national_field(name, root.find(name))
        self._vehicles()
        for shipment in shipments:
            self._goods(shipment)
        self._check_containers(root.find("ContainerIndicator"))
        self._report.seals += [each.text for each in root.walk() if each.name == _SEAL and each.text]
        self._totals(shipments)
        self._carnet(root.find("TIRCarnetIdDetails"))
        for document in declaration.documents:
            if len(document.items) == len(declaration.items):
                document.items = []
        return declaration

    def _consignment(self, shipments: list[Element]) -> None:
        """Read the parties and the route. The shared declaration has one of each, so all shipments must agree."""
        declaration = self._declaration
        declarant = read_party(self._root.find("DeclarantDetails"), "other_parties.declarant")
        carriers = self._root.find_all("CarrierDetails") or [self._root.find("CarrierDetails")]
        for other in carriers[1:]:
            other.skip("only the first carrier is shared")
        others = {"declarant": declarant, "carrier": read_party(carriers[0], "other_parties.carrier")}
        declaration.other_parties = {role: each for role, each in others.items() if each != Party()}
        routes = [_route(each, declarant) for each in shipments or [self._root.find("TDGoodsShipmentDetails")]]
        for shipment, route in zip(shipments[1:], routes[1:], strict=True):
            if route != routes[0]:
                self._report.problem(Message("import.other_shipment"), "", shipment.path, shipment.line)
        consignor, consignee, dispatch, destination, office = routes[0]
        declaration.consignor, declaration.consignee = consignor, consignee
        declaration.dispatch_country, declaration.destination_country = dispatch, destination
        declaration.country = self._given_country or self._departure_country(declarant, office)
        if office.code:
            declaration.offices = [Office(office.role, office.country or declaration.country, office.code)]

    def _departure_country(self, declarant: Party, office: Office) -> str:
        """This version has no customs number and no office of departure, and a transit often ends in another state."""
        declaration = self._declaration
        starts = (declaration.dispatch_country, declarant.address.country)
        ends = (office.country, declaration.destination_country)
        states = [each for each in (*starts, *ends) if each in schema.MEMBER_STATES]
        if len(set(states)) == 1 and states[0] in starts:
            return states[0]
        return self._assume_country(*states[:1])

    def _vehicles(self) -> None:
        declaration, modes = self._declaration, self._tables.get(schema.TRANSPORT_TABLE)
        for means in self._root.find_all("TransportMeansItemDetails"):
            mode = means.find("UnifiedTransportModeCode")
            if declaration.transport_mode:
                mode.skip("only the mode of the first means of transport is shared")
            else:
                declaration.transport_mode = modes.to_standard(mode.take("transport_mode"))
            to, plate = f"vehicles[{len(declaration.vehicles)}]", means.find("TransportMeansRegId")
            if plate.text:
                places = (plate.attribute("countryCode"), means.find("RegistrationNationalityCode"))
                country = next((country_code(each, f"{to}.country") for each in places if each.text), "")
                declaration.vehicles.append(Vehicle(plate.take(f"{to}.id"), country))

    def _goods(self, shipment: Element) -> None:
        items, elements = self._declaration.items, shipment.find_all(_ITEM)
        self._check_count(shipment.find("GoodsQuantity"), len(elements))
        shipment.find("ObjectOrdinal").derive("items", "the position of the shipment")
        waybill = shipment.find("TransportDocumentDetails")
        for element in elements:
            items.append(self._item(element, len(items)))
            for document in (waybill, *element.find_all("TDPresentedDocDetails")):
                self._document(document, len(items))
            for document in element.find_all("TDPrecedingDocDetails"):
                document.skip("preceding documents concern the home authority only")
                name = " ".join(filter(None, (document.find(each).text for each in ("DocKindCode", "DocId"))))
                why = Message("import.stays_in_file")
                self._report.drop_document(Message("import.preceding_document", name=name[:80].strip()), why)

    def _check_count(self, count: Element, got: int) -> None:
        if count.integer("items") not in (None, got):
            count.fault("items", Message("import.transit_item_count", expected=count.text, got=got))
        count.derive("items", "checked against the number of items")

    def _totals(self, shipments: list[Element]) -> None:
        """Take each total from the declaration, or else from its shipments if they all have it."""
        root, declaration = self._root, self._declaration
        self._check_count(root.find("GoodsQuantity"), len(declaration.items))
        holders = (root, *shipments)
        masses = [self._kilograms(each.find("TotalGrossMassMeasure"), "gross_mass_kg") for each in holders]
        counts = [each.find("CargoQuantity").integer("packages") for each in holders]
        values = [read_money(each.find("TotalAmount"), "value") for each in holders]
        declaration.gross_mass_kg = self._total("TotalGrossMassMeasure", masses)
        packages = self._total("CargoQuantity", [None if each is None else Decimal(each) for each in counts])
        declaration.packages = None if packages is None else int(packages)
        currency = next((each.currency for each in values if each), "")
        amount = self._total(
            "TotalAmount", [each.amount if each and each.currency == currency else None for each in values]
        )
        declaration.value = None if amount is None else Money(amount, currency)

    def _total(self, name: str, figures: list[Decimal | None]) -> Decimal | None:
        stated, *parts = figures
        summed = sum(filter(None, parts), Decimal(0)) if parts and None not in parts else None
        if stated is not None and summed is not None and stated != summed:
            self._report.warn(Message("import.shipments_differ", name=name, stated=plain(stated), sum=plain(summed)))
        return summed if stated is None else stated

    def _carnet(self, carnet: Element) -> None:
        documents = self._declaration.documents
        to = f"documents[{len(documents)}].number"
        if number := "".join(carnet.find(name).take(to) for name in ("TIRSeriesId", "TIRId")):
            documents.append(Document(kind="tir carnet", number=number))


def _route(shipment: Element, declarant: Party) -> tuple[Party, Party, str, str, Office]:
    office = shipment.find("TransitDestinationDetails/CustomsOfficeDetails")
    country = country_code(office.find("UnifiedCountryCode"), "offices[0].country")
    return (
        party_or_declarant(shipment.find("ConsignorDetails"), "consignor", declarant),
        party_or_declarant(shipment.find("ConsigneeDetails"), "consignee", declarant),
        country_code(shipment.find("DepartureCountryCode"), "dispatch_country"),
        country_code(shipment.find("DestinationCountryCode"), "destination_country"),
        Office("destination", country, office.find("CustomsOfficeCode").take("offices[0].code")),
    )
