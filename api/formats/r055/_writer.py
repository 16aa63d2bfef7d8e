"""Writes the model as an R.055 draft.

A declaration of an EAEU country is written back in full. For another country's, the draft is the counterpart: it takes
the facts about the goods, and leaves out that country's procedure, offices, customs values and registrations.
"""

from __future__ import annotations

import datetime
import re
import uuid
from collections import defaultdict
from decimal import Decimal

from comity.api._messages import Message
from comity.api.formats._units import KILOGRAMS
from comity.api.formats.interface import DeclarationDraft, WriteOptions
from comity.api.formats.model import Declaration, Document, Item, Money, Party, Quantity, plain
from comity.api.formats.r055 import _schema as schema
from comity.api.formats.r055._tree import Node, Tree, fits

MAX_DOCUMENT_REFERENCES = 30_000
_MAX_DESCRIPTION_LINES = 4
_MAX_ADDITIONAL_QUANTITIES = 3
_NUMBER = re.compile(r"(\d{5}|\d{8})/(\d\d)(\d\d)(\d\d)/(\w{5,7})", re.ASCII)
_PARTIES = {
    "declarant": Message("export.declarant"),
    "consignor": Message("export.consignor"),
    "consignee": Message("export.consignee"),
    "payer": Message("export.payer"),
}
_SEA_TERMS = ("FOB", "CFR", "CIF")
_CYRILLIC = re.compile("[\u0400-\u04ff]")
_KIND_CODES = {direction: code for code, direction in schema.DIRECTIONS.items()}


def write(declaration: Declaration, options: WriteOptions) -> DeclarationDraft:
    return _Writer(declaration, options).write()


