"""Generates recordings of a fleet's messages, and replays them to a broker at any speed.

A recording has one line per message, in time order: {"after_ms": 1500, "topic": "uagv/v2/ACME/T-001/state", "message":
{...}}.

Replay shifts the timestamps as if the recording had just ended. No message is therefore dated in the future, and a
second replay does not duplicate the first.
"""

import datetime
import json
import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any, Final

from paho.mqtt.client import MQTTMessageInfo

from comity._api.bridge.drivers.mqtt_connection import KEEPALIVE_S, Broker, BrokerRefused, client_for
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.report import MAX_MESSAGE_BYTES

# The most messages that may wait for the broker's acknowledgement.
PUBLISH_WINDOW: Final = 200
ACK_TIMEOUT_S: Final = 30.0
MAX_LENGTH_MS: Final = 366 * 86_400_000

Point = tuple[float, float]


class InvalidRecording(ValueError):
    """A line is not in the recording format."""


@dataclass(frozen=True, slots=True)
class RecordedMessage:
    after_ms: int
    topic: str
    message: dict[str, Any]

    def line(self) -> str:
        return json.dumps({"after_ms": self.after_ms, "topic": self.topic, "message": self.message}) + "\n"


def read_line(line: str) -> RecordedMessage:
    """Parse one line of a recording. Raises InvalidRecording."""
    try:
        value = json.loads(line.removeprefix("\ufeff")) if len(line) <= MAX_MESSAGE_BYTES else None
    except ValueError, RecursionError:
        value = None
    match value:
        case {"after_ms": int(after_ms), "topic": str(topic), "message": dict(message)} if (
            0 <= after_ms <= MAX_LENGTH_MS and topic
        ):
            return RecordedMessage(after_ms, topic, message)
    raise InvalidRecording("expected a line as `comity bridge made-up` writes it")


# ---- generating


def drive(
    vehicles: Mapping[SyntheticVehicle, str],
    way: Sequence[Point],
    *,
    minutes: float,
    every_s: float,
    border_node: str = "",
) -> Iterator[RecordedMessage]:
    """Generate the messages of vehicles that follow each other along a path, and reach the border halfway."""
    steps = max(1, math.ceil(minutes * 60 / every_s))
    length = sum(math.dist(*leg) for leg in pairwise(way))
    speed = round(length / (minutes * 60), 3)
    for vehicle in vehicles:
        yield _recorded(0, vehicle.connection(0))
    for step in range(steps + 1):
        for number, (vehicle, order) in enumerate(vehicles.items()):
            done = max(0.0, step / steps - number / (20 * len(vehicles)))
            after_ms = round(step * every_s * 1000) + number
            reached = border_node if done >= 0.5 else ""
            x, y = _along(way, done * length)
            yield _recorded(after_ms, vehicle.state(after_ms, x, y, speed=speed, order=order, reached=reached))


def _recorded(after_ms: int, message: tuple[str, bytes]) -> RecordedMessage:
    return RecordedMessage(after_ms, message[0], json.loads(message[1]))


def _along(way: Sequence[Point], metres: float) -> Point:
    for one, other in pairwise(way):
        leg = math.dist(one, other)
        if metres <= leg and leg:
            part = metres / leg
            return one[0] + (other[0] - one[0]) * part, one[1] + (other[1] - one[1]) * part
        metres -= leg
    return way[-1]


# ---- replaying


def play(
    broker: Broker,
    messages: Iterable[RecordedMessage],
    *,
    length_ms: int,
    speed: float,
    progress: Callable[[int], None] = lambda done: None,
) -> int:
    """Publish a recording with QoS 1, and return the number of messages.

    Raises BrokerRefused, or OSError if the broker is unreachable.
    """
    client = client_for(broker)
    client.max_queued_messages_set(0)
    client.connect(broker.host, broker.port, KEEPALIVE_S)
    client.loop_start()
    began_s = time.monotonic()
    ends_ms = time.time_ns() // 1_000_000 + length_ms / speed
    waiting: list[MQTTMessageInfo] = []
    number = 0
    try:
        for number, each in enumerate(messages, start=1):
            time.sleep(max(0.0, began_s + each.after_ms / 1000 / speed - time.monotonic()))
            moment = datetime.datetime.fromtimestamp((ends_ms - length_ms + each.after_ms) / 1000, datetime.UTC)
            message = {**each.message, "timestamp": moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")}
            waiting.append(client.publish(each.topic, json.dumps(message).encode(), qos=1))
            if len(waiting) >= PUBLISH_WINDOW:
                _wait_for_ack(waiting.pop(0))
            progress(number)
        for info in waiting:
            _wait_for_ack(info)
    finally:
        client.disconnect()
        client.loop_stop()
    return number


def _wait_for_ack(info: MQTTMessageInfo) -> None:
    try:
        info.wait_for_publish(ACK_TIMEOUT_S)
    except RuntimeError as error:  # how paho reports a lost connection
        raise BrokerRefused("connection lost; play the recording again") from error
    if not info.is_published():
        raise BrokerRefused("does not acknowledge messages")
