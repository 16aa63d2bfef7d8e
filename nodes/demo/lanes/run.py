"""Runs the scenario `lanes` with the network, the steps and the report of every other demo."""

import asyncio
from collections.abc import Mapping
from contextlib import AsyncExitStack, aclosing
from functools import partial
from pathlib import Path
from typing import Any, Final

from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.checks.after_shutdown import audit_archive
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.customs_numbers import with_check_digit
from comity._nodes.demo.lanes.connectors import connector_process
from comity._nodes.demo.lanes.devices import LaneDevices, running_lane
from comity._nodes.demo.lanes.trucks import (
    BACK_ENTRY,
    BACK_EXIT,
    BACK_SCALE,
    CARRIER,
    CN,
    CN_SYSTEM,
    ENTRY,
    EXIT,
    GOODS_KG,
    KZ,
    KZ_SYSTEM,
    ROUND_TRIP,
    SHUTTLES,
    TARE_KG,
    TERMINAL,
    YARD,
    Truck,
    attest,
    declare,
    enrol,
    request_trip,
)
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants, eventually
from comity._nodes.demo.processes import NodeProcesses
from comity._nodes.demo.programs import play_program, program_scenario
from comity._nodes.demo.steps import require
from comity._nodes.setup.provisioning.rehearsal_network import Network

LANES: Final = "lanes"
_LEAVING_S: Final = 0.5  # for which a scale is empty between two trucks
# For each honest truck: what happens to it, what the exit lane reads instead of the truth, and the fuel that it takes.
_HONEST: Final[tuple[tuple[str, dict[str, Any], int], ...]] = (
    ("A camera read B as 8", {"plate": "KZ/111A8C18"}, 0),
    ("The exit lane did not hear a seal, and the entry lane found it intact", {"seals": []}, 0),
    ("A truck took 300 kg of diesel, and its container number was misread", {"containers": ["KZTU000003?"]}, 300),
)


def lanes_scenario() -> Scenario:
    title = "Trucks cross and return without officers, and a swapped container is stopped"
    return program_scenario(LANES, title, {"corridor": pilot_corridor().text()})


async def run_lanes(run: DemoRun) -> Network:
    return await play_program(run, _tell)


async def _tell(run: DemoRun, running: RunningNetwork) -> None:
    async with aclosing(Participants(running, run.keys, run.places.work)) as cast, AsyncExitStack() as stack:
        with run.steps.step(
            "lanes", "Lane bridges run with simulated devices, and connectors take routine steps"
        ) as step:
            step.detail = f"{await enrol(cast)} participants"
            lanes = await _start_programs(cast, stack, run.places.work)
        with run.steps.step("requests", "The carrier's trucks were attested, planned and weighed in") as step:
            trucks = await asyncio.gather(*(_requested(cast, run.scenario, n + 1) for n in range(len(_HONEST) + 1)))
            for truck in trucks:
                await _pass(lanes[YARD], truck.marks | {"seals": []}, TARE_KG)
            step.detail = f"{len(trucks)} trips"
        for number, (title, misread, fuel_kg) in enumerate(_HONEST):
            with run.steps.step(f"truck-{number + 1}", f"{title}: nobody was needed") as step:
                await _cross(cast, lanes, trucks[number], misread, TARE_KG + fuel_kg)
                step.detail = trucks[number].mrn
        with run.steps.step("swap", "A swapped container was held at the exit") as step:
            step.detail = await _swap(cast, lanes, trucks[-1])
        with run.steps.step("unload", "The trucks weighed out, and their exits were confirmed"):
            for truck, (_, _, fuel_kg) in zip(trucks, _HONEST, strict=False):
                await _unload(cast, lanes, truck, TARE_KG + fuel_kg)
        with run.steps.step("return", "The unmanned shuttles came back empty") as step:
            returned = [await _return(cast, lanes, *each) for each in zip(trucks, SHUTTLES, strict=False)]
            step.detail = ", ".join(returned)
        run.places.papers.mkdir(exist_ok=True)
        for mrn in (*(truck.mrn for truck in trucks), *returned):
            (run.places.papers / f"{mrn}.crossing").write_bytes(await cast.client(CARRIER).certificate(mrn))
        run.report["scenario"] = {"name": run.scenario.name, "title": run.scenario.title, "trucks": len(trucks)}


