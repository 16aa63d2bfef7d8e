"""A bridge's client with several gateways."""

import asyncio

import httpx
import pytest

from comity._api.client.failover import BlockingFailover, Failover
from comity._api.protocol.problems import Problem
from comity.client import AsyncClient, Client, NotFound, Retry


def problem(code):
    document = Problem(code).document()
    return httpx.Response(document["status"], json=document, headers={"content-type": "application/problem+json"})


def client_with(first, asked):
    def answer(request):
        asked.append(request.headers["host"] + request.url.path)
        return first() if request.url.host == "first" else httpx.Response(200, json={"ready": True})

    urls = ("http://first", "http://second/prefix")
    clients = [httpx.AsyncClient(base_url=url, transport=httpx.MockTransport(answer)) for url in urls]
    return AsyncClient("http://gateway.invalid", transport=Failover(clients), retry=Retry(1))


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


async def test_a_gateway_that_the_caller_has_given_up_on_is_left():
    async with client_with(asyncio.Event().wait, []) as client:
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(client.status(), 0.05)
        assert await client.status() == {"ready": True}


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
