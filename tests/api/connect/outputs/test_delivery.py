"""Delivery keeps each record's order, and gives a folder each message once, wherever it is interrupted."""

import itertools
import sqlite3
import subprocess
import threading
import time
from contextlib import closing, contextmanager, suppress
from email.utils import formatdate

import pytest

from comity._api.client.errors import UntrueAnswer, error_of
from comity._api.connect.config import Folder, Listener, Output, Webhook
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.errors import BadMessageError, GoneError, NotTakenError, NotYetError, RefusedError
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.message import Message
from comity._api.connect.outputs.delivery import Delivery
from comity._api.connect.outputs.outbox import Fate, Outbox
from comity._api.connect.store import _FORMAT_1, FILE_NAME, Store
from comity._api.connect.transports.folders import FolderWriter
from comity._api.connect.transports.webhook_listener import WebhookListener
from comity._api.connect.transports.webhooks import WebhookSender
from comity._api.connect.workers import Worker
from tests.support.connectors.receiver import SECRET, receiver
from tests.support.ports import free_port
from tests.support.waiting import wait_until

DAY_S = 86_400


class Killed(BaseException):
    pass


class PlainRenderer:
    def __init__(self, faults=()):
        self.faults = dict(faults)

    def render(self, event):
        if event.cause in self.faults:
            raise self.faults[event.cause]
        return self.unopened(event)

    def forget(self):
        pass

    def unopened(self, event):
        return Message({"id": event.id, "subject": "塔城 1%"}, event.cause, "text/plain", event.cause.encode())


class ListSender:
    def __init__(self):
        self.taken, self.failure = [], lambda _: None

    def send(self, message):
        if error := self.failure(message.file_name):
            raise error
        self.taken.append(message.file_name)

    def keep_alive(self):
        pass


@pytest.fixture
def store(tmp_path):
    with closing(Store(tmp_path / "data", durable=False)) as opened:
        yield opened


@pytest.fixture
def clock(monkeypatch):
    now = [time.time()]
    monkeypatch.setattr(time, "time", lambda: now[0])
    return now


def queue(store, *names):
    """A name's letter is its record."""
    for index, name in enumerate(names):
        Outbox(store, "out").put(RecordEvent("declaration.lodge", name[0], name, index, 0))


def delivery(store, target, renderer=None, **settings):
    dead = DeadLetters(store.path.parent / "dead")
    return Delivery(
        Output("out", Folder(store.path), frozenset(), **settings),
        store,
        renderer or PlainRenderer(),
        target,
        dead,
        3 * DAY_S,
    )


def dead_letters(store):
    return sorted(path.name for path in (store.path.parent / "dead/out").glob("??"))


def test_a_folder_gets_each_message_once_wherever_the_connector_dies(tmp_path):
    names = ["a1", "b1", "a2"]
    for fatal in itertools.count():
        folder = tmp_path / str(fatal)
        steps, consumed = itertools.count(), []

        def mortal(function, steps=steps, fatal=fatal):
            def call(*arguments, **options):
                if next(steps) >= fatal:
                    raise Killed
                result = function(*arguments, **options)
                if next(steps) >= fatal:
                    raise Killed
                return result

            return call

        with closing(Store(folder / "data", durable=False)) as store:
            queue(store, *names)
            writer = FolderWriter(Folder(folder))
            for name in ("stage", "publish", "sync"):
                setattr(writer, name, mortal(getattr(writer, name)))
            store.run = mortal(store.run)
            with suppress(Killed):
                delivery(store, writer).step()
                break
            del store.run
            for _ in range(2):
                for path in sorted(folder.glob("[ab]?")):
                    consumed.append(path.read_text())
                    path.unlink()
                delivery(store, FolderWriter(Folder(folder))).step()
        assert sorted(consumed) == sorted(names), fatal
        assert list(folder.glob(".*")) == []
    assert fatal > 30


