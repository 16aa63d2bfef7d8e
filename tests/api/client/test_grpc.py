"""The gRPC device client without a gateway: handling of responses and of broken streams."""

import asyncio
from collections.abc import AsyncIterator, Callable
from types import SimpleNamespace
from typing import Any

import grpc
import grpc.aio
import pytest

from comity._api.client import grpc as grpc_client
from comity._api.client.exchange import NotFound, Overloaded, Receipt, Unreachable
from comity._api.client.grpc import DeviceClient
from comity._api.proto import gateway_pb2 as wire
from comity._api.protocol.problems import type_of
from tests.support.gateway.fake_validator import signed_statement
from tests.support.waiting import PATIENCE_S

GATEWAY = "gateway.x.invalid:7007"


def ended(code: grpc.StatusCode, *trailing: tuple[str, str]) -> grpc.aio.AioRpcError:
    return grpc.aio.AioRpcError(code, grpc.aio.Metadata(), grpc.aio.Metadata(*trailing), "the stream ended")


async def test_the_same_statement_is_one_submission_and_is_resent_until_it_is_final() -> None:
    statement, client = signed_statement(), DeviceClient([GATEWAY], until_final=False, unanswered_max=1)
    answers = [Receipt(statement.id_hex, state, 5, 1, 1, False) for state in ("committed", "final")]
    answers[1:1] = [Overloaded("overloaded", {"status": 429})] * 2

    async def submit_many(*_, **__):
        return [answers.pop(0)]

    client._links[0].submit_many = submit_many
    async with client, asyncio.timeout(PATIENCE_S):
        submission = await client.submit(statement.raw)
        assert not (await submission.committed()).final
        assert await client.submit(statement.raw) is submission
        assert (await submission.final()).final


async def test_closing_the_client_fails_its_waiters() -> None:
    client = DeviceClient([GATEWAY], unanswered_max=1)
    first = await client.submit(signed_statement().raw)
    waiting = [asyncio.create_task(client.submit(signed_statement().raw)), asyncio.create_task(client.drain())]
    await asyncio.sleep(0)
    await client.close()
    async with asyncio.timeout(PATIENCE_S):
        ended = await asyncio.gather(*waiting, return_exceptions=True)
    assert [type(each) for each in ended] == [Unreachable, Unreachable]
    assert client.unanswered == [first.raw]


def streams(*ends: grpc.aio.AioRpcError) -> tuple[Callable[..., AsyncIterator[wire.Event]], list[int]]:
    """One event each time, then an end; and where each stream began."""
    began: list[int] = []

    async def events(request: wire.EventsRequest, metadata: Any) -> AsyncIterator[wire.Event]:
        began.append(request.first)
        statement = signed_statement()
        yield wire.Event(index=request.first + 1, id=statement.id, statement=statement.raw)
        raise ends[len(began) - 1]

    return events, began


async def test_events_resume_after_any_stream_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    """A consumer that was busy for long has its stream ended: what it has not seen is still to come."""
    monkeypatch.setattr(grpc_client, "BACKOFF_MAX_S", 0.0)
    busy, reset = ended(grpc.StatusCode.DEADLINE_EXCEEDED), ended(grpc.StatusCode.INTERNAL)
    refused = ended(grpc.StatusCode.NOT_FOUND, ("comity-problem", "not_found"))
    events, began = streams(busy, reset, refused)
    client = DeviceClient([GATEWAY])
    client._links[0]._stub = SimpleNamespace(Events=events)
    following = client.events()
    seen = [(await anext(following)).index for _ in range(3)]
    with pytest.raises(NotFound) as caught:
        await anext(following)
    assert (seen, began) == ([1, 3, 5], [0, 2, 4])
    assert caught.value.document["type"] == type_of("not_found")
    await client.close()


async def test_a_temporary_error_carries_the_retry_delay() -> None:
    async def asked(request: wire.StatusRequest, **_: Any) -> wire.StatementStatus:
        said = ("comity-problem", "overloaded"), ("retry-after-ms", "1500")
        raise ended(grpc.StatusCode.RESOURCE_EXHAUSTED, *said)

    client = DeviceClient([GATEWAY])
    client._links[0]._stub = SimpleNamespace(GetStatus=asked)
    with pytest.raises(Overloaded) as caught:
        await client.status(bytes(32))
    assert caught.value.retry_after_s == 1.5
    await client.close()
