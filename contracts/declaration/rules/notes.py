"""Keeps harmless notes from filling a record, and notes the changes that the record would not otherwise show.

## Many notes

A record keeps 64 notes. When a declaration is nearly full, a new note replaces the oldest harmless note of whichever
side has more harmless ones. Pending notes, notes with findings and their retractions are never dropped. If these fill
the record, the export's trucks cannot be shown to be in order.

Movements and documents drop harmless notes too, but a movement keeps those of recalls and lifted holds. The log keeps
every note.

A faulty program could fill a record with findings. So validators refuse a note with findings if the same signer has
already noted exactly the same, and not retracted it. Once a side has noted findings on a record eight times, only its
officers can note more.
"""

from dataclasses import replace

from comity._contracts.declaration.note_retraction import EXCESS_NOTE, Notes, retraction_guard, sign_retraction
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.harmless_notes import make_room
from comity._contracts.kernel.machine import OFFICER, Context, refuses
from comity._contracts.kernel.note_roles import RETRACTION
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, add_note, reference_guard
from comity._contracts.kernel.outcome import Outcome


# Released verifiers know the contract's note only by its text, and disregard it once the excess has ended.
@refuses(Outcome.NOTE_TEXT_RESERVED)
def text_is_not_reserved(ctx: Context) -> Outcome | None:
    """The text is not the one by which the contract reports an excess."""
    return Outcome.NOTE_TEXT_RESERVED if EXCESS_NOTE.fullmatch(ctx.payload.get("note", "")) else None


@refuses(Outcome.DECLARATION_OFFICER_NEEDED)
def only_officer_declines_retraction(ctx: Context) -> Outcome | None:
    """Only an officer settles the first signature of a retraction."""
    signatures = {each.statement for each in ctx.record.notes if each.kind == RETRACTION}
    if OFFICER in ctx.issuer.roles or ctx.payload.get("settles") not in signatures:
        return None
    return Outcome.DECLARATION_OFFICER_NEEDED


def drop_harmless_note(ctx: Context, after: Declaration) -> Declaration:
    notes = make_room(ctx.record.notes, after.notes)
    return after if notes == after.notes else after.with_additions(notes=notes)


def with_reference(ctx: Context, record: Declaration, text: str) -> Declaration:
    """Add a note of the contract's own, unless it could push out an adverse one."""
    if len(record.notes) >= MAX_NOTES_KEPT:
        return record
    notes = add_note(replace(ctx, payload={"kind": "reference", "note": text}), record.notes)
    return record.with_additions(notes=make_room(record.notes, notes))


def note_amended_figures(ctx: Context, after: Declaration) -> Declaration:
    """Add a note after the partner's remarks, because an import does not store when its figures changed."""
    if not any(each.kind == "remark" and each.authority == after.partner for each in after.notes):
        return after
    return with_reference(ctx, after, f"the figures of import {ctx.payload['number']} were amended")


# Rejecting the correction instead would let a declarant put it off with one request after another.
def note_discarded_amendment(ctx: Context, after: Declaration) -> Declaration:
    """Tell the declarant that a correction has ended its request."""
    before: Declaration = ctx.record
    if before.amendment is None or after.amendment is not None:
        return after
    text = f"version {after.version} by customs has discarded the amendment"
    request = before.additions.amendment_statement  # version 2 did not store it
    return with_reference(ctx, after, text if request is None else f"{text} {request.hex()}")


def _signed_notes(ctx: Context) -> Notes:
    """Return the notes without those that the contract wrote about an excess."""
    return tuple(each for each in ctx.record.notes if not (each.result and EXCESS_NOTE.fullmatch(each.text)))


note_refers_to_what_exists = reference_guard(Outcome.DECLARATION_NOTE_REFERENCE_UNKNOWN)
note_can_be_retracted = retraction_guard(
    _signed_notes, Outcome.DECLARATION_NOTE_NOT_RETRACTABLE, Outcome.DECLARATION_RETRACTION_ALREADY_SIGNED
)


def note(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.with_additions(notes=add_note(ctx, record.notes))


def retract_note(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.with_additions(notes=sign_retraction(ctx, record.notes))
