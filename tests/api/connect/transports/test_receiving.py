"""Webhooks and queues acknowledge only what is stored."""

import sqlite3
from contextlib import closing, contextmanager, suppress

import pika
import pytest
from pika.adapters.blocking_connection import BlockingChannel

from comity._api.connect.config import Amqp
from comity._api.connect.dead_letters import DeadLetters
from comity._api.connect.errors import NotTakenError
from comity._api.connect.inputs.inbox import Inbox
from comity._api.connect.message import Message
from comity._api.connect.store import Store
from comity._api.connect.transports.amqp import AmqpSender, probe
from comity._api.connect.transports.amqp_reader import AmqpReader
from tests.api.connect import rabbitmq_support
from tests.api.connect.inputs.office_support import Killed, open_office
from tests.api.connect.inputs.story_support import play
from tests.support.waiting import wait_until

# RabbitMQ's default is 20.
DELIVERY_LIMIT = 3


def test_a_webhook_is_taken_at_any_path_unless_it_is_a_batch_or_cannot_be_stored(tmp_path, monkeypatch):
    def fail():
        raise Killed

    with open_office(tmp_path, monkeypatch) as office:
        assert office.post(b"[]", "batch", {"content-type": "application/cloudevents-batch+json"}) == 415
        assert office.post(b"{}", "stored", path="/comity") == 202
        office.interrupt = fail
        assert office.post(b"{}", "refused") == 503
        assert list(office.waiting) == ["stored"]


class QuorumQueue:
    """Its length is that of the messages that were published and that no reader has acknowledged."""

    def __init__(self, broker, channel, name, **arguments):
        self._settings, self._channel = Amqp(broker.url, rabbitmq_support.PASSWORD, name), channel
        self._unacknowledged = 0
        channel.queue_declare(name, durable=True, arguments={"x-queue-type": "quorum", **arguments})

    def __len__(self):
        return self._unacknowledged

    def publish(self, body, message_id, headers):
        self._channel.basic_publish(
            "", self._settings.queue, body, pika.BasicProperties(message_id=message_id, headers=headers)
        )
        self._unacknowledged += 1

    def reader(self, *arguments):
        reader = AmqpReader("amqp", self._settings, *arguments)
        step = reader.step

        def counted_step():
            self._unacknowledged -= step()

        reader.step = counted_step
        return reader


@pytest.fixture(scope="module")
def rabbitmq(tmp_path_factory):
    if rabbitmq_support.SERVER is None:
        pytest.skip("RabbitMQ is not installed")
    with rabbitmq_support.RabbitMq(tmp_path_factory.mktemp("receiving") / "rabbitmq").prepared() as broker:
        broker.start()
        credentials = pika.PlainCredentials(rabbitmq_support.USER, rabbitmq_support.PASSWORD)
        parameters = pika.ConnectionParameters("127.0.0.1", broker.port, "/", credentials, heartbeat=0)
        with pika.BlockingConnection(parameters) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            yield broker, channel


@contextmanager
def read_only(store):
    store.run("PRAGMA query_only = ON")
    yield
    store.run("PRAGMA query_only = OFF")


@pytest.mark.processes
def test_a_quorum_queue_keeps_its_messages_while_the_connector_cannot_write(rabbitmq, tmp_path):
    queue = QuorumQueue(*rabbitmq, "limited", **{"x-delivery-limit": DELIVERY_LIMIT})
    with closing(Store(tmp_path)) as store:
        inbox = Inbox(store)

        def start():
            return queue.reader(lambda *each: inbox.accept("amqp", *each), DeadLetters(tmp_path), inbox.check_writable)

        def fails(reader):
            with suppress(sqlite3.OperationalError):
                return reader.step()
            return True

        with closing(start()) as reader:
            reader.step()
            for number in range(5):
                queue.publish(b"release", f"m{number}", {})
            with read_only(store):
                for _ in range(3 * DELIVERY_LIMIT):
                    wait_until(lambda: fails(reader), "a write to fail")
                for _ in range(3 * DELIVERY_LIMIT):  # a supervisor restarts the process
                    with closing(start()) as restarted:
                        wait_until(lambda: fails(restarted), "a write to fail")
            wait_until(lambda: reader.step() or not len(queue), "the five messages")
        assert sorted(each.name for each in inbox.ready(10)) == [f"m{number}" for number in range(5)]


