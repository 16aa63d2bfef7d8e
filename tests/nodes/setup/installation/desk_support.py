"""A founded installation at the desk, and a machine without services."""

import contextlib
import json
import shutil
from pathlib import Path

from comity._nodes.setup.installation import machine
from comity._nodes.setup.installation.changes import files_in
from comity._nodes.validator.transport.certificates import certificate_sha256
from tests.support.commands import run_command
from tests.support.once import prepared
from tests.support.paths import ROOT

FILE, MACHINES, HOME = Path("ru-fts.toml"), Path("ru-fts/machines"), Path("root/var/lib/comity")


class RecordingHost(machine.Host):
    def __init__(self):
        self.root, self.running, self.stopped = Path("root").resolve(), set(), []

    def run(self, _program, verb, *rest):
        if verb == "enable":
            self.running.add(rest[-1])
        if verb == "stop":
            self.stopped.append(rest[-1])

    def unit_is(self, state, unit):
        return state != "failed" and unit in self.running

    def sleep(self, seconds):
        pass

    def has_user(self):
        return True

    def belongs_to_root(self, path):
        return False

    def user_can_write(self, path):
        return True

    def hand_over(self, path):
        pass


def found_network(folder):
    with contextlib.chdir(folder):
        for side in ("ru-fts", "cn-gacc"):
            run_command("install", "apply", shutil.copy(ROOT / f"docs/examples/{side}.toml", "."), status=0)
        run_command("keys", "new", "firm.key", status=0)
        corridor = ROOT / "docs/examples/corridor.toml"
        run_command("network", "terms", "terms", "--origin", "a.example/b", "--corridor", corridor, status=0)
        heard = json.loads(run_command("network", "agree", "cn-gacc", "terms", "ru-fts/ru-fts.part", "--json").stdout)
        run_command("network", "agree", "ru-fts", "terms", "cn-gacc/cn-gacc.part", "--fingerprint", heard["read_out"])


def founded_desk(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "comity._nodes.setup.installation.comparison._status", lambda *_, **__: {"ready": False, "state": "down"}
    )
    host = RecordingHost()
    monkeypatch.setattr(machine, "Host", lambda: host)
    with prepared("founded-installation", found_network) as folder:
        shutil.copytree(folder, tmp_path, dirs_exist_ok=True)
    return host


def contents(folder="."):
    return {name: path.read_bytes() for name, path in files_in(Path(folder)).items()}


def apply(old="", new="", status=0):
    assert old in FILE.read_text()
    FILE.write_text(FILE.read_text().replace(old, new, 1))
    return run_command("install", "apply", FILE, status=status).output


def install(name="post", *options, status=0):
    return run_command("install", "machine", MACHINES / name, *options, status=status).output


def name_ca(folder, ca):
    """Set `ca_sha256` of Russia for each validator in an authority's folder."""
    line = 'ca_certificate = "ca/ru-fts.pem"\n'
    for config in folder.glob("validators/*/validator.toml"):
        config.write_text(config.read_text().replace(line, f'{line}ca_sha256 = "{certificate_sha256(ca).hex()}"\n'))
