"""A name with an IPv6 address is found although the name server ignores queries for IPv4 addresses."""

import socket

import pytest

from comity._api.runtime.connection_errors import detail_of, explain_connection_error
from comity._api.runtime.name_lookup import system_addresses

SILENT, UNKNOWN = socket.gaierror(socket.EAI_AGAIN, "Try again"), socket.gaierror(socket.EAI_NONAME, "Unknown")
FOUND = [(socket.AF_INET6, socket.SOCK_STREAM, 0, "", ("fd00::1", 0, 0, 0))]


def answer(monkeypatch, *, both, ipv6):
    def getaddrinfo(host, port, family=socket.AF_UNSPEC, type=0):
        result = ipv6 if family == socket.AF_INET6 else both
        if isinstance(result, OSError):
            raise result
        return result

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)


def test_ipv6_is_asked_for_alone_after_a_silence(monkeypatch):
    answer(monkeypatch, both=SILENT, ipv6=FOUND)

    assert system_addresses("peer.test") == ["fd00::1"]


@pytest.mark.parametrize(
    ("both", "ipv6", "explanation"),
    [
        (SILENT, SILENT, "its host name does not resolve: no name server answers"),
        (SILENT, UNKNOWN, "its host name does not resolve: no name server answers"),
        (UNKNOWN, FOUND, "its host name does not resolve"),
    ],
)
def test_the_first_failure_is_the_one_that_is_explained(monkeypatch, both, ipv6, explanation):
    answer(monkeypatch, both=both, ipv6=ipv6)

    with pytest.raises(socket.gaierror) as failure:
        system_addresses("peer.test")

    assert explain_connection_error(detail_of(failure.value)) == explanation
