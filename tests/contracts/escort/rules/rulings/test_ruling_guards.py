"""Which joint rulings are possible, and how they rewrite custody and the steps of a movement."""

import pytest

from comity._contracts.escort.rules import ruling_guards, rulings
from comity._contracts.escort.timeline import CustodyPeriod
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    OTHER_MRN,
    SEAL,
    SECOND_UCR,
    SIGNED_MS,
    after_event,
    change_declaration,
    context_of,
    draft_of,
    empty_truck,
    lot,
    new_steps,
    removal,
    store_other_movement,
    two_lots,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import (
    ABROAD,
    AFTER,
    BEFORE,
    HOME,
    NOW,
    OTHER_STATEMENT,
    STATEMENT,
    UCR,
    finding,
    movement,
    proposal,
    reading,
    step,
)
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, SILK, STEPPE, T, bolt

SIGNATURES = (proposal(HOME), proposal(ABROAD))
EARLIER = NOW - HOUR * 1000


def ruled(record, result, **terms):
    draft = draft_of(record, "rule", CN, result=result, **{"happened_ms": NOW, **terms})
    rulings.apply_entry(draft, draft.payload, SIGNATURES, record.plan.mrn)
    return draft


def period(authority, liable, at):
    return CustodyPeriod(authority, liable, STATEMENT, at, at)


def liable(draft):
    return [each.liable for each in draft.timeline.custody]


def standing(draft):
    return [each.what for each in draft.timeline.steps if not each.void]


def signed(record, result="delivered", **terms):
    return context_of(record, "rule", result=result, happened_ms=NOW, **terms)


def test_a_ruling_lists_no_movement_of_other_authorities():
    ctx = signed(movement(), also=[{"mrn": OTHER_MRN, "happened_ms": NOW}])
    store_other_movement(ctx, with_plan(movement(), destination="uz-sc"))
    assert ruling_guards.ruling_is_possible(ctx) is Outcome.RULING_MOVEMENT_INVALID


@pytest.mark.parametrize(
    "terms", [{"gate_at_border_ms": BEFORE}, {"truck_at_border_ms": BEFORE}, {"result": "departing"}]
)
def test_a_handover_is_ruled_neither_before_the_border_nor_for_a_departing_truck(terms):
    assert (
        ruling_guards.ruling_is_possible(signed(movement(), handed_over_ms=EARLIER, **terms))
        is Outcome.RULING_TIMES_IMPOSSIBLE
    )


@pytest.mark.parametrize(
    ("since", "age_s", "outcome"), [(True, HOUR, Outcome.DECISION_BEFORE_STOP), (True, 60, None), (False, HOUR, None)]
)
def test_only_a_delayed_signature_is_overtaken_by_a_decision(since, age_s, outcome):
    record = movement("started", [step("resumed", event="resume")] if since else [])
    assert ruling_guards.signature_is_current(signed(record, age_s=age_s)) is outcome


def test_a_truck_cannot_have_crossed_after_its_arrival():
    assert (
        ruling_guards.ruling_agrees_with_the_record(signed(movement(), handed_over_ms=NOW))
        is Outcome.RULING_CONTRADICTS_RECORD
    )


@pytest.mark.parametrize(("event", "outcome"), [("read", Outcome.RULING_CONTRADICTS_RECORD), ("load", None)])
def test_a_later_weighing_at_home_contradicts_a_crossing_but_a_loading_entered_later_does_not(event, outcome):
    assert (
        ruling_guards.ruling_agrees_with_the_record(
            signed(movement("started", readings=(reading(event),)), handed_over_ms=EARLIER)
        )
        is outcome
    )


@pytest.mark.parametrize(("terms", "in_force"), [({"seals": [bolt("NEW")]}, ("NEW",)), ({"unsealed": "bulk"}, ())])
def test_resolving_a_dispute_replaces_the_seal_in_doubt(terms, in_force):
    record = with_findings("at_border", unanswered("seal_broken", subject=SEAL))
    assert after_event(rulings.resolve, record, decision="handed_over", **terms).preview().seals_in_force() == in_force


