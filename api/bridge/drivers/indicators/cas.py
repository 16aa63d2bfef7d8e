"""The 22-byte format of CAS indicators.

Source: the manuals of the CI-150A, CI-400 and NT-200, "22 bytes for CAS". A&D's two headers are followed by a device id
and a byte of lamps, which are binary and may equal a line ending. Then come a comma, eight characters of mass, a blank
or a byte of relays, the unit, and CR LF.
"""

import re
from dataclasses import replace

from comity._api.bridge.drivers.indicators.a_and_d import labelled_weighing
from comity._api.bridge.drivers.indicators.driver import Driver, Weighing

_STABLE_LAMP, _HOLD_LAMP, _ZERO_LAMP = 0x40, 0x10, 0x01
_NO_LAMPS = (0x00, 0x7F)  # 0xFF, without its parity bit


class CasDriver(Driver):
    frame = re.compile(rb"(ST|US|OL),(GS|NT),.(.),([ -~]{8}).(kg| t|t )\r", re.DOTALL)

    def parse(self, found: re.Match[bytes]) -> Weighing:
        state, label, lamps, number, unit = (part.decode() for part in found.groups())
        weighing = labelled_weighing(state, label, f"{number} {unit}")
        is_loaded = (weighing.gross_g or weighing.net_g or 0) > 0
        return replace(weighing, stable=False) if weighing.stable and _is_held(ord(lamps), is_loaded) else weighing


def _is_held(lamps: int, is_loaded: bool) -> bool:
    """Return whether a stable mass may be only what the HOLD key has frozen on the display.

    The manuals do not say whether a lit lamp is 1 or 0. So HOLD must differ from STABLE, and under a load ZERO must
    too. Otherwise HOLD is lit, or the other lamps show a platform that has moved on from the displayed mass.
    """
    stable, hold, zero = (bool(lamps & lamp) for lamp in (_STABLE_LAMP, _HOLD_LAMP, _ZERO_LAMP))
    return lamps not in _NO_LAMPS and (hold == stable or (is_loaded and zero == stable))
