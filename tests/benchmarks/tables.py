"""The cost of tables against an audit: ``python -m tests.benchmarks.tables --entries 100000 --entries 1000000``.

For each size it builds an archive of executed crossings, then runs `comity audit --jobs 2` and `comity export` from
scratch, each as a new process. It reports the time of both, the export's peak memory, and a second export of the same
archive. `--keep FOLDER` keeps the archives for another run.

`--report CHECKOUT` instead compares the processor time of the report, with its annex and tables, with that of an
earlier checkout's `comity audit --tables`. Both read ten days of `tests.border_day.month`.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from itertools import pairwise
from pathlib import Path
from statistics import median
from unittest import mock

from tests.benchmarks.machine import describe_machine
from tests.support.load.archives import make_archives


def measure(*arguments, checkout=None):
    """Run a command, and return its JSON output with its wall time, CPU time and the peak of its largest process."""
    began_s = time.perf_counter()
    command = [sys.executable, "-m", "comity._nodes.cli", *map(str, arguments), "--json"]
    environment = os.environ | {"PYTHONPATH": str(checkout)} if checkout else None
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, cwd=checkout, env=environment
    ) as process:
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise SystemExit(f"comity {arguments[0]} failed")
    return json.loads(output), {
        "wall_s": round(time.perf_counter() - began_s, 1),
        "cpu_s": round(usage.ru_utime + usage.ru_stime, 1),
        "peak_mb": usage.ru_maxrss // 1024,
    }


def compare(archive, policy, file_format):
    _, audit = measure("audit", archive, "--policy", policy, "--jobs", 2)
    with tempfile.TemporaryDirectory() as folder:
        export = ("export", archive, "--policy", policy, "--format", file_format, "--out", Path(folder, "tables"))
        report, first = measure(*export)
        again, second = measure(*export)
        disk_mb = sum(path.stat().st_size for path in Path(folder).rglob("*")) // 2**20
    return {
        "entries": report["size"],
        "rows": sum(report["files"].values()),
        "audit": audit,
        "tables": first,
        "tables_to_audit": round(first["wall_s"] / audit["wall_s"], 2),
        "second_run": {**second, "entries_read": again["entries_read"]},
        "disk_mb": disk_mb,
    }


def write_month(folder):
    from tests.border_day import month

    versions = {**month.default_versions(), "equipment": 1}  # which release 0.7.0 can read
    with tempfile.TemporaryDirectory() as lanes, mock.patch.object(month, "default_versions", return_value=versions):
        month.Month(Path(lanes), drift_days=(2, 4)).play(10).write(folder)


def compare_report(checkout, rounds=3):
    results = []
    with tempfile.TemporaryDirectory() as scratch:
        month = Path(scratch, "month")
        write_month(month)
        audit = "audit", month / "kz-kgd", "--policy", month / "kz-kgd.trust", "--jobs", 1
        pages = "--html", f"{scratch}/page", "--values", f"{scratch}/annex"
        opening = "--attachment", month / "envelopes", "--envelope-key", month / "kz-kgd.envelope.key"
        for _ in range(rounds):
            runs = {
                "earlier": measure(*audit, "--tables", f"{scratch}/earlier", checkout=checkout),
                "report": measure(*audit, *pages, *opening),
                "report_and_tables": measure(*audit, *pages, *opening, "--tables", f"{scratch}/tables"),
            }
            results.append({name: cost["cpu_s"] for name, (_, cost) in runs.items()})
    ratios = {name: round(median(cpu_s[name] / cpu_s["earlier"] for cpu_s in results), 2) for name in results[0]}
    return {"machine": describe_machine(), "cpu_s": results, "median_ratios": ratios}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--entries", type=int, action="append", help="size of an archive; repeat for several")
    parser.add_argument("--format", choices=("csv", "xlsx", "parquet"), default="parquet")
    parser.add_argument("--keep", type=Path, help="folder for the archives, which are reused if they are there")
    parser.add_argument("--report", type=Path, metavar="CHECKOUT", help="time the report instead")
    options = parser.parse_args()
    if options.report:
        print(json.dumps(compare_report(options.report.resolve()), indent=2))  # noqa: T201
        return
    sizes = sorted(options.entries or (10_000, 100_000))
    with tempfile.TemporaryDirectory() as scratch:
        folder = options.keep or Path(scratch)
        archives = [folder / f"archive-{size}" for size in sizes]
        if not all(archive.exists() for archive in archives):
            # Built in another process: a child's peak memory starts at its parent's.
            with ProcessPoolExecutor(1) as pool:
                pool.submit(_build, folder, sizes).result()
        results = [compare(archive, folder / "network/policy/kz-kgd.policy", options.format) for archive in archives]
    for before, after in pairwise(results):
        growth = after["tables"]["wall_s"] / before["tables"]["wall_s"]
        after["time_for_ten_times_the_entries"] = round(10 * growth * before["entries"] / after["entries"], 1)
    print(json.dumps({"machine": describe_machine(), "format": options.format, "results": results}, indent=2))  # noqa: T201


def _build(folder, sizes):
    list(make_archives(folder, sizes))


if __name__ == "__main__":
    main()
