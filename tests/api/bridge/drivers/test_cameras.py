"""The posts of Hikvision and Dahua cameras. The inputs are model-written, in the shape that public receivers take."""

import base64
import json
import random
from typing import Any

import httpx
import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.readings import DeviceReading
from comity._api.bridge.lane.devices.intake import ReadingReceiver
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.report import Unreadable

# Every byte value, and every kind of line ending: a parser for text would change them.
SCENE = b"\xff\xd8\xff\xe0\r\n\r\n--\n\r" + random.Random(1).randbytes(50_000) + b"\xff\xd9"
CUTOUT = b"\xff\xd8\xff\xe0 plate \xff\xd9"
HIKVISION = ReaderConfig("front", "hikvision", country="KZ", more_countries=("CN", "RU"))
DAHUA = ReaderConfig("rear", "dahua", country="KZ", silent_s=60)


def event(plate: str, kind: str = "ANPR", more: str = "", encoding: str = "UTF-8") -> bytes:
    return (
        f'<?xml version="1.0" encoding="{encoding}"?>\r\n'
        '<EventNotificationAlert version="2.0" xmlns="http://www.isapi.org/ver20/XMLSchema">'
        f"<eventType>{kind}</eventType><ANPR><licensePlate>{plate}</licensePlate></ANPR>{more}"
        "</EventNotificationAlert>\r\n"
    ).encode(encoding)


def multipart(document: bytes) -> bytes:
    """Encoded by httpx, so that the parser is not tested against itself."""
    parts = {"licensePlatePicture.jpg": CUTOUT, "anpr.xml": document, "detectionPicture.jpg": SCENE}
    return httpx.Request("POST", "http://lane", files={name: (name, data) for name, data in parts.items()}).read()


def tollgate(plate: Any, scene: Any = base64.b64encode(SCENE).decode()) -> bytes:  # noqa: B008
    picture = {
        "Plate": {"IsExist": True, "PlateNumber": plate},
        "CutoutPic": {"Content": base64.b64encode(CUTOUT).decode()},
        "NormalPic": {"Content": scene, "PicName": "scene.jpg"},
        "Vehicle": None,
    }
    return json.dumps({"Picture": picture}, ensure_ascii=False).encode()


@pytest.mark.parametrize(
    ("plate", "vehicle"),
    [
        ("123ABC02", "KZ/123ABC02"),
        ("123 abc 02", "KZ/123ABC02"),
        ("新G12345", "CN/新G12345"),
        ("黄新G·12345", "CN/新G12345"),
        ("黑A12345", "CN/黑A12345"),
        ("新G1234挂", "CN/新G1234挂"),
        ("А123ВС154", "RU/A123BC154"),
        ("D01234", "KZ/D01234"),
        ("unknown", ""),
        ("无车牌", ""),
        ("", ""),
    ],
)
def test_one_post_gives_the_plate_with_its_country_and_the_scene(plate: str, vehicle: str) -> None:
    dahua = ReaderConfig("rear", "dahua", country="KZ", more_countries=("RU",))
    for found in (read(HIKVISION, multipart(event(plate))), read(dahua, tollgate(plate))):
        assert (found.seen.vehicle, found.photo, bool(found.remark)) == (vehicle, SCENE, not vehicle)


def test_chinese_encodings_and_posts_without_pictures_are_read() -> None:
    assert read(HIKVISION, event("新G12345", encoding="GB2312")).seen.vehicle == "CN/新G12345"
    assert read(DAHUA, tollgate("新G12345").decode().encode("gbk")).seen.vehicle == "CN/新G12345"


def test_a_damaged_picture_costs_only_itself() -> None:
    for scene in (None, "A", base64.b64encode(b"no picture").decode()):
        found = read(DAHUA, tollgate("123ABC02", scene))
        assert (found.seen.vehicle, found.photo) == ("KZ/123ABC02", CUTOUT)
    cut = read(HIKVISION, multipart(event("123ABC02"))[:-9000])
    assert (cut.seen.vehicle, cut.photo) == ("KZ/123ABC02", CUTOUT)


def test_a_vehicle_that_the_camera_stored_during_an_outage_is_not_in_the_lane() -> None:
    stored = event("123ABC02", more="<isDataRetransmission>true</isDataRetransmission>")
    assert read(HIKVISION, multipart(stored)).is_empty


@pytest.mark.parametrize(
    "payload", [b"", b"{}", b"<a/>", b"--x\r\n", SCENE, b'<!DOCTYPE a [<!ENTITY b "c">]><EventNotificationAlert/>']
)
def test_other_posts_are_refused(payload: bytes) -> None:
    with pytest.raises(Unreadable):
        read(HIKVISION, payload)


async def test_cameras_post_to_their_own_paths_and_heartbeats_show_that_they_work() -> None:
    taken: list[DeviceReading] = []
    health, now_s = DeviceHealth(), [0.0]
    counts = BridgeCounters(lambda _: None)
    intake = ReadingReceiver((HIKVISION, DAHUA), taken.append, counts, health, lambda: now_s[0])
    now_s[0] = 60
    intake.check_silence()
    assert (health.is_faulty("rear"), health.is_faulty("front")) == (True, False)
    async with httpx.AsyncClient(transport=httpx.ASGITransport(intake.app()), base_url="http://lane") as camera:
        for path, body in (
            ("/NotificationInfo/KeepAlive", b'{"Active": "keepAlive"}'),
            ("/front", event("", "heartBeat")),
            ("/NotificationInfo/TollgateInfo", tollgate("123ABC02")),
            ("/rear/NotificationInfo/TollgateInfo", tollgate("456ABC02")),
            ("/front", multipart(event("新G12345"))),
        ):
            assert (await camera.post(path, content=body)).status_code == 200
            assert not health.is_faulty("rear")
        for _ in range(5):
            assert (await camera.post("/front", content=b"{}")).status_code == 400
    assert [each.seen.vehicle for each in taken] == ["KZ/123ABC02", "KZ/456ABC02", "CN/新G12345"]
    assert health.is_faulty("front")


def test_an_unusable_entry_does_not_hide_a_broken_seal() -> None:
    tags = [None, {"id": "HS2", "state": None}, {"id": "HS1", "state": "BROKEN"}]
    found = read(ReaderConfig("rfid", "seals", "tags"), json.dumps({"tags": tags}).encode())
    assert (found.seen.seals, bool(found.remark)) == ({"HS1": "broken"}, True)
