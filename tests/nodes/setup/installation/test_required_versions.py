"""No lane or connector gets this release before the ledger has the contract versions that it needs."""

import tarfile
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

from comity._contracts.catalogue import default_versions
from comity._contracts.release_history import current_release
from comity._nodes.config.installation import load_installation
from comity._nodes.setup.installation import plan
from comity._nodes.setup.installation.enrolments import LedgerView
from tests.nodes.setup.installation.desk_support import FILE, MACHINES, apply, contents, founded_desk

OLD_VERSIONS = default_versions() | {"escort": 10}


@pytest.fixture(autouse=True)
def desk(tmp_path, monkeypatch):
    """The connector has a machine of its own, and the lanes share one with a validator and the gateway."""
    founded_desk(tmp_path, monkeypatch)
    FILE.write_text(FILE.read_text().replace("[machines]", '[machines]\noffice = "127.0.10.4"'))
    apply('[connectors.system]\nmachine = "region"', '[connectors.system]\nmachine = "office"')
    with tarfile.open("new.tar", "w") as bundle:
        bundle.addfile(tarfile.TarInfo(f"bundle/wheels/comity-{current_release()}-py3-none-any.whl"))
    FILE.write_text(FILE.read_text().replace("# bundle =", 'bundle = "new.tar" #'))


def upgraded_machines():
    return sorted(path.parent.name for path in MACHINES.glob("*/bundle.tar"))


def apply_on_a_ledger(versions):
    registrar = mock.MagicMock()
    contracts = [{"name": name, "version": version} for name, version in versions.items()]
    registrar.client.governance.return_value = {"contracts": contracts}
    ledger = LedgerView(registrar)
    ledger.record = {}.get
    ledger.corridor = plan.corridor_of(plan._read_genesis(load_installation(FILE)).parameters)
    changes = plan.Planner(load_installation(FILE), ledger).plan()
    for step in changes.steps:
        step.run()
    return changes


def found_with_old_versions(monkeypatch):
    genesis = replace(plan._read_genesis(load_installation(FILE)), contracts=OLD_VERSIONS)
    monkeypatch.setattr(plan, "_read_genesis", lambda site: genesis)


def test_on_an_older_ledger_only_machines_without_lanes_or_connectors_are_upgraded():
    before = contents(MACHINES / "post")

    changes = apply_on_a_ledger(OLD_VERSIONS)

    assert upgraded_machines() == ["capital", "region"]
    assert contents(MACHINES / "post") == before
    assert [Path(each.split()[0]).name for each in changes.failures] == ["office", "post"]
    assert "must first activate escort 12" in changes.failures[0]


def test_after_the_activation_all_machines_are_upgraded(monkeypatch):
    found_with_old_versions(monkeypatch)

    changes = apply_on_a_ledger(default_versions())

    assert upgraded_machines() == ["capital", "office", "post", "region"]
    assert changes.failures == []


def test_without_a_gateway_an_old_network_gets_only_what_a_repair_may_need(monkeypatch):
    found_with_old_versions(monkeypatch)

    output = apply(status=3)

    assert upgraded_machines() == ["capital", "post", "region"]
    assert "office is left as it is" in output


def test_a_machine_that_has_this_release_can_be_changed_without_a_gateway(monkeypatch):
    found_with_old_versions(monkeypatch)
    apply_on_a_ledger(default_versions())

    assert "machines/office" in apply("start = {}, ", "")


def test_a_network_that_was_founded_with_the_versions_needs_no_gateway():
    apply()

    assert upgraded_machines() == ["capital", "office", "post", "region"]
