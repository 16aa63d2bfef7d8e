"""Builds the offline install bundle: Comity, every pinned dependency as a wheel, their hashes and an SBOM.

Run it in a checkout that reaches a package index, on the architecture of the target machines (`make bundle`).
"""

import email
import hashlib
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from dataclasses import dataclass
from email.message import Message
from pathlib import Path

import click
from cyclonedx.contrib.license.factories import LicenseFactory
from cyclonedx.model import HashAlgorithm, HashType
from cyclonedx.model.bom import Bom
from cyclonedx.model.component import Component, ComponentType
from cyclonedx.output.json import JsonV1Dot6
from packageurl import PackageURL
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from comity._ledger.paths import descendants, is_file, matching

_ROOT = Path(__file__).resolve().parents[2]
_PYTHON = (_ROOT / ".python-version").read_text().strip()
_LICENCE_NAME_CHARS = 100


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


def _collect_wheels(folder: Path) -> list[_Wheel]:
    pinned = ["--require-hashes", "--only-binary", ":all:", "-r", "requirements/bundle.txt"]
    commands = (
        ["pip", "download", "--quiet", "--python-version", _PYTHON, "--dest", str(folder), *pinned],
        ["hatchling", "build", "-t", "wheel", "-d", str(folder)],
    )
    for command in commands:
        done = subprocess.run([sys.executable, "-m", *command], cwd=_ROOT, capture_output=True, text=True, check=False)
        if done.returncode:
            raise click.ClickException(f"{command[0]} failed:\n{done.stderr}")
    return [_read_wheel(path) for path in matching(folder, "*.whl")]


def _licences(metadata: Message) -> list[str]:
    """Return what a wheel declares, preferring the SPDX expression over classifiers and free text."""
    if metadata["License-Expression"]:
        return [metadata["License-Expression"]]
    classifiers = [each for each in metadata.get_all("Classifier", []) if each.startswith("License ::")]
    if classifiers:
        return [each.rpartition(" :: ")[2] for each in classifiers]
    return [line[:_LICENCE_NAME_CHARS] for line in str(metadata["License"] or "").strip().splitlines()[:1]]


def _sbom(wheels: list[_Wheel]) -> str:
    """Return a CycloneDX document that lists every wheel with its hash, licence and dependencies."""
    licences = LicenseFactory()
    components = {
        wheel.name: Component(
            name=wheel.name,
            version=wheel.version,
            bom_ref=wheel.name,
            type=ComponentType.APPLICATION if wheel.name == "comity" else ComponentType.LIBRARY,
            # Comity is not on PyPI, where its name could be someone else's.
            purl=None if wheel.name == "comity" else PackageURL("pypi", name=wheel.name, version=wheel.version),
            hashes=[HashType(alg=HashAlgorithm.SHA_256, content=wheel.sha256)],
            licenses=[licences.make_from_string(each) for each in _licences(wheel.metadata)],
        )
        for wheel in wheels
    }
    bom = Bom(components=[component for name, component in components.items() if name != "comity"])
    bom.metadata.component = components["comity"]
    for wheel in wheels:
        needed = {canonicalize_name(Requirement(line).name) for line in wheel.metadata.get_all("Requires-Dist", [])}
        bundled = [components[name] for name in sorted(needed) if name in components and name != wheel.name]
        bom.register_dependency(components[wheel.name], bundled)
    return JsonV1Dot6(bom).output_as_string(indent=2)


def _fill(folder: Path) -> str:
    """Write the bundle's files, and return Comity's version."""
    wheels = _collect_wheels(folder / "wheels")
    requirements = "".join(f"{wheel.name}=={wheel.version} --hash=sha256:{wheel.sha256}\n" for wheel in wheels)
    (folder / "requirements.txt").write_text(requirements)
    (folder / "sbom.cdx.json").write_text(_sbom(wheels))
    (folder / "platform").write_text(f"{_PYTHON} {platform.machine()}\n")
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
    click.echo("downloading the pinned wheels", err=True)
    with tempfile.TemporaryDirectory() as folder:
        version = _fill(Path(folder))
        Path(folder).chmod(0o755)
        name = f"comity-{version}-python{_PYTHON}-{platform.machine()}"
        out.mkdir(parents=True, exist_ok=True)
        path = out / f"{name}.tar"  # wheels are compressed already
        with tarfile.open(path, "w") as archive:
            archive.add(folder, name, filter=_without_owner)
    click.echo(f"{_sha256(path)}  {path}")


if __name__ == "__main__":
    _main()
