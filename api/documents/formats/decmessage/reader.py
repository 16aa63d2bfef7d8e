"""Reads a `DecMessage`: import or export, with the codes of before or after August 2018, bare or in a wrapper.

### Reading a DecMessage

China's `DecMessage` states up to three quantities for an item. Comity takes the item's net mass from one that is a
mass, or from the header if there is only one item. Otherwise the item has no net mass. Elements that only China needs
are kept as sealed national fields, and are written again when you export a `DecMessage`.

A `DecMessage` has a code for the foreign party. Firms put tax numbers there, so Comity seals it. The exception is the
number of an authorised economic operator (AEO), which must stay readable. Comity recognises AEO numbers only in forms
such as `AEOKZ0042`, `DEAEOC123` and `KZ/0042/3`. Give any other with
`--set consignee.aeo_number=NUMBER --set consignee.aeo_country=CODE`.

Files of before August 2018 lack the foreign party. Give it with `--set consignee.name=NAME`, or `consignor.name` for an
import.
"""

import re
from collections.abc import Iterable
from decimal import Decimal

from comity._api.documents.formats import model, xml
from comity._api.documents.formats.countries import COUNTRY_CODES
from comity._api.documents.formats.decmessage import form
from comity._api.documents.formats.decmessage.form import CHINA, national_name
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.report import Report, ValueDisposition
from comity._api.documents.formats.units import KILOGRAMS
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message, message_of
from comity._contracts.declaration.newest import MAX_DESCRIPTION_CHARS, MAX_NATIONAL_FIELDS
from comity._contracts.kernel.identifiers import IdentifierError, parse_cn_number
from comity._contracts.kernel.identify import normalise_identifier
from comity._ledger.parsing.codes import code_digits, normalise_code
from comity._ledger.parsing.text import UnparsableInput

_CERTIFICATES = {
    model.PHYTOSANITARY_CERTIFICATE: "phytosanitary",
    model.VETERINARY_CERTIFICATE: "veterinary",
    model.CERTIFICATE_OF_ORIGIN: "origin",
    "certificate of conformity": "conformity",
}
_UCR = re.compile(r"(?<![A-Za-z])UCR ?[:：] ?([A-Z0-9/-]{1,35})(?![A-Za-z0-9/-])[;；]? ?")
# What programs write into an element that they do not fill.
_PLACEHOLDER = re.compile(r"None|null|NULL|#+")
_PLACEHOLDER_REASON = "a placeholder"
_ZERO = "zero stands for no value"
# An AEO number cannot be sealed, so a code counts as one only if it says so, or has the form of the EAEU's register.
_AEO_NUMBER = re.compile(r"AEO[ <]?([A-Z]{2})|([A-Z]{2})(?:[ /]?AEO|/\d{4}/\d$)")
# The form allows an AEO number to be written so, but firms write their tax numbers in the same way.
_COUNTRY_AND_NUMBER = re.compile(r"([A-Z]{2})\W?\d")


def read(file: InputFile, options: ReadOptions, report: Report) -> model.Declaration:
    """Return what the file declares, and account for every value in the report."""
    root = xml.parse(file.data, report, item="DecList")
    drop_unfilled(root)
    message = only_message(root)
    if message is not root:
        root.skip("part of the wrapper or signature of the transmission")
    message.skip("the form of 2018 has no such element, or it belongs to one transmission or person")
    return _Reader(message, options, report).read()


def only_message(root: Element) -> Element:
    """Return the `DecMessage` at or below the root. Raise FormatError unless there is exactly one."""
    messages = [element for element in root.walk() if element.name == form.ROOT]
    if len(messages) != 1:
        message = Message("import.several_declarations", root=form.ROOT, got=len(messages))
        raise FormatError("malformed", message, where=root.path)
    return messages[0]


def drop_unfilled(parent: Element) -> None:
    """Remove the elements without a real value. Most of a form is unfilled, and its lists have blank rows."""
    for child in parent.children:
        if child.children:
            drop_unfilled(child)
        elif child.text and _PLACEHOLDER.fullmatch(child.text):
            child.skip(_PLACEHOLDER_REASON)
    parent.children = [
        child
        for child in parent.children
        if child.children or child.name == form.ROOT or (child.text and child.why != _PLACEHOLDER_REASON)
    ]


