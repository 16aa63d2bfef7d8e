"""Real validators and gateways that know each other only by name. Each test has its own network."""

import os
import subprocess

import httpx
import pytest

from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.nodes.networks import services_support as office
from tests.nodes.setup.installation.namespaces_support import Machine, create_switch, run_isolated, shell
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create a network")
RESOLVER = "10.0.0.53"
NAMES = {"kz-kgd-1.test": ["10.0.0.1"], "cn-gacc-1.test": ["10.0.0.2"], "kz-kgd-gateway-1.test": ["10.0.0.3"]}


def found(folder, *own_addresses):
    create_switch(RESOLVER, *own_addresses)
    office.use_name_servers(folder, RESOLVER)
    authorities = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    return init_network(
        folder / "network",
        origin="comity.example/x",
        authorities=authorities,
        host="{name}.test",
        plaintext=True,
        validators_per_authority=1,
    )


def start(node, *prefix):
    return subprocess.Popen([*prefix, "comity", node.config.stem, "run", "--config", node.config])


def readiness(node):
    host = NAMES[node.http_address.host][0]
    return httpx.get(f"http://{host}:{node.http_address.port}/readyz", timeout=PATIENCE_S)


def wait_for_text(node, text):
    wait_until(lambda: text in readiness(node).text.partition("\n")[0], text, retry_on=httpx.HTTPError)


def wait_until_ready(node):
    wait_until(lambda: readiness(node).is_success, node.name, retry_on=httpx.HTTPError)


def edit(node, old, new):
    assert old in node.config.read_text()
    node.config.write_text(node.config.read_text().replace(old, new))


def partly_silent_resolver(folder):
    network = found(folder, "10.0.0.1", "10.0.0.2", "10.0.0.3")
    resolver = office.NameServer(RESOLVER, NAMES, ignored=(office.A, office.AAAA))
    for node in (*network.validators, network.gateways[0]):
        start(node)
    wait_for_text(network.validators[0], "no name server answers")
    resolver.ignored = {office.AAAA}
    for node in (*network.validators, network.gateways[0]):
        wait_until_ready(node)


def resolver_that_ignores_a(folder):
    names = {"kz-kgd-1.test": ["fd00::1"], "cn-gacc-1.test": ["fd00::2"]}
    network = found(folder, "fd00::1", "fd00::2")
    office.NameServer(RESOLVER, names, ignored=(office.A,))
    for node in network.validators:
        edit(node, "0.0.0.0", "[::]")
        start(node)
    for node in network.validators:
        url = f"http://[::1]:{node.http_address.port}/readyz"
        wait_until(lambda url=url: httpx.get(url).is_success, node.name, retry_on=httpx.HTTPError)


def names_of_this_machine(folder):
    network = found(folder, "10.0.0.1", "10.0.0.2", "10.0.0.3")
    shell("ip address add fd00::3/64 dev lo")
    office.NameServer(RESOLVER, NAMES | {"six.test": ["fd00::3"]})
    validator, gateway = network.validators[0], network.gateways[0]
    office.replace_system_file(folder, "/etc/hosts", "127.0.0.1 localhost hidden.test\n127.0.1.1 debian.test\n")
    edit(validator, "0.0.0.0", "debian.test")
    edit(gateway, "0.0.0.0", "hidden.test")
    assert "No other machine can reach it" in office.comity("doctor", "--config", gateway.config).stdout

    edit(gateway, "hidden.test", "six.test")
    for node in network.validators:
        start(node)
    running = start(gateway)
    wait_until_ready(validator)
    port = gateway.http_address.port
    wait_until(lambda: httpx.get(f"http://[fd00::3]:{port}/readyz").is_success, retry_on=httpx.HTTPError)
    assert f"listening on six.test:{port}, at fd00::3" in office.comity("doctor", "--config", gateway.config).stdout
    running.terminate()
    running.wait()

    edit(gateway, "six.test", "debian.test")
    start(gateway)
    wait_until_ready(gateway)
    assert httpx.get(f"http://127.0.0.1:{port}/v1/movements/").status_code == httpx.codes.NOT_FOUND


def small_mtu(folder):
    network = found(folder, "10.0.0.1")
    office.NameServer(RESOLVER, NAMES)
    china = Machine(folder / "china", "10.0.0.2")
    for path, text in office.resolver_files(RESOLVER).items():
        (china.disk / path[1:]).write_text(text)
    # Both ends drop a large packet as it arrives, without a word. Offloading would join small ones into large ones.
    for run, link in ((shell, "switch"), (china.run, "eth0")):
        run(f"ip link set {link} gso_max_segs 1")
        run("nft 'add table ip lossy; add chain ip lossy arriving { type filter hook input priority 0; }'")
        run(f"nft add rule ip lossy arriving iifname {link} meta length gt 1400 drop")
    start(network.validators[0])
    start(network.validators[1], *china.enter)
    wait_for_text(network.validators[0], "(MTU)")

    remedy = "echo 1 > /proc/sys/net/ipv4/tcp_mtu_probing"
    shell(remedy)
    china.run(remedy)
    wait_until_ready(network.validators[0])


def test_validators_name_a_silent_resolver_and_connect_through_one_that_ignores_aaaa(tmp_path):
    run_isolated(partly_silent_resolver, tmp_path)


def test_validators_on_ipv6_connect_through_a_resolver_that_ignores_a(tmp_path):
    run_isolated(resolver_that_ignores_a, tmp_path)


def test_others_reach_nodes_that_listen_at_their_machines_name(tmp_path):
    run_isolated(names_of_this_machine, tmp_path)


def test_a_link_that_loses_large_packets_is_suggested_and_the_manuals_remedy_works(tmp_path):
    run_isolated(small_mtu, tmp_path)
