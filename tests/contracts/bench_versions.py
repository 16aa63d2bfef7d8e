"""Compares the cost of a crossing with the previous release: `python -m tests.contracts.bench_versions`.

Measures `escort` 2 in the release, and versions 2 and 3 in this tree. Each runs in its own process, and they
alternate so that machine load affects all equally. Each statement is its own block, timed in CPU time including the
encoding of its writes. Signature checks cost the same in all and are omitted. Ratios compare medians.

The release is extracted from the repository's history into a temporary folder.
"""

import json
import subprocess
import sys
import tarfile
from collections import defaultdict
from io import BytesIO
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import cryptography

from tests.support.paths import ROOT
from tests.support.releases.unpacking import unpack_sources

RELEASE = "52e1408"
HERE = ROOT
TURNS, CROSSINGS = 30, 12


def _take_out(commit: str, to: Path) -> None:
    packed = subprocess.run(["git", "-C", HERE, "archive", commit], check=True, capture_output=True).stdout
    with tarfile.open(fileobj=BytesIO(packed)) as tree:
        unpack_sources(tree, to)


class Side:
    """One program with one version of the contract."""

    def __init__(self, name: str, tree: Path, version: int) -> None:
        libraries = str(Path(cryptography.__file__).parents[1])
        worker = str(Path(__file__).with_name("crossing_cost.py"))
        # Without `site`, which would put this program's own folders before those of the tree.
        command = [sys.executable, "-S", worker, str(tree), str(version), libraries]
        self.name = name
        self.took_us: dict[str, list[float]] = defaultdict(list)
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def measure(self, crossings: int) -> dict[str, list[float]]:
        if self._process.stdin is None or self._process.stdout is None:
            raise TypeError("started without pipes")
        self._process.stdin.write(f"{crossings}\n")
        self._process.stdin.flush()
        return dict(json.loads(self._process.stdout.readline()))

    def end(self) -> None:
        self._process.communicate()


def main() -> None:
    with TemporaryDirectory() as folder:
        _take_out(RELEASE, Path(folder))
        sides = [Side(f"{RELEASE}, 2", Path(folder), 2), Side("now, 2", HERE, 2), Side("now, 3", HERE, 3)]
        for side in sides:
            side.measure(2 * CROSSINGS)  # until everything is warm
        for turn in range(TURNS):
            for side in sides if turn % 2 else sides[::-1]:
                for event, took_us in side.measure(CROSSINGS).items():
                    side.took_us[event] += took_us
        for side in sides:
            side.end()
    print(f"{'us':>14}", *(f"{side.name:>12}" for side in sides), f"  ratios to {RELEASE}")  # noqa: T201
    for event in sides[0].took_us:
        medians = [median(side.took_us[event]) for side in sides]
        ratios = "  ".join(f"{each / medians[0]:.2f}" for each in medians[1:])
        print(f"{event:>14}", *(f"{each:12.0f}" for each in medians), f"  {ratios}")  # noqa: T201


if __name__ == "__main__":
    main()
