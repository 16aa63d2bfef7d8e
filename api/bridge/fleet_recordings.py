"""Writes synthetic recordings of a fleet's messages, and plays recordings to a broker."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from comity._api.bridge.config import VDA5050, FleetConfig
from comity._api.bridge.drivers.mqtt import Broker, BrokerRefused
from comity._api.bridge.fleet.recording import InvalidRecording, RecordedMessage, drive, play, read_line
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.report import Place
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.progress import ProgressBars, no_progress


def write_synthetic_recording(
    config: FleetConfig, path: Path, orders: Sequence[str], minutes: float, every_s: float
) -> int:
    """Write a synthetic recording and return its number of messages."""
    if not config.maps or not config.rules.route:
        raise UsageError(f"{config.path}: expected a map under vda5050, and a corridor with a route")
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
        raise UsageError(f"{path}: already exists; nothing is overwritten") from None
    except BaseException as error:  # leave no partial recording, even after an interrupt
        path.unlink(missing_ok=True)
        if isinstance(error, OSError):
            raise UnavailableError(f"{path}: {error.strerror or error}") from error
        raise
    return written


def play_recording(broker: Broker, path: Path, speed: float, progress_bar: ProgressBars = no_progress) -> int:
    """Publish a recording and return the number of messages sent."""
    number = length_ms = 0
    for each in _read(path):  # validate the complete file before any of it is played
        number, length_ms = number + 1, max(length_ms, each.after_ms)
    if not number:
        raise UsageError(f"{path}: has no messages")
    try:
        with progress_bar("messages") as progress:
            return play(
                broker, _read(path), length_ms=length_ms, speed=speed, progress=lambda done: progress(done, number)
            )
    except (BrokerRefused, OSError) as error:
        raise UnavailableError(f"broker {broker.host}:{broker.port}: {error}") from error


def _read(path: Path) -> Iterator[RecordedMessage]:
    try:
        with path.open(encoding="utf-8", errors="replace") as file:
            for number, line in enumerate(file, start=1):
                if line.strip():
                    try:
                        yield read_line(line)
                    except InvalidRecording as error:
                        raise UsageError(f"{path}, line {number}: {error}") from error
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error
