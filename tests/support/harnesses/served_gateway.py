"""A real gateway on real sockets, over fake validators that run no contract.

Use it for HTTP and gRPC themselves, and for what a gateway does when a validator fails. Every test in `tests/api` has
these fixtures.

    async def test_a_list_needs_a_token(running):
        response = await running.http.get("/v1/movements")

        assert response.status_code == 401
"""

import asyncio
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import jwt
import pytest
from fastapi import FastAPI

from comity._api.gateway.config import AttachmentLimits, GatewayConfig, RequestLimits, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server import connections, serve
from comity._api.gateway.server.http import create_app
from comity._api.gateway.server.serve import ListenAddresses, serve_gateway
from comity._api.gateway.upstream import channel
from comity._api.gateway.upstream import pool as validators_module
from comity._api.gateway.upstream import submit_streams as streams
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.runtime.logs import configure_logs
from comity._ledger.algorithms import PrivateKey
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import ORIGIN, FakeLedger, FakeValidator
from tests.support.gateway.people import enrol_people
from tests.support.waiting import PATIENCE_MS, PATIENCE_S, until

PATIENT = RequestLimits(submit_timeout_ms=PATIENCE_MS, final_timeout_ms=PATIENCE_MS, request_timeout_ms=PATIENCE_MS)


@pytest.fixture(autouse=True)
def short_times(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the gateway's pauses, which pass in real time too, and log as in production."""
    configure_logs("warning")
    monkeypatch.setattr(validators_module, "HEALTH_INTERVAL_S", 0.1)
    monkeypatch.setattr(channel, "BACKOFF_MAX_S", 0.3)


@pytest.fixture
def patient_gateway(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the fixed time-outs from firing on uvloop, whose clock cannot be stopped. `PATIENT` has the others."""
    for module, name in (
        (validators_module, "HEALTH_TIMEOUT_S"),
        (streams, "CONNECT_TIMEOUT_S"),
        (streams, "STREAMS_DOWN_TIMEOUT_S"),
        (connections, "HEAD_TIMEOUT_S"),
        (connections, "STALLED_TIMEOUT_S"),
    ):
        monkeypatch.setattr(module, name, PATIENCE_S)


@pytest.fixture
async def ledger() -> FakeLedger:
    return FakeLedger()


@pytest.fixture
async def validators(ledger: FakeLedger, clock: Clock) -> AsyncIterator[list[FakeValidator]]:
    """Two validators of one authority; the first leads. Whatever uses them runs on the stopped clock."""
    both = [FakeValidator("kz-kgd-1", ledger), FakeValidator("kz-kgd-2", ledger, leader="kz-kgd-1")]
    for validator in both:
        await validator.start()
    yield both
    for validator in both:
        await validator.stop()


async def settled(pool: ValidatorPool) -> None:
    """Wait until the pool knows every validator; until then it prefers the first to connect."""
    await until(lambda: all(lane.up and lane.status is not None for lane in pool.lanes))


@pytest.fixture
async def pool(validators: list[FakeValidator]) -> AsyncIterator[ValidatorPool]:
    endpoints = [(v.name, "127.0.0.1", v.port) for v in validators]
    pool = ValidatorPool([ValidatorEndpoint(*endpoint) for endpoint in endpoints], None)
    await pool.start()
    await settled(pool)
    yield pool
    await pool.close()


@dataclass
class ServedGateway:
    """A running gateway and its dependencies."""

    url: str
    metrics_url: str
    grpc_target: str
    ledger: FakeLedger
    validators: list[FakeValidator]
    http: httpx.AsyncClient
    people: dict[str, PrivateKey]
    gateway: Gateway

    def token(self, participant: str, **changes: Any) -> str:
        """Return a valid token, or one whose claims are altered by `changes`."""
        return bearer(self.people[participant], participant, **changes)

    def auth(self, participant: str) -> dict[str, str]:
        return {"authorization": f"Bearer {self.token(participant)}"}


def bearer(
    key: PrivateKey, issuer: str, *, headers: dict[str, Any] | None = None, algorithm: str = "", **changes: Any
) -> str:
    now_s = int(time.time())
    claims: dict[str, Any] = {"iss": issuer, "aud": ORIGIN, "iat": now_s, "exp": now_s + 60} | changes
    claims = {name: value for name, value in claims.items() if value is not None}
    algorithm = algorithm or ("EdDSA" if key.public.alg == -8 else "ES256")
    headers = {"kid": key.public.kid.hex()} | (headers or {})
    return jwt.encode(claims, jwt.Key.load(key.to_pem(), algorithm), headers=headers)


@pytest.fixture
async def running(
    ledger: FakeLedger, validators: list[FakeValidator], clock: Clock, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> AsyncIterator[ServedGateway]:
    """Run a complete gateway on real sockets."""
    config = GatewayConfig(
        name="kz-kgd-gateway-1",
        authority="kz-kgd",
        origin=ORIGIN,
        validators=tuple(ValidatorEndpoint(v.name, "127.0.0.1", v.port) for v in validators),
        limits=RequestLimits(sequence_max_bytes=64 * 1024, sequence_max_statements=20),
        metrics_port=0,
        attachments=AttachmentLimits(tmp_path / "attachments", participant_quota_bytes=200_000),
    )
    people = enrol_people(ledger)
    stop = asyncio.Event()
    made: list[Gateway] = []

    def create(gateway: Gateway) -> FastAPI:
        made.append(gateway)
        return create_app(gateway)

    monkeypatch.setattr(serve, "create_app", create)
    listening: asyncio.Future[ListenAddresses] = asyncio.get_running_loop().create_future()
    serving = asyncio.create_task(
        serve_gateway(config, stop=stop, on_listening=listening.set_result, handle_signals=False)
    )
    either: list[asyncio.Future[Any]] = [serving, listening]
    await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
    where = await listening if listening.done() else await serving  # type: ignore[func-returns-value]
    assert where is not None
    await settled(made[0].pool)
    await until(lambda: not made[0].ledger_holds.is_behind)
    url = f"http://127.0.0.1:{where.http_port}"
    metrics_url = f"http://{where.metrics_host}:{where.metrics_port}/metrics"
    async with httpx.AsyncClient(base_url=url, timeout=PATIENCE_S) as http:
        yield ServedGateway(url, metrics_url, f"127.0.0.1:{where.grpc_port}", ledger, validators, http, people, made[0])
    stop.set()
    await clock.advance_until(serving)
