"""Clients accept the same CA certificates on every supported Python."""

import ssl
import subprocess
from contextlib import suppress

import pytest

from comity._api.runtime.proxies import tls_context


def issue(folder, name, issuer=None):
    """Make a certificate as a plain `openssl req -x509` does, without key usages."""
    key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key"
    signer = f"-CA {issuer}.pem -CAkey {issuer}.key" if issuer else ""
    command = f"openssl req -x509 {key} -subj /CN={name} -addext subjectAltName=DNS:{name} {signer} -out {name}.pem"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)


@pytest.fixture
def server(tmp_path):
    for name, issuer in (("root", None), ("issuing", "root"), ("gateway", "issuing"), ("other", "root")):
        issue(tmp_path, name, issuer)
    (tmp_path / "chain.pem").write_text((tmp_path / "gateway.pem").read_text() + (tmp_path / "issuing.pem").read_text())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "chain.pem", tmp_path / "gateway.key")
    return context


def handshake(client, server):
    """Return the certificate that the client has accepted."""
    up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
    dialling = client.wrap_bio(down, up, server_hostname="gateway")
    for side in (dialling, server.wrap_bio(up, down, server_side=True)) * 3:
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    return dialling.getpeercert()


@pytest.mark.parametrize("ca", ["root", "issuing"])
def test_a_root_without_key_usages_and_an_issuing_ca_alone_are_trusted(server, tmp_path, ca):
    assert handshake(tls_context(tmp_path / f"{ca}.pem"), server)["subjectAltName"] == (("DNS", "gateway"),)


def test_another_ca_of_the_same_root_is_not_trusted(server, tmp_path):
    with pytest.raises(ssl.SSLCertVerificationError):
        handshake(tls_context(tmp_path / "other.pem"), server)
