"""Reads a WCO Data Model declaration (version 3.6, DEC-DMS:2): what it asks for, and about which consignment.

## Import

`comity import` reads XML of the profile `DEC-DMS:2`, such as the model-written [wheat.xml](docs/examples/wheat.xml).
Its [`FunctionCode`](#elements) says whether to lodge, amend or invalidate. An amendment must contain every item.

With the command's options, supply what the XML lacks: the authorities, the carrier, the documents' files, and the UCR
if there is only a national number. `--set` and `--fields` override values. A problem is reported with its element and
line, and prevents signing.

- Prices and parties are sealed if you give `--submit` and `--policy`. Offline, seal the payload with
  `comity envelope seal`, and give `--ledger`.
- Masses in `GRM`, `KGM` (the default) and `TNE` must be whole grams, because nothing is rounded. Amounts become minor
  currency units.
- Tariff codes have 6, 8, 10 or 13 digits. Containers, UCRs and countries are validated.
- A field with one value must agree everywhere that it appears. Repeated containers and documents count once.
- The declared encoding is used: UTF-8, UTF-16 with a byte order mark, KZ-1048, Windows-1251, GB 18030 and a few others.
- DTDs, custom entities, processing instructions, foreign namespaces, mixed content and garbled text are refused.
  Nothing external is read, except your own schemas with `--xsd FOLDER` (extra `wco`).
"""

from comity._api.documents.formats import xml
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.preparing import AMEND, INVALIDATE, LODGE
from comity._api.documents.formats.report import NO_PLACE, Report, Request
from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.content import ContentReader, checked, checked_identifier
from comity._api.documents.formats.wco.field_locations import elements_at
from comity._api.documents.formats.wco.mapping import VOCABULARY, explanation
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message
from comity._contracts.kernel.identifiers import parse_ucr

METADATA_NAMESPACE = "urn:wco:datamodel:WCO:DocumentMetaData-DMS:2"
DECLARATION_NAMESPACE = "urn:wco:datamodel:WCO:DEC-DMS:2"
_TYPES_NAMESPACE = "urn:wco:datamodel:WCO:Declaration_DS:DMS:2"  # used by the children of date elements
_METADATA = {"WCODataModelVersionCode": "3.6", "WCOTypeName": "DEC"}
_UCR_TYPE = "DCR"  # declaration unique consignment reference
_REASON_TYPE = "AES"
_ITEM_SECTION = "68A"  # the pointer code for a GovernmentAgencyGoodsItem
_REQUEST_FUNCTION = "13"
_KIND_OF_FUNCTION = {"9": LODGE, "4": AMEND, "5": AMEND}
_KIND_OF_REQUEST = {"INV": INVALIDATE, "COR": AMEND}
_NONE = Message("text.none")


def detect(file: InputFile) -> bool:
    return any(namespace.startswith("urn:wco:datamodel:") for namespace, _ in file.xml_outline[:1])


def read(file: InputFile, _options: ReadOptions, report: Report) -> Declaration:
    """Return the declaration, which has no content in a request to invalidate, and set `report.request`."""
    namespaces = (METADATA_NAMESPACE, DECLARATION_NAMESPACE, _TYPES_NAMESPACE)
    root = xml.parse(file.data, report, item="GovernmentAgencyGoodsItem", namespaces=namespaces)
    if (root.namespace, root.name) != (METADATA_NAMESPACE, "MetaData"):
        raise FormatError("not_wco", Message("wco.not_metadata", got=root.name[:40]))
    if [each.namespace for each in root.find_all("Declaration")] != [DECLARATION_NAMESPACE]:
        raise FormatError("not_wco", Message("wco.one_declaration"))
    for name, expected in _METADATA.items():
        if (got := checked(root.find(name))) != expected:
            root.find(name).fault("", Message("wco.fixed_value", name=name, expected=expected, got=got or _NONE))
    head = root.find("Declaration")
    kind = _kind(head)
    declaration = ContentReader(root, head).read() if kind in (LODGE, AMEND) else Declaration()
    declaration.number = checked(head.find("ID"))
    if declaration.number:
        report.note(
            f"the document refers to declaration number {declaration.number}; the ledger identifies declarations by UCR"
        )
    declaration.ucr = _ucr(head, declaration.number)
    if kind == AMEND:
        _check_complete(head)
    report.request = Request(kind, _reason(head) if kind in (AMEND, INVALIDATE) else "")
    report.vocabulary = VOCABULARY
    for value in root.values():
        if value.why == NO_PLACE or not (value.to or value.why):
            value.why = explanation(value)
    return declaration


