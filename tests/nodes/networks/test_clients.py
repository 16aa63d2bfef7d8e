"""Clients and lanes on a network whose name servers, proxy and CAs are an office's. Each test has its own network."""

import asyncio
import os
import shutil
import socket
import subprocess
from contextlib import suppress

import httpx
import pytest

from comity._api.bridge.drivers.http_device import BarrierFailed, HttpCommand
from comity._api.bridge.lane.devices.intake import ReadingServer
from comity._api.bridge.lane.shell.offers import OfferRelay, offer_app, try_entry_lane
from comity._api.client.http import AsyncClient, Client, Retry, Unreachable
from comity._api.runtime.listeners import bind_listeners
from comity._api.runtime.program_metrics import serving_metrics
from tests.nodes.networks import services_support as office
from tests.nodes.setup.installation.namespaces_support import create_switch, run_isolated, shell
from tests.support.paths import ROOT
from tests.support.waiting import until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create a network")
DEAD, RESOLVER, PROXY, SERVER = "10.0.0.52", "10.0.0.53", "10.0.0.80", "10.0.0.9"
NAMES = {"gateway.test": [SERVER], "barrier.test": [SERVER]}
GATEWAY = "https://gateway.test"
ONCE = Retry(attempts=1)


def create_office(folder, *name_servers):
    create_switch(DEAD, RESOLVER, PROXY, SERVER)
    office.use_name_servers(folder, *name_servers)
    office.dead_name_server(DEAD)
    certificate = office.self_signed(folder, "gateway.test")
    office.web_server(SERVER, 443, certificate=certificate)
    return office.NameServer(RESOLVER, dict(NAMES)), office.ForwardProxy(PROXY, NAMES), certificate


def failing_name_servers(folder):
    resolver, _, certificate = create_office(folder, DEAD, RESOLVER)
    opened = office.web_server(SERVER, 80)
    barrier = HttpCommand("http://barrier.test/open")

    async def work():
        gateway = AsyncClient(GATEWAY, verify=certificate, retry=ONCE)
        assert await asyncio.gather(gateway.status(), barrier.send(), barrier.probe()) == [{}, None, False]

        resolver.ignored = {office.A, office.AAAA}
        await barrier.send()  # by the recent answer
        assert opened == ["/open", "/open"]
        with pytest.raises(BarrierFailed, match=r"cannot be reached: the name new\.test .* no name server answered"):
            await HttpCommand("http://new.test/open").send()

    asyncio.run(work())


def changing_names(folder):
    resolver, _, _ = create_office(folder, RESOLVER)
    first, second = office.web_server(SERVER, 80), office.web_server(PROXY, 80)
    barrier = HttpCommand("http://barrier.test/open")
    asyncio.run(barrier.send())
    # Nothing answers at the first address, which is on the test's own switch.
    resolver.names["barrier.test"] = ["10.0.0.200", PROXY]
    asyncio.run(barrier.send())
    assert (len(first), len(second)) == (1, 1)
    del resolver.names["barrier.test"]
    with pytest.raises(BarrierFailed, match=r"barrier\.test does not resolve"):
        asyncio.run(barrier.send())


def broken_tunnels(folder):
    _, proxy, certificate = create_office(folder, RESOLVER)
    os.environ["https_proxy"] = proxy.url.replace("//", "//clerk:secret@")
    blocking = Client(GATEWAY, verify=certificate, retry=ONCE)
    client = AsyncClient(GATEWAY, verify=certificate, retry=ONCE, connections_max=3)
    with asyncio.Runner() as runner:
        for status, failures in ((blocking.status, 101), (lambda: runner.run(client.status()), 4)):
            proxy.break_tunnels = True
            for _ in range(failures):
                with pytest.raises(Unreachable, match=rf"through the proxy {PROXY}:3128 \(https_proxy\): \S"):
                    status()
            proxy.break_tunnels = False
            assert status() == {}


def equipment_behind_a_proxy(folder):
    _, proxy, _ = create_office(folder, RESOLVER)
    os.environ["http_proxy"] = proxy.url
    proxy.sign_in_page = True
    opened, offered = office.web_server(SERVER, 80), office.web_server(SERVER, 81, status=204)
    asyncio.run(HttpCommand("http://barrier.test/open", username="lane", password="secret", login="basic").send())
    assert opened == ["/open"]
    assert "it answers" in try_entry_lane("http://barrier.test:81/")

    async def offer():
        lines = []
        relay = OfferRelay(folder, ["http://barrier.test:81/offer", "http://barrier.test/offer"], lines.append)
        relay.add("26KZ1", b"offer")
        delivery = asyncio.create_task(relay.run())
        # The server that answers 200 is no lane, so it is offered the truck again.
        await until(lambda: opened.count("/offer") == 2)
        delivery.cancel()
        assert offered.count("/offer") == 1
        assert "did not take the offer" in lines[0]

    asyncio.run(offer())
    assert proxy.targets == []


