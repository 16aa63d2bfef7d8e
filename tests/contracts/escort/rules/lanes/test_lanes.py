"""Which lane may open its barrier, and what a lane or an officer may say about a visit."""

import pytest

from comity._contracts.escort.additions import Assistance, Clearance
from comity._contracts.escort.rules import attendance, lanes, readings, reports
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    SIGNED_MS,
    YARD,
    after_event,
    after_rule,
    context_of,
    draft_of,
    open_kinds,
    passage,
)
from tests.contracts.verdict.records_support import NOW, movement, step
from tests.support.harnesses.memory_post import FAR, GATE, HOUR, KZ, KZ_SYSTEM, T1, T, bolt, intact

VOUCHED = (Assistance("read", GATE, KZ, NOW),)
AT_LOADING = Clearance("load", GATE, 1)
BROKEN = {"id": "B", "state": "broken"}
REFERRAL = {"left_to_officer": {"step": "start", "cause": "not_routine"}}


def updated(record, event="read", who=GATE, steps=(), **payload):
    draft = draft_of(record, event, who, **payload)
    for what in steps:
        draft.step(what)
    lanes.update_clearances(draft)
    return draft


def cleared(*arguments, **payload):
    return [each.step for each in updated(*arguments, **payload).additions.clearances]


def test_a_terminal_of_another_post_is_no_lane_of_the_movement():
    assert not lanes.is_lane(draft_of(movement(), who=GATE, bound_to="KZALA"))
    assert (
        lanes.lane_fits(context_of(movement(), who=GATE, bound_to="KZALA", **passage("load")))
        is Outcome.TERMINAL_OF_OTHER_POST
    )


@pytest.mark.parametrize("name", ["kz/nobody", T1, FAR])
def test_an_officer_names_only_a_terminal_of_their_side(name):
    assert lanes.lane_fits(context_of(movement(), lane=name)) is Outcome.TERMINAL_OF_OTHER_POST


@pytest.mark.parametrize(
    ("who", "planned", "count", "outcome"),
    [(GATE, 0, 1, None), (GATE, 0, 2, Outcome.SEAL_READINGS_DIFFER), (KZ, 1, 2, None)],
)
def test_only_an_officer_applies_an_unexpected_number_of_seals(who, planned, count, outcome):
    visit = passage("seal") if who == GATE else {}
    ctx = context_of(movement("loaded", seal_count=planned), "seal", who, seals=[bolt("A"), bolt("B")][:count], **visit)
    assert lanes.seals_are_as_many_as_expected(ctx) is outcome


@pytest.mark.parametrize(
    ("read", "found"),
    [(intact("A"), []), ([BROKEN], [("seal_count", "0")]), ([*intact("A"), BROKEN], [("seal_count", "2")])],
)
def test_before_sealing_a_lane_only_counts_the_seals(read, found):
    draft = after_rule(readings.compare, movement("loaded"), who=GATE, seals=read, **passage("seal"))
    assert [(each.kind, each.seen) for each in draft.timeline.findings] == found


@pytest.mark.parametrize(
    ("changes", "steps"),
    [
        ({}, []),
        ({"then": [step("loaded")]}, ["load"]),
        ({"assistance": VOUCHED}, ["load"]),
        ({"assistance": (Assistance("read", YARD, KZ, NOW),)}, []),
        ({"assistance": (Assistance("read", GATE, KZ, NOW - HOUR * 1000),)}, []),
    ],
)
def test_an_old_step_opens_a_barrier_only_on_an_officers_recent_word(changes, steps):
    assert cleared(movement("loaded", **changes), **passage("load")) == steps


def test_a_barrier_opens_with_its_own_step():
    assert cleared(movement("loaded"), "load", steps=["loaded"], **passage("load")) == ["load"]
    assert cleared(movement("loaded"), "load", steps=["loaded"], **passage("seal")) == []


