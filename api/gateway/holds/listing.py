"""Lists this side's holds by truck, their lifts, and the lifts that the ledger does not have yet."""

import asyncio
import math
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from typing import Any, Final

import structlog

from comity._api.gateway.files.storage.threads import in_storage_thread, read_for_lanes
from comity._api.gateway.holds import follower
from comity._api.gateway.holds.answers import open_alarm_findings
from comity._api.gateway.holds.context import HoldContext
from comity._api.gateway.holds.delivery import LaneHolds, TruckHoldOverview
from comity._api.gateway.holds.hold import LiftRecord, TruckHold, holds_naming, identifiers_of, names_since
from comity._api.gateway.upstream.current_movements import CurrentMovementSource
from comity._api.gateway.upstream.plates import plates_meant
from comity._api.protocol.problems import Problem
from comity._contracts.escort.alarms import alarm_source, alarm_state
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import CLOSED, HELD
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.note_roles import lifter_in
from comity._contracts.queries.search import fold

# Officers must see the holds even if the validators give no answer.
LEDGER_TIMEOUT_S: Final = 5.0
_NAMES_AT_ONCE: Final = 8
# How far the ledger's clock may be behind the gateway's before a note must be signed again.
_CLOCK_SKEW_S: Final = 60.0

log = structlog.get_logger("comity.api.gateway.holds.listing")


class TripFinder:
    """Finds the trips that holds may concern, and asks for each name once. `load` raises Problem."""

    def __init__(self, context: HoldContext) -> None:
        self._context = context
        self._source = CurrentMovementSource(context.pool)
        self._found: dict[str, list[Movement]] = {}
        self.is_complete = True

    async def trips_of(self, holds: Sequence[TruckHold]) -> list[Movement]:
        mrns = {hold.movement for hold in holds}
        names = {name for hold in holds for name in hold.shown_names}
        missing = sorted(names - self._found.keys())
        for start in range(0, len(missing), _NAMES_AT_ONCE):
            batch = missing[start : start + _NAMES_AT_ONCE]
            await asyncio.gather(*(self._look_up(name, is_mrn=name in mrns) for name in batch))
        return self.found_for(holds)

    def found_for(self, holds: Sequence[TruckHold]) -> list[Movement]:
        """Return the trips that have been found so far."""
        names = sorted({name for hold in holds for name in hold.shown_names})
        return [*{trip.plan.mrn: trip for name in names for trip in self._found.get(name, ())}.values()]

    async def _look_up(self, name: str, *, is_mrn: bool) -> None:
        try:
            self._found[name] = await (self.load([name]) if is_mrn else self._using(name))
        except Exception as error:  # one unreadable record must not hide the other trucks
            self.is_complete = False
            if not isinstance(error, Problem | OSError):
                log.exception("held_trip_not_read")

    async def load(self, mrns: Iterable[str]) -> list[Movement]:
        return await self._decode([movement_key(mrn) for mrn in mrns])

    async def _using(self, name: str) -> list[Movement]:
        spellings = {name}
        keys: set[str] = set()
        try:
            if name.startswith("CN/") and name.isascii():
                spellings.update(await plates_meant(self._context.pool, name.removeprefix("CN/")))
            for spelling in spellings:
                matches = await self._source.find("vehicle" if "/" in name else "container", spelling, b"", 0)
                keys.update(match.key for match in matches.found)
        except Problem as problem:
            if problem.code not in ("not_found", "bad_request", "bad_identifier"):  # a camera may read anything
                raise
        return await self._decode(sorted(key for key in keys if key.startswith(movement_key(""))))

    async def _decode(self, keys: list[str]) -> list[Movement]:
        stored = await self._context.pool.records(keys) if keys else {}
        trips = self._context.unreadable.map(stored, decode_movement)
        self.is_complete &= len(trips) == len(stored)
        return [*trips.values()]


def _alarm_states(trip: Movement) -> set[str]:
    findings = timeline_of(trip).findings
    return {alarm_state(finding.verdict) for finding in findings if alarm_source(finding.kind, finding.seen)}


def _worst_alarm(trip: Movement) -> str | None:
    states = _alarm_states(trip)
    return next((state for state in ("confirmed", "open", "dismissed") if state in states), None)


