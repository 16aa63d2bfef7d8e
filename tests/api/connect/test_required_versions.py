"""On a ledger that lacks the required contract versions, a connector keeps its inputs until their activation."""

import json

import pytest

from comity._api.connect.inputs.inbox import Inbox
from tests.api.connect.inputs.office_support import open_office, reference
from tests.support.commands import run_command
from tests.support.harnesses.connector_network import CN, EXAMPLES, KZ, TRADER, ConnectorNetwork
from tests.support.waiting import wait_until

INBOX = f'[in.system]\nfolder = "in"\nsettle_s = 0\ndeclarants = {{ "*" = "{TRADER}" }}\n'
WHEAT = (EXAMPLES / "wheat-r055.xml").read_bytes()
REFUSAL = "must first activate trip 3"


def signing_as(world, who, side):
    return "--as", who, "--key", world.key(who), "--gateway", world.urls[side]


def activate(world):
    proposal = ("kz-kgd/versions", "--title", "versions", "--contract", "trip=3", "--release", "0.13.0")
    run_command("governance", "propose", *proposal, *signing_as(world, f"{KZ}/registrar", KZ), status=0)
    world.seen_everywhere(world.size() - 1)
    run_command("governance", "approve", proposal[0], *signing_as(world, f"{CN}/registrar", CN), status=0)
    # The change takes effect with a later block.
    for number in range(3):
        world.say(
            "registry.describe", f"{KZ}/registrar", TRADER, {"description": f"Agro {number}", "reason": "renamed"}
        )


def waiting_messages(connector):
    found = json.loads(connector.command("status", "--json", status=None).stdout)
    return sum(each["waiting"] for each in found["channels"])


@pytest.mark.processes
@pytest.mark.parametrize("who", [f"{KZ}/system", TRADER])
def test_a_connector_waits_says_why_and_goes_on_after_the_activation(tmp_path, who):
    with ConnectorNetwork(tmp_path, ["trip:2"], effect_lead_blocks=1).running() as world:
        connector = world.connector(tmp_path / "connector", who, INBOX, settings="patience_hours = 0")
        connector.drop("wheat.xml", WHEAT)
        size = world.size()
        assert REFUSAL in connector.command("run", "--dry-run").output
        assert REFUSAL in connector.command("check", status=1).output
        with connector.in_background() as process:
            wait_until(lambda: REFUSAL in process.log_tail() and waiting_messages(connector) == 1, "the refusal")
            assert REFUSAL in connector.command("status", status=None).output
            assert world.size() == size
            activate(world)
            wait_until(lambda: waiting_messages(connector) == 0, "the lodging")
        assert connector.dead_letters("system") == {}
        assert len(list(world.client(TRADER).declarations())) == 1


@pytest.mark.processes
def test_the_command_signs_no_import_for_such_a_ledger(tmp_path):
    with ConnectorNetwork(tmp_path, ["trip:2"]).running() as world:
        signer = ("--as", TRADER, "--key", world.key(TRADER), "--policy", world.trust(KZ), "--out", tmp_path / "out")
        refused = run_command("import", EXAMPLES / "wheat-r055.xml", *signer, "--submit", world.urls[KZ], status=1)
    assert REFUSAL in refused.output
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize("was_outdated", [True, False])
def test_the_wait_for_the_activation_does_not_use_up_the_patience(tmp_path, monkeypatch, was_outdated):
    with open_office(tmp_path, monkeypatch) as office:
        office.send({"code": "ACCEPT", "reference": reference(1)})
        office.store.run("UPDATE inbox SET received_s = 0, not_before_s = 0, attempts = 9")
        if was_outdated:
            Inbox(office.store).restart_patience()
        office.work()
        assert bool(office.waiting) is was_outdated
