import pytest

from tests.support.harnesses.connector_network import ConnectorNetwork
from tests.support.ports import free_port


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    """A running network whose gateways serve metrics too. `metrics` has the address of every node's."""
    world = ConnectorNetwork(tmp_path_factory.mktemp("world"))
    world.metrics = [str(each.http_address) for each in world.network.validators]
    for gateway in world.network.gateways:
        address = f"127.0.0.1:{free_port()}"
        world.metrics.append(address)
        gateway.config.write_text(
            gateway.config.read_text().replace("[listen]\n", f'[listen]\nmetrics = "{address}"\n')
        )
    with world.running():
        yield world
