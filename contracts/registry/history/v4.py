"""Version 4 of the contract `registry`: the role `agency`, for the bodies that issue certificates and permits.

An agency is enrolled by the registrar of its own side, for some kinds of document. It issues and recognises only those,
and reads no other records. `assign_kinds` changes the list. `emergencies` has the other additions.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.kernel.machine import ABSENT, OFFICER, REGISTRAR, Transition
from comity._contracts.kernel.notes import with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import ROLES_4
from comity._contracts.kernel.schema import Field, Schema, choice, identifier, list_of, text
from comity._contracts.official_documents.ids import parse_kind_name
from comity._contracts.official_documents.kinds import MAX_KINDS
from comity._contracts.registry.history import emergencies
from comity._contracts.registry.history.v3 import PARTICIPANT_TRANSITIONS_3, REGISTRY_3
from comity._contracts.registry.record import ENROLLED
from comity._contracts.registry.rules.participants import (
    assign_kinds,
    enrol_with_kinds,
    kinds_are_known_and_for_an_agency,
)

_ROLES = Field("roles", list_of(choice(*ROLES_4), 1, len(ROLES_4), unique=True))
_KINDS = Field(
    "document_kinds",
    list_of(identifier(parse_kind_name, "kind of document"), 1, MAX_KINDS, unique=True),
    False,
    "for an agency: the kinds that it issues and recognises; none if left out",
)


def _with_new_roles(event: str, *more: Field) -> Schema:
    schema = REGISTRY_3.schemas[event]
    return replace(schema, fields=(*(_ROLES if each.name == "roles" else each for each in schema.fields), *more))


_ENROL = PARTICIPANT_TRANSITIONS_3[ABSENT, "enrol"]
_REGISTRAR = PARTICIPANT_TRANSITIONS_3[ENROLLED, "describe"].who
_TRANSITIONS = PARTICIPANT_TRANSITIONS_3 | {
    (ABSENT, "enrol"): replace(
        _ENROL, effect=enrol_with_kinds, guards=(*_ENROL.guards, kinds_are_known_and_for_an_agency)
    ),
    (ENROLLED, "assign_kinds"): Transition(_REGISTRAR, assign_kinds, (ENROLLED,), (kinds_are_known_and_for_an_agency,)),
}
_PARTICIPANTS, _KEYS = REGISTRY_3.machines
_WITHOUT_NOTES = replace(
    REGISTRY_3,
    version=4,
    machines=(
        replace(_PARTICIPANTS, transitions=_TRANSITIONS | emergencies.PARTICIPANT_ROWS),
        replace(_KEYS, transitions=emergencies.key_rows(_KEYS.transitions)),
    ),
    schemas={
        **REGISTRY_3.schemas,
        **emergencies.SCHEMAS,
        "enrol": _with_new_roles("enrol", _KINDS),
        "change_roles": _with_new_roles("change_roles"),
        "assign_kinds": Schema(
            (_KINDS, Field("reason", text())), meaning="A registrar sets the kinds of document that an agency handles."
        ),
    },
)
REGISTRY_4 = with_notes(_WITHOUT_NOTES, Outcome.PARTICIPANT_NOTE_REFERENCE_UNKNOWN, roles=(REGISTRAR, OFFICER))
