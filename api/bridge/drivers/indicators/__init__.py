"""Drivers for weighbridge indicators that send a serial format, carried over TCP."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

from comity._api.bridge.drivers.indicators.a_and_d import AAndDDriver
from comity._api.bridge.drivers.indicators.cas import CasDriver
from comity._api.bridge.drivers.indicators.described import FORMATS, DescribedDriver, FrameFormat
from comity._api.bridge.drivers.indicators.driver import MAX_FRAME_BYTES, Driver, Weighing
from comity._api.bridge.drivers.indicators.mt_sics import MtSicsDriver
from comity._api.bridge.drivers.indicators.tenzo_m import TenzoMDriver, TenzoMWithoutCrcDriver
from comity._api.bridge.drivers.indicators.toledo import ToledoDriver

# CAS comes first, because A&D's pattern also matches its frames.
DRIVERS: Final[dict[str, Callable[[str, int], Driver]]] = {
    "cas": CasDriver,
    "a&d": AAndDDriver,
    "mt-sics": MtSicsDriver,
    "toledo": ToledoDriver,
    **{name: partial(DescribedDriver, description) for name, description in FORMATS.items()},
    "tenzo-m": TenzoMDriver,
    "tenzo-m-no-crc": TenzoMWithoutCrcDriver,
}
# Nothing in a frame such as `=0040000` shows which digit comes first, and Tenzo-M sends nothing unasked.
_ONLY_BY_NAME: Final = ("xk3190-d2", "tenzo-m", "tenzo-m-no-crc")
# Many indicators send seven bits and parity, and their serial server passes on all eight.
_WITHOUT_PARITY: Final = bytes(range(128)) * 2
_split = re.compile(rb"[\r\n\x02\x03]+").split


class FrameReader:
    """Splits an indicator's byte stream into weighings. Without a `protocol` it recognises each frame's format."""

    def __init__(self, protocol: str | FrameFormat = "", unit: str = "kg", address: int = 1) -> None:
        if isinstance(protocol, FrameFormat):
            self._drivers: list[Driver] = [DescribedDriver(protocol, unit)]
        else:
            names = [protocol] if protocol else [name for name in DRIVERS if name not in _ONLY_BY_NAME]
            self._drivers = [DRIVERS[name](unit, address) for name in names]
        # Commands are sent only to a known indicator: the letters of one maker's query are another's tare command.
        self._speaking = self._drivers[0] if protocol else None
        self._buffer = b""
        self._is_first = True

    def request(self) -> bytes:
        """Return the next command for an indicator that must be asked, or nothing."""
        return b"" if self._speaking is None else self._speaking.request()

    def feed(self, data: bytes) -> Iterator[Weighing | bytes]:
        """Yield the weighings that `data` completes, and the bytes of anything that no driver understands."""
        self._buffer += data if self._drivers[0].is_binary else data.translate(_WITHOUT_PARITY)
        while matches := [(found, each) for each in self._drivers if (found := each.frame.search(self._buffer))]:
            found, driver = min(matches, key=lambda match: match[0].start())
            skipped, self._buffer = self._buffer[: found.start()], self._buffer[found.end() :]
            if not self._is_first:  # the connection may begin in the middle of a frame
                yield from filter(None, _split(skipped))
            self._speaking, self._is_first = driver, False
            try:
                weighing = driver.parse(found)
            except ValueError:
                yield found[0].strip()
            else:
                if weighing is not None:
                    yield weighing
        if len(self._buffer) > 2 * MAX_FRAME_BYTES:
            *lines, rest = _split(self._buffer[:-MAX_FRAME_BYTES])
            yield from filter(None, lines[1:] or [*lines, rest])
            self._buffer = self._buffer[-MAX_FRAME_BYTES:]

    @property
    def unread(self) -> bytes:
        """The longest line that has arrived since the last frame."""
        return max(_split(self._buffer), key=len)
