"""Two sides install the manual's example files from a real bundle, each machine in namespaces of its own."""

import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import tomlkit

from comity._contracts.catalogue import default_versions
from comity._nodes.setup.installation.programs import new_key_files, new_secrets, settings_of
from comity._nodes.setup.installation.settings import with_defaults
from tests.nodes.setup.installation.namespaces_support import run_isolated, shell
from tests.nodes.setup.installation.post_support import ORIGIN, RoadDevices, found_post, telephone, two_sides
from tests.nodes.setup.installation.post_support import bundle as bundle
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import sources
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can install services")
PREVIOUS = list(RELEASES)[-1]


def install_anew(folder, bundle):
    *sides, road = found_post(folder, bundle)
    road.cross()
    for side in sides:
        side.check_and_back_up()


def place_by_hand(side, program, earlier):
    """Start a program without `comity install`, and leave no copy of its folder."""
    machine, home = side.machines[program.machine], side.site.folder / program.folder
    if not home.exists():
        initial, managed = settings_of(side.site, program, ORIGIN)
        settings = with_defaults(managed, initial | {"key": "own.key"})
        settings.get("routine", {}).pop("cancels_unused_plans", None)  # the earlier release would refuse it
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
    for side in sides:
        for _ in side.site.of_kind("lanes"):
            side.edit("zero_between_trucks = true\n", "")  # a risk that the earlier release took unasked
        side.edit("-gateway-1]\n", "-gateway-1]\nplaintext = true\n")
    for side, other in zip(sides, reversed(sides), strict=True):
        side.edit("[machines]", f'copy_from = ["{other.name}={other.site.urls[0]}"]\n[machines]')
    install_earlier_release(sides, earlier)
    keys = {path: path.read_bytes() for path in folder.glob("*/var/lib/**/*.key")}
    for side in sides:
        for lane in side.site.of_kind("lanes"):
            side.edit(f"[lanes.{lane.name}]\n", f'[lanes.{lane.name}]\nruns_without = ["entry_signal"]\n')
        applied = side.apply()
        assert (applied.count("assign_steps"), applied.count("require_steps")) == (2, 0)
        assert "participant.key" not in applied
    road, done = RoadDevices(*sides), threading.Event()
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
        f'exec {sys.executable} -S -m comity._nodes.cli "$@"',
    }.items():
        (earlier / name).parent.mkdir()
        (earlier / name).write_text(text)
        (earlier / name).chmod(0o755)
    run_isolated(adopt_and_upgrade, tmp_path, bundle, earlier)
