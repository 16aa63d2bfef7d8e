"""Every TLS client accepts the same CAs and ciphers, whatever the build of Python."""

import asyncio
import ssl
import subprocess
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import grpc
import httpx
import pytest

from comity._api.bridge.drivers.http_device import HttpCommand
from comity._api.client.sender.grpc_link import target_of
from comity._api.gateway.files.storage.s3 import S3BlobStore
from comity._api.gateway.shared_storage import BucketSettings
from comity._api.runtime import proxies, tls
from comity._api.runtime.http_clients import remote_client
from comity._api.runtime.spans import _exporter
from comity._api.runtime.tls import tls_context
from tests.support.waiting import PATIENCE_S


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


class Accepting(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    folder = tmp_path_factory.mktemp("tls")
    issue(folder, "office")
    issue(folder, "stranger")
    command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout server.key -out server.pem -subj /CN=server"
    command += " -addext subjectAltName=IP:127.0.0.1 -CA office.pem -CAkey office.key"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    return folder


@pytest.fixture
def system_trusts(keys, monkeypatch):
    """Put one CA in the system's list, and unset the variables that a service does not have."""
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR", "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", "AWS_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    proxies._shared_context.cache_clear()
    yield lambda name: monkeypatch.setattr(tls, "_SYSTEM_CAS", [keys / f"{name}.pem"])
    proxies._shared_context.cache_clear()


@contextmanager
def serving(keys, cipher="ECDHE-RSA-AES128-GCM-SHA256"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers(cipher)
    context.load_cert_chain(keys / "server.pem", keys / "server.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Accepting) as listener:
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
        threading.Thread(target=listener.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"https://127.0.0.1:{listener.server_port}"
        finally:
            listener.shutdown()


def call_gateway(url):
    with remote_client(httpx.Client, url) as client:
        client.get(url)


def read_archive(url):
    proxies.open_url(urllib.request.Request(url), PATIENCE_S).close()


def open_barrier(url):
    asyncio.run(HttpCommand(url).send())


def write_to_bucket(url, ca=None):
    with closing(
        S3BlobStore(BucketSettings(url, "files", "id", "secret", ca_certificate=ca), None, pairs=False)
    ) as store:
        store.write(bytes(32), b"a file")


def export_traces(url):
    assert _exporter(url).export([]).name == "SUCCESS"


OUR_SERVERS = [call_gateway, read_archive]
OTHERS_SERVERS = [open_barrier, write_to_bucket, export_traces]
OLDER_CIPHERS = ["AES256-GCM-SHA384", "ECDHE-RSA-AES128-SHA"]


@pytest.mark.parametrize("connect", [*OUR_SERVERS, *OTHERS_SERVERS])
def test_every_client_trusts_the_systems_cas(keys, system_trusts, connect):
    system_trusts("office")
    with serving(keys) as url:
        connect(url)


@pytest.mark.parametrize("connect", [*OUR_SERVERS, open_barrier, write_to_bucket])
def test_an_unknown_ca_is_refused_with_openssls_reason(keys, system_trusts, connect):
    system_trusts("stranger")
    with serving(keys) as url, pytest.raises(Exception, match="unable to get local issuer certificate"):
        connect(url)


def test_a_buckets_own_ca_replaces_those_of_the_system(keys, system_trusts):
    system_trusts("office")
    with serving(keys) as url, pytest.raises(OSError, match="unable to get local issuer certificate"):
        write_to_bucket(url, keys / "stranger.pem")


@pytest.mark.parametrize("cipher", OLDER_CIPHERS)
@pytest.mark.parametrize("connect", OTHERS_SERVERS)
def test_other_makers_servers_may_have_older_ciphers(keys, system_trusts, connect, cipher):
    system_trusts("office")
    with serving(keys, cipher) as url:
        connect(url)


@pytest.mark.parametrize("cipher", OLDER_CIPHERS)
@pytest.mark.parametrize("connect", OUR_SERVERS)
def test_a_gateway_with_only_older_ciphers_is_refused(keys, system_trusts, connect, cipher):
    system_trusts("office")
    with serving(keys, cipher) as url, pytest.raises(Exception, match="HANDSHAKE_FAILURE"):
        connect(url)


@pytest.mark.parametrize(("ca", "status"), [("office", "UNIMPLEMENTED"), ("stranger", "UNAVAILABLE")])
def test_a_device_that_sends_over_grpc_trusts_the_systems_cas(keys, system_trusts, ca, status):
    system_trusts(ca)
    pair = (keys / "server.key").read_bytes(), (keys / "server.pem").read_bytes()
    server = grpc.server(ThreadPoolExecutor(1))
    port = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([pair]))
    server.start()
    try:
        with (
            grpc.secure_channel(*target_of(f"grpcs://127.0.0.1:{port}"), options=proxies.WITHOUT_PROXY) as channel,
            pytest.raises(grpc.RpcError) as failure,
        ):
            channel.unary_unary("/no/method")(b"", timeout=PATIENCE_S)
    finally:
        server.stop(0).wait()
    assert failure.value.code().name == status


@pytest.mark.parametrize("load", [tls_context, tls.default_cas_pem])
@pytest.mark.parametrize("variable", ["SSL_CERT_FILE", "SSL_CERT_DIR"])
def test_a_variable_that_names_nothing_is_an_error_and_not_the_usual_cas(monkeypatch, tmp_path, variable, load):
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.setenv(variable, str(tmp_path / "absent"))
    with pytest.raises(FileNotFoundError, match="absent"):
        load()


def test_grpc_does_not_fall_back_on_its_own_cas_for_an_empty_folder(monkeypatch, tmp_path):
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))
    with pytest.raises(FileNotFoundError, match="no CA"):
        tls.default_cas_pem()
