"""A certificate for goods can name its truck, by `mrn` in `issue` or `present`.

No other truck can then use it, and that truck uses no other certificate for those goods. A replacement keeps the truck.
"""

from dataclasses import replace
from typing import cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.document.rules import targets
from comity._contracts.document.rules.targets import names_truck, without_field
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.rules.queries import write_off_movement
from comity._contracts.escort.timeline import DEPARTING, OFFERED, PLANNED
from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import add_presented, movement_index_key, presented_for_movement
from comity._contracts.official_documents.overdrafts import pass_on_mark
from comity._contracts.official_documents.record import (
    AWAITING_RECOGNITION,
    IN_FORCE,
    OfficialDocument,
    current_document,
    load_document,
)
from comity._contracts.registry.succession import acts_for

_SOUND = (IN_FORCE, AWAITING_RECOGNITION)
_FOREIGN = Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT


@refuses(_FOREIGN, Outcome.DOCUMENT_LIMIT_REACHED, Outcome.DOCUMENT_ALREADY_PRESENTED)
def document_fits_consignment(ctx: Context) -> Outcome | None:
    """The declaration or movement is the sender's own, may use the document, and does not have it yet. A certificate
    for goods is given its truck by customs or a holder.
    """
    if not names_truck(ctx):
        return targets.consignment_fault(ctx)
    record: OfficialDocument = ctx.record
    is_customs = not {OFFICER, SYSTEM}.isdisjoint(ctx.issuer.roles)
    if not is_customs and not any(acts_for(ctx.working, ctx.issuer.id, each) for each in record.holders):
        ctx.detail = "only customs or a holder names the truck"
        return _FOREIGN
    named = (current_document(ctx.working, each) for each in presented_for_movement(ctx.working, ctx.payload["mrn"]))
    if not is_customs and any(each.kind == record.kind and each.standing() not in _SOUND for each in named if each):
        # Otherwise a load whose certificate was withdrawn could cross on that of a healthy one.
        ctx.detail = "the truck's own certificate is not in force, so only customs names another"
        return _FOREIGN
    return Outcome.DOCUMENT_ALREADY_PRESENTED if record.mrn == ctx.payload["mrn"] else None


@refuses(_FOREIGN, Outcome.DOCUMENT_LIMIT_REACHED)
def truck_can_use_it(ctx: Context) -> Outcome | None:
    """The truck that a certificate names carries its holder's goods, and has not crossed. No other truck uses it."""
    if not names_truck(ctx):
        return None
    payload, record = ctx.payload, ctx.record
    sides = (record.authority, record.partner) if record else (ctx.issuer.authority, payload["partner"])
    other = without_field(ctx, "ucr")
    refusal, ctx.detail = targets.target_fault(other, frozenset(sides)), other.detail
    if refusal is not None:
        return refusal
    movement = cast(Movement, load_movement(ctx.working, payload["mrn"]))
    ucr, holders = (record.ucr, record.holders) if record else (payload.get("ucr"), payload.get("holders", ()))
    goods = [cast(Declaration, load_declaration(ctx.working, each)) for each, _ in movement.plan.declarations]
    used = record or load_document(ctx.working, payload.get("replaces", ""))
    users = {mrn for mrn, _ in (*used.under_way, *used.finished)} if used else set()
    if not any(each.ucr == ucr if ucr else each.declarant in holders for each in goods):
        ctx.detail = "mrn: the movement carries no goods that the document is for"
    elif crossed_at_ms(movement.plan, timeline_of(movement)) is not None and payload["mrn"] not in users:
        ctx.detail = "mrn: the movement has crossed without it; present it for the declaration"
    elif users - {payload["mrn"]} or (record is not None and _waits_for_it(ctx, record.mrn)):
        ctx.detail = "mrn: another movement uses the document"
    else:
        return None
    return _FOREIGN


def _waits_for_it(ctx: Context, mrn: str) -> bool:
    """Return whether the truck that a certificate names has yet to cross. After it is cancelled, another may follow."""
    movement = load_movement(ctx.working, mrn) if mrn else None
    return movement is not None and timeline_of(movement).phase in (PLANNED, DEPARTING, OFFERED)


def for_truck(ctx: Context, record: OfficialDocument, mrn: str) -> OfficialDocument:
    working = ctx.working
    if not {record.subject, record.replaces} & {*presented_for_movement(working, mrn)}:
        add_presented(working, movement_index_key(mrn), record.subject)
    working.put(record.key(record.subject), replace(record, mrn=mrn))  # the movement reads it, and writes it off
    write_off_movement(ctx, cast(Movement, load_movement(working, mrn)))
    return cast(OfficialDocument, load_document(working, record.subject))


def give_truck(ctx: Context, record: OfficialDocument) -> OfficialDocument:
    """Give a new certificate for goods the truck that it names, or the truck and overdraft of the replaced one."""
    if record.applies_to != kinds.GOODS:
        return record
    pass_on_mark(ctx.working, record)
    replaced = load_document(ctx.working, record.replaces) if record.replaces else None
    mrn = ctx.payload.get("mrn", replaced.mrn if replaced else "")
    return for_truck(ctx, record, mrn) if mrn else record