def _first(parent: Element, *names: str) -> Element:
    """Return the first of these children that is there, or an empty element."""
    found = [parent.find(name) for name in names]
    return next(filter(None, found), found[0])


def _positive(element: Element, to: str) -> Decimal | None:
    """Take a number. Programs write zero for "not given"."""
    number = element.decimal(to)
    if number == 0:
        element.skip(_ZERO)
    return number or None


class _Reader:
    def __init__(self, message: Element, options: ReadOptions, report: Report) -> None:
        self._message = message
        self._head = message.find("DecHead")
        self._tables = options.tables
        self._report = report
        self._declaration = model.Declaration(country=CHINA)
        self._direction = form.DIRECTIONS["import"]
        self._positions: dict[int, int] = {}  # of the items, from 1, by `GNo`
        self._item_fields: list[dict[str, str]] = []
        self._documents: dict[tuple[str, str, str], int] = {}

    def read(self) -> model.Declaration:
        self._read_direction()
        self._read_references()
        self._read_parties()
        self._read_consignment()
        for position, row in enumerate(self._message.find_all("DecLists/DecList")):
            self._declaration.items.append(self._item(row, position))
        self._complete_net_mass()
        self._read_documents()
        self._keep(self._head, (name for name in form.HEAD if name not in form.TRANSMISSION))
        self._keep(self._message.find("DecFreeTxt"), form.FREE_TEXT)
        for group, names in form.NATIONAL_LISTS.items():
            for count, row in enumerate(self._message.find_all(f"{group}s/{group}"), 1):
                self._keep(row, names, group=group, key=str(count))
        self._read_containers()
        return self._declaration

    # National fields and codes.

    def _keep(
        self, parent: Element, names: Iterable[str], *, item: int | None = None, group: str = "", key: str = ""
    ) -> None:
        """Keep the named children that nothing has used as national fields, of the declaration or of an item."""
        fields = self._declaration.national_fields if item is None else self._item_fields[item]
        to = "national_fields" if item is None else f"items[{item}].national_fields"
        present = {child.name for child in parent.children if child.text}
        for name in filter(present.__contains__, names):
            element = parent.find(name)
            if not element.text or element.fate is not ValueDisposition.NOT_CARRIED or element.why == _ZERO:
                continue
            field = national_name(name, group, key)
            # A repeated row, such as a second line of one licence, would replace the first.
            taken = fields[field] != element.text if field in fields else len(fields) >= MAX_NATIONAL_FIELDS
            if taken or len(element.text) > MAX_DESCRIPTION_CHARS:
                element.skip("the national fields have no room for it")
                self._report.warn(Message("import.national_fields_full"))
            else:
                fields[field] = element.take(f"{to}.{field}")

    def _translate(self, element: Element, to: str, table_name: str) -> str:
        """Return the standard code of an optional element. One without an equivalent is left for `_keep`."""
        standard = self._tables.get(table_name).to_standard(element.text.upper())
        if standard:
            element.take(to)
        elif element.text:
            self._report.note(
                f"{element.name} {element.text:.20} has no international code in the table {table_name}: "
                "it is kept for China only"
            )
        return standard

    def _translate_exactly(self, element: Element, to: str, table_name: str, fields: dict[str, str]) -> str:
        """Translate a code, and also keep it if the writer would choose another one, as for China's counting words."""
        standard = self._translate(element, to, table_name)
        written = self._tables.get(table_name).to_national(standard)
        if standard and (not written or written.lstrip("0") != element.text.upper().lstrip("0")):
            fields[national_name(element.name)] = element.text
        return standard

    def _required_code(self, element: Element, to: str, table_name: str) -> str:
        standard = self._tables.get(table_name).to_standard(element.take(to).upper())
        if element.text and not standard:
            element.fault(to, Message("import.code_not_in_table", table=table_name, got=f"{element.text!r:.60}"))
        return standard

    # The head.

    def _read_direction(self) -> None:
        declaration, flag = self._declaration, self._head.find("IEFlag")
        text = flag.derive("direction", "I is an import, E an export").upper()
        declaration.direction = next((name for name, each in form.DIRECTIONS.items() if each.flag == text), "")
        if not declaration.direction:
            flag.fault("direction", Message("import.direction_flag", got=text[:20] or Message("text.nothing")))
            return
        self._direction = form.DIRECTIONS[declaration.direction]
        abroad = self._head.find("TradeCountry")
        if declaration.direction == "import":
            declaration.dispatch_country = self._required_code(abroad, "dispatch_country", "cn-countries")
            declaration.destination_country = CHINA
        else:
            declaration.dispatch_country = CHINA
            declaration.destination_country = self._required_code(abroad, "destination_country", "cn-countries")

    def _read_references(self) -> None:
        declaration, head = self._declaration, self._head
        number = head.find("EntryId")
        if number.take("number"):
            try:
                declaration.number = normalise_identifier(parse_cn_number, number.text)
            except IdentifierError as error:
                number.fault("number", message_of(error))
        head.find("SeqNo").skip("the single window's own reference, not the customs number")
        declaration.date = head.find("PDate").date("date")
        declaration.procedure = head.find("TradeMode").take("procedure")
        for name, role in (("CustomMaster", "declaration"), ("IEPort", self._direction.office_role)):
            if code := head.find(name).take(f"offices[{len(declaration.offices)}]"):
                declaration.offices.append(model.Office(role, CHINA, code))
        remarks = head.find("NoteS")
        if found := _UCR.search(remarks.text):
            declaration.ucr = found[1]
            if rest := remarks.take("ucr").replace(found[0], "", 1).strip():
                declaration.national_fields[national_name("NoteS")] = rest
                remarks.take(f"national_fields.{national_name('NoteS')}")

    def _read_parties(self) -> None:
        declaration, head, direction = self._declaration, self._head, self._direction
        domestic = self._chinese_party(direction.domestic_role, "Trade")
        domestic.other_name = head.find("DomesticConsigneeEname").take(f"{direction.domestic_role}.other_name")
        setattr(declaration, direction.domestic_role, domestic)
        setattr(declaration, direction.overseas_role, self._overseas_party())
        for role, prefix in (("agent", "Agent"), ("owner", "Owner")):
            if (party := self._chinese_party(f"other_parties.{role}", prefix)) != model.Party():
                declaration.other_parties[role] = party

    def _chinese_party(self, to: str, prefix: str) -> model.Party:
        head = self._head
        return model.Party(
            name=head.find(f"{prefix}Name").take(f"{to}.name"),
            business_number=_first(head, f"{prefix}CoScc", f"{prefix}CodeScc").take(f"{to}.business_number"),
            customs_number=head.find(f"{prefix}Code").take(f"{to}.customs_number"),
        )

    def _overseas_party(self) -> model.Party:
        head, to, prefix = self._head, self._direction.overseas_role, self._direction.overseas
        # The form has a Chinese name and an address for the overseas consignor only.
        name = _first(head, f"{prefix}Ename", f"{prefix}Cname")
        party = model.Party(name=name.take(f"{to}.name"))
        if (chinese := head.find(f"{prefix}Cname")) is not name:
            party.other_name = chinese.take(f"{to}.other_name")
        party.address.street = head.find(f"{prefix}Addr").take(f"{to}.address.street")
        code = head.find(f"{prefix}Code")
        if (found := _AEO_NUMBER.match(code.text)) and any(map(str.isdigit, code.text)):
            party.aeo_number = code.take(f"{to}.aeo_number")
            party.aeo_country = found[1] or found[2]
        elif (found := _COUNTRY_AND_NUMBER.match(code.text)) and found[1] in COUNTRY_CODES:
            self._report.warn(Message("import.maybe_aeo", path=code.path, field=to))
        return party

    def _read_consignment(self) -> None:
        declaration, head = self._declaration, self._head
        fields = declaration.national_fields
        declaration.gross_mass_kg = _positive(_first(head, "GrossWet", "GrossWt"), "gross_mass_kg")
        declaration.net_mass_kg = _positive(head.find("NetWt"), "net_mass_kg")
        declaration.packages = head.find("PackNo").integer("packages")
        declaration.trade_country = self._translate(head.find("TradeAreaCode"), "trade_country", "cn-countries")
        declaration.incoterm = self._translate(head.find("TransMode"), "incoterm", "cn-delivery-terms")
        mode = head.find("TrafMode")
        declaration.transport_mode = self._translate_exactly(mode, "transport_mode", "cn-transport-modes", fields)
        # The old codes have one digit, and other meanings than the new ones with a leading zero.
        packaging = head.find("WrapType")
        if len(packaging.text) == 1:
            declaration.package_kind = self._translate(packaging, "package_kind", "cn-old-package-kinds")
            fields[national_name(packaging.name)] = packaging.take("package_kind")
        else:
            declaration.package_kind = self._translate_exactly(packaging, "package_kind", "cn-package-kinds", fields)
        if vehicle := head.find("TrafName").take("vehicles[0]"):
            declaration.vehicles.append(model.Vehicle(vehicle))
        for name, prefix in form.CHARGES.items():
            setattr(declaration.valuation, name, self._charge(f"valuation.{name}", prefix))

    def _charge(self, to: str, prefix: str) -> model.Charge | None:
        mark, rate, money = (self._head.find(prefix + name) for name in ("Mark", "Rate", "Curr"))
        if not rate.text or rate.text.startswith("-"):  # the model has no deductions, so they stay national fields
            return None
        number = rate.decimal(to) if mark.text else _positive(rate, to)
        if number is None:
            return None
        currency = self._required_code(money, to, "cn-currencies")
        kind = mark.derive(to, "1 is a percentage, 2 a price per tonne, 3 a total")
        if kind == form.PERCENT:
            return model.Charge(percent=number, currency=currency)
        if kind not in (form.PER_TONNE, form.TOTAL):
            mark.fault(to, Message("import.charge_mark", got=kind[:20] or Message("text.nothing")))
        elif not money.text:
            money.fault(to, Message("import.no_currency", name=rate.name))
        elif currency and kind == form.TOTAL:
            return model.Charge(amount=number, currency=currency)
        elif currency:
            return model.Charge(per_unit=number, currency=currency, unit="TNE")
        return None

    # The items.

    def _item(self, row: Element, position: int) -> model.Item:
        to = f"items[{position}]"
        item = model.Item(
            description=row.find("GName").take(f"{to}.description"),
            specification=row.find("GModel").take(f"{to}.specification"),
        )
        self._item_fields.append(item.national_fields)
        self._number_item(row, position)
        self._read_tariff_code(row, item, to)
        self._read_quantities(row, item, to)
        self._compare_quantities(row, position + 1)
        self._read_prices(row, item, to)
        item.origin = self._translate(row.find(self._direction.origin), f"{to}.origin", "cn-countries")
        final = row.find(self._direction.final_destination)
        country = self._tables.get("cn-countries").to_standard(final.text.upper())
        if country and country == self._declaration.destination_country:
            final.derive("destination_country", "the item's final destination is that of the declaration")
        item.producer.registration = row.find("MnufctrRegNo").take(f"{to}.producer.registration")
        item.producer.name = row.find("MnufctrRegName").take(f"{to}.producer.name")
        if un_number := row.find("Uncode").take(f"{to}.dangerous"):
            group = row.find("DangPackType")
            packing_group = form.PACKING_GROUPS.get(group.text, "")
            if packing_group:
                group.take(f"{to}.dangerous")
            item.dangerous = model.DangerousGoods(
                normalise_code(un_number).upper().removeprefix("UN"), "", packing_group
            )
        for limit in row.find_all(f"{form.LIMITS}/DecGoodsLimit"):
            limit.find("GoodsNo").derive("documents", "the item that the licence is listed under")
            if number := self._coded_document(limit, "LicTypeCode", "LicenceNo", position + 1):
                self._keep(limit, form.LIMIT, item=position, group=limit.name, key=number)
        self._keep(row, form.ITEM, item=position)
        return item

    def _number_item(self, row: Element, position: int) -> None:
        element = row.find("GNo")
        number = element.integer("items")
        number = position + 1 if number is None else number
        if self._positions.setdefault(number, position + 1) != position + 1:
            element.fault("items", Message("import.item_number_twice", got=number))
        element.derive("items", "documents and containers refer to the item by this number")
        if number != position + 1:
            self._report.note("the items are renumbered from 1, in the order of the file")

    def _read_tariff_code(self, row: Element, item: model.Item, to: str) -> None:
        element, field = row.find("CodeTS"), f"{to}.tariff_codes.{CHINA}"
        if not element.take(field):
            return
        try:
            code = code_digits(element.text, (6, 8, 10, 13))
        except UnparsableInput as error:
            element.fault(field, message_of(error.message))
            return
        if len(code) == 8:  # older programs have the last two digits in an element of their own
            code += row.find("CodeS").take(field)
        ciq = row.find("CiqCode")
        extension = ciq.take(f"{to}.tariff_extensions.{CHINA}").removeprefix(code[:10])
        if code[10:] and extension and extension != code[10:]:
            ciq.fault(field, Message("import.ciq_digits", expected=code[10:], got=extension[:20]))
        item.tariff_codes[CHINA] = code[:10]
        if extension or code[10:]:
            item.tariff_extensions[CHINA] = extension or code[10:]

    def _read_quantities(self, row: Element, item: model.Item, to: str) -> None:
        for kind, names in form.QUANTITIES.items():
            amount, unit = (row.find(name) for name in names)
            field = f"{to}.quantities[{len(item.quantities)}]"
            if unit.text and not self._tables.get("cn-units").to_standard(unit.text):
                self._report.warn(Message("import.chinese_unit", unit=f"{unit.text:.20}"))
            elif (number := _positive(amount, field)) is None:
                continue
            elif not unit.text:
                unit.fault(field, Message("import.no_unit", name=amount.name))
            else:
                standard = self._translate_exactly(unit, field, "cn-units", item.national_fields)
                item.quantities.append(model.Quantity(number, standard, kind))
        # A mass in the tariff's units is the net mass by law. The sale's unit counts only if they have none.
        masses = [each for each in item.quantities if each.unit in KILOGRAMS]
        if masses:
            mass = min(masses, key=lambda each: each.kind == "commercial")
            item.net_mass_kg = mass.amount * KILOGRAMS[mass.unit]

    def _compare_quantities(self, row: Element, item_number: int) -> None:
        """Compare counts by China's own unit: in the model, different counting words are all pieces."""
        first: dict[str, Element] = {}
        for names in form.QUANTITIES.values():
            amount, unit = (row.find(name) for name in names)
            standard = self._tables.get("cn-units").to_standard(unit.text)
            if amount.fate is not ValueDisposition.MAPPED or standard in KILOGRAMS:
                continue
            other = first.setdefault(unit.text.lstrip("0"), amount)
            if Decimal(other.text) != Decimal(amount.text):
                self._report.warn(
                    Message(
                        "import.quantity_differs",
                        item=item_number,
                        name=amount.name,
                        stated=amount.text,
                        other_name=other.name,
                        other=other.text,
                    )
                )

    def _read_prices(self, row: Element, item: model.Item, to: str) -> None:
        total = row.find("DeclTotal").decimal(f"{to}.value")
        price = _positive(row.find("DeclPrice"), f"{to}.valuation.unit_price")
        if total is None and price is None:
            return
        money = row.find("TradeCurr")
        currency = self._required_code(money, f"{to}.value", "cn-currencies")
        if not money.text:
            money.fault(f"{to}.value", Message("import.no_price_currency"))
        if currency and total is not None:
            item.value = model.Money(total, currency)
        if currency and price is not None:
            unit = next((each.unit for each in item.quantities if each.kind == "commercial"), "")
            item.valuation.unit_price = model.Charge(per_unit=price, currency=currency, unit=unit)

    def _complete_net_mass(self) -> None:
        items, whole = self._declaration.items, self._declaration.net_mass_kg
        if len(items) == 1 and items[0].net_mass_kg is None and whole is not None:
            items[0].net_mass_kg = whole
            self._report.note("the only item has the net mass of the whole (NetWt)")

    def _item_positions(self, element: Element, to: str) -> list[int]:
        """Return the positions of the items that an element names by their numbers: `1,3` or `1-3`."""
        text = normalise_code(element.derive(to, "the items that it refers to").replace(" ", ","))
        positions: dict[int, None] = {}
        for part in filter(None, re.split("[,;、]", text)):
            found = re.fullmatch(r"(\d{1,4})(?:-(\d{1,4}))?", part, re.ASCII)
            numbers = range(int(found[1]), int(found[2] or found[1]) + 1) if found else range(0)
            if not numbers or not all(number in self._positions for number in numbers):
                element.fault(to, Message("import.item_numbers", got=f"{element.text!r:.60}"))
                return []
            positions.update(dict.fromkeys(self._positions[number] for number in numbers))
        return list(positions)

    # Documents and containers.

    def _add_document(self, number: Element, document: model.Document, item: int = 0) -> str:
        """Add a document once, however many items list it, and return its field."""
        documents = self._declaration.documents
        index = self._documents.setdefault((document.kind, document.national_code, number.text), len(documents))
        if index == len(documents):
            documents.append(document)
        documents[index].number = number.take(f"documents[{index}].number")
        if item and item not in documents[index].items[-1:]:
            documents[index].items.append(item)
        return f"documents[{index}]"

    def _coded_document(self, row: Element, code_name: str, number_name: str, item: int = 0) -> str:
        """Add a licence or certificate, and return its number. Warn if the row lacks its code or its number."""
        code, number = row.find(code_name), row.find(number_name)
        if not code.text or not number.text:
            if code.text or number.text:
                lacking = number_name if code.text else code_name
                self._report.drop_document(
                    f"{code.text}{number.text}"[:60], Message("import.element_lacks", path=row.path, name=lacking)
                )
            return ""
        kind = self._tables.get("cn-documents").to_standard(code.text)
        document = model.Document(kind, national_code=code.text, certificate=_CERTIFICATES.get(kind, "permit"))
        code.take(f"{self._add_document(number, document, item)}.national_code")
        return number.text

    def _read_documents(self) -> None:
        for name, document in (
            ("ContrNo", model.Document(model.CONTRACT)),
            ("BillNo", model.Document(model.WAYBILL)),
            ("LicenseNo", model.Document(form.LICENCE_KIND, certificate="permit")),
        ):
            if (number := self._head.find(name)).text:
                self._add_document(number, document)
        for row in self._message.find_all("DecLicenseDocus/LicenseDocu"):
            self._coded_document(row, "DocuCode", "CertCode")
        for row in self._message.find_all("EcoRelation"):
            self._read_origin_link(row)
        for row in self._message.find_all("EdocRealation"):
            if name := _first(row, "EdocCopId", "EdocID").text:
                self._report.drop_document(name[:100], Message("import.file_not_in_message"))
            row.skip("describes a file that was uploaded to the single window")

    def _read_origin_link(self, row: Element) -> None:
        """Read the link between an item and a line of a certificate of origin."""
        number = row.find("EcoCertNo")
        if not number.text:
            self._report.drop_document(
                Message("import.origin_certificate"), Message("import.element_lacks", path=row.path, name="EcoCertNo")
            )
            return
        document = model.Document(model.CERTIFICATE_OF_ORIGIN, certificate="origin")
        for position in self._item_positions(row.find("DecGNo"), "documents") or [0]:
            self._add_document(number, document, position)
            self._keep(row, form.ORIGIN_LINK, item=position - 1 if position else None, group=row.name, key=number.text)

    def _read_containers(self) -> None:
        declaration = self._declaration
        for row in self._message.find_all("DecContainers/Container"):
            to = f"containers[{len(declaration.containers)}]"
            number = normalise_code(row.find("ContainerId").take(to)).upper().replace("-", "")
            if not number:
                continue
            if number not in declaration.containers:
                declaration.containers.append(number)
            for position in self._item_positions(row.find("GoodsNo"), to):
                if number not in declaration.items[position - 1].containers:
                    declaration.items[position - 1].containers.append(number)
            self._keep(row, form.CONTAINER, group=row.name, key=number)
