"""Joint rulings that judge a crossing as of its time, agree with the gates, and show no party another's terms."""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import sha256
from typing import cast

from comity.contracts.escort import record as states
from comity.contracts.escort._account import crossed_at_ms
from comity.contracts.escort._v5.amendments import replace_removals
from comity.contracts.escort._v5.crossing import INSPECTION, OPEN_FINDING, obstacles, uncovered_gain
from comity.contracts.escort._v5.displacement import (
    contested_declarations,
    contested_documents,
    pass_on_excess,
    pass_on_shortfall,
)
from comity.contracts.escort._v5.draft import MovementDraft5, commit
from comity.contracts.escort._v5.inspections import take_up_inspections
from comity.contracts.escort._v5.precedence import crossing_ms
from comity.contracts.escort._v5.settlement import number_the_load
from comity.contracts.escort.record import Movement, load_movement, movement_key
from comity.contracts.escort.timeline import (
    ABOARD,
    BREACH,
    DELIVERED,
    GRAMS,
    MISREAD,
    MISSING,
    TAKEN_OFF,
    Measure,
    Proposal,
)
from comity.contracts.escort.v4 import _rulings as v4
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._invariants import excesses
from comity.contracts.escort.v4._quantities import divide
from comity.contracts.escort.v4._readings import answer
from comity.contracts.escort.v4._rulings import Terms
from comity.contracts.kernel.machine import Context, refuses
from comity.contracts.kernel.outcome import Outcome
from comity.ledger.cbor import encode

_BEFORE_CROSSING = ("truck_at_border", "gate_at_border", "offered")
_ENDS = ("unloaded", "forwarded", "returned", "taken_back", "aborted")
_DENIABLE = (*_BEFORE_CROSSING, "arrived")


def _contradictions(draft: MovementDraft, entry: Terms, crossed_ms: int) -> Iterator[tuple[str, bytes | None, int]]:
    """Yield what the record has on the wrong side of a crossing at this time, beyond the tolerance of clocks."""
    timeline, skew_ms = draft.timeline, draft.parameters.iat_skew_soft_s * 1000
    for step in timeline.steps:
        too_late = step.what in _BEFORE_CROSSING and step.happened_ms > crossed_ms + skew_ms
        too_early = step.what == "arrived" and step.happened_ms < crossed_ms - skew_ms
        if (too_late or too_early) and not step.void and f"{step.what}_ms" not in entry:
            yield step.what, step.statement, step.happened_ms
    if crossed_at_ms(draft.plan, timeline) is None:
        weighings = [each for each in timeline.readings if each.event == "read" and each.mass_g is not None]
        for weighing in [each for each in weighings if each.authority == draft.plan.departure][-1:]:
            if weighing.happened_ms > crossed_ms + skew_ms:
                yield "weighed by the departure side", weighing.statement, weighing.happened_ms
    for each in timeline.open_findings() if draft.payload.get("verdict") != MISREAD else ():
        is_abroad = each.kind == "out_of_place" and each.authority == draft.plan.destination
        if is_abroad and each.happened_ms < crossed_ms - skew_ms:
            yield each.kind, each.statement, each.happened_ms


@refuses(Outcome.RULING_CONTRADICTS_RECORD)
def ruling_agrees_with_the_record(ctx: Context) -> Outcome | None:
    """The time of each crossing fits what was reported at the border, unless the ruling restates or denies that."""
    for record, entry in v4._entries(ctx):
        draft = MovementDraft(ctx, record)
        crossed_ms = v4._crossed_ms(draft, entry)
        for what, statement, happened_ms in () if crossed_ms is None else _contradictions(draft, entry, crossed_ms):
            if statement not in entry.get("denies", ()):
                by = f" (statement {statement.hex()})" if statement else ""
                ctx.detail = f"movement {record.plan.mrn}: {what} at {happened_ms}{by}, but handed over at {crossed_ms}"
                return Outcome.RULING_CONTRADICTS_RECORD
    return None


@refuses(Outcome.GOODS_NOT_ABOARD)
def ruled_shares_fit(ctx: Context) -> Outcome | None:
    """Shares are of goods that crossed on the movement, each named once, and include what was removed abroad."""
    for record, entry in v4._entries(ctx):
        if "shares" not in entry:
            continue
        draft, stated_g = MovementDraft(ctx, record), _stated_g(entry)
        timeline, result = draft.timeline, ctx.payload["result"]
        if "removed" in entry:
            replace_removals(draft, entry["removed"])
        least_g = {
            lot.ucr: timeline.supplement.removed_g(lot.ucr, abroad=True)
            for lot in timeline.lots
            if lot.place != TAKEN_OFF
        }
        is_abroad = result in ("handed_over", "delivered") or (result == "lost" and draft.has_crossed)
        if not is_abroad or "goods_g" in entry:
            problem = "expected only for goods that are abroad, and without goods_g"
        elif len(stated_g) < len(entry["shares"]) or not stated_g.keys() <= least_g.keys():
            problem = "expected declarations of the movement, each once"
        elif any(stated_g.get(ucr, 0) < mass_g for ucr, mass_g in least_g.items()):
            problem = "expected at least what was removed abroad"
        else:
            continue
        ctx.detail = f"movement {record.plan.mrn}: shares: {problem}"
        return Outcome.GOODS_NOT_ABOARD
    return None


