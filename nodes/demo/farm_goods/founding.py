"""Prepares the network as the guides recommend for real goods."""

import asyncio
from collections.abc import Iterator
from contextlib import AbstractContextManager
from typing import Any, Final

from comity._api.connect.config import RoutineRule
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    CARRIERS,
    CHINESE_TRUCKS,
    CN,
    CN_OFFICER,
    CN_QUARANTINE,
    DECLARANTS,
    KZ,
    KZ_CHAMBER,
    KZ_PLANTS,
    KZ_ROADS,
    KZ_VETS,
    TARE_G,
    TRUCKS,
    YARD_PLACES,
    lane_of,
    partner_of,
    yard_of,
)
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.routine import routine_steps

# The exporting side, the kind of document, and the tariff chapters that need it.
_REQUIREMENTS: Final = (
    (KZ, "phytosanitary", "10 12"),
    (KZ, "veterinary", "02"),
    (KZ, "producer", "02 10"),
    (KZ, "origin", "10"),
    (KZ, "quota", "10"),
    (KZ, "road_permit", "all"),
    (CN, "phytosanitary", "08"),
)
_AGENCIES: Final = {
    KZ_PLANTS: ["phytosanitary"],
    KZ_VETS: ["veterinary", "producer"],
    KZ_ROADS: ["road_permit"],
    KZ_CHAMBER: ["origin"],
    CN_QUARANTINE: ["phytosanitary", "veterinary", "producer", "quota"],
}


async def prepare(corridor: Corridor) -> None:
    steps = corridor.run.steps
    with steps.step("requirements", "Both authorities agree on the documents that goods need") as step:
        await _require_documents(corridor)
        await corridor.enrol(dict(_enrolments()))  # its blocks also bring the proposal into force
        await eventually(
            "the requirements in force",
            corridor.client(CN_OFFICER).document_kinds,
            lambda agreed: len(agreed["requirements"]) == len(_REQUIREMENTS),
        )
        step.detail = ", ".join(f"{kind} for {rule} from {side}" for side, kind, rule in _REQUIREMENTS)
        step.summary = "Both authorities agreed: certificates for grain and meat, approved plants, permits"
    with steps.step("tares", "Two officers attest each tare, and the other side adopts it") as step:
        trucks = (*TRUCKS, *CHINESE_TRUCKS)
        await asyncio.gather(*(corridor.attest(truck.vehicle, TARE_G, truck.carrier) for truck in trucks))
        step.detail = f"{len(trucks)} tares"


def connectors(corridor: Corridor) -> AbstractContextManager[None]:
    """Take both sides' routine steps, with the connector's own code. Its program would need the extra `connect`."""
    run = corridor.run
    rule = RoutineRule(receivers=CARRIERS, yards=dict.fromkeys(CARRIERS, tuple(YARD_PLACES.values())))
    return routine_steps(run.places.work, run.scenario, corridor.running, lambda _side, _record: True, rule)


async def _require_documents(corridor: Corridor) -> None:
    changes = [
        {"document_requirement": {"kind": kind, "exporting": side, "importing": partner_of(side), "to": rule}}
        for side, kind, rule in _REQUIREMENTS
    ]
    proposal = f"{KZ}/farm-goods"
    payload = {"title": "Documents for grain, oilseeds, meat and fruit", "changes": changes}
    statement = await corridor.submit(f"{KZ}/registrar", "governance.propose", proposal, payload)
    await corridor.submit(f"{CN}/registrar", "governance.approve", proposal, {"proposal": bytes.fromhex(statement)})


def _enrolments() -> Iterator[tuple[str, dict[str, Any]]]:
    for name in DECLARANTS:
        yield name, {"roles": ["declarant"]}
    for name in CARRIERS:
        yield name, {"roles": ["carrier"]}
    for name, kinds in _AGENCIES.items():
        yield name, {"roles": ["agency"], "document_kinds": kinds}
    for side in (KZ, CN):
        yield f"{side}/officer", {"roles": ["customs.officer"]}
        yield f"{side}/second-officer", {"roles": ["customs.officer"]}
        yield f"{side}/system", {"roles": ["customs.system"]}
        yard_steps = ["weigh_in", "load", "seal", "arrive", "weigh_out"]
        yield yard_of(side), {"roles": ["terminal"], "steps": yard_steps, "post": YARD_PLACES[side]}
        yield lane_of(side), {"roles": ["terminal"], "steps": ["reach_border", "offer", "accept"]}
