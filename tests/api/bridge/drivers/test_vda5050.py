"""What is read from messages of VDA 5050, and what is refused."""

import json
from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from vda5050.validation import SchemaValidator

from comity._api.bridge.drivers import vda5050
from comity._api.bridge.drivers.local_map import LocalMap, ReferencePoint, ReferencePointError
from comity._api.bridge.fleet.synthetic import VERSION_2, SyntheticVehicle
from comity._api.bridge.report import UNDATED, Incident, Place, Report, Unreadable

NOW_MS = 1_797_000_000_123
# 1 km to the east, and the map is turned by a quarter: its y goes west.
MAPS = {"yard": LocalMap(ReferencePoint(0, 0, 46.66, 82.75), ReferencePoint(0, -1000, 46.66, 82.763101))}


def changed(payload: bytes, change: Callable[[dict[str, Any]], Any]) -> bytes:
    message = json.loads(payload)
    change(message)
    return json.dumps(message).encode()


@pytest.mark.parametrize("version", [VERSION_2, "3.0.0"])
def test_a_state_message_gives_position_speed_order_and_last_node(version: str) -> None:
    vehicle = SyntheticVehicle("ACME", "T-17", "yard", version=version)
    topic, payload = vehicle.state(NOW_MS, 0.0, -500.0, speed=8.25, order="26KZ000000000001J9", reached="GATE")
    assert topic == f"uagv/v{version[0]}/ACME/T-17/state"
    report = vda5050.read(topic, payload, MAPS)
    place = Place(46_660_000, 82_756_550)
    assert report == Report("ACME/T-17", NOW_MS, place, 8250, "26KZ000000000001J9", "GATE")
    assert vda5050.read(*vehicle.visualization(NOW_MS, 0.0, -500.0), MAPS).place == place


@pytest.mark.parametrize("version", [VERSION_2, "3.0.0"])
def test_a_broken_connection_is_two_missed_reports(version: str) -> None:
    vehicle = SyntheticVehicle("ACME", "T-17", "yard", version=version)
    assert vda5050.read(*vehicle.connection(NOW_MS), MAPS).incidents == ()
    lost = vda5050.read(*vehicle.connection(NOW_MS, broken=True), MAPS)
    assert lost.incidents == (Incident("06", "the vehicle's connection broke"),)


@pytest.mark.parametrize(
    ("last", "ahead", "reached"),
    [
        (2, [], "GATE"),
        (2, None, "GATE"),
        (2, [("B", 4), ("GATE", 6)], "GATE"),  # the order passes the node twice
        (2, [("B", None), ("C", 6)], "GATE"),
        (0, [("B", 2)], ""),  # where the order begins
        (8, [("temporary", 0), ("B", 2)], ""),  # the last node of the previous order
        (2, [("B", 2), ("C", 4)], ""),
        (2, [("B", None)], ""),
    ],
)
def test_a_node_is_reached_if_its_number_is_below_all_ahead(last: int, ahead: Any, reached: str) -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0, order="new", reached="GATE")
    nodes = ahead and [{"nodeId": name, "sequenceId": number, "released": True} for name, number in ahead]
    state = changed(payload, lambda message: message.update(lastNodeSequenceId=last, nodeStates=nodes))
    assert vda5050.read(topic, state, MAPS).reached == reached


def test_null_counts_as_absent() -> None:
    vehicle = SyntheticVehicle("ACME", "T-17", "yard")
    topic, payload = vehicle.state(NOW_MS, 0, 0, order="new", reached="GATE")
    whole = vda5050.read(topic, payload, MAPS)
    assert vda5050.read(topic, changed(payload, lambda message: message["velocity"].update(vy=None)), MAPS) == whole
    nowhere = vda5050.read(topic, changed(payload, lambda message: message.update(agvPosition=None)), MAPS)
    assert (nowhere.place, nowhere.reached, nowhere.remark) == (None, "GATE", "")
    topic, payload = vehicle.visualization(NOW_MS, 0, 0)
    undated = vda5050.read(topic, changed(payload, lambda message: message.pop("timestamp")), MAPS)
    assert (undated.place, undated.at_ms, undated.remark) == (whole.place, UNDATED, "")


