"""Recovery time after each kind of loss: ``python -m tests.benchmarks.losses --entries 50000``.

It builds a ledger of signed and executed crossings. As at a real post, each block has one statement, and so adds two
entries. It then times each procedure of docs/guides/repair.md on six validators:

- `audit`: both authorities have lost everything, and read the old ledger from an archive.
- `restore`: an authority has lost all its validators, and restores a new one from an archive.
- `new_validator`: a validator is lost with its disk; an empty one fetches the ledger from the others. From the
  same start, `lanes`, `queues` and `search` count until it answers a lane, an officer, and a search of the history.
- `check`, `repair`: a validator's damaged ledger is checked, moved aside and fetched again.

`prepare` is the time to build the ledger; ``--keep FOLDER`` caches it. `processor_s` is the CPU time of the command or
the recovering validator, which is more reliable on a busy machine.

Each time includes process startup, which dominates at a few thousand entries: do not extrapolate from such runs.
"""

import argparse
import asyncio
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import grpc
import psutil

from comity._api.proto.validator_pb2 import Facet, FindQuery, ListedQuery
from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network, load_network
from tests.benchmarks.auditing import folder_bytes
from tests.benchmarks.catching_up import progress
from tests.benchmarks.machine import describe_machine
from tests.benchmarks.signatures import bare_check_us
from tests.support.harnesses.validator_processes import ValidatorClient, ValidatorProcesses, until
from tests.support.load.archives import LANES, make_archives
from tests.support.load.long_ledger import copy_ledger
from tests.support.paths import ROOT

# No way back takes a thousandth of a second an entry for ever: past that something hangs.
LIMIT_S_AN_ENTRY = 0.02
LEAST_LIMIT_S = 300.0
LOST = "kz-kgd-2"
# Trucks are enrolled and brought to their places first.
LEAST_ENTRIES_A_LANE = 100
# Written when the ledger is whole.
MADE = "made.json"


class Took(NamedTuple):
    """Wall time, which is unreliable on a busy machine, and total CPU time."""

    seconds: float
    processor_s: float

    def __add__(self, other: object) -> Took:
        if not isinstance(other, Took):
            return NotImplemented
        return Took(self.seconds + other.seconds, self.processor_s + other.processor_s)


def _processor_s() -> float:
    """Of this process, and of all its processes that have ended."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


def timed(work: Callable[[], object]) -> Took:
    """What it took, with the processes that it started and ended."""
    began, processor_s = time.perf_counter(), _processor_s()
    work()
    return Took(time.perf_counter() - began, _processor_s() - processor_s)


def comity(*arguments: str | Path) -> Took:
    """What a command took, which has to succeed."""
    command = [sys.executable, "-m", "comity._nodes.cli", *map(str, arguments)]

    def run_it() -> None:
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            told = (done.stdout + done.stderr)[-2000:]
            raise RuntimeError(f"{' '.join(command)} ended with {done.returncode}: {told}")

    return timed(run_it)


async def _takes_part(processes: ValidatorProcesses, name: str, size: int, limit_s: float) -> None:
    """Return once a validator that was started has everything. Raises RuntimeError if it has ended."""
    async with ValidatorClient(processes.network, name) as client:

        async def back() -> bool:
            if processes.running[name].poll() is not None:
                raise RuntimeError(f"{name} has ended: {processes.log(name).read_text()[-2000:]}")
            status = await client.status()
            return bool(status.ready and status.size >= size)

        await until(back, timeout_s=limit_s, what=f"{name} with {size} entries")


def _since(began: float, processes: ValidatorProcesses, name: str) -> Took:
    """The other validators' processor time is not counted."""
    times = psutil.Process(processes.running[name].pid).cpu_times()
    return Took(time.perf_counter() - began, times.user + times.system + times.children_user + times.children_system)


async def _back(processes: ValidatorProcesses, name: str, size: int, limit_s: float) -> Took:
    """From the start of a validator until it takes part."""
    began = time.perf_counter()
    processes.start(name)
    await _takes_part(processes, name, size, limit_s)
    return _since(began, processes, name)


async def _join(processes: ValidatorProcesses, name: str, size: int, limit_s: float) -> dict[str, Took]:
    """Start an empty validator, and time its first complete reply to each kind of reader."""
    began = time.perf_counter()
    took = {"new_validator": await _back(processes, name, size, limit_s)}

    async def time_reader(reader, call, query):
        async def is_complete():
            return (await call(query)).complete

        await until(is_complete, reader, timeout_s=limit_s, retry_on=grpc.RpcError)
        took[reader] = _since(began, processes, name)

    truck = {"kind": "vehicle", "identifier": "fleet/BKT-00000"}
    queue = ListedQuery(list="work", facets=[Facet(values=["kz-kgd"]), Facet(values=["customs.officer"]), Facet()])
    async with ValidatorClient(processes.network, name) as client:
        await asyncio.gather(
            time_reader("lanes", client.stub.Find, FindQuery(**truck, recent=True)),
            time_reader("queues", client.stub.List, queue),
            time_reader("search", client.stub.Find, FindQuery(**truck)),
        )
    return took