class _Writer:
    def __init__(self, declaration: Declaration, options: WriteOptions) -> None:
        self._declaration = declaration
        self._tables = options.tables
        self._created = options.created
        self._reference = options.reference
        self._tree = Tree(options.version or next(iter(schema.WRITTEN_VERSIONS)))
        self._own = declaration.country in schema.MEMBER_STATES
        self._direction = self._draft_direction()
        self._notes: dict[Message, None] = {}
        self._item_containers = {number for item in declaration.items for number in item.containers}
        self._documents = self._documents_by_item()

    def write(self) -> DeclarationDraft:
        declaration, root = self._declaration, self._tree.root
        root.add("csdo:EDocCode", "R.055")
        derived_id = uuid.uuid5(uuid.NAMESPACE_OID, f"R.055 {declaration.ucr} {self._created}")
        root.add("csdo:EDocId", self._reference or derived_id)
        created = self._created and self._created.isoformat(timespec="seconds")
        root.add("csdo:EDocDateTime", created, Message("export.created"))
        self._number(root)
        root.add("casdo:DeclarationKindCode", _KIND_CODES.get(self._direction), Message("export.declaration_kind"))
        procedure = declaration.procedure if self._own else ""
        root.add("casdo:CustomsProcedureCode", procedure, Message("export.procedure"), **self._list("procedures"))
        root.add("casdo:DeclarationFeatureCode", self._national("DeclarationFeatureCode"), **self._list("features"))
        root.add("casdo:EDocIndicatorCode", "ЭД")
        root.add("casdo:GoodsQuantity", len(declaration.items) or None)
        root.add("casdo:CargoQuantity", declaration.packages)
        declarant = root.child("cacdo:DeclarantDetails")
        declarant.element()  # required, even if empty
        self._party(declarant, declaration.other_parties.get("declarant") if self._own else None, "declarant")
        self._shipment(root.child("cacdo:GDGoodsShipmentDetails"))
        root.missing("SignatoryPersonV2Details", Message("export.signatory"))
        self._note_omissions()
        return DeclarationDraft(self._tree.to_bytes(), tuple(self._tree.missing), tuple(self._notes))

    def _documents_by_item(self) -> dict[int, list[Document]]:
        """R.055 repeats a document under each item that it covers, which could make a draft of gigabytes."""
        documents, every_item = self._declaration.documents, range(1, len(self._declaration.items) + 1)
        repeat = sum(len(each.items or every_item) for each in documents) <= MAX_DOCUMENT_REFERENCES
        if not repeat:
            what = Message("export.documents_per_item")
            self._tree.root.missing("GDGoodsShipmentDetails/GDGoodsItemDetails/PresentedDocDetails", what)
        by_item: dict[int, list[Document]] = defaultdict(list)
        for document in documents:
            for number in (document.items or every_item)[: None if repeat else 1]:
                by_item[number].append(document)
        return by_item

    def _draft_direction(self) -> str:
        declaration = self._declaration
        if self._own:
            return declaration.direction
        if declaration.destination_country in schema.MEMBER_STATES:
            return "import"
        return "export" if declaration.dispatch_country in schema.MEMBER_STATES else ""

    def _list(self, name: str, attribute: str = "codeListId") -> dict[str, str]:
        return {attribute: self._tables.get(schema.CODE_LIST_TABLE).to_national(name)}

    def _national(self, name: str) -> str:
        return self._declaration.national_fields.get(f"{self._declaration.country}:{name}", "") if self._own else ""

    def _number(self, root: Node) -> None:
        found = _NUMBER.fullmatch(self._declaration.number) if self._own else None
        if found is None:
            return
        office, day, month, year, serial = found.groups()
        try:
            date = datetime.date(2000 + int(year), int(month), int(day))
        except ValueError:
            return
        details = root.child("cacdo:CustomsDeclarationIdDetails")
        details.add("csdo:CustomsOfficeCode", office)
        details.add("csdo:DocCreationDate", date)
        details.add("casdo:CustomsDocumentId", serial)

    def _shipment(self, node: Node) -> None:
        declaration = self._declaration
        self._country(node, "DepartureCountryDetails", declaration.dispatch_country, Message("import.dispatch_country"))
        self._country(
            node, "DestinationCountryDetails", declaration.destination_country, Message("import.destination_country")
        )
        # The trading country is the other party's, so the two sides name different ones.
        self._country(
            node,
            "TradeCountryDetails",
            declaration.trade_country if self._own else "",
            Message("export.trading_country"),
        )
        terms = node.child("cacdo:DeliveryTermsDetails")
        terms.add(
            "casdo:DeliveryTermsCode", declaration.incoterm, Message("export.incoterm"), **self._list("delivery terms")
        )
        terms.add("casdo:PlaceName", declaration.incoterm_place, Message("export.delivery_place"))
        by_sea = declaration.transport_mode in ("sea", "waterway")
        if declaration.country == "CN" and declaration.incoterm in _SEA_TERMS and not by_sea:
            self._notes[Message("export.sea_term", term=declaration.incoterm)] = None
        self._money(
            node, "CAValueAmount", declaration.value or _total(declaration.items), Message("export.invoice_total")
        )
        self._party(node.child("cacdo:ConsignorDetails"), declaration.consignor, "consignor")
        self._party(node.child("cacdo:ConsigneeDetails"), declaration.consignee, "consignee")
        payer = declaration.other_parties.get("payer") if self._own else None
        self._party(node.child("cacdo:FinancialSettlementSubjectDetails"), payer, "payer")
        self._customs_value(node, declaration.valuation.customs_value)
        nature = node.child("cacdo:TransactionNatureDetails")
        nature.add(
            "casdo:TransactionNatureCode", self._national("TransactionNatureCode"), Message("export.transaction")
        )
        nature.add("casdo:TransactionFeatureCode", self._national("TransactionFeatureCode"))
        self._consignment(node.child("cacdo:GDConsignmentDetails"))
        node.missing("GoodsLocationDetails", Message("export.location"))
        for number, item in enumerate(declaration.items, 1):
            self._item(node.child("cacdo:GDGoodsItemDetails", number), item, number)
        if not declaration.items:
            node.missing("GDGoodsItemDetails", Message("export.items"))
        if len(declaration.items) > 1 and not self._item_containers.issuperset(declaration.containers):
            unassigned = ", ".join(each for each in declaration.containers if each not in self._item_containers)
            node.missing("GDGoodsItemDetails/ContainerListDetails", Message("export.which_items", container=unassigned))

    def _party(self, node: Node, party: Party | None, role: str) -> None:
        if party is None:
            node.missing("", _PARTIES[role])
            return
        domestic = role != ("consignee" if self._direction == "export" else "consignor")
        node.add("csdo:SubjectName", party.name or party.other_name, Message("export.party_name", party=_PARTIES[role]))
        node.add("casdo:CAUniqueCustomsNumberId", party.customs_number if self._own else "")
        # The element is defined for the taxpayers of the member states only.
        is_taxpayer = self._own or domestic
        if party.business_number and not is_taxpayer:
            self._notes[Message("export.foreign_number", party=_PARTIES[role], number=party.business_number)] = None
        node.add(
            "csdo:TaxpayerId",
            party.business_number if is_taxpayer else "",
            Message("export.party_bin", party=_PARTIES[role]) if domestic else None,
        )
        address = node.child("ccdo:SubjectAddressDetails")
        address.add(
            "csdo:UnifiedCountryCode",
            party.address.country,
            Message("export.party_country", party=_PARTIES[role]),
            **self._list("countries"),
        )
        address.add("csdo:RegionName", party.address.region)
        address.add("csdo:CityName", party.address.city)
        address.add("csdo:StreetName", party.address.street, Message("export.party_address", party=_PARTIES[role]))
        address.add("csdo:PostCode", party.address.postcode)
        if party.aeo_number and role != "payer" and fits("RegistrationNumberId", party.aeo_number):
            register = node.child("cacdo:RegisterDocumentIdDetails")
            register.add("csdo:UnifiedCountryCode", party.aeo_country, **self._list("countries"))
            register.add("casdo:RegistrationNumberId", party.aeo_number)
        elif party.aeo_number and role != "payer":
            node.missing("RegisterDocumentIdDetails", Message("export.aeo_number", aeo_number=party.aeo_number))

    def _consignment(self, node: Node) -> None:
        declaration = self._declaration
        node.add("casdo:ContainerIndicator", int(bool(declaration.containers or self._item_containers)))
        transport = node.child("cacdo:BorderTransportDetails")
        modes = self._tables.get(schema.TRANSPORT_TABLE)
        mode = self._national("UnifiedTransportModeCode") or modes.to_national(declaration.transport_mode)
        transport.add(
            "csdo:UnifiedTransportModeCode", mode, Message("export.transport"), **self._list("transport modes")
        )
        # In place of a vehicle, China's form may have @ and the number of a manifest or transit declaration.
        vehicles = [each for each in declaration.vehicles if not each.id.startswith(("@", "＠"))]
        for number, vehicle in enumerate(vehicles, 1):
            country = {"countryCode": vehicle.country, **self._list("countries", "countryCodeListId")}
            means = transport.child("cacdo:TransportMeansItemDetails", number)
            means.add("csdo:TransportMeansRegId", vehicle.id, **(country if vehicle.country else {}))
        if not vehicles:
            transport.missing("TransportMeansItemDetails", Message("export.vehicles"))
        role = "exit" if self._direction == "export" else "entry"
        offices = [each for each in declaration.offices if each.role == role and each.country in schema.MEMBER_STATES]
        for office in offices:
            details = node.child("cacdo:BorderCustomsOfficeDetails")
            details.add("csdo:CustomsOfficeCode", office.code)
            details.add("csdo:UnifiedCountryCode", office.country, **self._list("countries"))
        if not offices:
            node.missing(
                "BorderCustomsOfficeDetails", Message("export.exit_office" if role == "exit" else "export.entry_office")
            )

    def _item(self, node: Node, item: Item, number: int) -> None:
        # Totals of the declaration are also those of its only item.
        whole = self._declaration if len(self._declaration.items) == 1 and not self._own else Declaration()
        member = next((each for each in schema.MEMBER_STATES if each in item.tariff_codes), "")
        code = item.tariff_codes.get(member) or item.hs6
        node.add("casdo:ConsignmentItemOrdinal", number)
        if node.add("csdo:CommodityCode", code, Message("export.tariff_code")) and len(code) < 10:
            node.missing("CommodityCode", Message("export.eaeu_code", code=code))
        self._description(node, item.description)
        self._mass(node, "UnifiedGrossMassMeasure", item.gross_mass_kg or whole.gross_mass_kg, Message("export.gross"))
        self._mass(
            node, "UnifiedNetMassMeasure", item.net_mass_kg or self._net_mass(item, whole), Message("export.net")
        )
        main, additional = self._quantities(item)
        for quantity in main:
            self._quantity(node.child("cacdo:GoodsMeasureDetails"), quantity)
        if not main and (lost := [each for each in item.quantities if not self._unit_code(each.unit)]):
            stated = f"{plain(lost[0].amount)} {lost[0].unit}"
            node.missing("GoodsMeasureDetails", Message("export.eaeu_quantity", quantity=stated))
        node.add("casdo:CommodityAddCode", item.tariff_extensions.get(member))
        for quantity in additional:
            self._quantity(node.child("cacdo:AddGoodsMeasureDetails"), quantity)
        group = node.child("cacdo:GoodsItemGroupDetails")
        for line in schema.split_lines(item.specification):
            group.add("casdo:GoodsDescriptionText", line)
        producer = group.child("cacdo:CommodityGroupItemDetails").child("cacdo:ManufacturerDetails")
        producer.add("csdo:SubjectName", item.producer.name)
        self._packing(node, item, whole)
        self._country(node, "OriginCountryDetails", item.origin, Message("export.origin"))
        self._procedure(node)
        self._money(node, "CAValueAmount", item.value or whole.value, Message("export.invoice_value"))
        self._customs_value(node, item.valuation.customs_value)
        statistical = item.valuation.statistical_value if self._own else None
        self._money(node, "StatisticValueAmount", statistical, Message("export.statistical_value"))
        for position, document in enumerate(self._documents[number], 1):
            self._document(node.child("cacdo:PresentedDocDetails", position), document)
        if self._direction == "import":
            node.missing("CustomsPaymentDetails", Message("export.duties"))

    def _net_mass(self, item: Item, whole: Declaration) -> Decimal | None:
        masses = [each.amount * KILOGRAMS[each.unit] for each in item.quantities if each.unit in KILOGRAMS]
        exact = [mass for mass in masses if mass == round(mass, 6)]
        return whole.net_mass_kg or (exact[0] if exact and not self._own else None)

    def _description(self, node: Node, text: str) -> None:
        lines = schema.split_lines(text, _MAX_DESCRIPTION_LINES)
        if len(lines) > _MAX_DESCRIPTION_LINES:
            node.missing("GoodsDescriptionText", Message("export.short_description", text=repr(text)))
            return
        for line in lines or [""]:
            node.add("casdo:GoodsDescriptionText", line, Message("export.description"))
        if lines and not self._own:
            if not _CYRILLIC.search(text):
                node.missing("GoodsDescriptionText", Message("export.russian_description"))
            self._notes[Message("export.not_translated")] = None

    def _quantities(self, item: Item) -> tuple[list[Quantity], list[Quantity]]:
        """Return the quantity in the tariff's supplementary unit, if it is known, and the additional ones."""
        units = self._tables.get(schema.UNIT_TABLE)
        quantities: list[Quantity] = []
        for each in item.quantities:
            if not units.to_national(each.unit):
                self._notes[Message("export.eaeu_unit", unit=each.unit, table=units.name)] = None
            elif self._own or (each.unit not in KILOGRAMS and all(each.unit != other.unit for other in quantities)):
                quantities.append(each)
        main = [each for each in quantities if each.kind == "supplementary" or not self._own][:1]
        if main and not self._own:
            self._notes[Message("export.check_unit")] = None
        additional = [each for each in quantities if not main or each is not main[0]]
        if len(additional) > _MAX_ADDITIONAL_QUANTITIES:
            self._notes[Message("export.additional_quantities", limit=_MAX_ADDITIONAL_QUANTITIES)] = None
        return main, additional[:_MAX_ADDITIONAL_QUANTITIES]

    def _quantity(self, node: Node, quantity: Quantity) -> None:
        node.add("casdo:GoodsMeasure", plain(quantity.amount), **self._unit(quantity.unit))

    def _mass(self, node: Node, name: str, mass_kg: Decimal | None, needed: Message) -> None:
        node.add(f"csdo:{name}", None if mass_kg is None else plain(mass_kg), needed, **self._unit("KGM"))

    def _unit_code(self, unit: str) -> str:
        return self._tables.get(schema.UNIT_TABLE).to_national(unit)

    def _unit(self, unit: str) -> dict[str, str]:
        return {"measurementUnitCode": self._unit_code(unit), **self._list("units", "measurementUnitCodeListId")}

    def _packing(self, node: Node, item: Item, whole: Declaration) -> None:
        cargo = node.child("cacdo:CargoPackagePalletDetails")
        packages = whole.packages if item.packages is None else item.packages
        cargo.add("casdo:CargoQuantity", packages, Message("export.packages"))
        kind = item.package_kind or whole.package_kind
        cargo.child("cacdo:PackagePalletDetails").add("csdo:PackageKindCode", kind, **self._list("package kinds"))
        containers = node.child("cacdo:ContainerListDetails")
        unassigned = self._declaration.containers if len(self._declaration.items) == 1 else []
        for number in dict.fromkeys((*item.containers, *unassigned)):
            containers.child("cacdo:ContainerDetails").add("casdo:ContainerId", number)

    def _procedure(self, item: Node) -> None:
        declaration = self._declaration
        codes = (
            ("CustomsProcedureCode", declaration.procedure, "procedures"),
            ("PreviousCustomsProcedureModeCode", declaration.previous_procedure, "procedures"),
            ("GoodsMoveFeatureCode", self._national("GoodsMoveFeatureCode"), "movement features"),
        )
        if not all(fits(name, code) for name, code, _ in codes):  # the schema requires all three
            item.missing("CustomsProcedureDetails", Message("export.procedures"))
            return
        node = item.child("cacdo:CustomsProcedureDetails")
        for name, code, code_list in codes:
            node.add(f"casdo:{name}", code, **self._list(code_list))

    def _document(self, node: Node, document: Document) -> None:
        code = document.national_code if self._own else ""
        code = code or self._tables.get(schema.DOCUMENT_TABLE).only_code(document.kind)
        name = f"{document.kind or 'document'} {document.number}"
        what = Message("export.eaeu_document_code", document=name)
        node.add("csdo:DocKindCode", code, what, **self._list("documents"))
        node.add("csdo:DocName", document.name or ("" if code or self._own else document.kind))
        node.add("csdo:DocId", document.number)
        node.add("csdo:DocCreationDate", document.date, Message("export.document_date", document=name))
        node.add("csdo:DocValidityDate", document.valid_until)

    def _country(self, node: Node, name: str, country: str, needed: Message) -> None:
        node.child(f"cacdo:{name}").add("casdo:CACountryCode", country, needed, **self._list("countries"))

    def _customs_value(self, node: Node, value: Money | None) -> None:
        needed = Message("export.customs_value") if self._direction == "import" else None
        self._money(node, "CustomsValueAmount", value if self._own else None, needed)

    def _money(self, node: Node, name: str, money: Money | None, needed: Message | None) -> None:
        currency = {"currencyCode": money.currency if money else "", **self._list("currencies", "currencyCodeListId")}
        node.add(f"casdo:{name}", money and plain(money.amount), needed, **currency)

    def _note_omissions(self) -> None:
        declaration, items = self._declaration, self._declaration.items
        charges = (declaration.valuation.freight, declaration.valuation.insurance, declaration.valuation.other_charges)
        omitted = {
            Message("export.charges"): any(charges),
            Message("export.unit_prices"): any(item.valuation.unit_price for item in items),
            Message("export.un_numbers"): any(item.dangerous for item in items),
            Message("export.producer_numbers"): any(item.producer.registration for item in items),
        }
        for what, present in omitted.items():
            if present:
                self._notes[Message("export.no_element", what=what)] = None
        if len(items) > 1 and declaration.gross_mass_kg and not all(item.gross_mass_kg for item in items):
            self._notes[Message("export.gross_sum", n=plain(declaration.gross_mass_kg))] = None


def _total(items: list[Item]) -> Money | None:
    values = [item.value for item in items if item.value is not None]
    if not values or len(values) < len(items) or len({value.currency for value in values}) > 1:
        return None
    return Money(sum((value.amount for value in values), Decimal(0)), values[0].currency)
