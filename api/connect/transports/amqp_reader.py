"""Receives from an AMQP 0-9-1 queue. A message is acknowledged only once it is stored.

A broker counts each delivery that is not acknowledged, and RabbitMQ's quorum queues discard a message after 20. So
while the connector cannot write, it does not consume. Holding the delivery would not do: the broker takes it back
after its consumer timeout, and counts that too.
"""

from collections.abc import Callable
from hashlib import sha256

from comity._api.connect.config import Amqp
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.inputs.inbox import SenderIds
from comity._api.connect.transports.amqp import AmqpSession, check_readable
from comity._api.documents.formats.interface import MAX_FILE_BYTES

_IDLE_S = 0.25


class AmqpReader(AmqpSession):
    """Moves messages from a queue into the inbox. `check_writable` raises an error unless the inbox takes a write."""

    def __init__(
        self,
        name: str,
        broker: Amqp,
        accept: Callable[[str, bytes, SenderIds], object],
        dead: DeadLetters,
        check_writable: Callable[[], None],
    ) -> None:
        super().__init__(broker)
        self._name = name
        self._accept = accept
        self._dead_letters = dead
        self._check_writable = check_writable
        self._has_written = False
        self._unstored: tuple[bytes, SenderIds] | None = None

    def _connect(self) -> None:
        super()._connect()
        check_readable(self._connection, self._broker.queue)

    def step(self) -> bool:
        """Take one message, and return whether there was one."""
        if not self._has_written:  # a connector that is restarted on a full disk must not use up deliveries either
            self._check_writable()
            self._has_written = True
        if self._unstored is not None:
            self._store(*self._unstored)  # the broker delivers it again, and the inbox then knows it
            self._unstored = None
        with self.channel() as channel:
            method, properties, body = next(
                channel.consume(self._broker.queue, inactivity_timeout=_IDLE_S), (None,) * 3
            )
        if method is None or properties is None or body is None:
            return False
        ids = SenderIds.of(properties.message_id, properties.headers or {})
        try:
            self._store(body, ids)
        except BaseException:
            self._unstored = body, ids
            self.close()
            raise
        # A delivery's tag means nothing on another channel. If this one has closed, the message comes again.
        with self.channel() as present:
            if present is channel:
                channel.basic_ack(method.delivery_tag)
        return True

    def _store(self, body: bytes, ids: SenderIds) -> None:
        name = ids.transport or "message"
        if len(body) > MAX_FILE_BYTES:
            reason = f"too large: expected at most {MAX_FILE_BYTES} bytes"
            self._dead_letters.put(self._name, f"{sha256(body).hexdigest()[:8]}-{name[-120:]}", body, reason)
        else:
            self._accept(name, body, ids)
