"""Reads weighbridges: by OPC UA (the companion specification for weighing), or as lines over TCP.

Promises: it hands on a mass only when the scale is stable, and only if the mass is new or the scale has moved since. It
takes one of the masses that a weighbridge tells, gross or net, and never the tare. If the weighbridge cannot be
reached, it tries again until it can. If it cannot be understood, or falls silent, it says so.

Sources: OPC 40200 (OPC UA for Weighing Technology) 1.01 and 2.00, WeightItemType: the variable CurrentWeight with the
properties Gross, Net, WeightStable, Overload, Underload and EngineeringUnits, whose unit is the number of its code in
UNECE Recommendation 20. Lines: "ST,GS,+0012340kg" of A&D's standard format, where GS is gross, NT net and TR tare; and
"S S 12340 kg" of MT-SICS, where the second letter says whether the mass is stable.
"""

from __future__ import annotations

import asyncio
import math
import re
import socket
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Final, cast

LOOK_S: Final = 0.5
AGAIN_S: Final = 2.0
ANSWER_S: Final = 10.0
# An indicator that repeats its lines, and says nothing for so long, is switched off.
SILENCE_S: Final = 10.0
# When the system asks a silent line whether the other end is still there, where it lets us say so.
_PROBES: Final = (("TCP_KEEPIDLE", 10), ("TCP_KEEPINTVL", 5), ("TCP_KEEPCNT", 3))
MAX_LINE_BYTES: Final = 200
GRAMS: Final = {"g": 1, "kg": 1000, "t": 1_000_000}
# UNECE codes GRM, KGM and TNE, as EUInformation has them: the letters as one number.
_UNITS: Final = {int.from_bytes(code, "big"): unit for code, unit in ((b"GRM", "g"), (b"KGM", "kg"), (b"TNE", "t"))}
# Less than this stands on an empty weighbridge: rain, or somebody who walks over it.
EMPTY_G: Final = 500_000

# After so many lines in a row, none of them with the mass that is wanted, it will not come.
WITHOUT_MASS: Final = 20
_LETTERS: Final = {"Gross": "GS", "Net": "NT"}

_split = re.compile(rb"[\r\n\x02\x03]+").split
_match_line = re.compile(
    r"\s*(?:(?P<still>ST|US|OL)\s*,\s*(?P<which>GS|NT|TR)\s*,|S\s+(?P<sics>[SDI+-])(?=\s|$))"
    r"(?:\s*(?P<sign>[+-]?)\s*(?P<digits>\d(?:[\d., ]*\d)?)\s*,?\s*(?P<unit>kg|g|t)\b)?",
    re.IGNORECASE,
).match
# "33,400" and "33 400", with a comma or a blank between thousands.
_in_thousands = re.compile(r"0*\d{1,3}(?:[, ]\d{3})+(?:\.\d+)?").fullmatch
_plain = re.compile(r"\d+(?:[.,]\d+)?").fullmatch


@dataclass(frozen=True, slots=True)
class OpcUa:
    """`node`: the variable CurrentWeight. `value`: "Gross" or "Net"."""

    url: str
    node: str
    value: str = "Gross"


@dataclass(frozen=True, slots=True)
class Lines:
    """`value`: as for OPC UA; a line that names none of both says the one that is shown."""

    host: str
    port: int
    value: str = "Gross"


@dataclass(frozen=True, slots=True)
class Line:
    """`which`: GS, NT or TR; "" if the line does not say it. `mass_g`: None while something on it moves."""

    which: str
    mass_g: int | None


def read_line(line: bytes) -> Line | None:
    """What a line says; None if it is not understood."""
    found = _match_line(line.decode("ascii", "replace")) if len(line) <= MAX_LINE_BYTES else None
    if found is None:
        return None
    which, unit = (found["which"] or "").upper(), (found["unit"] or "").lower()
    stands_still = (found["still"] or found["sics"]).upper() in ("ST", "S")
    number = _number(found["digits"], in_tonnes=unit == "t") if unit else None
    if number is None:
        return None if stands_still else Line(which, None)
    mass_g = round(number * GRAMS[unit]) * (-1 if found["sign"] == "-" else 1)
    return Line(which, mass_g if stands_still or mass_g < EMPTY_G else None)


