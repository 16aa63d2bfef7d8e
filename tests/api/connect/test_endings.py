"""A carrier's connector reports each discharge once, even if the carrier may not read the ruling behind it."""

import asyncio
from contextlib import closing
from types import SimpleNamespace

import httpx

from comity._api.client.http import Client
from comity._api.connect.followers.events import CERTIFICATE
from comity._api.connect.followers.stream_follower import StreamFollower
from comity._api.connect.store import Store
from comity._ledger.state.status_proof import parse_status_proof
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import ChainedPost

CARRIER = "kz/carrier/steppe"


async def test_a_ruling_on_a_list_brings_certificates(tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.connect.followers.stream_follower._BATCH_EVENTS", 1)
    post = ChainedPost(8)
    foreign = post.trip(post.declare(), "started", carrier="cn/carrier/silk")
    own = [post.trip(post.declare(), "started") for _ in range(2)]
    post.rule(own[0], "delivered", also=[{"mrn": each, "happened_ms": post.now_ms} for each in (foreign, own[1])])
    expected = [(each, post.last.id_hex) for each in sorted(own)]
    # The fake validators add a block's height to this, and must give the ruling its true time.
    monkeypatch.setattr(
        "tests.support.gateway.fake_validator.BLOCK_TIME_MS", post.book.time_ms - post.book.chain.height
    )
    loop = asyncio.get_running_loop()
    events = []

    def answer(request):
        path = request.url.raw_path.decode()
        asked = kz.ask("GET", path, kz.token(CARRIER))
        reply = asyncio.run_coroutine_threadsafe(asked, loop).result()
        body = reply.body + f"id: {post.book.size - 1}\n\n".encode()
        return httpx.Response(200, content=body, headers={"content-type": "text/event-stream"})

    def record(contract, subject):
        return parse_status_proof(post.book.status_proof(f"{contract}/{subject}"))

    def follow():
        with (
            Client("http://gateway.invalid", transport=httpx.MockTransport(answer)) as client,
            closing(Store(tmp_path, durable=False)) as store,
        ):
            ledger = SimpleNamespace(client=client, record=record, prove=lambda *_: None)
            for _ in range(2):
                list(StreamFollower(ledger, store, CARRIER, events.extend).follow(post.book))

    async with both_gateways(post, tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        await asyncio.to_thread(follow)
    certificates = [(each.subject, each.cause) for each in events if each.kind == CERTIFICATE]
    assert certificates == expected
    assert len({each.sequence for each in events}) == len(events)
    assert {each.kind for each in events}.isdisjoint(("escort.rule", "escort.affected"))
    assert {each.subject for each in events if each.contract == "escort"} == set(own)
