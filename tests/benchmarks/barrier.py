"""Times a lane from its last reading to the open barrier, over a 200 ms link: `python -m tests.benchmarks.barrier`.

Real bridges run at the exit and at the entry. A truck's identifiers are read as it drives in, and its stable mass is
the last reading. The baseline is the time in which a small statement becomes final through the same gateway, in turns.
With `--shuttle-trips 1000`, new trucks take turns with a shuttle that has crossed so often.
"""

import argparse
import asyncio
import json
import tempfile
import time
from contextlib import AsyncExitStack, aclosing
from pathlib import Path
from statistics import median
from types import SimpleNamespace

from comity._api.client.receipt import Receipt
from comity._contracts.catalogue import default_versions
from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.demo.lanes import trucks
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.participants import Participants
from tests.benchmarks import line
from tests.support.harnesses.validator_processes import Signer
from tests.support.load import linked_network
from tests.support.load.shape import PRODUCTION, REHEARSAL
from tests.support.load.started_trucks import GROSS_KG, started_truck
from tests.support.nodes.slow_link import SlowLink

DRIVING_IN_S = 3
SHUTTLE = "KZ/001SHT18"
BATCH_STATEMENTS = 200


async def at_barrier_ms(lane, truck):
    await lane.read(**truck.marks)
    await asyncio.sleep(DRIVING_IN_S)
    began_s = time.monotonic()
    lane.weigh(GROSS_KG)
    await asyncio.wait_for(lane.opened.wait(), linked_network.READY_S)
    lane.weigh(0)
    return (time.monotonic() - began_s) * 1000


async def start_corridor(stack, folder, shape=REHEARSAL):
    link = stack.enter_context(SlowLink(*line.TARGET_LINE))
    ledger = await stack.enter_async_context(
        linked_network.running(None, folder / "net", link.connect, default_versions(), shape)
    )
    running = SimpleNamespace(network=ledger.network, url=lambda side: f"http://{ledger.gateways[side]}")
    keys = {f"{side}/registrar": Signer(ledger.network, side).key for side in ledger.gateways}
    cast = await stack.enter_async_context(aclosing(Participants(running, keys, folder)))
    await trucks.enrol(cast)
    return cast, ledger


async def start_trucks(cast, count):
    return await asyncio.gather(*(started_truck(cast, n + 1) for n in range(count)))


async def measure(count, folder):
    async with AsyncExitStack() as stack:
        cast, ledger = await start_corridor(stack, folder, PRODUCTION)
        fleet, report = await start_trucks(cast, count), {}
        for name, who in (("exit", trucks.EXIT), ("entry", trucks.ENTRY)):
            side, waits_ms, finals_ms = cast.side_of(who), [], []
            async with running_lane(cast, who, trucks.SIGNS[who], folder / name) as lane:
                for truck in fleet:
                    waits_ms.append(await at_barrier_ms(lane, truck))
                    finals_ms += (await ledger.small(side, 1, 1)).milliseconds
            wait_ms, final_ms = round(median(waits_ms)), round(median(finals_ms))
            report[name] = {
                "is_on_leaders_side": side == await ledger.leaders_side(),
                "barrier_ms": wait_ms,
                "longest_ms": round(max(waits_ms)),
                "finality_ms": final_ms,
                "ratio": round(wait_ms / final_ms, 2),
            }
        return report


def past_statements(count):
    """Yield the shuttle's earlier crossings. They are empty, which needs the fewest statements."""
    plan = {"vehicle": SHUTTLE, "manned": True, "empty": True, "tare_g": trucks.TARE_KG * 1000, "partner": trucks.CN}
    plan |= {"declarations": [], "containers": [], "carrier": trucks.CARRIER}
    plan |= pilot_corridor().plan_fields("KZ/BAKHTY", "CNBKT")
    del plan["limit_to_destination_s"]
    reading = {"vehicle": SHUTTLE, "seals": [], "mass_g": trucks.TARE_KG * 1000, "photo_sha256": bytes(32)}
    for number in range(count):
        mrn = trucks.with_check_digit(f"{time.strftime('%y')}KZOLD{number:09}J")
        yield trucks.KZ_SYSTEM, "escort.plan", mrn, plan
        yield trucks.KZ_SYSTEM, "escort.start", mrn, {}
        yield trucks.EXIT, "escort.reach_border", mrn, {}
        yield trucks.EXIT, "escort.offer", mrn, reading
        yield trucks.ENTRY, "escort.accept", mrn, reading


async def _record_past(cast, count):
    steps = list(past_statements(count))
    for start in range(0, len(steps), BATCH_STATEMENTS):
        batch = steps[start : start + BATCH_STATEMENTS]
        raws = [cast.connection(who)._sign(*step, None).raw for who, *step in batch]
        for result in await cast.client(trucks.KZ_SYSTEM).submit_many(raws, wait="final"):
            assert isinstance(result, Receipt), result


async def _deliver(cast, truck):
    seals = [{"id": seal, "state": "intact"} for seal in truck.marks["seals"]]
    await cast.submit(trucks.TERMINAL, "escort.arrive", truck.mrn, {})
    unloading = {"as_declared": True, "seals": seals, "mass_g": GROSS_KG * 1000}
    await cast.submit(trucks.CN_SYSTEM, "escort.unload", truck.mrn, unloading)


async def measure_shuttle(count, past_trips, folder):
    async with AsyncExitStack() as stack:
        cast, _ = await start_corridor(stack, folder)
        await _record_past(cast, past_trips)
        lanes = {
            name: await stack.enter_async_context(running_lane(cast, who, trucks.SIGNS[who], folder / name))
            for name, who in (("exit", trucks.EXIT), ("entry", trucks.ENTRY))
        }
        waits_ms = {name: [] for name in lanes}
        for number, plate in enumerate(["", SHUTTLE] * count, 1):
            truck = await started_truck(cast, number, plate)
            for name, lane in lanes.items():
                waits_ms[name].append(await at_barrier_ms(lane, truck))
            await _deliver(cast, truck)
        report = {}
        for name, waits in waits_ms.items():
            new_ms = round(median(waits[::2]))
            shuttle_ms = round(median(waits[1::2]))
            report[name] = {"new_ms": new_ms, "shuttle_ms": shuttle_ms, "ratio": round(shuttle_ms / new_ms, 2)}
        return report


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.barrier", description=__doc__)
    parser.add_argument("--trucks", type=int, default=15)
    parser.add_argument("--shuttle-trips", type=int, default=0)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        if options.shuttle_trips:
            measuring = measure_shuttle(options.trucks, options.shuttle_trips, Path(name))
        else:
            measuring = measure(options.trucks, Path(name))
        print(json.dumps(asyncio.run(measuring), indent=2))  # noqa: T201
