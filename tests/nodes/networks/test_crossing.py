"""The manual's installation, on a network that has only names, IPv6, a dead first name server and a proxy."""

import os
import re

import pytest

from tests.nodes.networks import services_support as office
from tests.nodes.setup.installation.namespaces_support import create_switch, run_isolated
from tests.nodes.setup.installation.post_support import Side, found_by
from tests.nodes.setup.installation.post_support import bundle as bundle

DEAD, RESOLVER, PROXY = "fd00::52", "fd00::53", "fd00::80"
# The examples' 127.0.10.1 becomes host-10-1.test. The devices have the number 9.
NAMES = {f"host-{side}-{number}.test": [f"fd00::{side}:{number}"] for side in (10, 20) for number in (1, 2, 3, 9)}


class NamedSide(Side):
    def localised(self, text):
        return re.sub(r"127\.0\.(\d+)\.(\d+)", r"host-\1-\2.test", text)

    def address_of(self, host):
        return NAMES[host][0]


def cross(folder, bundle):
    os.environ["COMITY_CONTEXTS"] = str(folder / "contexts")
    create_switch(DEAD, RESOLVER, PROXY, "fd00::10:9", "fd00::20:9")
    office.dead_name_server(DEAD)
    office.NameServer(RESOLVER, NAMES)
    office.use_name_servers(folder, RESOLVER)  # for the test itself, which plays the trucks
    proxy = office.ForwardProxy(PROXY, NAMES)
    sides = [NamedSide(folder, name, bundle) for name in ("ru-fts", "cn-gacc")]
    for side in sides:
        for machine in side.machines.values():
            machine.enter += [f"{scheme}_proxy={proxy.url}" for scheme in ("http", "https", "all")]
            for path, text in office.resolver_files(DEAD, RESOLVER).items():
                (machine.disk / path[1:]).write_text(text)
    *_, road = found_by(sides)
    road.cross()

    assert len([url for url in road.opened if not url.endswith("trigger")]) == 3
    assert set(proxy.targets) == {"host-10-1.test:8080", "host-20-1.test:8080"}


@pytest.mark.on_disk
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can install services")
def test_a_truck_crosses_unattended_and_the_proxy_sees_only_the_gateways(tmp_path, bundle):
    run_isolated(cross, tmp_path, bundle)
