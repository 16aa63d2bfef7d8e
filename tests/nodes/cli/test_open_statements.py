"""`comity sign` and `comity submit` publish parties and prices only with `--open`."""

import json
from pathlib import Path

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import CTI_BYTES, parse_statement, sign_statement
from comity._nodes.cli import participant
from comity._nodes.exit_status import EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts import corridor as c

WHO = "kz/declarant/astyk"
LODGING = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content()}
SIGN = ("sign", "--key", "k", "--as", WHO, "--kind", "declaration.lodge", "--about", c.UCR, "--payload", "p.json")
SUBMIT = ("submit", "s.cose", "--gateway", "http://127.0.0.1:1")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("k").write_bytes(PrivateKey.generate().to_pem())
    Path("p.json").write_text(json.dumps(LODGING))


@pytest.fixture
def sent(monkeypatch):
    """The statements that `submit` hands to the gateway's client."""
    raws = []

    def send_all(_client, statements, **_):
        raws.extend(statements)
        raise SystemExit(EXIT_OK)

    monkeypatch.setattr(participant, "send_all", send_all)
    return raws


def signed(kind, payload):
    key = PrivateKey.generate()
    return sign_statement(key, kind=kind, iss=WHO, sub=c.UCR, iat_s=1, cti=bytes(CTI_BYTES), payload=payload).raw


def test_sign_refuses_readable_parties():
    result = run_command(*SIGN, "--out", "s.cose")
    assert result.exit_code == EXIT_USAGE
    assert "consignor, consignee" in result.stderr
    assert "--open" in result.stderr
    assert not Path("s.cose").exists()


def test_sign_takes_them_with_the_option():
    run_command(*SIGN, "--open", "--out", "s.cose", status=EXIT_OK)
    assert parse_statement(Path("s.cose").read_bytes()).payload == LODGING


def test_submit_sends_nothing_if_one_statement_has_readable_parties(sent):
    Path("s.cose").write_bytes(signed("declaration.register", {}) + signed("declaration.lodge", LODGING))
    result = run_command(*SUBMIT)
    assert result.exit_code == EXIT_USAGE
    assert "--open" in result.stderr
    assert sent == []


def test_submit_sends_them_with_the_option(sent):
    Path("s.cose").write_bytes(raw := signed("declaration.lodge", LODGING))
    run_command(*SUBMIT, "--open", status=EXIT_OK)
    assert sent == [raw]


@pytest.mark.parametrize("content", ["text", {"goods": 7}, {"goods": [7], "documents": 7}])
def test_submit_leaves_a_malformed_content_to_the_gateway(sent, content):
    Path("s.cose").write_bytes(raw := signed("declaration.lodge", {"content": content}))
    run_command(*SUBMIT, status=EXIT_OK)
    assert sent == [raw]
