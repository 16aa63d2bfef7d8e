"""The conditions that a joint ruling must meet: it must be possible, current, and consistent in itself."""

from collections.abc import Iterator
from functools import cache
from itertools import pairwise

from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.payloads.events import RULED_TIMES
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.bookings import is_unweighed
from comity._contracts.escort.rules.draft import Terms, is_late
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.mass import imbalance
from comity._contracts.escort.rules.ruled_account import MASS_FIELDS, ImpossibleAccount
from comity._contracts.escort.rules.rulings import (
    BEFORE_CROSSING,
    apply_entry,
    begin_ruling,
    last_decided_ms,
    proposal_of,
    ruled_crossing_ms,
    ruled_entries,
    sign,
)
from comity._contracts.escort.timeline import MISREAD
from comity._contracts.escort.versions import Rules
from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of

# How long before its plan a movement may be ruled to have happened.
MAX_BACKDATING_MS = 90 * 86_400_000


# Rules 1 and 3 bind both sides together too: custody needs ordered times, and the account a mass.
@refuses(Outcome.RULING_MOVEMENT_INVALID, Outcome.RULING_TIMES_IMPOSSIBLE, Outcome.WEIGHING_MISSING)
def ruling_is_possible(ctx: Context) -> Outcome | None:
    """Each movement is named once and runs between these authorities. Its times are past and in order, and the mass
    of goods that crossed is known.
    """
    sides, named = {ctx.record.plan.departure, ctx.record.plan.destination}, set()
    for record, entry in ruled_entries(ctx):
        mrn = entry.get("mrn", ctx.statement.sub)
        ctx.detail = f"movement {mrn}"
        if record is None or mrn in named or {record.plan.departure, record.plan.destination} != sides:
            return Outcome.RULING_MOVEMENT_INVALID
        named.add(mrn)
        if not _are_in_order(ctx, record, entry):
            return Outcome.RULING_TIMES_IMPOSSIBLE
        crosses = ruled_crossing_ms(ctx.payload, record, entry) is not None
        if "goods_g" not in entry and "account" not in entry and crosses and is_unweighed(timeline_of(record)):
            return Outcome.WEIGHING_MISSING
    return None


def _are_in_order(ctx: Context, record: Movement, entry: Terms) -> bool:
    times = [entry[name] for name in RULED_TIMES if name in entry]
    if "truck_at_border_ms" in entry and "gate_at_border_ms" in entry:  # either may report first
        first = int("started_ms" in entry)
        times[first : first + 2] = sorted(times[first : first + 2])
    result, latest_ms = ctx.payload["result"], ctx.time_ms + ctx.parameters.iat_skew_soft_s * 1000
    times = [record.plan.planned_ms - MAX_BACKDATING_MS, *times, entry["happened_ms"], latest_ms]
    beyond = {"departing": ("handed_over_ms", "arrived_ms"), "handed_over": ("arrived_ms",)}.get(result, ())
    return not any(name in entry for name in beyond) and all(one <= other for one, other in pairwise(times))


# "Joint rulings": a delayed signature must not overrule a decision that its signer never saw.
@refuses(Outcome.DECISION_BEFORE_STOP)
def signature_is_current(ctx: Context) -> Outcome | None:
    """It was signed after the last decision about each of its movements, if it is older than `iat_skew_soft_s`."""
    signed_ms = ctx.statement.iat_s * 1000
    stale = is_late(ctx) and any(signed_ms < last_decided_ms(record) for record, _ in ruled_entries(ctx))
    return Outcome.DECISION_BEFORE_STOP if stale else None


@cache
def first_signature_counts(rules: Rules) -> Guard:
    # "A withdrawn signer": a side must not be bound by an officer whom it no longer trusts.
    @refuses(Outcome.RULING_SIGNATURE_VOID, Outcome.RULING_SIGNER_SUSPENDED)
    def first_signature_counts(ctx: Context) -> Outcome | None:
        """If it completes a ruling, the first signer has not since had a key revoked or lost the role, and is not
        suspended.
        """
        records = [record for record, _ in ruled_entries(ctx)]
        signatures = sign(begin_ruling(rules, ctx, ctx.record), records)  # this draft is never committed
        if signatures is None:
            return None
        first = signatures[0]
        withdrawal = withdrawal_of(ctx.working, first.by, first.recorded_ms)
        if withdrawal is None:
            return None
        ctx.detail = f"{withdrawal} ({first.by})"
        return Outcome.RULING_SIGNER_SUSPENDED if withdrawal is Withdrawal.SUSPENDED else Outcome.RULING_SIGNATURE_VOID

    return first_signature_counts


