"""Stores this side's holds, their lifts, and how far they have followed the log."""

import hashlib
import json
import math
import secrets
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, NamedTuple

from comity._api.gateway.files.notices import (
    LASTING_KINDS,
    LIFT_KEPT_S,
    RETRY_AFTER_MS,
    Notice,
    NoticeRules,
    NoticeStore,
)
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.gateway.holds.hold import (
    HoldIndex,
    LiftRecord,
    TruckHold,
    names_to_spread,
    oldest_first,
    recall_hold,
    spread_id,
)
from comity._api.protocol.lanes import MAX_HOLD_NAMES, MAX_HOLDS, alarm_hold_id
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement

_HELD_KIND, _LIFTED_KIND, _UNRECORDED_KIND = LASTING_KINDS
TOO_MANY_HOLDS: Final = "too many trucks are held: lift some holds"
MAX_ORDINARY_HOLDS: Final = MAX_HOLDS - 100
_HELD: Final = NoticeRules(_HELD_KIND, math.inf, math.inf, math.inf, "")
# A lift is stored, because a hold may also be unknown here after the storage was lost.
_LIFTED: Final = NoticeRules(_LIFTED_KIND, LIFT_KEPT_S, 10**6, 10**6, "too many holds were lifted within a year")
_UNRECORDED: Final = NoticeRules(_UNRECORDED_KIND, math.inf, 10**6, 10**6, "too many lifts await their notes")
_POSITION: Final = NoticeRules("hold_position", math.inf, 1, 1, "")
# It changes with the holds, so that a gateway knows without reading them whether those in its memory are the same.
_REVISION: Final = NoticeRules("hold_revision", math.inf, 1, 1, "")
_REVIEW: Final = NoticeRules("hold_review", math.inf, 1, 1, "")
# With more new holds than this, one query for all is quicker than one for each.
_READ_SINGLY_MAX: Final = 32
_DAY_S: Final = 86_400
# The stored form of a lifted hold. The fields that came later are stored beside these, under `recall`.
_LIFTED_FIELDS: Final = ("id", "by", "at_s", "names", "entry", "is_reported", "reason")
_LATER_LIFTED_FIELDS: Final = ("recall", "signer", "kind", "restored_s")
_CONTENT_FIELDS: Final = ("entry", "kind", "reason", "recall", "signer", "spread_s", "is_signed", "restored_s")


class LogPosition(NamedTuple):
    """The holds have followed a log of this `size`. Entries before `restored_until` are older than the storage."""

    size: int
    restored_until: int = 0


def _stored_hold(notice: Notice) -> TruckHold:
    name, by, at_s, content = notice
    return TruckHold.of_stored(content | {"id": name, "by": by, "at_s": at_s})


