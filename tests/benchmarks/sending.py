"""`python -m tests.benchmarks.sending`: how a backlog drains, and how fast statements stream beside release 0.5.0.

The backlog is an outbox on disk. Its gateway is a stub that answers at once and proves nothing, so the figures show the
queue and the dispatcher. Streams go over gRPC to real validators, and the two releases take turns.
"""

import argparse
import asyncio
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.benchmarks.baseline import check_out
from tests.support.paths import ROOT

RELEASE = "90a06966"
STREAM = """
import asyncio, sys, time
from comity.client import DeviceClient
async def main(raws):
    async with DeviceClient([sys.argv[1]]) as device:
        began_s = time.monotonic()
        for each in [await device.submit(raw) for raw in raws]:
            await each.final()
        print(len(raws) / (time.monotonic() - began_s))
asyncio.run(main([bytes.fromhex(line) for line in sys.stdin]))
"""


async def drain(path):
    from comity._api.client.receipt import Receipt
    from comity._api.client.sender.dispatcher import Dispatcher
    from comity._api.client.sender.queue import Queue
    from comity._api.client.sender.runtime import AsyncRuntime
    from comity._api.client.sender.sender import Sender

    class Stub:
        async def submit(self, raw, **_):
            return Receipt("", "final", 1, 1, 1, False)

    began_s, reports, queue = time.monotonic(), asyncio.Queue(), Queue(path)
    dispatcher = Dispatcher(Sender(queue), AsyncRuntime(), [Stub()], (), reports.put_nowait, attempt_s=60)
    dispatcher.start()
    while not queue.is_empty():
        await reports.get()
    await dispatcher.close()
    return time.monotonic() - began_s


def backlog(folder, sizes, rounds):
    from comity._api.client.sender.queue import Queue
    from tests.support.gateway.fake_validator import signed_statement

    for size in sizes:
        queue = Queue(folder / f"{size}.outbox")
        with queue.transaction():
            for number in range(size):  # journeys of 500 statements, of which every tenth is no position
                kind = "escort.position" if number % 10 else "escort.read"
                queue.add(signed_statement(kind=kind, sub=f"M{number // 500}"))
        queue.close()
    runs = {size: [] for size in sizes}
    for number, size in enumerate(sizes * rounds):
        copy = shutil.copy(folder / f"{size}.outbox", folder / f"run-{number}.outbox")
        os.sync()
        runs[size].append(json.loads(subprocess.check_output([sys.executable, "-m", __spec__.name, "--drain", copy])))
    found = {
        size: {name: statistics.median(run[name] for run in each) for name in each[0]} for size, each in runs.items()
    }
    return found | {"ratio": found[sizes[1]]["seconds"] / found[sizes[0]]["seconds"]}


def streams(folder, positions, rounds):
    from tests.support.contracts import corridor as c
    from tests.support.harnesses.connector_network import CN, KZ, TRADER, ConnectorNetwork

    (folder / "release").mkdir()
    check_out(RELEASE, folder / "release")
    found = {}
    with ConnectorNetwork(folder).running() as world:
        mrn, target = world.trip(2, "start"), str(world.network.gateways[0].grpc_address)
        fix = next(payload["fix"] for _, event, _, payload in c.ESCORT_STEPS if event == "position")
        lodging = {"home": KZ, "partner": CN, "content": c.content()}
        loads = {
            "positions of one truck": lambda: world.sign("escort.position", "kz/truck/t-001", mrn, {"fix": fix}),
            "different declarations": lambda: world.sign("declaration.lodge", TRADER, world.numbers()[0], lodging),
        }
        # Validators slow a declarant down after 10,000 statements.
        counts = positions, 4_500 // rounds
        for (name, sign), count in zip(loads.items(), counts, strict=True):
            rates = {folder / "release": [], ROOT: []}
            for number in range(rounds):
                for tree in sorted(rates, reverse=bool(number % 2)):
                    lines = "\n".join(sign().hex() for _ in range(count))
                    where = {"cwd": tree, "env": os.environ | {"PYTHONPATH": str(tree), "PYTHONDONTWRITEBYTECODE": ""}}
                    rates[tree].append(
                        float(
                            subprocess.check_output(
                                [sys.executable, "-c", STREAM, target], input=lines, text=True, **where
                            )
                        )
                    )
                sys.stderr.write(f"{name}, 0.5.0 and now: {[round(each[-1]) for each in rates.values()]} a second\n")
            before, now = rates.values()
            ratios = sorted(round(ours / theirs, 2) for ours, theirs in zip(now, before, strict=True))
            found[name] = {"per_s": round(statistics.median(now)), "ratio": statistics.median(ratios), "ratios": ratios}
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=("backlog", "streams"))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--drain", type=Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.drain:
        seconds = asyncio.run(drain(given.drain))
        peak_kib = int(re.search(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[1])
        return {"seconds": seconds, "peak_mib": peak_kib / 1024}
    with tempfile.TemporaryDirectory() as folder:
        parts = {"backlog": (backlog, [10_000, 100_000]), "streams": (streams, 2_000)}
        return {
            name: run(Path(folder), size, given.rounds)
            for name, (run, size) in parts.items()
            if given.only in (None, name)
        }


if __name__ == "__main__":
    sys.stdout.write(json.dumps(main()) + "\n")
