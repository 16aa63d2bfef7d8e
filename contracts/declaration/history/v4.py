"""Version 4 of the contract `declaration`: everything of version 3, and decisions that stay true.

**A decision can name its version or amendment**, and is rejected if that is no longer current. With the parameter
`named_decisions` it must; it is optional because a national message may not name one. Once there are two versions, our
programs never fill in the current one for a message that names none: that would sign a claim that nobody made.

**A new version does not escape the documents.** The content that the partner recognised is kept until it recognises
another. The write-offs of the declaration's movements follow both, and goods are not cleared while their present
content lacks a document that was required when they crossed.

**Goods that crossed in breach of the rules have left**, so their declaration is not invalidated or reopened.

**A number may have dots** in a country that has no format of its own (`contracts.declaration.rules.numbers`).

`escort` builds on this contract, so the catalogue passes in the functions that read movements.

"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.history import v1
from comity._contracts.declaration.history.v3 import DECLARATION_3
from comity._contracts.declaration.record import (
    CLEARED,
    RECOGNISED,
    RELEASED,
)
from comity._contracts.declaration.required_documents import required_documents_are_present
from comity._contracts.declaration.rules import amendments, movements
from comity._contracts.declaration.rules.decisions import (
    ANSWERS,
    MUST_NAME,
    documents_cover_the_goods,
    subject_is_current,
)
from comity._contracts.declaration.rules.movements import (
    CanFollow,
    FindShortfall,
    WriteOff,
    documents_covered,
    with_movements,
)
from comity._contracts.kernel.machine import Context, Contract, Guard, Transition, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, integer, sha256

_MAY_NAME = (*MUST_NAME, "refuse", "correct", "clear")
_VERSION = Field("version", integer(1, 2**32), False, "the version that the decision is about")
_AMENDMENT = Field("amendment", sha256(), False, "the id of the statement that requested the amendment")

# Guards.


@refuses(Outcome.DECLARATION_HAS_EXITED)
def nothing_has_left(ctx: Context) -> Outcome | None:
    """No movement has carried its goods across the border, lawfully or not."""
    count = ctx.record.consignment
    return Outcome.DECLARATION_HAS_EXITED if count is not None and count.breached[0] else v1.nothing_has_left(ctx)


# Effects.


def declaration_4(write_off: WriteOff, find_shortfall: FindShortfall, can_follow: CanFollow) -> Contract:
    """Return the contract, which uses these functions for the movements of a declaration."""
    guards: dict[Guard, Guard] = {
        v1.nothing_has_left: nothing_has_left,
        required_documents_are_present: documents_cover_the_goods,
    }
    covered, within_limit = documents_covered(find_shortfall), movements.within_limit(can_follow)

    def upgraded(state: str, event: str, row: Transition) -> Transition:
        own = tuple(guards.get(each, each) for each in row.guards)
        if event in _MAY_NAME:
            at = own.index(amendments.amendment_is_pending) + 1 if event in ANSWERS else 0
            own = (*own[:at], subject_is_current, *own[at:])
        revises = state in (RELEASED, CLEARED) and event in ("accept_amendment", "correct")
        row = replace(row, guards=(*own, covered) if event == "clear" else (*own, within_limit) if revises else own)
        if revises or event == "clear" or row.to == (RECOGNISED,):
            row = replace(row, effect=with_movements(row.effect, write_off, find_shortfall))
        return replace(row, to=(CLEARED, RELEASED)) if revises and state == CLEARED else row

    machines = tuple(
        replace(machine, transitions={key: upgraded(*key, row) for key, row in machine.transitions.items()})
        for machine in DECLARATION_3.machines
    )
    schemas = dict(DECLARATION_3.schemas)
    for event in _MAY_NAME:
        named = (_VERSION, _AMENDMENT) if event in ANSWERS else (_VERSION,)
        schemas[event] = replace(schemas[event], fields=(*schemas[event].fields, *named))
    return replace(DECLARATION_3, version=4, machines=machines, schemas=schemas)
