"""Stores the holds that this authority's officers have placed on trucks.

### This side's holds

A hold is kept by this side's gateway, so it works without the link to the other side. It has its own id, a kind, a
reason and an author. It stops its trip, tractor, trailer and containers, also on their next trips, until an officer of
this side lifts it. Lifting one hold leaves the others.

| kind | placed by | lifted by |
| --- | --- | --- |
| `officer` | an order, or the signed incident `customs_hold` | an order, or [`resume`](#holds-follow-the-ledger) |
| `alarm` | [closing or confirming an alarm](#an-open-alarm) | an order, with [a note](#the-note-of-a-lifted-hold) |
| `recall` | a recall's review | an order |

The order `release` lifts the holds whose ids it names. `{"held": false}` lifts all the holds on a trip, of any kind. A
program may leave out the reason, and the list of lifts then says so.

If the ledger does not show the trip as held, `comity movement resume` gives such an order. At a terminal it asks which
holds to lift. In a script it lifts them all, even an alarm's, except that of a recall whose crossing is unsettled.

Gateways that share their storage have the same holds. A gateway without an attachments folder keeps them only in
memory, and forgets them when it stops.

A held truck gets no pass. Only this side's customs lanes still fetch it, because they are sent the holds too.

A side has room for 1,000 holds. The last 100 places are only for alarms and signed holds, so that a large recall cannot
take them. From 900 holds on, the gateway reports `hold_undelivered`. At 1,000, it stops reading the log until there is
room.

The gateway keeps each lift for a year, with its officer and its reason, and shows it only to this side's officers.
A lane reports what was lifted on its machine once it reaches a gateway. The lift of an alarm's hold on a trip stays
a task, however old it is, until an officer signs [its note](#the-note-of-a-lifted-hold).
"""

from __future__ import annotations

import hashlib
import json
import math
import re
import secrets
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, NamedTuple, cast

from comity._api.gateway.files.notices import LASTING_KINDS, LIFT_KEPT_S, Notice, NoticeRules, NoticeStore
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes
from comity._api.protocol.lanes import MAX_HOLD_NAMES, MAX_HOLDS, READING, HoldKind, alarm_hold_id, is_alarm_hold
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.typed_plates import without_chinese

_HELD_KIND, _LIFTED_KIND, _UNRECORDED_KIND = LASTING_KINDS
TOO_MANY_HOLDS: Final = "too many trucks are held: lift some holds"
MAX_ORDINARY_HOLDS: Final = MAX_HOLDS - 100
_HELD: Final = NoticeRules(_HELD_KIND, math.inf, MAX_HOLDS, MAX_HOLDS, TOO_MANY_HOLDS)
_HELD_WITHOUT_ALARM: Final = _HELD._replace(max_notices=MAX_ORDINARY_HOLDS)
# A lift is stored, because a hold may also be unknown here after the storage was lost.
_LIFTED: Final = NoticeRules(_LIFTED_KIND, LIFT_KEPT_S, 10**6, 10**6, "too many holds were lifted within a year")
_UNRECORDED: Final = NoticeRules(_UNRECORDED_KIND, math.inf, 10**6, 10**6, "too many lifts await their notes")
_POSITION: Final = NoticeRules("hold_position", math.inf, 1, 1, "")
# Lanes pass a hold on to other gateways by its id, so that must tell its kind.
_RECALL_HOLD: Final = "recall-"
_DAY_S: Final = 86_400
# The stored form of a lifted hold. Its recall is stored beside these fields.
_LIFTED_FIELDS: Final = ("id", "by", "at_s", "names", "entry", "is_reported", "reason")


def recall_hold_id(recall: str, mrn: str) -> str:
    return _RECALL_HOLD + hashlib.sha256(json.dumps([recall, mrn]).encode()).hexdigest()[:32]


def _spread_id(hold: TruckHold, mrn: str, name: str) -> str:
    digest = hashlib.sha256(json.dumps([hold.by, hold.at_s, hold.recall, mrn, name]).encode()).hexdigest()[:32]
    return f"{hold.kind}-{digest}"


def recall_in(reason: str) -> str:
    """Return the recall that a hold of release 0.12.0 names as its reason, or an empty text."""
    return "".join(re.findall(r"\Arecall ([0-9a-f]{64})\Z", reason))


