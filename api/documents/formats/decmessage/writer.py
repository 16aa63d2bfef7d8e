"""Writes a `DecMessage` draft: China's import from another country's export, or a Chinese declaration again.

### Writing a DecMessage

A draft has the elements of China's form of August 2018. An element stays empty unless the declaration or the importer's
profile has its value. The list of missing fields also names values that must be replaced, such as a name in Cyrillic or
the exporter's description.

A draft leaves out the other country's tariff code, tariff unit, procedure, office and licence, because China has its
own. It also leaves out the Incoterms DAP and FCA and the currency tenge, which are not in China's lists of 2019. Do not
delete the UCR from the element `NoteS`, because it links the import to its export.
"""

import re
from collections.abc import Iterable, Mapping
from decimal import ROUND_HALF_UP, Decimal
from xml.etree import ElementTree

from comity._api.documents.formats import model
from comity._api.documents.formats.decmessage import form
from comity._api.documents.formats.decmessage.form import CHINA, national_name
from comity._api.documents.formats.decmessage.profile import PROFILE
from comity._api.documents.formats.interface import DeclarationDraft, MissingField, WriteOptions, short_reference
from comity._api.documents.formats.model import plain
from comity._api.documents.formats.profiles.completion import Completion, ProfileValues
from comity._api.documents.formats.units import amount_in
from comity._api.messages import Message

_Fields = dict[str, str]

_MAX_ITEMS = 50
_PRICE_STEP = Decimal("0.0001")
_MAX_CHARS = {
    "GName": 255,
    "GModel": 255,
    "NoteS": 255,
    "TradeName": 70,
    "ContrNo": 32,
    "BillNo": 32,
    "OverseasConsignorEname": 100,
    "OverseasConsignorAddr": 100,
    "OverseasConsigneeEname": 100,
}
_REQUIRED_IN_HEAD = {
    "CustomMaster": Message("export.office"),
    "IEPort": Message("export.border_office"),
    "TradeMode": Message("export.trade_mode"),
    "CutMode": Message("export.levy"),
    "TradeName": Message("export.chinese_party"),
    "TradeCoScc": Message("export.credit_code"),
    "OwnerName": Message("export.owner"),
    "OwnerCodeScc": Message("export.owner_code"),
    "AgentName": Message("export.agent"),
    "AgentCodeScc": Message("export.agent_code"),
    "ContrNo": Message("export.contract"),
    "BillNo": Message("export.waybill"),
    "TrafMode": Message("export.transport"),
    "TransMode": Message("export.terms"),
    "TradeCountry": Message("export.trade_country"),
    "TradeAreaCode": Message("export.seller_country"),
    "DistinatePort": Message("export.foreign_port"),
    "EntyPortCode": Message("export.entry_port"),
    "PackNo": Message("export.packages"),
    "WrapType": Message("export.packaging"),
    "GrossWet": Message("export.gross_kg"),
    "NetWt": Message("export.net_kg"),
    "MarkNo": Message("export.marks"),
    "EntryType": Message("export.entry_type"),
    "PromiseItmes": Message("export.promises"),
}
_REQUIRED_ON_IMPORT = {
    "IEDate": Message("export.arrival"),
    "DespPortCode": Message("export.departure_port"),
    "GoodsPlace": Message("export.storage"),
}
_REQUIRED_IN_ITEM = {
    "CodeTS": Message("export.chinese_code"),
    "CiqCode": Message("export.ciq"),
    "GName": Message("export.chinese_name"),
    "GModel": Message("export.elements"),
    "GQty": Message("export.sold"),
    "FirstQty": Message("export.first_quantity"),
    "DeclPrice": Message("export.unit_price"),
    "DeclTotal": Message("export.total"),
    "DutyMode": Message("export.duty_mode"),
    "DistrictCode": Message("export.district"),
}
_HEAD_DOCUMENTS = {model.CONTRACT: "ContrNo", model.WAYBILL: "BillNo", model.ROAD_WAYBILL: "BillNo"}
# The mode of transport whose manifest has this kind of waybill.
_WAYBILL_MODES = {"road waybill": "road", "rail waybill": "rail", "air waybill": "air", "bill of lading": "sea"}
_NOT_LATIN = re.compile(r"[^\W\d_A-Za-z\u00c0-\u024f]")
_CHINESE = re.compile("[\u4e00-\u9fff]")
_CREDIT_CODE = re.compile("[0-9A-Z]{18}")
_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


