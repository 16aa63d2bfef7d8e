"""Writes an authority's decisions about a declaration as WCO Data Model 3.6 responses (RES-DMS:2).

There is one `Response` for each decision, in ledger order, within one `MetaData`. Elements have the order and lengths
that the profile's schema requires. Texts are copied from the ledger; characters that XML 1.0 does not allow become
U+FFFD. The same entries give the same bytes.

## Notifications

`comity export ARCHIVE --format wco` writes the decisions on a declaration as WCO responses (`RES-DMS:2`). So does
`GET /v1/declarations/{ucr}/notifications`. They omit the declarant's actions, movements, the partner's own import
declarations, commercial fields, and a control result without findings.

A response's `FunctionalReferenceID` is the first half of the statement's id, and the same element of its `Declaration`
is the UCR. `ID` is the deciding authority's number, and `VersionID` the version decided on. Times are block times.

The WCO profile has no status code for the partner's recognition, so read that from the text in `AdditionalInformation`.
It also has none for a refusal after acceptance, so that is exported with the code of a rejection.
"""

import datetime
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, cast
from xml.sax.saxutils import escape

from comity._api.documents.history import History, RecordedStatement
from comity._contracts.declaration.newest import IMPORT_EVENTS
from comity._contracts.kernel.reasons import REASON_CODES

RESPONSE_NAMESPACE = "urn:wco:datamodel:WCO:RES-DMS:2"
RESPONSE_TYPES_NAMESPACE = "urn:wco:datamodel:WCO:Response_DS:DMS:2"
METADATA_NAMESPACE = "urn:wco:datamodel:WCO:DocumentMetaData-DMS:2"
MEDIA_TYPE = "application/xml"
VERSION = "3.6"
DOCUMENT_TYPE = "RES"
DATE_TIME_FORMAT = "304"  # CCYYMMDDHHMMSSZZZ
STATEMENT_TYPE = "AFB"  # a comment for the submitter
REFERENCE_CHARS = 32  # a response's id is this prefix of the statement's id
GRANTED, DENIED = "39", "41"
CONTRACT = "declaration"

# A tree of elements: name, and text or children in order.
Node = tuple[str, "str | list[Node]"]


@dataclass(frozen=True, slots=True)
class ResponseType:
    """The WCO response for one kind of decision: its function code, its name in the profile, and extra fields."""

    function: str
    name: str
    date: str = ""  # the element of the declaration that has the time of the decision
    status: str = ""
    code: str = ""  # the result, for a recognition decision


ROWS: dict[str, ResponseType] = {
    "register": ResponseType("02", "DMSRCV"),
    "accept": ResponseType("01", "DMSACC", date="AcceptanceDateTime"),
    "reject": ResponseType("03", "DMSREJ", date="RejectionDateTime"),
    "control": ResponseType("05", "DMSCTL"),
    "control_result": ResponseType("07", "DMSRES"),
    "refuse": ResponseType("03", "DMSREJ", date="RejectionDateTime"),
    "accept_amendment": ResponseType("11", "DMSREQ", status=GRANTED),
    "refuse_amendment": ResponseType("11", "DMSREQ", status=DENIED),
    "correct": ResponseType("07", "DMSRES"),
    "correct_number": ResponseType("11", "DMSREQ", status=GRANTED),
    "reopen": ResponseType("11", "DMSREQ", status=GRANTED),
    "release": ResponseType("08", "DMSROG"),
    "clear": ResponseType("09", "DMSCLE"),
    "refuse_invalidation": ResponseType("11", "DMSREQ", status=DENIED),
    "invalidate": ResponseType("10", "DMSINV", date="CancellationDateTime"),
    "recognise": ResponseType("11", "DMSREQ", status=GRANTED, code="RECOGNISED"),
    "refuse_recognition": ResponseType("11", "DMSREQ", status=DENIED, code="NOT_RECOGNISED"),
    "suspend_recognition": ResponseType("11", "DMSREQ", status=DENIED, code="SUSPENDED"),
    "resume_recognition": ResponseType("11", "DMSREQ", status=GRANTED, code="RECOGNISED"),
    "withdraw_recognition": ResponseType("11", "DMSREQ", status=DENIED, code="WITHDRAWN"),
}
# A documentary control requests documents, and has a different code from a physical control.
DOCUMENTARY_CONTROL = ResponseType("06", "DMSDOC")
NEW_VERSION = ("accept_amendment", "correct")


class NothingToNotify(ValueError):
    """No authority has decided on the declaration yet, and a document needs at least one response."""


@dataclass(slots=True)
class _Declaration:
    """The state of a declaration after the entries applied so far."""

    ucr: str
    version: int = 1
    home: str = ""
    numbers: dict[str, str] = field(default_factory=dict)  # by authority


