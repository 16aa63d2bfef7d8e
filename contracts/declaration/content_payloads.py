"""The schemas of a declaration's content and of an import's figures. They extend those of `content_schemas`.

The gross mass of the whole stays required, because `escort` limits what trucks may carry by that figure alone.
`contracts.declaration.private_fields` says which fields may be sealed, and which are by default.
"""

from collections.abc import Callable
from dataclasses import replace

from comity._contracts.declaration.commitments import MAX_OPENINGS
from comity._contracts.declaration.content_schemas import (
    COMMITMENT,
    CONTAINER,
    CONTENT_2,
    COUNTRY,
    DOCUMENT,
    GOODS_ITEM_2,
    GOODS_LIST,
    INVOICE_VALUE,
    MASS,
    MAX_AMOUNT,
    MAX_DECLARED_CONTAINERS,
    MAX_GOODS_ITEMS,
    MAX_LISTED_ITEMS,
    MAX_PACKAGES,
)
from comity._contracts.declaration.field_forms import (
    LISTED_CODE_PATTERN,
    SEALABLE_ITEM_FIELDS,
    TARIFF_CODE_PATTERN,
    parse_code_extension,
    parse_listed_code,
    parse_sealed_name,
    parse_tariff_code,
)
from comity._contracts.declaration.private_fields import parse_currency
from comity._contracts.declaration.quantities import (
    DECIMAL_PATTERN,
    TOTAL_PATTERN,
    UNIT_PATTERN,
    parse_decimal,
    parse_total,
    parse_unit,
)
from comity._contracts.kernel.identifiers import parse_date
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    Type,
    choice,
    identifier,
    integer,
    list_of,
    map_of,
    sha256,
    text,
)

MAX_NAME_CHARS = 300
MAX_DESCRIPTION_CHARS = 1024  # four lines of 250 characters, and their separators
MAX_REFERENCE_CHARS = 64
MAX_DOCUMENTS = 4_000
MAX_QUANTITIES = 8
MAX_PARTIES = 16
MAX_NATIONAL_FIELDS = 99
MAX_COUNTRIES = 4
MAX_UNITS = 99
MAX_ATTACHMENTS = 64

PARTY_ROLES = ("consignor", "consignee", "declarant", "agent", "buyer", "seller", "owner", "payer", "carrier")
CERTIFICATE_KINDS = ("phytosanitary", "veterinary", "origin", "health", "conformity", "permit")


def _formed(parse: Callable[[str], object], what: str, pattern: str, example: str) -> Type:
    """Return an identifier's type, with the pattern and the example that JSON Schemas and forms show."""
    kind = identifier(parse, what)
    return replace(kind, json_schema={**kind.json_schema, "pattern": f"^(?:{pattern})$", "examples": [example]})


_DECIMAL = _formed(parse_decimal, "decimal number", DECIMAL_PATTERN, "24.5")
_UNIT = _formed(parse_unit, "unit code", UNIT_PATTERN, "KGM")
_LISTED_CODE = _formed(parse_listed_code, "tariff code", LISTED_CODE_PATTERN, "1001990001.101")
_TOTAL = _formed(parse_total, "code and total", TOTAL_PATTERN, "100199 24500")
_CURRENCY = identifier(parse_currency, "currency code")
_DATE = identifier(parse_date, "date, YYYY-MM-DD")
_CODE = _formed(parse_tariff_code, "tariff code", TARIFF_CODE_PATTERN, "1001990001")
_EXTENSION = Field("extension", identifier(parse_code_extension, "additional code"), False, "such as China's CIQ code")
_MONEY = map_of(INVOICE_VALUE, name="invoice value")
_NAME = text(MAX_NAME_CHARS)
_REFERENCE = text(MAX_REFERENCE_CHARS)
_ORDINAL = integer(1, MAX_LISTED_ITEMS)
ATTACHMENTS = Field(
    "attachments", list_of(sha256(), 1, MAX_ATTACHMENTS, unique=True), meaning="the hashes of sealed files"
)
_SEALED = "public for ever unless replaced by a commitment"


