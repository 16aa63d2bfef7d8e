"""Converts the reports of one truck into track positions and pending statements.

The result is a pure function of the rules, the truck's state and the report. Each pending statement has a deduplication
key, and is signed once even if its report is repeated, late or out of order.

The module never reads a clock. If a truck was offline for hours, the times in its reports count.

## What a fleet's trucks sign

On the road, trucks, trackers and electronic seals report to their carrier's MQTT broker. The fleet's bridge turns these
reports into statements, and signs each with its truck's key:

| input | statement |
| --- | --- |
| positions | a batch of them every `batch_s` (`escort.position`) |
| VDA 5050 `lastNodeId` in `border_nodes`, numbered below every node ahead | `escort.reach_border`, once a movement |
| a later node of an order in which a border node was released; or `at_border` | the same |
| off the corridor, or JT/T 808 alarm bit 23 | incident 03, once for each episode |
| VDA 5050 connection broken | incident 06, again after each sign of life |
| JT/T 808 alarm bits 26, 28 and 31 (stolen, moved, door opened) | incident 07, once for each alarm |
| an electronic customs seal's events 01 to 07 | the incident of that number |

- Put the MRN anywhere in VDA 5050's `orderId`. Otherwise the bridge asks the gateway for the truck's movement, and
  queues the reports meanwhile.
- An unusable field is logged, and the rest of its message is used. `null` counts as absent.
- A time without a zone is in UTC. For JT/T 808 it is in GMT+8, and for customs seals in `seals.zone`. Unix times work
  too.
- A date that is 1,024 weeks behind, as after the GPS rollover, is corrected.
- If a device reports a time that is unreadable, in the future or over 30 days old, the bridge uses the time at which
  the message reached it. For an incident, it mentions that in the `note`, unless the time was in the future.
- **A position without a usable time is signed only if it comes live.** It is left out if the device buffered it, the
  broker queued or repeated it, or Traccar sent it. An alarm in the same message still counts, and officers are told of
  the wrong clock.
- **An alarm without a usable time that has waited at the broker is signed only if its trip is certain.** Either the
  truck names the trip, or one trip covers the whole time since the bridge last got live messages. Otherwise the alarm
  stays in the officers' queue for a day.
- **A retained message without a usable time signs nothing**, because it may be from an earlier trip. Its alarm stays in
  the officers' queue for a day. The exception is MQTT's last will, which is signed because the truck is still
  disconnected.
- The bridge prints each rejection. It stops signing when a journey ends, and resumes within minutes if the truck is
  sent back.
"""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Annotated, Any, NamedTuple

from comity._api.bridge.fleet.intervals import (
    ConditionInterval,
    ConditionIntervals,
    insert_report,
    mark_lasting_condition,
    values_around,
)
from comity._api.bridge.report import Incident, Report
from comity._api.runtime.settings import Range
from comity._contracts.corridors.distances import Position, distance_m
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn

LEFT_CORRIDOR = "03"
# After this long without a report, the truck's earlier condition is no longer assumed to last.
SILENCE_MS = 300_000
# How long the gateway's response stays valid. It is queried every 30 seconds.
ASSIGNMENT_VALID_MS = 120_000
# How far a truck's clock may be behind.
CLOCK_LAG_MS = 3_600_000
# The number of earlier journeys kept for assigning late reports.
EARLIER_JOURNEYS = 8
DATED_BY_ARRIVAL = "dated by arrival: the device's time was unusable"

_find_mrns = re.compile(r"(?<![A-Z0-9])[0-9]{2}[A-Z]{2}[A-Z0-9]{13}[0-9](?![A-Z0-9])").findall


@dataclass(frozen=True, slots=True)
class FleetRules:
    """The configured border nodes and route corridor, which apply to all trucks of a fleet."""

    border_nodes: frozenset[str] = frozenset()
    route: tuple[Position, ...] = ()
    corridor_m: int = 0
    outside_s: Annotated[int, Range(1, 3600)] = 60


class Journey(NamedTuple):
    """A movement that a truck was on, with its start and end times."""

    movement: str
    since_ms: int
    until_ms: int


