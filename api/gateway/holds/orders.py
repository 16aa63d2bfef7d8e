"""Places and lifts holds on an officer's order, and previews a lift. The coroutines raise Problem."""

import asyncio
import secrets
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds import follower
from comity._api.gateway.holds.alarms import close_alarm
from comity._api.gateway.holds.context import HoldContext
from comity._api.gateway.holds.delivery import TruckHoldOverview
from comity._api.gateway.holds.hold import (
    TruckHold,
    holds_lifted_by,
    holds_naming,
    identifiers_of,
    kind_of_id,
    recall_in,
)
from comity._api.gateway.holds.listing import (
    LEDGER_TIMEOUT_S,
    TripFinder,
    has_note,
    is_held_for_alarm,
    remember_freed_trips,
    truck_rows,
)
from comity._api.gateway.models.lanes import HoldRequest, OrderRequest
from comity._api.gateway.upstream.recalls import find_recall
from comity._api.protocol.problems import Problem
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._contracts.queries.reliance import is_settled_row, recalled_row


async def give_order(context: HoldContext, given: OrderRequest, order: dict[str, Any], order_id: str) -> dict[str, Any]:
    """Carry out an order's part in the holds, leave the order for its lane if it has one, and return the receipt."""
    if given.order == "close_alarm":
        return await close_alarm(context, given, order, order_id)
    holds_plate = given.order == "hold" and not (given.terminal or given.movement)
    may_name_truck = holds_plate or given.order == "release"
    if given.unexpected or given.harmless or given.dry_run or (given.truck and not may_name_truck):
        raise Problem("bad_request", "truck, unexpected, harmless and dry_run: expected only with close_alarm")
    if holds_plate:
        await _hold_plate(context, order["by"], given, order_id)
        return {"id": order_id}
    if given.truck or not given.terminal:
        return await _lift_without_lane(context, given, order["by"], order_id)
    return await _order_lane(context, given, order, order_id)


async def _hold_plate(context: HoldContext, officer: str, given: OrderRequest, hold_id: str) -> None:
    try:
        plate = typed_vehicle(given.truck)
    except IdentifierError as error:
        raise Problem("bad_identifier", f"truck: {error}") from error
    await write_for_lanes(context.board.holds.place, hold_id, [plate], officer, reason=given.reason)


async def _lift_without_lane(context: HoldContext, given: OrderRequest, officer: str, order_id: str) -> dict[str, Any]:
    """Lift the holds that an officer has reviewed, or those of alarms on one name, such as a mistyped plate."""
    board = context.board
    holds = (await read_for_lanes(board.hold_overview)).holds
    if given.holds:
        holds = [hold for hold in holds if hold.id in given.holds]
        if not holds and not await read_for_lanes(board.holds.lifted_among, given.holds):
            raise Problem("not_found", "holds: none of these is in force")
    else:
        holds = [hold for hold in holds if hold.kind == "alarm" and given.truck in hold.names]
        if not holds:
            raise Problem("not_found", f"no alarm holds {given.truck!r:.60}")
    await _refuse_unsettled(context, holds, is_confirmed=given.unsettled)
    receipt = {"id": ""}
    # A repetition must not lift the holds of a newer alarm.
    lift = partial(board.holds.lift, [hold.lift_id for hold in holds], officer, given.reason, holds)
    await write_for_lanes(board.once, order_id, officer, receipt, lift)
    return receipt


async def _order_lane(
    context: HoldContext, given: OrderRequest, order: dict[str, Any], order_id: str
) -> dict[str, Any]:
    board, receipt = context.board, {"id": order_id}
    truck = await read_for_lanes(board.truck, given.terminal, given.lane, given.visit)
    concerns_truck = truck is not None and truck["orders"] and given.movement in ("", truck["movement"])
    names: list[Sequence[str]] = []
    hold_ids: list[str] = []
    holds: list[TruckHold] = []
    if truck and concerns_truck and given.order == "hold":
        # A report need not give `hold_names`. A lane that may not read the record names only its cameras' readings.
        reported = truck.get("hold_names") or [[truck["movement"]]]
        names = [[*dict.fromkeys((*each, truck["vehicle"]))] for each in reported]
    elif truck and concerns_truck and given.order == "release":
        holds = (await read_for_lanes(board.hold_overview)).holds
        hold_ids = _released_ids(holds, truck, given.holds, await _names_on_record(context, given.movement))
        lifted = [hold for hold in holds if hold.lift_id in hold_ids]
        await _refuse_unsettled(context, lifted, is_confirmed=given.unsettled)

    def change_holds() -> None:
        for number, each in enumerate(names):
            board.holds.place(f"{order_id}-{number}", each, order["by"], reason=given.reason)
        board.holds.lift(hold_ids, order["by"], given.reason, holds)

    change = change_holds if given.order in ("hold", "release") else None
    await write_for_lanes(board.order, given.terminal, given.lane, order, receipt, change)
    return receipt


