"""What a hold on a truck is, and which trucks it stops.

### This side's holds

Each side keeps its holds at its own gateways, so they work without the link to the other side. An officer places or
lifts one with an *order*, which is an unsigned request to the gateway. A hold stops its trip, tractor, trailer and
containers, also on their next trips, until an officer of this side lifts it. Lifting one hold leaves the others.

| kind | placed by | lifted by |
| --- | --- | --- |
| `officer` | an order, or the signed incident `customs_hold` | an order, or [`resume`](#holds-follow-the-ledger) |
| `alarm` | [closing or confirming an alarm](#an-open-alarm) | an order, with [a note](#the-note-of-a-lifted-hold) |
| `recall` | a recall's review | an order, once its crossing is settled |

A program lifts holds by their ids, with the order `release`. `GET /v1/lanes/holds/lift` shows first what that would do,
and `PUT /v1/movements/{mrn}/hold` with `{"held": false}` lifts all the holds on a trip. A recall's hold whose crossing
is unsettled is lifted only if the order says `unsettled`.

`comity movement resume` gives the order `release` for you, if the ledger does not show the trip as held. At a terminal
it asks which holds to lift. In a script it lifts an alarm's hold only with `--lift-alarm`, and a recall's only once its
crossing is settled.

This side gives a held truck's crossing pass only to its own customs lanes, which also get the holds.

Holds that follow from the ledger have no limit. A side has room for 1,000 others, of which the last 100 are reserved
for alarms. From 900 on, the gateway reports the condition `hold_undelivered`.

A gateway without an attachments folder forgets the unsigned holds when it stops.

The gateway keeps each lift for a year, with its officer and its reason, and shows it only to this side's officers. That
includes lifts on a lane's machine, once the lane has reported them.
"""

import hashlib
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from operator import attrgetter
from typing import Any, Final, NamedTuple

from comity._api.gateway.files.notices import Notice
from comity._api.protocol.lanes import READING, HoldKind, is_alarm_hold
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.typed_plates import without_chinese

# Lanes pass a hold on to other gateways by its id, so that must tell its kind.
_RECALL_HOLD: Final = "recall-"


def recall_hold_id(recall: str, mrn: str) -> str:
    return _RECALL_HOLD + hashlib.sha256(json.dumps([recall, mrn]).encode()).hexdigest()[:32]


def recall_hold(recall: Mapping[str, Any], trip: Movement, by: str, at_s: float) -> TruckHold:
    about = {"reason": recall["reason"], "recall": recall["id"], "signer": recall["signer"]}
    return TruckHold(recall_hold_id(recall["id"], trip.plan.mrn), by, at_s, identifiers_of(trip), 0, "recall", **about)


def spread_id(hold: TruckHold, mrn: str, name: str) -> str:
    digest = hashlib.sha256(json.dumps([hold.by, hold.at_s, hold.recall, mrn, name]).encode()).hexdigest()[:32]
    return f"{hold.kind}-{digest}"


def kind_of_id(hold_id: str) -> HoldKind:
    """A lane reports no kind, and earlier releases stored none."""
    if is_alarm_hold(hold_id):
        return "alarm"
    return "recall" if hold_id.startswith(_RECALL_HOLD) else "officer"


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
    kind: HoldKind
    is_reported: bool = False  # another gateway's, which only a terminal has reported
    reason: str = ""
    recall: str = ""  # the id of the recall that has placed it
    signer: str = ""  # whose statements that recall is about
    spread_s: float = 0  # when it was copied from another hold, whose `by` and `at_s` it keeps
    is_signed: bool = False  # whether it follows from a statement
    restored_s: float = 0  # when it was taken from the ledger again, after the storage was lost

    @classmethod
    def of_stored(cls, fields: dict[str, Any]) -> TruckHold:
        known = {name: fields[name] for name in cls._fields if name in fields}
        if "kind" not in known:  # release 0.13.0 or an earlier one has stored it
            if recall := recall_in(known.get("reason", "")):
                known |= {"reason": "", "recall": recall}
            known["kind"] = "recall" if known.get("recall") else kind_of_id(known["id"])
            known["is_signed"] = known["entry"] > 0
        return cls(**known)

    @classmethod
    def of_report(cls, hold: dict[str, Any]) -> TruckHold:
        fields = (hold["id"], hold["by"], hold["since_ms"] / 1000, hold["names"], hold["entry"])
        return cls(*fields, kind_of_id(hold["id"]), is_reported=True)

    def row(self) -> dict[str, Any]:
        """Return its `PlacedHold`."""
        row = {name: getattr(self, name) for name in ("id", "kind", "by", "reason", "recall", "signer")}
        row |= {"names": self.shown_names, "since_ms": int(self.at_s * 1000)}
        return row | {"alarm": self.kind == "alarm", "restored": bool(self.restored_s)}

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


