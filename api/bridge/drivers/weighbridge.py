"""Reads weighbridges, by OPC UA (the companion specification for weighing) or from an indicator's port over TCP.

A mass is reported only when the scale is stable, and only if the mass is new or the scale has moved since. Stable means
that the scale says so or, if it has no such flag, that its readings stay equal. The reader reconnects indefinitely, and
reports a weighbridge that sends unknown data or falls silent. `api.bridge.drivers.indicators` has the serial formats.

Source: OPC 40200 (OPC UA for Weighing Technology) 1.00 to 2.00, WeightItemType: the variable CurrentWeight with the
properties Gross, Net, Tare, WeightStable, Overload, Underload, Invalid (only in 1.00) and EngineeringUnits, whose unit
is the number of its code in UNECE Recommendation 20.
"""

import asyncio
import math
import socket
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Annotated, Any, Final, TypeGuard

from comity._api.bridge.drivers.indicators import DRIVERS, FrameReader
from comity._api.bridge.drivers.indicators.described import FrameFormat
from comity._api.bridge.drivers.indicators.driver import EMPTY_G, GRAMS, OUT_OF_RANGE, Weighing
from comity._api.bridge.drivers.opcua import OpcUaAccess, explain, find_node, read_measured, session
from comity._api.bridge.health import DEVICE_FAULT, DEVICE_SILENT, DeviceHealth
from comity._api.runtime.name_lookup import connect_by_name
from comity._api.runtime.redaction import redact
from comity._api.runtime.settings import OneOf, Range

POLL_INTERVAL_S: Final = 0.5
RETRY_DELAY_S: Final = 2.0
RESPONSE_TIMEOUT_S: Final = 10.0
# An indicator that normally repeats its lines counts as switched off after this much silence.
SILENCE_S: Final = 10.0
# TCP keepalive settings, applied where the platform supports them.
_KEEPALIVE_OPTIONS: Final = (("TCP_KEEPIDLE", 10), ("TCP_KEEPINTVL", 5), ("TCP_KEEPCNT", 3))
# UNECE codes GRM, KGM and TNE, as EUInformation has them: the letters as one number.
_UNITS: Final = {int.from_bytes(code, "big"): unit for code, unit in ((b"GRM", "g"), (b"KGM", "kg"), (b"TNE", "t"))}
# The properties that say what a mass means.
_QUALIFIERS: Final = ("Overload", "Underload", "Invalid", "EngineeringUnits", "Tare", "WeightStable")

# Without a stability flag, a mass is stable after this many readings, over `steady_s`, within one scale division.
_STEADY_READINGS: Final = 3
_DIVISION_G: Final = 20_000
_HEAVIEST_TRUCK_G: Final = 300_000_000
_NOTHING_SENT = "is connected, but sends no mass"
# After this many consecutive frames without the configured mass, assume that the indicator does not send it.
WITHOUT_MASS: Final = 20


_MassKind = Annotated[str, OneOf(("Gross", "Net"))]
_SteadyTime = Annotated[float, Range(0.5, 60)]


@dataclass(frozen=True, slots=True)
class OpcUaSource:
    """The address of an OPC UA weighbridge. `node` is the variable CurrentWeight; `value` is "Gross" or "Net"."""

    url: str
    node: str
    value: _MassKind = "Gross"
    access: OpcUaAccess | None = None
    steady_s: _SteadyTime = 3.0

    def __str__(self) -> str:
        return redact(self.url)


@dataclass(frozen=True, slots=True)
class TcpLineSource:
    """The address of an indicator's serial port over TCP.

    `value` is "Gross" or "Net"; a format that names neither is taken to have it. `protocol` is a key of
    `api.bridge.drivers.indicators.DRIVERS`, or "" to recognise an indicator that sends unasked.
    """

    host: str
    port: int
    value: _MassKind = "Gross"
    protocol: Annotated[str, OneOf(tuple(DRIVERS))] = ""
    steady_s: _SteadyTime = 3.0
    unit: Annotated[str, OneOf(tuple(GRAMS))] = "kg"
    address: Annotated[int, Range(1, 253)] = 1
    format: FrameFormat | None = None

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


