"""A recording gives a report on each device, and drives a whole lane."""

import io
import json

import pytest

from comity._api.bridge.observation.playback import Playback
from comity._api.bridge.observation.recording import CLOCK, HEADER, DeviceEvent, Recorder, read_recording
from comity._api.bridge.observation.recording import SCALE as SCALE_NAME
from comity._api.bridge.observation.runner import _without_secrets
from tests.api.bridge.equipment_support import (
    HEAD,
    HEARTBEAT,
    READER,
    SCALE,
    devices,
    encoded,
    gate_message,
    reader,
    vzenith,
)
from tests.support.commands import run_command
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.lanes.single_trucks import trip

START_MS = 1_797_000_000_000
CAMERAS = "".join(READER.replace('"r"', f'"{name}"') + 'preset = "vzenith"\n' for name in "ab")


def scale(at_s, kg):
    return DeviceEvent(START_MS + at_s * 1000, SCALE_NAME, b"ST,GS,+%07dkg\r\n" % kg)


def camera(at_s, name, plate, **more):
    return DeviceEvent(START_MS + at_s * 1000, name, encoded(vzenith(plate, **more), "gbk"))


DAY = [
    *(camera(0, "a", "778ABC18"), camera(0, "b", "778ABC18"), scale(1, 45_000), scale(9, 20_000)),
    # The next truck follows so closely that the scale never shows zero.
    *(camera(10, "a", "新G12345"), camera(10, "b", "新G12845"), scale(12, 33_400), scale(20, 0)),
    *(camera(9000, "a", "900ABC18"), camera(9000, "b", "111AAA01", isoffline=1), scale(9001, 15_000)),
    DeviceEvent(START_MS + 9_002_000, "b", b"{"),
    DeviceEvent(START_MS + 9_010_000, CLOCK),
]
RECORDING = HEADER + b"".join(each.encode() for each in DAY)


def replay(folder, recording, status=0, readers=CAMERAS):
    (folder / "lane.toml").write_text(HEAD + SCALE + readers)
    (folder / "day").write_bytes(recording)
    return run_command("bridge", "replay", folder / "lane.toml", folder / "day", "--json", status=status)


@pytest.mark.parametrize("recording", [RECORDING, RECORDING.replace(b"\n", b"\r\n\r\n"), RECORDING + b'{"at'], ids=len)
def test_the_report_says_how_often_each_device_read_failed_or_disagreed(tmp_path, recording):
    *visits, report = map(json.loads, replay(tmp_path, recording).stdout.splitlines())
    assert [each["visit"]["read"] for each in visits] == [
        "plate KZ/778ABC18; mass 45,000 kg",
        "plate CN/新G12345; mass 33,400 kg",
        "plate KZ/900ABC18; mass 15,000 kg",
    ]
    columns = ("device", "messages", "failed", "ignored", "read", "missed", "disagreed")
    assert [[each[name] for name in columns] for each in report["devices"]] == [
        ["a", 3, 0, 0, 3, 0, 1],
        ["b", 4, 1, 1, 2, 1, 1],
        ["weighbridge", 5, 0, 0, 3, 0, 0],
    ]


def test_a_stored_broken_seal_and_a_path_that_never_matches_are_reported(tmp_path):
    mapped = READER + 'map = { plate = "typo", stored = "old", seals = { id = "id", state = "state" } }'
    event = DeviceEvent(START_MS, "r", encoded({"old": True, "id": "HS1", "state": "broken"}))
    alarm, report = map(json.loads, replay(tmp_path, HEADER + event.encode(), readers=mapped).stdout.splitlines())
    assert (alarm["alarm"]["read"], report["devices"][0]["never_read"]) == (
        "seals HS1 broken; a stored event",
        ["plate"],
    )


def test_a_damaged_recording_is_refused_with_its_line(tmp_path):
    assert "line 4" in replay(tmp_path, RECORDING.replace(DAY[2].encode(), b"{}\n"), 2).stderr


def test_a_recording_keeps_its_limit_and_has_no_gap():
    file, said, limit = io.BytesIO(), [], len(HEADER + DAY[0].encode() + DAY[2].encode())
    recorder = Recorder(file, limit, said.append)
    for each in DAY:
        recorder.add(each)
    assert ([*read_recording(io.BytesIO(file.getvalue()), said.append)], len(said)) == (DAY[:1], 1)


def test_a_cameras_password_is_not_recorded():
    assert _without_secrets(reader('preset = "vzenith"'), HEARTBEAT) == b'name="serialno"'


async def test_recorded_gate_messages_drive_a_whole_lane_without_a_zero_between_them(tmp_path):
    p = LanePost()
    lane = LaneOnContracts(p, tmp_path, EXIT, settle_s=4, reads_trailers=False)
    gate = devices(READER + 'preset = "gather-info"\nmap.seals = { path = "SEAL.ESEAL_ID", passive = true }')
    playback, results = Playback(gate, lane.lane, lambda: p.now_ms), []
    for plate, kg in (("111AAA01", 45_000), ("222BBB02", 40_000), ("333CCC03", 45_000), ("444DDD04", 45_000)):
        mrn = trip(p, "started", vehicle=f"KZ/{plate}", trailer=None)
        message = gate_message(plate, kg, "".join(p.view(mrn)["containers"]), *p.movement(mrn).seals_in_force())
        playback.play(DeviceEvent.decode(DeviceEvent(p.now_ms, "r", message).encode()))
        for _ in range(8):
            p.now_ms += 1000
            await lane.work()
        results.append((lane.lane.leaving == mrn, p.open(mrn)))
    assert results == [(True, []), (False, ["mass"]), (True, []), (True, [])]
