"""The third mechanism: an officer of each side signs the same account of what happened, and the record follows it.

A ruling is never rejected for breaking an invariant; `ruling_guards` has the conditions that it must meet. A ruling on
a list is one statement, so that an outage takes only two signatures. A statement cannot be shown in part, so parties
get none of it, and the proven record stands in for it in their certificates.

## Joint rulings

A dispute, or a wrong record of a crossing, needs a decision of both sides. An officer of each signs the same `rule`, in
any phase. It says where the truck is (`departing`, `handed_over`, `delivered`, `returned` or `lost`), and since when.

The second officer must sign within 5 days (`dispute_s`), and before anything else is decided on the movement. Otherwise
the first signature lapses.

A ruling also confirms the open findings, so a missing mass is booked as lost. To dismiss them instead, set its
`verdict` to `misread`.

If the goods did not all end up in one place, the ruling's field `account` says where each part is. The account can also
add a declaration. Its masses must add up to what was loaded and gained, or to a corrected `loaded_g`. If 0.4 t of 20 t
came back, the result is `returned`, with this account:

```json
[{"ucr": "KZ-1", "status": "crossed", "mass_g": 19600000}, {"ucr": "KZ-1", "status": "returned", "mass_g": 400000}]
```

### After a time on paper

Trucks may have crossed with paper forms while the ledger was unavailable. To record them afterwards, plan each new
movement with `on_paper`, and sign a ruling with the true times and masses. If a crossing time contradicts an earlier
report, the ruling must restate that report's time, or list it in `denies`.

One ruling can cover up to 99 further movements, in its field `also`. The carriers of all those movements can read the
ruling's reason, but not that list, so name no other firm's trip in the reason.

### Breaches

A ruling may record a crossing that should not have happened, for example because the goods were not recognised at that
time. The movement then gets a *breach*. Its goods use up their declaration's mass, but do not count as exported.

Once the cause is fixed, a later ruling with `lift_breaches` judges the crossing again. If it cannot be fixed, customs
can still clear the declaration, by explaining the shortfall in the field `rest` of `clear`.

A ruling may record a crossing so late that other trucks have meanwhile used up the declared mass. The truck in the
ruling then has a breach until the declaration is corrected.

If other trucks have instead used up one of that truck's documents, no truck gets a breach. The document is *overdrawn*,
and lets no further truck cross. It stays at the top of both work queues until each side acknowledges that, or it is
replaced.
"""

import hashlib
from typing import cast

from comity._contracts.escort import record as states
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.payloads.events import RULED_TIMES
from comity._contracts.escort.proposals import decided_ms
from comity._contracts.escort.record import Movement, load_movement, movement_key
from comity._contracts.escort.record_parts import Custody
from comity._contracts.escort.rules import superseded_counts as counts
from comity._contracts.escort.rules import superseded_version_4 as version_4
from comity._contracts.escort.rules.answers import close_findings, confirm_own_findings
from comity._contracts.escort.rules.commit import commit, number_the_load
from comity._contracts.escort.rules.crossing import OPEN_FINDING, obstacles, uncovered_gain, undeclared_goods
from comity._contracts.escort.rules.documents import carried_g, matches
from comity._contracts.escort.rules.draft import MovementDraft, Terms, Violation, begin_change
from comity._contracts.escort.rules.findings import is_same_matter, open_finding, record_breaches
from comity._contracts.escort.rules.inspections import take_up_inspections
from comity._contracts.escort.rules.invariants import declaration_violations, excesses
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.load_parts import ruled_removals, undo_removals_abroad
from comity._contracts.escort.rules.mass import take_amount, take_over_account
from comity._contracts.escort.rules.order import crossing_ms
from comity._contracts.escort.rules.passed_stops import lifts_passed_stop, without_lifted_suspensions
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.ruled_account import rule_account, ruled_goods_g
from comity._contracts.escort.rules.seals import restate_seals, seals_in_force
from comity._contracts.escort.rules.superseded_displacement import (
    contested_declarations,
    contested_documents,
    pass_on_excess,
    pass_on_shortfall,
)
from comity._contracts.escort.rules.verdicts import awaits_amendment
from comity._contracts.escort.rules.wrong_declarations import drop_ruled_away
from comity._contracts.escort.timeline import (
    BREACH,
    CONFIRMED,
    DELIVERED,
    FINDING,
    GRAMS,
    MAX_DECISIONS_KEPT,
    MISREAD,
    RECEIVED,
    TAKEN_OFF,
    CustodyPeriod,
    Proposal,
    Ruling,
    RulingSignature,
    appended,
)
from comity._contracts.escort.versions import Rules, only_if
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.overdrafts import mark_overdrawn
from comity._ledger.cbor import encode

