"""A stop signal is neither lost nor fatal while the process image is replaced."""

import asyncio
import signal
import threading
from typing import Any

import pytest

from comity._api.runtime.stop_signals import stop_signals
from comity._nodes.validator import run as running
from comity._nodes.validator.lifecycle import EXIT_STOPPED, REOPEN


def stop_me(number: signal.Signals = signal.SIGTERM) -> None:
    ident = threading.main_thread().ident
    assert ident is not None
    signal.pthread_kill(ident, number)


async def test_closing_the_terminal_stops_a_validator_gracefully(monkeypatch: pytest.MonkeyPatch) -> None:
    async def serve_once(*_: Any) -> int:
        stop_me(signal.SIGHUP)
        return REOPEN

    monkeypatch.setattr(running, "_serve_once", serve_once)
    config: Any = None
    assert await running.serve_validator(config, begin_anew=lambda: None) == EXIT_STOPPED


def test_under_nohup_closing_the_terminal_does_not_stop_it() -> None:
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    assert stop_signals() == (signal.SIGTERM, signal.SIGINT)


async def test_a_signal_during_the_shutdown_of_the_old_image_stops_the_validator(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    begun: list[int] = []

    async def serve_once(*_: Any) -> int:
        stop_me()  # its callback has not run when the validator has ended
        return REOPEN

    monkeypatch.setattr(running, "_serve_once", serve_once)
    config: Any = None
    assert await running.serve_validator(config, begin_anew=lambda: begun.append(1)) == EXIT_STOPPED
    assert not begun


async def test_a_signal_during_the_image_replacement_is_delivered_to_the_new_image(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    served, pending = [], []

    async def serve_once(*_: Any) -> int:
        served.append(1)
        return REOPEN

    def begin_anew() -> None:
        stop_me()
        pending.extend(signal.sigpending())

    monkeypatch.setattr(running, "_serve_once", serve_once)
    config: Any = None
    await running.serve_validator(config, begin_anew=begin_anew)
    assert pending == [signal.SIGTERM]
    # The new image, had there been one: it listens first, and then lets come what was held back.
    await asyncio.sleep(0.05)
    assert signal.SIGTERM not in signal.sigpending()


@pytest.fixture(autouse=True)
def as_before() -> Any:
    before = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)}
    yield
    for number, handler in before.items():
        signal.signal(number, handler)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, (signal.SIGTERM, signal.SIGINT, signal.SIGHUP))
