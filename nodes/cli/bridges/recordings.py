"""Writes synthetic recordings of a fleet's messages, and plays recordings to a broker."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.bridge.config import FleetConfig
    from comity._api.bridge.drivers.mqtt import Broker
    from comity._api.bridge.fleet.recording import RecordedMessage


def write_synthetic_recording(
    config: FleetConfig, path: Path, orders: Sequence[str], minutes: float, every_s: float
) -> int:
    """Write a synthetic recording and return its number of messages. Exit if the configuration has no map or route."""
    from comity._api.bridge.fleet.recording import drive
    from comity._api.bridge.fleet.synthetic import SyntheticVehicle
    from comity._api.bridge.report import Place
    from comity._nodes.config.bridge import VDA5050

    if not config.maps or not config.rules.route:
        stop(f"{config.path}: expected a map under vda5050, and a corridor with a route", EXIT_USAGE)
    map_id, local_map = next(iter(config.maps.items()))
    way = [local_map.metres(Place(*position)) for position in config.rules.route]
    vehicles = {}
    for number, truck in enumerate(each for each in config.trucks if VDA5050 in each.devices):
        manufacturer, _, serial = truck.devices[VDA5050].partition("/")
        vehicle = SyntheticVehicle(manufacturer, serial, map_id, config.interface)
        vehicles[vehicle] = orders[number] if number < len(orders) else ""
    border_node = min(config.rules.border_nodes, default="")
    written = 0
    try:
        with path.open("x", encoding="utf-8") as file:
            for each in drive(vehicles, way, minutes=minutes, every_s=every_s, border_node=border_node):
                file.write(each.line())
                written += 1
    except FileExistsError:
        stop(f"{path}: already exists; nothing is overwritten", EXIT_USAGE)
    except BaseException as error:  # leave no partial recording, even after an interrupt
        path.unlink(missing_ok=True)
        if isinstance(error, OSError):
            stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
        raise
    return written


def play_recording(broker: Broker, path: Path, speed: float) -> int:
    """Publish a recording and return the number of messages sent. Exit with an error if the broker refuses."""
    from comity._api.bridge.drivers.mqtt import BrokerRefused
    from comity._api.bridge.fleet.recording import play

    number = length_ms = 0
    for each in _read(path):  # validate the complete file before any of it is played
        number, length_ms = number + 1, max(length_ms, each.after_ms)
    if not number:
        stop(f"{path}: has no messages", EXIT_USAGE)
    try:
        with progress_bar("messages") as progress:
            return play(
                broker, _read(path), length_ms=length_ms, speed=speed, progress=lambda done: progress(done, number)
            )
    except (BrokerRefused, OSError) as error:
        stop(f"broker {broker.host}:{broker.port}: {error}", EXIT_UNAVAILABLE)


def _read(path: Path) -> Iterator[RecordedMessage]:
    from comity._api.bridge.fleet.recording import InvalidRecording, read_line

    try:
        with path.open(encoding="utf-8", errors="replace") as file:
            for number, line in enumerate(file, start=1):
                if line.strip():
                    try:
                        yield read_line(line)
                    except InvalidRecording as error:
                        stop(f"{path}, line {number}: {error}", EXIT_USAGE)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
