"""A serial number is typed as a quantity, in a second lot of wheat and in an import. Each sender is told at once."""

from typing import Final

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import CN, FIRST_CARRIER, GRAIN_TRADER, WHEAT, WHEAT_LOAD_G
from comity._nodes.demo.steps import CheckFailed, require

_UCR: Final = "KZ-FARM-MISTYPED-1"
_ITEM: Final = {"hs": "100199", "quantities": [{"amount": "202611170000000017", "unit": "KGM"}]}


async def mistype_quantities(corridor: Corridor) -> None:
    with corridor.run.steps.step("mistyped", "A serial number is typed as a quantity") as step:
        wheat = {**_ITEM, "description": "wheat", "mass_g": WHEAT_LOAD_G}
        try:
            await corridor.lodge(GRAIN_TRADER, _UCR, FIRST_CARRIER, wheat)
        except PayloadError as error:
            require(error.outcome is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, f"{_UCR} was refused otherwise: {error}")
        else:
            raise CheckFailed(f"{_UCR} was lodged with a mistyped quantity")
        declared = {"number": corridor.national_number(CN, is_import=True), "figures": {"goods": [_ITEM]}}
        await corridor.expect_rejection(
            "payload_field_out_of_limits", f"{CN}/system", "declaration.declare_import", WHEAT, declared
        )
        step.detail = f"{_UCR}, and an import of {WHEAT}"
        step.summary = "A lot and an import with a mistyped quantity were refused at once"
