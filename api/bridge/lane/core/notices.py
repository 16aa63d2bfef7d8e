"""Keeps the answers of other systems and the broken seals that a lane has heard, and says which truck each concerns.

### Other systems

A radiation portal, a scanner or the border guard sends its `answer` in [the lane's message](#the-lanes-message). If its
reader has `required = true`, the lane signs no step and opens no barrier before its `yes`, online or offline.

- An answer with a `plate` is for that vehicle, and may come up to 30 minutes before it. One without is for the vehicle
  in the lane, so a system that stands further up the queue must send the plate.
- Of `yes` and `no`, the latest counts. A `yes` opens the barrier once, and must fit this truck alone. Without a plate,
  it does not count until the next truck has stopped on the scale, or the last one has been gone for ten seconds. After
  [a gap](#a-visit), it counts only if each trailer and container read before is the movement's, or is read again.
  A `no` without a plate takes back every earlier `yes` of its system.
- `alarm` becomes the finding `reported`, even if the truck backs out. No later `yes` removes it. Like `no`, it also
  counts if its plate is one character off, and is no other open movement's. If it fits no open movement, it stops the
  truck in the lane. Without a plate, it counts for each truck that it may be about,
  and for the next one if a vehicle leaves unread. If its truck is in doubt, it is in the officers' queue as well.
- Silence is no yes. From `escort` 8 on, an officer can stand in for a silent system, or for one whose alarm has been
  answered or fits no open movement: `comity movement read MRN --lane TERMINAL --stands-in-for NAME`. That counts for
  ten minutes.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from operator import attrgetter
from typing import Final

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.plates import Relation, fitting, may_be_misread
from comity._api.bridge.lane.core.readings import ALARM, NO, YES, DeviceReading, LaneReadings
from comity._api.bridge.lane.core.state import Notice
from comity._api.bridge.lane.core.visit import READING, Visit
from comity._api.bridge.lane.core.visit_table import State

MAX_NOTICES: Final = 1000
CALLED, BLOCKED = FOR_FIGURES = ("called", "blocked")
_SHORT_LIFE_MS: Final = 30 * 60_000
_LONG_LIFE_MS: Final = 3 * 86_400_000


def is_unrecorded(notice: Notice) -> bool:
    """Return whether this is bad news that has yet to reach a record."""
    return notice.kind == "seal" or (notice.what == ALARM and not notice.claimed_by)


def add(lane: LaneContext, notice: Notice) -> None:
    """Keep a notice. It replaces an earlier one that says the same, unless that is still on its way to a record."""
    notices = lane.state.notices
    notice.heard_ms = notice.heard_ms or lane.now_ms
    key = attrgetter("kind", "subject", "what", "source", "blocked_s")
    if earlier := next((other for other in notices if key(other) == key(notice)), None):
        if is_unrecorded(earlier) and earlier.kind != "unknown":
            return
        notices.remove(earlier)
    notices.append(notice)
    if len(notices) > MAX_NOTICES:
        lane.log(f"more than {MAX_NOTICES} reports wait for their trucks; dropping the oldest")
        notices.remove(min(notices, key=lambda other: (other.what == ALARM, is_unrecorded(other))))


def expire(lane: LaneContext) -> None:
    for notice in [*lane.state.notices]:
        is_lasting = is_unrecorded(notice) or (notice.kind == "mrn" and notice.what in FOR_FIGURES)
        is_old = lane.now_ms - notice.heard_ms > (_LONG_LIFE_MS if is_lasting else _SHORT_LIFE_MS)
        visit = lane.state.waiting
        awaits_link = is_unrecorded(notice) and not notice.looked_up_ms
        if is_old and not awaits_link and not (visit is not None and lane.concerns(notice.subject, visit)):
            lane.state.notices.remove(notice)


def take_answer(lane: LaneContext, read: DeviceReading, *, is_old: bool) -> None:
    """The plate of an answer says whom it is for. It does not show that this vehicle is in the lane."""
    plate = read.as_reported(read.seen.vehicle)
    notice = Notice("plate", READING + plate, read.answer, read.device)
    gone = lane.tracker.just_departed
    if read.answer == ALARM:
        lane.log(f"{read.device}: alarm for {plate or 'a vehicle that it does not name'}")
    elif (is_old or read.is_departing) and not (plate and read.answer == NO):
        return
    if not plate and is_old:
        add(lane, replace(notice, kind="unknown", subject=""))
    elif not plate:
        _take_unnamed_answer(lane, notice)
    elif read.answer == YES and gone is not None and gone.is_let_through and gone.has_plate(plate):
        add(lane, replace(notice, kind="visit", subject=gone.name))  # a repeat must not open the barrier twice
    else:
        if read.answer == ALARM and not is_old and lane.state.waiting is not None:
            notice.heard_during = lane.state.waiting.name
        add(lane, notice)
    if gone is not None:
        hand_over(lane, gone)


def _take_unnamed_answer(lane: LaneContext, notice: Notice) -> None:
    state = lane.state
    is_between = lane.tracker.is_between_vehicles
    if state.waiting is None and not is_between:  # it comes just before the vehicle is read
        lane.tracker.take(DeviceReading(LaneReadings(), answer=notice.what))
    visits = [lane.tracker.just_departed, state.waiting] if is_between else [state.waiting]
    is_unclear = state.waiting is None or state.waiting.gap_ms or state.is_opening
    if notice.what == YES and is_between:
        visits = [state.departed] if state.position is State.LEAVING else []
    elif notice.what == NO:  # it may take back the yes of any vehicle in the queue
        state.notices = [other for other in state.notices if (other.source, other.what) != (notice.source, YES)]
    elif notice.what == ALARM and is_unclear:
        add(lane, replace(notice, kind="next", subject=""))
        _keep_in_queue(lane, notice)
    for visit in filter(None, visits):
        add(lane, replace(notice, kind="visit", subject=visit.name, gaps_ended=visit.gaps_ended))


def _keep_in_queue(lane: LaneContext, alarm: Notice) -> None:
    """Show an alarm to the officers even after it is on a record, because that may be the wrong truck's."""
    shown = (notice for notice in lane.state.notices if notice.kind == "unknown" and notice.source == alarm.source)
    heard_ms = alarm.heard_ms or lane.now_ms
    if all(notice.heard_ms < heard_ms for notice in shown):
        add(lane, Notice("unknown", "", ALARM, alarm.source, heard_ms))


