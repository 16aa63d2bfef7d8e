"""Records the replay corpus of a release with that release's own code: `python -m tests.contracts.replay.record 0.3.0`.

The release's contract tests supply the statements, random days vary them, and the release decides each block. Add the
release and its commit to `corpus.RELEASES` first. An existing corpus is never rewritten.
"""

from __future__ import annotations

import argparse
import io
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from tests.contracts.replay import corpus
from tests.unpacking import take_out

ROOT = Path(__file__).resolve().parents[3]
SCRIPTS = Path(__file__).resolve().with_name("in_release")
# Steps and random days. A later release runs the earlier versions too, so it needs more.
SIZES = {"0.1.0": (4_000, 400), "0.2.0": (5_000, 200), "0.3.0-extra": (1_000, 0)}
DEFAULT_SIZE = (15_000, 600)
# Tests of proofs, views and parsers: they take long, and take no path through the rules that the others miss.
IGNORED = (
    "*/documents/* */proofs/* */reference/* */queries/* */replay/* *certificate* *verifying* *diagram* *crossing_* "
    "*test_crossings.py *dwell* *pass_code* *disclosure* *telemetry* *test_identify.py *audit* *test_reference.py "
    "*json_schema* *writing_a* *many_trucks* *test_frozen.py *test_identifiers.py *test_schema.py"
)


def record(release: str, output: Path, folder: Path) -> None:
    archive = subprocess.check_output(["git", "archive", corpus.RELEASES[release]], cwd=ROOT)
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        take_out(tar, folder)
    capture = folder / "blocks.pickle"
    libraries = [path for path in sys.path if path.endswith("site-packages")]
    environment = os.environ | {
        "COMITY_CAPTURE": str(capture),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTHONHASHSEED": "0",
        "PYTHONPATH": os.pathsep.join([str(folder), str(SCRIPTS), *libraries]),
    }

    def run(*arguments: object) -> None:
        # `-S` skips the `.pth` files, through which this checkout would be imported in place of the release.
        subprocess.run([sys.executable, "-S", *map(str, arguments)], cwd=folder, env=environment, check=True)

    ignored = [f"--ignore-glob={pattern}" for pattern in IGNORED.split()]
    tests = ["tests/contracts", *ignored]
    if release.endswith("-extra"):
        tests = [shutil.copy(SCRIPTS / "extra_days.py", folder / "tests" / "contracts")]
    run("-m", "pytest", "-p", "block_capture", "-q", "--assert=plain", *tests)
    run(SCRIPTS / "day_selection.py", capture, output, *SIZES.get(release, DEFAULT_SIZE))
    if release not in SIZES:  # the corpus of 0.3.0 fills the gaps of the earlier versions too
        run(SCRIPTS / "gap_days.py", output)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", choices=corpus.RELEASES)
    parser.add_argument("--output", type=Path, help="write here, and not into tests/contracts/released")
    options = parser.parse_args()
    output = (options.output or corpus.path_of(options.release)).resolve()
    if output.exists():
        parser.error(f"{output} exists, and a recorded corpus is never rewritten")
    with tempfile.TemporaryDirectory() as folder:
        record(options.release, output, Path(folder))


if __name__ == "__main__":
    main()
