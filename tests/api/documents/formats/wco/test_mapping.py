"""Every row of the mapping is exercised by a document of our own, without third-party samples."""

from xml.etree import ElementTree

import pytest

from comity._api.documents.formats.report import Value
from comity._api.documents.formats.wco.field_locations import DOCUMENTS
from comity._api.documents.formats.wco.mapping import ROWS, VOCABULARY, ElementMapping, Handling, pattern_of, row_of
from tests.support.formats.wco import LODGED, SIDES, import_wco

DEC, MD = "urn:wco:datamodel:WCO:DEC-DMS:2", "urn:wco:datamodel:WCO:DocumentMetaData-DMS:2"
ITEM = "GoodsShipment/GovernmentAgencyGoodsItem"
CONSIGNMENT = "GoodsShipment/Consignment"
OTHER_CONSIGNEES = (
    "Consignment/Consignee",
    "Consignment/ConsignmentItem/Consignee",
    "GoodsShipment/Importer",
    "Importer",
)
# What a row needs to have its own fate: its value, elements beside it, and what must not be there.
VALUES = {
    "AdditionalInformation/StatementTypeCode": "AES",
    "AdditionalInformation/StatementDescription": "typing error",
    "GoodsShipment/UCR/ID": "KZ-AGRO-2026/78",
    "GoodsShipment/UCR/TraderAssignedReferenceID": "KZ-AGRO-2026/78",
    f"{ITEM}/UCR/ID": "KZ-AGRO-2026/78",
    "GoodsItemQuantity": "1",
    "TotalPackageQuantity": "12",
    "TotalGrossMassMeasure": "24.6",
    "TotalGrossMassMeasure@unitCode": "TNE",
    "InvoiceAmount": "7200.50",
    "InvoiceAmount@currencyID": "USD",
    f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount": "7200.50",
    f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID": "USD",
    f"{ITEM}/UCR/TraderAssignedReferenceID": "KZ-AGRO-2026/78",
    f"{ITEM}/PreviousDocument/ID": "KZ-AGRO-2026/78",
    f"{ITEM}/PreviousDocument/TypeCode": "DCR",
    f"{ITEM}/ExportCountry/ID": "KZ",
    f"{ITEM}/Destination/CountryCode": "CN",
    f"{ITEM}/Consignee/Address/CountryCode": "CN",
    **{f"{path}/Address/CountryCode": "CN" for path in OTHER_CONSIGNEES},
    f"{ITEM}/Commodity/TransportEquipment/ID": "CSQU3054383",
    "Consignment/Itinerary/SequenceNumeric": "1",
    f"{CONSIGNMENT}/GoodsLocation/Name": "CNBKT",
    f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode": "U",
    f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode": "CN",
    "Consignment/Itinerary/RoutingCountryCode": "CN",
}
BESIDE = {
    **{f"{path}/{name}": (f"{path}/ID",) for path in DOCUMENTS for name in ("CategoryCode", "TypeCode")},
    "TotalGrossMassMeasure": ("TotalGrossMassMeasure@unitCode",),
    "TotalGrossMassMeasure@unitCode": ("TotalGrossMassMeasure",),
    "InvoiceAmount": ("InvoiceAmount@currencyID",),
    "InvoiceAmount@currencyID": ("InvoiceAmount",),
    f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount": (f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID",),
    f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount@currencyID": (f"{ITEM}/Commodity/InvoiceLine/ItemChargeAmount",),
    f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode": (
        f"{CONSIGNMENT}/GoodsLocation/Name",
        f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode",
    ),
    f"{CONSIGNMENT}/GoodsLocation/Address/CountryCode": (
        f"{CONSIGNMENT}/GoodsLocation/Name",
        f"{CONSIGNMENT}/GoodsLocation/Address/TypeCode",
    ),
    "Consignment/Itinerary/SequenceNumeric": ("Consignment/Itinerary/RoutingCountryCode",),
    f"{ITEM}/PreviousDocument/ID": (f"{ITEM}/PreviousDocument/TypeCode",),
    f"{ITEM}/PreviousDocument/TypeCode": (f"{ITEM}/PreviousDocument/ID",),
}
WITHOUT = {
    "Exporter/ID": ("Exporter/Name",),
    **{f"{path}/{name}": ("GoodsShipment/Consignee",) for path in OTHER_CONSIGNEES for name in ("Name", "ID")},
    **{
        f"{path}/Address/CountryCode": ("GoodsShipment/Consignee", "GoodsShipment/Destination")
        for path in OTHER_CONSIGNEES
    },
    "GoodsShipment/Consignee/ID": ("GoodsShipment/Consignee/Name",),
    "GoodsShipment/Consignee/Address/CountryCode": ("GoodsShipment/Destination",),
    f"{ITEM}/Consignee/Name": ("GoodsShipment/Consignee",),
    f"{ITEM}/Consignee/ID": ("GoodsShipment/Consignee",),
    f"{ITEM}/Consignee/Address/CountryCode": ("GoodsShipment/Consignee", "GoodsShipment/Destination"),
    "GoodsShipment/UCR/TraderAssignedReferenceID": ("GoodsShipment/PreviousDocument",),
    f"{ITEM}/UCR/ID": ("GoodsShipment/PreviousDocument",),
    f"{ITEM}/UCR/TraderAssignedReferenceID": ("GoodsShipment/PreviousDocument",),
    f"{ITEM}/PreviousDocument/ID": ("GoodsShipment/PreviousDocument",),
    f"{ITEM}/PreviousDocument/TypeCode": ("GoodsShipment/PreviousDocument",),
}
# Met, and kept nowhere in a lodging: they speak of an amendment or of a number, or are
# the last resort behind one that is there.
ONLY_ELSEWHERE = {
    "TypeCode",
    "AdditionalInformation/StatementDescription",
    "AdditionalInformation/StatementTypeCode",
    "Amendment/ChangeReasonCode",
    "/MetaData/ResponsibleCountryCode",
}


