"""What the bridge says and reports when a real broker refuses it, loses its session or drops its command."""

import datetime
import itertools
import queue
import socket
import threading
import time
from collections.abc import Callable, Container, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

from comity._api.bridge.drivers import mqtt, mqtt_connection
from comity._api.bridge.drivers.mqtt import Broker, BrokerRefused, Message, MqttListener, publish_once, try_broker
from comity._api.bridge.drivers.mqtt_connection import connect
from comity._api.bridge.health import DeviceHealth
from comity._nodes.validator.transport.certificates import certificate_der, create_authority, issue
from tests.api.bridge.drivers.jt808_and_seals_support import FILE
from tests.api.bridge.fleet.fleet_runner_support import publish
from tests.support.commands import run_command
from tests.support.lanes.fleets import mosquitto
from tests.support.waiting import PATIENCE_S, wait_until

NOW = datetime.datetime.now(datetime.UTC)


@pytest.fixture(autouse=True)
def sooner(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mqtt, "RETRY_DELAY_S", 0.05)


class Listening:
    def __init__(self, broker: Broker, topic: str, **options: Any) -> None:
        self.received: queue.Queue[list[Message]] = queue.Queue()
        self.logged: queue.Queue[str] = queue.Queue()
        self.health = DeviceHealth()
        self.listener = MqttListener(broker, [topic], self.received.put, self.logged.put, health=self.health, **options)

    def wait_for_log(self, words: str) -> str:
        while words not in (text := self.logged.get(timeout=PATIENCE_S)):
            pass
        return text


@contextmanager
def listening(broker: Broker, topic: str = "trucks/#", **options: Any) -> Iterator[Listening]:
    bridge = Listening(broker, topic, **options)
    with running(bridge.listener):
        yield bridge


def test_a_command_counts_only_if_the_broker_passes_it_on(tmp_path: Path) -> None:
    (tmp_path / "acl").write_text("pattern readwrite gate/%c/#\n")
    with mosquitto(tmp_path, f"acl_file {tmp_path}/acl\n") as server:
        broker = replace(server.broker, clean_client_id="2")
        with pytest.raises(BrokerRefused, match="refused the message to barrier/2: Not authorized"):
            publish_once(broker, "barrier/2", b"open", timeout_s=PATIENCE_S)
        with pytest.raises(BrokerRefused, match="has no subscriber to gate/2/barrier"):
            publish_once(broker, "gate/2/barrier", b"open", timeout_s=PATIENCE_S)
        with listening(broker, "gate/2/#", keep_session=False) as lane:
            lane.wait_for_log("connected")
            lane.listener.publish("gate/2/barrier", b"open", timeout_s=PATIENCE_S)
            assert lane.received.get(timeout=PATIENCE_S)[0].payload == b"open"


def test_a_broker_that_hangs_up_after_a_refusal_is_not_blamed_on_the_client_id() -> None:
    """Mosquitto 2.0.11 does this when its access list denies a message."""

    def refuse(server: socket.socket) -> None:
        for _ in range(rounds):
            with server.accept()[0] as client:
                client.recv(200)
                client.sendall(bytes([0x20, 3, 0, 0, 0]))  # MQTT 5.0, 3.2: CONNACK
                client.sendall(bytes([0x90, 4, *client.recv(200)[2:4], 0, 1]))  # 3.9: SUBACK
                packet_id = client.recv(200).partition(b"barrier/2")[2][:2]
                client.sendall(bytes([0x40, 3, *packet_id, 0x87]))  # 3.4: PUBACK, not authorized

    rounds, refusal = 4, "refused the message to barrier/2: Not authorized"
    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=refuse, args=(server,), daemon=True).start()
        with listening(Broker("127.0.0.1", server.getsockname()[1], "x"), keep_session=False) as lane:
            for _ in range(rounds):
                while not (text := lane.logged.get(timeout=PATIENCE_S)).endswith(": connected"):
                    assert refusal in text
                with pytest.raises(BrokerRefused, match=refusal):
                    lane.listener.publish("barrier/2", b"open", timeout_s=PATIENCE_S)


