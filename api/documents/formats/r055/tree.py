"""Builds an R.055 document, and lists the elements that could not be filled."""

import re
from typing import Any

from comity._api.documents.formats.errors import require
from comity._api.documents.formats.interface import MissingField
from comity._api.documents.formats.profiles.completion import ProfileValues
from comity._api.documents.formats.r055.schema import namespaces
from comity._api.messages import Message

# The schema's restrictions. A value that breaks one is left for the importer to supply, never cut to fit.
_FORMS = {
    name: re.compile(pattern)
    for pattern, names in {
        ".{1,20}": "TaxpayerId RoomNumberId DocKindCode UnifiedTransportModeCode",
        ".{1,25}": "RegistrationNumberId",
        ".{1,40}": "CAUniqueCustomsNumberId TransportMeansRegId",
        ".{1,50}": "DocId BuildingNumberId CustomsControlZoneId",
        ".{1,120}": "RegionName DistrictName CityName SettlementName StreetName PlaceName PositionName"
        " FirstName MiddleName LastName",
        "[A-Z]{2}": "CACountryCode UnifiedCountryCode",
        "[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])": "DocCreationDate",
        ".{1,300}": "SubjectName",
        ".{1,500}": "DocName",
        ".{2}": "CustomsProcedureCode PreviousCustomsProcedureModeCode",
        ".{3}": "DeliveryTermsCode DeclarationFeatureCode GoodsMoveFeatureCode",
        "[0-9]{1,8}": "CargoQuantity",
        "[0-9]{2}": "TransactionFeatureCode",
        "[0-9]{3}": "TransactionNatureCode",
        "[0-9]{4}": "CommodityAddCode",
        "[0-9]{6}|[0-9]{8,10}": "CommodityCode",
        "[0-9]{2}|[0-9]{5}|[0-9]{8}": "CustomsOfficeCode",
        "[0-9]{1,18}([.][0-9]{1,2})?": "CAValueAmount CustomsValueAmount StatisticValueAmount",
        "[A-Z0-9]{2}": "PackageKindCode",
        "[A-Z0-9][A-Z0-9 -]{1,8}[A-Z0-9]": "PostCode",
    }.items()
    for name in names.split()
}
_NOT_XML = re.compile("[\x00-\x1f\ud800-\udfff\ufffe\uffff]")


def fits(name: str, text: str) -> bool:
    """Whether the schema allows this text in the element of this local name."""
    return not _NOT_XML.search(text) and (name not in _FORMS or _FORMS[name].fullmatch(text) is not None)


class Node:
    """An element that joins the document only when it gets content. Children must be added in the schema's order."""

    def __init__(self, tree: Tree, parent: Node | None, name: str, path: str) -> None:
        self._tree = tree
        self._parent = parent
        self._name = name
        self._path = path
        self._element: Any = None
        self._profile = ProfileValues()
        self._slot = ""  # the path from the element at which the profile's slots start

    def child(self, name: str, position: int = 0) -> Node:
        """Return a new child. `name` has its prefix, as in `cacdo:ConsignorDetails`."""
        local = name.partition(":")[2]
        child = Node(self._tree, self, name, self._path_to(local + (f"[{position}]" if position else "")))
        child._profile, child._slot = self._profile, f"{self._slot}{local}/"
        return child

    def complete_from(self, profile: ProfileValues) -> Node:
        """Fill the empty leaves from here down with these values."""
        self._profile, self._slot = profile, ""
        return self

    def in_profile(self, path: str) -> str:
        """Return the profile's value for a path of local names."""
        return self._profile.get(self._slot + path)

    def completed(self, local: str, stated: str, *, provisional: bool = False) -> str:
        """Return the text for a leaf: the ledger's, or the profile's if that is empty or provisional."""
        return self._profile.fill(self._slot + local, self._path_to(local), stated, provisional=provisional)

    def derived(self, local: str, text: str, source: Message) -> str:
        """Record and return a value that follows from the profile."""
        return self._profile.record(self._path_to(local), text, source)

    def add(self, name: str, value: object, needed: Message | None = None, /, **attributes: str) -> bool:
        """Add a leaf, and return whether it was written. `needed` describes a value that the importer must supply."""
        text = "" if value is None else " ".join(str(value).split())
        return self.write(name, self.completed(name.partition(":")[2], text), needed, **attributes)

    def write(self, name: str, text: str, needed: Message | None = None, /, **attributes: str) -> bool:
        """As `add`, with a text that is final."""
        local = name.partition(":")[2]
        if text and fits(local, text):
            self._tree.etree.SubElement(self.element(), self._tree.qualified(name), attributes).text = text
            return True
        if text:
            self.missing(local, Message("export.allowed_value", text=f"{text!r:.400}"))
        elif needed:
            self.missing(local, needed)
        return False

    def missing(self, path: str, what: Message) -> None:
        self._tree.missing.append(MissingField(self._path_to(path), what))

    def _path_to(self, path: str) -> str:
        return f"{self._path}/{path}".strip("/")

    def element(self) -> Any:
        if self._element is None:
            etree, name = self._tree.etree, self._tree.qualified(self._name)
            if self._parent is None:
                self._element = etree.Element(name, nsmap=self._tree.namespaces)
            else:
                self._element = etree.SubElement(self._parent.element(), name)
        return self._element


class Tree:
    def __init__(self, version: str) -> None:
        self.etree = require("lxml.etree")
        self.namespaces = namespaces(version)
        self.missing: list[MissingField] = []
        self.root = Node(self, None, "gd:GoodsDeclaration", "")

    def qualified(self, name: str) -> str:
        prefix, _, local = name.partition(":")
        return f"{{{self.namespaces[prefix]}}}{local}"

    def to_bytes(self) -> bytes:
        return bytes(
            self.etree.tostring(self.root.element(), encoding="UTF-8", xml_declaration=True, pretty_print=True)
        )