async def _start_programs(cast: Participants, stack: AsyncExitStack, work: Path) -> dict[str, LaneDevices]:
    # Kazakhstan runs two copies, as an authority would that cannot afford to lose one.
    systems = enumerate((KZ_SYSTEM, KZ_SYSTEM, CN_SYSTEM), 1)
    stack.enter_context(
        NodeProcesses(connector_process(cast, who, work / f"connector-{n}") for n, who in systems)
    ).start()
    return {
        who: await stack.enter_async_context(running_lane(cast, who, signs, work / who.replace("/", "-")))
        for who, signs in ROUND_TRIP.items()
    }


async def _requested(cast: Participants, scenario: Scenario, number: int) -> Truck:
    terms, marks = await declare(cast, scenario, number)
    await attest(cast, marks)
    terms |= {"truck": SHUTTLES[number - 1]} if number <= len(SHUTTLES) else {"manned": True}
    return Truck(await request_trip(cast, f"OUT-{number}", {"departure": KZ, **terms}), marks)


async def _reaches(cast: Participants, mrn: str, state: str) -> Mapping[str, Any]:
    ask = partial(cast.client(CARRIER).movement, mrn)
    return dict(
        (await eventually(f"{mrn} to be {state}", ask, lambda each: each["record"]["state"] == state))["record"]
    )


async def _pass(lane: LaneDevices, marks: Mapping[str, Any], mass_kg: int) -> None:
    async def is_open() -> bool:
        return lane.opened.is_set()

    await lane.read(**marks)
    await lane.sense("whole")
    lane.weigh(mass_kg)
    await eventually(f"the barrier to open for {marks['plate']}", is_open)
    lane.weigh(0)
    await lane.sense("none")
    await asyncio.sleep(_LEAVING_S)


async def _cross(
    cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck, misread: dict[str, Any], tare_kg: int
) -> None:
    await _pass(lanes[YARD], truck.marks, TARE_KG + GOODS_KG)
    await _reaches(cast, truck.mrn, "started")
    for who in (EXIT, ENTRY, TERMINAL):
        await _pass(lanes[who], truck.marks | (misread if who == EXIT else {}), tare_kg + GOODS_KG)
    poor = (await _reaches(cast, truck.mrn, "arrived"))["poor_readings"]
    require([each["by"] for each in poor] == [EXIT], f"expected one poor reading at the exit, got {poor}")


async def _unload(cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck, tare_kg: int) -> None:
    await _pass(lanes[TERMINAL], truck.marks | {"seals": []}, tare_kg)
    ucr = (await _reaches(cast, truck.mrn, "discharged"))["declarations"][0]["ucr"]
    ask = partial(cast.client(KZ_SYSTEM).declaration, ucr)
    await eventually(f"the exit of {ucr} to be confirmed", ask, lambda each: each["record"]["status"] == "cleared")


async def _return(cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck, computer: str) -> str:
    marks: dict[str, Any] = truck.marks | {"seals": []}
    vehicle = {"vehicle": marks["plate"], "trailer": marks["trailer"], "containers": marks["containers"]}
    mrn = await request_trip(cast, f"BACK-{truck.mrn}", {"departure": CN, "empty": True, "truck": computer, **vehicle})
    await _pass(lanes[BACK_SCALE], marks, TARE_KG)
    await _reaches(cast, mrn, "started")
    for who in (BACK_EXIT, BACK_ENTRY):
        await _pass(lanes[who], marks, TARE_KG)
    await _reaches(cast, mrn, "discharged")
    return mrn


async def _swap(cast: Participants, lanes: Mapping[str, LaneDevices], truck: Truck) -> str:
    async def differences() -> list[str]:
        record = await cast.connection(KZ_SYSTEM).movement(truck.mrn).get()
        return list(record.differences)

    await _pass(lanes[YARD], truck.marks, TARE_KG + GOODS_KG)
    await _reaches(cast, truck.mrn, "started")
    await lanes[EXIT].read(**truck.marks | {"containers": [with_check_digit("TGHU777777")]})
    await lanes[EXIT].sense("whole")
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
        honest = len(_HONEST) + len(SHUTTLES)
        require(sorted(answers) == ["no", *["yes"] * honest], f"the certificates say: {answers}")
        traffic = run_comity("traffic", str(run.places.archive), "--no-index", *options).report()
        require(traffic["unaided"] == traffic["trucks"] == honest, f"comity traffic says: {traffic}")
        run.report["papers"] = {"files": [f"papers/{each.name}" for each in files], "printed": None}
        step.detail = f"{traffic['unaided']} of {traffic['trucks']} crossings needed no person"
    audit_archive(run, network)
