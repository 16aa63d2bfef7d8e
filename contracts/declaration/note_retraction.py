"""The rule by which two officers retract a note. Movements and declarations share it.

Each signature is stored as a note of the kind `retraction`, so that no record gains a field. The first is pending, and
has the adverse note in `settles`. The second settles the first. The adverse note keeps its result, so a verifier that
does not know its new status still holds it against the truck.

### Retracting a note

A note with `findings` may have gone to the wrong movement or declaration. Two officers of the side that wrote it each
send `retract_note`, with the note's statement and a reason. It then no longer counts against any truck. The note and
both signatures stay in the history, the certificate has a notice of them, and the audit lists the retraction.

After the first signature, the retraction waits in that side's work queue. If the note was right, an officer (never a
system) declines the retraction, with a `note` that `settles` the first signature.

A retraction lifts no hold, answers no finding and ends no other note. If the note had settled a pending result, that
result is awaited again. A note that a contract wrote cannot be retracted.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, Context, Guard, refuses
from comity._contracts.kernel.note_roles import RETRACTION
from comity._contracts.kernel.notes import RETRACTED, Note, add_note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import REASON_CODE
from comity._contracts.kernel.schema import Field, Schema, sha256, text
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.withdrawn_signers import withdrawal_of

Notes = tuple[Note, ...]

# `declaration.rules.exits.noting_excess` stores this text, and released contracts never change it.
EXCESS_NOTE = re.compile(r"version ([0-9]+) declares [0-9]+ g less than has left or is under way")
RETRACT_NOTE = Schema(
    (
        Field("retracts", sha256(), meaning="the statement of the note with findings"),
        Field("reason", text(), False, "in words; required without `reason_code`"),
        REASON_CODE,
    ),
    meaning="An officer retracts a note with findings that their side wrote by mistake. It takes effect when a second "
    "officer of that side signs too.",
)


def _is_retractable(note: Note) -> bool:
    return note.result == "findings" and note.status != RETRACTED


def first_signatures(notes: Notes, statement: bytes) -> list[Note]:
    """Return the signatures under a note's retraction that wait for a second one."""
    return [each for each in notes if (each.kind, each.status, each.settles) == (RETRACTION, "pending", statement)]


def _valid_signatures(ctx: Context, notes: Notes) -> list[Note]:
    signatures = first_signatures(notes, ctx.payload["retracts"])
    return [each for each in signatures if withdrawal_of(ctx.working, each.by, each.recorded_ms) is None]


def retraction_guard(notes_of: Callable[[Context], Notes], not_retractable: Outcome, signed_twice: Outcome) -> Guard:
    @refuses(not_retractable, signed_twice)
    def note_can_be_retracted(ctx: Context) -> Outcome | None:
        """It names a note with findings that this side wrote, and not the contract. The note is not retracted yet, and
        the sender does not give both signatures.
        """
        notes = notes_of(ctx)
        own = (each for each in notes if each.authority == ctx.issuer.authority and _is_retractable(each))
        if all(each.statement != ctx.payload["retracts"] for each in own):
            return not_retractable
        return signed_twice if {each.by for each in _valid_signatures(ctx, notes)} == {ctx.issuer.id} else None

    return note_can_be_retracted


def sign_retraction(ctx: Context, notes: Notes) -> Notes:
    """Return the notes with the statement's signature, and with the note retracted if that is the second."""
    adverse = next(each for each in notes if each.statement == ctx.payload["retracts"])
    first = next((each for each in _valid_signatures(ctx, notes) if each.by != ctx.issuer.id), None)
    reason = ": ".join(ctx.payload[name] for name in ("reason_code", "reason") if name in ctx.payload)
    *kept, signature = add_note(replace(ctx, payload={"kind": RETRACTION, "note": reason}), notes)
    if first is None:
        return (*kept, signature._replace(status="pending", settles=adverse.statement))
    statuses = dict.fromkeys(first_signatures(notes, adverse.statement), "settled")
    statuses[adverse] = RETRACTED
    for each in notes:
        if each.statement == adverse.settles and each.status == "settled" and each.kind != RETRACTION:
            statuses[each] = "pending"
    kept = [each._replace(status=statuses.get(each, each.status)) for each in kept]
    return (*kept, signature._replace(settles=first.statement))


def retraction_tasks(notes: Notes, working: WorkingSet) -> Iterator[Task]:
    """Yield a task for each retraction that waits for a second officer."""
    for note in filter(_is_retractable, notes):
        for signature in first_signatures(notes, note.statement)[-1:]:
            events = ["retract_note", "note"]
            if withdrawal := withdrawal_of(working, signature.by, signature.recorded_ms):
                yield withdrawal.task(events, note.authority, is_enforced=True)
            else:
                yield Task.of(events, note.authority, (OFFICER,), "second_retraction")
