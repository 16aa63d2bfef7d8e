"""Converts between metres on a vehicle's local map and geographic coordinates, using two reference points.

The map may be rotated or shifted. The reference points are refused if their distances on the map and on the ground
differ.

The ground is treated as flat around the first point. The error is below a metre within about ten kilometres.
"""

import math
from dataclasses import dataclass

from comity._api.bridge.report import Place, place_of
from comity._contracts.corridors.distances import EARTH_RADIUS_M

# The allowed relative difference between the points' distances on the map and on the ground.
TOLERANCE = 0.05
MIN_APART_M = 1.0


class ReferencePointError(ValueError):
    """The reference points contradict each other."""


@dataclass(frozen=True, slots=True)
class ReferencePoint:
    x: float
    y: float
    latitude: float
    longitude: float


class LocalMap:
    """A vehicle's local map, with x to the right and y up, as in VDA 5050. Raises ReferencePointError."""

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
            raise ReferencePointError(f"expected two points at least {MIN_APART_M:g} m apart")
        if abs(abs(on_ground) / abs(on_map) - 1) > TOLERANCE:
            raise ReferencePointError(
                f"the two points are {abs(on_map):.0f} m apart on the map, and {abs(on_ground):.0f} m on the ground"
            )
        self._rotation = on_ground / on_map

    def place(self, x: float, y: float) -> Place:
        """Convert map coordinates to latitude and longitude. Raises Unreadable if the result is out of range."""
        ground = complex(x - self._first.x, y - self._first.y) * self._rotation
        return place_of(
            self._first.latitude + ground.imag / self._metres_north,
            self._first.longitude + ground.real / self._metres_east,
        )

    def metres(self, place: Place) -> tuple[float, float]:
        """Convert latitude and longitude to map coordinates."""
        ground = complex(
            (place.longitude_udeg / 1e6 - self._first.longitude) * self._metres_east,
            (place.latitude_udeg / 1e6 - self._first.latitude) * self._metres_north,
        )
        on_map = ground / self._rotation
        return self._first.x + on_map.real, self._first.y + on_map.imag
