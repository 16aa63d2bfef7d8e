"""Catch-up by replaying blocks from the Raft log: `python -m tests.benchmarks.blocks`.

Pre-signed crossings, in blocks of 200, run through a validator's executor (`nodes.validator.execution.executor`) on a
checksummed LevelDB. Signatures are checked ahead by a thread, or by processes (``--processes``), as in a validator;
only consensus is omitted. Every statement is parsed, verified, executed, and written with tree, state and indexes in
one synced batch per block.

It reports statements per second, and CPU microseconds per statement for the executing thread, the whole process and the
checking processes. The bare cost of a signature check is included, because a busy machine slows all of them.
"""

from __future__ import annotations

import argparse
import json
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import psutil

from comity._contracts.execute import genesis_state
from comity._ledger.chain.chain import Chain
from comity._ledger.tlog.entry import Genesis
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from comity._nodes.validator.execution.executor import Accepted, BlockProcessor
from comity._nodes.validator.execution.signature_checks import PublicKeyCache, SignatureChecker
from comity._nodes.validator.execution.signature_process import SignatureCheckProcess
from comity._nodes.validator.finality.cosigning import Cosigner
from comity._nodes.validator.indexes.block_indexes import Indexes
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.blocks import decode_block, encode_block
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from tests.benchmarks.processes import AUTHORITIES, ORIGIN
from tests.benchmarks.signatures import bare_check_us
from tests.benchmarks.workload import STEPS_PER_PASS, Workload

BLOCK_STATEMENTS = 200
BLOCK_TIME_MS = 200
# How many blocks the signatures are checked ahead: what a validator that catches up has been sent, and not executed.
AHEAD_BLOCKS = 8
LANES = 1000


class BlockExecutor:
    """A validator's execution components, without consensus."""

    def __init__(
        self,
        network: Network,
        directory: Path,
        processes: int = 0,
        *,
        lists: bool = True,
        number: int = 0,
        beside: Mapping[str, bytes] | None = None,
    ) -> None:
        """`number`: which validator it is. `beside`: records that the state begins with."""
        validator = network.validators[number]
        identity = load_identity(load_validator_config(validator.config))
        genesis = Genesis.decode(network.genesis.read_bytes())
        self.store = open_checksummed(directory)
        self.chain = Chain.open(self.store)
        state = {**genesis_state(genesis), **(beside or {})}
        records, log_index = RecordIndex(self.store), LogIndex(self.store, self.chain)
        if not self.chain.initialised:
            self.store.write({**records.additions(state), **log_index.beginning()})
            self.chain.initialise(genesis, state)
            log_index.begun()
        state_lists = StateLists(self.store, self.chain, records) if lists else None
        while state_lists is not None and state_lists.catch_up():
            pass
        self.lists = state_lists
        self.log_index = log_index
        metrics = Metrics(validator.name)
        self._processes = [SignatureCheckProcess() for _ in range(processes)]
        pool = ThreadPoolExecutor(processes or 1)
        self.checks = SignatureChecker(PublicKeyCache(self.chain).find, metrics, pool, self._processes)
        self.execution = BlockProcessor(
            self.chain,
            self.store,
            self.checks,
            Cosigner(validator.name, identity.cosigner_key, identity.log_keys, None),
            Indexes(records, log_index, state_lists, metrics),
            clock=SystemClock(),
            metrics=metrics,
            is_validator=lambda name, index: True,
            may_cosign=lambda: False,  # whoever catches up does not, but for the newest
            permits=lambda checkpoint: True,
            clock_doubt=lambda: None,
        )

    def execute(self, blocks: list[bytes]) -> dict[str, float]:
        """Execute blocks that follow; seconds by the clock, of this thread and of the process."""
        first = self.execution.applied + 1
        clock_s, thread_s, process_s = time.perf_counter(), time.thread_time(), time.process_time()
        others_s = self._others_s()
        for number, payload in enumerate(blocks):
            for ahead in blocks[number : number + AHEAD_BLOCKS] if number % AHEAD_BLOCKS == 0 else ():
                self.checks.expect(decode_block(ahead).statements)
            done = self.execution.execute(first + number, payload, len(blocks) - number)
            for raw, result in done.results:
                if not isinstance(result, Accepted):
                    raise ValueError(f"{self.checks.statement(raw).kind}: {result}")
            self.checks.forget(raw for raw, _ in done.results)
        return {
            "clock_s": time.perf_counter() - clock_s,
            "thread_s": time.thread_time() - thread_s,
            "process_s": time.process_time() - process_s,
            "others_s": self._others_s() - others_s,
        }

    def _others_s(self) -> float:
        """What the processes that check have used of the processor."""
        used = [psutil.Process(each.pid).cpu_times() for each in self._processes if each.pid is not None]
        return float(sum(each.user + each.system for each in used))

    def close(self) -> None:
        self.checks.close()
        self.store.close()


def _blocks(proposer: str, raws: list[bytes], time_ms: int) -> Iterator[bytes]:
    for start in range(0, len(raws), BLOCK_STATEMENTS):
        yield encode_block(
            proposer, time_ms + start // BLOCK_STATEMENTS * BLOCK_TIME_MS, raws[start:][:BLOCK_STATEMENTS]
        )


def measure_blocks(statements: int, lanes: int = LANES, processes: int = 0, *, lists: bool = True) -> dict[str, Any]:
    with tempfile.TemporaryDirectory(prefix="comity-bench-blocks-") as name:
        directory = Path(name)
        network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
        proposer = network.validators[0].name
        workload = Workload(network, lanes, seed=5)
        executor = BlockExecutor(network, directory / "ledger", processes, lists=lists)
        time_ms = time.time_ns() // 1_000_000
        for waves in (workload.enrolments(), workload.to_their_places()):
            for wave in waves:
                executor.execute(list(_blocks(proposer, wave, time_ms)))
        spent = {"clock_s": 0.0, "thread_s": 0.0, "process_s": 0.0, "others_s": 0.0}
        bare: list[float] = []
        done = 0
        while done < statements:
            raws = workload.rounds(STEPS_PER_PASS)
            time_ms += len(raws)
            blocks = list(_blocks(proposer, raws, time_ms))
            bare.append(bare_check_us())
            for each, seconds in executor.execute(blocks).items():
                spent[each] += seconds
            done += len(raws)
        asked_s = time.perf_counter()
        while executor.lists is not None and executor.lists.list_waiting():
            pass
        listed_s = time.perf_counter() - asked_s
        executor.close()
    return {
        "statements": done,
        "statements_per_s": round(done / spent["clock_s"]),
        "execution_thread_us": round(spent["thread_s"] / done * 1e6, 1),
        "process_us": round(spent["process_s"] / done * 1e6, 1),
        "checking_processes_us": round(spent["others_s"] / done * 1e6, 1),
        "first_list_waits_ms": round(listed_s * 1000),
        "bare_check_us": round(sorted(bare)[len(bare) // 2], 1),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--statements", type=int, default=46_000)
    parser.add_argument("--processes", type=int, default=0, help="as `[tuning] signature_processes`")
    parser.add_argument("--lanes", type=int, default=LANES, help="crossings at a time")
    parser.add_argument("--without-lists", action="store_true", help="of the state: what they cost is the difference")
    arguments = parser.parse_args()
    report = measure_blocks(
        arguments.statements, arguments.lanes, arguments.processes, lists=not arguments.without_lists
    )
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
