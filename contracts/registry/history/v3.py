"""Version 3 of the contract `registry`: company changes, terminals assigned to a border post, and stricter key checks.

`describe` changes a participant's description. `succeed` names a successor, who from then on amends and withdraws the
participant's open declarations with its own id and key (`contracts.registry.succession`). Without a successor,
`succeed` ends a succession. Only a registrar of the same authority may sign these. They change no keys: to disable the
old company's keys, use `suspend_all` or `revoke_all`.

A terminal may be enrolled for a border post. From version 3 of `escort`, it then decides only on movements through that
post. `assign_post` changes or removes the post, for equipment that is moved or lent.

A key's validity period must be plausible. Otherwise a wrong year, or seconds instead of milliseconds, would create a
key that never expires or is valid immediately.

Versions 1 and 2 also accepted a non-canonical key encoding with a different thumbprint, so a revoked key could be
enrolled again. Version 3 accepts only the canonical encoding, and recognises keys that were enrolled in the other one.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.kernel.identifiers import parse_participant_id, parse_place
from comity._contracts.kernel.machine import ABSENT, Transition, Transitions
from comity._contracts.kernel.schema import Field, Schema, identifier, text
from comity._contracts.registry.contract import PARTICIPANT_TRANSITIONS_2, REGISTRY_2, key_is_new, key_is_well_formed
from comity._contracts.registry.record import ENROLLED
from comity._contracts.registry.rules.keys import (
    key_is_canonical,
    key_is_new_in_any_encoding,
    validity_is_not_empty,
    validity_is_plausible,
)
from comity._contracts.registry.rules.participants import (
    assign_post,
    describe,
    enrol_at_post,
    post_is_valid_for_enrolment,
    post_is_valid_for_terminal,
    succeed,
    successor_is_a_declarant_here,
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
_ENROL = REGISTRY_2.schemas["enrol"]
SCHEMAS_3: dict[str, Schema] = {
    **REGISTRY_2.schemas,
    "enrol": Schema((*_ENROL.fields, _POST), meaning=_ENROL.meaning),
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
}


_STRICTER = {
    key_is_well_formed: key_is_canonical,
    key_is_new: key_is_new_in_any_encoding,
    validity_is_not_empty: validity_is_plausible,
}


def _strict_about_keys(row: Transition) -> Transition:
    return replace(row, guards=tuple(_STRICTER.get(guard, guard) for guard in row.guards))


_REGISTRAR = PARTICIPANT_TRANSITIONS_2[(ENROLLED, "rotate")].who
_ENROLMENT = _strict_about_keys(PARTICIPANT_TRANSITIONS_2[(ABSENT, "enrol")])
PARTICIPANT_TRANSITIONS_3: Transitions = PARTICIPANT_TRANSITIONS_2 | {
    (ABSENT, "enrol"): replace(
        _ENROLMENT, effect=enrol_at_post, guards=(*_ENROLMENT.guards, post_is_valid_for_enrolment)
    ),
    (ENROLLED, "rotate"): _strict_about_keys(PARTICIPANT_TRANSITIONS_2[(ENROLLED, "rotate")]),
    (ENROLLED, "describe"): Transition(_REGISTRAR, describe, (ENROLLED,)),
    (ENROLLED, "assign_post"): Transition(_REGISTRAR, assign_post, (ENROLLED,), (post_is_valid_for_terminal,)),
    (ENROLLED, "succeed"): Transition(_REGISTRAR, succeed, (ENROLLED,), (successor_is_a_declarant_here,)),
}
_PARTICIPANTS, _KEYS = REGISTRY_2.machines
REGISTRY_3 = replace(
    REGISTRY_2,
    version=3,
    machines=(replace(_PARTICIPANTS, transitions=PARTICIPANT_TRANSITIONS_3), _KEYS),
    schemas=SCHEMAS_3,
)
