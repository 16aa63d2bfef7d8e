"""Weighbridges: a real OPC UA server with the nodes of the companion specification, and lines over TCP."""

import asyncio
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest
from asyncua import Server, ua

from comity._api.bridge.drivers import weighbridge
from comity._api.bridge.drivers.barrier import HttpBarrier, OpcUaBarrier
from comity._api.bridge.drivers.command_errors import BarrierFailed
from comity._api.bridge.drivers.indicators import FrameReader
from comity._api.bridge.drivers.indicators.driver import Weighing
from comity._api.bridge.drivers.weighbridge import OpcUaSource, TcpLineSource, Weighbridge, try_weighbridge
from comity._api.bridge.health import DeviceHealth
from tests.support.lanes.fleets import held_port
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, until


class Scale:
    """A server with a variable CurrentWeight and the properties of WeightItemType (OPC 40200, table 143)."""

    def __init__(self, port: int) -> None:
        self.url = f"opc.tcp://127.0.0.1:{port}"
        self.server = Server()
        self.parts: dict[str, Any] = {}
        self.node = self.barrier = ""

    async def start(self) -> None:
        await self.server.init()
        self.server.set_endpoint(self.url)
        index = await self.server.register_namespace("http://opcfoundation.org/UA/Scales/V2/")
        weight = await self.server.nodes.objects.add_variable(index, "CurrentWeight", 0.0)
        self.node = weight.nodeid.to_string()
        values = {"Gross": 0.0, "Net": 0.0, "WeightStable": False, "Overload": False, "Underload": False}
        for name, value in (values | {"Invalid": False}).items():
            self.parts[name] = await weight.add_property(index, name, value)
        self.parts["CurrentWeight"] = weight
        self.parts["EngineeringUnits"] = await weight.add_property(0, "EngineeringUnits", unit_of(b"KGM"))
        barrier = await self.server.nodes.objects.add_variable(index, "Open", False)
        await barrier.set_writable()
        self.barrier = barrier.nodeid.to_string()
        await self.server.start()

    async def show(self, gross_kg: float, *, stable: bool = True) -> None:
        await self.parts["Gross"].write_value(float(gross_kg))
        await self.parts["WeightStable"].write_value(stable)

    async def set(self, name: str, value: object, status: int = ua.StatusCodes.Good) -> None:
        data = ua.DataValue(ua.Variant.from_python(value), ua.StatusCode(status))
        await self.server.write_attribute_value(self.parts[name].nodeid, data)


def unit_of(code: bytes) -> ua.EUInformation:
    return ua.EUInformation(UnitId=int.from_bytes(code, "big"))


@asynccontextmanager
async def scale() -> AsyncIterator[Scale]:
    found = Scale(free_port())
    await found.start()
    try:
        yield found
    finally:
        await found.server.stop()


