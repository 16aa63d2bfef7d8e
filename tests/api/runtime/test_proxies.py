"""The environment's proxy is never used between nodes or for connections to this machine."""

import asyncio
import os
import re
import socket
import threading
import urllib.request
from collections.abc import Iterator
from types import SimpleNamespace

import httpx
import pytest
from uvicorn.middleware.proxy_headers import _TrustedHosts

from comity._api.bridge.drivers.http_device import HttpCommand
from comity._api.bridge.lane.shell.offers import try_entry_lane
from comity._api.client.failover import blocking_client_of, client_of
from comity._api.client.grpc import DeviceClient
from comity._api.client.http import AsyncClient, Client, Retry, Unreachable
from comity._api.gateway.config import ValidatorEndpoint
from comity._api.gateway.upstream.channel import channel_to
from comity._api.proto import validator_pb2 as wire
from comity._api.proto import validator_pb2_grpc as service
from comity._api.runtime.listeners import with_mapped_networks
from comity._api.runtime.proxies import is_loopback, open_url, proxy_for
from comity._nodes.cli import main
from comity._nodes.setup.doctor.gateway import _check_source
from comity._nodes.validator.transport.grpc_calls import _CHANNEL_OPTIONS
from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S

FORBIDDEN = b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


@pytest.fixture
def proxied(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[str]]:
    """What a proxy is asked for, which the whole environment names and which lets nobody through."""
    asked: list[str] = []
    listener = socket.create_server(("127.0.0.1", 0))

    def serve() -> None:
        while True:
            try:
                connection, _ = listener.accept()
            except OSError:
                return
            with connection:
                asked.append(connection.recv(4096).decode("latin-1").partition("\r\n")[0])
                connection.sendall(FORBIDDEN)

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    for name in ("http_proxy", "https_proxy", "all_proxy", "grpc_proxy"):
        monkeypatch.setenv(name, f"http://127.0.0.1:{listener.getsockname()[1]}")
        monkeypatch.delenv(name.upper(), raising=False)
    for name in ("no_proxy", "NO_PROXY", "no_grpc_proxy"):
        monkeypatch.delenv(name, raising=False)
    yield asked
    listener.shutdown(socket.SHUT_RDWR)
    listener.close()
    thread.join(PATIENCE_S)


async def test_connections_to_nodes_and_loopback_bypass_the_proxy(running: ServedGateway, proxied: list[str]) -> None:
    validator = running.validators[0]
    endpoint = ValidatorEndpoint(validator.name, "127.0.0.1", validator.port)
    async with channel_to(endpoint, None) as channel:
        await service.ValidatorStub(channel).GetStatus(wire.StatusQuery(), timeout=PATIENCE_S)
    async with AsyncClient(running.url) as client:
        assert (await client.status())["authority"] == "kz-kgd"
    async with DeviceClient([running.grpc_target]) as device:
        assert (await (await device.submit(signed_statement().raw)).committed()).index > 0
    assert proxied == []


def test_validators_talk_to_each_other_without_a_proxy() -> None:
    assert dict(_CHANNEL_OPTIONS)["grpc.enable_http_proxy"] == 0


def test_remote_hosts_use_the_proxy_of_the_environment(proxied: list[str]) -> None:
    with Client("http://gateway.x.invalid", retry=Retry(attempts=1)) as client, pytest.raises(Exception) as error:
        client.status()
    assert "http status 403 (from a proxy before the gateway?)" in str(error.value)
    with pytest.raises(urllib.request.HTTPError, match="403"):
        open_url(urllib.request.Request("http://witness.x.invalid/"), 10)
    assert proxied == ["GET http://gateway.x.invalid/v1/status HTTP/1.1", "GET http://witness.x.invalid/ HTTP/1.1"]


def test_an_ipv6_address_is_refused_before_an_invalid_tunnel_is_requested(proxied: list[str]) -> None:
    url, advice = "https://[2001:db8::5]:8443", "use a host name, or add 2001:db8::5 to no_proxy"
    with pytest.raises(OSError, match=advice):
        Client(url)
    with pytest.raises(OSError, match=advice):
        open_url(urllib.request.Request(url), 10)
    assert proxied == []


def test_a_cyrillic_name_reaches_the_proxy_in_punycode(proxied: list[str]) -> None:
    with pytest.raises(OSError, match="403"):
        open_url(urllib.request.Request("https://архив.invalid:8443/checkpoint"), 10)
    assert [line.split()[:2] for line in proxied] == [["CONNECT", "xn--80aer5aza.invalid:8443"]]


