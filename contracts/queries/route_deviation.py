"""Computes how far a vehicle was from its planned route, from a telemetry batch.

A plan names places and the width of a corridor around the route between them. The ledger has only the hash of a batch;
anyone who has both the plan and the batch can compare them here. No contract uses the result.

The route between two places is a straight line, so a plan that means a specific road must name places on it. Floats are
allowed because nothing here is hashed.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from comity._contracts.corridors.distances import Position, distance_m
from comity._contracts.escort.telemetry import Fix
from comity._contracts.kernel.identifiers import parse_place
from comity._ledger.errors import Misuse


@dataclass(frozen=True, slots=True)
class RouteDeviation:
    """How far the fixes of a batch deviate from the route and its corridor."""

    corridor_m: int
    fixes: int
    outside: int
    # The fix that is farthest from the route.
    farthest_m: int
    farthest_at_ms: int
    # Time of the first fix outside the corridor, or None.
    left_at_ms: int | None


def positions_of(places: Sequence[str], known: Mapping[str, Position]) -> tuple[Position, ...]:
    """Return the positions of a plan's places. Raises Misuse for a UN/LOCODE that is not in `known`."""
    found = []
    for text in places:
        place = parse_place(text)
        if place.latitude_udeg is not None and place.longitude_udeg is not None:
            found.append((place.latitude_udeg, place.longitude_udeg))
        elif place.code in known:
            found.append(known[place.code])
        else:
            raise Misuse(f"position of {place.code} is not known: expected it, in micro-degrees")
    return tuple(found)


def deviation(fixes: Sequence[Fix], route: Sequence[Position], corridor_m: int) -> RouteDeviation:
    """Measure the distance of every fix from the route. Raises Misuse if either is empty."""
    if not route or not fixes:
        raise Misuse(f"expected a route and fixes, got {len(route)} positions and {len(fixes)} fixes")
    distances = [distance_m((fix.latitude_udeg, fix.longitude_udeg), route) for fix in fixes]
    outside = [fix for fix, metres in zip(fixes, distances, strict=True) if metres > corridor_m]
    farthest = max(range(len(fixes)), key=distances.__getitem__)
    return RouteDeviation(
        corridor_m=corridor_m,
        fixes=len(fixes),
        outside=len(outside),
        farthest_m=round(distances[farthest]),
        farthest_at_ms=fixes[farthest].at_ms,
        left_at_ms=outside[0].at_ms if outside else None,
    )
