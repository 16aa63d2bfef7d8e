"""Refusals in lots of unequal loads, against the truth. The figures are true, but officers name trucks carelessly."""

import random
from collections import Counter

import pytest

from comity._contracts.declaration.consignment_record import Consignment
from comity._contracts.declaration.import_coverage import awaiting_assignment
from comity._contracts.declaration.record import content_of
from comity._contracts.escort.summary.later_events import of_declaration
from tests.contracts.escort.summary.imports_support import CANCELLED, FLEET, REFUSED, TRUCK, export, imported
from tests.contracts.escort.summary.records_support import NOW, crossing, names
from tests.contracts.escort.v4.post_support import MACHINES, T, present

SEEDS = range(60)
FREED = "(import:cancelled)"


class TrueLot:
    """`TRUCK` was refused. The export may lack a net mass, and may have forgotten some loads."""

    def __init__(self, seed, *, is_released):
        rng = random.Random(seed)
        self.loads_t = {mrn: rng.choice((5, 20, 30, 30)) for mrn in FLEET[: rng.choice((1, 2, 3, 12))]}
        percents = rng.choice(((100,), (80,), (60, 100)))
        self.is_packed_alike = len(percents) == 1
        self.net_t = {mrn: tonnes * rng.choice(percents) // 100 for mrn, tonnes in self.loads_t.items()}
        self.has_net_mass = rng.random() < 0.6
        self.forgotten = rng.sample(list(self.loads_t), rng.choice((0, 0, 1)))
        self.released = [mrn for mrn in self.loads_t if is_released or mrn != TRUCK]
        self.released_t = sum(map(self.net_t.get, self.released))

    def record(self, declared, *imports):
        post, _ = crossing()
        declared_t = sum(map(self.loads_t.get, declared))
        mass_g = sum(map(self.net_t.get, declared)) * T if self.has_net_mass else None
        item = present({"hs": MACHINES, "description": "goods", "mass_g": mass_g})
        gone = tuple((mrn, tonnes * T) for mrn, tonnes in self.loads_t.items() if mrn not in self.forgotten)
        earlier = (len(self.forgotten), sum(self.loads_t[mrn] * T for mrn in self.forgotten))
        content = content_of(post.content(declared_t, goods=[item]))
        return export(*imports).amended(content=content, consignment=Consignment(gone=gone, gone_earlier=earlier))

    def remark(self, record):
        (name,) = names(of_declaration(record, TRUCK, NOW, self.loads_t[TRUCK] * T))
        return name


def lots_with_a_release(*, is_released):
    lots = (TrueLot(seed, is_released=is_released) for seed in SEEDS)
    return [lot for lot in lots if lot.released_t]


@pytest.mark.parametrize(("is_released", "truth"), [(True, FREED), (False, "import:cancelled")])
def test_a_release_that_names_every_truck_gives_the_truth_or_asks_the_partner(is_released, truth):
    seen = Counter()
    for lot in lots_with_a_release(is_released=is_released):
        trucks = tuple(lot.loads_t)
        release = imported("released", lot.released_t, "1", follows_refusal=True, movements=trucks)
        record = lot.record(trucks, REFUSED, release)
        remark = lot.remark(record)
        seen[remark] += 1
        assert remark in (truth, "not_shown:release"), vars(lot)
        if is_released and lot.has_net_mass and not lot.forgotten:
            assert remark == FREED, vars(lot)
        if remark != truth or TRUCK not in lot.forgotten:  # the queue does not read the truck's own record
            assert bool(awaiting_assignment(record)) is (remark != truth), vars(lot)
    assert len(seen) == 2


@pytest.mark.parametrize("is_released", [True, False])
def test_releases_of_the_declared_mass_cover_no_refused_truck_beyond_it(is_released):
    for lot in lots_with_a_release(is_released=is_released):
        record = lot.record(lot.released, CANCELLED, imported("released", lot.released_t))
        assert (lot.remark(record) == FREED) is (is_released and lot.has_net_mass), vars(lot)


def test_a_release_of_its_own_net_mass_never_leaves_a_truck_refused():
    for lot in lots_with_a_release(is_released=True):
        release = imported("released", lot.net_t[TRUCK], "1", follows_refusal=True, movements=(TRUCK,))
        is_clear = lot.has_net_mass and lot.is_packed_alike
        allowed = [FREED] if is_clear else [FREED, "not_shown:release"]
        assert lot.remark(lot.record(lot.released, REFUSED, release)) in allowed, vars(lot)
