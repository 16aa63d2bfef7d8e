"""Reasons for an unreachable node, derived from real gRPC errors, whose texts are not a stable interface."""

import contextlib
import datetime
import socket
from collections.abc import AsyncIterator
from typing import Any

import grpc
import pytest
import structlog

from comity._api.runtime.connection_errors import (
    LOG_INTERVAL_S,
    MAX_REASON_CHARS,
    ReachabilityTracker,
    detail_of,
    explain_connection_error,
)
from comity._api.runtime.proxies import WITHOUT_PROXY
from comity._nodes.validator.transport.certificates import CertificateAuthority, create_authority, issue
from tests.support.waiting import PATIENCE_S

NOW = datetime.datetime.now(datetime.UTC)


@pytest.fixture(scope="module")
def ca() -> CertificateAuthority:
    return create_authority("kz-kgd", "KZ", NOW - datetime.timedelta(days=4000))


async def why(target: str, ca: CertificateAuthority, name: str = "kz-kgd-1") -> str:
    certificate, key = issue(ca, name, NOW)
    credentials = grpc.ssl_channel_credentials(ca.certificate_pem, key, certificate)
    options = [*WITHOUT_PROXY, ("grpc.ssl_target_name_override", name), ("grpc.use_local_subchannel_pool", 1)]
    async with grpc.aio.secure_channel(target, credentials, options=options) as channel:
        ask: Any = channel.unary_unary("/a/b")
        with pytest.raises(grpc.aio.AioRpcError) as error:
            await ask(b"", timeout=PATIENCE_S)
    assert str(target) not in explain_connection_error(detail_of(error.value))
    return explain_connection_error(detail_of(error.value))


@contextlib.asynccontextmanager
async def answering(ca: CertificateAuthority, name: str, since: datetime.datetime) -> AsyncIterator[str]:
    """A node with a certificate of a CA."""
    certificate, key = issue(ca, name, since)
    server = grpc.aio.server()
    credentials = grpc.ssl_server_credentials([(key, certificate)], ca.certificate_pem, True)
    port = server.add_secure_port("127.0.0.1:0", credentials)
    await server.start()
    yield f"127.0.0.1:{port}"
    await server.stop(None)


async def test_a_closed_port_and_an_unknown_host_name_are_reported(ca: CertificateAuthority) -> None:
    with socket.create_server(("127.0.0.1", 0)) as closed:
        target = f"127.0.0.1:{closed.getsockname()[1]}"
    assert "nothing listens" in await why(target, ca)
    assert await why("peer.x.invalid:7000", ca) == "its host name does not resolve"


async def test_a_peer_with_the_wrong_identity_is_reported(ca: CertificateAuthority) -> None:
    other = create_authority("kz-kgd", "KZ", NOW)
    async with answering(ca, "kz-kgd-2", NOW) as target:
        assert "a different name" in await why(target, ca)
    async with answering(other, "kz-kgd-1", NOW) as target:
        assert "not from the trusted CA" in await why(target, ca)
    async with answering(ca, "kz-kgd-1", NOW - datetime.timedelta(days=3000)) as target:
        assert await why(target, ca) == "its certificate has expired"
    plain = grpc.aio.server()
    port = plain.add_insecure_port("127.0.0.1:0")
    await plain.start()
    assert "no TLS" in await why(f"127.0.0.1:{port}", ca)
    await plain.stop(None)


async def test_a_peer_that_does_not_trust_us_is_reported(ca: CertificateAuthority) -> None:
    other = create_authority("cn-gacc", "CN", NOW)
    certificate, key = issue(ca, "kz-kgd-1", NOW)
    server = grpc.aio.server()
    port = server.add_secure_port(
        "127.0.0.1:0", grpc.ssl_server_credentials([(key, certificate)], other.certificate_pem, True)
    )
    await server.start()
    assert "does not trust this node's certificate" in await why(f"127.0.0.1:{port}", ca)
    await server.stop(None)


def test_a_reason_is_logged_when_it_is_new_and_then_once_a_minute() -> None:
    with structlog.testing.capture_logs() as lines:
        unreachable = ReachabilityTracker(structlog.get_logger())
        for second in range(int(LOG_INTERVAL_S) + 1):
            detail = "Connection refused" if second % 2 == 0 else "Deadline Exceeded"
            unreachable.failed("n", "a:1", detail, float(second))
        assert [each["detail"] for each in lines] == ["Connection refused", "Deadline Exceeded", "Connection refused"]
        unreachable.reached("n")
        assert unreachable.reasons == {}
        unreachable.failed("n", "a:1", "Connection refused", LOG_INTERVAL_S + 2)
        assert len(lines) == 4


def test_whatever_a_peer_says_is_bounded_and_does_not_fill_the_log() -> None:
    with structlog.testing.capture_logs() as lines:
        unreachable = ReachabilityTracker(structlog.get_logger())
        for number in range(100):
            unreachable.failed("n", "a:1", "", 1.0, f"{number} {'x' * 5000}")
    assert len(unreachable.reasons["n"]) == MAX_REASON_CHARS
    assert len(lines) < 10


def test_our_own_refusal_keeps_its_message() -> None:
    assert explain_connection_error("UNAUTHENTICATED: g2 is no gateway here") == "it refuses: g2 is no gateway here"
