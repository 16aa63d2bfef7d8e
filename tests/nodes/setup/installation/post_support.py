"""Two sides with the manual's example files, their machines, and the road between them."""

import itertools
import json
import os
import re
import shlex
import socket
import socketserver
import ssl
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest

from comity._ledger.algorithms import PrivateKey
from comity._nodes.config.installation import load_installation
from comity.client import ClientError, connect
from tests.nodes.setup.installation.namespaces_support import Machine, create_switch, shell
from tests.support.commands import run_command
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S, wait_until

HTTP = httpx.Client(timeout=PATIENCE_S, headers={"connection": "close"})
# A copy that is under way may already have the file `complete`.
COPYING = threading.Lock()
EXAMPLES, ORIGIN = ROOT / "docs/examples", "comity.example/blagoveshchensk-heihe"


class Side:
    def __init__(self, folder, name, bundle):
        self.name, self.desk, self.commands = name, folder / name, 2  # `comity examples` and `cp`
        self.desk.mkdir()
        self.file = self.desk / f"{name}.toml"
        text = self.localised((EXAMPLES / f"{name}.toml").read_text())
        assert len(text.splitlines()) <= 80
        self.file.write_text(re.sub("# bundle.*", f'bundle = "{bundle}"' if bundle else "", text))
        self.site = load_installation(self.file)
        self.machines = {
            each: Machine(folder / f"{name}-{each}", self.address_of(host)) for each, host in self.site.machines.items()
        }
        self.comity("keys new firm.key")

    def localised(self, text):
        return text.replace("127.0.", "10.0.")

    def address_of(self, host):
        return host

    def comity(self, line):
        self.commands += 1
        with chdir(self.desk):
            return run_command(*shlex.split(line), status=0).stdout

    def apply(self):
        return self.comity(f"install apply {self.file.name}")

    def edit(self, old, new):
        assert old in self.file.read_text()
        self.file.write_text(self.file.read_text().replace(old, new, 1))
        self.site = load_installation(self.file)

    def append(self, table):
        self.edit("[participants]", f"{table}\n[participants]")

    def renew_certificate(self, node):
        self.comity(f"certificate node renewed --name {node.name} --ca {self.site.keys} --address {node.address.host}")
        shell(f"mv renewed/* {self.site.folder / node.folder}", cwd=self.desk)

    def install(self, name):
        machine = self.machines[name]
        # Only the first machine unpacks the wheels, which takes most of the time.
        with COPYING:
            for done in list(self.desk.parent.glob("*/opt/comity-*/complete"))[:1]:
                if not (machine.disk / "opt" / done.parent.name).exists():
                    shell(f"cp -al {done.parent} {machine.disk}/opt")
        machine.run(f"rm -rf /var/carried; cp -r {self.site.folder}/machines/{name} /var/carried")
        return machine.run("sh /var/carried/install.sh")

    def get(self, path, gateway=0):
        time.sleep(0.5)  # fourteen programs need the processor more
        url = self.site.urls[gateway] + path
        if ca := self.site.gateway_ca:
            return httpx.get(url, verify=ssl.create_default_context(cafile=ca), timeout=PATIENCE_S).json()
        return HTTP.get(url).json()

    def wait_until_ready(self):
        wait_until(
            lambda: all(each["ready"] for each in self.get("/v1/status")["validators"]), retry_on=httpx.HTTPError
        )

    def connect(self, participant, key):
        return connect(
            self.site.urls,
            participant=participant,
            key=key,
            trust=self.site.trust,
            timeout_s=PATIENCE_S,
            verify=self.site.gateway_ca or True,
        )

    def next_step(self):
        return json.loads(
            self.comity(f"upgrade plan --gateway {self.site.urls[0]} --key {self.site.registrar_key} --json")
        )["next"]

    def check_and_back_up(self):
        wait_until(lambda: all(found["code"] != "cannot_sign" for found in self.get("/v1/status")["conditions"]))
        assert self.apply() == "No changes.\n"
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


