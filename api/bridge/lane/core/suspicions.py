"""Follows the trucks that may have set off an alarm, until their movements have its finding.

### Whom an alarm suspects

A truck could back out of a shut lane and try another. So the lane gives the finding `reported` to each movement that
may have set off [an alarm](#an-open-alarm), and cancels any earlier `yes` that the portal gave that truck's plate:

| the alarm has | the finding goes to |
| --- | --- |
| the plate of an open movement | that movement |
| another plate, one character off that of an open movement | that movement |
| a plate that fits no open movement | the truck in the lane, or else the next one |
| no plate | each truck that may be in the lane, and the next one if a vehicle leaves unread |

Only an officer's answer ends that finding, even after a later `yes`.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from operator import attrgetter
from typing import Final

from comity._api.bridge.lane.core import alarms
from comity._api.bridge.lane.core.answer_subjects import (
    EMPTY_LANE,
    LONG_LIFE_MS,
    SHORT_LIFE_MS,
    is_during,
    may_be_misread_for,
    name_on_return,
    occupant,
    plates_named,
    possible_visits,
)
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.readings import ALARM, YES
from comity._api.bridge.lane.core.suspicion_table import ON_MOVEMENT, Event, Stage, Suspicion
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.lanes import READING
from comity._api.protocol.plates import Relation, fitting

_KEPT: Final = 1000
_identity: Final = attrgetter("stage", "subject", "source", "alarm_ms")


def add(lane: LaneContext, suspicion: Suspicion) -> None:
    """Keep a suspicion. It replaces an earlier one that says the same, unless that is still on its way to a record."""
    kept = lane.state.suspicions
    suspicion.heard_ms = suspicion.heard_ms or lane.now_ms
    if earlier := next((other for other in kept if _identity(other) == _identity(suspicion)), None):
        if earlier.is_pending:
            earlier.heard_during = suspicion.heard_during or earlier.heard_during
            return
        kept.remove(earlier)
    kept.append(suspicion)
    if len(kept) > _KEPT:
        lane.log(f"more than {_KEPT} alarms wait for their trucks; dropping the oldest")
        kept.remove(min(kept, key=attrgetter("is_pending")))


def expire(lane: LaneContext) -> None:
    visit = lane.state.waiting
    for suspicion in [*lane.state.suspicions]:
        is_old = lane.now_ms - suspicion.heard_ms > (LONG_LIFE_MS if suspicion.is_pending else SHORT_LIFE_MS)
        awaits_link = suspicion.is_pending and not suspicion.looked_up_ms
        if is_old and not awaits_link and not (visit and lane.concerns(suspicion.subject, visit)):
            lane.state.suspicions.remove(suspicion)


def take_alarm(lane: LaneContext, source: str, plate: str, *, is_old: bool) -> None:
    """Open an alarm, and suspect each truck that may have set it off."""
    lane.log(f"{source}: alarm for {plate or 'a vehicle that it does not name'}")
    visits = [] if plate or is_old else possible_visits(lane, ALARM)
    alarm_ms = alarms.note(lane, source, plate).heard_ms
    _take_back_yes(lane, source, plate, visits)
    if plate:
        heard_during = "" if is_old else occupant(lane)
        add(lane, Suspicion(Stage.PLATE, READING + plate, source, alarm_ms, heard_during=heard_during))
    elif not is_old and _may_concern_next(lane):
        add(lane, Suspicion(Stage.NEXT, "", source, alarm_ms))
    for visit in visits:
        add(lane, Suspicion(Stage.VISIT, visit.name, source, alarm_ms))


def _take_back_yes(lane: LaneContext, source: str, plate: str, visits: Collection[Visit]) -> None:
    """Drop each yes with the plate of a suspected truck, because it may be another truck's, misread."""
    for yes in [notice for notice in lane.state.notices if (notice.source, notice.what) == (source, YES)]:
        is_suspected = yes.subject == READING + plate or any(visit.concerns(yes.subject) for visit in visits)
        if yes.kind == "plate" and is_suspected:
            lane.state.notices.remove(yes)


def _may_concern_next(lane: LaneContext) -> bool:
    visit = lane.state.waiting
    return visit is None or bool(visit.gap_ms) or lane.state.is_opening


def _of_movement(lane: LaneContext, alarm_ms: int, source: str, mrn: str) -> Suspicion | None:
    """Return the suspicion that is already taking this alarm to a movement's record."""
    on_their_way = (each for each in lane.state.suspicions if each.stage in ON_MOVEMENT)
    return next((each for each in on_their_way if _identity(each)[1:] == (mrn, source, alarm_ms)), None)


