"""Plays random journeys from China to Azerbaijan, and knows from its own script whether something went wrong."""

import itertools
import random
from typing import NamedTuple

from comity._contracts.proofs.certificate import Abridgement, make_certificate, parse_certificate
from comity._contracts.proofs.journey.file import encode_journey
from tests.support.contracts import corridor as c
from tests.support.proofs.journey import APPLES, CorridorLedger, T, citation, content

# The tonnes on each truck at the first border and at the second, and whether the goods stay under their seals.
SHAPES = {
    "one truck": ((19,), (19,), True),
    "convoy": ((19, 16), (19, 16), True),
    "transshipment": ((19,), (19,), False),
    "split": ((19,), (10, 9), False),
    "merge": ((10, 9), (19,), False),
}
ON_A_LEG = ("theft", "cut seal", "withdrawn", "not ended")
TROUBLES = (
    *(f"{trouble} {leg}" for trouble in ON_A_LEG for leg in (1, 2)),
    *("refilled", "lost between", "fewer pieces", "fewer packages", "other goods"),
)


class ScriptedTruck(NamedTuple):
    border: CorridorLedger
    ucr: str
    mrn: str
    tonnes: float
    seal: str

    @property
    def officer(self):
        return self.border.who(self.border.partner, "customs.officer")

    def do(self, event, **payload):
        self.border.must(f"escort.{event}", self.officer, self.mrn, payload)

    def reading(self):
        return {"mass_g": round((15 + self.tonnes) * T), "seals": [{"id": self.seal, "state": "intact"}]}

    def robbed(self):
        robbed = self._replace(tonnes=self.tonnes - 3)
        robbed.do("read", **robbed.reading())
        robbed.do("resume", note="weighed again")
        return robbed

    def opened(self):
        self.do("incident", code="seal_broken", seal=self.seal)
        self.do("resume", seals=[{"id": f"{self.seal}A", "class": "H"}], note="sealed again")
        return self._replace(seal=f"{self.seal}A")

    def end(self):
        self.border.must("escort.arrive", self.border.who(self.border.partner, "terminal"), self.mrn, {})
        if self.border.partner == "AZ":
            self.do("unload", **self.reading(), as_declared=True)
        else:
            self.do("forward", **self.reading(), onward={"country": "KZ", "number": "TD-1"})


class Play:
    """One journey. `certificates` are in the order of travel, and `trouble` is empty if nothing went wrong."""

    def __init__(self, rng, shape, trouble):
        self.name, self.trouble, self._rng = f"{shape}, {trouble or 'honest'}", trouble, rng
        self._borders = east, west = CorridorLedger("CN", "KZ"), CorridorLedger("KZ", "AZ")
        self.policies = [east.policy, west.policy]
        arriving, leaving, stays_sealed = SHAPES[shape]
        # Every scale may be a little below the declarations.
        scale = rng.choice((1, 0.992, 0.97))
        first = self._cross(east, self._declared(sum(arriving)), [scale * each for each in arriving], 1)
        if trouble == "refilled":
            first[0] = first[0].robbed()
        cited = [east.certificate(each.mrn) for each in first]
        west.time_ms = east.time_ms
        onward = self._declared(sum(arriving), [citation(each, first[0].ucr) for each in cited])
        loads = [scale * each for each in leaving]
        loads[-1] -= 3 * (trouble == "lost between")
        second = self._cross(west, onward, loads, 1 if stays_sealed else 5)
        east.time_ms = west.time_ms
        east.declare(content())  # other traffic, so that no later certificate is the cited one
        self._troubled = 0
        self._trucks = [*self._end(first, 1, 0), *self._end(second, 2, len(first))]
        self._cited = cited if rng.random() < 0.5 else []
        self.certificates = [each.border.certificate(each.mrn) for each in self._trucks]

    def _declared(self, tonnes, cites=()):
        trouble = self.trouble if cites else ""
        item = {
            "hs": "854231" if trouble == "other goods" else APPLES,
            "description": "goods",
            "mass_g": (tonnes - 1) * T,
            "packages": 799 if trouble == "fewer packages" else 800,
            "quantities": [{"unit": "H87", "amount": "7999" if trouble == "fewer pieces" else "8000"}],
        }
        return content(tonnes, cites) | {"goods": [item]}

    def _cross(self, border, declared, loads, first_number):
        ucr, trucks = border.declare(declared), []
        for number, tonnes in enumerate(loads, first_number):
            seal = f"CN{number:07}"
            mrn = border.carry([ucr], tonnes, "accept", [seal], vehicle=f"KZ/77{number}ABC18")
            trucks.append(ScriptedTruck(border, ucr, mrn, tonnes, seal))
        return trucks

    def _end(self, trucks, leg, first_position):
        trouble, at = self.trouble.removesuffix(f" {leg}"), self._rng.randrange(len(trucks))
        if trouble in ON_A_LEG:
            self._troubled = first_position + at
        if trouble in ("theft", "cut seal"):
            trucks[at] = trucks[at].robbed() if trouble == "theft" else trucks[at].opened()
        for each in trucks:
            if trouble != "not ended" or each is not trucks[at]:
                each.end()
        if trouble == "withdrawn":
            trucks[at].border.must("declaration.withdraw_recognition", trucks[at].officer, trucks[at].ucr, c.decision())
        return trucks

    @property
    def file(self):
        return encode_journey([*self._cited, *self.certificates])

    def altered(self):
        """Yield files that a holder makes without a key: with fewer legs, records or statements, or reordered."""
        whole = self.certificates
        for at in {self._troubled, self._rng.randrange(len(whole))}:
            yield encode_journey([*whole[:at], *whole[at + 1 :]])
        yield encode_journey(self._rng.sample([*self._cited, *whole], len(self._cited) + len(whole)))
        for has_records in (True, False):
            yield encode_journey([*self._cited, *(self._cut(each, has_records) for each in self._trucks)])

    def _cut(self, truck, has_records):
        border, whole = truck.border, parse_certificate(truck.border.certificate(truck.mrn))
        blocks = [
            border.chain.block_of(index)
            for index, each in whole.statements
            if each.kind in ("escort.plan", "escort.accept")
        ]
        kept = {0, border.size - 1, *(at for each in blocks for at in range(each.first, each.first + each.count + 1))}
        entries = {index: raw for index, raw in whole.raw_entries if index in kept}
        states = tuple(each for each in whole.states if has_records or not each[0].startswith("declaration/"))
        proofs = (border.read_tile, whole.record, Abridgement((), (), False), states)
        return make_certificate(truck.mrn, border.note(), border.size, entries, *proofs)


def plays(seed):
    """Return an honest journey of each shape, and one with each trouble."""
    rng = random.Random(seed)
    shapes = itertools.cycle(rng.sample(list(SHAPES), len(SHAPES)))
    return [Play(rng, next(shapes), trouble) for trouble in ("",) * len(SHAPES) + TROUBLES]