def optional(name: str, kind: Type, meaning: str = "") -> Field:
    return Field(name, kind, False, meaning)


def _maps(schema: Schema, name: str, most: int) -> Type:
    return list_of(map_of(schema, name=name), 1, most)


def _extended(schema: Schema, *fields: Field) -> Schema:
    """Return the schema with these fields: one of a known name replaces it, the others follow at the end."""
    merged = {field.name: field for field in (*schema.fields, *fields)}
    return replace(schema, fields=tuple(merged.values()))


TARIFF_CODE = Schema(
    (
        Field("country", COUNTRY, meaning="whose tariff it is"),
        Field("code", _CODE, meaning="with all its digits; the first six are those of the item's `hs`"),
        _EXTENSION,
    )
)
QUANTITY = Schema(
    (
        Field("amount", _DECIMAL),
        Field("unit", _UNIT, meaning="UN/ECE Recommendation 20, such as `KGM`, `TNE`, `H87`, `PR`"),
        optional(
            "kind",
            choice("commercial", "statutory", "supplementary"),
            "the unit of the sale, or the tariff's first or second unit",
        ),
    )
)
CHARGE = Schema(
    (
        optional("amount", integer(0, MAX_AMOUNT), "the total, in the smallest unit of the currency"),
        optional("per_unit", _DECIMAL, "a price per unit, in whole units of the currency"),
        optional("percent", _DECIMAL, "a rate of the goods' value"),
        optional("currency", _CURRENCY, "ISO 4217"),
        optional("unit", _UNIT, "the unit that `per_unit` refers to"),
    ),
    exactly_one=("amount", "per_unit", "percent"),
)
_CHARGE = map_of(CHARGE, name="charge")
VALUATION = Schema(
    (
        optional("unit_price", _CHARGE),
        optional("freight", _CHARGE),
        optional("insurance", _CHARGE),
        optional("other_charges", _CHARGE),
        optional("customs_value", _MONEY),
        optional("statistical_value", _MONEY),
    )
)
ADDRESS = Schema(
    (
        optional("country", COUNTRY),
        optional("region", _NAME),
        optional("city", _NAME),
        optional("street", text(1000), "street and building, or the whole address as one text"),
        optional("postcode", text(16)),
    )
)
PARTY = Schema(
    (
        Field("role", choice(*PARTY_ROLES)),
        optional("name", _NAME, "the names of consignor and consignee are in the content itself"),
        optional("other_name", _NAME, "in another language or script"),
        optional("business_number", _REFERENCE, "such as a BIN or a unified social credit code"),
        optional("customs_number", _REFERENCE, "its registration with customs"),
        optional("address", map_of(ADDRESS, name="address")),
        optional("contact", _NAME, "person, telephone or e-mail"),
    )
)
TRUSTED_TRADER = Schema(
    (
        Field("role", choice(*PARTY_ROLES)),
        Field("number", _REFERENCE, meaning="the AEO number"),
        optional("country", COUNTRY, "which granted the status"),
    )
)
PRODUCER = Schema(
    (
        optional("registration", _REFERENCE, "its number in the importing country's register of producers"),
        optional("name", _NAME),
        optional("country", COUNTRY),
    )
)
NATIONAL_FIELD = Schema(
    (
        Field("name", text(100), meaning="country and element, such as `CN:CutMode`"),
        Field("text", text(MAX_DESCRIPTION_CHARS)),
    )
)
DELIVERY_TERMS = Schema(
    (Field("code", text(8), meaning="the Incoterm, such as `DAP`"), optional("place", _NAME)),
)
PROCEDURE = Schema(
    (
        Field("kind", choice("export", "import", "transit"), meaning="of the national declaration"),
        optional("country", COUNTRY, "whose codes these are"),
        optional("code", text(16), "such as `10` in the EAEU, or `0110` in China"),
        optional("previous_code", text(16)),
    )
)
OFFICE = Schema(
    (
        Field("role", choice("declaration", "exit", "entry", "destination")),
        Field("country", COUNTRY),
        Field("code", text(16)),
    )
)
VEHICLE = Schema(
    (
        Field("id", text(100), meaning="number plate, wagon number or name, as declared"),
        optional("country", COUNTRY, "of registration"),
    )
)
ORIGINAL = Schema(
    (
        Field("format", text(40), meaning="such as `eaeu-r055` or `cn-decmessage`"),
        optional("sha256", sha256(), "of the sealed file; list it in `attachments` too"),
        optional("number", _REFERENCE, "the national number that the file has"),
        optional("date", _DATE, "the date that the file has"),
    )
)
DOCUMENT_3 = _extended(
    DOCUMENT,
    Field("kind", text(40), meaning="`invoice`, `cmr`, or a national code such as `04021`"),
    Field("number", text(100)),
    optional("sha256", sha256(), "of the file, if there is one"),
    optional("code_list", COUNTRY, "the country whose code `kind` is"),
    optional("name", text(), "its title"),
    optional("date", _DATE),
    optional("valid_until", _DATE),
    optional("items", list_of(_ORDINAL, 1, MAX_LISTED_ITEMS, unique=True), "counted from 1; all if left out"),
    optional("certificate", choice(*CERTIFICATE_KINDS), "marks a certificate or permit, which stays open"),
)

