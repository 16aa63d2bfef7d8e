"""The payloads of `governance.*`. The subject of a statement is the id of the proposal."""

import re
from dataclasses import replace
from typing import Any

from comity._contracts.governance.document_changes import DOCUMENT_KIND, DOCUMENT_REQUIREMENT
from comity._contracts.kernel.canonical import canonical_text
from comity._contracts.kernel.corridor import MAX_CORRIDOR_BYTES
from comity._contracts.kernel.identifiers import IdentifierError, parse_date, parse_participant_id
from comity._contracts.kernel.notes import NOTE_SCHEMA
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import (
    Field,
    PayloadError,
    Schema,
    Type,
    identifier,
    integer,
    list_of,
    map_of,
    octets,
    sha256,
    text,
)

MAX_CHANGES = 16
MAX_TITLE_CHARS = 200
MAX_AUTHORITY_CHARS = 64
MAX_PARAMETER_NAME_CHARS = 64
MAX_PARAMETER_CHARS = 1_024
MAX_PARTY_CHARS = 200
MAX_ARTICLE_CHARS = 40
MAX_RELEASE_CHARS = 40
MAX_CONTRACT_VERSION = 10_000
MAX_COSE_KEY_BYTES = 4_096
MAX_KEY_OVERLAP_S = 90 * 86_400
MAX_MEMBERSHIP_CHARS = 16_384
MAX_FURTHER_CHARS = 16_384
MAX_HEIGHT = 2**53
KEY_BYTES = 32
SIGNATURE_BYTES = 64

_match_contract = re.compile(r"[a-z][a-z0-9_]{0,31}", re.ASCII).fullmatch


def parse_contract_name(name: str) -> str:
    """Validate a contract name: 1 to 32 characters of `a-z0-9_`, starting with a letter."""
    if not _match_contract(name):
        raise IdentifierError("contract name", 1, "1 to 32 of a-z, 0-9 and _, a letter first", name[:40])
    return name


def parse_proposal_id(proposal_id: str) -> str:
    """Validate a proposal id such as `kz-kgd/2026-014`: the proposing side's name or country, a slash, and a label."""
    parse_participant_id(proposal_id)
    side, slash, rest = proposal_id.partition("/")
    if not slash or not rest or "/" in rest:
        raise IdentifierError("proposal id", len(side) + 1, "one slash, and a name behind it", proposal_id[:64])
    return proposal_id


def _integer_or_text(longest: int) -> Type:
    number, words = integer(-(2**53), 2**53), text(longest)

    def check(path: str, value: object) -> None:
        (words if type(value) is str else number).check(path, value)

    return Type(
        check,
        f"integer, or {words.description}, as the parameter is",
        {"anyOf": [number.json_schema, words.json_schema]},
    )


_AUTHORITY = Field("authority", text(MAX_AUTHORITY_CHARS), meaning="name of the authority concerned")
_OVERLAP = Field(
    "overlap_s",
    integer(0, MAX_KEY_OVERLAP_S),
    False,
    "how long the old one stays valid after the change; 0 if left out",
)
_DATE = identifier(parse_date, "date, YYYY-MM-DD")


def _parameter_change(longest: int) -> Schema:
    return Schema(
        (
            Field("name", text(MAX_PARAMETER_NAME_CHARS)),
            Field("from", _integer_or_text(longest), meaning="the value in force, which this one replaces"),
            Field("to", _integer_or_text(longest)),
        )
    )


PARAMETER = _parameter_change(MAX_PARAMETER_CHARS)
CONTRACT = Schema(
    (
        Field("name", identifier(parse_contract_name, "contract name")),
        Field("from", integer(0, MAX_CONTRACT_VERSION), meaning="the version in force; 0 if there is none"),
        Field("to", integer(1, MAX_CONTRACT_VERSION)),
        Field("release", text(MAX_RELEASE_CHARS), meaning="the first release of the program that can execute it"),
    )
)
REGISTRAR_KEY = Schema(
    (
        _AUTHORITY,
        Field("from", sha256(), meaning="thumbprint of the registrar's key that is replaced"),
        Field("key", octets(1, MAX_COSE_KEY_BYTES), meaning="the registrar's new public key, a canonical COSE_Key"),
        _OVERLAP,
    )
)
LOG_KEY = Schema(
    (
        _AUTHORITY,
        Field("from", octets(KEY_BYTES, KEY_BYTES), meaning="the Ed25519 key in force that signs checkpoints"),
        Field("to", octets(KEY_BYTES, KEY_BYTES)),
        _OVERLAP,
    )
)
CA = Schema(
    (
        _AUTHORITY,
        Field("from", sha256(), meaning="of the current CA certificate, in DER"),
        Field("to", sha256()),
        _OVERLAP,
    )
)
LEGAL_BASIS_CHANGE = Schema(
    (
        Field("agreement", text(MAX_PARTY_CHARS)),
        Field("article", text(MAX_ARTICLE_CHARS)),
        Field("from", _DATE, False, "the effective date in the register; left out if it is not there"),
        Field(
            "to", _DATE, False, "the date from which recognitions may cite it; leave out to remove it from the register"
        ),
    )
)
MEMBERSHIP = Schema(
    (
        Field(
            "change",
            text(MAX_MEMBERSHIP_CHARS),
            meaning="text of the membership change, as `comity membership propose` writes it",
        ),
    )
)
CHANGE_FIELDS: dict[str, tuple[Schema, str]] = {
    "parameter": (PARAMETER, "parameter change"),
    "contract": (CONTRACT, "contract change"),
    "registrar_key": (REGISTRAR_KEY, "registrar key change"),
    "log_key": (LOG_KEY, "log key change"),
    "ca": (CA, "ca change"),
    "legal_basis": (LEGAL_BASIS_CHANGE, "legal basis change"),
    "membership": (MEMBERSHIP, "membership decision"),
}
FURTHER_COSIGNERS = Schema(
    (
        Field("from", sha256(), False, "of the text in force; left out if nothing is agreed"),
        Field(
            "to",
            text(MAX_FURTHER_CHARS),
            False,
            "`witness`, `group` and `quorum` lines of a C2SP policy: the extra cosignatures that a "
            "checkpoint needs; leave out to require none",
        ),
    )
)


