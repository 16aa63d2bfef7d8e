"""The trucks of wheat, beef and groupage cross the border. Each step checks its own result."""

import asyncio
import time
from functools import partial
from typing import Any

from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.kinds import DOCUMENT
from comity._contracts.proofs.file_verifier import Context, verify_file
from comity._nodes.demo.checks.crossing_documents import PASS
from comity._nodes.demo.farm_goods.corridor import FIRST_VERSION, Corridor
from comity._nodes.demo.farm_goods.freight import (
    APPLES,
    APPLES_G,
    APPLES_HEALTH,
    BEEF_TRUCK,
    CN,
    CN_OFFICER,
    CN_QUARANTINE,
    FIRST_CARRIER,
    FRUIT_TRADER,
    GRAIN_TRADER,
    GROUPAGE_TRUCK,
    KZ,
    KZ_OFFICER,
    KZ_PLANTS,
    MEAT_PLANT,
    MORE_WHEAT,
    SECOND_CARRIER,
    SPADES,
    SPADES_G,
    TONNE_G,
    TOOL_TRADER,
    WHEAT,
    WHEAT_HEALTH,
    WHEAT_LOAD_G,
    WHEAT_TRUCKS,
    DocumentNumber,
    Truck,
)
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.pictures import picture
from comity._nodes.demo.steps import require
from comity._nodes.setup.provisioning.rehearsal_network import document_statements


async def plan_the_lot(corridor: Corridor) -> None:
    with corridor.run.steps.step("requests", "The exporter names each of its two carriers in turn") as step:
        await asyncio.gather(*map(corridor.request, WHEAT_TRUCKS))
        for truck in WHEAT_TRUCKS:
            if truck.carrier == FIRST_CARRIER:
                await corridor.until_planned(truck)
        waiting = await eventually(
            "the reason why the second carrier waits",
            partial(corridor.client(SECOND_CARRIER)._view, "trip", WHEAT_TRUCKS[-1].name, 0),
            lambda request: request.get("not_planned"),
        )
        step.detail = f"{SECOND_CARRIER} was told: {waiting['not_planned']['text']}"
        naming = {"carrier": SECOND_CARRIER, "reason_code": "trader_request"}
        await corridor.submit(GRAIN_TRADER, "declaration.name_carrier", WHEAT, naming)
        for truck in WHEAT_TRUCKS:
            await corridor.until_planned(truck)
        step.summary = f"The connector planned {len(WHEAT_TRUCKS)} trucks, once the exporter had named their carriers"


