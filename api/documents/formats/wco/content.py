"""Reads the parties, goods and transport of a WCO declaration into the model.

Masses and amounts are exact. Conflicting values for a single-valued field are reported as a problem, and none is
chosen. Missing and invalid fields are found later, as for every format.
"""

import re
from collections.abc import Callable
from decimal import Decimal

from comity._api.documents.formats.consistency import contradictions
from comity._api.documents.formats.model import DangerousGoods, Declaration, Document, Item, Money, Party
from comity._api.documents.formats.report import ValueDisposition
from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.field_locations import Ranks, elements_at
from comity._api.documents.formats.wco.mapping import ESCORT_PREFIX
from comity._api.documents.formats.xml import Element
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages import Message, message_of
from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_hs, parse_seal
from comity._contracts.kernel.identify import normalise_identifier, require_canonical
from comity._ledger.parsing.codes import code_digits
from comity._ledger.parsing.text import UnparsableInput

_TARIFF_TYPES = ("", "TSP", "SRZ", "HS")
_HS_DIGITS = 6
# The code lengths used in the corridor's countries and their neighbours. Any other length is an error.
_TARIFF_DIGITS = (_HS_DIGITS, 8, 10, 13)
# UN/ECE Recommendation 20 codes of mass, in grams.
_GRAMS = {"GRM": 1, "KGM": 1_000, "TNE": 1_000_000}
_DEFAULT_UNIT = "KGM"
_COUNTRY = re.compile("[A-Z]{2}")
# Certificate kinds by UN/EDIFACT 1001 code, with and without the category prefix that some services add.
_CERTIFICATES = {
    f"{category}{code}": certificate
    for code, certificate in (("851", "phytosanitary"), ("852", "health"), ("853", "veterinary"), ("861", "origin"))
    for category in ("", "N")
}


def checked(element: Element, to: str = "") -> str:
    """Return a text that is only compared. The report gives the mapping table's explanation."""
    return element.derive(to, "")


def checked_identifier(element: Element, text: str, parse: Callable[[str], object], to: str) -> str:
    """Return the text if it is a valid identifier. Otherwise record a problem and return ""."""
    try:
        return require_canonical(parse, text)
    except IdentifierError as error:
        element.fault(to, message_of(error))
        return ""


