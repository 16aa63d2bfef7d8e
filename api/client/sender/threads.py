"""Starts the sender's threads. Debian's Python 3.11.2 crashes if one begins to run while the interpreter is ending."""

from __future__ import annotations

import atexit
import os
import threading
import time
from collections.abc import Callable

_EXIT_WAIT_S = 1.0
_POLL_S = 0.001

# There is no lock around a start, because a signal handler or a fork could find it held.
_starting: set[threading.Thread] = set()
_ending = threading.Event()


def start_daemon(target: Callable[[], object], name: str) -> None:
    """Start a daemon thread. Once the exit handlers have run, a calling daemon thread ends instead."""
    thread = threading.Thread(target=target, name=name, daemon=True)
    _starting.add(thread)
    try:
        if not _ending.is_set():
            thread.start()  # this returns once the thread runs
            return
    finally:
        _starting.discard(thread)
    if threading.current_thread().daemon:
        raise SystemExit  # this releases its locks, and prints nothing
    raise RuntimeError("no thread can start, because the interpreter is ending")


class _ExitGuard:
    """An exit handler that acts when Python releases it. That is after all handlers, some of which may still send."""

    def __call__(self) -> None:
        pass

    def __del__(self) -> None:
        if threading.main_thread().is_alive():  # the handlers were dropped, but the program goes on
            return
        _ending.set()
        deadline_s = time.monotonic() + _EXIT_WAIT_S
        while _starting and time.monotonic() < deadline_s:
            time.sleep(_POLL_S)


atexit.register(_ExitGuard())
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_starting.clear)
