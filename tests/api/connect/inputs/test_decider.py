"""Messages about one record are decided in the order of their arrival, each on the record as the last one left it."""

from contextlib import closing
from types import SimpleNamespace

import httpx
import pytest

from comity._api.client.errors import ProblemError, Unreachable
from comity._api.client.http import Client
from comity._api.client.receipt import Receipt
from comity._api.connect.errors import BadMessageError
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.inputs.decider import Decider
from comity._api.connect.inputs.inbox import Inbox
from comity._api.connect.inputs.planning import Plan
from comity._api.connect.inputs.signing import SignedIntent
from comity._api.connect.store import Store


class Desk:
    """Stands in for the judge and the gateway. A message is `NAME SUBJECT`, or `NAME SUBJECT EARLIER`, which is
    signed only once `EARLIER` is on the log, like a step with `when`."""

    def __init__(self, store, folder):
        self.store, self.inbox = store, Inbox(store)
        self.records = Records(store, SimpleNamespace(authority="kz-kgd"), bytes(32), is_complete=True)
        self.refused, self.log = set(), []
        self.planned, self.is_stopping = [], lambda: False
        config = SimpleNamespace(inputs=[SimpleNamespace(name="in")], patience_s=60, dead_letters=folder)
        self.decider = Decider(
            config, SimpleNamespace(client=self), self.inbox, self, lambda index: None, lambda: self.is_stopping()
        )

    def plan(self, source, message, body):
        name, subject, *earlier = body.decode().split()
        self.planned.append(name)
        intent = Intent("declaration.amend", subject, name.encode())
        self.records.get(intent.key)
        return Plan(None if self.records.is_signed(intent) or set(earlier) - set(self.log) else intent)

    def sign(self, intent):
        return SignedIntent(SimpleNamespace(cti=self.records.cti(intent), raw=intent), (), b"")

    def submit_many(self, intents, **_):
        return [self._submit(intent) for intent in intents]

    def _submit(self, intent):
        if intent.seed.decode() in self.refused:
            return ProblemError("not_authenticated", {"status": 401})
        self.log.append(intent.seed.decode())
        self.store.run("INSERT INTO signed VALUES (?, 0)", self.records.cti(intent))
        return Receipt("", "final", len(self.log), 1, 0, False)

    def receive(self, *messages):
        for text in messages:
            self.inbox.accept("in", text, text.encode())
        self.decider.step()

    def finish(self):
        self.refused.clear()
        for _ in range(5):
            self.inbox.wake()
            self.decider.step()
        assert not self.store.value("SELECT count(*) FROM inbox WHERE status != 'done'")
        return self.log


@pytest.fixture
def desk(tmp_path):
    with closing(Store(tmp_path, durable=False)) as store:
        yield Desk(store, tmp_path / "dead")


def test_a_message_that_the_gateway_did_not_take_is_overtaken_only_by_those_about_other_records(desk):
    desk.refused.add("first")
    desk.receive("first A")
    desk.receive("second A", "other B")
    assert desk.finish() == ["other", "first", "second"]


def test_a_message_is_not_found_needless_while_an_earlier_one_is_about_to_change_its_record(desk):
    desk.receive("accept A", "release A accept")
    assert desk.finish() == ["accept", "release"]


def test_only_the_dead_letter_keeps_a_reason_that_quotes_the_message(desk, tmp_path, caplog):
    def refuse(*_):
        raise BadMessageError("value: expected a number, got '48,250 USD'")

    desk.plan = refuse
    desk.receive("lodge A")
    (note,) = (tmp_path / "dead/in").glob("*.reason.json")
    assert "48,250" in note.read_text()
    assert note.name in caplog.text
    assert "48,250" not in caplog.text + str(desk.store.rows("SELECT * FROM inbox"))


def test_a_stop_leaves_the_rest_of_the_batch_waiting(desk):
    desk.is_stopping = lambda: len(desk.planned) == 2
    desk.receive("a A", "b B", "c C", "d D")
    assert desk.planned == desk.log == ["a", "b"]
    desk.is_stopping = lambda: False
    assert desk.finish() == ["a", "b", "c", "d"]


def test_a_message_whose_look_up_outlasts_the_session_stays_waiting(desk, tmp_path):
    client = Client("http://127.0.0.1:1", transport=httpx.MockTransport(lambda _: httpx.Response(200, json={})))
    client.close()
    desk.plan = lambda *_: client.status()
    with pytest.raises(Unreachable, match="has been closed"):
        desk.receive("lodge A")
    assert not list(tmp_path.glob("dead/*/*"))
    del desk.plan
    assert desk.finish() == ["lodge"]
