"""Finds the trips that final statements have ended, among those that a listener may see.

An ending does not carry its statement: a ruling on a list of movements names other firms' trips.
"""

from collections.abc import AsyncIterator, Sequence
from functools import partial

from comity._api.gateway.access.listener import Listener
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.trip_requests import may_see_reference
from comity._api.gateway.upstream.feed import FeedEntry
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.kernel.trip_references import reference_of
from comity._contracts.queries.endings import endings_of, has_ended, possibly_ended
from comity._contracts.verdict.movement import summarise
from comity._contracts.view_types.common import EndingView, TripEventView


async def ending_events(
    gateway: Gateway, subject: str, listener: Listener, entries: Sequence[FeedEntry]
) -> AsyncIterator[list[EndingView]]:
    """Yield each entry's endings in the order of their MRNs. With `subject`, only that movement's."""
    for entry in entries:
        state = entry.states[0][1] if entry.states else None
        mrns = [each for each in possibly_ended(entry.statement, state) if subject in ("", each)]
        caller = await listener.current()
        may_see = partial(gateway.access.may_see_record, caller, "escort", index=entry.index)
        keys = [movement_key(each) for each in mrns if await may_see(each)]
        raws = await gateway.pool.records(keys)
        yield list(filter(None, (_ending(decode_movement(raws[key]), entry, caller) for key in keys if key in raws)))


def trip_event(record: Movement, entry: FeedEntry, caller: Principal) -> TripEventView:
    reference = reference_of(timeline_of(record).supplement.request) or None
    return {
        "id": f"{entry.index}-{record.plan.mrn}",
        "index": entry.index,
        "block_time_ms": entry.block_time_ms,
        "mrn": record.plan.mrn,
        "vehicle": record.vehicle,
        "request": reference if may_see_reference(caller, record.plan.carrier) else None,
    }


def _ending(record: Movement, entry: FeedEntry, caller: Principal) -> EndingView | None:
    endings = endings_of(record)
    if entry.statement.id not in endings:
        return None
    summary = summarise(record)
    return {
        **trip_event(record, entry, caller),
        "state": endings[entry.statement.id],
        "superseded": not has_ended(record.state) or entry.statement.id != list(endings)[-1],
        "masses_g": dict(summary.masses_g or {}),
        "adverse": list(dict.fromkeys(each.topic for each in summary.adverse)),
    }


async def first_possible_ending(gateway: Gateway, principal: Principal, mrn: str) -> int:
    """Return an index before which a movement did not exist, so that its listener need not read the whole log."""
    if not mrn or not await gateway.access.may_see_movement(principal, mrn):
        return 0
    reply = await gateway.pool.entries(0, 1, mrn)
    return reply.entries[0].index if reply.entries else 0
