"""Feeds recorded events through a lane's own drivers, in the time of the recording."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Protocol

from comity._api.bridge.config import LaneDevices
from comity._api.bridge.drivers.weighbridge import Weighbridge
from comity._api.bridge.lane.core.readings import DeviceReading, weighing
from comity._api.bridge.lane.devices.message import fields_of
from comity._api.bridge.lane.devices.parsing import read_all
from comity._api.bridge.observation.recording import CLOCK, SCALE, DeviceEvent


class ReadingSink(Protocol):
    """A whole `Lane`, or a `Survey`."""

    def take(self, read: DeviceReading) -> None: ...
    def unwatched(self) -> None: ...


@dataclass(slots=True)
class DeviceFigures:
    messages: int = 0
    failed: int = 0
    ignored: int = 0
    read: int = 0
    missed: int = 0
    disagreed: int = 0
    last_reading: str = ""
    last_fault: str = ""
    never_read: tuple[str, ...] = ()  # the fields that it should send, which may have a wrong path


class Playback:
    """The caller sets its clock to each event's time before it plays that event."""

    def __init__(self, devices: LaneDevices, sink: ReadingSink, clock_ms: Callable[[], int]) -> None:
        self._readers, self._sink = {each.name: each for each in devices.readings}, sink
        self.figures = {each.name: DeviceFigures(never_read=each.reads) for each in devices.readings}
        self.figures |= {SCALE: DeviceFigures()} if devices.weighbridge else {}
        self._scale = devices.weighbridge and Weighbridge(
            devices.weighbridge,
            self._weighed,
            lambda _: None,
            sink.unwatched,
            moving=lambda mass_g: sink.take(weighing(mass_g, is_stable=False)),
            clock_s=lambda: clock_ms() / 1000,
        )

    def _weighed(self, mass_g: int) -> None:
        self._sink.take(replace(weighing(mass_g, self._scale.tare_g if self._scale else None), device=SCALE))

    def play(self, event: DeviceEvent) -> None:
        if event.device == CLOCK:
            return
        figures = self.figures.setdefault(event.device, DeviceFigures())
        if event.device == SCALE and (scale := self._scale):
            scale.replay(event.data)
            if event.data is None or scale.unusable_count > figures.failed:
                figures.last_fault = "it was unreachable or silent" if event.data is None else scale.complaint
            figures.messages, figures.failed = scale.frame_count, scale.unusable_count
            figures.last_reading = scale.describe() if scale.latest else ""
            return
        figures.messages += 1
        fault: object = "the lane's file has no such device"
        if event.device in self._readers and isinstance(event.data, bytes):
            found, fault = read_all(self._readers[event.device], event.data)
            readings = dict.fromkeys(each.describe() for each in found if not each.is_empty)
            figures.last_reading = " | ".join(readings) or figures.last_reading
            for each in found:
                fault = fault or each.remark
                figures.never_read = tuple(name for name in figures.never_read if name not in fields_of(each))
                self._sink.take(each)
        if fault:
            figures.failed, figures.last_fault = figures.failed + 1, str(fault)
