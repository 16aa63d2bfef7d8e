"""The inbound half of a connector in one thread, with its real transports, on a ledger in memory with its own clock."""

import datetime
import json
import re
from collections import deque
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from functools import partial
from hashlib import sha256
from types import SimpleNamespace
from typing import NamedTuple

import httpx
import standardwebhooks

from comity._api.client.errors import RejectedStatement
from comity._api.client.receipt import Receipt
from comity._api.connect import errors as _errors
from comity._api.connect.config import Amqp, CodeStep, Folder, Input, Listener
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.followers.follower import Batch
from comity._api.connect.followers.log_follower import _add_events
from comity._api.connect.inputs import decider, inbox, signing
from comity._api.connect.session import Secrets, Session
from comity._api.connect.store import Store
from comity._api.connect.transports.amqp_reader import AmqpReader
from comity._api.connect.transports.folder_reader import FolderReader
from comity._api.connect.transports.webhook_listener import WebhookListener
from comity._api.protocol.required_versions import required_versions
from comity._contracts.audit.follower import follow_blocks
from comity._contracts.catalogue import read_record
from comity._contracts.execute import GOVERNED, BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.payloads import SCHEMAS
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.cbor import encode
from comity._ledger.statement import parse_statement
from tests.support.connectors.receiver import SECRET
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.contracts.tales import key_of
from tests.support.harnesses.connector_network import EXAMPLES
from tests.support.ports import free_port
from tests.support.tables.log import KEYS
from tests.support.waiting import PATIENCE_S

TRANSPORTS = ("folder", "webhook", "amqp")
CONTROL = CodeStep("declaration.control", {"control": "physical"})
CODES = {
    "ACCEPT": (CodeStep("declaration.register", when="lodged"), CodeStep("declaration.accept")),
    "C": (CONTROL,),
    "RESULT": (CodeStep("declaration.control_result", {"result": "satisfactory"}),),
    "AMENDED": (CodeStep("declaration.accept_amendment"),),
    "RELEASE": (CodeStep("declaration.release"),),
    "RELEASE_IF_ACCEPTED": (CodeStep("declaration.release", when="accepted"),),
    "INVALIDATE": (CodeStep("declaration.invalidate", {"reason": "withdrawn"}),),
}
PATHS = {"code": "result", "subject": "ucr", "reference": "document", "version": "version", "id": "serial"}
_WHEAT = (EXAMPLES / "wheat-r055.xml").read_bytes()


def reference(number):
    return f"5b0c6f3e-7a41-4c52-9d18-{number:012}"


def export_file(number, price=None):
    """The wheat under the `EDocId` of this number, and unless a price is given, with a price of that number too."""
    return re.sub(rb"5b0c6f3e[^<]*", reference(number).encode(), _WHEAT).replace(
        b"8745.00", b"%d.00" % (price or 9000 + number)
    )


class Killed(BaseException):
    """The connector's process ends here."""


class Effect(NamedTuple):
    """A statement of the connector on the log, and the version that its declaration had before."""

    event: str
    version: int
    payload: dict


class OfficeLedger:
    """Stands in for the gateway and the validators. The contracts are the real ones."""

    def __init__(self, world=None):
        self.world = (world or today.ledger()).under("declaration", required_versions()["declaration"])
        self.world.state.records[GOVERNED] = encode([sha256(c.genesis().encode()).hexdigest(), "kz-kgd", "cn-gacc"])
        self.start = dict(self.world.state.records)
        self.log, self.effects, self.files = [], [], {}
        self.interrupt = lambda: None
        self.ucr = c.UCR

    record = property(lambda self: self.world.declaration(self.ucr))

    def execute(self, statement):
        world = self.world
        before = world.state.get(f"declaration/{statement.sub}")
        execution = BlockExecution(world.state, world.now_ms, world.height)
        execution.begin()
        outcome = execution.execute(statement, lambda *_: None)
        if outcome is Outcome.ACCEPTED:
            world.state.write(execution.changes)
            self.log.append(
                (SimpleNamespace(time_ms=world.now_ms, height=world.height, first=len(self.log)), statement)
            )
            world.height += 1
            self.ucr = statement.sub
            if not statement.raw.startswith(b"fake"):
                version = read_record("declaration", before)[1].version if before else 0
                self.effects.append(Effect(statement.kind.partition(".")[2], version, statement.payload))
        return outcome

    def says(self, event, who=today.OFFICER, **payload):
        now_s = self.world.now_ms // 1000
        outcome = self.execute(c.fake_statement(f"declaration.{event}", who, self.ucr, payload, now_s))
        assert outcome is Outcome.ACCEPTED, outcome

    def submit_many(self, raws, **_):
        self.interrupt()
        outcomes = [self.execute(parse_statement(raw)) for raw in raws]
        self.interrupt()
        return [
            Receipt("", "final", len(self.log) - 1, 1, 0, False)
            if each is Outcome.ACCEPTED
            else RejectedStatement("rejected", {"status": 409, "outcome_code": int(each)})
            for each in outcomes
        ]

    def put_attachment(self, _media_type, data):
        self.files[sha256(data).hexdigest()] = data

    def attachment(self, digest, **_):
        return self.files[digest]

    def find(self, *_, **__):
        return []


