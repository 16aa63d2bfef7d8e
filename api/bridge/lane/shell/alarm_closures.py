"""The alarms that were closed on a lane's own machine. Each is a file, which needs no network and stays as a record."""

from pathlib import Path

from pydantic import BaseModel, ValidationError

from comity._api.bridge.lane.core.events import OfficersOrder
from comity._ledger.atomic_files import replace_file


class AlarmClosure(BaseModel, frozen=True):
    order_id: str
    heard_ms: int
    truck: str  # a plate; empty if no truck has set the alarm off
    other_names: tuple[str, ...] = ()  # what else the lane knows of that truck: its MRN, plates and containers
    user: str
    reason: str
    closed_ms: int

    def as_order(self) -> OfficersOrder:
        author = f"user {self.user!r} of the lane's machine"
        return OfficersOrder(
            self.order_id, "close_alarm", self.heard_ms, self.truck, author, self.other_names, reason=self.reason
        )


class AlarmClosures:
    """The folder `closed-alarms` in a lane's data. Its methods raise OSError."""

    def __init__(self, data: Path) -> None:
        self._folder = data / "closed-alarms"

    def add(self, closure: AlarmClosure) -> None:
        self._folder.mkdir(exist_ok=True)
        replace_file(self._folder / f"{closure.heard_ms}.json", closure.model_dump_json().encode(), 0o644)

    def find(self, heard_ms: int) -> AlarmClosure | None:
        """Return the closure of an alarm. A damaged file closes nothing, so the command can be repeated."""
        try:
            return AlarmClosure.model_validate_json((self._folder / f"{heard_ms}.json").read_bytes())
        except FileNotFoundError, ValidationError:
            return None
