"""Builds the model from the content of a declaration, of any version of the contract.

It gets back every value that `to_content.ContentBuilder` was given, with two exceptions that the report shows: the
ledger counts whole grams and whole minor units of a currency, and it has no place for a document without a number.
"""

import datetime
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from comity._api.documents.formats import model
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.registry import document_table
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS

Payload = Mapping[str, Any]


def from_content(ucr: str, content: Payload, tables: CodeTables | None = None) -> model.Declaration:
    """Return the declaration that a valid content describes. Fields that are still sealed stay empty."""
    tables = tables or CodeTables()
    procedure, terms, original = (content.get(name, {}) for name in ("procedure", "delivery_terms", "original"))
    country = procedure.get("country", "")
    parties = _parties(content)
    return model.Declaration(
        ucr=ucr,
        country=country,
        direction=procedure.get("kind", ""),
        procedure=procedure.get("code", ""),
        previous_procedure=procedure.get("previous_code", ""),
        number=original.get("number", ""),
        date=_date(original.get("date")),
        offices=[model.Office(**office) for office in content.get("offices", ())],
        consignor=parties.pop("consignor"),
        consignee=parties.pop("consignee"),
        other_parties=parties,
        dispatch_country=content["origin"],
        destination_country=content["destination"],
        trade_country=content.get("trade_country", ""),
        transport_mode=content.get("transport_mode", ""),
        vehicles=[model.Vehicle(**vehicle) for vehicle in content.get("vehicles", ())],
        containers=list(content["containers"]),
        gross_mass_kg=_kilograms(content["gross_mass_g"]),
        net_mass_kg=_kilograms(content.get("net_mass_g")),
        packages=content.get("packages"),
        package_kind=content.get("package_kind", ""),
        incoterm=terms.get("code", ""),
        incoterm_place=terms.get("place", ""),
        value=_money(content.get("value")),
        valuation=_valuation(content.get("valuation", {})),
        documents=[_document(document, country, tables) for document in content.get("documents", ())],
        items=[_item(item) for item in content.get("goods", ())],
        national_fields=_national_fields(content),
    )


def figures_from_content(content: Payload) -> model.Declaration:
    """Return only the totals and the items of a valid content. This needs no code tables."""
    return model.Declaration(
        gross_mass_kg=_kilograms(content["gross_mass_g"]),
        net_mass_kg=_kilograms(content.get("net_mass_g")),
        packages=content.get("packages"),
        value=_money(content.get("value")),
        valuation=_valuation(content.get("valuation", {})),
        items=[_item(item) for item in content["goods"]],
    )


def _parties(content: Payload) -> dict[str, model.Party]:
    parties = {"consignor": model.Party(), "consignee": model.Party()}
    for entry in reversed(content.get("parties", ())):  # the first of each role counts
        details = {name: value for name, value in entry.items() if name not in ("role", "address")}
        parties[entry["role"]] = model.Party(**details, address=model.Address(**entry.get("address", {})))
    for role in ("consignor", "consignee"):
        parties[role].name = content.get(role) or parties[role].name
    for entry in reversed(content.get("trusted_traders", ())):
        party = parties.setdefault(entry["role"], model.Party())
        party.aeo_number, party.aeo_country = entry["number"], entry.get("country", "")
    return parties


def _item(item: Payload) -> model.Item:
    codes = item.get("tariff_codes", ())
    dangerous = item.get("dangerous")
    return model.Item(
        description=item.get("description", ""),
        specification=item.get("specification", ""),
        hs="" if any(code["code"].startswith(item["hs"]) for code in codes) else item["hs"],
        tariff_codes={code["country"]: code["code"] for code in codes},
        tariff_extensions={code["country"]: code["extension"] for code in codes if "extension" in code},
        origin=item.get("origin", ""),
        net_mass_kg=_kilograms(item.get("mass_g")),
        gross_mass_kg=_kilograms(item.get("gross_mass_g")),
        quantities=[
            model.Quantity(Decimal(each["amount"]), each["unit"], each.get("kind", ""))
            for each in item.get("quantities", ())
        ],
        packages=item.get("packages"),
        package_kind=item.get("package_kind", ""),
        containers=list(item.get("containers", ())),
        value=_money(item.get("value")),
        valuation=_valuation(item.get("valuation", {})),
        producer=model.Producer(**item.get("producer", {})),
        dangerous=dangerous
        and model.DangerousGoods(dangerous["un"], dangerous.get("class", ""), dangerous.get("packing_group", "")),
        national_fields=_national_fields(item),
    )


def _document(document: Payload, country: str, tables: CodeTables) -> model.Document:
    kind, code, code_list = document["kind"], "", document.get("code_list", "")
    table = document_table(code_list or country, tables)
    if code_list:
        code = kind if code_list == country else ""
        kind = table.to_standard(kind) if table is not None else ""
    elif table is not None:
        code = table.only_code(kind)
    certificate = document.get("certificate", "")
    return model.Document(
        kind=kind or model.KIND_OF_CERTIFICATE.get(certificate, ""),
        number=document["number"],
        national_code=code,
        name=document.get("name", ""),
        date=_date(document.get("date")),
        valid_until=_date(document.get("valid_until")),
        items=list(document.get("items", ())),
        certificate=certificate,
        sha256=document.get("sha256", b""),
    )


def _valuation(valuation: Payload) -> model.Valuation:
    return model.Valuation(
        unit_price=_charge(valuation.get("unit_price")),
        freight=_charge(valuation.get("freight")),
        insurance=_charge(valuation.get("insurance")),
        other_charges=_charge(valuation.get("other_charges")),
        customs_value=_money(valuation.get("customs_value")),
        statistical_value=_money(valuation.get("statistical_value")),
    )


def _charge(charge: Payload | None) -> model.Charge | None:
    if charge is None:
        return None
    currency = charge.get("currency", "")
    return model.Charge(
        amount=_whole_units(charge["amount"], currency) if "amount" in charge else None,
        per_unit=Decimal(charge["per_unit"]) if "per_unit" in charge else None,
        percent=Decimal(charge["percent"]) if "percent" in charge else None,
        currency=currency,
        unit=charge.get("unit", ""),
    )


def _money(money: Payload | None) -> model.Money | None:
    return None if money is None else model.Money(_whole_units(money["amount"], money["currency"]), money["currency"])


def _whole_units(minor_units: int, currency: str) -> Decimal:
    return Decimal(minor_units).scaleb(-MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS))


def _kilograms(grams: int | None) -> Decimal | None:
    return None if grams is None else Decimal(grams).scaleb(-3)


def _date(text: str | None) -> datetime.date | None:
    return None if text is None else datetime.date.fromisoformat(text)


def _national_fields(holder: Payload) -> dict[str, str]:
    return {each["name"]: each["text"] for each in holder.get("national_fields", ())}
