"""Reads an `SPSCertificate` into the fields of `document.issue`.

Only what a border needs goes onto the ledger: number, dates, goods and mass. Parties, treatments and declarations stay
in the file, which is attached sealed. The certificate may be wrapped, as in a SOAP response.
"""

import re
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from comity._api.documents.formats import xml
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message
from comity._contracts.document.payloads import MAX_GOODS_LINES
from comity._contracts.kernel.schema import MAX_TEXT_CHARS

# UN/EDIFACT 1001. 657 is the certificate for re-export; 856 is used for the EU's animal health certificates.
KIND_OF_TYPE_CODE = {
    "851": "phytosanitary",
    "657": "phytosanitary",
    "853": "veterinary",
    "852": "veterinary",
    "856": "veterinary",
    "861": "origin",
}
# UN/EDIFACT 4405: issued and approved.
_ISSUED = ("70", "39")
_GRAMS: dict[str, int | Decimal] = {
    "KGM": 1_000,
    "TNE": 1_000_000,
    "GRM": 1,
    "DTN": 100_000,
    "LBR": Decimal("453.59237"),
}
_TARIFF_SYSTEM = re.compile(r"(HS|CN|TN ?VED|Harmoni[sz]ed)\b", re.IGNORECASE)
_NAME_CHARS = 200


@dataclass
class SpsCertificate:
    """What a certificate says. `fields` lacks `partner` and the holders, which the file does not know.

    `problems` prevent issuing it. `open_fields` says why a field could not be filled, which the user may then supply.
    """

    kind: str
    exporting_country: str
    importing_country: str
    fields: dict[str, Any]
    replaces_number: str = ""
    problems: list[str] = field(default_factory=list)
    open_fields: dict[str, str] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)


def read_certificate(data: bytes) -> SpsCertificate:
    """Read a certificate. Raises FormatError if the file is not one."""
    report = Report()
    root = _certificate_in(data, report)
    head, consignment = root.find("SPSExchangedDocument"), root.find("SPSConsignment")
    type_code = head.find("TypeCode").text
    certificate = SpsCertificate(
        KIND_OF_TYPE_CODE.get(type_code, ""),
        consignment.find("ExportSPSCountry/ID").text.upper(),
        consignment.find("ImportSPSCountry/ID").text.upper(),
        {"number": head.find("ID").text},
    )
    if not certificate.fields["number"]:
        head.find("ID").fault("", Message("import.no_certificate_number"))
    if not certificate.kind:
        known = ", ".join(KIND_OF_TYPE_CODE)
        certificate.open_fields["kind"] = f"TypeCode: expected one of {known}, got {type_code or 'none':.20}"
    status = head.find("StatusCode")
    if status.text and status.text not in _ISSUED:
        status.fault("", Message("import.certificate_status", got=f"{status.text:.20}"))
    _read_head(head, certificate)
    _read_goods(consignment, certificate)
    certificate.problems = [str(problem) for problem in report.problems]
    return certificate


def _certificate_in(data: bytes, report: Report) -> Element:
    if not xml.looks_like_xml(data):
        raise FormatError("unknown_format", Message("import.not_certificate"))
    root = xml.parse(data, report)
    found = [each for each in root.walk() if each.find_all("SPSExchangedDocument")]
    if len(found) != 1:
        got = Message("import.several", count=len(found)) if found else root.name
        raise FormatError("unknown_format", Message("import.one_certificate", got=got))
    return found[0]


def _read_head(head: Element, certificate: SpsCertificate) -> None:
    issued = head.find("IssueDateTime")
    # The date is in `DateTimeString` or `DateTime`, depending on the profile.
    day = (issued.children[0] if issued.children else issued).date("")
    if day is not None:
        certificate.fields["valid_from"] = day.isoformat()
    if issuer := head.find("IssuerSPSParty/Name").text:
        certificate.fields["details"] = [{"name": "issuer", "text": issuer[:MAX_TEXT_CHARS]}]
    for note in head.find_all("IncludedSPSNote"):
        # ePhyto's note for the number of the certificate that this one replaces.
        if any(each.text == "ADRPN" for each in note.find_all("Subject")):
            certificate.replaces_number = _first_text(note.find_all("Content"))


def _first_text(elements: list[Element]) -> str:
    """Return the English text among translations, or else the first."""
    texts = sorted((each for each in elements if each.text), key=lambda each: each.attribute("languageID").text != "en")
    return texts[0].text if texts else ""


def _read_goods(consignment: Element, certificate: SpsCertificate) -> None:
    items = consignment.find_all("IncludedSPSConsignmentItem/IncludedSPSTradeLineItem")
    total_g = None
    if len(items) > 1 and _is_summary(items[0]):
        total_g = _net_mass_g(items.pop(0))
    if not 1 <= len(items) <= MAX_GOODS_LINES:
        consignment.fault("", Message("import.certificate_lines", limit=MAX_GOODS_LINES, got=len(items)))
        return
    lines = certificate.fields["goods"] = [_goods_line(item) for item in items]
    without_mass = [str(number) for number, line in enumerate(lines, 1) if "mass_g" not in line]
    if not without_mass or total_g:
        certificate.fields["mass_g"] = total_g or sum(line["mass_g"] for line in lines)
    else:
        certificate.open_fields["mass_g"] = f"goods line {', '.join(without_mass)} has no NetWeightMeasure"
    if not all("hs" in line for line in lines):
        certificate.warnings.append(Message("import.any_tariff_code"))


def _is_summary(item: Element) -> bool:
    """Return whether this is the line of totals that TRACES puts first. In an ePhyto, line 0 is an ordinary one."""
    names_goods = item.find_all("ApplicableSPSClassification") or _first_text(item.find_all("ScientificName"))
    return item.find("SequenceNumeric").text == "0" and not names_goods and "total" in _description(item).lower()


def _description(item: Element) -> str:
    return _first_text(item.find_all("Description")) or _first_text(item.find_all("CommonName"))


def _goods_line(item: Element) -> dict[str, Any]:
    line = {
        "hs": _tariff_code(item),
        "description": _description(item)[:_NAME_CHARS],
        "scientific_name": _first_text(item.find_all("ScientificName"))[:_NAME_CHARS],
        "mass_g": _net_mass_g(item),
    }
    return {name: value for name, value in line.items() if value}


def _tariff_code(item: Element) -> str:
    """Return the first six digits of the tariff code. Further digits are national, and differ across the border."""
    for entry in item.find_all("ApplicableSPSClassification"):
        systems = (*entry.find_all("SystemID"), *entry.find_all("SystemName"))
        code = entry.find("ClassCode")
        if code.text and any(_TARIFF_SYSTEM.match(each.text) for each in systems):
            digits = re.sub(r"[ .]", "", code.text)
            if re.fullmatch(r"(?:[0-9]{2})+", digits):
                return digits[:6]
            code.fault("", Message("import.even_digits", got=f"{code.text!r:.40}"))
    return ""


def _net_mass_g(item: Element) -> int | None:
    measure = item.find("NetWeightMeasure")
    amount = measure.decimal("")
    if not amount:
        return None
    unit = measure.attribute("unitCode").text.upper()
    if unit not in _GRAMS:
        measure.fault(
            "", Message("import.unit_code", choices=", ".join(_GRAMS), got=f"{unit:.20}" or Message("text.none"))
        )
        return None
    return max(1, round(amount * _GRAMS[unit]))
