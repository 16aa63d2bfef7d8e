"""Writes and reads the recording of what a lane's devices have sent."""

import base64
import json
from collections.abc import Callable, Iterator
from dataclasses import asdict
from functools import partial
from typing import Any, BinaryIO, Final, NamedTuple

from comity._api.bridge.drivers.cameras.capture import MAX_POST_BYTES
from comity._api.bridge.drivers.indicators.driver import Weighing
from comity._api.bridge.report import Unreadable, parse_json_object

HEADER: Final = b'{"format": "comity.lane-recording.v1"}\n'
MAX_LINE_BYTES: Final = 6 * MAX_POST_BYTES + 4096  # JSON needs up to six characters for a byte
# A reader's name has no slash. The clock's event says how long the last vehicle was watched.
SCALE, CLOCK = "/weighbridge", "/clock"


class DeviceEvent(NamedTuple):
    at_ms: int
    device: str
    data: bytes | Weighing | None = None

    def encode(self) -> bytes:
        line: dict[str, Any] = {"at_ms": self.at_ms, "device": self.device}
        if isinstance(self.data, Weighing):
            line["weighing"] = asdict(self.data)
        elif self.data is not None and self.data.isascii():
            line["text"] = self.data.decode()
        elif self.data is not None:
            line["base64"] = base64.b64encode(self.data).decode()
        return json.dumps(line).encode() + b"\n"

    @classmethod
    def decode(cls, line: bytes) -> DeviceEvent:
        """Raises Unreadable, ValueError or TypeError."""
        match parse_json_object(line, MAX_LINE_BYTES):
            case {"at_ms": int(at_ms), "device": str(device), **rest} if 0 < at_ms < 1 << 47:
                return cls(at_ms, device, _data_of(rest))
        raise Unreadable("expected at_ms and device")


def _data_of(fields: dict[str, Any]) -> bytes | Weighing | None:
    match fields:
        case {"text": str(text)}:
            return text.encode()
        case {"base64": str(text)}:
            return base64.b64decode(text, validate=True)
        case {"weighing": dict(values)} if all(map(_is_mass, values.values())):
            return Weighing(**values | {"stable": None if values.get("stable") is None else bool(values["stable"])})
    if fields:
        raise Unreadable("expected text, base64 or weighing")
    return None


def _is_mass(value: object) -> bool:
    return value is None or (isinstance(value, int) and abs(value) < 1 << 63)


class Recorder:
    """Appends events to an unbuffered file. It ends at its limit or at a full disk, so that it never has a gap."""

    def __init__(self, file: BinaryIO, limit_bytes: int, warn: Callable[[str], None]) -> None:
        self._file, self._left_bytes, self._log = file, limit_bytes, warn
        self.is_complete = True
        self._write(HEADER)

    def add(self, event: DeviceEvent) -> None:
        if self.is_complete:
            self._write(event.encode())

    def _write(self, line: bytes) -> None:
        self._left_bytes -= len(line)
        try:
            if self._left_bytes < 0:
                raise OSError("it has reached its limit")
            if self._file.write(line) < len(line):
                raise OSError("the disk is full")
        except OSError as error:
            self.is_complete = False
            self._log(f"the recording ends here: {error.strerror or error}; the counting goes on")


def read_recording(file: BinaryIO, warn: Callable[[str], None]) -> Iterator[DeviceEvent]:
    """Raises Unreadable, which names the line."""
    if file.readline(2 * len(HEADER)).removeprefix(b"\xef\xbb\xbf").strip() != HEADER.strip():
        raise Unreadable("line 1: expected a recording of `comity bridge observe`, in UTF-8")
    for number, line in enumerate(iter(partial(file.readline, MAX_LINE_BYTES), b""), 2):
        try:
            if line.strip():
                yield DeviceEvent.decode(line)
        except (Unreadable, ValueError, TypeError) as error:
            if line.endswith(b"\n") or len(line) == MAX_LINE_BYTES:
                raise Unreadable(f"line {number}: {error}") from error
            warn(f"warning: line {number} is cut off, and was left out")
