"""Receives from an AMQP 0-9-1 queue. A message is acknowledged only once it is stored."""

from __future__ import annotations

from collections.abc import Callable

from comity.api.connect._config import Amqp
from comity.api.connect._dead_letters import DeadLetters
from comity.api.connect._transports.amqp import AmqpSession
from comity.api.formats.interface import MAX_FILE_BYTES

_IDLE_S = 0.25


class AmqpReader(AmqpSession):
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
