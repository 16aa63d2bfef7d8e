"""Looks up host names for new connections, so that a slow name server costs neither their time limit nor every command.

A system's resolver waits five seconds for a dead name server, at every look-up. So each look-up runs in a thread that
outlives its caller. While it is slow, callers use the answer of a recent one.
"""

import ipaddress
import os
import socket
import threading
import time
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from itertools import product
from typing import Any, Final

from comity._api.runtime.tls import tls_reason

# This outlasts one dead name server, and ends before a lane gives up on its gateway without knowing the cause.
LOOKUP_TIMEOUT_S: Final = 8.0
RECENT_S: Final = 600.0
_SLOW_S: Final = 0.25
# The first round over several addresses is short, because one family is often unreachable.
_FIRST_ROUND_S: Final = 1.0

_running: dict[str, Future[list[str]]] = {}
_answers: dict[str, tuple[float, list[str]]] = {}
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_running.clear)  # a child has none of the threads


def is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def system_addresses(host: str) -> list[str]:
    """Ask the system's resolver. Raises `socket.gaierror`, with a message that names the host."""
    try:
        found = _getaddrinfo(host)
    except (OSError, UnicodeError) as error:
        code = getattr(error, "errno", socket.EAI_NONAME)
        reason = "no name server answers" if code == socket.EAI_AGAIN else getattr(error, "strerror", str(error))
        raise _unresolved(host, code, reason) from error
    flags = socket.NI_NUMERICHOST | socket.NI_NUMERICSERV  # this keeps the scope of a link-local address
    return list(dict.fromkeys(socket.getnameinfo(address, flags)[0] for *_, address in found))


def _getaddrinfo(host: str) -> Sequence[tuple[Any, ...]]:
    try:
        return socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except socket.gaierror as error:
        if error.errno == socket.EAI_AGAIN:
            # glibc discards the IPv6 addresses if the name server ignores the query for IPv4 ones.
            with suppress(socket.gaierror):
                return socket.getaddrinfo(host, None, socket.AF_INET6, socket.SOCK_STREAM)
        raise


def _unresolved(host: str, code: int, reason: str) -> socket.gaierror:
    return socket.gaierror(code, f"the name {host} does not resolve: {reason}")


def _look_up(host: str, lookup: Future[list[str]]) -> None:
    try:
        addresses = system_addresses(host)
    except OSError as error:
        if error.errno != socket.EAI_AGAIN:
            _answers.pop(host, None)
        _running.pop(host, None)
        lookup.set_exception(error)
    else:
        _answers[host] = (time.monotonic(), addresses)
        _running.pop(host, None)
        lookup.set_result(addresses)


async def resolve(host: str, timeout_s: float = LOOKUP_TIMEOUT_S) -> list[str]:
    """Return the addresses of a name, or an IP address itself. Raises `socket.gaierror`."""
    import asyncio

    if is_ip_address(host):
        return [host]
    started: Future[list[str]] = Future()
    started.set_running_or_notify_cancel()  # so that no caller's time limit cancels it for the others
    lookup = _running.setdefault(host, started)
    if lookup is started:
        threading.Thread(target=_look_up, args=(host, lookup), name="name lookup", daemon=True).start()
    answered_s, recent = _answers.get(host, (0.0, []))
    has_recent = bool(recent) and time.monotonic() - answered_s < RECENT_S
    try:
        async with asyncio.timeout(_SLOW_S if has_recent else timeout_s):
            return await asyncio.wrap_future(lookup)
    except TimeoutError:
        failure = _unresolved(host, socket.EAI_AGAIN, f"no name server answered within {timeout_s:g} s")
    except socket.gaierror as error:
        failure = error
    if has_recent and failure.errno == socket.EAI_AGAIN:
        return recent
    raise failure


async def connect_by_name[T](host: str, connect: Callable[[str], Awaitable[T]], timeout_s: float | None) -> T:
    """Call `connect` with the host's addresses until one works. `timeout_s` excludes the look-up. Raises OSError."""
    import asyncio

    addresses = await resolve(host)
    limits_s = [_FIRST_ROUND_S, timeout_s] if len(addresses) > 1 else [timeout_s]
    failures: list[OSError] = []
    for limit_s, address in product(limits_s, addresses):
        try:
            async with asyncio.timeout(limit_s):
                return await connect(address)
        except OSError as error:
            failures.append(error)
    raise failures[-len(addresses)]  # that of the preferred address, in the last round


def reason_of(error: BaseException) -> str:
    """Return why a connection failed. Libraries wrap the system's error in one that has no text, or a vague one."""
    if reason := tls_reason(error):
        return reason
    cause: BaseException | None = error
    while cause is not None:
        if isinstance(cause, socket.gaierror):
            return str(cause.strerror)
        # A TLS error's number is OpenSSL's, not the system's.
        if isinstance(cause, OSError) and cause.errno and type(cause).__module__ == "builtins":
            return os.strerror(cause.errno)
        if isinstance(cause, TimeoutError):
            return "no answer in time"
        wrapped = [each for each in cause.args if isinstance(each, BaseException)]
        cause = wrapped[0] if wrapped else cause.__cause__
    return str(error) or type(error).__name__
