"""The MQTT listener against a real broker: what is acknowledged, and when."""

import queue
from pathlib import Path

from comity._api.bridge.drivers.mqtt import Message, MqttListener
from tests.api.bridge.fleet.fleet_runner_support import publish
from tests.support.lanes.fleets import Mosquitto, mosquitto
from tests.support.waiting import PATIENCE_S


class Bridge:
    """`full`: its disk takes nothing."""

    def __init__(self, broker: Mosquitto, *, full: bool = False) -> None:
        self.received: queue.Queue[bytes] = queue.Queue()
        self.logged: queue.Queue[str] = queue.Queue()
        self._full = full
        self.listener = MqttListener(broker.broker, ["trucks/#"], self._take, self.logged.put)
        self.listener.start()
        while "connected" not in self.logged.get(timeout=PATIENCE_S):
            pass

    def _take(self, messages: list[Message]) -> None:
        for message in messages:
            self.received.put(message.payload)
        if self._full:
            raise OSError("no space left on device")

    def hears(self, number: int) -> list[bytes]:
        return [self.received.get(timeout=PATIENCE_S) for _ in range(number)]


def test_a_message_that_was_not_stored_is_redelivered(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker:
        dying = Bridge(broker, full=True)
        publish(broker, [("trucks/1", b"one"), ("trucks/1", b"two")])
        assert dying.hears(1) == [b"one"]
        dying.listener.stop()
        after = Bridge(broker)
        assert after.hears(2) == [b"one", b"two"]
        after.listener.stop()
