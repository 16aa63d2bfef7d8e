"""Binds the sockets on which programs listen. The checks of a configuration call it too, and so see what they will."""

import errno
import ipaddress
import socket
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from typing import Final

from comity._api.runtime.name_lookup import is_ip_address, system_addresses

# Debian's hosts file gives this to the machine's own name, which other machines resolve to a real address.
_OWN_NAME_PLACEHOLDER: Final = "127.0.1.1"
_NOT_ON_THIS_MACHINE: Final = (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)


def listening_addresses(host: str) -> list[str]:
    """Return the addresses that a configured host stands for. `::` is all those of both families. Raises OSError."""
    addresses = [host] if is_ip_address(host) else system_addresses(host or "0.0.0.0")
    is_own_name = host != _OWN_NAME_PLACEHOLDER and _OWN_NAME_PLACEHOLDER in addresses
    if is_own_name or host == "::":
        return ["::" if socket.has_dualstack_ipv6() else "0.0.0.0"]
    return addresses


def bind_exactly(host: str, port: int) -> list[socket.socket]:
    """Bind as `bind_listeners` does, but never let a name stand for all addresses. Raises OSError.

    This is for a port without authentication, which only its network protects.
    """
    if not is_ip_address(host) and _OWN_NAME_PLACEHOLDER in system_addresses(host):
        advice = "give the IP address at which the devices reach this machine"
        raise OSError(errno.EADDRNOTAVAIL, f"the hosts file gives {host} the address {_OWN_NAME_PLACEHOLDER}: {advice}")
    return bind_listeners(host, port)


def _host_and_port(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def add_grpc_ports(host: str, port: int, add_port: Callable[[str], int]) -> int:
    """Let a gRPC server listen at each of the host's addresses that this machine has. Return the port.

    Given the name, gRPC would be content with one of them. Raises OSError.
    """
    probes = bind_listeners(host, 0, listen=False)
    addresses = [socket.getnameinfo(each.getsockname(), socket.NI_NUMERICHOST)[0] for each in probes]
    close_listeners(probes)
    for address in addresses:
        target = _host_and_port(address, port)
        try:
            port = add_port(target)
        except RuntimeError as error:
            raise OSError(f"cannot listen on {target}: another program may have that port") from error
    return port


def bind_listeners(host: str, port: int, *, listen: bool = True) -> list[socket.socket]:
    """Bind each of the host's addresses that this machine has, on one port. On OSError nothing stays bound.

    Without `listen`, clients are refused until a server takes the sockets, and so need not wait for it to start.
    """
    sockets: list[socket.socket] = []
    absent: list[OSError] = []
    with ExitStack() as bound:
        for address in listening_addresses(host):
            try:
                sockets.append(_bind(bound, address, port))
            except OSError as error:
                if error.errno not in _NOT_ON_THIS_MACHINE:
                    raise
                absent.append(error)
            else:
                port = sockets[0].getsockname()[1]
        if not sockets:
            raise absent[0]
        for each in sockets if listen else ():
            each.listen()
        bound.pop_all()
    return sockets


def _bind(bound: ExitStack, address: str, port: int) -> socket.socket:
    family, *_, target = socket.getaddrinfo(address, port, flags=socket.AI_NUMERICHOST)[0]
    # Name TCP explicitly, or asyncio leaves Nagle's algorithm on and each response is delayed by 40 ms.
    listener = bound.enter_context(socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP))
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if family == socket.AF_INET6:
        listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    listener.bind(target)
    return listener


def close_listeners(sockets: Iterable[socket.socket]) -> None:
    for each in sockets:
        each.close()


def with_mapped_networks(networks: Iterable[str]) -> list[str]:
    """Add the form in which a socket of both families reports each IPv4 network, such as `::ffff:127.0.0.1/128`."""
    parsed = [ipaddress.ip_network(each) for each in networks]
    mapped = [f"::ffff:{each.network_address}/{96 + each.prefixlen}" for each in parsed if each.version == 4]
    return [*map(str, parsed), *mapped]
