"""Installs the wheel in an empty environment outside the checkout, as a user would.

Dependencies are linked from the test environment instead of downloaded, and only those of the chosen extras. A program
that needs more than its extra fails here, as it would for a user.
"""

import subprocess
import sys
import sysconfig
import venv
from importlib.metadata import distribution
from pathlib import Path

from packaging.requirements import Requirement

from tests.support.waiting import PATIENCE_S


def build(kind: str, source: Path, into: Path) -> Path:
    """Makes a `wheel` or an `sdist` of the sources, as docs/guides/install.md says."""
    command = [sys.executable, "-m", "hatchling", "build", "-t", kind, "-d", str(into)]
    subprocess.run(command, cwd=source, check=True, capture_output=True, timeout=PATIENCE_S)
    (built,) = into.iterdir()
    return built


def required(name: str, extras: frozenset[str]) -> set[str]:
    """The names of all that a distribution requires with these extras, and what that requires."""
    found: set[str] = set()
    left = [(name, extras)]
    seen = set(left)
    while left:
        each, wanted = left.pop()
        for line in distribution(each).requires or []:
            needs = Requirement(line)
            if needs.marker and not any(needs.marker.evaluate({"extra": extra}) for extra in wanted or {""}):
                continue
            found.add(needs.name)
            if (further := (needs.name, frozenset(needs.extras))) not in seen:
                seen.add(further)
                left.append(further)
    return found - {name}


def empty_environment(folder: Path, *extras: str) -> Path:
    """An environment without Comity, with what these extras of it need. Returns its folder of programs."""
    venv.create(folder, with_pip=False, symlinks=True)
    (packages,) = folder.glob("lib/python*/site-packages")
    for name in required("comity", frozenset(extras)):
        for top in {file.parts[0] for file in distribution(name).files or [] if file.parts[0] not in ("..", "bin")}:
            if not (packages / top).exists():
                (packages / top).symlink_to(Path(sysconfig.get_path("purelib")) / top)
    return folder / "bin"


def pip(programs: Path, *arguments: str) -> None:
    """Runs `pip` for this environment, without a network."""
    command = [sys.executable, "-m", "pip", "--disable-pip-version-check", "--python", str(programs / "python")]
    # Python compiles what is used; all of it would take longer than the rest.
    options = ["--no-index", "--no-compile"] if "install" in arguments else ["--no-index"]
    done = subprocess.run(
        [*command, *arguments, *options], capture_output=True, text=True, timeout=PATIENCE_S, check=False
    )
    assert done.returncode == 0, done.stderr
