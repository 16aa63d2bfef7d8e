"""Rules that only version 4 runs. Each section names the flag that replaces it."""

from collections.abc import Iterator

from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.escort.required_documents import document_shortfall, update_documents
from comity._contracts.escort.rules.bookings import book_lots, is_same_journey, is_unweighed
from comity._contracts.escort.rules.crossing import UNWEIGHED_LOAD
from comity._contracts.escort.rules.draft import MovementDraft, Violation, is_late
from comity._contracts.escort.rules.invariants import violations
from comity._contracts.escort.rules.result_checks import BREACH_OUTCOMES, checks_result, rejection
from comity._contracts.escort.timeline import JOURNEY, PLANNED
from comity._contracts.escort.versions import only_if
from comity._contracts.kernel.machine import TERMINAL, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.requirements import requirements

# Replaced by `one_crossing_rule`.


def crossing_violations(draft: MovementDraft, crossed_ms: int | None = None) -> Iterator[Violation]:
    """Yield what stands in the way of a handover: the invariants, the required documents and an unknown mass."""
    yield from violations(draft, crossed_ms)
    yield from document_violations(draft, crossed_ms)
    if is_unweighed(draft.timeline):
        yield UNWEIGHED_LOAD


def document_violations(draft: MovementDraft, crossed_ms: int | None = None) -> Iterator[Violation]:
    if not requirements(draft.working, draft.plan.departure, draft.plan.destination):
        return
    found = document_shortfall(draft.working, draft.parameters, crossed_ms or draft.time_ms, draft.preview())
    if found is not None:
        yield Violation(FindingKind.DOCUMENT, "", *found)


def ruled_breaches(draft: MovementDraft, crossed_ms: int | None) -> list[Violation]:
    if crossed_ms is not None:
        return [
            each
            for each in crossing_violations(draft, crossed_ms)
            if each.kind != FindingKind.LIABLE or draft.event != "rule"
        ]
    judged = (FindingKind.IN_USE, *only_if(draft.has_crossed, FindingKind.EXCESS))
    return [each for each in violations(draft) if each.kind in judged]


# Rule 2: only a joint ruling may record that goods crossed against it.
@checks_result(*BREACH_OUTCOMES)
def no_breach_follows(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """A handover that ends a dispute breaks no invariant. Only `rule` can record a breach."""
    return rejection(ctx, draft.breaches)


# Replaced by `balances_follow_account`.


def book_goods(draft: MovementDraft) -> None:
    if not (draft.timeline.phase == PLANNED == draft.before.phase or is_same_journey(draft)):
        book_lots(draft)


def update_write_offs(draft: MovementDraft, after: Movement) -> None:
    """Write-offs depend only on whether the goods are under way, who has custody, and what is loaded."""
    timeline, before = draft.timeline, draft.before
    same_stage = timeline.phase == before.phase or (timeline.phase in JOURNEY and before.phase in JOURNEY)
    same_load = timeline.lots is before.lots or timeline.phase == PLANNED  # a plan writes nothing off
    if not (same_stage and same_load and timeline.custody is before.custody):
        update_documents(draft.working, draft.parameters, draft.time_ms, draft.record, after)


# Replaced by `late_handover_counts`.


# Rule 1: custody needs an offer. But a late acceptance may tell of a truck that has crossed.
@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def gate_was_offline(ctx: Context) -> Outcome | None:
    """A terminal signed it more than `iat_skew_soft_s` ago, so it cannot wait for an offer any more."""
    return None if TERMINAL in ctx.issuer.roles and is_late(ctx) else Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