def _kind(head: Element) -> str:
    function, type_code = head.find("FunctionCode"), head.find("TypeCode")
    if checked(function) == _REQUEST_FUNCTION:
        if checked(type_code) not in _KIND_OF_REQUEST:
            type_code.fault("", Message("wco.type_code", got=type_code.text or _NONE))
        return _KIND_OF_REQUEST.get(type_code.text, "")
    type_code.skip("the kind of a national declaration")
    if function.text not in _KIND_OF_FUNCTION:
        function.fault("", Message("wco.function_code", got=function.text or _NONE))
    return _KIND_OF_FUNCTION.get(function.text, "")


def _ucr(head: Element, number: str) -> str:
    """Return the UCR of the shipment, or else that of its items. Without a valid one, the subject has a problem."""
    ranks = ([each for path in paths for each in _ucr_elements(head, path)] for paths in field_locations.UCR)
    found, *lower = [each for each in ranks if each] or [[]]
    for element in (element for rank in lower for element in rank):
        element.skip("the UCR is taken from another place")
    values = {element.take("ucr") for element in found}
    if len(values) == 1:
        return checked_identifier(found[0], found[0].text, parse_ucr, "subject")
    if values:
        found[1].fault("subject", Message("wco.several_ucrs", got=len(values)))
    else:
        of_number = Message("wco.of_number", number=number) if number else ""
        head.report.problem(Message("wco.no_ucr", declaration=of_number), "subject")
    return ""


def _ucr_elements(head: Element, path: str) -> list[Element]:
    """Return the elements at a path that have a UCR. In a PreviousDocument, only that of type DCR does."""
    parent_path, _, name = path.rpartition("/")
    found = []
    for parent in elements_at(head, parent_path):
        element, type_code = parent.find(name), parent.find("TypeCode")
        if parent.name != "PreviousDocument":
            found.append(element)
        elif type_code.text == _UCR_TYPE and element.text:
            checked(type_code)
            found.append(element)
        else:
            parent.skip("previous documents concern only the home authority")
    return [each for each in found if each.text]


def _check_complete(head: Element) -> None:
    """Check that an amendment lists all items. It replaces the whole content, so omitted items would be deleted."""
    items = elements_at(head, field_locations.ITEM)
    present = [item.find("SequenceNumeric").text.lstrip("0") or str(at) for at, item in enumerate(items, 1)]
    pointers = (
        each for each in head.find_all("Amendment/Pointer") if each.find("DocumentSectionCode").text == _ITEM_SECTION
    )
    pointed = [number for each in pointers if (number := each.find("SequenceNumeric").text.lstrip("0"))]
    known = set(present)
    missing = [number for number in (*map(str, range(1, len(items) + 1)), *pointed) if number not in known]
    if items and missing:
        items[0].fault("items", Message("wco.amendment_partial", present=", ".join(present), missing=missing[0]))
    elif pointed and not missing and not head.find("GoodsItemQuantity"):
        head.report.problem(Message("wco.amendment_count", item=pointed[0]), "items")


def _reason(head: Element) -> str:
    words = []
    for information in head.find_all("AdditionalInformation"):
        if (type_code := information.find("StatementTypeCode")).text == _REASON_TYPE:
            checked(type_code)
            words.append(information.find("StatementDescription").take("reason"))
    for code in (each.find("ChangeReasonCode") for each in head.find_all("Amendment")):
        if any(words):
            code.skip("the reason is given in words")
        elif code.take("reason"):
            return f"reason code {code.text}"
    if not any(words):
        head.report.problem(Message("wco.no_reason"), "reason")
    return "; ".join(filter(None, words))
