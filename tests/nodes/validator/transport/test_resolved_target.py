"""gRPC connects to the addresses that a validator has looked up for it."""

import grpc
import pytest

from comity._api.runtime import name_lookup
from comity._api.runtime.proxies import WITHOUT_PROXY
from comity._nodes.config import Address
from comity._nodes.validator.transport.grpc_calls import resolved_target
from tests.support.waiting import PATIENCE_S


@pytest.mark.parametrize("addresses", [["127.0.0.2", "127.0.0.1"], ["::1", "127.0.0.1"]], ids=["IPv4", "both families"])
async def test_a_peer_is_reached_at_the_second_address_of_its_name(monkeypatch, addresses):
    monkeypatch.setattr(name_lookup, "system_addresses", lambda host: addresses)
    monkeypatch.setattr(name_lookup, "_answers", {})
    server = grpc.aio.server()
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()

    async with grpc.aio.insecure_channel(await resolved_target(Address("peer.test", port)), WITHOUT_PROXY) as channel:
        with pytest.raises(grpc.aio.AioRpcError) as answer:
            await channel.unary_unary("/no/method")(b"", timeout=PATIENCE_S)
    await server.stop(None)

    assert answer.value.code() is grpc.StatusCode.UNIMPLEMENTED
