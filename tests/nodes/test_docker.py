"""The compose file describes the network that its service `setup` makes."""

import os
import re
import shlex
import shutil
import subprocess
import tomllib
import zipfile
from contextlib import contextmanager
from pathlib import Path
from string import Template
from typing import Any
from urllib.parse import urlsplit

import pytest
import yaml

from comity._nodes.config import load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network, NetworkGateway, NetworkValidator, init_network
from tests.support.commands import run_command
from tests.support.releases import installed
from tests.support.releases.history import git_output
from tests.support.waiting import PATIENCE_S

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
        plaintext=True,
        base_port=7000,
    )


def test_every_node_is_a_service_and_every_service_a_node(compose: dict[str, Any], network: Network) -> None:
    nodes = {node.name for node in all_nodes(network)}
    assert set(compose["services"]) == nodes | {"setup", "registrars"}


def test_a_service_mounts_the_folder_of_its_own_node_and_no_other(compose: dict[str, Any], network: Network) -> None:
    for node in all_nodes(network):
        folder, *inside = (volume.split(":") for volume in compose["services"][node.name]["volumes"])
        source = f"./{node.config.parent.relative_to(network.directory.parent)}"
        assert folder[:2] == [source, "/network"]
        kept = [
            [f"{source}/{each}", f"/network/{each}"]
            for each in ("attachments", "store-ids")
            if node in network.gateways
        ]
        assert inside == kept, "a gateway writes its attachments and their record, and nothing else"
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


def test_a_gateway_never_meets_the_other_sides_validators(compose: dict[str, Any], network: Network) -> None:
    for gateway in network.gateways:
        assert compose["services"][gateway.name]["networks"] == [gateway.authority, "gateways"]
    for validator in network.validators:
        assert compose["services"][validator.name]["networks"] == ["border", validator.authority]


def test_every_container_has_a_read_only_root_and_no_capabilities(compose: dict[str, Any]) -> None:
    for service in compose["services"].values():
        assert service["read_only"] is True
        assert service["cap_drop"] == ["ALL"]
        assert service["security_opt"] == ["no-new-privileges:true"]


def test_the_image_runs_as_a_numbered_user_who_is_not_root() -> None:
    users = [line.split()[1] for line in (DOCKER / "Dockerfile").read_text().splitlines() if line.startswith("USER")]
    assert users == ["10001:10001"]


def copied_into_the_image():
    lines = (DOCKER / "Dockerfile").read_text().splitlines()
    copies = [line.split()[1:] for line in lines if line.startswith("COPY") and "--from" not in line]
    return [[word for word in words if not word.startswith("--")] for words in copies]


def test_the_builder_gets_what_the_dockerfile_copies_and_nothing_else() -> None:
    copied = {path for each in copied_into_the_image() for path in each[:-1] if not path.startswith("requirements/")}
    rules = [line for line in (DOCKER.parent / ".dockerignore").read_text().splitlines() if not line.startswith("#")]
    assert rules[0] == "*"
    assert {rule[1:] for rule in rules if rule[0] == "!"} == copied


def test_the_files_that_the_dockerfile_copies_give_the_whole_wheel(tmp_path):
    def names(source, name):
        with zipfile.ZipFile(installed.build("wheel", source, tmp_path / name)) as wheel:
            return set(wheel.namelist())

    (tmp_path / "src").mkdir()
    for *sources, target in copied_into_the_image():
        for source in (DOCKER.parent / each for each in sources if not target.startswith("/")):
            place, ignored = tmp_path / "src" / target, shutil.ignore_patterns("__pycache__")
            if source.is_dir():
                shutil.copytree(source, place, symlinks=True, ignore=ignored, dirs_exist_ok=True)
            else:
                place.parent.mkdir(exist_ok=True)
                shutil.copy(source, place)
    assert names(tmp_path / "src", "image") == names(DOCKER.parent, "checkout")


@pytest.mark.parametrize(("status", "stays"), [(0, False), (3, False), (2, True), (4, True)])
def test_a_container_outlives_its_node_only_if_a_restart_would_be_wrong(tmp_path, status, stays):
    with run_node(tmp_path, f"exit {status}") as process:
        if stays:
            assert "is not restarted" in process.stderr.readline()
            assert process.poll() is None
            process.terminate()
        assert process.wait(PATIENCE_S) == status


def test_a_container_that_is_stopped_waits_for_its_node(tmp_path):
    with run_node(tmp_path, "trap 'sleep 0.2; exit 4' TERM; echo up >&2; while :; do sleep 0.05; done") as process:
        process.stderr.readline()
        process.terminate()
        assert process.wait(PATIENCE_S) == 4


