"""A corridor: the countries of a ledger with their time zones and languages, its border posts, and its routes.

The parameter `corridor` holds it as one line of canonical JSON. Two posts face each other if a route joins them, and
the parameters `posts` and `zones` are derived from it, so no fact is stated twice. People write it as TOML
(`contracts.corridors`).

Validators run these checks, so never change what they accept once a release has them.
"""

import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, replace
from functools import lru_cache
from typing import Any

from comity._contracts.kernel.identifiers import MAX_LATITUDE_UDEG, MAX_LONGITUDE_UDEG, IdentifierError, parse_place
from comity._ledger.errors import Misuse

NO_CORRIDOR = "none"
# A proposal holds the old and the new text, and must fit into one statement.
MAX_CORRIDOR_BYTES = 14 * 1024
MAX_CORRIDOR_POSTS = 64
MAX_POST_NAME_CHARS = 80
MAX_WAYPOINTS = 48  # with both posts, what a plan's route may have
MAX_UTC_OFFSET_MIN = 14 * 60

_match_country = re.compile(r"[A-Z]{2}").fullmatch
_match_language = re.compile(r"[a-z]{2,3}").fullmatch
# Listed, not taken from `unicodedata`, whose tables differ between Python versions.
_find_invisible = re.compile(r"[\x00-\x1f\x7f-\x9f\u200b\u2028-\u202e\u2066-\u2069\ud800-\udfff\ufeff]").search

Point = tuple[int, int]  # latitude and longitude, in micro-degrees


class InvalidCorridor(Misuse):
    """A corridor breaks a rule. `field` is the path of the entry, such as `posts[1].code`."""

    def __init__(self, field: str, problem: str) -> None:
        super().__init__(f"parameter corridor: {field}: {problem}")
        self.field, self.problem = field, problem


@dataclass(frozen=True, slots=True)
class Country:
    code: str
    utc_offset_min: int
    languages: tuple[str, ...]  # the preferred one first


@dataclass(frozen=True, slots=True)
class Post:
    code: str  # a UN/LOCODE, or `CC/NAME`
    names: Mapping[str, str]  # by language
    position: Point | None  # None only on a ledger without a corridor file

    @property
    def country(self) -> str:
        return self.code[:2]

    @property
    def place(self) -> str:
        """The post as a statement spells it: a local code with its position, a UN/LOCODE without."""
        return _place(self.code, self.position) if "/" in self.code and self.position else self.code


@dataclass(frozen=True, slots=True)
class Route:
    """The way between two posts that face each other, with the values that a plan takes unless it states others."""

    posts: tuple[str, str]
    via: tuple[Point, ...]
    corridor_m: int
    limit_to_border_s: int
    limit_to_destination_s: int


@dataclass(frozen=True, slots=True)
class Corridor:
    """A method that takes a `place` accepts a post's code, or its spelling in a statement."""

    countries: tuple[Country, ...]
    posts: tuple[Post, ...]
    routes: tuple[Route, ...]
    # False for a ledger that has only `posts` and `zones`. There, any two posts of different countries may be paired.
    agreed: bool = True

    def post(self, place: str) -> Post | None:
        code = place.partition("@")[0]
        return next((each for each in self.posts if each.code == code), None)

    def post_name(self, place: str, language: str) -> str:
        """Return a post's name in a language, else in English or a language of its country, else its code."""
        post = self.post(place)
        if post is None:
            return place.partition("@")[0]
        preferred = (language, "en", *self.languages(post.country))
        return next((post.names[each] for each in preferred if each in post.names), post.code)

    def facing(self, place: str) -> tuple[Post, ...]:
        """Return the posts by which a movement may enter after it leaves by this one."""
        post = self.post(place)
        if post is None:
            return ()
        others = (each for each in self.posts if each.country != post.country)
        return tuple(each for each in others if not self.agreed or self.route(post.code, each.code))

    def route(self, exit_place: str, entry_place: str) -> Route | None:
        """Return the route between two posts, in the direction of travel."""
        codes = (exit_place.partition("@")[0], entry_place.partition("@")[0])
        for each in self.routes:
            if each.posts == codes:
                return each
            if each.posts == codes[::-1]:
                return replace(each, posts=codes, via=each.via[::-1])
        return None

    def plan_fields(self, exit_place: str, entry_place: str) -> dict[str, Any] | None:
        """Return the fields of `escort.plan` that the route between two posts gives, or None without such a route."""
        route, leaves, enters = self.route(exit_place, entry_place), self.post(exit_place), self.post(entry_place)
        if route is None or leaves is None or enters is None:
            return None
        waypoints = [_place(f"{leaves.country}/VIA-{number}", each) for number, each in enumerate(route.via, 1)]
        return {
            "exit_post": leaves.place,
            "entry_post": enters.place,
            "route": [leaves.place, *waypoints, enters.place],
            "corridor_m": route.corridor_m,
            "limit_to_border_s": route.limit_to_border_s,
            "limit_to_destination_s": route.limit_to_destination_s,
        }

    def utc_offset_min(self, country: str) -> int | None:
        """Return how far a country's official time is ahead of UTC, or None if the ledger does not say."""
        return next((each.utc_offset_min for each in self.countries if each.code == country), None)

    def languages(self, country: str) -> tuple[str, ...]:
        return next((each.languages for each in self.countries if each.code == country), ())

    def derived_parameters(self) -> dict[str, str]:
        """Return the values of the parameters `posts` and `zones`."""
        zones = (each.code + format_offset(each.utc_offset_min).replace(":", "") for each in self.countries)
        return {"posts": " ".join(each.code for each in self.posts), "zones": " ".join(zones)}

    def text(self) -> str:
        """Return the value of the parameter `corridor`."""
        fields = {name: value for name, value in asdict(self).items() if name != "agreed"}
        return json.dumps(fields, ensure_ascii=False, sort_keys=True, separators=(",", ":"))


