"""Records what a release promises: its names, its contract definitions and its replay corpus. Run `make release`.

The commit's own code gives every answer, so the state of the working tree does not matter. Nothing is written until all
three records are complete, and a release is never recorded twice. Its names replace those of the release before.
"""

import argparse
import shutil
import subprocess
import tempfile
import tomllib
from pathlib import Path

from tests.contracts.replay.record import record_corpus
from tests.support.paths import ROOT
from tests.support.releases.history import CONTRACTS, RELEASES, TABLE, Checkout

NAMES = ROOT / "tests" / "compat" / "released"
BREAKS = ROOT / "tests" / "compat" / "breaks.toml"


def git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True).strip()


def say(text):
    print(text, flush=True)  # noqa: T201


def record(version, commit, folder):
    """Write the records to the subfolders `names` and `contracts`. The latter also gets those of earlier releases."""
    checkout, contracts = Checkout(commit, folder / "release"), folder / "contracts"
    say(f"recording the names of {version} ({commit})")
    checkout.python(ROOT / "tests" / "compat" / "surface.py", folder / "names")

    say("recording the contract definitions")
    shutil.copytree(CONTRACTS, contracts)
    checkout.python(ROOT / "tests" / "contracts" / "frozen.py", version, contracts)
    new_versions = sorted(path.stem for path in contracts.glob("*-[0-9]*.txt") if not (CONTRACTS / path.name).exists())

    if new_versions:
        say(f"recording the replay corpus of {', '.join(new_versions)}, which can take an hour")
        record_corpus(checkout, new_versions, contracts / f"replay-{version}.cbor.xz")


def main():
    parser = argparse.ArgumentParser(prog="make release", description=__doc__)
    parser.add_argument("commit", nargs="?", default="HEAD", help="its pyproject.toml names the version")
    try:
        commit = git("rev-parse", "--short=8", "--verify", f"{parser.parse_args().commit}^{{commit}}")
    except subprocess.CalledProcessError:
        parser.error("expected a commit of this repository")
    version = tomllib.loads(git("show", f"{commit}:pyproject.toml"))["project"]["version"]
    if version in RELEASES:
        parser.error(f"release {version} is recorded already, as commit {RELEASES[version]}")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        record(version, commit, folder)
        shutil.copytree(folder / "names", NAMES, dirs_exist_ok=True)
        shutil.copytree(folder / "contracts", CONTRACTS, dirs_exist_ok=True)
    comments = [line for line in BREAKS.read_text(encoding="utf-8").splitlines(keepends=True) if line.startswith("#")]
    BREAKS.write_text("".join(comments), encoding="utf-8")
    with TABLE.open("a", encoding="utf-8") as table:
        table.write(f"{version} {commit}\n")
    say(f"recorded {version}: add it to release_history.py and the upgrade guide, commit, and raise the version")


if __name__ == "__main__":
    main()
