"""Which requests for a snapshot a validator refuses."""

from contextlib import aclosing
from unittest.mock import Mock

import pytest

from comity._nodes.proto import peer_pb2
from comity._nodes.validator.statesync import serve
from comity._nodes.validator.transport.fetching import FetchRefused
from tests.support.harnesses.toy_chain import ToyChain


@pytest.fixture
def toy():
    toy = ToyChain()
    toy.grow(1)
    toy.chain.put_cosigned(toy.chain.size, toy.note())
    return toy


def server_of(toy, record=(1, b"members"), **options):
    return serve.SnapshotServer(toy.store, toy.chain, b"", lambda _: record, None, **options)


async def first_piece(server, **request):
    async with aclosing(server.serve("peer", peer_pb2.FetchRequest(**request))) as pieces:
        return await anext(pieces)


@pytest.mark.parametrize(
    ("wanted", "reason"),
    [
        ({"summaries": {"sign": 1}}, "does not have these"),
        ({"bundles_until": 1}, "expected bundles up to 0"),
        ({}, "has been compacted"),
    ],
)
async def test_a_validator_refuses_what_it_lacks(toy, wanted, reason):
    with pytest.raises(FetchRefused, match=reason):
        await first_piece(server_of(toy, record=None), **wanted)


async def test_a_superseded_stream_ends_within_its_batch(toy):
    is_current = Mock(return_value=True)
    pieces = server_of(toy)._paced(iter([peer_pb2.FetchPiece()] * 2), is_current)
    await anext(pieces)
    is_current.return_value = False
    with pytest.raises(FetchRefused):
        await anext(pieces)


@pytest.mark.parametrize("lacking", [None, "request", "recovery", "pinned state"])
async def test_only_a_recovery_that_asks_for_the_pinned_state_skips_the_wait_for_finality(toy, lacking):
    server = server_of(toy, recovering=lambda: lacking != "recovery", held=Mock(_has_final=lacking != "pinned state"))
    server._await_descriptor = Mock(wraps=server._await_descriptor)
    await first_piece(server, prefers_final=lacking != "request")
    assert server._await_descriptor.called == (lacking is not None)


async def test_a_newcomer_refuses_without_waiting_for_finality(monkeypatch):
    monkeypatch.setattr(serve.asyncio, "sleep", Mock(side_effect=AssertionError("it waited")))
    with pytest.raises(FetchRefused, match="covers 1 entries"):
        await first_piece(server_of(ToyChain()))
