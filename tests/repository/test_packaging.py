"""The built packages are complete, and run outside the checkout."""

import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.version import Version

from tests.support.paths import ROOT
from tests.support.releases import installed
from tests.support.releases.history import git_output
from tests.support.waiting import PATIENCE_S

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
GENERATED = sorted(path for folder in ("api", "nodes") for path in (ROOT / folder / "proto").glob("*_pb2*.py"))
MADE_BY = {
    "protobuf": re.compile(r"^# Protobuf Python Version: (\S+)$", re.MULTILINE),
    "grpcio": re.compile(r"^GRPC_GENERATED_VERSION = '(\S+)'$", re.MULTILINE),
}


def lowest(extra: str, name: str) -> Version:
    """The lowest version of a dependency that an extra allows."""
    (requirement,) = (r for r in map(Requirement, PROJECT["optional-dependencies"][extra]) if r.name == name)
    (bound,) = (Version(each.version) for each in requirement.specifier if each.operator == ">=")
    return bound


@pytest.mark.parametrize("extra", ["device", "node"])
@pytest.mark.parametrize("name", MADE_BY)
def test_generated_code_loads_with_the_lowest_version_that_may_be_installed(extra: str, name: str) -> None:
    made_by = {Version(found) for path in GENERATED for found in MADE_BY[name].findall(path.read_text())}
    assert made_by, f"no generated file names its {name}"
    assert max(made_by) <= lowest(extra, name)


def test_the_version_is_not_that_of_the_released_program_and_the_pages_name_it() -> None:
    """pip leaves a package of the same version in its place, and says no more than that: nothing would be upgraded."""
    assert Version(PROJECT["version"]) > Version("0.2.0")
    named = {
        found
        for page in (ROOT / "docs").rglob("*.md")
        for found in re.findall(r"comity-([0-9][0-9a-z.]*)-py3-none-any\.whl", page.read_text())
    }
    assert named == {PROJECT["version"]}


def test_the_pinned_dependencies_can_be_installed_together() -> None:
    """A node with traces and a token has three of these files: pip refuses two versions of one package."""
    pinned: dict[str, set[str]] = {}
    for path in (ROOT / "requirements").glob("*.txt"):
        for name, version in re.findall(r"(?m)^([\w.-]+)==([^\s;]+)", path.read_text()):
            pinned.setdefault(name, set()).add(version)
    assert len(pinned) > 50
    assert {name: versions for name, versions in pinned.items() if len(versions) > 1} == {}


def contents(wheel: Path) -> dict[str, bytes]:
    with zipfile.ZipFile(wheel) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def run(command: list[str | Path], folder: Path) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, (command, done.stdout[-3000:], done.stderr)
    return done.stdout


def test_a_wheel_of_the_source_distribution_is_the_same_as_one_of_the_checkout(tmp_path: Path) -> None:
    with tarfile.open(installed.build("sdist", ROOT, tmp_path / "sdist")) as archive:
        archive.extractall(tmp_path / "sources")
    (sources,) = (tmp_path / "sources").iterdir()
    again = contents(installed.build("wheel", sources, tmp_path / "again"))
    assert again == contents(installed.build("wheel", ROOT, tmp_path / "dist"))
    assert {"comity/_nodes/cli/__init__.py", "comity/_api/proto/gateway_pb2.py"} <= set(again)


def test_a_checkout_without_symbolic_links_gives_the_same_wheel(tmp_path: Path) -> None:
    """Git on Windows and downloaded archives write each link as a text file that names its target."""
    copy = tmp_path / "checkout"
    for folder in (
        "api",
        "comity",
        "consensus",
        "contracts",
        "ledger",
        "nodes",
        "docs/examples",
        "docker/systemd",
        "docker/watch",
        "requirements",
    ):
        shutil.copytree(ROOT / folder, copy / folder, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("pyproject.toml", "README.md", ".gitignore"):
        shutil.copy(ROOT / name, copy)
    for link in [path for path in (copy / "comity").iterdir() if path.is_symlink()]:
        target = str(link.readlink())
        link.unlink()
        link.write_text(target)
    built = contents(installed.build("wheel", copy, tmp_path / "without-links"))
    assert built == contents(installed.build("wheel", ROOT, tmp_path / "dist"))
    # Everything that the editable install can import is in the wheel.
    modules = {
        Path(parent, name).relative_to(ROOT).as_posix()
        for parent, _, names in os.walk(ROOT / "comity", followlinks=True)
        for name in names
        if name.endswith(".py")
    }
    assert modules == {name for name in built if name.endswith(".py") and "/_examples/" not in name}


def test_pip_makes_the_same_wheel_of_a_local_git_url(tmp_path: Path) -> None:
    committed = git_output("archive", "HEAD")
    # A repository of one commit: pip does not come to an end with a copy of a shallow one.
    repository = tmp_path / "repository"
    with tarfile.open(fileobj=io.BytesIO(committed)) as archive:
        archive.extractall(repository)
    git: list[str | Path] = ["git", "-c", "user.name=test", "-c", "user.email=test@x.invalid"]
    for words in (["init", "--quiet"], ["add", "--all"], ["commit", "--quiet", "--no-gpg-sign", "--message", "all"]):
        run([*git, *words], repository)
    pip = [sys.executable, "-m", "pip", "wheel", "--no-index", "--no-deps", "--no-build-isolation"]
    run([*pip, "--wheel-dir", str(tmp_path / "pip"), f"git+file://{repository}"], tmp_path)
    (wheel,) = (tmp_path / "pip").iterdir()
    assert contents(wheel) == contents(installed.build("wheel", repository, tmp_path / "dist"))


def test_the_installed_wheel_runs_nothing_when_python_starts(tmp_path: Path) -> None:
    script = "import sys; print('comity' in sys.modules)"

    assert run([install(tmp_path) / "python", "-c", script], tmp_path) == "False\n"


def test_the_installed_wheel_has_the_same_examples_as_the_checkout(tmp_path: Path) -> None:
    command: list[str | Path] = [install(tmp_path) / "comity", "examples"]
    run(command, tmp_path)
    run([Path(sys.executable).with_name("comity"), "examples", "checkout"], tmp_path)
    ours, theirs = (
        {path.relative_to(folder).as_posix(): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
        for folder in (tmp_path / "examples", tmp_path / "checkout")
    )
    assert ours == theirs
    needed = {"wheat-r055.xml", "queries/mirror-by-month.sql", "systemd/comity-connect@.service"}
    assert needed | {"requirements/connect.txt"} <= set(ours)
    changed = tmp_path / "examples/wheat-r055.xml"
    changed.write_text("mine")
    assert subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).returncode == 2
    assert changed.read_text() == "mine"


def install(folder: Path, *extras: str) -> Path:
    """The wheel with these extras in an environment of its own; returns its folder of programs."""
    wheel = installed.build("wheel", ROOT, folder / "dist")
    programs = installed.empty_environment(folder / "env", *extras)
    installed.pip(programs, "install", f"comity[{','.join(extras)}] @ {wheel.as_uri()}")
    return programs


def test_the_installed_wheel_has_the_api_page_with_its_viewer_and_licences(tmp_path: Path) -> None:
    install(tmp_path)
    (installed,) = tmp_path.glob("env/lib/*/site-packages/comity/_api/docs")
    for name in (
        "index.html",
        "page.js",
        "style.css",
        "vendor/swagger-ui.js",
        "vendor/swagger-ui.css",
        "vendor/LICENSES.txt",
    ):
        assert (installed / name).read_bytes() == (ROOT / "api/docs" / name).read_bytes()
