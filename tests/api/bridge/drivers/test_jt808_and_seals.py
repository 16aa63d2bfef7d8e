"""Terminals of Chinese trucks and electronic navigation seals: what is read, and what the truck signs of it."""

import json
import time
from functools import partial
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import jt808, seals
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet.fleet import SEALS, Fleet, InboxSigner, MessageSource, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.bridge.report import UNDATED, Incident, Place, Report, Unreadable
from comity._api.client.onboard import OnboardDevice
from comity._nodes.config import ConfigError
from comity._nodes.config.bridge import load_fleet_config
from tests.api.bridge.drivers.jt808_and_seals_support import FILE, read_jt808
from tests.support.lanes.fleets import KEY, MRN, FakeFleetGateway

TOPIC = "jt808/c1/013900000001/up"
AT_MS = 1_797_714_900_000  # 2026-12-19 21:15 UTC
TRUCK = "cn/truck/t-001"
FIELDS = seals.SealFieldPaths("seal.id", "event", "time", ZoneInfo("Asia/Almaty"))


def located(second: int = 0, *, alarm: int = 0, status: int = 0b11) -> dict[str, Any]:
    return {
        "alarm": alarm,
        "status": status,
        "latitude": 46_683_000,
        "longitude": 82_706_000,
        "altitude": 600,
        "speed": 360,
        "direction": 90,
        "time": f"2612200515{second:02}",
        "extra": {"mileage": 7},
    }


def message(msg_id: int, body: dict[str, Any]) -> bytes:
    header = {"msg_id": msg_id, "encrypt": 0, "len": 40, "phone": "013900000001", "msg_sn": 9}
    return json.dumps({"header": header, "body": body}).encode()


def test_a_position_is_in_microdegrees_and_china_standard_time() -> None:
    (report,) = read_jt808(TOPIC, message(0x0200, located()))
    assert report == Report("13900000001", AT_MS, Place(46_683_000, 82_706_000), 10_000, lasting=())
    (south,) = read_jt808(TOPIC, message(0x0200, located(status=0b1110)))
    assert south.place == Place(-46_683_000, -82_706_000)
    (nowhere,) = read_jt808(TOPIC, message(0x0200, located(status=0b01)))
    assert nowhere.place is None


def test_buffered_positions_arrive_in_one_message() -> None:
    reports = read_jt808(TOPIC, message(0x0704, {"type": 1, "length": 3, "location": [located(n) for n in range(3)]}))
    assert [report.at_ms for report in reports] == [AT_MS, AT_MS + 1000, AT_MS + 2000]
    assert read_jt808(TOPIC, message(0x0002, {})) == ()


def test_one_invalid_position_does_not_discard_the_rest_of_a_batch() -> None:
    """A terminal that has just been switched on knows neither its place nor the time."""
    kept = [located(0), {**located(1), "time": "000000000000"}, {**located(2), "latitude": 1e12}, located(3)]
    reports = read_jt808(TOPIC, message(0x0704, {"type": 1, "length": 4, "location": kept}))
    assert [report.at_ms for report in reports if report.place] == [AT_MS, UNDATED, AT_MS + 3000]
    assert all(report.may_be_stored for report in reports)
    assert [report.remark.split(":")[0][:16] for report in reports] == ["", "timestamp", "expected a valid", ""]


@pytest.mark.parametrize("field", ["time", "status", "latitude", "speed"])
@pytest.mark.parametrize("value", [None, "yesterday", "269920051500", [], 10**400])
def test_an_unusable_field_does_not_cost_an_alarm(field: str, value: Any) -> None:
    (report,) = read_jt808(TOPIC, message(0x0200, {**located(alarm=1 << 26), field: value}))
    assert [each.code for each in report.lasting or ()] == ["07"]


@pytest.mark.parametrize("alarm", [1 << 31, -(1 << 31), str(1 << 31)])
def test_an_illegally_opened_door_is_an_incident(alarm: Any) -> None:
    (report,) = read_jt808(TOPIC, message(0x0200, located(alarm=alarm)))
    assert report.lasting == (Incident("07", "its terminal reports that a door was opened illegally"),)


def test_a_text_in_windows_1251_that_also_decodes_as_chinese_does_not_lose_the_message() -> None:
    payload = published({**located(), "extra": {"name": '"NAME"'}}, 0x0200, "04>;6?000001")
    (report,) = read_jt808(TOPIC, payload.replace(b"NAME", "Нур".encode("cp1251")))
    assert report.at_ms == AT_MS