def _number(digits: str, *, in_tonnes: bool) -> Decimal | None:
    """A comma before three digits stands between thousands, unless it is of tonnes: nothing weighs 33 400 of them."""
    if _in_thousands(digits) and not (in_tonnes and "," in digits):
        return Decimal(digits.replace(",", "").replace(" ", ""))
    return Decimal(digits.replace(",", ".")) if _plain(digits) else None


class Weighbridge:
    """`weighed` is told each new mass that stands still, and 0 when nothing is on it; `say`, when the line comes and
    goes; `unwatched`, when it goes.
    """

    def __init__(
        self,
        source: OpcUa | Lines,
        weighed: Callable[[int], None],
        say: Callable[[str], None],
        unwatched: Callable[[], None] = lambda: None,
    ) -> None:
        self._source = source
        self._weighed = weighed
        self._say = say
        self._unwatched = unwatched
        self._last_g: int | None = None
        self._last_said = ""
        # Whether what it says is understood, once that is known.
        self.judged = asyncio.Event()
        self.understood = False
        self._without_mass = 0
        self._told_of_lines: set[str] = set()

    async def run(self) -> None:
        """Until it is cancelled."""
        read = self._read_lines if isinstance(self._source, Lines) else self._read_opcua
        while True:
            try:
                await read()
            except asyncio.CancelledError:
                raise
            except Exception as error:  # asyncua raises errors of many kinds
                self._told(f"{str(error) or type(error).__name__}; trying again")
            self._last_g = None
            self._unwatched()
            await asyncio.sleep(AGAIN_S)

    def _told(self, what: str) -> None:
        """Each change once, and not each attempt."""
        if what != self._last_said:
            self._last_said = what
            where = f"{self._source.host}:{self._source.port}" if isinstance(self._source, Lines) else self._source.url
            self._say(f"weighbridge {where}: {what}")

    def _take(self, mass_g: int | None) -> None:
        if mass_g is not None and mass_g < EMPTY_G:
            mass_g = 0
        if mass_g == self._last_g:
            return
        self._last_g = mass_g
        if mass_g is not None:  # what stands still after it moved may be another vehicle of the same mass
            self._weighed(mass_g)

    async def _read_lines(self) -> None:
        source = cast(Lines, self._source)
        reader, writer = await asyncio.wait_for(asyncio.open_connection(source.host, source.port), ANSWER_S)
        _probe(writer)
        self._told("connected")
        try:
            before, repeats, silent = b"", False, False
            async for line in _lines(reader):
                if not line:
                    if repeats and not silent:
                        silent = True
                        self._told("sends nothing any more")
                        self._last_g = None
                        self._unwatched()
                    continue
                if silent:
                    silent = False
                    self._told("sends again")
                self._take_line(line, source.value, whole=bool(before))  # we may have come in the middle of the first
                repeats, before = repeats or line == before, line
            raise ConnectionError("the line ended")
        finally:
            writer.close()

    def _take_line(self, line: bytes, value: str, *, whole: bool = True) -> None:
        found = read_line(line)
        if found is not None and found.which in ("", _LETTERS[value]):
            self._without_mass = 0
            self._judge(understood=True)
            self._take(found.mass_g)
            return
        self._without_mass += 1
        shown = repr(line[:40]).removeprefix("b")
        if found is None and whole:
            what = f"sends {shown}, which is not understood: expected ST,GS,+0012340kg or S S 12340 kg"
            self._tell_of_lines("odd", what)
        elif found is not None and self._without_mass >= WITHOUT_MASS:
            what = f"sends no {value.lower()} mass ({_LETTERS[value]}), but {shown}: see `value` in the lane's file"
            self._tell_of_lines("other", what)
        if self._without_mass >= WITHOUT_MASS:
            self._judge(understood=False)

    def _judge(self, *, understood: bool) -> None:
        self.understood = understood
        self.judged.set()

    def _tell_of_lines(self, kind: str, what: str) -> None:
        if kind not in self._told_of_lines:
            self._told_of_lines.add(kind)
            self._told(what)

    async def _read_opcua(self) -> None:
        from asyncua.client.client import Client  # takes a second, and fleets have none

        source = cast(OpcUa, self._source)
        async with Client(source.url, timeout=ANSWER_S) as client:
            weight = client.get_node(source.node)
            await weight.read_value()  # or a node that is not there would have no properties, and never a mass
            parts = {str((await each.read_browse_name()).Name): each for each in await weight.get_properties()}
            unit = await _unit(parts)
            if source.value not in parts:  # it then stands in the structure alone
                await client.load_data_type_definitions()
            self._told("connected")
            while True:
                self._take(await _stable(client, weight, parts, source.value, unit))
                self._judge(understood=True)
                await asyncio.sleep(LOOK_S)