def _released_ids(
    holds: Sequence[TruckHold], truck: Mapping[str, Any], chosen: Collection[str] | None, on_record: Sequence[str]
) -> list[str]:
    """Return the `lift_id` of each hold that the order `release` lifts from the truck in a lane."""
    known_as = [truck["movement"], truck["vehicle"]]
    listed = truck.get("holds")
    if listed is None:
        listed = [hold.id for hold in holds_naming(holds, known_as)]
    listed = [hold_id for hold_id in listed if chosen is None or hold_id in chosen]
    # The terminal chose those ids, so the hold of a movement or an alarm is lifted only if the officer saw it.
    read = truck["read"]
    seen = [*known_as, *on_record, read["vehicle"], read.get("trailer", ""), *read.get("containers", ())]
    candidates = [hold for hold in holds if hold.id in listed]
    shown = holds_naming(candidates, seen)
    hold_ids = [hold.lift_id for hold in candidates if hold in shown or not (hold.movement or hold.kind == "alarm")]
    # Without its names, the lift of an alarm's hold could not become a task, and a recall's could not be checked.
    known = {hold.id for hold in candidates}
    return hold_ids + [hold_id for hold_id in listed if hold_id not in known and kind_of_id(hold_id) == "officer"]


async def _names_on_record(context: HoldContext, mrn: str) -> list[str]:
    with suppress(Problem):  # a hold can be lifted without the ledger
        trip = await context.trip(mrn) if mrn else None
        return identifiers_of(trip) if trip else []
    return []


async def set_hold(context: HoldContext, trip: Movement, wanted: HoldRequest, officer: str) -> None:
    """Hold a trip, or lift all its holds."""
    store = context.board.holds
    if wanted.held and (recall_id := wanted.recall or recall_in(wanted.reason)):
        recall = await find_recall(context.pool, bytes.fromhex(recall_id))
        await write_for_lanes(store.place_for_recall, recall.facts, trip, officer)
    elif wanted.held:
        await write_for_lanes(store.place, secrets.token_hex(8), identifiers_of(trip), officer, wanted.reason)
    else:
        holds = (await read_for_lanes(context.board.hold_overview)).on(trip)
        await _refuse_unsettled(context, holds, is_confirmed=wanted.unsettled)
        await write_for_lanes(store.lift, [hold.lift_id for hold in holds], officer, wanted.reason, holds)
        await remember_freed_trips(context)


async def record_review(context: HoldContext, officer: str, unreviewed_ms: int) -> None:
    # A time in the future would cover the holds of the next loss too.
    until_s = min(unreviewed_ms / 1000, context.access.now_s)
    await write_for_lanes(context.board.holds.record_review, officer, until_s)


# ---- the holds of recalls


async def _is_settled(context: HoldContext, hold: TruckHold) -> bool:
    """A hold is placed before its crossing's note, so an open recall is unsettled even without that note."""
    if not hold.recall:  # only a lane has reported it
        return False
    try:
        recall = await find_recall(context.pool, bytes.fromhex(hold.recall))
    except Problem as problem:
        if problem.code != "not_found":
            raise
        return True  # in a hold that release 0.12.0 stored, any reason could cite a recall
    trip = await context.trip(hold.movement)
    row = recalled_row(trip, recall.id, recall.facts["authority"], recall.facts["signer"]) if trip else None
    return is_settled_row(row) if row else not recall.facts["open"]


async def _unsettled(context: HoldContext, holds: Sequence[TruckHold]) -> list[TruckHold]:
    """Return the holds of recalls whose crossings are not known to be settled."""
    unsettled = [hold for hold in holds if hold.kind == "recall"]
    with suppress(Problem, TimeoutError):
        async with asyncio.timeout(LEDGER_TIMEOUT_S):
            for hold in [*unsettled]:
                if await _is_settled(context, hold):
                    unsettled.remove(hold)
    return unsettled


