"""Finds the formats of this package, and the format of a file.

## Formats

`comity import` detects the format of a file from its content. Workbooks and drafts need the extra `formats`.

| format | what it is | import | export |
| --- | --- | --- | --- |
| `eaeu-r055` | EAEU goods declaration R.055 | 1.0.0 to 1.2.0, bare or in KEDEN's wrapper | 1.2.0 or 1.0.0 |
| `eaeu-r048` | EAEU transit declaration R.048 | 1.0.0, if its shipments have the same parties and route | no |
| `cn-decmessage` | China's `DecMessage` | imports and exports | yes |
| `tabular` | [goods lists, invoices, packing lists](docs/reference/spreadsheets.md) | workbooks and CSV | no |
| `wco` | [WCO Data Model](docs/reference/wco.md) | 3.6 | notifications |
| `comity-crossing` | a crossing certificate of another ledger | as the onward declaration, which cites it | no |

Manifests, receipts, SPS certificates and PDFs are recognised, and refused. XML with a document type declaration is
refused, so no entity is expanded and nothing is fetched.
"""

import importlib
import pkgutil
import re
from functools import cache
from pathlib import Path

from comity._api.documents.formats.codes import CodeTable, CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import (
    MAX_FILE_BYTES,
    Format,
    InputFile,
    NumberForm,
    ReadOptions,
    ReceiptForm,
)
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import looks_like_xml, parse
from comity._api.messages import Message
from comity._contracts.kernel.identify import canonical
from comity._ledger.parsing.xml_encoding import markup_of

# Files that people bring by mistake: the name of an outer element, or the first bytes; then what it is, and advice.
_ATTACH = Message("import.attach")
_SAVE_AS_XLSX = Message("import.save_as_xlsx")
# Accounting programs export a web page, or one with its pictures, under the name `.xls`.
_WEB_PAGE = re.compile(
    r"\s*(MIME-Version:|(<[?!][^>]*>\s*)*<(!doctype html|html|table|meta|head|body)\b)", re.IGNORECASE
)
_UNSUPPORTED_XML: dict[str, tuple[str, Message]] = {
    "ESADout_CU": (Message("import.russian_declaration"), Message("import.save_as_r055")),
    "ASYCUDA": (Message("import.asycuda_declaration"), Message("import.save_as_r055")),
    "Manifest": (Message("import.manifest"), Message("import.use_decmessage")),
    "SPSCertificate": (Message("import.sps_certificate"), _ATTACH),
    "Workbook": (Message("import.excel_xml"), _SAVE_AS_XLSX),
    "DEC_RESULT": (Message("import.receipt"), Message("import.record_receipt")),
    "DecImportResponse": (Message("import.receipt"), Message("import.record_receipt")),
}
_UNSUPPORTED_BYTES = {
    b"%PDF-": ("PDF", Message("import.printed_file", advice=_ATTACH)),
    b"\xff\xd8\xff": (Message("import.image", kind="JPEG"), _ATTACH),
    b"\x89PNG": (Message("import.image", kind="PNG"), _ATTACH),
    b"\xd0\xcf\x11\xe0": (Message("import.old_office_file"), Message("import.save_without_password")),
    b"PK\x03\x04": (Message("import.archive", kind="ZIP"), Message("import.unpack")),
    b"Rar!": (Message("import.archive", kind="RAR"), Message("import.unpack")),
    b"\x1f\x8b": (Message("import.archive", kind="gzip"), Message("import.unpack")),
}


@cache
def formats() -> dict[str, Format]:
    """Return every format by name. Those that only list goods come last, because they accept any table."""
    folders = (each.name for each in pkgutil.iter_modules([str(Path(__file__).parent)]) if each.ispkg)
    modules = (importlib.import_module(f"comity._api.documents.formats.{name}") for name in folders)
    found: list[Format] = [module.FORMAT for module in modules if hasattr(module, "FORMAT")]
    return {each.name: each for each in sorted(found, key=lambda each: (each.goods_only, each.name))}


def document_table(country: str, tables: CodeTables) -> CodeTable | None:
    """Return the table of a country's document codes, if one of the formats has it."""
    names = [each.document_table for each in formats().values() if each.document_table and each.country == country]
    return tables.get(names[0]) if names else None


def receipt_form(file: InputFile) -> ReceiptForm | None:
    """Return the reader of a file that is a receipt of some format."""
    return next((each.receipts for each in formats().values() if each.receipts and each.receipts.detect(file)), None)


def number_forms() -> list[NumberForm]:
    return [form for each in formats().values() for form in each.numbers]


def typed_number(country: str, text: str) -> str:
    """Return a declaration number in its country's spelling if it has one, and otherwise as it was typed."""
    spellings = (canonical(form.kind, text) for form in number_forms() if form.country == country)
    return next(filter(None, spellings), text)


def detect(file: InputFile) -> Format:
    """Return the format of a file, or raise a FormatError that says what the file is instead."""
    _check_size(file)
    if _WEB_PAGE.match(markup_of(file.data[:1024])):
        message = Message("import.unsupported", advice=_SAVE_AS_XLSX)
        raise FormatError("unknown_format", message, found=Message("import.web_page"))
    for each in formats().values():
        if each.detect(file):
            return each
    expected = Message("import.known_formats", titles=tuple(each.title for each in formats().values()))
    known = [_UNSUPPORTED_XML[name] for _, name in file.xml_outline if name in _UNSUPPORTED_XML]
    known += [what for start, what in _UNSUPPORTED_BYTES.items() if file.data.startswith(start)]
    if known:
        found, advice = known[0]
        raise FormatError("unsupported_format", Message("import.unsupported", advice=advice), found=found)
    if file.xml_outline:
        namespace, name = file.xml_outline[0]
        found = (
            Message("import.xml_root_in", name=name[:60], namespace=namespace[:120])
            if namespace
            else Message("import.xml_root", name=name[:60])
        )
        raise FormatError("unknown_format", expected, found=found)
    if looks_like_xml(file.data):
        try:
            parse(file.data, Report())  # only to learn what is wrong
        except FormatError as error:
            error.found = "XML"
            raise
    message = Message("import.text_as_utf8", expected=expected)
    raise FormatError("unknown_format", message, found=Message("import.unknown_format"))


def read(file: InputFile, options: ReadOptions, report: Report, name: str = "") -> tuple[Format, Declaration]:
    """Read a file in the named format, or in the detected one. Every FormatError names the format."""
    found = detect(file)
    if name and name != found.name:
        raise FormatError(
            "unsupported_format", Message("import.other_format", title=formats()[name].title), found=found.title
        )
    try:
        return found, found.read(file, options, report)
    except FormatError as error:
        error.found = error.found or found.title
        raise


def _check_size(file: InputFile) -> None:
    if len(file.data) > MAX_FILE_BYTES:
        raise FormatError("too_large", Message("import.file_too_large", limit=MAX_FILE_BYTES))
    if not file.data.strip():
        raise FormatError("malformed", Message("import.empty_file"))
