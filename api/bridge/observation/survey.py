"""Follows the visits in a lane, and compares what its devices read in each."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from typing import Final, NamedTuple

from comity._api.bridge.config import LaneDevices
from comity._api.bridge.lane.core.controller import LaneCore
from comity._api.bridge.lane.core.events import Signal
from comity._api.bridge.lane.core.readings import ALARM, INTACT, DeviceReading
from comity._api.bridge.lane.core.sensors import AXLE_G
from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.core.tracker import APPROACH_S
from comity._api.bridge.lane.core.visit import Visit, has_lasted
from comity._api.bridge.lane.core.visit_table import State
from comity._api.bridge.observation.playback import Playback
from comity._api.bridge.observation.recording import SCALE, DeviceEvent

_TICK_MS: Final = 1000
# Only one timer, `unseen_s`, runs for longer, so the clock can then jump to the next event.
_TICKS_PER_GAP: Final = 120


class ObservedVisit(NamedTuple):
    began_ms: int
    read: str
    missed_by: list[str]
    disagreements: list[str]


class Survey:
    """`report` gets each visit as it ends.

    `alarm` gets the time, the device and the reading of each alarm and broken seal, since a lane never ignores those.
    """

    def __init__(
        self,
        devices: LaneDevices,
        report: Callable[[ObservedVisit], None],
        alarm: Callable[[int, str, str], None] = lambda *_: None,
    ) -> None:
        self._alarm = alarm
        self._rules, self._report, self._now_ms = devices.rules, report, 0
        self._core = LaneCore(devices.rules, "", LaneState(), 0)
        self._playback = Playback(devices, self, lambda: self._now_ms)
        self.figures, self.visit_count = self._playback.figures, 0
        self._visit: Visit | None = None
        # What each device has read of each kind, in this visit.
        self._received: dict[str, dict[str, set[str]]] = {}

    def play(self, event: DeviceEvent) -> None:
        first_ms = self._now_ms - self._now_ms % _TICK_MS + _TICK_MS
        for now_ms in (*range(first_ms, event.at_ms, _TICK_MS)[:_TICKS_PER_GAP], event.at_ms):
            self._now_ms = now_ms
            self._core.handle(Signal.TICK, now_ms)
            tracker = self._core.tracker
            if self._core.state.position is State.AT_BARRIER and has_lasted(tracker.since_ms, now_ms, APPROACH_S):
                tracker.release("opened")
            self._follow(self._core.state.waiting)
        self._playback.play(event)

    def finish(self) -> None:
        self._follow(None)

    def unwatched(self) -> None:
        self._core.handle(Signal.SCALE_LOST, self._now_ms)

    def take(self, read: DeviceReading) -> None:
        core = self._core
        if read.answer == ALARM or {*read.seen.seals.values()} - {INTACT}:
            self._alarm(self._now_ms, read.device, read.describe())
        if self._drives_off(read):
            core.tracker.release("opened")
        core.handle(read, self._now_ms)
        self._follow(core.state.waiting)
        if core.ignored.pop(read.device, 0):
            self.figures[read.device].ignored += 1
        elif self._visit is not None and not read.is_empty:
            self._note(read)

    def _drives_off(self, read: DeviceReading) -> bool:
        load_g = read.seen.mass_g if read.moving_g is None else read.moving_g
        if load_g is None or read.is_weighed_once or read.is_stored or not self._rules.weighed_until_open:
            return False
        return self._visit is not None and load_g <= (self._visit.counted_g or 0) - AXLE_G

    def _note(self, read: DeviceReading) -> None:
        seen = self._core.tracker.without_departed(read)
        if replace(read, seen=seen, unclear_seals=()).is_empty:
            return
        received = self._received.setdefault(read.device, defaultdict(set))
        for kind, values in (
            ("plate", [seen.vehicle]),
            ("trailer", [seen.trailer]),
            ("tags", seen.tags),
            ("containers", (*seen.containers, *seen.garbled)),
            ("seals", [f"{number} {state}" for number, state in seen.seals.items()]),
        ):
            if any(values) and not read.answer:  # an answer may name a vehicle further up the queue
                received[kind].update(values)

    def _follow(self, waiting: Visit | None) -> None:
        if waiting is self._visit:
            return
        if self._visit is not None and (self._visit.shows_vehicle or self._visit.counted_g):
            self._count(self._visit)
        self._visit, self._received = waiting, {}

    def _count(self, visit: Visit) -> None:
        self.visit_count += 1
        missed_by, disagreements = [], []
        for name, figures in self.figures.items():
            if visit.counted_g if name == SCALE else name in self._received:
                figures.read += 1
            else:
                figures.missed += 1
                missed_by.append(name.lstrip("/"))
            doubted = [
                f"{name} read {' and '.join(sorted(values))}"
                for kind, values in self._received.get(name, {}).items()
                if (kind in ("plate", "trailer") and len(values) > 1)
                or any(other.get(kind, values) != values for other in self._received.values())
            ]
            figures.disagreed += bool(doubted)
            disagreements += doubted
        read = DeviceReading(replace(visit.seen, mass_g=visit.counted_g), unclear_seals=visit.unclear_seals)
        self._report(ObservedVisit(visit.began_ms, read.describe(), missed_by, disagreements))
