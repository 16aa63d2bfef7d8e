"""Version 3 of the `escort` contract: adds empty vehicles, split consignments, outages and corrections.

At a real border, many trucks return empty, ten trucks share one declaration, and some goods continue to a third
country. Coal gets wet, weighbridges fail, roads close, and users make mistakes. The rule of version 2 applies to all
these cases: from the plan on, one authority has custody and one party is liable. Custody passes at the handover. If
goods are sent back, it returns only when the departure side has received them.

Guarantees, in addition to those of version 2:

- No more goods cross than were declared, within the tolerances, on any number of vehicles
  (`contracts.declaration.consignment`).
- An overdue movement can still reach the border or arrive. The consequences of the delay are decided separately.
- A terminal that is enrolled for a border post decides only about movements through that post. It may always report
  what it saw. An officer can decide in its place.
- A participant who could not weigh, seal or scan records the reason. An estimate is never recorded as a weighing.
- The side that made the last decision may undo it, if nothing has followed from it and it did not transfer custody. The
  log and the record keep both the decision and the undo.
- A delayed decision cannot lift a stop that began after it was signed.
- An unresponsive side cannot block the other indefinitely. A plan that never starts releases its containers, a dispute
  times out, and after long inactivity either side may end a movement. Any debt stays with the side that has custody.

The contract does not order the queue at a gate (`priority` is information only), or track goods beyond the second
country.

Empty vehicles are weighed too, against a known tare, or a loaded one could pass as empty. Late movements can still
cross, or every closure of the border would leave a queue of decisions. They never end automatically, because only a
person declares goods lost.
"""

from dataclasses import replace

from comity._contracts.escort.base import sides as by
from comity._contracts.escort.base.contract import escort_contract
from comity._contracts.escort.base.guards import (
    border_is_not_yet_reported,
    corridor_is_narrow_enough,
    mrn_is_of_departure_country,
    only_an_officer_ends_movement,
    partner_is_known,
    plan_has_goods_or_is_empty,
    stand_in_gives_reason,
    terminal_is_on_route,
)
from comity._contracts.escort.base.positions import record_position, report_is_not_too_late, report_is_of_its_journey
from comity._contracts.escort.base.records import record_control
from comity._contracts.escort.history.v1_2 import guards as guard
from comity._contracts.escort.history.v1_2.contract import ESCORT_2
from comity._contracts.escort.history.v3 import effects as do
from comity._contracts.escort.history.v3 import exception_effects as later
from comity._contracts.escort.history.v3 import exception_guards as guard_later
from comity._contracts.escort.history.v3 import guards as guard_3
from comity._contracts.escort.history.v3 import sides as by_3
from comity._contracts.escort.history.v3.payloads import SCHEMAS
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
    SENT_BACK,
    STARTED,
    UNLOADED,
)
from comity._contracts.kernel.machine import (
    ABSENT,
    TERMINAL,
    AllowedSender,
    DeadlineRule,
    Effect,
    Guard,
    Transition,
    Transitions,
)

_NEW_SEALS_FIT = (
    guard_3.seals_are_new,
    guard_3.seals_are_few_enough,
    guard_3.seals_close_its_containers,
    guard_3.seal_devices_are_known,
)
_SEALS_ARE_READ = (guard.every_seal_is_read, guard.every_seal_is_intact)
_BEFORE_START = (PLANNED, LOADED, SEALED)
_UNDER_WAY = (STARTED, AT_BORDER, OFFERED, DISPUTED, HELD, HANDED_OVER, OVERDUE, ARRIVED, SENT_BACK)
_AWAITING_DISCHARGE = (UNLOADED, DISCREPANCY, RECOVERY, ABORTED, RETURNED)
_ALL = (*_BEFORE_START, REFUSED, *_UNDER_WAY, *_AWAITING_DISCHARGE, DISCHARGED)


def _rows(
    states: tuple[str, ...],
    event: str,
    who: tuple[AllowedSender, ...],
    effect: Effect,
    to: tuple[str, ...],
    *guards: Guard,
) -> Transitions:
    """Build the same transition for several states. An empty `to` leaves the state unchanged."""
    return {(state, event): Transition(who, effect, to or (state,), guards) for state in states}


