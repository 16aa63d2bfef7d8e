"""The sides on which the sender of a statement about a participant can be."""

from comity._contracts.kernel.machine import REGISTRAR, Context


def own_authority(ctx: Context) -> bool:
    """The participant belongs, or will belong, to the registrar's authority."""
    return ctx.record is None or ctx.record.authority == ctx.issuer.authority


def colleague(ctx: Context) -> bool:
    """The participant belongs to the officer's authority, and is no registrar."""
    return own_authority(ctx) and (ctx.record is None or REGISTRAR not in ctx.record.roles)
