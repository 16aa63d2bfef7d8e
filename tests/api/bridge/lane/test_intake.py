"""The responses that a lane's devices get for their readings."""

import errno

import httpx
import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings
from comity._api.bridge.lane.devices.intake import ReadingReceiver
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.report import Unreadable

READINGS = (ReaderConfig("plates", "vehicle", "plate"), ReaderConfig("photo", "photo"))


@pytest.mark.parametrize(
    ("path", "body", "status", "says"),
    [
        ("/plates", b'{"plate": "KZ/123ABC02"}', 204, ""),
        ("/plates", b'{"number": 7}', 400, "plate: field is missing"),
        ("/photo", b"\xff\xd8\xff" + bytes(5 * 1024 * 1024), 413, "at most 4194304 bytes"),
        ("/scanner", b"{}", 404, "expected one of plates, photo"),
    ],
)
async def test_the_response_reports_the_result_of_a_reading(path: str, body: bytes, status: int, says: str) -> None:
    taken: list[DeviceReading] = []
    app = ReadingReceiver(READINGS, taken.append, BridgeCounters(lambda _: None)).app()
    async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://lane") as device:
        answer = await device.post(path, content=body)
    assert (answer.status_code, says in answer.text, len(taken)) == (status, True, int(status == 204))


@pytest.mark.parametrize(
    ("kind", "texts", "seen"),
    [
        ("seals", ["E28011606000020D5A8B1234", "HS00000001"], {"seals": {"HS00000001": "intact"}}),
        ("containers", ["MSKU9070323", "MSKU9070328"], {"containers": ("MSKU9070323",), "garbled": ("MSKU9070328",)}),
    ],
)
async def test_a_pallet_tag_does_not_hide_seal_readings(kind: str, texts: list[str], seen: dict[str, object]) -> None:
    taken: list[DeviceReading] = []
    told: list[str] = []
    app = ReadingReceiver([ReaderConfig("reader", kind, "tags")], taken.append, BridgeCounters(told.append)).app()
    async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://lane") as device:
        for _ in range(2):
            assert (await device.post("/reader", json={"tags": texts})).status_code == 204
    assert taken[0].seen == LaneReadings(**seen)
    assert len(told) == 1
    assert "skipped" in told[0]


async def test_a_reading_that_cannot_be_stored_gets_a_retryable_error() -> None:
    def full(_: DeviceReading) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    app = ReadingReceiver(READINGS, full, BridgeCounters(lambda _: None)).app()
    async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://lane") as device:
        answer = await device.post("/plates", content=b'{"plate": "KZ/123ABC02"}')
    assert (answer.status_code, answer.text) == (503, "reading not stored: No space left on device\n")


@pytest.mark.parametrize("encoding", ["gbk", "cp1251"])
def test_the_error_for_non_utf8_json_names_the_required_encoding(encoding: str) -> None:
    plate = {"gbk": "京A12345", "cp1251": "А123ВС"}[encoding]
    with pytest.raises(Unreadable, match="is JSON, but not in UTF-8: set the device to UTF-8"):
        read(ReaderConfig("plates", "vehicle", "plate", "CN"), f'{{"plate": "{plate}"}}'.encode(encoding))
    with pytest.raises(Unreadable, match="is not valid JSON"):
        read(ReaderConfig("plates", "vehicle", "plate", "CN"), b"\xff\xd8\xff\xe0")
