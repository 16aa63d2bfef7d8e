"""Two sides install the manual's example files from a real bundle, each machine in namespaces of its own."""

import itertools
import json
import os
import re
import shlex
import socketserver
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
import tomlkit

from comity._contracts.catalogue import default_versions
from comity._nodes.config.installation import load_installation
from comity._nodes.setup.installation.programs import new_key_files, new_secrets, settings_of
from comity._nodes.setup.installation.settings import with_defaults
from comity.client import ClientError, connect
from tests.commands import run_command
from tests.nodes.releases_support import sources
from tests.nodes.setup.installation.namespaces_support import Machine, create_switch, run_isolated, shell
from tests.releases import RELEASES, ROOT
from tests.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can install services")
PREVIOUS = list(RELEASES)[-1]
HTTP = httpx.Client(timeout=PATIENCE_S, headers={"connection": "close"})
EXAMPLES, ORIGIN = ROOT / "docs/examples", "comity.example/blagoveshchensk-heihe"


class Side:
    def __init__(self, folder, name, bundle):
        self.name, self.desk, self.commands = name, folder / name, 2  # `comity examples` and `cp`
        self.desk.mkdir()
        text = (EXAMPLES / f"{name}.toml").read_text().replace("127.0.", "10.0.")
        assert len(text.splitlines()) <= 80
        (self.desk / "post.toml").write_text(re.sub("# bundle.*", f'bundle = "{bundle}"', text))
        self.site = load_installation(self.desk / "post.toml")
        self.machines = {each: Machine(folder / f"{name}-{each}", at) for each, at in self.site.machines.items()}
        self.comity("keys new firm.key")

    def comity(self, line):
        self.commands += 1
        with chdir(self.desk):
            return run_command(*shlex.split(line), status=0).stdout

    def install(self, name):
        machine = self.machines[name]
        # Only the first machine unpacks the wheels, which takes most of the time.
        for done in list(self.desk.parent.glob("*/opt/comity-*/complete"))[:1]:
            if not (machine.disk / "opt" / done.parent.name).exists():
                shell(f"cp -al {done.parent} {machine.disk}/opt")
        machine.run(f"rm -rf /var/carried; cp -r {self.site.folder}/machines/{name} /var/carried")
        return machine.run("sh /var/carried/install.sh")

    def get(self, path):
        time.sleep(0.5)  # fourteen programs need the processor more
        return HTTP.get(self.site.urls[0] + path).json()

    def wait_until_ready(self):
        wait_until(
            lambda: all(each["ready"] for each in self.get("/v1/status")["validators"]), retry_on=httpx.HTTPError
        )

    def connect(self, participant, key):
        return connect(self.site.urls, participant=participant, key=key, trust=self.site.trust, timeout_s=PATIENCE_S)

    def next_step(self):
        return json.loads(
            self.comity(f"upgrade plan --gateway {self.site.urls[0]} --key {self.site.registrar_key} --json")
        )["next"]

    def check_and_back_up(self):
        assert self.comity("install apply post.toml") == "No changes.\n"
        for name, machine in self.machines.items():
            assert self.install(name) == "No changes.\n"
            units = " ".join(each.stem for each in machine.disk.glob("var/*.pid"))
            assert "comity" not in machine.run(f"systemd-analyze verify {units} 2>&1")
        self.machines["capital"].run("promtool check config /etc/comity/prometheus.yaml")
        post = self.machines["post"]
        for what in ("archive", "attachments"):
            post.run(f"systemctl start comity-backup-{what}@{self.site.backup}.service")
        archive = post.disk / f"var/backups/comity/{self.site.backup}-archive"
        self.comity(f"find RU/A001BC28 --archive {archive} --policy {self.site.trust}")
        assert [each["reachable"] for each in self.get("/v1/status")["programs"]] == [True] * 6
        post.run("mv /var/backups/comity/* /var/tmp")
        assert "Mount its disk" in post.run(f"! systemctl start comity-backup-archive@{self.site.backup}.service 2>&1")