def test_a_decision_without_a_signature_on_record_must_be_signed_again():
    draft = after_event(rulings.resolve, movement("at_border", destination_decision="returned"), decision="returned")
    assert draft.changes == {"departure_decision": "returned", "destination_decision": ""}


def test_goods_that_were_lost_after_their_arrival_have_crossed():
    assert ruled(movement("started"), "lost", arrived_ms=BEFORE).has_crossed


def test_the_shares_of_a_ruling_do_not_divide_the_other_loads_that_it_lists():
    draft = draft_of(
        two_lots("handed_over", measures=()), "rule", result="delivered", shares=[{"ucr": UCR, "mass_g": T}]
    )
    rulings.apply_entry(draft, {"happened_ms": NOW, "goods_g": 15 * T}, SIGNATURES, OTHER_MRN)
    assert [each.mass_g for each in draft.aboard()] == [10 * T, 5 * T]


def test_no_breach_is_shown_as_lifted_where_there_can_have_been_none():
    assert "breaches_lifted" not in new_steps(ruled(movement("handed_over"), "delivered", lift_breaches=True))
    assert "breaches_lifted" not in new_steps(
        ruled(with_findings("started", finding()), "departing", lift_breaches=True)
    )


@pytest.mark.parametrize(
    ("crossed_ms", "parties"),
    [(NOW - 40, [STEPPE, FAR, SILK]), (NOW - 15, [STEPPE, GATE, FAR, SILK]), (NOW, [STEPPE, GATE, FAR])],
)
def test_a_new_time_of_crossing_keeps_the_liable_parties_on_each_side_of_it(crossed_ms, parties):
    custody = (
        period(HOME, STEPPE, EARLIER),
        period(HOME, GATE, NOW - 30),
        period(ABROAD, FAR, NOW - 20),
        period(ABROAD, SILK, NOW - 10),
    )
    assert liable(ruled(movement("handed_over", custody=custody), "handed_over", handed_over_ms=crossed_ms)) == parties


def test_goods_that_came_back_were_abroad_for_a_time():
    draft = ruled(movement("handed_over"), "returned")
    assert liable(draft) == [STEPPE, SILK, STEPPE]
    assert draft.extension.handed_over.fields()[:2] == (ABROAD, SILK)


def test_a_denied_handover_is_void_and_leaves_the_present_carrier_liable():
    record = movement("handed_over", custody=(period(HOME, GATE, EARLIER), period(ABROAD, SILK, AFTER)))
    draft = ruled(record, "departing")
    assert liable(draft) == [GATE, STEPPE]
    assert "handed_over" not in standing(draft)


def test_a_ruling_leaves_a_truck_where_it_was_within_the_ruled_phase():
    assert ruled(movement("started"), "departing").timeline.milestone == "started"
    assert ruled(movement("handed_over", milestone="arrived"), "handed_over").timeline.milestone == "arrived"


def test_a_truck_that_is_put_back_on_the_road_has_not_arrived():
    draft = ruled(movement(then=[step("arrived", void=BEFORE)]), "handed_over")
    assert [each.void for each in draft.timeline.steps if each.what == "arrived"] == [SIGNED_MS, BEFORE]


def test_goods_that_crossed_although_they_were_taken_off_are_judged():
    record = two_lots("handed_over", lots=(lot(), lot(10, SECOND_UCR, place="taken_off")))
    draft = draft_of(record, "rule", result="delivered")
    change_declaration(draft, SECOND_UCR, status="invalidated")
    account = [{"ucr": each.ucr, "status": "crossed", "mass_g": each.mass_g} for each in record.timeline.lots]
    rulings.apply_entry(draft, {"happened_ms": NOW, "account": account}, SIGNATURES, record.plan.mrn)
    assert ("not_released", SECOND_UCR) in [each[:2] for each in draft.timeline.breaches]


def test_a_seal_that_broke_before_the_crossing_outdates_inspections_whatever_was_found_later():
    record = with_findings(
        "started", unanswered("seal_broken", subject=SEAL, happened_ms=EARLIER), unanswered("reported")
    )
    assert ruled(record, "handed_over", handed_over_ms=EARLIER).timeline.supplement.load_number == 2


