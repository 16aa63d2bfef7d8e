r"""Reads any indicator whose frames are text, by a description of them.

## Describing an indicator

`[weighbridge.format]` describes an indicator that has no [driver](#drivers). Its `frame` is the text that the indicator
sends, with fields in braces. Write STX as `\u0002`, ETX as `\u0003`, and CR LF as `\r\n`. A frame must begin or end
with fixed text, and has at most 64 characters.

| field | what stands there |
| --- | --- |
| `{mass}`, `{tare}` | a number of up to 12 characters, with any blanks, sign and decimal point |
| `{mass:7}`, `{mass:6-8}` | the same with its width, so that a frame which has lost a digit is refused |
| `{sign}` | `-`, or else `+`, `0` or a blank |
| `{decimals}` | one digit, which is the number of decimals |
| `{unit}` | `kg`, `t` or `g`, or a key of `units`, such as `units = { K = "kg" }` |
| `{status}` | a word from the lists `stable`, `moving` and `overload`. Without it, `steady_s` decides |
| `{kind}` | a word from the lists `gross` and `net`. Without it, the mass is taken to be the lane's `value` |
| `{xor}` | the XOR of the bytes from the second up to this field, as two hexadecimal digits |
| `{skip:2}` | so many characters that do not matter |

In `[weighbridge.format]`, `reversed = true` means that the lowest digit comes first. `decimals` is the number of
decimals in a number without a point. `request` is the command for an indicator that must be asked.

If the frame has no `{unit}`, set `weighbridge.unit`. A frame with an unknown word, such as a unit of pounds, gives no
mass.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import reduce
from itertools import pairwise
from operator import xor
from string import Formatter
from typing import Annotated, Final

from comity._api.bridge.drivers.indicators.driver import (
    MAX_FRAME_BYTES,
    OUT_OF_RANGE,
    Driver,
    Weighing,
    parse_mass_g,
)
from comity._api.runtime.settings import Key, Range

_FIXED: Final = {"sign": ("[-+0 ]", 1), "decimals": ("[0-4]", 1), "xor": ("[0-9A-F]{2}", 2)}
_NUMBERS: Final = ("mass", "tare")
_FIELDS: Final = (*_NUMBERS, *_FIXED, "unit", "status", "kind", "skip")


@dataclass(frozen=True, slots=True)
class FrameFormat:
    frame: str
    is_reversed: Annotated[bool, Key("reversed")] = False
    decimals: Annotated[int, Range(0, 4)] = 0
    stable: tuple[str, ...] = ()
    moving: tuple[str, ...] = ()
    overload: tuple[str, ...] = ()
    gross: tuple[str, ...] = ()
    net: tuple[str, ...] = ()
    units: Mapping[str, str] = field(default_factory=dict, hash=False)
    request: str = ""

    def pattern(self) -> re.Pattern[bytes]:
        """Return the pattern of one frame. Raises ValueError, which says what is wrong with the description."""
        parts = [(text, name, width or "") for text, name, width, _ in Formatter().parse(self.frame)]
        self._check_fields(parts)
        pieces = [self._field(name, width) if name is not None else ("", 0) for _, name, width in parts]
        if sum(len(text) for text, _, _ in parts) + sum(width for _, width in pieces) > MAX_FRAME_BYTES:
            raise ValueError(f"expected a frame of at most {MAX_FRAME_BYTES} characters")
        texts = [re.escape(text) for text, _, _ in parts]
        start, end = texts[0], texts[-1] if parts[-1][1] is None else ""
        body = "".join(text + piece for text, (piece, _) in zip(texts, pieces, strict=True))
        if not start and not end:
            raise ValueError(r"expected fixed text at its start or at its end, such as \r\n")
        if not body.isascii():
            raise ValueError("expected only ASCII characters: use {skip:1} for any other byte")
        # Both ends must be seen, or a part of a number could pass for the whole. The neighbouring frame supplies one.
        if not start:
            return re.compile(f"{end}(?P<frame>{body.removesuffix(end)})(?={end})".encode(), re.DOTALL)
        return re.compile(f"(?P<frame>{body})(?={'' if end else start})".encode(), re.DOTALL)

    def _words(self) -> dict[str, tuple[str, ...]]:
        return {"status": (*self.stable, *self.moving, *self.overload), "kind": (*self.gross, *self.net)}

    def _check_fields(self, parts: list[tuple[str, str | None, str]]) -> None:
        names = [name for _, name, _ in parts if name not in (None, "skip")]
        if unknown := [name for name in names if name not in _FIELDS]:
            raise ValueError(f"expected the fields {', '.join(_FIELDS)}, got {{{unknown[0]}}}")
        if "mass" not in names or len(names) != len({*names}):
            raise ValueError("expected {mass}, and no field twice")
        for (name, words), lists in zip(self._words().items(), ("stable and moving", "gross or net"), strict=True):
            is_complete = bool(self.stable and self.moving) if name == "status" else bool(words)
            if not (is_complete if name in names else not words):
                raise ValueError(f"expected {{{name}}} together with the lists {lists}")
            if len(words) != len({*words}):
                raise ValueError(f"expected each word of {{{name}}} in only one list")
        for (_, first, first_width), (between, second, second_width) in pairwise(parts):
            is_open_ended = not (first_width.isdigit() or second_width.isdigit())
            if {first, second} == {*_NUMBERS} and is_open_ended and not between.strip("+-., 0123456789"):
                raise ValueError("expected widths, such as {mass:6}, to tell the mass from the tare")

    def _field(self, name: str, width: str) -> tuple[str, int]:
        """Return a field's pattern, and its greatest width."""
        if name == "skip":
            if not re.fullmatch("[1-9][0-9]?", width):
                raise ValueError("expected a width, as in {skip:2}")
            return f".{{{width}}}", int(width)
        if name in _NUMBERS:
            limits = re.fullmatch("([1-9][0-9]?)(?:-([1-9][0-9]?))?", width or "1-12")
            if limits is None or int(limits[1]) > (most := int(limits[2] or limits[1])):
                raise ValueError(f"expected a width such as {{{name}:7}} or {{{name}:6-8}}")
            pattern = f"[-+., 0-9]{{{limits[1]},{most}}}"
        elif width:
            raise ValueError(f"expected {{{name}}} without a width")
        elif name == "unit" and not self.units:
            pattern, most = " ?(?i:kg|t|g) ?", 4
        else:
            pattern, most = _FIXED.get(name) or _one_of(self._words().get(name, self.units))
        return f"(?P<{name}>{pattern})", most


