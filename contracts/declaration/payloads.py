"""The payloads of `declaration.*`. The subject of a statement is the UCR.

Fields are checked in order, which decides the error that a sender gets. So a new field goes at the end of its payload.
"""

from dataclasses import replace

from comity._contracts.declaration.content_payloads import ATTACHMENTS, CONTENT_3, IMPORT_FIGURES, optional
from comity._contracts.declaration.content_schemas import DOCUMENT, MAX_PARTY_CHARS
from comity._contracts.declaration.field_forms import SEALED_GROUPS
from comity._contracts.declaration.note_retraction import RETRACT_NOTE
from comity._contracts.declaration.procedure_marks import PROCEDURE_MARKS, RELEASE
from comity._contracts.kernel.identifiers import (
    MAX_UCR_CHARS,
    parse_date,
    parse_declaration_number,
    parse_mrn,
    parse_participant_id,
)
from comity._contracts.kernel.notes import NOTE_SCHEMA
from comity._contracts.kernel.reasons import OPTIONAL_REASON, REASON_CODE
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    boolean,
    choice,
    identifier,
    integer,
    list_of,
    map_of,
    sha256,
    text,
)
from comity._ledger.statement import MAX_IAT_S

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

RECEIPT = Schema(
    (
        optional("code", text(16), "such as `P` in China"),
        optional("time_ms", integer(1, MAX_IAT_S * 1000), "when the national system decided"),
    )
)

_REASON = Field("reason", text())
_REASONS = optional("reasons", list_of(text(), 1, MAX_REASONS))
_NOTE = optional("note", text())
_CONTENT = Field("content", map_of(CONTENT_3, name="content"))
_CONTROL = Field("control", choice("documentary", "physical", "scan"))
_DECLARANT = optional("declarant", PARTICIPANT, "the trader on whose behalf the home authority's system signs")
_FIRST_NUMBER = optional("number", NUMBER, "if none was given yet")
_VERSION = optional("version", integer(1, 2**32), "the version that the decision is about")
_AMENDMENT = optional("amendment", sha256(), "the id of the statement that requested the amendment")
_REVEALS = optional(
    "reveals",
    list_of(choice(*SEALED_GROUPS), 1, len(SEALED_GROUPS), unique=True),
    "the sealed groups that this content may publish for ever; only if the declarant itself signs",
)
_RECOGNITION = (
    Field("version", integer(1, MAX_VERSION), meaning="the version of the declaration that was reviewed"),
    OPTIONAL_REASON,
    Field("legal_basis", map_of(LEGAL_BASIS, name="legal basis")),
)

_IMPORT_NUMBER = Field("number", NUMBER, meaning="the partner's number of the import declaration")
_FIGURES = Field("figures", map_of(IMPORT_FIGURES, name="import figures"), meaning="as the importer declared them")
_RECEIPT = optional("receipt", map_of(RECEIPT, name="receipt"), "the national system's message that is recorded")
_MRNS = list_of(identifier(parse_mrn, "MRN"), 0, MAX_MOVEMENTS_NAMED, unique=True)
_PROCEDURE = Field(
    "procedure",
    choice(RELEASE, *PROCEDURE_MARKS.values()),
    False,
    "what is asked for the goods: `release`; `storage` in a customs warehouse or free zone; release `from_storage`; "
    "`back_to_storage` after a release; `refusal` (destruction, abandonment or return); `late_refusal` (the same, of "
    "released goods); `other`; or `unknown`, which an officer then settles. All but `release` need `figures`",
)
_SHARED = Field("shared", boolean(), False, "true if the import also covers other exports, which may have its number")
_REFUSED = Field(
    "refused",
    boolean(),
    False,
    "true if the goods are refused, false if only the declaration is withdrawn. If it is left out, the reason codes "
    "`health` and `goods_differ` mean true, and otherwise an officer may be asked. A system cannot say false of an "
    "approved refusal",
)