_QUANTITIES = optional("quantities", _maps(QUANTITY, "quantity", MAX_QUANTITIES))
_VALUATION = optional("valuation", map_of(VALUATION, name="valuation"), _SEALED)
_NATIONAL_FIELDS = optional(
    "national_fields", _maps(NATIONAL_FIELD, "national field", MAX_NATIONAL_FIELDS), f"for one country only; {_SEALED}"
)
_PACKAGE_KIND = optional("package_kind", text(16), "UN/ECE Recommendation 21, such as `BG`")
_NET_MASS = optional("mass_g", MASS, "net mass")

GOODS_ITEM_3 = _extended(
    GOODS_ITEM_2,
    optional("description", text(MAX_DESCRIPTION_CHARS), "required: open, or as a commitment"),
    _NET_MASS,
    optional("gross_mass_g", MASS),
    optional("specification", text(MAX_DESCRIPTION_CHARS), "model, brand, composition"),
    optional("tariff_codes", _maps(TARIFF_CODE, "tariff code", MAX_COUNTRIES), "at most one for each country"),
    _QUANTITIES,
    optional("origin", COUNTRY, "where the goods were produced"),
    optional("producer", map_of(PRODUCER, name="producer")),
    _PACKAGE_KIND,
    optional("containers", list_of(CONTAINER, 1, MAX_DECLARED_CONTAINERS, unique=True), "among those of the content"),
    _VALUATION,
    _NATIONAL_FIELDS,
)

LISTED_CODES = Schema(
    (
        Field("country", COUNTRY),
        Field(
            "codes",
            list_of(_LISTED_CODE, 1, MAX_LISTED_ITEMS, unique=True),
            meaning="each once, in order; an additional code follows a dot",
        ),
    )
)
LISTED_QUANTITIES = Schema(
    (
        Field("unit", _UNIT, meaning="masses are in `KGM`"),
        Field(
            "totals",
            list_of(_TOTAL, 1, MAX_LISTED_ITEMS, unique=True),
            meaning="such as `100199 24500`; by four or two digits if six would not fit the statement",
        ),
    )
)
LISTED_CERTIFICATES = Schema(
    (
        Field("certificate", choice(*CERTIFICATE_KINDS)),
        Field("numbers", list_of(text(100), 1, MAX_DOCUMENTS, unique=True)),
    )
)
_LIST_FIELDS = {field.name: field for field in GOODS_LIST.fields}
GOODS_LIST_3 = _extended(
    GOODS_LIST,
    replace(_LIST_FIELDS["mass_g"], required=False, meaning="the net masses that items have, together"),
    replace(_LIST_FIELDS["hs"], required=False, meaning="the codes that no code of `tariff_codes` begins with"),
    replace(_LIST_FIELDS["sealed"], type=list_of(choice(*SEALABLE_ITEM_FIELDS), 1, 5, unique=True)),
    replace(_LIST_FIELDS["mass_g"], name="gross_mass_g", required=False, meaning="their gross masses together"),
    optional("tariff_codes", _maps(LISTED_CODES, "listed tariff codes", MAX_UNITS)),
    optional("quantities", list_of(map_of(LISTED_QUANTITIES, name="listed quantities"), 0, MAX_UNITS)),
    optional("origins", list_of(COUNTRY, 1, MAX_LISTED_ITEMS, unique=True)),
    optional("producers", list_of(_REFERENCE, 1, MAX_LISTED_ITEMS, unique=True), "their registrations"),
    optional("documents", integer(1, MAX_DOCUMENTS), "how many the list holds, if they are too many for a statement"),
    optional("certificates", _maps(LISTED_CERTIFICATES, "listed certificates", len(CERTIFICATE_KINDS)), "among them"),
)

