"""Presenting a document for a declaration or a movement.

**Nobody swaps a stopped document.** While a truck is on its way to the border with a document that one side has
suspended, withdrawn or not recognised, only that side's customs present another of its kind for it. The issuer can
still replace the document, or issue one for these goods, because the partner must then recognise that.

**Signers share the room** for the documents of a declaration or movement, [as in any
record](docs/reference/terminals.md#room-in-a-record). One firm can present 64.
"""

from collections.abc import Iterator

from comity._contracts.declaration.record import load_declaration
from comity._contracts.document.rules.named_trucks import for_truck
from comity._contracts.document.rules.sides import is_from_customs
from comity._contracts.document.rules.targets import names_truck, target_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.escort.timeline import DEPARTING, OFFERED
from comity._contracts.kernel.machine import Context, Effect, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.ids import kind_in
from comity._contracts.official_documents.indexes import (
    add_presented,
    declaration_index_key,
    movement_index_key,
    presented,
    presenters_key,
)
from comity._contracts.official_documents.objections import stopping_sides
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.official_documents.write_offs import existing_document, movement_documents
from comity._contracts.registry.firms import exceeds_share, is_firm

MAX_SHARED_PRESENTED = 256


def _trucks_concerned(ctx: Context) -> list[str]:
    if "mrn" in ctx.payload:
        return [ctx.payload["mrn"]]
    declaration = load_declaration(ctx.working, ctx.payload["ucr"])
    consignment = declaration.consignment if declaration else None
    return [mrn for mrn, _ in consignment.under_way] if consignment else []


def _displaced_documents(ctx: Context) -> Iterator[tuple[str, OfficialDocument]]:
    """Yield each truck and document whose place the presented one could take."""
    ucr = ctx.payload.get("ucr")
    # All are read at once, so that a gateway's dry run fetches them together.
    uses = [(mrn, use) for mrn in _trucks_concerned(ctx) for use in movement_documents(ctx.working, mrn)]
    for mrn, use in uses:
        if kind_in(use.document) != ctx.record.kind or ucr not in (None, use.ucr):
            continue
        document = existing_document(ctx.working, use.document)
        is_reserved = ucr is not None and bool(document.mrn)  # its truck uses no other of the declaration's
        if not is_reserved and document.subject != ctx.record.subject:
            yield mrn, document


@refuses(Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT)
def no_stopped_document_is_displaced(ctx: Context) -> Outcome | None:
    """No truck that has yet to cross would use it in the place of a stopped one, unless the sender is customs of the
    side that has stopped that.
    """
    own_side = {ctx.issuer.authority} if is_from_customs(ctx) else set()
    for mrn, document in _displaced_documents(ctx):
        sides = stopping_sides(document)
        movement = load_movement(ctx.working, mrn) if sides - own_side else None
        if movement is not None and timeline_of(movement).phase in (DEPARTING, OFFERED):
            remedy = "its issuer must replace it" if len(sides) > 1 else f"only {min(sides)} names another"
            ctx.detail = f"a truck uses a document of this kind that is not in force, so {remedy}"
            return Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT
    return None


def _index_keys(ctx: Context) -> list[str]:
    keys = {"ucr": declaration_index_key, "mrn": movement_index_key}
    return [key(ctx.payload[name]) for name, key in keys.items() if name in ctx.payload]


def _presenters(ctx: Context, index_key: str) -> list[str]:
    return [str(each) for each in ctx.working.row(presenters_key(index_key)) or ()]


@refuses(Outcome.DOCUMENT_LIMIT_REACHED)
def sender_keeps_to_its_share(ctx: Context) -> Outcome | None:
    """The sender leaves as much room for the documents of a declaration or movement as it takes. Firms share half."""
    sender = ctx.issuer.id
    for index_key in _index_keys(ctx):
        signers = [*_presenters(ctx, index_key), sender]
        free = MAX_SHARED_PRESENTED - len(presented(ctx.working, index_key))
        if is_firm(ctx.working, sender):
            is_over = free <= 0 or exceeds_share(ctx.working, sender, signers, MAX_SHARED_PRESENTED)
        else:  # no document is ever dropped, so one side could otherwise shut out the other's inspection
            is_over = signers.count(sender) >= free
        if is_over:
            ctx.detail = f"{sender} has used its share of the room for the documents of {index_key.rpartition('/')[2]}"
            return Outcome.DOCUMENT_LIMIT_REACHED
    return None


def recording_presenter(effect: Effect) -> Effect:
    def record_presenter(ctx: Context) -> OfficialDocument:
        counts = {key: len(presented(ctx.working, key)) for key in _index_keys(ctx)}
        record: OfficialDocument = effect(ctx)
        for key, count in counts.items():
            if len(presented(ctx.working, key)) > count:
                ctx.working.put(presenters_key(key), (*_presenters(ctx, key), ctx.issuer.id))
        return record

    return record_presenter


def add_to_target(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    target = target_of(ctx)
    if target is not None:
        add_presented(ctx.working, target.index_key, record.subject)
    return record


def present(ctx: Context) -> OfficialDocument:
    return for_truck(ctx, ctx.record, ctx.payload["mrn"]) if names_truck(ctx) else add_to_target(ctx)
