"""China refuses one truck's wheat, sends another's back, and later releases the first."""

from typing import Final

from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import CN_OFFICER, WHEAT, WHEAT_TRUCKS, Truck
from comity._nodes.demo.farm_goods.imports import record_import
from comity._nodes.demo.farm_goods.verdicts import record_verdicts
from comity._nodes.demo.steps import require

_DIRECT_RETURN: Final = "4500"
_REFUSED: Final = WHEAT_TRUCKS[1]
_RETURNED: Final = WHEAT_TRUCKS[3]


async def refuse_and_release(corridor: Corridor) -> None:
    steps = corridor.run.steps
    refusal = corridor.import_numbers[_REFUSED]
    with steps.step("refusal", "An officer refuses one truck's wheat") as step:
        await corridor.submit(
            CN_OFFICER, "declaration.cancel_import", WHEAT, {"number": refusal, "reason_code": "health"}
        )
        await _name_trucks(corridor, refusal, [_REFUSED])
        step.summary = f"China refused the wheat of {_REFUSED.name}"
    await record_verdicts(corridor, "refused", WHEAT_TRUCKS, not_in_order=[_REFUSED])

    with steps.step("direct_return", "China's files send a load back") as step:
        direct_return = await record_import(corridor, _RETURNED, _DIRECT_RETURN)
        step.summary = "China's system recorded a direct return, which names no truck"
    await record_verdicts(corridor, "returned", WHEAT_TRUCKS, not_in_order=[_REFUSED], others="not_yet")

    with steps.step("later_release", "The refused wheat is treated, and declared again") as step:
        await _name_trucks(corridor, direct_return, [_RETURNED])
        await record_import(corridor, _REFUSED)
        step.summary = f"An officer named {_RETURNED.name} as returned, and China released a further import"
    await record_verdicts(corridor, "released", WHEAT_TRUCKS, not_in_order=[_REFUSED, _RETURNED])

    with steps.step("refusal_lifted", "An officer lifts the refusal") as step:
        await _require_task(corridor, refusal)
        await corridor.command(CN_OFFICER, "inbound", "assign", refusal, "--none", "--free", "--ucr", WHEAT)
        step.summary = f"An officer recorded that the wheat of {_REFUSED.name} is no longer refused"
    await record_verdicts(corridor, "freed", WHEAT_TRUCKS, not_in_order=[_RETURNED])


async def _require_task(corridor: Corridor, number: str) -> None:
    waiting = [each["subject"] for each in await corridor.work(CN_OFFICER, "declaration")]
    require(WHEAT in waiting, f"expected a task about import {number}, got none")


async def _name_trucks(corridor: Corridor, number: str, trucks: list[Truck]) -> None:
    """Answer the queue's question of which trucks stay refused."""
    await _require_task(corridor, number)
    payload = {"number": number, "movements": [corridor.mrns[truck] for truck in trucks]}
    await corridor.submit(CN_OFFICER, "declaration.assign_import", WHEAT, payload)
