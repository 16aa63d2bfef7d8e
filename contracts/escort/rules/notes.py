"""Protects the notes of a movement from lanes and systems, under `Rules.protects_notes`.

### Settling a pending note

Any officer, system or terminal of the side that wrote a pending note can settle it. But an officer may doubt that very
system or terminal. So on a movement, **only an officer settles an officer's note that has a `sha256`**, or declines a
retraction. A system can still settle a note of the kind `laboratory`, because results arrive that way.
"""

from __future__ import annotations

from collections.abc import Callable

from comity._contracts.declaration.note_retraction import Notes
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.dismissals import signed_notes
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.kernel.machine import OFFICER, SYSTEM, TERMINAL, Context, refuses
from comity._contracts.kernel.notes import RETRACTION, Note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_participant


def _needs_officer(ctx: Context, note: Note) -> bool:
    if note.kind == RETRACTION:
        return True
    if note.sha256 is None or (note.kind == "laboratory" and SYSTEM in ctx.issuer.roles):
        return False
    author = load_participant(ctx.working, note.by)
    roles = set(author.roles if author else ())
    # The note stays an officer's if its author has since lost that role.
    return OFFICER in roles or roles.isdisjoint((SYSTEM, TERMINAL))


# "Settling a pending note": a suspect lane must not clear its own crossings.
@refuses(Outcome.OFFICER_NEEDED)
def sender_may_settle_note(ctx: Context) -> Outcome | None:
    """Only an officer declines a retraction, or settles an officer's note that has a `sha256`. A system may settle one
    of the kind `laboratory`.
    """
    settled = (each for each in timeline_of(ctx.record).notes if each.statement == ctx.payload.get("settles"))
    if OFFICER in ctx.issuer.roles or not any(_needs_officer(ctx, each) for each in settled):
        return None
    ctx.detail = "settles: only an officer can settle that note"
    return Outcome.OFFICER_NEEDED


def change_notes(ctx: Context, draft: MovementDraft, change: Callable[[Context, Notes], Notes]) -> None:
    """Change the notes without counting the contract's own towards the limit.

    That one leaves when a second source agrees. A list that had lost a note would then no longer look full.
    """
    timeline = draft.timeline
    counted = signed_notes(timeline) if draft.rules.protects_notes else timeline.notes
    uncounted = (each for each in timeline.notes if each not in counted)
    timeline.notes = (*change(ctx, counted), *uncounted)
