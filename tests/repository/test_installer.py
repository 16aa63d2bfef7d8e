"""The Makefile's installer, with the real pip and uv, against package indexes on loopback."""

import base64
import contextlib
import datetime
import hashlib
import http.server
import os
import runpy
import shutil
import ssl
import subprocess
import sys
import threading
import tomllib
import zipfile
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from packaging.requirements import Requirement
from uv import find_uv_bin

from comity._nodes.validator.transport import certificates
from requirements.install import LINKED_PACKAGES
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S

PASSWORD = "correct-horse"
REAL_UV = f'#!/bin/sh\nexec {find_uv_bin()} "$@"\n'


def publish(folder, name, files):
    """Write a wheel in the layout of an index, and return its line of a lock file."""
    info = f"{name}-1.dist-info"
    files = {
        **files,
        f"{info}/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n",
        f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{each},,\n" for each in [*files, f"{info}/RECORD"])
    path = folder / name / f"{name}-1-py3-none-any.whl"
    path.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(path, "w") as wheel:
        for each, text in files.items():
            entry = zipfile.ZipInfo(each)
            entry.external_attr = 0o100755 << 16
            wheel.writestr(entry, text)
    return f"{name}==1 --hash=sha256:{hashlib.sha256(path.read_bytes()).hexdigest()}\n"


class Checkout:
    """A copy of the installer, and an index that has its uv and the package `sample`."""

    def __init__(self, folder, servers):
        self.folder, self.index, self._servers = folder, folder / "index", servers
        (folder / "requirements").mkdir()
        shutil.copy(ROOT / "requirements/install.py", folder / "requirements")
        (folder / "requirements/uv.txt").write_text(self.publish_uv(REAL_UV))
        (folder / "sample.txt").write_text(publish(self.index, "sample", {"sample.py": ""}))
        self._dead_end = self.serve(password="nobody knows it")

    def publish_uv(self, script):
        return publish(self.index, "uv", {"uv-1.data/scripts/uv": script})

    def serve(self, *, tls=None, password=None):
        """Serve the index, also as a proxy for any host, and return its address."""
        index = self.index
        expected = password and "Basic " + base64.b64encode(f"me:{password}".encode()).decode()

        class Handler(http.server.SimpleHTTPRequestHandler):
            def __init__(self, *arguments):
                super().__init__(*arguments, directory=index)

            def send_head(self):
                self.path = urlsplit(self.path).path
                if expected and self.headers["Authorization"] != expected:
                    return self.send_error(401)
                return super().send_head()

        server = self._servers.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self._servers.callback(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def install(self, **settings):
        """Run the installer with only these settings. A request for any other host ends at our own server."""
        variables = {
            "PATH": os.defpath,
            "HOME": str(self.folder),
            "PIP_CONFIG_FILE": os.devnull,
            "PIP_RETRIES": "0",
            "no_proxy": "127.0.0.1",
            **dict.fromkeys(("http_proxy", "https_proxy"), f"http://{self._dead_end}"),
            **settings,
        }
        return subprocess.run(
            [sys.executable, "requirements/install.py", "env", "sample.txt"],
            cwd=self.folder,
            env={name: str(value) for name, value in variables.items() if value is not None},
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )

    def installed_by(self):
        found = list(self.folder.glob("env/lib/*/site-packages/sample-1.dist-info/INSTALLER"))
        return found[0].read_text().strip() if found else None


@pytest.fixture
def checkout(tmp_path):
    with contextlib.ExitStack() as servers:
        yield Checkout(tmp_path, servers)


def mutual_tls(folder: Path):
    """Return a server's context that requires a client certificate. Writes `ca.pem` and `both.pem`."""
    now = datetime.datetime.now(datetime.UTC)
    authority = certificates.create_authority("index", "KZ", now)
    (folder / "ca.pem").write_bytes(authority.certificate_pem)
    (folder / "both.pem").write_bytes(b"".join(certificates.issue(authority, "index", now, extra_names=["127.0.0.1"])))
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=folder / "ca.pem")
    context.load_cert_chain(folder / "both.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    return context


def test_uv_uses_the_index_and_certificates_of_pips_configuration_files(checkout, tmp_path):
    address = checkout.serve(tls=mutual_tls(tmp_path), password=PASSWORD)
    (tmp_path / ".pip").mkdir()
    (tmp_path / ".pip/pip.conf").write_text(
        f"[install]\nindex_url = https://me:{PASSWORD}@{address}\n[global]\ncert = overridden.pem\n"
    )
    (tmp_path / ".config/pip").mkdir(parents=True)
    (tmp_path / ".config/pip/pip.conf").write_text(
        "[global]\nindex-url = https://overridden.invalid\ncert = ~/ca.pem\nclient-cert = overridden.pem\nquiet = 1\n"
    )
    done = checkout.install(PIP_CONFIG_FILE=None, PIP_CLIENT_CERT=tmp_path / "both.pem", PIP_DEFAULT_TIMEOUT="90.5")
    assert (done.returncode, done.stderr, checkout.installed_by()) == (0, "", "uv")
    pip = subprocess.run([tmp_path / "env/bin/pip", "freeze"], capture_output=True, text=True, check=True)
    assert pip.stdout == "sample==1\n"


def test_uv_uses_pips_extra_index_and_trusted_host(checkout, tmp_path):
    tls = mutual_tls(tmp_path)
    tls.verify_mode = ssl.CERT_NONE
    address = checkout.serve(tls=tls)
    done = checkout.install(
        PIP_INDEX_URL=f"https://{address}/empty", PIP_EXTRA_INDEX_URL=f"https://{address}", PIP_TRUSTED_HOST=address
    )
    assert (done.returncode, done.stderr, checkout.installed_by()) == (0, "", "uv")


def test_uv_uses_pips_proxy(checkout):
    done = checkout.install(
        PIP_INDEX_URL="http://index.invalid",
        PIP_TRUSTED_HOST="index.invalid",
        PIP_PROXY=f"http://{checkout.serve()}",
        http_proxy=None,  # older versions of pip prefer the variable to their own setting
    )
    assert (done.returncode, done.stderr, checkout.installed_by()) == (0, "", "uv")


def test_uv_installs_from_pips_wheel_folders_without_an_index_or_a_cache(checkout, tmp_path):
    done = checkout.install(PIP_NO_INDEX="yes", PIP_FIND_LINKS="index/uv index/sample", PIP_NO_CACHE_DIR="1")
    assert (done.returncode, done.stderr, checkout.installed_by()) == (0, "", "uv")
    assert not (tmp_path / ".cache/uv").exists()


def test_pip_installs_if_the_index_has_no_uv(checkout):
    shutil.rmtree(checkout.index / "uv")
    done = checkout.install(PIP_INDEX_URL=f"http://{checkout.serve()}")
    assert (done.returncode, checkout.installed_by()) == (0, "pip")


def test_pip_installs_if_uv_fails_and_no_password_is_shown(checkout, tmp_path):
    broken = '#!/bin/sh\necho "cannot reach $UV_DEFAULT_INDEX" >&2\nexit 2\n'
    (tmp_path / "requirements/uv.txt").write_text(checkout.publish_uv(broken))
    address = checkout.serve(password=PASSWORD)
    done = checkout.install(PIP_INDEX_URL=f"http://me:{PASSWORD}@{address}")
    assert (done.returncode, checkout.installed_by()) == (0, "pip")
    assert f"cannot reach http://****@{address}" in done.stderr
    assert PASSWORD not in done.stdout + done.stderr


def test_pip_installs_if_uv_cannot_follow_one_of_its_settings(checkout):
    done = checkout.install(PIP_INDEX_URL=f"http://{checkout.serve()}", PIP_ONLY_BINARY=":all:")
    assert (done.returncode, checkout.installed_by()) == (0, "pip")
    assert "only-binary" in done.stderr


@pytest.mark.parametrize(
    ("package", "settings"),
    [("sample", {}), ("sample", {"PIP_ONLY_BINARY": ":all:"}), ("uv", {})],
    ids=["by uv", "by pip", "uv itself"],
)
def test_a_file_with_the_wrong_hash_fails_the_install(checkout, package, settings):
    publish(checkout.index, package, {"changed.py": ""})
    done = checkout.install(PIP_INDEX_URL=f"http://{checkout.serve()}", **settings)
    assert (done.returncode, checkout.installed_by()) == (1, None)
    assert "sha256" in done.stderr
    assert ("Using pip" in done.stderr) == bool(settings)


def test_the_linked_folders_of_the_checkout_are_compiled(checkout, tmp_path):
    for folder in ("comity", "ledger", "env/bin"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "env/bin/python").symlink_to(sys.executable)
    (tmp_path / "comity/ledger").symlink_to("../ledger")
    (tmp_path / "ledger/broken.py").write_text("not Python at all")
    (tmp_path / "ledger/merkle.py").touch()
    with runpy.run_path(str(tmp_path / "requirements/install.py"))["_compiling_checkout"](tmp_path / "env"):
        pass
    assert [each.name.partition(".")[0] for each in tmp_path.glob("ledger/__pycache__/*")] == ["merkle"]


def planned_locks(tmp_path, *arguments):
    """Return the locks that `make` would install into a new environment."""
    command = ["make", "--dry-run", f"VENV={tmp_path}/env", *arguments]
    plan = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return [Path(word).stem for word in plan.split() if word.startswith("requirements/") and word.endswith(".txt")]


@pytest.mark.parametrize(
    ("arguments", "locks"),
    [
        (["demo"], ["demo"]),
        (["demo", "DEMO=--short --connect --bridge"], ["demo", "connect", "bridge"]),
        (["up", "UP=--bridge"], ["demo", "bridge"]),
        (["docs"], ["demo", "docs"]),
        (["test"], ["dev"]),
    ],
)
def test_a_target_installs_only_what_it_needs(tmp_path, arguments, locks):
    assert planned_locks(tmp_path, *arguments) == locks


@pytest.mark.parametrize(("options", "is_default"), [("--short", True), ("--out mine", False), ("--out=mine", False)])
def test_make_demo_replaces_only_its_own_folder(options, is_default):
    plan = subprocess.check_output(["make", "--dry-run", "demo", f"DEMO={options}"], cwd=ROOT, text=True)
    assert plan.count("--out") == 1
    assert plan.count("rm ") == plan.count("rm -rf build/demo\n") == plan.count("--out build/demo") == is_default
    assert (f"demo {options} --help" in plan.partition("rm ")[0]) == is_default


@pytest.mark.parametrize(("minor", "is_supported"), [(13, False), (14, True), (15, True)])
def test_every_python_from_the_oldest_on_is_accepted(minor, is_supported):
    unsupported = runpy.run_path(str(ROOT / "requirements/install.py"))["_unsupported"]
    assert (unsupported((3, minor)) is None) == is_supported


def test_python_3_15_gets_no_gmssl_from_the_locks_and_no_empty_extra_sm2():
    (line,) = (each for each in (ROOT / "requirements/dev.txt").read_text().splitlines() if each.startswith("gmssl"))
    marker = Requirement(line.removesuffix("\\")).marker
    assert [marker.evaluate({"python_full_version": each}) for each in ("3.14.0", "3.15.0")] == [True, False]
    extras = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    assert [Requirement(each).marker for each in extras["sm2"]] == [None]


def test_plyvel_is_built_only_with_the_setuptools_of_the_lock(checkout, tmp_path):
    runpy.run_path(str(ROOT / "requirements/install.py"))["_create_environment"](tmp_path / "env")
    (packages,) = tmp_path.glob("env/lib/*/site-packages")
    (packages / "plyvel.py").touch()  # so that this machine's compiler is not looked for
    (tmp_path / "sample.txt").write_text(publish(checkout.index, "plyvel", {"built.py": ""}))
    (tmp_path / "requirements/setuptools.txt").write_text(publish(checkout.index, "setuptools", {"pinned.py": ""}))
    (tmp_path / "requirements/uv.txt").write_text(checkout.publish_uv(f'#!/bin/sh\necho "$@" >>{tmp_path}/calls\n'))

    assert checkout.install(PIP_INDEX_URL=f"http://{checkout.serve()}").returncode == 0

    first, second = (tmp_path / "calls").read_text().splitlines()
    assert first.endswith(f"--require-hashes --requirement={tmp_path}/requirements/setuptools.txt")
    assert second.endswith("--require-hashes --requirement=sample.txt --no-build-isolation")


def test_every_file_names_the_same_python():
    version = (ROOT / ".python-version").read_text().strip()
    assert ".".join(map(str, runpy.run_path(str(ROOT / "requirements/install.py"))["_PYTHON"])) == version
    assert f'requires-python = ">={version}"' in (ROOT / "pyproject.toml").read_text()
    assert f"PYTHON={version}-" in (ROOT / "docker/Dockerfile").read_text()


def test_an_unsupported_python_is_refused_before_anything_is_installed(tmp_path):
    (tmp_path / "pyvenv.cfg").write_text("version = 3.13.0\n")
    command = [sys.executable, "requirements/install.py", tmp_path, "requirements/demo.txt"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=PATIENCE_S)
    assert (done.returncode, os.listdir(tmp_path)) == (1, ["pyvenv.cfg"])
    assert "needs Python 3.14" in done.stderr


@pytest.fixture
def unzipped(tmp_path):
    """The sources as Python's `zipfile` unpacks them: each link is a file that holds its target."""
    shutil.copytree(ROOT / "requirements", tmp_path / "requirements")
    (tmp_path / "comity").mkdir()
    for package in LINKED_PACKAGES:
        (tmp_path / package).mkdir()
        (tmp_path / f"comity/_{package}").write_text(f"../{package}")
    return tmp_path


def test_links_that_were_lost_in_unpacking_are_restored(unzipped):
    (unzipped / "comity/_api").unlink()
    restore_links = runpy.run_path(str(ROOT / "requirements/install.py"))["restore_links"]
    restore_links(unzipped)
    restore_links(unzipped)  # as at the next install
    links = {path.name: os.readlink(path) for path in (unzipped / "comity").iterdir()}
    assert links == {f"_{package}": f"../{package}" for package in LINKED_PACKAGES}


def test_another_file_in_the_place_of_a_link_is_kept_and_stops_the_install(unzipped):
    (unzipped / "comity/_api").write_text("my notes")
    command = [sys.executable, "requirements/install.py", "env", os.devnull, "--checkout", "editable"]
    done = subprocess.run(command, cwd=unzipped, env={"PIP_NO_INDEX": "1"}, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "comity/_api must be a symbolic link to ../api" in done.stderr
    assert (unzipped / "comity/_api").read_text() == "my notes"
    assert not (unzipped / "env").exists()
