"""The importing side frees the trucks that may have goods to which customs have objected.

### Freeing trucks

After [an objection](docs/reference/verdicts.md#objections), the importing side checks which trucks have those goods,
and refuses them. It frees the others with `free_trucks`, even after the export is cleared. That statement's fields say
what its signer has reviewed, as `GET /v1/declarations/{ucr}/objections` shows it:

- `objections` is the number of objections so far. If another has come meanwhile, the statement is rejected.
- `handover` is the movement that was handed over last. It is freed with all that were handed over before it.
- `close` frees all later trucks too, until the next objection. The signer accepts the risk that one has the goods.

Freeing a truck only ends the doubt. It does not lift a refusal, or change a verdict of "no".
"""

from collections.abc import Callable

from comity._contracts.declaration.objections import (
    REFUSAL,
    Freeing,
    can_free_trucks,
    load_freeing,
    load_objections,
    record_objection,
    refused_trucks,
    store_freeing,
    take_over_objections,
)
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.rules.notes import with_reference
from comity._contracts.kernel.machine import Context, Effect, Guard, refuses
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, Note
from comity._contracts.kernel.outcome import Outcome

HandoverTime = Callable[[Context, str], int | None]
_FREED = "trucks are freed "


def count_refusal(ctx: Context, after: Declaration) -> Declaration:
    """Record an objection if a refusal names a further truck."""
    if refused_trucks(after) - refused_trucks(ctx.record) and can_free_trucks(ctx.working):
        record_objection(ctx.working, after.ucr, REFUSAL)
    return after


@refuses(Outcome.DECLARATION_TRANSITION_NOT_ALLOWED)
def movements_record_objections(ctx: Context) -> Outcome | None:
    """`escort` 12 or later is in force."""
    if can_free_trucks(ctx.working):
        return None
    ctx.detail = "trucks can be freed only once both sides have activated escort 12"
    return Outcome.DECLARATION_TRANSITION_NOT_ALLOWED


@refuses(Outcome.OBJECTIONS_DIFFER)
def signer_saw_every_objection(ctx: Context) -> Outcome | None:
    """`objections` is the number of objections on record."""
    total = load_objections(ctx.working, ctx.record.ucr).total
    if ctx.payload["objections"] == total:
        return None
    ctx.detail = f"objections: expected {total}, got {ctx.payload['objections']}; review them and sign again"
    return Outcome.OBJECTIONS_DIFFER


def _after_freeing(ctx: Context, handover_time: HandoverTime) -> Freeing:
    freeing, total = load_freeing(ctx.working, ctx.record.ucr), ctx.payload["objections"]
    if freeing.has_closed(total):
        return freeing
    if ctx.payload.get("close"):
        freeing = freeing._replace(closed_by=ctx.issuer.id, closed_objections=total)
    handover_ms = handover_time(ctx, ctx.payload["handover"]) if "handover" in ctx.payload else None
    if handover_ms is not None and not freeing._replace(closed_by="").signer_for(total, handover_ms):
        freeing = freeing._replace(freed_by=ctx.issuer.id, freed_objections=total, handover_ms=handover_ms)
    return freeing


def frees_further_trucks(handover_time: HandoverTime) -> Guard:
    @refuses(Outcome.DECLARATION_NOT_CARRIED, Outcome.NOTHING_CHANGES)
    def freeing_is_new(ctx: Context) -> Outcome | None:
        """`handover` is a truck of this export that was handed over at an earlier time. The statement frees a further
        truck, answers a further objection, or closes the objections.
        """
        if "handover" in ctx.payload:
            handover_ms = handover_time(ctx, ctx.payload["handover"])
            # A later handover could still get the present time, and would then be freed unseen.
            if handover_ms is None or handover_ms >= ctx.time_ms:
                ctx.detail = f"handover: expected a truck of {ctx.record.ucr} that was handed over before this block"
                return Outcome.DECLARATION_NOT_CARRIED
        if _after_freeing(ctx, handover_time) != load_freeing(ctx.working, ctx.record.ucr):
            return None
        ctx.detail = "expected a `handover` that is not freed yet, or `close` while the objections are open"
        return Outcome.NOTHING_CHANGES

    return freeing_is_new


def _with_note(ctx: Context, record: Declaration) -> Declaration:
    """Replace the note of the previous freeing, so that a long lot's freeings push out no remark."""
    if len(record.notes) < MAX_NOTES_KEPT:  # a full list must stay full, because it may have lost an adverse note
        others = (each for each in record.notes if not _is_of_freeing(each, record))
        record = record.with_additions(notes=tuple(others))
    freed = "until the next objection" if ctx.payload.get("close") else f"up to {ctx.payload['handover']}"
    return with_reference(ctx, record, _FREED + freed)


def _is_of_freeing(note: Note, record: Declaration) -> bool:
    says_more = note.result or note.status or note.sha256 or note.record or note.settles
    return (
        (note.kind, note.authority) == ("reference", record.partner) and note.text.startswith(_FREED) and not says_more
    )


def freeing_trucks(handover_time: HandoverTime) -> Effect:
    def free_trucks(ctx: Context) -> Declaration:
        record: Declaration = ctx.record
        take_over_objections(ctx.working, record.ucr)
        store_freeing(ctx.working, record.ucr, _after_freeing(ctx, handover_time))
        # Whoever watches the export's record for changed verdicts would otherwise miss the freeing.
        return _with_note(ctx, record)

    return free_trucks
