"""The side exit, the sign, the trigger and the dispatch topic, from a lane's file to a real broker."""

import asyncio
import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.bridge.drivers.mqtt import MqttListener
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane_services import run_services, side_exit_of
from comity._nodes.config import ConfigError
from tests.api.bridge.equipment_support import devices
from tests.support.lanes.fleets import mosquitto
from tests.support.lanes.single_trucks import PLATE
from tests.support.lanes.stopped_truck import MISREAD, Scene
from tests.support.waiting import wait_until

MQTT = '[mqtt]\nbroker = "127.0.0.1:{}"\nclient_id = "lane"\n[barrier]\ntopic = "post/main"\n'


def test_the_guides_tables_give_a_sign_that_names_the_place():
    guide = (Path(__file__).parents[3] / "docs/guides/equipment.md").read_text()
    found = devices(MQTT.format(1) + re.search(r"```toml(.*?)```", guide, re.DOTALL)[1])
    assert (found.sign.aside.body, found.rules.side_exit.after_s) == ("TO Bay A", 30)


@pytest.mark.parametrize(
    ("table", "fault"),
    [
        ('[side_exit]\nplace = "A"\ntopic = "post/main"', "an output of its own"),
        ('[trigger]\ntopic = "post/main"', "an output of its own"),
        ('[side_exit]\ntopic = "post/side"', "place"),
        ('[side_exit]\nplace = "<A>"\ntopic = "post/side"', "letters"),
        ('[dispatch]\ntopic = "post/#"', "without"),
        ('[sign]\nurl = "http://127.0.0.1:1/{state}"\naside = "go"', "no other instruction"),
    ],
)
def test_settings_that_could_mislead_a_truck_are_refused(table, fault):
    with pytest.raises(ConfigError, match=fault):
        devices(MQTT.format(1) + table)


SIDE_EXIT = 'opened_topic = "post/up"\n[side_exit]\nplace = "A"\ntopic = "post/side"\nopened_topic = "post/up"\n'


def test_two_barriers_may_not_share_a_confirmation():
    with pytest.raises(ConfigError, match=r"side_exit\.opened_topic: expected a confirmation of its own"):
        devices(MQTT.format(1) + SIDE_EXIT)


def test_two_barriers_may_confirm_on_one_topic_with_different_texts():
    assert devices(MQTT.format(1) + SIDE_EXIT + 'opened_payload = "side"').rules.side_exit.place == "A"


def test_two_barriers_may_not_share_a_limit_switch():
    server = 'opcua = "opc.tcp://127.0.0.1:1"\nopened_node = "ns=2;s=Up"\n'
    with pytest.raises(ConfigError, match=r"side_exit\.opened_node: expected a confirmation of its own"):
        devices(f'[barrier]\n{server}node = "ns=2;s=Main"\n[side_exit]\nplace = "A"\n{server}node = "ns=2;s=Side"')


async def test_a_truck_is_sent_aside_over_mqtt_while_the_gateway_takes_no_report(tmp_path):
    tables = '[side_exit]\nplace = "A"\ntopic = "post/side"\n[trigger]\ntopic = "post/read"\n[dispatch]\ntopic = "post"'
    lane, heard, health = Scene(tmp_path), [], DeviceHealth()

    async def hears(topic, text):
        await asyncio.to_thread(
            wait_until, lambda: any(each.topic == topic and text in each.payload for each in heard), topic
        )

    with mosquitto(tmp_path) as broker:
        config = devices(MQTT.format(broker.port) + tables)
        lane.side_exit.open = side_exit_of(config, health, id).open
        listener = MqttListener(broker.broker, ["post/#"], heard.extend, id, keep_session=False)
        stalled = SimpleNamespace(_report_lane=lambda _: asyncio.Event().wait())
        listener.start()
        services = asyncio.create_task(run_services(config, lane.lane, [stalled], health, id))
        try:
            lane.arrive(MISREAD)
            await lane.after(6)
            await asyncio.to_thread(wait_until, lambda: listener.connected, "the subscription")
            await lane.order("read_again")
            await hears("post/read", b"open")
            await lane.after(30)
            await hears("post/side", b"open")
            await hears(f"post/{PLATE}", b'"aside"')
        finally:
            services.cancel()
            await asyncio.gather(services, return_exceptions=True)
            listener.stop()
    assert [each.topic for each in heard if each.topic in ("post/main", "post/side")] == ["post/side"]
