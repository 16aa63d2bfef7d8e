"""Lets the home authority's system, such as a single window, send a declarant's statements on its behalf.

The payload names the trader in `declarant`. The trader stays the declarant: it sees the declaration, and may amend it
with its own key. The log shows that the system signed, so the authority vouches for the trader's instruction.
"""

from comity._contracts.declaration.rules import sides
from comity._contracts.kernel.machine import DECLARANT, OFFICER, SYSTEM, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.succession import acts_for


def _is_declarant_of_it(ctx: Context, who: str) -> bool:
    participant = load_participant(ctx.working, who)
    if participant is None or DECLARANT not in participant.roles:
        return False
    if ctx.record is None:
        return participant.authority == ctx.issuer.authority
    return acts_for(ctx.working, who, ctx.record.declarant)


def _may_represent(ctx: Context) -> bool:
    """An officer represents only a declarant that has no key, such as an aid convoy."""
    if SYSTEM in ctx.issuer.roles:
        return True
    participant = load_participant(ctx.working, ctx.payload["declarant"])
    return OFFICER in ctx.issuer.roles and participant is not None and not participant.keys


@refuses(Outcome.DECLARANT_NOT_REPRESENTED)
def declarant_signs_or_is_represented(ctx: Context) -> Outcome | None:
    """The declarant signs, or the home authority's system signs and names an enrolled declarant of this declaration."""
    named = ctx.payload.get("declarant")
    if named is None and ctx.record is None and DECLARANT in ctx.issuer.roles:
        return None
    if named is not None and not (_may_represent(ctx) and sides.home(ctx)):
        ctx.detail = (
            "declarant: only the home authority's system may sign for another, or its officer for one without a key"
        )
    elif not _is_declarant_of_it(ctx, named or ctx.issuer.id):
        ctx.detail = f"declarant: expected an enrolled declarant of this declaration, got {named or 'none'}"
    else:
        return None
    return Outcome.DECLARANT_NOT_REPRESENTED
