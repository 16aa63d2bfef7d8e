"""`comity keys`, and keys in hardware wherever a command takes one."""

import json
import sys
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

from comity._api.documents.key_files import read_public_key
from comity._api.runtime.failures import UsageError
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.installation import install_command
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.exit_status import EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.ledger.loose_keys import spelled_loosely
from tests.support.tokens import SoftToken, forget_tokens, soft_token

__all__ = ["soft_token"]


def test_a_key_is_made_checked_and_signs_in_its_token(
    soft_token: SoftToken, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    uri = soft_token.uri("officer")
    made = run_command("keys", "new", uri, "--alg", "es256", "--json")
    assert made.exit_code == EXIT_OK, made.output
    key = PublicKey.from_cose_key(Path("officer.pub").read_bytes())
    assert json.loads(made.stdout)["kid"] == key.kid.hex()
    assert run_command("keys", "new", uri).exit_code == EXIT_USAGE
    checked = json.loads(run_command("keys", "check", uri, "--json").stdout)
    assert (checked["token"], checked["kid"], checked["token_signs"]) == ("kz", key.kid.hex(), ["EdDSA", "ES256"])
    assert checked["signature_ms"] > 0
    Path("p.json").write_text(json.dumps({"kid": {"hex": key.kid.hex()}, "reason": "lost"}))
    signed = run_command(
        *("sign", "--key", uri, "--as", "kz-kgd/registrar", "--kind", "registry.suspend", "--about", "kz/truck/t-1"),
        *("--payload", "p.json", "--out", "s.cose"),
    )
    assert signed.exit_code == EXIT_OK, signed.output
    statement = parse_statement(Path("s.cose").read_bytes())
    assert statement.kid == key.kid


def test_the_public_part_of_a_key_that_another_tool_made_is_written(soft_token: SoftToken, tmp_path: Path) -> None:
    for key in (soft_token.uri("device"), tmp_path / "device.key"):
        assert run_command("keys", "new", key).exit_code == EXIT_OK
        assert run_command("keys", "show", key, "--out", tmp_path / "again.pub").exit_code == EXIT_OK
        shown = run_command("keys", "show", tmp_path / "again.pub", "--json").stdout
        assert shown == run_command("keys", "show", key, "--json").stdout
        (tmp_path / "again.pub").unlink()
    Path("device.pub").unlink()


def test_a_log_key_shows_its_line_in_a_policy(tmp_path: Path) -> None:
    for alg, status in (("eddsa", EXIT_OK), ("es256", EXIT_USAGE)):
        assert run_command("keys", "new", tmp_path / alg, "--alg", alg).exit_code == EXIT_OK
        shown = run_command("keys", "show", tmp_path / f"{alg}.pub", "--log", "comity.example/test", "--json")
        assert shown.exit_code == status, shown.output
    key = PublicKey.from_cose_key((tmp_path / "eddsa.pub").read_bytes())
    line = json.loads(
        run_command("keys", "show", tmp_path / "eddsa.pub", "--log", "comity.example/test", "--json").stdout
    )
    (log,) = parse_policy(f"{line['policy_line']}\nquorum none\n".encode()).logs
    assert (log.key.name, log.key.public_key) == ("comity.example/test", key.material)
    assert run_command("keys", "show", tmp_path / "eddsa.pub", "--log", "two words").exit_code == EXIT_USAGE


def test_a_non_canonical_public_key_is_refused_with_advice(tmp_path: Path) -> None:
    (tmp_path / "loose.pub").write_bytes(spelled_loosely(PrivateKey.generate().public))
    result = run_command("keys", "show", tmp_path / "loose.pub")
    assert (result.exit_code, "canonical form" in result.output) == (EXIT_USAGE, True)
    assert "expected the .pub file that `comity keys new` wrote" in result.output


def test_a_key_uri_in_place_of_a_pub_file_gets_advice_on_writing_one(tmp_path: Path) -> None:
    must = ("--gateway", "http://gateway.x.invalid", "--as", "kz-kgd/registrar", "--key", tmp_path / "registrar.key")
    who = ("--participant", "kz/truck/t-1", "--role", "truck", "--public-key", "pkcs11:token=truck;object=device")
    result = run_command("enrol", *must, *who)
    assert result.exit_code == 2
    assert "`comity keys show URI --out key.pub` writes one" in result.output


def test_a_pin_on_the_command_line_is_refused_and_not_repeated() -> None:
    result = run_command("keys", "check", "pkcs11:token=kz?pin-value=s3cret")
    assert (result.exit_code, "everybody on this machine" in result.output) == (EXIT_USAGE, True)
    assert "s3cret" not in result.output


def test_a_missing_token_exits_as_unavailable(soft_token: SoftToken) -> None:
    soft_token.take_away()
    forget_tokens()
    with pytest.raises(KeyUnavailable):
        run_command("keys", "check", soft_token.uri("log"))


def test_a_wrong_pin_is_a_usage_error(soft_token: SoftToken) -> None:
    soft_token.pin_file.write_text("0000")
    result = run_command("keys", "check", soft_token.uri("log"))
    assert (result.exit_code, "refused the PIN" in result.output) == (EXIT_USAGE, True), result.output


def test_a_missing_extra_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "pkcs11", None)
    result = run_command("keys", "check", "pkcs11:token=kz?module-path=/usr/lib/x.so")
    assert (result.exit_code, install_command("pkcs11") in result.output) == (EXIT_UNAVAILABLE, True), result.output


def test_a_key_in_a_file_is_checked_too(tmp_path: Path) -> None:
    run_command("keys", "new", tmp_path / "k")
    checked = run_command("keys", "check", tmp_path / "k")
    assert checked.exit_code == EXIT_OK
    assert "good_for: log, cosigner" in checked.output


@pytest.mark.parametrize("encoding", ["ascii", "utf-8-sig"])
def test_a_public_key_is_read_as_pem_but_a_private_key_is_not(tmp_path: Path, encoding: str) -> None:
    key = PrivateKey.generate()
    public = load_pem_private_key(key.to_pem(), None).public_key()
    pem = public.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
    (tmp_path / "truck.pem").write_text(pem, encoding=encoding, newline="\r\n")
    assert read_public_key(tmp_path / "truck.pem").kid == key.public.kid
    (tmp_path / "truck.key").write_bytes(key.to_pem())
    with pytest.raises(UsageError):
        read_public_key(tmp_path / "truck.key")
