"""What the registry allows when there is no time, or no key.

A lost key is suspended at once, by any officer of its side. A party without a key, such as an aid convoy, is
registered so that it can be named and held liable. One authority can strike a legal basis alone.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.kernel.machine import (
    ABSENT,
    CARRIER,
    DECLARANT,
    OFFICER,
    REGISTRAR,
    AllowedSender,
    Transition,
    Transitions,
)
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, list_of, text
from comity._contracts.registry.record import ACTIVE, ENROLLED
from comity._contracts.registry.rules.main_registrar import strike_basis, subject_is_main_registrar
from comity._contracts.registry.rules.participants import namespace_is_own, register
from comity._contracts.registry.rules.sides import colleague, own_authority

SCHEMAS = {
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
}


_REGISTRAR = AllowedSender(REGISTRAR, own_authority)
_REGISTRAR_OR_OFFICER = (_REGISTRAR, AllowedSender(OFFICER, colleague))
PARTICIPANT_ROWS: Transitions = {
    (ABSENT, "register"): Transition(_REGISTRAR_OR_OFFICER, register, (ENROLLED,), (namespace_is_own,)),
    (ENROLLED, "strike_basis"): Transition((_REGISTRAR,), strike_basis, (ENROLLED,), (subject_is_main_registrar,)),
}


def key_rows(rows: Transitions) -> Transitions:
    """Let officers suspend a key, their own too. Only a registrar resumes or revokes it."""
    return {**rows, (ACTIVE, "suspend"): replace(rows[ACTIVE, "suspend"], who=_REGISTRAR_OR_OFFICER)}