# The two officers need not agree in these fields.
_NOT_TERMS = ("reason", "reason_code", "seals", "unsealed")
_AFTER_HANDOVER = (StepKind.ARRIVED, StepKind.UNLOADED, StepKind.FORWARDED, StepKind.RELEASED_LOADED)
# A ruling says anew how the movement ended, so these steps become void.
_ENDINGS = (StepKind.CANCELLED, StepKind.RETURNED, StepKind.ABORTED, StepKind.DISCHARGED)
_JOURNEY_ENDS = (
    StepKind.UNLOADED,
    StepKind.FORWARDED,
    StepKind.RELEASED_LOADED,
    StepKind.RETURNED,
    StepKind.TAKEN_BACK,
    StepKind.ABORTED,
)
BEFORE_CROSSING = (StepKind.TRUCK_AT_BORDER, StepKind.GATE_AT_BORDER, StepKind.OFFERED)
_DENIABLE = (*BEFORE_CROSSING, StepKind.ARRIVED)
_MILESTONES = {"delivered": states.UNLOADED, "returned": states.RETURNED, "lost": states.ABORTED}


def rule(rules: Rules, ctx: Context) -> Movement:
    """Keep the first signature. With the second, apply the ruling to each of its movements."""
    draft, entries = begin_ruling(rules, ctx, ctx.record), ruled_entries(ctx)
    signatures = sign(draft, [record for record, _ in entries])
    if signatures is None:
        return commit(draft)
    if rules.earlier_crossing_comes_first:  # the earlier truck takes its documents and declarations first
        entries.sort(key=lambda each: ruled_crossing_ms(ctx.payload, *each) or crossing_ms(each[0]))
    documents: list[tuple[str, int]] = []
    declarations: list[tuple[str, int]] = []
    overdrawn: list[str] = []
    for record, entry in entries:
        ruled = begin_ruling(rules, ctx, record)
        apply_entry(ruled, entry, signatures, ctx.statement.sub)
        if rules.ruling_displaces_nobody:
            overdrawn += _documents_taken(ruled)
        elif rules.earlier_crossing_comes_first:
            documents += contested_documents(ruled)
            declarations += contested_declarations(ruled)
        # The next movement may need what this one has released.
        ctx.working.put(movement_key(record.plan.mrn), commit(ruled))
    mark_overdrawn(ctx.working, overdrawn, ctx.time_ms)
    pass_on_shortfall(rules, ctx, documents)
    pass_on_excess(rules, ctx, declarations)
    return cast(Movement, load_movement(ctx.working, draft.plan.mrn))


def _documents_taken(draft: MovementDraft) -> list[str]:
    """Return the documents that had room for the ruled goods when they crossed, and that later trucks have used."""
    crossed_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None:
        return []
    return [name for match in matches(draft, carried_g(draft), crossed_ms, overdraw=True) for name in match.contested]


def resolve(ctx: Context, draft: MovementDraft) -> None:
    """The short form of a ruling for a dispute at the border. It happens now, and it cannot record a breach."""
    payload = draft.payload
    take_up_inspections(draft)
    if "seals" in payload or "unsealed" in payload:
        doubtful = {each.subject for each in draft.timeline.open_findings()}
        keep = [seal for seal in seals_in_force(draft) if seal.id not in doubtful]
        restate_seals(draft, payload.get("seals", ()), keep)
    is_departure = draft.authority == draft.plan.departure
    own, other = ("departure", "destination") if is_departure else ("destination", "departure")
    draft.changes[f"{own}_decision"] = payload["decision"]
    if not any(each.authority != draft.authority for each in draft.timeline.proposals):
        draft.changes[f"{other}_decision"] = ""  # one from before version 4 must be signed again
    signatures = sign(draft, [draft.record])
    if signatures is not None:
        _apply(draft, payload["decision"], {"happened_ms": draft.time_ms}, signatures, draft.plan.mrn)


# Terms and signatures.


def ruled_entries(ctx: Context) -> list[tuple[Movement, Terms]]:
    """Return each movement of the ruling with its own times and mass."""
    others = ctx.payload.get("also", ())
    listed = [(cast(Movement, load_movement(ctx.working, each["mrn"])), each) for each in others]
    return [(ctx.record, ctx.payload), *listed]


