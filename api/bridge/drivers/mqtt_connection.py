"""Opens one connection to an MQTT broker, and explains why that fails. `api.bridge.drivers.mqtt` reconnects."""

import math
import queue
import random
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final, NamedTuple

from paho.mqtt.client import Client, ConnectFlags, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion, MQTTErrorCode, MQTTProtocolVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties, VariableByteIntegers
from paho.mqtt.reasoncodes import ReasonCode
from paho.mqtt.subscribeoptions import SubscribeOptions

from comity._api.runtime.tls import Ciphers, tls_context

KEEPALIVE_S: Final = 30
CONNECT_TIMEOUT_S: Final = 5.0
# A message is not live if the broker may have held it back for longer than this.
MAX_LIVE_DELAY_S: Final = 5.0
# Without subscription identifiers, a backlog is assumed to last as long as its cause, but at most this long.
_MAX_BACKLOG_S: Final = 30.0
MQTT_5, MQTT_3 = "5", "3.1.1"
# MQTT 5.0, 3.1.2.11.2: with this interval the session does not expire.
_SESSION_NEVER_EXPIRES: Final = 0xFFFFFFFF
_QOS_BITS: Final = 0b110
# MQTT 5.0, 3.3.2.3: the properties of a PUBLISH packet. The others are one text or binary value, or a pair of texts.
_PROPERTY_BYTES: Final = {0x01: 1, 0x02: 4, 0x23: 2}
_SUBSCRIPTION_ID, _USER_PROPERTY = 0x0B, 0x26
_MAX_SUBSCRIPTION_ID: Final = 268_435_455
# Reason codes of MQTT 5.0, table 2-6.
_NO_SUBSCRIBERS, _UNSUPPORTED_VERSION, _BAD_PASSWORD, _NOT_AUTHORISED, _TAKEN_OVER = 0x10, 0x84, 0x86, 0x87, 0x8E

# Gets the client that must acknowledge a message, the message, and whether it has waited at the broker.
MessageCallback = Callable[[Client, MQTTMessage, bool], None]


@dataclass(frozen=True, slots=True)
class Broker:
    """The address and credentials for an MQTT broker. The connection uses TLS if `ca_certificate` is set."""

    host: str
    port: int
    client_id: str
    username: str = ""
    password: str = field(default="", repr=False)
    ca_certificate: Path | None = None
    certificate: Path | None = None
    certificate_key: Path | None = None
    # "5", "3.1.1", or "" for the newest that the broker speaks.
    version: str = ""
    # The id for a connection without a stored session; "" lets the broker choose one.
    clean_client_id: str = ""


class Confirmation(NamedTuple):
    """The message with which a device says that it has carried out a command, and how long that may take."""

    topic: str
    payload: bytes
    timeout_s: float


class BrokerRefused(Exception):
    """The broker is unreachable or refused the request. The message gives the cause, but not the broker's address."""


class NoSubscriber(BrokerRefused):
    """The broker has taken the message, and nobody listens for it."""


class Unacknowledged(BrokerRefused):
    """A message was sent, and may have been delivered."""


class _TolerantClient(Client):
    """Drops the MQTT 5 properties of received messages, except the subscription identifiers.

    paho disconnects over some legal ones, such as a text with U+FEFF. The broker would then deliver that message again
    at every connection, and nothing behind it would ever arrive.
    """

    def _handle_publish(self) -> MQTTErrorCode:
        if self.protocol == MQTTProtocolVersion.MQTTv5:
            packet, has_packet_id = self._in_packet["packet"], self._in_packet["command"] & _QOS_BITS
            start = 2 + int.from_bytes(packet[:2]) + (2 if has_packet_id else 0)
            length, width = VariableByteIntegers.decode(packet[start : start + 4])  # type: ignore[no-untyped-call]
            end = start + width + length
            kept = _subscription_ids(packet[start + width : end])
            kept_length = VariableByteIntegers.encode(len(kept))  # type: ignore[no-untyped-call]
            self._in_packet["packet"] = packet[:start] + kept_length + kept + packet[end:]
        return super()._handle_publish()


def _subscription_ids(properties: bytearray) -> bytes:
    """Return those of a PUBLISH packet's encoded properties that are subscription identifiers."""
    kept, at = b"", 0
    while at < len(properties):
        kind, end = properties[at], at + 1
        if kind == _SUBSCRIPTION_ID:
            end += VariableByteIntegers.decode(properties[end : end + 4])[1]  # type: ignore[no-untyped-call]
            kept += properties[at:end]
        elif kind in _PROPERTY_BYTES:
            end += _PROPERTY_BYTES[kind]
        else:
            for _ in range(2 if kind == _USER_PROPERTY else 1):
                end += 2 + int.from_bytes(properties[end : end + 2])
        at = end
    return kept


