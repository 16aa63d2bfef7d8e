"""Takes back the assignment of an import to a trip that was given up, under `Rules.imports_follow_goods`.

Its goods may go on another trip. News about the import would then be tied to the wrong one, and spare the right one.
"""

from dataclasses import replace

from comity._contracts.declaration.additions import CANCELLED, ImportDeclaration
from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.declaration.open_refusals import record_lost_list, with_marked_refusals
from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort import record as states
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.governance.record import contract_version

_ENDINGS_AT_HOME = (states.REFUSED, states.RETURNED, states.ABORTED)


def release_assignments(draft: MovementDraft) -> None:
    """Unassign the imports that name this movement, if the statement leaves their goods with the departure side."""
    milestone = draft.timeline.milestone
    has_ended = milestone != draft.before.milestone and milestone in _ENDINGS_AT_HOME
    if draft.has_crossed or not (has_ended or draft.plan.declarations != draft.record.plan.declarations):
        return
    remaining = () if has_ended else dict(draft.plan.declarations)
    # A refusal stays with a truck that has gone home because of it.
    keeps_refusals = has_ended and milestone != states.REFUSED
    for ucr, _ in draft.record.plan.declarations:
        if ucr not in remaining:
            _unassign(draft, ucr, keeps_refusals=keeps_refusals)


def mark_open_refusals(draft: MovementDraft) -> None:
    """Keep a release from ending a refusal without a list, now that its export may be down to one truck."""
    if draft.timeline.lots is not draft.before.lots and _keeps_refusals_open(draft):
        for ucr, _ in draft.record.plan.declarations:
            _mark(draft, ucr)


def _keeps_refusals_open(draft: MovementDraft) -> bool:
    # Only version 6 of `declaration` closes an open refusal again.
    return draft.rules.refusals_outlast_trips and contract_version(draft.working, "declaration") >= 6


def _mark(draft: MovementDraft, ucr: str) -> None:
    record = draft.declaration(ucr)
    marked = with_marked_refusals(draft.working, record)
    if marked is not record:
        draft.working.put(declaration_key(ucr), marked)


def _names_another_truck(draft: MovementDraft, ucr: str, declared: ImportDeclaration) -> bool:
    """Return whether a list also has a truck that goes on. Without the list, that one would not be refused any more."""
    if not draft.rules.refusals_stay_with_goods:
        return False
    return bool(set(declared.movements or ()).difference(given_up_trips(draft.working, ucr), [draft.plan.mrn]))


def _unassign(draft: MovementDraft, ucr: str, *, keeps_refusals: bool) -> None:
    record = draft.declaration(ucr)
    imports = []
    for declared in record.all_imports:
        is_named = draft.plan.mrn in (declared.movements or ())
        is_kept = (
            is_named and declared.state == CANCELLED and (keeps_refusals or _names_another_truck(draft, ucr, declared))
        )
        if is_named and not is_kept:
            # It was for this trip, so its release must not come to count for an earlier refusal under its number.
            imports.append(replace(declared, movements=None, follows_refusal=False))
        else:
            imports.append(declared)
    if tuple(imports) != record.all_imports:
        draft.working.put(declaration_key(ucr), record.with_additions(imports=tuple(imports)))
    if _keeps_refusals_open(draft):
        for before, after in zip(record.all_imports, imports, strict=True):
            if after is not before:
                record_lost_list(draft.working, ucr, before)
        _mark(draft, ucr)
