"""Runs a connector: starts its threads, and stops them."""

import logging
import math
import shutil
import sqlite3
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial

from prometheus_client import CollectorRegistry

from comity._api.client.errors import ClientError
from comity._api.connect.config import Amqp, ConnectorConfig, Folder, Input, Listener, Output
from comity._api.connect.data_mark import DataMark
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.errors import backoff_s
from comity._api.connect.inputs.decider import Decider
from comity._api.connect.inputs.inbox import NO_IDS, Inbox, SenderIds
from comity._api.connect.outputs.delivery import Delivery, Sender
from comity._api.connect.outputs.outbox import Outbox
from comity._api.connect.outputs.verdicts import VerdictFollower
from comity._api.connect.routine.clerk import RoutineClerk
from comity._api.connect.session import Secrets, Session
from comity._api.connect.status import StatusCollector, record_trouble
from comity._api.connect.store import Store
from comity._api.connect.tables import TablesKeeper
from comity._api.connect.transports.amqp import AmqpSender
from comity._api.connect.transports.amqp_reader import AmqpReader
from comity._api.connect.transports.folder_reader import FolderReader
from comity._api.connect.transports.folders import FolderWriter
from comity._api.connect.transports.webhook_listener import WebhookListener
from comity._api.connect.transports.webhooks import WebhookSender
from comity._api.connect.workers import LedgerWorker, Part, WhenLedgerReady, Worker
from comity._api.runtime.program_metrics import serving_metrics
from comity._contracts.queries.endings import VERDICT
from comity._ledger.atomic_files import lock_exclusively
from comity._ledger.paths import matching

_LEDGER, _DECISIONS, _ROUTINE = "ledger", "decisions", "routine"
_STOP_S = 20.0
_TICK_S = 0.1
_HOUSEKEEPING_S = 5.0
# With `once`, a part that has failed this often in a row is not waited for.
_ONCE_FAILURES = 3

_log = logging.getLogger("comity.api.connect._service")


class AlreadyRunningError(Exception):
    """Another process uses the data folder."""


