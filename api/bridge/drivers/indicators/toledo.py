"""Mettler Toledo's standard continuous output, which many makers copy.

Source: the tables of status bytes in the manuals of Mettler Toledo's Wildcat and of Fairbanks' FB2550. A frame is STX,
status bytes A, B and C, six digits of the displayed mass, six of the tare, CR, and an optional checksum. The short
form has no tare.
"""

import re

from comity._api.bridge.drivers.indicators.driver import OUT_OF_RANGE, Driver, Weighing

# Bits of status byte B.
_NET, _NEGATIVE, _OUT_OF_RANGE, _MOTION, _KILOGRAMS, _NOT_ZEROED = 1, 2, 4, 8, 16, 64
# The low bits of status byte C select a unit other than the one in B.
_OTHER_UNIT = 7
# This bit of status byte C marks a test mode, in which the data is expanded tenfold.
_EXPANDED = 16
# The low bits of status byte A place the decimal point: 0 is XXXX00, 2 is XXXXXX and 3 is XXXXX.X.
_POINT = 7
_WHOLE_UNITS = 2


class ToledoDriver(Driver):
    # Only the next frame's start shows whether a checksum was sent, and the checksum may itself equal STX.
    frame = re.compile(rb"\x02([ -\x7f])([\x10-\x7f])([ -\x7f])([ \d]{6})([ \d]{6})?\r(.??)(?=\x02[ -\x7f])", re.DOTALL)

    def parse(self, found: re.Match[bytes]) -> Weighing:
        (a,), (b,), (c,), mass, tare, checksum = found.groups()
        if checksum not in (b"", b"\n") and sum(found[0]) % 128:
            raise ValueError("wrong checksum")
        if b & (_OUT_OF_RANGE | _NOT_ZEROED):
            return OUT_OF_RANGE
        if not b & _KILOGRAMS or c & _OTHER_UNIT:
            raise ValueError("expected kilograms")
        if c & _EXPANDED:
            raise ValueError("expected the normal resolution")
        # With XXXX00 and XXXXX0 the digits already include the fixed zeros.
        divisor = 10 ** max(0, (a & _POINT) - _WHOLE_UNITS)
        mass_g = int(mass) * 1000 // divisor * (-1 if b & _NEGATIVE else 1)
        tare_g = None if tare is None else int(tare.strip() or 0) * 1000 // divisor
        stable = not b & _MOTION
        if b & _NET:
            return Weighing(stable, net_g=mass_g, tare_g=tare_g)
        return Weighing(stable, gross_g=mass_g, tare_g=tare_g)
