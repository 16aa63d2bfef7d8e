"""Who asks, and whose own a record is: without the tokens that prove it, so that the light install can use it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from comity.contracts.escort.record import SENT_BACK, Movement
from comity.contracts.escort.reservations import NOT_STARTED
from comity.contracts.escort.v1_2.late_reports import UNDER_WAY
from comity.contracts.kernel.machine import ESEAL, TERMINAL, TRUCK

RECORDS_AT_ONCE = 200
# What these say they say for themselves, for as long as there are records of it.
DEVICES = frozenset({TERMINAL, TRUCK, ESEAL})
# What is sold, with its computer, and gets a new key then: it sees nothing of what was over before its key began.
SOLD = frozenset({TRUCK, ESEAL})
_LASTS = frozenset({*NOT_STARTED, *UNDER_WAY, SENT_BACK})


@dataclass(frozen=True, slots=True)
class Principal:
    """Who asks, as the ledger knows them; `since_ms`: from when on the key is valid that they ask with."""

    id: str
    authority: str
    roles: frozenset[str]
    sees_all: bool
    kid: bytes
    since_ms: int = 0

    def came_after(self, time_ms: int) -> bool:
        """Whether this is a truck or an electronic seal with a key that began after a time."""
        return bool(self.roles & SOLD) and self.since_ms > time_ms


@dataclass(frozen=True, slots=True)
class Viewers:
    """Whose own a record is: participants by their id, all terminals of some authorities, and devices that spoke.

    `parted`: until when trucks and electronic seals had a part in it that have none any more.
    """

    ids: frozenset[str] = frozenset()
    terminals_of: frozenset[str] = frozenset()
    speakers: frozenset[str] = frozenset()
    parted: Mapping[str, int] = field(default_factory=dict)

    def were_before(self, principal: Principal) -> bool:
        """Whether the caller's part was over before it got its key: it was another holder's."""
        return principal.id in self.parted and principal.came_after(self.parted[principal.id])

    def include(self, principal: Principal) -> bool:
        if self.were_before(principal):
            return principal.sees_all
        at_work = TERMINAL in principal.roles and principal.authority in self.terminals_of
        spoke = principal.id in self.speakers and bool(principal.roles & DEVICES)
        return principal.sees_all or principal.id in self.ids or at_work or spoke


def parted(movement: Movement) -> dict[str, int]:
    """The trucks and electronic seals whose part in a movement is over, and since when."""
    until = {truck: until_ms for truck, until_ms in movement.former_trucks if truck != movement.truck}
    # The first version of the contract does not note when a journey ended.
    lasts = movement.state in _LASTS
    ended_ms = movement.journey_ended_ms or (None if lasts else movement.since_ms)
    if ended_ms is not None:
        until |= {name: ended_ms for name in (movement.truck, *(seal.device for seal in movement.seals)) if name}
    return until
