"""Builds the content of a declaration from the model, and reports its problems where their values came from."""

import datetime
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict
from decimal import ROUND_HALF_UP, Context, Decimal
from functools import partial
from typing import Any

from comity._api.documents.formats.codes import CodeTable, CodeTables
from comity._api.documents.formats.draft_problems import GOODS, REQUIRED_OF_ITEM, DraftProblem, content_problems
from comity._api.documents.formats.model import (
    MAX_ITEMS,
    Charge,
    Declaration,
    Document,
    Item,
    Money,
    Party,
    Valuation,
    plain,
)
from comity._api.documents.formats.registry import document_table
from comity._api.documents.formats.report import Report, Value, ValueDisposition, parent_field
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages import Message, located, message_of
from comity._contracts.declaration.quantities import DECIMALS
from comity._contracts.kernel.identifiers import IdentifierError, parse_container
from comity._contracts.kernel.identify import normalise_identifier

Payload = dict[str, Any]

GRAM_DIGITS = 3
# The lengths that an item's `hs` may have. Other codes keep their digits in `tariff_codes`.
_HS_LENGTHS = (6, 10)
_EXACT = Context(prec=80, rounding=ROUND_HALF_UP)
# Content fields whose model field has another name.
_MODEL_NAMES = {
    "consignor": "consignor.name",
    "consignee": "consignee.name",
    "origin": "dispatch_country",
    "destination": "destination_country",
    "gross_mass_g": "gross_mass_kg",
    "net_mass_g": "net_mass_kg",
    "delivery_terms.code": "incoterm",
    "delivery_terms.place": "incoterm_place",
    "procedure.kind": "direction",
    "procedure.code": "procedure",
    "procedure.previous_code": "previous_procedure",
    "procedure.country": "country",
    "goods": "items",
}
_MODEL_NAMES_OF_ITEM = {"mass_g": "net_mass_kg", "gross_mass_g": "gross_mass_kg"}


def filled(**fields: Any) -> Payload:
    """Return the fields that have a value. Zero is a value."""
    return {name: value for name, value in fields.items() if value or type(value) is int}


