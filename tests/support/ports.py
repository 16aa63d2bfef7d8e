"""Ports for servers that must know their address before they start.

A port that was chosen looks free until its server listens, and again while that server is stopped. So each test process
chooses from a block of its own. The blocks lie below the ports that commands in subprocesses choose, and below those
that the system gives to outgoing connections.
"""

import random
import socket
from contextlib import ExitStack, contextmanager
from functools import cache
from itertools import cycle, islice
from unittest.mock import patch

from comity._nodes.setup.provisioning import rehearsal_network

HOST = "127.0.0.1"
PORTS_A_NETWORK = 32
# A block has one port that marks it as taken, then single ports, then rows of consecutive ports.
_BLOCK_PORTS = 1300
_ROWS = 20
# Chromium refuses to connect to port 10080.
_BLOCKS = range(10_100, rehearsal_network.FREE_PORT_RANGE[0] - _BLOCK_PORTS + 1, _BLOCK_PORTS)


@contextmanager
def own_block():
    """Make this process choose from a block that no other test process has. If all are taken, it shares a range."""
    with ExitStack() as stack:
        for first in _BLOCKS:
            try:
                stack.enter_context(socket.create_server((HOST, first)))
            except OSError:
                continue
            single_ports = (first + 1, first + _BLOCK_PORTS - _ROWS * PORTS_A_NETWORK)
            stack.enter_context(patch.object(rehearsal_network, "FREE_PORT_RANGE", single_ports))
            break
        yield


def free_port():
    return next(rehearsal_network.free_ports(None, HOST))


def free_base_port():
    """Return the first of `PORTS_A_NETWORK` consecutive free ports."""
    for base in islice(_rows_from(rehearsal_network.FREE_PORT_RANGE[1]), _ROWS):
        if all(map(_is_free, range(base, base + PORTS_A_NETWORK))):
            return base
    raise RuntimeError("no row of free ports")


@cache
def _rows_from(low):
    return cycle(random.SystemRandom().sample(range(low, low + _ROWS * PORTS_A_NETWORK, PORTS_A_NETWORK), _ROWS))


def _is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind((HOST, port))
        except OSError:
            return False
    return True
