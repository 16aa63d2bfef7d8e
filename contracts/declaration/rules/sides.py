"""The sides on which the sender of a statement about a declaration can be."""

from comity._contracts.kernel.machine import Context
from comity._contracts.registry.succession import acts_for


def home(ctx: Context) -> bool:
    """The authority that received the declaration; for a new one, the authority it names."""
    name = ctx.payload["home"] if ctx.record is None else ctx.record.home
    return bool(ctx.issuer.authority == name)


def partner(ctx: Context) -> bool:
    """The other authority."""
    return bool(ctx.issuer.authority == ctx.record.partner)


def lodger(ctx: Context) -> bool:
    """The declarant who lodged it, or its successor."""
    return acts_for(ctx.working, ctx.issuer.id, ctx.record.declarant)
