"""The time to verify one proof, by command and by library: ``python -m tests.benchmarks.verifying``.

It writes a proof from a `long_ledger` to a file and runs `comity verify` repeatedly, reporting CPU and wall time next
to those of an empty interpreter. It then times the same check in this process. The bare cost of a signature check is
included: a proof needs three, one for the log's key and one for each authority.
"""

import argparse
import json
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any

from comity._contracts.proofs.file_verifier import Context, verify_file
from comity._ledger.chain.chain import Chain
from comity._ledger.tlog.proof import Proof, format_proof
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.environment import Environment
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.signatures import bare_check_us
from tests.support.load.long_ledger import make_long_ledger
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.paths import ROOT

ENTRIES_MADE = 20_000
RUNS = 11
IN_LIBRARY = 200


class DoesNotHold(Exception):
    """A valid proof failed verification, so the measurement is invalid."""


def _command_s(command: list[str]) -> tuple[float, float]:
    """Seconds of processor and by the clock. DoesNotHold unless it ends well."""
    before, started = resource.getrusage(resource.RUSAGE_CHILDREN), time.perf_counter()
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=120)
    took_s, after = time.perf_counter() - started, resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0:
        raise DoesNotHold(done.stdout + done.stderr)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, took_s


def _make_proof(directory: Path, entries: int) -> tuple[Path, Path]:
    """The files of a proof, its statement beside it, and of the policy."""
    network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
    data = make_long_ledger(network, network.validators[0].name, entries, 1, lambda text: None)
    store = Environment().open_store(data / "ledger")
    chain = Chain.open(store)
    index = chain.size // 3
    while not chain.entry(index).startswith(b"\xd2\x84"):
        index += 1
    size, note = chain.latest_final or (0, b"")
    proof = directory / "one.tlog-proof"
    proof.write_bytes(format_proof(Proof(index, tuple(chain.inclusion_proof(index, size)), note)))
    proof.with_suffix(".cose").write_bytes(chain.entry(index))
    store.close()
    return proof, network.authorities[0].policy


def run(entries: int, runs: int) -> dict[str, Any]:
    report: dict[str, Any] = {"machine": describe_machine(), "commit": describe_commit(), "runs": runs}
    with tempfile.TemporaryDirectory(prefix="comity-bench-verifying-") as name:
        proof, policy = _make_proof(Path(name), entries)
        verify = [sys.executable, "-m", "comity._nodes.cli", "verify", str(proof), "--policy", str(policy)]
        bare_us = [bare_check_us()]
        cold = [_command_s(verify) for _ in range(runs)]
        empty = [_command_s([sys.executable, "-c", "pass"]) for _ in range(runs)]
        bare_us.append(bare_check_us())
        data, statement = proof.read_bytes(), proof.with_suffix(".cose").read_bytes()
        context = Context(policy.read_bytes(), int(time.time()), statement)
        started = time.thread_time()
        for _ in range(IN_LIBRARY):
            if not verify_file(data, proof.name, context).holds:
                raise DoesNotHold("in the library")
        library_us = (time.thread_time() - started) / IN_LIBRARY * 1e6
        bare_us.append(bare_check_us())
    bare = sum(bare_us) / len(bare_us)
    return report | {
        "entries": entries,
        "proof_bytes": len(data),
        "command_processor_s": round(median(each[0] for each in cold), 3),
        "command_clock_s": round(median(each[1] for each in cold), 3),
        "empty_interpreter_processor_s": round(median(each[0] for each in empty), 3),
        "library_us": round(library_us),
        "library_to_bare_check": round(library_us / bare, 2),
        "bare_check_us": round(bare, 1),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, default=ENTRIES_MADE)
    parser.add_argument("--runs", type=int, default=RUNS, help="of the command")
    arguments = parser.parse_args()
    sys.stdout.write(json.dumps(run(arguments.entries, arguments.runs), indent=2) + "\n")


if __name__ == "__main__":
    main()
