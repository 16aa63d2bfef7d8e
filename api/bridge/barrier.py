"""Barrier drivers: open a barrier by MQTT message, HTTP request or OPC UA variable. The lane decides when."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import Final, Protocol

import httpx

from comity.api.bridge.mqtt import Broker, BrokerRefused, publish_once
from comity.api.runtime.proxies import httpx_mounts

RESPONSE_TIMEOUT_S: Final = 5.0
OPEN: Final = b"open"


class BarrierFailed(Exception):
    """The command to open the barrier was not confirmed."""


class Barrier(Protocol):
    async def open(self) -> None:
        """Open the barrier. Raises BarrierFailed."""


@dataclass(frozen=True, slots=True)
class HttpBarrier:
    """A barrier opened by an HTTP POST. Any successful response counts as confirmation."""

    url: str

    async def open(self) -> None:
        try:
            async with httpx.AsyncClient(timeout=RESPONSE_TIMEOUT_S, mounts=httpx_mounts(self.url)) as client:
                (await client.post(self.url, content=OPEN)).raise_for_status()
        except (httpx.HTTPError, httpx.InvalidURL) as error:
            raise BarrierFailed(f"{self.url}: {str(error) or type(error).__name__}") from error


@dataclass(frozen=True, slots=True)
class MqttBarrier:
    """A barrier opened by publishing "open" on an MQTT topic. The broker's acknowledgement counts as confirmation."""

    broker: Broker
    topic: str

    async def open(self) -> None:
        try:
            await asyncio.to_thread(publish_once, self.broker, self.topic, OPEN, timeout_s=RESPONSE_TIMEOUT_S)
        except BrokerRefused as error:
            raise BarrierFailed(f"broker {self.broker.host}:{self.broker.port} {error}") from error


@dataclass(frozen=True, slots=True)
class OpcUaBarrier:
    """A barrier opened by writing True to an OPC UA variable. The controller resets the variable."""

    url: str
    node: str

    async def open(self) -> None:
        from asyncua.client.client import Client as OpcUaClient  # slow to import, and fleets do not need it

        try:
            async with asyncio.timeout(RESPONSE_TIMEOUT_S), OpcUaClient(self.url, timeout=RESPONSE_TIMEOUT_S) as client:
                await client.get_node(self.node).write_value(True)
        except Exception as error:  # asyncua raises errors of many kinds
            raise BarrierFailed(f"{self.url}: {str(error) or type(error).__name__}") from error