_PLANNING = {
    (ABSENT, "plan"): Transition(
        by.DEPARTURE,
        do.plan,
        (PLANNED,),
        (
            plan_has_goods_or_is_empty,
            guard.declarations_are_known,
            guard_3.declarations_are_of_one_pair,
            partner_is_known,
            mrn_is_of_departure_country,
            guard.declarations_are_released,
            guard.declarations_are_recognised,
            guard_3.truck_is_known,
            guard_3.carrier_is_of_either_side,
            guard_3.receiver_is_of_destination,
            guard_3.posts_are_allowed,
            corridor_is_narrow_enough,
            guard_3.legs_are_short_enough,
            guard_3.containers_are_declared,
            guard_3.containers_are_free,
        ),
    ),
    **{
        (state, "load"): Transition(
            by.LOADING,
            do.load,
            (LOADED if state == PLANNED else state,),
            (
                guard_3.containers_are_as_planned,
                guard_3.goods_have_mass_or_reason,
                guard_3.tare_is_known,
                guard_3.mass_exceeds_tare,
                guard_3.late_loading_gives_reason,
                guard_3.load_is_within_declared_mass,
            ),
        )
        for state in (*_BEFORE_START, STARTED, AT_BORDER)
    },
    **_rows((LOADED, SEALED), "seal", (*by.DEPARTURE, *by.DEPARTURE_TERMINAL), do.seal, (SEALED,), *_NEW_SEALS_FIT),
    (SEALED, "start"): Transition(
        by.DEPARTURE,
        do.start,
        (STARTED,),
        (
            guard_3.declarations_are_still_valid,
            guard_3.containers_are_free_to_start,
            guard_3.declarations_allow_another_movement,
            guard_3.loaded_goods_are_still_available,
        ),
    ),
    **_rows(
        (PLANNED, LOADED),
        "start",
        by.DEPARTURE,
        do.start,
        (STARTED,),
        guard_3.vehicle_is_empty,
        guard_3.containers_are_free_to_start,
    ),
    **_rows(_BEFORE_START, "refuse_start", by.DEPARTURE, do.refuse_start, (REFUSED,)),
}

