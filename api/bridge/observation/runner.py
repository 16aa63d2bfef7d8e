"""Observes a lane's devices, replays a recording of them, and listens to them for a check."""

import asyncio
import datetime
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict
from pathlib import Path

from comity._api.bridge.check_result import BridgeCheckResult
from comity._api.bridge.config import LaneDevices
from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.indicators.driver import Weighing
from comity._api.bridge.drivers.mqtt import MqttListener, without_share
from comity._api.bridge.drivers.weighbridge import Weighbridge
from comity._api.bridge.lane.devices.intake import ReadingReceiver
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read_all
from comity._api.bridge.lane_runner import serve
from comity._api.bridge.observation.recording import CLOCK, SCALE, DeviceEvent, Recorder, read_recording
from comity._api.bridge.observation.survey import ObservedVisit, Survey
from comity._api.bridge.output import BridgeOutput
from comity._api.bridge.report import Unreadable
from comity._api.bridge.startup import beside_bridge
from comity._api.runtime.failures import UnavailableError, UsageError
from comity._ledger.atomic_files import PRIVATE_FILE_MODE

_COLUMNS = ("messages", "failed", "ignored", "read", "missed", "disagreed")


async def observe_lane(
    devices: LaneDevices, path: Path, limit_bytes: int, stopping: asyncio.Event, output: BridgeOutput
) -> None:
    with _new_recording(path, limit_bytes, output) as recorder, _reported_survey(devices, output) as survey:

        def take(event: DeviceEvent) -> None:
            if event.device != CLOCK or stopping.is_set():
                recorder.add(event)
            survey.play(event)

        await _listen(devices, take, stopping, output)


@contextmanager
def _new_recording(path: Path, limit_bytes: int, output: BridgeOutput) -> Iterator[Recorder]:
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, PRIVATE_FILE_MODE)
    except FileExistsError:
        raise UsageError(f"{path}: already exists; nothing is overwritten") from None
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror}") from error
    with os.fdopen(descriptor, "wb", buffering=0) as file:
        recorder, empty_size = Recorder(file, limit_bytes, output.trouble), file.tell()
        try:
            yield recorder
        finally:
            if file.tell() == empty_size and recorder.is_complete:  # it could not start
                path.unlink()


def replay_lane(devices: LaneDevices, path: Path, output: BridgeOutput) -> None:
    try:
        with path.open("rb") as file, _reported_survey(devices, output) as survey:
            for event in read_recording(file, output.trouble):
                survey.play(event)
    except Unreadable as error:
        raise UsageError(f"{path}, {error}") from error


async def check_readers(devices: LaneDevices, stopping: asyncio.Event, output: BridgeOutput) -> list[BridgeCheckResult]:
    """Listen until each reader has read all of its fields, or `stopping` is set."""
    survey = Survey(devices, lambda _: None, lambda _, name, read: output.trouble(f"ALARM of {name}: {read}"))

    def take(event: DeviceEvent) -> None:
        survey.play(event)
        if all(each.last_reading and not each.never_read for each in survey.figures.values()):
            stopping.set()

    await _listen(devices, take, stopping, output)
    results = []
    for name, each in survey.figures.items():
        silence = "" if each.last_reading else "sent messages, but no reading" if each.messages else "sent nothing"
        trouble = each.last_fault or silence
        results.append(BridgeCheckResult(f"reader {name}", trouble, not each.messages, heard=each.last_reading))
        if each.last_reading and each.never_read:
            unread = f"sent no {', '.join(each.never_read)}: if the vehicle had that, correct the map"
            results.append(BridgeCheckResult(f"reader {name}", reached=False, heard=unread))
    return results


async def _listen(
    devices: LaneDevices, take: Callable[[DeviceEvent], None], stopping: asyncio.Event, output: BridgeOutput
) -> None:
    """Pass on all that the devices send, and the time once a second."""
    loop, readers = asyncio.get_running_loop(), {each.name: each for each in devices.readings}

    def emit(device: str, data: bytes | Weighing | None = None) -> None:
        take(DeviceEvent(time.time_ns() // 1_000_000, device, data))

    def tap(name: str, payload: bytes) -> None:
        loop.call_soon_threadsafe(emit, name, _without_secrets(readers[name], payload))

    intake = ReadingReceiver(devices.readings, lambda _: None, BridgeCounters(output.trouble), tap=tap)
    servers = serve(devices.listen, intake.app(), "readings at {}NAME", stopping, output)
    listener = weighing = None
    if devices.broker is not None and devices.topics:
        broker, topics = beside_bridge(devices.broker, "observe"), [*map(without_share, devices.topics)]
        receive = intake.listener(devices.topics, loop)
        listener = MqttListener(broker, topics, receive, output.trouble, keep_session=False)
        listener.start()
    if devices.weighbridge is not None:
        scale = Weighbridge(devices.weighbridge, lambda _: None, output.trouble, tap=lambda data: emit(SCALE, data))
        weighing = asyncio.create_task(scale.run())
    try:
        while not stopping.is_set():
            emit(CLOCK)
            with suppress(TimeoutError):
                await asyncio.wait_for(stopping.wait(), 1)
        await asyncio.gather(*servers)
    finally:
        if weighing is not None:
            weighing.cancel()
        if listener is not None:
            await asyncio.to_thread(listener.stop)
    emit(CLOCK)


def _time(at_ms: int) -> str:
    return f"{datetime.datetime.fromtimestamp(at_ms // 1000, datetime.UTC):%Y-%m-%d %H:%M:%S} UTC"


def _without_secrets(reader: ReaderConfig, payload: bytes) -> bytes:
    """Vzenith's heartbeat has the camera's password, so only the text that marks a heartbeat is kept."""
    mark = reader.mapping.heartbeat_in(payload) if reader.mapping else b""
    return mark if mark and read_all(reader, payload) == ([], None) else payload


@contextmanager
def _reported_survey(devices: LaneDevices, output: BridgeOutput) -> Iterator[Survey]:
    def print_alarm(at_ms: int, device: str, read: str) -> None:
        output.result(
            f"{_time(at_ms)}  ALARM of {device}: {read}", alarm={"at_ms": at_ms, "device": device, "read": read}
        )

    def print_visit(visit: ObservedVisit) -> None:
        notes = [*visit.disagreements, *(f"{name} read nothing" for name in visit.missed_by)]
        output.result("\n    ".join([f"{_time(visit.began_ms)}  {visit.read}", *notes]), visit=visit._asdict())

    survey = Survey(devices, print_visit, print_alarm)
    yield survey
    survey.finish()
    rows = [{"device": name.lstrip("/"), **asdict(each)} for name, each in survey.figures.items()]
    table = [{name: name for name in ("device", *_COLUMNS)}, *rows]
    width = max(len(row["device"]) for row in table)
    lines = [f"{row['device']:<{width}}" + "".join(f"{row[name]:>11}" for name in _COLUMNS) for row in table]
    for key in ("reading", "fault"):
        lines += [f"last {key} of {row['device']}: {row[f'last_{key}']}" for row in rows if row[f"last_{key}"]]
    lines += [f"never read by {row['device']}: {', '.join(row['never_read'])}" for row in rows if row["never_read"]]
    output.result("\n".join([f"visits: {survey.visit_count}", *lines]), visits=survey.visit_count, devices=rows)