def test_a_binary_terminal_id_and_a_text_in_gbk_are_read() -> None:
    payload = published({**located(), "extra": {"name": "NAME"}}, 0x0200, "04>;6?000001")
    (report,) = read_jt808(TOPIC, payload.replace(b"NAME", "新G乗".encode("gbk")))
    assert (report.device, report.at_ms) == ("4>;6?000001", AT_MS)


@pytest.mark.parametrize(
    ("datum", "status", "converts"),
    [("GCJ-02", 0b11, True), ("status", 0b100011, True), ("status", 0b11, False), ("WGS-84", 0b100011, False)],
)
def test_offset_coordinates_are_converted_as_configured(datum: str, status: int, converts: bool) -> None:
    at_baketu = {**located(status=status), "latitude": 46_660_692, "longitude": 82_803_100}
    (report,) = jt808.read(TOPIC, message(0x0200, at_baketu), datum)
    assert report.place == (Place(46_660_000, 82_800_000) if converts else Place(46_660_692, 82_803_100))


def test_a_report_that_the_previous_release_has_stored_is_read() -> None:
    report = Report("1", AT_MS, Place(46_660_692, 82_803_100))
    stored = json.dumps(json.loads(report.encode()) | {"doubt_m": 250})
    assert Report.decode(stored) == report


def test_a_position_of_zeros_is_no_position() -> None:
    (report,) = read_jt808(TOPIC, message(0x0200, {**located(), "latitude": 0, "longitude": 0}))
    assert (report.at_ms, report.place) == (AT_MS, None)


def published(body: dict[str, Any], msg_id: int, phone: str, **header: int) -> bytes:
    named = {"msg_id": msg_id, "encrypt": 0, "len": 60, "phone": phone, "msg_sn": 229, **header}
    return json.dumps({"header": named, "body": body}).encode()


def test_the_json_of_the_emqx_gateway_is_parsed() -> None:
    """Values of the frames that EMQX tests its gateway with, and its JSON for them: github.com/emqx/emqx,
    apps/emqx_gateway_jt808/test/emqx_jt808_parser_SUITE.erl, by JT/T 808-2013 and 2019."""
    extra = {"mileage": 16306, "rssi": 31, "io_status": {"sleep": 0}, "signal": {"abs": 0}}
    still = {"alarm": 0, "status": 0x40000, "latitude": 20_019_815, "longitude": 110_323_793, "altitude": 14}
    still |= {"speed": 0, "direction": 39, "time": "171019193538", "extra": extra}
    # Bit 1 of the status is not set: the place is the last one known, and says nothing of where it is now.
    (report,) = read_jt808("", published(still, 0x0200, "018876638972"))
    assert report == Report("18876638972", 1_508_412_938_000, lasting=())
    newer = {**still, "time": "260121103045", "extra": {"tire_pressure": [100, 101], "carriage_temp": 25}}
    (report,) = read_jt808("", published(newer, 0x0200, "00000123456789012345", proto_ver=1))
    assert (report.device, report.at_ms) == ("123456789012345", 1_768_962_645_000)
    driving = {**still, "status": 0x40003, "latitude": 20_017_963, "longitude": 110_220_113, "speed": 166}
    later = {**driving, "latitude": 20_017_738, "longitude": 110_220_290, "speed": 222, "time": "170831104938"}
    kept = {"type": 1, "length": 2, "location": [{**driving, "time": "170831104933"}, later]}
    assert read_jt808("", published(kept, 0x0704, "018876638972")) == (
        Report("18876638972", 1_504_147_773_000, Place(20_017_963, 110_220_113), 4_611, lasting=(), may_be_stored=True),
        Report("18876638972", 1_504_147_778_000, Place(20_017_738, 110_220_290), 6_167, lasting=(), may_be_stored=True),
    )


@pytest.mark.parametrize(
    "payload",
    [
        b"[]",
        b'{"header": {"msg_id": 512}}',
        message(0x0704, {"location": 7}),
    ],
)
def test_invalid_messages_are_refused(payload: bytes) -> None:
    with pytest.raises(Unreadable):
        read_jt808(TOPIC, payload)