@refuses(Outcome.GOODS_NOT_ABOARD)
def ruled_removals_fit(ctx: Context) -> Outcome | None:
    """Removed goods are of the movement, the ruling states the mass, and what was removed abroad had crossed."""
    problem = _removal_problem(ctx) if "removed" in ctx.payload else None
    if problem is None:
        return None
    ctx.detail = f"removed: {problem}"
    return Outcome.GOODS_NOT_ABOARD


def _removal_problem(ctx: Context) -> str | None:
    draft, terms = _draft_for(ctx, ctx.record), ctx.payload
    timeline, supplement = draft.timeline, draft.timeline.supplement
    containers = {"", *draft.plan.containers, *(each.container for each in supplement.removed)}
    if "goods_g" not in terms and "shares" not in terms:  # a weighing may have corrected the count already, or not
        return "expected goods_g or shares with it"
    for each in terms["removed"]:
        if all(lot.ucr != each["ucr"] for lot in timeline.lots) or each.get("container", "") not in containers:
            return "expected declarations and containers of the movement"
        if each["fate"] == DELIVERED and not each["abroad"]:
            return "goods are delivered only abroad"
    _apply(draft, terms, (v4._proposal(draft),))
    crossed_g = {lot.ucr: lot.mass_g for lot in timeline.lots if lot.place in (ABOARD, DELIVERED)}
    abroad = [each for each in terms["removed"] if each["abroad"]]
    if abroad and crossed_at_ms(draft.plan, timeline) is None:
        return "goods that never crossed were not removed abroad"
    is_over = any(timeline.supplement.removed_g(e["ucr"], abroad=True) > crossed_g.get(e["ucr"], 0) for e in abroad)
    if is_over or (draft.has_crossed and draft.removed_abroad_g() > terms.get("goods_g", draft.removed_abroad_g())):
        return "expected no more removed abroad than crossed"
    return None


def _follow_removals(draft: MovementDraft, entry: Terms) -> None:
    """Make the count and the mass on the vehicle agree with each other, after a ruling on what has left it."""
    timeline = draft.timeline
    on_vehicle_g = sum(lot.mass_g for lot in draft.aboard()) - draft.removed_abroad_g()
    if "shares" in entry:
        timeline.measures = (Measure(GRAMS, on_vehicle_g, on_vehicle_g, timeline.finding_count),)
    elif entry["goods_g"] > on_vehicle_g and not draft.has_crossed:  # more has come back than was counted
        divide(draft, entry["goods_g"])
    timeline.count_is_final |= any(each.abroad for each in timeline.supplement.removed)


def _stated_g(entry: Terms) -> dict[str, int]:
    return {each["ucr"]: each["mass_g"] for each in entry["shares"]}


def _rule_shares(draft: MovementDraft, stated_g: dict[str, int]) -> None:
    """Replace the count of each declaration."""
    lots, planned = [], dict(draft.plan.declarations)
    for lot in draft.timeline.lots:
        if lot.ucr in stated_g:
            lots.append(lot._replace(mass_g=stated_g[lot.ucr], place=ABOARD if lot.ucr in planned else DELIVERED))
        else:
            lots.append(lot if lot.place == TAKEN_OFF else lot._replace(place=MISSING))
    draft.timeline.lots, draft.timeline.count_is_final = tuple(lots), 1


def breaches_of(draft: MovementDraft, crossed_ms: int | None) -> list[Violation]:
    """Return the breaches of a crossing that the ruling dates or judges again; otherwise those of a greater mass."""
    known_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None and not draft.payload.get("lift_breaches"):
        if known_ms is None or not draft.has_crossed:
            return []
        return [*excesses(draft, draft.aboard()), *uncovered_gain(draft, known_ms)]
    # Findings are answered, not punished. Who could be liable matters only to a handover that happens now.
    ignored = (OPEN_FINDING, INSPECTION, *(("liable",) if draft.event == "rule" else ()))
    judged_ms = crossed_ms or known_ms
    if judged_ms is None:
        return []
    if crossed_at_ms(draft.plan, draft.before) is None:  # what this ruling confirms has changed the load that crossed
        latest_ms = judged_ms + draft.parameters.iat_skew_soft_s * 1000
        seals = [each for each in draft.before.open_findings() if each.kind.startswith("seal_")]
        with_seals = all(each.happened_ms <= latest_ms for each in seals)
        number_the_load(draft, with_seals=with_seals, mass_g=sum(lot.mass_g for lot in draft.aboard()) or None)
    return [each for each in obstacles(draft, judged_ms) if each.kind not in ignored]