class Road:
    """The weighbridges, cameras and barriers of all lanes, and empty trucks that pass them."""

    def __init__(self, russia, china):
        self.lanes = [each.settings for side in (russia, china) for each in side.site.of_kind("lanes")]
        self.carrier = russia.connect("ru/amur-soy", russia.desk / "firm.key")
        self.occupied, self.opened, self.crossed = None, set(), 0
        road = self

        class Scale(socketserver.BaseRequestHandler):
            def handle(self):
                with suppress(OSError):
                    while True:
                        mass_kg = 15_000 * (road.occupied == "{}:{}".format(*self.request.getsockname()))
                        self.request.sendall(b"ST,GS,+%07dkg\r\n" % mass_kg)
                        time.sleep(0.3)

        class Barrier(BaseHTTPRequestHandler):
            def do_POST(self):
                road.opened.add(f"http://{self.headers['host']}{self.path}")
                self.send_response(204)
                self.end_headers()

        for port, handler in ((4000, Scale), (4001, Scale), (9000, Barrier)):
            threading.Thread(target=ThreadingHTTPServer(("", port), handler).serve_forever, daemon=True).start()

    def cross(self):
        plate = f"A{self.crossed + 1:03}BC28"
        self.opened.clear()
        self.carrier.trip(f"TRIP-{plate}").request(
            vehicle=f"RU/{plate}", manned=True, empty=True, departure="ru-fts", receiver="cn/heihe-logistics"
        )
        # An empty truck is discharged at the entry.
        for lane, state in zip(self.lanes[:3], ("planned", "started", "offered"), strict=True):
            self._wait_for(plate, state)
            self._pass(lane, plate)
        self._wait_for(plate, "discharged")
        self.crossed += 1

    def _wait_for(self, plate, state):
        def is_reached():
            time.sleep(0.5)
            return any(each.vehicle == f"RU/{plate}" for each in self.carrier.movements(state=state))

        wait_until(is_reached, f"{plate} to be {state}", retry_on=ClientError)

    def _pass(self, lane, plate):
        attempts = itertools.count(1)

        def is_open():
            if next(attempts) % 8 == 0:  # a lane that restarted under the truck must see its scale empty first
                self.occupied = None
                time.sleep(5)
                self.occupied = lane["weighbridge"]["lines"]
            HTTP.post(f"http://{lane['listen']}/plates", json={"plate": plate})
            HTTP.post(f"http://{lane['listen']}/photo", content=(EXAMPLES / "seal.jpg").read_bytes() + plate.encode())
            time.sleep(2)
            return lane["barrier"]["url"] in self.opened

        self.occupied = lane["weighbridge"]["lines"]
        wait_until(is_open, f"{plate} to pass {lane['signs']}", retry_on=httpx.HTTPError)
        self.occupied = None


def two_sides(folder, bundle):
    os.environ["COMITY_CONTEXTS"] = str(folder / "contexts")
    create_switch("10.0.10.9", "10.0.20.9")
    return Side(folder, "ru-fts", bundle), Side(folder, "cn-gacc", bundle)


def telephone(sides, comity):
    comity(
        sides[0], f"network terms ../border.terms --origin {ORIGIN} --corridor {EXAMPLES}/corridor.toml --production"
    )
    others = dict(zip(sides, reversed(sides), strict=True))
    agree = {
        side: f"network agree {side.name} ../border.terms {other.site.folder}/{other.name}.part"
        for side, other in others.items()
    }
    digits = {side: json.loads(comity(side, f"{agree[side]} --json"))["read_out"] for side in sides}
    for side in sides:
        comity(side, f"{agree[side]} --fingerprint {digits[others[side]]}")


def install_anew(folder, bundle):
    sides = two_sides(folder, bundle)
    for side in sides:
        side.comity("install apply post.toml")
    telephone(sides, Side.comity)
    road = Road(*sides)
    for side in sides:
        side.comity("install apply post.toml")
        for name in side.machines:
            side.install(name)
    for side in sides:
        side.wait_until_ready()
        assert "registry.require_steps" in side.comity("install apply post.toml")
        assert side.commands <= 12
    road.cross()
    for side in sides:
        side.check_and_back_up()