def _truck_row(
    authority: str, overview: TruckHoldOverview, holds: Sequence[TruckHold], trip: Movement | None
) -> dict[str, Any]:
    mrn = trip.plan.mrn if trip else holds[0].movement
    names = [*(identifiers_of(trip) if trip else ()), *(name for hold in holds for name in hold.shown_names)]
    return {
        "movement": mrn,
        "names": [name for name in dict.fromkeys(names) if name != mrn],
        "holds": [hold.row() for hold in holds],
        "alarm": _worst_alarm(trip) if trip else None,
        "open_alarms": open_alarm_findings(trip, authority) if trip else [],
        "on_ledger": trip is not None and HELD in timeline_of(trip).flags,
        **overview.describe(holds),
    }


def truck_rows(context: HoldContext, overview: TruckHoldOverview, trips: Iterable[Movement]) -> list[dict[str, Any]]:
    """Return a row for each held trip, and one for each other name. Alarms come first, and then the oldest."""
    authority = context.authority
    rows = []
    listed: set[str] = set()
    for trip in trips:
        with context.unreadable.skipping(movement_key(trip.plan.mrn)):
            if holds := overview.on(trip):
                rows.append(_truck_row(authority, overview, holds, trip))
                listed.update(hold.lift_id for hold in holds)
    without_trip = defaultdict(list)
    for hold in overview.holds:
        if hold.lift_id not in listed:
            without_trip[tuple(hold.names)].append(hold)
    rows += [_truck_row(authority, overview, holds, None) for holds in without_trip.values()]
    return sorted(rows, key=lambda row: (not any(hold["alarm"] for hold in row["holds"]), row["holds"][0]["since_ms"]))


def _lift_row(lifts: Sequence[LiftRecord]) -> dict[str, Any]:
    last = lifts[-1]
    holds = [lift.hold.row() for lift in lifts if lift.hold]
    return {"by": last.by, "lifted_ms": int(last.at_s * 1000), "reason": last.reason, "lane": last.lane, "holds": holds}


def _alarm_holds_on_trips(lifts: Iterable[LiftRecord]) -> list[TruckHold]:
    return [hold for lift in lifts if (hold := lift.hold) and hold.movement and hold.kind == "alarm"]


def _common_alarm(trips: Iterable[Movement]) -> str | None:
    """A hold does not name its finding, so its answer is known only if all alarms have the same."""
    states = {state for trip in trips for state in _alarm_states(trip)}
    return states.pop() if len(states) == 1 else None


async def _lift_rows(context: HoldContext, lifts: Sequence[LiftRecord]) -> list[dict[str, Any]]:
    """Return one row for the holds that were lifted together."""
    together = defaultdict(list)
    for lift in lifts:
        together[lift.at_s, lift.by, lift.reason, lift.lane].append(lift)
    finder = TripFinder(context)
    with suppress(Problem, OSError):  # the lifts are listed even without their alarms' answers
        async with asyncio.timeout(LEDGER_TIMEOUT_S):
            await finder.trips_of(_alarm_holds_on_trips(lifts))
    rows = []
    for key in sorted(together, reverse=True):
        trips = finder.found_for(_alarm_holds_on_trips(together[key]))
        rows.append(_lift_row(together[key]) | {"alarm": _common_alarm(trips)})
    return rows


def _was_freed(trip: Movement, hold: TruckHold, lift: LiftRecord) -> bool:
    if trip.plan.mrn in hold.names:
        return True
    had_ended = timeline_of(trip).phase == CLOSED and trip.since_ms <= hold.at_s * 1000
    was_planned = trip.plan.planned_ms <= lift.at_s * 1000
    # A lane's lift has the time of its report, which may come long after the truck has left.
    earliest_s = hold.at_s if lift.lane else lift.at_s
    names = names_since(trip, int(earliest_s * 1000))
    return was_planned and not had_ended and bool(holds_naming([hold], names))


async def has_note(context: HoldContext, trip: Movement, hold: TruckHold, lifter: str, lifted_s: float) -> bool:
    """Return whether a trip has the note of this lift, or of the lifter's earlier lift for the same alarm.

    The note of an earlier alarm does not count, nor a program's, nor one that names somebody else.
    """
    recorded_ms = [
        note.recorded_ms
        for note in timeline_of(trip).notes
        if note.authority == context.authority
        and note.recorded_ms >= min(hold.at_s, lifted_s) * 1000
        and lifter_in(note._asdict()) == lifter
        and OFFICER in await context.access.roles_of(note.by)
    ]
    if not recorded_ms:
        return False
    lifts = await in_storage_thread(context.board.holds.lifts, context.access.now_s - hold.at_s + _CLOCK_SKEW_S)
    for lift in lifts:
        if lift.by == lifter and lift.hold and (lift.hold.by, lift.hold.at_s) == (hold.by, hold.at_s):
            lifted_s = min(lifted_s, lift.at_s)
    return max(recorded_ms) >= (lifted_s - _CLOCK_SKEW_S) * 1000


