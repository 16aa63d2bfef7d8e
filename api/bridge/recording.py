"""Records the messages of a fleet in a file, and plays them to a bridge at any speed.

One line for each message, in order of time: {"after_ms": 1500, "topic": "uagv/v2/ACME/T-001/state", "message": {...}}.

Promises: when a recording is played, its times are changed, as if it had ended just now. So no message is from the
future, and a second playing does not repeat the first.
"""

from __future__ import annotations

import datetime
import json
import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any, Final

from paho.mqtt.client import MQTTMessageInfo

from comity.api.bridge.mqtt import KEEPALIVE_S, Broker, BrokerRefused, client_for
from comity.api.bridge.report import MAX_MESSAGE_BYTES
from comity.api.bridge.synthetic import Vehicle

# So many messages may wait for the broker's acknowledgement.
UNANSWERED: Final = 200
ANSWER_S: Final = 30.0
MAX_LENGTH_MS: Final = 366 * 86_400_000

Point = tuple[float, float]


class NotARecording(ValueError):
    """The line is none of a recording."""


@dataclass(frozen=True, slots=True)
class Recorded:
    after_ms: int
    topic: str
    message: dict[str, Any]

    def line(self) -> str:
        return json.dumps({"after_ms": self.after_ms, "topic": self.topic, "message": self.message}) + "\n"


def read_line(line: str) -> Recorded:
    """Raises NotARecording."""
    try:
        value = json.loads(line.removeprefix("\ufeff")) if len(line) <= MAX_MESSAGE_BYTES else None
    except (ValueError, RecursionError):
        value = None
    match value:
        case {"after_ms": int(after_ms), "topic": str(topic), "message": dict(message)} if (
            0 <= after_ms <= MAX_LENGTH_MS and topic
        ):
            return Recorded(after_ms, topic, message)
    raise NotARecording("expected a line as `comity bridge made-up` writes it")


# ---- made up


def drive(
    vehicles: Mapping[Vehicle, str], way: Sequence[Point], *, minutes: float, every_s: float, border_node: str = ""
) -> Iterator[Recorded]:
    """Vehicles on their orders, one behind the other along a way; half of it lies before the border."""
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


def _recorded(after_ms: int, message: tuple[str, bytes]) -> Recorded:
    return Recorded(after_ms, message[0], json.loads(message[1]))


def _along(way: Sequence[Point], metres: float) -> Point:
    for one, other in pairwise(way):
        leg = math.dist(one, other)
        if metres <= leg and leg:
            part = metres / leg
            return one[0] + (other[0] - one[0]) * part, one[1] + (other[1] - one[1]) * part
        metres -= leg
    return way[-1]


# ---- played


def play(
    broker: Broker,
    messages: Iterable[Recorded],
    *,
    length_ms: int,
    speed: float,
    progress: Callable[[int], None] = lambda done: None,
) -> int:
    """Publish with QoS 1; returns how many the broker has. Raises BrokerRefused, and OSError if there is none."""
    client = client_for(broker, keep_session=False)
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
            said = {**each.message, "timestamp": moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")}
            waiting.append(client.publish(each.topic, json.dumps(said).encode(), qos=1))
            if len(waiting) >= UNANSWERED:
                _answered(waiting.pop(0))
            progress(number)
        for info in waiting:
            _answered(info)
    finally:
        client.disconnect()
        client.loop_stop()
    return number


def _answered(info: MQTTMessageInfo) -> None:
    try:
        info.wait_for_publish(ANSWER_S)
    except RuntimeError as error:  # so the library says it
        raise BrokerRefused("the line broke; play it again") from error
    if not info.is_published():
        raise BrokerRefused("takes no messages")