def plates_of_alarm(lane: LaneContext, alarm: Notice) -> list[str]:
    """Return the plates of the open movements that an alarm names, or else those that it nearly names."""
    text = alarm.subject.removeprefix(READING)
    in_use = lane.in_use.plates
    return sorted(fitting(text, in_use) or (plate for plate in in_use if may_be_misread(text, plate)))


def claim(lane: LaneContext, alarm: Notice, mrn: str) -> None:
    """Give a movement its copy of an alarm. The original stays for a while, because it may be about another truck."""
    if mrn not in alarm.claimed_by:
        alarm.claimed_by += (mrn,)
        add(lane, Notice("mrn", mrn, ALARM, alarm.source))


def claim_for(lane: LaneContext, visit: Visit) -> None:
    """Pass the alarms and figures of an identified truck on to its movement."""
    is_present = visit is lane.state.waiting and not visit.gap_ms
    for notice in [*lane.state.notices]:
        if notice.kind == "next" and is_present:
            notice.kind = "visit"
            notice.subject = visit.name
        relation = lane.concerns(notice.subject, visit) if notice.kind in ("plate", "visit") else Relation.OTHER
        is_named = notice.kind == "plate" and notice.what == ALARM and visit.vehicle in plates_of_alarm(lane, notice)
        if is_named or (relation and notice.what == ALARM):
            claim(lane, notice, visit.movement)
            if notice.kind == "visit" and _may_be_misidentified(lane, visit):
                _keep_in_queue(lane, notice)
        elif is_present and notice.heard_during == visit.name and not plates_of_alarm(lane, notice):
            notice.heard_during = ""
            add(lane, Notice("mrn", visit.movement, ALARM, notice.source))
        elif relation is Relation.SAME and notice.what in FOR_FIGURES:
            notice.kind = "mrn"
            notice.subject = visit.movement


