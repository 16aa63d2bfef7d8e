"""Audit speed by archive size: ``python -m tests.benchmarks.auditing --entries 100000 --entries 400000``.

It builds archives of signed and executed crossings, then runs `comity audit --jobs 2`. It reports entries per second;
CPU microseconds per entry over all processes, also as a ratio to a bare signature check; and peak memory, of the
largest process and in total. With two sizes it also reports the memory growth per million entries.

With ``--states`` the archive is also audited serially and in parallel from saved states, alternating. On a busy machine
compare `on_free_cores`: the CPU time of the first process plus that of the busiest other one.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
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
    process = subprocess.Popen(
        [*command, "--json"], cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    )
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
    report = json.loads(process.stdout.read() if process.stdout is not None else "{}")
    if not report["holds"]:
        raise AuditFailed(f"the audit says: {report['faults'][:3]}")
    entries = report["entries"]
    processor_us = sum(processor_s.values()) / entries * 1e6
    first_s = processor_s.pop(process.pid)
    bare = sum(bare_us) / len(bare_us)
    return {
        "entries": entries,
        "entries_per_s": round(entries / took_s),
        "processor_us": round(processor_us, 1),
        "one_after_the_other_us": round((first_s + max(processor_s.values(), default=0.0)) / entries * 1e6, 1),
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


def _two_at_once(archive: Path, policy: Path) -> dict[str, Any]:
    """What two cores give to processes that share nothing: no way of dividing one audit can gain more."""
    with ThreadPoolExecutor(2) as threads:
        both = list(threads.map(lambda _: measure_audit(archive, policy, jobs=1), range(2)))
    return {
        "entries_per_s": sum(each["entries_per_s"] for each in both),
        "one_after_the_other_us": max(each["one_after_the_other_us"] for each in both) / 2,
    }


def compare(archive: Path, policy: Path, workers: Sequence[int], rounds: int) -> dict[str, Any]:
    """Audits of one archive in one process, and in parallel from kept states: the middle one of each, with ratios."""
    states = archive.with_name(f"{archive.name}-states")
    first = measure_audit(archive, policy, "--states", states, jobs=1)
    taken: dict[str, list[dict[str, Any]]] = {}
    for _ in range(rounds):
        taken.setdefault("in order, 1 process", []).append(measure_audit(archive, policy, jobs=1))
        taken.setdefault("two whole audits at once", []).append(_two_at_once(archive, policy))
        for jobs in workers:
            measured = measure_audit(archive, policy, "--states", states, jobs=jobs)
            taken.setdefault(f"in parallel, {jobs} processes", []).append(measured)
    middle = {name: sorted(each, key=lambda one: one["entries_per_s"])[len(each) // 2] for name, each in taken.items()}
    one = middle["in order, 1 process"]
    for each in middle.values():
        each["times_as_fast"] = round(each["entries_per_s"] / one["entries_per_s"], 2)
        each["on_free_cores"] = round(one["one_after_the_other_us"] / each["one_after_the_other_us"], 2)
    return {
        "archive_bytes": folder_bytes(archive),
        "states_bytes": folder_bytes(states),
        "first, keeping states": first,
        **middle,
    }


def folder_bytes(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def run(sizes: Sequence[int], workers: Sequence[int] = (), rounds: int = 3) -> dict[str, Any]:
    with tempfile.TemporaryDirectory(prefix="comity-bench-audit-") as name:
        audits, compared = [], []
        for archive, policy in make_archives(Path(name), sizes):
            audits.append(measure_audit(archive, policy))
            if workers:
                compared.append(compare(archive, policy, workers, rounds))
    report: dict[str, Any] = {"machine": describe_machine(), "audits": audits}
    if compared:
        report["from_states"] = compared
    if len(audits) > 1:
        first, last = audits[0], audits[-1]
        more = (last["entries"] - first["entries"]) / 1_000_000
        report["mb_for_a_million_more"] = round((last["all_processes_mb"] - first["all_processes_mb"]) / more, 1)
    return report


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, action="append", help="may be given again; default: 100,000")
    parser.add_argument("--states", action="store_true", help="compare with audits in parallel from kept states")
    parser.add_argument("--workers", type=int, action="append", help="with --states, may be given again; default: 2")
    parser.add_argument("--rounds", type=int, default=3, help="with --states; default: 3")
    options = parser.parse_args()
    workers = (options.workers or [JOBS]) if options.states else []
    sys.stdout.write(json.dumps(run(options.entries or [100_000], workers, options.rounds), indent=2) + "\n")


if __name__ == "__main__":
    main()