def ruled_crossing_ms(payload: Terms, record: Movement, entry: Terms) -> int | None:
    """Return when the ruling says that a movement's goods crossed, or None if it leaves that as it is."""
    result = payload.get("result") or payload["decision"]
    implied = result == "handed_over" or (not has_crossed(record) and (result == "delivered" or "arrived_ms" in entry))
    crossed_ms: int | None = entry.get("handed_over_ms")
    return entry.get("arrived_ms", entry["happened_ms"]) if crossed_ms is None and implied else crossed_ms


def has_crossed(record: Movement) -> bool:
    return record.custody.authority == record.plan.destination


def begin_ruling(rules: Rules, ctx: Context, record: Movement) -> MovementDraft:
    """Return the draft of one ruled movement. If other movements are hidden, it knows their list only by its hash."""
    draft = begin_change(rules, ctx, record)
    if rules.conserves_mass:
        take_over_account(draft)
    if "also" in ctx.payload and rules.hides_other_parties:
        terms = {name: value for name, value in ctx.payload.items() if name != "also"}
        draft.payload = {**terms, "list_sha256": hashlib.sha256(encode(ctx.payload["also"])).digest()}
    return draft


def last_decided_ms(record: Movement) -> int:
    """Return the time from which a signature is about the movement as it is now. Reports from devices do not count."""
    return decided_ms(timeline_of(record))


def proposal_of(draft: MovementDraft) -> Proposal:
    reason_code, reason = draft.reason
    return Proposal(
        authority=draft.authority,
        event=draft.event,
        terms=encode({name: value for name, value in draft.payload.items() if name not in _NOT_TERMS}),
        reason_code=reason_code,
        reason=reason,
        by=draft.by,
        statement=draft.statement,
        recorded_ms=draft.time_ms,
    )


def sign(draft: MovementDraft, records: list[Movement]) -> tuple[Proposal, Proposal] | None:
    """Return both signatures if the other side has signed the same, and otherwise keep this one."""
    own, timeline = proposal_of(draft), draft.timeline
    others = tuple(each for each in timeline.proposals if each.authority != own.authority)
    changed_ms = max(map(last_decided_ms, records))
    since_ms = max(changed_ms, draft.time_ms - draft.parameters.dispute_s * 1000)
    agreed = [each for each in others if each.terms == own.terms and each.recorded_ms >= since_ms]
    timeline.proposals = () if agreed else (*others, own)
    return (agreed[0], own) if agreed else None


# Applying a ruling that both sides have signed.


def apply_entry(draft: MovementDraft, entry: Terms, signatures: tuple[Proposal, ...], signed_on: str) -> None:
    """Apply a `rule` statement to one of its movements: first what it takes back, and then its result."""
    timeline, denied = draft.timeline, entry.get("denies", ())
    # The shares in the payload are those of the first movement only, so no division of the load may use them.
    draft.payload = {name: value for name, value in draft.payload.items() if name != "shares"}
    take_up_inspections(draft)
    if denied:
        close_findings(draft, [each for each in timeline.open_findings() if each.statement in denied], MISREAD)
        draft.void_steps(lambda step: step.statement in denied and step.what in _DENIABLE and not step.void)
    # A record that closed under version 7 shows a passed stop only by its findings, and has no breach for it.
    if draft.payload.get("lift_breaches") and (timeline.breaches or (timeline.findings and lifts_passed_stop(draft))):
        timeline.breaches, timeline.lots = (), tuple(lot._replace(breached=0) for lot in timeline.lots)
        draft.set_flag(BREACH, False)
        draft.step(StepKind.BREACHES_LIFTED)
    if "removed" in entry and not draft.rules.ruling_states_account:
        counts.replace_removals(draft, ruled_removals(entry["removed"]))
    _apply(draft, draft.payload["result"], entry, signatures, signed_on)