class _VersionRefused(BrokerRefused):
    """The broker has answered that it does not speak this version of MQTT."""


class _LoginRefused(BrokerRefused):
    """The broker has answered, and does not accept this client."""


class _HungUp(BrokerRefused):
    """The connection was closed without an answer. Some brokers refuse a version so, but it may also be an outage."""


def client_for(broker: Broker) -> Client:
    """Create an unconnected MQTT 3.1.1 client without a session. Raises OSError for unusable certificates."""
    client = Client(CallbackAPIVersion.VERSION2, client_id=broker.clean_client_id, clean_session=True)
    return _configure(client, broker)


def _configure(client: Client, broker: Broker) -> Client:
    client.connect_timeout = CONNECT_TIMEOUT_S
    if broker.username:
        client.username_pw_set(broker.username, broker.password or None)
    if broker.ca_certificate is not None:
        context = tls_context(broker.ca_certificate, Ciphers.COMPATIBLE)
        if broker.certificate is not None:
            # With a password, OpenSSL fails on an encrypted key instead of prompting on the terminal.
            context.load_cert_chain(broker.certificate, broker.certificate_key, password=b"")
        client.tls_set_context(context)
    return client


def connect(
    broker: Broker,
    *,
    keep_session: bool,
    on_message: MessageCallback | None = None,
    timeout_s: float = CONNECT_TIMEOUT_S,
    has_spoken_5: bool = False,
) -> BrokerConnection:
    """Connect with the configured version, or else the newest that the broker speaks. Raises BrokerRefused.

    A hang-up counts as a refusal of MQTT 5 only if the broker has never spoken it, and repeats it while it is up.
    """

    def connect_with(version: str) -> BrokerConnection:
        return BrokerConnection(replace(broker, version=version), keep_session, on_message, timeout_s)

    if broker.version:
        return connect_with(broker.version)
    try:
        return connect_with(MQTT_5)
    except _VersionRefused:
        return connect_with(MQTT_3)
    except _HungUp:
        if has_spoken_5:
            raise
    _require_answer(broker, timeout_s)
    for _ in range(2):  # a balancer may alternate between a dead server and a live one
        with suppress(_VersionRefused, _HungUp):
            return connect_with(MQTT_5)
    return connect_with(MQTT_3)


def _require_answer(broker: Broker, timeout_s: float) -> None:
    """Raise BrokerRefused unless the broker answers MQTT 3.1.1. The session is clean, so that no message is taken."""
    with suppress(_LoginRefused):  # its access list may allow only the bridge's own client id
        BrokerConnection(replace(broker, version=MQTT_3), False, None, timeout_s).close()


