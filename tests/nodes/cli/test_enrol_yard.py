"""`comity enrol` asks whether a terminal is a yard or a customs lane, and warns of a yard named like customs."""

from contextlib import nullcontext

import pytest

from comity._contracts.queries.signing_warnings import YARD_NAMED_LIKE_CUSTOMS
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import parse_statement
from comity._nodes.cli import enrol_list, enrol_terminal, participant, sending, trial
from tests.support.commands import run_command
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.signed_chain import signing_key

REGISTRAR = "kz-kgd/registrar"
PLACE = "KZ/ELEVATOR-7@46700000,82700000"


@pytest.fixture
def gateway(monkeypatch):
    monkeypatch.setattr("tests.support.harnesses.local_gateway.key_of", signing_key)
    with local_gateway("kz-kgd", IndexedPost(NEWEST_ESCORT)) as gateway:
        gateway.officer = REGISTRAR
        yield gateway


@pytest.fixture
def enrol(gateway, tmp_path, monkeypatch):
    """Return a function that runs the command against the gateway's trials, and returns its result and what it sent."""
    sent = []
    for module in (participant, enrol_list):
        monkeypatch.setattr(module, "open_client", lambda *_: nullcontext(gateway.client()))
    monkeypatch.setattr(participant, "send_one", lambda _, raw: sent.append(raw))
    monkeypatch.setattr(participant, "show_receipt", lambda *_: None)
    monkeypatch.setattr(enrol_list, "sign_and_send", lambda *given: [sent.append(each) or {} for each in given[-1]])
    monkeypatch.setattr("comity._nodes.cli.connection._gateway_status", lambda: None)
    run_command("keys", "new", tmp_path / "key")

    def run(name, step, is_list=False, answer=None, post=PLACE, more=()):
        monkeypatch.setattr(enrol_terminal, "is_interactive", lambda: answer is not None)
        (tmp_path / "list.csv").write_text(f"id,key\n{name},{PrivateKey.generate().public.cose_key.hex()}")
        whom = ["--participant", name, "--public-key", tmp_path / "key.pub"]
        if is_list:
            whom = ["--list", tmp_path / "list.csv"]
        signer = ["--gateway=http://127.0.0.1", "--as", REGISTRAR, "--key", tmp_path / "key"]
        options = [f"--{name}={value}" for name, value in (("step", step), ("post", post)) if value]
        return run_command("enrol", *signer, *whom, "--role=terminal", *options, *more, input=answer), sent

    return run


@pytest.mark.parametrize("is_list", [False, True])
@pytest.mark.parametrize(
    ("name", "step", "is_warned"),
    [("kz-kgd/yard-9", "load", True), ("kz/yard-9", "load", False), ("kz-kgd/lane-9", "offer", False)],
)
def test_a_script_is_warned_only_of_a_yard_under_the_authoritys_name(enrol, is_list, name, step, is_warned):
    result, sent = enrol(name, step, is_list)

    assert (YARD_NAMED_LIKE_CUSTOMS in result.stderr) == is_warned
    assert len(sent) == 1


@pytest.mark.parametrize("is_list", [False, True])
def test_a_person_can_decline_before_the_id_is_on_the_ledger(enrol, is_list):
    result, sent = enrol("kz-kgd/yard-9", "load", is_list, answer="n")

    assert result.exit_code == 1
    assert sent == []


def test_a_terminal_that_becomes_a_yard_is_warned_of_too(gateway):
    enrolment = {
        "roles": ["terminal"],
        "steps": ["control"],
        "post": PLACE,
        "key": {"hex": PrivateKey.generate().public.cose_key.hex()},
    }
    payloads = {"registry.enrol": enrolment, "registry.assign_steps": {"steps": ["load"], "reason": "a yard"}}
    statements = [{"kind": kind, "subject": "kz-kgd/yard-9", "payload": payload} for kind, payload in payloads.items()]

    results = gateway.ask("trials", REGISTRAR, "POST", json={"statements": statements})["results"]

    assert [each["warnings"] for each in results] == [[], [YARD_NAMED_LIKE_CUSTOMS]]


@pytest.mark.parametrize("is_list", [False, True])
@pytest.mark.parametrize(("step", "post"), [("", ""), ("load", ""), ("load", "KZ/BAKHTY@46672000,82735000")])
def test_a_terminal_without_steps_or_a_yard_without_its_own_place_is_not_signed(enrol, is_list, step, post):
    result, sent = enrol("kz/yard-9", step, is_list, post=post)

    assert result.exit_code == 2
    assert "KZ/ELEVATOR-7@" in result.stderr or "a yard or a customs lane?" in result.stderr
    assert sent == []


@pytest.mark.parametrize("is_list", [False, True])
def test_steps_are_required_before_a_terminal_unless_that_would_stop_another(enrol, gateway, monkeypatch, is_list):
    signed = []
    monkeypatch.setattr(enrol_terminal, "send_one", lambda _, raw: signed.append(parse_statement(raw).kind))

    enrol("kz/yard-8", "load", is_list)
    assert signed == []

    gateway.border.do("registry.assign_steps", REGISTRAR, gateway.terminal, {"steps": ["offer"], "reason": "a lane"})
    enrol("kz/yard-9", "load", is_list)
    assert signed == ["registry.require_steps"]


def test_an_inland_terminal_that_is_refused_a_step_of_customs_is_not_advised_to_take_it(enrol):
    result, sent = enrol("kz/yard-9", "accept")

    assert result.exit_code == 2
    assert "--step accept" not in result.stderr
    assert "an id that begins with your authority's name" in result.stderr
    assert sent == []


@pytest.mark.parametrize(("step", "post"), [("", ""), ("load", ""), ("accept", PLACE)])
def test_a_dry_run_refuses_the_terminals_that_the_command_refuses(enrol, gateway, monkeypatch, step, post):
    monkeypatch.setattr(participant, "send_one", sending.send_one)
    monkeypatch.setattr(trial, "open_client", lambda *_: nullcontext(gateway.client()))

    result, _ = enrol("kz/yard-9", step, post=post, more=["--dry-run"])

    assert result.exit_code == 1
    assert "the ledger would reject this" in result.stdout