def resolve(ctx: Context, draft: MovementDraft) -> None:
    take_up_inspections(draft)
    v4.resolve(draft, breaches_of)


def rule(ctx: Context) -> Movement:
    draft, entries = _draft_for(ctx, ctx.record), v4._entries(ctx)
    signatures = v4._sign(draft, [record for record, _ in entries])
    if signatures is None:
        return commit(draft)
    documents: list[tuple[str, int]] = []
    declarations: list[tuple[str, int]] = []
    for record, entry in sorted(entries, key=lambda each: _place_in_order(ctx, *each)):
        ruled = _draft_for(ctx, record)
        _apply(ruled, entry, signatures)
        documents += contested_documents(ruled)
        declarations += contested_declarations(ruled)
        # The next movement may need what this one has released.
        ctx.working.put(movement_key(record.plan.mrn), commit(ruled))
    pass_on_shortfall(ctx, documents)
    pass_on_excess(ctx, declarations)
    return cast(Movement, load_movement(ctx.working, draft.plan.mrn))


def _place_in_order(ctx: Context, record: Movement, entry: Terms) -> int:
    """Return when a movement of the ruling crossed. An earlier truck comes first on documents and declarations."""
    return v4._crossed_ms(MovementDraft(ctx, record), entry) or crossing_ms(record)


def _draft_for(ctx: Context, record: Movement) -> MovementDraft:
    """Return a draft that knows the list of further movements only by its hash."""
    draft = MovementDraft5(ctx, record)
    if "also" in ctx.payload:
        terms = {name: value for name, value in ctx.payload.items() if name != "also"}
        draft.payload = {**terms, "list_sha256": sha256(encode(ctx.payload["also"])).digest()}
    return draft


def _discharge_stands(draft: MovementDraft) -> bool:
    """Return whether a discharged movement ends as it did, and the ruling brings no new difference or breach."""
    timeline, before = draft.timeline, draft.before
    ended = [step.what for step in before.steps if step.what in _ENDS][-1:]
    same_end = ended != ["aborted"] and before.custody[-1].authority == timeline.custody[-1].authority
    no_new_breach = {each[:2] for each in timeline.breaches} <= {each[:2] for each in before.breaches}
    no_new_finding = timeline.findings == before.findings and not timeline.open_findings()
    return before.milestone == states.DISCHARGED and same_end and no_new_breach and no_new_finding


def _apply(draft: MovementDraft, entry: Terms, signatures: tuple[Proposal, ...]) -> None:
    timeline, denied = draft.timeline, entry.get("denies", ())
    draft.payload = {name: value for name, value in draft.payload.items() if name != "shares"}  # of one entry only
    take_up_inspections(draft)
    if denied:
        answer(draft, [each for each in timeline.open_findings() if each.statement in denied], MISREAD)
        timeline.steps = tuple(
            step._replace(void=draft.time_ms)
            if step.statement in denied and step.what in _DENIABLE and not step.void
            else step
            for step in timeline.steps
        )
    if draft.payload.get("lift_breaches") and timeline.breaches:
        timeline.breaches, timeline.lots = (), tuple(lot._replace(breached=0) for lot in timeline.lots)
        draft.set_flag(BREACH, False)
        draft.step("breaches_lifted")

    if "removed" in entry:
        replace_removals(draft, entry["removed"])

    def judge(draft: MovementDraft, crossed_ms: int | None) -> list[Violation]:
        if "shares" in entry:  # last, because the findings that the ruling confirms change the count too
            _rule_shares(draft, _stated_g(entry))
        if "removed" in entry:
            _follow_removals(draft, entry)
        return breaches_of(draft, crossed_ms)

    v4._apply(draft, draft.payload["result"], entry, signatures, judge)
    if timeline.milestone in (states.UNLOADED, states.RETURNED) and _discharge_stands(draft):
        draft.new_steps.insert(-1, ("discharged", draft.happened_ms))
        draft.move(states.DISCHARGED)
    if "list_sha256" in draft.payload:
        # Keep only those that the timeline still names, which bounds their number.
        named = b"".join(draft.before.encoded_lists)
        earlier = [each for each in timeline.supplement.list_rulings if each in named]
        list_rulings = (*earlier, *(each.statement for each in signatures))
        timeline.supplement = timeline.supplement._replace(list_rulings=list_rulings)
        timeline.rulings = (*timeline.rulings[:-1], timeline.rulings[-1]._replace(signed_on=""))
