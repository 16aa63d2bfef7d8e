"""Distances on the ground, in a flat projection around a position. Near it, the error is far below one per cent."""

import math
from collections.abc import Sequence
from itertools import pairwise

EARTH_RADIUS_M = 6_371_008.8  # IUGG mean radius
FULL_TURN_UDEG = 360_000_000

# Latitude and longitude in micro-degrees.
Position = tuple[int, int]


def distance_m(at: Position, route: Sequence[Position]) -> float:
    """Return the distance in metres from a position to the nearest point of a route."""
    points = [_project(at, each) for each in route]
    if len(points) == 1:
        return math.hypot(*points[0])
    return min(_distance_to_segment(one, other) for one, other in pairwise(points))


def _project(centre: Position, point: Position) -> tuple[float, float]:
    """Project a point to metres east and north of the centre."""
    east_udeg = (point[1] - centre[1] + FULL_TURN_UDEG // 2) % FULL_TURN_UDEG - FULL_TURN_UDEG // 2
    middle = math.radians((point[0] + centre[0]) / 2e6)
    east = math.radians(east_udeg / 1e6) * math.cos(middle) * EARTH_RADIUS_M
    north = math.radians((point[0] - centre[0]) / 1e6) * EARTH_RADIUS_M
    return east, north


def _distance_to_segment(one: tuple[float, float], other: tuple[float, float]) -> float:
    """Return the distance from the origin to the line segment between two points."""
    along = (other[0] - one[0], other[1] - one[1])
    length = along[0] ** 2 + along[1] ** 2
    part = 0.0 if length == 0 else max(0.0, min(1.0, -(one[0] * along[0] + one[1] * along[1]) / length))
    return math.hypot(one[0] + part * along[0], one[1] + part * along[1])