@contextmanager
def run_node(folder, script):
    (folder / "comity").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "comity").chmod(0o755)
    environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
    with subprocess.Popen([DOCKER / "run-node.sh"], env=environment, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def test_git_ignores_the_keys_of_the_compose_network() -> None:
    key = "docker/network/authorities/kz-kgd/log.key"
    assert git_output("check-ignore", key).decode().strip() == key


def services_of(*files):
    """Merge the files as Compose does: a later one adds to the networks of a service."""
    services = {}
    for file in files:
        for name, service in yaml.safe_load((DOCKER / file).read_text())["services"].items():
            earlier = services.get(name, {})
            services[name] = earlier | service | {"networks": earlier.get("networks", []) + service.get("networks", [])}
    return services


def run_the_commands_of(file):
    variables, text = {}, (DOCKER / file).read_text().replace("\\\n#", "").replace("10001", str(os.getuid()))
    for command in [line[4:] for line in text.splitlines() if line.startswith("#   ")][:-1]:  # the last needs Docker
        words = shlex.split(Template(command).safe_substitute(variables))
        if words[0] == "comity":
            run_command(*words[1:], status=0)
        elif "=" in words[0]:
            variables |= dict(word.split("=") for word in words)
        else:
            subprocess.run(["sh", "-ec", command], env=os.environ | variables, check=True, timeout=PATIENCE_S)


def addresses_of(name):
    """Return the addresses that a node dials, the ports on which it listens, and its HTTP port."""
    if "gateway" not in name:
        config = load_validator_config(Path(f"docker/network/validators/{name}/validator.toml"))
        listen = tomllib.loads(Path(f"docker/network/validators/{name}/validator.toml").read_text())["listen"]
        ports = {key: urlsplit(f"//{address}").port for key, address in listen.items()}
        return [(each.address.host, each.address.port) for each in config.peers], set(ports.values()), ports["http"]
    config = load_gateway_config(Path(f"docker/network/gateways/{name}/gateway.toml"))
    urls, shared = [each.url for each in config.copying.sources], config.attachments.shared
    urls += [shared.database, shared.bucket.endpoint] if shared else []
    dialled = [(each.host, each.port) for each in config.validators]
    return dialled + [(url.hostname, url.port) for url in map(urlsplit, urls)], {config.http_port}, config.http_port


@pytest.mark.parametrize("files", [["compose.yaml"], ["compose.yaml", "compose.shared.yaml"]], ids=["alone", "shared"])
def test_every_address_that_a_service_dials_is_on_one_of_its_networks(tmp_path, monkeypatch, files):
    monkeypatch.chdir(tmp_path)
    shutil.copytree(DOCKER / "shared", "docker/shared")
    run_command("network", "trial", "docker/network", "--owner", os.getuid(), status=0)
    for file in files:
        run_the_commands_of(file)
    services, dialled, ports = services_of(*files), {}, {"kz-kgd-database": {5432}, "kz-kgd-bucket": {9000}}
    for name in (
        name for name, service in services.items() if service["image"] == "comity" and "healthcheck" in service
    ):
        dialled[name], ports[name], http_port = addresses_of(name)
        assert services[name]["healthcheck"]["test"] == ["CMD", "check-health", str(http_port)]
    assert ("cn-gacc-gateway-1", 7014) in dialled["kz-kgd-gateway-1"]
    if len(files) > 1:
        upstream = re.findall(r"server (\S+):(\d+) resolve;", (DOCKER / "shared/nginx.conf").read_text())
        dialled["kz-kgd-balancer"] = [(host, int(port)) for host, port in upstream]
        allowed = load_validator_config(Path("docker/network/validators/kz-kgd-2/validator.toml")).gateways
        assert {host for host, _ in upstream} == set(allowed) == {"kz-kgd-gateway-1", "kz-kgd-gateway-2"}
    for name, addresses in dialled.items():
        for host, port in addresses:
            assert set(services[name]["networks"]) & set(services[host]["networks"]), (name, host)
            assert port in ports[host], (name, host)


def test_one_service_builds_the_image_and_every_server_is_checked_and_restarted():
    services = services_of("compose.yaml", "compose.shared.yaml")
    assert [name for name, service in services.items() if "build" in service] == ["setup"]
    del services["setup"], services["registrars"]  # they serve nothing
    for service in services.values():
        assert (service["restart"], service["healthcheck"]["test"][0]) == ("unless-stopped", "CMD")
        assert service["image"] != "comity" or service["entrypoint"] == ["run-node"]


def test_only_its_proxy_reaches_seaweedfs_which_sends_no_telemetry():
    services = services_of("compose.yaml", "compose.shared.yaml")
    networks = yaml.safe_load((DOCKER / "compose.shared.yaml").read_text())["networks"]
    seaweed, proxy = services["kz-kgd-seaweedfs"], services["kz-kgd-bucket"]
    assert {"-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"} <= set(seaweed["command"])
    neighbours = {name for name, each in services.items() if set(each["networks"]) & set(seaweed["networks"])}
    assert neighbours == {"kz-kgd-seaweedfs", "kz-kgd-bucket"}
    assert "ports" not in proxy
    assert all(networks[name]["internal"] for name in proxy["networks"])


def test_no_container_has_an_endless_log_a_secret_in_its_settings_or_anothers_network():
    for service in services_of("compose.yaml", "compose.shared.yaml").values():
        assert service["logging"]["options"]["max-size"]
        assert not re.search(r"\$\{", str(service))
        assert not service.get("network_mode", "").startswith("service:")