class BrokerConnection:
    """A connection that the broker has accepted. `ended` is set once it is lost. The caller acknowledges messages."""

    def __init__(
        self, broker: Broker, keep_session: bool, on_message: MessageCallback | None, timeout_s: float
    ) -> None:
        self.version = broker.version
        self.session_present = False
        self.taken_over = False
        # Why the broker refused the latest command, if it did. Some brokers then close the connection.
        self.refusal = ""
        self.ended = threading.Event()
        self._broker = broker
        self._command_topic = ""
        self._awaited: tuple[Confirmation, threading.Event] | None = None
        self._take_message = on_message
        self._has_subscription_ids = False
        # It marks the subscriptions in force, and is 0 unless the broker may have messages for earlier ones.
        self._subscription_id = 0
        self._subscription_id_since_s = time.monotonic()
        self._backlog_until_s = -math.inf
        self._topics: set[str] = set()
        self._has_subscribed = False
        self._subscribing = threading.Lock()
        self._on_subacks: dict[int | None, Callable[[list[ReasonCode]], None]] = {}
        self._connack: queue.Queue[ReasonCode | None] = queue.Queue()
        self._pubacks: queue.Queue[tuple[int, ReasonCode]] = queue.Queue()
        self._client = _TolerantClient(
            CallbackAPIVersion.VERSION2,
            client_id=broker.client_id if keep_session else broker.clean_client_id,
            clean_session=None if self.version == MQTT_5 else not keep_session,
            protocol=MQTTProtocolVersion.MQTTv5 if self.version == MQTT_5 else MQTTProtocolVersion.MQTTv311,
            reconnect_on_failure=False,
            manual_ack=True,
        )
        self._client.on_connect = self._on_connect
        self._client.on_disconnect = self._on_disconnect
        self._client.on_publish = self._on_publish
        self._client.on_subscribe = self._on_subscribe
        self._client.on_message = self._on_message
        try:
            self._open(keep_session, timeout_s)
        except BrokerRefused:
            self.close()
            raise

    def _open(self, keep_session: bool, timeout_s: float) -> None:
        broker = self._broker
        options: dict[str, Any] = {}
        if self.version == MQTT_5:
            properties = Properties(PacketTypes.CONNECT)  # type: ignore[no-untyped-call]
            properties.SessionExpiryInterval = _SESSION_NEVER_EXPIRES if keep_session else 0
            options = {"clean_start": not keep_session, "properties": properties}
        try:
            _configure(self._client, broker).connect(broker.host, broker.port, KEEPALIVE_S, **options)
        except (OSError, UnicodeError) as error:  # UnicodeError: an invalid host name
            raise BrokerRefused(self._explain(error)) from error
        self._client.loop_start()
        try:
            reason = self._connack.get(timeout=timeout_s)
        except queue.Empty:
            raise BrokerRefused(f"does not answer as an MQTT broker{self._tls_hint()}") from None
        if reason is None:
            raise _HungUp(f"closes the connection without answering{self._tls_hint()}")
        if reason.value == _UNSUPPORTED_VERSION:
            raise _VersionRefused(f"does not speak MQTT {self.version}: remove `version`")
        if reason.is_failure:
            is_denied = reason.value in (_BAD_PASSWORD, _NOT_AUTHORISED)
            hint = ": check `username`, `password_file` and `client_id`" if is_denied else ""
            raise _LoginRefused(f"refused the connection: {reason}{hint}")

    def _explain(self, error: Exception) -> str:
        if isinstance(error, ssl.SSLCertVerificationError):
            return f"has a certificate that fails against {self._broker.ca_certificate}: {error.verify_message}"
        if isinstance(error, ssl.SSLError | ConnectionResetError | BrokenPipeError):
            return f"closes the connection ({getattr(error, 'reason', None) or error.strerror}){self._tls_hint()}"
        return f"cannot be reached: {getattr(error, 'strerror', None) or error}"

    def _tls_hint(self) -> str:
        """Name the likely cause of a broken handshake. A broker that hangs up gives no reason."""
        if self._broker.ca_certificate is None:
            return ": if it requires TLS, set `ca_certificate`"
        if self._broker.certificate is None:
            return ": if it requires a client certificate, set `certificate`; if it has no TLS, remove `ca_certificate`"
        return f": it may not trust {self._broker.certificate}, or have no TLS on this port"

    def _on_connect(self, _: Client, __: Any, flags: ConnectFlags, reason: ReasonCode, offers: Any) -> None:
        self.session_present = flags.session_present
        self._has_subscription_ids = self.version == MQTT_5 and getattr(offers, "SubscriptionIdentifierAvailable", True)
        if self.session_present and self._has_subscription_ids:
            self._subscription_id = random.randint(1, _MAX_SUBSCRIPTION_ID)
        self._connack.put(reason)

    def _on_subscribe(self, _: Client, __: Any, packet_id: int, reasons: list[ReasonCode], ___: Any) -> None:
        self._has_subscribed = True
        with self._subscribing:
            on_suback = self._on_subacks.pop(packet_id, None)
        if on_suback is not None:
            on_suback(reasons)

    def _on_message(self, client: Client, _: Any, message: MQTTMessage) -> None:
        was_queued = self._was_queued(message)
        if (awaited := self._awaited) is not None and not (message.retain or message.dup or was_queued):
            confirmation, confirmed = awaited
            if (message.topic, message.payload.strip()) == (confirmation.topic, confirmation.payload):
                confirmed.set()
        if self._take_message is not None:
            self._take_message(client, message, was_queued)

    def _was_queued(self, message: MQTTMessage) -> bool:
        """Return whether the broker has kept a message from before this connection, or before `mark_backlog`.

        A message has the identifier of the subscription that was in force when the broker received it (MQTT 5.0,
        3.3.4). Without identifiers, only those are recognised that the broker sends ahead of its SUBACK.
        """
        if self._subscription_id:
            return self._subscription_id not in getattr(message.properties, "SubscriptionIdentifier", ())
        return (self.session_present and not self._has_subscribed) or time.monotonic() < self._backlog_until_s

    def mark_backlog(self, delay_s: float) -> None:
        """Count what the broker holds now as queued, because acknowledgements are `delay_s` late.

        A broker sends only so many unacknowledged messages, and the rest look new when they finally come. So the
        subscriptions get another identifier, unless theirs is too recent for any of its messages to be late.
        """
        now_s = time.monotonic()
        if not self._has_subscription_ids:
            if delay_s > MAX_LIVE_DELAY_S:
                self._backlog_until_s = max(self._backlog_until_s, now_s + min(delay_s, _MAX_BACKLOG_S))
            return
        with self._subscribing:
            if self._topics and now_s - self._subscription_id_since_s > MAX_LIVE_DELAY_S:
                self._subscription_id = self._subscription_id % _MAX_SUBSCRIPTION_ID + 1
                self._subscription_id_since_s = now_s
                no_retained = SubscribeOptions(qos=1, retainHandling=SubscribeOptions.RETAIN_DO_NOT_SEND)
                self._send_subscription([(topic, no_retained) for topic in sorted(self._topics)])

    def _on_publish(self, _: Client, __: Any, packet_id: int, reason: ReasonCode, ___: Any) -> None:
        # Set in the network thread, so that it is known before `ended` is set.
        self.refusal = f"refused the message to {self._command_topic}: {reason}" if reason.is_failure else ""
        self._pubacks.put((packet_id, reason))

    def _on_disconnect(self, _: Client, __: Any, ___: Any, reason: ReasonCode, ____: Any) -> None:
        self.taken_over |= reason.value == _TAKEN_OVER
        self._connack.put(None)
        self.ended.set()

    def subscribe(self, topics: Sequence[str], on_answer: Callable[[list[str]], None]) -> None:
        """Subscribe with QoS 1. `on_answer` gets the refused topics, usually in the network thread."""

        def on_suback(reasons: list[ReasonCode]) -> None:
            on_answer([topic for topic, reason in zip(topics, reasons, strict=False) if reason.is_failure])

        if not topics:
            on_answer([])
            return
        with self._subscribing:
            self._topics.update(topics)
            self._on_subacks[self._send_subscription([(topic, 1) for topic in topics])] = on_suback

    def _send_subscription(self, topics: list[tuple[str, int]] | list[tuple[str, SubscribeOptions]]) -> int | None:
        """Subscribe under the current identifier, and return the packet's id."""
        properties = None
        if self._subscription_id:
            properties = Properties(PacketTypes.SUBSCRIBE)  # type: ignore[no-untyped-call]
            properties.SubscriptionIdentifier = self._subscription_id
        return self._client.subscribe(topics, properties=properties)[1]

    def subscribe_and_wait(self, topics: Sequence[str], timeout_s: float) -> None:
        """Subscribe, and return when the broker has granted every topic. Raises BrokerRefused."""
        answers: queue.Queue[list[str]] = queue.Queue()
        self.subscribe(topics, answers.put)
        try:
            refused = answers.get(timeout=timeout_s)
        except queue.Empty:
            raise BrokerRefused("does not answer the subscription") from None
        if refused:
            raise BrokerRefused(f"refused the subscription to {', '.join(refused)}")

    def publish(self, topic: str, payload: bytes, timeout_s: float, confirmation: Confirmation | None = None) -> None:
        """Publish a command, and wait for the broker's verdict and then for the device's `confirmation`, if any.

        Not for concurrent use. Raises BrokerRefused.
        """
        if confirmation is None:
            self._publish(topic, payload, timeout_s)
            return
        self.subscribe_and_wait([confirmation.topic], timeout_s)
        confirmed = threading.Event()
        self._awaited = confirmation, confirmed
        try:
            self._publish(topic, payload, timeout_s)
            if not confirmed.wait(confirmation.timeout_s):
                expected = f"{confirmation.payload.decode()!r} on {confirmation.topic}"
                raise Unacknowledged(f"took the command, but sent no {expected} within {confirmation.timeout_s:g} s")
        finally:
            self._awaited = None

    def _publish(self, topic: str, payload: bytes, timeout_s: float) -> None:
        properties = None
        if self.version == MQTT_5:
            # A command that waits for an offline subscriber must not take effect later.
            properties = Properties(PacketTypes.PUBLISH)  # type: ignore[no-untyped-call]
            properties.MessageExpiryInterval = math.ceil(timeout_s)
            # The broker cannot take back what is stuck on a stalled link. Only the device can discard that.
            properties.UserProperty = ("expires_ms", str(round((time.time() + timeout_s) * 1000)))
        self._command_topic = topic
        sent = self._client.publish(topic, payload, qos=1, properties=properties)
        try:
            while (answer := self._pubacks.get(timeout=timeout_s))[0] != sent.mid:
                pass  # the late answer to an earlier command
        except queue.Empty:
            failure = BrokerRefused if sent.rc else Unacknowledged  # without a connection, nothing was sent
            raise failure(f"does not acknowledge the message to {topic}") from None
        if answer[1].value == _NO_SUBSCRIBERS:
            raise NoSubscriber(f"has no subscriber to {topic}")
        if answer[1].is_failure:
            raise BrokerRefused(self.refusal)

    def close(self) -> None:
        self._client.disconnect()
        with suppress(AttributeError):  # paho's thread may end, and unset itself, while it is being joined
            self._client.loop_stop()
        # The callbacks refer to this object. Without them, the client's sockets close when it is dropped.
        self._client.on_connect = self._client.on_disconnect = self._client.on_publish = None
        self._client.on_subscribe = self._client.on_message = None