async def share_the_certificate(corridor: Corridor) -> None:
    with corridor.run.steps.step("shared", "Five trucks share one certificate") as step:
        wheat = {"hs": "100199", "description": "soft wheat", "mass_g": WHEAT_LOAD_G}
        await corridor.lodge(GRAIN_TRADER, MORE_WHEAT, FIRST_CARRIER, wheat, WHEAT_HEALTH)
        left = []
        for truck in WHEAT_TRUCKS:
            await corridor.drivers[truck].drive_until("started")
            left.append((await corridor.document(WHEAT_HEALTH.id))["remaining"] // TONNE_G)
        require(left == [100, 75, 50, 25, 0], f"expected 25 t less after each truck, got {left}")
        raw = await corridor.client(FIRST_CARRIER).crossing_pass(corridor.mrns[WHEAT_TRUCKS[0]], form=2)
        gate = verify_file(raw, PASS, Context(corridor.run.places.policy(CN).read_bytes(), int(time.time())))
        require(gate.holds and gate.facts["trusted"] == [WHEAT], f"China's gate sees no trusted trader: {gate.summary}")
        await corridor.expect_rejection(
            "required_document_exhausted", KZ_OFFICER, "declaration.release", MORE_WHEAT, FIRST_VERSION
        )
        step.detail = f"{WHEAT_HEALTH.id} is used up, and more wheat on it is not released"
        step.summary = "Five trucks shared one certificate of 125 t; a sixth load found it exhausted"


async def _scan(corridor: Corridor, truck: Truck) -> str:
    """Record Kazakhstan's scan of a truck, with its sealed image."""
    mrn = corridor.mrns[truck]
    scan = DocumentNumber("inspection", "KZ", mrn)
    statements = document_statements(corridor.running.network)
    keys = {side: payload["key"] for side, kind, _, payload in statements if kind == "registry.publish_envelope_key"}
    load = (await corridor.movement(truck))["load_number"]
    image = Document("scan.jpg", "image/jpeg", picture("gate", mrn))
    sealed = seal_document(scan.id, image, keys)
    await corridor.client(KZ_OFFICER).put_attachment(DOCUMENT.media_type, sealed.raw)
    inspection = {"method": "scan", "result": "conforms", "equipment": "Bakhty, lane 2", "load": load}
    return await corridor.issue(KZ_OFFICER, scan, mrn=mrn, inspection=inspection, attachments=[sealed.sha256])


def _waiver_counts(dwell_times: dict[str, Any]) -> list[int]:
    counts = {each["interval"]: each["all"]["count"] for each in dwell_times["figures"]}
    return [counts.get("border_waived", 0), counts.get("border_not_waived", 0)]


async def waive_a_scan(corridor: Corridor) -> None:
    drivers = [corridor.drivers[truck] for truck in WHEAT_TRUCKS]
    with corridor.run.steps.step("waiver", "China relies on Kazakhstan's scan, and waives its own") as step:
        await asyncio.gather(*(driver.take_step("reach_border") for driver in drivers))
        scanned = WHEAT_TRUCKS[0]
        scan = await _scan(corridor, scanned)
        digest = (await corridor.document(scan))["attachments"][0]
        reader = corridor.client(CN_OFFICER)
        await eventually("the image in China", lambda: reader.open_original(scan, digest))
        await corridor.submit(CN_OFFICER, "document.waive", scan, {"mrn": corridor.mrns[scanned], "method": "scan"})
        await asyncio.gather(*(driver.drive_until("discharged") for driver in drivers))
        await eventually("one waiver in the report", reader.dwell_times, lambda times: _waiver_counts(times) == [1, 4])
        step.detail = f"{scan} relied on; the dwell times compare 1 truck with a waiver and 4 without"
        step.summary = "China looked at Kazakhstan's scan and waived its own; the wheat crossed"


async def suspend_the_plant(corridor: Corridor) -> None:
    truck = BEEF_TRUCK
    with corridor.run.steps.step("suspension", "A plant is suspended while its truck is on the road") as step:
        driver = await corridor.plan(truck)
        await driver.drive_until("started")
        mrn = driver.mrn
        await corridor.submit(
            CN_QUARANTINE, "document.suspend_recognition", MEAT_PLANT.id, {"reason": "Residues in a sample"}
        )
        for officer in (KZ_OFFICER, CN_OFFICER):
            await eventually(
                f"an alert about {mrn} for {officer}",
                partial(corridor.work, officer, "escort"),
                lambda work: work and work[0]["subject"] == mrn and work[0]["urgent"],
            )
            await corridor.submit(officer, "document.acknowledge", MEAT_PLANT.id)
        await driver.drive_until("held")
        stopped = await corridor.movement(truck)
        findings = [each for each in stopped["finding_details"] if each["open"] and each["kind"] == "document"]
        require(stopped["state"] == "held" and len(findings) == 1, f"{mrn} is {stopped['state']}, and was not stopped")
        await corridor.submit(
            CN_QUARANTINE, "document.resume_recognition", MEAT_PLANT.id, {"reason": "A second test is clean"}
        )
        answer = {"findings": [findings[0]["number"]], "verdict": "confirmed", "reason": "The plant is approved again"}
        await corridor.submit(KZ_OFFICER, "escort.answer", mrn, answer)
        await driver.drive_until("discharged")
        step.detail = f"{MEAT_PLANT.id}: both sides' officers were alerted; {mrn} was held until China resumed it"
        step.summary = "China suspended a meat plant: its truck was held at the border until the plant was cleared"


async def bring_groupage(corridor: Corridor) -> None:
    truck = GROUPAGE_TRUCK
    with corridor.run.steps.step("groupage", "Two Chinese firms share a truck") as step:
        apples = {"hs": "080810", "description": "fresh apples", "mass_g": APPLES_G}
        spades = {"hs": "820110", "description": "spades", "mass_g": SPADES_G}
        await corridor.issue(CN_QUARANTINE, APPLES_HEALTH, KZ_PLANTS, holders=[FRUIT_TRADER], mass_g=APPLES_G)
        await corridor.lodge(FRUIT_TRADER, APPLES, truck.carrier, apples, APPLES_HEALTH)
        await corridor.lodge(TOOL_TRADER, SPADES, truck.carrier, spades)
        for ucr in truck.declarations:
            await corridor.release(CN, ucr)
            await corridor.recognise(KZ, ucr)
        driver = await corridor.plan(truck)
        await driver.drive_until("discharged")
        step.detail = driver.mrn
        step.summary = "One truck brought the apples and spades of two Chinese firms to Kazakhstan"
