"""Receives messages from an MQTT broker, and acknowledges each after it is on disk.

If the broker keeps the session, QoS 1 messages published while the bridge was offline arrive later, and unacknowledged
messages are redelivered. The listener reconnects indefinitely. If messages arrive faster than the disk can write them,
they wait at the broker.

Source: MQTT 3.1.1, which every broker supports: 3.1.2.4 (sessions), 4.3.2 (QoS 1), 4.4 (redelivery after reconnecting).
"""

from __future__ import annotations

import queue
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, NamedTuple

from paho.mqtt.client import Client, ConnectFlags, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion, MQTTErrorCode
from paho.mqtt.properties import Properties
from paho.mqtt.reasoncodes import ReasonCode

KEEPALIVE_S: Final = 30
CONNECT_TIMEOUT_S: Final = 5.0
RECONNECT_MAX_S: Final = 30
WAITING_MESSAGES: Final = 2000
GROUP_MESSAGES: Final = 500
# How long to wait for more messages before writing a batch, since each batch costs one sync.
BATCH_DELAY_S: Final = 0.01
# The retry delay after a failed write.
RETRY_DELAY_S: Final = 1.0


@dataclass(frozen=True, slots=True)
class Broker:
    """The address and credentials for an MQTT broker. The connection uses TLS if `ca_certificate` is set."""

    host: str
    port: int
    client_id: str
    username: str = ""
    password: str = ""
    ca_certificate: Path | None = None
    certificate: Path | None = None
    certificate_key: Path | None = None


class Message(NamedTuple):
    topic: str
    payload: bytes
    come_ms: int
    # Published before the subscription, and stored by the broker for every new subscriber.
    retained: bool = False


class _QueuedMessage(NamedTuple):
    message: Message
    mid: int
    qos: int
    connection: int


class BrokerRefused(Exception):
    """The broker is unreachable or refused the request. The message gives the cause, but not the broker's address."""


def client_for(broker: Broker, *, keep_session: bool, manual_ack: bool = False) -> Client:
    """Create an unconnected MQTT client. Raises OSError or ssl.SSLError for unusable certificates."""
    client = Client(
        CallbackAPIVersion.VERSION2,
        client_id=broker.client_id if keep_session else "",
        clean_session=not keep_session,
        manual_ack=manual_ack,
    )
    client.connect_timeout = CONNECT_TIMEOUT_S
    client.reconnect_delay_set(1, RECONNECT_MAX_S)
    if broker.username:
        client.username_pw_set(broker.username, broker.password or None)
    if broker.ca_certificate is not None:
        context = ssl.create_default_context(cafile=str(broker.ca_certificate))
        if broker.certificate is not None:
            context.load_cert_chain(broker.certificate, broker.certificate_key)
        client.tls_set_context(context)
    return client


