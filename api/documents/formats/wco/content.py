"""Reads the content of a declaration from the elements of its WCO document.

Masses and amounts are exact. Conflicting values for a single-valued field are reported as a problem, and none is
chosen.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any

from comity._api.documents.formats import model
from comity._api.documents.formats.consistency import contradictions
from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.import_report import ValueTracker
from comity._api.documents.formats.wco.mapping import ValueDisposition
from comity._api.documents.formats.wco.units import MeasureError, amount, count, mass_g
from comity._api.documents.formats.wco.xml_reader import Element
from comity._api.messages import Message, message_of
from comity._contracts.declaration.content_schemas import MAX_LISTED_ITEMS
from comity._contracts.kernel.dangerous_goods import parse_un_number
from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_country, parse_hs, parse_seal
from comity._contracts.kernel.identify import normalise_identifier, require_canonical
from comity._ledger.parsing.codes import code_digits
from comity._ledger.parsing.text import UnparsableInput

TARIFF_TYPES = ("", "TSP", "SRZ", "HS")
HS_DIGITS = 6
# The code lengths used in the corridor's countries and their neighbours. Any other length is an error.
TARIFF_DIGITS = (HS_DIGITS, 8, 10, 13)

_COUNTRY = re.compile("[A-Z]{2}")
# Certificate kinds by UN/EDIFACT 1001 code, with and without the category prefix that some services add.
_CERTIFICATES = {
    f"{category}{code}": certificate
    for code, certificate in (("851", "phytosanitary"), ("852", "health"), ("853", "veterinary"), ("861", "origin"))
    for category in ("", "N")
}

Payload = dict[str, Any]


def checked_identifier(
    leaves: ValueTracker, element: Element | None, text: str, parse: Callable[[str], object], to: str
) -> str:
    """Return the text if it is a valid identifier. Otherwise record a problem and return ""."""
    try:
        return require_canonical(parse, text)
    except IdentifierError as error:
        leaves.fault(element, to, message_of(error))
        return ""


class ContentReader:
    """Reads the content of one declaration, and records problems in the import report."""

    def __init__(
        self,
        leaves: ValueTracker,
        root: Element,
        declaration: Element,
        files: Mapping[str, bytes],
    ) -> None:
        self._tariff_country = ""
        self._leaves = leaves
        self._root = root
        self._declaration = declaration
        self._files = files
        self._items = 0
        # The names of the supplied files that match a declared document.
        self.used_files: set[str] = set()
        self.escort: dict[str, Any] = {}
        self.notes: list[str] = []
        self.warnings: dict[Message, None] = {}
        self.uninvoiced_items: set[int] = set()

    def content(self) -> Payload:
        declaration, leaves = self._declaration, self._leaves
        shipment = leaves.one(declaration, "GoodsShipment")
        if shipment is None:
            leaves.fault(declaration, "content", Message("wco.no_shipment"))
            return {}
        items = shipment.named("GovernmentAgencyGoodsItem")
        self._items = len(items)
        if self._items > MAX_LISTED_ITEMS:
            leaves.fault(
                items[MAX_LISTED_ITEMS],
                "content.goods",
                Message("wco.item_limit", limit=MAX_LISTED_ITEMS, got=self._items),
            )
            items = items[:MAX_LISTED_ITEMS]
        content: Payload = {
            "consignor": self._party("consignor", field_locations.CONSIGNOR),
            "consignee": self._party("consignee", field_locations.CONSIGNEE),
            "origin": self._origin(),
        }
        # The tariff is that of the country whose customs the document is for.
        responsible = leaves.value(leaves.one(self._root, "ResponsibleCountryCode"))
        self._tariff_country = responsible if _COUNTRY.fullmatch(responsible) else content["origin"]
        content |= {
            "destination": self._destination(),
            "gross_mass_g": self._gross_mass_g(items),
            "goods": self._goods(items),
            "containers": self._containers(shipment),
            "value": self._value("content.value", leaves.one(declaration, "InvoiceAmount")),
        }
        documents = self._documents()
        if documents:
            content["documents"] = documents
        self._check_totals(content, items)
        self._transport(shipment)
        return {name: value for name, value in content.items() if value not in ("", None)}

    def _ranked_value(
        self, name: str, ranks: field_locations.Ranks, read: Callable[[Element, int], str]
    ) -> tuple[str, Element | None]:
        """Return a field's value and element from the highest rank that has one. Conflicting values are a problem."""
        to = f"content.{name}"
        for rank, paths in enumerate(ranks):
            stated = [(text, at) for path in paths for at in self._at(path) if (text := read(at, rank))]
            if not stated:
                continue
            first, at = stated[0]
            for text, other in stated[1:]:
                if text.casefold() != first.casefold():
                    self._leaves.fault(other, to, Message("wco.two_values", name=name, first=first, second=text))
                    return "", at
            if field_locations.ITEM in at.pattern and len(stated) < self._items:
                self.notes.append(
                    f"{to} is {first}: {len(stated)} of {self._items} items give this value, and the others none"
                )
            return first, at
        return "", None

    def _at(self, path: str) -> list[Element]:
        return self._leaves.at(self._declaration, path)

    def _party(self, name: str, ranks: field_locations.Ranks) -> str:
        """Return the name of a party, or its identifier if it has no name."""
        leaves, to = self._leaves, f"content.{name}"

        def read(party: Element, _: int) -> str:
            texts = (leaves.take(leaves.one(party, child), ValueDisposition.COMMERCIAL, to) for child in ("Name", "ID"))
            return next(filter(None, texts), "")

        text, party = self._ranked_value(name, ranks, read)
        if party is None:
            leaves.fault(None, to, Message("wco.no_party", name=name))
        elif text and party.name == "Importer":
            self.notes.append(f"{to} is the importer: the document names no other consignee")
        return text

    def _country(self, name: str, ranks: field_locations.Ranks, second: str) -> tuple[str, Element | None]:
        """Return a country and its element. A lower-ranked element is reported as a fallback, with the text
        `second`.
        """
        leaves, to = self._leaves, f"content.{name}"

        def read(element: Element, rank: int) -> str:
            return leaves.take(
                element, ValueDisposition.CHECK if rank else ValueDisposition.FIELD, f"{to}{second}" if rank else to
            )

        text, element = self._ranked_value(name, ranks, read)
        return (checked_identifier(leaves, element, text, parse_country, to) if text else ""), element

    def _origin(self) -> str:
        leaves, to = self._leaves, "content.origin"
        text, element = self._country("origin", field_locations.ORIGIN, "")
        if element is not None:
            return text
        element = leaves.one(self._root, "ResponsibleCountryCode")
        text = leaves.take(element, ValueDisposition.CHECK, f"{to}, because there is no ExportCountry")
        if text:
            self.notes.append(f"{to} is {text}, the responsible country, because there is no ExportCountry")
            return checked_identifier(leaves, element, text, parse_country, to)
        leaves.fault(None, to, Message("wco.no_export_country"))
        return ""

    def _destination(self) -> str:
        text, element = self._country("destination", field_locations.DESTINATION, ", because there is no Destination")
        if element is None:
            self._leaves.fault(None, "content.destination", Message("wco.no_destination"))
        elif text and "Address" in element.pattern:
            party = "importer" if "Importer" in element.pattern else "consignee"
            self.notes.append(f"content.destination is {text}, the {party}'s country, because there is no Destination")
        return text

    def _mass_g(self, element: Element | None, to: str) -> int | None:
        text = self._leaves.take(element, ValueDisposition.FIELD, to)
        if element is None or not text:
            return None
        unit = self._leaves.take(element, ValueDisposition.CHECK, "the unit of the mass", "unitCode")
        try:
            return mass_g(text, unit)
        except MeasureError as error:
            self._leaves.fault(element, to, message_of(error))
            return None

    def _gross_mass_g(self, items: list[Element]) -> int | None:
        leaves, to = self._leaves, "content.gross_mass_g"
        faults = len(leaves.problems)
        total = self._mass_g(leaves.one(self._declaration, "TotalGrossMassMeasure"), to)
        measured = [
            self._mass_g(leaves.one(item, "Commodity", "GoodsMeasure", "GrossMassMeasure"), to) for item in items
        ]
        known = [each for each in measured if each is not None]
        if len(leaves.problems) > faults:
            return None
        if total is not None and (sum(known) > total or (len(known) == len(items) and sum(known) < total)):
            element = leaves.one(self._declaration, "TotalGrossMassMeasure")
            leaves.fault(element, to, Message("wco.mass_sum", expected=sum(known), got=total))
            return None
        if total is None and (not known or len(known) != len(items)):
            leaves.fault(None, to, Message("wco.gross_masses", count=len(items), got=len(known)))
            return None
        return sum(known) if total is None else total

    def _goods(self, items: list[Element]) -> list[Payload]:
        leaves = self._leaves
        if not items:
            leaves.fault(None, "content.goods", Message("wco.no_item"))
        goods = []
        for index, item in enumerate(items):
            to = f"content.goods[{index}]"
            self._sequence(item, index)
            commodity = leaves.one(item, "Commodity")
            description = leaves.take(
                leaves.one(commodity, "Description"), ValueDisposition.COMMERCIAL, f"{to}.description"
            )
            if not description:
                leaves.fault(item, f"{to}.description", Message("wco.no_description"))
            net = leaves.one(commodity, "GoodsMeasure", "NetNetWeightMeasure")
            net_g = self._mass_g(net, f"{to}.mass_g")
            if net_g is None and (net is None or not net.text.strip()):
                leaves.fault(item, f"{to}.mass_g", Message("wco.no_net_mass"))
            code = self._tariff_code(item, commodity, to)
            national = len(code) > HS_DIGITS
            one: Payload = {
                "hs": code if len(code) == 10 else code[:HS_DIGITS],
                "tariff_codes": [{"country": self._tariff_country, "code": code}] if national else None,
                "description": description,
                "mass_g": net_g,
                "packages": self._packages(item, to),
                "dangerous": self._dangerous(commodity, f"{to}.dangerous.un"),
                "value": self._value(
                    f"{to}.value",
                    leaves.one(commodity, "InvoiceLine", "ItemChargeAmount"),
                    leaves.one(item, "StatisticalValueAmount"),
                ),
            }
            goods.append({name: value for name, value in one.items() if value not in ("", None)})
        return goods

    def _dangerous(self, commodity: Element | None, to: str) -> Payload | None:
        """Return the UN number of dangerous goods. Documents may omit its leading zeros, and may repeat it."""
        leaves, numbers = self._leaves, list[str]()
        for goods in [] if commodity is None else commodity.named("DangerousGoods"):
            element = leaves.one(goods, "UNDGID")
            text = leaves.take(element, ValueDisposition.FIELD, to).upper().removeprefix("UN").strip().rjust(4, "0")
            if element is None or not element.text.strip():
                continue
            if text == "0000":
                leaves.fault(element, to, Message("wco.un_zero"))
                return None
            number = checked_identifier(leaves, element, text, parse_un_number, to)
            if number and numbers and number != numbers[0]:
                leaves.fault(element, to, Message("wco.two_un_numbers", first=numbers[0], second=number))
            numbers += [number] if number else []
        return {"un": numbers[0]} if numbers else None

    def _tariff_code(self, item: Element, commodity: Element | None, to: str) -> str:
        """Return the longest tariff code of an item. National additional codes of other types are skipped."""
        leaves, codes = self._leaves, []
        for classification in [] if commodity is None else commodity.named("Classification"):
            type_code, identifier = (
                leaves.one(classification, "IdentificationTypeCode"),
                leaves.one(classification, "ID"),
            )
            if type_code is not None and type_code.text.strip() not in TARIFF_TYPES:
                leaves.pass_over(identifier, "a national addition to the tariff code")
                leaves.pass_over(type_code, "a national addition to the tariff code")
                continue
            leaves.take(type_code, ValueDisposition.CHECK, "a tariff code")
            text = leaves.take(identifier, ValueDisposition.FIELD, f"{to}.hs")
            if identifier is not None and text:
                codes.append(identifier)
        if not codes:
            leaves.fault(item, f"{to}.hs", Message("wco.no_tariff_code"))
            return ""
        shared = [self._kept_digits(code, f"{to}.hs") for code in codes]
        if not all(shared):
            return ""
        for code, digits in zip(codes, shared, strict=True):
            if digits[:HS_DIGITS] != shared[0][:HS_DIGITS]:
                leaves.fault(code, f"{to}.hs", Message("wco.two_tariff_codes", first=shared[0], second=digits))
                return ""
        longest = max(shared, key=len)
        for code, digits in zip(codes, shared, strict=True):
            if not longest.startswith(digits):
                leaves.pass_over(code, f"an item has one national tariff code, in this case {longest}")
        return longest if checked_identifier(leaves, codes[0], longest[:HS_DIGITS], parse_hs, f"{to}.hs") else ""

    def _kept_digits(self, element: Element, to: str) -> str:
        """Return the digits of a tariff code that the contract can store. If invalid, record a problem and return
        "".
        """
        leaf = self._leaves.leaf(element)
        if leaf is None:
            return ""
        try:
            digits = code_digits(leaf.value, TARIFF_DIGITS)
        except UnparsableInput as error:
            self._leaves.fault(element, to, message_of(error.message))
            return ""
        if self._tariff_country:
            return digits
        if len(digits) > HS_DIGITS:
            leaf.why = f"the first {HS_DIGITS} digits; {digits[HS_DIGITS:]} is a national subdivision"
        return digits[:HS_DIGITS]

    def _packages(self, item: Element, to: str) -> int | None:
        total = None
        for index, packaging in enumerate(item.named("Packaging")):
            self._sequence(packaging, index)
            number = self._count(
                self._leaves.one(packaging, "QuantityQuantity"), ValueDisposition.FIELD, f"{to}.packages"
            )
            total = total if number is None else (total or 0) + number
        return total

    def _containers(self, shipment: Element) -> list[str]:
        """Return the containers of the shipment and of its items, without duplicates."""
        leaves = self._leaves
        containers: dict[str, int] = {}  # number -> its place in the list
        seals: dict[str, list[str]] = {}
        for path in field_locations.CONTAINERS:
            for equipment in self._at(path):
                self._sequence(equipment, equipment.number - 1)
                container = self._container(leaves.one(equipment, "ID"), containers)
                for number, seal in enumerate(equipment.named("Seal")):
                    self._sequence(seal, number)
                    identifier = leaves.one(seal, "ID")
                    mark = leaves.take(identifier, ValueDisposition.ESCORT, "seals")
                    if mark and mark not in seals.setdefault(container, []):
                        seals[container].append(mark)
                        self._note_if_invalid(mark, parse_seal, identifier)
        code = leaves.one(leaves.one(shipment, "Consignment"), "ContainerCode")
        declared = leaves.take(code, ValueDisposition.CHECK, "1: there are containers, 0: there are none")
        if declared == "0" and containers:
            leaves.fault(code, "content.containers", Message("wco.unexpected_containers", got=len(containers)))
        if declared == "1" and not any(map(self._at, field_locations.CONTAINERS)):
            leaves.fault(code, "content.containers", Message("wco.no_containers"))
        if seals:
            self.escort["seals"] = seals
        return list(containers)

    def _container(self, element: Element | None, containers: dict[str, int]) -> str:
        """Parse a container number, which may contain spaces, and add it to `containers` if it is new."""
        to = f"content.containers[{len(containers)}]"
        text = self._leaves.take(element, ValueDisposition.FIELD, to)
        if element is None or not text:
            return ""
        try:
            number = normalise_identifier(parse_container, text)
        except IdentifierError as error:
            self._leaves.fault(element, to, message_of(error))
            return text
        if number in containers:
            self._leaves.take(element, ValueDisposition.FIELD, f"content.containers[{containers[number]}]")
        else:
            containers[number] = len(containers)
        return number

    def _documents(self) -> list[Payload]:
        """Return each document once. One that has neither a number nor a file is dropped.

        A file is given by the document's number, or by kind and number, as N380/1: two kinds may have the same numbers.
        """
        leaves = self._leaves
        documents: dict[tuple[str, str, bytes], Payload] = {}
        of_file: dict[str, list[str]] = {}
        for document in [each for path in field_locations.DOCUMENTS for each in self._at(path)]:
            identifier = leaves.one(document, "ID")
            parts = [leaves.one(document, name) for name in ("CategoryCode", "TypeCode")]
            number = "" if identifier is None else identifier.text.strip()
            name = f"{''.join(part.text.strip() for part in parts if part is not None)}/{number}"
            file = next((each for each in (name, number) if each in self._files), None)
            if file is None and not number:
                for element in (identifier, *parts):
                    leaves.pass_over(element, "a document is kept with its number or its file, and has neither")
                self._warn_of_dropped(name.strip("/"))
                continue
            to = f"content.documents[{len(documents)}]"
            kind = "".join(leaves.take(part, ValueDisposition.COMMERCIAL, f"{to}.kind") for part in parts)
            leaves.take(identifier, ValueDisposition.COMMERCIAL, f"{to}.number")
            sha256 = b"" if file is None else self._files[file]
            found: Payload = {"kind": kind or "document", "number": number}
            found |= {"sha256": sha256} if sha256 else {}
            if kind in _CERTIFICATES:
                found["certificate"] = _CERTIFICATES[kind]
            if documents.setdefault((kind, number, sha256), found) is found and file is not None:
                of_file.setdefault(file, []).append(name)
        for file, names in of_file.items():
            if len(names) > 1:
                what = Message("wco.ambiguous_file", file=file, names=list(names))
                leaves.fault(None, "content.documents", what)
        self.used_files = set(of_file)
        return list(documents.values())

    def _warn_of_dropped(self, name: str) -> None:
        if not name:
            return
        certificate = _CERTIFICATES.get(name.partition("/")[0])
        what = Message("wco.certificate", kind=certificate, name=f"{name:.80}") if certificate else f"{name:.80}"
        self.warnings[Message("import.document_dropped", name=what, why=Message("import.no_number"))] = None

    # Consistency checks, and data for the escort plan.

    def _check_totals(self, content: Payload, items: list[Element]) -> None:
        leaves, goods, why = self._leaves, content["goods"], "compared with content.goods"
        element = leaves.one(self._declaration, "GoodsItemQuantity")
        declared = self._count(element, ValueDisposition.CHECK, why)
        if declared not in (None, self._items):
            leaves.fault(element, "content.goods", Message("wco.item_count", declared=declared, got=self._items))
        packages = self._count(leaves.one(self._declaration, "TotalPackageQuantity"), ValueDisposition.CHECK, why)
        # The content has no place for this total, so no later check can compare it.
        counts = [model.Item(packages=each.get("packages")) for each in goods]
        self.warnings |= dict.fromkeys(contradictions(model.Declaration(packages=packages, items=counts)))
        for position, item in enumerate(items):
            if not leaves.value(leaves.one(item, "Commodity", "InvoiceLine", "ItemChargeAmount")):
                self.uninvoiced_items.add(position)

    def _value(self, to: str, *elements: Element | None) -> Payload | None:
        """Return the exact amount of the first element that has one, and ignore the others."""
        leaves = self._leaves
        for element in elements:
            text = leaves.take(element, ValueDisposition.COMMERCIAL, to)
            if element is None or not text:
                continue
            currency = leaves.take(element, ValueDisposition.COMMERCIAL, to, "currencyID")
            try:
                return amount(text, currency)
            except MeasureError as error:
                leaves.fault(element, to, message_of(error))
                return None
        return None

    def _transport(self, shipment: Element) -> None:
        leaves = self._leaves
        consignment = leaves.one(shipment, "Consignment")
        whole = leaves.one(self._declaration, "Consignment")
        for parent, name, to in (
            (self._declaration, "BorderTransportMeans", "border_transport"),
            (consignment, "DepartureTransportMeans", "departure_transport"),
        ):
            means = leaves.one(parent, name)
            found = (
                {} if means is None else {e.name: leaves.take(e, ValueDisposition.ESCORT, to) for e in means.children}
            )
            if any(found.values()):
                self.escort[to] = {key: value for key, value in found.items() if value}
        office = leaves.take(leaves.one(self._declaration, "ExitOffice", "ID"), ValueDisposition.ESCORT, "exit_office")
        location = leaves.one(consignment, "GoodsLocation")
        place = leaves.take(leaves.one(location, "Name"), ValueDisposition.ESCORT, "goods_location")
        country = leaves.take(
            leaves.one(location, "Address", "CountryCode"), ValueDisposition.CHECK, "country of the goods' location"
        )
        countries = []
        for index, itinerary in enumerate([] if whole is None else whole.named("Itinerary")):
            self._sequence(itinerary, index)
            code = leaves.take(
                leaves.one(itinerary, "RoutingCountryCode"), ValueDisposition.ESCORT, "routing_countries"
            )
            countries += [code] if code else []
        escort_fields = {
            "exit_office": office,
            "goods_location": f"{country}{place}" if place and len(place) != 5 else place,
            "routing_countries": countries,
        }
        self.escort.update({name: value for name, value in escort_fields.items() if value})

    def _sequence(self, element: Element, index: int) -> None:
        number = self._leaves.one(element, "SequenceNumeric")
        text = self._leaves.take(number, ValueDisposition.CHECK, "counts from 1")
        if number is not None and text and text.lstrip("0") != str(index + 1):
            self.notes.append(f"{number.path}, line {number.line}: counts {text}, expected {index + 1}")

    def _count(self, element: Element | None, fate: ValueDisposition, to: str) -> int | None:
        text = self._leaves.take(element, fate, to)
        if element is None or not text:
            return None
        try:
            return count(text)
        except MeasureError as error:
            self._leaves.fault(element, to if fate is ValueDisposition.FIELD else "", message_of(error))
            return None

    def _note_if_invalid(self, text: str, parse: Callable[[str], object], element: Element | None) -> None:
        try:
            parse(text)
        except IdentifierError as error:
            where = "" if element is None else f"{element.path}, line {element.line}: "
            self.notes.append(f"{where}{error}")
