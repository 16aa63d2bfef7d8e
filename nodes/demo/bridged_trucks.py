"""Runs an MQTT broker and the fleet bridge for demo trucks that report over VDA 5050.

The trucks sign nothing. A real `comity bridge fleet` process signs with their keys. Leaving the `with` block stops
every process.
"""

import json
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion

from comity._api.bridge.drivers.local_map import LocalMap, ReferencePoint
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.report import Place
from comity._api.client.sender.queue import SUFFIX, path_of
from comity._ledger.algorithms import PrivateKey
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._nodes.demo.broker import mosquitto_program
from comity._nodes.demo.delivery import TemporaryFailure
from comity._nodes.demo.ports import free_port
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, Port, comity_command, is_listening
from comity._nodes.demo.steps import CheckFailed, require

BORDER: Final = "BORDER"
MAP: Final = "corridor"
MAKER: Final = "DEMO"
BATCH_S: Final = 5
# The bridge's minimum interval, so that no reported position is dropped.
FIX_EVERY_MS: Final = 100
BRIDGE: Final = "bridge"
START_TIMEOUT_S: Final = 60.0
POLL_S: Final = 0.05
# How the bridge's log marks a temporary failure and a permanent one.
_RETRY_PREFIX: Final = "not sent yet: "
_REFUSED: Final = "was refused permanently"
# Two reference points of the trucks' local map, a kilometre apart, near the border.
POINTS: Final = (ReferencePoint(0, 0, 46.68, 82.70), ReferencePoint(1000, 0, 46.68, 82.713109))


class TruckStatePublisher:
    """Publishes the demo trucks' VDA 5050 state messages to the MQTT broker."""

    def __init__(self, port: int) -> None:
        self._map = LocalMap(*POINTS)
        self._vehicles: dict[str, SyntheticVehicle] = {}
        self._client = Client(CallbackAPIVersion.VERSION2)
        self._client.connect("127.0.0.1", port)
        self._client.loop_start()

    def publish(
        self, truck: str, movement: str, latitude_udeg: int, longitude_udeg: int, *, at_border: bool = False
    ) -> None:
        """Publish a truck's position, and whether it is at the border."""
        vehicle = self._vehicles.setdefault(truck, SyntheticVehicle(MAKER, _serial(truck), MAP))
        x, y = self._map.metres(Place(latitude_udeg, longitude_udeg))
        at_ms = time.time_ns() // 1_000_000
        state = vehicle.state(at_ms, x, y, speed=8.0, order=movement, reached=BORDER if at_border else "")
        self._client.publish(*state, qos=1)

    def close(self) -> None:
        self._client.disconnect()
        self._client.loop_stop()


def _serial(truck: str) -> str:
    return truck.replace("/", "-")


class RunningBridge:
    """A running `comity bridge fleet` and its broker. `authorities` are the names to look for in its error messages."""

    def __init__(
        self, folder: Path, processes: NodeProcesses, trucks: TruckStatePublisher, authorities: Collection[str]
    ) -> None:
        self.trucks = trucks
        self._folder = folder
        self._processes = processes
        self._authorities = tuple(authorities)
        self._read_bytes = 0
        self.killed = 0

    def publish(
        self, truck: str, movement: str, latitude_udeg: int, longitude_udeg: int, *, at_border: bool = False
    ) -> None:
        self.trucks.publish(truck, movement, latitude_udeg, longitude_udeg, at_border=at_border)

    def outbox_of(self, truck: str) -> Path:
        """Return the path of the outbox file with everything signed for a truck."""
        return path_of(self._folder / "outboxes", truck, SUFFIX)

    def put_off(self) -> list[TemporaryFailure]:
        """Return the temporary failures logged since the last call. Raises CheckFailed for a permanent one."""
        self._processes.check_running()
        unread = self._processes[BRIDGE].log.read_bytes()[self._read_bytes :]
        complete_lines = unread[: unread.rfind(b"\n") + 1]
        self._read_bytes += len(complete_lines)
        found = []
        for line in complete_lines.decode(errors="replace").splitlines():
            require(_REFUSED not in line, line)
            if line.startswith(_RETRY_PREFIX):
                found.append(TemporaryFailure(line, 0.0, [name for name in self._authorities if name in line]))
        return found

    def lose_power(self) -> None:
        """Kill the bridge and restart it from its disk."""
        self._processes[BRIDGE].kill()
        self._processes.start([BRIDGE])
        self.killed += 1

    def end(self) -> None:
        """Stop the bridge and the broker. Raises CheckFailed unless both exit cleanly."""
        self.trucks.close()
        statuses = self._processes.stop()
        require(not any(statuses.values()), f"did not exit cleanly: {statuses}")
        self._processes.check_gone()