def test_a_seal_code_is_read_from_the_configured_path() -> None:
    told = {"seal": {"id": 42}, "event": 1, "time": "2026-12-20T02:15:00"}
    assert seals.read("", json.dumps(told).encode(), FIELDS) == Report(
        "42", AT_MS, incidents=(Incident("01", "seal 42 reports event 01", "42"),)
    )
    assert seals.read("", json.dumps({**told, "event": "30"}).encode(), FIELDS).incidents == ()
    for time_given in (AT_MS, AT_MS // 1000, str(AT_MS // 1000)):
        assert seals.read("", json.dumps({**told, "time": time_given}).encode(), FIELDS).at_ms == AT_MS
    with pytest.raises(Unreadable, match="event: field is missing"):
        seals.read("", b'{"seal": {"id": 42}, "time": "2026-12-20T02:15:00"}', FIELDS)


def test_a_truck_signs_its_track_each_alarm_once_and_its_seal_events(tmp_path: Path) -> None:
    named = TruckConfig(TRUCK, {"JT/T 808": "13900000001"}, {"42": "KZE0000001"})
    sources = [
        MessageSource("JT/T 808", ("jt808/+/+/up",), read_jt808),
        MessageSource(SEALS, ("seals/#",), partial(seals.read, fields=FIELDS)),
    ]
    inbox, told = Inbox(tmp_path / "inbox.sqlite"), list[str]()
    fleet = Fleet([named], sources, FleetRules(), inbox, BridgeCounters(told.append))
    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)
    signing, gateway = InboxSigner(inbox, {TRUCK: device}, BridgeCounters(told.append)), FakeFleetGateway()

    fleet.take([Message(TOPIC, message(0x0200, located()), AT_MS)])
    assert fleet.nameless() == {TRUCK}  # no order names its movement: the gateway is asked
    fleet.assign(TRUCK, MRN, asked_ms=AT_MS)
    left = 1 << 23
    alarms = [0, left, left, left, 0, left]
    fleet.take(
        [
            Message(TOPIC, message(0x0200, located(10 + n, alarm=alarm)), AT_MS + 10_000 + n * 1000)
            for n, alarm in enumerate(alarms)
        ]
    )
    broken = json.dumps({"seal": {"id": "42"}, "event": "01", "time": "2026-12-20T02:15:30"}).encode()
    fleet.take([Message("seals/42", broken, AT_MS + 30_000)] * 3)
    signing.sign([TRUCK])
    device.send(gateway)
    incidents = [(each.payload["code"], each.payload.get("seal")) for each in gateway.of_kind("escort.incident")]
    assert incidents == [("03", None), ("03", None), ("01", "KZE0000001")]
    assert len(gateway.fixes(TRUCK)) == 1 + len(alarms)
    assert told == []


def test_the_configuration_names_terminals_and_seals(tmp_path: Path) -> None:
    file = tmp_path / "fleet.toml"
    file.write_text(FILE)
    config = load_fleet_config(file)
    assert config.trucks == (TruckConfig(TRUCK, {"JT/T 808": "13900000001"}, {"42": "KZE0000001"}),)
    assert [source.name for source in config.sources] == ["JT/T 808", SEALS]
    for wrong, says in (
        (FILE.replace("Asia/Almaty", "Asia/Bakhty"), "zone: expected a time zone"),
        (
            FILE.replace('jt808 = "013900000001"\nseals = { 42 = "KZE0000001" }\n', ""),
            "expected a device identifier for this truck",
        ),
        (FILE.replace("KZE0000001", "?"), "42: seal"),
        (FILE.replace('datum = "WGS-84"', ""), "datum: is missing"),
        (FILE.replace('"013900000001"', '"+8613900000001"'), "jt808: expected the digits of a phone number"),
        (FILE.replace('jt808 = "013900000001"', 'vda5050 = "T-001"'), "vda5050: expected MANUFACTURER/SERIAL"),
        (FILE.replace("jt808/+/+/up", "jt808/#/up"), "topics: expected MQTT topics"),
        (FILE.replace("seals/#", "seals/no+"), "topics: expected MQTT topics"),
        (FILE.replace('["seals/#"]', "[]"), "topics: expected MQTT topics"),
        (FILE + FILE[FILE.index("[[trucks]]") :].replace("t-001", "t-002"), "already belongs to cn/truck/t-001"),
    ):
        file.write_text(wrong)
        with pytest.raises(ConfigError, match=says):
            load_fleet_config(file)
