"""China declares an import for each truck of wheat, and its system records them from their files."""

import asyncio
import datetime
from importlib.resources import files
from typing import Final

from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    CN,
    CN_OFFICER,
    TONNE_G,
    WHEAT,
    WHEAT_TRUCKS,
    Truck,
)
from comity._nodes.demo.steps import require

_SAMPLES: Final = files("comity._nodes.demo") / "scenarios" / "farm-goods"
_BEIJING: Final = datetime.timezone(datetime.timedelta(hours=8))
_GENERAL_TRADE: Final = "0110"
_USD_PER_TONNE: Final = 255
# China declares what its own scale shows.
_SCALE_OFFSET_KG: Final = 8


async def import_wheat(corridor: Corridor) -> None:
    with corridor.run.steps.step("imports", "China's files declare and release the wheat") as step:
        numbers = await asyncio.gather(*(record_import(corridor, truck) for truck in WHEAT_TRUCKS))
        corridor.import_numbers.update(zip(WHEAT_TRUCKS, numbers, strict=True))
        comparison = await corridor.client(CN_OFFICER).comparison(WHEAT)
        states = {each["number"]: each["state"] for each in comparison["imports"]}
        require(states == dict.fromkeys(numbers, "released"), f"expected every import released, got {states}")
        corridor.run.report["comparison"] = comparison
        step.detail = ", ".join(numbers)
        step.summary = f"China's files declared and released the lot in {len(numbers)} imports"


async def record_import(corridor: Corridor, truck: Truck, trade_mode: str = _GENERAL_TRADE) -> str:
    """Record a new declaration of one truck's wheat, with the receipt that releases it. Return its number."""
    number = corridor.national_number(CN, is_import=True)
    values = {
        "number": number,
        "trade_mode": trade_mode,
        "mass_kg": truck.goods_g // 1000 + _SCALE_OFFSET_KG,
        "value_usd": truck.goods_g * _USD_PER_TONNE // TONNE_G,
        "time": f"{datetime.datetime.now(_BEIJING):%Y-%m-%dT%H:%M:%S}",
    }
    folder = corridor.run.places.root / "national" / number
    folder.mkdir(parents=True)
    for name in ("import.xml", "receipt.xml"):
        template = (_SAMPLES / name).read_text(encoding="utf-8")
        (folder / name).write_text(template.format_map(values), encoding="utf-8")
    policy = str(corridor.run.places.policy(CN))
    await corridor.command(f"{CN}/system", "inbound", "record", str(folder), "--ucr", WHEAT, "--policy", policy)
    return number
