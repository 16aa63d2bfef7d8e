"""Callers and the viewers of records. This module needs no token library, so the light install can use it."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from comity._contracts.escort.base.positions import UNDER_WAY
from comity._contracts.escort.record import SENT_BACK, Movement
from comity._contracts.escort.reservations import NOT_STARTED
from comity._contracts.kernel.machine import ESEAL, TERMINAL, TRUCK

RECORDS_PER_QUERY = 200
ANY_YARD = ""
# These roles sign for themselves, so they keep access to the records that they signed about.
DEVICES = frozenset({TERMINAL, TRUCK, ESEAL})
# These devices can be sold and then get a new key. They see nothing that ended before that key became valid.
RESALABLE_ROLES = frozenset({TRUCK, ESEAL})
_ONGOING_STATES = frozenset({*NOT_STARTED, *UNDER_WAY, SENT_BACK})


@dataclass(frozen=True, slots=True)
class Principal:
    """An authenticated caller, as the ledger knows it. `since_ms` is when the caller's key became valid."""

    id: str
    authority: str
    roles: frozenset[str]
    sees_all: bool
    kid: bytes
    since_ms: int = 0
    groups: frozenset[str] = frozenset()  # names that a record may list instead of the caller's id
    steps: tuple[str, ...] = ()  # for which a terminal is enrolled
    place: str = ""  # the code of the post or place to which it is bound, if any
    is_yard: bool = False
    asked_ms: int | None = field(default=None, compare=False)  # the time of a terminal's request

    @property
    def is_customs_lane(self) -> bool:
        return TERMINAL in self.roles and not self.is_yard

    def has_key_newer_than(self, time_ms: int) -> bool:
        """Return whether the caller is a truck or electronic seal whose key became valid after `time_ms`."""
        return bool(self.roles & RESALABLE_ROLES) and self.since_ms > time_ms


@dataclass(frozen=True, slots=True)
class YardViewers:
    """The yards that may see a movement: those in `ids`, and those at its `places` that are enrolled for a step.

    Each of the `steps` names a yard or `ANY_YARD`, the authority on whose side it is taken, and the step. The
    `late_steps` are awaited only until `late_until_ms`.
    """

    ids: frozenset[str] = frozenset()
    steps: frozenset[tuple[str, str, str]] = frozenset()
    places: frozenset[str] = frozenset()
    late_steps: frozenset[tuple[str, str, str]] = frozenset()
    late_until_ms: int = 0

    def include(self, yard: Principal) -> bool:
        is_in_time = yard.asked_ms is not None and yard.asked_ms <= self.late_until_ms
        steps = self.steps | self.late_steps if is_in_time else self.steps
        own_steps = ((name, yard.authority, step) for step in yard.steps for name in (ANY_YARD, yard.id))
        is_on_route = not yard.place or yard.place in self.places
        return yard.id in self.ids or (is_on_route and not steps.isdisjoint(own_steps))


@dataclass(frozen=True, slots=True)
class Viewers:
    """Who may see a record: participants by id, the customs lanes of some authorities, devices that signed about it,
    and yards that have a part in it.

    `parted` has the time at which each former truck or electronic seal stopped taking part.
    """

    ids: frozenset[str] = frozenset()
    terminals_of: frozenset[str] = frozenset()
    speakers: frozenset[str] = frozenset()
    parted: Mapping[str, int] = field(default_factory=dict)
    yards: YardViewers = YardViewers()

    def ended_before_key_of(self, principal: Principal) -> bool:
        """Return whether the caller's part in the record ended before its key became valid, under a previous owner."""
        return principal.id in self.parted and principal.has_key_newer_than(self.parted[principal.id])

    def include(self, principal: Principal) -> bool:
        if self.ended_before_key_of(principal):
            return principal.sees_all
        if principal.sees_all or principal.id in self.ids or not principal.groups.isdisjoint(self.ids):
            return True
        if principal.is_yard:
            return self.yards.include(principal)
        at_work = TERMINAL in principal.roles and principal.authority in self.terminals_of
        spoke = principal.id in self.speakers and bool(principal.roles & DEVICES)
        return at_work or spoke


def former_devices(movement: Movement) -> dict[str, int]:
    """Return the trucks and electronic seals that no longer take part in a movement, with the time each stopped."""
    until = {truck: until_ms for truck, until_ms in movement.former_trucks if truck != movement.truck}
    # The first version of the contract does not note when a journey ended.
    is_ongoing = movement.state in _ONGOING_STATES
    ended_ms = movement.journey_ended_ms or (None if is_ongoing else movement.since_ms)
    if ended_ms is not None:
        until |= {name: ended_ms for name in (movement.truck, *(seal.device for seal in movement.seals)) if name}
    return until
