"""The offline bundle installs and runs with no network, compiler or Python. Building it needs all three."""

import hashlib
import json
import os
import shutil
import subprocess
import sys
import tarfile
import zipfile

import pytest
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

from tests.support.paths import ROOT
from tests.support.waiting import scaled

pytestmark = pytest.mark.processes

# Any attempt to download fails: the proxy is not a valid address.
OFFLINE = {"PATH": os.defpath, "https_proxy": "http://[", "http_proxy": "http://["}


def run(*command, cwd, env=None):
    return subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=scaled(280), check=False)


@pytest.fixture(scope="module")
def bundle(tmp_path_factory):
    if not shutil.which("micromamba") or not sys.version.startswith((ROOT / ".python-version").read_text().strip()):
        pytest.skip("the bundle is built with micromamba, and on the Python of .python-version")
    folder = tmp_path_factory.mktemp("bundle")
    built = run(sys.executable, ROOT / "docker/bundle/build.py", "--out", "out", cwd=folder)
    assert built.returncode == 0, built.stderr
    digest, name = built.stdout.split()
    assert hashlib.sha256((folder / name).read_bytes()).hexdigest() == digest
    with tarfile.open(folder / name) as archive:
        archive.extractall(folder / "unpacked")
    (unpacked,) = (folder / "unpacked").iterdir()
    return unpacked


def test_the_sbom_is_valid_cyclonedx_and_lists_exactly_the_software(bundle):
    text = (bundle / "sbom.cdx.json").read_text()
    assert JsonStrictValidator(SchemaVersion.V1_6).validate_str(text) is None
    sbom = json.loads(text)
    listed = {each["hashes"][0]["content"] for each in [*sbom["components"], sbom["metadata"]["component"]]}
    files = [*bundle.glob("wheels/*"), *(path for path in bundle.glob("python/*") if path.suffix != ".txt")]
    with zipfile.ZipFile(*bundle.glob("wheels/plyvel-*")) as wheel:
        linked = [wheel.read(name) for name in wheel.namelist() if name.startswith("plyvel.libs/lib")]
    assert listed == {hashlib.sha256(data).hexdigest() for data in (*(path.read_bytes() for path in files), *linked)}
    licensed = {each["name"] for each in sbom["components"] if each.get("licenses")}
    assert {"python", "openssl", "micromamba", "plyvel", "libleveldb1d", "libsnappy1v5"} <= licensed


def test_a_damaged_bundle_installs_nothing(bundle, tmp_path):
    copy = shutil.copytree(bundle, tmp_path / "copy", copy_function=os.link)
    (wheel,) = copy.glob("wheels/cbor2-*")
    data = wheel.read_bytes()
    wheel.unlink()
    wheel.write_bytes(data[:-1])
    done = run(copy / "install.sh", "env", cwd=tmp_path, env=OFFLINE)
    assert (done.returncode, (tmp_path / "env").exists()) == (1, False)
    assert wheel.name in done.stdout


def test_a_folder_in_use_is_left_alone(bundle, tmp_path):
    (tmp_path / "mine").write_text("")
    assert run(bundle / "install.sh", ".", cwd=tmp_path, env=OFFLINE).returncode == 2
    assert [path.name for path in tmp_path.iterdir()] == ["mine"]


@pytest.fixture(scope="module")
def program(bundle, tmp_path_factory):
    """A link to an installation whose bundle is gone, as /opt/comity is."""
    folder = tmp_path_factory.mktemp("opt")
    copy = shutil.copytree(bundle, folder / "unpacked", copy_function=os.link)
    installed = run(copy / "install.sh", "comity-1", cwd=folder, env=OFFLINE)
    assert installed.returncode == 0, installed.stderr
    shutil.rmtree(copy)
    (folder / "comity").symlink_to("comity-1")
    return folder / "comity"


def test_the_installation_loads_its_own_python_and_libraries(program):
    script = "import grpc, plyvel, sqlite3, ssl; print(open('/proc/self/maps').read())"
    maps = run(program / "bin/python", "-c", script, cwd=program, env=OFFLINE).stdout
    for name in ("/bin/python3", "/libleveldb", "/libsnappy", "/libssl", "/libsqlite3", "/libstdc++"):
        loaded = {line.split()[-1] for line in maps.splitlines() if name in line}
        assert loaded, name
        assert all(path.startswith(f"{program.resolve()}/") for path in loaded), loaded


def test_the_demo_and_an_audit_run_from_the_installed_bundle(program, tmp_path):
    demo = run(program / "bin/comity", "demo", "--short", "--out", "out", cwd=tmp_path)
    assert demo.returncode == 0, demo.stdout[-3000:] + demo.stderr
    audit = run(program / "bin/comity", "audit", "out/archive", "--policy", "out/policy/kz-kgd.trust", cwd=tmp_path)
    assert audit.returncode == 0, audit.stdout
