"""The fuzz targets for the messages of devices, and for the descriptions that configure them."""

import io
from functools import cache

from comity._api.bridge.drivers import trackers
from comity._api.bridge.drivers.indicators import DRIVERS, FrameReader
from comity._api.bridge.drivers.indicators.described import FrameFormat
from comity._api.bridge.drivers.paths import FieldPath
from comity._api.bridge.lane.devices.parsing import read_all
from comity._api.bridge.observation.recording import HEADER, read_recording
from comity._api.bridge.report import Salvage, Unreadable
from comity._nodes.config.reader_presets import READER_PRESETS
from tests.api.bridge.equipment_support import HEARTBEAT, encoded, gate_message, reader, vzenith

MAP = """[readings.map]
time = "t"
seals = { path = "s", id = "n", state = "v", values = { 0 = "intact" } }
containers = { path = ["c[k=1].x", "c.1.x"], join = true }
mass = { path = "m", unit = "t", stable = "q" }
photo.attached = true
"""
MESSAGES = (
    gate_message(),
    HEARTBEAT,
    encoded(vzenith("新G12345"), "gbk"),
    encoded({"payload": vzenith("Nzc4QUJDMTg=")}),
    b'[{"t":1797000000.5,"s":[{"n":"HS1","v":0}],"c":[{"k":1,"x":"CSQU"},{"x":3054383}],"m":33.4,"q":1}]',
)
FRAMES = (b"\x02+03340001F\x03ww0033400kg\r\n=.0043300=", b"\xff\x01\xc3\xe3\xff\xff", b"\x02*0 033400\r\x02*")
DESCRIPTIONS = (b"={sign}{mass:4-6};{tare}{decimals}{unit}{skip:1}\r\0=+3340;150kg?\r", b"a[b=c].0.d\0")
REPORTS = (
    b'{"device":"1","time":1797000000,"latitude":46,"longitude":82,"speed_kmh":1,"movement":"2","alarms":["01"]}',
    b'{"device":{"uniqueId":"1"},"position":{"valid":true,"latitude":4,"longitude":8,"attributes":{"alarm":"sos"}}}',
)
EVENTS = (b'{"at_ms":1,"device":"a","base64":"AA=="}\n{"at_ms":2,"device":"b","weighing":{"stable":true}}\n',)


@cache
def _readers():
    return [reader(each) for each in (MAP, *(f'preset = "{name}"' for name in READER_PRESETS))]


def _description(data):
    text, _, stream = data.decode("latin-1").partition("\0")
    try:
        described = FrameReader(FrameFormat(text)) if "{" in text else FieldPath.parse(text)
    except ValueError:
        return None
    return [*described.feed(stream.encode())] if "{" in text else described.texts({"a": [{"b": "c", "d": 1}]})


def _trackers(data):
    for read in (trackers.read_message, trackers.read_traccar):
        Salvage().read(read, "", data, trackers.AlarmCodes())


# The name, the seeds, the parser, and the errors that it may raise.
DEVICE_TARGETS = (
    ("reader", MESSAGES.__iter__, lambda data: [read_all(each, data) for each in _readers()], ()),
    ("indicator", FRAMES.__iter__, lambda data: [[*FrameReader(name).feed(data)] for name in DRIVERS], ()),
    ("description", DESCRIPTIONS.__iter__, _description, (Unreadable,)),
    ("tracker", REPORTS.__iter__, _trackers, ()),
    ("recording", EVENTS.__iter__, lambda data: [*read_recording(io.BytesIO(HEADER + data), id)], (Unreadable,)),
)
