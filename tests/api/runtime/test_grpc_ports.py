"""A gRPC server listens at each address of its name, or does not start."""

import socket

import grpc
import pytest

from comity._api.runtime import listeners
from comity._api.runtime.listeners import add_grpc_ports
from tests.support.waiting import PATIENCE_S

OWN = ["127.0.0.1", "127.0.0.2"]


@pytest.fixture
async def server(monkeypatch):
    monkeypatch.setattr(listeners, "system_addresses", lambda host: OWN)
    server = grpc.aio.server(options=[("grpc.so_reuseport", 0)])
    yield server
    await server.stop(None)


@pytest.mark.parametrize("foreign", [[], ["192.0.2.1"]])
async def test_each_address_of_this_machine_is_served_on_one_port(server, monkeypatch, foreign):
    monkeypatch.setattr(listeners, "system_addresses", lambda host: [*foreign, *OWN])

    port = add_grpc_ports("validator.test", 0, server.add_insecure_port)
    await server.start()

    for address in OWN:
        socket.create_connection((address, port), PATIENCE_S).close()


@pytest.mark.parametrize("taken", OWN)
async def test_a_port_that_is_taken_at_one_address_is_an_error(server, taken):
    with socket.create_server((taken, 0)) as other, pytest.raises(OSError, match=f"cannot listen on {taken}:"):
        add_grpc_ports("validator.test", other.getsockname()[1], server.add_insecure_port)
