"""Readers that are connected by a preset or a map."""

import base64

import pytest

from comity._api.bridge.lane.devices.parsing import read_all
from comity._nodes.config.table import ConfigError
from tests.api.bridge.equipment_support import HEARTBEAT, READER, SCALE, devices, encoded, gate_message, reader, vzenith
from tests.support.harnesses.scripted_lane import JPEG

VZENITH, GATE, IMPINJ = (f'preset = "{each}"\n' for each in ("vzenith", "gather-info", "impinj"))
LOCKS = 'map.seals = { path = "locks", id = "no", state = "st", values = { 0 = "intact", cut = "broken" } }'
PARTS = 'map.containers = { path = ["r[kind=owner].text", "r[kind=serial].text"], join = true }'
PORTAL = 'map.plate = "p"\nmap.answer = { path = "a", values = { clean = "yes", gamma = "alarm" } }'
MASS = 'map.mass = { path = "w", unit = "t", stable = "motion", values = { true = false, false = true } }'
TIMED = 'map.plate = "e.@plate"\nmap.time = { path = "e.at", format = "%d.%m.%Y %H:%M:%S" }'
OWNER, SERIAL = {"kind": "owner", "text": "CSQU"}, {"kind": "serial", "text": 3054383}
TAGS = [
    {"timestamp": "2026-12-19T21:04:05.278427551Z", "tagInventoryEvent": {"epcHex": f"e28{port}", "antennaPort": port}}
    for port in (1, 2)
]
FORM = b'--b\r\n\r\n{"p": "778ABC18"}\r\n--b\r\nContent-Type: image/jpeg\r\n\r\n%s\r\n--b--\r\n' % JPEG