def sign_in_page(folder):
    _, proxy, _ = create_office(folder, RESOLVER)
    os.environ["http_proxy"] = proxy.url
    proxy.sign_in_page = True
    trust = shutil.copy(ROOT / "docs/examples/archive.trust", folder)
    for command in (("trust", "update", trust, "--from"), ("status", "--gateway")):
        done = office.comity(*command, "http://gateway.test")
        assert done.returncode == 3, done.stdout
        assert "sign in" in done.stdout

    office.comity("keys", "new", folder / "auditor.key")
    options = ["--gateway", "http://gateway.test", "--as", "kz/auditor", "--key", folder / "auditor.key"]
    command = ["comity", "mirror", folder / "archive", "--policy", trust, *options]
    mirror = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
    assert mirror.stderr.readline().endswith("retrying\n")


def office_ca_and_dead_proxy(folder):
    _, proxy, certificate = create_office(folder, RESOLVER)
    trust = shutil.copy(ROOT / "docs/examples/archive.trust", folder)
    commands = (("trust", "update", trust, "--from", GATEWAY), ("status", "--gateway", GATEWAY))
    os.environ["https_proxy"] = proxy.url
    for command in commands:
        assert "CERTIFICATE_VERIFY_FAILED" in office.comity(*command).stdout

    store = folder / "store"
    store.mkdir()
    shutil.copy(certificate, store / "ca-certificates.crt")
    shell(f"mount --bind {store} /etc/ssl/certs")
    for command in commands:
        said = office.comity(*command).stdout
        assert "CERTIFICATE" not in said
        assert "Traceback" not in said

    os.environ["https_proxy"] = f"http://{PROXY}:3129"
    for command in commands:
        assert f"through the proxy {PROXY}:3129 (https_proxy): Connection refused" in office.comity(*command).stdout


def both_families(folder):
    resolver, _, _ = create_office(folder, RESOLVER)
    shell("ip address add fd00::9/64 dev lo; echo 1 > /proc/sys/net/ipv6/bindv6only")

    async def greet():
        lane, stop = ReadingServer(offer_app(print), "::", 0), asyncio.Event()
        serving = asyncio.create_task(lane.run_until(stop))
        for host in (SERVER, "[fd00::9]"):
            assert await asyncio.to_thread(try_entry_lane, f"http://{host}:{lane.port}/") == ""
        stop.set()
        await serving

    asyncio.run(greet())
    resolver.names["post.test"] = [SERVER, "fd00::9", "fd00::404"]
    with serving_metrics("post.test", 9470):
        for host in (SERVER, "[fd00::9]"):
            assert "comity_program_release" in httpx.get(f"http://{host}:9470/metrics").text
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((PROXY, 9470))

    # A failure at the second address frees the first.
    for taken, free in ((SERVER, "fd00::9"), ("fd00::9", SERVER)):
        with bind_listeners(taken, 9471)[0], suppress(OSError):
            bind_listeners("post.test", 9471)
            pytest.fail("an address was in use")
        bind_listeners(free, 9471)[0].close()


def test_a_lane_works_with_a_dead_first_name_server_and_names_silent_ones(tmp_path):
    run_isolated(failing_name_servers, tmp_path)


def test_a_name_servers_prompt_answer_replaces_the_recent_one(tmp_path):
    run_isolated(changing_names, tmp_path)


def test_clients_recover_after_more_broken_tunnels_than_their_pool_holds(tmp_path):
    run_isolated(broken_tunnels, tmp_path)


def test_equipment_is_reached_without_the_proxy(tmp_path):
    run_isolated(equipment_behind_a_proxy, tmp_path)


def test_a_sign_in_page_counts_as_an_outage(tmp_path):
    run_isolated(sign_in_page, tmp_path)


def test_commands_agree_on_the_systems_cas_and_name_a_dead_proxy(tmp_path):
    run_isolated(office_ca_and_dead_proxy, tmp_path)


def test_listeners_serve_both_families(tmp_path):
    run_isolated(both_families, tmp_path)