COMMITMENT_3 = _extended(
    COMMITMENT, Field("name", identifier(parse_sealed_name, "name of a field that may be private"))
)
_CONTENT_FIELDS = {field.name: field for field in CONTENT_2.fields}
_COMMITMENTS = replace(_CONTENT_FIELDS["commitments"], type=_maps(COMMITMENT_3, "commitment", MAX_OPENINGS))

CONTENT_3 = _extended(
    CONTENT_2,
    replace(_CONTENT_FIELDS["consignor"], type=_NAME),
    replace(_CONTENT_FIELDS["consignee"], type=_NAME),
    replace(_CONTENT_FIELDS["origin"], meaning="the country of dispatch"),
    replace(_CONTENT_FIELDS["goods"], type=_maps(GOODS_ITEM_3, "goods item", MAX_GOODS_ITEMS)),
    replace(_CONTENT_FIELDS["goods_list"], type=map_of(GOODS_LIST_3, name="goods list")),
    replace(_CONTENT_FIELDS["documents"], type=list_of(map_of(DOCUMENT_3, name="document"), 0, MAX_DOCUMENTS)),
    _COMMITMENTS,
    optional("net_mass_g", MASS, "of the whole"),
    optional("packages", integer(0, MAX_PACKAGES), "of the whole"),
    _PACKAGE_KIND,
    optional("trade_country", COUNTRY, "where the other party to the sale is established"),
    optional("procedure", map_of(PROCEDURE, name="procedure")),
    optional("offices", _maps(OFFICE, "office", 8)),
    optional("delivery_terms", map_of(DELIVERY_TERMS, name="delivery terms")),
    optional("transport_mode", choice("sea", "rail", "road", "air", "post", "pipeline", "waterway", "other")),
    optional("vehicles", _maps(VEHICLE, "declared vehicle", MAX_DECLARED_CONTAINERS), _SEALED),
    optional("parties", _maps(PARTY, "party", MAX_PARTIES), _SEALED),
    optional("trusted_traders", _maps(TRUSTED_TRADER, "trusted trader", MAX_PARTIES)),
    _VALUATION,
    _NATIONAL_FIELDS,
    optional("original", map_of(ORIGINAL, name="original"), "the national file that it was made from"),
    replace(ATTACHMENTS, required=False),
)

IMPORT_ITEM = Schema(
    (
        Field("hs", _CODE, meaning="the importing country's code, with all its digits"),
        _EXTENSION,
        _NET_MASS,
        _QUANTITIES,
        optional("value", _MONEY, "open, unless committed to"),
    )
)
IMPORT_FIGURES = Schema(
    (
        Field("goods", _maps(IMPORT_ITEM, "import item", MAX_LISTED_ITEMS), meaning="items of one code may be merged"),
        _CONTENT_FIELDS["value"],
        replace(_COMMITMENTS, meaning="to `value` and `goods/<i>/value`, in the order of their names"),
        _CONTENT_FIELDS["envelope_sha256"],
    )
)