def notifications_document(ucr: str, history: History) -> bytes:
    """Return all responses about a declaration as one XML document. Raises NothingToNotify if there are none."""
    declaration = _Declaration(ucr)
    responses = [
        _response(declaration, recorded, row, history)
        for recorded in history.entries
        if (row := _follow(declaration, recorded, history)) is not None
    ]
    if not responses:
        raise NothingToNotify(f"no authority has answered declaration {ucr} yet")
    home = declaration.home
    lines = [
        '<?xml version="1.0" encoding="UTF-8"?>',
        f'<md:MetaData xmlns:md="{METADATA_NAMESPACE}">',
        *_rendered("md:WCODataModelVersionCode", VERSION, 1),
        *_rendered("md:WCOTypeName", DOCUMENT_TYPE, 1),
        *_rendered("md:ResponsibleCountryCode", history.country_of(home), 1),
        *_rendered("md:ResponsibleAgencyName", home, 1),
    ]
    for response in responses:
        lines += _rendered(f'Response xmlns="{RESPONSE_NAMESPACE}" xmlns:ds="{RESPONSE_TYPES_NAMESPACE}"', response, 1)
    return "\n".join([*lines, "</md:MetaData>", ""]).encode()


def _follow(declaration: _Declaration, recorded: RecordedStatement, history: History) -> ResponseType | None:
    """Apply one entry, and return its response type if it is an authority's decision."""
    contract, _, event = recorded.statement.kind.partition(".")
    if contract != CONTRACT or event in IMPORT_EVENTS:
        return None
    payload = cast(dict[str, Any], recorded.statement.payload)
    if event == "lodge":
        declaration.home = payload["home"]
        return None
    corrected = event == "control_result" and payload["result"] == "corrected"
    if event in NEW_VERSION or corrected:
        declaration.version += 1
    authority = history.authority_of(recorded.statement.iss)
    if event == "correct_number":
        if declaration.numbers.get(authority) == payload["wrong"]:
            declaration.numbers[authority] = payload.get("number", "")
    elif "number" in payload:
        declaration.numbers[authority] = payload["number"]
    if event == "control_result" and not corrected:
        return None
    if event == "control" and payload["control"] == "documentary":
        return DOCUMENTARY_CONTROL
    return ROWS.get(event)


def _response(
    declaration: _Declaration, recorded: RecordedStatement, row: ResponseType, history: History
) -> list[Node]:
    """Return the children of one Response, in schema order."""
    statement = recorded.statement
    event = statement.kind.partition(".")[2]
    payload = cast(dict[str, Any], statement.payload)
    at = _date_time(recorded.block_time_ms)
    authority = history.authority_of(statement.iss)
    nodes: list[Node] = [
        ("FunctionCode", row.function),
        ("FunctionalReferenceID", statement.id_hex[:REFERENCE_CHARS]),
        ("IssueDateTime", at),
    ]
    nodes += [("AdditionalInformation", each) for each in _information(event, payload, row, authority)]
    if event in ("control_result", "correct"):
        nodes.append(("Amendment", [("Pointer", [("DocumentSectionCode", "42A")])]))
    if event in ("reject", "refuse"):
        nodes += [("Error", [("Description", reason)]) for reason in payload.get("reasons") or [_reason(payload)]]
    if row.status:
        nodes.append(("Status", [("EffectiveDateTime", at), ("NameCode", row.status)]))
    number = declaration.numbers.get(authority, "")
    about: list[Node] = [("FunctionalReferenceID", declaration.ucr)]
    about += [("ID", number)] if number else []
    about += [("VersionID", str(declaration.version))]
    about += [(row.date, at)] if row.date else []
    nodes.append(("Declaration", sorted(about)))
    return nodes


def _reason(payload: Mapping[str, Any]) -> str:
    return str(payload.get("reason") or REASON_CODES.get(payload.get("reason_code", ""), ""))


def _information(event: str, payload: Mapping[str, Any], row: ResponseType, authority: str) -> Iterator[list[Node]]:
    def comment(code: str, text: str) -> list[Node]:
        described: list[Node] = [("StatementDescription", text)] if text else []
        return [("StatementCode", code), *described, ("StatementTypeCode", STATEMENT_TYPE)]

    if event == "control":
        yield comment(payload["control"].upper(), payload.get("note", ""))
    elif row.code:
        yield comment(row.code, _reason(payload))
        basis = payload["legal_basis"]
        yield comment("LEGAL_BASIS", f"{basis['agreement']}; {basis['article']}; {basis['effective']}")
        yield comment("AUTHORITY", authority)
    elif text := _reason(payload) or payload.get("note", ""):
        yield [("StatementDescription", text), ("StatementTypeCode", STATEMENT_TYPE)]


def _date_time(unix_ms: int) -> list[Node]:
    moment = datetime.datetime.fromtimestamp(unix_ms // 1000, datetime.UTC)
    return [(f'ds:DateTimeString formatCode="{DATE_TIME_FORMAT}"', f"{moment:%Y%m%d%H%M%S}Z")]


def _rendered(start: str, content: str | list[Node], depth: int) -> Iterator[str]:
    """Yield the lines of one element. `start` is its name, with any attributes."""
    indent, end = "  " * depth, start.partition(" ")[0]
    if isinstance(content, str):
        yield f"{indent}<{start}>{_text(content)}</{end}>"
        return
    yield f"{indent}<{start}>"
    for name, inner in content:
        yield from _rendered(name, inner, depth + 1)
    yield f"{indent}</{end}>"


def _is_xml(char: str) -> bool:
    """Return whether XML 1.0 (section 2.2) allows a character. Exclude CR, which parsers convert to LF."""
    return char in "\t\n" or " " <= char <= "\ud7ff" or "\ue000" <= char <= "\ufffd" or char >= "\U00010000"


def _text(text: str) -> str:
    return escape("".join(char if _is_xml(char) else "\ufffd" for char in text))
