"""Takes a yard's bad news about a closed movement to an officer, under `Rules.yards_report_late`.

A closed movement opens no finding, and a yard can write no note. So the contract writes a pending one in its name.
"""

from dataclasses import replace

from comity._contracts.escort import record as states
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.notes import change_notes
from comity._contracts.escort.timeline import CLOSED, shortened
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.notes import add_note


def note_late_report(ctx: Context, draft: MovementDraft) -> None:
    """A yard's lane is left out, because it would report the seals that customs have cut at the unloading."""
    if not draft.is_from_yard or draft.before.phase != CLOSED or draft.passage:
        return
    if ctx.issuer.authority != draft.timeline.custody[-1].authority:  # it cannot have seen the truck
        return
    own_seals = {seal.id for seal in draft.seals}
    seals = (each for each in ctx.payload.get("seals", ()) if each["id"] in own_seals)
    reports = [f"seal {each['id']} is {each['state']}" for each in seals if each["state"] != states.INTACT]
    reports += ctx.payload.get("found", ())
    # One open note is enough to ask an officer, and a yard must not fill the list.
    is_asked = any((each.by, each.status) == (draft.by, "pending") for each in draft.timeline.notes)
    if reports and not is_asked:
        note = {"kind": "inspection", "pending": True, "note": shortened("; ".join(reports))}
        change_notes(replace(ctx, payload=note), draft, add_note)