def test_loopback_downloads_bypass_the_proxy(proxied: list[str]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as closed:
        port = closed.getsockname()[1]
    with pytest.raises(OSError, match="refused"):
        open_url(urllib.request.Request(f"http://127.0.0.1:{port}/"), 10)
    with Client(f"http://localhost:{port}", retry=Retry(attempts=1)) as client, pytest.raises(Unreachable):
        client.status()
    assert proxied == []


@pytest.mark.parametrize(
    ("address", "here"),
    [
        ("http://127.0.0.1:7006", True),
        ("127.3.2.1:7006", True),
        ("https://[::1]:7006/v1", True),
        ("localhost:1", True),
        ("http://LOCALHOST", True),
        ("gateway.x.invalid:443", False),
        ("http://127.0.0.1.x.invalid", False),
        ("http://10.0.0.1@127.0.0.1/", True),
        ("http://[not an address/", False),
        ("", False),
    ],
)
def test_loopback_addresses_are_recognised(address: str, here: bool) -> None:
    assert is_loopback(address) is here


@pytest.mark.parametrize("scheme", ["socks", "socks5"])
async def test_loopback_ignores_a_socks_proxy(running, proxied, monkeypatch, scheme):
    monkeypatch.setenv("all_proxy", os.environ["all_proxy"].replace("http", scheme))  # noqa: SIM112
    Client(running.url).close()
    blocking_client_of([running.url] * 2).close()
    for count in (1, 2):
        async with client_of([running.url] * count) as client:
            assert await client.status()
    await HttpCommand(f"{running.url}/healthz", "GET").send()
    assert "it answers" in await asyncio.to_thread(try_entry_lane, f"{running.url}/healthz")
    source = SimpleNamespace(authority="kz-kgd", url=running.url, tls_context=lambda: True)
    assert "connected to" in str(await _check_source(source))
    assert proxied == []


async def test_a_lanes_equipment_ignores_an_unusable_proxy(running, proxied, monkeypatch):
    monkeypatch.setenv("http_proxy", os.environ["http_proxy"].replace("http", "socks"))
    monkeypatch.setattr("comity._api.runtime.proxies.is_loopback", lambda _: False)
    await HttpCommand(f"{running.url}/healthz", "GET").send()
    assert "it answers" in await asyncio.to_thread(try_entry_lane, f"{running.url}/healthz")


@pytest.mark.parametrize(
    ("no_proxy", "url", "is_direct"),
    [
        ("192.0.2.0/24", "http://192.0.2.9:8080/", True),
        ("192.0.2.0/24", "http://192.0.3.9/", False),
        ("a.invalid, 2001:db8::/32", "http://[2001:db8::1]/", True),
        ("[2001:db8::1]", "http://[2001:db8::1]:80/", True),
        ("*.post.invalid", "http://gateway.post.invalid/", True),
        (".post.invalid", "http://GATEWAY.post.invalid:80/", True),
        ("post.invalid", "http://outpost.invalid/", False),
        ("http://post.invalid", "http://me@post.invalid/", True),
        ("post.invalid:81", "http://post.invalid:80/", False),
        ("a.invalid,*", "http://post.invalid/", True),
        ("", "http://post.invalid/", False),
    ],
)
def test_no_proxy_takes_names_domains_and_subnets(proxied, monkeypatch, no_proxy, url, is_direct):
    monkeypatch.setenv("no_proxy", no_proxy)
    assert (proxy_for(url) is None) is is_direct


def test_only_one_module_makes_http_clients_and_only_one_binds_listeners():
    rules = {
        r"httpx\.(Async)?(Client|HTTPTransport)\(|httpx\.(get|post|put|stream|request)\(": set(),
        r"create_default_context\(|PROTOCOL_TLS_CLIENT": {"api/runtime/tls.py"},
        r"urlopen\(|build_opener\(": {"api/runtime/proxies.py"},
        r"create_server\(|start_http_server\(|socket\.socket\(": {
            "api/runtime/listeners.py",
            # These two only look for free ports.
            "nodes/demo/ports.py",
            "nodes/setup/provisioning/rehearsal_network.py",
        },
    }
    paths = [path for folder in ("api", "nodes") for path in (ROOT / folder).rglob("*.py")]
    sources = {str(path.relative_to(ROOT)): path.read_text() for path in paths}
    for pattern, allowed in rules.items():
        assert {name for name, text in sources.items() if re.search(pattern, text)} == allowed


def test_a_proxy_at_an_ipv4_address_is_trusted_on_a_socket_of_both_families():
    trusted = _TrustedHosts(with_mapped_networks(["127.0.0.1", "10.1.0.0/16", "::1"]))
    hosts = ("127.0.0.1", "::ffff:127.0.0.1", "::ffff:10.1.2.3", "::1", "::ffff:10.2.0.1", "::ffff:127.0.0.2")
    assert [host in trusted for host in hosts] == [True, True, True, True, False, False]


def test_an_unusable_proxy_is_named_only_where_it_applies(proxied, monkeypatch):
    url = "http://gateway.x.invalid"
    monkeypatch.setenv("all_proxy", os.environ["all_proxy"].replace("http://", "socks://me:secret@"))  # noqa: SIM112
    with Client(url, retry=Retry(attempts=1)) as client, pytest.raises(Exception, match="403"):
        client.status()
    monkeypatch.delenv("http_proxy")
    with pytest.raises(OSError, match="all_proxy: expected") as error:
        Client(url)
    assert "secret" not in str(error.value)
    monkeypatch.setenv("no_proxy", "x.invalid")
    Client(url).close()


def test_a_proxys_demand_for_a_login_is_named() -> None:
    proxy = httpx.MockTransport(lambda _: httpx.Response(407))
    with Client("http://gateway.x.invalid", transport=proxy) as client, pytest.raises(Exception, match="valid login"):
        client.status()


def test_a_command_explains_an_ipv6_address_behind_a_proxy_in_one_line(proxied, monkeypatch, capsys):
    monkeypatch.setattr("sys.argv", ["comity", "status", "--gateway", "https://[2001:db8:7::21]"])
    with pytest.raises(SystemExit) as ended:
        main()

    assert ended.value.code == 3
    assert re.fullmatch(r"error: .* use a host name, or add 2001:db8:7::21 to no_proxy\n", capsys.readouterr().err)
    assert proxied == []
