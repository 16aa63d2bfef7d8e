"""The S3 client talks only to the configured endpoint, with the configured key."""

import socket
import ssl
import subprocess
import threading
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import pytest

from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.s3 import S3BlobStore, _session
from comity._api.gateway.shared_storage import BucketSettings
from comity._ledger.errors import Misuse
from comity._nodes.config import ConfigError, load_gateway_config
from comity._nodes.setup.doctor.shared_storage import _check_lifecycle_rules
from comity._nodes.setup.provisioning.rehearsal_network import init_network

TABLES = """
[attachments.database]
address = "postgresql://comity@127.0.0.1/comity"

[attachments.bucket]
endpoint = "http://127.0.0.1:9000"
name = "files"
region = "us-east-1"
access_key = "gateways"
secret_key_file = "bucket-secret.key"
"""


@contextmanager
def serving(status, headers, note=lambda request: request.headers.get("Authorization"), body=b"", tls=None):
    """Yield the URL of a server that always gives one response, and a `note` of each request."""
    seen = []

    class Handler(BaseHTTPRequestHandler):
        def respond(self):
            seen.append(note(self))
            self.send_response(status)
            for name, value in (headers | {"Content-Length": str(len(body))}).items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_HEAD = do_PUT = respond

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}", seen
        finally:
            server.shutdown()


@pytest.mark.parametrize("status", [403, 301])
def test_neither_the_environment_nor_a_redirect_leads_to_another_server(monkeypatch, status):
    resolve = socket.getaddrinfo

    def only_loopback(host, *arguments):
        if host != "127.0.0.1":
            pytest.fail(f"the client wanted to reach {host}")
        return resolve(host, *arguments)

    monkeypatch.setattr(socket, "getaddrinfo", only_loopback)
    with (
        serving(404, {}) as (other, strays),
        serving(status, {"Location": other, "x-amz-bucket-region": "eu-west-1"}) as (endpoint, seen),
    ):
        _session.cache_clear()  # so that it is made in this environment
        for name in ("AWS_ENDPOINT_URL", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "AWS_CONTAINER_CREDENTIALS_FULL_URI"):
            monkeypatch.setenv(name, other)
        for name, value in {"http_proxy": other, "no_proxy": "", "AWS_DEFAULTS_MODE": "auto"}.items():
            monkeypatch.setenv(name, value)
        settings = BucketSettings(endpoint, "files", "gateways", "secret")
        with closing(S3BlobStore(settings, None)) as blobs, pytest.raises(StorageUnavailable):
            blobs.identity()
    assert strays == []
    assert {each.partition("/")[0] for each in seen} == {"AWS4-HMAC-SHA256 Credential=gateways"}


@pytest.mark.parametrize(
    ("addressing", "url"), [("path", "http://localhost:{}/files/"), ("virtual", "http://files.localhost:{}/")]
)
def test_the_bucket_is_named_in_the_host_or_the_path_and_reached_through_the_proxy(addressing, url):
    with serving(403, {}) as (endpoint, direct), serving(403, {}, lambda request: request.path) as (proxy, seen):
        port = endpoint.rpartition(":")[2]
        settings = BucketSettings(
            f"http://localhost:{port}", "files", "gateways", "secret", addressing=addressing, proxy=proxy
        )
        with closing(S3BlobStore(settings, None)) as blobs, pytest.raises(StorageUnavailable, match="403"):
            blobs.identity()
    assert (direct, seen) == ([], [f"{url.format(port)}comity-identity"])


@pytest.mark.parametrize("gap", ["endpoint", "region", "access_key", "secret_key"])
def test_no_setting_is_left_to_the_defaults_of_the_client(gap):
    whole = {"endpoint": "http://127.0.0.1:9000", "name": "files", "access_key": "gateways", "secret_key": "secret"}
    with pytest.raises(Misuse):
        BucketSettings(**whole | {gap: ""})


