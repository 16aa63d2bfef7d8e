"""The fleet's own message, Traccar, and alarms. The messages are model-written."""

import re
from contextlib import closing
from functools import partial
from json import loads

import jsonschema
import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import trackers
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet.fleet import Fleet
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.unknown_alarms import UnknownAlarms
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.report import Place
from comity._contracts.payloads import validate_payload
from comity._nodes.config.bridge import load_fleet_config
from tests.api.bridge.drivers.jt808_and_seals_support import FILE
from tests.api.bridge.equipment_support import encoded
from tests.support.lanes.fleets import MRN, START_MS

TRUCK, TIME = "cn/truck/t-001", "2026-12-11T14:40:00.000+00:00"
MORE = """device = "tracker-7"
traccar = "8613"
vda5050 = "ACME/1"
[messages]
topics = ["own"]
[traccar]
topics = ["positions", "events"]
alarms = { door = "01", lowBattery = "ignore" }
[vda5050]
border_nodes = ["BORDER"]
"""


def run(folder, *messages):
    """Return the payloads to be signed, the positions, and the unknown alarms."""
    (folder / "fleet.toml").write_text(FILE + MORE)
    config, results, unknown = load_fleet_config(folder / "fleet.toml"), [], []
    with closing(Inbox(None)) as inbox:
        callbacks = lambda _, taken: results.append(taken), lambda _, alarm: unknown.append(alarm)
        fleet = Fleet(config.trucks, config.sources, config.rules, inbox, BridgeCounters(id), *callbacks)
        fleet.take([Message(topic, encoded(each), START_MS + 9000) for topic, each in messages])
        fleet.assign(TRUCK, MRN, asked_ms=START_MS + 9000)
    facts = [fact for each in results for fact in each.new]
    for each in facts:
        validate_payload(each.kind, each.payload)
    signed = [(each.payload.get("code", each.kind), each.payload.get("seal")) for each in facts]
    return signed, [(each.report.place, each.report.speed_mm_s) for each in results if each.track], unknown


def position(device, alarm=None, **more):
    fix = {"valid": True, "latitude": 46.672, "longitude": 82.735, "speed": 10, "fixTime": TIME, "deviceTime": TIME}
    return {"device": {"id": 1, "uniqueId": device}, "position": fix | {"attributes": {"alarm": alarm}} | more}


def test_the_documented_message_matches_its_schema_and_is_signed(tmp_path):
    example = loads(re.search("(?s)```json(.*?)```", trackers.__doc__)[1])
    jsonschema.validate(example, trackers.SCHEMA)
    signed, fixes, _ = run(tmp_path, ("own", example))
    assert signed == [("accident", None), ("escort.reach_border", None)]
    assert fixes == [(Place(46_672_000, 82_735_000), 5000)]


def test_a_bad_field_costs_only_itself_and_the_border_needs_a_movement(tmp_path):
    message = {"device": 42, "latitude": "north", "at_border": True, "alarms": ["01", "flood"]}
    assert run(tmp_path, ("own", message)) == ([("01", "KZE0000001")], [], ["'flood' of 42"])


def test_an_alarm_in_a_position_and_in_its_event_is_signed_once(tmp_path):
    event = {"event": {"type": "alarm", "eventTime": TIME, "attributes": {"alarm": "door"}}}
    signed, fixes, _ = run(tmp_path, ("positions", position("42", "door")), ("events", position("42", "door") | event))
    assert (signed, fixes) == ([("01", "KZE0000001")], [(Place(46_672_000, 82_735_000), 5144)])


def test_no_alarm_is_dropped_with_an_invalid_position_or_for_lack_of_a_code(tmp_path):
    invalid, cut = position("8613", "lowBattery,door,sos", valid=False), {"seal": {"id": 42}, "event": "rope_cut"}
    found = run(tmp_path, ("positions", invalid), ("seals/42", cut))
    assert found == ([("07", None)], [], ["'sos' of 8613", "'rope_cut' of 42"])


@pytest.mark.parametrize(("after_s", "is_shown"), [(80_000, True), (90_000, False)])
def test_an_unknown_alarm_outlasts_a_restart_for_a_day(tmp_path, after_s, is_shown):
    alarms, health = partial(UnknownAlarms, tmp_path / "alarms"), DeviceHealth()
    alarms(DeviceHealth(), lambda: 1000).add(TRUCK, "'sos' of 8613")
    alarms(health, lambda: 1000 + after_s)
    assert health.is_faulty(f"alarm of {TRUCK}") == is_shown


@pytest.mark.parametrize(
    ("released", "order", "visit", "count"),
    [(True, MRN, 6, 1), (False, MRN, 6, 0), (True, MRN, 2, 0), (True, f"{MRN}-2", 6, 0)],
)
def test_a_passed_border_node_is_inferred_only_within_a_released_order(tmp_path, released, order, visit, count):
    before = {"orderId": MRN, "nodeStates": [{"nodeId": "BORDER", "sequenceId": 4, "released": released}]}
    after = {"orderId": order, "lastNodeId": "YARD", "lastNodeSequenceId": visit, "nodeStates": []}
    signed, _, _ = run(tmp_path, *(("uagv/v2/ACME/1/state", each) for each in (before, after)))
    assert signed == [("escort.reach_border", None)] * count


@pytest.mark.parametrize(
    ("device", "states", "incidents", "reported"),
    [
        ("42", [{"blocked": True}, {"blocked": False}, {"blocked": False}], 1, []),
        ("42", [{"blocked": True, "alarm": "powerCut"}], 1, []),
        ("42", [{"blocked": False}, {"blocked": False}, {"blocked": True}], 0, ["'found_open' of 42"]),
        ("8613", [{"blocked": True}, {"blocked": False, "alarm": "powerCut"}], 0, ["'powerCut' of 8613"]),
    ],
)
def test_only_a_lock_that_is_opened_or_cut_is_a_broken_seal(tmp_path, device, states, incidents, reported):
    messages = [
        ("positions", position(device, attributes=state, deviceTime=TIME.replace(":40:", f":{38 + minute}:")))
        for minute, state in enumerate(states)
    ]
    signed, _, unknown = run(tmp_path, *messages)
    assert (signed, unknown) == ([("01", "KZE0000001")] * incidents, reported)
