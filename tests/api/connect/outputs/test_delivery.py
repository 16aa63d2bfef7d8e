"""Delivery keeps each record's order, and gives a folder each message once, wherever it is interrupted."""

import itertools
import subprocess
import threading
import time
from contextlib import closing, suppress

import pytest

from comity.api.client.errors import UntrueAnswer, error_of
from comity.api.connect._config import Folder, Listener, Output, Webhook
from comity.api.connect._dead_letters import DeadLetters
from comity.api.connect._errors import BadMessageError, NotTakenError, NotYetError
from comity.api.connect._followers.events import RecordEvent
from comity.api.connect._message import Message
from comity.api.connect._outputs.delivery import Delivery
from comity.api.connect._outputs.outbox import Outbox
from comity.api.connect._store import Store
from comity.api.connect._transports.folders import FolderWriter
from comity.api.connect._transports.webhooks import WebhookListener, WebhookSender
from comity.api.connect._workers import Worker
from tests.api.connect.receiver_support import SECRET, receiver
from tests.api.connect.world_support import free_port, until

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


def delivery(store, target, renderer=None):
    dead = DeadLetters(store.path.parent / "dead")
    return Delivery(
        Output("out", Folder(store.path), frozenset()), store, renderer or PlainRenderer(), target, dead, 3 * DAY_S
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
    with closing(WebhookListener(settings, lambda *each: taken.append(each))) as listener:
        listener.start()
        with closing(WebhookSender(Webhook(url, (SECRET,)))) as sender, pytest.raises(ConnectionError, match="VERIFY"):
            sender.send(message)
        with closing(WebhookSender(Webhook(url, (SECRET,), tmp_path / "certificate"))) as sender:
            sender.send(message)
    assert taken == [(message.id, b"a1")]


def test_only_a_status_about_the_message_itself_gives_it_up():
    port, message = free_port(), PlainRenderer().unopened(RecordEvent("escort.plan", "a", "a1", 0, 0))
    expected = {200: None, 409: None, 400: BadMessageError, 422: BadMessageError}
    expected |= dict.fromkeys((301, 307, 401, 404, 410, 429, 500, 503), NotTakenError)
    statuses = iter(expected)
    # The receiver knows only the second secret, as while a secret is being replaced.
    webhook = Webhook(f"http://127.0.0.1:{port}/", ("whsec_" + "A" * 32, SECRET))
    with receiver(port, lambda _: next(statuses)) as taken, closing(WebhookSender(webhook)) as sender:
        for error in expected.values():
            if error is None:
                sender.send(message)
            else:
                with pytest.raises(error):
                    sender.send(message)
    assert taken[0][0]["ce-subject"] == "%E5%A1%94%E5%9F%8E%201%25"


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
    until(lambda: caplog.records, "a line in the log")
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