class ContentBuilder:
    """Builds one content, and reports its problems under the names of the model's fields."""

    def __init__(self, report: Report, tables: CodeTables) -> None:
        self._report = report
        self._tables = tables
        self._model_names = dict(_MODEL_NAMES)
        self._rounded: dict[str, set[str]] = defaultdict(set)
        self._dropped: dict[str, set[str]] = defaultdict(set)
        self._sources: dict[str, Value] | None = None

    def build(self, declaration: Declaration) -> Payload:
        goods = [self._item(item, index, declaration) for index, item in enumerate(declaration.items[:MAX_ITEMS])]
        if len(declaration.items) > MAX_ITEMS:
            self._problem("items", Message("import.too_many_items", limit=MAX_ITEMS, got=len(declaration.items)))
        containers = self._containers(declaration.containers, "containers")
        containers += (number for item in goods for number in item.get("containers", ()))
        gross_g = self._grams(declaration.gross_mass_kg, "gross_mass_kg")
        if gross_g is None and goods and all("gross_mass_g" in item for item in goods):
            gross_g = sum(item["gross_mass_g"] for item in goods)
        _undo_rounding_up(goods, declaration, gross_g)
        content = filled(
            consignor=declaration.consignor.name,
            consignee=declaration.consignee.name,
            origin=declaration.dispatch_country,
            destination=declaration.destination_country,
            trade_country=declaration.trade_country,
            gross_mass_g=gross_g,
            net_mass_g=self._grams(declaration.net_mass_kg, "net_mass_kg"),
            packages=declaration.packages,
            package_kind=declaration.package_kind,
            value=self._money(declaration.value, "value"),
            valuation=self._valuation(declaration.valuation, "valuation"),
            procedure=self._procedure(declaration),
            offices=[asdict(office) for office in declaration.offices],
            delivery_terms=self._delivery_terms(declaration),
            transport_mode=declaration.transport_mode,
            vehicles=[filled(**asdict(vehicle)) for vehicle in declaration.vehicles],
            **self._parties(declaration),
            national_fields=_national_fields(declaration.national_fields),
            documents=self._documents(declaration),
        )
        for why, fields in self._rounded.items():
            self._report.approximate(fields, why)
            more = f" and {len(fields) - 1} more" if len(fields) > 1 else ""
            self._report.note(f"{min(fields)}{more}: {why}")
        for why, fields in self._dropped.items():
            self._report.discard(fields, why)
        return content | {"goods": goods, "containers": list(dict.fromkeys(containers))}

    def check(self, content: Payload) -> None:
        """Report the problems of a content that is not part of a statement."""
        self.report_problems(content, content_problems("", content))

    def report_problems(self, content: Payload, problems: Sequence[DraftProblem]) -> None:
        """Report the problems of a content, except those that follow from a value that could not be read."""
        self._sources = None  # the user may have replaced values since the content was built
        reported = {problem.field for problem in self._report.problems}
        missing = {problem.field for problem in problems if problem.is_missing}
        goods = content.get("goods")
        count = len(goods) if isinstance(goods, list) else 0
        summarised: set[str] = set()
        for name, what in REQUIRED_OF_ITEM.items():
            paths = {f"{GOODS}[{position}].{name}" for position in range(count)}
            if count > 1 and paths <= missing:
                self._problem(f"items[*].{name}", Message("import.missing_in_all", what=what, count=count))
                summarised |= paths
        for problem in problems:
            field = self.model_name(problem.field)
            is_consequence = (problem.is_missing and field in reported) or (problem.is_contradiction and reported)
            if problem.field not in summarised and not is_consequence:
                self._problem(field, problem.message)

    def model_name(self, path: str) -> str:
        """Return the model's name for a field of the payload: `items[0].net_mass_kg` for `content.goods[0].mass_g`."""
        return _renamed(self._model_names, path)

    def field_namer(self) -> Callable[[str], str]:
        """Return a function like `model_name` that does not keep the report in memory."""
        return partial(_renamed, self._model_names)

    def _problem(self, field: str, message: Message) -> None:
        """Report a problem at the element or cell that the field came from, if there is one."""
        if self._sources is None:
            self._sources = {
                value.to: value for value in reversed(self._report.values) if value.fate is ValueDisposition.MAPPED
            }
        source = field
        while source and source not in self._sources:
            source = parent_field(source)
        if source:
            self._sources[source].fault(source, message)
        else:
            self._report.problem(message, field)

    def _item(self, item: Item, index: int, declaration: Declaration) -> Payload:
        at, path = f"items[{index}]", f"goods[{index}]"
        self._model_names |= {f"{path}.{key}": f"{at}.{name}" for key, name in _MODEL_NAMES_OF_ITEM.items()}
        dangerous = item.dangerous
        return filled(
            **self._tariff(item, index, declaration.country or declaration.dispatch_country),
            description=item.description,
            specification=item.specification,
            origin=item.origin,
            mass_g=self._grams(item.net_mass_kg, f"{at}.net_mass_kg"),
            gross_mass_g=self._grams(item.gross_mass_kg, f"{at}.gross_mass_kg"),
            quantities=[
                filled(amount=self._decimal(each.amount, f"{at}.quantities[{n}]"), unit=each.unit, kind=each.kind)
                for n, each in enumerate(item.quantities)
            ],
            packages=item.packages,
            package_kind=item.package_kind,
            containers=self._containers(item.containers, f"{at}.containers"),
            value=self._money(item.value, f"{at}.value"),
            valuation=self._valuation(item.valuation, f"{at}.valuation"),
            producer=filled(**asdict(item.producer)),
            dangerous=dangerous
            and filled(
                un=dangerous.un_number, packing_group=dangerous.packing_group, **{"class": dangerous.danger_class}
            ),
            national_fields=_national_fields(item.national_fields),
        )

    def _tariff(self, item: Item, index: int, country: str) -> Payload:
        at, path = f"items[{index}]", f"goods[{index}]"
        codes = dict(item.tariff_codes)
        fields = {each: f"{at}.tariff_codes.{each}" for each in codes}
        hs = item.hs or codes.get(country) or next(iter(codes.values()), "")
        if not item.hs and codes:
            self._model_names[f"{path}.hs"] = fields.get(country) or next(iter(fields.values()))
        if len(hs) > 6 and len(hs) not in _HS_LENGTHS:
            if item.hs and country and country not in codes:
                codes[country], fields[country] = hs, f"{at}.hs"
                self._report.note(f"tariff codes of {len(hs)} digits are taken to be those of {country}")
            elif hs not in codes.values():
                self._rounded["cut to six digits, because the country of the tariff is not known"].add(f"{at}.hs")
            hs = hs[:6]
        for each in item.tariff_extensions.keys() - codes.keys():
            self._dropped["the item has no tariff code of this country"].add(f"{at}.tariff_extensions.{each}")
        listed = []
        for position, (each, code) in enumerate(sorted(codes.items())):
            self._model_names[f"{path}.tariff_codes[{position}].code"] = fields[each]
            self._model_names[f"{path}.tariff_codes[{position}].extension"] = f"{at}.tariff_extensions.{each}"
            listed.append(filled(country=each, code=code, extension=item.tariff_extensions.get(each)))
        return {"hs": hs, "tariff_codes": listed}

    def _containers(self, numbers: list[str], field: str) -> list[str]:
        valid = []
        for index, number in enumerate(numbers):
            try:
                valid.append(normalise_identifier(parse_container, number))
            except IdentifierError as error:
                self._problem(f"{field}[{index}]", located(f"{number:.40}", message_of(error)))
        return list(dict.fromkeys(valid))

    def _procedure(self, declaration: Declaration) -> Payload:
        if not declaration.direction:
            self._dropped["the file does not say whether it is an export or an import"] |= {
                "procedure",
                "previous_procedure",
            }
            return {}
        return filled(
            kind=declaration.direction,
            country=declaration.country,
            code=declaration.procedure,
            previous_code=declaration.previous_procedure,
        )

    def _delivery_terms(self, declaration: Declaration) -> Payload:
        if not declaration.incoterm:
            self._dropped["a place of delivery needs an Incoterm"].add("incoterm_place")
            return {}
        return filled(code=declaration.incoterm, place=declaration.incoterm_place)

    def _parties(self, declaration: Declaration) -> Payload:
        roles: list[tuple[str, str, Party]] = [
            ("consignor", "consignor", declaration.consignor),
            ("consignee", "consignee", declaration.consignee),
            *((role, f"other_parties.{role}", party) for role, party in sorted(declaration.other_parties.items())),
        ]
        parties: list[Payload] = []
        trusted: list[Payload] = []
        for role, field, party in roles:
            details = filled(
                name="" if role == field else party.name,
                other_name=party.other_name,
                business_number=party.business_number,
                customs_number=party.customs_number,
                address=filled(**asdict(party.address)),
                contact=party.contact,
            )
            if details:
                self._model_names[f"parties[{len(parties)}]"] = field
                parties.append({"role": role} | details)
            if party.aeo_number:
                self._model_names[f"trusted_traders[{len(trusted)}].number"] = f"{field}.aeo_number"
                trusted.append(filled(role=role, number=party.aeo_number, country=party.aeo_country))
        return {"parties": parties, "trusted_traders": trusted}

    def _documents(self, declaration: Declaration) -> list[Payload]:
        table = document_table(declaration.country, self._tables)
        documents: list[Payload] = []
        for index, document in enumerate(declaration.documents):
            if not document.number:
                name = " ".join(filter(None, (document.kind, document.national_code, document.name))) or "unnamed"
                self._report.drop_document(f"{name:.120}", Message("import.no_number"))
                self._dropped["the document has no number"].add(f"documents[{index}]")
                continue
            self._model_names[f"documents[{len(documents)}]"] = f"documents[{index}]"
            documents.append(_document(document, declaration.country, table))
        return documents

    def _valuation(self, valuation: Valuation, field: str) -> Payload:
        return filled(
            unit_price=self._charge(valuation.unit_price, f"{field}.unit_price"),
            freight=self._charge(valuation.freight, f"{field}.freight"),
            insurance=self._charge(valuation.insurance, f"{field}.insurance"),
            other_charges=self._charge(valuation.other_charges, f"{field}.other_charges"),
            customs_value=self._money(valuation.customs_value, f"{field}.customs_value"),
            statistical_value=self._money(valuation.statistical_value, f"{field}.statistical_value"),
        )

    def _charge(self, charge: Charge | None, field: str) -> Payload | None:
        if charge is None:
            return None
        return filled(
            amount=None if charge.amount is None else self._minor_units(charge.amount, charge.currency, field),
            per_unit=None if charge.per_unit is None else self._decimal(charge.per_unit, field),
            percent=None if charge.percent is None else self._decimal(charge.percent, field),
            currency=charge.currency,
            unit=charge.unit,
        )

    def _money(self, money: Money | None, field: str) -> Payload | None:
        if money is None:
            return None
        return {"amount": self._minor_units(money.amount, money.currency, field), "currency": money.currency}

    def _minor_units(self, amount: Decimal, currency: str, field: str) -> int:
        digits = MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)
        return self._scaled(amount, digits, field, "rounded to the smallest unit of the currency")

    def _grams(self, mass_kg: Decimal | None, field: str) -> int | None:
        if mass_kg is None:
            return None
        if not mass_kg:
            self._dropped["a mass of zero is treated as not given"].add(field)
            return None
        return max(1, self._scaled(mass_kg, GRAM_DIGITS, field, "rounded to whole grams"))

    def _decimal(self, number: Decimal, field: str) -> str:
        millionths = self._scaled(number, DECIMALS, field, f"rounded to {DECIMALS} decimals")
        return plain(Decimal(millionths).scaleb(-DECIMALS, _EXACT))

    def _scaled(self, number: Decimal, digits: int, field: str, why: str) -> int:
        exact = number.scaleb(digits, _EXACT)
        whole = exact.to_integral_value(context=_EXACT)
        if whole != exact:
            self._rounded[why].add(field)
        return int(whole)


