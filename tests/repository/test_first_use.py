"""A program imports a contract version or a format only when it needs it."""

import re
import subprocess
import sys

import pytest

from comity._contracts import catalogue
from comity._contracts.kernel.contract_validation import InvalidContract
from comity._contracts.payloads import SCHEMAS


def modules_after(program):
    """Return the modules of Comity that a new process has imported after the program."""
    listing = "import sys; print(*(name for name in sys.modules if name.startswith('comity.')))"
    done = subprocess.run([sys.executable, "-c", f"{program}\n{listing}"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return {name.removeprefix("comity._") for name in done.stdout.split()}


def test_naming_the_versions_imports_no_contract():
    found = modules_after(
        "from comity._contracts import catalogue as c; c.default_versions(); ('trip', 1) in c.CONTRACTS"
    )
    assert "contracts.catalogue" in found
    assert not [name for name in found if name.startswith(tuple(f"contracts.{n}" for n in catalogue.CONTRACT_NAMES))]


def test_the_client_imports_no_contract_version():
    found = modules_after("import comity.client")
    assert [name for name in found if re.search(r"\.v\d\w*\.contract$|escort\.rules\.", name)] == []


def test_a_payload_is_checked_without_the_earlier_versions():
    found = modules_after("from comity._contracts.payloads import SCHEMAS; SCHEMAS['escort.plan']")
    assert "contracts.escort.rules.definition" in found
    assert not found & {
        "contracts.escort.history.v1_2.contract",
        "contracts.escort.history.v3.contract",
        "contracts.examples.phytosanitary.v1",
    }


def test_each_version_can_be_the_first_that_a_program_imports():
    modules_after(
        """
import os
from comity._contracts.catalogue import CONTRACTS
for key in CONTRACTS:
    if os.fork() == 0:
        CONTRACTS[key]
        os._exit(0)
    assert os.wait()[1] == 0, key
"""
    )


def test_the_catalogue_still_behaves_as_a_dictionary():
    copy = dict(catalogue.CONTRACTS)
    assert all(key == (contract.name, contract.version) for key, contract in copy.items())
    assert catalogue.CONTRACTS == copy == catalogue.CONTRACTS.copy() == (catalogue.CONTRACTS | {})


def test_a_kind_has_the_schema_of_the_newest_version_with_that_event():
    expected = {}
    for contract in sorted(catalogue.CONTRACTS.values(), key=lambda each: each.version):
        expected |= {f"{contract.name}.{event}": schema for event, schema in contract.schemas.items()}
    assert list(SCHEMAS.items()) == list(expected.items())
    assert SCHEMAS.get("escort.fly") is SCHEMAS.get("nothing") is None


def test_a_definition_under_the_wrong_version_is_refused(monkeypatch):
    monkeypatch.setitem(catalogue._DEFINITIONS, ("trip", 9), "trip.v1:TRIP")
    with pytest.raises(InvalidContract, match="expected contract trip version 9, got trip 1"):
        catalogue._load("trip", 9)


def test_a_gateway_starts_without_the_formats_and_loads_them_for_the_first_file():
    folders = tuple(f"api.documents.formats.{name}" for name in ("r055", "r048", "decmessage", "tabular", "sps"))
    started = "import comity._api.gateway.server.serve, comity._nodes.config.gateway"
    assert [name for name in modules_after(started) if name.startswith(folders)] == []
    assert {*folders[:4]} <= modules_after(f"{started}; comity._api.documents.formats.registry.formats()")