def _place(code: str, position: Point) -> str:
    return f"{code}@{position[0]},{position[1]}"


def format_offset(minutes: int) -> str:
    """Format an offset from UTC as `+05:00`."""
    return f"{'-' if minutes < 0 else '+'}{abs(minutes) // 60:02}:{abs(minutes) % 60:02}"


@lru_cache(16)
def parse_corridor(text: str) -> Corridor | None:
    """Parse the parameter `corridor`; None for a ledger without one. Raises Misuse."""
    if text == NO_CORRIDOR:
        return None
    _check_size(text)
    try:
        corridor = _corridor_of(json.loads(text))
    except (ValueError, TypeError, KeyError, RecursionError) as error:
        raise Misuse("parameter corridor: expected what --corridor makes of a corridor file") from error
    check_corridor(corridor)
    if corridor.text() != text:
        raise Misuse("parameter corridor: is not in its canonical form")
    return corridor


def _check_size(text: str) -> None:
    size = len(text.encode(errors="surrogatepass"))
    if size > MAX_CORRIDOR_BYTES:
        raise InvalidCorridor("posts", f"the corridor is too large: limit {MAX_CORRIDOR_BYTES} bytes, got {size}")


def _typed(value: Any, kind: type) -> Any:
    if type(value) is not kind:
        raise TypeError(kind.__name__)
    return value


def _pair(value: Any, kind: type) -> Any:
    first, second = _typed(value, list)
    return _typed(first, kind), _typed(second, kind)


def _corridor_of(fields: Any) -> Corridor:
    countries = (
        Country(
            _typed(each["code"], str),
            _typed(each["utc_offset_min"], int),
            tuple(_typed(language, str) for language in each["languages"]),
        )
        for each in fields["countries"]
    )
    posts = (
        Post(
            _typed(each["code"], str),
            {language: _typed(name, str) for language, name in _typed(each["names"], dict).items()},
            _pair(each["position"], int),
        )
        for each in fields["posts"]
    )
    routes = (
        Route(
            _pair(each["posts"], str),
            tuple(_pair(point, int) for point in each["via"]),
            *(_typed(each[name], int) for name in ("corridor_m", "limit_to_border_s", "limit_to_destination_s")),
        )
        for each in fields["routes"]
    )
    return Corridor(tuple(countries), tuple(posts), tuple(routes))


def check_corridor(corridor: Corridor) -> None:
    """Raise InvalidCorridor for the first entry that breaks a rule."""
    codes = [each.code for each in corridor.countries]
    if len(codes) != 2 or codes[0] == codes[1]:
        raise InvalidCorridor("countries", f"expected two different countries, got {', '.join(codes) or 'none'}")
    for number, country in enumerate(corridor.countries):
        _check_country(f"countries[{number}]", country)
    if not 2 <= len(corridor.posts) <= MAX_CORRIDOR_POSTS:
        raise InvalidCorridor("posts", f"expected 2 to {MAX_CORRIDOR_POSTS} posts, got {len(corridor.posts)}")
    for number, post in enumerate(corridor.posts):
        _check_post(f"posts[{number}]", post, corridor)
    _check_size(corridor.text())
    for number, route in enumerate(corridor.routes):
        _check_route(f"routes[{number}]", route, corridor)
    for number, post in enumerate(corridor.posts):
        if not corridor.facing(post.code):
            raise InvalidCorridor(f"posts[{number}]", f"{post.code} faces no post: add a route for it")


