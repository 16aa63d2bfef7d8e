"""Compares the goods that go on from a country with those that arrived.

`api/verify/comparison.js` repeats this module, and tests compare the two.

## What is compared

`comity import`, gateways and verifiers all compare two legs by the same rules. All that arrived is added up, and so is
all that continues, so there may be any number of trucks and declarations. Parties, values and descriptions are not
compared.

- **The mass that arrived** is the last weighing that nobody disputed, or that an officer confirmed.
- **Masses may differ** by [the tolerances](docs/reference/readings.md#tolerances) with which the earlier ledger was
  founded, because a certificate proves no later change. Counts of pieces and packages must agree exactly.
- **The two legs' declarations are compared in detail** only if the whole load arrived: at least nine tenths of its
  declared mass, with no other truck on record. If only a part arrived, just its tariff codes and gross mass can be
  compared.
- **Trucks are paired** by their customs seals, or else by their containers, trailer or vehicle.

These kinds of difference are adverse:

| `kind` | reported when |
| --- | --- |
| `mass`, `declared_mass` | the gross mass on the onward trucks, or in their declarations, is not what arrived |
| `goods`, `packages` | the six-digit tariff codes differ, or the number of packages |
| `net_mass`, `quantity` | the net mass or a quantity of one code differs |
| `seals` | the same load space goes on without a seal that arrived intact, and no split or merge explains it |
| `time` | goods went on before they arrived |
| `country` | the goods go on from another country than they arrived in |
| `route` | their country of dispatch or destination has changed |
| `cited_twice` | several declarations cite the same goods, and declare more than arrived |
| `not_carried` | the cited goods did not cross |
| `irregular` | a leg has adverse facts of its own |

If the legs cannot be compared, the journey's verdict is at best "not shown", and `kind` gives the reason:

- `unweighed`: a truck was not weighed.
- `hidden`: a certificate leaves out a declaration.
- `not_compared`: there are several tariff codes, and the net mass of one is not known for both legs.

The other kinds do not affect the verdict. They report a transshipment (`vehicle`, `tractor`, `trailer`, `containers`,
`resealed`, `unsealed`), a divided or combined load (`split`, `merged`, `part`), or a count that one leg lacks
(`quantity_not_compared`, `packages_not_compared`).
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from comity._contracts.declaration.quantities import KILOGRAM, Totals, add_up, from_millionths
from comity._contracts.proofs.journey.differences import Difference
from comity._contracts.proofs.journey.legs import DeclaredGoods, Leg, Tolerance, Transport

# What can be compared. The catalogue has the same texts as `journey.compared.<name>`.
ASPECTS = {
    "goods": "tariff codes",
    "mass": "gross mass",
    "net_mass": "net masses",
    "quantity": "quantities",
    "packages": "packages",
    "vehicle": "vehicles",
    "trailer": "trailers",
    "containers": "containers",
    "seals": "seals",
    "time": "times",
}


class Arrival(NamedTuple):
    """A verified leg, and the declaration on it that is cited. `also_cited_by` are outside the comparison."""

    leg: Leg
    ucr: str
    also_cited_by: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return f"{self.leg.transport.mrn} {self.ucr}"

    @property
    def mass_g(self) -> int:
        return self.leg.transport.arrived_g.get(self.ucr, 0)

    @property
    def tare_g(self) -> int:
        """These goods' share of the vehicle, which was on the scale with them."""
        transport = self.leg.transport
        return transport.tare_g * self.mass_g // max(1, sum(transport.arrived_g.values()))


class Onward(NamedTuple):
    """A declaration that cites arrivals, and its movements so far."""

    goods: DeclaredGoods
    transports: Sequence[Transport] = ()


@dataclass(slots=True)
class LoadComparison:
    """Each difference with the MRN of the onward truck, if it is about one, and whether each aspect agrees."""

    differences: dict[Difference, str] = field(default_factory=dict)
    agrees: dict[str, bool] = field(default_factory=dict)

    def report(self, difference: Difference, mrn: str = "") -> None:
        self.differences.setdefault(difference, mrn)

    def check(self, aspect: str, agrees: bool, otherwise: Difference, mrn: str = "") -> None:
        self.agrees[aspect] = agrees and self.agrees.get(aspect, True)
        if not agrees:
            self.report(otherwise, mrn)


class _Truck(NamedTuple):
    """A movement, and the mass on it of the goods that are compared."""

    transport: Transport
    mass_g: int


