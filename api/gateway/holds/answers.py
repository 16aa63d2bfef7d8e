"""What this side's hold changes in the answers about a truck."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.gateway.holds.delivery import TruckHoldOverview
from comity._api.gateway.holds.hold import TruckHold, holds_lifted_by, holds_naming, stopping_names
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.protocol.problems import Problem
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.rules.answers import answerable
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.machine import OFFICER

_AMOUNTS = (FindingKind.MASS, FindingKind.TARE, FindingKind.QUANTITY, FindingKind.EXCESS)
HELD_HERE = "an officer of this side holds the truck"


def holds_on(holds: Sequence[TruckHold], record: Movement) -> list[TruckHold]:
    """Return the holds on a movement."""
    return holds_naming(holds, stopping_names(record)) if holds else []


def hold_on(holds: Sequence[TruckHold], record: Movement) -> TruckHold | None:
    return next(iter(holds_on(holds, record)), None)


def open_alarm_findings(record: Movement, authority: str) -> list[int]:
    """Return the numbers of the alarms' findings that a side has yet to answer."""
    findings = answerable(timeline_of(record), authority)
    return [finding.number for finding in findings if alarm_source(finding.kind, finding.seen)]


def _is_own_officer(gateway: Gateway, caller: Principal) -> bool:
    return OFFICER in caller.roles and caller.authority == gateway.config.authority


async def truck_holds_seen_by(gateway: Gateway, caller: Principal) -> TruckHoldOverview:
    """Only this side's officers learn what its lanes say, since that shows which lane would open for a held truck."""
    if _is_own_officer(gateway, caller):
        with suppress(Problem, StorageUnavailable):
            return (await read_for_lanes(gateway.lane_board.hold_overview)).of_customs()
    with suppress(Problem):  # records stay readable, and the gateway's conditions tell of the outage
        return TruckHoldOverview(await gateway.lane_board.holds.known())
    return TruckHoldOverview([])


def _hold_rows(holds: Sequence[TruckHold], record: Movement) -> list[dict[str, Any]]:
    last = timeline_of(record).undo
    lifted = {
        "resume": holds_lifted_by(holds, record),
        "undo": holds_lifted_by(holds, record, last.statement) if last else [],
    }
    return [hold.row() | {"lifted_by": [event for event in lifted if hold in lifted[event]]} for hold in holds]


def truck_hold_fields(
    gateway: Gateway, caller: Principal, overview: TruckHoldOverview, record: Movement
) -> dict[str, Any]:
    """Return `hold`, `lane_stops` and `answer_first` of a record's description, where they apply."""
    fields: dict[str, Any] = {}
    authority = gateway.config.authority
    hold = hold_on(overview.holds, record)
    if hold is not None:
        by = hold.by if caller.sees_all and caller.authority == authority else None
        fields["hold"] = {"authority": authority, "by": by, "since_ms": int(hold.at_s * 1000)}
        if _is_own_officer(gateway, caller):
            holds = holds_on(overview.holds, record)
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


async def refuse_pass_if_held(gateway: Gateway, caller: Principal, mrn: str) -> None:
    """This side's customs lanes know the hold, and need the pass in case it is lifted during an outage."""
    if caller.is_customs_lane and caller.authority == gateway.config.authority:
        return
    holds = await gateway.lane_board.holds.known()
    if not holds:
        return
    record = await evaluate(gateway, lambda working, _: load_movement(working, mrn))
    if record is not None and hold_on(holds, record):
        raise Problem("may_not_pass", HELD_HERE)
