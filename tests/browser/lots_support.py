"""Takes a lot of wheat across a running corridor, and reads its trucks' certificates."""

import time
from dataclasses import replace

from comity.verify import Context, verify_file
from tests.browser.scenes import client_of
from tests.support.harnesses.demo_network import CN

NET_G = 33_000_000  # of the example's import declaration
GROSS_G = 33_066_000


def crossed_lot(corridor, count, crossing=None):
    """Return the reference of an export, and its trips. All are finished, or the first `crossing` of them."""
    trips = [corridor.trip() for _ in range(count)]
    first = trips[0]
    first.ucr = f"KZ26-LOT-{corridor.serial()}"
    wheat = replace(first.goods.goods[0], hs="100199", description="Wheat", mass_g=count * NET_G)
    first.goods = replace(first.goods, goods=(wheat,), gross_mass_g=count * GROSS_G)
    corridor.do(first.declare())
    for trip in trips:
        trip.ucr = first.ucr
        trip.container = first.container
        trip.mass_g = GROSS_G
    for trip in trips[:crossing]:
        cross(corridor, trip)
    return first.ucr, trips


def cross(corridor, trip):
    for step in (trip.plan, trip.load, trip.seal, trip.start, trip.reach_border, trip.offer, trip.answer):
        corridor.do(step())
    corridor.do(trip.terminal(trip.enters, "gate", "arrive", {}))
    corridor.do(trip.unload())


def certified_verdicts(corridor, mrns, reader=f"{CN}/officer", authority=CN):
    context = Context(next(corridor.folder.rglob(f"{authority}.policy")).read_bytes(), int(time.time()))
    with client_of(corridor, reader, authority) as client:
        return [verify_file(client.certificate(mrn), "", context).assessment.in_order for mrn in mrns]


def import_number(corridor):
    return f"94052026100{corridor.serial():07}"
