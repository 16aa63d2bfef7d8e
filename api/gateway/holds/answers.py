"""What this side's hold changes in the answers about a truck."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import LANE_TIMEOUT_S, read_for_lanes
from comity._api.gateway.holds.context import HoldContext
from comity._api.gateway.holds.delivery import TruckHoldOverview
from comity._api.gateway.holds.hold import HoldIndex, TruckHold, holds_lifted_by, stopping_names
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS
from comity._api.protocol.problems import Problem
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.answers import answerable
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.proofs.crossing_pass import parse_pass

_AMOUNTS = (FindingKind.MASS, FindingKind.TARE, FindingKind.QUANTITY, FindingKind.EXCESS)
# Longer than a call to a stalled storage, during whose outage passes are still issued.
_ANSWER_TIMEOUT_S = LANE_TIMEOUT_S + 1
HELD_HERE = "an officer of this side holds the truck"


def open_alarm_findings(record: Movement, authority: str) -> list[int]:
    """Return the numbers of the alarms' findings that a side has yet to answer."""
    findings = answerable(timeline_of(record), authority)
    return [finding.number for finding in findings if alarm_source(finding.kind, finding.seen)]


def _is_own_officer(context: HoldContext, caller: Principal) -> bool:
    return OFFICER in caller.roles and caller.authority == context.authority


async def truck_holds_seen_by(context: HoldContext, caller: Principal) -> TruckHoldOverview:
    """Only this side's officers learn what its lanes say, since that shows which lane would open for a held truck."""
    if _is_own_officer(context, caller):
        with suppress(Problem, StorageUnavailable):
            return (await read_for_lanes(context.board.hold_overview)).of_customs()
    with suppress(Problem):  # records stay readable, and the gateway's conditions tell of the outage
        return TruckHoldOverview(await context.board.holds.known())
    return TruckHoldOverview(HoldIndex())


def _hold_rows(holds: Sequence[TruckHold], record: Movement) -> list[dict[str, Any]]:
    last = timeline_of(record).undo
    lifted = {
        "resume": holds_lifted_by(holds, record),
        "undo": holds_lifted_by(holds, record, last.statement) if last else [],
    }
    return [hold.row() | {"lifted_by": [event for event in lifted if hold in lifted[event]]} for hold in holds]


def truck_hold_fields(
    context: HoldContext, caller: Principal, overview: TruckHoldOverview, record: Movement
) -> dict[str, Any]:
    """Return `hold`, `lane_stops` and `answer_first` of a record's description, where they apply."""
    fields: dict[str, Any] = {}
    authority = context.authority
    holds = overview.on(record)
    hold = next(iter(holds), None)
    if hold is not None:
        by = hold.by if caller.sees_all and caller.authority == authority else None
        fields["hold"] = {"authority": authority, "by": by, "since_ms": int(hold.at_s * 1000)}
        if _is_own_officer(context, caller):
            fields["hold"] |= overview.describe(holds) | {"holds": _hold_rows(holds, record)}
            if reasons := [*dict.fromkeys(each.reason for each in holds if each.reason)]:
                fields["hold"]["reasons"] = reasons
            if any(each.kind == "alarm" for each in holds):
                fields["hold"]["alarm"] = True
    stops = overview.stops_on([*stopping_names(record), *(ucr for ucr, _ in record.plan.declarations)])
    if stops and timeline_of(record).phase != CLOSED:
        fields["lane_stops"] = stops
    timeline = timeline_of(record)
    if OFFICER in caller.roles:
        findings = answerable(timeline, caller.authority)
        # Where only findings stop the truck, `resume` with a new seal is their answer.
        # It must neither book a loss nor confirm an alarm unasked.
        amounts = [finding.number for finding in findings if finding.kind in _AMOUNTS]
        alarms = open_alarm_findings(record, caller.authority)
        if hold is not None or HELD in timeline.flags:
            fields["answer_first"] = [finding.number for finding in findings]
        elif amounts or alarms:
            fields["answer_first"] = sorted(amounts + alarms)
    return fields


async def _require_current(context: HoldContext, log_size: int | None) -> None:
    if not await context.follower.is_current(_ANSWER_TIMEOUT_S, log_size):
        raise Problem("holds_not_current", retry_after_ms=DEFAULT_RETRY_AFTER_MS)


async def _has_hold(context: HoldContext, mrn: str) -> bool:
    overview = TruckHoldOverview(await context.board.holds.known())
    record = await context.trip(mrn) if overview.own.by_id else None
    return record is not None and bool(overview.on(record))


async def is_held(context: HoldContext, mrn: str) -> bool:
    """Return whether this side holds a trip. Raises Problem if that is not known."""
    await _require_current(context, None)
    return await _has_hold(context, mrn)


async def pass_unless_held(
    context: HoldContext, caller: Principal, mrn: str, fetch_pass: Callable[[str], Awaitable[bytes]]
) -> bytes:
    """Return a trip's pass. This side's customs lanes know its hold, and need the pass if that ends in an outage."""
    is_own_lane = caller.is_customs_lane and caller.authority == context.authority

    async def refuse_if_held() -> None:
        if not is_own_lane and await _has_hold(context, mrn):
            raise Problem("may_not_pass", HELD_HERE)

    await refuse_if_held()  # this needs neither the log nor the other side
    raw = await fetch_pass(mrn)
    await _require_current(context, parse_pass(raw).facts.size)
    await refuse_if_held()
    return raw
