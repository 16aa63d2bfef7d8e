"""A gateway's memory and start time with many files against a tenth of them, in a folder and on PostgreSQL with S3.

Each start is a new `comity gateway run`, measured until it has reported the number of its files on `/metrics`. Starts
at the two sizes alternate, so that machine load affects both, and the figures are medians. No validator runs.

The index has a row for each file, but the files themselves are not written: a start reads none of them. Neither the
daily comparison of index and files nor the one at the first start after an upgrade is measured.

The exit status is 1 if a ratio exceeds the target.
"""

import argparse
import hashlib
import json
import os
import re
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import httpx

from comity._api.gateway.files.storage.usage import recount_usage_sql
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.shared_storage import SharedStorage
from comity._nodes.config import load_gateway_config
from tests.api.gateway.storage.seaweed_support import PLAIN, configure_sharing, running_seaweed
from tests.api.tables.postgres_support import running_postgres
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.support.harnesses.validator_processes import make_network, start_gateway

TARGET = 1.2
SETUPS = ("folder", "shared")
PATIENCE_S = 300
# In the order of the primary key, which is much faster. The files were stored over the past 300 days.
_FILL = """
WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {files})
INSERT INTO files SELECT sha256({name}) AS digest, 'telemetry', 'kz/truck/' || (n - n / 100 * 100),
    {now_s} - n * CAST(300 * 86400 AS BIGINT) / {files}, 2300 FROM numbers ORDER BY digest
"""


def fill_index(config_path: Path, files: int) -> None:
    now_s = int(time.time())
    with closing(AttachmentStore(load_gateway_config(config_path).attachments, time.time)) as store:
        with store._index._database.transaction() as db:
            if store.shared is None:
                db.create_function("sha256", 1, lambda number: hashlib.sha256(b"%d" % number).digest())
                db.execute(_FILL.format(files=files, now_s=now_s, name="n"))
            else:
                # The trigger would update one row a million times in one transaction, which takes quadratic time.
                db.execute("SET LOCAL statement_timeout = 0")
                db.execute("ALTER TABLE files DISABLE TRIGGER count_usage")
                db.execute(_FILL.format(files=files, now_s=now_s, name="int4send(n)"))
                db.execute("ALTER TABLE files ENABLE TRIGGER count_usage")
                for sql in (*recount_usage_sql(), "ANALYZE files"):
                    db.execute(sql)
        store._index.mark_reconciled(now_s)


def measure_start(config_path: Path, files: int) -> dict[str, float]:
    config = load_gateway_config(config_path)
    reported = re.compile(r'^comity_gateway_attachments\{kind="telemetry"\} (\S+)$', re.MULTILINE)
    with httpx.Client(base_url=f"http://{config.metrics_host}:{config.metrics_port}", trust_env=False) as http:
        started_s, process, found = time.perf_counter(), start_gateway(config_path), None
        try:
            while found is None:
                if process.poll() is not None or time.perf_counter() - started_s > PATIENCE_S:
                    raise RuntimeError(config_path.with_name("log.jsonl").read_text()[-3000:])
                time.sleep(0.01)
                with suppress(httpx.TransportError):
                    found = reported.search(http.get("/metrics").text)
            start_s = time.perf_counter() - started_s
            status, stat = (Path(f"/proc/{process.pid}/{name}").read_text() for name in ("status", "stat"))
        finally:
            process.kill()
            process.wait()
    if float(found[1]) != files:
        raise RuntimeError(f"expected the gateway to have {files} files, got {found[1]}")
    return {
        "start_s": start_s,
        "processor_s": sum(map(int, stat.rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK"),
        "peak_memory_mb": int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024 / 1e6,
    }


def measure(setup: str, sizes: tuple[int, int], starts: int, directory: Path) -> dict[str, object]:
    network = make_network(directory / setup, validators_per_authority=1).network
    configs = dict(zip(sizes, (each.config for each in network.gateways), strict=False))
    with ExitStack() as stack:
        if setup == "shared":
            postgres, seaweed = stack.enter_context(running_postgres()), stack.enter_context(running_seaweed())
            for files, config in configs.items():
                name = f"files_{files}"
                configure_sharing(config, SharedStorage(postgres.address, seaweed.settings(PLAIN, name), "", name))
        for files, config in configs.items():
            sys.stderr.write(f"{setup}: indexing {files:,} files\n")
            fill_index(config, files)
        sys.stderr.write(f"{setup}: {starts} starts at each size\n")
        rounds = [[measure_start(config, files) for files, config in configs.items()] for _ in range(starts)]
    few, many = (
        {name: round(statistics.median(each[name] for each in runs), 2) for name in runs[0]}
        for runs in zip(*rounds, strict=True)
    )
    return {str(sizes[0]): few, str(sizes[1]): many, "ratio": {name: round(many[name] / few[name], 2) for name in few}}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=1_000_000, help="the larger number; a million if not given")
    parser.add_argument("--starts", type=int, default=7, help="at each size; 7 if not given")
    parser.add_argument("--only", choices=SETUPS)
    arguments = parser.parse_args()
    if arguments.files < 10 or arguments.starts < 1:
        parser.error("expected at least 10 files and one start")
    sizes = arguments.files // 10, arguments.files
    with tempfile.TemporaryDirectory(prefix="comity-bench-") as directory:
        setups = [arguments.only] if arguments.only else SETUPS
        found = {setup: measure(setup, sizes, arguments.starts, Path(directory)) for setup in setups}
    print(json.dumps({"machine": describe_machine(), **describe_commit(), **found}, indent=2))  # noqa: T201
    return int(any(ratio > TARGET for each in found.values() for ratio in each["ratio"].values()))


if __name__ == "__main__":
    sys.exit(main())
