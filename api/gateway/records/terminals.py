"""Finds the terminals that lack their steps or their place, and the trips that a yard's new place would shut out."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import replace
from typing import Any

from comity._api.gateway.access.trip_parts import yard_viewers
from comity._api.gateway.core import Gateway
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.records.lists import BATCH_MAX_RECORDS, listed_records
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import PHASE_OF
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.lists import ALL, MOVEMENTS, PARTICIPANTS, UNDER_WAY, ListQuery, list_query
from comity._contracts.queries.terminal_gaps import Gap, gap_of, is_valid_payload
from comity._contracts.queries.yard_places import Yard, enrolled_yards
from comity._contracts.registry.record import REVOKED, Participant, decode_participant, participant_key
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._ledger.statement import Statement

_MILESTONES = tuple(PHASE_OF)
_TRIPS_NAMED = 5
# The console translates each clause.
_PLANS_LACK_PLACE = (
    "open plans that may be this yard's do not name the place; wait for them, or amend their routes; "
    "a suspended yard can get its place at once"
)


async def _all_listed(gateway: Gateway, query: ListQuery) -> AsyncIterator[Any]:
    after: str | None = ""
    while after is not None:
        page = await listed_records(gateway, *query, after, BATCH_MAX_RECORDS)
        for _, record, _ in page.found:
            yield record
        after = page.next


async def incomplete_terminals(gateway: Gateway, authority: str) -> list[tuple[Participant, Gap]]:
    """Return an authority's terminals that lack something, except those that cannot sign without a new key."""
    corridor, now_ms = await fetch_corridor(gateway.pool), int(gateway.access.now_s * 1000)
    found = []
    async for record in _all_listed(gateway, list_query(PARTICIPANTS, viewer=ALL, role=TERMINAL)):
        has_key = any(key.state != REVOKED and not key.expired(now_ms) for key in record.keys)
        if record.authority == authority and has_key and (gap := gap_of(record, corridor)):
            found.append((record, gap))
    return found


async def all_yards(gateway: Gateway) -> list[Yard]:
    return enrolled_yards(
        [each async for each in _all_listed(gateway, list_query(PARTICIPANTS, viewer=ALL, role=TERMINAL))]
    )


def _awaits(movement: Movement, yard: Participant) -> bool:
    """Return whether one of a yard's steps is still to come on a trip."""
    progress = _MILESTONES.index(timeline_of(movement).milestone)
    return any(
        getattr(movement.plan, step.side) == yard.authority and progress <= max(map(_MILESTONES.index, step.due))
        for name, step in LANE_STEPS.items()
        if name in yard.steps or not yard.steps
    )


def trips_shut_out(yard: Participant, place: str, under_way: Sequence[Movement]) -> list[Movement]:
    """Return the trips that may be the yard's, and for which it could no longer sign at this place.

    Until a plan names a yard, nothing tells whose it is. Once one plan names the place, the later ones are taken to
    name it if they need it.
    """
    placed = replace(yard, post=place)
    awaiting = [each for each in under_way if _awaits(each, yard) and may_act_on_route(yard, each)]
    first_named_ms = min((each.plan.planned_ms for each in under_way if may_act_on_route(placed, each)), default=None)

    def may_be_its_trip(movement: Movement) -> bool:
        is_earlier = first_named_ms is None or movement.plan.planned_ms < first_named_ms
        return is_earlier or yard.id in yard_viewers(movement).ids

    return [each for each in awaiting if not may_act_on_route(placed, each) and may_be_its_trip(each)]


async def premature_place(gateway: Gateway, statement: Statement) -> tuple[Outcome, str] | None:
    """Return the refusal of a place that would leave trucks standing at a yard's barrier, or None."""
    place, key = statement.payload.get("post"), participant_key(statement.sub)
    if statement.kind != "registry.assign_post" or not isinstance(place, str) or not is_valid_payload(statement):
        return None
    raw = (await gateway.pool.records([key])).get(key)
    if raw is None or (await fetch_corridor(gateway.pool)).post(place) is not None:
        return None
    yard, now_ms = decode_participant(raw), int(gateway.access.now_s * 1000)
    is_yard = TERMINAL in yard.roles and CUSTOMS_STEPS.isdisjoint(yard.steps)
    if not is_yard or not any(each.usable(now_ms) for each in yard.keys):
        return None
    query = list_query(MOVEMENTS, viewer=ALL, state=UNDER_WAY)
    trips = trips_shut_out(yard, place, [record async for record in _all_listed(gateway, query)])
    if not trips:
        return None
    mrns = [each.plan.mrn for each in trips[:_TRIPS_NAMED]] + ["…"] * (len(trips) > _TRIPS_NAMED)
    return Outcome.REGISTRY_TRANSITION_NOT_ALLOWED, f"{_PLANS_LACK_PLACE} ({', '.join(mrns)})"
