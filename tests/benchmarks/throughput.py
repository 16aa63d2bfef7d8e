"""Saturated throughput against release 0.2.0: `python -m tests.benchmarks.throughput`.

A shared machine's speed drifts by a third within minutes, which is more than the difference to be measured. So three
networks run side by side, and get the same load in turns of a few seconds: the release, this commit with the release's
contracts, and this commit with its own. The first two differ by the engine, the last two by the contracts.
"""

import argparse
import asyncio
import json
import sys
import tempfile
import time
from contextlib import AsyncExitStack
from pathlib import Path

from tests.benchmarks import baseline, line
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.saturated import LoadFailed, drive_all
from tests.benchmarks.unlimited import lift_limits
from tests.benchmarks.workload import Workload

RELEASED_CONTRACTS = {"registry": 3, "declaration": 2, "escort": 3, "governance": 3}
WINDOW = 800


class Contender:
    """A running network with its workload, and the statements and seconds of each turn."""

    def __init__(self, network, lanes):
        self.addresses = [gateway.grpc_address for gateway in network.gateways]
        self.workload = Workload(network, lanes, seed=1)
        self.turns = []

    async def send(self, lanes):
        count, began_s = sum(map(len, lanes)), time.perf_counter()
        tally = await drive_all(self.addresses, lanes, WINDOW)
        if tally.final != count:
            raise LoadFailed(f"expected {count} final statements, got {dict(tally.outcomes)}")
        return count, time.perf_counter() - began_s

    async def set_up(self):
        for waves in (self.workload.enrolments(), self.workload.to_their_places()):
            for wave in waves:
                await self.send([[statement] for statement in wave])

    async def take_turn(self, steps):
        self.turns.append(await self.send(await asyncio.to_thread(self.workload.lanes, steps)))

    @property
    def final_per_s(self):
        return sum(count for count, _ in self.turns) / sum(seconds for _, seconds in self.turns)


async def measure(directory, lanes, steps, turns):
    release = directory / "release"
    baseline.check_out(line.RELEASE, release)
    line.make_runnable(release)
    networks = {
        line.RELEASE: line.running(release, directory / "baseline", lambda _: None),
        "this commit, released contracts": line.running(None, directory / "engine", lift_limits, RELEASED_CONTRACTS),
        "this commit": line.running(None, directory / "own", lift_limits),
    }
    contenders = {}
    async with AsyncExitStack() as stack:
        for name, network in networks.items():
            sys.stderr.write(f"setting up {name}\n")
            contenders[name] = Contender((await stack.enter_async_context(network)).network, lanes)
            await contenders[name].set_up()
        for turn in range(turns):
            sys.stderr.write(f"turn {turn + 1} of {turns}\n")
            # There and back, so that a steady drift favours nobody.
            for contender in list(contenders.values())[:: -1 if turn % 2 else 1]:
                await contender.take_turn(steps)
    return {
        name: {
            "final_per_s": round(each.final_per_s),
            "to_release": round(each.final_per_s / contenders[line.RELEASE].final_per_s, 2),
            "by_turn": [round(count / seconds) for count, seconds in each.turns],
        }
        for name, each in contenders.items()
    }


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.throughput", description=__doc__)
    parser.add_argument("--lanes", type=int, default=1000, help="trucks that cross at a time")
    parser.add_argument("--steps", type=int, default=5, help="statements of each truck in a turn")
    parser.add_argument("--turns", type=int, default=8)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-bench-") as folder:
        found = asyncio.run(measure(Path(folder), arguments.lanes, arguments.steps, arguments.turns))
    sys.stdout.write(
        json.dumps({"machine": describe_machine(), **describe_commit(), "systems": found}, indent=2) + "\n"
    )


if __name__ == "__main__":
    main()
