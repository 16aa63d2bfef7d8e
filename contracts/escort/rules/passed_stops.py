"""Records the breach of a truck that has passed a stop, under `Rules.passing_a_stop_is_breach`.

### Crossing against a hold

An offline lane may let a truck through that customs had already stopped. If the hold was final before the barrier
opened, the truck gets [the breach](docs/reference/corrections.md#breaches) `held`. If the recognition of its goods was
suspended before the entry barrier opened, it gets the breach `unrecognised`.

Only a joint ruling with `lift_breaches` removes such a breach, even if the hold or suspension has been lifted and the
findings answered. After a suspension, the goods must first be recognised again.
"""

from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.holds import unruled_handover, was_held_at
from comity._contracts.escort.rules.draft import MovementDraft, Violation
from comity._contracts.escort.rules.findings import is_same_matter, record_breaches
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.outcome import Outcome


def judge_passed_stops(draft: MovementDraft) -> None:
    """Judge this statement's barrier, or else a handover that an earlier version has recorded."""
    timeline = draft.timeline
    if draft.passage.get("opened") and draft.event in ("offer", "accept"):
        opened_ms = draft.happened_ms
    elif (
        timeline.findings
        and draft.before.phase != CLOSED
        and not draft.is_ruling
        and (step := unruled_handover(timeline))
    ):
        opened_ms = step.happened_ms
    else:
        return
    found = [Violation(HELD, "", Outcome.ACCEPTED)] if was_held_at(timeline, opened_ms) else []
    reported = {each.subject for each in timeline.findings if each.kind == FindingKind.UNRECOGNISED}
    for ucr in (lot.ucr for lot in draft.carried() if lot.ucr in reported and draft.has_crossed):
        declaration = draft.declaration(ucr)
        if not any(declaration.was_recognised_at(each) for each in (opened_ms, opened_ms + 999)):
            found.append(Violation(FindingKind.UNRECOGNISED, ucr, Outcome.ACCEPTED))
    if new := [each for each in found if not any(is_same_matter(each, known) for known in timeline.breaches)]:
        record_breaches(draft, new)


def lifts_passed_stop(draft: MovementDraft) -> bool:
    """Return whether a ruling lifts the breaches of a handover that an acceptance has made, and not a ruling."""
    handovers = [each.event for each in draft.before.steps if each.what == StepKind.HANDED_OVER and not each.void]
    return draft.rules.passing_a_stop_is_breach and bool(draft.payload.get("lift_breaches")) and handovers == ["accept"]


def without_lifted_suspensions(draft: MovementDraft, found: list[Violation]) -> list[Violation]:
    """Leave out the suspensions that have ended. Judging the crossing again would otherwise always find them."""
    if not lifts_passed_stop(draft):
        return found
    return [
        each
        for each in found
        if each.kind != FindingKind.UNRECOGNISED or not draft.declaration(each.subject).recognised()
    ]