async def _refuse_unsettled(context: HoldContext, holds: Sequence[TruckHold], *, is_confirmed: bool) -> None:
    if not is_confirmed and (unsettled := await _unsettled(context, holds)):
        advice = "settle its crossing first, or lift only the other holds, or say `unsettled`"
        raise Problem("recall_unsettled", f"a recall holds {unsettled[0].movement}, so nothing was lifted: {advice}")


# ---- the preview


def _choice_of(hold: TruckHold, holds: Sequence[TruckHold], alarm_count: int) -> str:
    """Return the id of the first hold that the same decision has placed."""
    # Closing an alarm and confirming its finding each place holds, perhaps through two officers.
    if hold.kind == "alarm" and alarm_count == 1:
        return next(each.id for each in holds if each.kind == "alarm")
    alike = [each for each in holds if (each.by, each.kind, each.recall) == (hold.by, hold.kind, hold.recall)]
    # An order at a lane holds at once, and a second one adds the reason.
    first_reason = next((each.reason for each in alike if each.reason), "")
    return next(each.id for each in alike if (each.reason or first_reason) == (hold.reason or first_reason))


async def _needs_note(
    context: HoldContext, overview: TruckHoldOverview, trip: Movement, lifted: Collection[str], officer: str
) -> bool:
    """Return whether the list of holds would ask for a note on a trip after this lift."""
    if is_held_for_alarm(overview, trip, lifted):
        return False
    alarms = [hold for hold in overview.on(trip) if hold.kind == "alarm" and hold.lift_id in lifted]
    with suppress(Problem, OSError):  # a hold can be lifted without the ledger
        return not all([await has_note(context, trip, hold, officer, context.access.now_s) for hold in alarms])
    return True


async def preview_lift(context: HoldContext, mrn: str, hold_ids: Collection[str], officer: str) -> dict[str, Any]:
    """Return the `LiftPreview` of some holds, and of all those on a trip."""
    is_current = await context.follower.is_current(follower.CATCH_UP_TIMEOUT_S)
    overview = await read_for_lanes(context.board.hold_overview)
    finder = TripFinder(context)
    holds = {hold.lift_id: hold for hold in overview.holds if hold.id in hold_ids or mrn in hold.names}
    try:
        async with asyncio.timeout(LEDGER_TIMEOUT_S):
            for trip in await finder.load([mrn] if mrn else []):
                holds |= {hold.lift_id: hold for hold in overview.on(trip)}
            await finder.trips_of([*holds.values()])
    except Problem, OSError:
        finder.is_complete = False
    chosen = [*holds.values()]
    unsettled = {hold.id for hold in await _unsettled(context, chosen)}
    trips = {trip.plan.mrn: trip for trip in finder.found_for(chosen)}
    findings = (finding for trip in trips.values() for finding in timeline_of(trip).findings)
    alarm_count = sum(bool(alarm_source(finding.kind, finding.seen)) for finding in findings)
    choices = {hold.id: _choice_of(hold, chosen, alarm_count) for hold in chosen}
    rows = truck_rows(context, overview.narrowed(holds), trips.values())
    for row in rows:
        held_trip = trips.get(row["movement"])
        stopping = overview.on(held_trip) if held_trip else overview.naming([row["movement"], *row["names"]])
        row["staying"] = [hold.row() for hold in stopping if hold.lift_id not in holds]
        row["needs_note"] = bool(row["movement"]) and any(hold["alarm"] for hold in row["holds"])
        if held_trip and row["needs_note"]:
            row["needs_note"] = await _needs_note(context, overview, held_trip, holds, officer)
        signed = {choices[hold.id] for hold in chosen if hold.entry and hold.movement == row["movement"]}
        resumable = {hold.id for hold in holds_lifted_by(stopping, held_trip)} if held_trip else set()
        for hold in row["holds"]:
            state = "unsettled" if hold["id"] in unsettled else "settled"
            hold["recall_state"] = state if hold["kind"] == "recall" else None
            hold["choice"] = choices[hold["id"]]
            hold["needs_resume"] = row["on_ledger"] and hold["choice"] in signed
            hold["lifted_by_resume"] = hold["id"] in resumable
    return {"trucks": rows, "complete": finder.is_complete and is_current, "current": is_current}
