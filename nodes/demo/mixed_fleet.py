"""The trucks and goods of `comity up`: several countries' tractors with trailers, some drivers, and fresh produce."""

import asyncio
from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.kernel.machine import OFFICER
from comity._nodes.demo.authoring.scenario import Authority, Goods, Participant, Scenario
from comity._nodes.demo.traffic import TARE_G, TrafficGenerator, trucks_in_turn
from comity.client import AsyncClient, NotFound

# By the country in which they load: the tractor, its trailer, and whether it has a driver.
_TRUCKS: Final = {
    "KZ": (
        ("KZ/417BKA18", "KZ/52CTA18", False),
        ("CN/新G30762", "CN/新G4175挂", False),
        ("RU/K574MT22", "RU/AP391622", True),
        ("KZ/905DSE16", "KZ/71HNB16", True),
    ),
    "CN": (
        ("CN/新G61409", "CN/新G2093挂", False),
        ("CN/甘F27531", "CN/甘F6604挂", True),
        ("UZ/01742KHA", "UZ/015936BA", True),
        ("CN/新A94026", "CN/新A7351挂", False),
    ),
}
_CONTAINER_G: Final = 2_200_000
_TRAILER_G: Final = 4_800_000
_PRODUCE: Final = (
    Goods("070200", "Tomatoes, fresh", 20_400_000, 2_040),
    Goods("070960", "Peppers, sweet, fresh", 17_200_000, 1_720),
    Goods("080521", "Mandarins, fresh", 21_600_000, 2_160),
)


def with_mixed_fleet(scenario: Scenario) -> Scenario:
    """Return the scenario with these plates on each side's first trucks, and with produce among China's exports.

    Each side gets the second officer whom `attest_fleet` needs.
    """
    trucks = dict(scenario.trucks)
    for country, plates in _TRUCKS.items():
        own = (truck for truck in scenario.trucks.values() if truck.id.startswith(f"{country.lower()}/"))
        for truck, (vehicle, trailer, manned) in zip(own, plates, strict=False):
            trucks[truck.id] = replace(truck, vehicle=vehicle, trailer=trailer, manned=manned)
    model = next(
        export for export in scenario.declarations.values() if (export.origin, export.decision) == ("CN", "release")
    )
    produce = {
        goods.hs: replace(
            model,
            consignor="Tacheng Fresh Produce",
            consignee="Semey Market",
            goods=(goods,),
            gross_mass_g=goods.mass_g,
        )
        for goods in _PRODUCE
    }
    officers = {
        side.second_officer: Participant(side.second_officer, side.name, (OFFICER,), "EdDSA")
        for side in scenario.authorities
    }
    return replace(
        scenario,
        trucks=trucks,
        declarations=scenario.declarations | produce,
        participants=scenario.participants | officers,
    )


async def attest_fleet(traffic: TrafficGenerator, clients: Mapping[str, AsyncClient]) -> None:
    """Attest the vehicles of the traffic, so that connectors start them. Those left to visitors stay unattested."""
    scenario = traffic.scenario

    async def attest(side: Authority, plate: str, tare_g: int, carrier: str) -> None:
        subject, particulars = escape_plate(plate), {"tare_g": tare_g, "carrier": carrier}
        try:
            await clients[side.name].record("equipment", subject)
        except NotFound:  # otherwise an earlier run or a visitor has entered it
            for officer, event in ((side.officer, "register"), (side.second_officer, "attest")):
                await traffic.submit(officer, side.name, f"equipment.{event}", plate, particulars)

    async with asyncio.TaskGroup() as attesting:
        for truck in trucks_in_turn(scenario):
            side, tractor_g = scenario.authority(scenario.participants[truck.id].authority), TARE_G - _CONTAINER_G
            if truck.trailer:
                attesting.create_task(attest(side, truck.trailer, _TRAILER_G, truck.carrier))
                tractor_g -= _TRAILER_G
            attesting.create_task(attest(side, truck.vehicle, tractor_g, truck.carrier))
