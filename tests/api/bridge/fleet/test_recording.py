"""Fleet recordings: generating, parsing and replaying them."""

import json
import queue
import time
from pathlib import Path

import pytest
from paho.mqtt.client import Client, MQTTMessageInfo
from paho.mqtt.enums import CallbackAPIVersion, MQTTErrorCode

from comity._api.bridge.drivers.mqtt import BrokerRefused
from comity._api.bridge.fleet.recording import InvalidRecording, RecordedMessage, _wait_for_ack, drive, play, read_line
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.report import parse_time_ms
from tests.api.bridge.drivers.jt808_and_seals_support import FILE
from tests.support.commands import assert_refused, run_command
from tests.support.lanes.fleets import MRN, mosquitto
from tests.support.waiting import PATIENCE_S


def an_hour(every_s: float = 60) -> list[RecordedMessage]:
    vehicles = {SyntheticVehicle("ACME", "1", "road"): MRN, SyntheticVehicle("ACME", "2", "road"): ""}
    return list(drive(vehicles, [(0, 0), (3000, 0), (3000, 4000)], minutes=60, every_s=every_s, border_node="GATE"))


def test_synthetic_vehicles_follow_the_path_and_pass_the_border_once() -> None:
    states = [each.message for each in an_hour() if each.topic.endswith("/1/state")]
    assert (states[0]["agvPosition"]["x"], states[-1]["agvPosition"]["y"]) == (0, 4000)
    reached = [state["lastNodeId"] for state in states]
    assert reached == [""] * 30 + ["GATE"] * 31
    assert {state["orderId"] for state in states} == {MRN}


def test_a_recording_is_read_as_it_was_written() -> None:
    recorded = an_hour()
    assert [read_line(each.line()) for each in recorded] == recorded
    assert read_line(f"\ufeff{recorded[0].line()}") == recorded[0]  # saved by an editor
    for line in ("", "7", "{}", '{"after_ms": -1, "topic": "t", "message": {}}', '{"after_ms": 1, "topic": 2}'):
        with pytest.raises(InvalidRecording):
            read_line(line)


def test_a_recording_is_replayed_in_order_with_shifted_times(tmp_path: Path) -> None:
    heard: queue.Queue[bytes] = queue.Queue()
    recorded = an_hour(every_s=600)
    with mosquitto(tmp_path) as broker:
        client = Client(CallbackAPIVersion.VERSION2)
        client.on_message = lambda _, __, message: heard.put(message.payload)
        subscribed: queue.Queue[bool] = queue.Queue()
        client.on_subscribe = lambda *_: subscribed.put(True)
        client.connect("127.0.0.1", broker.port)
        client.loop_start()
        client.subscribe("#", 1)
        subscribed.get(timeout=PATIENCE_S)
        assert play(broker.broker, recorded, length_ms=3_600_000, speed=7200) == len(recorded)
        messages = [json.loads(heard.get(timeout=PATIENCE_S)) for _ in recorded]
        client.disconnect()
        client.loop_stop()
    times = [parse_time_ms(message["timestamp"]) for message in messages]
    assert times == sorted(times)
    assert max(times) <= time.time() * 1000
    assert max(times) - min(times) == pytest.approx(3_600_000, abs=10)


def test_an_invalid_recording_is_refused_with_its_line_before_replay(tmp_path: Path) -> None:
    (tmp_path / "fleet.toml").write_text(FILE)
    recording = tmp_path / "hour.jsonl"
    recording.write_text(an_hour()[0].line() + "\nnonsense\n")
    done = run_command("bridge", "play", str(tmp_path / "fleet.toml"), str(recording))
    assert (done.exit_code, f"{recording}, line 3: expected a line" in done.output) == (2, True)
    done = run_command("bridge", "made-up", str(tmp_path / "fleet.toml"), str(tmp_path / "new"))
    assert_refused(done, "expected a map under vda5050", status=2)


def test_a_connection_lost_during_replay_is_reported_as_such() -> None:
    info = MQTTMessageInfo(1)
    info.rc = MQTTErrorCode.MQTT_ERR_NO_CONN
    with pytest.raises(BrokerRefused, match="connection lost"):
        _wait_for_ack(info)


def test_a_recording_that_spans_years_is_invalid() -> None:
    with pytest.raises(InvalidRecording):
        read_line(json.dumps({"after_ms": 10**20, "topic": "t", "message": {}}))
