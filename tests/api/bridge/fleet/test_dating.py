"""A report without a usable time counts only if it is live. Traccar's messages are model-written from its source."""

import json
import queue
import time
from functools import partial

import pytest
from paho.mqtt.publish import single

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import jt808, trackers, vda5050
from comity._api.bridge.drivers.mqtt import Message, MqttListener
from comity._api.bridge.fleet.fleet import Fleet, MessageSource, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.truck import DATED_BY_ARRIVAL, FleetRules, Journey
from tests.support.contracts.corridor import make_mrn
from tests.support.lanes.fleets import START_MS, mosquitto
from tests.support.waiting import PATIENCE_S

TRUCK, EARLIER, CURRENT = "kz/truck/t-001", make_mrn(1), make_mrn(2)
MINUTE_MS, DAY_MS = 60_000, 86_400_000
GPS_ERA_MS = 1024 * 7 * DAY_MS
UNSET_MS = 946_684_800_000  # 1 January 2000
ALARMS = trackers.AlarmCodes({"door": "07"})
SOURCES = [
    MessageSource("own", ("own/#",), partial(trackers.read_message, alarms=ALARMS)),
    MessageSource("traccar", ("traccar",), partial(trackers.read_traccar, alarms=ALARMS)),
    MessageSource("jt808", ("jt808",), partial(jt808.read, datum="WGS-84")),
    MessageSource("vda5050", ("uagv/#",), partial(vda5050.read, maps={})),
]
PLACE = {"latitude": 46.6, "longitude": 82.7}
ALARM_AT_PLACE = {"device": "1", "alarms": ["door"], **PLACE}


class Bridge:
    """Its truck began the current trip a day ago."""

    def __init__(self):
        self.results, self.unsigned_alarms, self.inbox = [], [], Inbox(None)
        self.restart()
        self.assign(START_MS)

    def restart(self):
        self.fleet = Fleet(
            [TruckConfig(TRUCK, {source.name: "1" for source in SOURCES} | {"vda5050": "maker/1"})],
            SOURCES,
            FleetRules(),
            self.inbox,
            BridgeCounters(lambda _: None),
            lambda _, result: self.results.append(result),
            lambda _, alarm: self.unsigned_alarms.append(alarm),
        )

    def listen_from(self, since_ms):
        """Receive live messages for some minutes."""
        for come_ms in range(since_ms, since_ms + 5 * MINUTE_MS, MINUTE_MS):
            self.fleet.take([Message("own/1", json.dumps({"device": "1", "time": come_ms}).encode(), come_ms)])

    def assign(self, now_ms):
        earlier = Journey(EARLIER, now_ms - 3 * DAY_MS, now_ms - 2 * DAY_MS)
        self.fleet.assign(TRUCK, CURRENT, now_ms - DAY_MS, (earlier,), asked_ms=now_ms)

    def take(self, topic, document, **delivery):
        self.fleet.take([Message(topic, json.dumps(document).encode(), START_MS, **delivery)])

    @property
    def fix_times(self):
        return [each.report.at_ms for each in self.results if each.track]

    @property
    def incidents(self):
        return [(fact.movement, fact.payload) for each in self.results for fact in each.new]


@pytest.fixture
def bridge():
    made = Bridge()
    yield made
    made.inbox.close()


def forwarded(fix_ms, **more):
    position = {"valid": True, "fixTime": fix_ms, "deviceTime": fix_ms, **PLACE}
    return {"device": {"uniqueId": "1"}, "position": position | more}


def test_a_live_report_is_dated_by_its_arrival(bridge):
    bridge.take("own/1", ALARM_AT_PLACE)
    assert bridge.fix_times == [START_MS]
    assert [movement for movement, _ in bridge.incidents] == [CURRENT]


