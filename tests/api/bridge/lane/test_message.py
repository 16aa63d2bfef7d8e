"""The lane's own message, its schema and its settings."""

import asyncio
import base64
import json
import time

import jsonschema
import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.lane.core.visit import MAX_IDENTIFIERS, Visit
from comity._api.bridge.lane.devices import message
from comity._api.bridge.lane.devices.intake import ReadingReceiver
from comity._api.bridge.lane.devices.parsing import PartlyUnreadable, ReaderConfig, read
from comity._api.bridge.report import Unreadable
from comity._nodes.config import ConfigError
from comity._nodes.config.lane import load_lane_config
from tests.support.harnesses.scripted_lane import JPEG, LANE_FILE, SEALS
from tests.support.proofs.proving import POLICY

GANTRY = ReaderConfig("gantry", "message", reads=tuple(message.READING_FIELDS.keys() - {"answer"}))
WHOLE = json.loads(message.__doc__.split("```")[1].removeprefix("json")) | {
    "stored": False,
    "trailer": "KZ/41KLM16",
    "tags": ["e2 80 11"],
    "containers": ["MSKU9070323"],
    "mass": {"kg": 45_020, "stable": True, "tare_kg": 15_000},
    "presence": "whole",
    "photo": base64.b64encode(JPEG).decode(),
}


def parse(document, reader=GANTRY):
    return read(reader, json.dumps(document).encode())


def test_a_message_with_every_field_fits_the_schema_and_is_read():
    jsonschema.validate(WHOLE, message.SCHEMA)
    found = parse(WHOLE)
    assert (found.photo, found.presence, found.seen.tags) == (JPEG, "whole", ("E28011",))
    assert (found.seen.mass_g, len(found.seen.there())) == (45_020_000, 7)


@pytest.mark.parametrize("field", [*WHOLE, "pass", "colour"])
def test_what_the_schema_refuses_is_refused(field):
    validator = jsonschema.Draft202012Validator(message.SCHEMA)
    for value in (None, 7, True, "x", [7], [{"id": "HS1"}], ["HS1"] * 10_001, {}, {"kg": 1e9, "stable": True}):
        if not validator.is_valid(document := WHOLE | {field: value}):
            with pytest.raises(Unreadable):
                parse(document)