def _apply(draft: MovementDraft, result: str, entry: Terms, signatures: tuple[Proposal, ...], signed_on: str) -> None:
    timeline, payload = draft.timeline, draft.payload
    crossed_ms = ruled_crossing_ms(payload, draft.record, entry)
    draft.happened_ms, draft.undoable = entry["happened_ms"], False
    timeline.proposals = ()
    draft.end_delay(min(entry[name] for name in (*RULED_TIMES[1:], "happened_ms") if name in entry))
    # A finding that is newer than the first signature was not part of what both officers judged.
    judged = [each for each in timeline.open_findings() if each.recorded_ms <= signatures[0].recorded_ms]
    verdict = payload.get("verdict", CONFIRMED)
    if draft.rules.confirming_changes_record and verdict == CONFIRMED and payload.get("decision") != "handed_over":
        judged = [each for each in judged if not awaits_amendment(draft, each)]
    close_findings(draft, judged, verdict)
    timeline.flags = tuple(each for each in timeline.flags if each in (FINDING, BREACH))
    _rule_custody(draft, result, crossed_ms)
    if draft.rules.tracks_parts_of_load and crossed_at_ms(draft.plan, timeline) is None:
        undo_removals_abroad(draft)
    if draft.rules.ruling_states_account:
        rule_account(draft, result, entry)
        if draft.rules.drops_wrong_declarations:
            drop_ruled_away(draft, signatures)
        _rule_steps(draft, result, entry, crossed_ms)
    else:
        _rule_count_and_steps(draft, result, entry, crossed_ms)
    stated = [Violation(payload["breach"], "", Outcome.ACCEPTED)] if "breach" in payload else []
    record_breaches(draft, without_lifted_suspensions(draft, _breaches(draft, crossed_ms)) + stated)
    if _needs_no_decision(draft, result) or (draft.rules.ruling_keeps_discharge and _discharge_stands(draft)):
        draft.move(states.DISCHARGED, StepKind.DISCHARGED)
    _record_ruling(draft, result, entry, signatures, signed_on)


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
            CustodyPeriod(
                authority=plan.destination,
                liable=liable,
                statement=draft.statement,
                happened_ms=crossed_ms,
                recorded_ms=draft.time_ms,
            ),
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
            draft.amend_extension(
                handed_over=Custody(plan.destination, timeline.custody[-1].liable, abroad_ms, statement)
            )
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


def _rule_count_and_steps(draft: MovementDraft, result: str, entry: Terms, crossed_ms: int | None) -> None:
    """Apply the masses as versions 4 and 5 do. Only they run this and `_rule_mass`."""
    if "goods_g" in entry:
        _rule_mass(draft, entry["goods_g"])
    _rule_steps(draft, result, entry, crossed_ms)
    if "shares" in entry:  # this comes last, because the findings that the ruling confirms change the count too
        counts.rule_shares(draft, ruled_shares_g(entry))
    if "removed" in entry:
        counts.follow_ruled_removals(draft, entry)


def _rule_mass(draft: MovementDraft, goods_g: int) -> None:
    """Take the mass that both sides state. For goods that have crossed, it includes those removed since."""
    if draft.has_crossed:
        goods_g = max(0, goods_g - draft.removed_abroad_g())
    timeline, measure = draft.timeline, draft.timeline.measure(GRAMS)
    if measure is not None and not agrees(draft, GRAMS, goods_g, measure.reference, draft.extension.tare_g or 0):
        open_finding(draft, FindingKind.MASS, expected=measure.reference, seen=goods_g)
        confirm_own_findings(draft)
    # For goods that came back it is what came back. Otherwise it replaces the count.
    came_back = timeline.count_is_final and not draft.has_crossed
    timeline.count_is_final = int(came_back)
    take_amount(draft, GRAMS, goods_g, draft.plan.destination, timeline.finding_count, confirmed=True)


def _rule_steps(draft: MovementDraft, result: str, entry: Terms, crossed_ms: int | None) -> None:
    """Move to the result, with a step for each stated time. Steps that these replace or deny become void."""
    timeline = draft.timeline
    times = {StepKind(name.removesuffix("_ms")): entry[name] for name in RULED_TIMES if name in entry}
    if crossed_ms is not None:
        times[StepKind.HANDED_OVER] = crossed_ms
    for party in (StepKind.TRUCK_AT_BORDER, StepKind.GATE_AT_BORDER):
        if party in times:
            draft.changes[f"{party}_ms"] = times[party]
    if result == "departing":
        gate_ms = draft.changes.get("gate_at_border_ms", draft.record.gate_at_border_ms)
        milestone = states.STARTED if gate_ms is None else states.AT_BORDER
    else:
        milestone = _MILESTONES.get(result, timeline.milestone if timeline.phase == RECEIVED else states.HANDED_OVER)
    if result in _MILESTONES:
        times[StepKind(milestone)] = draft.happened_ms
    void = {*times, *_ENDINGS}
    if not any(each.authority == draft.plan.destination for each in timeline.custody):
        void.update((StepKind.HANDED_OVER, *_AFTER_HANDOVER))
    elif milestone == states.HANDED_OVER:
        void.update(_AFTER_HANDOVER)
    draft.void_steps(lambda step: step.what in void and not step.void)
    for what, happened_ms in sorted(times.items(), key=lambda each: each[1]):
        draft.step(what, happened_ms)
    draft.move(milestone)


