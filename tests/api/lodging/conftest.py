import pytest

from comity._nodes.config import load_gateway_config
from tests.support.harnesses.connector_network import ConnectorNetwork


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    """A running network whose gateways serve metrics too. `metrics` has the address of every node's."""
    world = ConnectorNetwork(tmp_path_factory.mktemp("world"))
    world.metrics = [str(each.http_address) for each in world.network.validators]
    world.metrics += [f"127.0.0.1:{load_gateway_config(each.config).metrics_port}" for each in world.network.gateways]
    with world.running():
        yield world
