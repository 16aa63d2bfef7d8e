"""Takes a declaration that was named by mistake off a movement, under `Rules.drops_wrong_declarations`.

### A wrong declaration

Ordinarily, taking a declaration off a movement records its goods as returned or missing. But a plan may simply have
named the wrong declaration. If no goods have been removed from the truck, these changes only correct that mistake, and
give the certificate a notice:

- `amend` drops the declaration before anything is loaded.
- Before the handover, `amend` replaces it with the reason `data_error`, and states no mass that differs from the
  record.
- A joint ruling replaces it without changing the mass, and both officers give the reason `data_error`.

Such a correction must not hide adverse facts about loaded goods. So once the truck is loaded, only the joint ruling can
replace a declaration in these cases:

- Its recognition or one of its documents is no longer in force.
- It or one of its documents has a note with findings, or awaits a result.
- An import that could cover this truck is being examined, is cancelled, might mean a refusal, or declares other or more
  goods.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from comity._contracts.declaration.additions import CANCELLED, UNDER_CONTROL, ImportDeclaration
from comity._contracts.declaration.comparison import six_digit_codes
from comity._contracts.declaration.import_decisions import Concern, decisions_on
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort import record as states
from comity._contracts.escort.account import apportion, crossed_at_ms
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.quantities import agrees, tare_of
from comity._contracts.escort.timeline import (
    ABOARD,
    GRAMS,
    MAX_DECISIONS_KEPT,
    MISSING,
    TAKEN_OFF,
    Amendment,
    FieldChange,
    Proposal,
    appended,
)
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, RETRACTED, Note, notes_of
from comity._contracts.official_documents.record import IN_FORCE, current_document
from comity._contracts.official_documents.write_offs import movement_documents

_DATA_ERROR = "data_error"
_HEADING_DIGITS = 4


def amended_away(draft: MovementDraft, ucrs: Sequence[str]) -> set[str]:
    """Return the declarations that leave without goods if an amendment makes `ucrs` those aboard."""
    timeline = draft.timeline
    if draft.event != "amend" or timeline.supplement.removed or crossed_at_ms(draft.plan, timeline) is not None:
        return set()
    aboard = {lot.ucr for lot in draft.aboard()}
    is_unloaded = timeline.milestone == states.PLANNED and timeline.measure(GRAMS) is None
    is_replacement = bool(set(ucrs) - aboard) and draft.payload.get("reason_code") == _DATA_ERROR
    leaving = aboard - set(ucrs)
    # Bringing back a declaration whose goods were taken off is no correction: it would erase their return.
    brings_back = any(lot.place != ABOARD and lot.ucr in ucrs for lot in timeline.lots)
    if brings_back or _has_undeclared_goods(draft, leaving):
        return set()
    return leaving if is_unloaded or (is_replacement and _states_same_mass(draft)) else set()


def _has_undeclared_goods(draft: MovementDraft, ucrs: Collection[str]) -> bool:
    """What both sides have ruled to be undeclared must not vanish with its declaration."""
    return any(each.ucr in ucrs for each in draft.timeline.supplement.undeclared)


def _states_same_mass(draft: MovementDraft) -> bool:
    mass_g = draft.payload.get("mass_g")
    measure = draft.timeline.measure(GRAMS)
    if mass_g is None or measure is None:
        return True
    tare_g = draft.payload.get("tare_g") or tare_of(draft, mass_g)
    return agrees(draft, GRAMS, mass_g - tare_g, measure.latest, tare_g)


def dropped_objection(draft: MovementDraft) -> str | None:
    """Return the bad news that loaded goods would leave behind with a declaration that the statement drops."""
    if draft.before.milestone == states.PLANNED and draft.before.measure(GRAMS) is None:
        return None
    dropped = (lot.ucr for lot in draft.before.lots if lot.ucr not in _known_declarations(draft))
    return next((f"{ucr}: {objection}" for ucr in dropped for objection in _objections(draft, ucr)), None)


def _objections(draft: MovementDraft, ucr: str) -> Iterator[str]:
    """The verdict may be corrected in any release, so this rule asks the records themselves, and errs towards doubt."""
    record = draft.declaration(ucr)
    mrn = draft.plan.mrn
    if not record.recognised_under_way() or _may_be_adverse(record.notes):
        yield "it is not recognised, or has findings or an awaited result"
    own_imports = [each for each in record.all_imports if each.movements is None or mrn in each.movements]
    for declared, concern in decisions_on(record, mrn, draft.additions.predecessors):
        if concern != Concern.RELOADED and declared.state in (UNDER_CONTROL, CANCELLED):
            yield f"its import {declared.number} is examined or cancelled"
        elif draft.rules.refusals_stay_with_goods:
            yield f"its import {declared.number} may refuse the goods"
    if own_imports and _figures_differ(record, own_imports):
        yield "its imports declare other goods, or more"
    for use in movement_documents(draft.working, mrn):
        document = current_document(draft.working, use.document) if use.ucr == ucr else None
        if document is None:
            continue
        if document.standing() != IN_FORCE or _may_be_adverse(notes_of(document.notes)):
            yield "one of its documents is not in force, or has findings or an awaited result"


def _may_be_adverse(notes: Sequence[Note]) -> bool:
    standing = (note for note in notes if note.status != RETRACTED)
    has_bad_news = any(note.result == "findings" or note.status == "pending" for note in standing)
    return has_bad_news or len(notes) >= MAX_NOTES_KEPT


def _imported_items(imports: Sequence[ImportDeclaration]) -> Iterator[Mapping[str, Any]]:
    for declared in imports:
        yield from (declared.figures_payload() or {}).get("goods", ())


def _figures_differ(record: Declaration, own_imports: Sequence[ImportDeclaration]) -> bool:
    headings = {code[:_HEADING_DIGITS] for code in six_digit_codes(record.content.payload())}
    has_other_goods = any(item["hs"][:_HEADING_DIGITS] not in headings for item in _imported_items(own_imports))
    imported_mg = sum(item_quantities(item).get(KILOGRAM, 0) for item in _imported_items(record.imports))
    return has_other_goods or imported_mg > record.content.gross_mass_g * 1000


def drop_ruled_away(draft: MovementDraft, signatures: Sequence[Proposal]) -> None:
    """Drop the declarations whose goods a ruling has just put under others. Call it once its masses are applied."""
    timeline = draft.timeline
    before_g = {lot.ucr: lot.mass_g for lot in draft.before.lots if lot.place == ABOARD}
    after_g = {lot.ucr: lot.mass_g for lot in draft.aboard()}
    leaving = {lot.ucr for lot in timeline.lots if lot.place == MISSING and lot.ucr in before_g}
    is_replacement = bool(leaving) and bool(after_g.keys() - before_g.keys())
    is_data_error = all(each.reason_code == _DATA_ERROR for each in signatures)
    if not is_replacement or not is_data_error or timeline.supplement.removed or _has_undeclared_goods(draft, leaving):
        return
    if not agrees(draft, GRAMS, sum(after_g.values()), sum(before_g.values())):
        return
    drop_declarations(draft, leaving)
    amendment = Amendment(
        changes=(FieldChange("declarations", tuple(before_g), tuple(after_g)),),
        reason_code=_DATA_ERROR,
        reason="",
        by=draft.by,
        statement=draft.statement,
        happened_ms=draft.happened_ms,
        recorded_ms=draft.time_ms,
    )
    timeline.amendments = appended(timeline.amendments, amendment, MAX_DECISIONS_KEPT)


def drop_declarations(draft: MovementDraft, ucrs: Collection[str]) -> None:
    """Take declarations off the plan. Their empty lots stay until the commit has released what they had booked."""
    timeline = draft.timeline
    timeline.lots = tuple(lot._replace(mass_g=0, place=TAKEN_OFF) if lot.ucr in ucrs else lot for lot in timeline.lots)
    declarations = tuple((ucr, version) for ucr, version in draft.plan.declarations if ucr not in ucrs)
    draft.plan = replace(draft.plan, declarations=declarations)
    draft.amend_supplement(
        items=tuple(each for each in timeline.supplement.items if each.ucr not in ucrs),
        stowage=tuple((box, ucr, mass_g) for box, ucr, mass_g in timeline.supplement.stowage if ucr not in ucrs),
    )


def keep_other_shares(draft: MovementDraft, before_g: Mapping[str, int]) -> None:
    """Give the declarations that stay the masses that they had, and divide only the rest between the new ones."""
    masses_g = {lot.ucr: before_g[lot.ucr] for lot in draft.aboard() if lot.ucr in before_g}
    weights = {lot.ucr: lot.mass_g or 1 for lot in draft.aboard() if lot.ucr not in before_g}
    rest_g = sum(before_g.values()) - sum(masses_g.values())
    masses_g.update(zip(weights, apportion(rest_g, list(weights.values())), strict=True))
    draft.timeline.lots = tuple(lot._replace(mass_g=masses_g.get(lot.ucr, lot.mass_g)) for lot in draft.timeline.lots)


def _known_declarations(draft: MovementDraft) -> set[str]:
    return {each[0] for each in (*draft.plan.declarations, *draft.extension.parted)}


def forget_dropped_lots(draft: MovementDraft) -> None:
    known = _known_declarations(draft)
    draft.timeline.lots = tuple(lot for lot in draft.timeline.lots if lot.ucr in known)
