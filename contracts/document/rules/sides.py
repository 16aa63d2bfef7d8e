"""The sides on which the sender of a statement about a document can be."""

from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context
from comity._contracts.registry.succession import acts_for


def is_from_customs(ctx: Context) -> bool:
    return OFFICER in ctx.issuer.roles or SYSTEM in ctx.issuer.roles


def issuing(ctx: Context) -> bool:
    """The authority on whose side it was issued."""
    return ctx.record is None or ctx.record.authority == ctx.issuer.authority


def issuing_agency(ctx: Context) -> bool:
    """An agency of the issuing side that is enrolled for this kind."""
    return ctx.record is None or (issuing(ctx) and ctx.record.kind in ctx.issuer.document_kinds)


def partner(ctx: Context) -> bool:
    """The authority that is to recognise it."""
    return bool(ctx.record.partner == ctx.issuer.authority)


def partner_agency(ctx: Context) -> bool:
    """An agency of the partner's side that is enrolled for this kind."""
    return partner(ctx) and ctx.record.kind in ctx.issuer.document_kinds


def either_side(ctx: Context) -> bool:
    """The issuing authority or the partner."""
    return issuing(ctx) or partner(ctx)


def holder(ctx: Context) -> bool:
    """One of its holders or a successor of one; anybody if it has none."""
    holders = ctx.record.holders
    return not holders or any(acts_for(ctx.working, ctx.issuer.id, each) for each in holders)
