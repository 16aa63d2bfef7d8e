"""The ranked paths at which each field may appear in a WCO document: in the shipment, in its items, or both.

All paths of the same rank must have the same value. A lower rank is used only if the higher ones have no value. A list
collects the values of all its paths, without duplicates.
"""

from comity._api.documents.formats.xml import Element

ITEM = "GoodsShipment/GovernmentAgencyGoodsItem"
CONSIGNMENT = "GoodsShipment/Consignment"

# Paths below `Declaration`.
Ranks = tuple[tuple[str, ...], ...]

CONSIGNOR: Ranks = (
    ("GoodsShipment/Consignor", f"{ITEM}/Consignor"),
    ("Consignment/Consignor", "Consignment/ConsignmentItem/Consignor"),
    ("Exporter",),
)
# An import declaration usually names only its importer.
IMPORTER = ("GoodsShipment/Importer", "Importer")
CONSIGNEE: Ranks = (
    ("GoodsShipment/Consignee", f"{ITEM}/Consignee"),
    ("Consignment/Consignee", "Consignment/ConsignmentItem/Consignee"),
    IMPORTER,
)
ORIGIN: Ranks = (("GoodsShipment/ExportCountry/ID", f"{ITEM}/ExportCountry/ID"),)
DESTINATION: Ranks = (
    ("GoodsShipment/Destination/CountryCode", f"{ITEM}/Destination/CountryCode"),
    ("GoodsShipment/Consignee/Address/CountryCode", f"{ITEM}/Consignee/Address/CountryCode"),
    ("Consignment/Consignee/Address/CountryCode", "Consignment/ConsignmentItem/Consignee/Address/CountryCode"),
    tuple(f"{path}/Address/CountryCode" for path in IMPORTER),
)
# `UCR/ID` is the unique consignment reference itself (WCO ID 016); many programs write only the trader's own reference.
UCR: Ranks = (
    ("GoodsShipment/UCR/ID",),
    ("GoodsShipment/UCR/TraderAssignedReferenceID", "GoodsShipment/PreviousDocument/ID"),
    (f"{ITEM}/UCR/ID",),
    (f"{ITEM}/UCR/TraderAssignedReferenceID", f"{ITEM}/PreviousDocument/ID"),
)
CONTAINERS = (f"{CONSIGNMENT}/TransportEquipment", f"{ITEM}/Commodity/TransportEquipment")
DOCUMENTS = ("AdditionalDocument", "GoodsShipment/AdditionalDocument", f"{ITEM}/AdditionalDocument")

# These elements may repeat. Any other element on these paths may appear only once.
_REPEATABLE_ELEMENTS = frozenset(
    ("GovernmentAgencyGoodsItem", "ConsignmentItem", "TransportEquipment", "AdditionalDocument", "PreviousDocument")
)


def elements_at(parent: Element, path: str) -> list[Element]:
    """Return all elements at a path, in document order. One that must not repeat, but does, is a problem."""
    found = [parent]
    for name in path.split("/"):
        if name in _REPEATABLE_ELEMENTS:
            found = [child for element in found for child in element.find_all(name)]
        else:
            found = [child for element in found if (child := element.find(name))]
    return found