def test_the_queue_of_release_0_3_0_is_delivered(tmp_path):
    queued, sent, dead = (RecordEvent("declaration.lodge", name[0], name, 0, 0) for name in ("a1", "b1", "c1"))
    with closing(sqlite3.connect(tmp_path / FILE_NAME)) as database, database:
        database.executescript(_FORMAT_1 + "PRAGMA user_version = 1;")
        row = (queued.id, queued.key, queued.encode())
        database.execute("INSERT INTO outbox VALUES (1, 'out', ?, ?, 0, 0, 2, '', 'answered 503', ?)", row)
        database.executemany("INSERT INTO delivered VALUES ('out', ?, ?)", [(sent.id, False), (dead.id, True)])
    with closing(Store(tmp_path, upgrade=False)) as checked:
        assert checked.value("PRAGMA user_version") == 1
    with closing(Store(tmp_path, durable=False)) as store:
        delivery(store, sender := ListSender()).step()
        fates = [Outbox(store, "out").fate(each) for each in (queued, sent, dead)]
    assert (sender.taken, fates) == (["a1"], [Fate.DELIVERED, Fate.DELIVERED, Fate.DEAD])


def test_a_record_that_waits_keeps_its_order_and_holds_no_other_up(store, clock):
    sender, renderer = ListSender(), PlainRenderer({"a1": NotYetError("its envelope is on the way")})
    queue(store, "a1", "b1", "a2")
    running = delivery(store, sender, renderer)
    running.step()
    queue(store, "a3", "b2")
    running.step()
    assert sender.taken == ["b1", "b2"]
    renderer.faults.clear()
    clock[0] += 1
    running.step()
    assert sender.taken == ["b1", "b2", "a1", "a2", "a3"]


@pytest.mark.parametrize("failure", [ConnectionError("refused"), NotTakenError("503")])
def test_a_receiver_that_is_down_for_a_week_misses_nothing(store, clock, failure):
    sender = ListSender()
    sender.failure = lambda _: failure
    running, names = delivery(store, sender), [f"{record}{place}" for place in range(4) for record in "abc"]
    for name in names:
        queue(store, name)
        clock[0] += DAY_S * 7 / len(names)
        with pytest.raises(type(failure)):
            running.step()
    sender.failure = lambda _: None
    clock[0] += 301
    running.step()
    assert sender.taken == names


def test_bad_messages_and_those_out_of_time_are_dead_letters_and_their_records_go_on(store, clock):
    faults = {"a1": BadMessageError("wrong"), "b1": KeyError("a bug"), "c1": NotYetError("never copied")}
    sender = ListSender()
    queue(store, "a1", "b1", "c1", "a2", "b2", "c2")
    running = delivery(store, sender, PlainRenderer(faults))
    running.step()
    assert (sender.taken, dead_letters(store)) == (["a2", "b2"], ["a1", "b1"])
    for _ in range(5):
        clock[0] += DAY_S
        running.step()
    assert (sender.taken[2:], dead_letters(store)) == (["c2"], ["a1", "b1", "c1"])


def test_a_gateway_that_fails_on_one_message_holds_no_other_up(store):
    faults = {"a1": error_of({"status": 500}), "b1": error_of({"status": 403}), "c1": UntrueAnswer("another file")}
    sender = ListSender()
    queue(store, "a1", "b1", "c1", "d1")
    delivery(store, sender, PlainRenderer(faults)).step()
    assert (sender.taken, dead_letters(store)) == (["d1"], [])


def test_webhooks_over_tls_need_the_receivers_ca(tmp_path):
    subject = ["-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1"]
    command = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "key", "-out", "certificate"]
    subprocess.run([*command, *subject], cwd=tmp_path, check=True, capture_output=True)
    port, taken = free_port(), []
    settings = Listener("127.0.0.1", port, (SECRET,), tmp_path / "certificate", tmp_path / "key")
    message, url = PlainRenderer().unopened(RecordEvent("escort.plan", "a", "a1", 0, 0)), f"https://127.0.0.1:{port}/"
    with closing(WebhookListener(settings, lambda *each: taken.append(each[:2]))) as listener:
        listener.start()
        with closing(WebhookSender(Webhook(url, (SECRET,)))) as sender, pytest.raises(ConnectionError, match="VERIFY"):
            sender.send(message)
        with closing(WebhookSender(Webhook(url, (SECRET,), tmp_path / "certificate"))) as sender:
            sender.send(message)
    assert taken == [(message.id, b"a1")]