def _probe(writer: asyncio.StreamWriter) -> None:
    """We only listen: without this, a line whose other end lost its power would stay open for ever."""
    line = writer.get_extra_info("socket")
    line.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in _PROBES:
        if hasattr(socket, name):
            line.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)


async def _lines(reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    """Each line without its end, which is CR, LF or both; or STX and ETX around it. Empty after each `SILENCE_S`."""
    rest = b""
    while True:
        try:
            async with asyncio.timeout(SILENCE_S) as silence:
                data = await reader.read(4096)
        except TimeoutError:
            if not silence.expired():
                raise  # the other end is not there any more
            yield b""
            continue
        if not data:
            return
        *lines, rest = _split(rest + data)
        for line in filter(None, lines):
            yield line
        if len(rest) > MAX_LINE_BYTES:  # no line: its end makes the rest of it none either
            yield rest
            rest = b"?"


async def _unit(parts: dict[str, Any]) -> str:
    if "EngineeringUnits" not in parts:
        return "kg"
    unit_id = (await parts["EngineeringUnits"].read_value()).UnitId
    if unit_id not in _UNITS:
        raise ValueError(f"its unit is {unit_id}: expected g, kg or t")
    return _UNITS[unit_id]


async def _stable(client: Any, weight: Any, parts: dict[str, Any], value: str, unit: str) -> int | None:
    """All in one request, and whether it stands still before and after the mass: that may change in between."""
    doubts = [parts[name] for name in ("Overload", "Underload") if name in parts]
    still = [parts["WeightStable"]] if "WeightStable" in parts else []
    answers = await client.read_attributes([*doubts, *still, parts.get(value, weight), *still])
    for each in answers:
        each.StatusCode.check()
    said = [None if each.Value is None else each.Value.Value for each in answers]
    if any(each is not False for each in said[: len(doubts)]):
        return None
    mass = said[len(doubts) + len(still)]
    mass = mass if value in parts else getattr(mass, value)
    if not isinstance(mass, int | float) or not math.isfinite(mass):
        raise ValueError(f"says {mass} for its {value.lower()} mass")
    mass_g = round(mass * GRAMS[unit])
    stands_still = all(said[at] is True for at in (len(doubts), -1)) if still else True
    return mass_g if stands_still or mass_g < EMPTY_G else None


async def try_weighbridge(source: OpcUa | Lines) -> str:
    """What keeps a weighbridge from being read; "" if it answers as one, and is understood."""
    answered = asyncio.Event()
    said: list[str] = []

    def say(text: str) -> None:
        said.append(text.partition(": ")[2].removesuffix("; trying again"))
        answered.set()

    weighbridge = Weighbridge(source, lambda _: None, say)
    reading = asyncio.create_task(weighbridge.run())
    try:
        async with asyncio.timeout(2 * ANSWER_S):
            await answered.wait()
        if said[0] != "connected":
            return said[0]
        async with asyncio.timeout(ANSWER_S):
            await weighbridge.judged.wait()
    except TimeoutError:
        if not said:
            return "no answer"
    finally:
        reading.cancel()
    if weighbridge.understood:
        return ""
    return next((each for each in said if each != "connected"), "is connected, and says no mass")
