"""Delivers the queue of one output: at least once, in order for each record, and to a folder exactly once.

### When a receiver does not take a message

Only a 2xx status or the broker's confirmation counts as delivered. After any failure, the output is `failing` until a
message is taken.

- If the receiver cannot be reached, the connector tries for ever, at least every 30 seconds.
- If the receiver breaks the connection, or answers a status that is not listed here, the connector retries that
  record's message for ever, at least every five minutes. Other records continue.
- If it sends `Retry-After`, the connector waits that long, up to a day. With 429, 502, 503 or 504 the whole output
  waits, also across a restart. `reconcile --repair` ends the wait.
- If it answers 410, the output pauses for an hour, or until a restart.
- If it answers 400, 413, 415, 422 or AMQP's 406, it has refused the message. But a misconfigured receiver refuses
  everything, so the connector first checks that it takes another message. If the first is then refused again, it
  becomes a [dead letter](#operate). At most three become dead letters for each message taken. While everything is
  refused, all messages wait. A refused message with no other behind it waits for `patience_hours`.

`trust_refusals = true` makes a dead letter at the first refusal. `delivered_on_409 = true` is for a receiver that
answers 409 to an id that it already has.
"""

import logging
import time
from typing import Protocol

from comity._api.connect.config import Output
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.errors import (
    BadMessageError,
    GoneError,
    NotTakenError,
    NotYetError,
    ObsoleteError,
    RefusedError,
    RetryAfterError,
    backoff_s,
    for_one_message,
)
from comity._api.connect.message import Message
from comity._api.connect.outputs.outbox import Fate, Outbox, QueuedEvent
from comity._api.connect.outputs.rendering import Renderer
from comity._api.connect.store import Store
from comity._api.connect.transports.folders import FolderWriter

_BATCH_MESSAGES = 100
_BATCH_S = 2.0
_BATCH_FAILURES = 10
_LONGEST_RETRY_S = 300.0
_GONE_PAUSE_S = 3600.0
# At most so many refused messages become dead letters before the receiver must take another.
_REFUSALS_IN_A_ROW = 3

_log = logging.getLogger("comity.api.connect._outputs.delivery")


class Sender(Protocol):
    """A webhook or a broker."""

    def send(self, message: Message) -> None:
        """Return once the receiver has the message. Raises NotTakenError, or OSError if it is down."""

    def keep_alive(self) -> None: ...

    def close(self) -> None: ...


