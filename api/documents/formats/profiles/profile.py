"""What a profile holds, and the facts of a consignment by which its sections are chosen."""

import unicodedata
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property

from comity._api.documents.formats.model import Declaration, Document, Item

Facts = Mapping[str, str]

IMPORTER, ROUTE, SUPPLIER, TERMS, DOCUMENT, PRODUCT = "importer", "route", "supplier", "terms", "document", "product"
# The conditions that a section of each scope may have. One that a section omits holds for every consignment.
CONDITIONS = {
    IMPORTER: ("name", "number"),
    ROUTE: ("exit_office", "transport"),
    SUPPLIER: ("supplier", "trade_country"),
    TERMS: ("supplier", "incoterm"),
    DOCUMENT: ("supplier", "transport", "kind", "number"),
    PRODUCT: ("supplier", "code", "description", "specification"),
}
REQUIRED_CONDITIONS = {
    IMPORTER: ("name",),
    SUPPLIER: ("supplier",),
    TERMS: ("incoterm",),
    DOCUMENT: ("kind",),
    PRODUCT: ("code", "description"),
}
HS_DIGITS = 6
_QUOTATION_MARKS = str.maketrans("", "", "\"'«»“”„‘’")


@dataclass(frozen=True, slots=True)
class Slot:
    """An element that a profile may fill. `path` starts at the root, the item or the document."""

    scope: str
    path: str
    digits: int = 0  # of a numeric code


@dataclass(frozen=True, slots=True)
class FiledValues:
    """The texts of an import declaration by the name of their slot: those of the whole, and those of each item."""

    whole: Mapping[str, str]
    items: tuple[Mapping[str, str], ...]


@dataclass(frozen=True, slots=True)
class ProfileForm:
    """What a national format lets a profile fill."""

    slots: Mapping[str, Slot]  # by their name in the file
    tariff_code: str  # the name of the slot
    countries: tuple[str, ...]  # whose imports the format declares
    extract: Callable[[bytes, Declaration], FiledValues]  # from a file, and what its reader made of it
    translates_terms: bool = False  # it has fewer terms than the Incoterms, so the importer chooses one of them


@dataclass(frozen=True)
class Section:
    scope: str
    conditions: Mapping[str, tuple[str, ...]]  # each with the spellings that meet it
    values: Mapping[str, str]  # by the name of their slot
    source: str = ""  # the declaration that they were taken from
    line: int = 0

    @cached_property
    def accepted(self) -> dict[str, frozenset[str]]:
        """The conditions in their comparable form."""
        return {name: frozenset(map(comparable, spellings)) for name, spellings in self.conditions.items()}

    @property
    def groups(self) -> set[tuple[str, str]]:
        """Under which the section is looked up: its scope, and a product's six-digit codes."""
        return {(self.scope, code[:HS_DIGITS]) for code in self.conditions.get("code", ("",))}

    def meets(self, name: str, fact: str) -> bool:
        """Whether a fact, in its comparable form, meets a condition. A code need only begin with the section's."""
        if name == "code":
            return any(fact[:length] in self.accepted[name] for length in range(HS_DIGITS, len(fact) + 1))
        return fact in self.accepted[name]

    def unmet(self, facts: Facts) -> list[str]:
        """Return the conditions that these facts, in their comparable form, do not meet."""
        return [name for name in self.conditions if not self.meets(name, facts.get(name, ""))]


@dataclass(frozen=True, slots=True)
class Profile:
    name: str  # of its file
    format: str
    importer: Section
    sections: tuple[Section, ...]

    def is_for(self, declaration: Declaration) -> bool:
        """Whether the consignee is this importer. Companies may share a name, so numbers decide if both have one."""
        consignee, importer = declaration.consignee, self.importer
        if consignee.business_number and any(importer.conditions.get("number", ())):
            return importer.meets("number", comparable(consignee.business_number))
        return any(importer.meets("name", comparable(name)) for name in (consignee.name, consignee.other_name) if name)


def comparable(text: str) -> str:
    """Remove the differences that typing makes: case, character width, spacing and quotation marks."""
    return " ".join(unicodedata.normalize("NFKC", text).casefold().translate(_QUOTATION_MARKS).split())


def consignment_facts(export: Declaration) -> dict[str, str]:
    return {
        "supplier": export.consignor.name,
        "exit_office": " ".join(office.code for office in export.offices if office.role == "exit"),
        "transport": export.transport_mode,
        "trade_country": export.trade_country,
        "incoterm": export.incoterm,
    }


def item_facts(export: Declaration, item: Item) -> dict[str, str]:
    code = item.tariff_codes.get(export.country or export.dispatch_country) or item.hs or item.hs6
    return {"code": code, "description": item.description, "specification": item.specification}


def document_facts(document: Document) -> dict[str, str]:
    return {"kind": document.kind, "number": document.number}
