"""Compares a carrier's ZIP file of certificates with another commit's, by the clock and in the servers' processor time.

Both serve the same ledger in turn, as real processes. It has one statement in each block.
"""

import argparse
import asyncio
import sys
import tempfile
import time
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

import httpx

from tests.benchmarks.baseline import check_out
from tests.benchmarks.certificates import CARRIER, LANES, SIDES, genesis_sha256, write_ledger
from tests.support.harnesses.served_gateway import bearer
from tests.support.load import workload as w
from tests.support.load.processes import ORIGIN, RunningNetwork
from tests.support.load.shape import Shape
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S, wait_until


def server_seconds(before, after):
    return sum(after.cpu_s[name] - before.cpu_s[name] for name in after.cpu_s if name != "load generator")


def is_idle(running):
    """After their start, the servers index the ledger and read its holds, which is no part of a download."""
    before = running.usage()
    time.sleep(1)
    return server_seconds(before, running.usage()) < 0.15


def measure(running, key):
    """Return the seconds that each kind of download takes, and the files of the last."""
    address = next(each.http_address for each in running.network.gateways if each.authority == SIDES[0])

    def get(path):
        token = bearer(key, CARRIER, aud=f"{ORIGIN}#{SIDES[0]}", genesis_sha256=genesis_sha256(running))
        return http.get(path, headers={"authorization": f"Bearer {token}"})

    figures = {}
    with httpx.Client(base_url=f"http://{address}/v1/", timeout=PATIENCE_S, trust_env=False) as http:
        wait_until(lambda: get("trips").is_success)
        wait_until(lambda: is_idle(running))
        for what, path in (("plain", "certificates"), ("with the index", "certificates?index=true")):
            before = running.usage()
            bundle = ZipFile(BytesIO(get(path).raise_for_status().content))
            after = running.usage()
            figures |= {f"{what}, processor": server_seconds(before, after), f"{what}, clock": after.at_s - before.at_s}
    return figures, {name: bundle.read(name) for name in bundle.namelist() if name != "index.csv"}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--trips", type=int, default=300)
    parser.add_argument("--against", required=True, metavar="COMMIT")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder, results = Path(name), []
        check_out(options.against, folder / "other")
        running = RunningNetwork(folder, shape=Shape(validators=1))
        ledger = write_ledger(running.network, 0, options.trips // LANES)
        for running.tree in (folder / "other", ROOT):
            try:
                asyncio.run(running.start())
                results.append(measure(running, w._key_of(ledger.signers, CARRIER)))
            finally:
                running.stop()
    (before, old_files), (now, files) = results
    sys.stdout.write(f"{len(files)} files, {'the same' if files == old_files else 'DIFFERENT'}\n")
    for what, seconds in now.items():
        sys.stdout.write(f"{what}: {seconds:.1f} s, against {before[what]:.1f} ({before[what] / seconds:.2f} times)\n")


if __name__ == "__main__":
    main()
