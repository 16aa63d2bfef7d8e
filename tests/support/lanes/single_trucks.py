"""Takes one truck through a lane. Masses are in tonnes, and a truck weighs 15."""

import asyncio

from comity._api.bridge.lane.core.events import OfficersOrder
from tests.support.contracts.documents import WHEAT
from tests.support.contracts.freight import EMPTY
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM, grams

PLATE, TRAILER = "KZ/778ABC18", "KZ/41KLM16"
BEHIND, NEAR = "KZ/123XYZ02", "KZ/779ABC18"


def trip(p, until, tonnes=30, **more):
    return p.trip(p.declare(tonnes, hs=WHEAT), until, **{"vehicle": PLATE, "trailer": TRAILER, **more})


def empty(p, plate):
    mrn = p.trip([], "planned", vehicle=plate, tare_g=grams(15), **EMPTY)
    p.do("start", KZ_SYSTEM, mrn)
    return mrn


async def after(lane, seconds):
    lane.ledger.now_ms += seconds * 1000
    await lane.work()
    await asyncio.sleep(0)
    return await lane.work()


async def close_alarm(lane, mrn=""):
    heard_ms = lane.lane.core.state.alarms[-1].heard_ms
    lane.lane.order(OfficersOrder(str(heard_ms), "close_alarm", heard_ms, mrn, KZ))
    await after(lane, 10)


async def opens(lane):
    for pause_s in (0, 5, 90):
        lane.ledger.now_ms += pause_s * 1000
        if await lane.work():
            return True
    return False


async def drives_in(lane, mrn, tonnes=45, tare=None, **other):
    """Return whether the barrier opens. Whatever is not given is read as the record has it."""
    view, seals = lane.ledger.view(mrn), [*lane.ledger.movement(mrn).seals_in_force()]
    usual = {"plate": [view["vehicle"]], "trailer": view["trailer"] and [view["trailer"]], "seals": seals}
    lane.leave()
    lane.ledger.now_ms += 11_000
    lane.enter(grams(tonnes), tare and grams(tare), **{**usual, "containers": view["containers"], **other})
    return await opens(lane)