def write(declaration: model.Declaration, options: WriteOptions) -> DeclarationDraft:
    """Return the draft, with the fields that the declarant in China must still supply."""
    return _Writer(declaration, options).write()


def _number(number: Decimal | int | None) -> str:
    return "" if number is None else plain(Decimal(number))


def _restored(national: Mapping[str, str], names: Iterable[str], group: str = "", key: str = "") -> _Fields:
    """Return the elements that the reader kept as national fields."""
    kept = ((name, national.get(national_name(name, group, key), "")) for name in names if national)
    return {name: text for name, text in kept if text}


def _merged(fields: _Fields, restored: _Fields) -> _Fields:
    return {name: text for name, text in fields.items() if text} | restored


class _Writer:
    def __init__(self, declaration: model.Declaration, options: WriteOptions) -> None:
        self._declaration = declaration
        self._tables = options.tables
        self._signature = {"ClientSeqNo": short_reference(options.reference)} if options.reference else {}
        self._own = declaration.country == CHINA
        if self._own and declaration.direction in form.DIRECTIONS:
            self._importing = declaration.direction == "import"
        else:
            self._importing = declaration.dispatch_country != CHINA
        self._direction = form.DIRECTIONS["import" if self._importing else "export"]
        self._completion = Completion(declaration, PROFILE, options.profiles)
        self._missing: list[MissingField] = []
        self._notes: dict[Message, None] = {}
        self._hints: dict[str, Message] = {}  # what is known about the empty elements being written
        self._provisional: dict[str, Message] = {}  # elements whose text the importer must replace, and with what
        self._head_documents: _Fields = {}
        self._licences: list[_Fields] = []
        self._limits: dict[int, list[_Fields]] = {}
        self._origin_links: list[_Fields] = []

    def write(self) -> DeclarationDraft:
        declaration = self._declaration
        national = declaration.national_fields
        if CHINA not in (declaration.dispatch_country, declaration.destination_country):
            self._note(Message("export.not_china"))
        if len(declaration.items) > _MAX_ITEMS:
            self._note(Message("export.split", n=_MAX_ITEMS))
        for document in declaration.documents:
            self._place_document(document)
        root = ElementTree.Element(form.ROOT, xmlns=form.NAMESPACE)
        self._add(root, "DecHead", form.HEAD, self._head())
        items = ElementTree.SubElement(root, "DecLists")
        for position, item in enumerate(declaration.items, 1):
            row = self._add(items, "DecList", form.ITEM, self._item(item, position))
            for limit in self._limits.get(position, ()):
                self._add(row[form.ITEM.index(form.LIMITS)], "DecGoodsLimit", form.LIMIT, limit)
        self._add_list(root, "DecContainers", "Container", form.CONTAINER, self._containers())
        self._add_list(root, "DecLicenseDocus", "LicenseDocu", form.LICENCE, self._licences)
        for group, names in form.NATIONAL_LISTS.items():
            rows = (_restored(national, names, group, str(count)) for count in range(1, len(national) + 1))
            self._add_list(root, f"{group}s", group, names, filter(None, rows))
        ElementTree.SubElement(root, "DecUsers")
        self._add(root, "DecFreeTxt", form.FREE_TEXT, _restored(national, form.FREE_TEXT))
        self._add(root, "DecSign", form.SIGNATURE, self._signature)
        self._missing.append(MissingField("DecSign", Message("export.sign")))
        for link in self._origin_links:
            self._add(root, "EcoRelation", form.ORIGIN_LINK, link)
        ElementTree.indent(root)
        content = ElementTree.tostring(root, encoding="UTF-8", xml_declaration=True) + b"\n"
        notes = (*self._completion.notes, *self._notes)
        return DeclarationDraft(content, tuple(self._missing), notes, filled=tuple(self._completion.filled))

    def _note(self, message: Message) -> None:
        self._notes[message] = None

    def _add(self, parent: ElementTree.Element, tag: str, names: Iterable[str], fields: _Fields) -> ElementTree.Element:
        element = ElementTree.SubElement(parent, tag)
        for name in names:
            text = _NOT_XML.sub(" ", fields.get(name, ""))
            ElementTree.SubElement(element, name).text = text
            if len(text) > _MAX_CHARS.get(name, len(text)):
                self._note(Message("export.too_long", name=name, n=_MAX_CHARS[name]))
        return element

    def _add_list(
        self, root: ElementTree.Element, outer: str, tag: str, names: tuple[str, ...], rows: Iterable[_Fields]
    ) -> None:
        parent = ElementTree.SubElement(root, outer)
        for row in rows:
            self._add(parent, tag, names, row)

    def _code(self, element: str, table: str, standard: str, digits: int = 0) -> str:
        """Return China's code. If there is none, remember why the element stays empty."""
        code = self._tables.get(table).to_national(standard)
        if standard and not code:
            self._hints[element] = Message("export.no_code", value=standard, table=table)
        return code.zfill(digits) if code else ""  # a spreadsheet may have dropped a table's leading zeros

    def _complete(self, path: str, fields: _Fields, profile: ProfileValues) -> None:
        """Add the profile's values. Its units are not copied: they select a quantity."""
        units = [unit for _, unit in form.QUANTITIES.values()]
        for name in (each for each in profile.entries if each not in units):
            provisional = self._provisional.pop(name, None) is not None
            fields[name] = profile.fill(name, f"{path}/{name}", fields.get(name, ""), provisional=provisional)

    def _list_missing(self, path: str, required: dict[str, Message], fields: _Fields) -> None:
        for name in {**required, **self._hints}:
            if name in self._provisional:
                self._missing.append(MissingField(f"{path}/{name}", self._provisional[name]))
            elif not fields.get(name):
                what = required.get(name) or self._hints[name]
                if name in required and name in self._hints:
                    what = Message("text.clauses", first=what, second=self._hints[name])
                self._missing.append(MissingField(f"{path}/{name}", what))
        self._hints, self._provisional = {}, {}

    # The head.

    def _head(self) -> _Fields:
        declaration, direction = self._declaration, self._direction
        offices = {office.role: office.code for office in declaration.offices if office.country == CHINA}
        abroad = declaration.dispatch_country if self._importing else declaration.destination_country
        fields = {
            "IEFlag": direction.flag,
            "CustomMaster": offices.get("declaration", ""),
            "IEPort": offices.get(direction.office_role, ""),
            "TradeCountry": self._code("TradeCountry", "cn-countries", abroad),
            "TradeAreaCode": self._code("TradeAreaCode", "cn-countries", self._trade_country()),
            "TrafMode": self._code("TrafMode", "cn-transport-modes", declaration.transport_mode),
            "TrafName": declaration.vehicles[0].id if declaration.vehicles else "",
            "TransMode": self._code("TransMode", "cn-delivery-terms", declaration.incoterm),
            "WrapType": self._code("WrapType", "cn-package-kinds", self._package_kind(), 2),
            "GrossWet": self._total(declaration.gross_mass_kg, [item.gross_mass_kg for item in declaration.items]),
            "NetWt": self._total(declaration.net_mass_kg, [item.net_mass_kg for item in declaration.items]),
            "PackNo": self._total(declaration.packages, [item.packages for item in declaration.items]),
            **self._head_documents,
            **self._parties(),
            **self._charges(),
        }
        if self._own:
            date = declaration.date.strftime("%Y%m%d") if declaration.date else ""
            fields |= {"EntryId": declaration.number, "TradeMode": declaration.procedure, "PDate": date}
        elif fields["PackNo"] == "0":
            fields["PackNo"], self._hints["PackNo"] = "", Message("export.no_packages")
        if len(declaration.vehicles) > 1:
            self._note(Message("export.first_vehicle", count=len(declaration.vehicles)))
        if declaration.incoterm_place:
            self._note(Message("export.no_place", place=declaration.incoterm_place))
        fields = _merged(fields, _restored(declaration.national_fields, form.HEAD))
        self._complete("DecHead", fields, self._completion.whole)
        if declaration.ucr:
            fields["NoteS"] = "; ".join(filter(None, (form.UCR_PREFIX + declaration.ucr, fields.get("NoteS"))))
        required = _REQUIRED_IN_HEAD | {f"{direction.overseas}Ename": Message("export.foreign_party")}
        self._list_missing("DecHead", required | (_REQUIRED_ON_IMPORT if self._importing else {}), fields)
        return fields

    @staticmethod
    def _total(whole: Decimal | int | None, parts: Iterable[Decimal | int | None]) -> str:
        """Return the figure of the whole, else the sum over the items if every item has one."""
        figures = list(parts)
        if whole is None and figures and None not in figures:
            whole = sum(Decimal(each or 0) for each in figures)
        return _number(whole)

    def _trade_country(self) -> str:
        """Return the country of the Chinese party's trading partner. A foreign declaration names the opposite side."""
        declaration = self._declaration
        if self._own:
            return declaration.trade_country
        if declaration.trade_country not in ("", CHINA):
            return ""
        overseas: model.Party = getattr(declaration, self._direction.overseas_role)
        return declaration.other_parties.get("seller" if self._importing else "buyer", overseas).address.country

    def _package_kind(self) -> str:
        kinds = {item.package_kind for item in self._declaration.items}
        return self._declaration.package_kind or (kinds.pop() if len(kinds) == 1 else "")

    def _parties(self) -> _Fields:
        declaration, direction = self._declaration, self._direction
        domestic: model.Party = getattr(declaration, direction.domestic_role)
        overseas: model.Party = getattr(declaration, direction.overseas_role)
        name, other_name = domestic.name, domestic.other_name
        if not self._own and _CHINESE.search(other_name) and not _CHINESE.search(name):
            name, other_name = other_name, name
        if not self._own and name and not _CHINESE.search(name):
            self._provisional["TradeName"] = Message("export.registered_name")
        if not self._own and _NOT_LATIN.search(overseas.name):
            self._provisional[f"{direction.overseas}Ename"] = Message("export.latin_name")
        usable = self._own or _CREDIT_CODE.fullmatch(domestic.business_number)
        address = overseas.address
        aeo_prefix = (
            "" if overseas.aeo_number.removeprefix("AEO").startswith(overseas.aeo_country) else overseas.aeo_country
        )
        fields = {
            "TradeName": name,
            "DomesticConsigneeEname": other_name,
            "TradeCoScc": domestic.business_number if usable else "",
            "TradeCode": domestic.customs_number if self._own else "",
            f"{direction.overseas}Ename": overseas.name,
            f"{direction.overseas}Code": overseas.aeo_number and aeo_prefix + overseas.aeo_number,
            f"{direction.overseas}Cname": overseas.other_name
            if self._own or _CHINESE.search(overseas.other_name)
            else "",
            f"{direction.overseas}Addr": ", ".join(
                filter(None, (address.street, address.city, address.region, address.postcode))
            ),
        }
        for role, prefix in (("agent", "Agent"), ("owner", "Owner")):
            if self._own and (party := declaration.other_parties.get(role)):
                fields[f"{prefix}Name"] = party.name
                fields[f"{prefix}Code"] = party.customs_number
                fields[f"{prefix}CodeScc"] = party.business_number
        return fields

    def _charges(self) -> _Fields:
        fields: _Fields = {}
        for name, prefix in form.CHARGES.items():
            charge: model.Charge | None = getattr(self._declaration.valuation, name)
            if charge is None:
                continue
            forms = {form.TOTAL: charge.amount, form.PERCENT: charge.percent, form.PER_TONNE: charge.per_unit}
            mark, figure = next(((mark, each) for mark, each in forms.items() if each is not None), ("", None))
            currency = self._tables.get("cn-currencies").to_national(charge.currency)
            if mark == form.PERCENT or (currency and (mark == form.TOTAL or charge.unit == "TNE")):
                fields |= {f"{prefix}Mark": mark, f"{prefix}Rate": _number(figure), f"{prefix}Curr": currency}
            else:
                stated = f"{_number(figure)} {charge.currency}"
                stated = Message("export.per_unit", amount=stated, unit=charge.unit) if charge.unit else stated
                self._hints[f"{prefix}Rate"] = Message("export.charge", name=name.replace("_", " "), charge=stated)
        return fields

    # The items.

    def _item(self, item: model.Item, position: int) -> _Fields:
        direction, path = self._direction, f"DecLists/DecList[{position}]"
        code = item.tariff_codes.get(CHINA, "")
        fields = {
            "GNo": str(position),
            "CodeTS": code,
            "CiqCode": item.tariff_extensions.get(CHINA, ""),
            "GName": item.description,
            "GModel": item.specification,
            direction.origin: self._code(direction.origin, "cn-countries", item.origin),
            direction.final_destination: self._code(
                direction.final_destination, "cn-countries", self._declaration.destination_country
            ),
            "MnufctrRegNo": item.producer.registration,
            "MnufctrRegName": item.producer.name,
        }
        profile = self._completion.item(item, position)
        fields |= self._figures(item, path, profile)
        if item.dangerous is not None:
            groups = {group: code for code, group in form.PACKING_GROUPS.items()}
            fields |= {"Uncode": item.dangerous.un_number, "DangPackType": groups.get(item.dangerous.packing_group, "")}
        if not code and item.hs6:
            self._hints["CodeTS"] = Message("export.begins", code=item.hs6)
        elif 0 < len(code) < 10:
            self._provisional["CodeTS"] = Message("export.remaining_digits")
        if item.net_mass_kg is not None:
            self._hints.setdefault("FirstQty", Message("export.net_is", n=plain(item.net_mass_kg)))
        if not self._own and item.description and not _CHINESE.search(item.description):
            self._provisional["GName"] = Message("export.translated_name")
        # The declaration elements are a list in Chinese, separated by bars.
        if (
            not self._own
            and item.specification
            and not ("|" in item.specification and _CHINESE.search(item.specification))
        ):
            self._provisional["GModel"] = Message("export.replace_elements")
        fields = _merged(fields, _restored(item.national_fields, form.ITEM))
        self._complete(path, fields, profile)
        self._list_missing(path, _REQUIRED_IN_ITEM | {direction.origin: Message("export.origin")}, fields)
        return fields

    def _figures(self, item: model.Item, path: str, profile: ProfileValues) -> _Fields:
        """Return the quantities and prices. The profile's units apply where the ledger has no quantity of that kind."""
        units, quantities = self._tables.get("cn-units"), self._quantities(item)
        sold = quantities.get("commercial")
        is_sold = sold is not None and (self._own or sold.kind in ("commercial", ""))
        fields: _Fields = {}
        for kind, (amount_name, unit_name) in form.QUANTITIES.items():
            code, stated = profile.get(unit_name), quantities.get(kind)
            amount = amount_in(code, units, item) if code else None
            if stated and is_sold and stated.unit != units.to_standard(code):
                amount = None
            if amount is not None:
                fields[unit_name] = profile.fill(unit_name, f"{path}/{unit_name}", "")
                if stated and stated.unit == units.to_standard(code):
                    fields[amount_name] = _number(stated.amount)
                else:
                    source = Message("profile.in_unit", unit=code)
                    fields[amount_name] = profile.record(f"{path}/{amount_name}", _number(amount), source)
                if kind == "commercial":
                    sold, is_sold = model.Quantity(Decimal(fields[amount_name]), units.to_standard(code)), True
            elif stated:
                fields[amount_name] = _number(stated.amount)
                fields[unit_name] = self._code(unit_name, "cn-units", stated.unit, 3)
            elif code:
                self._hints[amount_name] = Message("profile.quantity_in", unit=code)
        if sold and not is_sold:
            self._note(Message("export.check_quantity"))
        fields |= self._prices(item, sold)
        if (
            profile.entries
            and is_sold
            and sold
            and sold.amount
            and fields.get("DeclTotal")
            and not fields.get("DeclPrice")
        ):
            price = (Decimal(fields["DeclTotal"]) / sold.amount / _PRICE_STEP).to_integral_value(ROUND_HALF_UP)
            source = Message("profile.quotient")
            fields["DeclPrice"] = profile.record(f"{path}/DeclPrice", _number(price * _PRICE_STEP), source)
        return fields

    def _quantities(self, item: model.Item) -> dict[str, model.Quantity]:
        """Return the quantities to write, by kind. Another country's tariff unit can only be the unit of sale."""
        units = self._tables.get("cn-units")
        usable = [each for each in item.quantities if units.to_national(each.unit)]
        for each in item.quantities:
            if each not in usable:
                self._note(Message("export.chinese_unit", unit=each.unit))
        if self._own:
            return {each.kind or "commercial": each for each in reversed(usable)}
        if item.net_mass_kg is not None:
            usable.append(model.Quantity(item.net_mass_kg, "KGM", "statutory"))
        if not usable:
            return {}
        return {"commercial": min(usable, key=lambda each: each.kind not in ("commercial", ""))}

    def _prices(self, item: model.Item, sold: model.Quantity | None) -> _Fields:
        value = item.value or (self._declaration.value if len(self._declaration.items) == 1 else None)
        price = item.valuation.unit_price
        standard = value.currency if value else price.currency if price else ""
        currency = self._tables.get("cn-currencies").to_national(standard)
        if not currency:
            if value:
                stated = f"{plain(value.amount)} {standard}"
                self._hints["DeclTotal"] = Message("export.chinese_currency", amount=stated, currency=standard)
            return {}
        fields = {"TradeCurr": currency, "DeclTotal": _number(value.amount if value else None)}
        if price and price.currency == standard and (self._own or (sold and price.unit == sold.unit)):
            fields["DeclPrice"] = _number(price.per_unit)
        return fields

    # Documents and containers.

    def _place_document(self, document: model.Document) -> None:
        """Decide where the form lists a document. Another country's licences and codes mean nothing in China."""
        code = document.national_code if self._own else ""
        head_element = _HEAD_DOCUMENTS.get(document.kind, "")
        mode = _WAYBILL_MODES.get(document.kind)
        if mode and self._declaration.transport_mode in ("", mode):
            head_element = "BillNo"
        if self._own and document.kind == form.LICENCE_KIND:
            head_element = "LicenseNo"
        if self._own and not code and document.kind == model.CERTIFICATE_OF_ORIGIN:
            self._link_origin(document)
            return
        if not code and self._importing:
            # A national code is exact. Release 0.3.0 lodged rulings on origin as certificates.
            is_exact = document.national_code and document.kind
            kind = document.kind if is_exact else model.KIND_OF_CERTIFICATE.get(document.certificate, document.kind)
            is_certificate = kind in model.KIND_OF_CERTIFICATE.values()
            code = self._tables.get("cn-documents").to_national(kind) if is_certificate else ""
        if head_element and head_element not in self._head_documents:
            self._head_documents[head_element] = document.number
        elif len(code) == 1 or (code and self._own and not document.items):
            self._licences.append({"DocuCode": code, "CertCode": document.number})
        elif code:
            for position, item in self._covered(document):
                kept = _restored(item.national_fields, form.LIMIT, "DecGoodsLimit", document.number)
                limit = {"GoodsNo": str(position), "LicTypeCode": code, "LicenceNo": document.number}
                self._limits.setdefault(position, []).append(limit | kept)
        else:
            name = document.kind or document.name or f"document {document.national_code}"
            self._note(Message("export.upload", document=f"{name} {document.number}"))

    def _covered(self, document: model.Document) -> list[tuple[int, model.Item]]:
        items = self._declaration.items
        positions = document.items or range(1, len(items) + 1)
        return [(position, items[position - 1]) for position in positions if position <= len(items)]

    def _link_origin(self, document: model.Document) -> None:
        holders = [(str(position), item.national_fields) for position, item in self._covered(document)]
        for position, national in holders if document.items else [("", self._declaration.national_fields)]:
            kept = _restored(national, form.ORIGIN_LINK, "EcoRelation", document.number)
            self._origin_links.append({"EcoCertNo": document.number, "DecGNo": position} | kept)

    def _containers(self) -> list[_Fields]:
        declaration = self._declaration
        loads: dict[str, list[str]] = {number: [] for number in declaration.containers}
        for position, item in enumerate(declaration.items, 1):
            for number in item.containers:
                loads.setdefault(number, []).append(str(position))
        rows = []
        required = {"ContainerMd": Message("export.container_type"), "GoodsNo": Message("export.container_items")}
        for count, (number, positions) in enumerate(loads.items(), 1):
            kept = _restored(declaration.national_fields, form.CONTAINER, "Container", number)
            rows.append({"ContainerId": number, "GoodsNo": ",".join(positions)} | kept)
            self._list_missing(f"DecContainers/Container[{count}]", required, rows[-1])
        return rows
