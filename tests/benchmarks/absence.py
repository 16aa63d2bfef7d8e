"""Catch-up after downtime: ``python -m tests.benchmarks.absence [--entries N] [--records N] [--behind N]``.

A validator lacks the last `behind` entries, which the others have compacted from their Raft logs. It catches up once by
an incremental snapshot and once by a full one, in the same run:

- `one_process`: fetch, verify, write and install in this process; alternating, the median of `--rounds`.
- `network`: real processes, while two validators accept statements. Reports the seconds until the validator runs on
  the new ledger and until it is ready, and the latency of submissions meanwhile.

The programs are real. The ledgers are synthetic (`long_ledger`), or executed with `--crossings`.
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
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any

import structlog

from comity._contracts.execute import genesis_state
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import IncrementBuilder
from comity._ledger.chain.snapshot_builder import SnapshotBuilder
from comity._ledger.chain.store_keys import STATE
from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore, Store
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network, load_network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import index_keys
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.ordering.raft_store import membership_from_bytes, membership_to_bytes
from comity._nodes.validator.statesync import serve
from comity._nodes.validator.storage.install_snapshot import install_staged_snapshot
from tests.benchmarks.catching_up import latencies, progress
from tests.benchmarks.crossings_ledger import make_crossings_ledger
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.signatures import bare_check_us
from tests.support.harnesses.validator_processes import (
    AUTHORITIES,
    ORIGIN,
    ValidatorProcesses,
    wait_indexed,
    wait_ready,
)
from tests.support.load.long_ledger import copy_ledger, make_long_ledger
from tests.support.nodes.builders import make_fetcher

WAYS = ("increment", "whole")
TIMEOUT_S = 1800.0
IDLE_S = 10.0


# --- one process ----------------------------------------------------------------------------------------------------


async def _come_back(data: Path, away: Path, config_path: Path, chain: Chain, store: Store, way: str) -> dict[str, Any]:
    """Fetch what is new into ``data``, and adopt it, as `nodes.validator.statesync.snapshots` and the next start do."""
    shutil.copytree(away, data / "ledger")
    identity, environment = load_identity(load_validator_config(config_path)), Environment()
    state_root = StateMap(MemoryStore(), STATE).update(dict(genesis_state(identity.genesis))).root
    own_store = environment.open_store(data / "ledger")
    own = Chain.open(own_store)
    members = membership_to_bytes(identity.membership)
    threads = ThreadPoolExecutor(1)
    server = serve.SnapshotServer(store, chain, identity.network, lambda _: (1, members), ThreadPoolExecutor(1))

    async def ask(peer: str, request: Any) -> Any:
        request.network = identity.network
        async for piece in server.serve("away", request):
            yield piece

    def builder(over: Store, kind: type[SnapshotBuilder] = SnapshotBuilder) -> SnapshotBuilder:
        return kind(over, [identity.policy], identity.genesis, state_root, index_keys)

    caught = make_fetcher(
        data,
        open_store=environment.open_staging,
        make_builder=builder,
        own=own,
        fetch=ask,
        peers=lambda: ["cn", "kz"],
        authority="kz",
        authority_of={"cn": "cn", "kz": "kz"},
        decode_membership=membership_from_bytes,
        executor=threads,
        writer=ThreadPoolExecutor(1),
        files=environment.files,
        own_store=own_store if way == "increment" else None,
        make_increment=lambda over: builder(over, IncrementBuilder),
    )
    began, processor = time.perf_counter(), time.process_time()
    caught.need(own.applied + 1)
    await caught.run()
    fetched = time.perf_counter()
    own_store.close()
    if not install_staged_snapshot(data, environment.open_store, environment.files):
        raise RuntimeError("the new ledger did not take over")
    ended, processor_s = time.perf_counter(), time.process_time() - processor
    after = environment.open_store(data / "ledger")
    if Chain.open(after).root != chain.root:
        raise RuntimeError("the ledger is another one than that of the others")
    after.close()
    shutil.rmtree(data)
    return {
        "seconds": round(ended - began, 2),
        "taking_over_s": round(ended - fetched, 2),
        "processor_s": round(processor_s, 2),
    }


def measure_one_process(data: Path, away: Path, config_path: Path, directory: Path, rounds: int) -> dict[str, Any]:
    store = Environment().open_store(data / "ledger")
    chain = Chain.open(store)
    found: dict[str, list[dict[str, Any]]] = {way: [] for way in WAYS}
    for number in range(rounds):
        for way in WAYS if number % 2 == 0 else WAYS[::-1]:
            progress(f"one process, {way}")
            found[way].append(asyncio.run(_come_back(directory / way, away, config_path, chain, store, way)))
    store.close()
    report: dict[str, Any] = {
        way: {name: median(each[name] for each in all_) for name in all_[0]} for way, all_ in found.items()
    }
    report["ratio"] = round(report["whole"]["seconds"] / report["increment"]["seconds"], 2)
    report["ratio_processor"] = round(report["whole"]["processor_s"] / report["increment"]["processor_s"], 2)
    return report


# --- a network ------------------------------------------------------------------------------------------------------

# As `comity validator run`, which has no such option.
WHOLE = """
import sys
from comity._nodes.config import load_validator_config
from comity._nodes.validator.run import run_validator
from comity._nodes.validator.statesync import fetch
fetch.MAX_REFUSED_INCREMENTS = 0
sys.exit(run_validator(load_validator_config(sys.argv[1])))
"""


def _start(processes: ValidatorProcesses, name: str, way: str) -> None:
    if way == "increment":
        processes.start(name)
        return
    with processes.log(name).open("ab") as log:
        processes.running[name] = subprocess.Popen(
            [sys.executable, "-c", WHOLE, str(processes.validator(name).config)], stderr=log, stdout=log
        )


async def _return(processes: ValidatorProcesses, name: str, way: str) -> dict[str, Any]:
    """Start a validator that was away; how long until it has the new ledger and takes part again."""
    processes.log(name).write_bytes(b"")
    began = time.monotonic()
    _start(processes, name, way)
    while time.monotonic() - began < TIMEOUT_S:
        events = processes.events(name)
        adopted = next((at for at, event in enumerate(events) if event.get("event") == "snapshot_adopted"), None)
        if adopted is not None and any(event.get("event") == "started" for event in events[adopted:]):
            took_s = time.monotonic() - began
            if bool(events[adopted].get("increment")) is not (way == "increment"):
                raise RuntimeError(f"{name} came back in another way than {way}")
            taken = next(event for event in events if event.get("event") == "snapshot_complete")
            await wait_ready(processes.network, [name], timeout_s=TIMEOUT_S)
            ready_s = time.monotonic() - began - took_s
            return {"seconds": round(took_s, 2), "fetching_s": taken["took_s"], "then_ready_s": round(ready_s, 2)}
        await asyncio.sleep(0.05)
    raise RuntimeError(f"{name} did not come back: {processes.log(name).read_text()[-2000:]}")


async def measure_network(processes: ValidatorProcesses, name: str, away: Path) -> dict[str, Any]:
    """``name`` comes back twice, each time with the ledger in the folder ``away``."""
    present = [each.name for each in processes.network.validators if each.name != name]
    data = load_validator_config(processes.validator(name).config).data
    fresh = data.with_suffix(".fresh")
    shutil.copytree(data, fresh)
    processes.start(*present)
    report: dict[str, Any] = {}
    try:
        await wait_ready(processes.network, present, timeout_s=TIMEOUT_S)
        await wait_indexed(processes.network, present, timeout_s=TIMEOUT_S)
        await latencies(processes, lambda: asyncio.sleep(2))
        report["accepted_ms_before"] = await latencies(processes, lambda: asyncio.sleep(IDLE_S))
        for way in WAYS:
            progress(f"network, {way}")
            shutil.rmtree(data)
            shutil.copytree(fresh, data)
            copy_ledger(processes.network, away, name)
            os.sync()  # or the copy would go to the disk meanwhile
            back: dict[str, Any] = {}

            async def come_back(way: str = way, back: dict[str, Any] = back) -> None:
                back.update(await _return(processes, name, way))

            accepted = await latencies(processes, come_back)
            report[way] = {**back, "accepted_ms": accepted}
            if way == "increment":
                back_s = time.monotonic()
                await wait_indexed(processes.network, [name], timeout_s=TIMEOUT_S)
                report[way]["then_indexing_s"] = round(time.monotonic() - back_s, 1)
            processes.stop(name)
            # The leader counts on what this one acknowledged, and its folder is replaced by an older copy next.
            for each in present:
                processes.stop(each)
            processes.start(*present)
            await wait_ready(processes.network, present, timeout_s=TIMEOUT_S)
    finally:
        for each in list(processes.running):
            processes.kill(each)
    report["ratio"] = round(report["whole"]["seconds"] / report["increment"]["seconds"], 2)
    return report


def _index(ledger: Path) -> None:
    """A validator that has run has its look-up index: else it would make all of it while it is measured."""
    store = Environment().open_store(ledger)
    index = LogIndex(store, Chain.open(store))
    while index.catch_up():
        pass
    store.close()


def prepare(entries: int, records: int | None, behind: int, directory: Path) -> None:
    """A network whose first validator has the ledger, and in `away` an older one. `records`: how many are made up;
    None for those of whole crossings.
    """
    made = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
    away = directory / "away" / "ledger"
    if records is None:
        data = make_crossings_ledger(made, entries, progress, behind=behind, copy=away)
    else:
        name = made.validators[0].name
        data = make_long_ledger(made, name, entries, records, progress, copy_at=entries - behind, copy=away)
    progress("look-up indexes")
    _index(data / "ledger")
    _index(away)


def measure(rounds: int, directory: Path, *, network: bool) -> dict[str, Any]:
    """On what `prepare` has made, which is of no use afterwards."""
    report: dict[str, Any] = {**describe_commit(), "machine": describe_machine(), "bare_check_us": bare_check_us()}
    made = load_network(directory / "network")
    first, *others = made.validators
    data, away = load_validator_config(first.config).data, directory / "away"
    if rounds:
        report["one_process"] = measure_one_process(data, away / "ledger", first.config, directory / "back", rounds)
    if network:
        for each in others[:-1]:
            copy_ledger(made, data, each.name)
        os.sync()  # or the validators' syncs would wait for these copies
        report["network"] = asyncio.run(measure_network(ValidatorProcesses(made), others[-1].name, away))
    report["load_average_after"] = os.getloadavg()
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, default=400_000)
    contents = parser.add_mutually_exclusive_group()
    contents.add_argument("--records", type=int, default=300_000)
    contents.add_argument("--crossings", action="store_true", help="execute whole crossings; takes some minutes more")
    parser.add_argument("--behind", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=3, help="of one process; 0 for the network only")
    parser.add_argument("--no-network", action="store_true", help="one process only")
    parser.add_argument("--keep", type=Path, help="keep the ledgers in this folder, and use them again if they are")
    arguments = parser.parse_args()
    records = None if arguments.crossings else arguments.records
    sizes = {"entries": arguments.entries, "records": records, "behind": arguments.behind}
    structlog.configure(logger_factory=structlog.PrintLoggerFactory(sys.stderr))
    with tempfile.TemporaryDirectory(prefix="comity-absence-") as name:
        kept = (arguments.keep or Path(name)) / "-".join(map(str, sizes.values()))
        if not kept.exists():
            unfinished = kept.with_suffix(".part")
            shutil.rmtree(unfinished, ignore_errors=True)
            prepare(arguments.entries, records, arguments.behind, unfinished)
            unfinished.rename(kept)
        copy = shutil.copytree(kept, Path(name) / "copy")
        report = sizes | measure(arguments.rounds, copy, network=not arguments.no_network)
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
