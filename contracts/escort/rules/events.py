"""The table of events: for each, its phases, its senders, its guards in order, its change and where it may lead.

`terminals` divides a row's terminals into customs lanes and yards. The rows of one event stand together. The
order of a row's guards is part of a released version. `definition` says how its guards, result checks and change run.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from comity._contracts.escort.base import sides as by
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
from comity._contracts.escort.required_documents import documents_allow_start
from comity._contracts.escort.rules import (
    amendments,
    answers,
    departure,
    destination,
    endings,
    guards,
    handover,
    inspections,
    reports,
    ruling_guards,
    rulings,
    stops,
)
from comity._contracts.escort.rules import superseded_ruled_masses as ruled_masses
from comity._contracts.escort.rules import superseded_version_4 as version_4
from comity._contracts.escort.rules.attendance import attendance_fits
from comity._contracts.escort.rules.containers import container_tares_fit
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.goods_lines import amended_lines_are_few_enough, goods_lines_are_few_enough
from comity._contracts.escort.rules.guards import has_occasion, reason_is_given
from comity._contracts.escort.rules.lanes import seals_are_as_many_as_expected
from comity._contracts.escort.rules.listed_producers import officer_checks_listed_producers
from comity._contracts.escort.rules.notes import (
    lane_settles_own_note,
    officer_records_lift,
    sender_is_not_the_suspect,
    sender_may_settle_note,
)
from comity._contracts.escort.rules.result_checks import (
    ResultCheck,
    goods_may_start,
    invariants_hold,
    no_breach_follows,
    no_objection_is_left_behind,
    nothing_stands_against_dropped_goods,
    record_follows_what_is_confirmed,
    refused_goods_stay_together,
    vehicle_can_explain_it,
    what_crossed_stands,
    yard_keeps_customs_shares,
)
from comity._contracts.escort.rules.second_source import second_answer_is_by_another
from comity._contracts.escort.special_cases import ENDINGS
from comity._contracts.escort.timeline import CLOSED, DEPARTING, ENDED, JOURNEY, OFFERED, PLANNED, RECEIVED, RETURNING
from comity._contracts.escort.trip_request import request_is_open
from comity._contracts.escort.versions import Rules, only_if
from comity._contracts.kernel.machine import (
    ABSENT,
    CARRIER,
    DECLARANT,
    ESEAL,
    OFFICER,
    SYSTEM,
    TERMINAL,
    TRUCK,
    AllowedSender,
    Context,
    Effect,
    Guard,
)
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import SAME, senders_on

Change = Callable[[Context, MovementDraft], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class Event:
    """An event in some phases. It has either a `change`, which is made on a draft and committed, or an `effect`."""

    name: str
    phases: tuple[str, ...]
    senders: tuple[AllowedSender, ...]
    guards: tuple[Guard | ResultCheck, ...] = ()
    change: Change | None = None
    effect: Effect | None = None
    to: tuple[str, ...] = (SAME,)
    also_to: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # further targets from single phases


_OPEN = (PLANNED, *JOURNEY, ENDED)
_ALL = (*_OPEN, CLOSED)
_ANY_CUSTOMS = senders_on(by.either, OFFICER, SYSTEM, TERMINAL)
_WITHDRAWS_OFFER = {OFFERED: (DEPARTING,)}  # a changed load must be offered again


def events(rules: Rules) -> Iterator[Event]:
    """Yield the rows of one version."""
    stages = (
        _departure,
        _border,
        _acceptance,
        _dispute,
        _destination,
        _stops,
        _mechanisms,
        _notes,
        _reports_and_rulings,
    )
    for stage in stages:
        yield from stage(rules)


def _named_in_terms(rules: Rules) -> tuple[Guard, ...]:
    return guards.declarations_fit, guards.parties_are_known(rules), guards.route_is_allowed(rules)


def _result_is_sound(rules: Rules) -> tuple[ResultCheck, ...]:
    return *_record_follows(rules), invariants_hold, *only_if(rules.crossed_mass_stands, what_crossed_stands)


def _record_follows(rules: Rules) -> tuple[ResultCheck, ...]:
    return only_if(rules.confirming_changes_record, record_follows_what_is_confirmed)


def _no_breach_follows(rules: Rules) -> ResultCheck:
    if rules.lists_every_outcome:
        return ResultCheck(no_breach_follows.check, (*no_breach_follows.outcomes, Outcome.FINDINGS_ON_RECORD))
    return no_breach_follows if rules.one_crossing_rule else version_4.no_breach_follows


def _restated(rules: Rules) -> tuple[Guard | ResultCheck, ...]:
    return (
        *_named_in_terms(rules),
        guards.new_seals_fit(rules),
        *_result_is_sound(rules),
        *only_if(rules.noted_documents_stay, no_objection_is_left_behind),
        *only_if(rules.refusals_stay_with_goods, refused_goods_stay_together),
    )


def _goods_are_aboard(rules: Rules) -> tuple[Guard, ...]:
    return (
        *only_if(rules.tracks_parts_of_load, guards.goods_are_aboard),
        *only_if(rules.conserves_mass, guards.removals_are_new),
        *only_if(rules.shares_name_items, guards.items_are_declared),
    )


def _lines_exist(rules: Rules) -> tuple[Guard, ...]:
    return only_if(rules.general_events_suffice, guards.lines_exist)


def _ending(result: str, *checks: ResultCheck) -> Event:
    """Return the row of the special event for one result of `end`."""
    ending = endings.ENDINGS[result]
    return Event(
        name=ENDINGS[result],
        phases=ending.phases,
        senders=ending.senders,
        guards=(*ending.guards, *checks),
        change=ending.change,
        to=ending.to,
    )


def _departure(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="plan",
        phases=(ABSENT,),
        senders=by.DEPARTURE,
        guards=(
            guards.plan_is_loaded_or_empty if rules.vehicle_has_own_mass else plan_has_goods_or_is_empty,
            partner_is_known,
            *_named_in_terms(rules),
            *only_if(rules.limits_goods_lines, goods_lines_are_few_enough),
            mrn_is_of_departure_country,
            corridor_is_narrow_enough,
            *only_if(rules.checks_tare_against_register, container_tares_fit),
            guards.request_is_for_these_goods if rules.request_follows_plan else request_is_open,
            invariants_hold,
        ),
        change=departure.plan,
        to=(PLANNED,),
    )
    yield Event(
        name="load",
        phases=(PLANNED, DEPARTING),
        senders=by.LOADING,
        guards=(
            terminal_is_on_route,
            *_goods_are_aboard(rules),
            guards.declarations_fit,
            *only_if(rules.yards_are_not_customs, yard_keeps_customs_shares),
            *only_if(rules.refusals_stay_with_goods, refused_goods_stay_together),
        ),
        change=departure.load,
    )
    yield Event(
        name="seal",
        phases=(PLANNED,),
        senders=(*by.DEPARTURE, *by.DEPARTURE_TERMINAL),
        guards=(
            terminal_is_on_route,
            *only_if(rules.clears_lanes, seals_are_as_many_as_expected),
            guards.new_seals_fit(rules),
            invariants_hold,
        ),
        change=departure.seal,
    )
    may_start = (goods_may_start,) if rules.one_crossing_rule else (invariants_hold, documents_allow_start)
    yield Event(
        name="start",
        phases=(PLANNED,),
        senders=by.DEPARTURE,
        guards=(
            has_occasion("start"),
            *only_if(rules.limits_goods_lines, amended_lines_are_few_enough),
            *may_start,
            *only_if(rules.officer_checks_listed_producers, officer_checks_listed_producers),
        ),
        change=departure.start,
        to=(DEPARTING,),
    )
    yield _ending("cancelled")


def _border(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="reach_border",
        phases=(DEPARTING, OFFERED, RECEIVED),
        senders=by.REACHING,
        guards=(terminal_is_on_route, stand_in_gives_reason, border_is_not_yet_reported),
        change=departure.reach_border,
    )
    yield Event(
        name="offer",
        phases=(DEPARTING, OFFERED),
        senders=by.LOADING,
        guards=(terminal_is_on_route, *only_if(rules.officer_checks_listed_producers, officer_checks_listed_producers)),
        change=handover.offer,
        to=(OFFERED, *only_if(rules.late_handover_counts, RECEIVED, CLOSED)),
    )


def _acceptance(rules: Rules) -> Iterator[Event]:
    """A gate may have been offline, so its statement can arrive after the movement has left the phase `OFFERED`."""
    yield Event(
        name="accept",
        phases=(OFFERED,),
        senders=by.RECEIVING,
        guards=(terminal_is_on_route, *_lines_exist(rules)),
        change=handover.accept,
        to=(SAME, RECEIVED, CLOSED),
    )
    counts_late = rules.late_handover_counts
    yield Event(
        name="accept",
        phases=(DEPARTING,),
        senders=by.RECEIVING,
        guards=(
            terminal_is_on_route,
            handover.acceptance_was_delayed if counts_late else version_4.gate_was_offline,
            *_lines_exist(rules),
        ),
        change=handover.accept,
        to=(SAME, *only_if(counts_late, OFFERED, RECEIVED, CLOSED)),
    )
    if counts_late:
        yield Event(
            name="accept",
            phases=(PLANNED, RECEIVED, RETURNING, ENDED, CLOSED),
            senders=by.RECEIVING,
            guards=(terminal_is_on_route, handover.acceptance_was_delayed, *_lines_exist(rules)),
            change=handover.accept,
        )
    yield Event(
        name="accept_with_differences",
        phases=(OFFERED,),
        senders=by.RECEIVING,
        guards=(terminal_is_on_route, guards.lines_exist),
        change=handover.accept,
    )
    if counts_late:
        yield Event(
            name="accept_with_differences",
            phases=(PLANNED, DEPARTING, RECEIVED, RETURNING, ENDED, CLOSED),
            senders=by.RECEIVING,
            guards=(terminal_is_on_route, handover.acceptance_was_delayed, guards.lines_exist),
            change=handover.accept,
            also_to={DEPARTING: (OFFERED,)},
        )


def _dispute(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="refuse_handover",
        phases=(OFFERED,),
        senders=(*by.DESTINATION, *by.DESTINATION_TERMINAL),
        guards=(terminal_is_on_route, reason_is_given),
        change=handover.refuse_handover,
        to=(DEPARTING,),
    )
    yield Event(
        name="resolve",
        phases=(OFFERED,),
        senders=by.OFFICER_OF_EITHER,
        guards=(
            has_occasion("resolve"),
            reason_is_given,
            guards.decision_follows_the_stop,
            ruling_guards.signature_is_current,
            *only_if(rules.discounts_withdrawn_signers, ruling_guards.first_signature_counts(rules)),
            guards.new_seals_fit(rules),
            _no_breach_follows(rules),
            *_record_follows(rules),
        ),
        change=rulings.resolve,
        to=(SAME, RECEIVED, ENDED, CLOSED),
    )
    yield _ending("returned")


def _destination(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="arrive",
        phases=(RECEIVED,),
        senders=by.RECEIVING,
        guards=(terminal_is_on_route, has_occasion("arrive")),
        change=destination.arrive,
        to=(SAME, CLOSED),
    )
    yield Event(
        name="unload",
        phases=(RECEIVED,),
        senders=by.DESTINATION,
        guards=(guards.declarations_fit, guards.new_seals_fit(rules), guards.lines_exist),
        change=destination.unload,
        to=(SAME, ENDED, CLOSED),
    )
    yield Event(
        name="forward", phases=(RECEIVED,), senders=by.DESTINATION, change=destination.forward, to=(SAME, ENDED, CLOSED)
    )
    if rules.releases_loaded_trucks:
        yield Event(
            name="release_loaded",
            phases=(RECEIVED,),
            senders=by.DESTINATION,
            guards=(guards.officer_decides_after_breach,),
            change=destination.release_loaded,
            to=(SAME, CLOSED),
        )
    yield Event(
        name="discrepancy",
        phases=(ENDED,),
        senders=by.DESTINATION,
        guards=(has_occasion("discrepancy"), guards.declarations_fit, guards.lines_exist),
        change=destination.discrepancy,
    )
    yield Event(
        name="recover",
        phases=(ENDED,),
        senders=by.CUSTOMS_WITH_CUSTODY,
        guards=(has_occasion("recover"), reason_is_given),
        change=destination.recover,
    )
    yield Event(
        name="discharge",
        phases=(ENDED,),
        senders=by.CUSTOMS_WITH_CUSTODY,
        guards=(reason_is_given, guards.findings_can_be_answered, *_result_is_sound(rules)),
        change=destination.discharge,
        to=(CLOSED,),
    )
    yield Event(
        name="send_back",
        phases=(RECEIVED, ENDED),
        senders=by.DESTINATION,
        guards=(has_occasion("send_back"), reason_is_given, *_goods_are_aboard(rules), *_restated(rules)),
        change=destination.send_back,
        to=(RETURNING,),
    )
    yield Event(
        name="take_back",
        phases=(RETURNING,),
        senders=by.TAKING_BACK,
        guards=(terminal_is_on_route,),
        change=destination.take_back,
        to=(ENDED,),
    )


def _stops(rules: Rules) -> Iterator[Event]:
    devices = (AllowedSender(TRUCK, by.its_truck), AllowedSender(ESEAL, by.its_seal))
    yield Event(
        name="incident",
        phases=JOURNEY,
        senders=(*devices, *senders_on(guards.near, TERMINAL, OFFICER)),
        guards=(guards.reporter_may_know,),
        change=stops.incident,
        to=(SAME, ENDED),
    )
    yield Event(
        name="resume",
        phases=JOURNEY,
        senders=senders_on(
            guards.custody_or_holds_it if rules.each_side_lifts_own_stop else guards.custody_or_stopped_it, OFFICER
        ),
        guards=(
            has_occasion("resume"),
            *only_if(rules.only_holder_changes_facts, guards.only_the_holder_restates),
            *_goods_are_aboard(rules),
            guards.decision_follows_the_stop,
            *_restated(rules),
        ),
        change=stops.resume,
        also_to=_WITHDRAWS_OFFER,
    )
    yield _ending("aborted")
    yield Event(
        name="resolve_overdue",
        phases=(DEPARTING, RECEIVED),
        senders=by.CUSTOMS_WITH_CUSTODY,
        guards=(
            has_occasion("resolve_overdue"),
            reason_is_given,
            guards.decision_follows_the_stop,
            only_an_officer_ends_movement,
            guards.route_is_allowed(rules),
        ),
        change=stops.resolve_overdue,
        to=(SAME, ENDED),
    )
    yield Event(
        name="reroute",
        phases=(PLANNED, DEPARTING),
        senders=by.DEPARTURE,
        guards=(reason_is_given, guards.route_is_allowed(rules)),
        change=amendments.amend,
    )
    yield _ending("abandoned", invariants_hold)
    if rules.general_events_suffice:
        yield Event(
            name="end",
            phases=_OPEN,
            senders=(*by.OFFICER_OF_EITHER, AllowedSender(SYSTEM, by.departure)),
            guards=(endings.ending_is_allowed, invariants_hold),
            change=endings.end,
            to=(ENDED,),
            also_to={PLANNED: (CLOSED,)},
        )
    yield Event(
        name="undo",
        phases=_ALL,
        senders=senders_on(guards.decided_last, OFFICER),
        guards=(
            reason_is_given,
            guards.decision_can_be_undone,
            invariants_hold,
            *only_if(rules.noted_documents_stay, no_objection_is_left_behind),
        ),
        change=stops.undo,
        to=_OPEN,
    )


def _mechanisms(rules: Rules) -> Iterator[Event]:
    # A customs lane may report what it sees from any post, so these rows do not ask whether it is on the route.
    yield Event(name="seen", phases=_ALL, senders=by.OBSERVERS, change=reports.seen)
    is_general = rules.general_events_suffice
    yield Event(
        name="read",
        phases=_ALL,
        senders=(*by.OBSERVERS, *only_if(is_general, AllowedSender(SYSTEM, by.either))),
        guards=(
            guards.lines_exist,
            *only_if(is_general, guards.goods_were_unloaded, guards.declarations_fit),
            *only_if(rules.knows_lane_equipment, attendance_fits),
        ),
        change=reports.read,
    )
    yield Event(
        name="answer",
        phases=_ALL if rules.answers_after_closing else _OPEN,
        senders=by.OFFICER_OF_EITHER,
        guards=(
            reason_is_given,
            guards.findings_can_be_answered,
            *only_if(rules.dismissal_needs_second_source, second_answer_is_by_another),
            *only_if(rules.vehicle_has_own_mass, vehicle_can_explain_it),
            *_result_is_sound(rules),
        ),
        change=answers.answer,
    )
    yield Event(
        name="amend",
        phases=_OPEN,
        senders=by.CUSTOMS_WITH_CUSTODY if is_general else by.OFFICER_WITH_CUSTODY,
        guards=(
            *only_if(is_general, guards.system_may_amend_it),
            reason_is_given,
            *_goods_are_aboard(rules),
            *_restated(rules),
            *only_if(rules.limits_goods_lines, goods_lines_are_few_enough),
            *only_if(rules.drops_wrong_declarations, nothing_stands_against_dropped_goods),
        ),
        change=amendments.amend,
        also_to=_WITHDRAWS_OFFER,
    )
    yield Event(
        name="consent",
        phases=_OPEN,
        senders=senders_on(guards.nominee, CARRIER, DECLARANT, *only_if(rules.terminal_may_be_liable, TERMINAL)),
        guards=(*only_if(rules.terminal_may_be_liable, terminal_is_on_route), ruling_guards.signature_is_current),
        change=amendments.consent,
    )


def _notes(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="note",
        phases=_ALL,
        senders=_ANY_CUSTOMS,
        guards=(
            guards.note_refers_to_what_exists,
            *only_if(rules.general_events_suffice, guards.recovery_can_begin),
            *only_if(rules.protects_notes, sender_may_settle_note, sender_is_not_the_suspect, officer_records_lift),
            *only_if(rules.lanes_settle_own_notes, lane_settles_own_note),
        ),
        change=reports.note,
    )
    if rules.retracts_notes:
        yield Event(
            name="retract_note",
            phases=_ALL,
            senders=by.OFFICER_OF_EITHER,
            guards=(reason_is_given, guards.note_can_be_retracted, sender_is_not_the_suspect),
            change=reports.retract_note,
        )
    if rules.health_return_keeps_documents:
        yield Event(
            name="free_documents",
            phases=_ALL,
            senders=by.OFFICER_OF_EITHER,
            guards=(has_occasion("free_documents"), reason_is_given),
            change=destination.free_documents,
        )


def _reports_and_rulings(rules: Rules) -> Iterator[Event]:
    yield Event(
        name="position",
        phases=(*JOURNEY, ENDED, CLOSED),
        senders=by.TRUCKS,
        guards=(guards.report_is_timely,),
        effect=reports.position,
    )
    yield Event(name="control", phases=_ALL, senders=_ANY_CUSTOMS, effect=lambda ctx: inspections.control(rules, ctx))
    yield Event(
        name="rule",
        phases=_ALL,
        senders=by.OFFICER_OF_EITHER,
        guards=(
            reason_is_given,
            ruling_guards.ruling_is_possible,
            ruling_guards.signature_is_current,
            *only_if(rules.discounts_withdrawn_signers, ruling_guards.first_signature_counts(rules)),
            *only_if(rules.ruling_agrees_with_record, ruling_guards.ruling_agrees_with_the_record),
            *_ruled_masses_fit(rules),
        ),
        effect=lambda ctx: rulings.rule(rules, ctx),
        to=(SAME, DEPARTING, RECEIVED, ENDED, CLOSED),
    )


def _ruled_masses_fit(rules: Rules) -> tuple[Guard, ...]:
    if rules.ruling_states_account:
        return (ruling_guards.ruled_account_balances(rules),)
    return (
        *only_if(rules.ruling_revises_crossing, ruled_masses.ruled_shares_fit),
        *only_if(rules.tracks_parts_of_load, ruled_masses.ruled_removals_fit(rules)),
    )
