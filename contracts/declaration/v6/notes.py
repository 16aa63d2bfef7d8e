"""Keeps harmless notes from filling a record, and notes the amendment of figures that a remark may have confirmed.

## Many notes

A declaration keeps 63 notes. A further one replaces the oldest harmless note of the side that has more of those.
Pending notes, notes with findings and their retractions are not harmless. If no note is, the list fills up, and the
export's trucks cannot be shown to be in order. The log keeps every note.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.note_retraction import EXCESS_NOTE
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.machine import OFFICER, Context, refuses
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, NOTE_KINDS, RETRACTION, Note, add_note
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


def _harmless(notes: tuple[Note, ...]) -> list[Note]:
    """Return the notes that are not pending, have no findings, and neither answer nor await a note that has."""
    adverse = {each.statement for each in notes if each.result == "findings"}
    # A retraction makes the pending note that the findings had settled pending again.
    reopenable = {each.settles for each in notes if each.result == "findings"}
    ordinary = (each for each in notes if each.kind in NOTE_KINDS)  # a retraction keeps both of its signatures
    finished = (each for each in ordinary if each.status != "pending" and each.statement not in reopenable)
    return [each for each in finished if adverse.isdisjoint((each.statement, each.settles))]


def drop_harmless_note(ctx: Context, after: Declaration) -> Declaration:
    """Drop the oldest harmless note of the side that has more of them, if the statement has filled the list.

    Verifiers take a full list for one that may have lost an adverse note. So a list that was full stays full.
    """
    has_become_full = len(ctx.record.notes) < MAX_NOTES_KEPT == len(after.notes)
    harmless = _harmless(after.notes[:-1]) if has_become_full else []
    if not harmless:
        return after
    authorities = [each.authority for each in harmless]
    oldest = max(harmless, key=lambda each: authorities.count(each.authority))
    return after.with_additions(notes=tuple(each for each in after.notes if each is not oldest))


def note_amended_figures(ctx: Context, after: Declaration) -> Declaration:
    """Add a note after the partner's remarks, because an import does not store when its figures changed."""
    has_remark = any(each.kind == "remark" and each.authority == after.partner for each in after.notes)
    if not has_remark or len(after.notes) >= MAX_NOTES_KEPT:
        return after
    payload = {"kind": "reference", "note": f"the figures of import {ctx.payload['number']} were amended"}
    return after.with_additions(notes=add_note(replace(ctx, payload=payload), after.notes))
