"""Ordinary and odd values for a field, taken from the field's own type in the contract's schema."""

from typing import NamedTuple

from comity._contracts.catalogue import contract_of
from tests.support.contracts import corridor as c
from tests.support.odd_records import histories as h

ABSENT = "<absent>"
# A serial number in the field of a quantity. In grams, it does not fit 64 bits.
SERIAL_NUMBER = "202611170000000017"
# In grams, it fits 64 bits only without a sign.
UNSIGNED_ONLY = "10000000000000000"
_MOST_ELEMENTS = 99
_ODD_TEXTS = ("\n", " ", "a/b:c\u2028\u202e\u05d0\x7f\x85\uffff<b>&{0}%s\\\"'\n=1", "\u00b2\u0663")
# Repeated up to a text's limit: the widest letters, those that need another font, and the most lines.
_FILLINGS = ("W", "\U0001f69a", "\u9fff", "a\n")
# An identifier's ordinary value is the first of these that its parser accepts.
_ORDINARY_IDENTIFIERS = (
    *("KZ", "USD", "KGM", "24.5", "2026-11-01", "100199", "1203", "3", "22G1", "101", "10", "kz/carrier/steppe"),
    *(h.UCR, h.MRN, h.PLATE, "CNBKT", c.BOX, h.IMPORT, "100199 24500", "phytosanitary", "E2801160", "consignee"),
)
_ODD_DECIMALS = ("0", "0.000001", "33000000", "999999999999", UNSIGNED_ONLY, SERIAL_NUMBER, "9" * 18 + ".999999")
# By a word in the description of the identifier's type.
_ODD_IDENTIFIERS = {
    "date": ("0001-01-01", "1970-01-01", "9999-12-31"),
    "unit": ("TNE", "GRM", "ZZ9"),
    "currency": ("XXX", "JPY", "ZZZ"),
    "country": ("ZZ",),
    "HS": ("000000", "9999999999"),
    "tariff": ("000000", "99999999999999", "00", "all"),
    "code and total": ("10 0", "100199 " + "9" * 24 + ".999999"),
    "place": ("KZ/A@90000000,180000000", "KZ/BAKHTY@-90000000,-180000000", "ZZ999", "CN/-@0,0"),
    "vehicle": ("fleet/-", "ZZ/0", "CN/" + "\u9fff" * 12, "KZ/" + "\u04d8" * 12),
    "participant": ("kz/nobody", "kz/declarant/other"),
    "seal": ("/", "-" * 20, c.SEAL),
    "UCR": ("/", c.make_ucr(9)),
    "reference": ("/",),
    "container type": ("P9Z9",),
}
# Other names for a record, which replace its name throughout a history.
ODD_NAMES = {
    h.UCR: ("/", "A//B/", "-", "9" * 35, h.MRN),
    h.MRN: (c.make_mrn(10**12 - 1),),
    h.PLATE: _ODD_IDENTIFIERS["vehicle"],
    c.SEAL: ("/", "-" * 20),
    h.REQUEST: ("/", h.UCR),
    h.FIRM: ("kz/../a//", "kz/" + "z" * 61),
    h.SNOW: ("/",),
}


class OddValue(NamedTuple):
    """A value for the field at `path`. The search draws a `category` first, so that rare ones get their share."""

    category: str
    path: tuple
    value: object


def schema_of(kind):
    contract, _, event = kind.partition(".")
    return contract_of(contract).schemas[event]


def ordinary_map(schema):
    """Return a map with only the fields that the schema requires."""
    needed = (field for field in schema.fields if field.required or field.name in schema.exactly_one[:1])
    return {field.name: ordinary_value(field.type) for field in needed}


def ordinary_value(field_type):
    if field_type.schema:
        return ordinary_map(field_type.schema)
    if field_type.element:
        return [ordinary_value(field_type.element)]
    limits = field_type.json_schema
    plain = (*limits.get("enum", ()), True, max(1, limits.get("minimum", 0)), bytes(range(32)), bytes(64))
    texts = _ORDINARY_IDENTIFIERS if field_type.parse else ()
    return next((each for each in (*plain, *texts) if field_type.fits(each)), "x")


def odd_values(schema, payload):
    """Yield the odd values of every field that the payload has or could have, at any depth."""
    for field in schema.fields:
        if field.name in payload and not field.required:
            yield OddValue("absent", (field.name,), ABSENT)
        present = payload[field.name] if field.name in payload else ordinary_value(field.type)
        for each in _of_type(field.type, present):
            yield each._replace(path=(field.name, *each.path))


def _of_type(field_type, present):
    if field_type.schema:
        yield from odd_values(field_type.schema, present)
    elif field_type.element:
        first = present[0] if present else ordinary_value(field_type.element)
        limits = field_type.json_schema
        for count in sorted({limits["minItems"], 2, min(limits["maxItems"], _MOST_ELEMENTS)} - {1}):
            yield OddValue("length", (), [first] * count)
        for each in _of_type(field_type.element, first):
            yield each._replace(path=(0, *each.path))
    else:
        for category, values in _of_plain_type(field_type, present):
            yield from (OddValue(category, (), each) for each in values if field_type.fits(each))


def _of_plain_type(field_type, present):
    limits = field_type.json_schema
    if "decimal" in field_type.description:
        yield "decimal", _ODD_DECIMALS
    elif field_type.parse:
        odd = [each for word, values in _ODD_IDENTIFIERS.items() if word in field_type.description for each in values]
        yield "identifier", odd or [present]
    elif "maximum" in limits:
        yield "integer", (limits["minimum"], limits["maximum"], limits["maximum"] // 1000)
    elif "enum" in limits:
        yield "choice", limits["enum"]
    elif field_type.fits("x"):
        longest = limits.get("maxLength", 1)
        yield "text", _ODD_TEXTS
        yield "long text", [(each * longest)[:longest] for each in _FILLINGS]
    else:
        yield "choice", (True, False, bytes(32))


def with_value(schema, payload, path, value):
    """Return a copy of the payload with the value at the path. The maps and lists that lead to it are created."""
    name, *rest = path
    if not rest and value == ABSENT:
        return h.without(payload, name)
    field_type = next(field.type for field in schema.fields if field.name == name)
    return {**payload, name: _replaced(field_type, payload.get(name), rest, value)}


def _replaced(field_type, present, path, value):
    if not path:
        return value
    present = present or ordinary_value(field_type)
    if field_type.schema:
        return with_value(field_type.schema, present, path, value)
    return [_replaced(field_type.element, present[0], path[1:], value), *present[1:]]
