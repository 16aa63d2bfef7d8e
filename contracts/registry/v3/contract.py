"""Version 3 of the contract `registry`: companies that change, terminals that belong to a border post, strict keys.

`describe` writes a new description of a participant. `succeed` names who acts for a participant from now on: the
successor amends and withdraws its open declarations, with its own id and key (`contracts.registry.succession`). Without
a successor, `succeed` ends a succession. Only the registrar of the same authority may sign both. They do not change any
key: to stop the old company's keys, use `suspend_all` or `revoke_all`.

A terminal may be enrolled for a border post. From version 3 of `escort` on, it then decides only about movements over
that post. `assign_post` gives it another post, or none, for instruments that are moved or lent.

A key begins and ends within a time in which keys do. A wrong year, or seconds in the place of milliseconds, would else
make a key that never ends, or that counts at once.

Versions 1 and 2 took keys in a second spelling, with another thumbprint. So a key that was revoked could come back.
Version 3 takes a key in its one spelling only, and knows those again that came in the other.
"""

from __future__ import annotations

from dataclasses import replace
from typing import cast

from comity.contracts.kernel.identifiers import parse_participant_id, parse_place
from comity.contracts.kernel.machine import ABSENT, DECLARANT, TERMINAL, Context, Transition, Transitions, refuses
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.kernel.schema import Field, Schema, identifier, text
from comity.contracts.registry.record import Participant, key_index_key, load_participant
from comity.contracts.registry.succession import successor_key
from comity.contracts.registry.v1_2.contract import (
    ENROLLED,
    PARTICIPANT_TRANSITIONS_2,
    REGISTRY_2,
    enrol,
    key_is_new,
    key_is_well_formed,
    validity_is_not_empty,
)
from comity.ledger.algorithms import PublicKey
from comity.ledger.errors import Malformed

_DAY_MS = 86_400_000
MAX_KEY_WAIT_MS = 366 * _DAY_MS
MAX_KEY_LIFE_MS = 20 * 366 * _DAY_MS
MIN_TIME_MS = 946_684_800_000  # the year 2000: seconds since 1970 are less for ever

