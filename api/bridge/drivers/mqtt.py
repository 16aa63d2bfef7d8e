"""Receives messages from an MQTT broker, and acknowledges each after it is on disk.

If the broker keeps the session, QoS 1 messages published while the bridge was offline arrive later, and unacknowledged
messages are redelivered. The listener reconnects indefinitely, and says why it is not connected. If messages arrive
faster than the disk can write them, they wait at the broker.

Sources: MQTT 5.0, sections 3.1.2.4 and 3.1.2.11.2 (sessions), 3.4.2.1 (reasons in PUBACK), 4.4 (redelivery) and 4.8.2
(shared subscriptions). A broker without version 5 gets MQTT 3.1.1, whose PUBACK does not report a refusal (3.3.5).

## Delivery

A bridge stores each message before it acknowledges it, and sends each statement until it is final. So a crash loses no
message of QoS 1.

Messages wait at the MQTT broker while the bridge is disconnected or cannot store them. The bridge discards a position
that has waited and has no time, because nobody knows when the truck was there.

With MQTT 3.1.1, the bridge must guess which messages have waited. It assumes so of the first `max_inflight_messages`
after connecting, and of those that come up to 30 seconds after a stall. So use MQTT 5, or have devices send a time.
"""

import queue
import threading
import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from typing import Final, NamedTuple

from paho.mqtt.client import Client, MQTTMessage

from comity._api.bridge.drivers.mqtt_connection import (
    MAX_LIVE_DELAY_S,
    MQTT_5,
    Broker,
    BrokerConnection,
    BrokerRefused,
    Confirmation,
    connect,
)
from comity._api.bridge.health import DEVICE_FAULT, SESSION_LOST, DeviceHealth
from comity._api.runtime.backoff import Backoff

__all__ = [
    "Broker",
    "BrokerRefused",
    "Message",
    "MqttListener",
    "publish_once",
    "try_broker",
]

RECONNECT_MAX_S: Final = 30
WAITING_MESSAGES: Final = 2000
GROUP_MESSAGES: Final = 500
# How long to wait for more messages before writing a batch, since each batch costs one sync.
BATCH_DELAY_S: Final = 0.01
# The delay after a failed write, and before the first attempt to reconnect.
RETRY_DELAY_S: Final = 1.0
# This many lost connections within the window suggest that two clients have one id.
_TAKEOVER_LOSSES: Final = 3
_TAKEOVER_WINDOW_S: Final = 60.0
# How long officers are told of a lost session. It is an event, so nothing else clears it.
_SESSION_ALERT_S: Final = 3600.0
_SUBSCRIBE_TIMEOUT_S: Final = 10.0


class Message(NamedTuple):
    topic: str
    payload: bytes
    come_ms: int
    # Published before the subscription, and stored by the broker for every new subscriber.
    retained: bool = False
    # The packet identifier (0 with QoS 0) and the DUP flag. A redelivery has the flag, and keeps its identifier.
    packet_id: int | None = None
    redelivered: bool = False
    # Kept by the broker while the bridge was not connected, or was late with its acknowledgements.
    queued: bool = False

    @property
    def is_live(self) -> bool:
        """Whether it was published just before it came."""
        return not (self.retained or self.redelivered or self.queued)


class _QueuedMessage(NamedTuple):
    message: Message
    qos: int
    # Packet identifiers belong to a connection, so the client that received a message must acknowledge it.
    client: Client


