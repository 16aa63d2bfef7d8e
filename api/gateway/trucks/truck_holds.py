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

A side has room for 1,000 holds. The last 100 places are only for alarms, so that a large recall cannot take them.

The gateway keeps each lift for a year, with its officer and its reason, and shows it only to this side's officers.
A lane reports what was lifted on its machine once it reaches a gateway. The lift of an alarm's hold on a trip stays
a task, however old it is, until an officer signs [its note](#the-note-of-a-lifted-hold).
"""

from __future__ import annotations

import hashlib
import json
import math
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Any, Final, NamedTuple

from comity._api.gateway.files.notices import LASTING_KINDS, LIFT_KEPT_S, Notice, NoticeRules, NoticeStore
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.protocol.lanes import MAX_HOLDS, READING, alarm_hold_id, is_alarm_hold
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.typed_plates import without_chinese

_HELD_KIND, _LIFTED_KIND, _UNRECORDED_KIND = LASTING_KINDS
_HELD: Final = NoticeRules(_HELD_KIND, math.inf, MAX_HOLDS, MAX_HOLDS, "too many trucks are held: lift some holds")
_ROOM_FOR_ALARMS: Final = 100
_HELD_WITHOUT_ALARM: Final = _HELD._replace(max_notices=MAX_HOLDS - _ROOM_FOR_ALARMS)
# A lift is stored, because a hold may also be unknown here after the storage was lost.
_LIFTED: Final = NoticeRules(_LIFTED_KIND, LIFT_KEPT_S, 10**6, 10**6, "too many holds were lifted within a year")
_UNRECORDED: Final = NoticeRules(_UNRECORDED_KIND, math.inf, 10**6, 10**6, "too many lifts await their notes")


class TruckHold(NamedTuple):
    """It concerns a truck with any of the `names`. `entry` is the log index of its statement, or 0 without one."""

    id: str
    by: str
    at_s: float
    names: Sequence[str]
    entry: int
    is_reported: bool = False  # another gateway's, which only a terminal has reported
    reason: str = ""

    @classmethod
    def of_report(cls, hold: dict[str, Any]) -> TruckHold:
        return cls(hold["id"], hold["by"], hold["since_ms"] / 1000, hold["names"], hold["entry"], is_reported=True)

    @property
    def shown_names(self) -> list[str]:
        """Its names without what only a lane understands: the visit, and the mark of a camera's reading."""
        return [
            *dict.fromkeys(name.removeprefix(READING) for name in self.names if name and not name.startswith("visit"))
        ]

    @property
    def lift_id(self) -> str:
        """The name under which its lift is stored. A false report must not get the real hold with its id lifted."""
        reported = (self.id, self.by, self.at_s, self.names, self.entry, self.is_reported)
        return hashlib.sha256(json.dumps(reported).encode()).hexdigest() if self.is_reported else self.id

    @property
    def movement(self) -> str:
        """The MRN on which it was placed, or an empty text if the truck was not identified."""
        for name in self.names:
            with suppress(IdentifierError):
                parse_mrn(name)
                return name
        return ""


class LiftRecord(NamedTuple):
    """The lift of one hold. `trips` are those that still lack its note, once the ledger has been asked."""

    name: str
    by: str
    at_s: float
    reason: str
    lane: str
    hold: TruckHold | None
    trips: list[str]

    @classmethod
    def of_notice(cls, notice: Notice) -> LiftRecord:
        """Gateways before 0.12.0 store no content."""
        name, by, at_s, content = notice
        hold = TruckHold(**content["hold"]) if content.get("hold") else None
        return cls(name, by, at_s, content.get("reason", ""), content.get("lane", ""), hold, content.get("trips", []))


def _stored_hold(notice: Notice) -> TruckHold:
    name, by, at_s, content = notice
    return TruckHold(name, by, at_s, content["names"], content["entry"], reason=content.get("reason", ""))


def names_of(record: Movement) -> list[str]:
    return [record.plan.mrn, record.vehicle]


def identifiers_of(record: Movement) -> list[str]:
    """Return a trip's MRN, plates and containers. A hold on any of them stops it."""
    return [name for name in (*names_of(record), timeline_of(record).trailer, *record.plan.containers) if name]


def plates_since(trip: Movement, since_ms: int) -> set[str]:
    """Return every plate that a trip has had since then, because its tractor or trailer may have been changed."""
    timeline = timeline_of(trip)
    changes = (change for each in timeline.amendments if each.recorded_ms >= since_ms for change in each.changes)
    return {trip.vehicle, timeline.trailer, *(old for field, old, _ in changes if field in ("vehicle", "trailer"))}


def stopping_names(record: Movement) -> list[str]:
    """Return the names whose holds show on a trip. A vehicle's hold does not show on the trips that it has finished."""
    return [record.plan.mrn] if timeline_of(record).phase == CLOSED else identifiers_of(record)


def spellings_of(names: Sequence[str]) -> set[str]:
    """A Chinese plate may have been typed without its Chinese characters."""
    return {*names, *(without_chinese(name) for name in names if name.startswith("CN/"))}


def holds_naming(holds: Iterable[TruckHold], names: Sequence[str]) -> list[TruckHold]:
    spellings = spellings_of(names)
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
        holds = [_stored_hold(notice) for notice in notices]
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

    def place(self, hold_id: str, names: Sequence[str], by: str, entry: int = 0, reason: str = "") -> None:
        """Store a hold, unless it has been stored before."""
        now_s = self._clock_s()
        content = {"names": [name for name in names if name], "entry": entry, "reason": reason}
        with self._notices._transaction("notices"):
            if content["names"] and not any(self._notices.one(rules, hold_id, now_s) for rules in (_HELD, _LIFTED)):
                limits = _HELD if is_alarm_hold(hold_id) else _HELD_WITHOUT_ALARM
                self._notices.put(limits, Notice(hold_id, by, now_s, content))
            self.all()  # for `known`

    def place_for_alarm(self, closure_id: str, names: Iterable[str], by: str, reason: str = "") -> None:
        """Store all the holds of an alarm, or none. Each name has its own, so freeing a tractor frees no trailer."""
        with self._notices._transaction("notices"):
            for name in names:
                self.place(alarm_hold_id(closure_id, name), [name], by, reason=reason)

    def lift(self, hold_ids: Iterable[str], by: str, reason: str = "", shown: Iterable[TruckHold] = ()) -> None:
        """Lift holds, and record it. `shown` describes those that only lanes report.

        `known` learns of it from a later read, because this transaction may never commit.
        """
        now_s = self._clock_s()
        described = {hold.lift_id: hold for hold in shown}
        with self._notices._transaction("notices"):
            for hold_id in hold_ids:
                stored = self._notices.one(_HELD, hold_id, now_s)
                hold = _stored_hold(stored) if stored else described.get(hold_id)
                self._record(_LIFTED, Notice(hold_id, by, now_s, {"reason": reason}), hold)
                self._notices.remove_notice(_HELD, hold_id)

    def record_lifted_at_lane(self, report: Notice, hold: TruckHold, reason: str) -> None:
        """Record that the lane of a report ignores a hold. The hold stays in force everywhere else."""
        name = hashlib.sha256(json.dumps([report.name, hold.id]).encode()).hexdigest()
        if self.lifted_among([name]):
            return
        lift = Notice(name, report.sender, report.at_s, {"reason": reason, "lane": report.content["lane"]})
        with self._notices._transaction("notices"):
            # A terminal must not use up the room that officers need.
            self._record(_LIFTED._replace(max_of_sender=MAX_HOLDS), lift, hold)

    def _record(self, rules: NoticeRules, lift: Notice, hold: TruckHold | None) -> None:
        if self.lifted_among([lift.name]):  # a repetition must not change who lifted it
            return
        lift = lift._replace(content=lift.content | {"hold": hold._asdict() if hold else None})
        self._notices.put(rules, lift)
        if hold and is_alarm_hold(hold.id):
            self._notices.put(_UNRECORDED, lift)

    def lifts(self, within_s: float) -> list[LiftRecord]:
        return [*map(LiftRecord.of_notice, self._notices.all(_LIFTED._replace(kept_s=within_s), self._clock_s()))]

    def unrecorded(self) -> list[LiftRecord]:
        """Return the lifts of alarms' holds that are not yet known to be on the ledger."""
        return [*map(LiftRecord.of_notice, self._notices.all(_UNRECORDED, self._clock_s()))]

    def set_trips_without_note(self, name: str, mrns: list[str]) -> None:
        """Store which trips still lack the note of a lift. Without any, its task ends."""
        with self._notices._transaction("notices"):
            task = self._notices.one(_UNRECORDED, name, self._clock_s())
            if task and mrns:
                self._notices.put(_UNRECORDED, task._replace(content=task.content | {"trips": mrns}))
            else:
                self._notices.remove_notice(_UNRECORDED, name)

    def lifted_among(self, hold_ids: Iterable[str]) -> list[str]:
        return [hold_id for hold_id in hold_ids if self._notices.one(_LIFTED, hold_id, self._clock_s())]
