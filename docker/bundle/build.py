"""Builds the offline install bundle: Comity, Python, every pinned dependency as a wheel, their hashes and an SBOM.

Run it on Debian, with micromamba, in a checkout that reaches a package index and conda-forge, on the architecture of
the target machines (`make bundle`). Python is conda-forge's latest patch release, and LevelDB and Snappy are this
machine's.
"""

import email
import hashlib
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Mapping
from dataclasses import dataclass
from email.message import Message
from pathlib import Path
from typing import Any

import click
from cyclonedx.contrib.license.factories import LicenseFactory
from cyclonedx.model import HashAlgorithm, HashType
from cyclonedx.model.bom import Bom
from cyclonedx.model.component import Component, ComponentType
from cyclonedx.output.json import JsonV1Dot6
from packageurl import PackageURL
from packaging.requirements import Requirement
from packaging.tags import sys_tags
from packaging.utils import canonicalize_name, parse_wheel_filename

from comity._ledger.paths import descendants, is_file, matching

_ROOT = Path(__file__).resolve().parents[2]
_PYTHON = (_ROOT / ".python-version").read_text().strip()
_LICENCE_NAME_CHARS = 100
# Debian's packages of the libraries that plyvel links to, and their licences, which dpkg does not record.
_LINKED_LIBRARIES = {"libleveldb1d": "BSD-3-Clause", "libsnappy1v5": "BSD-3-Clause"}
# The fields of a package's record in conda-meta.
type _CondaPackage = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class _Wheel:
    name: str
    version: str
    sha256: str
    metadata: Message