class MqttListener:
    """Subscribes to MQTT topics, passes batches of messages to `take` in a worker thread, and then acknowledges them.

    If `take` raises one of `retry_on`, it has stored nothing, and the same batch is retried. `log` gets connection
    changes, and `health` records them for the officers. With `keep_session` False the listener uses a clean session,
    and leaves the bridge's persistent session untouched. `had_session` says that an earlier run has left a session.
    """

    def __init__(
        self,
        broker: Broker,
        topics: Sequence[str],
        take: Callable[[list[Message]], None],
        log: Callable[[str], None],
        *,
        keep_session: bool = True,
        retry_on: tuple[type[Exception], ...] = (OSError,),
        health: DeviceHealth | None = None,
        had_session: bool = False,
    ) -> None:
        self.connected = False
        # The MQTT version of the latest connection.
        self.version = ""
        self._broker = broker
        self._topics = tuple(topics)
        self._take = take
        self._log = log
        self._keep_session = keep_session
        self._retry_on = retry_on
        self._health = health or DeviceHealth()
        self._had_session = had_session
        self._where = f"broker {broker.host}:{broker.port}"
        self._last_fault = ""
        self._losses_s: deque[float] = deque(maxlen=_TAKEOVER_LOSSES)
        self._connection: BrokerConnection | None = None
        self._stopping = threading.Event()
        self._waiting: queue.Queue[_QueuedMessage | None] = queue.Queue(WAITING_MESSAGES)
        self._worker = threading.Thread(target=self._work, name="inbox", daemon=True)
        self._connector = threading.Thread(target=self._stay_connected, name="broker", daemon=True)

    def start(self) -> None:
        self._worker.start()
        self._connector.start()

    def stop(self) -> None:
        """Disconnect and stop the worker. Unacknowledged messages are redelivered on the next connection."""
        self._stopping.set()
        if (connection := self._connection) is not None:
            connection.ended.set()
        self._connector.join()
        with suppress(queue.Full):
            self._waiting.put_nowait(None)
        self._worker.join()

    def publish(
        self, topic: str, payload: bytes, *, timeout_s: float, confirmation: Confirmation | None = None
    ) -> None:
        """Publish as `publish_once` does, but on the listener's connection. Raises BrokerRefused."""
        connection = self._connection
        if connection is None:
            raise BrokerRefused(self._last_fault or "is not connected")
        connection.publish(topic, payload, timeout_s, confirmation)

    # ---- in the connecting thread

    def _stay_connected(self) -> None:
        backoff = Backoff(RETRY_DELAY_S, RECONNECT_MAX_S)
        while not self._stopping.is_set():
            try:
                connection = connect(
                    self._broker,
                    keep_session=self._keep_session,
                    on_message=self._on_message,
                    has_spoken_5=self.version == MQTT_5,
                )
            except BrokerRefused as error:
                self._report_fault(str(error))
                self._stopping.wait(backoff.next_s())
                continue
            with closing(connection):
                self._connection = connection
                if not self._stopping.is_set():
                    self._listen(connection)
                self._connection, self.connected = None, False
            backoff.reset()
            if not self._stopping.is_set():
                self._report_loss(connection)
                self._stopping.wait(RETRY_DELAY_S)

    def _listen(self, connection: BrokerConnection) -> None:
        """Subscribe, and return when the connection has ended."""
        if self._keep_session and self._had_session and not connection.session_present:
            lost = "has lost the bridge's session: messages sent meanwhile are missing; check its session expiry"
            self._log(f"{self._where} {lost}")
            self._health.fault("broker session", SESSION_LOST, f"{self._where} {lost}", lasts_s=_SESSION_ALERT_S)
        self._had_session = True
        self.connected, self.version = True, connection.version

        subscribed = threading.Event()

        def on_subscribed(refused: list[str]) -> None:
            if refused:
                self._report_fault(f"refused the subscription to {', '.join(refused)}", retrying=False)
            else:
                subscribed.set()
            if not self._is_flapping():
                self._log(f"{self._where}: connected{', session resumed' if connection.session_present else ''}")

        connection.subscribe(self._topics, on_subscribed)
        while not connection.ended.wait(RETRY_DELAY_S):
            if subscribed.is_set() and not self._is_flapping():
                self._last_fault = ""
                self._health.recovered("broker")

    def _is_flapping(self) -> bool:
        return len(self._losses_s) == _TAKEOVER_LOSSES and time.monotonic() - self._losses_s[0] < _TAKEOVER_WINDOW_S

    def _report_loss(self, connection: BrokerConnection) -> None:
        if connection.refusal and not connection.taken_over:
            self._report_fault(connection.refusal)
            return
        self._losses_s.append(time.monotonic())
        if connection.taken_over or self._is_flapping():
            client_id = self._broker.client_id if self._keep_session else self._broker.clean_client_id
            self._report_fault(f"keeps closing the connection: does another client use the client_id {client_id!r}?")
        else:
            self._last_fault = "has closed the connection"
            self._log(f"{self._where}: connection lost; trying again")
            self._health.fault("broker", DEVICE_FAULT, f"{self._where}: connection lost")

    def _report_fault(self, fault: str, *, retrying: bool = True) -> None:
        self._health.fault("broker", DEVICE_FAULT, f"{self._where} {fault}")
        if fault != self._last_fault:
            self._last_fault = fault
            self._log(f"{self._where} {fault}{'; trying again' if retrying else ''}")

    # ---- in the network thread

    def _on_message(self, client: Client, message: MQTTMessage, was_queued: bool) -> None:
        come_ms = time.time_ns() // 1_000_000
        received = Message(
            message.topic, bytes(message.payload), come_ms, message.retain, message.mid, message.dup, was_queued
        )
        waiting = _QueuedMessage(received, message.qos, client)
        while not self._stopping.is_set():
            try:
                self._waiting.put(waiting, timeout=RETRY_DELAY_S)
            except queue.Full:
                continue
            return

    # ---- in the worker thread

    def _work(self) -> None:
        while not self._stopping.is_set():
            group = self._group()
            is_retry = False
            while group and not self._stopping.is_set():
                try:
                    self._take([each.message for each in group])
                except self._retry_on as error:
                    self._log(f"cannot store messages: {error}; trying again")
                    self._health.fault("disk", DEVICE_FAULT, f"the bridge cannot store messages: {error}")
                    is_retry = True
                    self._stopping.wait(RETRY_DELAY_S)
                    continue
                if is_retry:
                    self._health.recovered("disk")
                self._acknowledge(group)
                break

    def _acknowledge(self, group: list[_QueuedMessage]) -> None:
        delay_s = (time.time_ns() // 1_000_000 - group[0].message.come_ms) / 1000
        # New messages also wait for as long as the broker is sending older ones.
        is_behind = delay_s > MAX_LIVE_DELAY_S or any(each.message.queued for each in group)
        if is_behind and (connection := self._connection) is not None:
            connection.mark_backlog(delay_s)
        for each in group:
            if each.qos and each.client.is_connected():
                each.client.ack(each.message.packet_id or 0, each.qos)

    def _group(self) -> list[_QueuedMessage]:
        first = self._waiting.get()
        group = [] if first is None else [first]
        time.sleep(BATCH_DELAY_S)
        with suppress(queue.Empty):
            while len(group) < GROUP_MESSAGES and (another := self._waiting.get_nowait()) is not None:
                group.append(another)
        return group


def without_share(topic_filter: str) -> str:
    """Return the filter that a shared subscription applies to topics. `$queue/` is EMQX's older form."""
    if topic_filter.startswith("$share/"):
        return topic_filter.split("/", 2)[-1]
    return topic_filter.removeprefix("$queue/")


def publish_once(
    broker: Broker, topic: str, payload: bytes, *, timeout_s: float, confirmation: Confirmation | None = None
) -> None:
    """Publish one message, and wait until the broker has accepted it and any `confirmation` has come.

    With MQTT 5, a message that the broker denies or that nobody subscribes to counts as refused. Raises BrokerRefused.
    """
    with closing(connect(broker, keep_session=False, timeout_s=timeout_s)) as connection:
        connection.publish(topic, payload, timeout_s, confirmation)


def try_broker(broker: Broker, topics: Sequence[str], *, timeout_s: float = _SUBSCRIBE_TIMEOUT_S) -> str:
    """Test connecting and subscribing, without touching the bridge's session. Return the MQTT version in use.

    Raises BrokerRefused.
    """
    with closing(connect(broker, keep_session=False, timeout_s=timeout_s)) as connection:
        # Joining a shared subscription would take messages away from the running bridge.
        connection.subscribe_and_wait([without_share(topic) for topic in topics], timeout_s)
    return connection.version
