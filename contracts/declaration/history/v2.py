"""Version 2 of `declaration`: a shorter content, and no imports, attachments, notes or required documents.

Every reason is in words, and nobody signs for a declarant. The record does not name the statements with its content.
"""

from dataclasses import replace
from functools import cache

from comity._contracts.declaration.consignment import has_fully_exited
from comity._contracts.declaration.content_schemas import CONTENT_2
from comity._contracts.declaration.history import v3, v5
from comity._contracts.declaration.payloads import IMPORT_EVENTS
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.declaration.record import ACCEPTED, CLEARED, RECOGNISED, REGISTERED, RELEASED, Declaration
from comity._contracts.declaration.rules import (
    amendments,
    content,
    decisions,
    exits,
    lodging,
    number_corrections,
    numbers,
    recognition,
    sides,
)
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.declaration.sealed_field_rules import sealed_fields_fault
from comity._contracts.governance.legal_basis import legal_basis_is_valid_today
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, with_field, without
from comity._contracts.kernel.machine import DECLARANT, Context, Contract, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Schema, map_of
from comity._contracts.kernel.tables import in_order, senders_on


def _earlier_schema(schema: Schema) -> Schema:
    for name in ("reason", "reasons"):
        schema = with_field(schema, name, required=True)
    schema = with_field(schema, "content", type=map_of(CONTENT_2, name="content"))
    return replace(
        schema, fields=tuple(each for each in schema.fields if each.name not in ("reason_code", "declarant"))
    )


SCHEMAS_2 = {
    event: _earlier_schema(schema)
    for event, schema in without(v3.SCHEMAS_3, ["attach", "note", *IMPORT_EVENTS]).items()
}


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
def goods_fit_gross_mass(ctx: Context) -> Outcome | None:
    """The net masses of the goods together, listed or not, do not exceed the gross mass."""
    given = ctx.payload.get("content")
    if given is None:
        return None
    parts = [given["goods_list"]] if "goods_list" in given else given["goods"]
    fits = sum(part["mass_g"] for part in parts) <= given["gross_mass_g"]
    return None if fits else Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


@refuses(*PRIVATE_FIELD_REFUSALS)
def private_fields_are_committed(ctx: Context) -> Outcome | None:
    """The commitments are well formed. No validator ever sees the hidden values."""
    return content.refusal_for(ctx, sealed_fields_fault(ctx.payload["content"])) if "content" in ctx.payload else None


@refuses(Outcome.EXIT_NOT_CONFIRMED, Outcome.GOODS_STILL_TO_COME)
def all_has_left_or_the_rest_stays(ctx: Context) -> Outcome | None:
    """All declared goods have left, by movements or by another proof; or a reason is given why the rest will not
    come.
    """
    record: Declaration = ctx.record
    if "evidence" in ctx.payload:
        return None
    if not record.exits:
        return Outcome.EXIT_NOT_CONFIRMED
    complete = record.consignment is None or has_fully_exited(record, ctx.parameters) or "rest" in ctx.payload
    return None if complete else Outcome.GOODS_STILL_TO_COME


CONTENT_IS_VALID = (goods_fit_gross_mass, private_fields_are_committed)
_LODGER = senders_on(sides.lodger, DECLARANT)
_PARTIES_ARE_KNOWN = (lodging.partner_is_not_home, lodging.authorities_are_known, lodging.carrier_is_known)
_IS_CORRECTED = (*CONTENT_IS_VALID, v5.sealed_fields_stay_sealed)
_GOODS_ARE_AT_HOME = (exits.nothing_is_on_a_vehicle, v3.nothing_has_left)
_IS_CURRENT = (decisions.version_is_current,)
_MAY_RELY = (*_IS_CURRENT, decisions.declaration_is_accepted, legal_basis_is_valid_today)
_DIFFERENCES = (
    Formerly("lodge", senders=senders_on(sides.home, DECLARANT), guards=(*_PARTIES_ARE_KNOWN, *CONTENT_IS_VALID)),
    Formerly("reject", guards=(), effect=in_order(decisions.reject, decisions.remember_status)),
    Formerly(
        "control_result", guards=(amendments.correction_fits_result, *_IS_CORRECTED), effect=amendments.control_result
    ),
    Formerly("refuse", guards=(), effect=in_order(decisions.refuse, decisions.remember_status)),
    Formerly(
        "request_amendment",
        senders=_LODGER,
        guards=(amendments.no_amendment_is_pending, *CONTENT_IS_VALID),
        effect=amendments.request_amendment,
    ),
    Formerly("accept_amendment", (REGISTERED, ACCEPTED), effect=amendments.accept_amendment),
    Formerly("accept_amendment", (RELEASED, CLEARED), effect=amendments.accept_after_release),
    Formerly("refuse_amendment", guards=(amendments.amendment_is_pending, numbers.number_is_given_once)),
    Formerly("refuse_amendment", (REGISTERED, ACCEPTED), effect=amendments.refuse_amendment),
    Formerly("refuse_amendment", (RELEASED, CLEARED), effect=amendments.refuse_after_release),
    Formerly("correct", guards=_IS_CORRECTED, effect=amendments.correct),
    Formerly("release", guards=(amendments.no_amendment_is_pending, decisions.no_invalidation_is_requested)),
    Formerly("clear", guards=(exits.nothing_is_on_a_vehicle, all_has_left_or_the_rest_stays)),
    Formerly("request_invalidation", senders=_LODGER, guards=(decisions.no_invalidation_is_requested,)),
    Formerly("refuse_invalidation", guards=(decisions.invalidation_is_requested,)),
    Formerly("invalidate", guards=(decisions.invalidation_is_requested,)),
    Formerly("invalidate", (RELEASED,), guards=_GOODS_ARE_AT_HOME),
    Formerly("invalidate", effect=in_order(decisions.invalidate, decisions.remember_status)),
    Formerly("reopen", guards=()),
    Formerly("reopen", (RELEASED,), guards=_GOODS_ARE_AT_HOME),
    Formerly("name_carrier", guards=(lodging.carrier_is_known,)),
    Formerly(
        "correct_number",
        guards=(v5.wrong_number_belongs_to_declaration, number_corrections.replacement_number_is_valid),
        effect=number_corrections.correct_number,
    ),
    Formerly("recognise", (RECOGNISED,), is_allowed=False),
    Formerly("recognise", guards=(*_MAY_RELY, number_can_be_given), effect=recognition.recognise),
    Formerly(
        "refuse_recognition",
        guards=(*_IS_CURRENT, decisions.declaration_is_accepted),
        effect=recognition.refuse_recognition,
    ),
    Formerly("suspend_recognition", guards=_IS_CURRENT, effect=recognition.suspend_recognition),
    Formerly("resume_recognition", guards=_MAY_RELY, effect=recognition.recognise),
    Formerly("withdraw_recognition", guards=_IS_CURRENT, effect=recognition.withdraw_recognition),
)


@cache
def declaration_2(escort: Movements) -> Contract:
    return earlier_version(v3.declaration_3(escort), SCHEMAS_2, *_DIFFERENCES)
