"""A gateway with an internal error, or with validators that hang. The application is called without sockets."""

import asyncio
import re
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import httpx
import pytest
import structlog
from structlog.testing import capture_logs

import comity
from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.grpc_service import SubmitSession
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import gateway_pb2 as wire
from comity._api.protocol.problems import type_of
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.waiting import PATIENCE_S

ALERTS = Path(comity.__file__).parents[1] / "docker" / "watch" / "alerts.yaml"
LODGED = {"content": {"envelope_sha256": bytes(32)}}


@pytest.fixture
async def gateway() -> AsyncIterator[Gateway]:
    """A gateway whose two validators are never connected."""
    endpoints = tuple(ValidatorEndpoint(f"kz-kgd-{number}", "127.0.0.1", 1) for number in (1, 2))
    gateway = Gateway(GatewayConfig("kz-kgd-gateway-1", "kz-kgd", ORIGIN, endpoints), ValidatorPool(endpoints, None))
    yield gateway
    await gateway.close()


def client_of(gateway: Gateway) -> httpx.AsyncClient:
    transport = httpx.ASGITransport(create_app(gateway), raise_app_exceptions=False)
    return httpx.AsyncClient(transport=transport, base_url="http://gateway.x.invalid")


async def test_an_internal_error_is_counted_in_the_metric_that_the_alert_uses(
    gateway: Gateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def fault() -> None:
        raise RuntimeError("a fault")

    monkeypatch.setattr(gateway.pool, "membership", fault)
    async with client_of(gateway) as client:
        answer = await client.get("/v1/membership")
    assert (answer.status_code, answer.json()["type"]) == (500, type_of("internal"))
    (read,) = re.findall(r"(?s)ComityGatewayFaults\n.*?increase\((\w+)\{(.+?)\}", ALERTS.read_text())
    name, selector = read
    counted = [line for line in (await gateway.metrics.scrape()).decode().splitlines() if line.startswith(f"{name}{{")]
    assert [line for line in counted if selector in line] == [f'{name}{{operation="getMembership",status="500"}} 1.0']


class Hanging:
    """A validator that accepts every query and never responds."""

    def __getattr__(self, name: str) -> Any:
        async def ask(*_: object, **__: object) -> None:
            await asyncio.Event().wait()

        return ask


async def test_every_wait_of_a_request_times_out_without_refusing_the_statement(gateway: Gateway, clock: Clock) -> None:
    for lane in gateway.pool.lanes:
        lane.stub = Hanging()
    raws = [signed_statement(kind="declaration.lodge", payload=LODGED).raw for _ in range(12)]
    async with asyncio.timeout(PATIENCE_S), client_of(gateway) as client:
        many = await clock.advance_until(
            client.post(
                "/v1/statements?timeout_ms=200",
                content=b"".join(raws),
                headers={"content-type": "application/cbor-seq"},
            )
        )
        one = await clock.advance_until(
            client.post("/v1/statements?timeout_ms=200", content=raws[0], headers={"content-type": "application/cose"})
        )
    assert [result["state"] for result in many.json()["results"]] == ["unavailable"] * 12
    assert (one.status_code, one.json()["type"]) == (503, type_of("validators_unreachable"))
    assert many.headers["retry-after"] == one.headers["retry-after"] == "1"


async def test_an_internal_error_on_one_streamed_statement_is_logged_and_the_rest_are_accepted(
    gateway: Gateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    raws = [signed_statement().raw for _ in range(3)]
    taken: list[bytes] = []

    async def require(signed: Any) -> None:
        if signed.raw == raws[1]:
            raise RuntimeError("a fault")

    monkeypatch.setattr(gateway, "require", require)
    monkeypatch.setattr(gateway, "submit", lambda _, raw, __: taken.append(raw))
    # A logger that an earlier test has used keeps that test's output.
    monkeypatch.setattr("comity._api.gateway.server.grpc_service.log", structlog.get_logger())
    session = SubmitSession(gateway, 100)
    with capture_logs() as logged:
        await session.take(wire.SubmitRequest(statements=raws))
    assert taken == [raws[0], raws[2]]
    (answer,) = session._outbox
    assert (answer.id, answer.state) == (gateway.id_of(raws[1]), wire.STATE_UNAVAILABLE)
    assert answer.retry_after_ms
    assert [(line["event"], line["statement"]) for line in logged] == [("statement_not_taken", answer.id.hex())]
