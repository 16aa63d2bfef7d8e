"""AMQP 0-9-1 as a transport: connections, and persistent messages with publisher confirms."""

from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from typing import Any

import pika
from pika.exceptions import AMQPError, ChannelClosedByBroker, NackError, UnroutableError

from comity._api.connect.config import Amqp
from comity._api.connect.errors import NotTakenError, RefusedError
from comity._api.connect.message import Message
from comity._api.runtime.tls import Ciphers, tls_context

_TIMEOUT_S = 30.0
# Pika notices silence after up to twice this time plus ten seconds. A broker may propose minutes, or no heartbeat.
_HEARTBEAT_S = 30
# Every close counts against the delivery limit of each message that has been fetched ahead.
_PREFETCH = 1
# The properties that RabbitMQ names when a declaration differs, and what such a queue loses.
_UNSAFE_PROPERTIES = {
    "durable": "is not durable, so a restart of the broker would lose its messages",
    "auto_delete": "is auto-delete, so it would lose its messages when its reader disconnects",
}
_ACCESS_REFUSED, _NOT_FOUND, _PRECONDITION_FAILED = 403, 404, 406


class MissingQueueError(OSError):
    """The broker works, and has no queue of the configured name."""


class UnsuitableQueueError(OSError):
    """The queue exists, but using it could lose messages."""


def _dismiss_refusal(connection: Any) -> None:
    """Drop a refusal that has been handled. Pika would raise it again when the connection next waits for events."""
    with suppress(ChannelClosedByBroker):
        connection.process_data_events(0)


class AmqpSession:
    """One connection, opened on first use and again after any failure. For one thread."""

    def __init__(self, broker: Amqp) -> None:
        self._broker = broker
        self._connection: Any = None
        self._channel: Any = None

    @contextmanager
    def channel(self) -> Iterator[Any]:
        """Yield the channel. Raises ConnectionError if the broker is down or refuses, and MissingQueueError."""
        try:
            if self._channel is None or not self._channel.is_open:
                self._connect()
            yield self._channel
        except MissingQueueError, UnsuitableQueueError:
            self.close()
            raise
        except (AMQPError, OSError) as error:
            self.close()
            raise ConnectionError(f"the broker cannot be used: {error!r:.300}") from error

    def _connect(self) -> None:
        self.close()
        broker = self._broker
        parameters: Any = pika.URLParameters(broker.url.replace("@", ":@", 1))
        parameters.credentials = pika.PlainCredentials(parameters.credentials.username, broker.password)
        parameters.blocked_connection_timeout = _TIMEOUT_S
        if parameters.heartbeat is None:
            parameters.heartbeat = _HEARTBEAT_S
        if broker.url.startswith("amqps:"):
            context = tls_context(broker.ca_certificate, Ciphers.COMPATIBLE)
            parameters.ssl_options = pika.SSLOptions(context, parameters.host)
        self._connection = pika.BlockingConnection(parameters)
        channel = self._connection.channel()
        if broker.exchange:
            channel.exchange_declare(broker.exchange, passive=True)
        else:
            channel = self._find_queue(channel)
        channel.confirm_delivery()
        channel.basic_qos(prefetch_count=_PREFETCH)
        self._channel = channel

    def _find_queue(self, channel: Any) -> Any:
        """Look for the queue, create it if the settings say so, and return a channel that is still open."""
        broker = self._broker
        try:
            # Passively first: an existing queue may have arguments that only its owner knows.
            channel.queue_declare(broker.queue, passive=True)
        except ChannelClosedByBroker as error:
            _dismiss_refusal(self._connection)
            # From RabbitMQ 4.2.6, a user who may only publish cannot look. Sending still notices a missing queue.
            if error.reply_code == _ACCESS_REFUSED:
                return self._connection.channel()
            if error.reply_code != _NOT_FOUND:
                raise
            if not broker.creates_queue:
                advice = "correct the name, create the queue, or set create_queue = true"
                raise MissingQueueError(f"the broker has no queue {broker.queue}: {advice}") from error
            channel = self._connection.channel()
            channel.queue_declare(broker.queue, durable=True)
        else:
            _check_lasting(self._connection, broker.queue)
        return channel

    def keep_alive(self) -> None:
        if self._connection is not None:
            with suppress(ConnectionError), self.channel():
                self._connection.process_data_events(0)

    def close(self) -> None:
        connection, self._connection, self._channel = self._connection, None, None
        if connection is not None:
            with suppress(AMQPError, OSError):
                connection.close()