class ContentReader:
    def __init__(self, root: Element, head: Element) -> None:
        self._report = root.report
        self._head = head
        self._shipment = head.find("GoodsShipment")
        self._responsible_country = root.find("ResponsibleCountryCode")
        self._items = _numbered(self._shipment, "GovernmentAgencyGoodsItem")

    def read(self) -> Declaration:
        if not self._shipment:
            self._head.fault("items", Message("wco.no_shipment"))
        origin = self._origin()
        # The tariff is that of the country whose customs the document is for.
        country = next(filter(_COUNTRY.fullmatch, (self._responsible_country.text, origin)), "")
        declaration = Declaration(
            country=country,
            consignor=self._party("consignor", field_locations.CONSIGNOR),
            consignee=self._party("consignee", field_locations.CONSIGNEE),
            dispatch_country=origin,
            destination_country=self._destination(),
            gross_mass_kg=self._gross_mass_kg(),
            items=[self._item(item, index, country) for index, item in enumerate(self._items)],
            containers=self._containers(),
            value=_money(self._head.find("InvoiceAmount"), "value"),
            documents=self._documents(),
        )
        self._check_totals(declaration.items)
        self._transport()
        return declaration

    def _ranked_value(self, name: str, to: str, ranks: Ranks, read: Callable[[Element], str]) -> tuple[str, str]:
        """Return a field's value and path from the highest rank that has one. Conflicting values are a problem."""
        for paths in ranks:
            stated = [(text, at, path) for path in paths for at in elements_at(self._head, path) if (text := read(at))]
            if not stated:
                continue
            first, _, path = stated[0]
            for text, other, _ in stated[1:]:
                if text.casefold() != first.casefold():
                    other.fault(to, Message("wco.two_values", name=name, first=first, second=text))
                    return "", path
            if path.startswith(field_locations.ITEM) and len(stated) < len(self._items):
                self._report.note(
                    f"{to} is {first}: {len(stated)} of {len(self._items)} items give this value, and the others none"
                )
            return first, path
        return "", ""

    def _party(self, role: str, ranks: Ranks) -> Party:
        """A party that has no name is known by its identifier."""
        to = f"{role}.name"
        name, path = self._ranked_value(role, to, ranks, lambda at: at.find("Name").take(to) or at.find("ID").take(to))
        if name and path in field_locations.IMPORTER:
            self._report.note(f"{to} is the importer: the document names no other consignee")
        return Party(name)

    def _origin(self) -> str:
        to = "dispatch_country"
        country, path = self._ranked_value("origin", to, field_locations.ORIGIN, lambda at: at.take(to))
        if not path and (country := self._responsible_country.take(to)):
            self._report.note(f"{to} is {country}, the responsible country, because there is no ExportCountry")
        return country

    def _destination(self) -> str:
        to = "destination_country"
        country, path = self._ranked_value("destination", to, field_locations.DESTINATION, lambda at: at.take(to))
        if country and "Address" in path:
            party = "importer" if "Importer" in path else "consignee"
            self._report.note(f"{to} is {country}, the {party}'s country, because there is no Destination")
        return country

    def _gross_mass_kg(self) -> Decimal | None:
        """Return the gross mass of the whole. Those of the items are only added up."""
        to, total = "gross_mass_kg", self._head.find("TotalGrossMassMeasure")
        parts = [item.find("Commodity").find("GoodsMeasure").find("GrossMassMeasure") for item in self._items]
        total_g = _mass_g(total, to)
        known_g = [mass_g for each in parts if (mass_g := _mass_g(each, to)) is not None]
        sum_g, is_complete = sum(known_g), len(known_g) == len(parts)
        if any(each.fate is ValueDisposition.FAULT for each in (total, *parts)):
            return None
        if total_g is not None and (sum_g > total_g or (is_complete and sum_g < total_g)):
            total.fault(to, Message("wco.mass_sum", expected=sum_g, got=total_g))
            return None
        if total_g is None and not is_complete:
            self._report.problem(Message("wco.gross_masses", count=len(parts), got=len(known_g)), to)
            return None
        return _kilograms(total_g or sum_g)

    def _item(self, element: Element, index: int, country: str) -> Item:
        at, commodity = f"items[{index}]", element.find("Commodity")
        net = commodity.find("GoodsMeasure").find("NetNetWeightMeasure")
        net_g = _mass_g(net, f"{at}.net_mass_kg")
        if not net_g and net.fate is not ValueDisposition.FAULT:
            net.fault(f"{at}.net_mass_kg", Message("wco.no_net_mass"))
        code = _tariff_code(commodity, f"{at}.hs")[: None if country else _HS_DIGITS]
        counts = (each.find("QuantityQuantity").integer(f"{at}.packages") for each in _numbered(element, "Packaging"))
        packages = [each for each in counts if each is not None]
        price, statistical = (
            commodity.find("InvoiceLine").find("ItemChargeAmount"),
            element.find("StatisticalValueAmount"),
        )
        if not price.text:
            self._report.uninvoiced_items.add(index)
        return Item(
            description=commodity.find("Description").take(f"{at}.description"),
            hs=code,
            tariff_codes={country: code} if len(code) > _HS_DIGITS else {},
            net_mass_kg=_kilograms(net_g),
            packages=sum(packages) if packages else None,
            dangerous=_dangerous(commodity, f"{at}.dangerous"),
            value=_money(price if price.text else statistical, f"{at}.value"),
        )

    def _containers(self) -> list[str]:
        """Return the containers of the shipment and of its items, each once. Their seals are for the escort."""
        positions: dict[str, int] = {}
        seals: dict[str, dict[str, None]] = {}
        parents = [
            each for path in field_locations.CONTAINERS for each in elements_at(self._head, path.rpartition("/")[0])
        ]
        equipment = [each for parent in parents for each in _numbered(parent, "TransportEquipment")]
        for element in equipment:
            container = _container(element.find("ID"), positions)
            for mark in (seal.find("ID") for seal in _numbered(element, "Seal")):
                if mark.take(f"{ESCORT_PREFIX}seals"):
                    seals.setdefault(container, {})[mark.text] = None
                    try:
                        parse_seal(mark.text)
                    except IdentifierError as error:
                        self._report.note(f"{mark.path}, line {mark.line}: {error}")
        code = self._shipment.find("Consignment").find("ContainerCode")
        if checked(code) == "0" and positions:
            code.fault("containers", Message("wco.unexpected_containers", got=len(positions)))
        if code.text == "1" and not equipment:
            code.fault("containers", Message("wco.no_containers"))
        if seals:
            self._report.escort["seals"] = {container: list(marks) for container, marks in seals.items()}
        return list(positions)

    def _documents(self) -> list[Document]:
        """Return each document once. One without a number is dropped."""
        positions: dict[tuple[str, str], int] = {}
        for element in (each for path in field_locations.DOCUMENTS for each in elements_at(self._head, path)):
            number, parts = element.find("ID"), (element.find("CategoryCode"), element.find("TypeCode"))
            kind = "".join(part.text for part in parts)
            if number.text:
                at = f"documents[{positions.setdefault((kind, number.text), len(positions))}]"
                number.take(f"{at}.number")
                for part in parts:
                    part.take(f"{at}.kind")
            elif kind:
                element.skip("the document has no number")
                name = (
                    Message("wco.certificate", kind=_CERTIFICATES[kind], name=kind)
                    if kind in _CERTIFICATES
                    else kind[:80]
                )
                self._report.drop_document(name, Message("import.no_number"))
        return [Document(kind, number, certificate=_CERTIFICATES.get(kind, "")) for kind, number in positions]

    def _check_totals(self, items: list[Item]) -> None:
        count = self._head.find("GoodsItemQuantity")
        if (declared := count.integer("")) not in (None, len(items)):
            count.fault("items", Message("wco.item_count", declared=declared, got=len(items)))
        # The content does not get this total, so no later check can compare it.
        packages = self._head.find("TotalPackageQuantity").integer("")
        for warning in contradictions(Declaration(packages=packages, items=[Item(packages=i.packages) for i in items])):
            self._report.warn(warning)

    def _transport(self) -> None:
        head, consignment = self._head, self._shipment.find("Consignment")
        location = consignment.find("GoodsLocation")
        place, country = (
            _for_escort(location.find("Name"), "goods_location"),
            checked(location.find("Address").find("CountryCode")),
        )
        stops = _numbered(head.find("Consignment"), "Itinerary")
        means = {
            "border_transport": head.find("BorderTransportMeans"),
            "departure_transport": consignment.find("DepartureTransportMeans"),
        }
        found = {
            **{to: {each.name: each.text for each in at.children if _for_escort(each, to)} for to, at in means.items()},
            "exit_office": _for_escort(head.find("ExitOffice").find("ID"), "exit_office"),
            "goods_location": f"{country}{place}" if place and len(place) != 5 else place,
            "routing_countries": [
                code for each in stops if (code := _for_escort(each.find("RoutingCountryCode"), "routing_countries"))
            ],
        }
        self._report.escort |= {name: value for name, value in found.items() if value}


