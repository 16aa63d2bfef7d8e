"""The guards on a declaration's content. `contracts.declaration.content_rules` has the checks that signers share."""

from comity._contracts.declaration.content_payloads import MAX_DOCUMENTS
from comity._contracts.declaration.content_rules import Fault, consistency_fault, mass_fault
from comity._contracts.declaration.mistyped_masses import content_mass_fault, import_mass_fault
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.declaration.sealed_field_rules import sealed_fields_fault
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome


def refusal_for(ctx: Context, fault: Fault | None) -> Outcome | None:
    if fault is None:
        return None
    outcome, ctx.detail = fault
    return outcome


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
def goods_fit_gross_mass(ctx: Context) -> Outcome | None:
    """No declared mass exceeds the gross mass that includes it."""
    return refusal_for(ctx, mass_fault(ctx.payload["content"])) if "content" in ctx.payload else None


@refuses(Outcome.CONTENT_INCONSISTENT)
def content_is_consistent(ctx: Context) -> Outcome | None:
    """An item's tariff codes agree in their first six digits, and references lead to an item or a container."""
    return refusal_for(ctx, consistency_fault(ctx.payload["content"])) if "content" in ctx.payload else None


@refuses(*PRIVATE_FIELD_REFUSALS)
def private_fields_are_committed(ctx: Context) -> Outcome | None:
    """The commitments have the right form. No validator ever sees the hidden values."""
    content = ctx.payload.get("content")
    return None if content is None else refusal_for(ctx, sealed_fields_fault(content, max_documents=MAX_DOCUMENTS))


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, Outcome.DECLARATION_LIMIT_REACHED)
def masses_are_possible(ctx: Context) -> Outcome | None:
    """Quantities weigh at most twice the gross mass, and 1 kg more for each item. An import's total fits `mass_g`."""
    if "content" in ctx.payload and (fault := content_mass_fault(ctx.payload["content"])):
        _, ctx.detail = fault
        return Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS
    if "figures" in ctx.payload and (fault := import_mass_fault(ctx.payload["figures"])):
        _, ctx.detail = fault
        return Outcome.DECLARATION_LIMIT_REACHED
    return None


IS_VALID = (goods_fit_gross_mass, content_is_consistent, private_fields_are_committed)
