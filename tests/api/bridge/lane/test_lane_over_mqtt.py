"""A lane whose cameras, readers and barrier use MQTT, against a real broker."""

import asyncio
import contextlib
import json
import queue
import re
import socket
import time
from collections.abc import AsyncIterator, Iterator
from dataclasses import asdict, replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion, MQTTProtocolVersion

from comity._api.bridge.drivers import barrier as barriers
from comity._api.bridge.drivers.barrier import MqttBarrier
from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed
from comity._api.bridge.drivers.mqtt_connection import Confirmation, Unacknowledged, connect
from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.bridge.lane_runner import run_lane
from comity._ledger.algorithms import PrivateKey
from comity._nodes.config import ConfigError
from comity._nodes.config.lane import load_lane_config
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import GATE, JPEG, VEHICLE, ScriptedLink, ledger_at
from tests.support.lanes.fleets import Mosquitto, held_port, mosquitto
from tests.support.proofs.proving import POLICY
from tests.support.waiting import PATIENCE_S, until, wait_until

BARRIER, OPENED = "gate/2/barrier", "gate/2/arm"
PLATE = ("gate/2/plate", json.dumps({"plate": VEHICLE}).encode())
SEALS = ("gate/2/seals", json.dumps({"tags": [c.SEAL, c.ESEAL_ID]}).encode())
PHOTO = ("gate/2/photo", JPEG)


def written(folder: Path, broker: Mosquitto, gateway: str = "http://gateway.invalid", barrier: str = "") -> Path:
    (folder / "gate.key").write_bytes(PrivateKey.generate().to_pem())
    (folder / "kz.policy").write_bytes(POLICY)
    text = f"""
gateway = "{gateway}"
authority = "kz-kgd"
log = "comity.example/bakhty-baketu"
policy = "kz.policy"
data = "lane"
participant = "{GATE}"
key = "gate.key"
lane = "2"
signs = ["offer"]
[mqtt]
broker = "127.0.0.1:{broker.port}"
client_id = "gate-2"
[barrier]
topic = "{BARRIER}"
{barrier}
"""
    kinds = (("plate", "vehicle", "plate"), ("seals", "seals", "tags"), ("photo", "photo", ""))
    for name, kind, field in kinds:
        text += f'[[readings]]\nname = "{name}"\nkind = "{kind}"\ntopic = "gate/2/{name}"\n'
        text += f'field = "{field}"\n' if field else ""
    file = folder / "lane.toml"
    file.write_text(text)
    return file


@contextlib.contextmanager
def device(broker: Mosquitto) -> Iterator[tuple[Client, queue.Queue[bytes]]]:
    """A client that publishes for the devices, and hears what the barrier is told."""
    heard: queue.Queue[bytes] = queue.Queue()
    ready: queue.Queue[None] = queue.Queue()
    client = Client(CallbackAPIVersion.VERSION2)
    client.on_connect = lambda *_: client.subscribe(BARRIER, 1)
    client.on_subscribe = lambda *_: ready.put(None)
    client.on_message = lambda _, __, message: heard.put(message.payload)
    client.reconnect_delay_set(1, 1)
    client.connect("127.0.0.1", broker.port)
    client.loop_start()
    ready.get(timeout=PATIENCE_S)
    try:
        yield client, heard
    finally:
        client.disconnect()
        client.loop_stop()


def publish(client: Client, *messages: tuple[str, bytes], retain: bool = False) -> None:
    wait_until(client.is_connected)  # again: a broker that restarts is missed twice
    for sent in [client.publish(topic, payload, 1, retain) for topic, payload in messages]:
        sent.wait_for_publish(PATIENCE_S)


class Said:
    def __init__(self) -> None:
        self.troubles: list[str] = []

    def trouble(self, text: str) -> None:
        self.troubles.append(text)

    def result(self, text: str, **fields: Any) -> None:
        raise AssertionError(text)

    def connected(self) -> int:
        return sum(text.endswith(": connected") for text in self.troubles if text.startswith("broker"))


