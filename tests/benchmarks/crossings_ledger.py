"""Builds a validator's ledger of complete crossings: signed, verified and executed, with all indexes.

It is slower to build than `long_ledger`, whose statements and records are synthetic.
"""

import shutil
import time
from collections.abc import Callable
from pathlib import Path

from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.blocks import BLOCK_STATEMENTS, LANES
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.long_ledger import give_order, make_final
from tests.support.load.workload import STEPS_PER_PASS, Workload


def make_crossings_ledger(
    network: Network, entries: int, progress: Callable[[str], None], *, behind: int, copy: Path
) -> Path:
    """Fill the data folder of the first validator, and return it. `copy` gets a ledger that lacks at least `behind`."""
    first = network.validators[0]
    data = load_validator_config(first.config).data
    lanes = min(LANES, 2 * max(1, (entries - behind) // (2 * STEPS_PER_PASS)))
    workload = Workload(network, lanes, seed=5)

    def execute(executor: BlockExecutor, raws: list[bytes]) -> None:
        now_ms = time.time_ns() // 1_000_000
        starts = range(0, len(raws), BLOCK_STATEMENTS)
        executor.execute([encode_block(first.name, now_ms, raws[at : at + BLOCK_STATEMENTS]) for at in starts])

    def grow(executor: BlockExecutor, size: int) -> None:
        while (missing := size - executor.chain.size) > 0:
            progress(f"{first.name}: {executor.chain.size} of {entries} entries")
            execute(executor, workload.rounds(min(STEPS_PER_PASS, -(-missing // lanes))))
        make_final(network, executor.chain)
        executor.close()

    executor = BlockExecutor(network, data / "ledger")
    for waves in (workload.enrolments(), workload.to_their_places()):
        for wave in waves:
            execute(executor, wave)
    grow(executor, entries - behind)
    shutil.copytree(data / "ledger", copy)
    executor = BlockExecutor(network, data / "ledger")
    grow(executor, executor.chain.size + behind)
    give_order(network, first.name)
    return data
