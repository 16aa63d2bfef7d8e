"""The trucks of the scenario, with their declarations and trip requests."""

import asyncio
import datetime
from dataclasses import dataclass
from typing import Any, Final

from comity._nodes.demo.authoring.custom_stories import ordinary_recognition
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.customs_numbers import with_check_digit
from comity._nodes.demo.participants import Participants

KZ, CN = "kz-kgd", "cn-gacc"
KZ_SYSTEM, CN_SYSTEM, TRADER, CARRIER = f"{KZ}/system", f"{CN}/system", "kz/astyk-agro", "kz/zhetysu-trans"
YARD, EXIT, ENTRY = "kz/bakhty/yard", "kz/bakhty/lane-1", "cn/baketu/lane-1"
TERMINAL, BACK_SCALE, BACK_EXIT, BACK_ENTRY = (
    "cn/baketu/yard",
    "cn/baketu/scale",
    "cn/baketu/lane-2",
    "kz/bakhty/lane-2",
)
SIGNS: Final = {YARD: ("load", "seal"), EXIT: ("reach_border", "offer"), ENTRY: ("accept",)}
# The lanes of a round trip on which nobody states a tare.
ROUND_TRIP: Final = {
    **SIGNS,
    YARD: ("weigh_in", *SIGNS[YARD]),
    TERMINAL: ("arrive", "weigh_out"),
    BACK_SCALE: ("weigh_in",),
    BACK_EXIT: SIGNS[EXIT],
    BACK_ENTRY: SIGNS[ENTRY],
}
# The traders' yards. Every other terminal belongs to customs.
YARD_PLACES: Final = {YARD: "KZ/ELEVATOR-1@46671000,82732000", TERMINAL: "CN/MILL-1@46698000,82818000"}
SHUTTLES: Final = ("kz/truck/s-1", "kz/truck/s-2")
TARE_KG, GOODS_KG = 17_000, 24_000
_VEHICLES_KG: Final = {"plate": 8_000, "trailer": 6_800}  # the rest of the tare is the container
_ROLES: Final = {
    **dict.fromkeys((KZ_SYSTEM, CN_SYSTEM), "customs.system"),
    **dict.fromkeys(ROUND_TRIP, "terminal"),
    **dict.fromkeys(SHUTTLES, "truck"),
    # They attest the fleet, and take no part in any trip.
    **dict.fromkeys((f"{KZ}/officer", f"{KZ}/second-officer", f"{CN}/officer"), "customs.officer"),
    TRADER: "declarant",
    CARRIER: "carrier",
}


@dataclass(frozen=True, slots=True)
class Truck:
    """`marks` is what each reader of a lane should see."""

    mrn: str
    marks: dict[str, Any]


def _terminal(name: str) -> dict[str, Any]:
    steps = [*ROUND_TRIP[name]]
    return {"steps": steps, "post": YARD_PLACES[name]} if name in YARD_PLACES else {"steps": [*steps, "control"]}


async def enrol(cast: Participants) -> int:
    await cast.enrol(
        {name: {"roles": [role], **(_terminal(name) if name in ROUND_TRIP else {})} for name, role in _ROLES.items()}
    )
    return len(_ROLES)


async def declare(cast: Participants, scenario: Scenario, number: int) -> tuple[dict[str, Any], dict[str, Any]]:
    """Declare one container of flour, and have both sides agree to it. Return the terms of its trip, and its marks."""
    today, container = datetime.datetime.now(datetime.UTC), with_check_digit(f"KZTU{number:06}")
    ucr = f"KZ{today:%y}-FLOUR-{number:04}"
    plate, trailer = f"KZ/{100 + 11 * number}ABC18", f"KZ/{100 + 11 * number}KLM18"
    content = {
        "consignor": TRADER,
        "consignee": "Tacheng Foods Co",
        "origin": "KZ",
        "destination": "CN",
        "gross_mass_g": GOODS_KG * 1000,
        "goods": [{"hs": "110100", "description": "Wheat flour", "mass_g": GOODS_KG * 1000}],
        "containers": [container],
        "documents": [],
    }
    lodging = {"home": KZ, "partner": CN, "carrier": CARRIER, "content": content, "in_the_open": True}
    await cast.submit(TRADER, "declaration.lodge", ucr, lodging)
    await cast.release_and_recognise(KZ_SYSTEM, CN_SYSTEM, ucr, ordinary_recognition(scenario))
    terms = {"vehicle": plate, "trailer": trailer, "declarations": [ucr], "containers": [container]}
    return terms, {"plate": plate, "trailer": trailer, "containers": [container], "seals": [f"HS{number:08}"]}


async def attest(cast: Participants, marks: dict[str, Any]) -> None:
    await asyncio.gather(*(cast.attest(marks[part], kg * 1000, CARRIER) for part, kg in _VEHICLES_KG.items()))


async def request_trip(cast: Participants, reference: str, terms: dict[str, Any]) -> str:
    """Ask for a trip as the carrier, and return its MRN once a connector has planned it."""
    await cast.submit(CARRIER, "trip.request", reference, terms)
    return await cast.planned_mrn(CARRIER, reference)
