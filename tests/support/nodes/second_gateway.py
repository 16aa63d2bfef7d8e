"""Adds a second gateway with a folder of its own, as releases up to 0.13.0 did. A test may then share their storage."""

import shutil
from dataclasses import replace

import tomlkit

from comity._nodes.config import Address
from comity._nodes.setup.provisioning.document_exchange import copier_id, new_copier_key
from comity._nodes.setup.provisioning.node_folders import gateway_keys, write_files
from comity._nodes.setup.provisioning.rehearsal_network import Network, free_ports, network_gateway
from comity._nodes.validator.transport.certificates import load_authority


def with_second_gateway(network: Network, authority: str) -> Network:
    """Write the gateway's folder, and let the authority's validators accept it. No node may have run yet."""
    first = next(each for each in network.gateways if each.authority == authority)
    name, host = f"{authority}-gateway-2", first.http_address.host
    http, grpc, metrics = (Address(host, port) for _, port in zip(range(3), free_ports(None, host), strict=False))
    second = network_gateway(network.directory, name, authority, http, grpc)
    keys = network.directory / "authorities" / authority
    ca = load_authority((keys / "ca.pem").read_bytes(), (keys / "ca.key").read_bytes())
    files = gateway_keys(second.config.parent, name, ca, host)
    settings = tomlkit.parse(first.config.read_text())
    settings["name"] = name
    for key, address in {"http": http, "grpc": grpc, "metrics": metrics}.items():
        if key in settings["listen"]:
            settings["listen"][key] = str(address)
    if "copy" in settings["attachments"]:
        settings["attachments"]["copy"]["participant"] = copier_id(authority, name)
        files |= new_copier_key(second.config)
    write_files(files | {second.config: tomlkit.dumps(settings)})
    for path in first.config.parent.iterdir():
        if path.is_file() and not second.config.with_name(path.name).exists():
            shutil.copy(path, second.config.parent)
    for config in (each.config for each in network.validators if each.authority == authority):
        config.write_text(config.read_text().replace("gateways = [", f'gateways = ["{name}", '))
    return replace(network, gateways=(*network.gateways, second))