def _may_be_misidentified(lane: LaneContext, visit: Visit) -> bool:
    is_trailer_expected = lane.rules.reads_trailers and len(visit.identity.plates) > 1
    has_left_unconfirmed = is_trailer_expected and not visit.rears and visit is not lane.state.waiting
    return has_left_unconfirmed or visit.last_unread_gap > 0 or bool(visit.foreign_rears(lane.in_use.plates))


def hand_over(lane: LaneContext, visit: Visit) -> None:
    """Keep what speaks against a truck that leaves, under a name by which it will be known again."""
    if visit.movement:
        claim_for(lane, visit)
    for notice in [*lane.state.notices]:
        if notice.subject != visit.name or notice.what == YES or (notice.claimed_by and visit.movement):
            continue
        if notice.what == ALARM:  # the truck was not identified, so a plate may be that of the truck behind
            notice.claimed_by = ()
            _keep_in_queue(lane, notice)
        if visit.movement or visit.plates:
            notice.kind = "plate"
            notice.subject = READING + (visit.vehicle if visit.movement else visit.plates[0].reported)
            for reading in visit.plates[1:] if notice.what == ALARM else ():  # any of them may be the truck's
                add(lane, replace(notice, subject=READING + reading.reported))
        elif notice.what == ALARM:
            notice.kind = "next"
            notice.subject = ""
            lane.log(f"no vehicle was identified, so the alarm of {notice.source} counts for the next one")


def _answers(lane: LaneContext, visit: Visit) -> list[Notice]:
    needed = {YES: Relation.SAME, NO: Relation.NEAR}
    answers = (notice for notice in lane.state.notices if notice.what in needed)
    return [answer for answer in answers if lane.concerns(answer.subject, visit) >= needed[answer.what]]


def systems_saying(lane: LaneContext, visit: Visit, what: str) -> list[str]:
    """Return the required systems whose latest answer for this truck is `what`."""
    latest = {answer.source: answer for answer in _answers(lane, visit)}
    answers = (latest[system] for system in lane.rules.required if system in latest)
    return [answer.source for answer in answers if answer.what == what and not _may_be_inherited(lane, visit, answer)]


def _may_be_inherited(lane: LaneContext, visit: Visit, answer: Notice) -> bool:
    """Return whether this is a yes for a truck that may have left during a gap."""
    if answer.what != YES or answer.gaps_ended is None or answer.gaps_ended == visit.gaps_ended:
        return False
    was_unread = answer.gaps_ended < visit.last_unread_gap
    return was_unread or not all(visit.rears[text] for text in visit.foreign_rears(lane.in_use.plates))


def objection(lane: LaneContext, visit: Visit, stood_in_for: Collection[str] = ()) -> Halt | None:
    """Return why another system keeps this vehicle waiting."""
    against = [f"{system}: {NO}" for system in systems_saying(lane, visit, NO)]
    for notice in lane.state.notices:
        # An alarm that the ledger does not take has no finding that an officer could answer.
        is_overruled = notice.is_signed and notice.unrecorded_ms and notice.source in stood_in_for
        if notice.what == ALARM and is_unrecorded(notice) and lane.concerns(notice.subject, visit) and not is_overruled:
            against.append(f"{notice.source}: {ALARM}")
    if against:
        return Halt(Reason.OBJECTION, ", ".join(against))
    approved = (*systems_saying(lane, visit, YES), *stood_in_for)
    silent = [system for system in lane.rules.required if system not in approved]
    return Halt(Reason.NO_APPROVAL, ", ".join(silent)) if silent else None


def spend_approvals(lane: LaneContext, visit: Visit) -> None:
    for answer in _answers(lane, visit):
        if answer.what == YES:
            answer.kind = "visit"
            answer.subject = visit.name
        elif lane.concerns(answer.subject, visit) is Relation.SAME:  # a yes has replaced it
            lane.state.notices.remove(answer)