@pytest.mark.parametrize("time_field", [{}, {"time": UNSET_MS}, {"time": "2099-01-01T00:00:00Z"}], ids=str)
def test_what_a_broker_has_retained_without_a_time_is_only_shown_to_the_officers(bridge, tmp_path, time_field):
    bridge.assign(time.time_ns() // 1_000_000)
    batches = queue.Queue()
    with mosquitto(tmp_path) as server:
        single("own/1", json.dumps(ALARM_AT_PLACE | time_field), 1, True, "127.0.0.1", server.port)
        listener = MqttListener(server.broker, ["own/#"], batches.put, lambda _: None)
        listener.start()
        bridge.fleet.take(batches.get(timeout=PATIENCE_S))
        listener.stop()

    assert bridge.results == []
    assert bridge.unsigned_alarms == ["07 of 1, retained without a usable time"]
    assert bridge.fleet.last_message_ms == {}


def test_a_retained_alarm_belongs_to_the_trip_of_its_own_time(bridge):
    bridge.take("own/place", {"device": "1", "movement": CURRENT, **PLACE})
    bridge.take("own/alarm", {"device": "1", "alarms": ["door"], "time": START_MS - 2 * DAY_MS - 1}, retained=True)
    assert bridge.incidents == [(EARLIER, {"code": "07"})]


@pytest.mark.parametrize("delivery", ["queued", "redelivered"])
def test_a_delayed_report_without_a_time_keeps_its_alarm_and_loses_its_place(bridge, delivery):
    bridge.listen_from(START_MS - DAY_MS // 2)
    bridge.restart()
    bridge.assign(START_MS)

    bridge.take("own/1", ALARM_AT_PLACE, **{delivery: True})

    assert bridge.fix_times == []
    assert bridge.incidents == [(CURRENT, {"code": "07", "note": DATED_BY_ARRIVAL})]
    assert bridge.unsigned_alarms == []


@pytest.mark.parametrize("is_overtaken", [False, True])
@pytest.mark.parametrize("away_ms", [5 * DAY_MS // 2, DAY_MS + 10 * MINUTE_MS], ids=["earlier trip", "no trip"])
def test_a_queued_alarm_goes_to_officers_if_the_trip_began_while_the_bridge_was_away(bridge, away_ms, is_overtaken):
    bridge.listen_from(START_MS - away_ms)
    if is_overtaken:
        bridge.take("own/1", {"device": "1", "time": START_MS})

    bridge.take("own/1", {"device": "1", "alarms": ["door"]}, queued=True)

    assert bridge.incidents == []
    assert bridge.unsigned_alarms == ["07 of 1, queued without a usable time"]


def test_a_queued_alarm_that_names_its_trip_is_signed_however_long_it_has_waited(bridge):
    bridge.take("own/1", {"device": "1", "movement": EARLIER, "alarms": ["door"]}, queued=True)
    assert bridge.incidents == [(EARLIER, {"code": "07", "note": DATED_BY_ARRIVAL})]


@pytest.mark.parametrize(("after_ms", "count"), [(-DAY_MS // 2, 1), (1000, 1), (DAY_MS // 3, 0)])
def test_a_queued_place_counts_unless_its_clock_is_far_ahead(bridge, after_ms, count):
    bridge.take("own/1", {"device": "1", "time": START_MS + after_ms, **PLACE}, queued=True)
    assert len(bridge.fix_times) == count


def test_a_backlog_from_before_the_gps_rollover_gets_its_true_times(bridge):
    true_ms = [START_MS - minutes * MINUTE_MS for minutes in range(19, 0, -1)]
    for each in true_ms:
        bridge.take("traccar", forwarded(each - GPS_ERA_MS))
    assert bridge.fix_times == true_ms


@pytest.mark.parametrize(
    "heartbeat",
    [
        forwarded(START_MS, outdated=True, attributes={"alarm": "door"}),
        forwarded(START_MS, attributes={"alarm": "door", "approximate": True}),
        forwarded(UNSET_MS, deviceTime=START_MS, attributes={"alarm": "door"}),
    ],
    ids=["outdated", "approximate", "unset clock"],
)
def test_a_place_that_traccar_has_copied_or_guessed_is_left_out_and_its_alarm_signed(bridge, heartbeat):
    bridge.take("traccar", heartbeat)
    assert bridge.fix_times == []
    assert bridge.incidents == [(CURRENT, {"code": "07"})]


def test_a_repeated_fix_keeps_its_first_time(bridge):
    fixed_ms = START_MS - 20 * MINUTE_MS
    for minutes in range(0, 21, 5):
        bridge.take("traccar", forwarded(fixed_ms - GPS_ERA_MS, deviceTime=fixed_ms + minutes * MINUTE_MS))
    assert set(bridge.fix_times) == {fixed_ms}


def test_a_terminals_buffered_place_is_not_dated_by_its_arrival(bridge):
    location = {"alarm": 0, "status": 3, "latitude": 46_600_000, "longitude": 82_700_000, "time": "000101080000"}
    bridge.take("jt808", {"header": {"msg_id": jt808.POSITIONS, "phone": "1"}, "body": {"location": [location]}})
    assert bridge.fix_times == []


def test_buffered_places_from_a_clock_that_is_ahead_are_left_out(bridge):
    for minutes in (180, 150, 120):
        bridge.take("traccar", forwarded(START_MS + DAY_MS // 3 - minutes * MINUTE_MS))
    assert bridge.fix_times == []
    assert set(bridge.unsigned_alarms) == {"'wrong clock' of 1, whose positions are left out"}


def test_a_terminals_batch_from_a_clock_that_is_ahead_is_left_out(bridge):
    location = {"alarm": 0, "status": 3, "latitude": 46_600_000, "longitude": 82_700_000, "time": "600101080000"}
    bridge.take("jt808", {"header": {"msg_id": jt808.POSITIONS, "phone": "1"}, "body": {"location": [location]}})
    assert bridge.fix_times == []


@pytest.mark.parametrize("timestamp", [None, "2000-01-01T00:00:00Z", "2099-01-01T00:00:00Z"])
def test_a_retained_will_is_signed_once_whatever_its_time(bridge, timestamp):
    will = {"timestamp": timestamp, "connectionState": "CONNECTIONBROKEN"}
    for _ in range(2):
        bridge.take("uagv/v2/maker/1/connection", will, retained=True)
    assert [movement for movement, _ in bridge.incidents] == [CURRENT]
    assert bridge.unsigned_alarms == []
