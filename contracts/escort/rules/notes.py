"""Protects the notes of a movement from lanes, systems and suspects, under `Rules.protects_notes`.

### Settling a pending note

A *pending* note says that a result is awaited, and a later note *settles* it. Any officer or system of the side that
wrote it can do that, and a lane can settle its own. There are two exceptions:

- On a movement, only an officer can settle an officer's note that has a `sha256`, because the note might concern the
  system itself. A system can still settle one of the kind `laboratory`.
- The suspect of [a recall](docs/reference/recalls.md#recalls) cannot settle a note of that recall, or retract its
  result.
"""

from collections.abc import Callable
from typing import cast

from comity._contracts.declaration.note_retraction import Notes
from comity._contracts.escort.alarms import may_record_lift
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.dismissals import signed_notes
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.kernel.harmless_notes import make_room
from comity._contracts.kernel.machine import OFFICER, SYSTEM, TERMINAL, Context, refuses
from comity._contracts.kernel.note_roles import RETRACTION, lifter_in
from comity._contracts.kernel.notes import Note, notes_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import Participant, load_participant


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


# "Settling a pending note": the key of one lane must not end another's inquiry.
@refuses(Outcome.OFFICER_NEEDED)
def lane_settles_own_note(ctx: Context) -> Outcome | None:
    """A terminal settles only a note that it wrote."""
    settled = (each for each in timeline_of(ctx.record).notes if each.statement == ctx.payload.get("settles"))
    if not {OFFICER, SYSTEM}.isdisjoint(ctx.issuer.roles) or all(each.by == ctx.issuer.id for each in settled):
        return None
    ctx.detail = "settles: a lane can settle only its own note"
    return Outcome.OFFICER_NEEDED


# "Settling a pending note": nor must a suspect officer.
@refuses(Outcome.NOTE_CONCERNS_SENDER)
def sender_is_not_the_suspect(ctx: Context) -> Outcome | None:
    """The note that it settles or reopens, or that it retracts, does not cite a note about the sender in `sha256`."""
    notes = timeline_of(ctx.record).notes
    changed = {ctx.payload.get("settles"), ctx.payload.get("retracts")}
    changed.update(each.settles for each in notes if each.statement == ctx.payload.get("retracts"))
    cited = {each.sha256 for each in notes if each.statement in changed}
    sender = cast(Participant, load_participant(ctx.working, ctx.issuer.id))
    is_suspect = any(each.statement in cited for each in notes_of(sender.notes))
    return Outcome.NOTE_CONCERNS_SENDER if is_suspect else None


# "Notes": certificates name the lifter, so neither a program nor the other side may invent one.
@refuses(Outcome.OFFICER_NEEDED)
def officer_records_lift(ctx: Context) -> Outcome | None:
    """The note of a lifted hold comes from an officer of the side that lifted it."""
    lifter = lifter_in(ctx.payload)
    if not lifter or may_record_lift(ctx.working, ctx.issuer.id, lifter):
        return None
    ctx.detail = f"only an officer of the same side can record that {lifter} has lifted a hold"
    return Outcome.OFFICER_NEEDED


def change_notes(ctx: Context, draft: MovementDraft, change: Callable[[Context, Notes], Notes]) -> None:
    """Change the notes without counting the contract's own towards the limit.

    That one leaves when a second source agrees. A list that had lost a note would then no longer look full.
    """
    timeline = draft.timeline
    if not draft.rules.protects_notes:
        timeline.notes = change(ctx, timeline.notes)
        return
    counted = signed_notes(timeline)
    uncounted = (each for each in timeline.notes if each not in counted)
    changed = change(ctx, counted)
    # These record lifted holds, recalls and their results, which a lane must not push out.
    references = [each for each in changed if each.kind == "reference" and each.sha256]
    timeline.notes = (*make_room(counted, changed, references), *uncounted)
