"""Enrolling a participant, and changing what it is: its roles, description, post, steps, kinds and successor.

A participant id starts with the name of its authority, or with the authority's country in lower case, so a registrar
cannot take a name of the other side. A party without a key, such as an aid convoy, is registered so that it can be
named and held liable.

A terminal with a post decides only on movements through that post. An agency issues and recognises only its kinds of
document. A successor amends and withdraws the participant's open declarations with its own id and key
(`contracts.registry.succession`). Naming one changes no keys.
"""

from dataclasses import replace
from typing import cast

from comity._contracts.kernel.identifiers import ParticipantId, parse_place
from comity._contracts.kernel.machine import AGENCY, DECLARANT, TERMINAL, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.registry.record import Participant, key_index_key, load_participant
from comity._contracts.registry.rules.keys import new_key
from comity._contracts.registry.succession import successor_key
from comity._contracts.registry.terminal_steps import STEPS


@refuses(Outcome.PARTICIPANT_ID_OF_OTHER_AUTHORITY)
def namespace_is_own(ctx: Context) -> Outcome | None:
    """The first part of the new id is the registrar's authority or its country."""
    namespace = ParticipantId(ctx.statement.sub).namespace
    if namespace in (ctx.issuer.authority, ctx.issuer.country.lower()):
        return None
    return Outcome.PARTICIPANT_ID_OF_OTHER_AUTHORITY


@refuses(Outcome.POST_NOT_OF_TERMINAL)
def post_is_valid_for_enrolment(ctx: Context) -> Outcome | None:
    """If a post is named, the participant is a terminal and the post is in the registrar's country."""
    post = ctx.payload.get("post")
    if post is None:
        return None
    fits = TERMINAL in ctx.payload["roles"] and parse_place(post).country == ctx.issuer.country
    return None if fits else Outcome.POST_NOT_OF_TERMINAL


@refuses(Outcome.POST_NOT_OF_TERMINAL)
def post_is_valid_for_terminal(ctx: Context) -> Outcome | None:
    """The participant is a terminal, and its new post is in the registrar's country."""
    post = ctx.payload.get("post")
    fits = TERMINAL in ctx.record.roles and (post is None or parse_place(post).country == ctx.issuer.country)
    return None if fits else Outcome.POST_NOT_OF_TERMINAL


@refuses(Outcome.AGENCY_KINDS_NOT_ALLOWED)
def kinds_are_known_and_for_an_agency(ctx: Context) -> Outcome | None:
    """If kinds of document are named, the participant is an agency and the authorities have agreed on each."""
    named = ctx.payload.get("document_kinds", ())
    roles = ctx.payload["roles"] if ctx.record is None else ctx.record.roles
    known = document_kinds(ctx.working)
    unknown = [name for name in named if name not in known]
    if named and AGENCY not in roles:
        ctx.detail = f"document_kinds: expected a participant with the role {AGENCY}"
    elif unknown:
        ctx.detail = f"document_kinds: expected some of {', '.join(known) or 'no kinds'}, got {unknown[0]}"
    else:
        return None
    return Outcome.AGENCY_KINDS_NOT_ALLOWED


@refuses(Outcome.STEPS_NOT_OF_TERMINAL)
def steps_are_for_a_terminal(ctx: Context) -> Outcome | None:
    """If steps are named, the participant is a terminal."""
    roles = ctx.payload["roles"] if ctx.record is None else ctx.record.roles
    return Outcome.STEPS_NOT_OF_TERMINAL if "steps" in ctx.payload and TERMINAL not in roles else None


@refuses(Outcome.SUCCESSOR_UNKNOWN)
def successor_is_a_declarant_here(ctx: Context) -> Outcome | None:
    """The successor, if one is named, is another declarant of the same authority."""
    name = ctx.payload.get("successor")
    if name is None:
        return None
    successor = load_participant(ctx.working, name)
    fits = successor is not None and DECLARANT in successor.roles and successor.authority == ctx.record.authority
    return None if fits and name != ctx.record.id else Outcome.SUCCESSOR_UNKNOWN


def _named_kinds(ctx: Context) -> tuple[str, ...]:
    return tuple(sorted(ctx.payload.get("document_kinds", ())))


def _named_steps(ctx: Context) -> tuple[str, ...]:
    return tuple(each for each in STEPS if each in ctx.payload.get("steps", ()))


def enrol(ctx: Context) -> Participant:
    key = new_key(ctx)
    ctx.working.put(key_index_key(key.kid), (ctx.statement.sub,))
    return Participant(
        id=ctx.statement.sub,
        authority=ctx.issuer.authority,
        country=ctx.issuer.country,
        roles=tuple(sorted(ctx.payload["roles"])),
        enrolled_by=ctx.issuer.id,
        enrolled_ms=ctx.time_ms,
        statement=ctx.statement.id,
        description=ctx.payload.get("description", ""),
        keys=(key,),
        post=ctx.payload.get("post", ""),
        document_kinds=_named_kinds(ctx),
        steps=_named_steps(ctx),
    )


def register(ctx: Context) -> Participant:
    return Participant(
        id=ctx.statement.sub,
        authority=ctx.issuer.authority,
        country=ctx.issuer.country,
        roles=tuple(sorted(ctx.payload["roles"])),
        enrolled_by=ctx.issuer.id,
        enrolled_ms=ctx.time_ms,
        statement=ctx.statement.id,
        description=ctx.payload["description"],
        keys=(),
    )


def change_roles(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), roles=tuple(sorted(ctx.payload["roles"])))


def describe(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), description=ctx.payload["description"])


def succeed(ctx: Context) -> Participant:
    """Write the successor row. The participant's record is unchanged."""
    name = ctx.payload.get("successor")
    ctx.working.put(successor_key(ctx.record.id), None if name is None else (name,))
    return cast(Participant, ctx.record)


def assign_post(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), post=ctx.payload.get("post", ""))


def assign_kinds(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), document_kinds=_named_kinds(ctx))


def assign_steps(ctx: Context) -> Participant:
    return replace(cast(Participant, ctx.record), steps=_named_steps(ctx))
