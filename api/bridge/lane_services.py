"""Connects a lane's instructions to its side exit, its sign, the dispatch system and the lanes' screen."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.drivers.barrier import Barrier, MqttBarrier
from comity._api.bridge.drivers.http_device import RESPONSE_TIMEOUT_S
from comity._api.bridge.drivers.mqtt import Broker, MqttListener
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.devices.outputs import SupervisedBarrier, drive_sign, drive_trigger
from comity._api.bridge.lane.shell.dispatch import publish_instructions
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.bridge.lane.shell.status import StatusReporter, report_to_all
from comity._api.client.http import AsyncClient


def _second_connection(broker: Broker, purpose: str) -> Broker:
    """A client id can be connected only once, and the lane's own carries the barrier's commands."""
    return replace(broker, clean_client_id=f"{broker.client_id}-{purpose}")


def _own_connection(output: Barrier, purpose: str) -> Barrier:
    return (
        replace(output, broker=_second_connection(output.broker, purpose))
        if isinstance(output, MqttBarrier)
        else output
    )


def side_exit_of(config: LaneConfig, health: DeviceHealth, warn: Callable[[str], None]) -> Barrier | None:
    if config.side_exit is None:
        return None
    return SupervisedBarrier(_own_connection(config.side_exit, "side-exit"), health, warn, name="side_exit")


async def run_services(
    config: LaneConfig, lane: Lane, links: Sequence[AsyncClient], health: DeviceHealth, warn: Callable[[str], None]
) -> None:
    """Run until cancelled. `links` has a client for each gateway."""
    equipment = (name for name in ("weighbridge", "barrier", "side_exit", "sign", "trigger") if getattr(config, name))
    devices = [*(each.name for each in config.readings), *equipment]
    reporters = [StatusReporter(lane, link, health, devices, warn) for link in links]
    report_to_all(lane, reporters)
    services = [reporter.run() for reporter in reporters]
    connection = None
    if config.sign is not None:
        services.append(drive_sign(config.sign, lane.director.sign, health, warn))
    if config.trigger is not None:
        services.append(drive_trigger(_own_connection(config.trigger, "trigger"), lane.reread, health))
    if config.dispatch_topic and config.broker is not None:
        broker = _second_connection(config.broker, "dispatch")
        connection = MqttListener(broker, [], lambda _: None, warn, keep_session=False)
        connection.start()
        publish = partial(connection.publish, timeout_s=RESPONSE_TIMEOUT_S)
        services.append(publish_instructions(lane, config.dispatch_topic, publish, health))
    try:
        await asyncio.gather(*services, return_exceptions=True)  # when cancelled, this waits for the sign
    finally:
        if connection is not None:
            await asyncio.to_thread(connection.stop)
