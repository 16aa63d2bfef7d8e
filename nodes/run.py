"""Runs one validator in this process, from its configuration to the exit status.

Promises: if the validator has caught up by a snapshot, it starts again from the new ledger, under the same process id.
If the validator's key is in a hardware token that is away, it waits for the token.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import resource
import signal
import sys
from collections.abc import Callable

import structlog
from prometheus_client import CollectorRegistry, Gauge, generate_latest

from comity import consensus
from comity.api.runtime.gc import freeze_gc
from comity.api.runtime.logs import capture_python_logs, configure_logs, flush_logs
from comity.api.runtime.stop_signals import stop_signals
from comity.ledger.errors import LedgerError, UnknownDurableState, WriteFailed
from comity.ledger.keys.token import KeyUnavailable
from comity.ledger.store.interface import StoreUnavailable
from comity.nodes.config import ConfigError, ValidatorConfig
from comity.nodes.membership.identity import load_identity
from comity.nodes.monitoring.health_server import HealthServer
from comity.nodes.monitoring.status import GAUGES
from comity.nodes.shell_commands import command
from comity.nodes.validator import EXIT_CONFIG, EXIT_DURABLE_STATE, EXIT_STOPPED, EXIT_UNAVAILABLE, REOPEN, Validator

SIGNAL_ON_ITS_WAY_S = 0.01
# So long after another a token that is away is asked again.
KEY_RETRY_S = 2.0
# What the stores, the peers and the gateways of one validator may have open together, where the machine allows it.
OPEN_FILES = 65_536


async def serve_validator(
    config: ValidatorConfig,
    *,
    on_started: Callable[[Validator], None] | None = None,
    begin_anew: Callable[[], None] | None = None,
) -> int:
    """Run one validator until a signal or until it can no longer be trusted. Returns the exit status.

    `begin_anew`: how a validator that has caught up by a snapshot exchanges the process image, and does not come back;
    without it, it begins anew in this event loop.
    """
    present: list[Validator] = []
    stopping = asyncio.Event()

    def stop() -> None:
        stopping.set()
        if present:
            present[-1].finish()

    loop = asyncio.get_running_loop()
    signals = stop_signals()
    for number in signals:
        loop.add_signal_handler(number, stop)
    # What came while this process exchanged its image was held back, and comes now.
    signal.pthread_sigmask(signal.SIG_UNBLOCK, signals)
    while True:
        try:
            code = await _serve_once(config, present, on_started)
        except KeyUnavailable as error:
            if await _wait_for_key(config, error, stopping):
                continue
            return EXIT_STOPPED
        if code != REOPEN:
            return code
        if stopping.is_set():
            return EXIT_STOPPED
        if begin_anew is not None:
            # From here on until the new image listens, a signal waits: it would end the process as if it had crashed.
            signal.pthread_sigmask(signal.SIG_BLOCK, signals)
            # One that came before is on its way to `stop`: through a pipe, and then as a callback.
            await asyncio.sleep(SIGNAL_ON_ITS_WAY_S)
            if not stopping.is_set():
                begin_anew()
            signal.pthread_sigmask(signal.SIG_UNBLOCK, signals)
            return EXIT_STOPPED


async def _serve_once(
    config: ValidatorConfig, present: list[Validator], on_started: Callable[[Validator], None] | None
) -> int:
    log = structlog.get_logger().bind(part="validator")
    present.clear()
    try:
        validator = Validator(config, load_identity(config))
    except ConfigError as error:
        log.error("bad_configuration", reason=str(error))
        return EXIT_CONFIG
    except (StoreUnavailable, WriteFailed, OSError) as error:
        log.error("unavailable", reason=str(error))
        return EXIT_UNAVAILABLE
    except (LedgerError, consensus.UnknownDurableState) as error:
        # A final note that our own policy does not accept is one of these.
        return _damaged(config, error)
    present.append(validator)
    try:
        await validator.start()
    except OSError as error:
        log.error("unavailable", reason=str(error))
        return EXIT_UNAVAILABLE
    except UnknownDurableState as error:
        return _damaged(config, error)
    if on_started is not None:
        on_started(validator)
    code = await validator.run()
    await validator.stop()
    return code


async def _wait_for_key(config: ValidatorConfig, first: KeyUnavailable, stopping: asyncio.Event) -> bool:
    """Say that a key's token is away, until it is back. False if we are told to stop first."""
    log = structlog.get_logger().bind(part="validator")
    log.error("key_unavailable", reason=str(first), do="bring its token back: this validator starts by itself then")
    trouble = str(first)
    health = None
    if config.http_address is not None:
        words = f"has not started: {trouble}"
        health = HealthServer(config.http_address, lambda: (False, words), _metrics_without_key, dict)
        with contextlib.suppress(OSError):
            await health.start()
    try:
        while not stopping.is_set():
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(KEY_RETRY_S):
                    await stopping.wait()
            try:
                await asyncio.to_thread(load_identity, config)
            except KeyUnavailable:
                continue
            except ConfigError:
                pass  # the start says it
            return not stopping.is_set()
        return False
    finally:
        if health is not None:
            await health.stop()


def _metrics_without_key() -> bytes:
    """All that there is to say: an alarm goes by it."""
    registry = CollectorRegistry()
    Gauge("comity_key_unavailable", GAUGES["key_unavailable"], registry=registry).set(1)
    return generate_latest(registry)


def _damaged(config: ValidatorConfig, error: Exception) -> int:
    structlog.get_logger().bind(part="validator").error(
        "durable_state_unknown", reason=str(error), remedy=f"look with: {command('storage', 'check', config.data)}"
    )
    return EXIT_DURABLE_STATE


def _raise_file_limit() -> None:
    """As many file descriptors as are allowed: connections of others must not take those that the stores need."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES if hard == resource.RLIM_INFINITY else min(hard, OPEN_FILES)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def run_validator(config: ValidatorConfig) -> int:
    """Run one validator in this process until a signal stops it. Returns the exit status (see `nodes.validator`)."""
    configure_logs(config.log_level, validator=config.name)
    _raise_file_limit()
    sys.setswitchinterval(config.tuning.switch_interval_us / 1_000_000)
    with capture_python_logs():
        return _run_until_it_ends(config)


def _exchange_the_image() -> None:
    """The same process id, and nothing of what was in it. Beginning anew beside the remains of a gRPC server that was
    stopped has ended in an abort inside gRPC (a reference count below zero), some tenths of a second later.

    While the event loop still runs: once it is closed, a signal to stop would be nobody's.
    """
    flush_logs()
    os.execv(sys.executable, sys.orig_argv)


def _run_until_it_ends(config: ValidatorConfig) -> int:
    serving = serve_validator(config, on_started=lambda _: freeze_gc(), begin_anew=_exchange_the_image)
    try:
        from uvloop import new_event_loop
    except ImportError:
        return asyncio.run(serving)
    with asyncio.Runner(loop_factory=new_event_loop) as runner:
        return runner.run(serving)