class RoadDevices:
    """The weighbridges, cameras and barriers of all lanes, and empty trucks that pass them."""

    def __init__(self, russia, china):
        self.lanes = [each.settings for side in (russia, china) for each in side.site.of_kind("lanes")]
        self.russia = russia
        self.occupied, self.opened, self.crossed = None, set(), 0
        road = self

        class Server(ThreadingHTTPServer):
            address_family = socket.AF_INET6

        class Scale(socketserver.BaseRequestHandler):
            def handle(self):
                with suppress(OSError):
                    while True:
                        host, port, *_ = self.request.getsockname()
                        mass_kg = 15_000 * road.is_on_scale(host.removeprefix("::ffff:"), port)
                        self.request.sendall(b"ST,GS,+%07dkg\r\n" % mass_kg)
                        time.sleep(0.3)

        class Barrier(BaseHTTPRequestHandler):
            def do_POST(self):
                road.opened.add(f"http://{self.headers['host']}{self.path}")
                self.send_response(204)
                self.end_headers()

        for port, handler in ((4000, Scale), (4001, Scale), (4002, Scale), (9000, Barrier)):
            threading.Thread(target=Server(("::", port), handler).serve_forever, daemon=True).start()

    def is_on_scale(self, address, port):
        host, _, occupied_port = (self.occupied or "").rpartition(":")
        return occupied_port == str(port) and self.russia.address_of(host) == address

    def cross(self):
        with self.russia.connect("ru/amur-soy", self.russia.desk / "firm.key") as self.carrier:
            self._cross()

    def attest(self, plate):
        """The example has one officer, who may have left, so enrol two for this vehicle."""
        russia = self.russia
        for event in ("register", "attest"):
            name, key = f"ru-fts/{event}-{plate.lower()}", PrivateKey.generate()
            with russia.connect(russia.site.registrar, russia.site.registrar_key) as registrar:
                registrar.enrolment(name).enrol(key=key.public.cose_key, roles=["customs.officer"])
            with russia.connect(name, key) as officer:
                officer.submit(f"equipment.{event}", f"RU/{plate}", {"tare_g": 15_000_000, "carrier": "ru/amur-soy"})

    def plan(self, plate):
        self.attest(plate)
        self.carrier.trip(f"TRIP-{plate}").request(
            vehicle=f"RU/{plate}", manned=True, empty=True, departure="ru-fts", receiver="cn/heihe-logistics"
        )
        self._wait_for(plate, "planned")

    def _cross(self):
        plate = f"A{self.crossed + 1:03}BC28"
        self.opened.clear()
        self.plan(plate)
        # An empty truck is discharged at the entry.
        for lane, state in zip(self.lanes[:3], ("planned", "started", "offered"), strict=True):
            self._wait_for(plate, state)
            self.drive_up(lane, plate)
        self._wait_for(plate, "discharged")
        self.crossed += 1

    def _wait_for(self, plate, state):
        def is_reached():
            time.sleep(0.5)
            return any(each.vehicle == f"RU/{plate}" for each in self.carrier.movements(state=state))

        wait_until(is_reached, f"{plate} to be {state}", retry_on=ClientError)

    def drive_up(self, lane, plate, is_stopped=lambda: False):
        """Stand in a lane until its barrier opens, or until `is_stopped`."""
        attempts = itertools.count(1)

        def sense(presence):
            HTTP.post(f"http://{lane['listen']}/curtain", json={"device": "curtain", "presence": presence})

        def leave():
            self.occupied = None
            with suppress(httpx.HTTPError):  # a lane that restarts forgets what its curtain has said
                sense("none")

        def is_open():
            if next(attempts) % 8 == 0:  # a lane that restarted under the truck must see its scale empty first
                leave()
                time.sleep(5)
                self.occupied = lane["weighbridge"]["lines"]
            sense("whole")
            for camera in ("plates", "second"):
                HTTP.post(f"http://{lane['listen']}/{camera}", json={"plate": plate})
            HTTP.post(f"http://{lane['listen']}/photo", content=(EXAMPLES / "seal.jpg").read_bytes() + plate.encode())
            time.sleep(2)
            return lane["barrier"]["url"] in self.opened or is_stopped()

        self.occupied = lane["weighbridge"]["lines"]
        wait_until(is_open, f"{plate} to pass {lane['signs']}", retry_on=httpx.HTTPError)
        leave()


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


def found_post(folder, bundle):
    return found_by(two_sides(folder, bundle))


def found_by(sides):
    for side in sides:
        side.apply()
    telephone(sides, Side.comity)
    road = RoadDevices(*sides)
    for side in sides:
        side.apply()
    first, *others = [(side, name) for side in sides for name in reversed(side.machines)]
    Side.install(*first)
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda machine: Side.install(*machine), others))
    for side in sides:
        side.wait_until_ready()
        assert "registry.require_steps" in side.apply()
        assert side.commands <= 12
    return *sides, road


@pytest.fixture(scope="module")
def bundle(tmp_path_factory):
    folder = tmp_path_factory.mktemp("bundle")
    shell(f"{sys.executable} {ROOT}/docker/bundle/build.py --out {folder}")
    return next(folder.iterdir())


def blocks(page, heading, language="toml", folder="guides"):
    text = (ROOT / f"docs/{folder}/{page}.md").read_text().split(f"\n## {heading}\n")[1].partition("\n## ")[0]
    return re.findall(rf"(?s)```{language}\n(.*?)```", text.replace("127.0.", "10.0."))


def restore_listed_files(backup, desk):
    """Copy exactly those files of an operator's desk that the guide says to back up."""
    listed = (ROOT / "docs/guides/repair.md").read_text().partition("\n## Back up\n")[2].partition("###")[0]
    for name in re.findall("`(.*?)`", listed):
        if not name.startswith("/"):
            shell(f"cp -a {backup / name} {desk}")
