"""Market goods, vegetables, tyres and trousers come from China, and Kazakhstan declares each in its own way."""

import asyncio
from collections.abc import Mapping
from functools import partial
from typing import Final

from comity._nodes.demo.farm_goods.brokers_file import DESTRUCTION, HOME_USE, WAREHOUSE, brokers_file
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    CHINESE_CARRIER,
    CHINESE_TRUCKS,
    CN,
    CN_OFFICER,
    FRUIT_TRADER,
    KZ,
    KZ_OFFICER,
    MARKET_GOODS,
    MARKET_TRUCK,
    ONWARD_TRUCK,
    TOMATO_TRUCKS,
    TOMATOES,
    TOOL_TRADER,
    TROUSERS,
    TYRE_TRUCK,
    TYRES,
    Truck,
)
from comity._nodes.demo.farm_goods.verdicts import record_verdicts
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.steps import require

_KZ_SYSTEM: Final = f"{KZ}/system"
_TOMATO_CODE: Final = "0702000000"
_TYRE_CODE: Final = "4011100000"
# By UCR: the exporter, the tariff code and the description.
_EXPORTS: Final = {
    MARKET_GOODS: (TOOL_TRADER, "950300", "toys and festive articles"),
    TOMATOES: (FRUIT_TRADER, _TOMATO_CODE[:6], "fresh tomatoes"),
    TYRES: (TOOL_TRADER, _TYRE_CODE[:6], "car tyres"),
    TROUSERS: (TOOL_TRADER, "610463", "women's trousers"),
}
_ITEMISED_KG: Final = {"9503007000": 11_000, "9505100000": 3_000}
_WITHDRAWN_KG: Final = 6_000
_SOUND: Final = TOMATO_TRUCKS[0]
_SPOILT: Final = TOMATO_TRUCKS[1]


async def bring_chinese_freight(corridor: Corridor) -> None:
    steps = corridor.run.steps
    with steps.step("market_goods", "Market goods are declared in advance, item by item") as step:
        await asyncio.gather(*(_export(corridor, ucr) for ucr in _EXPORTS))
        market_import = await _record(corridor, MARKET_TRUCK, _ITEMISED_KG, HOME_USE, is_cited=False)
        await asyncio.gather(*(_cross(corridor, truck) for truck in CHINESE_TRUCKS))
        await _approve(corridor, market_import)
        await eventually(
            f"the routine clearance of {MARKET_GOODS}",
            partial(corridor.client(CN_OFFICER).declaration, MARKET_GOODS),
            lambda found: found["record"]["status"] == "cleared",
        )
        step.summary = "Market goods, which the two sides classify differently, were cleared without an officer"

    with steps.step("procedures", "Brokers' own files cite China's numbers") as step:
        destruction, *_ = await asyncio.gather(
            _record(corridor, _SPOILT, {_TOMATO_CODE: _SPOILT.goods_g // 1000}, DESTRUCTION),
            _record_approved(corridor, _SOUND, {_TOMATO_CODE: _SOUND.goods_g // 1000}, HOME_USE),
            _record_approved(corridor, TYRE_TRUCK, {_TYRE_CODE: TYRE_TRUCK.goods_g // 1000}, WAREHOUSE),
        )
        await _record_approved(corridor, TYRE_TRUCK, {_TYRE_CODE: _WITHDRAWN_KG}, HOME_USE, previous=WAREHOUSE)
        step.summary = "Tyres entered a warehouse, trousers went on to Kyrgyzstan, and tomatoes await their destruction"
    await record_verdicts(corridor, "from_china", CHINESE_TRUCKS)

    with steps.step("destruction", "Customs approve the destruction of one load") as step:
        await _approve(corridor, destruction)
        step.summary = "Kazakhstan approved the destruction of one load of tomatoes, and an officer is asked which"
    await record_verdicts(corridor, "destruction_approved", TOMATO_TRUCKS, others="not_yet")

    with steps.step("destroyed_load", "An officer names the truck whose load is destroyed") as step:
        waiting = [
            each["subject"] for each in await corridor.work(KZ_OFFICER, "declaration") if each["subject"] in _EXPORTS
        ]
        require(waiting == [TOMATOES], f"expected only a task about {TOMATOES}, got {waiting}")
        naming = {"number": destruction, "movements": [corridor.mrns[_SPOILT]]}
        await corridor.submit(KZ_OFFICER, "declaration.assign_import", TOMATOES, naming)
        refusal = {"number": destruction, "reason_code": "health"}
        await corridor.submit(KZ_OFFICER, "declaration.cancel_import", TOMATOES, refusal)
        step.summary = f"An officer recorded that the tomatoes of {_SPOILT.name} are refused"
    await record_verdicts(corridor, "destroyed", TOMATO_TRUCKS, not_in_order=[_SPOILT])


async def _export(corridor: Corridor, ucr: str) -> None:
    trader, code, description = _EXPORTS[ucr]
    mass_g = sum(truck.goods_g for truck in CHINESE_TRUCKS if ucr in truck.declarations)
    await corridor.lodge(trader, ucr, CHINESE_CARRIER, {"hs": code, "description": description, "mass_g": mass_g})
    await corridor.release(CN, ucr)
    await corridor.recognise(KZ, ucr)


async def _cross(corridor: Corridor, truck: Truck) -> None:
    driver = await corridor.plan(truck)
    await driver.drive_until("handed_over" if truck == ONWARD_TRUCK else "discharged")
    if truck == ONWARD_TRUCK:
        await driver.forward("KG", corridor.national_number(KZ))


async def _record(
    corridor: Corridor,
    truck: Truck,
    masses_kg: Mapping[str, int],
    procedure: str,
    previous: str = "00",
    *,
    is_cited: bool = True,
) -> str:
    """Record a broker's file, and return its number. Before a truck has loaded, no plate can confirm a citation."""
    (ucr,) = truck.declarations
    number = corridor.national_number(KZ)
    export = (await corridor.client(KZ_OFFICER).declaration(ucr))["record"]
    plate = truck.vehicle.partition("/")[2]
    path = corridor.run.places.root / "national" / f"{number.replace('/', '-')}.xml"
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(
        brokers_file(number, masses_kg, procedure, previous=previous, cites=export["numbers"]["CN"], plate=plate)
    )
    link = () if is_cited else ("--ucr", ucr)
    policy = str(corridor.run.places.policy(KZ))
    await corridor.command(_KZ_SYSTEM, "inbound", "record", str(path), *link, "--policy", policy)
    return number


async def _approve(corridor: Corridor, number: str) -> None:
    await corridor.command(_KZ_SYSTEM, "inbound", "release", number)


async def _record_approved(
    corridor: Corridor, truck: Truck, masses_kg: Mapping[str, int], procedure: str, previous: str = "00"
) -> None:
    await _approve(corridor, await _record(corridor, truck, masses_kg, procedure, previous))