def test_synthetic_messages_are_valid_under_the_published_schemas() -> None:
    vehicle = SyntheticVehicle("ACME", "T-17", "yard")
    messages = {
        "state": vehicle.state(NOW_MS, 1, 2, order="o", reached="n"),
        "visualization": vehicle.visualization(NOW_MS, 1, 2),
        "connection": vehicle.connection(NOW_MS, broken=True),
    }
    for name, (_, payload) in messages.items():
        SchemaValidator().validate(name, json.loads(payload))


def test_a_time_without_a_zone_is_utc_and_one_with_another_zone_is_converted() -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0)
    utc = json.loads(payload)["timestamp"]
    for text in (utc.removesuffix("Z"), utc.replace("Z", "+00:00")):
        said = changed(payload, lambda message, text=text: message.update(timestamp=text))
        assert vda5050.read(topic, said, MAPS).at_ms == NOW_MS
    said = changed(payload, lambda message: message.update(timestamp=utc.replace("Z", "+05:00")))
    assert vda5050.read(topic, said, MAPS).at_ms == NOW_MS - 5 * 3_600_000


def test_a_vehicle_that_does_not_know_where_it_is_has_no_place() -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0, reached="GATE")
    lost = changed(payload, lambda message: message["agvPosition"].update(positionInitialized=False))
    report = vda5050.read(topic, lost, MAPS)
    assert (report.place, report.reached, report.remark) == (None, "GATE", "")


def test_a_state_on_an_unconfigured_map_is_used_without_its_position() -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "hall 3").state(NOW_MS, 0, 0, reached="GATE")
    report = vda5050.read(topic, payload, MAPS)
    assert (report.place, report.reached) == (None, "GATE")
    assert "'hall 3' has no reference points" in report.remark


def test_unknown_fields_are_ignored() -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0)
    more = changed(payload, lambda message: message.update(vendorSpecific={"x": [1]}, maps="?"))
    assert vda5050.read(topic, more, MAPS) == vda5050.read(topic, payload, MAPS)


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda message: message.update(timestamp="yesterday"), "timestamp"),
        (lambda message: message.update(orderId=7), "orderId"),
        (lambda message: message.update(agvPosition=[1, 2]), "agvPosition"),
        (lambda message: message["agvPosition"].update(x="far"), "x"),
        (lambda message: message["agvPosition"].update(x=True), "x"),
        (lambda message: message["agvPosition"].update(x=1e12), "valid latitude and longitude"),
        (lambda message: message["agvPosition"].update(x=1e308, y=-1e308), "valid latitude and longitude"),
        (lambda message: message["agvPosition"].update(x=10**400), "x: expected a number"),
    ],
)
def test_an_invalid_field_is_named_and_the_rest_is_used(change: Callable[[dict[str, Any]], Any], reason: str) -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0)
    report = vda5050.read(topic, changed(payload, change), MAPS)
    assert reason in report.remark
    assert report.place is not None or report.at_ms == NOW_MS


@pytest.mark.parametrize("speed", [1e6, 1e306, 1.7e308])
def test_an_implausible_speed_does_not_discard_the_position(speed: float) -> None:
    topic, payload = SyntheticVehicle("ACME", "T-17", "yard").state(NOW_MS, 0, 0)
    report = vda5050.read(topic, changed(payload, lambda message: message.update(velocity={"vx": speed})), MAPS)
    assert (report.place is not None, report.speed_mm_s) == (True, None)


@settings(max_examples=30, deadline=None)
@given(
    payload=st.binary(max_size=40)
    | st.recursive(st.none() | st.text() | st.floats(), st.lists).map(json.dumps).map(str.encode)
)
def test_arbitrary_input_raises_only_unreadable(payload: bytes) -> None:
    for topic in ("uagv/v2/ACME/T-17/state", "uagv/v2/ACME/T-17/connection", "state"):
        with pytest.raises(Unreadable):
            vda5050.read(topic, payload, MAPS)


def test_reference_points_that_contradict_each_other_are_refused() -> None:
    with pytest.raises(ReferencePointError, match="100 m apart on the map, and 1000 m on the ground"):
        LocalMap(ReferencePoint(0, 0, 46.66, 82.75), ReferencePoint(100, 0, 46.66, 82.763101))
    with pytest.raises(ReferencePointError, match="at least 1 m apart"):
        LocalMap(ReferencePoint(0, 0, 46.66, 82.75), ReferencePoint(0, 0, 46.66, 82.75))
