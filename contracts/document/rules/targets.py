"""What a statement names: the document's kind, and the declaration or movement that is to use it."""

from copy import copy
from typing import NamedTuple

from comity._contracts.declaration.record import load_declaration
from comity._contracts.document.rules.sides import is_from_customs
from comity._contracts.escort.record import load_movement
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import kind_in
from comity._contracts.official_documents.indexes import (
    MAX_PRESENTED,
    declaration_index_key,
    movement_index_key,
    presented,
)
from comity._contracts.official_documents.kinds import DocumentKind, document_kinds
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.registry.succession import acts_for


def reject(ctx: Context, outcome: Outcome, detail: str) -> Outcome:
    ctx.detail = detail
    return outcome


def kind_of(ctx: Context) -> DocumentKind:
    """Return the kind that the subject names. A kind is never removed, and `sender_may_issue` has found it."""
    return document_kinds(ctx.working)[kind_in(ctx.statement.sub)]


class Target(NamedTuple):
    """The declaration or movement that a payload names."""

    index_key: str
    authorities: frozenset[str]
    owner: str  # its declarant or carrier


def target_of(ctx: Context) -> Target | None:
    """Return what the payload's `ucr` or `mrn` names, or None if it names nothing that exists."""
    if "ucr" in ctx.payload:
        declaration = load_declaration(ctx.working, ctx.payload["ucr"])
        if declaration is None:
            return None
        sides = frozenset((declaration.home, declaration.partner))
        return Target(declaration_index_key(declaration.ucr), sides, declaration.declarant)
    movement = load_movement(ctx.working, ctx.payload["mrn"]) if "mrn" in ctx.payload else None
    if movement is None:
        return None
    plan = movement.plan
    return Target(movement_index_key(plan.mrn), frozenset((plan.departure, plan.destination)), plan.carrier)


def target_fault(ctx: Context, authorities: frozenset[str]) -> Outcome | None:
    target = target_of(ctx)
    name = "ucr" if "ucr" in ctx.payload else "mrn"
    if target is None or target.authorities != authorities:
        detail = f"{name}: {ctx.payload[name]} is not known between {' and '.join(sorted(authorities))}"
        return reject(ctx, Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT, detail)
    is_room_shared = contract_version(ctx.working, "document") >= 4  # that version has a guard of its own
    if not is_room_shared and len(presented(ctx.working, target.index_key)) >= MAX_PRESENTED:
        return reject(ctx, Outcome.DOCUMENT_LIMIT_REACHED, f"{ctx.payload[name]} has {MAX_PRESENTED} documents")
    return None


def names_truck(ctx: Context) -> bool:
    return "mrn" in ctx.payload and kind_of(ctx).applies_to == kinds.GOODS


def without_field(ctx: Context, name: str) -> Context:
    """Return the statement as if its payload lacked a field."""
    other = copy(ctx)
    other.payload = {field: value for field, value in ctx.payload.items() if field != name}
    return other


_OF_MOVEMENTS = (kinds.CARRIER, kinds.MOVEMENT)


def consignment_fault(ctx: Context) -> Outcome | None:
    """Return why the sender cannot present the document for the declaration or movement, or None."""
    record: OfficialDocument = ctx.record
    name = "mrn" if record.applies_to in _OF_MOVEMENTS else "ucr"
    foreign = Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT
    if name not in ctx.payload:
        return reject(ctx, foreign, f"a document of the kind {record.kind} is presented with {name}")
    target = target_of(ctx)
    if target is None or not (is_from_customs(ctx) or acts_for(ctx.working, ctx.issuer.id, target.owner)):
        return reject(ctx, foreign, f"{name}: {ctx.payload[name]} is not one of yours")
    if record.subject in presented(ctx.working, target.index_key):
        return Outcome.DOCUMENT_ALREADY_PRESENTED
    if record.ucr or record.mrn or (record.holders and target.owner not in record.holders):
        return reject(ctx, foreign, "it was issued for another holder, declaration or movement")
    return target_fault(ctx, frozenset((record.authority, record.partner)))