async def test_over_mqtt_a_bad_plate_hides_no_broken_seal():
    taken, document = (
        [],
        WHOLE | {"plate": "?", "seals": [{"id": "HS1", "state": "broken"}, {"id": "hs1", "state": "intact"}]},
    )
    receiver = ReadingReceiver([GANTRY], taken.append, BridgeCounters(lambda _: None))
    published = Message("lane/1", json.dumps(document).encode(), time.time_ns() // 1_000_000)
    await asyncio.to_thread(receiver.listener({"lane/1": "gantry"}, asyncio.get_running_loop()), [published])
    assert [each.seen.seals for each in taken] == [{"HS1": "broken"}]


@pytest.mark.parametrize(
    ("waited_ms", "redelivered", "is_stored"), [(0, False, False), (0, True, True), (60_000, False, True)]
)
async def test_over_mqtt_only_a_live_message_is_about_the_truck_in_the_lane(waited_ms, redelivered, is_stored):
    taken, payload = [], b'{"device": "gantry", "plate": "KZ/778ABC18"}'
    receiver = ReadingReceiver([GANTRY], taken.append, BridgeCounters(lambda _: None))
    published = Message("lane/1", payload, time.time_ns() // 1_000_000 - waited_ms, redelivered=redelivered)
    await asyncio.to_thread(receiver.listener({"lane/1": "gantry"}, asyncio.get_running_loop()), [published])
    assert [each.is_stored for each in taken] == [is_stored]


def test_a_yes_with_an_unreadable_plate_is_for_nobody():
    portal = ReaderConfig("portal", "message", reads=("plate", "answer"))
    with pytest.raises(PartlyUnreadable) as caught:
        parse({"device": "portal", "answer": "yes", "plate": "?"}, portal)
    assert caught.value.usable.is_empty


@pytest.mark.parametrize("entry", [{"state": "cut"}, {"state": None}, {"tampered": True}, {"status": 1}])
def test_a_state_that_is_not_understood_is_never_intact(entry):
    passage = Visit(0)
    for tags in ([{"id": "HS1", **entry}, {"id": "HS2", "rssi": -60}], ["HS1"]):
        passage.add(parse({"tags": tags}, SEALS), 0, is_sealing=False)
    assert passage.seen.seals == {"HS2": "intact"}


def test_a_flood_of_seals_neither_grows_a_visit_nor_hides_a_broken_one():
    passage = Visit(0)
    for tags in ([f"A{n}" for n in range(256)], [{"id": "HS1", "state": "broken"}], [f"B{n}" for n in range(256)]):
        passage.add(parse({"tags": tags}, SEALS), 0, is_sealing=False)
    assert (len(passage.seen.seals), passage.seen.seals["HS1"]) == (MAX_IDENTIFIERS, "broken")


@pytest.mark.parametrize(
    ("settings", "is_departing"), [({}, True), ({"of_trailer": True}, False), ({"direction": "reverse"}, False)]
)
def test_cameras_give_time_and_direction(settings, is_departing):
    xml = (
        "<EventNotificationAlert><dateTime>2026-12-19T21:04:05Z</dateTime><eventType>ANPR</eventType><ANPR>"
        "<licensePlate>KZ/1AB02</licensePlate><direction>reverse</direction><alarmDataType>{}</alarmDataType></ANPR>"
        "</EventNotificationAlert>"
    )
    hikvision, dahua = (ReaderConfig("camera", kind, **settings) for kind in ("hikvision", "dahua"))
    snap = {"AccurateTime": "2026-12-19 21:04:05.000", "Direction": "Reverse"}
    found = read(hikvision, xml.format(0).encode())
    assert found == parse({"Picture": {"Plate": {"PlateNumber": "KZ/1AB02"}, "SnapInfo": snap}}, dahua)
    assert (found.time_ms, found.is_departing) == (1_797_714_245_000, is_departing)
    assert read(hikvision, xml.format(1).encode()).is_empty


def rules_with(folder, reader):
    (folder / "kz.policy").write_bytes(POLICY)
    text = LANE_FILE.replace("readings = [", f'readings = [{{ name = "x", {reader} }}, ')
    (folder / "lane.toml").write_text(f'{text}barrier.url = "http://barrier.invalid"\n')
    return load_lane_config(folder / "lane.toml").rules


@pytest.mark.parametrize(
    ("reader", "required", "yes_needs_plate"),
    [
        ('reads = ["plate", "answer"]', ("x",), ("x",)),
        ('reads = ["answer"]', ("x",), ()),
        ('reads = ["plate", "answer"], required = false', (), ("x",)),
        ('reads = ["plate", "answer"], yes_needs_plate = false', ("x",), ()),
        ('reads = ["plate"]', (), ()),
    ],
)
def test_a_system_must_say_yes_with_the_plate_unless_the_file_asks_for_less(
    tmp_path, reader, required, yes_needs_plate
):
    rules = rules_with(tmp_path, f'kind = "message", {reader}')

    assert rules.required == required
    assert rules.yes_needs_plate == yes_needs_plate


def test_the_plate_of_an_answer_is_no_second_camera(tmp_path):
    rules = rules_with(tmp_path, 'kind = "message", reads = ["plate", "answer"], required = true')
    assert (rules.required, rules.confirms_plates) == (("x",), False)
    assert rules_with(tmp_path, 'kind = "message", reads = ["plate"]').confirms_plates


@pytest.mark.parametrize(
    "reader",
    ['"message"', '"message", reads = ["colour"]', '"photo", reads = ["photo"]', '"photo", required = true'],
)
def test_a_reader_that_could_not_work_is_refused(tmp_path, reader):
    with pytest.raises(ConfigError, match="reads"):
        rules_with(tmp_path, f"kind = {reader}")