def _for_escort(element: Element, name: str) -> str:
    return element.take(ESCORT_PREFIX + name)


def _numbered(parent: Element, name: str) -> list[Element]:
    """Return the children of this name, and note those whose SequenceNumeric is not their position."""
    children = parent.find_all(name)
    for position, number in enumerate((each.find("SequenceNumeric") for each in children), 1):
        if number.derive("", "counts from 1") and number.text.lstrip("0") != str(position):
            parent.report.note(f"{number.path}, line {number.line}: counts {number.text}, expected {position}")
    return children


def _container(element: Element, positions: dict[str, int]) -> str:
    """Return a container's number, which may be written with spaces, and give a new one the next position."""
    try:
        number = element.text and normalise_identifier(parse_container, element.text)
    except IdentifierError as error:
        element.fault(f"containers[{len(positions)}]", message_of(error))
        return element.text
    if number:
        element.take(f"containers[{positions.setdefault(number, len(positions))}]")
    return number


def _dangerous(commodity: Element, to: str) -> DangerousGoods | None:
    """Documents may omit the leading zeros of a UN number, and may repeat it."""
    first = ""
    for element in (each.find("UNDGID") for each in commodity.find_all("DangerousGoods")):
        number = element.take(to) and element.text.upper().removeprefix("UN").strip().rjust(4, "0")
        if number == "0000":
            element.fault(to, Message("wco.un_zero"))
            return None
        if first and number and number != first:
            element.fault(to, Message("wco.two_un_numbers", first=first, second=number))
        first = first or number
    return DangerousGoods(first) if first else None


def _tariff_code(commodity: Element, to: str) -> str:
    """Return the longest tariff code of an item. National additional codes of other types are skipped."""
    codes: list[tuple[Element, str]] = []
    for classification in commodity.find_all("Classification"):
        type_code, element = classification.find("IdentificationTypeCode"), classification.find("ID")
        if type_code.text not in _TARIFF_TYPES:
            classification.skip("a national addition to the tariff code")
            continue
        checked(type_code)
        try:
            codes += [(element, code_digits(element.text, _TARIFF_DIGITS))] if element.take(to) else []
        except UnparsableInput as error:
            element.fault(to, message_of(error.message))
            return ""
    longest = max((digits for _, digits in codes), key=len, default="")
    for element, digits in codes:
        if digits[:_HS_DIGITS] != codes[0][1][:_HS_DIGITS]:
            element.fault(to, Message("wco.two_tariff_codes", first=codes[0][1], second=digits))
            return ""
        if not longest.startswith(digits):
            element.skip(f"an item has one national tariff code, in this case {longest}")
    return longest if codes and checked_identifier(codes[0][0], longest[:_HS_DIGITS], parse_hs, to) else ""


def _mass_g(element: Element, to: str) -> int | None:
    if (amount := element.decimal(to)) is None:
        return None
    unit = checked(element.attribute("unitCode"), to) or _DEFAULT_UNIT
    if unit not in _GRAMS:
        element.fault(to, Message("wco.mass_unit", choices=", ".join(_GRAMS), got=f"{unit!r:.40}"))
    elif amount * _GRAMS[unit] % 1:
        element.fault(to, Message("wco.whole_grams", got=element.text, unit=unit))
    else:
        return int(amount * _GRAMS[unit])
    return None


def _kilograms(mass_g: int | None) -> Decimal | None:
    return Decimal(mass_g) / _GRAMS["KGM"] if mass_g else None


def _money(element: Element, to: str) -> Money | None:
    if (amount := element.decimal(to)) is None:
        return None
    currency = element.attribute("currencyID").take(to)
    digits = MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)
    if not re.fullmatch("[A-Z]{3}", currency):
        element.fault(to, Message("wco.currency", got=f"{currency!r:.40}"))
    elif amount.scaleb(digits) % 1:
        element.fault(to, Message("wco.amount_digits", limit=digits, currency=currency, got=element.text))
    else:
        return Money(amount, currency)
    return None
