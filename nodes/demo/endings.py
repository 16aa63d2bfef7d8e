"""The ways in which a user ends `comity up` or the demo, after which both stop their servers and clean up."""

import asyncio
import os
import select
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Final

from rich.console import Console

from comity._api.runtime.stop_signals import stop_signals

_OUTPUT_POLL_S: Final = 0.25


class PipeConsole(Console):
    """Falls silent when its reader has gone. Rich would exit at once with 1, which means that a step has failed."""

    def on_broken_pipe(self) -> None:
        self.quiet = True
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, self.file.fileno())  # or Python's last flush would fail too
        os.close(nowhere)


def ending_signals() -> tuple[signal.Signals, ...]:
    """Return the signals that stop a server, and SIGQUIT, which a terminal sends only to us and not to our servers."""
    return (*stop_signals(), signal.SIGQUIT)


def handle_ending_signals(handler: Callable[[int, FrameType | None], object]) -> None:
    for number in ending_signals():
        signal.signal(number, handler)


@contextmanager
def interrupting_signals() -> Iterator[None]:
    """Make every ending signal raise KeyboardInterrupt, as Ctrl-C does."""
    before = {number: signal.getsignal(number) for number in ending_signals()}
    handle_ending_signals(signal.default_int_handler)
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


@contextmanager
def on_closed_output(end: Callable[[], object]) -> Iterator[None]:
    """Call `end` in the running event loop once the pipe or terminal of standard output has no reader."""
    try:
        # A copy, because the command line replaces the original with the null device when a write fails.
        output = os.dup(sys.stdout.fileno())
    except OSError, ValueError:  # not a file, so nobody can close its other end
        yield
        return
    poller = select.poll()
    poller.register(output, 0)  # errors and hang-ups are always reported

    async def watch() -> None:
        while True:
            if any(events & (select.POLLERR | select.POLLHUP) for _, events in poller.poll(0)):
                end()
                return
            await asyncio.sleep(_OUTPUT_POLL_S)

    watching = asyncio.create_task(watch())
    try:
        yield
    finally:
        watching.cancel()
        os.close(output)
