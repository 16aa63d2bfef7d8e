"""Runs the scenario `lanes` with the network, the steps and the report of every other demo."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import AsyncExitStack, aclosing
from dataclasses import replace
from typing import Any, Final

from comity.nodes.demo._farm_goods.run import farm_goods_scenario, play_program
from comity.nodes.demo._lanes.devices import LaneDevices, running_lane
from comity.nodes.demo._lanes.trucks import (
    CN,
    CN_SYSTEM,
    ENTRY,
    EXIT,
    GOODS_KG,
    KZ_SYSTEM,
    SIGNS,
    TARE_KG,
    YARD,
    Truck,
    enrol,
    plan_truck,
    with_check_digit,
)
from comity.nodes.demo._participants import Participants, eventually
from comity.nodes.demo.authoring.scenario import Scenario
from comity.nodes.demo.checks.after_shutdown import audit_archive
from comity.nodes.demo.checks.archive import run_comity
from comity.nodes.demo.context import DemoRun
from comity.nodes.demo.network import RunningNetwork
from comity.nodes.demo.steps import require
from comity.nodes.provisioning.rehearsal_network import Network

LANES: Final = "lanes"
# For each honest truck: what happens to it, what the exit lane reads instead of the truth, and the fuel that it takes.
_HONEST: Final[tuple[tuple[str, dict[str, Any], int], ...]] = (
    ("A camera read B as 8", {"plate": "KZ/111A8C18"}, 0),
    ("The exit lane did not hear a seal, and the entry lane found it intact", {"seals": []}, 0),
    ("A truck took 300 kg of diesel, and its container number was misread", {"containers": ["KZTU000003?"]}, 300),
)


def lanes_scenario() -> Scenario:
    title = "Trucks pass real lanes with misreadings, and a swapped container is stopped"
    return replace(farm_goods_scenario(), name=LANES, title=title, origin=f"comity.example/{LANES}")


async def run_lanes(run: DemoRun) -> Network:
    return await play_program(run, _tell)


async def _tell(run: DemoRun, running: RunningNetwork) -> None:
    async with aclosing(Participants(running, run.keys, run.places.work)) as cast, AsyncExitStack() as stack:
        with run.steps.step("lanes", "Three lane bridges run, with simulated devices") as step:
            step.detail = f"{await enrol(cast)} participants"
            lanes = {}
            for who, signs in SIGNS.items():
                lanes[who] = await stack.enter_async_context(
                    running_lane(cast, who, signs, run.places.work / signs[-1])
                )
            trucks = await asyncio.gather(*(plan_truck(cast, run.scenario, n + 1) for n in range(len(_HONEST) + 1)))
        for number, (title, misread, fuel_kg) in enumerate(_HONEST):
            with run.steps.step(f"truck-{number + 1}", f"{title}: nobody was needed") as step:
                await _cross(cast, lanes, trucks[number], misread, TARE_KG + fuel_kg)
                step.detail = trucks[number].mrn
        with run.steps.step("swap", "A swapped container was held at the exit") as step:
            step.detail = await _swap(cast, lanes, trucks[-1])
        run.places.papers.mkdir(exist_ok=True)
        for truck in trucks:
            (run.places.papers / f"{truck.mrn}.crossing").write_bytes(
                await cast.client(CN_SYSTEM).certificate(truck.mrn)
            )
        run.report["scenario"] = {"name": run.scenario.name, "title": run.scenario.title, "trucks": len(trucks)}


async def _pass(lane: LaneDevices, marks: Mapping[str, Any], tare_kg: int = TARE_KG) -> None:
    async def is_open() -> bool:
        return lane.opened.is_set()

    await lane.read(**marks)
    lane.weigh(tare_kg + GOODS_KG)
    await eventually(f"the barrier to open for {marks['plate']}", is_open)
    lane.weigh(0)


async def _cross(
    cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck, misread: dict[str, Any], tare_kg: int
) -> None:
    await _pass(lanes[YARD], truck.marks)
    await cast.say(KZ_SYSTEM, "escort.start", truck.mrn)
    await _pass(lanes[EXIT], truck.marks | misread, tare_kg)
    await _pass(lanes[ENTRY], truck.marks, tare_kg)
    seals = [{"id": each, "state": "intact"} for each in truck.marks["seals"]]
    masses = {"mass_g": (tare_kg + GOODS_KG) * 1000, "tare_g": tare_kg * 1000}
    await cast.say(CN_SYSTEM, "escort.unload", truck.mrn, {"as_declared": True, "seals": seals, **masses})
    poor = (await cast.client(CN_SYSTEM).movement(truck.mrn))["record"]["poor_readings"]
    require([each["by"] for each in poor] == [EXIT], f"expected one poor reading at the exit, got {poor}")


async def _swap(cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck) -> str:
    async def differences() -> list[str]:
        record = await cast.connection(KZ_SYSTEM).movement(truck.mrn).get()
        return list(record.differences)

    await _pass(lanes[YARD], truck.marks)
    await cast.say(KZ_SYSTEM, "escort.start", truck.mrn)
    await lanes[EXIT].read(**truck.marks | {"containers": [with_check_digit("TGHU777777")]})
    lanes[EXIT].weigh(TARE_KG + GOODS_KG)
    found = await eventually("a finding about the container", differences)
    require(not lanes[EXIT].opened.is_set(), "the barrier opened for the swapped container")
    return "; ".join(found)


def check_lanes(run: DemoRun, network: Network) -> None:
    """Verify the certificates, count the unaided crossings and audit the archive, with every server stopped."""
    options = ("--policy", str(run.places.policy(CN)), "--json")
    with run.steps.step("verify", "The certificates verify offline, and only the swap is not in order") as step:
        files = sorted(run.places.papers.iterdir())
        proofs = run_comity("verify", *map(str, files), *options).report()["proofs"]
        answers = [each["assessment"]["in_order"] for each in proofs if each["holds"]]
        require(answers == [*["yes"] * len(_HONEST), "no"], f"the certificates say: {answers}")
        traffic = run_comity("traffic", str(run.places.archive), "--no-index", *options).report()
        require(traffic["unaided"] == traffic["trucks"] == len(_HONEST), f"comity traffic says: {traffic}")
        run.report["papers"] = {"files": [f"papers/{each.name}" for each in files], "printed": None}
        step.detail = f"{traffic['unaided']} of {traffic['trucks']} crossings needed no person"
    audit_archive(run, network)
