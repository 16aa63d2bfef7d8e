"""The 22-byte format of CAS indicators.

Source: the manuals of the CI-150A, CI-400 and NT-200, "22 bytes for CAS". A&D's two headers are followed by a device id
and a byte of lamps, which are binary and may equal a line ending. Then come a comma, eight characters of mass, a blank
or a byte of relays, the unit, and CR LF.
"""

from __future__ import annotations

import re
from dataclasses import replace

from comity._api.bridge.drivers.indicators.a_and_d import labelled_weighing
from comity._api.bridge.drivers.indicators.driver import Driver, Weighing

_STABLE_LAMP, _HOLD_LAMP, _ZERO_LAMP = 0x40, 0x10, 0x01


class CasDriver(Driver):
    frame = re.compile(rb"(ST|US|OL),(GS|NT),.(.),([ -~]{8}).(kg| t|t )\r", re.DOTALL)

    def parse(self, found: re.Match[bytes]) -> Weighing:
        state, label, lamps, number, unit = (part.decode() for part in found.groups())
        weighing = labelled_weighing(state, label, f"{number} {unit}")
        return replace(weighing, stable=False) if weighing.stable and _is_held(ord(lamps)) else weighing


def _is_held(lamps: int) -> bool:
    """Return whether a stable load is only what the HOLD key has frozen on the display.

    The manuals do not say whether a lit lamp is 1 or 0. Under a stable load, STABLE is lit and ZERO is not.
    """
    stable, hold, zero = (bool(lamps & lamp) for lamp in (_STABLE_LAMP, _HOLD_LAMP, _ZERO_LAMP))
    return hold == stable != zero
