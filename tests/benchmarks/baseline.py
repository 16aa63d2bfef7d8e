"""Runs another commit's own benchmark in the same run, as a baseline.

A shared machine's speed varies from hour to hour, so figures from another day are not comparable.
"""

import io
import json
import os
import re
import subprocess
import sys
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support.paths import ROOT
from tests.support.releases.unpacking import unpack_sources

# A commit with this option may lack the majority policy unless it is asked for.
_MAJORITY = "--majority"


class NoBaseline(Exception):
    """The commit was not found, or its benchmark did not finish."""


def commit_of(name: str) -> str:
    """The whole hash of what a user has named. Raises NoBaseline."""
    command = ["git", "rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}"]
    found = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if found.returncode:
        raise NoBaseline(f"the history of this checkout has no commit {name}")
    return found.stdout.strip()


def check_out(commit: str, directory: Path) -> None:
    """Unpack the files of a commit."""
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=True)
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as tar:
        unpack_sources(tar, directory)


def measure(commit: str, stages: Sequence[str], options: Sequence[str], directory: Path) -> dict[str, Any]:
    """The report of that commit, of those stages that it has. Raises NoBaseline."""
    check_out(commit, directory)
    command = [sys.executable, "-m", "tests.benchmarks"]
    # Before the installed package, in every process that it starts.
    environment: Mapping[str, str] = {**os.environ, "PYTHONPATH": str(directory)}
    usage = subprocess.run([*command, "--help"], cwd=directory, env=environment, capture_output=True, text=True)
    choices = re.search(r"--only \{(.*?)\}", usage.stdout)
    known = [stage for stage in stages if choices is not None and stage in choices[1].split(",")]
    if not known:
        raise NoBaseline(f"commit {commit[:8]} has no benchmark of {', '.join(stages)}")
    options = [*options, _MAJORITY] if _MAJORITY in usage.stdout else options
    out = directory / "baseline.json"
    command += [*options, *(f"--only={stage}" for stage in known), f"--out={out}"]
    if subprocess.run(command, cwd=directory, env=environment, stdout=subprocess.DEVNULL, check=False).returncode:
        raise NoBaseline(f"the benchmark of commit {commit[:8]} failed, and has said why above")
    report: dict[str, Any] = json.loads(out.read_text())
    return report | {"commit": commit, "changed": False}
