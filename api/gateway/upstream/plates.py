"""Finds the vehicles that a typed plate may mean."""

from contextlib import suppress

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import plate_spellings, typed_vehicle
from comity._contracts.queries import search

_VEHICLE = "vehicle"
# The plates that end in the typed text. Each costs a query.
MAX_PLATES_COMPARED = 200


async def plates_meant(pool: ValidatorPool, typed: str) -> list[str]:
    """Return the ids of the vehicles that have this plate. They may be other firms', so the caller is never told."""
    with suppress(IdentifierError):
        if typed_vehicle(typed) == typed:
            return [typed]
    folded = search.fold(typed)
    fragment = folded[: search.FRAGMENT_CHARS]
    plates: list[str] = []
    vehicle = ""
    for _query in range(MAX_PLATES_COMPARED):
        # This key follows all the records of one vehicle, and precedes the next vehicle.
        after = search.fragment_key(fragment, _VEHICLE, f"{vehicle}\x01")
        reply = await pool.find(search.TEXT, folded, after, 1)
        if not reply.found:
            return plates
        found_fragment, kind, vehicle, _ = search.split_position(reply.found[0].position)
        if (found_fragment, kind) != (fragment, _VEHICLE):
            return plates
        if folded in map(search.fold, plate_spellings(vehicle)):
            plates.append(vehicle)
    raise Problem("bad_request", f"vehicle: expected a whole plate with its country, got {typed!r:.60}")
