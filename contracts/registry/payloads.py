"""The payloads of `registry.*`. The subject is the participant's id."""

from dataclasses import replace

from comity._contracts.kernel.identifiers import parse_participant_id, parse_place
from comity._contracts.kernel.machine import CARRIER, DECLARANT
from comity._contracts.kernel.notes import NOTE_SCHEMA
from comity._contracts.kernel.released_tables import ROLES_4
from comity._contracts.kernel.schema import (
    Field,
    Schema,
    boolean,
    choice,
    identifier,
    integer,
    list_of,
    octets,
    sha256,
    text,
)
from comity._contracts.official_documents.ids import parse_kind_name
from comity._contracts.official_documents.kinds import MAX_KINDS
from comity._contracts.registry.envelope_keys import X25519_KEY_BYTES
from comity._contracts.registry.terminal_steps import STEPS

MAX_COSE_KEY_BYTES = 4096
MAX_TIME_MS = 253_402_300_799_999
MAX_OVERLAP_S = 90 * 86_400

_KEY = Field("key", octets(1, MAX_COSE_KEY_BYTES), meaning="the public key, a canonical COSE_Key")
_KID = Field("kid", sha256(), meaning="thumbprint of the key")
_ROLES = Field("roles", list_of(choice(*ROLES_4), 1, len(ROLES_4), unique=True))
_VALIDITY = (
    Field(
        "valid_from_ms", integer(0, MAX_TIME_MS), False, "block time from which the key is valid; at once if left out"
    ),
    Field("valid_until_ms", integer(0, MAX_TIME_MS), False, "block time at which the key expires; never if left out"),
)
_REASON = Field("reason", text())
_SUCCESSOR = Field(
    "successor",
    identifier(parse_participant_id, "participant id"),
    False,
    "id of the declarant who acts for the participant; leave out to end a succession",
)
_POST = Field(
    "post", identifier(parse_place, "place"), False, "for a terminal: it may report only on movements through this post"
)
_KINDS = Field(
    "document_kinds",
    list_of(identifier(parse_kind_name, "kind of document"), 1, MAX_KINDS, unique=True),
    False,
    "for an agency: the kinds that it issues and recognises; none if left out",
)
_STEPS = Field(
    "steps", list_of(choice(*STEPS), 1, len(STEPS), unique=True), meaning="the steps that a terminal may sign"
)

SCHEMAS: dict[str, Schema] = {
    "enrol": Schema(
        (
            _KEY,
            _ROLES,
            *_VALIDITY,
            Field("description", text(), False, "description of the participant"),
            _POST,
            _KINDS,
            replace(_STEPS, required=False),
        ),
        meaning="A registrar enrols a participant of its own authority, with a first key.",
    ),
    "rotate": Schema(
        (
            _KEY,
            *_VALIDITY,
            Field("replaces", sha256(), False, "thumbprint of the key that it replaces"),
            Field(
                "overlap_s",
                integer(0, MAX_OVERLAP_S),
                False,
                "for how long the replaced key stays valid; 0 if left out",
            ),
        ),
        meaning="A registrar adds a key to a participant, optionally replacing an old one.",
    ),
    "change_roles": Schema((_ROLES, _REASON), meaning="A registrar replaces the roles of a participant."),
    "suspend_all": Schema((_REASON,), meaning="A registrar suspends every key of a participant."),
    "revoke_all": Schema((_REASON,), meaning="A registrar permanently revokes every key of a participant."),
    "suspend": Schema((_KID, _REASON), meaning="A registrar suspends a key."),
    "resume": Schema((_KID, _REASON), meaning="A registrar makes a suspended key valid again."),
    "revoke": Schema((_KID, _REASON), meaning="A registrar permanently revokes a key."),
    "publish_envelope_key": Schema(
        (
            Field("authority", text(64), meaning="name of the authority that owns the key"),
            Field("key", octets(X25519_KEY_BYTES, X25519_KEY_BYTES), meaning="the public key, X25519"),
        ),
        meaning="A registrar publishes a new envelope key of its authority.",
    ),
    "describe": Schema(
        (Field("description", text(), meaning="description of the participant"), _REASON),
        meaning="A registrar changes the description of a participant, for example when a company is renamed.",
    ),
    "succeed": Schema(
        (_SUCCESSOR, _REASON),
        meaning="A registrar names a successor, who acts for a participant on its declarations from now on.",
    ),
    "assign_post": Schema(
        (
            replace(_POST, meaning="its new post; if left out, it may report for every post of its side"),
            _REASON,
        ),
        meaning="A registrar moves a terminal to another post.",
    ),
    "register": Schema(
        (Field("roles", list_of(choice(DECLARANT, CARRIER), 1, 2, unique=True)), Field("description", text())),
        meaning="A registrar or an officer registers a declarant or carrier that has no key. `rotate` can add one.",
    ),
    "strike_basis": Schema(
        (
            Field("agreement", text()),
            Field("article", text()),
            Field("restore", boolean(), False, "true: this authority relies on the article again"),
            Field("reason", text()),
        ),
        meaning="An authority declares that a legal basis is void for it. No recognition can cite it, and no new "
        "movement can rest on one that did. The subject is the authority's registrar.",
    ),
    "assign_kinds": Schema((_KINDS, _REASON), meaning="A registrar sets the kinds of document that an agency handles."),
    "note": NOTE_SCHEMA,
    "assign_steps": Schema((_STEPS, _REASON), meaning="A registrar sets the steps that a terminal may sign."),
    "require_steps": Schema(
        (Field("lift", boolean(), False, "true: such terminals may sign every step again"), _REASON),
        meaning="An authority forbids every step to its terminals that are enrolled for none. The subject is the "
        "authority's registrar.",
    ),
}
