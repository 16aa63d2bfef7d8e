"""The corridor of a ledger, for everything that shows posts and times or fills in a plan.

A ledger without the parameter `corridor` has only codes in `posts` and offsets in `zones`. The packaged pilot corridor
then adds what it knows of those posts and countries. No contract reads it.

## A ledger without a corridor file

A ledger that was founded without `--corridor` has only the parameters `posts` and `zones`, by default those of Bakhty -
Baketu. It has no routes, so a connector cannot plan trips. An officer's plan may pair any two posts of different
countries, and states its own route and limits. Times of a country without a zone are shown as UTC, and marked so.

`comity network init`, `comity network agree` and a gateway's `comity doctor` warn if an authority's country has no post
or no zone. To adopt a file, [propose it](docs/guides/governance.md#change-the-corridor).
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import asdict
from functools import cache
from importlib.resources import files
from typing import Any

from comity._contracts.corridors.file import parse_corridor_file
from comity._contracts.kernel.corridor import Corridor, Country, Post, countries_mismatch, parse_corridor
from comity._contracts.kernel.official_time import parse_zones
from comity._contracts.kernel.parameters import PARAMETERS, parameter_key, parameter_value, post_codes

_NAMES = ("corridor", "posts", "zones")
# The records that `corridor_in_state` reads.
CORRIDOR_KEYS = tuple(map(parameter_key, _NAMES))


@cache
def pilot_corridor() -> Corridor:
    return parse_corridor_file((files(__package__) / "pilot.toml").read_bytes())


def corridor_of(parameters: Mapping[str, int | str]) -> Corridor:
    """Return the corridor for the parameters of a genesis record or a gateway. Missing ones have their defaults."""
    text, codes, zones = (str(parameters.get(name, PARAMETERS[name].default)) for name in _NAMES)
    agreed = parse_corridor(text)
    if agreed is not None:
        return agreed
    pilot, listed = pilot_corridor(), post_codes(codes)
    return Corridor(
        tuple(Country(code, minutes, pilot.languages(code)) for code, minutes in parse_zones(zones)),
        tuple(pilot.post(code) or Post(code, {}, None) for code in listed),
        (),  # a plan must not take a route on which nobody has agreed
        agreed=False,
    )


def corridor_in_state(get: Callable[[str], bytes | None]) -> Corridor:
    return corridor_of({name: parameter_value(get, name) for name in _NAMES})


def corridor_gaps(corridor: Corridor, countries: Iterable[str]) -> list[str]:
    """Return what the corridor lacks for authorities of these countries, as sentences."""
    if corridor.agreed:
        mismatch = countries_mismatch(corridor, countries)
        return [mismatch] if mismatch else []
    values, gaps = corridor.derived_parameters(), []
    for country in sorted(set(countries)):
        if not any(each.country == country for each in corridor.posts):
            gaps.append(f"{country} has no border post (posts = {values['posts']}), so every plan is rejected")
        if corridor.utc_offset_min(country) is None:
            gaps.append(f"{country} has no time zone (zones = {values['zones']}), so its days are those of UTC")
    return gaps


def corridor_view(corridor: Corridor) -> dict[str, Any]:
    """Return the corridor as the gateway serves it, with what pages would otherwise derive for themselves."""
    pairs = ((post, other) for post in corridor.posts for other in corridor.facing(post.code))
    return {
        "agreed": corridor.agreed,
        "countries": [asdict(each) for each in corridor.countries],
        "posts": [
            asdict(each)
            | {"country": each.country, "place": each.place, "faces": [o.code for o in corridor.facing(each.code)]}
            for each in corridor.posts
        ],
        "routes": [fields for post, other in pairs if (fields := corridor.plan_fields(post.code, other.code))],
    }
