"""Runs one validator in this process and returns its exit status.

After catching up from a snapshot, the validator restarts on the new ledger, with the same process id. If its key is in
a hardware token that is unavailable, it waits for the token.
"""

import asyncio
import contextlib
import os
import resource
import signal
import sys
from collections.abc import Callable
from functools import partial

import structlog
from prometheus_client import CollectorRegistry, Gauge, generate_latest

from comity import _consensus as consensus
from comity._api.protocol.conditions import Condition, Observation
from comity._api.runtime.condition_metric import ConditionGauge
from comity._api.runtime.credentials import CredentialError, check_common_name
from comity._api.runtime.gc import freeze_gc
from comity._api.runtime.logs import capture_python_logs, configure_logs, flush_logs
from comity._api.runtime.shell_commands import command
from comity._api.runtime.stop_signals import stop_signals
from comity._contracts.catalogue import load_all_contracts
from comity._ledger.errors import LedgerError, UnknownDurableState, WriteFailed
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.config import ConfigError, ValidatorConfig
from comity._nodes.validator.lifecycle import (
    EXIT_CONFIG,
    EXIT_DURABLE_STATE,
    EXIT_STOPPED,
    EXIT_UNAVAILABLE,
    REOPEN,
    Validator,
)
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.monitoring.health_server import HealthServer
from comity._nodes.validator.monitoring.status import GAUGES

SIGNAL_DELIVERY_S = 0.01
# Interval between attempts to reach an unavailable hardware token.
KEY_RETRY_S = 2.0
# The limit on open files to request for stores, peers and gateways together.
OPEN_FILES = 65_536


async def serve_validator(
    config: ValidatorConfig,
    *,
    on_started: Callable[[Validator], None] | None = None,
    begin_anew: Callable[[], None] | None = None,
) -> int:
    """Run one validator until it receives a stop signal or cannot safely continue. Return the exit status.

    After a catch-up from a snapshot, `begin_anew` replaces the process image and does not return. Without it, the
    validator restarts in this event loop.
    """
    # A contract must not be imported in the middle of a block: an upgrade may have replaced its file by then.
    load_all_contracts()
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
    # Deliver any signal that was blocked while the process image was replaced.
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
            # Block signals until the new image has its handlers: one would otherwise kill the process like a crash.
            signal.pthread_sigmask(signal.SIG_BLOCK, signals)
            # Let a signal that has already arrived reach `stop`, through the wake-up pipe and a callback.
            await asyncio.sleep(SIGNAL_DELIVERY_S)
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
        identity = load_identity(config)
        check_common_name(config.certificate, config.name)  # the peers would refuse any other
        validator = Validator(config, identity)
    except (ConfigError, CredentialError) as error:
        log.error("bad_configuration", reason=str(error))
        return EXIT_CONFIG
    except (StoreUnavailable, WriteFailed, OSError) as error:
        log.error("unavailable", reason=str(error))
        return EXIT_UNAVAILABLE
    except (LedgerError, consensus.UnknownDurableState) as error:
        # This includes a final note that our own policy does not accept.
        return _report_damage(config, error)
    present.append(validator)
    try:
        await validator.start()
    except OSError as error:
        log.error("unavailable", reason=str(error))
        return EXIT_UNAVAILABLE
    except UnknownDurableState as error:
        return _report_damage(config, error)
    if on_started is not None:
        on_started(validator)
    code = await validator.run()
    await validator.stop()
    return code


async def _wait_for_key(config: ValidatorConfig, first: KeyUnavailable, stopping: asyncio.Event) -> bool:
    """Wait until the key's hardware token is available, and report the problem meanwhile. Return False if stopped
    first.
    """
    log = structlog.get_logger().bind(part="validator")
    log.error(
        "key_unavailable", reason=str(first), do="reconnect its hardware token: the validator then starts automatically"
    )
    trouble = str(first)
    health = None
    if config.http_address is not None:
        words = f"has not started: {trouble}"
        conditions = [Condition.of(Observation("key_unavailable", config.name, words))]
        metrics = partial(_metrics_without_key, conditions)
        health = HealthServer(config.http_address, lambda: (False, words), metrics, dict, conditions=conditions.copy)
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
                pass  # reported when the validator starts
            return not stopping.is_set()
        return False
    finally:
        if health is not None:
            await health.stop()


def _metrics_without_key(conditions: list[Condition]) -> bytes:
    """Return the metrics that exist while the key is unavailable. Alerts depend on them."""
    registry = CollectorRegistry()
    Gauge("comity_key_unavailable", GAUGES["key_unavailable"], registry=registry).set(1)
    ConditionGauge(registry, conditions.copy).update()
    return generate_latest(registry)


def _report_damage(config: ValidatorConfig, error: Exception) -> int:
    structlog.get_logger().bind(part="validator").error(
        "durable_state_unknown",
        reason=str(error),
        remedy=f"inspect the data with: {command('storage', 'check', config.data)}",
    )
    return EXIT_DURABLE_STATE


def _raise_file_limit() -> None:
    """Raise the limit on open files, so that incoming connections do not use up the descriptors that stores need."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES if hard == resource.RLIM_INFINITY else min(hard, OPEN_FILES)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def run_validator(config: ValidatorConfig) -> int:
    """Run one validator in this process until a signal stops it. Returns the exit status (see `lifecycle`)."""
    configure_logs(config.log_level, validator=config.name)
    _raise_file_limit()
    sys.setswitchinterval(config.tuning.switch_interval_us / 1_000_000)
    with capture_python_logs():
        return _run_event_loop(config)


def _reexec() -> None:
    """Replace the process image with a fresh one, keeping the process id.

    Restarting inside a process whose gRPC server was stopped has caused aborts in gRPC (a negative reference count).
    Call this while the event loop still runs: after it closes, a stop signal has no handler.
    """
    flush_logs()
    os.execv(sys.executable, sys.orig_argv)


def _run_event_loop(config: ValidatorConfig) -> int:
    serving = serve_validator(config, on_started=lambda _: freeze_gc(), begin_anew=_reexec)
    try:
        from uvloop import new_event_loop
    except ImportError:
        return asyncio.run(serving)
    with asyncio.Runner(loop_factory=new_event_loop) as runner:
        return runner.run(serving)