class MemoryQueue:
    """Stands in for a broker's queue and the channel to it. What is not acknowledged comes again."""

    is_open = True

    def __init__(self):
        self._messages = deque()

    def __len__(self):
        return len(self._messages)

    def publish(self, body, message_id, headers):
        self._messages.append((SimpleNamespace(message_id=message_id, headers=headers), body))

    def reader(self, *arguments):
        reader = AmqpReader("amqp", Amqp("", "", "decisions"), *arguments)
        reader._connect = lambda: setattr(reader, "_channel", self)
        return reader

    def consume(self, *_, **__):
        return iter([(SimpleNamespace(delivery_tag=1), *self._messages[0])] if self._messages else [])

    def basic_ack(self, _tag):
        self._messages.popleft()


class Office:
    """Has an input named after each of `TRANSPORTS`. `interrupt` is called wherever the process may end."""

    def __init__(self, folder, stack, ledger, who, queue, settings):
        self.folder, self.ledger, self.queue, self._stack = folder, ledger, queue, stack
        self.interrupt = lambda: None
        ledger.interrupt = lambda: self.interrupt()
        (folder / "in").mkdir(parents=True)
        self._watched, self._dead = Folder(folder / "in", 0), DeadLetters(folder / "dead")
        source = Input("", self._watched, frozenset(SCHEMAS), CODES, PATHS, declarants={"*": today.DECLARANT})
        inputs = [replace(source, name=name, **{"amends": True} | settings) for name in TRANSPORTS]
        self.config = SimpleNamespace(
            routine=None, inputs=inputs, outputs=(), patience_s=3600, dead_letters=folder / "dead", code_tables=None
        )
        genesis, me = c.genesis(), read_record("registry", ledger.start[f"registry/{who}"])[1]
        access = SimpleNamespace(client=ledger, genesis=genesis, genesis_sha256=genesis_sha256_of(genesis.encode()))
        self._session = Session(self.config, Secrets(b"", key_of(who), tuple(KEYS.values())), access, me)
        self._http, self._files = None, 0
        self.open_data("data")

    def open_data(self, name):
        """Start on this data folder, which may be new."""
        self.store = self._stack.enter_context(closing(Store(self.folder / name, durable=False)))
        self.inbox = inbox.Inbox(self.store)
        if self.store.meta("position") is None:
            batch = Batch(self.store, "")
            batch.changes.update(self.ledger.start)
            batch.commit(lambda _events: None, position=0)
        self.restart()

    def restart(self):
        self.judge = self._session.judge(self.store)
        self.judge.signer._envelope_keys = lambda: {name: key.public for name, key in KEYS.items()}
        self._decider = decider.Decider(self.config, self._session.ledger, self.inbox, self.judge, self._follow)
        self._readers = {
            "folder": FolderReader("folder", self._watched, partial(self._accept, "folder"), self._dead),
            "amqp": self.queue.reader(partial(self._accept, "amqp"), self._dead, self.inbox.check_writable),
        }
        self.inbox.wake()

    def close(self):
        self._readers["amqp"].close()

    def _follow(self, _index=0):
        for block, statement in self.ledger.log[self.store.meta("position") :]:
            batch = Batch(self.store, self._session.me.id)
            parsed = SimpleNamespace(record=block, entries=[b""], statements=partial(list, [statement]))
            for effect in follow_blocks(batch, [parsed]):
                _add_events(batch, effect)
            batch.commit(partial(self._session.route, self.store), position=block.first + 1, height=block.height)

    def _accept(self, source, *message):
        self.interrupt()
        self.inbox.accept(source, *message)
        self.interrupt()

    def _accept_webhook(self, *message):
        try:
            with closing(self.store):
                self._accept("webhook", *message)
        except Killed as error:
            raise OSError("the disk is full") from error

    def post(self, body, message_id, headers=(), path="/"):
        if self._http is None:
            port = free_port()
            listener = WebhookListener(Listener("127.0.0.1", port, (SECRET,)), self._accept_webhook)
            self._stack.enter_context(closing(listener)).start()
            client = httpx.Client(
                base_url=f"http://127.0.0.1:{port}", trust_env=False, verify=False, timeout=PATIENCE_S
            )
            self._http = self._stack.enter_context(client)
        now = datetime.datetime.now(datetime.UTC)
        signed = {
            "webhook-id": message_id,
            "webhook-timestamp": str(int(now.timestamp())),
            "webhook-signature": standardwebhooks.Webhook(SECRET).sign(message_id, now, body),
            "connection": "close",
        }
        return self._http.post(path, content=body, headers=signed | dict(headers)).status_code

    def deliver(self, message, transport="folder", message_id="", headers=()):
        """Hand a message over as a careful sender does: until the connector has taken it."""
        body = message if isinstance(message, bytes) else json.dumps(message).encode()
        if transport == "webhook":
            while (status := self.post(body, message_id, headers)) != 202:
                assert status >= 500
        elif transport == "amqp":
            self.queue.publish(body, message_id or None, dict(headers))
            while len(self.queue):
                with self._surviving():
                    self._readers["amqp"].step()
        else:
            self._files += 1
            (self.folder / "in" / (message_id or f"file-{self._files}")).write_bytes(body)
            while any((self.folder / "in").iterdir()):
                with self._surviving():
                    self._readers["folder"].step()

    @contextmanager
    def _surviving(self):
        try:
            yield
        except Killed:
            self.close()
            self.restart()

    def work(self):
        """Decide until every message is settled or waits."""
        has_worked = True
        while has_worked:
            with self._surviving():
                self._follow()
                has_worked = self._decider.step()

    def send(self, *message, **options):
        """Deliver and decide a message, and return the events that were signed meanwhile."""
        before = len(self.ledger.effects)
        self.deliver(*message, **options)
        self.work()
        return [each.event for each in self.ledger.effects[before:]]

    def give_up(self):
        """Let the patience end for all that waits."""
        self.config.patience_s = -1
        self.restart()
        for _ in range(20):
            self.store.run("UPDATE inbox SET not_before_s = 0 WHERE status = 'waiting'")
            self.work()

    @property
    def waiting(self):
        return dict(self.store.rows("SELECT name, reason FROM inbox WHERE status = 'waiting'"))

    @property
    def dead(self):
        notes = (json.loads(each.read_bytes()) for each in (self.folder / "dead").glob("*/*.reason.json"))
        return {note["message"].partition("-")[2]: note["reason"] for note in notes}

    def accepted(self):
        """Lodge and accept the file of number 1, and return the UCR."""
        self.send(export_file(1))
        accept = {"code": "ACCEPT", "reference": reference(1), "payload": {"number": c.make_kz_number(1)}}
        assert self.send(accept) == ["register", "accept"], (self.dead, self.waiting)
        return self.ledger.ucr


@contextmanager
def open_office(folder, monkeypatch, who=today.SYSTEM, queue=None, world=None, **settings):
    ledger = OfficeLedger(world)
    now_s = ledger.world.now_ms // 1000
    clock = SimpleNamespace(time=lambda: now_s, time_ns=lambda: now_s * 10**9, monotonic=lambda: 0.0)
    for module in (decider, inbox, signing, _errors):
        monkeypatch.setattr(module, "time", clock)
    queue = MemoryQueue() if queue is None else queue
    with ExitStack() as stack, closing(Office(folder, stack, ledger, who, queue, settings)) as office:
        yield office