def _check_lasting(connection: Any, queue: str) -> None:
    """Raise UnsuitableQueueError if the broker reveals that an existing queue is transient or auto-delete.

    AMQP has no query for that. RabbitMQ refuses a declaration that differs, and compares these two properties before
    the queue's arguments. It tells only a user who may configure the queue.
    """
    channel = connection.channel()
    try:
        channel.queue_declare(queue, durable=True, auto_delete=False)
    except ChannelClosedByBroker as error:
        if error.reply_code not in (_PRECONDITION_FAILED, _ACCESS_REFUSED):
            raise
        _dismiss_refusal(connection)
        for name, danger in _UNSAFE_PROPERTIES.items():
            if f"inequivalent arg '{name}'" in error.reply_text:
                advice = "declare it as durable and not auto-delete"
                raise UnsuitableQueueError(f"the queue {queue} {danger}: {advice}") from error
    else:
        channel.close()


def check_readable(connection: Any, queue: str) -> None:
    """Raise an error unless this user may read the queue, and it is not a stream. Nothing is taken."""
    channel = connection.channel()
    try:
        channel.basic_qos(prefetch_count=0)  # a broker may give every channel a count by default
        # RabbitMQ checks the right first. A stream then refuses a reader without a prefetch count, and any other
        # queue refuses the offset.
        channel.basic_consume(queue, lambda *_: None, arguments={"x-stream-offset": "next"})
    except ChannelClosedByBroker as error:
        if error.reply_code != _PRECONDITION_FAILED:
            raise
        _dismiss_refusal(connection)
        if "prefetch count" in error.reply_text:
            raise UnsuitableQueueError(
                f"the queue {queue} is a stream, so messages that arrive during a restart would be skipped: "
                "use a quorum queue or a classic one"
            ) from error
    else:
        channel.close()


def probe(broker: Amqp, *, reads: bool, kind: str = "") -> None:
    """Raise OSError unless this user may read the queue, or publish an event of this kind. Nothing is sent or taken."""
    try:
        with closing(AmqpSession(replace(broker, creates_queue=False))) as session, session.channel() as opened:
            if reads:
                check_readable(opened.connection, broker.queue)
                return
            channel = opened.connection.channel()  # one with confirms can have no transaction
            channel.tx_select()
            channel.basic_publish(broker.exchange, broker.queue or kind, b"")
            channel.tx_rollback()
    except MissingQueueError:
        if not broker.creates_queue:
            raise


def describe_destination(broker: Amqp) -> str:
    """Say what the broker tells about a queue. Raises as `AmqpSession.channel` does."""
    with closing(AmqpSession(replace(broker, creates_queue=False))) as session, session.channel() as channel:
        if broker.exchange:
            return "an exchange keeps none"
        queue = channel.queue_declare(broker.queue, passive=True).method
        return f"the queue has {queue.message_count} unread messages and {queue.consumer_count} readers"


class AmqpSender(AmqpSession):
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
                self.close()  # the next connection notices a queue that was deleted
                raise NotTakenError(f"no queue of the broker took the message with the key {routing_key}") from error
            except ChannelClosedByBroker as error:
                # Rights to a topic differ by routing key, so any refusal may be about this message alone.
                kind_of_error = RefusedError if error.reply_code == _PRECONDITION_FAILED else NotTakenError
                raise kind_of_error(f"the broker refused it: {error.reply_text}") from error
