"""Harmless notes make room for others, except each side's last `satisfactory` one, which may resolve its findings."""

from dataclasses import replace

from comity._contracts.kernel.harmless_notes import make_room
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.notes import add_note, notes_of
from comity._contracts.official_documents.record import OfficialDocument


def note(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    before = notes_of(record.notes)
    after = add_note(ctx, before)
    clearances = {each.authority: each for each in after if each.result == "satisfactory" and not each.status}
    return replace(record, notes=tuple(map(tuple, make_room(before, after, list(clearances.values())))))