@dataclass(frozen=True, slots=True)
class TruckState:
    """The state of a truck that the bridge keeps between reports."""

    movement: str = ""
    # For trucks whose reports name no movement: the one from the gateway, its start time, and the earlier journeys.
    assigned: str = ""
    assigned_ms: int = 0
    earlier: tuple[Journey, ...] = ()
    # When the gateway was last queried.
    asked_ms: int = 0
    # The timestamp and the arrival time of the newest report.
    newest_ms: int = 0
    come_ms: int = 0
    # Intervals of the terminal's alarm codes, separated by spaces.
    alarms: ConditionIntervals = ()
    # Intervals whose value is the movement while outside the corridor, and "" while inside.
    outside: ConditionIntervals = ()
    # The movement whose journey has ended. A vehicle keeps naming its last order until it gets another.
    over: str = ""
    # The latest visits to a border node, as order id, sequence number and the movement that the truck was then on.
    crossings: tuple[tuple[str, int, str], ...] = ()
    # For each device whose last message was an event without a time of its own: device, digest and arrival time.
    events: tuple[tuple[str, str, int], ...] = ()
    # The last time given to a report that was dated by arrival.
    dated_ms: int = 0
    # The order in which a border node was last seen ahead, and that node's sequence number.
    border_order: str = ""
    border_visit: int = 0
    # The fleet's `DeliveryWatermark`, when a message of this truck last advanced it.
    delivered_ms: int = 0

    def encode(self) -> str:
        return json.dumps({name: getattr(self, name) for name in self.__slots__})

    @classmethod
    def decode(cls, text: str) -> TruckState:
        """Parse the output of `encode`."""
        parts = json.loads(text)
        stretches = {name: tuple(ConditionInterval(*each) for each in parts[name]) for name in ("alarms", "outside")}
        rows = {name: tuple(map(tuple, parts.get(name, ()))) for name in ("crossings", "events")}
        return cls(**{**parts, **stretches, **rows, "earlier": tuple(Journey(*each) for each in parts["earlier"])})


@dataclass(frozen=True, slots=True)
class PendingStatement:
    """A statement waiting to be signed. `once` is its deduplication key: only the first with each key is signed."""

    kind: str
    movement: str
    payload: Mapping[str, Any]
    once: str
    why: str


@dataclass(frozen=True, slots=True)
class ReportResult:
    """The result of processing a report. `track` is the movement that its position belongs to, if any."""

    remembered: TruckState
    track: str = ""
    facts: tuple[PendingStatement, ...] = ()


@lru_cache(4096)
def movement_in(order: str) -> str:
    """Return the MRN contained in an order id, or "" unless there is exactly one."""
    found = set()
    for text in _find_mrns(order.upper()):
        try:
            parse_mrn(text)
        except IdentifierError:
            continue
        found.add(text)
    return found.pop() if len(found) == 1 else ""


def named_by_truck(before: TruckState, report: Report) -> str:
    """Return the movement that the truck names in this report or in its last order, or ""."""
    if report.order:
        return movement_in(report.order)
    return "" if report.is_retained or before.movement == before.over else before.movement


def named_by_gateway(before: TruckState, seen_ms: int) -> str:
    """Return the movement that the truck was on at this time according to the gateway, or ""."""
    for journey in before.earlier:
        if journey.since_ms <= seen_ms <= journey.until_ms:
            return journey.movement
    is_on_it = before.assigned != before.over and seen_ms >= before.assigned_ms - CLOCK_LAG_MS
    return before.assigned if is_on_it else ""


def has_uncertain_trip(before: TruckState, report: Report, come_ms: int) -> bool:
    """Return whether a report may have been sent during another trip than that of its arrival, or during none."""
    if report.earliest_ms is None or named_by_truck(before, report):
        return False
    current = (
        [Journey(before.assigned, before.assigned_ms, come_ms)] if before.assigned not in ("", before.over) else []
    )
    journeys = (*before.earlier, *current)
    return not any(each.since_ms <= report.earliest_ms and come_ms <= each.until_ms for each in journeys)


def waits_for_gateway(before: TruckState, report: Report, come_ms: int) -> bool:
    """Return whether the gateway must be queried before the report can be assigned to a movement."""
    if named_by_truck(before, report):
        return False
    if report.place is None and not report.incidents and report.lasting is None and not report.reached:
        return False
    found = named_by_gateway(before, min(report.at_ms, come_ms))
    return come_ms > before.asked_ms + (ASSIGNMENT_VALID_MS if found else 0)


def assign(
    before: TruckState, movement: str, since_ms: int, asked_ms: int, ended: tuple[Journey, ...] = ()
) -> TruckState:
    """Return the truck's state updated with the gateway's response to a query made at `asked_ms`.

    `movement` is the current movement ("" for none), which began no earlier than `since_ms`. `ended` has earlier
    journeys. An ended journey resumes if the gateway names it again.
    """
    journeys = {each.movement: each for each in (*before.earlier, *ended)}
    if before.assigned not in ("", movement):
        # If its end is unknown, assume that it ended by now, or before the next one began.
        until_ms = before.asked_ms if movement else asked_ms
        if before.assigned in journeys:
            until_ms = journeys[before.assigned].until_ms
        journeys[before.assigned] = Journey(before.assigned, before.assigned_ms, until_ms)
    journeys.pop(movement, None)
    earlier = tuple(sorted(journeys.values(), key=lambda each: each.until_ms)[-EARLIER_JOURNEYS:])
    # At the previous query, the truck was not yet on this movement.
    began_ms = before.assigned_ms if movement == before.assigned else max(since_ms, before.asked_ms)
    over = "" if movement == before.over else before.over
    return replace(before, assigned=movement, assigned_ms=began_ms, earlier=earlier, asked_ms=asked_ms, over=over)