class _Steadiness:
    """Decides from equal readings that a scale without a stability flag has settled."""

    def __init__(self, steady_s: float) -> None:
        self._steady_s = steady_s
        self._first_g = self._readings = 0
        self._since_s = 0.0

    def settled_g(self, mass_g: int, now_s: float) -> int | None:
        """Add a reading. Return the mass if the scale has settled."""
        if not self._readings or abs(mass_g - self._first_g) > _DIVISION_G:
            self._first_g, self._since_s, self._readings = mass_g, now_s, 0
        self._readings += 1
        is_settled = self._readings >= _STEADY_READINGS and now_s - self._since_s >= self._steady_s
        return self._first_g if is_settled else None

    def reset(self) -> None:
        self._readings = 0


class Weighbridge:
    """Reads a weighbridge continuously.

    `weighed` is called with each new stable mass, or 0 when the scale is empty; `tare_g` is then the tare that a gross
    mass includes, if the scale reports one. `log` gets connection changes, `health` records faults for the officers,
    and `unwatched` is called when the connection is lost. `moving` gets what the scale shows while it is not stable.
    `residual` gets what it shows while it counts as empty.
    `tap` gets all input in the form that `replay` takes.
    """

    def __init__(
        self,
        source: OpcUaSource | TcpLineSource,
        weighed: Callable[[int], None],
        log: Callable[[str], None],
        unwatched: Callable[[], None] = lambda: None,
        health: DeviceHealth | None = None,
        moving: Callable[[int], None] = lambda _: None,
        tap: Callable[[bytes | Weighing | None], None] = lambda _: None,
        clock_s: Callable[[], float] = lambda: time.monotonic(),
        residual: Callable[[int], None] = lambda _: None,
    ) -> None:
        self._residual = residual
        self._moving = moving
        self._tap, self._clock_s = tap, clock_s
        self._frames = _frame_reader(source)
        self.latest: Weighing | None = None
        self.frame_count = self.unusable_count = 0
        self._shown_g = 0
        self._source = source
        self._weighed = weighed
        self._log = log
        self._unwatched = unwatched
        self._health = health or DeviceHealth()
        self._steadiness = _Steadiness(source.steady_s)
        self._last_g: int | None = None
        self.tare_g: int | None = None
        self._last_status = ""
        # Set once it is known whether the weighbridge's data can be parsed (`understood`).
        self.judged = asyncio.Event()
        self.understood = False
        self._without_mass = 0
        self._logged_line_errors: set[str] = set()
        # Why the latest data gave no mass.
        self.complaint = _NOTHING_SENT

    async def run(self) -> None:
        """Read and reconnect until cancelled."""
        while True:
            try:
                if isinstance(self._source, TcpLineSource):
                    await self._read_indicator(self._source)
                else:
                    await self._read_opcua(self._source)
            except Exception as error:  # asyncua raises errors of many kinds
                self.complaint = explain(error)
                self._log_status(f"{self.complaint}; trying again")
            self._tap(None)
            self._lose_sight(DEVICE_FAULT, self.complaint)
            self.judged.set()
            await asyncio.sleep(RETRY_DELAY_S)

    def replay(self, event: bytes | Weighing | None) -> None:
        """Process recorded input: an indicator's bytes, an OPC UA server's weighing, or None for a lost connection."""
        if event is None:
            self._frames = _frame_reader(self._source)
            self._lose_sight(DEVICE_FAULT, "connection lost")
        else:
            for frame in self._frames.feed(event) if isinstance(event, bytes) else (event,):
                self._take(frame)

    def describe(self) -> str:
        """Say what the scale last showed, for a person to compare with its display."""
        mass_g = None if self.latest is None else self.latest.mass_g(self._source.value)
        if self.latest is None or mass_g is None:
            return "out of range" if self.latest == OUT_OF_RANGE else self.complaint
        state = {True: "stable", False: "in motion", None: "without a stability flag"}[self.latest.stable]
        hint = "; that counts as empty, so check `unit` if a vehicle is on it" if 0 < mass_g < EMPTY_G else ""
        return f"{mass_g / 1000:,.10g} kg {self._source.value.lower()}, {state}{hint}"

    def _lose_sight(self, why: str, detail: str) -> None:
        self._health.fault("weighbridge", why, f"{self._source}: {detail}")
        self._last_g = None
        self._steadiness.reset()
        self._unwatched()

    def _log_status(self, what: str) -> None:
        """Log a status if it differs from the last one, so that retries do not repeat it."""
        if what != self._last_status:
            self._last_status = what
            self._log(f"weighbridge {self._source}: {what}")

    def _take(self, weighing: Weighing | bytes) -> None:
        self.frame_count += 1
        if isinstance(weighing, bytes):
            self._count_unusable("odd", _not_understood(weighing))
            return
        mass_g = weighing.mass_g(self._source.value)
        if mass_g is None and weighing != OUT_OF_RANGE:
            if self._source.value == "Gross":
                what = "sends no gross mass, only net or tare: clear the tare, or see `value` in the lane's file"
            else:
                what = "sends no net mass: see `value` in the lane's file"
            self._count_unusable("other", what, quiet=self._without_mass + 1 < WITHOUT_MASS)
            return
        self._without_mass, self.understood, self.latest = 0, True, weighing
        self.judged.set()
        self._health.recovered("weighbridge")
        self._shown_g = self._shown_g if mass_g is None else mass_g
        if mass_g is None:
            self._steadiness.reset()
        elif mass_g < EMPTY_G:
            self._steadiness.reset()
            mass_g = 0
        elif weighing.stable is None:
            mass_g = self._steadiness.settled_g(mass_g, self._clock_s())
        elif not weighing.stable:
            mass_g = None
        if mass_g is None and self._shown_g >= EMPTY_G:
            self._moving(self._shown_g)
        tare_g = (weighing.tare_g or None) if self._source.value == "Gross" else None
        if (mass_g, tare_g) != (self._last_g, self.tare_g):
            self._last_g, self.tare_g = mass_g, tare_g
            if mass_g is not None:  # after movement, an equal mass may be another vehicle
                self._weighed(mass_g)
        if mass_g == 0 and weighing.stable is not False:
            self._residual(self._shown_g)

    def _count_unusable(self, kind: str, what: str, *, quiet: bool = False) -> None:
        self._without_mass += 1
        self.unusable_count += 1
        self.complaint = what
        if not quiet and kind not in self._logged_line_errors:
            self._logged_line_errors.add(kind)
            self._log_status(what)
        if self._without_mass == WITHOUT_MASS:
            self._lose_sight(DEVICE_FAULT, what)
            self.understood = False
            self.judged.set()

    async def _read_indicator(self, source: TcpLineSource) -> None:
        connect = partial(asyncio.open_connection, port=source.port)
        reader, writer = await connect_by_name(source.host, connect, RESPONSE_TIMEOUT_S)
        _enable_keepalive(writer)
        self._log_status("connected")
        frames = _frame_reader(source)
        # An indicator that sends only on a change may be silent. One that is asked, or repeats itself, may not.
        must_send, is_silent = bool(source.protocol or (source.format and source.format.request)), False
        previous: Weighing | bytes | None = None
        received_s, ask_s = time.monotonic(), 0.0
        try:
            while True:
                if time.monotonic() >= ask_s:
                    writer.write(frames.request())
                    ask_s = time.monotonic() + POLL_INTERVAL_S / 2  # a weighing takes two commands
                if data := await _receive(reader, POLL_INTERVAL_S / 2):
                    self._tap(data)
                for frame in frames.feed(data):
                    if is_silent:
                        self._log_status("is sending again")
                    must_send, previous = must_send or frame == previous, frame
                    received_s, is_silent = time.monotonic(), False
                    self._take(frame)
                if not self.understood and not self._without_mass and frames.unread:
                    self.complaint = _not_understood(frames.unread)
                if must_send and not is_silent and time.monotonic() - received_s >= SILENCE_S:
                    is_silent = True
                    self._log_status("has stopped sending")
                    self._tap(None)
                    self._lose_sight(DEVICE_SILENT, "has stopped sending")
        finally:
            writer.close()

    async def _read_opcua(self, source: OpcUaSource) -> None:
        async with session(source.url, source.access, RESPONSE_TIMEOUT_S) as client:
            weight = await find_node(client, source.node)
            current = await weight.read_value()  # fail now if the node does not exist
            parts = {str((await each.read_browse_name()).Name): each for each in await weight.get_properties()}
            if source.value not in parts and not isinstance(current, int | float):
                # The mass is only a field of a structure, whose layout may have changed since the last connection.
                await client.load_data_type_definitions(overwrite_existing=True)
            self._log_status("connected")
            while True:
                weighing = await _read_weighing(client, weight, parts, source.value)
                self._tap(weighing)
                self._take(weighing)
                await asyncio.sleep(POLL_INTERVAL_S)