class Delivery:
    def __init__(
        self,
        output: Output,
        store: Store,
        renderer: Renderer,
        target: Sender | FolderWriter,
        dead_letters: DeadLetters,
        patience_s: float,
    ) -> None:
        self._name = output.name
        self._store = store
        self._outbox = Outbox(store, output.name)
        self._renderer = renderer
        self._target = target
        self._dead_letters = dead_letters
        self._patience_s = patience_s
        self._trusts_refusals = output.trusts_refusals
        self._may_have_staged = True
        self._failure: NotTakenError | None = None  # the last one, until a message is taken
        self._refusals = 0
        self._gone_until_s = 0.0

    def close(self) -> None:
        if not isinstance(self._target, FolderWriter):
            self._target.close()

    def step(self) -> bool:
        """Deliver a batch, and return whether there was one. After a failure it raises until a message is taken."""
        target = self._target
        if not isinstance(target, FolderWriter):
            target.keep_alive()
        elif self._may_have_staged:  # only after a start or a failure: finding them reads the whole queue
            self._publish(target, self._outbox.staged())
        if self._is_paused():
            raise NotTakenError("the receiver has asked for a pause")
        ready = self._outbox.ready(_BATCH_MESSAGES)
        sent: list[tuple[QueuedEvent, str]] = []
        try:
            self._send_batch(ready, sent)
        finally:
            # So a message that is queued after an erasure is never made from what was opened before it.
            self._renderer.forget()
            self._record(sent)
        if self._failure is not None:
            raise self._failure.with_traceback(None)
        return bool(ready)

    def _is_paused(self) -> bool:
        return time.time() < self._gone_until_s or self._outbox.is_paused

    def _send_batch(self, ready: list[QueuedEvent], sent: list[tuple[QueuedEvent, str]]) -> None:
        waiting: set[str] = set()
        failures, until_s = 0, time.monotonic() + _BATCH_S
        for queued in ready:
            if queued.event.key in waiting:
                continue
            try:
                self._attempt(queued, sent)
            except NotYetError as error:
                self._postpone(queued, error)
                waiting.add(queued.event.key)
                failures += isinstance(error, NotTakenError)
                if self._is_paused():
                    break
            if failures >= _BATCH_FAILURES or time.monotonic() > until_s:
                break

    def _postpone(self, queued: QueuedEvent, error: NotYetError) -> None:
        # After a pause of the whole output this record waits a little longer: it may have been the cause.
        delay_s = backoff_s(queued.attempts + 1, _LONGEST_RETRY_S)
        if isinstance(error, GoneError):
            delay_s, self._gone_until_s = delay_s + _GONE_PAUSE_S, time.time() + _GONE_PAUSE_S
        elif isinstance(error, RetryAfterError):
            delay_s += error.pause_s
            if error.of_all:
                self._outbox.pause(time.time() + error.pause_s)
        elif isinstance(error, RefusedError) and queued.refused_at is None:
            delay_s = 0  # the rest of this batch may already show that the receiver works
        self._outbox.postpone(queued, delay_s, str(error))
        if isinstance(error, NotTakenError):
            self._failure = error

    def _attempt(self, queued: QueuedEvent, sent: list[tuple[QueuedEvent, str]]) -> None:
        """Send one message, or give it up. Raises NotYetError if its record has to wait."""
        event, message = queued.event, None
        try:
            with for_one_message(event.key):
                message = self._renderer.render(event)
            if isinstance(self._target, FolderWriter):
                self._target.stage(message.file_name, message.body)
            else:
                self._target.send(message)
            sent.append((queued, message.file_name))
            self._refusals = 0
        except ObsoleteError as error:
            _log.info("%s: %s about %s is not sent: %s", self._name, event.kind, event.subject, error)
            self._leave(queued, Fate.OBSOLETE)
        except (BadMessageError, NotYetError) as error:
            if isinstance(error, RefusedError):
                if not self._is_refused_for_good(queued, self._outbox.delivered_count + len(sent)):
                    raise
                self._refusals += 1
            elif isinstance(error, NotYetError) and error.may_wait(queued.attempts, queued.queued_s, self._patience_s):
                raise
            message = message or self._renderer.unopened(event)
            self._dead_letters.put(self._name, message.file_name, message.body, str(error))
            self._leave(queued, Fate.DEAD)

    def _leave(self, queued: QueuedEvent, fate: Fate) -> None:
        self._outbox.settle(queued.seq, fate)
        if queued.attempts:  # the failure may have been its own; any other comes back with its next attempt
            self._failure = None

    def _is_refused_for_good(self, queued: QueuedEvent, delivered_count: int) -> bool:
        """Believe a refusal that is repeated while the receiver takes other messages, or long stays the only one."""
        if self._trusts_refusals:
            return True
        if queued.refused_at is None:
            self._outbox.note_refusal(queued, delivered_count)
            return False
        if delivered_count > (self._outbox.last_refused_at or 0) and self._refusals < _REFUSALS_IN_A_ROW:
            return True
        return time.time() - queued.queued_s > self._patience_s and self._outbox.is_only_refusal(queued)

    def _record(self, sent: list[tuple[QueuedEvent, str]]) -> None:
        if not sent:
            return
        target = self._target
        if not isinstance(target, FolderWriter):
            self._settle([queued for queued, _ in sent])
            return
        target.sync()
        self._may_have_staged = True
        with self._store.transaction():
            for queued, name in sent:
                self._outbox.stage(queued.seq, name)
        self._publish(target, sent)

    def _settle(self, delivered: list[QueuedEvent]) -> None:
        with self._store.transaction():
            for queued in delivered:
                self._outbox.settle(queued.seq)
        self._failure = None

    def _publish(self, folder: FolderWriter, staged: list[tuple[QueuedEvent, str]]) -> None:
        """Name the files that are recorded as staged. One that is gone was named before, and may be consumed."""
        published, waiting = [], set[str]()
        for queued, name in staged:
            if queued.event.key not in waiting:
                try:
                    folder.publish(name)
                    published.append(queued)
                    continue
                except NotTakenError as error:
                    self._postpone(queued, error)
                    waiting.add(queued.event.key)
            self._outbox.stage(queued.seq, "")
            folder.discard(name)
        if published:
            folder.sync()
            self._settle(published)
        self._may_have_staged = False
