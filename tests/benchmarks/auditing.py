"""Audit speed by archive size: ``python -m tests.benchmarks.auditing --entries 100000 --entries 400000``.

It builds archives of signed and executed crossings, then runs `comity audit --jobs 2`. It reports entries per second;
CPU microseconds per entry over all processes, also as a ratio to a bare signature check; and peak memory, of the
largest process and in total. With two sizes it also reports the memory growth per million entries.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any

import psutil

from tests.benchmarks.machine import describe_machine
from tests.benchmarks.signatures import bare_check_us
from tests.support.load.archives import AuditFailed, make_archives
from tests.support.paths import ROOT

JOBS = 2
SAMPLE_S = 0.1


def measure_audit(archive: Path, policy: Path, *options: str | Path, jobs: int = JOBS) -> dict[str, Any]:
    """Audit as a command, watched from outside."""
    command = [
        sys.executable,
        "-m",
        "comity._nodes.cli",
        "audit",
        str(archive),
        "--policy",
        str(policy),
        "--jobs",
        str(jobs),
        *map(str, options),
    ]
    bare_us = [bare_check_us()]
    started = time.perf_counter()
    output = tempfile.TemporaryFile()  # noqa: SIM115, a pipe could fill up while the processes are watched
    process = subprocess.Popen([*command, "--json"], cwd=ROOT, stdout=output)
    watched = psutil.Process(process.pid)
    largest = together = 0
    processor_s: dict[int, float] = {}
    while process.poll() is None:
        rss = []
        for each in (watched, *_children(watched)):
            try:
                rss.append(each.memory_info().rss)
                times = each.cpu_times()
            except psutil.Error:
                continue
            processor_s[each.pid] = times.user + times.system
        largest, together = max(largest, *rss, 0), max(together, sum(rss))
        time.sleep(SAMPLE_S)
    took_s = time.perf_counter() - started
    bare_us.append(bare_check_us())
    with output:
        output.seek(0)
        report = json.loads(printed := output.read())
    if not report["holds"]:
        raise AuditFailed(f"the audit says: {report['faults'][:3]}")
    entries = report["entries"]
    processor_us = sum(processor_s.values()) / entries * 1e6
    first_s = processor_s.pop(process.pid)
    bare = sum(bare_us) / len(bare_us)
    return {
        "entries": entries,
        "statements": report["statements"],
        "report_sha256": sha256(printed).hexdigest(),
        "clock_s": took_s,
        "first_process_s": first_s,
        "other_processes_s": sum(processor_s.values()),
        "entries_per_s": round(entries / took_s),
        "processor_us": round(processor_us, 1),
        "bare_check_us": round(bare, 1),
        "processor_to_bare_check": round(processor_us / bare, 2),
        "largest_process_mb": round(largest / 2**20),
        "all_processes_mb": round(together / 2**20),
    }


def _children(process: psutil.Process) -> list[psutil.Process]:
    try:
        return process.children(recursive=True)
    except psutil.Error:
        return []


def folder_bytes(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def run(sizes: Sequence[int]) -> dict[str, Any]:
    with tempfile.TemporaryDirectory(prefix="comity-bench-audit-") as name:
        audits = [measure_audit(archive, policy) for archive, policy in make_archives(Path(name), sizes)]
    report: dict[str, Any] = {"machine": describe_machine(), "audits": audits}
    if len(audits) > 1:
        first, last = audits[0], audits[-1]
        more = (last["entries"] - first["entries"]) / 1_000_000
        report["mb_for_a_million_more"] = round((last["all_processes_mb"] - first["all_processes_mb"]) / more, 1)
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, action="append", help="may be given again; default: 100,000")
    sys.stdout.write(json.dumps(run(parser.parse_args().entries or [100_000]), indent=2) + "\n")


if __name__ == "__main__":
    main()
