"""The people and machines of a practice network on a corridor of the user's own. It has no simulated traffic."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from comity._contracts.kernel.corridor import Corridor
from comity._nodes.demo.authoring.scenario import Authority, Participant, Post, Scenario, Terminal, Truck

OWN_ORIGIN = "comity.example/own-corridor"
_KNOWN_AUTHORITIES = {"KZ": "kz-kgd", "CN": "cn-gacc"}


def usual_authorities(corridor: Corridor) -> list[tuple[str, str]]:
    """Return a name for the customs service of each country, and that country."""
    codes = (each.code for each in corridor.countries)
    return [(_KNOWN_AUTHORITIES.get(code, f"{code.lower()}-customs"), code) for code in codes]


def on_corridor(shipped: Scenario, corridor: Corridor, authorities: Sequence[tuple[str, str]]) -> Scenario:
    sides = tuple(Authority(name, country, f"Customs of {country}") for name, country in authorities)
    posts = {
        post.code: Post(post.code, side.name, post.code, post.place)
        for side in sides
        for post in corridor.posts
        if post.country == side.country
    }
    gates = (Terminal(_gate(side), "", "gate") for side in sides)
    trucks = (Truck(_truck(side), _carrier(side), "", "http") for side in sides)
    return replace(
        shipped,
        origin=OWN_ORIGIN,
        authorities=sides,
        posts=posts,
        participants={each.id: each for side in sides for each in _participants(side)},
        terminals={each.id: each for each in gates},
        trucks={each.id: each for each in trucks},
        routes={},
        declarations={},
        crossings=(),
        parameters={"corridor": corridor.text()},
    )


def _gate(side: Authority) -> str:
    return f"{side.name}/gate-1"


def _truck(side: Authority) -> str:
    return f"{side.country.lower()}/truck/t-1"


def _carrier(side: Authority) -> str:
    return f"{side.country.lower()}/carrier"


def _participants(side: Authority) -> Iterator[Participant]:
    roles = {
        side.registrar: "customs.registrar",
        side.officer: "customs.officer",
        side.system: "customs.system",
        f"{side.name}/auditor": "auditor",
        f"{side.country.lower()}/exporter": "declarant",
        _carrier(side): "carrier",
        _gate(side): "terminal",
        _truck(side): "truck",
    }
    return (Participant(name, side.name, (role,), "EdDSA") for name, role in roles.items())