def test_a_faulty_setting_is_named_and_no_secret_is_repeated(tmp_path):
    network = init_network(
        tmp_path / "net", origin="comity.example/t", authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    )
    path = network.gateways[0].config
    text = path.read_text() + TABLES
    path.with_name("bucket-secret.key").write_text("hunter2\n")
    path.with_name("empty.key").write_text("\n")
    for key, good, bad in [
        ("endpoint", 'endpoint = "http://127.0.0.1:9000"', ""),
        ("endpoint", "http://127.0.0.1:9000", ""),
        ("endpoint", "http://127.0.0.1:9000", "http://s3.example"),
        ("endpoint", "http://127.0.0.1:9000", "https://s3_1.example"),
        ("endpoint", "http://127.0.0.1:9000", "http://gateways:hunter2@127.0.0.1:9000"),
        ("addressing", "region =", 'addressing = "virtual"\nregion ='),
        ("proxy", "region =", 'proxy = "http://proxy.example:3128"\nregion ='),
        ("proxy", "region =", 'proxy = "http://gateways:hunter2@127.0.0.1:3128"\nregion ='),
        ("region", "us-east-1", "us east"),
        ("access_key", '"gateways"\nsecret', '""\nsecret'),
        ("secret_key_file", "bucket-secret.key", "empty.key"),
        ("address", "comity@127.0.0.1", "comity:hunter2@127.0.0.1"),
        ("address", "comity@127.0.0.1", "comity@db.example"),
    ]:
        path.write_text(text.replace(good, bad))
        with pytest.raises(ConfigError, match=key) as refused:
            load_gateway_config(path)
        assert "hunter2" not in str(refused.value)


def bucket_at(endpoint):
    return closing(S3BlobStore(BucketSettings(endpoint, "files", "gateways", "secret"), None, pairs=False))


def test_a_store_may_answer_with_the_whole_object_only_if_the_range_ends_past_it():
    with serving(200, {}, body=b"0123456789") as (endpoint, _), bucket_at(endpoint) as blobs:
        parts = [blobs.read(bytes(32), offset, length) for offset, length in ((0, 20), (6, 5), (12, 5))]
        assert parts == [(b"0123456789", 10), (b"6789", 10), (b"", 10)]
        with pytest.raises(StorageUnavailable, match="ignored the range"):
            blobs.read(bytes(32), 2, 5)


def test_the_environments_profile_is_ignored(monkeypatch):
    monkeypatch.setenv("AWS_PROFILE", "backups")
    _session.cache_clear()
    with serving(200, {}, body=b"ours") as (endpoint, _), bucket_at(endpoint) as blobs:
        assert blobs.identity() == "ours"


def test_the_systems_cas_are_trusted_and_no_others(tmp_path, monkeypatch):
    certificate, key = tmp_path / "ca.pem", tmp_path / "ca.key"
    command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=store -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*command.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    with serving(200, {}, body=b"ours", tls=tls) as (endpoint, _):
        with bucket_at(endpoint) as blobs, pytest.raises(StorageUnavailable, match="CERTIFICATE_VERIFY_FAILED"):
            blobs.identity()
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))  # where OpenSSL finds the system's CAs
        with bucket_at(endpoint) as blobs:
            assert blobs.identity() == "ours"


@pytest.mark.parametrize(
    ("storage_class", "prefix", "verdict"),
    [("GLACIER", "", "warning"), ("ColdArchive", "", "warning"), ("GLACIER_IR", "", "ok"), ("GLACIER", "logs/", "ok")],
)
def test_the_doctor_warns_of_a_rule_that_archives_the_files(storage_class, prefix, verdict):
    transition = f"<Transition><Days>90</Days><StorageClass>{storage_class}</StorageClass></Transition>"
    rule = f"<Rule><Status>Enabled</Status><Filter><Prefix>{prefix}</Prefix></Filter>{transition}</Rule>"
    body = f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode()
    with serving(200, {}, body=body) as (endpoint, _), bucket_at(endpoint) as blobs:
        assert _check_lifecycle_rules(SimpleNamespace(blobs=blobs)).verdict == verdict
