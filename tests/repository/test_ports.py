"""Tests that run at the same time get different ports, although no server listens yet."""

import json
import subprocess
import sys

from comity._nodes.setup.provisioning import rehearsal_network
from tests.support.paths import TESTS
from tests.support.ports import PORTS_A_NETWORK, free_base_port, free_port
from tests.support.waiting import PATIENCE_S

ANOTHER_PROCESS = """
from tests.support.ports import own_block, rehearsal_network
with own_block():
    print(list(rehearsal_network.FREE_PORT_RANGE))
"""


def test_no_port_is_chosen_twice():
    ports = [free_port() for _ in range(100)]
    for _ in range(12):
        base = free_base_port()
        ports += range(base, base + PORTS_A_NETWORK)
    assert len(set(ports)) == len(ports)


def test_another_test_process_chooses_from_other_ports():
    command = [sys.executable, "-c", ANOTHER_PROCESS]
    done = subprocess.run(command, cwd=TESTS.parent, capture_output=True, check=True, timeout=PATIENCE_S)
    theirs = range(*json.loads(done.stdout))
    assert set(theirs).isdisjoint(range(*rehearsal_network.FREE_PORT_RANGE))
    assert free_base_port() not in theirs
