"""The one rule for crossing: what stands in the way of these goods at a given time.

The start, the pass, the handover, a ruling and the clearance all ask here. Nothing is remembered between two questions,
so each answer is on the present inputs. A finding or a pass may repeat only an obstacle's `summary`, because every
party of the movement reads those; its `detail` is for customs.
"""

from collections.abc import Iterable, Iterator, Mapping

from comity._contracts.declaration.recognised_content import recognised_content
from comity._contracts.escort.account import account
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import load_movement
from comity._contracts.escort.required_documents import REFUSALS
from comity._contracts.escort.rules.bookings import is_unweighed
from comity._contracts.escort.rules.claims import other_holder
from comity._contracts.escort.rules.documents import carried_g, matches, requirements_as_of
from comity._contracts.escort.rules.draft import MovementDraft, Violation
from comity._contracts.escort.rules.invariants import violations
from comity._contracts.escort.rules.order import started_ms
from comity._contracts.escort.timeline import GRAMS, PLANNED, UNDER_WAY
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.coverage import Coverage, first_shortfall
from comity._contracts.official_documents.indexes import presented_for_movement
from comity._contracts.official_documents.record import REPLACED, WITHDRAWN, load_document

OPEN_FINDING = "finding"  # the kind of an obstacle that is a finding already
_ADVERSE = "differs"
_WEIGH = "weigh the load, or state its mass in a ruling"
UNWEIGHED_LOAD = Violation(FindingKind.UNWEIGHED, "", Outcome.WEIGHING_MISSING, detail=_WEIGH, summary=_WEIGH)


def obstacles(draft: MovementDraft, crossed_ms: int | None = None, *, starting: bool = False) -> list[Violation]:
    """Return why the goods may not cross now, or might not at `crossed_ms`. It is empty if they may.

    A truck that is `starting` can still be weighed and inspected, and have its findings answered, on the way.
    """
    found = [each for each in violations(draft, crossed_ms) if not _began_later(draft, each, crossed_ms)]
    found += missing_documents(draft, crossed_ms, with_inspections=not starting)
    if starting:
        return found
    # A vehicle that weighs no more than its tare is credible if the account says where all its goods went.
    is_emptied = draft.rules.conserves_mass and draft.timeline.supplement.removed and draft.timeline.measure(GRAMS)
    if is_unweighed(draft.timeline) and not is_emptied:
        found.append(UNWEIGHED_LOAD)
    found += adverse_inspections(draft)
    found += undeclared_goods(draft)
    for each in draft.timeline.open_findings():
        found.append(
            Violation(OPEN_FINDING, str(each.number), Outcome.FINDINGS_ON_RECORD, detail=each.text(), summary=each.kind)
        )
    return found


def as_findings(found: Iterable[Violation]) -> list[Violation]:
    """Return the obstacles that are not findings yet."""
    return [each for each in found if each.kind != OPEN_FINDING]


def _began_later(draft: MovementDraft, violation: Violation, crossed_ms: int | None) -> bool:
    """Return whether the vehicle, container or seal is on a movement that had not started at the time."""
    if crossed_ms is None or violation.kind != FindingKind.IN_USE:
        return False
    other = load_movement(draft.working, other_holder(draft, violation.subject) or "")
    if other is None:
        return False
    timeline = timeline_of(other)
    return timeline.phase == PLANNED or started_ms(other.plan, timeline) > crossed_ms


def missing_documents(
    draft: MovementDraft,
    crossed_ms: int | None = None,
    *,
    with_inspections: bool = True,
    masses_g: Mapping[str, int] | None = None,
) -> Iterator[Violation]:
    """Yield one obstacle for each declaration that lacks a required document, and one for the trip."""
    time_ms = draft.time_ms if crossed_ms is None else crossed_ms
    if not requirements_as_of(draft, time_ms):
        return
    masses_g = carried_g(draft) if masses_g is None else masses_g
    lacking: dict[str, list[Coverage]] = {}
    for match in matches(draft, masses_g, time_ms):
        for each in match.coverage:
            if each.shortfalls and (with_inspections or each.kind.applies_to != kinds.MOVEMENT):
                lacking.setdefault(each.ucr, []).append(each)
    for ucr, coverage in lacking.items():
        position, detail = first_shortfall(coverage) or (0, "")
        summary = " ".join(dict.fromkeys(each.kind.name for each in coverage))
        yield Violation(FindingKind.DOCUMENT, ucr, REFUSALS[position], detail=detail, summary=summary)
    for ucr in masses_g if crossed_ms is None else ():
        # Without the recognised content nobody can tell which documents it needs, so the partner must decide first.
        if recognised_content(draft.working, draft.declaration(ucr)) is None:
            yield Violation(FindingKind.UNRECOGNISED, ucr, Outcome.DECLARATION_NOT_RECOGNISED)


def adverse_inspections(draft: MovementDraft) -> Iterator[Violation]:
    """Yield each inspection result that found a difference, until a finding has taken it up."""
    for name in presented_for_movement(draft.working, draft.plan.mrn):
        record = load_document(draft.working, name)
        if record is None or record.applies_to != kinds.MOVEMENT or record.state in (WITHDRAWN, REPLACED):
            continue
        is_known = any((each.kind, each.subject) == (FindingKind.INSPECTION, name) for each in draft.timeline.findings)
        if not is_known and record.details()["inspection"]["result"] == _ADVERSE:
            yield Violation(FindingKind.INSPECTION, name, Outcome.FINDINGS_ON_RECORD, detail=_ADVERSE, summary=_ADVERSE)


def undeclared_goods(draft: MovementDraft) -> list[Violation]:
    """Return one obstacle for each declaration under which other goods are on the vehicle, or have crossed."""
    supplement = draft.timeline.supplement
    if not supplement.undeclared and not supplement.removed:
        return []
    entries = [each for each in account(draft.plan, draft.timeline) if each.crossed or each.status == UNDER_WAY]
    codes = {each.ucr: each.undeclared for each in entries if each.undeclared}
    return [Violation(FindingKind.UNDECLARED, ucr, Outcome.FINDINGS_ON_RECORD, hs) for ucr, hs in codes.items()]


def uncovered_gain(draft: MovementDraft, crossed_ms: int, also: Iterable[str] = ()) -> list[Violation]:
    """Return the documents that are lacking for lots that have grown since they crossed, and for those in `also`."""
    earlier_g = {lot.ucr: lot.mass_g for lot in draft.before.lots}
    grown = {*also, *(lot.ucr for lot in draft.timeline.lots if lot.mass_g > earlier_g.get(lot.ucr, 0))}
    return [each for each in missing_documents(draft, crossed_ms) if each.subject in grown] if grown else []
