"""Bytes on disk per crossing: ``python -m tests.benchmarks.sizing``.

Real validators take one statement at a time, as at a real post, so each gets a block and cosignatures
of its own. Every crossing has its own declaration. The figures are the growth of a validator's compacted ledger, with
its indexes, and of an archive, between the end of a first and of a second batch of crossings.
"""

import argparse
import asyncio
import json
import random
import shutil
import tempfile
from pathlib import Path

from comity._api.client.http import AsyncClient
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from comity._ledger.chain.chain import Chain
from comity._ledger.merkle import HASH_BYTES
from comity._ledger.store.checksummed import ChecksummedStore
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.config import load_validator_config
from tests.support.load.processes import RunningNetwork
from tests.support.load.workload import STEPS_PER_PASS, Workload

LANES = 10
# One minute at the bridge's default of two fixes a second.
FIXES_A_BATCH = 120


async def submit_one_by_one(running, statements):
    await running.start()
    try:
        async with AsyncClient(f"http://{running.network.gateways[0].http_address}") as client:
            for raw in statements:
                await client.submit(raw, wait="final")
    finally:
        running.stop()


def sizes(running):
    """Return the bytes of the first validator's ledger after compaction, and those of an archive's tiles."""
    with tempfile.TemporaryDirectory() as scratch:
        data = load_validator_config(running.network.validators[0].config).data
        copy = shutil.copytree(data / "ledger", Path(scratch, "ledger"))
        store = LevelDBStore(copy)
        store._database.compact_range(start=b"\0", stop=b"\xff" * 8)
        ledger_bytes = sum(path.stat().st_size for path in copy.glob("*.ldb"))
        chain = Chain.open(ChecksummedStore(store))
        archive_bytes = sum(2 + len(entry) + HASH_BYTES for entry in chain.entries(0, chain.size))
        store.close()
    return ledger_bytes, archive_bytes


def telemetry_bytes():
    """Return the size of a minute's track of a truck that drives at about 30 km/h."""
    chance = random.Random(1)
    fixes = [
        Fix(1_800_000_000_000 + 500 * n, 46_672_000 + 20 * n + chance.randrange(9), 82_735_000 + 45 * n, 8000 + n)
        for n in range(FIXES_A_BATCH)
    ]
    return len(encode_telemetry(fixes))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--passes", type=int, default=5, help=f"measured crossings of each of {LANES} trucks")
    passes = parser.parse_args().passes
    with tempfile.TemporaryDirectory() as folder:
        running = RunningNetwork(Path(folder))
        workload = Workload(running.network, LANES, seed=1)
        enrolments = [raw for wave in workload.enrolments() for raw in wave]
        asyncio.run(submit_one_by_one(running, enrolments + workload.rounds(STEPS_PER_PASS)))
        before = sizes(running)
        asyncio.run(submit_one_by_one(running, workload.rounds(STEPS_PER_PASS * passes)))
        ledger, archive = ((new - old) // (LANES * passes) for old, new in zip(before, sizes(running), strict=True))
    figures = {
        "statements_a_crossing": STEPS_PER_PASS,
        "ledger_bytes_a_crossing": ledger,
        "archive_bytes_a_crossing": archive,
        "telemetry_bytes_a_minute": telemetry_bytes(),
    }
    print(json.dumps(figures, indent=2))  # noqa: T201


if __name__ == "__main__":
    main()