def test_a_call_clears_a_lane_only_together_with_a_step():
    record = movement("loaded", [step("loaded")])
    assert cleared(record, "read", **passage("load", called="help")) == []
    assert cleared(record, "load", **passage("load", called="help")) == ["load"]


def test_weighing_in_needs_a_tare_or_an_officer():
    assert cleared(movement("planned", [step("planned")]), **passage("weigh_in")) == []
    assert cleared(movement("planned"), tare_g=15 * T, **passage("weigh_in")) == ["weigh_in"]
    assert cleared(movement("planned", assistance=VOUCHED), **passage("weigh_in")) == ["weigh_in"]


def test_the_clearance_of_an_offline_lane_follows_what_its_barrier_did():
    assert cleared(movement("loaded", flags=("held",)), **passage("load", opened=True)) == ["load"]
    assert cleared(movement("loaded", assistance=VOUCHED), **passage("load", opened=False)) == []


@pytest.mark.parametrize(("ticket", "opened", "found"), [(2, True, 2), (1, True, 0), (2, False, 0)])
def test_a_second_opening_on_one_pass_is_reported_to_both_sides(ticket, opened, found):
    draft = updated(movement("loaded", clearances=(AT_LOADING,)), **passage("load", ticket=ticket, opened=opened))
    assert len(open_kinds(draft)) == found


@pytest.mark.parametrize(("at", "left"), [("planned", []), ("loaded", ["load"])])
def test_a_step_that_is_taken_anew_withdraws_its_clearance_but_a_repeated_one_does_not(at, left):
    assert cleared(movement(at, clearances=(AT_LOADING,)), "load", steps=["loaded"]) == left


@pytest.mark.parametrize(
    ("last", "event", "terms", "stays"),
    [
        ("load", "read", {"lane": GATE}, False),
        ("load", "load", {}, True),
        ("load", "seal", {"lane": GATE}, True),
        ("accept", "read", {"lane": GATE}, True),
        ("weigh_in", "read", {"lane": GATE}, True),
    ],
)
def test_an_officer_lets_a_truck_pass_the_last_barrier_of_their_side_again(last, event, terms, stays):
    assert bool(cleared(movement("loaded", clearances=(Clearance(last, GATE, 1),)), event, KZ, **terms)) is stays


def test_an_officer_counts_as_assisting_only_at_a_lane():
    assert updated(movement("loaded"), "read", KZ, lane=GATE).additions.assistance == (("read", GATE, KZ, SIGNED_MS),)
    assert not updated(movement("loaded"), "start", KZ).additions.assistance


@pytest.mark.parametrize(
    ("who", "payload", "fits"),
    [
        (KZ_SYSTEM, REFERRAL, True),
        (KZ_SYSTEM, {**REFERRAL, "mass_g": T}, False),
        (GATE, passage("load", called="help", opened=True), False),
        (KZ, {"stands_in_for": ["scanner"], "lane": GATE}, True),
        (GATE, {"some_seals": True, "seals": [BROKEN]}, True),
        (GATE, {"some_seals": True, "seals": [BROKEN], "mass_g": T}, False),
        (GATE, {"some_seals": True, "seals": intact("A")}, False),
        (GATE, {"some_seals": True}, False),
    ],
)
def test_a_call_a_referral_or_a_report_of_open_seals_carries_no_other_reading(who, payload, fits):
    assert attendance.attendance_fits(context_of(movement(), who=who, **payload)) is (
        None if fits else Outcome.READING_FIELDS_DO_NOT_FIT
    )


@pytest.mark.parametrize(
    ("name", "who", "payload"),
    [
        ("calls", GATE, passage("load", called="help")),
        ("blockages", GATE, passage("load", blocked_s=60)),
        ("referrals", KZ_SYSTEM, REFERRAL),
    ],
)
def test_a_call_a_blockage_and_a_referral_count_once(name, who, payload):
    once = after_event(reports.read, movement("loaded"), who, **payload).preview()
    assert len(getattr(after_event(reports.read, once, who, **payload).additions, name)) == 1
