"""Compares a list of 1,000 trucks, and the blocks of their crossings, with release 0.5.0. It uses processor time."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.benchmarks.baseline import check_out
from tests.support.paths import ROOT

RELEASE = "90a06966"
# Runs in either tree, under the contract version that both have. Lists are measured without their cache.
TURN = """
import json, time
from comity._api.gateway.records.trips import _board_row
try:
    from tests.support.harnesses.memory_post import MemoryPost as Post
except ImportError:
    from tests.contracts.escort.v4.post_support import Post

post, states = Post(6), ("sealed", "started", "offered", "handed_over", "discharged")
began = time.process_time()
records = [post.state.get(f"escort/{post.trip(post.declare(), state)}") for state in states * 200]
executed = time.process_time()
json.dumps([_board_row(raw).trip for raw in records])
print(json.dumps({"blocks": executed - began, "list": time.process_time() - executed}))
"""


def turn(tree):
    environment = os.environ | {"PYTHONPATH": str(tree), "PYTHONDONTWRITEBYTECODE": ""}
    return json.loads(subprocess.check_output([sys.executable, "-c", TURN], cwd=tree, env=environment))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as folder:
        check_out(RELEASE, Path(folder))
        pairs = [(turn(ROOT), turn(folder)) for _ in range(rounds)]
    for name in ("list", "blocks"):
        ratio = statistics.median(now[name] / before[name] for now, before in pairs)
        spent_s = statistics.median(now[name] for now, _ in pairs)
        sys.stdout.write(f"{name}: {spent_s:.2f} s, {ratio:.2f} times release 0.5.0\n")


if __name__ == "__main__":
    main()
