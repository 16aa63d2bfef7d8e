"""Delivers the queue of one output: at least once, in order for each record, and to a folder exactly once."""

from __future__ import annotations

import time
from typing import Protocol

from comity.api.connect._config import Output
from comity.api.connect._dead_letters import DeadLetters
from comity.api.connect._errors import BadMessageError, NotTakenError, NotYetError, backoff_s, for_one_message
from comity.api.connect._message import Message
from comity.api.connect._outputs.outbox import Outbox, QueuedEvent
from comity.api.connect._outputs.rendering import Renderer
from comity.api.connect._store import Store
from comity.api.connect._transports.folders import FolderWriter

_BATCH_MESSAGES = 100
_BATCH_S = 2.0
_BATCH_FAILURES = 10
_LONGEST_RETRY_S = 300.0


class Sender(Protocol):
    """A webhook or a broker."""

    def send(self, message: Message) -> None:
        """Return once the receiver has the message. Raises BadMessageError, NotTakenError, or OSError if it is down."""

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
        self._may_have_staged = True

    def close(self) -> None:
        if not isinstance(self._target, FolderWriter):
            self._target.close()

    def step(self) -> bool:
        """Deliver a batch, and return whether there was one. Raises if the receiver or the gateway is down."""
        target = self._target
        if not isinstance(target, FolderWriter):
            target.keep_alive()
        elif self._may_have_staged:  # only after a start or a failure: finding them reads the whole queue
            self._publish(target, self._outbox.staged())
        ready = self._outbox.ready(_BATCH_MESSAGES)
        sent: list[tuple[int, str]] = []
        waiting: set[str] = set()
        failures: list[NotTakenError] = []
        until_s = time.monotonic() + _BATCH_S
        try:
            for queued in ready:
                if queued.event.key in waiting:
                    continue
                try:
                    self._attempt(queued, sent)
                except NotYetError as error:
                    self._outbox.postpone(queued, backoff_s(queued.attempts + 1, _LONGEST_RETRY_S), str(error))
                    waiting.add(queued.event.key)
                    failures += [error] if isinstance(error, NotTakenError) else []
                if len(failures) >= _BATCH_FAILURES or time.monotonic() > until_s:
                    break
        finally:
            self._record(sent)
        if failures and not sent:
            raise failures[-1]
        return bool(ready)

    def _attempt(self, queued: QueuedEvent, sent: list[tuple[int, str]]) -> None:
        """Send one message, or give it up. Raises NotYetError if its record has to wait."""
        message = None
        try:
            with for_one_message(queued.event.key):
                message = self._renderer.render(queued.event)
            if isinstance(self._target, FolderWriter):
                self._target.stage(message.file_name, message.body)
            else:
                self._target.send(message)
            sent.append((queued.seq, message.file_name))
        except (BadMessageError, NotYetError) as error:
            if isinstance(error, NotYetError) and error.may_wait(queued.attempts, queued.queued_s, self._patience_s):
                raise
            message = message or self._renderer.unopened(queued.event)
            self._dead_letters.put(self._name, message.file_name, message.body, str(error))
            self._outbox.settle(queued.seq, is_dead=True)

    def _record(self, sent: list[tuple[int, str]]) -> None:
        if not sent:
            return
        target = self._target
        if isinstance(target, FolderWriter):
            target.sync()
            self._may_have_staged = True
        with self._store.transaction():
            for seq, name in sent:
                if isinstance(target, FolderWriter):
                    self._outbox.stage(seq, name)
                else:
                    self._outbox.settle(seq)
        if isinstance(target, FolderWriter):
            self._publish(target, sent)

    def _publish(self, folder: FolderWriter, staged: list[tuple[int, str]]) -> None:
        """Name the files that are recorded as staged. One that is gone was named before, and may be consumed."""
        if staged:
            for _, name in staged:
                folder.publish(name)
            folder.sync()
            with self._store.transaction():
                for seq, _ in staged:
                    self._outbox.settle(seq)
        self._may_have_staged = False