def is_held_for_alarm(overview: TruckHoldOverview, trip: Movement, lifted: Collection[str] = ()) -> bool:
    """Return whether an alarm holds a trip, apart from the `lifted` holds. Then the note of a lift would be untrue."""
    return any(hold.kind == "alarm" and hold.lift_id not in lifted for hold in overview.of_customs().on(trip))


async def _unrecorded_rows(
    context: HoldContext, finder: TripFinder, overview: TruckHoldOverview
) -> list[dict[str, Any]]:
    """Return the notes that are due, and end the tasks whose notes the ledger has."""
    store = context.board.holds
    due = defaultdict(list)
    for lift in await in_storage_thread(store.unrecorded):
        if (hold := lift.hold) is None:
            continue
        if lift.trips:
            trips = await finder.load(lift.trips)
        else:
            trips = [trip for trip in await finder.trips_of([hold]) if _was_freed(trip, hold, lift)]
        trips = [trip for trip in trips if not await has_note(context, trip, hold, lift.by, lift.at_s)]
        mrns = sorted(trip.plan.mrn for trip in trips)
        if finder.is_complete and (not mrns or mrns != lift.trips):
            await in_storage_thread(store.set_trips_without_note, lift.name, mrns)
        for trip in trips:
            # A lane that has lifted a hold opens for the truck, although the gateway still holds it.
            if lift.lane or not is_held_for_alarm(overview, trip):
                due[trip.plan.mrn, trip.vehicle, lift.by].append(lift)
    return [{"movement": mrn, "vehicle": vehicle, **_lift_row(each)} for (mrn, vehicle, _), each in due.items()]


async def remember_freed_trips(context: HoldContext) -> None:
    """Store which trips a lift has freed, before they change their plates. In an outage, the list does it later."""
    with suppress(Problem, OSError):
        async with asyncio.timeout(LEDGER_TIMEOUT_S):
            await _unrecorded_rows(context, TripFinder(context), await read_for_lanes(context.board.hold_overview))


def _matches(row: dict[str, Any], text: str) -> bool:
    names = [row.get("movement", ""), *row.get("names", ()), *(name for hold in row["holds"] for name in hold["names"])]
    return any(fold(text) in fold(name) for name in names)


def _matching_stops(lanes: Iterable[LaneHolds], text: str) -> list[dict[str, Any]]:
    rows = []
    for lane in lanes:
        stops = [stop for stop in lane.stops if stop["name"] == "all" or fold(text) in fold(stop["name"])]
        if stops or lane.unlisted_stops:
            row = {"terminal": lane.terminal, "lane": lane.lane, "silent": lane.is_silent}
            rows.append(row | {"stops": stops, "unlisted": lane.unlisted_stops})
    return rows


async def list_holds(context: HoldContext, q: str, lifted_days: int) -> dict[str, Any]:
    """Return the `TruckHoldList`."""
    is_current = await context.follower.is_current(follower.CATCH_UP_TIMEOUT_S)
    overview = await read_for_lanes(context.board.hold_overview)
    unreviewed = await read_for_lanes(context.board.holds.unreviewed, overview.holds)
    lifts = await in_storage_thread(context.board.holds.lifts, lifted_days * 86_400) if lifted_days else []
    finder = TripFinder(context)
    unrecorded = []
    try:
        async with asyncio.timeout(LEDGER_TIMEOUT_S):
            # Holds are listed even without their trips, so the tasks get the time first.
            unrecorded = await _unrecorded_rows(context, finder, overview)
            await finder.trips_of(overview.holds)
    except Problem, OSError:
        finder.is_complete = False
    lists = {
        "trucks": truck_rows(context, overview, finder.found_for(overview.holds)),
        "unrecorded": unrecorded,
        "lifted": await _lift_rows(context, lifts),
    }
    found = {name: [row for row in rows if _matches(row, q)] for name, rows in lists.items()}
    found["lane_stops"] = _matching_stops(overview.lanes, q)
    # A hold that is restored after this answer is not covered by its review.
    unreviewed_ms = max((math.ceil(hold.restored_s * 1000) for hold in unreviewed), default=None)
    marks = {"complete": finder.is_complete and is_current, "current": is_current, "unreviewed_ms": unreviewed_ms}
    return found | marks
