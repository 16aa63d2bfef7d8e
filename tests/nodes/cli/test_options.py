"""Options that are only passed on must reach the code that uses them."""

import json
from pathlib import Path
from typing import Any

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement, parse_statement
from comity._nodes.cli import connection
from comity._nodes.cli import participant as participant_commands
from comity._nodes.cli.registrar import governance as governance_commands
from comity._nodes.config import Address, load_validator_config
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.formats.wco import lodged

GATEWAY = "http://127.0.0.1:1"


class Taking:
    """A mock gateway that accepts everything and has one parameter."""

    def __init__(self) -> None:
        self.taken: list[Statement] = []

    def __enter__(self) -> Taking:
        return self

    def __exit__(self, *_: object) -> None:
        return None

    def submit(self, raw: bytes, *, wait: str) -> object:
        self.taken.append(parse_statement(raw))
        return wait

    def status(self) -> dict[str, Any]:
        return {"genesis_sha256": "ab" * 32}

    def parameters(self) -> dict[str, Any]:
        return {"parameters": [{"name": "offer_lapse_s", "value": 1_800}]}


@pytest.fixture
def gateway(monkeypatch: pytest.MonkeyPatch) -> Taking:
    taking = Taking()
    for commands in (connection, participant_commands, governance_commands):
        monkeypatch.setattr(commands, "open_client", lambda *_: taking)
        monkeypatch.setattr(commands, "show_receipt", lambda *_: None)
    return taking


@pytest.fixture
def registrar(tmp_path: Path) -> list[str]:
    (tmp_path / "registrar.key").write_bytes(PrivateKey.generate().to_pem())
    (tmp_path / "truck.pub").write_bytes(PrivateKey.generate().public.cose_key)
    return ["--gateway", GATEWAY, "--key", str(tmp_path / "registrar.key"), "--as", "kz-kgd/registrar"]


def test_the_validity_period_of_a_key_is_signed_with_its_enrolment(
    gateway: Taking, registrar: list[str], tmp_path: Path
) -> None:
    enrol: list[str | Path] = [
        "enrol",
        *registrar,
        "--participant",
        "kz/truck/t-1",
        "--public-key",
        tmp_path / "truck.pub",
        "--role",
        "truck",
    ]
    window = ["--valid-from", "2023-11-14T22:13:20Z", "--valid-until", "2027-01-15T08:00:00Z"]
    for options, expected in (
        (window, {"valid_from_ms": 1_700_000_000_000, "valid_until_ms": 1_800_000_000_000}),
        (window[:2], {"valid_from_ms": 1_700_000_000_000}),
        (window[2:], {"valid_until_ms": 1_800_000_000_000}),
        ([], {}),
    ):
        result = run_command(*enrol, *options)
        assert result.exit_code == EXIT_OK, result.output
        payload = gateway.taken[-1].payload
        assert {name: value for name, value in payload.items() if str(name).startswith("valid_")} == expected


def test_the_height_of_a_proposal_is_signed_with_it(gateway: Taking, registrar: list[str]) -> None:
    propose = ["governance", "propose", "kz-kgd/1", *registrar, "--title", "t", "--parameter", "offer_lapse_s=60"]
    assert run_command(*propose).exit_code == EXIT_OK
    assert "height" not in gateway.taken[-1].payload
    assert run_command(*propose, "--height", "4711").exit_code == EXIT_OK
    assert gateway.taken[-1].payload["height"] == 4711
    assert run_command(*propose, "--height", "0").exit_code == EXIT_USAGE


def test_an_overlap_without_a_replaced_key_is_a_usage_error(gateway: Taking, registrar: list[str]) -> None:
    propose = ["governance", "propose", "kz-kgd/1", *registrar, "--title", "t", "--parameter", "offer_lapse_s=60"]
    result = run_command(*propose, "--overlap", "60")
    assert (result.exit_code, "expected --registrar-key, --log-key or --ca" in result.output) == (EXIT_USAGE, True)
    assert gateway.taken == []


def test_a_new_ca_without_an_overlap_is_a_usage_error(gateway: Taking, registrar: list[str], tmp_path: Path) -> None:
    propose = ["governance", "propose", "kz-kgd/1", *registrar, "--title", "t", "--ca", f"kz-kgd={tmp_path}/ca.pem"]
    for options in ((), ("--overlap", "0")):
        result = run_command(*propose, *options)
        assert (result.exit_code, "expected --overlap with it" in result.output) == (EXIT_USAGE, True)
    assert gateway.taken == []


def test_the_carrier_of_an_imported_declaration_is_in_its_payload(tmp_path: Path) -> None:
    (tmp_path / "wheat.xml").write_bytes(lodged())
    sides = ("--home", "kz-kgd", "--partner", "cn-gacc")
    for options, carrier in (((), None), (("--carrier", "kz/carrier/nomad"), "kz/carrier/nomad")):
        result = run_command("import", tmp_path / "wheat.xml", *sides, *options, "--json")
        assert result.exit_code == EXIT_OK, result.output
        (report,) = json.loads(result.stdout)["documents"]
        assert report["payload"].get("carrier") == carrier
    wrong = run_command("import", tmp_path / "wheat.xml", *sides, "--carrier", "NO/PARTICIPANT ID")
    assert wrong.exit_code == EXIT_FAILED


def test_nodes_have_separate_listen_and_public_addresses(tmp_path: Path) -> None:
    made = run_command(
        "network", "init", tmp_path / "net", "--host", "127.0.0.2", "--listen-host", "127.0.0.3", "--validators", "1"
    )
    assert made.exit_code == EXIT_OK, made.output
    for name, other in (("kz-kgd-1", "cn-gacc-1"), ("cn-gacc-1", "kz-kgd-1")):
        config = load_validator_config(tmp_path / "net" / "validators" / name / "validator.toml")
        assert {config.peer_address.host, config.service_address.host} == {"127.0.0.3"}
        assert [(peer.name, peer.address.host) for peer in config.peers] == [(other, "127.0.0.2")]


def test_a_new_validator_uses_the_given_listen_address_and_like_address(tmp_path: Path) -> None:
    assert (
        run_command("network", "init", tmp_path / "net", "--listen-host", "0.0.0.0", "--validators", "1").exit_code
        == EXIT_OK
    )
    like = tmp_path / "net" / "validators" / "kz-kgd-1" / "validator.toml"
    options: list[str | Path] = [
        "--name",
        "kz-kgd-2",
        "--like",
        like,
        "--ca",
        tmp_path / "net" / "authorities" / "kz-kgd",
    ]
    # The existing validator listens on all addresses, so its configuration does not show where to reach it.
    unsaid = run_command("validator", "init", tmp_path / "a", *options)
    assert (unsaid.exit_code, "expected the address" in unsaid.output) == (EXIT_USAGE, True)
    where = ["--like-address", "127.0.0.9:7000", "--host", "127.0.0.8", "--listen-host", "127.0.0.7"]
    made = run_command("validator", "init", tmp_path / "b", *options, *where)
    assert made.exit_code == EXIT_OK, made.output
    config = load_validator_config(tmp_path / "b" / "validator.toml")
    assert config.peer_address.host == "127.0.0.7"
    assert {peer.name: peer.address for peer in config.peers}["kz-kgd-1"] == Address("127.0.0.9", 7000)
    assert "127.0.0.8:" in (tmp_path / "b" / "member").read_text()
    assert (
        run_command("validator", "init", tmp_path / "c", *options, "--like-address", "nowhere").exit_code == EXIT_USAGE
    )