@contextmanager
def bridge(
    folder: Path,
    keys: Mapping[str, PrivateKey],
    *,
    gateway: str,
    authority: str,
    log: str,
    authorities: Collection[str] = (),
    batch_s: int = BATCH_S,
) -> Iterator[RunningBridge]:
    """Start a broker and a bridge for these trucks. Raises CheckFailed if no broker is installed."""
    program = mosquitto_program()
    if program is None:
        raise CheckFailed("--bridge needs an MQTT broker: apt-get install mosquitto")
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    port = free_port()
    (folder / "mosquitto.conf").write_text(f"listener {port} 127.0.0.1\nallow_anonymous true\n", encoding="utf-8")
    file = _write_file(folder, keys, f"127.0.0.1:{port}", gateway, authority, log, batch_s)
    processes = [
        NodeProcess(
            "mosquitto",
            [program, "-c", str(folder / "mosquitto.conf")],
            folder / "broker.log",
            (Port("127.0.0.1", port),),
        ),
        NodeProcess(BRIDGE, comity_command("bridge", "fleet", str(file)), folder / "bridge.log"),
    ]
    with NodeProcesses(processes) as running:
        running.start(["mosquitto"])
        _wait(lambda: is_listening(Port("127.0.0.1", port)), running)
        running.start([BRIDGE])
        _wait(lambda: "connected" in running[BRIDGE].log_tail(), running)
        trucks = TruckStatePublisher(port)
        try:
            yield RunningBridge(folder, running, trucks, authorities)
        finally:
            trucks.close()
            running.stop()


def _wait(condition: Callable[[], bool], running: NodeProcesses) -> None:
    until_s = time.monotonic() + START_TIMEOUT_S
    while not condition():
        running.check_running(name for name, process in running.processes.items() if process.pids)
        require(time.monotonic() < until_s, f"the bridge does not start: {running[BRIDGE].log_tail()}")
        time.sleep(POLL_S)


def _write_file(
    folder: Path, keys: Mapping[str, PrivateKey], broker: str, gateway: str, authority: str, log: str, batch_s: int
) -> Path:
    lines = [
        *(
            f"{name} = {json.dumps(value)}"
            for name, value in (("gateway", gateway), ("authority", authority), ("log", log))
        ),
        f'data = "outboxes"\nbatch_s = {batch_s}\nfix_every_ms = {FIX_EVERY_MS}',
        f'[mqtt]\nbroker = "{broker}"\nclient_id = "demonstration"',
        f'[vda5050]\nborder_nodes = ["{BORDER}"]\n[[vda5050.maps]]\nid = "{MAP}"\npoints = [',
        *(f"{{ x = {p.x}, y = {p.y}, latitude = {p.latitude}, longitude = {p.longitude} }}," for p in POINTS),
        "]",
    ]
    for truck, key in keys.items():
        replace_file(folder / f"{_serial(truck)}.key", key.to_pem(), PRIVATE_FILE_MODE)
        lines.append(
            f'[[trucks]]\nparticipant = "{truck}"\nkey = "{_serial(truck)}.key"\nvda5050 = "{MAKER}/{_serial(truck)}"'
        )
    file = folder / "fleet.toml"
    file.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return file
