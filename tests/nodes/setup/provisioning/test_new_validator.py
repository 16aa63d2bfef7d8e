"""The folder of a newcomer: it must find the others where they are, not where one of them listens."""

from pathlib import Path

import pytest

from comity._nodes.config import Address, ConfigError, load_validator_config
from comity._nodes.setup.provisioning.new_validator import ValidatorAddresses, make_new_validator
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network


def _container_network(directory: Path) -> Network:
    return init_network(
        directory,
        origin="comity.example/test",
        authorities=(("kz-kgd", "KZ"), ("cn-gacc", "CN")),
        host="{name}",
        base_port=7000,
    )


def _make(network: Network, directory: Path, like_address: Address | None, host: str = "kz-kgd-4") -> Path:
    made = make_new_validator(
        directory,
        name="kz-kgd-4",
        like=load_validator_config(network.validators[0].config),
        authority_directory=network.authorities[0].directory,
        addresses=ValidatorAddresses(host, 7100, 7101, 7102, "0.0.0.0"),
        like_address=like_address,
    )
    return made.config


def test_a_newcomer_is_configured_with_the_public_addresses_of_its_peers(tmp_path: Path) -> None:
    network = _container_network(tmp_path / "net")
    config = _make(network, tmp_path / "kz-kgd-4", network.validators[0].peer_address)
    peers = {peer.name: peer.address for peer in load_validator_config(config).peers}
    assert peers == {validator.name: validator.peer_address for validator in network.validators}


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "0.0.0.0"])
def test_a_loopback_address_for_a_newcomer_is_refused_if_its_peers_are_remote(tmp_path: Path, host: str) -> None:
    network = _container_network(tmp_path / "net")
    with pytest.raises(ConfigError, match=r"kz-kgd-4 would be at .*:7100, where nobody finds it: .* --host ADDRESS"):
        _make(network, tmp_path / "kz-kgd-4", network.validators[0].peer_address, host)
    assert not (tmp_path / "kz-kgd-4").exists()


def test_the_address_of_a_validator_that_listens_everywhere_must_be_given(tmp_path: Path) -> None:
    network = _container_network(tmp_path / "net")
    with pytest.raises(ConfigError, match=r"listens on 0\.0\.0\.0:7000: expected the address"):
        _make(network, tmp_path / "kz-kgd-4", None)
    assert not (tmp_path / "kz-kgd-4").exists()