def place_by_hand(side, program, earlier):
    """Start a program without `comity install`, and leave no copy of its folder."""
    machine, home = side.machines[program.machine], side.site.folder / program.folder
    if not home.exists():
        initial, managed = settings_of(side.site, program, ORIGIN)
        settings = with_defaults(managed, initial | {"key": "own.key"})
        files = new_key_files("own.key") | new_secrets(program) | {"network.trust": side.site.trust.read_bytes()}
        home.mkdir(parents=True)
        for name, content in (files | {f"{program.stem}.toml": tomlkit.dumps(settings).encode()}).items():
            (home / name).write_bytes(content)
        fields = {"roles": ["terminal"], "post": program.post} if program.post else {"roles": ["customs.system"]}
        with side.connect(side.site.registrar, side.site.registrar_key) as registrar:
            registrar.enrolment(settings["participant"]).enrol(key=files["own.key.pub"], **fields)
    units = earlier / "docker/systemd"
    machine.run(f"""
        [ -e /opt/comity ] || {{ cp -a {earlier} /opt/comity; chmod 755 /opt/comity; useradd --system -U comity; }}
        mkdir -p /var/lib/comity/{program.kind}
        mv {home} /var/lib/comity/{program.kind}
        chown -R comity:comity /var/lib/comity/{program.folder}
        cp {units}/comity-{program.stem}@.service /etc/systemd/system
        systemctl enable --now comity-{program.stem}@{program.name}.service""")


def install_earlier_release(sides, earlier):
    def comity(side, line):
        return shell(f"{earlier}/bin/comity {line}", cwd=side.desk)

    for side in sides:
        nodes = " ".join(f"--{each.stem} {each.address}" for each in side.site.programs[:4])
        comity(side, f"network part {side.name} --authority {side.name}:{side.site.country} {nodes}")
    telephone(sides, comity)
    for side in sides:
        for program in side.site.programs[:4]:
            place_by_hand(side, program, earlier)
    for side in sides:
        side.wait_until_ready()
        assert side.get("/v1/status")["release"] == PREVIOUS
        for program in side.site.programs[4:]:
            place_by_hand(side, program, earlier)


def adopt_and_upgrade(folder, bundle, earlier):
    sides = two_sides(folder, bundle)
    install_earlier_release(sides, earlier)
    keys = {path: path.read_bytes() for path in folder.glob("*/var/lib/**/*.key")}
    for side in sides:
        applied = side.comity("install apply post.toml")
        assert (applied.count("assign_steps"), applied.count("require_steps")) == (2, 0)
        assert "participant.key" not in applied
    road, done = Road(*sides), threading.Event()
    road.cross()

    def drive():
        while not done.is_set():
            road.cross()

    with ThreadPoolExecutor(1) as pool:
        traffic = pool.submit(drive)
        try:
            follow_the_plans(sides)
        finally:
            done.set()
        traffic.result()
    for side in sides:
        assert {each["name"]: each["version"] for each in side.get("/v1/governance")["contracts"]} == default_versions()
    road.cross()
    assert keys == {path: path.read_bytes() for path in keys}
    for side in sides:
        side.check_and_back_up()


def follow_the_plans(sides):
    def take_step(side):
        time.sleep(1)
        step = side.next_step()
        if step["node"]:
            side.install(next(each.machine for each in side.site.programs if each.name == step["node"]))
            side.wait_until_ready()
        elif step["command"]:
            side.comity(step["command"].removeprefix("comity "))
        return step["action"]

    wait_until(lambda: set(map(take_step, sides)) == {"none"}, timeout_s=4 * PATIENCE_S)


@pytest.fixture(scope="module")
def bundle(tmp_path_factory):
    folder = tmp_path_factory.mktemp("bundle")
    shell(f"{sys.executable} {ROOT}/docker/bundle/build.py --out {folder}")
    return next(folder.iterdir())


@pytest.mark.on_disk
def test_two_sides_get_from_empty_folders_to_an_unattended_crossing_and_its_backup(tmp_path, bundle):
    run_isolated(install_anew, tmp_path, bundle)


@pytest.mark.on_disk
def test_a_manual_installation_of_the_last_release_is_adopted_and_upgraded_under_traffic(tmp_path, bundle):
    earlier = sources(RELEASES[PREVIOUS], tmp_path / "earlier", "comity", "docker", compiled=True)
    libraries = next(each for each in sys.path if each.endswith("site-packages"))
    for name, text in {
        f"comity-{PREVIOUS}.dist-info/METADATA": f"Name: comity\nVersion: {PREVIOUS}\n",
        "bin/comity": f"#!/bin/sh\nPYTHONPATH=${{0%/bin/*}}:{libraries} "
        f'exec {sys.executable} -S -m comity.nodes.cli "$@"',
    }.items():
        (earlier / name).parent.mkdir()
        (earlier / name).write_text(text)
        (earlier / name).chmod(0o755)
    run_isolated(adopt_and_upgrade, tmp_path, bundle, earlier)