@contextlib.asynccontextmanager
async def lane(file: Path, link: ScriptedLink, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Said]:
    """What `comity bridge lane` runs, with a gateway whose contracts decide."""

    @contextlib.asynccontextmanager
    async def gateway(*_: Any, **__: Any) -> AsyncIterator[ScriptedLink]:
        yield link

    async def report_lane(_status):
        return {"orders": [], "holds": [], "wanted_photos": []}

    link._report_lane = report_lane
    monkeypatch.setattr("comity._api.bridge.lane_runner.client_of", gateway)
    said, told = Said(), asyncio.Event()
    running = asyncio.create_task(run_lane(load_lane_config(file), told, said, dry_run=False))
    try:
        await until(lambda: running.done() or said.connected() == 1, lambda: said.troubles)
        yield said
    finally:
        told.set()
        await asyncio.wait_for(running, PATIENCE_S)


@pytest.mark.parametrize("confirms", [False, True])
async def test_readings_arrive_and_the_barrier_opens_across_a_broker_restart(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, confirms: bool
) -> None:
    async def weigh(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer):
            writer.write(b"ST,GS,+%07dkg\r\n" % (c.MASS // 1000))
            await reader.read()  # an indicator stays connected

    indicator = await asyncio.start_server(weigh, "127.0.0.1", 0)
    port = indicator.sockets[0].getsockname()[1]
    link = ScriptedLink(ledger_at("at_border"))
    with mosquitto(tmp_path) as broker, device(broker) as (client, heard):
        file = written(tmp_path, broker, barrier=f'opened_topic = "{OPENED}"' if confirms else "")
        file.write_text(file.read_text() + f'[weighbridge]\nlines = "127.0.0.1:{port}"\n')
        async with lane(file, link, monkeypatch) as said:
            await asyncio.to_thread(publish, client, PLATE, ("gate/2/seals", b"no JSON"), SEALS)
            await asyncio.to_thread(broker.stop)
            broker.start()
            await until(lambda: said.connected() == 2, lambda: said.troubles)
            assert (link.said, heard.qsize()) == ([], 0)
            await asyncio.to_thread(publish, client, PHOTO)
            assert await asyncio.to_thread(heard.get, timeout=PATIENCE_S) == b"open"
            await asyncio.to_thread(publish, client, (OPENED, b"opened"))
            await until(lambda: any("opened after" in text for text in said.troubles), lambda: said.troubles)
            assert (link.said, heard.qsize()) == (["offer"], 0)
            await until(lambda: link.photos == [JPEG], lambda: said.troubles)
    indicator.close()
    assert any("not understood" in text or "is not valid JSON" in text for text in said.troubles)
    assert any("unconfirmed by the barrier" in text for text in said.troubles) != confirms
    assert not any("may have opened" in text for text in said.troubles)


@contextlib.contextmanager
def controller(broker: Mosquitto, answer: bytes) -> Iterator[queue.Queue[MQTTMessage]]:
    """A subscriber to the barrier's topic, which answers each command on `OPENED`."""
    commands: queue.Queue[Any] = queue.Queue()
    client = Client(CallbackAPIVersion.VERSION2, protocol=MQTTProtocolVersion.MQTTv5)
    client.on_connect = lambda *_: client.subscribe(BARRIER, 1)
    client.on_subscribe = lambda *_: commands.put(None)
    client.on_message = lambda _, __, message: (commands.put(message), client.publish(OPENED, answer, 1))
    client.connect("127.0.0.1", broker.port)
    client.loop_start()
    commands.get(timeout=PATIENCE_S)
    try:
        yield commands
    finally:
        client.disconnect()
        client.loop_stop()


async def test_a_barrier_confirms_with_its_own_text_and_learns_when_a_command_expires(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker, controller(broker, b"UP\n") as commands:
        file = written(tmp_path, broker, barrier=f'opened_topic = "{OPENED}"\nopened_payload = "UP"')
        before_ms = time.time_ns() // 1_000_000

        await load_lane_config(file).barrier.open()

        expires_ms = int(dict(commands.get_nowait().properties.UserProperty)["expires_ms"])
    assert before_ms + 5000 <= expires_ms <= time.time() * 1000 + 5001


@pytest.mark.parametrize("version", ["5", "3.1.1"])
async def test_neither_a_subscriber_nor_a_retained_state_confirms_an_opening(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str
) -> None:
    monkeypatch.setattr(barriers, "_RISE_TIMEOUT_S", 0.2)
    with mosquitto(tmp_path) as broker, device(broker) as (logger, _), controller(broker, b"closed"):
        publish(logger, (OPENED, b"opened"), retain=True)
        barrier = MqttBarrier(replace(broker.broker, version=version), BARRIER, opened_topic=OPENED)
        with pytest.raises(AnswerLost, match=f"sent no 'opened' on {OPENED}"):
            await barrier.open()


async def test_a_confirmation_that_the_broker_had_queued_confirms_no_opening(tmp_path: Path) -> None:
    received: queue.Queue[tuple[Client, MQTTMessage, bool]] = queue.Queue()
    with mosquitto(tmp_path, "max_inflight_messages 1\n") as broker, device(broker) as (arm, commands):
        with contextlib.closing(connect(broker.broker, keep_session=True)) as earlier:
            earlier.subscribe_and_wait([OPENED], PATIENCE_S)
        publish(arm, (OPENED, b"closed"), (OPENED, b"opened"))
        resumed = connect(broker.broker, keep_session=True, on_message=lambda *each: received.put(each))
        with contextlib.closing(resumed):
            client, closed, _ = received.get(timeout=PATIENCE_S)

            confirmation = Confirmation(OPENED, b"opened", 0.5)
            opening = asyncio.create_task(
                asyncio.to_thread(resumed.publish, BARRIER, b"open", PATIENCE_S, confirmation)
            )
            await asyncio.to_thread(commands.get, timeout=PATIENCE_S)
            client.ack(closed.mid, closed.qos)  # only now does the broker send the old "opened"

            with pytest.raises(Unacknowledged, match="sent no 'opened'"):
                await opening
            assert received.get(timeout=PATIENCE_S)[1].payload == b"opened"


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (f'opened_topic = "{BARRIER}"', "barrier.opened_topic: expected another topic"),
        ('opened_topic = "gate/#"', "barrier.opened_topic: expected a topic without"),
        ('opened_payload = "UP"', "barrier.opened_payload: requires opened_topic"),
    ],
)
def test_a_confirmation_that_cannot_work_is_refused(tmp_path: Path, settings: str, message: str) -> None:
    with pytest.raises(ConfigError, match=message):
        load_lane_config(written(tmp_path, SimpleNamespace(port=1883), barrier=settings))


async def test_retained_messages_are_ignored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A broker hands retained messages to everybody who subscribes, hours later."""
    with mosquitto(tmp_path) as broker, device(broker) as (client, _):
        publish(client, PLATE, retain=True)
        async with lane(written(tmp_path, broker), ScriptedLink(ledger_at("at_border")), monkeypatch):
            await asyncio.to_thread(publish, client, SEALS)
            kept = tmp_path / "lane" / "state.json"
            await until(lambda: c.SEAL in kept.read_text())
    found = json.loads(kept.read_text())["state"]["waiting"]["seen"]
    assert (found["vehicle"], sorted(found["seals"])) == ("", [c.SEAL, c.ESEAL_ID])


async def test_a_broker_that_refuses_the_connection_keeps_the_barrier_shut_and_gives_the_reason(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker:
        broker.stop()
        settings = tmp_path / "mosquitto.conf"
        settings.write_text(settings.read_text().replace("allow_anonymous true", "allow_anonymous false"))
        broker.start()
        with pytest.raises(BarrierFailed, match="refused the connection: Not authorized"):
            await MqttBarrier(broker.broker, BARRIER).open()
        broker.stop()
        with pytest.raises(BarrierFailed, match="refused"):
            await MqttBarrier(broker.broker, BARRIER).open()


async def test_check_tests_a_broker_that_only_the_barrier_uses(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker, held_port() as nobody:
        file = written(tmp_path, broker, f"http://127.0.0.1:{nobody.getsockname()[1]}")
        over_http = re.sub('topic = "gate/2/(plate|seals|photo)"', "", file.read_text())
        file.write_text(f'listen = "127.0.0.1:{nobody.getsockname()[1]}"\n{over_http}')
        done = await asyncio.to_thread(run_command, "bridge", "check", str(file))
    assert f"ok  broker 127.0.0.1:{broker.port}" in done.output


async def test_a_dropped_command_and_a_dead_weighbridge_reach_the_officers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    link: Any = ScriptedLink(ledger_at("offered"))
    alerts: dict[str, Any] = {}

    async def ask_for_person(name: str, need: dict[str, Any] | None) -> None:
        alerts[name] = need

    link.ask_for_person = ask_for_person
    (tmp_path / "acl").write_text("topic readwrite gate/2/plate\ntopic readwrite gate/2/seals\ntopic read gate/2/#\n")
    with (
        mosquitto(tmp_path, f"acl_file {tmp_path}/acl\n") as broker,
        device(broker) as (client, _),
        held_port() as dead,
    ):
        file = written(tmp_path, broker)
        file.write_text(
            f'patience_s = 1\n{file.read_text()}[weighbridge]\nlines = "127.0.0.1:{dead.getsockname()[1]}"\n'
        )
        (tmp_path / "lane").mkdir()
        now_ms = time.time_ns() // 1_000_000
        # A waiting truck, as a lane of format 7 stored it.
        waiting = asdict(LaneReadings(VEHICLE)) | {"pass": "", "movement": c.MRN, "went_on": False, "ticket": 0}
        waiting |= {"began_ms": now_ms, "seen_ms": now_ms, "opened_ms": 0}
        (tmp_path / "lane" / "passage.json").write_text(json.dumps(waiting))
        async with lane(file, link, monkeypatch) as said:
            await asyncio.to_thread(publish, client, SEALS, PLATE)
            refusal = f"refused the message to {BARRIER}: Not authorized"
            await until(lambda: refusal in str(alerts.get("2")) and "2: weighbridge" in alerts, lambda: said.troubles)
            assert alerts["2"]["why"] == "barrier"
    assert (alerts["2: weighbridge"]["why"], alerts["2: weighbridge"]["device"]) == ("device_fault", "weighbridge")
    assert not any("opened after" in text for text in said.troubles)


def test_check_tries_the_barrier_without_moving_it_or_showing_its_password(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker, held_port() as dead, socket.create_server(("127.0.0.1", 0)) as relay:
        file = written(tmp_path, broker, f"http://gate:hunter2@127.0.0.1:{dead.getsockname()[1]}")
        over_mqtt = file.read_text()
        assert f"--  barrier {BARRIER}, over MQTT 5" in run_command("bridge", "check", str(file)).output
        for server, line in ((relay, "--  barrier http://gate:***@"), (dead, "NO  barrier: http://gate:***@")):
            url = f"http://gate:hunter2@127.0.0.1:{server.getsockname()[1]}/open"
            file.write_text(over_mqtt.replace(f'topic = "{BARRIER}"', f'url = "{url}"'))
            output = run_command("bridge", "check", str(file)).output
            assert (line in output, "hunter2" in output) == (True, False)
        with relay.accept()[0] as connection:
            assert connection.recv(100) == b""
