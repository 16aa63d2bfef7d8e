"""Keeps a reading that arrives late from replacing what is known of a later time.

These rules apply under `Rules.late_readings_keep_their_time`.
"""

from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import is_weighed
from comity._contracts.escort.rules.quantities import differs_from
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import CONFIRMED, GRAMS, Amendment, Finding, Reading


def was_signed_before(signed_s: int, other: Finding | Reading) -> bool:
    """Return whether a statement is older than a reading on record. Within one second, the ledger's order decides.

    The statement's own `happened_ms` cannot tell: it is the block time, or at least that of the last milestone.
    """
    return (signed_s + 1) * 1000 <= other.happened_ms


def agrees_with_record(draft: MovementDraft, weighing: Reading) -> bool:
    goods_g = weighing.goods_g or 0
    return differs_from(draft, GRAMS, goods_g, (weighing.mass_g or 0) - goods_g) is None


def predates_reloading(draft: MovementDraft, signed_s: int) -> bool:
    """Return whether a statement was signed before the vehicle was loaded again."""
    loadings = [each for each in draft.timeline.readings if each.event == "load"]
    return len(loadings) > 1 and was_signed_before(signed_s, loadings[-1])


def weighs_earlier_load(draft: MovementDraft) -> bool:
    """Return whether a first weighing is of an earlier load. It would be taken unchecked, so it must not count."""
    is_first = draft.event == "read" and draft.timeline.measure(GRAMS) is None
    return is_first and predates_reloading(draft, draft.signed_s)


def date_new_findings(draft: MovementDraft) -> None:
    """Give the differences that a late reading has found its own time, which may be before the last milestone."""
    timeline, known = draft.timeline, draft.before.finding_count
    if draft.is_late and timeline.finding_count > known:
        timeline.findings = tuple(
            each._replace(happened_ms=draft.signed_s * 1000) if each.number > known and is_weighed(each) else each
            for each in timeline.findings
        )


def keep_newer_findings(draft: MovementDraft, signed_s: int) -> None:
    """A reading does not replace those of findings that are newer, so the record follows these once confirmed."""
    newer = [each.number for each in draft.before.open_findings() if was_signed_before(signed_s, each)]
    if not newer:
        return
    replaced = {each.unit: each.findings_before for each in draft.before.measures}
    draft.timeline.measures = tuple(
        each._replace(findings_before=min(each.findings_before, max(replaced.get(each.unit, 0), min(newer) - 1)))
        for each in draft.timeline.measures
    )


def keep_findings_newer_than_confirmed(draft: MovementDraft) -> None:
    """Keep the findings that are newer than a weighing which this statement has confirmed, in the same way."""
    for each in draft.timeline.findings:
        if is_weighed(each) and (each.verdict, each.answer_statement) == (CONFIRMED, draft.statement):
            keep_newer_findings(draft, each.happened_ms // 1000)


def is_superseded(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether the mass on record is of a later time than a finding's weighing, beyond the tolerance of clocks.

    As with readings that arrive in order, the departure side's weighing does not replace the receiving side's.
    """
    timeline, destination = draft.timeline, draft.plan.destination
    if not is_weighed(finding):
        return False
    if timeline.measure(GRAMS) is None:
        return predates_reloading(draft, finding.happened_ms // 1000)
    later: list[Amendment | Reading] = [
        each for each in timeline.amendments if any(change.field == "removed_g" for change in each.changes)
    ]
    later += [
        each
        for each in timeline.readings
        if each.goods_g is not None
        and (finding.authority != destination or each.authority == destination)
        and agrees_with_record(draft, each)
        and may_overrule(draft, each.by, finding.by)
    ]
    latest_ms = finding.happened_ms + draft.parameters.iat_skew_soft_s * 1000
    # The time of a statement that was late itself may be that of a milestone.
    return any(latest_ms < each.happened_ms == each.recorded_ms for each in later)
