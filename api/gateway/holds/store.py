"""Stores this side's holds, their lifts, and how far they have followed the log."""

from __future__ import annotations

import hashlib
import json
import math
import secrets
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, cast

from comity._api.gateway.files.notices import LASTING_KINDS, LIFT_KEPT_S, Notice, NoticeRules, NoticeStore
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.gateway.holds.hold import (
    LiftRecord,
    TruckHold,
    identifiers_of,
    names_to_spread,
    recall_hold_id,
    spread_id,
)
from comity._api.protocol.lanes import MAX_HOLD_NAMES, MAX_HOLDS, alarm_hold_id, is_alarm_hold
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement

_HELD_KIND, _LIFTED_KIND, _UNRECORDED_KIND = LASTING_KINDS
TOO_MANY_HOLDS: Final = "too many trucks are held: lift some holds"
MAX_ORDINARY_HOLDS: Final = MAX_HOLDS - 100
_HELD: Final = NoticeRules(_HELD_KIND, math.inf, MAX_HOLDS, MAX_HOLDS, TOO_MANY_HOLDS)
_HELD_WITHOUT_ALARM: Final = _HELD._replace(max_notices=MAX_ORDINARY_HOLDS)
# A lift is stored, because a hold may also be unknown here after the storage was lost.
_LIFTED: Final = NoticeRules(_LIFTED_KIND, LIFT_KEPT_S, 10**6, 10**6, "too many holds were lifted within a year")
_UNRECORDED: Final = NoticeRules(_UNRECORDED_KIND, math.inf, 10**6, 10**6, "too many lifts await their notes")
_POSITION: Final = NoticeRules("hold_position", math.inf, 1, 1, "")
_DAY_S: Final = 86_400
# The stored form of a lifted hold. Its recall is stored beside these fields.
_LIFTED_FIELDS: Final = ("id", "by", "at_s", "names", "entry", "is_reported", "reason")


def _stored_hold(notice: Notice) -> TruckHold:
    name, by, at_s, content = notice
    return TruckHold.of_stored(content | {"id": name, "by": by, "at_s": at_s})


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

    def log_position(self) -> int | None:
        """Return the index of an entry up to which the holds have followed the log."""
        stored = self._notices.one(_POSITION, "log", self._clock_s())
        return cast(int, stored.content["index"]) if stored else None

    def set_log_position(self, index: int) -> None:
        self._notices.put(_POSITION, Notice("log", "", self._clock_s(), {"index": index}))

    def is_known(self, hold_id: str) -> bool:
        """Return whether a hold is in force or was lifted."""
        return any(self._notices.one(rules, hold_id, self._clock_s()) for rules in (_HELD, _LIFTED))

    def add(self, hold: TruckHold) -> None:
        """Store a hold, unless it has been stored before."""
        content = {name: getattr(hold, name) for name in ("entry", "reason", "recall", "signer", "spread_s")}
        content["names"] = [name for name in hold.names if name][:MAX_HOLD_NAMES]
        with self._notices._transaction("notices"):
            if content["names"] and not self.is_known(hold.id):
                limits = _HELD if hold.entry or hold.kind == "alarm" else _HELD_WITHOUT_ALARM
                self._notices.put(limits, Notice(hold.id, hold.by, hold.at_s, content))
            self.all()  # for `known`

    def place(self, hold_id: str, names: Sequence[str], by: str, reason: str = "") -> None:
        self.add(TruckHold(hold_id, by, self._clock_s(), names, 0, reason=reason))

    def place_for_alarm(
        self, closure_id: str, names: Iterable[str], by: str, reason: str = "", at_s: float | None = None
    ) -> None:
        """Store all the holds of an alarm, or none. Each name has its own, so freeing a tractor frees no trailer."""
        at_s = at_s or self._clock_s()
        with self._notices._transaction("notices"):
            for name in names:
                self.add(TruckHold(alarm_hold_id(closure_id, name), by, at_s, [name], 0, reason=reason))

    def place_for_recall(self, recall: Mapping[str, Any], trip: Movement, by: str) -> None:
        """Hold a trip, unless this recall holds it already. It can be held again after a lift."""
        hold_id = recall_hold_id(recall["id"], trip.plan.mrn)
        about = {"reason": recall["reason"], "recall": recall["id"], "signer": recall["signer"]}
        with self._notices._transaction("notices"):
            if not any((hold.recall, hold.movement) == (recall["id"], trip.plan.mrn) for hold in self.all()):
                hold_id += f"-{secrets.token_hex(4)}" if self.is_known(hold_id) else ""
                self.add(TruckHold(hold_id, by, self._clock_s(), identifiers_of(trip), 0, **about))

    def ever_held_for(self, recall: str, since_s: float) -> set[str]:
        """Return the trips that a recall holds, or whose hold has been lifted since it was made."""
        # The ledger's clock may be ahead of this one.
        lifts = self.lifts(self._clock_s() - since_s + _DAY_S)
        holds = (*self.all(), *(lift.hold for lift in lifts if lift.hold))
        return {hold.movement for hold in holds if hold.recall == recall}

    def spread(self, holds: Sequence[TruckHold], trip: Movement) -> None:
        """Give the same holds to the names that a trip has got since they were placed."""
        mrn = trip.plan.mrn
        with self._notices._transaction("notices"):
            for hold in holds:
                origin = (hold.kind, hold.by, hold.reason, hold.recall)
                # Every gateway derives the same ids, and a name that was freed is not held again.
                ids = {name: spread_id(hold, mrn, name) for name in (mrn, *names_to_spread(hold, trip))}
                stored = self.all()
                if hold.id not in (each.id for each in stored) or self.lifted_among([ids[mrn]]):
                    continue
                alike = [each for each in stored if (each.kind, each.by, each.reason, each.recall) == origin]
                held = {name for each in alike if each.movement in ("", mrn) for name in each.names}
                for name in (name for name in names_to_spread(hold, trip) if name not in held):
                    names = [name] if hold.kind == "alarm" else [*dict.fromkeys((mrn, name))]
                    self.add(hold._replace(id=ids[name], names=names, spread_s=self._clock_s()))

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
        fields = hold and {name: getattr(hold, name) for name in _LIFTED_FIELDS}
        recall = {"recall": hold.recall, "signer": hold.signer} if hold else {}
        lift = lift._replace(content=lift.content | {"hold": fields, "recall": recall})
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
