"""Tells a listener the present verdict of each of its ended trips that some entries may have changed.

Guarantee: a listener is told only of a change to its trip, or to a standing row or a freeing that decides its verdict.
Until a trip has rows, the listener is told of every change to a whole record that its own certificate contains.
"""

from collections.abc import AsyncIterator, Mapping, Sequence
from functools import partial
from itertools import batched

from comity._api.gateway.access.listener import Listener
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.affected_trips import BATCH_TRIPS, AffectedTrip, affected_trips, last_change_heights
from comity._api.gateway.records.trips import visible_movements
from comity._api.gateway.records.verdicts import verdict_in
from comity._api.gateway.routes.log.ending_events import trip_event
from comity._api.gateway.routes.related_records import shown_records
from comity._api.gateway.upstream.feed import FeedEntry
from comity._contracts.declaration.objections import FREEING_PREFIX
from comity._contracts.escort.record import movement_key
from comity._contracts.standing.rows import STANDINGS
from comity._contracts.verdict.standings import States, has_rows
from comity._contracts.view_types.common import VerdictEventView


async def verdict_events(
    gateway: Gateway, subject: str, listener: Listener, entries: Sequence[FeedEntry]
) -> AsyncIterator[list[VerdictEventView]]:
    """Yield batches, in the order of their entries and MRNs. With `subject`, only that movement's."""
    affected: dict[str, list[AffectedTrip]] = {}
    async for found in affected_trips(gateway, entries):
        caller = await listener.current()
        for each in found:
            if subject in ("", each.trip.mrn) and each.trip.viewers.include(caller):
                affected.setdefault(movement_key(each.trip.mrn), []).append(each)
        yield []
    events: list[tuple[int, str, VerdictEventView]] = []
    for batch in batched(affected.items(), BATCH_TRIPS, strict=False):
        events += await _judge(gateway, await listener.current(), dict(batch))
        yield []
    for part in batched(sorted(events), BATCH_TRIPS, strict=False):
        await listener.current()
        yield [event for _, _, event in part]


async def _judge(
    gateway: Gateway, caller: Principal, batch: Mapping[str, list[AffectedTrip]]
) -> list[tuple[int, str, VerdictEventView]]:
    """Return each event after its entry's index and its MRN."""
    movements = await visible_movements(gateway, caller, await gateway.pool.records(batch))
    shown = await gateway.unreadable.map_batch(movements, partial(shown_records, gateway, caller))
    verdicts = gateway.unreadable.map({key: key for key in shown}, lambda key: verdict_in(movements[key], shown[key]))
    heights = await last_change_heights(
        gateway, {key for each in shown.values() for key in each if key.startswith((STANDINGS, FREEING_PREFIX))}
    )
    events: list[tuple[int, str, VerdictEventView]] = []
    for key, verdict in verdicts.items():
        # The event gets an entry that is a cause by itself, so that a listener who resumes there gets it again.
        causes = (entry for each in batch[key] for entry in _causes(each, shown[key], heights))
        if last := max(causes, key=lambda entry: entry.index, default=None):
            movement = movements[key]
            event: VerdictEventView = {
                **trip_event(movement, last, caller),
                "state": movement.state,
                "in_order": verdict["in_order"],
            }
            events.append((last.index, movement.plan.mrn, event))
    return events


def _causes(affected: AffectedTrip, shown: States, heights: Mapping[str, int]) -> list[FeedEntry]:
    """Return the entries in or after whose block anything has changed on which a listener's verdict rests."""
    trip, key = affected.trip, affected.key
    entries = [each for each in affected.entries if trip.ended_ms <= each.block_time_ms]
    if key == movement_key(trip.mrn):
        return entries
    if not has_rows(trip.mrn, shown):
        return entries if key in shown else []
    changed_height = max(heights.get(each, -1) for each in shown)
    return [each for each in entries if each.height <= changed_height]
