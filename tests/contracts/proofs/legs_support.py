"""Two legs of one unchanged load of 20 t, from China through Kazakhstan to Azerbaijan."""

from dataclasses import replace

from comity._contracts.declaration.citations import Citation
from comity._contracts.declaration.quantities import KILOGRAM
from comity._contracts.proofs.journey.legs import DeclaredGoods, Leg, Tolerance, Transport

T = 1_000_000
MACHINES = "843351"
WHEAT = "100199"
TOLERANCE = Tolerance(10, 0, "none")


def net(tonnes):
    return {KILOGRAM: tonnes * T * 1000}


def cites(*mrns, ucr="U1", ledger="east"):
    return tuple(Citation(mrn, ucr, mrn.encode(), ledger) for mrn in mrns)


def exported(tonnes=20, **changes):
    return replace(DeclaredGoods("U1", "CN", "CN", "AZ", tonnes * T, {MACHINES: {}}, 0, ()), **changes)


def in_transit(tonnes=20, **changes):
    return exported(tonnes, **{"ucr": "U2", "home_country": "KZ", "citations": cites("M1"), "lodged_ms": 25, **changes})


def arriving(tonnes=20, ucr="U1", seal="S1", **changes):
    masses_g = {ucr: tonnes * T}
    usual = Transport(
        mrn="M1",
        masses_g=masses_g,
        is_loaded=True,
        is_sealed=True,
        is_weighed=True,
        is_forwarded=False,
        vehicle="V1",
        trailer="",
        containers=(),
        seals=(seal,),
        intact_seals=(seal,),
        started_ms=10,
        crossed_ms=20,
        crossed_g=masses_g,
        arrived_g=masses_g,
        tare_g=0,
    )
    return replace(usual, **changes)


def leaving(tonnes=20, **changes):
    return arriving(tonnes, **{"ucr": "U2", "mrn": "N1", "started_ms": 30, "crossed_ms": 40, **changes})


def first_leg(truck=None, goods=None, **changes):
    truck = truck or arriving()
    goods = goods or exported()
    usual = Leg(truck.mrn.encode(), "east", b"east", 9, 22, TOLERANCE, "CN", "KZ", "kz", truck, {goods.ucr: goods}, ())
    return replace(usual, **changes)


def second_leg(truck=None, goods=None, **changes):
    west = {"ledger": "west", "genesis_sha256": b"west", "as_of_ms": 50, "from_country": "KZ", "to_country": "AZ"}
    return first_leg(truck or leaving(), goods or in_transit(), **west | changes)
