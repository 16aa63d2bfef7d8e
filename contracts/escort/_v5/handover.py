"""The handover, also when a gate was offline and its statement arrives late or out of order.

An acceptance is judged as of when it was signed, but not before the offer or the departure side's last reading. It
passes custody if an offer was open at that time, whichever of the two reaches the ledger first. Otherwise it stays on
record as a finding, which reserves the goods until both sides have ruled.
"""

from __future__ import annotations

from comity.contracts.escort import record as states
from comity.contracts.escort._v5.crossing import (
    INSPECTION,
    OPEN_FINDING,
    adverse_inspections,
    as_findings,
    missing_documents,
    obstacles,
)
from comity.contracts.escort._v5.reports import read_from_afar
from comity.contracts.escort._v5.scales import close_by_rule
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.timeline import BREACH, CONFIRMED, FINDING, GRAMS, OFFERED, Reading, Step, Timeline
from comity.contracts.escort.v4 import _events as v4
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._quantities import agrees
from comity.contracts.escort.v4._readings import find, find_violations, read, take_amount
from comity.contracts.kernel.machine import Context, refuses
from comity.contracts.kernel.outcome import Outcome

_OUT_OF_PLACE = "out_of_place"


def is_late(ctx: Context) -> bool:
    return ctx.time_ms > (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000


def lapse_of(timeline: Timeline) -> Step | None:
    """Return the lapse of an offer, if the movement has reached no milestone since."""
    lapses = (step for step in timeline.steps if step.what == "offer_lapsed" and not step.void)
    return next((step for step in lapses if step.happened_ms == timeline.moved_ms), None)


def _void(draft: MovementDraft, lapse: Step) -> None:
    steps = draft.timeline.steps
    draft.timeline.steps = tuple(step._replace(void=draft.time_ms) if step is lapse else step for step in steps)
    draft.undoable = False


@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def acceptance_was_delayed(ctx: Context) -> Outcome | None:
    """It was signed more than `iat_skew_soft_s` ago, or while an offer was open that has ended without a handover."""
    timeline = timeline_of(ctx.record)
    was_offered = any(step.what == "offered" for step in timeline.steps)
    overtaken = was_offered and len({each.authority for each in timeline.custody}) == 1
    if is_late(ctx) or (overtaken and (ctx.statement.iat_s + 1) * 1000 <= timeline.moved_ms):
        return None
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


def _released_reading(reading: Reading) -> states.Reading:
    return states.Reading(reading.seals or (), reading.mass_g, reading.by, reading.recorded_ms, reading.statement)


def _document_obstacles(draft: MovementDraft) -> list[Violation]:
    offered_ms = draft.happened_ms if draft.happened_ms < draft.time_ms else None
    return [*missing_documents(draft, offered_ms), *adverse_inspections(draft)]


def offer(ctx: Context, draft: MovementDraft) -> None:
    if is_late(ctx) and (lapse := lapse_of(draft.timeline)) is not None and draft.happened_ms < lapse.happened_ms:
        _void(draft, lapse)  # the offer was renewed in time
    acceptance = _waiting_acceptance(ctx, draft) if draft.timeline.findings else None
    if acceptance is None:
        v4.offer(ctx, draft, _document_obstacles)
        return
    crossed_ms = max(acceptance.happened_ms, draft.happened_ms)
    v4.offer(ctx, draft, lambda _: as_findings(obstacles(draft, crossed_ms)))
    timeline, measure = draft.timeline, draft.timeline.measure(GRAMS)
    if len(timeline.open_findings()) > 1 or {*timeline.flags} - {FINDING, BREACH}:
        return
    if acceptance.mass_g is not None:
        tare_g = acceptance.mass_g - (acceptance.goods_g or 0)
        if measure is None or not agrees(draft, GRAMS, acceptance.goods_g or 0, measure.latest, tare_g):
            return
        take_amount(draft, GRAMS, acceptance.goods_g or 0, draft.plan.destination, timeline.finding_count)
    draft.happened_ms, draft.changes["acceptance"] = crossed_ms, _released_reading(acceptance)
    close_by_rule(draft, timeline.open_findings(), CONFIRMED, "outage")
    draft.limit_s = None  # the offer's limit ends with it, and that of the next leg begins
    v4.hand_over(draft)
    timeline.custody = (*timeline.custody[:-1], timeline.custody[-1]._replace(statement=acceptance.statement))


def _waiting_acceptance(ctx: Context, draft: MovementDraft) -> Reading | None:
    """Return the acceptance that answers this offer and has overtaken it, if nothing else is open or has changed."""
    timeline, parameters, found = draft.timeline, draft.parameters, draft.timeline.open_findings()
    if [each.kind for each in found] != [_OUT_OF_PLACE]:
        return None
    reading = next((each for each in timeline.readings if each.statement == found[0].statement), None)
    if reading is None or reading.event != "accept":
        return None
    after_offer_ms = reading.happened_ms - draft.happened_ms
    in_time = -parameters.iat_skew_soft_s * 1000 <= after_offer_ms <= parameters.offer_lapse_s * 1000
    amended = any(each.happened_ms > reading.happened_ms for each in timeline.amendments[-1:])
    unchanged = not amended and timeline.supplement.load_changed_ms < reading.recorded_ms
    return reading if in_time and unchanged else None


def _earliest_ms(draft: MovementDraft, signed_ms: int) -> int:
    """Return when a late acceptance happened: the goods had not crossed while the departure side was reading them."""
    departure = draft.plan.departure
    return max([signed_ms, *(each.happened_ms for each in draft.timeline.readings if each.authority == departure)])


def accept(ctx: Context, draft: MovementDraft) -> None:
    if draft.timeline.phase != OFFERED and not _reopen_lapsed_offer(ctx, draft):
        _accept_without_offer(ctx, draft)
    elif draft.happened_ms == draft.time_ms:
        v4.accept(ctx, draft, lambda _: as_findings(obstacles(draft)))
    else:
        draft.happened_ms = _earliest_ms(draft, draft.happened_ms)
        v4.accept(ctx, draft, _obstacles_then)
        if not draft.has_crossed and _saw_no_difference(ctx):
            find(draft, _OUT_OF_PLACE)


def _saw_no_difference(ctx: Context) -> bool:
    """Return whether an offline gate had no reason of its own to keep the barrier closed."""
    alone = MovementDraft(ctx)
    alone.timeline.findings = ()
    read(alone)
    return alone.event == "accept" and not alone.timeline.findings


def _obstacles_then(draft: MovementDraft) -> list[Violation]:
    """The barrier has opened already. If it should not have, one side cannot close the matter by accepting again."""
    found = obstacles(draft, draft.happened_ms)
    if any(each.kind not in (OPEN_FINDING, INSPECTION, "unweighed") for each in found):
        find_violations(draft, as_findings(found))
        find(draft, _OUT_OF_PLACE)
    return as_findings(found)


def _reopen_lapsed_offer(ctx: Context, draft: MovementDraft) -> bool:
    """Take back the lapse of an offer that was accepted in time, if nothing has happened since."""
    timeline, signed_ms = draft.timeline, ctx.statement.iat_s * 1000
    offers = [each for each in timeline.readings if each.event == "offer"]
    lapse = timeline.steps[-1]
    if lapse.what != "offer_lapsed" or not offers:
        return False
    offered_ms, happened_ms = offers[-1].happened_ms, _earliest_ms(draft, signed_ms)
    # The lapse is recorded with the first block after the limit, which can be much later.
    lapsed_ms = min(lapse.happened_ms, offers[-1].recorded_ms + draft.parameters.offer_lapse_s * 1000)
    if signed_ms < offered_ms - draft.parameters.iat_skew_soft_s * 1000 or happened_ms > lapsed_ms:
        return False
    _void(draft, lapse)
    draft.happened_ms = happened_ms
    draft.changes.update(offer=_released_reading(offers[-1]), reason="")
    draft.move(states.OFFERED)
    return True


def _accept_without_offer(ctx: Context, draft: MovementDraft) -> None:
    # It may have been signed before the milestone that has been recorded since.
    draft.happened_ms = max(ctx.statement.iat_s * 1000, draft.plan.planned_ms)
    if any(each.authority == draft.plan.destination for each in draft.timeline.custody):
        # The crossing is on record, and the load may have changed since.
        read(draft, compares=False)
        return
    read_from_afar(draft)
    find(draft, _OUT_OF_PLACE)
