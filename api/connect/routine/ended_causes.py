"""Finds whether the record proves that an objection's cause has ended. The exporting side's word alone is no proof."""

from collections.abc import Sequence

from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.required_documents import declared_goods, direction_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.objections import objected_decisions_key
from comity._contracts.escort.timeline import MAX_DECISIONS_KEPT, MISSING, TAKEN_OFF, Reading
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, Note, notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.coverage import Matcher
from comity._contracts.official_documents.record import (
    AWAITING_RECOGNITION,
    EXPIRED,
    IN_FORCE,
    REPLACED,
    OfficialDocument,
    with_replacements,
)
from comity._contracts.queries.endings import has_ended
from comity._contracts.standing.returns import has_other_load
from comity._contracts.verdict.movement import summarise
from comity._contracts.verdict.objections import handover_ms

# These reasons are about papers or limits, so nobody gains by exchanging the load for another.
_FORMAL_REASONS = ("document_missing", "quota", "trader_request")
_PAPER_FIELDS = {"declarations", "shares", "route", "limit_s", "carrier", "receiver", "exit_post", "entry_post"}


def has_crossed_whole(trip: Movement, reason_code: str) -> bool:
    """Return whether the importing side has weighed and kept the very load that the truck started with.

    The trip must have ended there, because until then its acceptance can be reversed without a new objection.
    """
    timeline, importer = timeline_of(trip), trip.plan.destination
    changed = {change.field for each in timeline.amendments for change in each.changes}
    is_same_load = (
        changed <= _PAPER_FIELDS
        and len(timeline.amendments) < MAX_DECISIONS_KEPT
        and not (timeline.rulings or timeline.findings or timeline.supplement.removed or has_other_load(trip))
        and all(lot.place not in (TAKEN_OFF, MISSING) for lot in timeline.lots)
    )
    sealings = [each for each in timeline.steps if each.what == "sealed"]
    has_first_seals = bool(trip.seals) and len(sealings) == 1
    crossed_ms = handover_ms(trip)
    if crossed_ms is None or timeline.custody[-1].authority != importer or not has_ended(trip.state):
        return False
    weighings = (each for each in timeline.readings if each.authority == importer and each.mass_g is not None)
    return (
        is_same_load
        and (has_first_seals or reason_code in _FORMAL_REASONS)
        and not trip.incident_count
        and not any(each.what == "sent_back" and not each.void for each in timeline.steps)
        and any(_is_since(each, crossed_ms) for each in weighings)
        and _is_cleared(timeline.notes, importer)
        and not summarise(trip).adverse
    )


def _is_since(weighing: Reading, crossed_ms: int) -> bool:
    """A reading from before the handover that arrives after it is dated at the handover."""
    return weighing.happened_ms >= crossed_ms if weighing.event == "accept" else weighing.happened_ms > crossed_ms


def has_only_cleared_documents(export: Declaration, mrns: Sequence[str], working: WorkingSet, now_ms: int) -> bool:
    """Return whether only samples were held against an export's documents, and the importing side has cleared all."""
    goods = declared_goods(export.ucr, export.declarant, export.content)
    names = Matcher(working, direction_of(export), now_ms).documents_named_for(goods, mrns)
    documents = [each for name in names for each in with_replacements(working, name, None).values() if each]
    notes = [notes_of(each.notes) for each in documents]
    # The row has only the last objection's decisions, and an amendment may have dropped an earlier one's document.
    samples = {note.statement.hex() for own in notes for note in own if note.status == "settled"}
    is_explained = export.version == 1 and samples.issuperset(working.row(objected_decisions_key(export.ucr)) or ())
    return (
        is_explained
        and not any(map(_was_stopped, documents))
        and all(_is_cleared(own, export.partner) for own in notes)
    )


def _was_stopped(document: OfficialDocument) -> bool:
    return any(standing not in (IN_FORCE, AWAITING_RECOGNITION, EXPIRED, REPLACED) for _, standing in document.history)


def _is_cleared(notes: Sequence[Note], importer: str) -> bool:
    """Return whether there never were findings, and the importing side has found every sample satisfactory."""
    cleared = {each.settles for each in notes if (each.result, each.authority) == ("satisfactory", importer)}
    is_adverse = any(each.result == "findings" or each.status == "retracted" for each in notes)
    samples = {each.statement for each in notes if each.status in ("pending", "settled")}
    return len(notes) < MAX_NOTES_KEPT and not is_adverse and samples <= cleared
