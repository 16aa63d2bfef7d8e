"""Measures many ledgers on one machine: ``python -m tests.benchmarks.corridors --corridors 10 --seconds 60``.

Each corridor is a separate network, with a validator and a gateway process per authority. The corridors are first
idle; then trucks send a total of `--per-s` statements per second. For each kind of node, reports CPU use in percent
of a core, private memory, and memory including its share of shared pages. (Shared libraries are loaded once but
count towards every process's resident size.)
"""

import argparse
import asyncio
import json
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path
from typing import Any

import psutil

from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.saturated import LoadFailed, drive_all
from tests.benchmarks.signatures import bare_check_us
from tests.benchmarks.whole import FINAL, judge_submission
from tests.support.load.paced import Request, run_paced
from tests.support.load.processes import RunningNetwork, Usage
from tests.support.load.shape import Shape
from tests.support.load.workload import Workload

SETTLE_S = 5.0
LANES = 10
WINDOW = 16


async def measure_corridors(directory: Path, corridors: int, seconds: int, per_s: float) -> dict[str, Any]:
    """Start the networks one after the other, measure them idle and in use, and stop them. Raises NodeFailed."""
    networks: list[RunningNetwork] = []
    try:
        for number in range(1, corridors + 1):
            folder = directory / f"corridor-{number}"
            folder.mkdir()
            networks.append(RunningNetwork(folder, shape=Shape(validators=1)))
            await networks[-1].start()
            sys.stderr.write(f"{time.strftime('%H:%M:%S')} corridor {number} of {corridors} is ready\n")
        workloads = [Workload(network.network, LANES, seed) for seed, network in enumerate(networks)]
        await asyncio.sleep(SETTLE_S)
        report: dict[str, Any] = {
            "corridors": corridors,
            "seconds": seconds,
            "bare_check_us": round(bare_check_us(), 1),
        }
        before = [network.usage() for network in networks]
        await asyncio.sleep(seconds)
        report["idle"] = _by_kind(networks, before)
        for network, workload in zip(networks, workloads, strict=True):
            await _set_up(network, workload)
        before = [network.usage() for network in networks]
        outcomes: Counter[str] = Counter()
        pairs = zip(networks, workloads, strict=True)
        for each in await asyncio.gather(*[_use(network, work, seconds, per_s / corridors) for network, work in pairs]):
            outcomes += each
        report["in_use"] = _by_kind(networks, before) | {"per_s": per_s, "outcomes": dict(outcomes)}
        return report
    finally:
        for network in reversed(networks):
            network.stop()


async def _set_up(network: RunningNetwork, workload: Workload) -> None:
    addresses = [gateway.grpc_address for gateway in network.network.gateways]
    for wave in (*workload.enrolments(), *workload.to_their_places()):
        tally = await drive_all(addresses, [[statement] for statement in wave], WINDOW)
        if tally.final != len(wave):
            raise LoadFailed(f"set-up: expected {len(wave)} final, got {dict(tally.outcomes)}")


async def _use(network: RunningNetwork, workload: Workload, seconds: int, per_s: float) -> Counter[str]:
    count = max(1, round(per_s * seconds))
    gateways = [gateway.http_address for gateway in network.network.gateways]
    requests = [
        Request(
            gateways[number % len(gateways)],
            "POST",
            "/v1/statements?wait=final",
            statement,
            "Content-Type: application/cose\r\n",
        )
        for number, statement in enumerate(workload.rounds(-(-count // LANES))[:count])
    ]
    return (await run_paced(requests, per_s, judge_submission, FINAL)).answered


def _by_kind(networks: list[RunningNetwork], before: list[Usage]) -> dict[str, Any]:
    """Of validators and of gateways: the mean, and the largest."""
    shares: dict[str, list[float]] = {"validator": [], "gateway": []}
    memory: dict[str, list[tuple[int, int, int]]] = {"validator": [], "gateway": []}
    for network, earlier in zip(networks, before, strict=True):
        later = network.usage()
        for kind, nodes in (("validator", network.network.validators), ("gateway", network.network.gateways)):
            for node in nodes:
                used_s = later.cpu_s[node.name] - earlier.cpu_s[node.name]
                shares[kind].append(100 * used_s / (later.at_s - earlier.at_s))
                held = psutil.Process(network.process_id(node.name)).memory_full_info()
                memory[kind].append((held.rss, held.pss, held.uss))
    return {
        kind: {
            "processor_percent": round(sum(shares[kind]) / len(shares[kind]), 2),
            "largest_processor_percent": round(max(shares[kind]), 2),
            **{
                name: round(sum(each[column] for each in memory[kind]) / len(memory[kind]) / 2**20, 1)
                for column, name in enumerate(("resident_mb", "with_its_part_of_what_is_shared_mb", "alone_mb"))
            },
        }
        for kind in shares
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--corridors", type=int, default=10)
    parser.add_argument("--seconds", type=int, default=60, help="idle, and again in use; default: 60")
    parser.add_argument("--per-s", type=float, default=10.0, help="statements a second of all corridors; default: 10")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-bench-corridors-") as name:
        measured = asyncio.run(measure_corridors(Path(name), options.corridors, options.seconds, options.per_s))
    report = {"machine": describe_machine(), "commit": describe_commit(), **measured}
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
