"""Writes long archives of generated crossings."""

import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from comity._ledger.archive.export import archive_policy, export_archive
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from tests.support.load.long_ledger import make_final
from tests.support.load.micro import BLOCK_STATEMENTS, InProcessLedger
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import STEPS_PER_PASS, Workload

LANES = 1000


def make_archives(
    directory: Path, sizes: Sequence[int], lanes: int = LANES, block_statements: int = BLOCK_STATEMENTS
) -> Iterator[tuple[Path, Path]]:
    """Yield (archive, policy) of a ledger of at least each size in turn. `lanes`: so many trucks cross at a time."""
    network: Network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
    workload = Workload(network, lanes, seed=3)
    ledger = InProcessLedger(network, directory / "store")

    def append(raws: list[bytes]) -> None:
        for start in range(0, len(raws), block_statements):
            ledger.append([parse_statement(raw) for raw in raws[start : start + block_statements]])

    for waves in (workload.enrolments(), workload.to_their_places()):
        for wave in waves:
            append(wave)
    policy = network.authorities[0].policy
    for size in sorted(sizes):
        while ledger.chain.size < size:
            append(workload.rounds(STEPS_PER_PASS))
            sys.stderr.write(f"{time.strftime('%H:%M:%S')} {ledger.chain.size} entries\n")
        make_final(network, ledger.chain)
        final = ledger.chain.latest_final
        if final is None:
            raise AuditFailed("the ledger was made with a final checkpoint")
        archive = directory / f"archive-{size}"
        export_archive(ledger.chain, archive, archive_policy(parse_policy(policy.read_bytes())), final[1])
        yield archive, policy
    ledger.store.close()


class AuditFailed(Exception):
    """The audit of a valid archive failed or did not finish."""
