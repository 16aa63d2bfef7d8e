"""Converts GCJ-02 coordinates, which Chinese maps and some terminals use, to WGS 84.

GCJ-02 adds an offset of some hundred metres that varies with the position. Its formula is not published officially:
this is the approximation that public converters share, on the Krasovsky ellipsoid. The inverse is found by iteration.
"""

from math import cos, degrees, pi, radians, sin, sqrt
from typing import Final

WGS_84, GCJ_02 = "WGS-84", "GCJ-02"

_SEMI_MAJOR_AXIS_M: Final = 6_378_245.0
_ECCENTRICITY_SQUARED: Final = 0.006693421622965943
# The offset applies only inside this rectangle around China.
_LATITUDES, _LONGITUDES = (0.8293, 55.8271), (72.004, 137.8347)
# Each round gains more than two digits.
_ROUNDS: Final = 3


def gcj02_to_wgs84(latitude: float, longitude: float) -> tuple[float, float]:
    """Return the true position of a GCJ-02 position, in degrees."""
    if not (_LATITUDES[0] <= latitude <= _LATITUDES[1] and _LONGITUDES[0] <= longitude <= _LONGITUDES[1]):
        return latitude, longitude
    true = latitude, longitude
    for _ in range(_ROUNDS):
        north, east = _offset(*true)
        true = latitude - north, longitude - east
    return true


def _offset(latitude: float, longitude: float) -> tuple[float, float]:
    """Return what GCJ-02 adds to a true position, in degrees north and east."""
    x, y = longitude - 105, latitude - 35
    ripple = _waves(x, (20, 6), (20, 2))
    north_m = -100 + 2 * x + 3 * y + 0.2 * y * y + 0.1 * x * y + 0.2 * sqrt(abs(x))
    north_m += ripple + _waves(y, (20, 1), (40, 1 / 3), (160, 1 / 12), (320, 1 / 30))
    east_m = 300 + x + 2 * y + 0.1 * x * x + 0.1 * x * y + 0.1 * sqrt(abs(x))
    east_m += ripple + _waves(x, (20, 1), (40, 1 / 3), (150, 1 / 12), (300, 1 / 30))
    flattening = 1 - _ECCENTRICITY_SQUARED * sin(radians(latitude)) ** 2
    meridian_radius_m = _SEMI_MAJOR_AXIS_M * (1 - _ECCENTRICITY_SQUARED) / flattening**1.5
    parallel_radius_m = _SEMI_MAJOR_AXIS_M / sqrt(flattening) * cos(radians(latitude))
    return degrees(north_m / meridian_radius_m), degrees(east_m / parallel_radius_m)


def _waves(value: float, *waves: tuple[float, float]) -> float:
    """Sum sine waves, each given as amplitude and frequency."""
    return sum(amplitude * sin(value * frequency * pi) for amplitude, frequency in waves) * 2 / 3