_TO_THE_BORDER = {
    **{
        (state, "reach_border"): Transition(
            by.REACHING,
            do.reach_border,
            (state, AT_BORDER) if state in (STARTED, OVERDUE) else (state,),
            (stand_in_gives_reason, guard_3.the_border_is_ahead, border_is_not_yet_reported),
        )
        # The border can also be reported while the movement is held, or after an officer stood in for the truck.
        for state in (STARTED, OVERDUE, HELD, AT_BORDER, OFFERED, DISPUTED, HANDED_OVER)
    },
    (AT_BORDER, "offer"): Transition(
        by.LOADING,
        do.offer,
        (OFFERED,),
        (
            *_SEALS_ARE_READ,
            guard_3.mass_or_reason_is_given,
            guard_3.tare_is_known,
            guard_3.mass_at_border_is_explained,
        ),
    ),
    (OFFERED, "accept"): Transition(
        by.RECEIVING,
        do.accept,
        (HANDED_OVER, DISCHARGED),
        (
            guard_3.recognition_stands,
            *_SEALS_ARE_READ,
            guard_3.mass_or_reason_is_given,
            guard_3.tare_is_known,
            guard_3.mass_is_as_offered,
        ),
    ),
    (OFFERED, "accept_with_differences"): Transition(
        by.RECEIVING,
        do.accept_with_differences,
        (DISPUTED,),
        (guard_3.goods_have_mass_or_reason, guard_3.there_is_a_difference),
    ),
    (OFFERED, "refuse_handover"): Transition(
        (*by.DESTINATION, *by.DESTINATION_TERMINAL), do.refuse_handover, (AT_BORDER,)
    ),
    (AT_BORDER, "turn_back"): Transition((by.DEPARTURE[0],), do.turn_back, (RETURNED,)),
    (DISPUTED, "resolve"): Transition(
        by.OFFICER_OF_EITHER,
        later.resolve,
        (DISPUTED, HANDED_OVER, DISCHARGED, RETURNED),
        (
            guard_later.decision_follows_the_stop,
            guard_3.handover_is_recognised_and_declared,
            guard_3.open_seals_are_replaced_for_handover,
            *_NEW_SEALS_FIT,
        ),
    ),
}
_AT_THE_DESTINATION = {
    **_rows(
        (HANDED_OVER, OVERDUE),
        "arrive",
        by.RECEIVING,
        later.arrive,
        (ARRIVED, DISCHARGED),
        guard_3.movement_was_handed_over,
    ),
    (ARRIVED, "unload"): Transition(
        by.DESTINATION,
        later.unload,
        (DISCHARGED, UNLOADED, HANDED_OVER),
        (
            guard.unloading_reads_seals,
            guard.every_seal_is_read,
            guard.as_declared_has_seals_intact,
            guard_later.as_declared_has_the_mass,
            guard_later.unloaded_declarations_are_on_movement,
            guard_later.as_declared_has_no_findings,
            guard_later.findings_are_few_enough,
            guard_later.remaining_goods_are_sealed,
            *_NEW_SEALS_FIT,
        ),
    ),
    (ARRIVED, "forward"): Transition(by.DESTINATION, later.forward, (DISCHARGED,), _SEALS_ARE_READ),
    **_rows(
        (UNLOADED, DISCREPANCY),
        "discrepancy",
        by.DESTINATION,
        later.discrepancy,
        (DISCREPANCY,),
        guard_later.findings_are_about_its_declarations,
        guard_later.findings_are_few_enough,
    ),
    **_rows((DISCREPANCY, ABORTED), "recover", by.CUSTOMS_WITH_CUSTODY, later.recover, (RECOVERY,)),
    **_rows(
        (DISCREPANCY, RECOVERY, ABORTED, RETURNED),
        "discharge",
        by.CUSTOMS_WITH_CUSTODY,
        later.discharge,
        (DISCHARGED,),
    ),
    **_rows(
        (HANDED_OVER, ARRIVED, UNLOADED),
        "send_back",
        by.DESTINATION,
        later.send_back,
        (SENT_BACK,),
        guard_later.returned_goods_are_sealed,
        guard_later.new_truck_is_known,
        *_NEW_SEALS_FIT,
    ),
    (SENT_BACK, "take_back"): Transition(by.TAKING_BACK, later.take_back, (RETURNED,), (guard.every_seal_is_read,)),
}

_STOPPED_AND_LATE = {
    **{
        (state, "incident"): Transition(
            by_3.REPORTERS,
            later.incident,
            tuple(dict.fromkeys((state, HELD, ABORTED))),
            (by_3.reporter_may_know, guard_later.incident_names_its_seal),
        )
        for state in _UNDER_WAY
    },
    (HELD, "resume"): Transition(
        by_3.RESUMING,
        later.resume,
        (STARTED, AT_BORDER, OFFERED, DISPUTED, HANDED_OVER, ARRIVED, SENT_BACK),
        (
            guard_later.decision_follows_the_stop,
            guard_later.new_vehicle_is_named,
            guard_later.open_seals_are_replaced,
            guard_later.new_truck_is_known,
            guard_later.tare_is_of_current_vehicle,
            guard_3.mass_exceeds_tare,
            guard_later.new_mass_is_within_declared_mass,
            guard_later.new_containers_have_a_cause,
            guard_3.containers_are_free,
            guard_later.removed_declarations_are_on_movement,
            guard_later.limit_is_short_enough,
            *_NEW_SEALS_FIT,
        ),
    ),
    (HELD, "abort"): Transition(
        by.OFFICER_WITH_CUSTODY, later.abort, (ABORTED,), (guard_later.decision_follows_the_stop,)
    ),
    (OVERDUE, "resolve_overdue"): Transition(
        by.CUSTOMS_WITH_CUSTODY,
        later.resolve_overdue,
        (STARTED, HANDED_OVER, ABORTED, RECOVERY),
        (guard_later.decision_follows_the_stop, only_an_officer_ends_movement, guard.new_limit_is_given),
    ),
    **{
        (state, "reroute"): Transition(
            by.DEPARTURE,
            do.reroute,
            (state,) if state in _BEFORE_START else (STARTED,),
            (
                guard_3.the_border_is_ahead,
                guard_3.new_posts_are_allowed,
                guard_later.started_movement_has_new_limit,
                guard_later.limit_is_short_enough,
            ),
        )
        for state in (*_BEFORE_START, STARTED, AT_BORDER, OVERDUE)
    },
}