def test_a_session_of_version_3_resumes_with_5_and_a_lost_one_is_reported(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as server:
        with listening(replace(server.broker, version="3.1.1")) as before:
            before.wait_for_log("connected")
        publish(server, [("trucks/1", b"meanwhile")])
        with listening(server.broker, had_session=True) as bridge:
            bridge.wait_for_log("session resumed")
            assert (bridge.received.get(timeout=PATIENCE_S)[0].payload, bridge.listener.version) == (b"meanwhile", "5")
            assert not bridge.health.is_faulty("broker session")
            server.stop()
            bridge.wait_for_log("cannot be reached: Connection refused")
            assert bridge.health.is_faulty("broker")
            (tmp_path / "mosquitto.db").unlink()
            server.start()
            bridge.wait_for_log("has lost the bridge's session")
            bridge.wait_for_log("connected")
            assert bridge.health.is_faulty("broker session")


def test_a_redelivery_has_the_flag_and_its_first_packet_id(tmp_path: Path) -> None:
    """The fleet tells a redelivered will from a new one by these."""
    deliveries: queue.Queue[Any] = queue.Queue()
    with mosquitto(tmp_path) as server:
        with closing(
            connect(server.broker, keep_session=True, on_message=lambda *each: deliveries.put(each[1]))
        ) as one:
            one.subscribe(["trucks/#"], deliveries.put)
            assert deliveries.get(timeout=PATIENCE_S) == []
            publish(server, [("trucks/1", b"will")])
            first = deliveries.get(timeout=PATIENCE_S)
        with listening(server.broker) as bridge:
            (again,) = bridge.received.get(timeout=PATIENCE_S)
    assert (first.dup, again.redelivered, again.packet_id) == (False, True, first.mid)


def test_two_bridges_with_one_client_id_are_told_so(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as server, listening(server.broker) as one, listening(server.broker):
        assert "'comity-test'" in one.wait_for_log("does another client use the client_id")


def test_a_broker_without_version_5_gets_3() -> None:
    def answer(server: socket.socket) -> None:
        for code in (1, 0):  # MQTT 3.1.1, 3.2.2.3: unacceptable protocol version, then accepted
            with server.accept()[0] as client:
                versions.append(client.recv(200)[8])
                client.sendall(bytes([0x20, 2, 0, code]))
                client.recv(200)

    versions: list[int] = []
    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=answer, args=(server,), daemon=True).start()
        assert try_broker(Broker("127.0.0.1", server.getsockname()[1], "x"), (), timeout_s=PATIENCE_S) == "3.1.1"
    assert versions == [5, 4]


class Balancer:
    """Relays to a broker, but hangs up on the connections whose number, from 1, is in `dead`."""

    def __init__(self, broker: Broker, dead: Container[int]) -> None:
        self.dead = dead
        self.sockets = [socket.create_server(("127.0.0.1", 0))]
        self.broker = replace(broker, port=self.sockets[0].getsockname()[1])
        threading.Thread(target=self._accept, args=(broker.port,), daemon=True).start()

    def _accept(self, port: int) -> None:
        with suppress(OSError):
            for number in itertools.count(1):
                client = self.sockets[0].accept()[0]
                if number in self.dead:
                    client.recv(200)
                    client.close()
                    continue
                server = socket.create_connection(("127.0.0.1", port))
                self.sockets += client, server
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self._relay, args=ends, daemon=True).start()

    def _relay(self, source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(4096):
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        for each in self.sockets:
            with each, suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize(("dead", "version"), [({1}, "5"), (range(1, 99, 2), "5"), ({1, 3, 4}, "3.1.1")], ids=str)
def test_only_a_broker_that_keeps_hanging_up_on_version_5_gets_3(
    tmp_path: Path, dead: Container[int], version: str
) -> None:
    with mosquitto(tmp_path) as server, closing(Balancer(server.broker, dead)) as balancer:
        assert try_broker(balancer.broker, (), timeout_s=PATIENCE_S) == version


def test_a_broker_that_has_spoken_version_5_is_not_given_3_for_hanging_up(tmp_path: Path) -> None:
    with (
        mosquitto(tmp_path) as server,
        closing(Balancer(server.broker, {2, 4, 5})) as balancer,
        listening(balancer.broker, keep_session=False) as lane,
    ):
        lane.wait_for_log(": connected")
        balancer.sockets[1].shutdown(socket.SHUT_RDWR)
        lane.wait_for_log(": connected")
        assert lane.listener.version == "5"


@pytest.mark.parametrize(
    ("version", "topic", "settings"),
    [
        ("5", "trucks/#", "max_inflight_messages 2\n"),
        ("5", "$share/bridges/trucks/#", "max_inflight_messages 2\n"),
        ("3.1.1", "trucks/#", ""),
    ],
)
def test_messages_that_have_waited_in_the_session_are_not_live(
    tmp_path: Path, version: str, topic: str, settings: str
) -> None:
    with mosquitto(tmp_path, settings) as server:
        broker = replace(server.broker, version=version)
        for _ in range(2):  # the second connection finds a subscription that has an identifier
            with listening(broker, topic) as before:
                before.wait_for_log("connected")
        publish(server, [("trucks/1", b"meanwhile")] * 20)
        with listening(broker, topic) as bridge:
            bridge.wait_for_log("session resumed")
            publish(server, [("trucks/1", b"now")])
            messages: list[Message] = []
            while len(messages) < 21:
                messages += bridge.received.get(timeout=PATIENCE_S)
    assert [each.payload for each in messages if each.is_live] == [b"now"]


@pytest.mark.parametrize("keep_session", [True, False])
@pytest.mark.parametrize(("version", "topic"), [("5", "trucks/#"), ("5", "$share/all/trucks/#"), ("3.1.1", "trucks/#")])
def test_messages_that_the_broker_held_back_while_the_disk_was_full_are_not_live(
    tmp_path: Path, advance: Callable[[int], int], version: str, topic: str, keep_session: bool
) -> None:
    messages: list[Message] = []
    has_space = threading.Event()

    def take(batch: list[Message]) -> None:
        if not has_space.is_set():
            raise OSError("the disk is full")
        messages.extend(batch)

    with mosquitto(tmp_path, "max_inflight_messages 2\n") as server:
        logged: queue.Queue[str] = queue.Queue()
        broker = replace(server.broker, version=version)
        listener = MqttListener(broker, [topic], take, logged.put, keep_session=keep_session)
        with running(listener):
            logged.get(timeout=PATIENCE_S)
            publish(server, [("trucks/1", b"held")] * 30)
            logged.get(timeout=PATIENCE_S)
            freed_ms = advance(600)
            has_space.set()
            wait_until(lambda: len(messages) == 30)
            advance(600)
            publish(server, [("trucks/1", b"now")])
            wait_until(lambda: len(messages) == 31)

    assert [each.payload for each in messages if each.is_live and each.come_ms >= freed_ms] == [b"now"]


def test_messages_that_wait_behind_a_long_backlog_are_not_live(tmp_path: Path, advance: Callable[[int], int]) -> None:
    messages: list[Message] = []
    with mosquitto(tmp_path, "max_inflight_messages 1\n") as server:
        with listening(server.broker) as before:
            before.wait_for_log("connected")
        publish(server, [("trucks/1", b"backlog")] * 10)
        logged: queue.Queue[str] = queue.Queue()

        def take(batch: list[Message]) -> None:
            if not messages:
                logged.get(timeout=PATIENCE_S)
                publish(server, [("trucks/1", b"behind it")])
            advance(1)
            messages.extend(batch)

        with running(MqttListener(server.broker, ["trucks/#"], take, logged.put)):
            wait_until(lambda: len(messages) == 11)

    assert [each.payload for each in messages if each.is_live] == []


@contextmanager
def running(listener: MqttListener) -> Iterator[None]:
    listener.start()
    try:
        yield
    finally:
        listener.stop()


@pytest.fixture
def advance(monkeypatch: pytest.MonkeyPatch) -> Callable[[int], int]:
    """A function that puts the driver's clocks forward by some seconds, and returns the time in milliseconds."""
    lead_s = 0
    clock = SimpleNamespace(
        sleep=time.sleep,
        monotonic=lambda: time.monotonic() + lead_s,
        time_ns=lambda: time.time_ns() + lead_s * 1_000_000_000,
    )

    def advance_by(seconds: int) -> int:
        nonlocal lead_s
        lead_s += seconds
        return int(clock.time_ns()) // 1_000_000

    for module in (mqtt, mqtt_connection):
        monkeypatch.setattr(module, "time", clock)
    return advance_by


@pytest.fixture
def certificates(tmp_path: Path) -> Path:
    ca = create_authority("kz-kgd", "KZ", NOW)
    (tmp_path / "ca.pem").write_bytes(ca.certificate_pem)
    (tmp_path / "ca.der").write_bytes(certificate_der(ca.certificate_pem))
    for name in ("broker", "bridge"):
        certificate, key = issue(ca, name, NOW, extra_names=["127.0.0.1"])
        (tmp_path / f"{name}.pem").write_bytes(certificate)
        (tmp_path / f"{name}.key").write_bytes(key)
    return tmp_path


def test_a_running_bridge_says_what_is_wrong_with_tls(certificates: Path) -> None:
    at = certificates
    tls = f"cafile {at}/ca.pem\ncertfile {at}/broker.pem\nkeyfile {at}/broker.key\nrequire_certificate true\n"
    with mosquitto(at, tls) as server:
        trusting = replace(server.broker, ca_certificate=at / "ca.pem")
        complete = replace(trusting, certificate=at / "bridge.pem", certificate_key=at / "bridge.key")
        for broker, words in (
            (server.broker, "if it requires TLS, set `ca_certificate`"),
            (trusting, "if it requires a client certificate, set `certificate`"),
            (replace(complete, host="localhost"), "Hostname mismatch"),
            (complete, "connected"),
        ):
            with listening(broker) as bridge:
                assert words in bridge.logged.get(timeout=PATIENCE_S)


@pytest.mark.parametrize("command", ["check", "fleet"])
@pytest.mark.parametrize(
    ("settings", "key", "words"),
    [
        ('ca_certificate = "absent.pem"', "ca_certificate", "absent.pem: cannot be read"),
        ('ca_certificate = "ca.der"', "ca_certificate", "ca.der: is in DER"),
        (
            'ca_certificate = "ca.pem"\ncertificate = "bridge.pem"\ncertificate_key = "broker.key"',
            "certificate_key",
            "broker.key: is not the key",
        ),
        ('username = "u"\npassword_file = "bridge.key"', "password_file", "bridge.key: expected one line"),
    ],
)
def test_a_wrong_file_is_named_with_status_2(
    certificates: Path, command: str, settings: str, key: str, words: str
) -> None:
    (certificates / "fleet.toml").write_text(FILE.replace("[jt808]", f"{settings}\n[jt808]"))
    result = run_command("bridge", command, str(certificates / "fleet.toml"))
    assert (result.exit_code, f"mqtt.{key}: " in result.stderr, words in result.stderr) == (2, True, True)


def test_an_odd_property_silences_nobody(tmp_path):
    properties = Properties(PacketTypes.PUBLISH)
    properties.UserProperty = ("source", "\ufeff" + "unit" * 50)
    properties.ContentType, properties.CorrelationData = "text/plain", b"\x0b\xff"
    properties.PayloadFormatIndicator, properties.MessageExpiryInterval = 1, 0x0B0B0B
    with mosquitto(tmp_path) as server, listening(server.broker) as bridge:
        bridge.wait_for_log("connected")
        with closing(connect(server.broker, keep_session=False)) as truck:
            for qos in (1, 0):
                truck._client.publish("trucks/1", b"odd", qos, properties=properties)
                assert bridge.received.get(timeout=PATIENCE_S)[0].payload == b"odd"