# Rule 2 is judged at the time of crossing, so a convenient time could hide a breach.
@refuses(Outcome.RULING_CONTRADICTS_RECORD)
def ruling_agrees_with_the_record(ctx: Context) -> Outcome | None:
    """The time of each crossing fits what was reported at the border, unless the ruling restates or denies that."""
    for record, entry in ruled_entries(ctx):
        crossed_ms = ruled_crossing_ms(ctx.payload, record, entry)
        if crossed_ms is None:
            continue
        for what, statement, happened_ms in _contradictions(ctx, record, entry, crossed_ms):
            if statement not in entry.get("denies", ()):
                by = f" (statement {statement.hex()})" if statement else ""
                ctx.detail = f"movement {record.plan.mrn}: {what} at {happened_ms}{by}, but handed over at {crossed_ms}"
                return Outcome.RULING_CONTRADICTS_RECORD
    return None


def _contradictions(
    ctx: Context, record: Movement, entry: Terms, crossed_ms: int
) -> Iterator[tuple[str, bytes | None, int]]:
    """Yield what the record has on the wrong side of a crossing at this time, beyond the tolerance of clocks."""
    timeline, skew_ms = timeline_of(record), ctx.parameters.iat_skew_soft_s * 1000
    for step in timeline.steps:
        too_late = step.what in BEFORE_CROSSING and step.happened_ms > crossed_ms + skew_ms
        too_early = step.what == StepKind.ARRIVED and step.happened_ms < crossed_ms - skew_ms
        if (too_late or too_early) and not step.void and f"{step.what}_ms" not in entry:
            yield step.what, step.statement, step.happened_ms
    if crossed_at_ms(record.plan, timeline) is None:
        weighings = [each for each in timeline.readings if each.event == "read" and each.mass_g is not None]
        for weighing in [each for each in weighings if each.authority == record.plan.departure][-1:]:
            if weighing.happened_ms > crossed_ms + skew_ms:
                yield "weighed by the departure side", weighing.statement, weighing.happened_ms
    for each in timeline.open_findings() if ctx.payload.get("verdict") != MISREAD else ():
        is_abroad = each.kind == FindingKind.OUT_OF_PLACE and each.authority == record.plan.destination
        if is_abroad and each.happened_ms < crossed_ms - skew_ms:
            yield each.kind, each.statement, each.happened_ms


def ruled_account_balances(rules: Rules) -> Guard:
    # Rule 3: a ruling may move goods within the account, but not make them vanish.
    @refuses(Outcome.GOODS_NOT_ABOARD, Outcome.ACCOUNT_UNBALANCED)
    def ruled_account_balances(ctx: Context) -> Outcome | None:
        """The goods that it names can be where it says, and add up to what was loaded and gained."""
        entries, own = ruled_entries(ctx), begin_ruling(rules, ctx, ctx.record)
        # The first signature decides which findings are judged, so the trial must have the real one.
        signatures = sign(own, [record for record, _ in entries]) or (proposal_of(own),)
        for record, entry in entries:
            draft = begin_ruling(rules, ctx, record)
            if not draft.timeline.open_findings() and MASS_FIELDS.isdisjoint(entry):
                continue
            try:  # this draft is never committed
                apply_entry(draft, entry, signatures, draft.plan.mrn)
                if (detail := imbalance(draft)) is not None:
                    raise ImpossibleAccount(detail, Outcome.ACCOUNT_UNBALANCED)
            except ImpossibleAccount as error:
                ctx.detail = f"movement {record.plan.mrn}: {error}"
                return error.outcome
        return None

    return ruled_account_balances
