"""The payloads of `declaration.*`, version 1. The subject of a statement is the UCR."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.content_schemas import (
    CONTENT,
    DOCUMENT,
    MAX_PARTY_CHARS,
)
from comity._contracts.kernel.identifiers import (
    MAX_UCR_CHARS,
    parse_date,
    parse_declaration_number,
    parse_participant_id,
)
from comity._contracts.kernel.schema import Field, Schema, choice, identifier, integer, list_of, map_of, text

MAX_MOVEMENTS_NAMED = 1_000

MAX_REASONS = 20
MAX_AUTHORITY_CHARS = 64
MAX_VERSION = 10**6
PARTICIPANT = identifier(parse_participant_id, "participant id")
NUMBER = replace(
    text(MAX_UCR_CHARS),
    description="declaration number, in the form of the country that gives it",
    parse=parse_declaration_number,  # only marks the field for lookups: a guard checks the format
)
LEGAL_BASIS = Schema(
    (
        Field("agreement", text(MAX_PARTY_CHARS)),
        Field("article", text(40)),
        Field("effective", identifier(parse_date, "date, YYYY-MM-DD")),
    )
)

_REASON = Field("reason", text())
_REASONS = Field("reasons", list_of(text(), 1, MAX_REASONS))
_NOTE = Field("note", text(), False)
_CONTENT = Field("content", map_of(CONTENT, name="content"))
_VERSION = Field("version", integer(1, MAX_VERSION), meaning="the version of the declaration that was reviewed")
_DECISION = (_VERSION, _REASON, Field("legal_basis", map_of(LEGAL_BASIS, name="legal basis")))

SCHEMAS: dict[str, Schema] = {
    "lodge": Schema(
        (
            Field("home", text(MAX_AUTHORITY_CHARS), meaning="name of the authority that receives the declaration"),
            Field("partner", text(MAX_AUTHORITY_CHARS), meaning="name of the authority asked to recognise it"),
            Field("carrier", PARTICIPANT, False, "participant id of the carrier, who may then read it"),
            _CONTENT,
        ),
        meaning="A declarant lodges a declaration with its authority, and names the partner that is asked to "
        "recognise it.",
    ),
    "register": Schema((_NOTE,), meaning="The home authority enters the declaration in its register."),
    "reject": Schema(
        (_REASONS,), meaning="The home authority does not register the declaration, for the reasons given."
    ),
    "accept": Schema(
        (Field("number", NUMBER), _NOTE), meaning="The home authority accepts the declaration under its own number."
    ),
    "control": Schema(
        (Field("control", choice("documentary", "physical", "scan")), _NOTE),
        meaning="The home authority orders a control of the documents or the goods.",
    ),
    "control_result": Schema(
        (
            Field("result", choice("satisfactory", "corrected")),
            Field("content", map_of(CONTENT, name="content"), False, "the whole corrected content, if corrected"),
            _NOTE,
        ),
        meaning="The home authority records what the control found; a corrected content is a new version.",
    ),
    "refuse": Schema((_REASONS,), meaning="The home authority refuses release, for the reasons given."),
    "request_amendment": Schema((_CONTENT, _REASON), meaning="The declarant asks to change the content."),
    "accept_amendment": Schema(
        (Field("number", NUMBER, False, "if none was given yet"), _NOTE),
        meaning="The home authority accepts the amendment. The partner must recognise this new version again.",
    ),
    "refuse_amendment": Schema(
        (_REASON, Field("number", NUMBER, False, "if none was given yet")),
        meaning="The home authority leaves the content as it is.",
    ),
    "release": Schema((_NOTE,), meaning="The home authority releases the goods for the procedure."),
    "clear": Schema(
        (
            Field("evidence", map_of(DOCUMENT, name="document"), False, "proof of exit, if no movement provides it"),
            _NOTE,
        ),
        meaning="The home authority confirms the exit and ends the procedure.",
    ),
    "request_invalidation": Schema((_REASON,), meaning="The declarant asks for the declaration to be invalidated."),
    "refuse_invalidation": Schema(
        (_REASON,), meaning="The home authority refuses the request: the declaration stays valid."
    ),
    "invalidate": Schema(
        (_REASON,),
        meaning="The home authority makes the declaration invalid: at the declarant's request, or after release by "
        "its own decision.",
    ),
    "recognise": Schema(
        (*_DECISION, Field("number", NUMBER, meaning="the partner's own number")),
        meaning="The partner recognises the present version, under its own number and a legal basis.",
    ),
    "refuse_recognition": Schema(_DECISION, meaning="The partner does not recognise the present version."),
    "suspend_recognition": Schema(_DECISION, meaning="The partner stops relying on a declaration that it recognised."),
    "resume_recognition": Schema(
        _DECISION, meaning="The partner relies again on a declaration whose recognition it had suspended."
    ),
    "withdraw_recognition": Schema(_DECISION, meaning="The partner withdraws its recognition of this version."),
}