class TruckHolds:
    """All calls but `known` block on the disk, and raise a Problem."""

    def __init__(self, notices: NoticeStore, clock_s: Callable[[], float]) -> None:
        self._notices = notices
        self._clock_s = clock_s
        self._last_read: tuple[str, HoldIndex] | None = None  # with its revision
        self._relied_on: set[str] = set()  # the ids of signed holds
        self.last_position: LogPosition | None = None  # as it was last read

    def _revision(self) -> str:
        stored = self._notices.one(_REVISION, "holds", self._clock_s())
        return stored.sender if stored else ""

    def _revise(self) -> str:
        revision = secrets.token_hex(8)
        self._notices.put(_REVISION, Notice("holds", revision, self._clock_s(), {}))
        return revision

    @property
    def last_index(self) -> HoldIndex:
        """The holds as they were last read. It does not wait for the storage."""
        return self._last_read[1] if self._last_read else HoldIndex()

    def read(self) -> HoldIndex:
        """Compare the stored ids with those in memory, because neither a restore nor 0.13.0 sets the revision."""
        now_s = self._clock_s()
        index = self.last_index
        with self._notices._transaction():
            revision, ids = self._revision(), self._notices.senders(_HELD, now_s).keys()
            new_ids = ids - index.by_id.keys()
            if len(new_ids) > _READ_SINGLY_MAX:
                index = HoldIndex(map(_stored_hold, self._notices.all(_HELD, now_s)))
            elif ids != index.by_id.keys():
                new = filter(None, (self._notices.one(_HELD, hold_id, now_s) for hold_id in new_ids))
                kept = (hold for hold in index.by_id.values() if hold.id in ids)
                index = HoldIndex([*kept, *map(_stored_hold, new)])
        self._last_read = revision, index
        return index

    def index(self) -> HoldIndex:
        """Return the holds at a cost that does not depend on their number, unless another gateway has changed them."""
        last_read = self._last_read
        return last_read[1] if last_read and last_read[0] and last_read[0] == self._revision() else self.read()

    def all(self) -> list[TruckHold]:
        """Return the holds, oldest first."""
        return oldest_first(self.read().by_id.values())

    async def known(self) -> HoldIndex:
        """Return the holds, or those last read if the storage fails or is late, so that other trucks keep crossing.

        Raises Problem if they have not been read since the gateway started.
        """
        with suppress(Problem, StorageUnavailable):
            return await read_for_lanes(self.read)
        if self._last_read is None:
            raise Problem("storage_unavailable", "the gateway has not yet been able to read which trucks are held")
        return self._last_read[1]

    def log_position(self) -> LogPosition | None:
        position = self._stored_position()
        if position != self.last_position:
            self.index()  # another gateway may have stored holds up to there, which must outlast a failure too
            self.last_position = position
        return position

    def _stored_position(self) -> LogPosition | None:
        stored = self._notices.one(_POSITION, "log", self._clock_s())
        return LogPosition(stored.content["index"], stored.content.get("restored_until", 0)) if stored else None

    def advance(self, before: LogPosition | None, after: LogPosition) -> None:
        """Store a position, unless another gateway has been quicker, or the storage has gone back meanwhile."""
        with self._notices._transaction("notices"):
            relied_on, self._relied_on = self._relied_on, set()
            if self._stored_position() == before and all(map(self.is_known, [*relied_on])):
                content = {"index": after.size, "restored_until": after.restored_until}
                self._notices.put(_POSITION, Notice("log", "", self._clock_s(), content))

    def unreviewed(self, holds: Iterable[TruckHold]) -> list[TruckHold]:
        """Return those holds that were restored after an officer's last review."""
        review = self._notices.one(_REVIEW, "restored", self._clock_s())
        return [hold for hold in holds if hold.restored_s > (review.at_s if review else 0)]

    def record_review(self, officer: str, until_s: float) -> None:
        self._notices.put(_REVIEW, Notice("restored", officer, until_s, {}))

    def is_known(self, hold_id: str) -> bool:
        """Return whether a hold is in force or was lifted."""
        return any(self._notices.one(rules, hold_id, self._clock_s()) for rules in (_HELD, _LIFTED))

    def rely_on(self, hold_id: str) -> bool:
        """Return whether a signed hold is known. The position then advances only while it is."""
        self._relied_on.add(hold_id)
        return self.is_known(hold_id)

    def add(self, hold: TruckHold) -> None:
        """Store a hold, unless it has been stored before."""
        hold = hold._replace(names=[name for name in hold.names if name][:MAX_HOLD_NAMES])
        with self._notices._transaction("notices"):
            is_stored = self.rely_on if hold.is_signed else self.is_known
            if not hold.names or is_stored(hold.id):
                return
            index = self.index()
            limit = MAX_HOLDS if hold.kind == "alarm" else MAX_ORDINARY_HOLDS
            if not hold.is_signed and index.unsigned_count >= limit:
                raise Problem("overloaded", TOO_MANY_HOLDS, retry_after_ms=RETRY_AFTER_MS)
            content = {name: getattr(hold, name) for name in ("names", *_CONTENT_FIELDS)}
            self._notices.put(_HELD, Notice(hold.id, hold.by, hold.at_s, content))
            # If the transaction fails, this revision is never stored, and the next call reads the holds again.
            self._last_read = self._revise(), HoldIndex([hold], index)

    def place(self, hold_id: str, names: Sequence[str], by: str, reason: str = "") -> None:
        self.add(TruckHold(hold_id, by, self._clock_s(), names, 0, "officer", reason=reason))

    def place_for_alarm(self, closure_id: str, names: Iterable[str], by: str, reason: str = "") -> None:
        self.add_for_alarm(TruckHold(closure_id, by, self._clock_s(), [*names], 0, "alarm", reason=reason))

    def add_for_alarm(self, closure: TruckHold) -> None:
        """Store all the holds of an alarm, or none. Each name has its own, so freeing a tractor frees no trailer."""
        with self._notices._transaction("notices"):
            for name in closure.names:
                self.add(closure._replace(id=alarm_hold_id(closure.id, name), names=[name]))

    def place_for_recall(self, recall: Mapping[str, Any], trip: Movement, by: str) -> None:
        """Hold a trip, unless this recall holds it already. It can be held again after a lift."""
        new = recall_hold(recall, trip, by, self._clock_s())
        with self._notices._transaction("notices"):
            on_trip = self.index().naming([trip.plan.mrn])
            if not any((hold.recall, hold.movement) == (recall["id"], trip.plan.mrn) for hold in on_trip):
                self.add(new._replace(id=f"{new.id}-{secrets.token_hex(4)}") if self.is_known(new.id) else new)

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
                index = self.index()
                if hold.id not in index.by_id or self.lifted_among([ids[mrn]]):
                    continue
                alike = [
                    each for each in index.naming([*ids]) if (each.kind, each.by, each.reason, each.recall) == origin
                ]
                held = {name for each in alike if each.movement in ("", mrn) for name in each.names}
                for name in (name for name in names_to_spread(hold, trip) if name not in held):
                    names = [name] if hold.kind == "alarm" else [*dict.fromkeys((mrn, name))]
                    self.add(hold._replace(id=ids[name], names=names, spread_s=self._clock_s()))

    def lift(
        self, hold_ids: Iterable[str], by: str, reason: str = "", shown: Iterable[TruckHold] = (), at_s: float = 0
    ) -> None:
        """Lift holds, and record it. `shown` describes those that only lanes report. `at_s` dates an earlier lift.

        `known` learns of it from a later read, because this transaction may never commit.
        """
        now_s = self._clock_s()
        described = {hold.lift_id: hold for hold in shown}
        with self._notices._transaction("notices"):
            for hold_id in hold_ids:
                stored = self._notices.one(_HELD, hold_id, now_s)
                hold = _stored_hold(stored) if stored else described.get(hold_id)
                self._record(_LIFTED, Notice(hold_id, by, at_s or now_s, {"reason": reason}), hold)
                self._notices.remove_notice(_HELD, hold_id)
                self._revise()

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
        recall = {name: getattr(hold, name) for name in _LATER_LIFTED_FIELDS} if hold else {}
        lift = lift._replace(content=lift.content | {"hold": fields, "recall": recall})
        self._notices.put(rules, lift)
        if hold and hold.kind == "alarm":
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