# Reports, which leave the state unchanged.
_REPORTS = {
    **_rows(
        (*_UNDER_WAY, *_AWAITING_DISCHARGE, DISCHARGED),
        "position",
        by.TRUCKS,
        record_position,
        (),
        report_is_of_its_journey,
        report_is_not_too_late,
    ),
    **_rows((LOADED, SEALED, *_UNDER_WAY, UNLOADED), "control", by_3.CONTROLLING, record_control, ()),
    **_rows((*_BEFORE_START, *_UNDER_WAY, *_AWAITING_DISCHARGE, DISCHARGED), "seen", by.OBSERVERS, later.seen, ()),
}


# A terminal may report an observation from any post.
_ALLOWED_AT_ANY_POST = ("incident", "control", "seen")


def _restrict_to_route(event: str, row: Transition) -> Transition:
    """Restrict a transition that terminals may use to terminals on the movement's route. Officers are not affected."""
    restricted = event not in _ALLOWED_AT_ANY_POST and any(who.role == TERMINAL for who in row.who)
    return replace(row, guards=(terminal_is_on_route, *row.guards)) if restricted else row


_ROWS = {**_PLANNING, **_TO_THE_BORDER, **_AT_THE_DESTINATION, **_STOPPED_AND_LATE, **_REPORTS}
_FORWARD: Transitions = {place: _restrict_to_route(place[1], row) for place, row in _ROWS.items()}


def _predecessors(state: str) -> tuple[str, ...]:
    """Return the states that have a transition to `state`, including `state` itself if one leaves it unchanged."""
    return tuple(
        dict.fromkeys(origin for (origin, event), row in _FORWARD.items() if state in row.to and origin != ABSENT)
    )


TRANSITIONS_3: Transitions = {
    **_FORWARD,
    **{
        (state, "undo"): Transition(
            by_3.OFFICER_WHO_DECIDED,
            later.undo,
            _predecessors(state),
            (guard_later.decision_can_be_undone, guard_later.released_reservations_are_still_free),
        )
        for state in _ALL
        if _predecessors(state)
    },
    **{
        (state, "give_up"): Transition(
            by.OFFICER_OF_EITHER,
            later.give_up,
            (REFUSED if state in _BEFORE_START else ABORTED,),
            (guard_later.movement_is_abandoned,),
        )
        for state in (*_BEFORE_START, AT_BORDER, DISPUTED, HELD, OVERDUE, ARRIVED, SENT_BACK)
    },
    # Movements that version 2 still counts as open although their goods were unloaded.
    **_rows(
        (UNLOADED, DISCREPANCY, RECOVERY),
        "give_up",
        by.OFFICER_OF_EITHER,
        later.count_as_over,
        (),
        guard_later.movement_still_counts_as_open,
        guard_later.movement_is_abandoned,
    ),
}

DEADLINES_3 = {
    STARTED: DeadlineRule(OVERDUE, "time limit of the leg to the border passed", do.overdue),
    HANDED_OVER: DeadlineRule(OVERDUE, "time limit of the leg to the destination passed", do.overdue),
    OFFERED: DeadlineRule(AT_BORDER, "offer lapsed", do.offer_lapses),
    DISPUTED: DeadlineRule(RETURNED, "no agreement in time: the goods stay where they are", do.dispute_lapses),
}

_MACHINE_2 = ESCORT_2.machines[0]
STATES_3 = {
    **_MACHINE_2.states,
    PLANNED: "goods or an empty vehicle, route and time limits are fixed; the containers are reserved",
    SEALED: "closed with seals, or the record says why there are none",
    AT_BORDER: "both truck and gate have reported the border, or an officer in their place",
    SENT_BACK: "on its way back; the destination side has custody until the departure side has the goods",
}

_MACHINE_3 = replace(_MACHINE_2, transitions=TRANSITIONS_3, states=STATES_3, corrections=("undo",))
ESCORT_3 = escort_contract(3, _MACHINE_3, SCHEMAS, DEADLINES_3, listing=None)
