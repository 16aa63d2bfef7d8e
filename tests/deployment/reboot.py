"""An installation under real systemd, through a reboot and a power cut.

It is the manual's example, cut down to what emulation can carry: each side has one validator and a gateway. One side
also has a lane, a connector and the backups, and is installed by `install.sh`. The other's units are enabled by hand.
"""

import json
import os
import shlex
from contextlib import chdir
from itertools import islice

import tomlkit

from tests.support.commands import run_command
from tests.support.paths import ROOT

EXAMPLES = ROOT / "docs/examples"
OURS, THEIRS = "ru-fts", "cn-gacc"
COMITY = "/opt/comity/bin/comity"
TRAFFIC = f"/opt/comity/bin/python tests/deployment/traffic.py http://127.0.10.1:8080 {OURS} /srv/{OURS}/{OURS}"
READY = "curl -fsS http://127.0.10.1:8080/readyz http://127.0.20.1:8080/readyz --fail-early"
UNITS = (
    *(
        f"comity-{kind}@{side}-{name}"
        for side in (OURS, THEIRS)
        for kind, name in (("validator", "1"), ("gateway", "gateway-1"))
    ),
    "comity-lane@exit",
    "comity-connect@system",
    f"comity-backup-archive@{OURS}-gateway-1.timer",
)
ACKNOWLEDGED_BEFORE_CUT = 10


def _small_example(side):
    settings = tomlkit.parse((EXAMPLES / f"{side}.toml").read_text()).unwrap()
    del settings["monitoring"]
    settings["machines"] = {"post": settings["machines"]["post"]}
    settings["validators"] = {f"{side}-1": {"machine": "post"}}
    if side == OURS:
        del settings["lanes"]["yard"]
        settings["connectors"]["system"]["machine"] = "post"
    else:
        del settings["lanes"], settings["connectors"]
        settings["backup"] = False
    return tomlkit.dumps(settings)


def found(folder):
    """Do both operators' work up to the folders of their machines. It needs no server, so it runs on this machine."""
    os.environ["COMITY_CONTEXTS"] = str(folder / "contexts")

    def comity(side, line):
        with chdir(folder / side):
            return run_command(*shlex.split(line), status=0)

    others = {OURS: THEIRS, THEIRS: OURS}
    for side in others:
        (folder / side).mkdir()
        (folder / side / f"{side}.toml").write_text(_small_example(side))
        comity(side, "keys new firm.key")
        comity(side, f"install apply {side}.toml")
    comity(OURS, f"network terms ../border.terms --origin comity.example/check --corridor {EXAMPLES}/corridor.toml")
    agree = {
        side: f"network agree {side} ../border.terms ../{other}/{other}/{other}.part" for side, other in others.items()
    }
    digits = {side: json.loads(comity(side, f"{agree[side]} --json").stdout)["read_out"] for side in others}
    for side, other in others.items():
        comity(side, f"{agree[side]} --fingerprint {digits[other]}")
        comity(side, f"install apply {side}.toml")


def _wait_until_running(guest):
    guest.wait_for(READY)
    guest.wait_for("; ".join(f"systemctl is-active {unit}" for unit in UNITS))


def _install(guest):
    guest.run(f"sh /srv/{OURS}/{OURS}/machines/post/install.sh")
    guest.run(f"""
        cp -r /srv/{THEIRS}/{THEIRS}/machines/post/var/lib/comity /var/lib
        mkdir -p /var/lib/comity/gateways/{THEIRS}-gateway-1/{{attachments,store-ids}}
        chown -R comity:comity /var/lib/comity/*/{THEIRS}-*
        systemctl enable --now comity-validator@{THEIRS}-1 comity-gateway@{THEIRS}-gateway-1""")


def _enrol(guest, report):
    guest.wait_for(READY)
    guest.wait_for(f"cd /srv/{OURS}; {COMITY} install apply {OURS}.toml")
    _wait_until_running(guest)
    report("install.sh starts a validator, a gateway, a lane and a connector under systemd")


def _check_reboot(guest, report):
    guest.reboot()
    _wait_until_running(guest)
    report("all return after a reboot")


def _check_power_cut(guest, report):
    acknowledged = (line for line in guest.lines(f"timeout 900 {TRAFFIC}") if line.startswith("acknowledged"))
    lines = list(islice(acknowledged, ACKNOWLEDGED_BEFORE_CUT))
    guest.cut_power()
    guest.power_on()
    _wait_until_running(guest)
    guest.run(f"printf '%s\\n' {shlex.join(lines)} >/run/acknowledged; {TRAFFIC} /run/acknowledged")
    report(f"all return after a power cut under traffic, with all {len(lines)} acknowledged statements and photos")


def check_installation(guest, report):
    _install(guest)
    _enrol(guest, report)
    _check_power_cut(guest, report)
    _check_reboot(guest, report)
    guest.run(f"systemctl start comity-backup-{{archive,attachments}}@{OURS}-gateway-1.service")
    report("both backups run")
