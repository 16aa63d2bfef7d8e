"""Runs the commands of compose.yaml with their mounts, users and capabilities, in namespaces instead of containers."""

import os
import re
import shlex
import subprocess

import pytest
import yaml

from tests.nodes.setup.installation.namespaces_support import Machine, create_switch, run_isolated, shell
from tests.nodes.trial_visitor import visit
from tests.support.manual.tutorial import DOCS, is_shown, steps
from tests.support.paths import ROOT


def container(folder, name, service, addresses):
    """Return its machine and its command. /network is /var/network there, because the root is this computer's."""
    machine = Machine(folder / name, addresses[name])
    (machine.disk / "etc/hosts").write_text("".join(f"{at} {each}\n" for each, at in addresses.items()))
    for volume in service["volumes"]:
        source, target, mode = f"{volume}:rw".split(":")[:3]
        machine.run(f"mkdir -p /var{target}; mount --bind -o {mode} {folder / source} /var{target}")
    machine.run("mount -o remount,ro,bind /var")
    user = service.get("user", "10001").partition(":")[0]
    capabilities = ",+".join(["-all", *map(str.lower, service.get("cap_add", ()))])
    program = ROOT / "docker/run-node.sh" if "entrypoint" in service else "comity"
    command = shlex.join(service["command"]).replace(" /network", " /var/network")
    return (
        machine,
        f"setpriv --reuid {user} --regid {user} --clear-groups --bounding-set={capabilities} {program} {command}",
    )


def follow_the_tutorial(folder, services, addresses):
    """Do as the manual says, but at the gateways' own addresses, because no engine publishes their ports."""
    published = {each["ports"][0].rpartition(":")[0]: name for name, each in services.items() if "ports" in each}
    for context in folder.glob("network/contexts/*.toml"):
        (address,) = re.findall(r"http://([\d.:]+)", context.read_text())
        name = published[address]
        own = f"{addresses[name]}:{services[name]['ports'][0].rpartition(':')[2]}"
        context.write_text(context.read_text().replace(address, own))
    (folder / "docker").symlink_to(folder)
    (folder / "docs").symlink_to(DOCS)
    preparation = re.search(r"`(mkdir practice.*?)`", (DOCS / "guides/going-live.md").read_text())[1]
    shell(preparation, cwd=folder)
    os.environ["COMITY_CONTEXTS"] = str(folder / "practice/network/contexts")
    for step in steps()[1:]:  # the first lists the addresses
        printed = shell(f"exec 2>&1\n{step.commands}", cwd=folder)
        assert is_shown(printed, step.shown), f"{step.commands}printed:\n{printed}"


def compose_up(folder):
    services = yaml.safe_load((ROOT / "docker/compose.yaml").read_text())["services"]
    addresses = {name: f"10.0.0.{number}" for number, name in enumerate(services, start=2)}
    create_switch("10.0.0.1")
    for service in services.values():
        for volume in service["volumes"]:
            (folder / volume.partition(":")[0]).mkdir(parents=True, exist_ok=True)
    containers = {name: container(folder, name, service, addresses) for name, service in services.items()}
    setup, create = containers.pop("setup")
    setup.run(create)
    genesis = (folder / "network/genesis.cbor").read_bytes()
    for machine, command in containers.values():
        subprocess.Popen([*machine.enter, "sh", "-c", command])
    for name, service in services.items():
        if "ports" in service:
            visit(f"http://{addresses[name]}:{service['ports'][0].rpartition(':')[2]}")
    for name, (machine, _) in containers.items():
        if "healthcheck" in services[name]:
            _, program, port = services[name]["healthcheck"]["test"]
            machine.run(f"{ROOT}/docker/{program}.sh {port} && ! {ROOT}/docker/{program}.sh 1")
    follow_the_tutorial(folder, services, addresses)
    setup.run(create)
    assert (folder / "network/genesis.cbor").read_bytes() == genesis


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can run processes as other users")
def test_a_visitor_signs_in_and_follows_the_tutorial_after_compose_up_alone(tmp_path):
    run_isolated(compose_up, tmp_path)
