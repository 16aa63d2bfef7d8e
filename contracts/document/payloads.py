"""The payloads of `document.*`. The subject is the document's id (`contracts.official_documents.ids`)."""

import re
from dataclasses import replace

from comity._contracts.kernel.identifiers import (
    IdentifierError,
    parse_container,
    parse_date,
    parse_mrn,
    parse_participant_id,
    parse_ucr,
)
from comity._contracts.kernel.notes import NOTE_SCHEMA
from comity._contracts.kernel.reasons import OPTIONAL_REASON, REASON_CODE
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    Type,
    choice,
    identifier,
    integer,
    list_of,
    map_of,
    sha256,
    text,
)
from comity._contracts.official_documents.ids import parse_document_id

MAX_NUMBER_CHARS = 100
MAX_HOLDERS = 16
MAX_GOODS_LINES = 99
MAX_DETAILS = 32
MAX_FINDINGS = 32
MAX_FILES = 16
MAX_QUANTITY_G = 10**14
MAX_TRIPS = 1_000_000

METHODS = ("scan", "weighing", "physical")
CONFORMS = "conforms"
RESULTS = (CONFORMS, "differs", "inconclusive")
FINDING_CODES = (
    "undeclared_goods",
    "goods_differ",
    "mass_differs",
    "concealment",
    "seal_damaged",
    "pests",
    "temperature",
    "image_unclear",
    "other",
)
# The fields that describe a document, and that no rule reads after it is issued.
DESCRIPTIVE_FIELDS = ("name", "goods", "inspection", "details")

_CODE_PATTERN = "(?:[0-9]{2}){1,5}"
_match_code = re.compile(_CODE_PATTERN).fullmatch


def parse_code_prefix(code: str) -> str:
    """Check the beginning of a tariff code: a chapter, a heading or more."""
    if not _match_code(code):
        raise IdentifierError("tariff code", 1, "2, 4, 6, 8 or 10 digits", repr(code[:20]))
    return code


def _optional(name: str, kind: Type, meaning: str = "") -> Field:
    return Field(name, kind, False, meaning)


def _formed(kind: Type, pattern: str, example: str) -> Type:
    return replace(kind, json_schema={**kind.json_schema, "pattern": f"^{pattern}$", "examples": [example]})


_DATE = identifier(parse_date, "date, YYYY-MM-DD")
_UCR = identifier(parse_ucr, "UCR")
_MRN = identifier(parse_mrn, "MRN")
_MASS = integer(1, MAX_QUANTITY_G)
_CODE = _formed(identifier(parse_code_prefix, "beginning of a tariff code"), _CODE_PATTERN, "1001")
_REASON = (OPTIONAL_REASON, REASON_CODE)
_NOTE = _optional("note", text())
_VERSION = _optional("version", integer(1, 1_000_000), "of the document that was examined; 1 if left out")
_FILES = _optional(
    "attachments", list_of(sha256(), 1, MAX_FILES, unique=True), "hashes of sealed files: the original first, images"
)

GOODS_LINE = Schema(
    (
        _optional("hs", _CODE, "the document covers any goods only if no line has one"),
        _optional("description", text()),
        _optional("scientific_name", text(200), "such as `Triticum aestivum`"),
        _optional("mass_g", _MASS, "the net mass of these goods that it covers"),
    )
)
FINDING = Schema(
    (
        Field("code", choice(*FINDING_CODES)),
        _optional("container", identifier(parse_container, "container")),
        _optional("image", sha256(), "the attachment that shows it"),
        _NOTE,
    )
)
INSPECTION = Schema(
    (
        Field("method", choice(*METHODS)),
        Field("result", choice(*RESULTS)),
        _optional("mass_g", _MASS, "of the goods, without the vehicle; it is compared with the movement's"),
        _optional("equipment", text(200), "the scanner or weighbridge"),
        _optional("findings", list_of(map_of(FINDING, name="inspection finding"), 1, MAX_FINDINGS)),
        _optional("load", integer(0, 2**32), "the movement's `load_number` when it was inspected"),
    )
)
DETAIL = Schema((Field("name", text(100)), Field("text", text())))

_ISSUE = (
    Field("number", text(MAX_NUMBER_CHARS), meaning="as printed; the subject has its normalised form"),
    Field("partner", text(64), meaning="the authority that is to recognise it"),
    _optional("name", text(300), "of the company or plant"),
    _optional("valid_from", _DATE, "the first day, in the issuing country; today if left out"),
    _optional("valid_until", _DATE, "the last day; as late as the kind allows if left out"),
    _optional(
        "holders",
        list_of(identifier(parse_participant_id, "participant id"), 1, MAX_HOLDERS, unique=True),
        "the declarants or carriers who may use it",
    ),
    _optional("ucr", _UCR, "the only declaration that may use it"),
    _optional("mrn", _MRN, "the movement that was inspected, or the only one that may use it"),
    _optional("goods", list_of(map_of(GOODS_LINE, name="covered goods"), 1, MAX_GOODS_LINES), "any if left out"),
    _optional("mass_g", _MASS, "the net mass to write off, for a kind with the unit `mass`"),
    _optional("trips", integer(1, MAX_TRIPS), "the trips to write off, for a kind with the unit `trips`"),
    _optional("inspection", map_of(INSPECTION, name="inspection"), "for a kind that applies to a movement"),
    _optional("details", list_of(map_of(DETAIL, name="detail"), 1, MAX_DETAILS), "anything else that it states"),
    _FILES,
    _optional("replaces", identifier(parse_document_id, "document id"), "its write-offs count against the new one"),
)

SCHEMAS: dict[str, Schema] = {
    "issue": Schema(_ISSUE, meaning="A competent body issues a document, or replaces one."),
    "renew": Schema(
        (Field("valid_until", _DATE, meaning="the new last day"), _FILES),
        meaning="The issuing side extends a document. The earlier recognition lasts until the earlier last day.",
    ),
    "suspend": Schema(_REASON, meaning="The issuing side suspends a document."),
    "resume": Schema(_REASON, meaning="The issuing side makes a suspended document valid again."),
    "withdraw": Schema(_REASON, meaning="The issuing side withdraws a document permanently."),
    "present": Schema(
        (_optional("ucr", _UCR), _optional("mrn", _MRN)),
        exactly_one=("ucr", "mrn"),
        meaning="Its holder or customs adds a document to a declaration or movement, without an amendment.",
    ),
    "acknowledge": Schema(
        (_NOTE,),
        meaning="An officer has seen that trucks have used a document that is overdrawn or no longer in force.",
    ),
    "recognise": Schema((_VERSION, _NOTE), meaning="The partner recognises a document."),
    "waive": Schema(
        (
            Field("mrn", _MRN),
            Field("method", choice(*METHODS), meaning="of the inspection that is not repeated"),
            _NOTE,
        ),
        meaning="The partner relies on an inspection result, and waives its own inspection of that movement.",
    ),
    "refuse": Schema(_REASON, meaning="The partner does not recognise a document."),
    "suspend_recognition": Schema(_REASON, meaning="The partner stops relying on a document for a time."),
    "resume_recognition": Schema((_VERSION, *_REASON), meaning="The partner relies on the document again."),
    "withdraw_recognition": Schema(_REASON, meaning="The partner withdraws its recognition."),
    "note": NOTE_SCHEMA,
}
