"""Model-written declarations that fill every field of the model, and functions that walk the model's fields.

A field is named by its path without positions, such as `items.valuation.freight.amount`. Each role of `other_parties`
counts apart, because a format has elements for some roles only.
"""

import dataclasses
import datetime
import types
import typing
from collections import defaultdict
from decimal import Decimal

from comity._api.documents.formats import model as m

ROLES = ("declarant", "agent", "buyer", "seller", "owner", "payer", "carrier")
CONTAINER = "CSQU3054383"
CHARGE_FORMS = ("amount", "per_unit", "percent")
_NATIONAL = {
    "KZ": {
        "number": "57301/161126/0001234",
        "procedure": "10",
        "offices": ("57301", "57302"),
        "code": "1001990000",
        "extension": "1000",
        "fields": {"KZ:GoodsMoveFeatureCode": "000"},
        "item_fields": {"KZ:Remark": "first lot"},
        "document": "01207",
        "quantity": m.Quantity(Decimal(12), "TNE", "supplementary"),
    },
    "CN": {
        "number": "940520260000000018",
        "procedure": "0110",
        "offices": ("9405", "9406"),
        "code": "1001990001",
        "extension": "101",
        "fields": {"CN:CutMode": "101"},
        "item_fields": {"CN:DutyMode": "1"},
        "document": "107",
        "quantity": m.Quantity(Decimal(60), "H87", "commercial"),
    },
}


def field_names(kind=m.Declaration, path=""):
    """Return the path of every field that holds plain values, from the model's type annotations."""
    if isinstance(kind, types.UnionType) or typing.get_origin(kind) is list:
        return field_names(typing.get_args(kind)[0], path)
    if kind == dict[str, m.Party]:
        return [name for role in ROLES for name in field_names(m.Party, f"{path}.{role}")]
    if not dataclasses.is_dataclass(kind):
        return [path]
    hints = typing.get_type_hints(kind)
    return [each for name, hint in hints.items() for each in field_names(hint, f"{path}.{name}".lstrip("."))]


def _mapped(value, change, path=""):
    """Return a copy in which each plain value is replaced by `change(path, value)`."""
    if dataclasses.is_dataclass(value):
        parts = ((each.name, getattr(value, each.name)) for each in dataclasses.fields(value))
        return type(value)(**{name: _mapped(part, change, f"{path}.{name}".lstrip(".")) for name, part in parts})
    if isinstance(value, list) and any(map(dataclasses.is_dataclass, value)):
        return [_mapped(each, change, path) for each in value]
    if isinstance(value, dict) and any(map(dataclasses.is_dataclass, value.values())):
        return {key: _mapped(each, change, f"{path}.{key}") for key, each in value.items()}
    return change(path, value) if value else value


def values_of(declaration):
    """Return the values that each field has."""
    found = defaultdict(list)
    _mapped(declaration, lambda path, value: found[path].append(value))
    return found


def altered(declaration, field):
    """Return a copy in which one field has another value."""

    def change(path, value):
        if path != field:
            return value
        if isinstance(value, datetime.date):
            return value + datetime.timedelta(days=1)
        if isinstance(value, str):
            return f"X{value}"
        if isinstance(value, dict):
            return {key: f"X{text}" for key, text in value.items()}
        return value + 1 if isinstance(value, int | Decimal) else type(value)()

    return _mapped(declaration, change)


def _party(role, country):
    serial = f"{('consignor', 'consignee', *ROLES).index(role) + 1:02}"
    return m.Party(
        name=f"{role} 公司",
        other_name=f"{role} 别名",
        business_number=f"9165420100000000{serial}" if country == "CN" else f"1203400012{serial}",
        customs_number=f"65120000{serial}",
        aeo_number=f"{country}/{serial:04}/3",
        aeo_country=country,
        address=m.Address(country, f"{role} region", f"{role} city", f"{role} street", f"0700{serial}"),
        contact=f"{role}@example.org",
    )


def _valuation(form, base, unit_of_sale="TNE"):
    def charge(figure, unit="TNE"):
        return m.Charge(**{form: Decimal(base + figure)}, currency="USD", unit=unit if form == "per_unit" else "")

    return m.Valuation(
        unit_price=charge(1, unit_of_sale),
        freight=charge(2),
        insurance=charge(3),
        other_charges=charge(4),
        customs_value=m.Money(Decimal(base + 7000), "USD"),
        statistical_value=m.Money(Decimal(base + 7100), "USD"),
    )


def _items(country, form):
    """Return an item with a national tariff code, and one with a code of no country."""
    national = _NATIONAL[country]
    first = m.Item(
        description="小麦",
        specification="harvest of 2026",
        tariff_codes={country: national["code"]},
        tariff_extensions={country: national["extension"]},
        origin="KG",
        net_mass_kg=Decimal(12_000),
        gross_mass_kg=Decimal(12_100),
        quantities=[national["quantity"]],
        packages=240,
        package_kind="BG",
        containers=[CONTAINER],
        value=m.Money(Decimal("3600.25"), "USD"),
        valuation=_valuation(form, 20, national["quantity"].unit),
        producer=m.Producer("QKAZ0100000001", "the mill", "KZ"),
        dangerous=m.DangerousGoods("1203", "3", "II"),
        national_fields=dict(national["item_fields"]),
    )
    return [first, dataclasses.replace(first, hs="100390", tariff_codes={}, tariff_extensions={})]


def full_export(country, form):
    """Return an export from KZ to CN or the reverse. A charge has one of CHARGE_FORMS, so all three are needed."""
    national, other = _NATIONAL[country], "CN" if country == "KZ" else "KZ"
    certificate = m.Document(
        kind=m.PHYTOSANITARY_CERTIFICATE,
        number="0702/2026-15",
        national_code=national["document"],
        name="certificate for the first lot",
        date=datetime.date(2026, 11, 2),
        valid_until=datetime.date(2026, 12, 2),
        items=[1],
        certificate="phytosanitary",
        sha256=bytes(range(32)),
    )
    return m.Declaration(
        ucr=f"{country}-EVERY-FIELD",
        country=country,
        direction="export",
        procedure=national["procedure"],
        previous_procedure="00",
        number=national["number"],
        date=datetime.date(2026, 11, 16),
        offices=[
            m.Office(role, country, code)
            for role, code in zip(("declaration", "exit"), national["offices"], strict=True)
        ],
        consignor=_party("consignor", country),
        consignee=_party("consignee", other),
        other_parties={role: _party(role, country) for role in ROLES},
        dispatch_country=country,
        destination_country=other,
        trade_country=other,
        transport_mode="road",
        vehicles=[m.Vehicle("123ABC02", country)],
        containers=[CONTAINER, "MSKU9070323"],
        gross_mass_kg=Decimal(24_600),
        net_mass_kg=Decimal(24_050),
        packages=490,
        package_kind="CT",
        incoterm="FOB",
        incoterm_place="Bakhty",
        value=m.Money(Decimal("7300.50"), "USD"),
        valuation=_valuation(form, 10),
        documents=[certificate],
        items=_items(country, form),
        national_fields=dict(national["fields"]),
    )
