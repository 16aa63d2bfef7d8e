"""Writes a document's record as an `SPSCertificate` (version 17), with its present status.

It has what the ledger knows. Parties and treatments are only in the sealed original, so their mandatory elements are
empty, as an ePhyto has them when they are unknown.
"""

from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.errors import FormatError, require
from comity._api.messages import Message

_STANDARD = "urn:un:unece:uncefact:data:standard"
_NAMESPACES = {
    "rsm": f"{_STANDARD}:SPSCertificate:17",
    "ram": f"{_STANDARD}:ReusableAggregateBusinessInformationEntity:21",
    "udt": f"{_STANDARD}:UnqualifiedDataType:21",
}
_TYPE_CODES = {"phytosanitary": "851", "veterinary": "853", "origin": "861"}
# UN/EDIFACT 4405 has no code for every state. Anything but a valid document must not look issued.
_ISSUED, _WITHDRAWN = "70", "40"
_STANDARD_CLAUSE = "1"  # an ePhyto names its certifying statement by number, and leaves the text empty

_View = Mapping[str, Any]


def write_certificate(view: _View, countries: Mapping[str, str]) -> bytes:
    """Return the XML of a document, from its view. `countries` maps authorities to their countries.

    Raises FormatError for a kind that the format cannot express.
    """
    if view["kind"] not in _TYPE_CODES:
        raise FormatError(
            "unsupported_format", Message("import.certificate_kind", kinds=" or ".join(_TYPE_CODES), got=view["kind"])
        )
    etree = require("lxml.etree")
    root = etree.Element(_tag("rsm:SPSCertificate"), nsmap=_NAMESPACES)
    try:
        _write_head(_add(root, "rsm:SPSExchangedDocument"), view)
        _write_consignment(_add(root, "rsm:SPSConsignment"), view, countries)
    except ValueError as error:
        raise FormatError("malformed", Message("import.text_not_xml", detail=error)) from error
    return bytes(etree.tostring(root, xml_declaration=True, encoding="UTF-8", pretty_print=True))


def _tag(name: str) -> str:
    prefix, _, local = name.rpartition(":")
    return f"{{{_NAMESPACES[prefix or 'ram']}}}{local}"


def _add(parent: Any, path: str, text: str = "", **attributes: str) -> Any:
    """Append nested elements, and return the innermost."""
    for name in path.split("/"):
        child = parent.makeelement(_tag(name))
        parent.append(child)
        parent = child
    parent.text = text or None
    parent.attrib.update(attributes)
    return parent


def _write_head(head: Any, view: _View) -> None:
    details = {each["name"]: each["text"] for each in view.get("details", ())}
    _add(head, "Name")
    _add(head, "ID", view["number"])
    _add(head, "TypeCode", _TYPE_CODES[view["kind"]])
    _add(head, "StatusCode", _ISSUED if view["state"] == "valid" else _WITHDRAWN)
    _add(head, "IssueDateTime/udt:DateTimeString", view["valid_from"])
    _add(head, "IssuerSPSParty/Name", details.get("issuer", view["issued"]["by"]))
    notes = [("ADAOEDL", f"Valid until {view['valid_until']}. Status on the ledger: {view['status']}.")]
    if view["replaces"]:
        notes.append(("ADRPN", view["replaces"].rpartition("/")[2]))
    for subject, content in notes:
        note = _add(head, "IncludedSPSNote")
        _add(note, "Subject", subject)
        _add(note, "Content", content)
    signature = _add(head, "SignatorySPSAuthentication")
    _add(signature, "ActualDateTime/udt:DateTimeString", view["valid_from"])
    _add(signature, "ProviderSPSParty/Name", view["issued"]["by"])
    clause = _add(signature, "IncludedSPSClause")
    _add(clause, "ID", _STANDARD_CLAUSE)
    _add(clause, "Content")


def _write_consignment(consignment: Any, view: _View, countries: Mapping[str, str]) -> None:
    _add(consignment, "ConsignorSPSParty/Name", view.get("name", ""))
    _add(consignment, "ConsigneeSPSParty/Name")
    for element, authority in (("ExportSPSCountry", view["authority"]), ("ImportSPSCountry", view["partner"])):
        country = _add(consignment, element)
        _add(country, "ID", countries[authority])
        _add(country, "Name")
    _add(consignment, "ExaminationSPSEvent/OccurrenceSPSLocation/Name")
    items = _add(consignment, "IncludedSPSConsignmentItem")
    lines = view.get("goods", [{}])
    if len(lines) == 1:
        lines = [{**lines[0], "mass_g": view["quantity"]}]
    elif sum(line.get("mass_g", 0) for line in lines) != view["quantity"] or not all("mass_g" in x for x in lines):
        _write_line(items, 0, {"description": "Consignment totals", "mass_g": view["quantity"]})
    for number, line in enumerate(lines, 1):
        _write_line(items, number, line)


def _write_line(items: Any, number: int, line: _View) -> None:
    item = _add(items, "IncludedSPSTradeLineItem")
    _add(item, "SequenceNumeric", str(number))
    _add(item, "Description", line.get("description", ""))
    if "scientific_name" in line:
        _add(item, "ScientificName", line["scientific_name"])
    if "mass_g" in line:
        _add(item, "NetWeightMeasure", f"{Decimal(line['mass_g']) / 1000:f}", unitCode="KGM")
    if "hs" in line:
        classification = _add(item, "ApplicableSPSClassification")
        _add(classification, "SystemName", "HS")
        _add(classification, "ClassCode", line["hs"])
        _add(classification, "ClassName")
