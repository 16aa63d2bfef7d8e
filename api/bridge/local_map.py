"""Converts metres on a vehicle's own map to degrees. Two points must be known in both.

Promises: a map that is turned or shifted gives the right place. Two points are refused if their distance on the map and
on the ground differs.

The ground is treated as flat around the first point. The error is below a metre within about ten kilometres.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from comity.api.bridge.report import Place, place_of
from comity.contracts.queries.route_deviation import EARTH_RADIUS_M

# On the map and on the ground, the two points are as far from each other, but for so much.
TOLERANCE = 0.05
MIN_APART_M = 1.0


class PointsDoNotFit(ValueError):
    """The reference points contradict each other."""


@dataclass(frozen=True, slots=True)
class ReferencePoint:
    x: float
    y: float
    latitude: float
    longitude: float


class LocalMap:
    """One map. x goes to the right and y up, as VDA 5050 has them. Raises PointsDoNotFit."""

    def __init__(self, first: ReferencePoint, second: ReferencePoint) -> None:
        self._first = first
        self._metres_north = math.radians(1) * EARTH_RADIUS_M
        self._metres_east = self._metres_north * math.cos(math.radians(first.latitude))
        on_map = complex(second.x - first.x, second.y - first.y)
        on_ground = complex(
            (second.longitude - first.longitude) * self._metres_east,
            (second.latitude - first.latitude) * self._metres_north,
        )
        if min(abs(on_map), abs(on_ground)) < MIN_APART_M:
            raise PointsDoNotFit(f"expected two points at least {MIN_APART_M:g} m apart")
        if abs(abs(on_ground) / abs(on_map) - 1) > TOLERANCE:
            raise PointsDoNotFit(
                f"the two points are {abs(on_map):.0f} m apart on the map, and {abs(on_ground):.0f} m on the ground"
            )
        self._turn = on_ground / on_map

    def place(self, x: float, y: float) -> Place:
        """Where a point of the map is. Raises Unreadable for what is not on the earth."""
        ground = complex(x - self._first.x, y - self._first.y) * self._turn
        return place_of(
            self._first.latitude + ground.imag / self._metres_north,
            self._first.longitude + ground.real / self._metres_east,
        )

    def metres(self, place: Place) -> tuple[float, float]:
        """The other way round: where a place is on the map."""
        ground = complex(
            (place.longitude_udeg / 1e6 - self._first.longitude) * self._metres_east,
            (place.latitude_udeg / 1e6 - self._first.latitude) * self._metres_north,
        )
        on_map = ground / self._turn
        return self._first.x + on_map.real, self._first.y + on_map.imag
