"""Reads the receipts of China's single window: `DecImportResponse` and `DEC_RESULT`.

Only `ENTRY_ID` is the customs number. `SeqNo` and `CUS_CIQ_NO` also have 18 characters, but are the single window's own
reference. Receipts are not signed, so whoever records one vouches for it.

### China's receipts

Receipts carry no signature that Comity could check, so whoever records one vouches for it. Only a `DEC_RESULT` about an
import reports a step of the procedure. A `DecImportResponse` only says whether a file was taken.

In the code table `cn-receipts` below, receipts in the rows `none` and `failure` record nothing. Nor does an unknown
code such as `S`, on which the public lists disagree.
"""

import datetime
import re

from comity._api.documents.formats import xml
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.decmessage.reader import only_message
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.receipts import ACTIONS, NationalReceipt
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import Element
from comity._api.messages import Message, message_of
from comity._contracts.kernel.identifiers import IdentifierError, parse_cn_number
from comity._contracts.kernel.identify import normalise_identifier

MAX_RECEIPT_BYTES = 1024 * 1024
_TITLE = Message("import.receipt")
_TABLE = "cn-receipts"
_RESPONSE, _RESULT = "DecImportResponse", "DEC_RESULT"
_MAX_CODE_CHARS = 16
_BEIJING = datetime.timezone(datetime.timedelta(hours=8))
_TIME = re.compile(
    r"(20\d\d)[-/]?(\d\d?)[-/]?(\d\d?)[T ]?(\d\d?):?(\d\d):?(\d\d)(?:\.\d{1,9}|\d{3})?(Z|[+-]\d\d:?\d\d)?", re.ASCII
)


class Receipt(NationalReceipt):
    """A receipt of the single window, whose number says whether it is about an import."""

    __slots__ = ()
    table = _TABLE

    @property
    def is_about_export(self) -> bool:
        return bool(self.number) and not parse_cn_number(self.number).is_import


def is_receipt(file: InputFile) -> bool:
    """Whether a file is a receipt, bare or in a wrapper."""
    return file.has_element(_RESULT) or file.has_element(_RESPONSE)


def read_receipts(file: InputFile, tables: CodeTables) -> list[Receipt]:
    """Return the receipts in a file: usually one. Raise FormatError if one is incomplete or malformed."""
    report = Report()
    try:
        if len(file.data) > MAX_RECEIPT_BYTES:
            raise FormatError("too_large", Message("enrol_list.too_large", limit=MAX_RECEIPT_BYTES, got=len(file.data)))
        found = [
            _result(element, tables) if element.name == _RESULT else _response(element)
            for element in xml.parse(file.data, report).walk()
            if element.name in (_RESULT, _RESPONSE)
        ]
        for problem in report.problems:
            raise FormatError("malformed", problem.message, where=problem.path)
        if not found:
            raise FormatError("unknown_format", Message("import.not_receipt", first=_RESULT, second=_RESPONSE))
    except FormatError as error:
        error.found = error.found or _TITLE
        raise
    return found


def message_references(file: InputFile) -> frozenset[str]:
    """Return the references by which receipts name a `DecMessage` before it has a customs number."""
    message = only_message(xml.parse(file.data, Report()))
    return _references(message, "DecHead/SeqNo", "DecSign/ClientSeqNo")


def _references(parent: Element, *paths: str) -> frozenset[str]:
    return frozenset(filter(None, (parent.find(path).text for path in paths)))


def _code(element: Element) -> str:
    if not 0 < len(element.text) <= _MAX_CODE_CHARS:
        raise FormatError(
            "malformed",
            Message("import.receipt_code", got=element.text[:40] or Message("text.nothing")),
            where=element.path,
        )
    return element.text


def _response(root: Element) -> Receipt:
    code = _code(root.find("ResponseCode"))
    action, meaning = ("none", "taken by the single window") if code == "0" else ("failure", "the file was not taken")
    references = _references(root, "ClientSeqNo", "SeqNo")
    return Receipt(code, action, meaning, root.find("ErrorMessage").text, references=references)


def _result(root: Element, tables: CodeTables) -> Receipt:
    code, table = _code(root.find("CHANNEL")), tables.get(_TABLE)
    action = table.to_standard(code)
    if action and action not in ACTIONS:
        message = Message("import.receipt_action", choices=", ".join(ACTIONS), code=code, got=f"{action!r:.40}")
        raise FormatError("bad_table", message, found=Message("import.code_table", name=_TABLE))
    entry = root.find("ENTRY_ID")
    try:
        number = normalise_identifier(parse_cn_number, entry.text) if entry.text else ""
    except IdentifierError as error:
        if action not in ("none", "failure"):
            raise FormatError("malformed", message_of(error), where=entry.path) from error
        number = ""  # before customs has entered a declaration, some systems put their own reference here
    if not number and action not in ("", "none", "failure"):
        raise FormatError("malformed", Message("import.receipt_number", code=code), where=entry.path)
    meaning = table.names.get(code) or action.replace("_", " ")
    time_ms = _time_ms(root.find("NOTICE_DATE"))
    return Receipt(code, action, meaning, root.find("NOTE").text, number, time_ms, _references(root, "CUS_CIQ_NO"))


def _time_ms(element: Element) -> int:
    """Return the time of a receipt, to the second. Without a zone it is Beijing time, in Xinjiang too."""
    found = _TIME.fullmatch(element.text)
    try:
        if found is None:
            raise ValueError(element.text)
        year, month, day, hour, minute, second = map(int, found.groups()[:6])
        zone = datetime.datetime.strptime(found[7], "%z").tzinfo if found[7] else _BEIJING
        return int(datetime.datetime(year, month, day, hour, minute, second, tzinfo=zone).timestamp()) * 1000
    except ValueError as error:
        message = Message("import.receipt_time", got=element.text[:40] or Message("text.nothing"))
        raise FormatError("malformed", message, where=element.path) from error