def is_whole(goods: DeclaredGoods, mass_g: int, mrns: Collection[str], tolerance: Tolerance) -> bool:
    """Return whether these movements, with this mass, have all goods of a declaration.

    A declared mass is an estimate, so nine tenths of it are enough, as in the `escort` contract.
    """
    has_all_trucks = all(mrn in mrns for mrn in goods.movements) and len(set(mrns)) >= goods.unnamed_movements
    is_most = 10 * mass_g >= 9 * goods.gross_mass_g and has_all_trucks
    return is_most or tolerance.masses_agree(goods.gross_mass_g, mass_g, goods.totals)


def compare(arrivals: Sequence[Arrival], onward: Sequence[Onward]) -> LoadComparison:
    """Compare declarations and their trucks with all that they cite. Neither list is empty."""
    # Goods arrive once, however many of their certificates are cited.
    latest: dict[object, Arrival] = {}
    for each in arrivals:
        known = latest.setdefault((each.leg.movement, each.ucr), each)
        latest[each.leg.movement, each.ucr] = max(known, each, key=lambda one: one.leg.tree_size)
    return _Comparison(list(latest.values()), onward).run()


def irregularities(leg: Leg) -> list[Difference]:
    """Count what stands against a leg in its own assessment, for those who get only differences."""
    count = sum(each.stands for each in leg.remarks)
    return [Difference("irregular", leg.transport.mrn, seen=str(count))] if count else []