@pytest.mark.parametrize(
    ("settings", "message", "heard", "fault"),
    [
        (VZENITH, encoded(vzenith("鲁B12345"), "gbk"), "plate CN/鲁B12345", ""),
        (VZENITH, encoded(vzenith("新G12345"), "gbk"), "plate CN/新G12345", ""),
        (VZENITH, encoded(vzenith("新G12345"), "utf-16"), "plate CN/新G12345", ""),
        (VZENITH, vzenith("778ABC18", isoffline=1), "plate KZ/778ABC18; a stored event", ""),
        (VZENITH, vzenith("_无_", imageFile=base64.b64encode(JPEG).decode()), "a photo", ""),
        (VZENITH + "trailer = true", vzenith("41KLM16"), "trailer KZ/41KLM16", ""),
        (VZENITH, HEARTBEAT, "", ""),
        (VZENITH, {"plate": "778ABC18"}, "", "has nothing at AlarmInfoPlate"),
        ('preset = "vzenith-mqtt"', {"payload": vzenith("Nzc4QUJDMTg=")}, "plate KZ/778ABC18", ""),
        (IMPINJ, TAGS, "tags E281 | tags E282", ""),
        (IMPINJ + 'map.only = { "tagInventoryEvent.antennaPort" = "2" }', TAGS, "tags E282", ""),
        (IMPINJ, [], "", ""),
        (IMPINJ, TAGS * 200, "tags E281 | tags E282", ""),
        (IMPINJ, TAGS * 5001, "", "at most 10000"),
        (GATE, gate_message(), "plate CN/新G12345; containers CSQU3054383; mass 33,400 kg", ""),
        (GATE + 'reads = ["plate"]', gate_message("鲁B12345"), "plate CN/鲁B12345", ""),
        (GATE, b'<!DOCTYPE a [<!ENTITY b "c">]><GATHER_INFO/>', "", "document type"),
        (LOCKS, {"locks": [{"no": "HS1", "st": 0}, {"no": 22, "st": "CUT"}]}, "seals HS1 intact, 22 broken", ""),
        (
            LOCKS,
            {"locks": [{"no": "HS1"}, {"no": "HS2", "st": "cut"}]},
            "seals HS1 in an unknown state, HS2 broken",
            "seal",
        ),
        (LOCKS, {"locks": {"no": "HS1", "st": 7}}, "seals HS1 in an unknown state", "seal"),
        (LOCKS, b'{"locks": {"no": "HS1", "st": "cut", "st": 0}}', "seals HS1 in an unknown state", "seal"),
        (LOCKS, {"locks": [{"no": False, "st": 0}, {"no": "HS2", "st": 0}]}, "seals HS2 intact", "seal"),
        ('kind = "seals"', {"id": "HS1", "state": "intact", "status": "broken"}, "seals HS1 broken", ""),
        ('map.plate = "p"', {"p": 0.93}, "", "a fraction"),
        (LOCKS, {"locks": []}, "", ""),
        (PARTS, {"r": [SERIAL, OWNER]}, "containers CSQU3054383", ""),
        (PARTS, {"r": [OWNER]}, "", "a part of it"),
        ('map.plate = "r.p"', {"r": [{"p": "778ABC18"}, {"p": "779ABC18"}]}, "", "expected one value"),
        ('map.plate = "p"\nmap.stored = "typo"', {"p": "778ABC18"}, "plate KZ/778ABC18; a stored event", "typo"),
        ('map.plate = "p"\nmap.photo.attached = true', FORM, "plate KZ/778ABC18; a photo", ""),
        (PORTAL, {"a": "clean"}, "", "nothing is at p"),
        (PORTAL, {"p": "778ABC18", "a": ["clean", "odd", "gamma"]}, "plate KZ/778ABC18; answer alarm", ""),
        (PORTAL, {"p": "778ABC18", "a": ["clean", None]}, "plate KZ/778ABC18; answer no", "empty"),
        (PORTAL, {"a": "gamma"}, "answer alarm", "nothing is at p"),
        (MASS, {"w": "33,400", "motion": True}, "mass 33,400 kg; in motion", ""),
        (MASS, {"w": "33400 lb", "motion": False}, "", "expected a mass"),
        (TIMED, b'<e xmlns="urn:x" plate="778ABC18"><at>19.12.2026 21:04:05</at></e>', "plate KZ/778ABC18", ""),
    ],
    ids=lambda each: "" if isinstance(each, bytes) else None,
)
def test_a_message_gives_its_readings_or_names_its_fault(settings, message, heard, fault):
    found, error = read_all(reader(settings), message if isinstance(message, bytes) else encoded(message))
    assert " | ".join(each.describe() for each in found) == heard
    assert fault in str(error) if fault else error is None


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (READER + '[readings.map]\nplate = "$.a[0]"', "expected a path"),
        (READER + 'map.tags = "t"\nmap.plates = "p"', "plates"),
        (READER + 'map.seals = "s"', "either `state`"),
        (READER + 'map.mass = "m"', "unit"),
        (READER + 'map.encoding = "zlib"', "gb18030"),
        (READER + 'map.time = { path = "t", format = "%H:%M" }', "a whole date"),
        (READER + 'map.answer = { path = "a", values = { ok = "fine" } }', "yes"),
        (SCALE + 'format.frame = "{mass.__class__}\\r"', "expected the fields"),
        (SCALE + 'format.frame = "{mass}"', "fixed text"),
        (SCALE + 'format.frame = "={mass}{tare}"', "widths"),
        (SCALE + 'format.frame = "={status}{mass}"', "stable and moving"),
        (SCALE + 'format.frame = "={mass:70}"', "at most 64"),
        ('[barrier]\npreset = "dahua"\nurl = "http://127.0.0.1:1/open"', "only the camera's address"),
        ('[sign]\nurl = "http://127.0.0.1:1/"', "state"),
    ],
)
def test_a_wrong_description_is_refused_with_its_line(text, reason):
    with pytest.raises(ConfigError, match=f"line {len(text.splitlines()) + 2}: .*{reason}"):
        devices(text)