class MqttListener:
    """Subscribes to MQTT topics, passes batches of messages to `take` in a worker thread, and then acknowledges them.

    If `take` raises one of `not_now`, it has stored nothing, and the same batch is retried. `say` logs connection
    changes. With `keep_session` False the listener uses a clean session, and leaves the bridge's persistent session
    untouched.
    """

    def __init__(
        self,
        broker: Broker,
        topics: Sequence[str],
        take: Callable[[list[Message]], None],
        say: Callable[[str], None],
        *,
        keep_session: bool = True,
        not_now: tuple[type[Exception], ...] = (OSError,),
    ) -> None:
        self.connected = False
        self._session_resumed = False
        self._unreachable = False
        self._broker = broker
        self._topics = tuple(topics)
        self._take = take
        self._log = say
        self._retry_on = not_now
        # Numbers the connections. An acknowledgement is valid only on the connection that delivered the message,
        # because packet identifiers are reused after reconnecting.
        self._connection = 0
        self._connection_lock = threading.Lock()
        self._stopping = threading.Event()
        self._waiting: queue.Queue[_QueuedMessage | None] = queue.Queue(WAITING_MESSAGES)
        self._client = client_for(broker, keep_session=keep_session, manual_ack=True)
        self._client.on_connect = self._on_connect
        self._client.on_connect_fail = self._on_connect_fail
        self._client.on_disconnect = self._on_disconnect
        self._client.on_subscribe = self._on_subscribe
        self._client.on_message = self._on_message
        self._worker = threading.Thread(target=self._work, name="inbox", daemon=True)

    def start(self) -> None:
        self._worker.start()
        self._client.connect_async(self._broker.host, self._broker.port, KEEPALIVE_S)
        self._client.loop_start()

    def stop(self) -> None:
        """Disconnect and stop the worker. Unacknowledged messages are redelivered on the next connection."""
        self._stopping.set()
        self._client.disconnect()
        self._client.loop_stop()
        with suppress(queue.Full):
            self._waiting.put_nowait(None)
        self._worker.join()

    # ---- in the network thread

    def _on_connect(
        self, client: Client, _: Any, flags: ConnectFlags, reason: ReasonCode, properties: Properties | None
    ) -> None:
        where = f"broker {self._broker.host}:{self._broker.port}"
        if reason.is_failure:
            self._log(f"{where} refused the connection: {reason}")
            return
        self._advance_connection_number()
        self.connected = True
        self._unreachable = False
        self._session_resumed = flags.session_present
        client.subscribe([(topic, 1) for topic in self._topics])

    def _on_subscribe(self, _: Client, __: Any, ___: int, reasons: list[ReasonCode], ____: Any) -> None:
        where = f"broker {self._broker.host}:{self._broker.port}"
        for topic, reason in zip(self._topics, reasons, strict=False):
            if reason.is_failure:
                self._log(f"{where} refused the subscription to {topic}")
        self._log(f"{where}: connected{', session resumed' if self._session_resumed else ''}")

    def _advance_connection_number(self) -> None:
        with self._connection_lock:
            self._connection += 1

    def _on_connect_fail(self, *_: Any) -> None:
        if not self._unreachable:
            self._unreachable = True
            self._log(f"broker {self._broker.host}:{self._broker.port} cannot be reached; trying again")

    def _on_disconnect(self, *_: Any) -> None:
        self._advance_connection_number()
        if self.connected and not self._stopping.is_set():
            self._log(f"broker {self._broker.host}:{self._broker.port}: connection lost; trying again")
        self.connected = False

    def _on_message(self, _: Client, __: Any, message: MQTTMessage) -> None:
        received = Message(message.topic, bytes(message.payload), time.time_ns() // 1_000_000, message.retain)
        waiting = _QueuedMessage(received, message.mid, message.qos, self._connection)
        while not self._stopping.is_set():
            with suppress(queue.Full):
                self._waiting.put(waiting, timeout=RETRY_DELAY_S)
                return

    # ---- in the worker thread

    def _work(self) -> None:
        while not self._stopping.is_set():
            group = self._group()
            while group and not self._stopping.is_set():
                try:
                    self._take([each.message for each in group])
                except self._retry_on as error:
                    self._log(f"cannot store messages: {error}; trying again")
                    self._stopping.wait(RETRY_DELAY_S)
                    continue
                with self._connection_lock:
                    for each in group:
                        if each.qos and each.connection == self._connection:
                            self._client.ack(each.mid, each.qos)
                break

    def _group(self) -> list[_QueuedMessage]:
        first = self._waiting.get()
        group = [] if first is None else [first]
        time.sleep(BATCH_DELAY_S)
        with suppress(queue.Empty):
            while len(group) < GROUP_MESSAGES and (another := self._waiting.get_nowait()) is not None:
                group.append(another)
        return group


def publish_once(broker: Broker, topic: str, payload: bytes, *, timeout_s: float) -> None:
    """Publish one message, and wait for the broker's acknowledgement. Raises BrokerRefused."""
    answers: queue.Queue[str] = queue.Queue()

    def on_connect(client: Client, _: Any, __: Any, reason: ReasonCode, ___: Any) -> None:
        if reason.is_failure:
            answers.put(f"refused the connection: {reason}")
        else:
            client.publish(topic, payload, qos=1)

    try:
        client = client_for(broker, keep_session=False)
        client.on_connect = on_connect
        client.on_publish = lambda *_: answers.put("")
        client.connect(broker.host, broker.port, KEEPALIVE_S)
    except OSError as error:
        raise BrokerRefused(f"cannot be reached: {error.strerror or error}") from error
    client.loop_start()
    try:
        answer = answers.get(timeout=timeout_s)
    except queue.Empty:
        raise BrokerRefused("does not answer as an MQTT broker") from None
    finally:
        client.disconnect()
        client.loop_stop()
    if answer:
        raise BrokerRefused(answer)


def try_broker(broker: Broker, topics: Sequence[str], *, timeout_s: float = 10.0) -> None:
    """Test connecting and subscribing, without touching the bridge's session. Raises BrokerRefused."""
    answers: queue.Queue[str] = queue.Queue()
    client = client_for(broker, keep_session=False)

    def on_connect(_: Client, __: Any, ___: Any, reason: ReasonCode, ____: Any) -> None:
        if reason.is_failure:
            answers.put(f"refused the connection: {reason}")
        elif topics:
            client.subscribe([(topic, 1) for topic in topics])
        else:
            answers.put("")

    def on_subscribe(_: Client, __: Any, ___: int, reasons: list[ReasonCode], ____: Any) -> None:
        refused = [topic for topic, reason in zip(topics, reasons, strict=False) if reason.is_failure]
        answers.put(f"refused the subscription to {', '.join(refused)}" if refused else "")

    client.on_connect, client.on_subscribe = on_connect, on_subscribe
    try:
        if client.connect(broker.host, broker.port, KEEPALIVE_S) != MQTTErrorCode.MQTT_ERR_SUCCESS:
            raise BrokerRefused("cannot be reached")
        client.loop_start()
        answer = answers.get(timeout=timeout_s)
    except queue.Empty:
        raise BrokerRefused("does not answer as an MQTT broker") from None
    except OSError as error:
        raise BrokerRefused(f"cannot be reached: {error.strerror or error}") from error
    finally:
        client.disconnect()
        client.loop_stop()
    if answer:
        raise BrokerRefused(answer)
