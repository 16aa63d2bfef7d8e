"""Finds what is valid in a corridor but probably a mistake. These are warnings: no contract reads them.

### Warnings

Founding, proposing and `comity governance show` warn of these likely mistakes. Nothing compares a position with a map.

- Latitude and longitude are exchanged.
- A route doubles back, or needs over 100 km/h.
- `corridor_m` is under 30, or a time limit is under 10 minutes.
- Two posts have the same position or name, or a name is garbled.
- A two-letter language is not in ISO 639-1, such as `kz` for `kk`.
- A zone does not exist, or is over 3.5 hours from solar time.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import combinations, pairwise

from comity._contracts.corridors.distances import distance_m
from comity._contracts.kernel.corridor import Corridor, Country, Point, Route, format_offset
from comity._contracts.kernel.identifiers import MAX_LATITUDE_UDEG

_DAY_MIN = 24 * 60
# Western China's official time is about three hours ahead of the sun.
_MAX_SOLAR_DIFFERENCE_MIN = 210
_MAX_SPEED_KM_H = 100
_MIN_POST_DISTANCE_M = 10
_MIN_CORRIDOR_M = 30
_MIN_LIMIT_MIN = 10
_ISO_639_1 = """
aa ab ae af ak am an ar as av ay az ba be bg bi bm bn bo br bs ca ce ch co cr cs cu cv cy da de dv dz ee el en eo es
et eu fa ff fi fj fo fr fy ga gd gl gn gu gv ha he hi ho hr ht hu hy hz ia id ie ig ii ik io is it iu ja jv ka kg ki
kj kk kl km kn ko kr ks ku kv kw ky la lb lg li ln lo lt lu lv mg mh mi mk ml mn mr ms mt my na nb nd ne ng nl nn no
nr nv ny oc oj om or os pa pi pl ps pt qu rm rn ro ru rw sa sc sd se sg si sk sl sm sn so sq sr ss st su sv sw ta te
tg th ti tk tl tn to tr ts tt tw ty ug uk ur uz ve vi vo wa wo xh yi yo za zh zu
"""
_LANGUAGES = frozenset(_ISO_639_1.split())
_MAX_DETOUR_FACTOR, _DETOUR_ALLOWANCE_M = 5, 20_000
# The lead bytes of UTF-8 for Greek, Cyrillic, Armenian and Arabic, read as Latin-1. Their other bytes are often lost.
_find_lead_bytes = re.compile(r"[Î-Ù][^\x00-\x7f]?[Î-Ù][^\x00-\x7f]?[Î-Ù]").search


def corridor_warnings(corridor: Corridor) -> list[str]:
    if not corridor.agreed:
        return []
    found = [line for country in corridor.countries for line in _of_zone(corridor, country)]
    for country in corridor.countries:
        found += _of_languages(f"country {country.code}", country.languages)
    for one, other in combinations(corridor.posts, 2):
        same = [
            each for each, name in sorted(one.names.items()) if name.casefold() == other.names.get(each, "").casefold()
        ]
        if same:
            found.append(f"posts {one.code} and {other.code} have the same name in {', '.join(same)}")
    for post in corridor.posts:
        found += _of_languages(f"post {post.code}", sorted(post.names))
        garbled = ", ".join(language for language, name in sorted(post.names.items()) if _is_garbled(name))
        if garbled:
            found.append(f"post {post.code}: the name in {garbled} looks garbled: check the file's encoding")
    for route in corridor.routes:
        found += [f"route {' - '.join(route.posts)}: {line}" for line in _of_route(route, _points(corridor, route))]
    return found


def route_length_m(corridor: Corridor, route: Route) -> float:
    return _length_m(_points(corridor, route))


def _points(corridor: Corridor, route: Route) -> list[Point]:
    positions = {each.code: each.position for each in corridor.posts if each.position is not None}
    return [positions[route.posts[0]], *route.via, positions[route.posts[1]]]


def _length_m(points: Sequence[Point]) -> float:
    return sum(distance_m(one, [other]) for one, other in pairwise(points))


def _of_languages(owner: str, languages: Iterable[str]) -> Iterator[str]:
    for each in languages:
        if len(each) == len("en") and each not in _LANGUAGES:
            yield f"{owner}: {each} is no language code of ISO 639-1: it often differs from the country's code"


def _of_zone(corridor: Corridor, country: Country) -> Iterator[str]:
    zone = f"country {country.code}: the zone {format_offset(country.utc_offset_min)}"
    if abs(country.utc_offset_min) % 60 not in (0, 30, 45):
        yield f"{zone} is used nowhere: it is hours and minutes, so three and a half hours are 03:30"
    for post in corridor.posts:
        if post.country == country.code and post.position is not None:
            solar_min = round(post.position[1] / 360e6 * _DAY_MIN)
            difference_min = (country.utc_offset_min - solar_min) % _DAY_MIN
            if min(difference_min, _DAY_MIN - difference_min) > _MAX_SOLAR_DIFFERENCE_MIN:
                solar = format_offset(solar_min)
                yield f"{zone} is far from solar time at {post.code}, {solar}: check its sign, and the post's position"


def _of_route(route: Route, points: list[Point]) -> Iterator[str]:
    length_m, direct_m = _length_m(points), _length_m([points[0], points[-1]])
    length = f"it is {length_m / 1000:.1f} km long"
    limit_min = (route.limit_to_border_s + route.limit_to_destination_s) // 60
    if direct_m < _MIN_POST_DISTANCE_M:
        yield "both posts are at the same position"
    if swapped := _swapped_point(points, length_m):
        yield f"{length}: check {swapped[0] / 1e6}, {swapped[1] / 1e6}, because the latitude comes first"
    elif length_m > _MAX_DETOUR_FACTOR * direct_m + _DETOUR_ALLOWANCE_M:
        yield f"{length}, but its posts are {direct_m / 1000:.1f} km apart: check `via`"
    elif _length_m([points[0], *route.via[::-1], points[-1]]) < 0.99 * length_m:
        yield f"it doubles back: list `via` from {route.posts[0]} to {route.posts[1]}, and check the posts' positions"
    if length_m / 1000 > _MAX_SPEED_KM_H * limit_min / 60:
        yield f"{length}, which is too far for its limits of {limit_min} min in all"
    if route.corridor_m < _MIN_CORRIDOR_M:
        yield f"`corridor_m` is {route.corridor_m}, which is within the error of a satellite position: it is in metres"
    for end, limit_s in (("border", route.limit_to_border_s), ("destination", route.limit_to_destination_s)):
        if limit_s < 60 * _MIN_LIMIT_MIN:
            yield f"`limit_to_{end}_min` is {limit_s // 60}, which a truck can hardly keep: it is in minutes"


def _swapped_point(points: list[Point], length_m: float) -> Point | None:
    """Return a point with whose coordinates exchanged the route is far shorter."""
    for at, (latitude, longitude) in enumerate(points):
        if abs(longitude) <= MAX_LATITUDE_UDEG:
            corrected = [*points[:at], (longitude, latitude), *points[at + 1 :]]
            if _MAX_DETOUR_FACTOR * _length_m(corrected) + _DETOUR_ALLOWANCE_M < length_m:
                return latitude, longitude
    return None


def _is_garbled(name: str) -> bool:
    """Return whether a name looks like UTF-8 that was read in a one-byte encoding."""
    for encoding in ("latin-1", "cp1252", "cp1251"):
        with suppress(UnicodeError):
            if name.encode(encoding).decode() != name:
                return True
    return bool(_find_lead_bytes(name))
