"""The interface of an indicator's driver, and the number formats that drivers share."""

import re
from dataclasses import dataclass
from decimal import Decimal
from typing import ClassVar, Final

GRAMS: Final = {"g": 1, "kg": 1000, "t": 1_000_000}
# A smaller mass, such as rain or a pedestrian, counts as an empty weighbridge.
EMPTY_G: Final = 500_000
# No frame is longer, so older bytes that match nothing cannot become a frame.
MAX_FRAME_BYTES: Final = 64

# "33,400" and "33 400", with a comma or a blank between thousands.
_in_thousands = re.compile(r"0*\d{1,3}(?:[, ]\d{3})+(?:\.\d+)?").fullmatch
_plain = re.compile(r"\d+(?:[.,]\d+)?").fullmatch
_match_mass = re.compile(r"\s*([+-]?)\s*(\d(?:[\d., ]*\d)?)\.?\s*,?\s*(kg|g|t)\b", re.IGNORECASE).match


@dataclass(frozen=True, slots=True)
class Weighing:
    """What an indicator reports at one moment. Masses that it does not report are None; out of range, all are."""

    # None if the format has no stability flag.
    stable: bool | None
    gross_g: int | None = None
    net_g: int | None = None
    tare_g: int | None = None
    # The mass on the display, if the format does not say whether it is gross or net.
    shown_g: int | None = None

    def mass_g(self, value: str) -> int | None:
        """Return the "Gross" or "Net" mass, computed with the tare if need be, or None if it is not known."""
        wanted, other, sign = (self.gross_g, self.net_g, 1) if value == "Gross" else (self.net_g, self.gross_g, -1)
        if wanted is not None:
            return wanted
        if other is not None and self.tare_g is not None:
            return other + sign * self.tare_g
        return self.shown_g


OUT_OF_RANGE: Final = Weighing(stable=False)


class Driver:
    """Reads one format. An instance serves one connection."""

    # Matches one complete frame, without parity bits.
    frame: re.Pattern[bytes]
    is_binary: ClassVar[bool] = False

    def __init__(self, unit: str = "kg", address: int = 1) -> None:
        """`unit` applies to frames that name none, and `address` to an indicator on a bus."""
        self.unit, self.address = unit, address

    def parse(self, found: re.Match[bytes]) -> Weighing | None:
        """Return the weighing that a frame completes, if any. Raises ValueError if the frame is damaged."""
        raise NotImplementedError

    def request(self) -> bytes:
        """Return the next command to send. Most indicators send unasked."""
        return b""


def parse_mass_g(text: str) -> int:
    """Parse a signed number with its unit, such as "+0033,400 kg". Raises ValueError.

    A comma before three digits separates thousands, except in tonnes, where it is decimal.
    """
    found = _match_mass(text)
    if found is None:
        raise ValueError("expected a mass in g, kg or t")
    sign, digits, unit = found[1], found[2], found[3].lower()
    if _in_thousands(digits) and not (unit == "t" and "," in digits):
        number = Decimal(digits.replace(",", "").replace(" ", ""))
    elif _plain(digits):
        number = Decimal(digits.replace(",", "."))
    else:
        raise ValueError("expected a number")
    return round(number * GRAMS[unit]) * (-1 if sign == "-" else 1)
