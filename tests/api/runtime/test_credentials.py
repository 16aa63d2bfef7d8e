"""A wrong certificate, key or password file is named, with its fault."""

import datetime
import os
import ssl
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization as s

from comity._api.runtime.credentials import CredentialError, read_key_pair, read_password
from comity._api.runtime.redaction import redact
from comity._nodes.config import ConfigError, load_validator_config
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.transport.certificates import certificate_der, create_authority, issue
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import make_network
from tests.support.waiting import PATIENCE_S

NOW = datetime.datetime.now(datetime.UTC)
CA = create_authority("kz-kgd", "KZ", NOW)
CERTIFICATE, KEY = issue(CA, "node", NOW)
_, OTHER_KEY = issue(CA, "other", NOW)


def key_as(encoding: s.Encoding, encryption: s.KeySerializationEncryption) -> bytes:
    return s.load_pem_private_key(KEY, None).private_bytes(encoding, s.PrivateFormat.PKCS8, encryption)


FAULTS = {
    "another key": (CERTIFICATE, OTHER_KEY, "key", "is not the key of the certificate"),
    "reversed chain": (CA.certificate_pem + CERTIFICATE, KEY, "pem", "chain in reverse order"),
    "DER certificate": (certificate_der(CERTIFICATE), KEY, "pem", "is in DER"),
    "DER key": (CERTIFICATE, key_as(s.Encoding.DER, s.NoEncryption()), "key", "is in DER"),
    "passphrase": (CERTIFICATE, key_as(s.Encoding.PEM, s.BestAvailableEncryption(b"x")), "key", "passphrase"),
    "swapped": (KEY, CERTIFICATE, "pem", "is a private key, expected a certificate"),
    "certificate twice": (CERTIFICATE, CERTIFICATE, "key", "expected a private key"),
    "cut certificate": (CERTIFICATE[:200], KEY, "pem", "is it complete"),
    "cut key": (CERTIFICATE, KEY[:100], "key", "is it complete"),
    "empty": (b"", KEY, "pem", "is empty"),
    "UTF-16": (CERTIFICATE.decode().encode("utf-16"), KEY, "pem", "UTF-16"),
}


def write_pair(folder: Path, certificate: bytes, key: bytes) -> tuple[Path, Path]:
    (folder / "certificate.pem").write_bytes(certificate)
    (folder / "certificate.key").write_bytes(key)
    return folder / "certificate.pem", folder / "certificate.key"


@pytest.mark.parametrize("fault", FAULTS)
def test_a_pair_that_openssl_refuses_is_named_with_its_fault(tmp_path: Path, fault: str) -> None:
    certificate, key, suffix, words = FAULTS[fault]
    pair = write_pair(tmp_path, certificate, key)
    with pytest.raises(ssl.SSLError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(*pair, password=b"")
    with pytest.raises(CredentialError, match=words) as raised:
        read_key_pair(*pair)
    assert raised.value.path.name == f"certificate.{suffix}"


@pytest.mark.parametrize(
    "save",
    [lambda pem: pem, lambda pem: pem.replace(b"\n", b"\r\n"), lambda pem: b"Bag Attributes\n" + pem],
    ids=["plain", "CRLF", "from PKCS #12"],
)
def test_a_pair_that_openssl_accepts_is_accepted(tmp_path: Path, save: Callable[[bytes], bytes]) -> None:
    for certificate, key in ((CERTIFICATE + CA.certificate_pem, KEY), (KEY + CERTIFICATE, KEY + CERTIFICATE)):
        pair = write_pair(tmp_path, save(certificate), save(key))
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(*pair)
        assert read_key_pair(*pair)[0][0].public_bytes(s.Encoding.PEM) == CERTIFICATE


def test_validators_and_gateways_name_the_file_and_exit_with_2(tmp_path: Path) -> None:
    network = make_network(tmp_path / "net").network
    validator, gateway = network.validators[0].config, network.gateways[0].config
    public = tmp_path / "public"
    public.mkdir()
    paths = f'certificate = "{public}/certificate.pem"\ncertificate_key = "{public}/certificate.key"\n'
    gateway.write_text(f"{gateway.read_text()}\n[public_tls]\n{paths}")
    for certificate, key, suffix, words in FAULTS.values():
        write_pair(validator.parent, certificate, key)
        with pytest.raises(ConfigError, match=f"{validator.parent}/certificate.{suffix}: .*{words}"):
            load_identity(load_validator_config(validator))
        write_pair(public, certificate, key)
        result = run_command("gateway", "run", "--config", os.fspath(gateway))
        assert result.exit_code == 2
        assert f"{public}/certificate.{suffix}: " in result.stderr
        assert words in result.stderr


@pytest.mark.processes
@pytest.mark.parametrize(
    ("key", "words"),
    [(OTHER_KEY, "certificate.key: is not the key"), (KEY, "certificate.pem: is the certificate of node")],
    ids=["key", "name"],
)
def test_a_validator_process_exits_with_2(tmp_path: Path, key: bytes, words: str) -> None:
    config = make_network(tmp_path / "net").network.validators[0].config
    write_pair(config.parent, CERTIFICATE, key)
    command = [sys.executable, "-m", "comity._nodes.cli", "validator", "run", "--config", os.fspath(config)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert (done.returncode, words in done.stderr) == (2, True)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_password_is_read_as_any_editor_saves_it(tmp_path: Path, encoding: str) -> None:
    (tmp_path / "password").write_bytes("пароль 1\r\n".encode(encoding))
    assert read_password(tmp_path / "password") == "пароль 1"


@pytest.mark.parametrize("content", [b"", b"hunter2\nhunter3\n", b"hunter2\xe9", "hunter2".encode("utf-16")])
def test_a_wrong_password_file_is_named_but_not_quoted(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "password").write_bytes(content)
    with pytest.raises(CredentialError, match="password: ") as raised:
        read_password(tmp_path / "password")
    assert "hunter" not in str(raised.value)


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("http://a:hunter2@plc: 500 for http://a:hunter2@plc", "http://a:***@plc: 500 for http://a:***@plc"),
        ("opc.tcp://gate:hun@t/er2@plc:4840", "opc.tcp://gate:***@plc:4840"),
        ("redis://:hunter2@host", "redis://:***@host"),
        ("http://relay/on?user=gate&pwd=hunter2&relay=1", "http://relay/on?user=gate&pwd=***&relay=1"),
        ("pkcs11:token=kz;object=log?pin-value=1234", "pkcs11:token=kz;object=log?pin-value=***"),
        ("http://[::1]:7006/places/KZ/BAKHTY@46,82", None),
        ("http://127.0.0.1:7006/places/KZ/BAKHTY@46,82", None),
    ],
)
def test_only_secrets_are_masked(text: str, shown: str | None) -> None:
    assert redact(text) == (shown or text)