def _sha256(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _read_wheel(path: Path) -> _Wheel:
    with zipfile.ZipFile(path) as archive:
        (name,) = (each for each in archive.namelist() if each.count("/") == 1 and each.endswith(".dist-info/METADATA"))
        metadata = email.message_from_bytes(archive.read(name))
    return _Wheel(canonicalize_name(metadata["Name"]), metadata["Version"], _sha256(path), metadata)


def _run(*command: str | Path, **variables: str) -> str:
    try:
        done = subprocess.run(
            command, cwd=_ROOT, env=os.environ | variables, capture_output=True, text=True, check=False
        )
    except FileNotFoundError as error:
        raise click.ClickException(f"{command[0]} is not installed, and the bundle is built with it") from error
    if done.returncode:
        raise click.ClickException(f"{' '.join(map(str, command[:4]))} failed:\n{done.stderr}")
    return done.stdout


def _conda_environment(prefix: Path, *specifications: str) -> dict[str, _CondaPackage]:
    """Install conda-forge's packages, and return their records by name."""
    options = ("--yes", "--quiet", "--override-channels", "--channel", "conda-forge")
    # A cache of its own, because the user's may have kept only the unpacked packages.
    cache = str(prefix.with_name("conda-cache"))
    _run("micromamba", "create", *options, "--prefix", prefix, *specifications, CONDA_PKGS_DIRS=cache)
    records = (json.loads(path.read_bytes()) for path in matching(prefix / "conda-meta", "*.json"))
    return {record["name"]: record for record in records}


def _collect_python(folder: Path, work: Path) -> list[_CondaPackage]:
    """Copy conda-forge's packages of Python, and the list by which micromamba installs them."""
    # With libstdcxx, a target machine needs no library but C's.
    packages = list(_conda_environment(work / "python", f"python={_PYTHON}", "libstdcxx").values())
    folder.mkdir()
    for package in packages:
        downloaded = Path(package["extracted_package_dir"]).with_name(package["fn"])
        if _sha256(Path(shutil.copy(downloaded, folder))) != package["sha256"]:
            raise click.ClickException(f"{package['fn']} does not have the SHA-256 that conda-forge lists")
    # Python comes first, because its version decides where the pure Python packages go.
    packages.sort(key=lambda package: package["name"] != "python")
    (folder / "explicit.txt").write_text("".join(["@EXPLICIT\n", *(f"./{package['fn']}\n" for package in packages)]))
    return packages


def _collect_wheels(folder: Path, tools: Path) -> list[_Wheel]:
    # The system's compiler comes first. Another one may need a newer C++ library than the wheel's platform promises.
    path = os.pathsep.join([str(tools / "bin"), os.defpath, os.environ["PATH"]])
    pinned = ("--require-hashes", "--only-binary", ":all:", "--no-binary", "plyvel", "-r", "requirements/bundle.txt")
    # Without isolation, the pinned setuptools builds plyvel. Without the cache, no earlier build stands in for it.
    fresh = ("--no-build-isolation", "--no-cache-dir")
    _run(sys.executable, "-m", "pip", "wheel", "--quiet", "--wheel-dir", folder, *fresh, *pinned, PATH=path)
    (bare,) = matching(folder, "plyvel-*.whl")
    _run(sys.executable, "-m", "auditwheel", "repair", "--strip", "--wheel-dir", folder, bare, PATH=path)
    bare.unlink()
    (whole,) = matching(folder, "plyvel-*.whl")
    if parse_wheel_filename(whole.name)[3].isdisjoint(sys_tags()):
        raise click.ClickException(f"{whole.name} needs a newer system than this one: install Debian's g++")
    _run(sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", folder)
    return [_read_wheel(path) for path in matching(folder, "*.whl")]


def _linked_libraries(wheels: Path) -> list[Component]:
    """Describe the libraries that auditwheel has put into the wheel of plyvel."""
    (wheel,) = matching(wheels, "plyvel-*.whl")
    with zipfile.ZipFile(wheel) as archive:
        copies = {
            found[1]: hashlib.sha256(archive.read(name)).hexdigest()
            for name in archive.namelist()
            if (found := re.fullmatch(r"plyvel\.libs/(lib\w+)-.*", name))
        }
    components = []
    for package, licence in _LINKED_LIBRARIES.items():
        if (sha256 := copies.pop(package.partition("1")[0], None)) is None:
            raise click.ClickException(f"{wheel.name} lacks the library of Debian's {package}")
        version = _run("dpkg-query", "--show", "--showformat=${Version}", package)
        purl = PackageURL("deb", platform.freedesktop_os_release()["ID"], package, version)
        components.append(_component(purl, sha256, [licence]))
    if copies:
        raise click.ClickException(f"{wheel.name} has libraries that the SBOM would not list: {', '.join(copies)}")
    return components


def _licences(metadata: Message) -> list[str]:
    """Return what a wheel declares, preferring the SPDX expression over classifiers and free text."""
    if metadata["License-Expression"]:
        return [metadata["License-Expression"]]
    classifiers = [each for each in metadata.get_all("Classifier", []) if each.startswith("License ::")]
    if classifiers:
        return [each.rpartition(" :: ")[2] for each in classifiers]
    return [line[:_LICENCE_NAME_CHARS] for line in str(metadata["License"] or "").strip().splitlines()[:1]]


def _component(purl: PackageURL, sha256: str, licences: list[str]) -> Component:
    return Component(
        name=purl.name,
        version=purl.version,
        bom_ref=f"{purl.type}/{purl.name}",  # pip and tzdata are both conda's packages and wheels
        type=ComponentType.LIBRARY,
        purl=purl,
        hashes=[HashType(alg=HashAlgorithm.SHA_256, content=sha256)],
        licenses=[LicenseFactory().make_from_string(each) for each in licences],
    )


def _conda_component(package: _CondaPackage, sha256: str) -> Component:
    qualifiers = {"build": package["build"], "channel": "conda-forge", "subdir": package["subdir"]}
    purl = PackageURL("conda", name=package["name"], version=package["version"], qualifiers=qualifiers)
    return _component(purl, sha256, [package["license"]])


def _sbom(wheels: list[_Wheel], linked: list[Component], python: list[_CondaPackage], installer: Component) -> str:
    """Return a CycloneDX document that lists all software in the bundle with its hash, licence and dependencies."""
    components = {
        wheel.name: _component(
            PackageURL("pypi", name=wheel.name, version=wheel.version), wheel.sha256, _licences(wheel.metadata)
        )
        for wheel in wheels
    }
    components["comity"].type = ComponentType.APPLICATION
    components["comity"].purl = None  # Comity is not on PyPI, where its name could be someone else's
    conda = {package["name"]: _conda_component(package, package["sha256"]) for package in python}
    libraries = [component for name, component in components.items() if name != "comity"]
    bom = Bom(components=[*libraries, *linked, *conda.values(), installer])
    bom.metadata.component = components["comity"]
    for wheel in wheels:
        needed = {canonicalize_name(Requirement(line).name) for line in wheel.metadata.get_all("Requires-Dist", [])}
        bundled = [components[name] for name in sorted(needed) if name in components and name != wheel.name]
        bom.register_dependency(components[wheel.name], bundled)
    bom.register_dependency(components["plyvel"], linked)
    bom.register_dependency(components["comity"], [conda["python"], conda["libstdcxx"], installer])
    for package in python:
        names = (line.split()[0] for line in package["depends"])
        bom.register_dependency(conda[package["name"]], [conda[name] for name in names if name in conda])
    return JsonV1Dot6(bom).output_as_string(indent=2)


def _fill(folder: Path, work: Path) -> str:
    """Write the bundle's files, and return Comity's version."""
    tools = _conda_environment(work / "tools", "micromamba", "patchelf")  # auditwheel runs patchelf
    python = _collect_python(folder / "python", work)
    micromamba = Path(shutil.copy(work / "tools/bin/micromamba", folder / "python"))
    wheels = _collect_wheels(folder / "wheels", work / "tools")
    linked = _linked_libraries(folder / "wheels")
    # Wheels and conda's packages carry their own licence texts.
    shutil.copytree(Path(tools["micromamba"]["extracted_package_dir"], "info/licenses"), folder / "licences/micromamba")
    for package in _LINKED_LIBRARIES:
        shutil.copy(f"/usr/share/doc/{package}/copyright", folder / "licences" / package)
    requirements = "".join(f"{wheel.name}=={wheel.version} --hash=sha256:{wheel.sha256}\n" for wheel in wheels)
    (folder / "requirements.txt").write_text(requirements)
    installer = _conda_component(tools["micromamba"], _sha256(micromamba))
    (folder / "sbom.cdx.json").write_text(_sbom(wheels, linked, python, installer))
    (folder / "platform").write_text(f"{platform.machine()}\n")
    shutil.copy(Path(__file__).with_name("install.sh"), folder)
    for name in ("systemd", "watch"):
        shutil.copytree(_ROOT / "docker" / name, folder / name, ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copytree(_ROOT / "docs", folder / "docs")
    files = sorted(path for path in descendants(folder) if is_file(path))
    (folder / "SHA256SUMS").write_text("".join(f"{_sha256(path)}  {path.relative_to(folder)}\n" for path in files))
    return next(wheel.version for wheel in wheels if wheel.name == "comity")


def _without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


@click.command(help=__doc__)
@click.option("--out", type=click.Path(path_type=Path, file_okay=False), default="build/bundle", show_default=True)
def _main(out: Path) -> None:
    if (running := f"{sys.version_info.major}.{sys.version_info.minor}") != _PYTHON:
        raise click.ClickException(
            f"plyvel is compiled for the Python that runs this: expected {_PYTHON}, got {running}"
        )
    click.echo("downloading Python and the pinned wheels, and compiling plyvel", err=True)
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as work:
        version = _fill(Path(folder), Path(work))
        Path(folder).chmod(0o755)
        name = f"comity-{version}-python{_PYTHON}-{platform.machine()}"
        out.mkdir(parents=True, exist_ok=True)
        path = out / f"{name}.tar"  # wheels are compressed already
        with tarfile.open(path, "w") as archive:
            archive.add(folder, name, filter=_without_owner)
    click.echo(f"{_sha256(path)}  {path}")


if __name__ == "__main__":
    _main()
