"""What the parts of the core share while they handle one event."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from comity._api.bridge.lane.core.events import LaneEffect, Local, Log, PlatesInUse
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.core.tracker import VisitTracker
from comity._api.bridge.lane.core.visit import Visit, has_lasted
from comity._api.protocol.plates import Relation
from comity._contracts.view_types.movement import MovementView


@dataclass(slots=True)
class LaneContext:
    rules: LaneRules
    terminal: str
    state: LaneState
    tracker: VisitTracker
    now_ms: int
    # The latest news from the shell, which it gives again after a restart.
    local: Local = field(default=Local({}, (), ()))
    in_use: PlatesInUse = field(default=PlatesInUse(frozenset(), {}))
    candidates: Sequence[MovementView] = ()  # the records that the waiting vehicle's readings last pointed to
    is_offline: bool = False
    effects: list[LaneEffect] = field(default_factory=list)

    def has_lasted(self, since_ms: int, seconds: float) -> bool:
        return has_lasted(since_ms, self.now_ms, seconds)

    def has_backlog(self, mrn: str) -> bool:
        return any(movement == mrn for movement, _ in self.local.unsent)

    def concerns(self, name: str, visit: Visit) -> Relation:
        return visit.concerns(name, self.in_use.plates)

    def expect_passage(self, visit: Visit) -> None:
        """Note that the record may say that this truck has crossed, which the lane must correct if it does not."""
        pending = (visit.movement, visit.ticket)
        if self.rules.border_step and pending not in self.state.pending:
            self.state.pending.append(pending)

    def log(self, text: str) -> None:
        self.effects.append(Log(text))