def test_only_2xx_is_delivered():
    port, message = free_port(), PlainRenderer().unopened(RecordEvent("escort.plan", "a", "a1", 0, 0))
    expected = {200: None, 202: None, 400: RefusedError, 422: RefusedError, 410: GoneError}
    expected |= dict.fromkeys((301, 307, 401, 404, 409, 429, 500, 503), NotTakenError)
    statuses = iter([*expected, 409])
    # The receiver knows only the second secret, as while a secret is being replaced.
    url, secrets = f"http://127.0.0.1:{port}/", ("whsec_" + "A" * 32, SECRET)
    with receiver(port, lambda _: next(statuses)) as taken:
        with closing(WebhookSender(Webhook(url, secrets))) as sender:
            for error in expected.values():
                if error is None:
                    sender.send(message)
                else:
                    with pytest.raises(NotTakenError) as raised:
                        sender.send(message)
                    assert raised.type is error
        with closing(WebhookSender(Webhook(url, secrets, delivered_on_409=True))) as sender:
            sender.send(message)
    assert taken[0][0]["ce-subject"] == "%E5%A1%94%E5%9F%8E%201%25"


@contextmanager
def webhook_output(answer):
    """Yield a sender, and the names that its receiver was sent and has taken."""
    port, tried, taken = free_port(), [], []

    def status_of(body):
        tried.append(body.decode())
        return answer(body.decode())

    with (
        receiver(port, status_of, keep=lambda each: taken.append(each[1].decode())),
        closing(WebhookSender(Webhook(f"http://127.0.0.1:{port}/", (SECRET,)))) as sender,
    ):
        yield sender, tried, taken


def steps(running, clock, count, seconds=301):
    """Return, for each step, whether the output was failing."""
    failing = []
    for _ in range(count):
        try:
            running.step()
        except NotTakenError:
            failing.append(True)
        else:
            failing.append(False)
        clock[0] += seconds
    return failing


@pytest.mark.parametrize("answer", [b"", b"no HTTP at all\r\n\r\n"])
def test_a_record_on_which_the_receiver_breaks_off_holds_no_other_up(store, answer):
    queue(store, "a1", "b1", "c1", "b2")
    with webhook_output(lambda name: answer if name == "b1" else 204) as (sender, _, taken):
        delivery(store, sender).step()
    assert taken == ["a1", "c1"]
    assert "gave no answer" in store.value("SELECT reason FROM outbox WHERE record = 'declaration/b' ORDER BY seq")


@pytest.mark.parametrize("as_date", [False, True])
def test_retry_after_pauses_the_output_across_a_restart(store, clock, as_date):
    answers = [(429, {"retry-after": formatdate(clock[0] + 3600, usegmt=True) if as_date else "3600"})]
    queue(store, "a1", "b1", "c1")
    with webhook_output(lambda _: answers.pop() if answers else 204) as (sender, tried, taken):
        assert steps(delivery(store, sender), clock, 2, 1000) == [True, True]
        Outbox(store, "out").retry_now()
        restarted = delivery(store, sender)
        assert (steps(restarted, clock, 2, 1000), tried) == ([True, True], ["a1"])
        assert (steps(restarted, clock, 1), taken) == ([False], ["a1", "b1", "c1"])


@pytest.mark.parametrize("answer", [(409, {"retry-after": "3600"}), (503, {"retry-after": "soon"})])
def test_a_retry_after_that_is_about_one_message_or_unreadable_pauses_no_other(store, answer):
    queue(store, "a1", "b1")
    with webhook_output(lambda name: answer if name == "a1" else 204) as (sender, _, taken):
        delivery(store, sender).step()
    assert taken == ["b1"]


def test_410_pauses_the_output_and_does_not_block_it_for_ever(store, clock):
    queue(store, "a1", "b1")
    with webhook_output(lambda name: 410 if name == "a1" else 204) as (sender, tried, taken):
        running = delivery(store, sender)
        assert (steps(running, clock, 4, 900), tried) == ([True] * 4, ["a1"])
        clock[0] += 0.1
        running.step()
    assert (taken, dead_letters(store)) == (["b1"], [])