def _frame_reader(source: OpcUaSource | TcpLineSource) -> FrameReader:
    if isinstance(source, OpcUaSource):
        return FrameReader()
    return FrameReader(source.format or source.protocol, source.unit, source.address)


def _not_understood(data: bytes) -> str:
    return f"sends {repr(data[:40]).removeprefix('b')}, which is not understood: check its format, unit and baud rate"


def _enable_keepalive(writer: asyncio.StreamWriter) -> None:
    """Enable TCP keepalive. A bridge that only listens would not otherwise notice that the peer lost power."""
    line = writer.get_extra_info("socket")
    line.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in _KEEPALIVE_OPTIONS:
        if hasattr(socket, name):
            line.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)


async def _receive(reader: asyncio.StreamReader, timeout_s: float) -> bytes:
    """Return the data that arrives within the time, if any. Raises OSError if the connection has ended."""
    try:
        async with asyncio.timeout(timeout_s) as waiting:
            data = await reader.read(4096)
    except TimeoutError:
        if not waiting.expired():
            raise  # keepalive found the peer dead
        return b""
    if not data:
        raise ConnectionError("connection closed")
    return data


def _unit(properties: dict[str, Any]) -> str:
    if "EngineeringUnits" not in properties:
        return "kg"
    unit_id = getattr(properties["EngineeringUnits"], "UnitId", None)
    if unit_id not in _UNITS:
        raise ValueError(f"unsupported unit {unit_id}: set the scale to g, kg or t")
    return _UNITS[unit_id]


