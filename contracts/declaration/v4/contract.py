"""Version 4 of the contract `declaration`: everything of version 3, and decisions that stay true.

**A decision can name its version or amendment**, and is rejected if that is no longer current. With the parameter
`named_decisions` it must; it is optional because a national message may not name one. Once there are two versions, our
programs never fill in the current one for a message that names none: that would sign a claim that nobody made.

**A new version does not escape the documents.** The content that the partner recognised is kept until it recognises
another. The write-offs of the declaration's movements follow both, and goods are not cleared while their present
content lacks a document that was required when they crossed.

**Goods that crossed in breach of the rules have left**, so their declaration is not invalidated or reopened.

**A number may have dots** in a country that has no format of its own (`contracts.declaration.numbers`).

`escort` builds on this contract, so the catalogue passes in the functions that read movements.

## A decision names its version

A declaration can change between an officer's look and the signature. So a decision says what it was made on, and is
rejected if that is no longer current. Copy the record's `version` into the decision's field `version`. To answer an
amendment, copy the record's `amendment.statement` into the field `amendment`.

The fields `version` and `amendment` are optional until both authorities set the parameter `named_decisions` to 1. A
release, a control, its result and an answer to an amendment then need them. The console and the connector send them.

Customs may correct a declaration after it was cleared, for example to goods that need a permit. If the new version
lacks a document that was required at the crossing, the declaration goes back from `cleared` to `released`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import wraps

from comity._contracts.declaration.recognised_content import RecognisedContent, recognised_key
from comity._contracts.declaration.record import (
    CLEARED,
    NONE,
    RECOGNISED,
    REFUSED,
    RELEASED,
    Content,
    Declaration,
    content_of,
    declaration_key,
)
from comity._contracts.declaration.required_documents import REFUSALS, release_refusal, required_documents_are_present
from comity._contracts.declaration.v1 import contract as v1
from comity._contracts.declaration.v3.contract import DECLARATION_3
from comity._contracts.kernel.machine import Context, Contract, Effect, Guard, Transition, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, integer, sha256
from comity._contracts.official_documents.allocation import AllocatingMatcher

# Both take the declaration as it is after the statement. The second returns what `first_shortfall` does.
WriteOff = Callable[[Context, Declaration], None]
FindShortfall = Callable[[Context, Declaration], tuple[int, str] | None]
CanFollow = Callable[[Context, Declaration, Content], bool]

_ANSWERS = ("accept_amendment", "refuse_amendment")
_MUST_NAME = ("release", "control", "control_result", *_ANSWERS)
_MAY_NAME = (*_MUST_NAME, "refuse", "correct", "clear")
_VERSION = Field("version", integer(1, 2**32), False, "the version that the decision is about")
_AMENDMENT = Field("amendment", sha256(), False, "the id of the statement that requested the amendment")

# Guards.


@refuses(Outcome.DECISION_SUBJECT_MISSING, Outcome.DECLARATION_VERSION_DIFFERS, Outcome.AMENDMENT_DIFFERS)
def subject_is_current(ctx: Context) -> Outcome | None:
    """The version and the amendment that it names are the present ones. With `named_decisions`, it names one."""
    record: Declaration = ctx.record
    payload, pending = ctx.payload, record.additions.amendment_statement
    if ctx.parameters.named_decisions and (event := ctx.statement.kind.partition(".")[2]) in _MUST_NAME:
        # An amendment that was requested under version 2 has no statement on record.
        needed = "amendment" if event in _ANSWERS and pending is not None else "version"
        if needed not in payload:
            ctx.detail = f"{needed}: expected the field, got none"
            return Outcome.DECISION_SUBJECT_MISSING
    if payload.get("version", record.version) != record.version:
        ctx.detail = f"version: expected {record.version}, got {payload['version']}"
        return Outcome.DECLARATION_VERSION_DIFFERS
    if payload.get("amendment", pending) != pending:
        ctx.detail = f"amendment: expected {pending.hex() if pending else 'none'}, got {payload['amendment'].hex()}"
        return Outcome.AMENDMENT_DIFFERS
    return None


@refuses(Outcome.DECLARATION_HAS_EXITED)
def nothing_has_left(ctx: Context) -> Outcome | None:
    """No movement has carried its goods across the border, lawfully or not."""
    count = ctx.record.consignment
    return Outcome.DECLARATION_HAS_EXITED if count is not None and count.breached[0] else v1.nothing_has_left(ctx)


@refuses(*REFUSALS)
def documents_cover_the_goods(ctx: Context) -> Outcome | None:
    """Every document that both authorities require is valid, and has enough left for each kind of goods."""
    return release_refusal(ctx, AllocatingMatcher)


def _documents_covered(find_shortfall: FindShortfall) -> Guard:
    @refuses(*REFUSALS)
    def documents_covered_the_exits(ctx: Context) -> Outcome | None:
        """The present content has the documents that were required when its goods crossed."""
        found = find_shortfall(ctx, ctx.record)
        if found is not None:
            position, ctx.detail = found
            return REFUSALS[position]
        if "evidence" not in ctx.payload or ctx.record.version == 1:
            return None
        # No movement has checked these goods, and the release may have been of an earlier version. Once the partner
        # has recognised this one, its documents may have expired since the exit, but they must exist.
        refusal = documents_cover_the_goods(ctx)
        return refusal if refusal is REFUSALS[0] or not ctx.record.recognised() else None

    return documents_covered_the_exits


def _within_limit(can_follow: CanFollow) -> Guard:
    @refuses(Outcome.TOO_MANY_MOVEMENTS_AFFECTED)
    def movements_can_follow(ctx: Context) -> Outcome | None:
        """If the goods change, the movements and goods lines are few enough to match with documents again."""
        content = content_of(ctx.payload["content"]) if "content" in ctx.payload else ctx.record.amendment
        return None if can_follow(ctx, ctx.record, content) else Outcome.TOO_MANY_MOVEMENTS_AFFECTED

    return movements_can_follow


# Effects.


def _keep_recognition(ctx: Context, after: Declaration) -> Declaration:
    """Remember what a new version replaces: the recognised content, and since when there has been no recognition."""
    before: Declaration = ctx.record
    if before.recognition.state not in (NONE, REFUSED):
        ctx.working.put(recognised_key(before.ucr), RecognisedContent(before.version, before.content))
    if before.recognised_under_way():
        return after
    # Otherwise the gap would reach back to the beginning, over crossings that were recognised.
    return after.amended(recognition=replace(after.recognition, since_ms=before.recognition.since_ms))


def _with_movements(effect: Effect, write_off: WriteOff, find_shortfall: FindShortfall) -> Effect:
    """Extend an effect after which other goods may need documents."""

    @wraps(effect)
    def followed(ctx: Context) -> Declaration:
        after: Declaration = effect(ctx)
        if after.version == 1:
            return after
        is_new = after.version != ctx.record.version
        if is_new:
            after = _keep_recognition(ctx, after)
        elif after.recognised():
            ctx.working.put(recognised_key(after.ucr), None)
        ctx.working.put(declaration_key(after.ucr), after)  # the movements read it
        write_off(ctx, after)
        if is_new and after.status == CLEARED and find_shortfall(ctx, after) is not None:
            return after.reopened(RELEASED, ctx.time_ms, ctx.statement.id, ctx.issuer.id)
        return after

    return followed


def declaration_4(write_off: WriteOff, find_shortfall: FindShortfall, can_follow: CanFollow) -> Contract:
    """Return the contract, which uses these functions for the movements of a declaration."""
    guards: dict[Guard, Guard] = {
        v1.nothing_has_left: nothing_has_left,
        required_documents_are_present: documents_cover_the_goods,
    }
    covered, within_limit = _documents_covered(find_shortfall), _within_limit(can_follow)

    def upgraded(state: str, event: str, row: Transition) -> Transition:
        own = tuple(guards.get(each, each) for each in row.guards)
        if event in _MAY_NAME:
            at = own.index(v1.amendment_is_pending) + 1 if event in _ANSWERS else 0
            own = (*own[:at], subject_is_current, *own[at:])
        revises = state in (RELEASED, CLEARED) and event in ("accept_amendment", "correct")
        row = replace(row, guards=(*own, covered) if event == "clear" else (*own, within_limit) if revises else own)
        if revises or event == "clear" or row.to == (RECOGNISED,):
            row = replace(row, effect=_with_movements(row.effect, write_off, find_shortfall))
        return replace(row, to=(CLEARED, RELEASED)) if revises and state == CLEARED else row

    machines = tuple(
        replace(machine, transitions={key: upgraded(*key, row) for key, row in machine.transitions.items()})
        for machine in DECLARATION_3.machines
    )
    schemas = dict(DECLARATION_3.schemas)
    for event in _MAY_NAME:
        named = (_VERSION, _AMENDMENT) if event in _ANSWERS else (_VERSION,)
        schemas[event] = replace(schemas[event], fields=(*schemas[event].fields, *named))
    return replace(DECLARATION_3, version=4, machines=machines, schemas=schemas)
