"""The declaration that every national format reads into and writes from.

Numbers are exact decimals. Codes are international wherever a standard exists; each format translates its own with
`codes.CodeTable`. Countries are ISO 3166-1 alpha-2. An empty string, an empty list or None means that the value is not
known, or is sealed. Nothing has a default that could be mistaken for data.

A field is named by its path, such as `consignor.name` or `items[0].tariff_codes.CN`. Reports use these names.
"""

import datetime
from dataclasses import dataclass, field
from decimal import Decimal

MAX_ITEMS = 999

# Document kinds that several formats share. Any other kind is a short English name, or is left empty.
INVOICE = "invoice"
CONTRACT = "contract"
ROAD_WAYBILL = "cmr"
WAYBILL = "waybill"
PHYTOSANITARY_CERTIFICATE = "phytosanitary certificate"
VETERINARY_CERTIFICATE = "veterinary certificate"
CERTIFICATE_OF_ORIGIN = "certificate of origin"
KIND_OF_CERTIFICATE = {
    "phytosanitary": PHYTOSANITARY_CERTIFICATE,
    "veterinary": VETERINARY_CERTIFICATE,
    "origin": CERTIFICATE_OF_ORIGIN,
}


@dataclass(frozen=True, slots=True)
class Money:
    amount: Decimal  # in whole units: 7200.50
    currency: str  # ISO 4217 letters


@dataclass(frozen=True, slots=True)
class Charge:
    """A price or cost, as exactly one of a total, a price per unit and a percentage of the goods' value."""

    amount: Decimal | None = None
    per_unit: Decimal | None = None
    percent: Decimal | None = None
    currency: str = ""
    unit: str = ""  # that `per_unit` refers to


@dataclass(slots=True)
class Valuation:
    unit_price: Charge | None = None
    freight: Charge | None = None
    insurance: Charge | None = None
    other_charges: Charge | None = None
    customs_value: Money | None = None
    statistical_value: Money | None = None


@dataclass(frozen=True, slots=True)
class Quantity:
    amount: Decimal
    unit: str  # UN/ECE Recommendation 20: KGM, TNE, H87 (piece), PR (pair), LTR
    kind: str = ""  # commercial (the unit of the sale), statutory or supplementary (the tariff's first or second unit)


@dataclass(slots=True)
class Address:
    country: str = ""
    region: str = ""
    city: str = ""
    street: str = ""  # street and building, or the whole address as one text
    postcode: str = ""


@dataclass(slots=True)
class Party:
    name: str = ""
    other_name: str = ""  # in another language or script
    business_number: str = ""  # BIN, or unified social credit code
    customs_number: str = ""
    aeo_number: str = ""
    aeo_country: str = ""
    address: Address = field(default_factory=Address)
    contact: str = ""


@dataclass(slots=True)
class Producer:
    registration: str = ""  # in the importing country's register
    name: str = ""
    country: str = ""


@dataclass(frozen=True, slots=True)
class Office:
    role: str  # declaration, exit, entry or destination
    country: str
    code: str


@dataclass(frozen=True, slots=True)
class Vehicle:
    id: str  # plate, wagon number or name, as declared
    country: str = ""


@dataclass(slots=True)
class Document:
    """A supporting document. Give `kind`, `national_code` or both."""

    kind: str = ""
    number: str = ""
    national_code: str = ""  # the kind in the code list of `Declaration.country`
    name: str = ""
    date: datetime.date | None = None
    valid_until: datetime.date | None = None
    items: list[int] = field(default_factory=list)  # positions of the items it covers, from 1; empty for all
    certificate: str = ""  # of certificates: phytosanitary, veterinary, origin, health, conformity or permit
    sha256: bytes = b""  # of its file, if one was given


@dataclass(frozen=True, slots=True)
class DangerousGoods:
    un_number: str
    danger_class: str = ""
    packing_group: str = ""  # I, II or III


@dataclass(slots=True)
class Item:
    description: str = ""
    specification: str = ""  # model, brand, composition
    # A code that belongs to no known country, as on an invoice. Use `hs6` to read the code that all countries share.
    hs: str = ""
    tariff_codes: dict[str, str] = field(default_factory=dict)  # by country, with every digit
    tariff_extensions: dict[str, str] = field(default_factory=dict)  # by country: {"CN": "101"} is a CIQ code
    origin: str = ""
    net_mass_kg: Decimal | None = None
    gross_mass_kg: Decimal | None = None
    quantities: list[Quantity] = field(default_factory=list)
    packages: int | None = None
    package_kind: str = ""  # UN/ECE Recommendation 21
    containers: list[str] = field(default_factory=list)
    value: Money | None = None  # as invoiced
    valuation: Valuation = field(default_factory=Valuation)
    producer: Producer = field(default_factory=Producer)
    dangerous: DangerousGoods | None = None
    national_fields: dict[str, str] = field(default_factory=dict)  # see `Declaration.national_fields`

    @property
    def hs6(self) -> str:
        """The six digits of the Harmonized System, or an empty string if the item has no code."""
        return (self.hs or next(iter(self.tariff_codes.values()), ""))[:6]


@dataclass(slots=True)
class Declaration:
    """A declaration, or the part of one that a goods list, an invoice or a packing list has."""

    ucr: str = ""  # readers leave it empty unless the file has one; writers are given it
    country: str = ""  # where it is declared: the procedure and the number are this country's
    direction: str = ""  # export, import or transit
    procedure: str = ""
    previous_procedure: str = ""
    number: str = ""  # the customs number, once there is one
    date: datetime.date | None = None
    offices: list[Office] = field(default_factory=list)
    consignor: Party = field(default_factory=Party)
    consignee: Party = field(default_factory=Party)
    # By role: declarant, agent, buyer, seller, owner, payer or carrier.
    other_parties: dict[str, Party] = field(default_factory=dict)
    dispatch_country: str = ""
    destination_country: str = ""
    trade_country: str = ""
    transport_mode: str = ""  # sea, rail, road, air, post, pipeline, waterway or other
    vehicles: list[Vehicle] = field(default_factory=list)
    containers: list[str] = field(default_factory=list)  # those of the items need not be repeated here
    gross_mass_kg: Decimal | None = None  # if None, the sum over the items is lodged
    net_mass_kg: Decimal | None = None
    packages: int | None = None
    package_kind: str = ""
    incoterm: str = ""
    incoterm_place: str = ""
    value: Money | None = None  # invoice total
    valuation: Valuation = field(default_factory=Valuation)
    documents: list[Document] = field(default_factory=list)
    items: list[Item] = field(default_factory=list)
    # Values that only one country needs, by country and element: {"CN:CutMode": "101"}. They are sealed by default.
    national_fields: dict[str, str] = field(default_factory=dict)


def plain(number: Decimal) -> str:
    """Write a number without an exponent or trailing zeros."""
    text = format(number, "f")
    return text.rstrip("0").rstrip(".") if "." in text else text
