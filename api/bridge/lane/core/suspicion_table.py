"""The stages by which an alarm reaches a truck's record.

A lane cannot be sure which truck has set off an alarm, so it keeps a *suspicion* against each that may have. That
begins with as much as the lane knows of the truck. Once it fits a movement, the movement gets a suspicion of its own,
which ends when the record has the finding. `TRANSITIONS` has every change of stage, and a missing key is a bug.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final


class Stage(Enum):
    NEXT = auto()  # it waits for the next truck, and has no subject
    VISIT = auto()  # its subject is the name of a visit
    PLATE = auto()  # its subject is a reading of a plate
    DUE = auto()  # its subject is an MRN, which is to get the finding
    NAMED = auto()  # the same on an officer's word, so a finding that this alarm has caused already will do
    SIGNED = auto()  # the finding is on its way to the record
    NOBODY = auto()  # an earlier release knew of no truck, so it is only shown to the officers


class Event(Enum):
    ARRIVED = auto()  # a truck is identified in the lane
    LEFT_READ = auto()  # its truck has left, and a plate is known
    LEFT_UNREAD = auto()
    NAMED = auto()  # an officer has closed the alarm with this truck
    SIGNED = auto()


TRANSITIONS: Final[Mapping[Stage, Mapping[Event, Stage]]] = {
    Stage.NEXT: {Event.ARRIVED: Stage.VISIT},
    Stage.VISIT: {Event.LEFT_READ: Stage.PLATE, Event.LEFT_UNREAD: Stage.NEXT},
    Stage.PLATE: {},
    Stage.DUE: {Event.NAMED: Stage.NAMED, Event.SIGNED: Stage.SIGNED},
    Stage.NAMED: {Event.NAMED: Stage.NAMED, Event.SIGNED: Stage.SIGNED},
    Stage.SIGNED: {Event.NAMED: Stage.SIGNED},
    Stage.NOBODY: {},
}
ON_MOVEMENT: Final = (Stage.DUE, Stage.NAMED, Stage.SIGNED)


@dataclass(slots=True)
class Suspicion:
    stage: Stage
    subject: str  # a name that `Visit.concerns` takes
    source: str  # the system that has raised the alarm
    alarm_ms: int = 0  # the `Alarm` that it comes from; 0 if an earlier release has not stored that
    heard_ms: int = 0
    heard_during: str = ""  # the visit or movement that it stops if its plate fits no open movement
    claimed_by: tuple[str, ...] = ()  # the movements that have got their own from this one
    named: tuple[str, ...] = ()  # the movements that have got their own from the closure, and need no second
    has_fitted: bool = False  # its plate was that of an open movement, so it is no misreading once that has closed
    looked_up_ms: int = 0
    unrecorded_ms: int = 0  # since when the lane knows that it is on no record

    @property
    def is_pending(self) -> bool:
        """Whether it has yet to reach a record. One that a movement has claimed only watches for further trucks."""
        return not self.claimed_by

    def fire(self, event: Event, subject: str | None = None) -> None:
        self.stage = TRANSITIONS[self.stage][event]
        if subject is not None:
            self.subject = subject