def _name_at(trip: Movement, field: str, time_ms: int) -> str:
    """Return the vehicle or the trailer that a trip had at a time."""
    amendments = (each for each in timeline_of(trip).amendments if each.recorded_ms > time_ms)
    earlier = (old for each in amendments for name, old, _ in each.changes if name == field)
    return next(earlier, trip.vehicle if field == "vehicle" else timeline_of(trip).trailer) or ""


def holds_ended_by_note(
    holds: Iterable[TruckHold], trip: Movement, recorded_ms: int, authority: str
) -> list[TruckHold]:
    """Return the restored holds of the alarm that a note of a lift is about. Of several alarms, it may mean any.

    A note does not say whether more than the tractor was freed. A later step at this side's barrier does.
    """
    timeline = timeline_of(trip)
    own_step = "offer" if trip.plan.departure == authority else "accept"
    passed_ms = max((step.recorded_ms for step in timeline.steps if step.event == own_step), default=0)
    names = [trip.plan.mrn]
    was_closed = timeline.phase == CLOSED and trip.since_ms <= recorded_ms
    if not was_closed:
        names += [*(_name_at(trip, field, recorded_ms) for field in ("vehicle", "trailer")), *trip.plan.containers]
    restored = (hold for hold in holds if hold.kind == "alarm" and hold.restored_s and hold.at_s * 1000 <= recorded_ms)
    ended = holds_naming(restored, names)
    if not was_closed and any(passed_ms <= hold.at_s * 1000 for hold in ended):
        return []
    return ended if len({(hold.by, hold.at_s) for hold in ended}) == 1 else []


def names_to_spread(hold: TruckHold, trip: Movement) -> list[str]:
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


class HoldIndex:
    """Holds by their ids and by their names. It never changes, so threads may share it."""

    def __init__(self, holds: Iterable[TruckHold] = (), earlier: HoldIndex | None = None) -> None:
        """With `earlier`, it has those holds too, which are copied without being looked at."""
        self.by_id: dict[str, TruckHold] = dict(earlier.by_id) if earlier else {}
        self._by_name: dict[str, tuple[TruckHold, ...]] = dict(earlier._by_name) if earlier else {}
        self.unsigned_count: int = earlier.unsigned_count if earlier else 0
        for hold in holds:
            self.by_id[hold.lift_id] = hold
            self.unsigned_count += not hold.is_signed
            for name in hold.names:
                self._by_name[name] = (*self._by_name.get(name, ()), hold)

    def naming(self, names: Sequence[str]) -> list[TruckHold]:
        """Return the holds on any of these names, oldest first."""
        found = {hold.lift_id: hold for name in spellings_of(names) for hold in self._by_name.get(name, ())}
        return oldest_first(found.values())


def oldest_first(holds: Iterable[TruckHold]) -> list[TruckHold]:
    return sorted(holds, key=attrgetter("at_s", "id"))


def holds_lifted_by(
    holds: Sequence[TruckHold], trip: Movement, undone: bytes | None = None, recorded_ms: int | None = None
) -> list[TruckHold]:
    """Return the holds that this side's `resume` lifts, or else its `undo` of a statement.

    A statement that is read late, or again, has its `recorded_ms`, because the trip may have another tractor by now.
    """
    mrn = trip.plan.mrn
    vehicle = trip.vehicle if recorded_ms is None else _name_at(trip, "vehicle", recorded_ms)
    # The vehicle's other trip may be held for a reason of its own. A hold that 0.8.0 stored has no date.
    own = (hold for hold in holds_naming(holds, [mrn, vehicle]) if hold.movement in ("", mrn))
    lifted = [hold for hold in own if hold.kind == "officer" and (hold.entry or hold.at_s)]
    # A hold that has spread here from another trip still stands. Without its copies, it would not follow the load.
    of_other_trips = {(hold.by, hold.at_s) for hold in holds if hold.movement not in ("", mrn)}
    of_other_trips -= {(hold.by, hold.at_s) for hold in lifted if not hold.spread_s}
    lifted = [hold for hold in lifted if (hold.by, hold.at_s) not in of_other_trips]
    if undone is None:
        return lifted
    placed = [hold for hold in lifted if hold.id == undone.hex()]
    return [hold for hold in lifted if any(hold.by == each.by and hold.entry in (0, each.entry) for each in placed)]