def ruled_shares_g(entry: Terms) -> dict[str, int]:
    return {each["ucr"]: each["mass_g"] for each in entry["shares"]}


def _breaches(draft: MovementDraft, crossed_ms: int | None) -> list[Violation]:
    """Return the breaches of a crossing that the ruling dates or judges again; otherwise those of a greater mass."""
    if not draft.rules.one_crossing_rule:
        return version_4.ruled_breaches(draft, crossed_ms)
    known_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None and not draft.payload.get("lift_breaches"):
        if known_ms is None or not draft.has_crossed:
            return undeclared_goods(draft) if known_ms is not None else []
        known = {lot.ucr for lot in draft.before.lots if lot.place != TAKEN_OFF}
        added = [lot for lot in draft.carried() if lot.ucr not in known]
        found = [each for lot in added for each in declaration_violations(draft, lot, known_ms)]
        return [*found, *excesses(draft, draft.carried()), *uncovered_gain(draft, known_ms), *undeclared_goods(draft)]
    # Findings are answered, not punished. Who could be liable matters only to a handover that happens now.
    ignored = (OPEN_FINDING, FindingKind.INSPECTION, *only_if(draft.event == "rule", FindingKind.LIABLE))
    judged_ms = crossed_ms or known_ms
    if judged_ms is None:
        return []
    if crossed_at_ms(draft.plan, draft.before) is None:  # what this ruling confirms has changed the load that crossed
        latest_ms = judged_ms + draft.parameters.iat_skew_soft_s * 1000
        seals = [each for each in draft.before.open_findings() if each.kind.startswith("seal_")]
        with_seals = all(each.happened_ms <= latest_ms for each in seals)
        number_the_load(draft, with_seals=with_seals, mass_g=sum(lot.mass_g for lot in draft.aboard()) or None)
    return [each for each in obstacles(draft, judged_ms) if each.kind not in ignored]


def _needs_no_decision(draft: MovementDraft, result: str) -> bool:
    """Return whether the ruled journey is complete, and nothing about it has differed or is open."""
    timeline = draft.timeline
    is_complete = result == "delivered" or (draft.extension.empty and not draft.plan.limit_to_destination_s)
    differs = any(each.verdict == CONFIRMED and each.kind != FindingKind.OUT_OF_PLACE for each in timeline.findings)
    return is_complete and draft.has_crossed and not timeline.flags and not differs


def _discharge_stands(draft: MovementDraft) -> bool:
    """Return whether a discharged movement ends as it did, and the ruling brings no new difference or breach."""
    timeline, before = draft.timeline, draft.before
    if before.milestone != states.DISCHARGED or timeline.milestone not in (states.UNLOADED, states.RETURNED):
        return False
    ended = [step.what for step in before.steps if step.what in _JOURNEY_ENDS][-1:]
    same_end = ended != [StepKind.ABORTED] and before.custody[-1].authority == draft.custodian
    no_new_breach = all(any(is_same_matter(each, known) for known in before.breaches) for each in timeline.breaches)
    no_new_finding = timeline.findings == before.findings and not timeline.open_findings()
    return same_end and no_new_breach and no_new_finding


def _record_ruling(
    draft: MovementDraft, result: str, entry: Terms, signatures: tuple[Proposal, ...], signed_on: str
) -> None:
    timeline, hides_list = draft.timeline, "list_sha256" in draft.payload
    if hides_list:
        # Certificates must leave these statements out. Keeping only those that the timeline names bounds their number.
        named = b"".join(draft.before.encoded_lists)
        earlier = [each for each in timeline.supplement.list_rulings if each in named]
        draft.amend_supplement(list_rulings=(*earlier, *(each.statement for each in signatures)))
    ruling = Ruling(
        result=result,
        goods_g=ruled_goods_g(draft, entry),
        paper_sha256=draft.payload.get("paper_sha256"),
        signed_on="" if hides_list else signed_on,
        signatures=tuple(
            RulingSignature(each.authority, each.by, each.statement, each.reason_code, each.reason)
            for each in signatures
        ),
        happened_ms=draft.happened_ms,
        recorded_ms=draft.time_ms,
    )
    timeline.rulings = appended(timeline.rulings, ruling, MAX_DECISIONS_KEPT)
    draft.step(StepKind.RULED)
