"""Outside a rehearsal, a gateway adds evidence to certificates only if its operator says so."""

import tomllib

import pytest

from comity._nodes.config import load_gateway_config
from tests.nodes.setup.installation.desk_support import MACHINES, apply, founded_desk
from tests.nodes.setup.provisioning.node_folders_support import storage_tables
from tests.support.commands import run_command

SECOND = '[gateways.ru-fts-gateway-2]\nmachine = "region"\n'


@pytest.fixture
def desk(tmp_path, monkeypatch):
    founded_desk(tmp_path, monkeypatch)
    apply()


def settings():
    files = sorted(MACHINES.rglob("gateway.toml"))
    return [tomllib.loads(file.read_text()).get("certificate_evidence", False) for file in files]


def test_a_network_in_one_place_has_it_and_says_so(tmp_path):
    sides = ("--authority", "kz-kgd:KZ", "--authority", "cn-gacc:CN")
    made = run_command("network", "init", tmp_path / "net", "--origin", "comity.example/x", *sides, status=0)
    assert "certificate_evidence = true" in made.output
    assert [load_gateway_config(file).certificate_evidence for file in tmp_path.rglob("gateway.toml")] == [True] * 2


def test_every_gateway_of_an_installation_needs_the_operators_word(desk):
    assert settings() == [False]
    apply("-gateway-1]\n", "-gateway-1]\ncertificate_evidence = true\n")
    assert settings() == [True]
    storage = "".join(storage_tables(f"gateways.ru-fts-gateway-{number}.") for number in (1, 2))
    assert "off at ru-fts-gateway-2" in apply("[lanes.yard]", f"{SECOND}{storage}[lanes.yard]")
    assert settings() == [True, False]
    assert "off at" not in apply(SECOND, f"{SECOND}certificate_evidence = true\n")
    assert settings() == [True, True]
