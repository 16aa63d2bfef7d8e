"""Puts seals in force and ends them. A seal never leaves the record."""

from collections.abc import Sequence

from comity._contracts.escort import record as states
from comity._contracts.escort.record_parts import Seal
from comity._contracts.escort.rules.draft import MovementDraft, Terms


def seals_in_force(draft: MovementDraft) -> list[Seal]:
    return [seal for seal in draft.seals if seal.state == states.INTACT]


def end_seals(draft: MovementDraft, state: str, seals: Sequence[Seal]) -> None:
    draft.seals = tuple(
        seal.now(state) if seal.state == states.INTACT and seal in seals else seal for seal in draft.seals
    )


def restate_seals(draft: MovementDraft, entries: Sequence[Terms], keep: Sequence[Seal] = ()) -> None:
    """Make these seals, and those in `keep`, the ones in force. An electronic seal may be locked again."""
    new = {
        each["id"]: Seal(
            id=each["id"],
            seal_class=each["class"],
            container=each.get("container"),
            device=each.get("device"),
            state=states.INTACT,
            by=draft.by,
        )
        for each in entries
    }
    ended = (states.INTACT, states.OPENED, states.BROKEN)
    old = (seal for seal in draft.seals if seal.id not in new)
    stays = [seal.now(states.REPLACED) if seal.state in ended and seal not in keep else seal for seal in old]
    draft.seals, draft.timeline.undo, draft.undoable = (*stays, *new.values()), None, False
    unsealed = draft.payload.get("unsealed", "")
    if unsealed != draft.extension.unsealed:
        draft.amend_extension(unsealed=unsealed)


def amended_seals(draft: MovementDraft, terms: Terms, keep: Sequence[Seal]) -> tuple[list[Terms], Sequence[Seal]]:
    """Return the seals that an amendment puts on, and those that stay in force: at least those in `keep`."""
    entries = [*terms.get("seals", ()), *terms.get("add_seals", ())]
    if draft.rules.seals_can_be_added and ("seals" in terms or "add_seals" in terms):
        # A seal in force that is named again stays as it is, with its device and with who put it on.
        in_force = {seal.id: seal for seal in seals_in_force(draft)}
        again = [each for each in entries if each["id"] in in_force and _describes(each, in_force[each["id"]])]
        keep = [*(keep if "seals" in terms else in_force.values()), *(in_force[each["id"]] for each in again)]
        entries = [each for each in entries if each not in again]
    return entries, keep


def _describes(entry: Terms, seal: Seal) -> bool:
    known = {"class": seal.seal_class, "container": seal.container, "device": seal.device}
    return all(entry.get(name, value) == value for name, value in known.items())


def take_seals_as_found(draft: MovementDraft, if_intact: str) -> None:
    """Give each seal in force the state in which it was found. One found intact gets `if_intact`."""
    if "seals" in draft.payload:
        found = {each["id"]: each["state"] for each in draft.payload["seals"]}
        for state in (states.BROKEN, states.MISSING):
            if ended := [seal for seal in draft.seals if found.get(seal.id, states.MISSING) == state]:
                end_seals(draft, state, ended)
    end_seals(draft, if_intact, draft.seals)