def name(lane: LaneContext, alarm_ms: int, source: str, mrn: str) -> None:
    """Give an alarm's finding to a trip of the truck that an officer has named. Every other suspect remains one."""
    if on_its_way := _of_movement(lane, alarm_ms, source, mrn):
        on_its_way.fire(Event.NAMED)
    else:
        add(lane, Suspicion(Stage.NAMED, mrn, source, alarm_ms))
    for suspicion in lane.state.suspicions:
        if suspicion.alarm_ms == alarm_ms and suspicion.stage not in ON_MOVEMENT:
            suspicion.named += (mrn,)


def claim(lane: LaneContext, suspicion: Suspicion, mrn: str) -> None:
    """Give a movement its own suspicion. The original stays for a while, because it may be about another truck."""
    if suspicion.heard_during == EMPTY_LANE:  # this movement may close before the next truck comes
        suspicion.heard_during = ""
    if suspicion.stage is Stage.PLATE and fitting(suspicion.subject.removeprefix(READING), lane.in_use.plates):
        suspicion.has_fitted = True
    if mrn not in suspicion.claimed_by:
        suspicion.claimed_by += (mrn,)
        _pass_on(lane, suspicion, mrn)


def _pass_on(lane: LaneContext, suspicion: Suspicion, mrn: str) -> None:
    if mrn not in suspicion.named and not _of_movement(lane, suspicion.alarm_ms, suspicion.source, mrn):
        add(lane, Suspicion(Stage.DUE, mrn, suspicion.source, suspicion.alarm_ms))
    if (alarm := alarms.find(lane, suspicion.alarm_ms)) and mrn not in alarm.movements:
        alarm.movements += (mrn,)


def claim_for(lane: LaneContext, visit: Visit) -> None:
    """Pass the suspicions against an identified truck on to its movement."""
    is_present = visit is lane.state.waiting and not visit.gap_ms
    for suspicion in [*lane.state.suspicions]:
        if is_present and suspicion.stage is Stage.NEXT:
            suspicion.fire(Event.ARRIVED, visit.name)
        if is_present and is_during(suspicion.heard_during, visit):
            suspicion.heard_during = visit.name
        if suspicion.stage in (Stage.PLATE, Stage.VISIT):
            _claim_if_concerned(lane, suspicion, visit, is_present=is_present)


def _claim_if_concerned(lane: LaneContext, suspicion: Suspicion, visit: Visit, *, is_present: bool) -> None:
    if suspicion.has_fitted and lane.concerns(suspicion.subject, visit) < Relation.LIKELY:
        return
    plates = plates_named(lane, suspicion.subject)
    if (suspicion.stage is Stage.PLATE and visit.vehicle in plates) or lane.concerns(suspicion.subject, visit):
        claim(lane, suspicion, visit.movement)
    elif is_present and is_during(suspicion.heard_during, visit) and not plates:
        suspicion.heard_during = ""
        _pass_on(lane, suspicion, visit.movement)


def hand_over(lane: LaneContext, visit: Visit) -> None:
    """Keep the suspicions against a truck that leaves, under a name by which it will be known again."""
    for suspicion in [*lane.state.suspicions]:
        is_unmatched = suspicion.is_pending and not lane.concerns(suspicion.subject, visit)
        if suspicion.subject == visit.name and (suspicion.is_pending or not visit.movement):
            _keep_for_return(lane, suspicion, visit)
        elif is_unmatched and suspicion.heard_during == visit.name:
            suspicion.heard_during = visit.movement or EMPTY_LANE  # an unidentified truck may come back as the next


def _keep_for_return(lane: LaneContext, suspicion: Suspicion, visit: Visit) -> None:
    suspicion.claimed_by = ()  # a doubt has taken back the movement that claimed it
    if reading := name_on_return(visit):
        suspicion.fire(Event.LEFT_READ, reading)
        for other in visit.plates[1:]:  # any of them may be the truck's
            add(lane, replace(suspicion, subject=READING + other.reported))
    else:
        suspicion.fire(Event.LEFT_UNREAD, "")
        lane.log(f"no vehicle was identified, so the alarm of {suspicion.source} counts for the next one")


def sources_against(lane: LaneContext, visit: Visit, stood_in_for: Collection[str]) -> Iterator[str]:
    """Yield the system of each suspicion that stops this truck until its record has the finding."""
    for suspicion in lane.state.suspicions:
        # An alarm that the ledger does not take has no finding that an officer could answer.
        is_refused = suspicion.stage is Stage.SIGNED and suspicion.unrecorded_ms
        is_overruled = is_refused and suspicion.source in stood_in_for
        if suspicion.is_pending and not is_overruled and _may_be_about(lane, suspicion, visit):
            yield suspicion.source


def _may_be_about(lane: LaneContext, suspicion: Suspicion, visit: Visit) -> bool:
    is_unmatched = is_during(suspicion.heard_during, visit) and may_be_misread_for(lane, suspicion.subject, visit)
    return is_unmatched or bool(lane.concerns(suspicion.subject, visit))
