"""A stateful firewall: it passes a TCP packet only if it remembers how the connection began."""

import socket
from collections.abc import Iterable
from typing import Final

SYN: Final = 0x02


class Firewall:
    def __init__(self) -> None:
        # Each connection is its two ends, and an end is an address and a port.
        self._connections: set[frozenset[tuple[bytes, bytes]]] = set()

    def passes(self, packet: bytes) -> bool:
        """Return whether an IPv4 packet is forwarded."""
        if packet[9] != socket.IPPROTO_TCP:
            return True
        segment = packet[4 * (packet[0] & 0x0F) :]
        connection = frozenset(((packet[12:16], segment[0:2]), (packet[16:20], segment[2:4])))
        if segment[13] & SYN:
            self._connections.add(connection)
        return connection in self._connections

    def forget(self, hosts: Iterable[str]) -> None:
        """Forget the connections that have both ends at these addresses."""
        addresses = set(map(socket.inet_aton, hosts))
        self._connections = {ends for ends in self._connections if any(at not in addresses for at, _ in ends)}