@pytest.fixture(autouse=True)
def sooner(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(weighbridge, "POLL_INTERVAL_S", 0.02)
    monkeypatch.setattr(weighbridge, "RETRY_DELAY_S", 0.05)


async def test_a_real_server_gives_stable_masses_and_opens_a_barrier() -> None:
    async with scale() as server:
        masses: list[int] = []
        source = OpcUaSource(server.url, server.node)
        await server.show(38_000, stable=False)
        bridge = Weighbridge(source, masses.append, lambda _: None)
        reading = asyncio.create_task(bridge.run())
        await bridge.judged.wait()
        assert masses == []
        await server.show(38_420)
        await until(lambda: masses)
        await server.show(40, stable=False)  # it has left, and another of the same mass comes
        await until(lambda: len(masses) == 2)
        await server.show(38_420)
        await until(lambda: len(masses) == 3)
        reading.cancel()
        assert masses == [38_420_000, 0, 38_420_000]

        await OpcUaBarrier(server.url, server.barrier).open()
        assert await server.server.get_node(ua.NodeId.from_string(server.barrier)).read_value() is True
        assert await try_weighbridge(source) == ""
        assert "BadNodeIdUnknown" in await try_weighbridge(OpcUaSource(server.url, "ns=2;s=nothing"))


@pytest.mark.parametrize(
    ("moves_at", "shows", "mass_g"),
    [
        ("Gross", [(12_000.0, False), (38_000.0, True)], None),  # it drives on, and stands
        ("WeightStable", [(38_000.0, True), (20_000.0, False)], None),  # it drives off
        ("Overload", [(12_000.0, False), (38_000.0, True)], 38_000_000),
    ],
)
async def test_a_mass_read_while_unstable_is_ignored(
    moves_at: str, shows: list[tuple[float, bool]], mass_g: int | None
) -> None:
    """A server answers the parts of one request one after the other; the vehicle moves after one of them."""

    class Answers:
        async def read_attributes(self, names: list[str]) -> list[ua.DataValue]:
            return [self._tell(name) for name in names]

        def _tell(self, name: str) -> ua.DataValue:
            value = {"Gross": shows[0][0], "WeightStable": shows[0][1]}.get(name, False)
            if name == moves_at and len(shows) > 1:
                del shows[0]
            return ua.DataValue(ua.Variant.from_python(value))

    parts = {name: name for name in ("Gross", "WeightStable", "Overload")}
    weighing = await weighbridge._read_weighing(Answers(), None, parts, "Gross")
    assert (weighing.gross_g if weighing.stable else None) == mass_g


async def weighed_with_a_constant(constant: str) -> Any:
    values = {"Gross": 32_000.0, "WeightStable": True, "Tare": 0.0, "EngineeringUnits": unit_of(b"KGM")}

    class Answers:
        async def read_attributes(self, names: list[str]) -> list[ua.DataValue]:
            statuses = [ua.StatusCode(0x0700 if name == constant else 0) for name in names]
            return [
                ua.DataValue(ua.Variant.from_python(values[name]), each)
                for name, each in zip(names, statuses, strict=True)
            ]

    return await weighbridge._read_weighing(Answers(), "Gross", {name: name for name in values}, "Gross")


@pytest.mark.parametrize("setting", ["EngineeringUnits", "Tare"])
async def test_a_setting_of_the_scale_may_be_constant(setting: str) -> None:
    assert (await weighed_with_a_constant(setting)).gross_g == 32_000_000


@pytest.mark.parametrize("measured", ["Gross", "WeightStable"])
async def test_what_the_scale_measures_may_not_be_constant(measured: str) -> None:
    with pytest.raises(ua.UaStatusCodeError):
        await weighed_with_a_constant(measured)


async def test_a_mass_counts_only_with_the_status_and_the_unit_that_it_came_with() -> None:
    """The cases share one server, which takes seconds to start."""
    at_upper_limit = 0x0600
    faults = [
        ("CurrentWeight", 0.0, ua.StatusCodes.BadSensorFailure, "BadSensorFailure"),
        ("CurrentWeight", 0.0, ua.StatusCodes.UncertainLastUsableValue, "UncertainLastUsableValue"),
        ("CurrentWeight", 0.0, at_upper_limit, "BadOutOfRange"),
        ("WeightStable", True, ua.StatusCodes.GoodLocalOverride, "GoodLocalOverride"),
        ("Gross", 32_000.0, ua.StatusCodes.GoodLocalOverride, "GoodLocalOverride"),
        ("Invalid", True, ua.StatusCodes.Good, "reports that its mass is invalid"),
        ("EngineeringUnits", unit_of(b"LBR"), ua.StatusCodes.Good, "set the scale to g, kg or t"),
    ]
    masses: list[int] = []
    health = DeviceHealth()
    async with scale() as server:
        await server.show(0)
        bridge = Weighbridge(OpcUaSource(server.url, server.node), masses.append, lambda _: None, health=health)
        reading = asyncio.create_task(bridge.run())
        for name, value, status, complaint in faults:
            await until(lambda: bridge.understood and not health.is_faulty("weighbridge"))
            sound = await server.parts[name].read_value()

            await server.set(name, value, status)
            if name != "Gross":
                await server.set("Gross", 32_000.0)
            await until(lambda: health.is_faulty("weighbridge") or any(masses))

            assert not any(masses), name
            assert complaint in bridge.complaint
            await server.set("Gross", 0.0)
            await server.set(name, sound)

        await until(lambda: not health.is_faulty("weighbridge"))
        await server.set("EngineeringUnits", unit_of(b"TNE"))
        await server.show(32)
        await until(lambda: any(masses))
        reading.cancel()
    assert masses[-1] == 32_000_000


async def test_a_barrier_that_does_not_answer_is_not_open() -> None:
    port = free_port()
    for barrier in (HttpBarrier(f"http://127.0.0.1:{port}/open"), OpcUaBarrier(f"opc.tcp://127.0.0.1:{port}", "i=1")):
        with pytest.raises(BarrierFailed):
            await barrier.open()


async def test_a_loopback_barrier_is_not_contacted_through_a_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    async def controller(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\nopen")
        writer.write(b"HTTP/1.1 204 opened\r\n\r\n")
        writer.close()

    monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{free_port()}")
    server = await asyncio.start_server(controller, "127.0.0.1", 0)
    await HttpBarrier(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/open").open()
    server.close()


def mass_in(line, value="Gross"):
    """Return the mass that an indicator's line gives, if it is stable."""
    weighings = FrameReader().feed(line.rstrip(b"\r\n") + b"\r\n")
    return next((each.mass_g(value) for each in weighings if isinstance(each, Weighing) and each.stable), None)


@pytest.mark.parametrize(
    ("line", "mass_g"),
    [
        (b"ST,GS,+0038420kg\r\n", 38_420_000),
        (b"ST,GS,+  12.50 t\r\n", 12_500_000),
        (b"ST,NT,+0018400kg\r\n", None),
        (b"ST,TR,+0015000kg\r\n", None),
        (b"ST,GS, 33400,kg", 33_400_000),
        (b"ST,GS,+033,400kg", 33_400_000),
        (b"ST,GS,+0033,400 KG", 33_400_000),
        (b"ST,GS,+33400,5kg", 33_400_500),
        (b"ST,GS,   33,40 t", 33_400_000),
        (b"ST,GS,  33,400 t", 33_400_000),
        (b"ST,GS,-0000020kg", -20_000),
        (b"US,GS,+0038420kg\r\n", None),
        (b"OL,GS,+9999999kg\r\n", None),
        (b"\xff\x00", None),
        (b"ST,GS,+0038420lb\r\n", None),
    ],
)
def test_lines_give_a_stable_mass(line: bytes, mass_g: int | None) -> None:
    assert mass_in(line) == mass_g


@pytest.mark.parametrize(
    ("line", "mass_g"),
    [
        (b"S S 33 400 kg", 33_400_000),
        (b"S S 3 34 00 kg", None),
        (b"S S 1.2.3 kg", None),
        (b"S S      38420 kg\r\n", 38_420_000),
        (b"S D      38420 kg\r\n", None),
        (b"S I\r\n", None),
    ],
)
def test_lines_of_mt_sics_give_a_stable_net_mass(line: bytes, mass_g: int | None) -> None:
    assert mass_in(line, "Net") == mass_g


def test_the_lane_configuration_selects_gross_or_net_mass() -> None:
    assert mass_in(b"ST,NT,+0018400kg", "Net") == 18_400_000
    assert mass_in(b"ST,GS,+0033400kg", "Net") is None
    assert mass_in(b"S S 33400 kg", "Net") == 33_400_000


@asynccontextmanager
async def indicator_of(data: bytes) -> AsyncIterator[TcpLineSource]:
    """Sends this again and again, until nobody listens."""

    async def sends(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(ConnectionError):
            while True:
                writer.write(data)
                await writer.drain()
                await asyncio.sleep(0.005)

    server = await asyncio.start_server(sends, "127.0.0.1", 0)
    try:
        yield TcpLineSource("127.0.0.1", server.sockets[0].getsockname()[1])
    finally:
        server.close()


async def test_tare_and_net_lines_between_gross_ones_are_ignored() -> None:
    masses: list[int] = []
    async with indicator_of(b"ST,GS,+0033400kg\r\nST,NT,+0018400kg\r\nST,TR,+0015000kg\r\n") as source:
        bridge = Weighbridge(source, masses.append, lambda _: None)
        reading = asyncio.create_task(bridge.run())
        await until(lambda: masses)
        await asyncio.sleep(0.05)
        reading.cancel()
    assert masses == [33_400_000]


@pytest.mark.parametrize("end", [b"\r", b"\n", b"\r\n", b"\x03"])
async def test_any_line_ending_is_accepted(end: bytes) -> None:
    async with indicator_of(b"\x02ST,GS,+0033400kg" + end) as source:
        assert await try_weighbridge(source) == ""


@pytest.mark.parametrize(
    ("data", "trouble"),
    [
        (b"W=33400\r\n", "sends 'W=33400', which is not understood: check its format, unit and baud rate"),
        (b"ST,NT,+0018400kg\r\n", "sends no gross mass, only net or tare"),
        (b"S S 18400 kg\r\n", "sends no gross mass, only net or tare"),
        (b"\x1b+0334000\x1b" * 50, "which is not understood"),
    ],
)
async def test_check_detects_a_weighbridge_with_an_unknown_format(data: bytes, trouble: str) -> None:
    async with indicator_of(data) as source:
        assert trouble in await try_weighbridge(source)


async def test_check_detects_a_silent_weighbridge(monkeypatch: pytest.MonkeyPatch) -> None:
    async def silent(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        monkeypatch.setattr(weighbridge, "RESPONSE_TIMEOUT_S", 0.05)  # from here on: nobody waits longer
        await asyncio.sleep(PATIENCE_S)

    server = await asyncio.start_server(silent, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    assert await try_weighbridge(TcpLineSource("127.0.0.1", port)) == (
        "is connected, but sends no mass: if it must be asked, set `protocol` or `format.request`"
    )
    server.close()


async def test_an_unknown_format_is_logged_once() -> None:
    masses: list[int] = []
    logged: list[str] = []
    async with indicator_of(b"ST,GS,+0033400kg\r\nTICKET 17\r\nUS,GS,+0000100kg\r\n") as source:
        reading = asyncio.create_task(Weighbridge(source, masses.append, logged.append).run())
        await until(lambda: len(masses) > 5)
        reading.cancel()
    assert len(logged) == 2
    assert "sends 'TICKET 17', which is not understood" in logged[1]


@pytest.mark.parametrize(("lines", "is_watched"), [(3, False), (1, True)])
async def test_an_indicator_that_falls_silent_counts_as_disconnected(
    monkeypatch: pytest.MonkeyPatch, lines: int, is_watched: bool
) -> None:
    """It was switched off: who stands there now is another vehicle. One that speaks only of changes may be silent."""
    monkeypatch.setattr(weighbridge, "SILENCE_S", 0.02)
    events: list[object] = []
    logged: list[str] = []

    async def indicator(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"\r\n" + b"ST,GS,+0033400kg\r\n" * lines)
        await (asyncio.sleep(0.1) if is_watched else until(lambda: "unwatched" in events))
        writer.write(b"ST,GS,+0033400kg\r\nST,GS,+0044000kg\r\n")
        monkeypatch.setattr(weighbridge, "SILENCE_S", PATIENCE_S)  # the silence that follows is not under test
        await asyncio.sleep(PATIENCE_S)

    server = await asyncio.start_server(indicator, "127.0.0.1", 0)
    source = TcpLineSource("127.0.0.1", server.sockets[0].getsockname()[1])
    bridge = Weighbridge(source, events.append, logged.append, lambda: events.append("unwatched"))
    reading = asyncio.create_task(bridge.run())
    await until(lambda: 44_000_000 in events)
    reading.cancel()
    server.close()
    assert events == [33_400_000, *([] if is_watched else ["unwatched", 33_400_000]), 44_000_000]
    assert [each.partition(": ")[2] for each in logged] == (
        ["connected"] if is_watched else ["connected", "has stopped sending", "is sending again"]
    )


async def test_a_connection_to_an_indicator_without_power_is_detected_as_dead(monkeypatch: pytest.MonkeyPatch) -> None:
    """It says nothing, not even that it has gone; and we only listen."""
    connect, writers = asyncio.open_connection, []

    async def connected(host: str, port: int) -> Any:
        reader, writer = await connect(host, port)
        writers.append(writer)
        return reader, writer

    monkeypatch.setattr(asyncio, "open_connection", connected)
    async with indicator_of(b"ST,GS,+0033400kg\r\n") as source:
        assert await try_weighbridge(source) == ""
    assert writers[0].get_extra_info("socket").getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE)


async def test_a_dropped_connection_is_reopened() -> None:
    masses: list[int] = []
    logged: list[str] = []
    kilograms = iter(range(38_000, 39_000))

    async def indicator(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"US,GS,+0000100kg\r\nST,GS,+%07dkg\r\nST,GS,+00" % next(kilograms))
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(indicator, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    reading = asyncio.create_task(Weighbridge(TcpLineSource("127.0.0.1", port), masses.append, logged.append).run())
    await until(lambda: len(masses) >= 4)
    reading.cancel()
    server.close()
    assert masses[:4] == [0, 38_000_000, 0, 38_001_000]
    assert logged[:2] == [
        f"weighbridge 127.0.0.1:{port}: connected",
        f"weighbridge 127.0.0.1:{port}: connection closed; trying again",
    ]


@pytest.mark.parametrize("protocol", ["mt-sics", ""])
async def test_an_mt_sics_indicator_is_asked_and_its_tare_added(protocol: str) -> None:
    answers = {b"SI\r\n": b"S S      18400 kg\r\n", b"TA\r\n": b"TA A      15000 kg\r\n"}

    async def indicator(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if not protocol:  # set to send unasked
            writer.write(answers[b"SI\r\n"])
        while command := await reader.readline():
            writer.write(answers[command])

    server = await asyncio.start_server(indicator, "127.0.0.1", 0)
    masses: list[int] = []
    source = TcpLineSource("127.0.0.1", server.sockets[0].getsockname()[1], protocol=protocol)
    bridge = Weighbridge(source, masses.append, lambda _: None)
    reading = asyncio.create_task(bridge.run())
    await until(lambda: masses)
    reading.cancel()
    server.close()
    assert (masses, bridge.tare_g) == ([33_400_000], 15_000_000)


def test_a_scale_without_a_flag_is_stable_after_equal_readings(monkeypatch: pytest.MonkeyPatch) -> None:
    masses: list[int] = []
    bridge = Weighbridge(TcpLineSource("127.0.0.1", 1), masses.append, lambda _: None)
    driving_on = [12_000, 12_000, 12_000, 19_500, 27_800, 33_900]
    for second, kilograms in enumerate([*driving_on, 33_400, 33_420, 33_400, 33_380, 33_400, 9_000, 0]):
        monkeypatch.setattr(weighbridge, "time", SimpleNamespace(monotonic=partial(float, second)))
        bridge._take(Weighing(stable=None, shown_g=kilograms * 1000))
    assert masses == [33_400_000, 0]


async def test_a_weighbridge_that_cannot_be_reached_is_a_fault_until_it_is_back() -> None:
    health = DeviceHealth()
    with held_port() as held:
        port = held.getsockname()[1]
        bridge = Weighbridge(TcpLineSource("127.0.0.1", port), lambda _: None, lambda _: None, health=health)
        reading = asyncio.create_task(bridge.run())
        await until(lambda: health.is_faulty("weighbridge"))
        writers: list[asyncio.StreamWriter] = []
        server = await asyncio.start_server(lambda _, writer: writers.append(writer), "127.0.0.1", port)
        await until(lambda: writers)
        writers[0].write(b"ST,GS,+0000000kg\r\n")
        await until(lambda: not health.is_faulty("weighbridge"))
        reading.cancel()
        server.close()