async def _on_the_network(network: Network, size: int, limit_s: float) -> dict[str, Took]:
    """The ways back that need the other validators."""
    processes, data = ValidatorProcesses(network), load_validator_config(_config(network, LOST)).data
    others = [each.name for each in network.validators if each.name != LOST]
    took: dict[str, Took] = {}
    try:
        processes.start(*others)
        for each in others:
            await _takes_part(processes, each, size, limit_s)
        progress("a validator with nothing")
        took |= await _join(processes, LOST, size, limit_s)
        processes.stop(LOST)
        progress("a damaged ledger")
        took["check"] = comity("storage", "check", data)
        shutil.rmtree(data / "ledger")
        took["repair"] = comity("storage", "repair", data) + await _back(processes, LOST, size, limit_s)
    finally:
        for name in list(processes.running):
            processes.kill(name)
    return took


def _config(network: Network, name: str) -> Path:
    return next(each.config for each in network.validators if each.name == name)


def prepare(entries: int, directory: Path) -> dict[str, Any]:
    """A ledger of whole crossings and its archive, made where there is none yet; what MADE says of them."""
    made = directory / MADE
    if made.exists():
        known: dict[str, Any] = json.loads(made.read_text())
        if known["entries_asked"] != entries:
            raise SystemExit(f"{directory} has a ledger of {known['entries_asked']} entries, asked for {entries}")
        return known
    archives: list[tuple[Path, Path]] = []
    lanes = min(LANES, max(1, entries // LEAST_ENTRIES_A_LANE))
    took = timed(lambda: archives.extend(make_archives(directory, [entries], lanes=lanes, block_statements=1)))
    ((archive, policy),) = archives
    (directory / "store").rename(directory / "ledger")
    known = {
        "entries_asked": entries,
        "archive": str(archive.relative_to(directory)),
        "policy": str(policy.relative_to(directory)),
        "took": took,
    }
    made.write_text(json.dumps(known))
    return known


def run(entries: int, directory: Path, kept: Path | None = None) -> dict[str, Any]:
    """What each way back took. `kept`: the folder of the ledger that is gone through, which stays as it is."""
    bare_us = [bare_check_us()]
    source = kept or directory / "made"
    source.mkdir(parents=True, exist_ok=True)
    known = prepare(entries, source)
    archive, policy = source / known["archive"], source / known["policy"]
    shutil.copytree(source / "network", directory / "network")
    network = load_network(directory / "network")
    progress("audit")
    took = {"prepare": Took(*known["took"]), "audit": comity("audit", archive, "--policy", policy, "--jobs", "2")}
    progress("restore")
    data, unused = load_validator_config(_config(network, LOST)).data, directory / "unused"
    shutil.copytree(data, unused)
    took["restore"] = comity("restore", archive, "--config", _config(network, LOST), "--policy", policy)
    # As it was: a validator whose disk is empty, though it has run before, does not start.
    shutil.rmtree(data)
    unused.rename(data)
    # An archive does not say where it ends in the Raft log. The others have the ledger that it was made of.
    for each in network.validators:
        if each.name != LOST:
            copy_ledger(network, source, each.name)
    size = parse_checkpoint(parse_note((archive / CHECKPOINT).read_bytes()).text).size
    took |= asyncio.run(_on_the_network(network, size, max(LEAST_LIMIT_S, size * LIMIT_S_AN_ENTRY)))
    bare_us.append(bare_check_us())
    return {
        "machine": describe_machine(),
        "load_average": os.getloadavg(),
        "bare_check_us": [round(each, 1) for each in bare_us],
        "entries": size,
        "statements": (size - 1) // 2,  # the genesis is an entry too
        "ledger_mb": round(folder_bytes(source / "ledger") / 2**20),
        "archive_mb": round(folder_bytes(archive) / 2**20),
        "seconds": {name: round(each.seconds, 1) for name, each in took.items()},
        "processor_s": {name: round(each.processor_s, 1) for name, each in took.items()},
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, default=50_000)
    parser.add_argument("--directory", type=Path, help="default: a temporary one, removed afterwards")
    parser.add_argument("--keep", type=Path, help="make the ledger in this folder, and take it from there next time")
    arguments = parser.parse_args()
    directory = arguments.directory or Path(tempfile.mkdtemp(prefix="comity-losses-"))
    try:
        report = run(arguments.entries, directory, arguments.keep)
    finally:
        if arguments.directory is None:
            shutil.rmtree(directory, ignore_errors=True)
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