_REASON = Field("reason", text())
_SUCCESSOR = Field(
    "successor",
    identifier(parse_participant_id, "participant id"),
    False,
    "id of the declarant who acts for it; left out to take a succession back",
)
_POST = Field(
    "post", identifier(parse_place, "place"), False, "of a terminal: it speaks only for movements over this post"
)
_ENROL = REGISTRY_2.schemas["enrol"]
SCHEMAS_3: dict[str, Schema] = {
    **REGISTRY_2.schemas,
    "enrol": Schema((*_ENROL.fields, _POST), meaning=_ENROL.meaning),
    "describe": Schema(
        (Field("description", text(), meaning="what or who it is"), _REASON),
        meaning="A registrar changes the description of a participant, for example when a company has another name.",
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


@refuses(Outcome.KEY_MALFORMED)
def key_has_its_one_spelling(ctx: Context) -> Outcome | None:
    """The key is the one COSE_Key of a key that the ledger can use."""
    try:
        PublicKey.from_canonical_cose_key(ctx.payload["key"])
    except Malformed:
        return Outcome.KEY_MALFORMED
    return None


@refuses(Outcome.KEY_ALREADY_ENROLLED)
def key_is_new_in_any_spelling(ctx: Context) -> Outcome | None:
    """The key was never enrolled before, for anybody, however it was spelled."""
    kids = PublicKey.from_canonical_cose_key(ctx.payload["key"]).kids
    known = any(ctx.working.row(key_index_key(kid)) is not None for kid in kids)
    return Outcome.KEY_ALREADY_ENROLLED if known else None


@refuses(Outcome.KEY_VALIDITY_EMPTY, Outcome.KEY_VALIDITY_TOO_FAR)
def validity_is_that_of_a_key(ctx: Context) -> Outcome | None:
    """The key ends after it begins, and has not ended already. It begins within a year, and ends within 20 years after
    that or never.
    """
    from_ms, until_ms = ctx.payload.get("valid_from_ms", ctx.time_ms), ctx.payload.get("valid_until_ms")
    begins = MIN_TIME_MS <= from_ms <= ctx.time_ms + MAX_KEY_WAIT_MS
    ends = until_ms is None or until_ms <= max(from_ms, ctx.time_ms) + MAX_KEY_LIFE_MS
    return validity_is_not_empty(ctx) or (None if begins and ends else Outcome.KEY_VALIDITY_TOO_FAR)


_STRICTER = {
    key_is_well_formed: key_has_its_one_spelling,
    key_is_new: key_is_new_in_any_spelling,
    validity_is_not_empty: validity_is_that_of_a_key,
}


def _strict_about_keys(row: Transition) -> Transition:
    return replace(row, guards=tuple(_STRICTER.get(guard, guard) for guard in row.guards))


@refuses(Outcome.SUCCESSOR_UNKNOWN)
def successor_is_a_declarant_here(ctx: Context) -> Outcome | None:
    """The successor, where one is named, is another declarant of the same authority."""
    name = ctx.payload.get("successor")
    if name is None:
        return None
    successor = load_participant(ctx.working, name)
    fits = successor is not None and DECLARANT in successor.roles and successor.authority == ctx.record.authority
    return None if fits and name != ctx.record.id else Outcome.SUCCESSOR_UNKNOWN


@refuses(Outcome.POST_NOT_OF_TERMINAL)
def post_is_of_a_terminal_here(ctx: Context) -> Outcome | None:
    """A post, where one is named, is a terminal's, and lies in the registrar's country."""
    post = ctx.payload.get("post")
    if post is None:
        return None
    fits = TERMINAL in ctx.payload["roles"] and parse_place(post).country == ctx.issuer.country
    return None if fits else Outcome.POST_NOT_OF_TERMINAL


@refuses(Outcome.POST_NOT_OF_TERMINAL)
def it_is_a_terminal_of_this_country(ctx: Context) -> Outcome | None:
    """Only a terminal has a post, and the new one lies in the registrar's country."""
    post = ctx.payload.get("post")
    fits = TERMINAL in ctx.record.roles and (post is None or parse_place(post).country == ctx.issuer.country)
    return None if fits else Outcome.POST_NOT_OF_TERMINAL


def enrol_at_post(ctx: Context) -> Participant:
    return replace(enrol(ctx), post=ctx.payload.get("post", ""))


def assign_post(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), post=ctx.payload.get("post", ""))


def describe(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), description=ctx.payload["description"])


def succeed(ctx: Context) -> Participant:
    """Beside the participant, whose record stays as it is."""
    name = ctx.payload.get("successor")
    ctx.working.put(successor_key(ctx.record.id), None if name is None else (name,))
    return cast(Participant, ctx.record)


_REGISTRAR = PARTICIPANT_TRANSITIONS_2[(ENROLLED, "rotate")].who
_ENROLMENT = _strict_about_keys(PARTICIPANT_TRANSITIONS_2[(ABSENT, "enrol")])
PARTICIPANT_TRANSITIONS_3: Transitions = PARTICIPANT_TRANSITIONS_2 | {
    (ABSENT, "enrol"): replace(
        _ENROLMENT, effect=enrol_at_post, guards=(*_ENROLMENT.guards, post_is_of_a_terminal_here)
    ),
    (ENROLLED, "rotate"): _strict_about_keys(PARTICIPANT_TRANSITIONS_2[(ENROLLED, "rotate")]),
    (ENROLLED, "describe"): Transition(_REGISTRAR, describe, (ENROLLED,)),
    (ENROLLED, "assign_post"): Transition(_REGISTRAR, assign_post, (ENROLLED,), (it_is_a_terminal_of_this_country,)),
    (ENROLLED, "succeed"): Transition(_REGISTRAR, succeed, (ENROLLED,), (successor_is_a_declarant_here,)),
}
_PARTICIPANTS, _KEYS = REGISTRY_2.machines
REGISTRY_3 = replace(
    REGISTRY_2,
    version=3,
    machines=(replace(_PARTICIPANTS, transitions=PARTICIPANT_TRANSITIONS_3), _KEYS),
    schemas=SCHEMAS_3,
)
