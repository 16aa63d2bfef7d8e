"""The third mechanism: an officer of each side signs the same account of what happened, and the record follows it.

The first signature is kept as a proposal. It lapses after `dispute_s`, or when something is decided about one of its
movements. A ruling is never rejected for breaking an invariant: it records a breach, and those goods never count as
exported.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import pairwise
from typing import Any, cast

from comity.contracts.escort import record as states
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, load_movement, movement_key
from comity.contracts.escort.timeline import (
    BREACH,
    CONFIRMED,
    DELIVERED,
    FINDING,
    GRAMS,
    MAX_DECISIONS_KEPT,
    RECEIVED,
    TAKEN_OFF,
    Breach,
    CustodyPeriod,
    Proposal,
    Ruling,
    appended,
)
from comity.contracts.escort.v4._amendments import restate_seals
from comity.contracts.escort.v4._commit import commit
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._invariants import crossing_violations, is_unweighed, violations
from comity.contracts.escort.v4._quantities import agrees
from comity.contracts.escort.v4._readings import answer, find, take_amount
from comity.contracts.escort.v4.payloads import RULED_TIMES
from comity.contracts.kernel.machine import Context, refuses
from comity.contracts.kernel.outcome import Outcome
from comity.ledger.cbor import encode

# How long before its plan a movement may be ruled to have happened.
MAX_BACKDATING_MS = 90 * 86_400_000
_NOT_TERMS = ("reason", "reason_code", "seals", "unsealed")
_AFTER_CROSSING = ("handed_over", "arrived", "unloaded", "forwarded")
_ENDINGS = ("cancelled", "returned", "aborted", "discharged")
_REPORTED = ("truck_at_border", "gate_at_border", "offered", "offer_lapsed", "late", "found", "disputed", "held")
_MILESTONES = {"delivered": states.UNLOADED, "returned": states.RETURNED, "lost": states.ABORTED}

Terms = Mapping[str, Any]
# Returns the breaches of a ruled movement. The time is that of the crossing, if the ruling states one.
Judge = Callable[[MovementDraft, int | None], list[Violation]]


def _entries(ctx: Context) -> list[tuple[Movement, Terms]]:
    """Return each movement of the ruling with its own times and mass."""
    others = ctx.payload.get("also", ())
    listed = [(cast(Movement, load_movement(ctx.working, each["mrn"])), each) for each in others]
    return [(ctx.record, ctx.payload), *listed]


@refuses(Outcome.RULING_MOVEMENT_INVALID, Outcome.RULING_TIMES_IMPOSSIBLE, Outcome.WEIGHING_MISSING)
def ruling_is_possible(ctx: Context) -> Outcome | None:
    """Each movement is named once and runs between these authorities. Its times are past and in order, and the mass
    of goods that crossed is known.
    """
    sides, named = {ctx.record.plan.departure, ctx.record.plan.destination}, set()
    for record, entry in _entries(ctx):
        mrn = entry.get("mrn", ctx.statement.sub)
        ctx.detail = f"movement {mrn}"
        if record is None or mrn in named or {record.plan.departure, record.plan.destination} != sides:
            return Outcome.RULING_MOVEMENT_INVALID
        named.add(mrn)
        if not _are_in_order(ctx, record, entry):
            return Outcome.RULING_TIMES_IMPOSSIBLE
        draft = MovementDraft(ctx, record)
        if "goods_g" not in entry and _crossed_ms(draft, entry) is not None and is_unweighed(draft):
            return Outcome.WEIGHING_MISSING
    return None


def _last_decided_ms(record: Movement) -> int:
    """Return the time from which a signature is about the movement as it is now. Reports from devices do not count."""
    timeline = timeline_of(record)
    # An amendment may follow a signature in the same block.
    times = [step.recorded_ms + (step.what == "amended") for step in timeline.steps if step.what not in _REPORTED]
    times += [each.recorded_ms for each in timeline.readings if each.event == "load"]
    return max(timeline.custody[-1].recorded_ms, *times)


@refuses(Outcome.DECISION_BEFORE_STOP)
def signature_is_current(ctx: Context) -> Outcome | None:
    """It was signed after the last decision about each of its movements, if it is older than `iat_skew_soft_s`."""
    signed_ms = ctx.statement.iat_s * 1000
    is_late = ctx.time_ms - signed_ms > ctx.parameters.iat_skew_soft_s * 1000
    stale = is_late and any(signed_ms < _last_decided_ms(record) for record, _ in _entries(ctx))
    return Outcome.DECISION_BEFORE_STOP if stale else None


def _are_in_order(ctx: Context, record: Movement, entry: Terms) -> bool:
    times = [entry[name] for name in RULED_TIMES if name in entry]
    if "truck_at_border_ms" in entry and "gate_at_border_ms" in entry:  # either may report first
        first = int("started_ms" in entry)
        times[first : first + 2] = sorted(times[first : first + 2])
    result, latest_ms = ctx.payload["result"], ctx.time_ms + ctx.parameters.iat_skew_soft_s * 1000
    times = [record.plan.planned_ms - MAX_BACKDATING_MS, *times, entry["happened_ms"], latest_ms]
    beyond = {"departing": ("handed_over_ms", "arrived_ms"), "handed_over": ("arrived_ms",)}.get(result, ())
    return not any(name in entry for name in beyond) and all(one <= other for one, other in pairwise(times))


def _proposal(draft: MovementDraft) -> Proposal:
    payload = draft.payload
    terms = encode({name: value for name, value in payload.items() if name not in _NOT_TERMS})
    return Proposal(draft.authority, draft.event, terms, *draft.reason, draft.by, draft.statement, draft.time_ms)


def _sign(draft: MovementDraft, records: list[Movement]) -> tuple[Proposal, Proposal] | None:
    """Return both signatures if the other side has signed the same, and otherwise keep this one."""
    own, timeline = _proposal(draft), draft.timeline
    others = tuple(each for each in timeline.proposals if each.authority != own.authority)
    changed_ms = max(map(_last_decided_ms, records))
    since_ms = max(changed_ms, draft.time_ms - draft.parameters.dispute_s * 1000)
    agreed = [each for each in others if each.terms == own.terms and each.recorded_ms >= since_ms]
    timeline.proposals = () if agreed else (*others, own)
    return (agreed[0], own) if agreed else None


def rule(ctx: Context) -> Movement:
    draft, entries = MovementDraft(ctx), _entries(ctx)
    signatures = _sign(draft, [record for record, _ in entries])
    if signatures is None:
        return commit(draft)
    _apply(draft, ctx.payload["result"], ctx.payload, signatures, breaches_of)
    after = commit(draft)
    ctx.working.put(movement_key(after.plan.mrn), after)  # the next movement may need what this one has released
    for record, entry in entries[1:]:
        listed = MovementDraft(ctx, record)
        _apply(listed, ctx.payload["result"], entry, signatures, breaches_of, ctx.statement.sub)
        ctx.working.put(movement_key(record.plan.mrn), commit(listed))
    return after


def resolve(draft: MovementDraft, judge: Judge) -> None:
    """The short form of a ruling for a dispute at the border. It happens now, and it cannot record a breach."""
    payload = draft.payload
    if "seals" in payload or "unsealed" in payload:
        doubtful = {each.subject for each in draft.timeline.open_findings()}
        keep = [seal for seal in draft.seals if seal.state == states.INTACT and seal.id not in doubtful]
        restate_seals(draft, payload.get("seals", ()), keep)
    own, other = ("departure", "destination")[:: 1 if draft.authority == draft.plan.departure else -1]
    draft.changes[f"{own}_decision"] = payload["decision"]
    if not any(each.authority != draft.authority for each in draft.timeline.proposals):
        draft.changes[f"{other}_decision"] = ""  # one from before version 4 must be signed again
    signatures = _sign(draft, [draft.record])
    if signatures is not None:
        _apply(draft, payload["decision"], {"happened_ms": draft.time_ms}, signatures, judge)


def _crossed_ms(draft: MovementDraft, entry: Terms) -> int | None:
    """Return when the ruling says that the goods crossed, or None if it leaves that as it is."""
    result = draft.payload.get("result") or draft.payload["decision"]
    implied = result == "handed_over" or (not draft.has_crossed and (result == "delivered" or "arrived_ms" in entry))
    crossed_ms: int | None = entry.get("handed_over_ms")
    return entry.get("arrived_ms", entry["happened_ms"]) if crossed_ms is None and implied else crossed_ms


def _apply(
    draft: MovementDraft, result: str, entry: Terms, signatures: tuple[Proposal, ...], judge: Judge, signed_on: str = ""
) -> None:
    timeline, payload, crossed_ms = draft.timeline, draft.payload, _crossed_ms(draft, entry)
    draft.happened_ms, draft.undoable = entry["happened_ms"], False
    timeline.proposals = ()
    draft.end_delay(min(entry[name] for name in (*RULED_TIMES[1:], "happened_ms") if name in entry))
    # A finding that is newer than the first signature was not part of what both officers judged.
    judged = [each for each in timeline.open_findings() if each.recorded_ms <= signatures[0].recorded_ms]
    answer(draft, judged, payload.get("verdict", CONFIRMED))
    timeline.flags = tuple(each for each in timeline.flags if each in (FINDING, BREACH))
    _rule_custody(draft, result, crossed_ms)
    if (goods_g := draft.after_ruling_custody(entry.get("goods_g"))) is not None:
        _rule_mass(draft, goods_g)
    _rule_steps(draft, result, entry, crossed_ms)
    stated = [Violation(payload["breach"], "", Outcome.ACCEPTED)] if "breach" in payload else []
    record_breaches(draft, judge(draft, crossed_ms) + stated)
    is_complete = result == "delivered" or (draft.extension.empty and not draft.plan.limit_to_destination_s)
    differs = any(each.verdict == CONFIRMED and each.kind != "out_of_place" for each in timeline.findings)
    if is_complete and draft.has_crossed and not timeline.flags and not differs:
        draft.move(states.DISCHARGED, "discharged")
    signed = tuple((each.authority, each.by, each.statement, each.reason_code, each.reason) for each in signatures)
    ruled = (result, entry.get("goods_g"), payload.get("paper_sha256"), signed_on or draft.plan.mrn, signed)
    timeline.rulings = appended(timeline.rulings, Ruling(*ruled, draft.happened_ms, draft.time_ms), MAX_DECISIONS_KEPT)
    draft.step("ruled")


def _rule_custody(draft: MovementDraft, result: str, crossed_ms: int | None) -> None:
    """Rewrite the custody periods, so that they still follow each other without a gap."""
    timeline, plan = draft.timeline, draft.plan
    if crossed_ms is not None:
        first, *later = timeline.custody
        home = [each for each in later if each.authority == plan.departure and each.happened_ms < crossed_ms]
        abroad = [each for each in later if each.authority == plan.destination] if draft.has_crossed else []
        liable = abroad[0].liable if abroad else plan.receiver
        timeline.custody = (
            first._replace(happened_ms=min(first.happened_ms, crossed_ms)),
            *home,
            CustodyPeriod(plan.destination, liable, draft.statement, crossed_ms, draft.time_ms),
            *(each for each in abroad[1:] if each.happened_ms > crossed_ms),
        )
        timeline.count_is_final = timeline.count_is_final or int(timeline.weighed_by == plan.destination)
    if result in ("departing", "returned") and draft.has_crossed:
        first, *later = timeline.custody
        timeline.custody = (first, *(each for each in later if each.happened_ms < draft.happened_ms))
        # Goods that came back were abroad for a time. Otherwise the handover on record never took place.
        timeline.count_is_final = int(draft.has_crossed)
        if draft.has_crossed:
            abroad_ms, statement = timeline.custody[-1].happened_ms, timeline.custody[-1].statement
            draft.amend_extension(handed_over=(plan.destination, timeline.custody[-1].liable, abroad_ms, statement))
            draft.pass_custody(plan.departure, plan.carrier)
        else:
            places = {DELIVERED: TAKEN_OFF}
            timeline.lots = tuple(
                lot._replace(place=places.get(lot.place, lot.place), breached=0) for lot in timeline.lots
            )
            draft.set_flag(BREACH, False)
            if timeline.custody[-1].liable != plan.carrier:
                draft.pass_custody(plan.departure, plan.carrier)
    if result == "departing":  # the receiving side has yet to accept them
        timeline.count_is_final = 0


def _rule_mass(draft: MovementDraft, goods_g: int) -> None:
    timeline, measure = draft.timeline, draft.timeline.measure(GRAMS)
    if measure is not None and not agrees(draft, GRAMS, goods_g, measure.reference, draft.extension.tare_g or 0):
        find(draft, "mass", "", measure.reference, goods_g)
        answer(draft, [each for each in timeline.open_findings() if each.statement == draft.statement], CONFIRMED)
    # For goods that came back it is what came back. Otherwise it replaces the count.
    came_back = timeline.count_is_final and not draft.has_crossed
    timeline.count_is_final = int(came_back)
    take_amount(draft, GRAMS, goods_g, draft.plan.destination, timeline.finding_count, confirmed=True)


def _rule_steps(draft: MovementDraft, result: str, entry: Terms, crossed_ms: int | None) -> None:
    """Move to the result, with a step for each stated time. Steps that these replace or deny become void."""
    timeline = draft.timeline
    times = {name.removesuffix("_ms"): entry[name] for name in RULED_TIMES if name in entry}
    if crossed_ms is not None:
        times["handed_over"] = crossed_ms
    for party in ("truck_at_border", "gate_at_border"):
        if party in times:
            draft.changes[f"{party}_ms"] = times[party]
    if result == "departing":
        gate_ms = draft.changes.get("gate_at_border_ms", draft.record.gate_at_border_ms)
        milestone = states.STARTED if gate_ms is None else states.AT_BORDER
    else:
        milestone = _MILESTONES.get(result, timeline.milestone if timeline.phase == RECEIVED else states.HANDED_OVER)
    if result in _MILESTONES:
        times[milestone] = draft.happened_ms
    void = {*times, *_ENDINGS}
    if not any(each.authority == draft.plan.destination for each in timeline.custody):
        void.update(_AFTER_CROSSING)
    elif milestone == states.HANDED_OVER:
        void.update(_AFTER_CROSSING[1:])
    timeline.steps = tuple(
        step._replace(void=draft.time_ms) if step.what in void and not step.void else step for step in timeline.steps
    )
    for what, happened_ms in sorted(times.items(), key=lambda each: each[1]):
        draft.step(what, happened_ms)
    draft.move(milestone)


def breaches_of(draft: MovementDraft, crossed_ms: int | None) -> list[Violation]:
    if crossed_ms is not None:
        return [
            each for each in crossing_violations(draft, crossed_ms) if each.kind != "liable" or draft.event != "rule"
        ]
    kinds = ("in_use", "excess") if draft.has_crossed else ("in_use",)
    return [each for each in violations(draft) if each.kind in kinds]


def record_breaches(draft: MovementDraft, found: list[Violation]) -> None:
    timeline, draft.breaches = draft.timeline, found
    for each in found:
        if not any(known[:2] == each[:2] for known in timeline.breaches):
            breach = Breach(each.kind, each.subject, draft.statement or None, draft.happened_ms, draft.time_ms)
            timeline.breaches = appended(timeline.breaches, breach)
        of_one = any(lot.ucr == each.subject for lot in timeline.lots)
        timeline.lots = tuple(
            lot if of_one and lot.ucr != each.subject else lot._replace(breached=1) for lot in timeline.lots
        )
        draft.set_flag(BREACH)