class Connector:
    """One process of `comity connect run`."""

    def __init__(self, config: ConnectorConfig, secrets: Secrets) -> None:
        self._stopping = threading.Event()
        self.store = Store(config.data)
        self._config = config
        self._secrets = secrets
        self._dead_letters = DeadLetters(config.dead_letters)
        self._workers: dict[str, Worker] = {}
        self._start_trouble = ""
        self._stop_requested = False

    def request_stop(self) -> None:
        """Make `run` return. It takes no lock, so a signal handler may call it."""
        self._stop_requested = True

    def _pause(self, seconds: float) -> bool:
        """Wait, and return whether to go on."""
        until_s = time.monotonic() + seconds
        while not self._stop_requested and time.monotonic() < until_s:
            time.sleep(_TICK_S)
        return not self._stop_requested

    def troubles(self) -> dict[str, str]:
        """Return the present failure of each part, or an empty text."""
        return {_LEDGER: self._start_trouble} | {name: each.trouble for name, each in dict(self._workers).items()}

    def run(self, *, once: bool = False) -> None:
        """Run until stopped or, with `once`, until nothing more can be done now.

        Inputs are taken even while the gateway is down. Raises AlreadyRunningError, DataMismatchError, Untrue for the
        gateway of another ledger, OSError if it cannot listen, and with `once` the client's errors.
        """
        with ExitStack() as stack:
            self._lock(stack)
            with suppress(sqlite3.Error):
                self.store.run("DELETE FROM meta WHERE name LIKE 'trouble/%'")
            stack.callback(self._stop_workers)
            self._serve_metrics(stack)
            for source in self._config.inputs:
                self._start_input(source, stack)
            session = self._open_session(once)
            if session is None:
                return
            stack.callback(session.close)
            session.claim(self.store)
            mark = DataMark(self._config, self.store)
            mark.notice_loss()
            mark.write()
            stack.callback(self._keep_house, mark)
            stack.callback(self._stop_workers)
            self._start_ledger_parts(session, once)
            _log.info("%s is connected to %s", session.me.id, self._config.gateway)
            due_s = time.monotonic() + _HOUSEKEEPING_S
            while self._pause(_TICK_S) and not (once and self._is_settled()):
                if time.monotonic() >= due_s:
                    self._keep_house(mark)
                    due_s = time.monotonic() + _HOUSEKEEPING_S

    def _keep_house(self, mark: DataMark) -> None:
        with suppress(sqlite3.Error):  # the workers report a store that fails
            mark.write()
            self.store.scrub()

    def _lock(self, stack: ExitStack) -> None:
        data = self._config.data
        try:
            lock_exclusively(stack.enter_context((data / "lock").open("ab")))
        except BlockingIOError as error:
            raise AlreadyRunningError(f"{data}: another connector is running on this folder") from error
        for folder in matching(data, "scratch-*"):
            if time.time() - max(each.stat().st_mtime for each in (folder, *folder.iterdir())) > 86_400:
                shutil.rmtree(folder)  # left by a replay that was killed

    def _serve_metrics(self, stack: ExitStack) -> None:
        if self._config.metrics is not None:
            registry = CollectorRegistry()
            registry.register(StatusCollector(self._config, self.store, self.troubles))
            stack.enter_context(serving_metrics(*self._config.metrics, registry))

    def _open_session(self, once: bool) -> Session | None:
        failures = 0
        while not self._stop_requested:
            try:
                session = Session.open(self._config, self._secrets)
            except ClientError as error:
                if once:
                    raise
                if str(error) != self._start_trouble:
                    _log.error("%s: %s; trying again", self._config.gateway, error)
                    record_trouble(self.store, _LEDGER, str(error))
                self._start_trouble, failures = str(error), failures + 1
                self._pause(backoff_s(failures, 30.0))
            else:
                if self._start_trouble:
                    record_trouble(self.store, _LEDGER, "")
                self._start_trouble = ""
                return session
        return None

    def _start(self, name: str, part: Part, on_work: Callable[[], None] = lambda: None) -> Worker:
        worker = self._workers[name] = Worker(name, part, self.store, self._stopping, self._config.poll_s, on_work)
        worker.start()
        return worker

    def _wake(self, *names: str) -> None:
        for name in names:
            if (worker := self._workers.get(name)) is not None:
                worker.wake()

    def _accept(self, source: str, name: str, body: bytes, ids: SenderIds = NO_IDS) -> None:
        Inbox(self.store).accept(source, name, body, ids)
        self._wake(_DECISIONS)

    def _start_input(self, source: Input, stack: ExitStack) -> None:
        transport, accept = source.transport, partial(self._accept, source.name)
        if source.openings is not None:
            source.openings.mkdir(mode=0o700, exist_ok=True)
        if isinstance(transport, Listener):
            listener = WebhookListener(transport, accept)
            stack.callback(listener.close)
            listener.start()
        elif isinstance(transport, Amqp):
            reader = AmqpReader(source.name, transport, accept, self._dead_letters, Inbox(self.store).check_writable)
            self._start(f"in/{source.name}", reader)
        else:
            report = partial(Inbox(self.store).note_left_files, source.name)
            self._start(
                f"in/{source.name}", FolderReader(source.name, transport, accept, self._dead_letters, report=report)
            )

    def _start_ledger_parts(self, session: Session, once: bool) -> None:
        config, store = self._config, self.store
        if config.tables is not None:
            self._start("tables", TablesKeeper(config.tables, session, store, once=once))
        names = [f"out/{output.name}" for output in config.outputs]
        # Whatever held a message up may be the reason for this start.
        inbox = Inbox(store)
        inbox.wake()
        for name, output in zip(names, config.outputs, strict=True):
            Outbox(store, output.name).retry_now()
            renderer, target = session.renderer(output, store), _target(output)
            self._start(name, Delivery(output, store, renderer, target, self._dead_letters, config.patience_s))
            if VERDICT in output.kinds:
                follower = VerdictFollower(output, session.ledger, store, self._stopping.is_set)
                self._start(f"verdicts/{output.name}", follower, partial(self._wake, name))
        waiting = (_DECISIONS, _ROUTINE, *names, *(f"verdicts/{output.name}" for output in config.outputs))
        following = LedgerWorker(session, store, self._stopping, partial(self._wake, *waiting), once=once)
        reader = self._start(_LEDGER, following)
        catch_up = partial(following.wait_past, wake=reader.wake)
        if config.routine is not None:
            clerk = RoutineClerk(config.routine, session, store, catch_up)
            self._start(_ROUTINE, WhenLedgerReady(clerk, following, session, store))
        if config.inputs:
            decider = Decider(config, session.ledger, inbox, session.judge(store), catch_up, self._stopping.is_set)
            self._start(_DECISIONS, WhenLedgerReady(decider, following, session, store))

    def _is_settled(self) -> bool:
        """Return whether every worker has found nothing to do since the last work of any."""
        working = [each for each in self._workers.values() if each.failures < _ONCE_FAILURES]
        # Read first, so that work which ends meanwhile is not overlooked.
        idle_since_s = min((each.idle_since_s for each in working), default=math.inf)
        since_s = max(each.worked_s for each in self._workers.values())
        for each in working:
            if isinstance(each.part, LedgerWorker):
                since_s = max(since_s, each.part.caught_up_s or math.inf)
        return idle_since_s > since_s

    def _stop_workers(self) -> None:
        self._stopping.set()
        self._wake(*self._workers)
        until_s = time.monotonic() + _STOP_S
        for worker in self._workers.values():
            worker.join(max(0.0, until_s - time.monotonic()))


def _target(output: Output) -> Sender | FolderWriter:
    transport = output.transport
    if isinstance(transport, Folder):
        return FolderWriter(transport)
    return AmqpSender(transport) if isinstance(transport, Amqp) else WebhookSender(transport)
