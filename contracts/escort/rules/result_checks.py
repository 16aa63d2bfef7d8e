"""The guards that examine what a statement would make of the movement, before it is committed (see `definition`)."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.finding_kinds import FINDING_ROWS, FindingKind
from comity._contracts.escort.payloads.fields import MAX_SEALS
from comity._contracts.escort.required_documents import REFUSALS
from comity._contracts.escort.rules.bookings import final_booking
from comity._contracts.escort.rules.crossing import obstacles
from comity._contracts.escort.rules.draft import MovementDraft, Violation
from comity._contracts.escort.rules.findings import is_same_matter
from comity._contracts.escort.rules.former_documents import documents_of_returning_goods
from comity._contracts.escort.rules.invariants import OUTCOMES, violations
from comity._contracts.escort.rules.items import shifted_item
from comity._contracts.escort.rules.mass import imbalance
from comity._contracts.escort.rules.room import overused_list
from comity._contracts.escort.rules.seals import seals_in_force
from comity._contracts.escort.rules.second_attempts import partly_unloaded_refusal
from comity._contracts.escort.rules.terminals import is_load_fixed
from comity._contracts.escort.rules.vehicle_mass import claimed_change_g
from comity._contracts.escort.rules.verdicts import is_contradicted
from comity._contracts.escort.rules.wrong_declarations import dropped_objection
from comity._contracts.escort.timeline import CONFIRMED, ENDED, OF_VEHICLE, PLANNED
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.objections import is_objected_to
from comity._contracts.official_documents.write_offs import movement_documents

BREACH_OUTCOMES = (*OUTCOMES, *REFUSALS, Outcome.WEIGHING_MISSING)
_Check = Callable[[Context, MovementDraft], Outcome | None]


@dataclass(frozen=True, slots=True)
class ResultCheck:
    """A guard that also takes the draft after the event's change. Its name and docstring appear in the reference."""

    check: _Check
    outcomes: tuple[Outcome, ...]


def checks_result(*outcomes: Outcome) -> Callable[[_Check], ResultCheck]:
    """Declare a check and the outcomes that it can return, as `refuses` does for a guard."""
    return lambda check: ResultCheck(check, outcomes)


def rejection(ctx: Context, found: Sequence[Violation]) -> Outcome | None:
    """Return the outcome of the first violation, and explain it to the sender."""
    if not found:
        return None
    ctx.detail = f"{found[0].subject} {found[0].detail}".strip()
    return found[0].outcome