class _Comparison:
    def __init__(self, arrivals: Sequence[Arrival], onward: Sequence[Onward]) -> None:
        self._arrivals = arrivals
        self._onward = [each.goods for each in onward]
        self._found = LoadComparison()
        self._tolerance = arrivals[0].leg.tolerance
        self._arrived_g = sum(each.mass_g for each in arrivals)
        self._tare_g = sum(each.tare_g for each in arrivals)
        declared = [((each.leg.genesis_sha256, each.ucr), each.leg.declarations.get(each.ucr)) for each in arrivals]
        # Empty unless all of them are shown.
        earlier = {key: goods for key, goods in declared if goods} if all(goods for _, goods in declared) else {}
        self._earlier = list(earlier.values())
        self._codes = {code for each in self._earlier for code in each.totals}
        self._is_whole = bool(earlier) and all(
            self._has_arrived_whole(genesis, goods) for (genesis, _), goods in earlier.items()
        )
        self._arriving = _trucks((each.leg.transport, each.mass_g) for each in arrivals)
        self._leaving = _trucks((truck, truck.masses_g[each.goods.ucr]) for each in onward for truck in each.transports)
        self._is_loaded = all(each.transports and all(truck.is_loaded for truck in each.transports) for each in onward)

    def run(self) -> LoadComparison:
        for arrival in self._arrivals:
            self._of_arrival(arrival)
        self._of_goods()
        self._of_declared_mass()
        if self._leaving:
            adds_up = self._of_mass()
            self._of_vehicles()
            self._of_seals(adds_up)
            self._of_times()
        return self._found

    def _has_arrived_whole(self, genesis_sha256: bytes, goods: DeclaredGoods) -> bool:
        parts = [each for each in self._arrivals if (each.leg.genesis_sha256, each.ucr) == (genesis_sha256, goods.ucr)]
        mrns = [each.leg.transport.mrn for each in parts]
        return is_whole(goods, sum(each.mass_g for each in parts), mrns, self._tolerance)

    def _weighings_agree(self, expected_g: int, seen_g: int, tare_g: int) -> bool:
        return self._tolerance.masses_agree(expected_g, seen_g, self._codes, tare_g)

    def _citing(self, arrival: Arrival) -> list[DeclaredGoods]:
        return [goods for goods in self._onward if any(each.number == arrival.name for each in goods.citations)]

    def _of_arrival(self, arrival: Arrival) -> None:
        leg, earlier, report = arrival.leg, arrival.leg.declarations.get(arrival.ucr), self._found.report
        if not arrival.mass_g:
            report(Difference("not_carried", arrival.name))
        elif earlier is None:
            report(Difference("hidden", arrival.ucr))
        if arrival.also_cited_by:
            report(Difference("cited_twice", arrival.name, seen=listed(arrival.also_cited_by)))
        for onward in self._citing(arrival):
            if leg.to_country != onward.home_country:
                report(Difference("country", "", leg.to_country, onward.home_country))
            if earlier is not None and earlier.route != onward.route:
                report(Difference("route", "", earlier.route, onward.route))
        if not leg.transport.is_weighed:
            report(Difference("unweighed", leg.transport.mrn))

    def _of_goods(self) -> None:
        if not self._earlier:
            return
        before, after = _totals(self._earlier), _totals(self._onward)
        has_same_codes = before.keys() == after.keys()
        self._found.check("goods", has_same_codes, Difference("goods", "", listed(before), listed(after)))
        if has_same_codes and self._arrived_g:
            self._of_net_masses(before, after)
            self._of_quantities(before, after)
            self._of_packages()

    def _of_net_masses(self, before: Totals, after: Totals) -> None:
        unknown = []
        for code in sorted(after):
            expected_g, seen_g = (each[code].get(KILOGRAM, 0) // 1000 for each in (before, after))
            # The items of a declaration that crossed in parts say nothing about one part.
            if self._is_whole and expected_g and seen_g:
                agrees = self._tolerance.masses_agree(expected_g, seen_g, [code])
                self._found.check("net_mass", agrees, Difference("net_mass", code, expected_g, seen_g))
            else:
                unknown.append(code)
        # With one code, the gross mass is that code's, and it is compared.
        if unknown and len(after) > 1:
            self._found.check("net_mass", False, Difference("not_compared", listed(unknown)))

    def _of_quantities(self, before: Totals, after: Totals) -> None:
        unknown = []
        for code in sorted(after):
            for unit in sorted(before[code].keys() - {KILOGRAM}):
                subject, expected, seen = f"{code} ({unit})", before[code][unit], after[code].get(unit)
                if self._is_whole and seen is not None:
                    difference = Difference("quantity", subject, from_millionths(expected), from_millionths(seen))
                    self._found.check("quantity", self._tolerance.amounts_agree(expected, seen, code, unit), difference)
                else:
                    unknown.append(subject)
        if unknown:
            self._found.check("quantity", False, Difference("quantity_not_compared", listed(unknown)))

    def _of_packages(self) -> None:
        before, after = ([each.packages for each in side] for side in (self._earlier, self._onward))
        if self._is_whole and all((*before, *after)):
            difference = Difference("packages", "", str(sum(before)), str(sum(after)))
            self._found.check("packages", sum(before) == sum(after), difference)
        elif any(before):
            self._found.check("packages", False, Difference("packages_not_compared"))

    def _of_declared_mass(self) -> None:
        """A declarant may repeat the earlier declarations of a whole load, or declare what it weighed."""
        declared_g = sum(each.gross_mass_g for each in self._onward)
        earlier_g = sum(each.gross_mass_g for each in self._earlier)
        agrees = self._weighings_agree(self._arrived_g, declared_g, self._tare_g) or (
            self._is_whole and self._tolerance.masses_agree(earlier_g, declared_g, self._codes)
        )
        self._found.check("mass", agrees, Difference("declared_mass", "", self._arrived_g, declared_g))
        for arrival in self._arrivals:
            _, *others = sorted(each.ucr for each in self._citing(arrival)) or [""]
            if others and not agrees and declared_g > self._arrived_g:
                self._found.report(Difference("cited_twice", arrival.name, seen=listed(others)))

    def _of_mass(self) -> bool:
        """Compare the weighings, and return whether they add up."""
        found, arriving, leaving = self._found, self._arriving, self._leaving
        for truck, _ in leaving:
            if truck.is_loaded and not truck.is_weighed:
                found.report(Difference("unweighed", truck.mrn), truck.mrn)
            if len(truck.masses_g) > sum(len(each.transport.arrived_g) for each in arriving):
                found.report(Difference("merged", seen=listed(truck.masses_g)), truck.mrn)
        leaving_g = sum(each.mass_g for each in leaving)
        adds_up = self._weighings_agree(self._arrived_g, leaving_g, self._tare_g)
        if self._is_loaded:
            found.check("mass", adds_up, Difference("mass", "", self._arrived_g, leaving_g))
        if len(leaving) > len(arriving):
            found.report(Difference("split", seen=listed(each.transport.mrn for each in leaving)))
        elif len(leaving) < len(arriving) and adds_up:
            found.report(Difference("merged", seen=listed(each.name for each in self._arrivals)))
        return adds_up

    def _of_vehicles(self) -> None:
        sides = [[each.transport for each in side] for side in (self._arriving, self._leaving)]
        vehicles = [listed(each.vehicle for each in side) for side in sides]
        trailers = [listed(each.trailer for each in side if each.trailer) for side in sides]
        containers = [listed(box for each in side for box in each.containers) for side in sides]
        has_same_trailers, has_same_containers = (before == after != "" for before, after in (trailers, containers))
        kind = "tractor" if has_same_containers or has_same_trailers else "vehicle"
        self._found.check("vehicle", vehicles[0] == vehicles[1], Difference(kind, "", *vehicles))
        if has_same_trailers or (any(trailers) and not has_same_containers):
            self._found.check("trailer", has_same_trailers, Difference("trailer", "", *trailers))
        if any(containers):
            self._found.check("containers", has_same_containers, Difference("containers", "", *containers))

    def _of_seals(self, adds_up: bool) -> None:
        """New seals are lawful if customs took the old ones off, or if goods were moved to or from that load space."""
        found, pairs = self._found, _pairs(self._arriving, self._leaving)
        is_sealed = all(each.transport.is_sealed for each in self._leaving)
        seals = {seal for each in self._leaving for seal in each.transport.seals}
        for (earlier, arrived_g), partner in zip(self._arriving, pairs, strict=True):
            if earlier.seals and not earlier.intact_seals:
                found.check("seals", False, Difference("unsealed", earlier.mrn))
            if not (earlier.intact_seals and is_sealed):
                continue
            is_kept, kind, seen, mrn = seals.issuperset(earlier.intact_seals), "resealed", listed(seals), ""
            if partner is not None:
                later, leaving_g = partner
                seen, mrn = listed(later.seals), later.mrn
                loads_g = sum(earlier.arrived_g.values()), sum(later.masses_g.values())
                is_regrouped = adds_up and not self._weighings_agree(*loads_g, earlier.tare_g)
                if earlier.load_space == later.load_space and not is_regrouped:
                    kind = "seals"
                # In a convoy, nothing moves from one sealed truck to another.
                if is_kept and adds_up and len(self._arriving) == len(self._leaving) > 1:
                    agrees = self._weighings_agree(arrived_g, leaving_g, earlier.tare_g)
                    found.check("mass", agrees, Difference("mass", "", arrived_g, leaving_g), mrn)
            found.check("seals", is_kept, Difference(kind, "", listed(earlier.intact_seals), seen), mrn)

    def _of_times(self) -> None:
        """The first truck cannot leave before the first has arrived, nor the last before the last."""
        crossed = [at for each in self._arriving if (at := each.transport.crossed_ms) is not None]
        started = [at for each in self._leaving if (at := each.transport.started_ms) is not None]
        if crossed and started:
            for end in (min, max) if len(started) == len(self._leaving) else (min,):
                difference = Difference("time", "", end(crossed), end(started))
                self._found.check("time", end(crossed) <= end(started), difference)


def _totals(declarations: Iterable[DeclaredGoods]) -> Totals:
    return add_up(line for each in declarations for line in each.totals.items())


def _trucks(parts: Iterable[tuple[Transport, int]]) -> list[_Truck]:
    """Add up the masses on each movement, and sort the movements by when they crossed."""
    transports: dict[str, Transport] = {}
    masses_g: Counter[str] = Counter()
    for transport, mass_g in parts:
        transports[transport.mrn] = transport
        masses_g[transport.mrn] += mass_g
    in_turn = sorted(transports.values(), key=lambda each: (each.crossed_ms is None, each.crossed_ms or 0, each.mrn))
    return [_Truck(each, masses_g[each.mrn]) for each in in_turn]


def _pairs(arriving: Sequence[_Truck], leaving: Sequence[_Truck]) -> list[_Truck | None]:
    """Return for each arriving truck the one that goes on with one of its seals, or else with its load space."""

    def has_its_seal(earlier: Transport, later: Transport) -> bool:
        return any(seal in later.seals for seal in earlier.intact_seals)

    def has_its_load_space(earlier: Transport, later: Transport) -> bool:
        return earlier.load_space == later.load_space

    pairs: list[_Truck | None] = [None] * len(arriving)
    for matches in (has_its_seal, has_its_load_space):
        for at, (earlier, _) in enumerate(arriving):
            free = (each for each in leaving if each not in pairs and matches(earlier, each.transport))
            pairs[at] = pairs[at] or next(free, None)
    return pairs


def listed(names: Iterable[str]) -> str:
    return ", ".join(sorted(set(names)))