@pytest.mark.parametrize(
    ("answered", "milestone"),
    [(finding(), "unloaded"), (finding("mass", "misread"), "discharged"), (finding("out_of_place"), "discharged")],
)
def test_a_ruled_delivery_awaits_a_discharge_only_after_a_real_difference(answered, milestone):
    assert ruled(with_findings("handed_over", answered), "delivered").timeline.milestone == milestone


@pytest.mark.parametrize(
    ("truck", "limit_s", "result", "milestone"),
    [
        (empty_truck, 0, "handed_over", "discharged"),
        (empty_truck, HOUR, "handed_over", "handed_over"),
        (empty_truck, 0, "departing", "started"),
        (movement, 0, "handed_over", "handed_over"),
    ],
)
def test_a_ruled_crossing_ends_only_an_empty_trip_to_the_border(truck, limit_s, result, milestone):
    assert ruled(with_plan(truck("started"), limit_to_destination_s=limit_s), result).timeline.milestone == milestone


def test_a_ruling_on_a_list_is_forgotten_once_the_timeline_no_longer_names_it():
    draft = ruled(movement("started", list_rulings=(OTHER_STATEMENT,)), "departing", list_sha256=bytes(32))
    assert OTHER_STATEMENT not in draft.timeline.supplement.list_rulings


def test_goods_that_a_ruling_puts_back_on_a_crossed_truck_are_judged_by_their_declaration():
    before = two_lots("handed_over", lots=(lot(20), lot(10, SECOND_UCR, place="taken_off")))
    draft = draft_of(before, "rule", now=two_lots("handed_over"), result="delivered")
    change_declaration(draft, SECOND_UCR, status="invalidated")
    rulings.apply_entry(draft, {"happened_ms": NOW}, SIGNATURES, draft.plan.mrn)
    assert [each.subject for each in draft.timeline.breaches] == [SECOND_UCR]


def test_a_ruling_on_the_delivery_does_not_judge_a_lawful_crossing_by_the_present_status():
    draft = draft_of(movement("handed_over"), "rule", result="delivered")
    change_declaration(draft, status="invalidated")
    rulings.apply_entry(draft, {"happened_ms": NOW}, SIGNATURES, draft.plan.mrn)
    assert draft.timeline.breaches == ()


def test_under_version_5_a_ruled_mass_replaces_the_count_of_a_truck_at_home():
    draft = ruled(movement("started"), "departing", version=5, goods_g=30 * T - 1000)
    assert (draft.on_vehicle_g(), draft.timeline.count_is_final) == (30 * T - 1000, 0)


def test_under_version_5_ruled_removals_lower_the_mass_that_the_next_scale_expects():
    removed = [{"ucr": UCR, "mass_g": 5 * T, "fate": "seized", "abroad": True}]
    shares = [{"ucr": UCR, "mass_g": 30 * T}]
    draft = ruled(movement("handed_over"), "handed_over", version=5, removed=removed, shares=shares)
    assert draft.timeline.measure("g").latest == 25 * T


def test_a_ruling_that_answers_a_finding_cannot_make_delivered_goods_vanish():
    record = two_lots(
        "handed_over",
        lots=(lot(20), lot(10, SECOND_UCR, place="missing")),
        removed=(removal(5, ucr=SECOND_UCR),),
        findings=(unanswered("reported"),),
        custody=(period(HOME, GATE, EARLIER), period(ABROAD, SILK, AFTER)),
    )
    guard = ruling_guards.ruled_account_balances(draft_of(record).rules)
    assert guard(signed(record, "departing")) is Outcome.ACCOUNT_UNBALANCED


def test_an_earlier_weighing_at_home_does_not_excuse_a_later_one():
    record = movement("started", readings=(reading("read", happened_ms=1), reading("read")))
    outcome = ruling_guards.ruling_agrees_with_the_record(signed(record, handed_over_ms=EARLIER))
    assert outcome is Outcome.RULING_CONTRADICTS_RECORD