SCHEMAS: dict[str, Schema] = {
    "lodge": Schema(
        (
            Field("home", text(MAX_AUTHORITY_CHARS), meaning="name of the authority that receives the declaration"),
            Field("partner", text(MAX_AUTHORITY_CHARS), meaning="name of the authority asked to recognise it"),
            optional("carrier", PARTICIPANT, "participant id of the carrier, who may then read it"),
            _CONTENT,
            _DECLARANT,
        ),
        meaning="A declarant lodges a declaration with its authority, and names the partner that is asked to "
        "recognise it.",
    ),
    "register": Schema((_NOTE,), meaning="The home authority enters the declaration in its register."),
    "reject": Schema(
        (_REASONS, REASON_CODE), meaning="The home authority does not register the declaration, for the reasons given."
    ),
    "accept": Schema(
        (Field("number", NUMBER), _NOTE), meaning="The home authority accepts the declaration under its own number."
    ),
    "control": Schema(
        (_CONTROL, _NOTE, _VERSION), meaning="The home authority orders a control of the documents or the goods."
    ),
    "control_result": Schema(
        (
            Field("result", choice("satisfactory", "corrected")),
            optional("content", _CONTENT.type, "the whole corrected content, if corrected"),
            _NOTE,
            _VERSION,
        ),
        meaning="The home authority records what the control found; a corrected content is a new version.",
    ),
    "refuse": Schema(
        (_REASONS, REASON_CODE, _VERSION), meaning="The home authority refuses release, for the reasons given."
    ),
    "request_amendment": Schema(
        (_CONTENT, _REASON, _DECLARANT, _REVEALS), meaning="The declarant asks to change the content."
    ),
    "accept_amendment": Schema(
        (_FIRST_NUMBER, _NOTE, _VERSION, _AMENDMENT),
        meaning="The home authority accepts the amendment. The partner must recognise this new version again.",
    ),
    "refuse_amendment": Schema(
        (OPTIONAL_REASON, _FIRST_NUMBER, REASON_CODE, _VERSION, _AMENDMENT),
        meaning="The home authority leaves the content as it is.",
    ),
    "release": Schema((_NOTE, _VERSION), meaning="The home authority releases the goods for the procedure."),
    "clear": Schema(
        (
            optional("evidence", map_of(DOCUMENT, name="document"), "proof of exit, if no movement provides it"),
            _NOTE,
            optional("rest", text(), "why the remaining goods will not leave; required unless all have left"),
            _VERSION,
        ),
        meaning="The home authority confirms the exit and ends the procedure.",
    ),
    "request_invalidation": Schema(
        (_REASON, _DECLARANT), meaning="The declarant asks for the declaration to be invalidated."
    ),
    "refuse_invalidation": Schema(
        (OPTIONAL_REASON, REASON_CODE), meaning="The home authority refuses the request: the declaration stays valid."
    ),
    "invalidate": Schema(
        (OPTIONAL_REASON, REASON_CODE),
        meaning="The home authority makes the declaration invalid: at the declarant's request, or after release by "
        "its own decision.",
    ),
    "recognise": Schema(
        (*_RECOGNITION, optional("number", NUMBER, "the partner's own number"), REASON_CODE),
        meaning="The partner recognises the present version under a legal basis, with or without a number of its own.",
    ),
    "refuse_recognition": Schema(
        (*_RECOGNITION, REASON_CODE), meaning="The partner does not recognise the present version."
    ),
    "suspend_recognition": Schema(
        (*_RECOGNITION, REASON_CODE), meaning="The partner stops relying on a declaration that it recognised."
    ),
    "resume_recognition": Schema(
        (*_RECOGNITION, REASON_CODE),
        meaning="The partner relies again on a declaration whose recognition it had suspended.",
    ),
    "withdraw_recognition": Schema(
        (*_RECOGNITION, REASON_CODE), meaning="The partner withdraws its recognition of this version."
    ),
    "correct": Schema(
        (_CONTENT, OPTIONAL_REASON, REASON_CODE, _VERSION),
        meaning="The home authority corrects a declaration after release. This creates a new version and keeps the "
        "status.",
    ),
    "correct_number": Schema(
        (
            Field("wrong", NUMBER, meaning="the number that was given wrongly, which becomes free"),
            optional("number", NUMBER, "the right one; left out where the declaration needs none any more"),
            OPTIONAL_REASON,
            REASON_CODE,
            _SHARED,
        ),
        meaning="An authority corrects a number that it gave.",
    ),
    "name_carrier": Schema(
        (
            optional("carrier", PARTICIPANT, "participant id of the carrier, who may then read it; none if left out"),
            OPTIONAL_REASON,
            REASON_CODE,
        ),
        meaning="The declaration gets another carrier, or none. The earlier carrier can no longer read it.",
    ),
    "reopen": Schema(
        (OPTIONAL_REASON, REASON_CODE),
        meaning="An officer reopens a closed declaration or reverts its release, if nothing has happened since.",
    ),
    "attach": Schema(
        (ATTACHMENTS,),
        meaning="The declarant or either authority adds sealed files. The version and its recognition stay.",
    ),
    "declare_import": Schema(
        (
            _IMPORT_NUMBER,
            optional("version", integer(1, MAX_VERSION), "of the export declaration; refused if it has another"),
            replace(_FIGURES, required=False),
            _RECEIPT,
            _NOTE,
            _PROCEDURE,
            _SHARED,
        ),
        meaning="The partner records one of its own import declarations for these goods. Without a `procedure` it "
        "asks for a release. If it covers several exports, send it for each with `shared` and only that export's "
        "figures, and send every later decision for each too.",
    ),
    "amend_import": Schema(
        (_IMPORT_NUMBER, _FIGURES, _NOTE, _PROCEDURE),
        meaning="The partner adds or replaces all figures of an import declaration. Unless the import asks for a "
        "release, state its `procedure` again.",
    ),
    "control_import": Schema(
        (_IMPORT_NUMBER, replace(_CONTROL, required=False), _RECEIPT, _NOTE),
        meaning="The partner orders a control of the documents or goods of an import declaration.",
    ),
    "release_import": Schema(
        (_IMPORT_NUMBER, optional("guarantee", boolean(), "true if released against a guarantee"), _RECEIPT, _NOTE),
        meaning="The partner approves the `procedure` of an import declaration, whether that is a release, storage "
        "or a destruction. If an approved refusal concerns a whole load, end it with `cancel_import` and `refused` "
        "true.",
    ),
    "clear_import": Schema((_IMPORT_NUMBER, _RECEIPT, _NOTE), meaning="The partner closes an import declaration."),
    "cancel_import": Schema(
        (_IMPORT_NUMBER, OPTIONAL_REASON, _RECEIPT, REASON_CODE, _REFUSED),
        meaning="The partner cancels an import declaration, and says with `refused` whether it refuses the goods. If "
        "the export has several trucks, name the refused ones with `assign_import`.",
    ),
    "note": NOTE_SCHEMA,
    "assign_import": Schema(
        (
            _IMPORT_NUMBER,
            Field(
                "movements",
                _MRNS,
                meaning="all the trucks with its goods; empty if it is cancelled and no goods stay refused",
            ),
            optional("cancellation", sha256(), "the statement that cancelled it, if its number was used again"),
            _NOTE,
            optional(
                "frees",
                _MRNS,
                "the refused trucks that `movements` leaves out on purpose; a system frees no truck without it",
            ),
        ),
        meaning="The partner says which trucks an import declaration concerns. This replaces any earlier list.",
    ),
    "retract_note": RETRACT_NOTE,
    "free_trucks": Schema(
        (
            Field("objections", integer(0, 2**32), meaning="how many objections to the goods the signer saw"),
            optional("handover", identifier(parse_mrn, "MRN"), "the last truck whose handover the signer saw"),
            optional("close", boolean(), "true if later trucks cannot have those goods either"),
            _NOTE,
        ),
        meaning="The partner frees the trucks that were handed over after an objection to the goods, up to this one. "
        "Refused trucks stay refused.",
    ),
}
IMPORT_EVENTS = tuple(event for event in SCHEMAS if event.endswith("_import"))
