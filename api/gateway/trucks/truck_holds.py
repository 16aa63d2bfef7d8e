"""Stores the holds that this authority's officers have placed on trucks.

### This side's holds

A hold is kept by this side's gateway, so it works without the link to the other side. It lasts until an officer of this
side lifts it, and also stops that vehicle's next trip. Signing `resume` for one trip does not lift a hold that was
placed on another, or [that of an alarm](#an-open-alarm).

Gateways that share their storage have the same holds. A gateway without an attachments folder keeps them only in
memory, and forgets them when it stops.

A held truck gets no pass. Only this side's customs lanes still fetch it, because they are sent the holds too.

A hold that the gateway cannot store gets 503, even if the ledger has accepted its statement. Send it again. Until
the trip ends, any gateway stores a repeated hold, unless it was lifted there.
"""

from __future__ import annotations

import hashlib
import json
import math
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Final, NamedTuple

from comity._api.gateway.files.notices import LASTING_KINDS, LIFTING_KEPT_S, Notice, NoticeRules, NoticeStore
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.protocol.lanes import MAX_HOLDS, alarm_hold_id
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.typed_plates import without_chinese

_HELD_KIND, _LIFTED_KIND = LASTING_KINDS
_HELD: Final = NoticeRules(_HELD_KIND, math.inf, MAX_HOLDS, MAX_HOLDS, "too many trucks are held: lift some holds")
# A lifting is stored, because a hold may also be unknown here after the storage was lost.
_LIFTED: Final = NoticeRules(_LIFTED_KIND, LIFTING_KEPT_S, 10**6, 10**6, "too many holds were lifted within a year")


class TruckHold(NamedTuple):
    """It concerns a truck with any of the `names`. `entry` is the log index of its statement, or 0 without one."""

    id: str
    by: str
    at_s: float
    names: Sequence[str]
    entry: int
    is_reported: bool = False  # another gateway's, of which only a terminal has told

    @property
    def lifting_id(self) -> str:
        """The name under which its lifting is stored. A false report must not get the real hold with its id lifted."""
        return hashlib.sha256(json.dumps(self).encode()).hexdigest() if self.is_reported else self.id

    @property
    def movement(self) -> str:
        """The MRN on which it was placed, or an empty text if the truck was not identified."""
        for name in self.names:
            with suppress(IdentifierError):
                parse_mrn(name)
                return name
        return ""


def names_of(record: Movement) -> list[str]:
    return [record.plan.mrn, record.vehicle]


def identifiers_of(record: Movement) -> list[str]:
    """Return a trip's MRN, plates and containers. A hold on any of them stops it."""
    return [name for name in (*names_of(record), timeline_of(record).trailer, *record.plan.containers) if name]


def holds_naming(holds: Iterable[TruckHold], names: Sequence[str]) -> list[TruckHold]:
    # A Chinese plate may have been typed without its Chinese characters.
    spellings = {*names, *(without_chinese(name) for name in names if name.startswith("CN/"))}
    return [hold for hold in holds if not spellings.isdisjoint(hold.names)]


class TruckHolds:
    """All calls but `known` block on the disk, and raise a Problem."""

    def __init__(self, notices: NoticeStore, clock_s: Callable[[], float]) -> None:
        self._notices = notices
        self._clock_s = clock_s
        self._last_read: list[TruckHold] | None = None

    def all(self) -> list[TruckHold]:
        """Return the holds, oldest first."""
        notices = self._notices.all(_HELD, self._clock_s())
        holds = [TruckHold(name, by, at_s, content["names"], content["entry"]) for name, by, at_s, content in notices]
        self._last_read = holds
        return holds

    async def known(self) -> list[TruckHold]:
        """Return the holds, or those last read if the storage fails or is late, so that other trucks keep crossing.

        Raises Problem if they have not been read since the gateway started.
        """
        with suppress(Problem, StorageUnavailable):
            return await read_for_lanes(self.all)
        if self._last_read is None:
            raise Problem("storage_unavailable", "the gateway has not yet been able to read which trucks are held")
        return self._last_read

    def place(self, hold_id: str, names: Sequence[str], by: str, entry: int = 0) -> None:
        """Store a hold, unless it has been stored before."""
        now_s = self._clock_s()
        content = {"names": [name for name in names if name], "entry": entry}
        with self._notices._transaction("notices"):
            if content["names"] and not any(self._notices.one(rules, hold_id, now_s) for rules in (_HELD, _LIFTED)):
                self._notices.put(_HELD, Notice(hold_id, by, now_s, content))
            self.all()  # for `known`

    def place_for_alarm(self, closure_id: str, names: Iterable[str], by: str) -> None:
        """Store all the holds of an alarm, or none. Each name has its own, so freeing a tractor frees no trailer."""
        with self._notices._transaction("notices"):
            for name in names:
                self.place(alarm_hold_id(closure_id, name), [name], by)

    def lift(self, hold_ids: Iterable[str], by: str) -> None:
        """Lift holds. `known` learns of it from a later read, because this transaction may never commit."""
        with self._notices._transaction("notices"):
            for hold_id in hold_ids:
                self._notices.put(_LIFTED, Notice(hold_id, by, self._clock_s(), {}))
                self._notices.remove_notice(_HELD, hold_id)

    def lifted_among(self, hold_ids: Iterable[str]) -> list[str]:
        return [hold_id for hold_id in hold_ids if self._notices.one(_LIFTED, hold_id, self._clock_s())]
