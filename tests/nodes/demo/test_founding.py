"""The networks that we demonstrate have the settings of a real installation."""

import contextlib
import json
import tomllib
from operator import itemgetter
from pathlib import Path

import pytest

from comity._contracts.corridors.in_force import pilot_corridor
from comity._ledger.tlog.entry import Genesis
from comity._nodes.demo import containers, run, up
from comity._nodes.demo.founding import found_network
from comity._nodes.setup.installation.settings import flatten
from tests.support.commands import run_command
from tests.support.paths import ROOT

SITE = """
authority = "{name}"
country = "{country}"
machines = {{ a = "127.0.{net}.1", b = "127.0.{net}.2", c = "127.0.{net}.3" }}
validators = {{ {name}-1.machine = "a", {name}-2.machine = "b", {name}-3.machine = "c" }}
gateways = {{ {name}-gateway-1.machine = "a" }}
"""
# Where the programs are, and how they are reached.
ADDRESSES = {"listen", "peers", "validators", "watched", "sources", "public_tls", "plaintext"}
PILOT = ROOT / "contracts/corridors/pilot.toml"


def settings_in(folder):
    """Return the genesis record's rules, and the files of Kazakhstan's first validator and gateway."""
    genesis = Genesis.decode(next(folder.rglob("genesis.cbor")).read_bytes())
    settings = {"parameters": genesis.parameters, "contracts": genesis.contracts}
    for name in ("kz-kgd-1/validator.toml", "kz-kgd-gateway-1/gateway.toml"):
        values = flatten(tomllib.loads(next(folder.rglob(name)).read_text()), (Path(name).stem,))
        settings |= {".".join(path): value for path, value in values.items() if ADDRESSES.isdisjoint(path)}
    settings["gateway.watched"] = [each["name"] for each in values.get(("gateway", "watched"), ())]
    settings["validator.authorities"].sort(key=itemgetter("name"))
    return settings


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    with contextlib.chdir(folder := tmp_path_factory.mktemp("installed")):
        for net, (name, country) in enumerate((("kz-kgd", "KZ"), ("cn-gacc", "CN")), start=10):
            Path(f"{name}.toml").write_text(SITE.format(name=name, country=country, net=net))
            run_command("install", "apply", f"{name}.toml", status=0)
        origin = "comity.example/bakhty-baketu"
        run_command("network", "terms", "terms", "--origin", origin, "--corridor", PILOT, status=0)
        heard = json.loads(run_command("network", "agree", "cn-gacc", "terms", "kz-kgd/kz-kgd.part", "--json").stdout)
        run_command("network", "agree", "kz-kgd", "terms", "cn-gacc/cn-gacc.part", "--fingerprint", heard["read_out"])
        with pytest.MonkeyPatch.context() as patch:
            down = {"ready": False, "state": "down"}
            patch.setattr("comity._nodes.setup.installation.comparison._status", lambda *_, **__: down)
            run_command("install", "apply", "kz-kgd.toml", status=0)
    return settings_in(folder / "kz-kgd/machines")


FOUNDERS = {
    "network init": lambda folder: run_command("network", "init", folder, "--corridor", PILOT, status=0),
    "network trial": lambda folder: containers.create_trial(folder, folder.stat().st_uid),
    "demo": lambda folder: found_network(folder, run._scenario(run.DemoOptions())),
    "up": lambda folder: up._network(folder, up.pilot_scenario()),
}


@pytest.mark.parametrize("founder", FOUNDERS)
def test_a_founder_has_the_settings_of_an_installation_that_chooses_nothing(founder, installed, tmp_path):
    FOUNDERS[founder](tmp_path)

    assert settings_in(tmp_path) == installed
    assert installed["gateway.attachments.envelope_keys"] == ["envelope.key"]
    assert installed["parameters"]["corridor"] == pilot_corridor().text()