# Rules 1 and 2. What was broken before is let through, or officers could not repair it in steps.
@checks_result(*OUTCOMES, Outcome.AMENDMENT_CHANGES_NOTHING)
def invariants_hold(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """The result breaks no invariant that held before: goods are released, recognised and within what was declared,
    the liable parties can act, and vehicle, containers and seals are on no other movement.
    """
    if draft.event == "amend" and draft.timeline == draft.before:
        return Outcome.AMENDMENT_CHANGES_NOTHING
    found = [] if ctx.payload.get("on_paper") else list(violations(draft))
    if found and draft.event not in ("plan", "start"):
        # What is already wrong must stay possible to record and to mend. An excess is stopped at the handover.
        known = list(violations(MovementDraft(draft.rules, ctx)))
        found = [each for each in found if not any(is_same_matter(each, old) for old in known)]
        found = [each for each in found if each.kind != FindingKind.EXCESS or draft.has_crossed]
    return rejection(ctx, found)


# Rule 2: it is easier to keep a truck in the yard than to turn it back at the border.
@checks_result(*OUTCOMES, *REFUSALS)
def goods_may_start(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """Nothing stands in the way of the crossing that cannot be mended on the road: the goods are released, recognised,
    within what was declared and covered by their documents, and nothing is on another movement.
    """
    return rejection(ctx, obstacles(draft, starting=True))


# Rule 2: only a joint ruling may record that goods crossed against it.
@checks_result(*BREACH_OUTCOMES)
def no_breach_follows(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """A handover that ends a dispute meets no obstacle. To record one that did, as a breach, use `rule`."""
    return rejection(ctx, draft.breaches)


# "A wrong declaration": one officer must not free refused goods by giving them another declaration.
@checks_result(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def nothing_stands_against_dropped_goods(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """A declaration that leaves a loaded truck without goods has no bad news that may concern that truck."""
    objection = dropped_objection(draft)
    if objection is None:
        return None
    ctx.detail = f"{objection}; replacing it needs a joint ruling (rule, with account and the reason data_error)"
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


# Rule 6: both sides rely on what has crossed, so neither may lower it alone.
@checks_result(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def what_crossed_stands(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """No less of any declaration counts as crossed than before. Only `rule` can lower or shift that."""
    ucr = _lowered_crossing(ctx, draft)
    if ucr is None:
        return None
    fields = "account" if draft.rules.ruling_states_account else "shares or goods_g"
    ctx.detail = f"less of {ucr} would count as crossed: that needs a joint ruling (rule, with {fields})"
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


def _lowered_crossing(ctx: Context, draft: MovementDraft) -> str | None:
    """Return a declaration, or goods of one, of which less counts as crossed in the draft than on record."""
    if crossed_at_ms(draft.plan, draft.before) is None:
        return None
    before = MovementDraft(draft.rules, ctx)
    # The receiving side's first weighing before unloading is the count, unless it contradicts the departure side's.
    is_first = not draft.before.count_is_final and draft.before.phase != ENDED
    is_weighing = is_first and ctx.payload.keys().isdisjoint(("shares", "declarations"))
    lots = {lot.ucr: lot for lot in draft.timeline.lots}
    for earlier in draft.before.lots:
        lot = lots[earlier.ucr]
        lost_g = final_booking(before, earlier)[1] - final_booking(draft, lot)[1]
        if lost_g > len(lots) and not is_weighing:  # a division rounds each lot by a gram
            return lot.ucr
        if code := shifted_item(draft, earlier, lot):
            return f"{code} in {lot.ucr}"
    return None


# Rule 5: a certificate would otherwise state what an officer has confirmed to be false.
@checks_result(Outcome.OTHER_STATEMENT_NEEDED)
def record_follows_what_is_confirmed(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """The record agrees with each finding that it confirms. Otherwise the rejection names the statement to send."""
    for each in draft.timeline.findings:
        if (each.verdict, each.answer_statement) == (CONFIRMED, draft.statement) and is_contradicted(draft, each):
            ctx.detail = f"finding {each.number} ({each.kind}): first send {FINDING_ROWS[each.kind].needs}"
            return Outcome.OTHER_STATEMENT_NEEDED
    return None


# Rule 3: without a limit, missing goods could be put down to the vehicle.
@checks_result(Outcome.OTHER_STATEMENT_NEEDED)
def vehicle_can_explain_it(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """The verdict `vehicle` answers only a difference of mass or tare, up to `vehicle_verdict_limit_g` in all."""
    limit_g, mark = draft.parameters.vehicle_verdict_limit_g, (OF_VEHICLE, draft.statement)
    answered = [each for each in draft.timeline.findings if (each.verdict, each.answer_statement) == mark]
    weighings = {each.statement for each in answered if each.kind == FindingKind.MASS}
    for each in answered:
        follows_from_mass = each.kind == FindingKind.EXCESS and each.statement in weighings
        change_g = 0 if follows_from_mass else claimed_change_g(draft, each)
        if change_g is None or abs(change_g) > limit_g:
            why = (
                "only a difference of mass or tare"
                if change_g is None
                else f"at most {limit_g} g, not {abs(change_g)} g"
            )
            ctx.detail = f"finding {each.number} ({each.kind}): the vehicle explains {why}; answer confirmed or misread"
            return Outcome.OTHER_STATEMENT_NEEDED
    return None


# "Imports": the part that stays behind could cross on another truck.
@checks_result(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def refused_goods_stay_together(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """Before the handover, it leaves at home no part of the goods of a truck that a refusal names."""
    number = partly_unloaded_refusal(draft)
    if number is None:
        return None
    advice = "answer any open finding first, end the trip, or let the importing side lift the refusal"
    ctx.detail = f"the import {number} refuses this load; {advice}"
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


# Rule 6: goods that are off the road, or start again, could be given a spare document.
@checks_result(Outcome.MOVEMENT_DOCUMENT_NOT_IN_FORCE)
def no_objection_is_left_behind(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """Before the crossing, no start is undone and no goods return to a trip while a document that they had on it is
    suspended, withdrawn or not recognised, or has a pending result or uncleared findings.
    """
    if draft.has_crossed:
        return None
    documents = documents_of_returning_goods(draft)
    if draft.timeline.phase == PLANNED != draft.before.phase:
        documents = [use.document for use in movement_documents(draft.working, draft.plan.mrn)]
    document = next((each for each in documents if is_objected_to(draft.working, each)), None)
    if document is None:
        return None
    remedy = "try again once customs have resolved that, or put these goods on a new trip"
    ctx.detail = f"{document} is stopped, or has findings or an awaited result; {remedy}"
    return Outcome.MOVEMENT_DOCUMENT_NOT_IN_FORCE


# "Room in a record": a flood must not push out or shut out what others have seen.
@checks_result(Outcome.SEAL_LIMIT_REACHED, Outcome.MOVEMENT_LIMIT_REACHED)
def lists_have_room(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """No more seals are in force than one reading can name. A firm has no more than its share of any list."""
    if len(draft.seals) > MAX_SEALS and len(seals_in_force(draft)) > MAX_SEALS:
        return Outcome.SEAL_LIMIT_REACHED
    if (name := overused_list(ctx, draft)) is None:
        return None
    ctx.detail = f"{draft.by} has used its share of this movement's {name}; tell an officer"
    return Outcome.MOVEMENT_LIMIT_REACHED


# "What a yard may send": the shares decide which documents the load needs.
@checks_result(Outcome.OFFICER_NEEDED)
def yard_keeps_customs_shares(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """A yard states no `shares` once customs has weighed, counted, amended or started the load."""
    if "shares" not in ctx.payload or not is_load_fixed(draft):
        return None
    ctx.detail = "shares: customs has checked this load, so an officer amends them"
    return Outcome.OFFICER_NEEDED


# Rule 3. It runs after every change, so that a fault in another rule cannot lose goods silently.
@checks_result(Outcome.ACCOUNT_UNBALANCED)
def account_balances(ctx: Context, draft: MovementDraft) -> Outcome | None:
    """What was loaded and gained equals what is on board, crossed, returned, destroyed, seized or lost."""
    ctx.detail = imbalance(draft)
    return None if ctx.detail is None else Outcome.ACCOUNT_UNBALANCED
