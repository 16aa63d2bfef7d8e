"""Writes the model as an R.055 draft.

A declaration of an EAEU country is written back in full. For another country's, the draft is the counterpart: it takes
the facts about the goods, and leaves out that country's procedure, offices, customs values and registrations.
The importer's profile may supply its own.
"""

import datetime
import re
import uuid
from collections import defaultdict
from decimal import Decimal

from comity._api.documents.formats.interface import DeclarationDraft, WriteOptions
from comity._api.documents.formats.model import Address, Declaration, Document, Item, Money, Party, Quantity, plain
from comity._api.documents.formats.profiles.completion import Completion, ProfileValues
from comity._api.documents.formats.r055 import schema
from comity._api.documents.formats.r055.profile import ADDRESS, MEASURE_UNIT, PROFILE
from comity._api.documents.formats.r055.tree import Node, Tree, fits
from comity._api.documents.formats.units import KILOGRAMS, amount_in
from comity._api.messages import Message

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
        self._completion = Completion(declaration, PROFILE, options.profiles)
        self._own = declaration.country in schema.MEMBER_STATES
        self._direction = self._draft_direction()
        self._notes: dict[Message, None] = {}
        self._asked_about: set[str] = set()
        self._item_containers = {number for item in declaration.items for number in item.containers}
        self._documents = self._documents_by_item()

    def write(self) -> DeclarationDraft:
        declaration, root = self._declaration, self._tree.root.complete_from(self._completion.whole)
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
        self._signatory(root.child("cacdo:SignatoryPersonV2Details"))
        self._note_omissions()
        notes, filled = (*self._completion.notes, *self._notes), tuple(self._completion.filled)
        return DeclarationDraft(self._tree.to_bytes(), tuple(self._tree.missing), notes, filled=filled)

    def _signatory(self, node: Node) -> None:
        signing = node.child("cacdo:SigningDetails")
        if self._created is None or not signing.in_profile("FullNameDetails/LastName"):
            node.missing("", Message("export.signatory"))
            return
        name = signing.child("ccdo:FullNameDetails")
        for part in ("FirstName", "MiddleName", "LastName"):
            name.add(f"csdo:{part}", "")
        signing.add("csdo:PositionName", "")
        today = signing.derived("SigningDate", self._created.date().isoformat(), Message("profile.draft_date"))
        signing.write("casdo:SigningDate", today)

    def _location(self, node: Node) -> None:
        if not node.add("casdo:GoodsLocationCode", "", **self._list("locations")):
            node.missing("", Message("export.location"))
            return
        for name in ("csdo:CustomsOfficeCode", "casdo:PlaceName", "casdo:CustomsControlZoneId"):
            node.add(name, "")
        node.child("cacdo:RegisterDocumentIdDetails").add("casdo:RegistrationNumberId", "")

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

    def _taxpayer_label(self) -> str:
        """Only Kazakhstan calls a firm's taxpayer number a BIN."""
        country = self._declaration.country if self._own else self._declaration.destination_country
        return "export.party_bin" if country == "KZ" else "export.party_taxpayer"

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
        self._location(node.child("cacdo:GoodsLocationDetails"))
        for number, item in enumerate(declaration.items, 1):
            profile = self._completion.item(item, number)
            self._item(node.child("cacdo:GDGoodsItemDetails", number).complete_from(profile), item, number)
        if not declaration.items:
            node.missing("GDGoodsItemDetails", Message("export.items"))
        if len(declaration.items) > 1 and not self._item_containers.issuperset(declaration.containers):
            unassigned = ", ".join(each for each in declaration.containers if each not in self._item_containers)
            node.missing("GDGoodsItemDetails/ContainerListDetails", Message("export.which_items", container=unassigned))

    def _party(self, node: Node, party: Party | None, role: str) -> None:
        if party is None and not node.in_profile("SubjectName"):
            node.missing("", _PARTIES[role])
            return
        party = party or Party()
        domestic = role != ("consignee" if self._direction == "export" else "consignor")
        name = " ".join((party.name or party.other_name).split())
        name = node.completed("SubjectName", name, provisional=not _CYRILLIC.search(name))
        node.write("csdo:SubjectName", name, Message("export.party_name", party=_PARTIES[role]))
        node.add("casdo:CAUniqueCustomsNumberId", party.customs_number if self._own else "")
        # The element is defined for the taxpayers of the member states only.
        is_taxpayer = self._own or domestic
        if party.business_number and not is_taxpayer:
            self._notes[Message("export.foreign_number", party=_PARTIES[role], number=party.business_number)] = None
        node.add(
            "csdo:TaxpayerId",
            party.business_number if is_taxpayer else "",
            Message(self._taxpayer_label(), party=_PARTIES[role]) if domestic else None,
        )
        self._address(node.child("ccdo:SubjectAddressDetails"), party.address, _PARTIES[role])
        if party.aeo_number and role != "payer" and fits("RegistrationNumberId", party.aeo_number):
            register = node.child("cacdo:RegisterDocumentIdDetails")
            register.add("csdo:UnifiedCountryCode", party.aeo_country, **self._list("countries"))
            register.add("casdo:RegistrationNumberId", party.aeo_number)
        elif party.aeo_number and role != "payer":
            node.missing("RegisterDocumentIdDetails", Message("export.aeo_number", aeo_number=party.aeo_number))

    def _address(self, node: Node, address: Address, party: Message) -> None:
        stated = {
            "RegionName": address.region,
            "CityName": address.city,
            "StreetName": address.street,
            "PostCode": address.postcode,
        }
        same_country = address.country in ("", node.in_profile("UnifiedCountryCode"))
        needed = Message("export.party_country", party=party)
        node.add("csdo:UnifiedCountryCode", address.country, needed, **self._list("countries"))
        # Parts of two addresses must not make a third.
        if (
            address.street
            or not same_country
            or any(text not in ("", node.in_profile(name)) for name, text in stated.items())
        ):
            node.complete_from(ProfileValues())
        for name in ADDRESS:
            street = Message("export.party_address", party=party) if name == "StreetName" else None
            node.add(f"csdo:{name}", stated.get(name), street)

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
        if not offices and not node.child("cacdo:BorderCustomsOfficeDetails").add("csdo:CustomsOfficeCode", ""):
            node.missing(
                "BorderCustomsOfficeDetails", Message("export.exit_office" if role == "exit" else "export.entry_office")
            )

    def _item(self, node: Node, item: Item, number: int) -> None:
        # Totals of the declaration are also those of its only item.
        whole = self._declaration if len(self._declaration.items) == 1 and not self._own else Declaration()
        member = next((each for each in schema.MEMBER_STATES if each in item.tariff_codes), "")
        code = item.tariff_codes.get(member) or item.hs6
        code = node.completed("CommodityCode", code, provisional=len(code) < 10)
        node.add("casdo:ConsignmentItemOrdinal", number)
        if node.write("csdo:CommodityCode", code, Message("export.tariff_code")) and len(code) < 10:
            node.missing("CommodityCode", Message("export.eaeu_code", code=code))
        self._description(node, item.description)
        self._mass(node, "UnifiedGrossMassMeasure", item.gross_mass_kg or whole.gross_mass_kg, Message("export.gross"))
        self._mass(
            node, "UnifiedNetMassMeasure", item.net_mass_kg or self._net_mass(item, whole), Message("export.net")
        )
        main, additional = self._quantities(node, item)
        for quantity in main:
            self._quantity(node.child("cacdo:GoodsMeasureDetails"), quantity)
        node.add("casdo:CommodityAddCode", item.tariff_extensions.get(member))
        for quantity in additional:
            self._quantity(node.child("cacdo:AddGoodsMeasureDetails"), quantity)
        group = node.child("cacdo:GoodsItemGroupDetails")
        if item.specification and not self._own:
            self._notes[Message("export.not_translated")] = None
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
            profile = self._completion.document(document)
            self._document(node.child("cacdo:PresentedDocDetails", position).complete_from(profile), document)
        if self._direction == "import":
            node.missing("CustomsPaymentDetails", Message("export.duties"))

    def _net_mass(self, item: Item, whole: Declaration) -> Decimal | None:
        masses = [each.amount * KILOGRAMS[each.unit] for each in item.quantities if each.unit in KILOGRAMS]
        exact = [mass for mass in masses if mass == round(mass, 6)]
        return whole.net_mass_kg or (exact[0] if exact and not self._own else None)

    def _description(self, node: Node, text: str) -> None:
        # Only a text in Cyrillic was written for the EAEU.
        is_foreign = not self._own and not node.in_profile("GoodsDescriptionText")
        text = node.completed("GoodsDescriptionText", text, provisional=not _CYRILLIC.search(text))
        lines = schema.split_lines(text, _MAX_DESCRIPTION_LINES)
        if len(lines) > _MAX_DESCRIPTION_LINES:
            node.missing("GoodsDescriptionText", Message("export.short_description", text=repr(text)))
            return
        for line in lines or [""]:
            node.write("casdo:GoodsDescriptionText", line, Message("export.description"))
        if lines and is_foreign:
            if not _CYRILLIC.search(text):
                node.missing("GoodsDescriptionText", Message("export.russian_description"))
            self._notes[Message("export.not_translated")] = None

    def _quantities(self, node: Node, item: Item) -> tuple[list[Quantity], list[Quantity]]:
        """Return the quantity in the tariff's supplementary unit, if it is known, and the additional ones."""
        units = self._tables.get(schema.UNIT_TABLE)
        quantities: list[Quantity] = []
        for each in item.quantities:
            if not units.to_national(each.unit):
                self._notes[Message("export.eaeu_unit", unit=each.unit, table=units.name)] = None
            elif self._own or (each.unit not in KILOGRAMS and all(each.unit != other.unit for other in quantities)):
                quantities.append(each)
        if code := node.in_profile(MEASURE_UNIT):
            main = self._quantity_in(node, code, item)
            additional = [each for each in quantities if self._unit_code(each.unit) != code]
        else:
            main = [each for each in quantities if each.kind == "supplementary" or not self._own][:1]
            additional = [each for each in quantities if not main or each is not main[0]]
            if main and not self._own:
                self._notes[Message("export.check_unit")] = None
            if not main and (lost := [each for each in item.quantities if not units.to_national(each.unit)]):
                stated = f"{plain(lost[0].amount)} {lost[0].unit}"
                node.missing("GoodsMeasureDetails", Message("export.eaeu_quantity", quantity=stated))
        if len(additional) > _MAX_ADDITIONAL_QUANTITIES:
            self._notes[Message("export.additional_quantities", limit=_MAX_ADDITIONAL_QUANTITIES)] = None
        return main, additional[:_MAX_ADDITIONAL_QUANTITIES]

    def _quantity_in(self, node: Node, code: str, item: Item) -> list[Quantity]:
        """Return the quantity in the profile's unit, or list it as missing."""
        units = self._tables.get(schema.UNIT_TABLE)
        amount = amount_in(code, units, item)
        if amount is None:
            node.missing("GoodsMeasureDetails", Message("profile.quantity_in", unit=code))
            return []
        node.completed(MEASURE_UNIT, "")
        return [Quantity(amount, units.to_standard(code))]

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
        node = item.child("cacdo:CustomsProcedureDetails")
        procedure = declaration.procedure if self._own else self._completion.whole.get("CustomsProcedureCode")
        codes = (
            ("CustomsProcedureCode", procedure, "procedures"),
            ("PreviousCustomsProcedureModeCode", declaration.previous_procedure if self._own else "", "procedures"),
            ("GoodsMoveFeatureCode", self._national("GoodsMoveFeatureCode"), "movement features"),
        )
        if not all(
            fits(name, code or node.in_profile(name)) for name, code, _ in codes
        ):  # the schema requires all three
            item.missing("CustomsProcedureDetails", Message("export.procedures"))
            return
        if not self._own:
            node.derived("CustomsProcedureCode", procedure, self._completion.whole.entries["CustomsProcedureCode"][1])
        for name, code, code_list in codes:
            node.add(f"casdo:{name}", code, **self._list(code_list))

    def _document(self, node: Node, document: Document) -> None:
        code = document.national_code if self._own else ""
        code = code or self._tables.get(schema.DOCUMENT_TABLE).only_code(document.kind)
        name = f"{document.kind or 'document'} {document.number}"
        # R.055 repeats a document under every item, but what it lacks is asked for once.
        is_first = name not in self._asked_about
        self._asked_about.add(name)
        what = Message("export.eaeu_document_code", document=name) if is_first else None
        node.add("csdo:DocKindCode", code, what, **self._list("documents"))
        code = code or node.in_profile("DocKindCode")
        node.add("csdo:DocName", document.name or ("" if code or self._own else document.kind))
        node.add("csdo:DocId", document.number)
        node.add(
            "csdo:DocCreationDate", document.date, Message("export.document_date", document=name) if is_first else None
        )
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
