"""Running an earlier release from the history of this checkout."""

import compileall
import io
import json
import shutil
import subprocess
import sys
import tarfile
from functools import partial
from pathlib import Path

from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network, load_network
from tests.support import once
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN, has_first_names, sources_in
from tests.support.ports import free_base_port
from tests.support.releases.history import RELEASES, git_output
from tests.support.releases.unpacking import unpack_sources
from tests.support.waiting import PATIENCE_S

_MAKE = "import sys, json; from {module} import init_network; init_network(sys.argv[1], **json.loads(sys.argv[2]))"


def install_import_hook(program: Path) -> None:
    """Do what the `.pth` file of releases 0.2.0 to 0.13.0 does, so that they have the module names of 0.1.0."""
    if (program / "comity/old_names.py").exists():
        (program / "sitecustomize.py").write_text("import comity.old_names; comity.old_names.install()")
    elif (program / "comity/compat/__init__.py").exists():
        (program / "sitecustomize.py").write_text("import comity")


def network_made_by(
    program: Path | None, directory: Path, contracts: dict[str, int] | None = None, **more: object
) -> Network:
    """Create a network with the sources in `program`, or with those of this checkout."""
    options = json.dumps(
        {"origin": ORIGIN, "authorities": AUTHORITIES, "contracts": contracts, "base_port": free_base_port(), **more}
    )
    module = "nodes.network" if has_first_names(program) else init_network.__module__
    command = [sys.executable, "-c", _MAKE.format(module=module), str(directory), options]
    subprocess.run(command, **sources_in(program), check=True, timeout=PATIENCE_S)
    return load_network(directory)


def sources(commit: str, directory: Path, *more: str, compiled: bool = False) -> Path:
    """What an earlier release ran, from the history of this checkout.

    `compiled` is for tests that start a network, whose processes would otherwise all compile the same modules at once.
    """
    paths = ("ledger", "consensus", "contracts", "api", "nodes", *more)
    name = "-".join(("compiled" if compiled else "sources", commit, *more))
    with once.prepared(name, partial(_unpack, commit, paths, compiled)) as folder:
        # Tests add files to their copy. It keeps the times of the sources, so the bytecode stays valid.
        shutil.copytree(folder, directory, symlinks=True, dirs_exist_ok=True)
    return directory


def _unpack(commit: str, paths: tuple[str, ...], compiled: bool, directory: Path) -> None:
    archive = git_output("archive", commit, *paths, needs_commit=commit)
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        unpack_sources(tar, directory)
    install_import_hook(directory)
    if compiled:
        compileall.compile_dir(directory, quiet=1)


def recent_program(version: str, folder: Path) -> Path:
    """Unpack release 0.2.0 or a later one, and return its folder."""
    return sources(RELEASES[version], folder, "comity", compiled=True)


def previous_program(folder: Path) -> Path:
    """Unpack the previous release, which is the only one that may run beside this checkout."""
    return recent_program(list(RELEASES)[-1], folder)
