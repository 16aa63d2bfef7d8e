"""What LevelDB writes for a statement on a long ledger: ``python -m tests.benchmarks.rewriting [--entries N]``.

Two copies of one made-up ledger (`long_ledger`) take the same blocks at the same pace, and each statement's `cti` is
looked for first, as execution does. One store finds keys by a cursor, as validators do; the other by LevelDB's own
look-up, which has tables merged. Bytes written and processor time are those of the whole process, so of LevelDB's
thread too.
"""

from __future__ import annotations

import argparse
import json
import shutil
import sys
import tempfile
import time
from collections.abc import Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any
from unittest.mock import patch

import psutil

from comity.ledger.algorithms import EDDSA, PrivateKey
from comity.ledger.chain.chain import Chain
from comity.ledger.statement import Statement, sign_statement
from comity.ledger.store import leveldb
from comity.ledger.store.checksummed import CheckedStore
from comity.nodes.provisioning.rehearsal_network import init_network
from tests.benchmarks.catching_up import progress
from tests.benchmarks.long_ledger import RECORD_BYTES, make_long_ledger
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.processes import AUTHORITIES, ORIGIN

BLOCK_STATEMENTS = 40


class _OwnLookUp(leveldb.LevelDBStore):
    """With the filters and the size of blocks that suit it."""

    def _open_database(self) -> Any:
        with patch.multiple(leveldb, BLOOM_FILTER_BITS_PER_KEY=10, TABLE_BLOCK_BYTES=4096):
            return super()._open_database()

    def get(self, key: bytes) -> Any:
        return self._database.get(key, verify_checksums=True)


def _statements(count: int) -> list[Statement]:
    key = PrivateKey.generate(EDDSA)
    return [
        sign_statement(
            key,
            kind="escort.position",
            iss="kz/truck/1",
            sub=f"later-{number // 20}",
            iat_s=1_795_000_000,
            cti=sha256(b"%d" % number).digest()[:16],
            payload={"place": "CNBKT"},
        )
        for number in range(count)
    ]


def _append(store: leveldb.LevelDBStore, statements: Sequence[Statement], per_s: int) -> dict[str, float]:
    chain = Chain.open(CheckedStore(store))
    written, processor_s, began_s = psutil.Process().io_counters().write_chars, time.process_time(), time.monotonic()
    longest_s = 0.0
    for first in range(0, len(statements), BLOCK_STATEMENTS):
        time.sleep(max(0.0, began_s + first / per_s - time.monotonic()))
        at_s = time.monotonic()
        block = statements[first : first + BLOCK_STATEMENTS]
        block = [each for each in block if chain.find_cti(each.iss, each.cti) is None]
        changes = {f"phytosanitary/{each.id_hex}": bytes(RECORD_BYTES) for each in block}
        last = chain.block(chain.height)
        chain.append_block(chain.applied + 1, last.time_ms, last.proposer, block, changes)
        longest_s = max(longest_s, time.monotonic() - at_s)
    store.close()
    return {
        "written_bytes": round((psutil.Process().io_counters().write_chars - written) / len(statements)),
        "processor_us": round((time.process_time() - processor_s) / len(statements) * 1e6),
        "longest_block_ms": round(longest_s * 1000),
    }


def measure(directory: Path, entries: int, statements: int, per_s: int) -> dict[str, Any]:
    network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
    data = make_long_ledger(network, network.validators[0].name, entries, entries * 3 // 4, progress)
    signed = _statements(statements)
    report: dict[str, Any] = {"entries": entries, "statements": statements, "per_s": per_s}
    for way, kind in (("cursor", leveldb.LevelDBStore), ("own_look_up", _OwnLookUp)):
        progress(way)
        report[way] = _append(kind(shutil.copytree(data / "ledger", directory / way)), signed, per_s)
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, default=400_000, help="of the ledger at the beginning")
    parser.add_argument("--statements", type=int, default=20_000, help="that are appended")
    parser.add_argument("--per-s", type=int, default=350)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-bench-rewriting-") as directory:
        report = measure(Path(directory), arguments.entries, arguments.statements, arguments.per_s)
    sys.stdout.write(json.dumps({**describe_commit(), "machine": describe_machine(), **report}, indent=2) + "\n")


if __name__ == "__main__":
    main()