def process_report(
    rules: FleetRules, before: TruckState, report: Report, come_ms: int, seals: Mapping[str, str] | None = None
) -> ReportResult:
    """Process a report that arrived at `come_ms`. `seals` maps the device ids of the truck's seals to their numbers."""
    # A timestamp after the arrival time means that the truck's clock is ahead.
    seen_ms = min(report.at_ms, come_ms)
    named = movement_in(report.order) if report.order else before.movement
    movement = named_by_truck(before, report) or named_by_gateway(before, seen_ms)
    now = before
    # A buffered report must not change the current movement, unless the truck's clock was set back.
    is_newest = seen_ms >= before.newest_ms or come_ms - before.come_ms > SILENCE_MS
    if is_newest and (report.order or report.place is not None):
        now = replace(now, movement=named, newest_ms=seen_ms, come_ms=come_ms)
    if not movement or (report.order and movement == before.over):
        return ReportResult(now)
    is_at_border = report.is_at_border
    if report.reached in rules.border_nodes:
        now, is_at_border = _visit_border(now, report, movement)
    elif report.order == now.border_order and report.visit > now.border_visit > 0:  # that message may have been lost
        now, is_at_border = _visit_border(
            replace(now, border_visit=0), replace(report, visit=now.border_visit), movement
        )
    if report.border_ahead and report.order:
        now = replace(now, border_order=report.order, border_visit=report.border_ahead)
    incidents = report.incidents
    if report.lasting is not None:
        incidents = (*incidents, *_new_alarms(before.alarms, seen_ms, report.lasting))
        now = replace(
            now, alarms=insert_report(now.alarms, seen_ms, " ".join(sorted({each.code for each in report.lasting})))
        )
    facts = [_incident(movement, each, report, seen_ms, (seals or {}).get(each.seal, "")) for each in incidents]
    if is_at_border:
        why = f"it has reached {report.reached or 'the border'}"
        payload = _with_fix({}, report, seen_ms)
        facts.append(PendingStatement("escort.reach_border", movement, payload, f"{movement}/reach_border", why))
    if report.place is not None and rules.route:
        place = (report.place.latitude_udeg, report.place.longitude_udeg)
        is_outside = distance_m(place, rules.route) > rules.corridor_m
        outside = insert_report(now.outside, seen_ms, movement if is_outside else "")
        outside, left = mark_lasting_condition(outside, rules.outside_s * 1000, SILENCE_MS)
        now = replace(now, outside=outside)
        if left is not None:
            payload = {"code": LEFT_CORRIDOR}
            name = f"{left.value}/{LEFT_CORRIDOR}/{left.from_ms}"
            why = f"it is more than {rules.corridor_m} m from the route, for {rules.outside_s} s or longer"
            fix = _with_fix(payload, report, seen_ms) if is_outside else payload
            facts.append(PendingStatement("escort.incident", left.value, fix, name, why))
    return ReportResult(now, movement if report.place is not None else "", tuple(facts))


def _visit_border(state: TruckState, report: Report, movement: str) -> tuple[TruckState, bool]:
    """Record a visit to a border node, and return whether it belongs to `movement`.

    A vehicle repeats its last order and node until it gets another order. If the order names no movement, the gateway
    may have put the truck on the next one meanwhile.
    """
    if not report.order:
        return state, not state.movement  # a truck that names its movements has lost its order
    for order, visit, first_movement in state.crossings:
        if (order, visit) == (report.order, report.visit):
            return state, first_movement == movement
    crossings = (*state.crossings, (report.order, report.visit, movement))
    return replace(state, crossings=crossings[-EARLIER_JOURNEYS:]), True


def _new_alarms(alarms: ConditionIntervals, seen_ms: int, lasting: tuple[Incident, ...]) -> list[Incident]:
    """Return the alarms that are new incidents.

    These are the alarms active in neither neighbouring report, and those active in both but not in this one, which
    therefore occurred twice.
    """
    before, after = (value.split() for value in values_around(alarms, seen_ms))
    now = [each.code for each in lasting]
    found = {each.code: each for each in lasting if each.code not in before and each.code not in after}
    again = "its terminal has reported this alarm twice"
    return [*found.values(), *(Incident(code, again) for code in before if code in after and code not in now)]


def _incident(movement: str, incident: Incident, report: Report, seen_ms: int, seal: str) -> PendingStatement:
    payload = {"code": incident.code} | ({"seal": seal} if seal else {})
    name = f"{movement}/{incident.code}/{incident.seal}/{report.at_ms - report.at_ms % incident.period_ms}"
    why = incident.why
    if report.by_arrival:
        payload["note"] = DATED_BY_ARRIVAL
        why = f"{why} ({DATED_BY_ARRIVAL})"
    return PendingStatement("escort.incident", movement, _with_fix(payload, report, seen_ms), name, why)


def _with_fix(payload: dict[str, Any], report: Report, seen_ms: int) -> dict[str, Any]:
    if report.place is None:
        return payload
    fix = {
        "at_ms": seen_ms,
        "latitude_udeg": report.place.latitude_udeg,
        "longitude_udeg": report.place.longitude_udeg,
    }
    return {**payload, "fix": fix if report.speed_mm_s is None else {**fix, "speed_mm_s": report.speed_mm_s}}