def test_a_receiver_that_refuses_everything_for_a_week_misses_nothing(store, clock):
    sender, names = ListSender(), [f"{record}{place}" for place in range(2) for record in "abcdef"]
    queue(store, "z1")
    running = delivery(store, sender)
    running.step()
    sender.failure = lambda _: RefusedError("400")
    queue(store, *names)
    assert steps(running, clock, 8, DAY_S) == [True] * 8
    sender.failure = lambda _: None
    running.step()
    assert (sender.taken[1:], dead_letters(store)) == (names, [])


def test_a_refusal_is_believed_when_it_is_repeated_while_others_are_taken(store, clock):
    sender = ListSender()
    sender.failure = lambda name: RefusedError("422") if name[0] != "z" and name[1] == "1" else None
    queue(store, "a1", "a2")
    assert steps(delivery(store, sender), clock, 3) == [True] * 3
    queue(store, "z1")
    assert steps(delivery(store, sender), clock, 2)[-1] is False
    assert (sender.taken, dead_letters(store)) == (["z1", "a2"], ["a1"])
    # One message that was taken does not vouch for a long run of refusals.
    queue(store, "b1", "c1", "d1", "e1", "f1", "z2")
    steps(delivery(store, sender), clock, 5)
    assert dead_letters(store) == ["a1", "b1", "c1", "d1"]


@pytest.mark.parametrize(("trusts_refusals", "days"), [(False, 5), (True, 1)])
def test_a_lone_refusal_is_a_dead_letter_when_patience_ends_or_by_a_setting(store, clock, trusts_refusals, days):
    sender = ListSender()
    sender.failure = lambda _: RefusedError("422")
    queue(store, "a1")
    running = delivery(store, sender, trusts_refusals=trusts_refusals)
    assert steps(running, clock, days, DAY_S) == [True] * (days - 1) + [False]
    assert dead_letters(store) == ["a1"]


def test_an_output_is_failing_between_its_attempts_too(store, clock):
    sender = ListSender()
    sender.failure = lambda _: NotTakenError("503")
    queue(store, "a1")
    running = delivery(store, sender)
    assert steps(running, clock, 3, seconds=0) == [True] * 3
    sender.failure = lambda _: None
    assert steps(running, clock, 3) == [True, False, False]


@pytest.mark.parametrize("obstacle", ["a1", ".a1.part"])
def test_a_file_that_cannot_be_written_holds_up_only_its_record(store, clock, tmp_path, obstacle):
    (tmp_path / "out" / obstacle).mkdir(parents=True)
    queue(store, "a1", "a2", "b1")
    running = delivery(store, FolderWriter(Folder(tmp_path / "out")))
    assert steps(running, clock, 2) == [False, True]
    (tmp_path / "out" / obstacle).rmdir()
    assert [path.name for path in (tmp_path / "out").iterdir()] == ["b1"]
    running.step()
    assert sorted(path.name for path in (tmp_path / "out").iterdir()) == ["a1", "a2", "b1"]


@pytest.mark.parametrize("kind", [BadMessageError, NotTakenError, KeyError])
@pytest.mark.parametrize("stage", ["render", "send"])
def test_the_log_never_quotes_a_message(store, caplog, kind, stage):
    error, stopping = kind("the price 48250 is wrong"), threading.Event()
    sender, renderer = ListSender(), PlainRenderer({"a1": error} if stage == "render" else {})
    sender.failure = lambda _: error
    sender.close = lambda: None
    queue(store, "a1")
    worker = Worker("out", delivery(store, sender, renderer), store, stopping, 0.01, lambda: None)
    worker.start()
    wait_until(lambda: caplog.records, "a line in the log")
    stopping.set()
    worker.join()
    assert "48250" not in caplog.text
    if kind is BadMessageError:
        reason = store.path.parent / "dead/out/a1.reason.json"
        assert str(reason) in caplog.text
        assert "48250" in reason.read_text()
    elif kind is NotTakenError:
        assert "48250" in store.value("SELECT reason FROM outbox")  # for `status`
    else:
        assert "KeyError at " in caplog.text
