"""The binary protocol of Tenzo-M's indicators, which speak when they are asked.

Source: the library TensoMLib. A frame is FF, an address, a command, its data, a CRC, and FF FF. Inside it, FE follows
every FF. The answer to C3 has the gross mass in three BCD bytes, lowest first, and a status byte.
"""

import re

from comity._api.bridge.drivers.indicators.driver import GRAMS, OUT_OF_RANGE, Driver, Weighing

_GROSS_MASS = 0xC3
_POLYNOMIAL = 0x169
_NEGATIVE, _STABLE, _OVERLOAD, _DECIMALS = 0x80, 0x10, 0x08, 0x07


class TenzoMDriver(Driver):
    frame = re.compile(rb"\xff{1,8}((?:[^\xff]|\xff\xfe){2,16})\xff\xff")
    is_binary = True
    has_crc = True

    def request(self) -> bytes:
        body = bytes((self.address, _GROSS_MASS))
        if self.has_crc:
            body += bytes((_crc(body),))
        return b"\xff%s\xff\xff" % body.replace(b"\xff", b"\xff\xfe")

    def parse(self, found: re.Match[bytes]) -> Weighing | None:
        body = found[1].replace(b"\xff\xfe", b"\xff")
        if self.has_crc:
            if _crc(body):
                raise ValueError("wrong checksum")
            body = body[:-1]
        address, command, *data = body
        if address != self.address or not data:
            return None  # another indicator on the bus, or the echo of the request
        if command != _GROSS_MASS:
            raise ValueError("expected the gross mass")
        low, middle, high, status = data
        if status & _OVERLOAD:
            return OUT_OF_RANGE
        mass_g = int(bytes((high, middle, low)).hex()) * GRAMS[self.unit] // 10 ** (status & _DECIMALS)
        return Weighing(bool(status & _STABLE), gross_g=-mass_g if status & _NEGATIVE else mass_g)


class TenzoMWithoutCrcDriver(TenzoMDriver):
    """For an indicator whose CRC is switched off. This is never guessed: a frame that lost a byte looks the same."""

    has_crc = False


def _crc(data: bytes) -> int:
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc << 1 ^ (_POLYNOMIAL if crc & 0x80 else 0)
    return crc
