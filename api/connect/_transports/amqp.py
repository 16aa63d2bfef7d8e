"""AMQP 0-9-1 as a transport: persistent messages with publisher confirms, and acknowledgements after storing."""

from __future__ import annotations

import ssl
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import pika
from pika.exceptions import AMQPError, ChannelClosedByBroker, NackError, UnroutableError

from comity.api.connect._config import Amqp
from comity.api.connect._dead_letters import DeadLetters
from comity.api.connect._errors import BadMessageError, NotTakenError
from comity.api.connect._message import Message
from comity.api.formats.interface import MAX_FILE_BYTES

_TIMEOUT_S = 30.0
_PREFETCH = 16
_IDLE_S = 0.25
_NOT_FOUND, _PRECONDITION_FAILED = 404, 406


class _Session:
    """One connection, opened on first use and again after any failure. For one thread."""

    def __init__(self, broker: Amqp, *, creates_queue: bool = True) -> None:
        self._broker = broker
        self._creates_queue = creates_queue
        self._connection: Any = None
        self._channel: Any = None

    @contextmanager
    def channel(self) -> Iterator[Any]:
        """Yield the channel. Raises ConnectionError if the broker is down or refuses."""
        try:
            if self._channel is None or not self._channel.is_open:
                self._connect()
            yield self._channel
        except (AMQPError, OSError) as error:
            self.close()
            raise ConnectionError(f"the broker cannot be used: {error!r:.300}") from error

    def _connect(self) -> None:
        self.close()
        broker = self._broker
        parameters: Any = pika.URLParameters(broker.url.replace("@", ":@", 1))
        parameters.credentials = pika.PlainCredentials(parameters.credentials.username, broker.password)
        parameters.blocked_connection_timeout = _TIMEOUT_S
        if broker.url.startswith("amqps:"):
            context = ssl.create_default_context(cafile=broker.ca_certificate)
            parameters.ssl_options = pika.SSLOptions(context, parameters.host)
        self._connection = pika.BlockingConnection(parameters)
        channel = self._connection.channel()
        if broker.exchange:
            channel.exchange_declare(broker.exchange, passive=True)
        else:
            try:
                # Passively first: an existing queue may have arguments that only its owner knows.
                channel.queue_declare(broker.queue, passive=True)
            except ChannelClosedByBroker as error:
                if error.reply_code != _NOT_FOUND:
                    raise
                channel = self._connection.channel()
                if self._creates_queue:
                    channel.queue_declare(broker.queue, durable=True)
        channel.confirm_delivery()
        channel.basic_qos(prefetch_count=_PREFETCH)
        self._channel = channel

    def keep_alive(self) -> None:
        if self._connection is not None:
            with suppress(ConnectionError), self.channel():
                self._connection.process_data_events(0)

    def close(self) -> None:
        connection, self._connection, self._channel = self._connection, None, None
        if connection is not None:
            with suppress(AMQPError, OSError):
                connection.close()


def probe(broker: Amqp) -> None:
    """Raise ConnectionError unless the broker lets us in and has the exchange. Nothing is created or consumed."""
    session = _Session(broker, creates_queue=False)
    with session.channel():
        session.close()


class AmqpSender(_Session):
    """Publishes to a queue, or to an exchange with the event's kind as the routing key."""

    def send(self, message: Message) -> None:
        kind = message.attributes["type"]
        properties = pika.BasicProperties(
            content_type=message.media_type,
            message_id=message.id,
            type=kind,
            headers=dict(message.headers().items()),
            delivery_mode=pika.DeliveryMode.Persistent,
        )
        routing_key = self._broker.queue or kind.removeprefix("comity.")
        with self.channel() as channel:
            try:
                channel.basic_publish(self._broker.exchange, routing_key, message.body, properties, mandatory=True)
            except (UnroutableError, NackError) as error:
                self.close()  # a queue that was deleted is created again
                raise NotTakenError(f"no queue of the broker took the message with the key {routing_key}") from error
            except ChannelClosedByBroker as error:
                if error.reply_code != _PRECONDITION_FAILED:
                    raise
                raise BadMessageError(f"the broker refused it: {error.reply_text}") from error


class AmqpReader(_Session):
    """Moves messages from a queue into the inbox."""

    def __init__(self, name: str, broker: Amqp, accept: Callable[[str, bytes], object], dead: DeadLetters) -> None:
        super().__init__(broker)
        self._name = name
        self._accept = accept
        self._dead_letters = dead

    def step(self) -> bool:
        """Take one message, and return whether there was one."""
        with self.channel() as channel:
            method, properties, body = next(
                channel.consume(self._broker.queue, inactivity_timeout=_IDLE_S), (None,) * 3
            )
            if method is None or properties is None or body is None:
                return False
            name = str(properties.message_id or "message")
            try:
                if len(body) > MAX_FILE_BYTES:
                    self._dead_letters.put(
                        self._name, name, body, f"too large: expected at most {MAX_FILE_BYTES} bytes"
                    )
                else:
                    self._accept(name, body)
            except BaseException:
                self.close()  # so that the broker delivers it again
                raise
            channel.basic_ack(method.delivery_tag)
            return True
