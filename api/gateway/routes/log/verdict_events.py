"""Tells a listener the present verdict of each of its ended trips that some entries may have changed.

Guarantee: a listener is told only of records that its own certificate contains. The exception is a statement that can
take a record out of that certificate, because the listener would otherwise go on believing its last verdict.
"""

from collections.abc import AsyncIterator, Sequence
from functools import partial
from itertools import groupby
from typing import Any

from comity._api.gateway.access.certificate_evidence import has_readable_private_fields
from comity._api.gateway.access.listener import Listener
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.affected_trips import BATCH_TRIPS, AffectedTrip, affected_trips
from comity._api.gateway.records.trips import visible_movements
from comity._api.gateway.records.verdicts import verdict_in
from comity._api.gateway.routes.log.ending_events import trip_event
from comity._api.gateway.routes.related_records import shown_records
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES, FeedEntry
from comity._contracts.escort.record import movement_key
from comity._contracts.view_types.common import VerdictEventView
from comity._ledger.statement import parse_statement


async def verdict_events(
    gateway: Gateway, subject: str, listener: Listener, entries: Sequence[FeedEntry]
) -> AsyncIterator[list[VerdictEventView]]:
    """Yield batches, in the order of their entries and MRNs. With `subject`, only that movement's."""
    affected = []
    async for found in affected_trips(gateway, entries):
        caller = await listener.current()
        affected += [each for each in found if subject in ("", each.trip.mrn) and each.trip.viewers.include(caller)]
        yield []
    events = [list(causes) for _, causes in groupby(sorted(affected, key=_position), _position)]
    for first in range(0, len(events), BATCH_TRIPS):
        yield await _judge(gateway, await listener.current(), events[first : first + BATCH_TRIPS])


def _position(affected: AffectedTrip) -> tuple[int, str]:
    return affected.entry.index, affected.trip.mrn


async def _judge(gateway: Gateway, caller: Principal, batch: Sequence[list[AffectedTrip]]) -> list[VerdictEventView]:
    stored = await gateway.pool.records({movement_key(causes[0].trip.mrn) for causes in batch})
    movements = await visible_movements(gateway, caller, stored)
    shown = await gateway.unreadable.map_batch(movements, partial(shown_records, gateway, caller))
    verdicts = gateway.unreadable.map({key: key for key in shown}, lambda key: verdict_in(movements[key], shown[key]))
    had_record: dict[int, bool] = {}
    events: list[VerdictEventView] = []
    for causes in batch:
        key, entry = movement_key(causes[0].trip.mrn), causes[0].entry
        if key not in verdicts:
            continue
        is_told = any(each.key == key or each.key in shown[key] for each in causes)
        if not is_told and any(each.may_hide_record for each in causes):
            if entry.index not in had_record:
                had_record[entry.index] = await _may_have_had_record(gateway, caller, entry)
            is_told = had_record[entry.index]
        if is_told:
            movement = movements[key]
            events.append(
                {**trip_event(movement, entry), "state": movement.state, "in_order": verdicts[key]["in_order"]}
            )
    return events


async def _may_have_had_record(gateway: Gateway, caller: Principal, entry: FeedEntry) -> bool:
    """Return whether the caller's certificate may have had the record of an entry's subject before that entry."""
    if not entry.statement.kind.startswith("declaration."):
        return True
    position = 0
    while position < entry.index:
        page = await gateway.pool.entries(position, PAGE_MAX_ENTRIES, entry.statement.sub)
        for earlier in (each for each in page.entries if each.index < entry.index):
            payload: Any = parse_statement(earlier.raw).payload
            is_sealed = "content" in payload and not has_readable_private_fields(payload["content"])
            if payload.get("carrier") == caller.id or (is_sealed and gateway.config.certificate_evidence):
                return True
        position = page.next
    return False
