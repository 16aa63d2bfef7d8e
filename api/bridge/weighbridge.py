"""Reads weighbridges, by OPC UA (the companion specification for weighing) or as text lines over TCP.

A mass is reported only when the scale is stable, and only if the mass is new or the scale has moved since. The reader
uses the gross or the net mass, never the tare. It reconnects indefinitely, and logs when the weighbridge sends unknown
data or falls silent.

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

POLL_INTERVAL_S: Final = 0.5
RETRY_DELAY_S: Final = 2.0
RESPONSE_TIMEOUT_S: Final = 10.0
# An indicator that normally repeats its lines counts as switched off after this much silence.
SILENCE_S: Final = 10.0
# TCP keepalive settings, applied where the platform supports them.
_KEEPALIVE_OPTIONS: Final = (("TCP_KEEPIDLE", 10), ("TCP_KEEPINTVL", 5), ("TCP_KEEPCNT", 3))
MAX_LINE_BYTES: Final = 200
GRAMS: Final = {"g": 1, "kg": 1000, "t": 1_000_000}
# UNECE codes GRM, KGM and TNE, as EUInformation has them: the letters as one number.
_UNITS: Final = {int.from_bytes(code, "big"): unit for code, unit in ((b"GRM", "g"), (b"KGM", "kg"), (b"TNE", "t"))}
# A smaller mass, such as rain or a pedestrian, counts as an empty weighbridge.
EMPTY_G: Final = 500_000

# After this many consecutive lines without the configured mass, assume that the indicator does not send it.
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
class OpcUaSource:
    """The address of an OPC UA weighbridge. `node` is the variable CurrentWeight; `value` is "Gross" or "Net"."""

    url: str
    node: str
    value: str = "Gross"


@dataclass(frozen=True, slots=True)
class TcpLineSource:
    """The address of a weighbridge that sends text lines over TCP.

    `value` is "Gross" or "Net". A line that names neither is taken as the configured value.
    """

    host: str
    port: int
    value: str = "Gross"


@dataclass(frozen=True, slots=True)
class WeighbridgeLine:
    """A parsed weighbridge line. `which` is GS, NT, TR or "" if not given; `mass_g` is None while unstable."""

    which: str
    mass_g: int | None


def read_line(line: bytes) -> WeighbridgeLine | None:
    """Parse a weighbridge line. Return None if its format is unknown."""
    found = _match_line(line.decode("ascii", "replace")) if len(line) <= MAX_LINE_BYTES else None
    if found is None:
        return None
    which, unit = (found["which"] or "").upper(), (found["unit"] or "").lower()
    stands_still = (found["still"] or found["sics"]).upper() in ("ST", "S")
    number = _number(found["digits"], in_tonnes=unit == "t") if unit else None
    if number is None:
        return None if stands_still else WeighbridgeLine(which, None)
    mass_g = round(number * GRAMS[unit]) * (-1 if found["sign"] == "-" else 1)
    return WeighbridgeLine(which, mass_g if stands_still or mass_g < EMPTY_G else None)


def _number(digits: str, *, in_tonnes: bool) -> Decimal | None:
    """Parse a number. A comma before three digits separates thousands, except in tonnes, where it is decimal."""
    if _in_thousands(digits) and not (in_tonnes and "," in digits):
        return Decimal(digits.replace(",", "").replace(" ", ""))
    return Decimal(digits.replace(",", ".")) if _plain(digits) else None


class Weighbridge:
    """Reads a weighbridge continuously.

    `weighed` is called with each new stable mass, or 0 when the scale is empty. `say` logs connection changes, and
    `unwatched` is called when the connection is lost.
    """

    def __init__(
        self,
        source: OpcUaSource | TcpLineSource,
        weighed: Callable[[int], None],
        say: Callable[[str], None],
        unwatched: Callable[[], None] = lambda: None,
    ) -> None:
        self._source = source
        self._weighed = weighed
        self._log = say
        self._unwatched = unwatched
        self._last_g: int | None = None
        self._last_status = ""
        # Set once it is known whether the weighbridge's data can be parsed (`understood`).
        self.judged = asyncio.Event()
        self.understood = False
        self._without_mass = 0
        self._logged_line_errors: set[str] = set()

    async def run(self) -> None:
        """Read and reconnect until cancelled."""
        read = self._read_lines if isinstance(self._source, TcpLineSource) else self._read_opcua
        while True:
            try:
                await read()
            except asyncio.CancelledError:
                raise
            except Exception as error:  # asyncua raises errors of many kinds
                self._log_status(f"{str(error) or type(error).__name__}; trying again")
            self._last_g = None
            self._unwatched()
            await asyncio.sleep(RETRY_DELAY_S)

    def _log_status(self, what: str) -> None:
        """Log a status if it differs from the last one, so that retries do not repeat it."""
        if what != self._last_status:
            self._last_status = what
            where = (
                f"{self._source.host}:{self._source.port}"
                if isinstance(self._source, TcpLineSource)
                else self._source.url
            )
            self._log(f"weighbridge {where}: {what}")

    def _take(self, mass_g: int | None) -> None:
        if mass_g is not None and mass_g < EMPTY_G:
            mass_g = 0
        if mass_g == self._last_g:
            return
        self._last_g = mass_g
        if mass_g is not None:  # after movement, an equal mass may be another vehicle
            self._weighed(mass_g)

    async def _read_lines(self) -> None:
        source = cast(TcpLineSource, self._source)
        reader, writer = await asyncio.wait_for(asyncio.open_connection(source.host, source.port), RESPONSE_TIMEOUT_S)
        _enable_keepalive(writer)
        self._log_status("connected")
        try:
            before, repeats, silent = b"", False, False
            async for line in _lines(reader):
                if not line:
                    if repeats and not silent:
                        silent = True
                        self._log_status("has stopped sending")
                        self._last_g = None
                        self._unwatched()
                    continue
                if silent:
                    silent = False
                    self._log_status("is sending again")
                self._take_line(line, source.value, whole=bool(before))  # the first line may be incomplete
                repeats, before = repeats or line == before, line
            raise ConnectionError("connection closed")
        finally:
            writer.close()

    def _take_line(self, line: bytes, value: str, *, whole: bool = True) -> None:
        found = read_line(line)
        if found is not None and found.which in ("", _LETTERS[value]):
            self._without_mass = 0
            self._set_understood(understood=True)
            self._take(found.mass_g)
            return
        self._without_mass += 1
        shown = repr(line[:40]).removeprefix("b")
        if found is None and whole:
            what = f"sends {shown}, which is not understood: expected ST,GS,+0012340kg or S S 12340 kg"
            self._log_line_error("odd", what)
        elif found is not None and self._without_mass >= WITHOUT_MASS:
            what = f"sends no {value.lower()} mass ({_LETTERS[value]}), but {shown}: see `value` in the lane's file"
            self._log_line_error("other", what)
        if self._without_mass >= WITHOUT_MASS:
            self._set_understood(understood=False)

    def _set_understood(self, *, understood: bool) -> None:
        self.understood = understood
        self.judged.set()

    def _log_line_error(self, kind: str, what: str) -> None:
        if kind not in self._logged_line_errors:
            self._logged_line_errors.add(kind)
            self._log_status(what)

    async def _read_opcua(self) -> None:
        from asyncua.client.client import Client  # slow to import, and fleets do not need it

        source = cast(OpcUaSource, self._source)
        async with Client(source.url, timeout=RESPONSE_TIMEOUT_S) as client:
            weight = client.get_node(source.node)
            await weight.read_value()  # fail now if the node does not exist
            parts = {str((await each.read_browse_name()).Name): each for each in await weight.get_properties()}
            unit = await _unit(parts)
            if source.value not in parts:  # the mass is then only a field of the structured value
                await client.load_data_type_definitions()
            self._log_status("connected")
            while True:
                self._take(await _stable(client, weight, parts, source.value, unit))
                self._set_understood(understood=True)
                await asyncio.sleep(POLL_INTERVAL_S)


def _enable_keepalive(writer: asyncio.StreamWriter) -> None:
    """Enable TCP keepalive. The bridge never writes, so it would not otherwise notice that the peer lost power."""
    line = writer.get_extra_info("socket")
    line.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in _KEEPALIVE_OPTIONS:
        if hasattr(socket, name):
            line.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)


async def _lines(reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    """Yield lines delimited by CR, LF, STX or ETX. Yield an empty line after each `SILENCE_S` without data."""
    rest = b""
    while True:
        try:
            async with asyncio.timeout(SILENCE_S) as silence:
                data = await reader.read(4096)
        except TimeoutError:
            if not silence.expired():
                raise  # keepalive found the peer dead
            yield b""
            continue
        if not data:
            return
        *lines, rest = _split(rest + data)
        for line in filter(None, lines):
            yield line
        if len(rest) > MAX_LINE_BYTES:  # too long: the marker makes the rest of this line invalid too
            yield rest
            rest = b"?"


async def _unit(parts: dict[str, Any]) -> str:
    if "EngineeringUnits" not in parts:
        return "kg"
    unit_id = (await parts["EngineeringUnits"].read_value()).UnitId
    if unit_id not in _UNITS:
        raise ValueError(f"unsupported unit {unit_id}: expected g, kg or t")
    return _UNITS[unit_id]


async def _stable(client: Any, weight: Any, parts: dict[str, Any], value: str, unit: str) -> int | None:
    """Read the stable mass in grams, or None. One request reads the stability flag before and after the mass."""
    range_flags = [parts[name] for name in ("Overload", "Underload") if name in parts]
    still = [parts["WeightStable"]] if "WeightStable" in parts else []
    answers = await client.read_attributes([*range_flags, *still, parts.get(value, weight), *still])
    for each in answers:
        each.StatusCode.check()
    said = [None if each.Value is None else each.Value.Value for each in answers]
    if any(each is not False for each in said[: len(range_flags)]):
        return None
    mass = said[len(range_flags) + len(still)]
    mass = mass if value in parts else getattr(mass, value)
    if not isinstance(mass, int | float) or not math.isfinite(mass):
        raise ValueError(f"reports {mass} as its {value.lower()} mass: expected a number")
    mass_g = round(mass * GRAMS[unit])
    stands_still = all(said[at] is True for at in (len(range_flags), -1)) if still else True
    return mass_g if stands_still or mass_g < EMPTY_G else None


async def try_weighbridge(source: OpcUaSource | TcpLineSource) -> str:
    """Test a weighbridge. Return a description of the problem, or "" if it can be read."""
    answered = asyncio.Event()
    said: list[str] = []

    def say(text: str) -> None:
        said.append(text.partition(": ")[2].removesuffix("; trying again"))
        answered.set()

    weighbridge = Weighbridge(source, lambda _: None, say)
    reading = asyncio.create_task(weighbridge.run())
    try:
        async with asyncio.timeout(2 * RESPONSE_TIMEOUT_S):
            await answered.wait()
        if said[0] != "connected":
            return said[0]
        async with asyncio.timeout(RESPONSE_TIMEOUT_S):
            await weighbridge.judged.wait()
    except TimeoutError:
        if not said:
            return "no answer"
    finally:
        reading.cancel()
    if weighbridge.understood:
        return ""
    return next((each for each in said if each != "connected"), "is connected, but sends no mass")
