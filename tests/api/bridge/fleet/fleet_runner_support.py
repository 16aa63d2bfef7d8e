"""Publishes MQTT messages to a test broker and waits until it has acknowledged them."""

from collections.abc import Iterable

from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion

from tests.support.lanes.fleets import Mosquitto
from tests.support.waiting import PATIENCE_S


def publish(broker: Mosquitto, messages: Iterable[tuple[str, bytes]]) -> None:
    """Publish with QoS 1 and wait for the broker's acknowledgements."""
    client = Client(CallbackAPIVersion.VERSION2)
    client.connect("127.0.0.1", broker.port)
    client.loop_start()
    for sent in [client.publish(topic, payload, qos=1) for topic, payload in messages]:
        sent.wait_for_publish(PATIENCE_S)
    client.disconnect()
    client.loop_stop()
