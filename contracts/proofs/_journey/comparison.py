"""Compares an onward declaration and its trucks with the legs that it cites. Gateways and verifiers both use this.

The tolerance is fixed, because two ledgers share no parameters. A split or merged load is always a difference, even
if its masses add up: the goods were handled on the way. `api/verify/comparison.js` repeats this module, and tests
compare the two.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any, NamedTuple

from comity.contracts.proofs._journey.legs import DeclaredGoods, Leg, Transport
from comity.ledger.time_format import time_text

TOLERANCE_PERMILLE = 5
TOLERANCE_G = 50_000

# The catalogue has the same texts as `journey.<kind>`, with their translations.
DIFFERENCES = {
    # Between two legs.
    "not_carried": "{subject}: the cited certificate does not show that these goods crossed",
    "hidden": "{subject}: the certificate does not show this declaration",
    "cited_twice": "{subject} is also cited by {seen}",
    "merged": "goods of several loads travel together: {seen}",
    "split": "the goods go on in several movements: {seen}",
    "country": "the goods arrived in {expected}, and go on from {seen}",
    "route": "declared as going {expected}, and now as going {seen}",
    "goods": "tariff codes: {expected} arrived, and {seen} are declared",
    "net_mass": "net mass of {subject}: {expected} arrived, and {seen} are declared",
    "not_compared": "net mass of {subject}: not compared, because it is not known for both legs",
    "declared_mass": "gross mass: {expected} arrived, and {seen} are declared",
    "mass": "gross mass: {expected} arrived, and {seen} go on",
    "unweighed": "movement {subject} was not weighed",
    "irregular": "movement {subject} has open findings or breaches: {seen}",
    "vehicle": "vehicle: {expected} arrived, and {seen} goes on",
    "tractor": "the same containers or trailer go on with another vehicle: {seen} in place of {expected}",
    "trailer": "trailer: {expected} arrived, and {seen} goes on",
    "containers": "containers: {expected} arrived, and {seen} go on",
    "seals": "seals: {expected} arrived, and {seen} go on",
    "unsealed": "movement {subject} ended without an intact seal",
    "time": "the goods arrived at {expected}, but went on at {seen}",
    # Of a journey file.
    "missing_leg": "the certificate of {subject} is cited, and is not in the file",
    "missing_start": "{subject} was dispatched from {expected}, and cites no leg before {seen}",
    "missing_end": "{subject} is bound for {expected}, and the file has no leg after {seen}",
    "not_crossed": "the goods of movement {subject} have not crossed",
    "repeated": "movement {subject} is in the file twice",
    "order": "the certificate of {subject} is cited, and comes later in the file",
    "unlinked": "no later leg cites movement {subject}",
}
# Reported, but usual at a port or a border, so it fails nothing and calls no officer.
_HARMLESS = ("tractor",)


class Difference(NamedTuple):
    """One of `DIFFERENCES`. A number is a time in Unix ms if the kind is `time`, and otherwise a mass in grams."""

    kind: str
    subject: str = ""
    expected: int | str = ""
    seen: int | str = ""

    @property
    def is_harmless(self) -> bool:
        return self.kind in _HARMLESS

    @property
    def is_uncompared(self) -> bool:
        """Whether the legs neither agree nor differ in this."""
        return self.kind == "not_compared"

    def text(self) -> str:
        expected, seen = (self._spelled(each) for each in (self.expected, self.seen))
        return DIFFERENCES[self.kind].format(subject=self.subject, expected=expected, seen=seen)

    def as_dict(self) -> dict[str, Any]:
        return {**self._asdict(), "harmless": self.is_harmless, "text": self.text()}

    def _spelled(self, value: int | str) -> str:
        if isinstance(value, str):
            return value or "none"
        return time_text(value // 1000) if self.kind == "time" else f"{Decimal(value) / 1000} kg"


class Arrival(NamedTuple):
    """A verified leg, the declaration on it that is cited, and the other declarations that cite the same goods."""

    leg: Leg
    ucr: str
    also_cited_by: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return f"{self.leg.transport.mrn} {self.ucr}"

    @property
    def mass_g(self) -> int:
        return self.leg.transport.crossed_g.get(self.ucr, 0)


def masses_agree(one_g: int, other_g: int) -> bool:
    difference_g = abs(one_g - other_g)
    return difference_g <= TOLERANCE_G or 1000 * difference_g <= TOLERANCE_PERMILLE * max(one_g, other_g)


def compare(arrivals: Sequence[Arrival], onward: DeclaredGoods, transports: Sequence[Transport]) -> list[Difference]:
    """Return the differences. `arrivals` has all that `onward` cites, and `transports` its movements so far."""
    found = [each for arrival in arrivals for each in _of_arrival(arrival, onward)]
    if len(arrivals) > 1:
        found.append(Difference("merged", seen=_listed([each.name for each in arrivals])))
    found += _of_goods(arrivals, onward)
    arrived_g = sum(each.mass_g for each in arrivals)
    if not masses_agree(arrived_g, onward.gross_mass_g):
        found.append(Difference("declared_mass", "", arrived_g, onward.gross_mass_g))
    carrying = [each for each in transports if onward.ucr in each.masses_g]
    if len(carrying) > 1:
        found.append(Difference("split", seen=_listed([each.mrn for each in carrying])))
    if carrying and all(each.is_loaded for each in carrying):
        leaving_g = sum(each.masses_g[onward.ucr] for each in carrying)
        if not masses_agree(arrived_g, leaving_g):
            found.append(Difference("mass", "", arrived_g, leaving_g))
    for transport in carrying:
        if transport.is_loaded and not transport.is_weighed:
            found.append(Difference("unweighed", transport.mrn))
        if len(transport.masses_g) > sum(len(each.leg.transport.crossed_g) for each in arrivals):
            found.append(Difference("merged", seen=_listed(list(transport.masses_g))))
        for arrival in arrivals:
            found += _of_transport(arrival.leg.transport, transport)
    return list(dict.fromkeys(found))


def irregularities(transport: Transport) -> list[Difference]:
    count = transport.irregularities
    return [Difference("irregular", transport.mrn, seen=str(count))] if count else []


def _of_arrival(arrival: Arrival, onward: DeclaredGoods) -> Iterator[Difference]:
    leg, earlier = arrival.leg, arrival.leg.declarations.get(arrival.ucr)
    if not arrival.mass_g:
        yield Difference("not_carried", arrival.name)
    elif earlier is None:
        yield Difference("hidden", arrival.ucr)
    if arrival.also_cited_by:
        yield Difference("cited_twice", arrival.name, seen=_listed(arrival.also_cited_by))
    if leg.to_country != onward.home_country:
        yield Difference("country", "", leg.to_country, onward.home_country)
    if earlier is not None and _route(earlier) != _route(onward):
        yield Difference("route", "", _route(earlier), _route(onward))
    if not leg.transport.is_weighed:
        yield Difference("unweighed", leg.transport.mrn)
    yield from irregularities(leg.transport)


def _of_goods(arrivals: Sequence[Arrival], onward: DeclaredGoods) -> Iterator[Difference]:
    declared = [goods for each in arrivals if (goods := each.leg.declarations.get(each.ucr)) is not None]
    if len(declared) < len(arrivals):
        return
    codes = {code for each in declared for code in each.net_g}
    if codes != onward.net_g.keys():
        yield Difference("goods", "", _listed(list(codes)), _listed(list(onward.net_g)))
    elif len(arrivals) == 1 and arrivals[0].mass_g:
        yield from _of_net_masses(arrivals[0].mass_g, declared[0], onward)


def _of_net_masses(arrived_g: int, earlier: DeclaredGoods, onward: DeclaredGoods) -> Iterator[Difference]:
    # The items of a declaration that crossed in parts say nothing about one truck.
    is_whole = masses_agree(arrived_g, earlier.gross_mass_g)
    unknown = []
    for code, net_g in onward.net_g.items():
        if not (is_whole and net_g and earlier.net_g[code]):
            unknown.append(code)
        elif not masses_agree(earlier.net_g[code], net_g):
            yield Difference("net_mass", code, earlier.net_g[code], net_g)
    # With one code, the gross mass is that code's, and it is compared.
    if unknown and len(onward.net_g) > 1:
        yield Difference("not_compared", _listed(unknown))


def _of_transport(earlier: Transport, later: Transport) -> Iterator[Difference]:
    has_same_containers = bool(earlier.containers) and earlier.containers == later.containers
    has_same_trailer = bool(earlier.trailer) and earlier.trailer == later.trailer
    if earlier.vehicle != later.vehicle:
        kind = "tractor" if has_same_containers or has_same_trailer else "vehicle"
        yield Difference(kind, "", earlier.vehicle, later.vehicle)
    if earlier.trailer != later.trailer and not has_same_containers:
        yield Difference("trailer", "", earlier.trailer, later.trailer)
    if earlier.containers != later.containers:
        yield Difference("containers", "", _listed(earlier.containers), _listed(later.containers))
    if earlier.seals and not earlier.intact_seals:
        yield Difference("unsealed", earlier.mrn)
    elif later.is_sealed and not set(earlier.intact_seals) <= set(later.seals):
        yield Difference("seals", "", _listed(earlier.intact_seals), _listed(later.seals))
    if earlier.crossed_ms is not None and later.started_ms is not None and later.started_ms < earlier.crossed_ms:
        yield Difference("time", "", earlier.crossed_ms, later.started_ms)


def _route(goods: DeclaredGoods) -> str:
    return f"{goods.origin}-{goods.destination}"


def _listed(names: Sequence[str]) -> str:
    return ", ".join(sorted(names))
