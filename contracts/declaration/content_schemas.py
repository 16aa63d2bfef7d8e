"""Schemas of a declaration's content in versions 1 and 2, shared by the payloads and the stored record."""

from dataclasses import replace

from comity._contracts.declaration.commitments import MAX_OPENINGS
from comity._contracts.declaration.private_fields import MAX_DOCUMENTS, parse_currency, parse_private_field
from comity._contracts.kernel.dangerous_goods import PACKING_GROUPS, parse_danger_class, parse_un_number
from comity._contracts.kernel.identifiers import (
    MAX_MASS_G,
    parse_container,
    parse_country,
    parse_hs,
)
from comity._contracts.kernel.schema import Field, Schema, choice, identifier, integer, list_of, map_of, sha256, text

MAX_GOODS_ITEMS = 99
MAX_DECLARED_CONTAINERS = 99
MAX_PARTY_CHARS = 200
MAX_PACKAGES = 10**9
MAX_AMOUNT = 10**15

COUNTRY = identifier(parse_country, "country")
CONTAINER = identifier(parse_container, "container")
MASS = integer(1, MAX_MASS_G)

INVOICE_VALUE = Schema(
    (
        Field("amount", integer(0, MAX_AMOUNT), meaning="in the smallest unit of the currency, such as tiyn or fen"),
        Field("currency", identifier(parse_currency, "currency code"), meaning="ISO 4217, three letters"),
    )
)
_VALUE = Field("value", map_of(INVOICE_VALUE, name="invoice value"), False, "open, unless committed to")
GOODS_ITEM = Schema(
    (
        Field("hs", identifier(parse_hs, "HS code")),
        Field("description", text(), False, "required: open, or as a commitment"),
        Field("mass_g", MASS, meaning="net mass"),
        Field("packages", integer(0, MAX_PACKAGES), False, "0 or left out where the goods are in bulk"),
        _VALUE,
    )
)
DOCUMENT = Schema(
    (
        Field("kind", text(40), meaning="`invoice`, `cmr`, `phytosanitary certificate`"),
        Field("number", text(64)),
        Field("sha256", sha256()),
    )
)
COMMITMENT = Schema(
    (
        Field("name", identifier(parse_private_field, "name of a field that may be private")),
        Field("sha256", sha256(), meaning="of the deterministic CBOR `[salt, name, value]`; the salt has 16 bytes"),
    )
)
CONTENT = Schema(
    (
        Field("consignor", text(MAX_PARTY_CHARS), False, "required: open, or as a commitment"),
        Field("consignee", text(MAX_PARTY_CHARS), False, "required: open, or as a commitment"),
        Field("origin", COUNTRY),
        Field("destination", COUNTRY),
        Field("gross_mass_g", MASS),
        Field("goods", list_of(map_of(GOODS_ITEM, name="goods item"), 1, MAX_GOODS_ITEMS)),
        Field("containers", list_of(CONTAINER, 0, MAX_DECLARED_CONTAINERS, unique=True)),
        Field("documents", list_of(map_of(DOCUMENT, name="document"), 0, MAX_DOCUMENTS), False, "those that are open"),
        _VALUE,
        Field(
            "commitments",
            list_of(map_of(COMMITMENT, name="commitment"), 1, MAX_OPENINGS),
            False,
            "the private fields, sorted by name, without duplicates",
        ),
        Field(
            "envelope_sha256",
            sha256(),
            False,
            "of the envelope that contains the openings; required exactly when there are commitments",
        ),
    )
)


DANGEROUS = Schema(
    (
        Field("un", identifier(parse_un_number, "UN number"), meaning="four digits, such as 1203 for petrol"),
        Field(
            "class",
            identifier(parse_danger_class, "class of dangerous goods"),
            False,
            "class and division, such as 2.1; the UN number implies it",
        ),
        Field("packing_group", choice(*PACKING_GROUPS), False, "where the goods have one"),
    )
)
_DANGEROUS = Field("dangerous", map_of(DANGEROUS, name="dangerous goods"), False, "for dangerous goods; always open")
GOODS_ITEM_2 = Schema((*GOODS_ITEM.fields, _DANGEROUS))
# The maximum number of items in a customs declaration.
MAX_LISTED_ITEMS = 999
MAX_LISTED_DANGERS = 99
GOODS_LIST = Schema(
    (
        Field("sha256", sha256(), meaning="of the goods list, which is sent before the statement"),
        Field("items", integer(1, MAX_LISTED_ITEMS), meaning="number of items"),
        Field("mass_g", integer(1, MAX_LISTED_ITEMS * MAX_MASS_G), meaning="total net mass of the items"),
        Field(
            "hs",
            list_of(identifier(parse_hs, "HS code"), 1, MAX_LISTED_ITEMS, unique=True),
            meaning="each code once, in order",
        ),
        Field(
            "dangerous",
            list_of(map_of(DANGEROUS, name="dangerous goods"), 1, MAX_LISTED_DANGERS),
            False,
            "all dangerous goods among them, each once",
        ),
        Field(
            "sealed",
            list_of(choice("description", "value"), 1, 2, unique=True),
            False,
            "fields of items that the list commits to",
        ),
    )
)


def _in_content(field: Field) -> tuple[Field, ...]:
    if field.name != "goods":
        return (field,)
    items = list_of(map_of(GOODS_ITEM_2, name="goods item"), 1, MAX_GOODS_ITEMS)
    listed = Field(
        "goods_list", map_of(GOODS_LIST, name="goods list"), False, "instead of `goods`: the summary of a separate file"
    )
    return (replace(field, type=items, required=False), listed)


CONTENT_2 = Schema(
    tuple(field for each in CONTENT.fields for field in _in_content(each)), exactly_one=("goods", "goods_list")
)