def _one_of(words: Iterable[str]) -> tuple[str, int]:
    longest_first = sorted(words, key=len, reverse=True)
    return "|".join(map(re.escape, longest_first)), len(longest_first[0])


class DescribedDriver(Driver):
    def __init__(self, description: FrameFormat, unit: str = "kg", address: int = 1) -> None:
        super().__init__(unit, address)
        self._format, self.frame = description, description.pattern()

    def request(self) -> bytes:
        return self._format.request.encode()

    def parse(self, found: re.Match[bytes]) -> Weighing:
        described, fields = self._format, {name: each.decode() for name, each in found.groupdict().items()}
        if "xor" in fields:
            covered = found.string[found.start("frame") + 1 : found.start("xor")]
            if reduce(xor, covered, 0) != int(fields["xor"], 16):
                raise ValueError("wrong checksum")
        if fields.get("status") in described.overload:
            return OUT_OF_RANGE
        stable = fields["status"] in described.stable if "status" in fields else None
        mass_g, tare_g = self._grams(fields, "mass"), self._grams(fields, "tare") if "tare" in fields else None
        mass_g = -abs(mass_g) if fields.get("sign") == "-" else mass_g
        if "kind" not in fields:
            return Weighing(stable, tare_g=tare_g, shown_g=mass_g)
        if fields["kind"] in described.gross:
            return Weighing(stable, gross_g=mass_g, tare_g=tare_g)
        return Weighing(stable, net_g=mass_g, tare_g=tare_g)

    def _grams(self, fields: Mapping[str, str], name: str) -> int:
        number = fields[name][:: -1 if self._format.is_reversed else 1]
        unit = fields.get("unit", self.unit)
        decimals = 0 if {*".,"} & {*number} else int(fields.get("decimals", self._format.decimals))
        return parse_mass_g(f"{number} {self._format.units.get(unit, unit)}") // int(10**decimals)


FORMATS: Final = {
    "xk3190": FrameFormat("\x02{sign}{mass:6}{decimals}{xor}\x03"),
    "xk3190-a12": FrameFormat("w{kind}{mass:7-8}{unit}\r", gross=("w",), net=("n",)),
    "xk3190-d2": FrameFormat("={mass:7-8}", is_reversed=True),
}
