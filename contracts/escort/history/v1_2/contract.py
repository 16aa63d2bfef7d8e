"""Versions 1 and 2 of the `escort` contract: unmanned escort of goods and handover at the border. Key: the MRN.

At every moment exactly one authority has custody, and one party is liable. From the plan on, the departure side has
custody and the carrier is liable. Both pass once, in the state `handed_over`, to the destination side and the receiver.
If a movement ends in another way, custody stays where it was. The record keeps both the plan and the handover.

A movement that did not end as planned must still be accounted for. If goods came back, were lost, never arrived or were
not as declared, the guarantee is not released. Customs of the side with custody then either discharges the movement
(nothing is owed), or recovers what is owed and then discharges it. This follows the enquiry and recovery of the
Convention on a common transit procedure, and the discharge of the TIR Convention (articles 10 and 11).

A movement starts only if its declarations are released, and recognised in the planned version. The seals in force are
those whose state is intact; a seal never leaves the record. A container is on one movement at a time (index
`container/<number>`), from the plan until it is unloaded or the movement ends.

The state, not the arrival time of a statement, determines which events are allowed. An event that is too early or too
late for the state is rejected, and may be sent again. Deadlines run in block time, and pause while a movement is held.

Version 2 accepts delayed reports from a truck that was offline, and compares only weighings of the same vehicle
(`contracts.escort.history.v1_2.late_reports`). Version 3 is in `contracts.escort.history.v3.contract`.

This module has the transition tables. Beside it, `sides` defines who may send each event, `guards` the conditions, and
`effects` the changes to the record.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.escort.base import sides as by
from comity._contracts.escort.base.contract import escort_contract
from comity._contracts.escort.base.guards import corridor_is_narrow_enough, mrn_is_of_departure_country
from comity._contracts.escort.base.positions import (
    UNDER_WAY,
    record_fixes,
    record_fixes_and_delay,
    report_is_not_too_late,
    report_is_of_its_journey,
)
from comity._contracts.escort.history.v1_2 import effects as do
from comity._contracts.escort.history.v1_2 import guards as guard
from comity._contracts.escort.history.v1_2 import late_reports as reports
from comity._contracts.escort.history.v1_2 import sides as by_2
from comity._contracts.escort.history.v1_2.payloads import SCHEMAS
from comity._contracts.escort.incidents import INCIDENTS_2
from comity._contracts.escort.record import (
    ABORTED,
    ARRIVED,
    AT_BORDER,
    DISCHARGED,
    DISCREPANCY,
    DISPUTED,
    HANDED_OVER,
    HELD,
    LOADED,
    OFFERED,
    OVERDUE,
    PLANNED,
    RECOVERY,
    REFUSED,
    RETURNED,
    SEALED,
    STARTED,
    UNLOADED,
    Movement,
)
from comity._contracts.kernel.deferred import deferred_listing
from comity._contracts.kernel.machine import (
    ABSENT,
    DEADLINE,
    OFFICER,
    TERMINAL,
    TRUCK,
    AllowedSender,
    Contract,
    DeadlineContext,
    DeadlineRule,
    Machine,
    Transition,
    Transitions,
)
from comity._contracts.kernel.outcome import Outcome

# The states are defined with the record, and re-exported here as part of the contract.
__all__ = [
    "ABORTED",
    "ARRIVED",
    "AT_BORDER",
    "DEADLINE",
    "DEADLINES",
    "DISCHARGED",
    "DISCREPANCY",
    "DISPUTED",
    "ESCORT",
    "ESCORT_2",
    "HANDED_OVER",
    "HELD",
    "LOADED",
    "OFFERED",
    "OVERDUE",
    "PLANNED",
    "RECOVERY",
    "REFUSED",
    "RETURNED",
    "SEALED",
    "STARTED",
    "TRANSITIONS",
    "TRANSITIONS_2",
    "UNLOADED",
]

# Tables.


_REFUSE_START = Transition(by.DEPARTURE, do.refuse_start, (REFUSED,))
_RECOVER = Transition(by.CUSTOMS_WITH_CUSTODY, do.recover, (RECOVERY,))
_DISCHARGE = Transition(by.CUSTOMS_WITH_CUSTODY, do.discharge, (DISCHARGED,))
_NEW_SEALS_FIT = (
    guard.seals_are_new,
    guard.seals_are_few_enough,
    guard.seals_close_its_containers,
    guard.seal_devices_are_known,
)


def _position(state: str) -> Transition:
    return Transition(by_2.ITS_TRUCK, record_fixes, (state,))


def _incident(state: str) -> Transition:
    guards = (by_2.reporter_may_know, guard.incident_names_its_seal)
    return Transition(by_2.REPORTERS, do.incident, (state, HELD, ABORTED), guards)


TRANSITIONS: Transitions = {
    (ABSENT, "plan"): Transition(
        by.DEPARTURE,
        do.plan,
        (PLANNED,),
        (
            guard.declarations_are_known,
            guard.declarations_are_of_one_pair,
            mrn_is_of_departure_country,
            guard.declarations_are_released,
            guard.declarations_are_recognised,
            guard.truck_is_known,
            guard.carrier_is_of_departure,
            guard.receiver_is_of_destination,
            guard.posts_are_allowed,
            corridor_is_narrow_enough,
            guard.legs_are_short_enough,
            guard.containers_are_declared,
            guard.containers_are_free,
        ),
    ),
    (PLANNED, "load"): Transition(by.DEPARTURE_TERMINAL, do.load, (LOADED,), (guard.containers_are_as_planned,)),
    (LOADED, "seal"): Transition(
        (*by.DEPARTURE, *by.DEPARTURE_TERMINAL),
        do.seal,
        (SEALED,),
        _NEW_SEALS_FIT,
    ),
    (SEALED, "start"): Transition(
        by.DEPARTURE,
        do.start,
        (STARTED,),
        (guard.declarations_are_as_planned,),
    ),
    # A plan that is cancelled at any step before the start must release its containers.
    (PLANNED, "refuse_start"): _REFUSE_START,
    (LOADED, "refuse_start"): _REFUSE_START,
    (SEALED, "refuse_start"): _REFUSE_START,
    (STARTED, "position"): _position(STARTED),
    (HANDED_OVER, "position"): _position(HANDED_OVER),
    # Tracking matters most when a movement is overdue.
    (OVERDUE, "position"): _position(OVERDUE),
    (STARTED, "reach_border"): Transition(
        (AllowedSender(TRUCK, by.its_truck), AllowedSender(TERMINAL, by.departure)),
        do.reach_border,
        (STARTED, AT_BORDER),
        (guard.border_is_not_yet_reported,),
    ),
    (AT_BORDER, "offer"): Transition(
        by.DEPARTURE_TERMINAL, do.offer, (OFFERED,), (guard.every_seal_is_read, guard.every_seal_is_intact)
    ),
    (OFFERED, "accept"): Transition(
        by.DESTINATION_TERMINAL,
        do.accept,
        (HANDED_OVER,),
        (
            guard.recognition_stands,
            guard.every_seal_is_read,
            guard.every_seal_is_intact,
            guard.mass_is_within_tolerance,
        ),
    ),
    (OFFERED, "accept_with_differences"): Transition(
        by.DESTINATION_TERMINAL, do.accept_with_differences, (DISPUTED,), (guard.there_is_a_difference,)
    ),
    (OFFERED, "refuse_handover"): Transition(
        (*by.DESTINATION, *by.DESTINATION_TERMINAL), do.refuse_handover, (AT_BORDER,)
    ),
    # A truck that is finally refused, or no longer recognised, must be able to leave the border.
    (AT_BORDER, "turn_back"): Transition((AllowedSender(OFFICER, by.departure),), do.turn_back, (RETURNED,)),
    (DISPUTED, "resolve"): Transition(
        (AllowedSender(OFFICER, by.either),),
        do.resolve,
        (DISPUTED, HANDED_OVER, RETURNED),
        (guard.what_was_open_is_sealed, *_NEW_SEALS_FIT),
    ),
    (HANDED_OVER, "arrive"): Transition(by.DESTINATION_TERMINAL, do.arrive, (ARRIVED,)),
    (ARRIVED, "unload"): Transition(
        by.DESTINATION,
        do.unload,
        (DISCHARGED, UNLOADED),
        (
            guard.unloading_reads_seals,
            guard.every_seal_is_read,
            guard.as_declared_has_seals_intact,
            guard.as_declared_has_the_mass,
        ),
    ),
    (UNLOADED, "discrepancy"): Transition(by.DESTINATION, do.discrepancy, (DISCREPANCY,)),
    (DISCREPANCY, "recover"): _RECOVER,
    (ABORTED, "recover"): _RECOVER,
    (RECOVERY, "discharge"): _DISCHARGE,
    # Nothing is owed: the difference was explained, the loss established, or the goods are back.
    (DISCREPANCY, "discharge"): _DISCHARGE,
    (ABORTED, "discharge"): _DISCHARGE,
    (RETURNED, "discharge"): _DISCHARGE,
    **{(state, "incident"): _incident(state) for state in (STARTED, AT_BORDER, OFFERED, HANDED_OVER)},
    (HELD, "resume"): Transition(
        by.OFFICER_WITH_CUSTODY,
        do.resume,
        (STARTED, AT_BORDER, OFFERED, HANDED_OVER),
        (
            guard.new_vehicle_is_named,
            guard.new_seals_are_put_on,
            guard.new_truck_is_known,
            guard.new_mass_has_a_cause,
            guard.new_containers_have_a_cause,
            guard.new_containers_are_free,
            *_NEW_SEALS_FIT,
        ),
    ),
    (HELD, "abort"): Transition(by.OFFICER_WITH_CUSTODY, do.abort, (ABORTED,)),
    (OVERDUE, "resolve_overdue"): Transition(
        by.OFFICER_WITH_CUSTODY,
        do.resolve_overdue,
        (STARTED, HANDED_OVER, ABORTED, RECOVERY),
        (guard.new_limit_is_given,),
    ),
}

# Version 2. In these states the journey has ended, so a report from the truck is late.
LATE = (ARRIVED, UNLOADED, DISCREPANCY, RECOVERY, DISCHARGED, RETURNED, ABORTED)
_ENDING = ("turn_back", "resolve", "arrive", "incident", "abort", "resolve_overdue")


def _report(state: str) -> Transition:
    who = (AllowedSender(TRUCK, by.its_truck_now_or_before),)
    return Transition(who, record_fixes_and_delay, (state,), (report_is_of_its_journey, report_is_not_too_late))


def _unload_2(row: Transition) -> Transition:
    """Replace the last guard of the unload transition, so that it compares weighings of the same vehicle."""
    return replace(row, guards=(*row.guards[:-1], reports.as_declared_has_the_mass_of_this_vehicle))


TRANSITIONS_2: Transitions = {
    **{
        key: replace(row, effect=reports.with_journey_end(row.effect)) if key[1] in _ENDING else row
        for key, row in TRANSITIONS.items()
    },
    **{(state, "position"): _report(state) for state in (*UNDER_WAY, *LATE)},
    (HELD, "resume"): replace(TRANSITIONS[(HELD, "resume")], effect=reports.resume),
    (ARRIVED, "unload"): _unload_2(TRANSITIONS[(ARRIVED, "unload")]),
}


def _lapsed(lapse: DeadlineContext, **changes: Any) -> Movement:
    record: Movement = lapse.record
    return record.amended(
        state=lapse.rule.to,
        since_ms=lapse.time_ms,
        since_statement=None,
        by=DEADLINE,
        reason=lapse.rule.reason,
        deadline_s=None,
        **changes,
    )


def overdue(lapse: DeadlineContext) -> Movement:
    """Mark the movement overdue, and keep its previous state for the officer who resolves it."""
    return _lapsed(lapse, came_from=lapse.record.state)


def offer_lapses(lapse: DeadlineContext) -> Movement:
    return _lapsed(lapse, came_from="", offer=None)


DEADLINES = {
    STARTED: DeadlineRule(OVERDUE, "time limit of the leg to the border passed", overdue),
    HANDED_OVER: DeadlineRule(OVERDUE, "time limit of the leg to the destination passed", overdue),
    OFFERED: DeadlineRule(AT_BORDER, "offer lapsed", offer_lapses),
}


def _state(record: Movement, payload: Mapping[str, Any]) -> str | Outcome:
    return record.state


# In the order of the state diagram, from top to bottom.
_STATES = {
    PLANNED: "declarations, truck, route and time limits are fixed; the containers are reserved",
    LOADED: "the goods are on the vehicle, and weighed",
    SEALED: "closed with the seals that are valid from now on",
    STARTED: "on its way to the border; the first time limit runs",
    REFUSED: "cancelled before the start",
    AT_BORDER: "truck and gate have both reported the border",
    OFFERED: "the departure terminal has read the seals and offers the goods",
    DISPUTED: "the receiving terminal found differences from the offer; both authorities decide",
    HANDED_OVER: "custody and liability have passed; the second time limit runs",
    ARRIVED: "at its destination",
    UNLOADED: "unloaded, not as declared",
    DISCREPANCY: "the differences are recorded; waiting for discharge or recovery",
    HELD: "stopped by an incident until an officer decides; the time limit is paused",
    OVERDUE: "past its time limit; waiting for an officer's decision",
    ABORTED: "ended on the way; custody stays where it was; not yet accounted for",
    RETURNED: "the goods stay with the departure side, by its own or a joint decision; not yet accounted for",
    RECOVERY: "duties are being recovered",
    DISCHARGED: "finished; the guarantee is released",
}


def _escort(version: int, transitions: Transitions) -> Contract:
    """Build one version of the contract. The versions differ only in their transitions."""
    not_allowed = Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
    machine = Machine("movement", transitions, _state, not_allowed, _STATES, ends=(REFUSED, DISCHARGED))
    title = "The unmanned escort of goods and its handover at the border"
    return escort_contract(
        version,
        machine,
        SCHEMAS,
        DEADLINES,
        listing=deferred_listing("escort_views.listing:LISTING"),
        codes=INCIDENTS_2,
        title=title,
    )


ESCORT = _escort(1, TRANSITIONS)
ESCORT_2 = _escort(2, TRANSITIONS_2)
