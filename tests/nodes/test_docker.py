"""The compose file describes the network that `comity network init` makes, as its first comment says."""

from __future__ import annotations

import shlex
import shutil
import subprocess
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
import yaml

from comity.nodes.config import load_gateway_config, load_validator_config
from comity.nodes.provisioning.rehearsal_network import Network, NetworkGateway, NetworkValidator, init_network
from tests.commands import run_command
from tests.waiting import PATIENCE_S

DOCKER = Path(__file__).resolve().parents[2] / "docker"


def all_nodes(network: Network) -> list[NetworkValidator | NetworkGateway]:
    return [*network.validators, *network.gateways]


@pytest.fixture(scope="module")
def compose() -> dict[str, Any]:
    loaded: dict[str, Any] = yaml.safe_load((DOCKER / "compose.yaml").read_text())
    return loaded


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Network:
    return init_network(
        tmp_path_factory.mktemp("compose") / "network",
        origin="comity.example/bakhty-baketu",
        authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")],
        host="{name}",
        base_port=7000,
    )


def test_the_page_has_the_commands_of_the_file() -> None:
    comment = (DOCKER / "compose.yaml").read_text().partition("\n#\n")[0]
    commands = [line.removeprefix("#").strip() for line in comment.splitlines() if line.startswith("#   ")]
    assert len(commands) == 3
    assert "\n".join(commands) in (DOCKER.parent / "docs" / "install.md").read_text()


def test_every_node_is_a_service_and_every_service_a_node(compose: dict[str, Any], network: Network) -> None:
    nodes = {node.name for node in all_nodes(network)}
    assert set(compose["services"]) == nodes


def test_a_service_mounts_the_folder_of_its_own_node_and_no_other(compose: dict[str, Any], network: Network) -> None:
    for node in all_nodes(network):
        folder, *inside = (volume.split(":") for volume in compose["services"][node.name]["volumes"])
        source = f"./{node.config.parent.relative_to(network.directory.parent)}"
        assert folder[:2] == [source, "/network"]
        kept = [[f"{source}/attachments", "/network/attachments"]] if node in network.gateways else []
        assert inside == kept, "a gateway writes where its attachments are, and nowhere else"
        assert compose["services"][node.name]["command"][-1] == f"/network/{node.config.name}"


def test_nodes_call_each_other_by_service_name_and_listen_everywhere(network: Network) -> None:
    for validator in network.validators:
        config = load_validator_config(validator.config)
        assert {peer.address.host for peer in config.peers} == {v.name for v in network.validators} - {validator.name}
        assert config.peer_address.host == "0.0.0.0"
    for gateway in network.gateways:
        assert {endpoint.host for endpoint in load_gateway_config(gateway.config).validators} == {
            v.name for v in network.validators if v.authority == gateway.authority
        }


def test_published_ports_are_those_that_the_gateways_listen_on(compose: dict[str, Any], network: Network) -> None:
    for gateway in network.gateways:
        published = [port.rsplit(":", 1)[1] for port in compose["services"][gateway.name]["ports"]]
        assert published == [str(gateway.http_address.port), str(gateway.grpc_address.port)]
        assert all(port.startswith("127.0.0.1:") for port in compose["services"][gateway.name]["ports"])


def test_a_gateway_is_never_on_the_network_where_both_sides_meet(compose: dict[str, Any], network: Network) -> None:
    for gateway in network.gateways:
        assert compose["services"][gateway.name]["networks"] == [gateway.authority]
    for validator in network.validators:
        assert compose["services"][validator.name]["networks"] == ["border", validator.authority]


def test_every_container_has_a_read_only_root_and_no_capabilities(compose: dict[str, Any]) -> None:
    for service in compose["services"].values():
        assert service["read_only"] is True
        assert service["restart"] == "no"
        assert service["cap_drop"] == ["ALL"]
        assert service["security_opt"] == ["no-new-privileges:true"]


def test_the_image_runs_as_a_numbered_user_who_is_not_root() -> None:
    users = [line.split()[1] for line in (DOCKER / "Dockerfile").read_text().splitlines() if line.startswith("USER")]
    assert users == ["10001:10001"]


def test_the_builder_gets_what_the_dockerfile_copies_and_nothing_else() -> None:
    lines = (DOCKER / "Dockerfile").read_text().splitlines()
    copies = [line.split()[1:-1] for line in lines if line.startswith("COPY") and "--from" not in line]
    rules = [line for line in (DOCKER.parent / ".dockerignore").read_text().splitlines() if not line.startswith("#")]
    assert rules[0] == "*"
    assert {rule[1:] for rule in rules if rule[0] == "!"} == {path.split("/")[0] for each in copies for path in each}


def test_git_ignores_the_keys_of_the_compose_network() -> None:
    key = "docker/network/authorities/kz-kgd/log.key"
    assert subprocess.run(["git", "check-ignore", "--quiet", key], cwd=DOCKER.parent, check=False).returncode == 0


def test_the_commands_for_shared_storage_make_the_gateways_that_its_services_expect(tmp_path, monkeypatch):
    text = (DOCKER / "compose.shared.yaml").read_text()
    services = yaml.safe_load(text)["services"]
    monkeypatch.chdir(tmp_path)
    assert run_command("network", "init", "docker/network", "--host", "{name}", "--base-port", "7000").exit_code == 0
    shutil.copytree(DOCKER / "shared", "docker/shared")
    first, *commands = (line[4:] for line in text.replace("\\\n#", "").splitlines() if line.startswith("#   "))
    for command in commands[:-2]:  # the last two need root and Docker
        words = shlex.split(command.replace("$first", first.partition("=")[2]))
        if words[0] == "comity":
            assert run_command(*words[1:]).exit_code == 0
        else:
            subprocess.run(["sh", "-ec", f"{first}; {command}"], check=True, timeout=PATIENCE_S)
    for name in ("kz-kgd-gateway-1", "kz-kgd-gateway-2"):
        config = load_gateway_config(Path(f"docker/network/gateways/{name}/gateway.toml"))
        assert f"server {name}:{config.http_port};" in (DOCKER / "shared/nginx.conf").read_text()
        assert name in load_validator_config(Path("docker/network/validators/kz-kgd-2/validator.toml")).gateways
        for url in (config.attachments.shared.database, config.attachments.shared.bucket.endpoint):
            assert set(services[urlsplit(url).hostname]["networks"]) <= set(services[name]["networks"])


def test_seaweedfs_listens_only_on_loopback_and_sends_no_telemetry():
    compose = yaml.safe_load((DOCKER / "compose.shared.yaml").read_text())
    seaweed, proxy = (compose["services"][name] for name in ("kz-kgd-seaweedfs", "kz-kgd-bucket"))
    assert {"-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"} <= set(seaweed["command"])
    assert seaweed["network_mode"] == "service:kz-kgd-bucket"
    assert "ports" not in proxy
    assert all(compose["networks"][name]["internal"] for name in proxy["networks"])
