"""Barrier drivers: open a barrier by MQTT message, HTTP request or OPC UA variable. The lane decides when."""

import asyncio
from dataclasses import dataclass
from functools import partial
from typing import Any, Final, Protocol

from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed
from comity._api.bridge.drivers.http_device import RESPONSE_TIMEOUT_S, HttpCommand
from comity._api.bridge.drivers.mqtt import Broker, BrokerRefused, MqttListener, publish_once
from comity._api.bridge.drivers.mqtt_connection import Confirmation, Unacknowledged
from comity._api.bridge.drivers.opcua import OpcUaAccess, explain, find_node, is_refusal, read_measured, session
from comity._api.runtime.redaction import redact

OPEN: Final = b"open"
OPENED: Final = "opened"
# How long the arm may take to rise, and how often its position is read meanwhile.
_RISE_TIMEOUT_S: Final = 15.0
_RISE_POLL_S: Final = 0.2


class Barrier(Protocol):
    async def open(self) -> None:
        """Open the barrier. Raises BarrierFailed."""


@dataclass(frozen=True, slots=True)
class HttpBarrier(HttpCommand):
    """A barrier opened by an HTTP request. By default that is a POST, which any successful response confirms."""

    async def open(self) -> None:
        await self.send()


@dataclass(frozen=True, slots=True)
class MqttBarrier:
    """A barrier opened by publishing "open" on an MQTT topic.

    With `opened_topic`, the barrier counts as open only once it has published `opened_payload` there. With a
    `listener`, the command goes over that connection, because a client id can be connected only once.
    """

    broker: Broker
    topic: str
    listener: MqttListener | None = None
    opened_topic: str = ""
    opened_payload: str = OPENED

    async def open(self) -> None:
        try:
            await asyncio.to_thread(self._publish)
        except BrokerRefused as error:
            failure = AnswerLost if isinstance(error, Unacknowledged) else BarrierFailed
            raise failure(f"broker {self.broker.host}:{self.broker.port} {error}") from error

    def _publish(self) -> None:
        confirmation = None
        if self.opened_topic:
            confirmation = Confirmation(self.opened_topic, self.opened_payload.encode(), _RISE_TIMEOUT_S)
        publish = partial(publish_once, self.broker) if self.listener is None else self.listener.publish
        publish(self.topic, OPEN, timeout_s=RESPONSE_TIMEOUT_S, confirmation=confirmation)


@dataclass(frozen=True, slots=True)
class OpcUaBarrier:
    """A barrier opened by writing True to an OPC UA variable. The controller resets the variable.

    With `opened_node`, the barrier counts as open only once that variable, such as a limit switch, is true.
    """

    url: str
    node: str
    access: OpcUaAccess | None = None
    opened_node: str = ""

    async def open(self) -> None:
        from asyncua import ua  # slow to import, and fleets do not need it

        may_have_opened = False
        try:
            async with session(self.url, self.access, RESPONSE_TIMEOUT_S) as client:
                # Controllers such as Siemens S7 refuse a value with timestamps, which asyncua adds to a bare True.
                value = ua.DataValue(ua.Variant(True, ua.VariantType.Boolean), SourceTimestamp=None)
                command = await find_node(client, self.node)
                position = await find_node(client, self.opened_node) if self.opened_node else None
                may_have_opened = True
                try:
                    await command.write_data_value(value)
                except Exception as error:
                    may_have_opened = not is_refusal(error)
                    raise
                if position is not None and not await self._has_risen(client, position):
                    may_have_opened = False
                    raise ValueError(
                        f"took the command, but {self.opened_node} is not true after {_RISE_TIMEOUT_S:g} s"
                    )
        except Exception as error:  # asyncua raises errors of many kinds
            raise (AnswerLost if may_have_opened else BarrierFailed)(f"{redact(self.url)}: {explain(error)}") from error

    async def _has_risen(self, client: Any, position: Any) -> bool:
        """Poll the limit switch. Return False only if every reading was good, since the arm may have fallen again."""
        from asyncua.ua.uaerrors import UaStatusCodeError

        until_s = asyncio.get_running_loop().time() + _RISE_TIMEOUT_S
        bad_reading = None
        while True:
            try:
                if (await read_measured(client, [position]))[0] is True:
                    return True
            except UaStatusCodeError as error:
                bad_reading = error
            if asyncio.get_running_loop().time() >= until_s:
                break
            await asyncio.sleep(_RISE_POLL_S)
        if bad_reading is not None:
            raise bad_reading
        return False

    async def probe(self) -> None:
        """Log in, and check that the variable is a Boolean that this user may write. Raises BarrierFailed."""
        from asyncua import ua

        try:
            async with session(self.url, self.access, RESPONSE_TIMEOUT_S) as client:
                for node_id in filter(None, (self.node, self.opened_node)):
                    kind = await (await find_node(client, node_id)).read_data_type_as_variant_type()
                    if kind != ua.VariantType.Boolean:
                        raise ValueError(f"{node_id}: expected a Boolean, got {kind.name}")
                command = await find_node(client, self.node)
                rights = await command.get_access_level() & await command.get_user_access_level()
                if ua.AccessLevel.CurrentWrite not in rights:
                    raise ValueError(f"{self.node} is not writable for this user")
        except Exception as error:
            raise BarrierFailed(f"{redact(self.url)}: {explain(error)}") from error


def is_unconfirmed(barrier: Barrier | None) -> bool:
    """Return whether the device itself never answers a command. A broker's acknowledgement counts any subscriber."""
    if isinstance(barrier, MqttBarrier):
        return not barrier.opened_topic
    return isinstance(barrier, HttpBarrier) and not barrier.answers