class TruckHold(NamedTuple):
    """It concerns a truck with any of the `names`. `entry` is the log index of its statement, or 0 without one."""

    id: str
    by: str
    at_s: float
    names: Sequence[str]
    entry: int
    is_reported: bool = False  # another gateway's, which only a terminal has reported
    reason: str = ""
    recall: str = ""  # the id of the recall that has placed it
    signer: str = ""  # whose statements that recall is about
    spread_s: float = 0  # when it was copied from another hold, whose `by` and `at_s` it keeps

    @classmethod
    def of_stored(cls, fields: dict[str, Any]) -> TruckHold:
        hold = cls(**{name: fields[name] for name in cls._fields if name in fields})
        return hold._replace(reason="", recall=recall) if (recall := recall_in(hold.reason)) else hold

    @classmethod
    def of_report(cls, hold: dict[str, Any]) -> TruckHold:
        return cls(hold["id"], hold["by"], hold["since_ms"] / 1000, hold["names"], hold["entry"], is_reported=True)

    @property
    def kind(self) -> HoldKind:
        if is_alarm_hold(self.id):
            return "alarm"
        return "recall" if self.recall or self.id.startswith(_RECALL_HOLD) else "officer"

    def row(self) -> dict[str, Any]:
        """Return its `PlacedHold`."""
        row = {name: getattr(self, name) for name in ("id", "kind", "by", "reason", "recall", "signer")}
        return row | {"names": self.shown_names, "since_ms": int(self.at_s * 1000), "alarm": self.kind == "alarm"}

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
        """A lift that was stored before release 0.12.0 has no content."""
        name, by, at_s, content = notice
        hold = TruckHold.of_stored(content.get("recall", {}) | content["hold"]) if content.get("hold") else None
        return cls(name, by, at_s, content.get("reason", ""), content.get("lane", ""), hold, content.get("trips", []))


def _stored_hold(notice: Notice) -> TruckHold:
    name, by, at_s, content = notice
    return TruckHold.of_stored(content | {"id": name, "by": by, "at_s": at_s})


def identifiers_of(record: Movement) -> list[str]:
    """Return a trip's MRN, plates and containers. A hold on any of them stops it."""
    names = (record.plan.mrn, record.vehicle, timeline_of(record).trailer, *record.plan.containers)
    return [name for name in names if name]


def _replaced_since(trip: Movement, since_ms: int, fields: Sequence[str] = ("vehicle", "trailer")) -> list[str]:
    amendments = (each for each in timeline_of(trip).amendments if each.recorded_ms >= since_ms)
    return [old for each in amendments for field, old, _ in each.changes if field in fields and old]


def names_since(trip: Movement, since_ms: int) -> list[str]:
    """Return a trip's identifiers, and the plates that it has had since then."""
    return [*dict.fromkeys((*identifiers_of(trip), *_replaced_since(trip, since_ms)))]


def _names_to_spread(hold: TruckHold, trip: Movement) -> list[str]:
    """Return what may have the load of a trip that has used one of a hold's names. A spare tractor has none of it."""
    timeline = timeline_of(trip)
    since_ms = int(hold.at_s * 1000)
    is_closed = timeline.phase == CLOSED
    changed_ms = max([trip.plan.planned_ms, *(each.recorded_ms for each in timeline.amendments)])
    # An alarm's closure has held the trips as they were, and an officer may have freed a part since.
    is_covered = hold.kind == "alarm" and changed_ms < since_ms
    if is_covered or (is_closed and trip.since_ms <= since_ms) or not holds_naming([hold], names_since(trip, since_ms)):
        return []
    trailers = [timeline.trailer or trip.vehicle, *_replaced_since(trip, since_ms, ("trailer",))]
    return [*([] if is_closed else [trip.plan.mrn]), *trailers, *trip.plan.containers]


def stopping_names(record: Movement) -> list[str]:
    """Return the names whose holds show on a trip. A vehicle's hold does not show on the trips that it has finished."""
    return [record.plan.mrn] if timeline_of(record).phase == CLOSED else identifiers_of(record)


def spellings_of(names: Sequence[str]) -> set[str]:
    """A Chinese plate may have been typed without its Chinese characters."""
    return {*names, *(without_chinese(name) for name in names if name.startswith("CN/"))}


def holds_naming(holds: Iterable[TruckHold], names: Sequence[str]) -> list[TruckHold]:
    spellings = spellings_of(names)
    return [hold for hold in holds if not spellings.isdisjoint(hold.names)]


def holds_lifted_by(
    holds: Iterable[TruckHold], trip: Movement, undone: bytes | None = None, recorded_ms: int | None = None
) -> list[TruckHold]:
    """Return the holds that this side's `resume` lifts, or else its `undo` of a statement.

    A statement that is read late, or again, has its `recorded_ms`, because the trip may have another tractor by now.
    """
    mrn = trip.plan.mrn
    former_vehicles = [] if recorded_ms is None else _replaced_since(trip, recorded_ms + 1, ("vehicle",))
    vehicle = former_vehicles[0] if former_vehicles else trip.vehicle
    # The vehicle's other trip may be held for a reason of its own. A hold that 0.8.0 stored has no date.
    own = (hold for hold in holds_naming(holds, [mrn, vehicle]) if hold.movement in ("", mrn))
    lifted = [hold for hold in own if hold.kind == "officer" and (hold.entry or hold.at_s)]
    if undone is None:
        return lifted
    placed = [hold for hold in lifted if hold.id == undone.hex()]
    return [hold for hold in lifted if any(hold.by == each.by and hold.entry in (0, each.entry) for each in placed)]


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
                ids = {name: _spread_id(hold, mrn, name) for name in (mrn, *_names_to_spread(hold, trip))}
                stored = self.all()
                if hold.id not in (each.id for each in stored) or self.lifted_among([ids[mrn]]):
                    continue
                alike = [each for each in stored if (each.kind, each.by, each.reason, each.recall) == origin]
                held = {name for each in alike if each.movement in ("", mrn) for name in each.names}
                for name in (name for name in _names_to_spread(hold, trip) if name not in held):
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
