"""Fetches the records that the core asks for. Its functions raise ClientError."""

import asyncio
from collections.abc import Awaitable, Sequence
from contextlib import suppress
from itertools import chain
from typing import Any, Final, cast

from comity._api.bridge.lane.core.events import LookUp, PlatesInUse
from comity._api.bridge.lane.core.identification import CLOSED_STATES
from comity._api.client.errors import NotFound
from comity._api.client.http import AsyncClient
from comity._contracts.view_types.movement import MovementView

# The newest movements come first, so a long list need not be read to its end.
_RESULTS_READ: Final = 20


async def fetch_list(link: AsyncClient, name: str, *step: str) -> tuple[list[dict[str, Any]], bool]:
    """Return the rows of one of the gateway's lists for lanes, and whether none can be missing."""
    rows = [row async for row in link._for_lanes(name, *step)]
    listed = [row for row in rows if "incomplete" not in row]
    return listed, len(listed) == len(rows)


async def plates_in_use(link: AsyncClient, known: PlatesInUse) -> PlatesInUse:
    """A plate that is not listed may be taken for a misreading of another, so an incomplete list only adds plates."""
    rows, is_complete = await fetch_list(link, "plates")
    kept = PlatesInUse(frozenset(), {}) if is_complete else known
    tags = {row["tag"]: row["id"] for row in rows if row.get("tag")}
    return PlatesInUse(kept.plates.union(row["id"] for row in rows), {**kept.tags, **tags})


async def find_views(link: AsyncClient, request: LookUp) -> list[MovementView]:
    found = await _together([_movements(link, *identifier) for identifier in request.identifiers])
    mrns = dict.fromkeys((request.movement, *chain.from_iterable(found)))
    return [view for view in await _together([_view(link, mrn) for mrn in mrns if mrn]) if view is not None]


async def _together[T](requests: Sequence[Awaitable[T]]) -> list[T]:
    return await asyncio.gather(*requests) if len(requests) > 1 else [await request for request in requests]


async def _movements(link: AsyncClient, kind: str, text: str) -> list[str]:
    results = []
    async for result in link.find(text, kind=kind):
        results.append(result)
        if len(results) == _RESULTS_READ:
            break
    states = {result["subject"]: result["state"] for result in results if result["contract"] == "escort"}
    closed = [mrn for mrn, state in states.items() if state in CLOSED_STATES]
    # An empty truck's movement closes while it still stands at the barrier.
    return [*(mrn for mrn in states if mrn not in closed), *closed[:1]]


async def _view(link: AsyncClient, mrn: str) -> MovementView | None:
    with suppress(NotFound):  # it has moved on, and this lane may not read it any more
        return cast(MovementView, (await link.movement(mrn))["record"])
    return None