def _check_country(where: str, country: Country) -> None:
    if not _match_country(country.code):
        raise InvalidCorridor(f"{where}.code", f"expected two capital letters of ISO 3166, got {country.code!r:.40}")
    if abs(country.utc_offset_min) > MAX_UTC_OFFSET_MIN:
        raise InvalidCorridor(
            f"{where}.zone", f"expected -14:00 to +14:00, got {format_offset(country.utc_offset_min)}"
        )
    if not country.languages or len(set(country.languages)) != len(country.languages):
        raise InvalidCorridor(f"{where}.languages", "expected at least one language, and each once")
    _check_languages(f"{where}.languages", country.languages)


def _check_languages(where: str, languages: Iterable[str]) -> None:
    for each in languages:
        if not _match_language(each):
            raise InvalidCorridor(where, f"expected a language code of ISO 639 such as en or zh, got {each!r:.40}")


def check_post_code(code: str) -> None:
    """Raise IdentifierError unless this is a UN/LOCODE, or a local code without its position."""
    if "@" in code:
        raise IdentifierError("post", code.index("@") + 1, "the end of the code, without a position", "'@'")
    parse_place(f"{code}@0,0" if "/" in code else code)


def _check_post(where: str, post: Post, corridor: Corridor) -> None:
    try:
        check_post_code(post.code)
    except IdentifierError as error:
        raise InvalidCorridor(f"{where}.code", str(error)) from error
    if corridor.post(post.code) is not post:
        raise InvalidCorridor(f"{where}.code", f"{post.code} is listed twice")
    if corridor.utc_offset_min(post.country) is None:
        raise InvalidCorridor(f"{where}.code", f"{post.code} lies in {post.country}, which is not among the countries")
    _check_languages(f"{where}.names", post.names)
    own = corridor.languages(post.country)
    if not post.names.keys() & {"en", *own}:
        raise InvalidCorridor(f"{where}.names", f"expected a name in one of {', '.join(dict.fromkeys((*own, 'en')))}")
    for language, name in post.names.items():
        if not 1 <= len(name) <= MAX_POST_NAME_CHARS or _find_invisible(name):
            expected = f"1 to {MAX_POST_NAME_CHARS} characters, none of them invisible"
            raise InvalidCorridor(f"{where}.names.{language}", f"expected {expected}, got {name!r:.100}")
    _check_point(where, post.position)


def _check_point(where: str, point: Point | None) -> None:
    if point is None or abs(point[0]) > MAX_LATITUDE_UDEG or abs(point[1]) > MAX_LONGITUDE_UDEG:
        raise InvalidCorridor(where, "expected a latitude of -90 to 90, then a longitude of -180 to 180")


def _check_route(where: str, route: Route, corridor: Corridor) -> None:
    known = [each.code for each in corridor.posts]
    for code in route.posts:
        if code not in known:
            raise InvalidCorridor(f"{where}.posts", f"expected two of {', '.join(known)}, got {code!r:.40}")
    if route.posts[0][:2] == route.posts[1][:2]:
        raise InvalidCorridor(f"{where}.posts", f"expected a post of each country, got {' and '.join(route.posts)}")
    if corridor.route(*route.posts) is not route:
        raise InvalidCorridor(f"{where}.posts", "an earlier route joins these posts, and serves both directions")
    if len(route.via) > MAX_WAYPOINTS:
        raise InvalidCorridor(f"{where}.via", f"expected at most {MAX_WAYPOINTS} points, got {len(route.via)}")
    for point in route.via:
        _check_point(f"{where}.via", point)
    if min(route.corridor_m, route.limit_to_border_s // 60, route.limit_to_destination_s // 60) < 1:
        raise InvalidCorridor(where, "expected a width of at least 1 m, and time limits of at least a minute")
    if route.limit_to_border_s % 60 or route.limit_to_destination_s % 60:
        raise InvalidCorridor(where, "expected time limits in whole minutes")


def countries_mismatch(corridor: Corridor, countries: Iterable[str]) -> str | None:
    """Return a message unless the corridor is between exactly these countries."""
    expected, got = sorted(set(countries)), sorted(each.code for each in corridor.countries)
    if expected == got:
        return None
    return f"the corridor is between {' and '.join(got)}, but the authorities are of {' and '.join(expected)}"