@pytest.mark.processes
def test_decisions_through_a_real_broker_take_effect_once(rabbitmq, tmp_path, monkeypatch):
    with open_office(tmp_path, monkeypatch, queue=QuorumQueue(*rabbitmq, "decisions")) as office:
        assert play(office, seed=12, disorder=0)[1] == set()


@pytest.mark.processes
def test_a_stream_is_refused_because_a_restart_would_skip_its_messages(rabbitmq, tmp_path):
    broker, channel = rabbitmq
    channel.queue_declare("stream", durable=True, arguments={"x-queue-type": "stream"})
    settings = Amqp(broker.url, rabbitmq_support.PASSWORD, "stream")
    with pytest.raises(OSError, match="is a stream"):
        probe(settings, reads=True)
    reader = AmqpReader("amqp", settings, print, DeadLetters(tmp_path), lambda: None)
    with closing(reader), pytest.raises(OSError, match="is a stream"):
        reader.step()
    probe(settings, reads=False)


@pytest.mark.processes
@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_the_check_of_another_queue_takes_no_message(rabbitmq, kind):
    broker, channel = rabbitmq
    channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
    channel.basic_publish("", kind, b"release")
    probe(Amqp(broker.url, rabbitmq_support.PASSWORD, kind), reads=True)
    assert not channel.basic_get(kind, auto_ack=True)[0].redelivered


@pytest.mark.processes
@pytest.mark.parametrize("arguments", [{}, {"x-max-priority": 5}], ids=str)
@pytest.mark.parametrize(
    ("properties", "reason"), [({}, "is not durable"), ({"durable": True, "auto_delete": True}, "is auto-delete")]
)
def test_a_queue_that_would_lose_its_messages_is_refused(rabbitmq, tmp_path, arguments, properties, reason):
    broker, channel = rabbitmq
    settings = Amqp(broker.url, rabbitmq_support.PASSWORD, tmp_path.name)
    channel.queue_declare(settings.queue, arguments=arguments, **properties)
    channel.basic_publish("", settings.queue, b"release")
    reader = AmqpReader("amqp", settings, print, DeadLetters(tmp_path), lambda: None)

    for reads in (True, False):
        with pytest.raises(OSError, match=reason):
            probe(settings, reads=reads)
    with closing(reader), pytest.raises(OSError, match=reason):
        reader.step()
    with closing(AmqpSender(settings)) as sender, pytest.raises(OSError, match=reason):
        sender.send(Message({"id": "1", "type": "comity.declaration.release"}, "1.json", "application/json", b"{}"))

    assert channel.queue_declare(settings.queue, passive=True).method.message_count == 1


@pytest.mark.processes
def test_orderly_restarts_use_up_no_deliveries_of_the_waiting_messages(rabbitmq, tmp_path):
    queue, names = QuorumQueue(*rabbitmq, "restarted", **{"x-delivery-limit": DELIVERY_LIMIT}), []
    broker, channel = rabbitmq
    for number in range(40):
        queue.publish(b"release", f"m{number:02}", {})
    settings = Amqp(broker.url, rabbitmq_support.PASSWORD, "restarted")

    for _ in range(3 * DELIVERY_LIMIT):
        reader = AmqpReader("amqp", settings, lambda name, *_: names.append(name), DeadLetters(tmp_path), lambda: None)
        with closing(reader):
            wait_until(reader.step, "a message")
    while (waiting := channel.basic_get("restarted", auto_ack=True)[1]) is not None:
        names.append(waiting.message_id)

    assert sorted(names) == [f"m{number:02}" for number in range(40)]


@pytest.mark.processes
def test_an_output_needs_no_right_to_look_at_its_queue(rabbitmq, monkeypatch):
    def refuse(channel, *_, **__):
        channel.basic_get("Z")  # which the broker refuses to this user

    broker, channel = rabbitmq
    channel.queue_declare("ledger", durable=True)
    monkeypatch.setattr(BlockingChannel, "queue_declare", refuse)  # as RabbitMQ does from 4.2.6
    message = Message({"id": "1", "type": "comity.declaration.release"}, "1.json", "application/json", b"{}")
    with closing(AmqpSender(Amqp(broker.url, rabbitmq_support.PASSWORD, "ledger"))) as sender:
        sender.send(message)
    assert channel.basic_get("ledger", auto_ack=True)[2] == b"{}"
    absent = Amqp(broker.url, rabbitmq_support.PASSWORD, "absent")
    with closing(AmqpSender(absent)) as sender, pytest.raises(NotTakenError):
        sender.send(message)
