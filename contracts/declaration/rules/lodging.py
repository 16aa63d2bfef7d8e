"""Lodging a declaration, naming its carrier and attaching sealed files. Neither of the last two makes a new version."""

from typing import Any, cast

from comity._contracts.declaration.additions import MAX_RECORD_ATTACHMENTS
from comity._contracts.declaration.record import LODGED, Declaration, Recognition, content_of
from comity._contracts.declaration.rules.content import refusal_for
from comity._contracts.kernel.machine import CARRIER, OFFICER, SYSTEM, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_authority, load_participant


@refuses(Outcome.DECLARATION_PARTNER_IS_HOME)
def partner_is_not_home(ctx: Context) -> Outcome | None:
    """The partner is not the authority that receives the declaration."""
    return Outcome.DECLARATION_PARTNER_IS_HOME if ctx.payload["partner"] == ctx.payload["home"] else None


@refuses(Outcome.DECLARATION_AUTHORITY_UNKNOWN)
def authorities_are_known(ctx: Context) -> Outcome | None:
    """Both authorities belong to this network."""
    for name in (ctx.payload["home"], ctx.payload["partner"]):
        if load_authority(ctx.working, name) is None:
            return Outcome.DECLARATION_AUTHORITY_UNKNOWN
    return None


@refuses(Outcome.DECLARATION_CARRIER_UNKNOWN)
def carrier_is_known(ctx: Context) -> Outcome | None:
    """The carrier, if one is named, is enrolled with the carrier role."""
    carrier = ctx.payload.get("carrier")
    if carrier is None:
        return None
    participant = load_participant(ctx.working, carrier)
    known = participant is not None and CARRIER in participant.roles
    return None if known else Outcome.DECLARATION_CARRIER_UNKNOWN


def lodge(ctx: Context) -> Declaration:
    payload, statement = ctx.payload, ctx.statement
    countries = [cast(Any, load_authority(ctx.working, payload[side])).country for side in ("home", "partner")]
    return Declaration(
        ucr=statement.sub,
        status=LODGED,
        version=1,
        home=payload["home"],
        home_country=countries[0],
        partner=payload["partner"],
        partner_country=countries[1],
        declarant=payload.get("declarant", ctx.issuer.id),
        carrier=payload.get("carrier"),
        lodged_ms=ctx.time_ms,
        lodged_statement=statement.id,
        since_ms=ctx.time_ms,
        since_statement=statement.id,
        by=ctx.issuer.id,
        number="",
        content=content_of(payload["content"]),
        amendment=None,
        amendment_reason="",
        invalidation_reason="",
        control="",
        control_result="",
        reasons=(),
        recognition=Recognition(),
    )


@refuses(Outcome.NOTHING_CHANGES)
def carrier_is_another(ctx: Context) -> Outcome | None:
    """The declaration does not have this carrier already."""
    return Outcome.NOTHING_CHANGES if ctx.payload.get("carrier") == ctx.record.carrier else None


def name_carrier(ctx: Context) -> Declaration:
    return cast(Declaration, ctx.record).amended(carrier=ctx.payload.get("carrier"))


def _new_attachments(ctx: Context) -> tuple[bytes, ...]:
    known = set(ctx.record.attachments)
    return tuple(digest for digest in ctx.payload["attachments"] if digest not in known)


@refuses(Outcome.NOTHING_CHANGES, Outcome.DECLARATION_LIMIT_REACHED)
def attachments_are_new_and_fit(ctx: Context) -> Outcome | None:
    """At least one file is new, and the declaration has at most 256; a declarant may fill three quarters of that."""
    new = len(_new_attachments(ctx))
    if not new:
        return Outcome.NOTHING_CHANGES
    # The rest is reserved, so that a declarant cannot keep customs from attaching its findings.
    by_customs = OFFICER in ctx.issuer.roles or SYSTEM in ctx.issuer.roles
    limit = MAX_RECORD_ATTACHMENTS if by_customs else MAX_RECORD_ATTACHMENTS * 3 // 4
    count = len(ctx.record.attachments) + new
    if count > limit:
        return refusal_for(
            ctx, (Outcome.DECLARATION_LIMIT_REACHED, f"expected at most {limit} attachments, got {count}")
        )
    return None


def attach(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.with_additions(attachments=(*record.attachments, *_new_attachments(ctx)))
