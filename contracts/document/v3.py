"""Version 3 of the contract `document`: everything of version 2, and two rules that go with `escort` 6.

**A certificate for goods can name its truck**, by `mrn` in `issue` or `present`. No other truck can then use it, and
that truck uses no other certificate for those goods. A replacement keeps the truck.

**A document that a late ruling has overdrawn** waits for each side to acknowledge that.
"""

from __future__ import annotations

from copy import copy
from dataclasses import replace
from typing import cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.document import v2
from comity._contracts.document.recall import sides_to_tell
from comity._contracts.document.v1 import effects, guards
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.rules.queries import write_off_movement
from comity._contracts.escort.timeline import DEPARTING, OFFERED, PLANNED
from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context, Guard, Transition, refusals, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import add_presented, movement_index_key, presented_for_movement
from comity._contracts.official_documents.overdrafts import acknowledge_overdraft, pass_on_mark, unaware_of_overdraft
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


def _names_truck(ctx: Context) -> bool:
    return "mrn" in ctx.payload and guards.kind_of(ctx).applies_to == kinds.GOODS


def _without(ctx: Context, name: str) -> Context:
    """Return the statement as if its payload lacked a field, for the rules of earlier versions."""
    other = copy(ctx)
    other.payload = {field: value for field, value in ctx.payload.items() if field != name}
    return other


def _asked_without(guard: Guard, ctx: Context, name: str) -> Outcome | None:
    other = _without(ctx, name)
    outcome, ctx.detail = guard(other), other.detail
    return outcome


@refuses(*refusals(guards.fields_fit_kind))
def fields_fit_kind(ctx: Context) -> Outcome | None:
    """It has the quantity that its kind counts, and says whom or what it is for. One for goods may name its truck."""
    return _asked_without(guards.fields_fit_kind, ctx, "mrn") if _names_truck(ctx) else guards.fields_fit_kind(ctx)


@refuses(*refusals(guards.document_fits_consignment))
def document_fits_consignment(ctx: Context) -> Outcome | None:
    """The declaration or movement is the sender's own, may use the document, and does not have it yet. A certificate
    for goods is given its truck by customs or a holder.
    """
    if not _names_truck(ctx):
        return guards.document_fits_consignment(ctx)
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
    if not _names_truck(ctx):
        return None
    payload, record = ctx.payload, ctx.record
    sides = (record.authority, record.partner) if record else (ctx.issuer.authority, payload["partner"])
    other = _without(ctx, "ucr")
    refusal, ctx.detail = guards.target_fault(other, frozenset(sides)), other.detail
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


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks have used it, it is overdrawn or not in force, and the sender's side is yet to acknowledge that."""
    is_overdrawn = ctx.issuer.authority in unaware_of_overdraft(ctx.working, ctx.record)
    return None if is_overdrawn else v2.side_is_unaware(ctx)


def _for_truck(ctx: Context, record: OfficialDocument, mrn: str) -> OfficialDocument:
    working = ctx.working
    if not {record.subject, record.replaces} & {*presented_for_movement(working, mrn)}:
        add_presented(working, movement_index_key(mrn), record.subject)
    working.put(record.key(record.subject), replace(record, mrn=mrn))  # the movement reads it, and writes it off
    write_off_movement(ctx, cast(Movement, load_movement(working, mrn)))
    return cast(OfficialDocument, load_document(working, record.subject))


def issue(ctx: Context) -> OfficialDocument:
    if guards.kind_of(ctx).applies_to != kinds.GOODS:
        return v2.issue(ctx)
    record = v2.issue(_without(ctx, "mrn"))  # so that the carrier does not become a holder
    pass_on_mark(ctx.working, record)
    replaced = load_document(ctx.working, record.replaces) if record.replaces else None
    mrn = ctx.payload.get("mrn", replaced.mrn if replaced else "")
    return _for_truck(ctx, record, mrn) if mrn else record


def present(ctx: Context) -> OfficialDocument:
    return _for_truck(ctx, ctx.record, ctx.payload["mrn"]) if _names_truck(ctx) else effects.present(ctx)


def acknowledge(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    acknowledge_overdraft(ctx.working, record.subject, ctx.issuer.authority)
    return effects.acknowledge(ctx) if ctx.issuer.authority in sides_to_tell(record) else record


_GUARDS: dict[Guard, tuple[Guard, ...]] = {
    guards.fields_fit_kind: (fields_fit_kind,),
    v2.inspected_load_is_current: (v2.inspected_load_is_current, truck_can_use_it),
    guards.document_fits_consignment: (document_fits_consignment, truck_can_use_it),
    v2.side_is_unaware: (side_is_unaware,),
}
_EFFECTS = {"issue": issue, "present": present, "acknowledge": acknowledge}


def _upgraded(event: str, row: Transition) -> Transition:
    own = tuple(guard for each in row.guards for guard in _GUARDS.get(each, (each,)))
    return replace(row, guards=own, effect=_EFFECTS.get(event, row.effect))


_MAIN, *_OTHERS = v2.DOCUMENT_2.machines
_ACKNOWLEDGE = "An officer has seen that trucks have used a document that is overdrawn or no longer in force."

DOCUMENT_3 = replace(
    v2.DOCUMENT_2,
    version=3,
    machines=(
        replace(_MAIN, transitions={key: _upgraded(key[1], row) for key, row in _MAIN.transitions.items()}),
        *_OTHERS,
    ),
    schemas={
        **v2.DOCUMENT_2.schemas,
        "acknowledge": replace(v2.DOCUMENT_2.schemas["acknowledge"], meaning=_ACKNOWLEDGE),
    },
)
