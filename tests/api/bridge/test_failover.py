"""A bridge's client with several gateways."""

import asyncio
from unittest import mock

import httpx
import pytest

from comity._api.client.failover import BlockingFailover, Failover
from comity._api.protocol.problems import Problem
from comity.client import AsyncClient, Client, NotFound, Retry


def problem(code):
    document = Problem(code).document()
    return httpx.Response(document["status"], json=document, headers={"content-type": "application/problem+json"})


def client_with(first, asked, clock_s=lambda: 0):
    def answer(request):
        asked.append(request.headers["host"] + request.url.path)
        return first() if request.url.host == "first" else httpx.Response(200, json={"ready": True})

    urls = ("http://first", "http://second/prefix")
    clients = [httpx.AsyncClient(base_url=url, transport=httpx.MockTransport(answer)) for url in urls]
    return AsyncClient("http://gateway.invalid", transport=Failover(clients, clock_s), retry=Retry(1))


def refuse():
    raise httpx.ConnectError("refused")


@pytest.mark.parametrize(
    "first",
    [
        refuse,
        lambda: problem("validators_unreachable"),
        lambda: httpx.Response(200, html="<p>Sign in"),
        lambda: httpx.Response(404, html="<p>No such site"),
    ],
)
async def test_a_request_goes_on_to_the_next_gateway_and_later_ones_start_there(first):
    async with client_with(first, asked := []) as client:
        assert [await client.status(), await client.status()] == [{"ready": True}] * 2
    assert asked == ["first/v1/status", *["second/prefix/v1/status"] * 2]


@pytest.mark.parametrize(("waited_s", "then"), [(1, "first/v1/status"), (10, "second/prefix/v1/status")])
async def test_a_cancelled_request_leaves_only_a_gateway_that_was_silent(waited_s, then):
    clock = mock.Mock(return_value=0)
    reached = asyncio.Event()

    async def hang_once():
        if not reached.is_set():
            reached.set()
            await asyncio.Event().wait()
        return httpx.Response(200, json={})

    async with client_with(hang_once, asked := [], clock) as client:
        request = asyncio.create_task(client.status())
        await reached.wait()
        clock.return_value = waited_s
        request.cancel()
        await asyncio.gather(request, return_exceptions=True)
        await client.status()
    assert asked[1:] == [then]


async def test_a_client_returns_to_the_first_gateway_once_that_is_ready():
    clock = mock.Mock(return_value=0)
    answers = [httpx.ConnectError("refused"), *(httpx.Response(status, json={}) for status in (503, 200, 200))]
    async with client_with(mock.Mock(side_effect=answers), asked := [], clock) as client:
        for now_s in (0, 15, 20, 30):
            clock.return_value = now_s
            await client.status()
    second = "second/prefix/v1/status"
    assert asked == ["first/v1/status", second, "first/readyz", second, second, "first/readyz", "first/v1/status"]


async def test_a_gateways_own_answer_stands():
    async with client_with(lambda: problem("not_found"), []) as client:
        with pytest.raises(NotFound):
            await client.status()


@pytest.mark.parametrize("first", [refuse, lambda: problem("validators_unreachable")])
def test_a_blocking_client_fails_over_too(first):
    transports = map(httpx.MockTransport, (lambda _: first(), lambda _: problem("not_found")))
    clients = [httpx.Client(base_url="http://gateway", transport=transport) for transport in transports]
    client = Client("http://gateway.invalid", transport=BlockingFailover(clients), retry=Retry(1))
    with client, pytest.raises(NotFound):
        client.status()