def _undo_rounding_up(goods: list[Payload], declaration: Declaration, gross_g: int | None) -> None:
    """Round the items' net masses down, if only rounding them up has made them exceed the gross mass."""
    if gross_g is None or sum(item.get("mass_g", 0) for item in goods) <= gross_g:
        return
    exact = [(item.net_mass_kg or Decimal(0)).scaleb(GRAM_DIGITS, _EXACT) for item in declaration.items[:MAX_ITEMS]]
    if sum(exact) < gross_g + 1:
        for item, grams in zip(goods, exact, strict=True):
            if grams >= 1:
                item["mass_g"] = int(grams)


def _document(document: Document, country: str, table: CodeTable | None) -> Payload:
    # The other side can read `invoice`, but not `04021`. The code is lodged only if the word would not restore it.
    restorable = table is not None and table.only_code(document.kind) == document.national_code
    coded = bool(document.national_code) and not restorable
    return filled(
        kind=document.national_code if coded else document.kind or "document",
        code_list=country if coded else "",
        number=document.number,
        name=document.name,
        date=_date(document.date),
        valid_until=_date(document.valid_until),
        items=sorted(set(document.items)),
        certificate=document.certificate,
        sha256=document.sha256,
    )


def _date(date: datetime.date | None) -> str:
    return "" if date is None else date.isoformat()


def _national_fields(fields: Mapping[str, str]) -> list[Payload]:
    return [{"name": name, "text": text} for name, text in sorted(fields.items()) if text]


def _renamed(names: Mapping[str, str], payload_path: str) -> str:
    path = payload_path.removeprefix("content.")
    known = path
    while known and known not in names:
        known = parent_field(known)
    return names[known] + path.removeprefix(known) if known else path
