"""The wheat and the beef are lodged, get their documents, and are released. Each step checks its own result."""

import datetime
from importlib.resources import files
from typing import Final

from comity._nodes.demo.farm_goods.corridor import FIRST_VERSION, Corridor
from comity._nodes.demo.farm_goods.freight import (
    BEEF,
    BEEF_G,
    BEEF_HEALTH,
    CN,
    CN_OFFICER,
    CN_QUARANTINE,
    ELEVATOR,
    FIRST_CARRIER,
    GRAIN_TRADER,
    KZ,
    KZ_CHAMBER,
    KZ_OFFICER,
    KZ_PLANTS,
    KZ_ROADS,
    KZ_VETS,
    LOT_G,
    MEAT_PLANT,
    MEAT_TRADER,
    SECOND_CARRIER,
    WHEAT,
    WHEAT_HEALTH,
    WHEAT_ORIGIN,
    WHEAT_PERMIT,
    DocumentNumber,
)
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.steps import CheckFailed, require
from comity.client import NotFound

_SAMPLES: Final = files("comity._nodes.demo") / "scenarios"


async def lodge(corridor: Corridor) -> None:
    run = corridor.run
    with run.steps.step("lodge", "Declarants learn at lodging what is missing") as step:
        beef = {
            "hs": "020230",
            "description": "frozen boneless beef",
            "mass_g": BEEF_G,
            "producer": {"registration": MEAT_PLANT.number},
        }
        await corridor.lodge(MEAT_TRADER, BEEF, FIRST_CARRIER, beef, BEEF_HEALTH)
        await corridor.connection(GRAIN_TRADER).lodge(
            str(_SAMPLES / "farm-goods" / "wheat-lot-r055.xml"),
            ucr=WHEAT,
            carrier=FIRST_CARRIER,
            overrides={"items[0].producer.registration": ELEVATOR.number},  # the file does not state it
            out=run.places.work / WHEAT,
        )
        await corridor.accept(f"{KZ}/system", WHEAT)
        for trader, ucr, expected in (
            (GRAIN_TRADER, WHEAT, {"phytosanitary", "producer", "origin", "quota"}),
            (MEAT_TRADER, BEEF, {"veterinary", "producer"}),
        ):
            lacking = await corridor.lacking(trader, ucr)
            require(set(lacking) == expected, f"{trader} was told that {ucr} lacks {lacking}")
        await corridor.expect_rejection(
            "required_document_missing", KZ_OFFICER, "declaration.release", WHEAT, FIRST_VERSION
        )
        step.detail = "a lot of wheat from an R.055 file lacks four documents, and beef lacks two"
        step.summary = f"Lodged sealed, and not released: {step.detail}"


async def certify(corridor: Corridor) -> None:
    with corridor.run.steps.step("certify", "Agencies issue documents, and the other side recognises them") as step:
        await _issue_ephyto(corridor)
        await corridor.issue(KZ_CHAMBER, WHEAT_ORIGIN, CN_OFFICER, holders=[GRAIN_TRADER], mass_g=LOT_G)
        await corridor.issue(CN_QUARANTINE, ELEVATOR, KZ_OFFICER, name="Ayagoz Elevator")
        # A name or a holder could reveal the sealed buyer, and would keep the permit out of carriers' certificates.
        await corridor.issue(CN_QUARANTINE, WHEAT_PERMIT, KZ_OFFICER, ucr=WHEAT, mass_g=LOT_G)
        meat = {"goods": [{"hs": "0202"}], "name": "Dala Meat LLP"}
        await corridor.issue(KZ_VETS, MEAT_PLANT, CN_QUARANTINE, **meat)
        await corridor.issue(KZ_VETS, BEEF_HEALTH, CN_QUARANTINE, ucr=BEEF, mass_g=BEEF_G, **meat)
        for carrier, number in ((FIRST_CARRIER, "C-2210"), (SECOND_CARRIER, "C-2211")):
            permit = DocumentNumber("road_permit", "KZ", number)
            await corridor.issue(KZ_ROADS, permit, CN_OFFICER, holders=[carrier], trips=10)
        try:
            await corridor.client(KZ_VETS).record("document", WHEAT_HEALTH.id)
        except NotFound:
            step.detail = f"{WHEAT_HEALTH.id} from an ePhyto, opened in China, hidden from the veterinary service"
        else:
            raise CheckFailed("the veterinary service can read a plant certificate")
        step.summary = "Certificates of health and origin, approved plants and permits were recognised"


async def _issue_ephyto(corridor: Corridor) -> None:
    """Issue the wheat's health certificate from its file. China reads the original before it recognises it."""
    places = corridor.run.places
    today = datetime.datetime.now(datetime.UTC).date().isoformat()
    sample = (_SAMPLES / "ephyto-wheat.xml").read_text(encoding="utf-8")
    places.formats.mkdir()
    ephyto = places.formats / "ephyto-wheat.xml"
    ephyto.write_text(sample.replace("2026-11-20", today).replace(">75000<", f">{LOT_G // 1000}<"), encoding="utf-8")
    policy = str(places.policy(KZ))
    await corridor.command(KZ_PLANTS, "document", "import", str(ephyto), "--holder", GRAIN_TRADER, "--policy", policy)
    waiting = await eventually("the certificate in China's queue", lambda: corridor.work(CN_QUARANTINE, "document"))
    sealed = waiting[0]["record"]["attachments"][0]
    reader = corridor.client(CN_QUARANTINE)
    original = await eventually("the original in China", lambda: reader.open_original(WHEAT_HEALTH.id, sealed))
    require(original.data == ephyto.read_bytes(), "China's agency reads another file than was issued")
    await corridor.submit(CN_QUARANTINE, "document.recognise", WHEAT_HEALTH.id, FIRST_VERSION)


async def serve_trusted_first(corridor: Corridor) -> None:
    async def queue() -> list[str]:
        return [each["subject"] for each in await corridor.work(CN_OFFICER, "declaration")]

    with corridor.run.steps.step("trusted", "A trusted trader's declaration comes first in China's queue") as step:
        for ucr in (BEEF, WHEAT):
            await corridor.release(KZ, ucr)
        await eventually("the beef first", queue, lambda order: order == [BEEF, WHEAT])
        status = await corridor.issue(
            KZ_OFFICER, DocumentNumber("aeo", "KZ", "0017"), CN_OFFICER, holders=[GRAIN_TRADER]
        )
        await eventually("the wheat first", queue, lambda order: order == [WHEAT, BEEF])
        for ucr in (WHEAT, BEEF):
            await corridor.recognise(CN, ucr)
        step.detail = f"with {status}, {WHEAT} moved ahead of {BEEF}, which had waited longer"
        step.summary = "A trusted trader's wheat was served before beef that had waited longer"