_SPELLED = "in canonical form: full-width characters, trailing spaces and invisible characters are rejected"
LEGAL_BASIS_CHANGE_3 = Schema(
    tuple(
        replace(field, meaning=_SPELLED) if field.name in ("agreement", "article") else field
        for field in LEGAL_BASIS_CHANGE.fields
    )
)


def _legal_basis_change_3() -> Type:
    """Return the type of a legal basis change in version 3.

    Adding a date requires canonical names. Non-canonical entries from versions 1 and 2 can still be removed.
    """
    basis = map_of(LEGAL_BASIS_CHANGE_3, name="legal basis change")

    def odd(value: Any) -> str | None:
        names = ("agreement", "article") if "to" in value else ()
        return next((name for name in names if canonical_text(value[name]) != value[name]), None)

    def check(path: str, value: Any) -> None:
        basis.check(path, value)
        name = odd(value)
        if name is not None:
            canonical = canonical_text(value[name])
            expected = repr(canonical) if canonical else "letters or digits"
            raise PayloadError(
                Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, f"{path}.{name}", f"expected {expected}, got {value[name]!r}"
            )

    return replace(basis, check=check, fits=lambda value: basis.fits(value) and odd(value) is None)


def _change(fields: dict[str, tuple[Schema, str]], **others: Type) -> Schema:
    types = {name: map_of(schema, name=title) for name, (schema, title) in fields.items()} | others
    return Schema(tuple(Field(name, each, False) for name, each in types.items()), exactly_one=tuple(types))


CHANGE = _change(CHANGE_FIELDS)
CHANGE_3 = _change(
    CHANGE_FIELDS,
    legal_basis=_legal_basis_change_3(),
    further_cosigners=map_of(FURTHER_COSIGNERS, name="further cosigners change"),
)
CHANGE_4 = _change(
    {},
    **{each.name: each.type for each in CHANGE_3.fields},
    document_kind=map_of(DOCUMENT_KIND, name="document kind change"),
    document_requirement=map_of(DOCUMENT_REQUIREMENT, name="document requirement change"),
)
_CHANGE_5 = _change(
    {},
    **{each.name: each.type for each in CHANGE_4.fields}
    | {"parameter": map_of(_parameter_change(MAX_CORRIDOR_BYTES), name="parameter change")},
)

_PROPOSAL = Field(
    "proposal", sha256(), meaning="id of the proposing statement, so that the decision refers to exactly that text"
)
_SIGNATURE = Field(
    "membership_signature",
    octets(SIGNATURE_BYTES, SIGNATURE_BYTES),
    False,
    "signature of the membership change's text by this statement's key; only if there is such a change",
)
_REASON = Field("reason", text())


def propose_schema(change: Schema) -> Schema:
    return Schema(
        (
            Field("title", text(MAX_TITLE_CHARS), meaning="the purpose, in one line"),
            Field(
                "changes",
                list_of(map_of(change, name="change"), 1, MAX_CHANGES),
                meaning="applied together or not at all",
            ),
            Field(
                "height",
                integer(1, MAX_HEIGHT),
                False,
                "earliest height at which it takes effect; as soon as allowed if left out",
            ),
            _SIGNATURE,
        ),
        meaning="A registrar proposes changes, and so approves them for its authority.",
    )


SCHEMAS: dict[str, Schema] = {
    "propose": propose_schema(_CHANGE_5),
    "approve": Schema((_PROPOSAL, _SIGNATURE), meaning="A registrar approves a proposal for its authority."),
    "reject": Schema(
        (_PROPOSAL, _REASON), meaning="A registrar rejects a proposal for its authority, which closes it."
    ),
    "withdraw": Schema(
        (_PROPOSAL, _REASON),
        meaning=(
            "The proposing side withdraws an open proposal. An approved one can be withdrawn before its height,"
            " if every authority does so."
        ),
    ),
    "note": NOTE_SCHEMA,
}
