"""Catch-up by replaying blocks from the Raft log: `python -m tests.benchmarks.blocks`.

Pre-signed crossings, in blocks of 200, run through a validator's executor (`nodes.validator.execution.executor`) on a
checksummed LevelDB. Signatures are checked ahead by a thread, or by processes (``--processes``), as in a validator;
only consensus is omitted. Every statement is parsed, verified, executed, and written with tree, state and indexes in
one synced batch per block.

It reports statements per second, and CPU microseconds per statement for the executing thread, the whole process and the
checking processes. The bare cost of a signature check is included, because a busy machine slows all of them.
"""

import argparse
import json
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.signatures import bare_check_us
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import STEPS_PER_PASS, Workload

BLOCK_STATEMENTS = 200
BLOCK_TIME_MS = 200
LANES = 1000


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