async def _read_weighing(client: Any, weight: Any, parts: dict[str, Any], value: str) -> Weighing:
    """Read the scale in one request, and raise an error if the scale disowns its mass.

    A server reads the nodes of a request one by one, so all that qualifies the mass is read before and after it.
    """
    names = [name for name in _QUALIFIERS if name in parts]
    qualifiers = [parts[name] for name in names]
    # The variable itself has the sensor's status, even if the mass is taken from one of its properties.
    nodes = [*qualifiers, parts.get(value, weight), weight, *qualifiers]
    values = await read_measured(client, nodes, [parts[name] for name in names if name != "WeightStable"])
    before, after = (dict(zip(names, each, strict=False)) for each in (values, values[len(names) + 2 :]))
    raised = {name for each in (before, after) for name, flag in each.items() if flag is not False}
    if raised & {"Overload", "Underload"}:
        return OUT_OF_RANGE
    if "Invalid" in raised:
        raise ValueError("reports that its mass is invalid")
    unit = _unit(before)
    if unit != _unit(after):
        raise ValueError("has changed its unit during a reading")
    mass = values[len(names)]
    tare = before.get("Tare", getattr(mass, "Tare", None))
    mass = getattr(mass, value, mass)
    if not _is_number(mass):
        raise ValueError(f"reports {mass} as its {value.lower()} mass: expected a number")
    stable = before["WeightStable"] is True and after["WeightStable"] is True if "WeightStable" in parts else None
    tare_g = round(tare * GRAMS[unit]) if _is_number(tare) else None
    mass_g = round(mass * GRAMS[unit])
    return Weighing(stable, mass_g, None, tare_g) if value == "Gross" else Weighing(stable, None, mass_g, tare_g)


def _is_number(value: object) -> TypeGuard[float]:
    return isinstance(value, int | float) and not isinstance(value, bool) and math.isfinite(value)


async def try_weighbridge(source: OpcUaSource | TcpLineSource, show: Callable[[str], None] = lambda _: None) -> str:
    """Test a weighbridge. Return a description of the problem, or else "", and pass what it reads to `show`."""
    answered = asyncio.Event()
    weighbridge = Weighbridge(source, lambda _: None, lambda _: answered.set())
    reading = asyncio.create_task(weighbridge.run())
    try:
        async with asyncio.timeout(2 * RESPONSE_TIMEOUT_S):
            await answered.wait()
        async with asyncio.timeout(RESPONSE_TIMEOUT_S):
            await weighbridge.judged.wait()
    except TimeoutError:
        if not answered.is_set():
            return "no answer"
        if isinstance(source, TcpLineSource) and not source.protocol and weighbridge.complaint == _NOTHING_SENT:
            return f"{weighbridge.complaint}: if it must be asked, set `protocol` or `format.request`"
    finally:
        reading.cancel()
    if weighbridge.understood:
        show(weighbridge.describe())
        mass_g = weighbridge.latest and weighbridge.latest.mass_g(source.value)
        if mass_g and not -EMPTY_G <= mass_g <= _HEAVIEST_TRUCK_G:
            return "no truck has such a mass: check the unit, the sign and the order of the digits"
    return "" if weighbridge.understood else weighbridge.complaint