def _place(root: ElementTree.Element, pattern: str) -> tuple[ElementTree.Element, str]:
    """The element of a pattern, made where there is none, and the attribute that the pattern names."""
    path, _, attribute = pattern.partition("@")
    element, namespace = root, MD
    names = [name for name in path.removeprefix("/MetaData").split("/") if name]
    if not pattern.startswith("/"):
        names, namespace = ["Declaration", *names], DEC
    for name in names:
        found = element.find(f"{{{namespace}}}{name}")
        element = ElementTree.SubElement(element, f"{{{namespace}}}{name}") if found is None else found
    return element, attribute


def _put(root: ElementTree.Element, pattern: str) -> None:
    element, attribute = _place(root, pattern)
    if attribute:
        element.set(attribute, element.get(attribute) or VALUES.get(pattern, "x"))
    elif not (element.text or "").strip() or pattern in VALUES:
        element.text = VALUES.get(pattern, "1")


def _remove(root: ElementTree.Element, pattern: str) -> None:
    element = root.find("/".join(f"{{{DEC}}}{name}" for name in ("Declaration", *pattern.split("/")[:-1])))
    gone = None if element is None else element.find(f"{{{DEC}}}{pattern.rpartition('/')[2]}")
    if element is None or gone is None:
        raise AssertionError(f"the document has no {pattern}")
    element.remove(gone)


def document_with(pattern: str) -> bytes:
    """Our own document with the element or attribute of one row in it."""
    root = ElementTree.fromstring(LODGED)
    for other in WITHOUT.get(pattern, ()):
        _remove(root, other)
    for each in (*BESIDE.get(pattern, ()), pattern):
        _put(root, each)
    return ElementTree.tostring(root)


def leaf_of(row: ElementMapping) -> Value:
    pattern = row.pattern.replace("/…", "/Something/ID")
    imported = import_wco(document_with(pattern), SIDES)
    found = [leaf for leaf in imported.values if pattern_of(leaf) == pattern]
    assert found, [pattern_of(leaf) for leaf in imported.values]
    return found[0]


@pytest.mark.parametrize("row", ROWS, ids=[row.pattern for row in ROWS])
def test_every_row_is_exercised_and_gives_its_stated_disposition(row: ElementMapping) -> None:
    leaf = leaf_of(row)
    assert row_of(pattern_of(leaf)) == row
    expected = Handling.NOWHERE if row.pattern in ONLY_ELSEWHERE else row.fate
    assert VOCABULARY.word_for(leaf) == expected, (VOCABULARY.word_for(leaf), leaf.to, leaf.why)
    assert not (leaf.to and expected is Handling.NOWHERE)
    assert leaf.why or leaf.to
