"""What version 5 adds to an amendment: goods that leave the vehicle, a change of vehicle, and seals that stay."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from comity.contracts.escort import record as states
from comity.contracts.escort.record import Seal
from comity.contracts.escort.timeline import GRAMS, Lot, Measure, Removal
from comity.contracts.escort.v4._draft import MovementDraft

Terms = Mapping[str, Any]


def prepare(draft: MovementDraft, terms: Terms) -> Terms:
    """Apply the terms that version 4 does not have, and return the others in full."""
    completed = {**terms, **_vehicle_terms(draft, terms), **_seal_terms(draft, terms)}
    if "manned" in completed:
        draft.amend_extension(manned=completed["manned"])
    exchanged = {*terms.get("containers", draft.plan.containers)} != {*draft.plan.containers}
    if exchanged and "shares" not in terms and "removed" not in terms:  # the goods may have been restowed
        draft.timeline.supplement = draft.timeline.supplement._replace(stowage=())
    for each in terms.get("removed", ()):
        _remove(
            draft, Removal(each["ucr"], each.get("container", ""), each["mass_g"], each["fate"], int(draft.has_crossed))
        )
    return completed


def _vehicle_terms(draft: MovementDraft, terms: Terms) -> Terms:
    """Another vehicle has its own computer and crew. A corrected plate is the same vehicle."""
    if terms.get("vehicle", draft.vehicle) == draft.vehicle or terms.get("reason_code") == "data_error":
        return {}
    return {"truck": terms.get("truck", ""), "manned": terms.get("manned", "truck" not in terms)}


def _seal_terms(draft: MovementDraft, terms: Terms) -> Terms:
    """A seal in force that is named again stays as it is, with its device and with who put it on."""
    if "seals" not in terms and "add_seals" not in terms:
        return {}
    in_force = {seal.id: seal for seal in draft.seals if seal.state == states.INTACT}
    kept = list(terms.get("kept_seals", ()) if "seals" in terms else in_force.values())
    new = []
    for entry in (*terms.get("seals", ()), *terms.get("add_seals", ())):
        if entry["id"] in in_force and _describes(entry, in_force[entry["id"]]):
            kept.append(in_force[entry["id"]])
        else:
            new.append(entry)
    return {"seals": new, "kept_seals": kept}


def _describes(entry: Terms, seal: Seal) -> bool:
    known = {"class": seal.seal_class, "container": seal.container, "device": seal.device}
    return all(entry.get(name, value) == value for name, value in known.items())


def _remove(draft: MovementDraft, removal: Removal) -> None:
    """Take goods off the vehicle. Later weighings are compared with the rest."""
    timeline, mass = draft.timeline, draft.timeline.measure(GRAMS)
    timeline.supplement = timeline.supplement._replace(removed=(*timeline.supplement.removed, removal))
    # Counts in other units are not known by part, so they begin again.
    lighter = () if mass is None else (mass.reference - removal.mass_g, mass.latest - removal.mass_g)
    timeline.measures = (Measure(GRAMS, *lighter, timeline.finding_count),) if lighter else ()
    if removal.abroad:
        timeline.count_is_final = 1
    else:
        timeline.lots = tuple(
            lot._replace(mass_g=lot.mass_g - removal.mass_g) if lot.ucr == removal.ucr else lot for lot in timeline.lots
        )


def replace_removals(draft: MovementDraft, entries: Sequence[Terms]) -> None:
    """Make these the goods that have left the vehicle. The mass that the ruling states then settles the count."""
    timeline, earlier = draft.timeline, draft.timeline.supplement
    removed = tuple(
        Removal(each["ucr"], each.get("container", ""), each["mass_g"], each["fate"], int(each["abroad"]))
        for each in entries
    )
    timeline.supplement = ruled = earlier._replace(removed=removed)

    def corrected(lot: Lot) -> Lot:
        back_g = earlier.removed_g(lot.ucr, abroad=False) - ruled.removed_g(lot.ucr, abroad=False)
        return lot._replace(mass_g=max(0, lot.mass_g + back_g))

    if not timeline.count_is_final:  # otherwise the receiving side has counted what was really there
        timeline.lots = tuple(map(corrected, timeline.lots))


def undo_removals_abroad(draft: MovementDraft) -> None:
    """Put back what was said to have left the vehicle abroad, after a ruling that it never crossed."""
    timeline, back_g = draft.timeline, draft.removed_abroad_g()
    at_home = tuple(each for each in timeline.supplement.removed if not each.abroad)
    timeline.supplement = timeline.supplement._replace(removed=at_home)
    timeline.measures = tuple(
        each._replace(reference=each.reference + back_g, latest=each.latest + back_g) if each.unit == GRAMS else each
        for each in timeline.measures
    )


def split_shares(shares: Sequence[Terms]) -> tuple[list[Terms], tuple[tuple[str, str, int], ...]]:
    """Return one share for each declaration, and the stowage of those whose shares all name a container."""
    totals_g: dict[str, int] = {}
    stowed_g: dict[tuple[str, str], int] = {}
    for each in shares:
        place = (each.get("container", ""), each["ucr"])
        totals_g[each["ucr"]] = totals_g.get(each["ucr"], 0) + each["mass_g"]
        stowed_g[place] = stowed_g.get(place, 0) + each["mass_g"]
    stowage = tuple((*place, mass_g) for place, mass_g in stowed_g.items() if ("", place[1]) not in stowed_g)
    return [{"ucr": ucr, "mass_g": mass_g} for ucr, mass_g in totals_g.items()], stowage
