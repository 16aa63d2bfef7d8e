"""When custody passes, also at lanes that were offline."""

import pytest

from comity._contracts.escort.additions import Clearance
from comity._contracts.escort.rules import handover, outage, reports
from tests.contracts.escort.rules.drafts_support import (
    SCALE,
    SIGNED_MS,
    after_event,
    after_rule,
    context_of,
    draft_of,
    new_steps,
    open_kinds,
    passage,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import (
    ABROAD,
    BEFORE,
    HOME,
    NOW,
    OTHER_STATEMENT,
    STATEMENT,
    finding,
    movement,
    reading,
    step,
)
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, T


def offered(*findings, **changes):
    changes.setdefault("readings", (reading(),))
    return with_findings("at_border", *findings, phase="offered", milestone="offered", **changes)


def accepted_on_pass(record, offer=OTHER_STATEMENT):
    return after_event(handover.accept, record, FAR, **passage("accept", opened=True, offer=offer))


def sides_asked(draft):
    return [each.authority for each in draft.timeline.open_findings()]


def test_a_pass_gives_custody_only_with_an_offer_on_record():
    record = offered(readings=(reading("load", statement=STATEMENT), reading()))
    named = accepted_on_pass(record)
    assert (named.has_crossed, open_kinds(named)) == (True, [])
    unnamed = accepted_on_pass(record, STATEMENT)
    assert (unnamed.has_crossed, open_kinds(unnamed)) == (False, ["out_of_place"])


@pytest.mark.parametrize(
    ("flags", "cleared", "let_out"),
    [(("held",), (), False), ((), (), True), (("held",), (Clearance("offer", GATE, 1),), True)],
)
def test_a_truck_that_its_offer_stopped_is_let_out_once_cleared(flags, cleared, let_out):
    record = offered(then=[step("found", "held", statement=OTHER_STATEMENT)], flags=flags, clearances=cleared)
    assert accepted_on_pass(record).has_crossed is let_out


def test_each_side_is_told_once_that_a_stopped_truck_has_crossed():
    assert sides_asked(accepted_on_pass(offered(unanswered()))) == [HOME, ABROAD]


def test_an_offline_clock_cannot_date_a_crossing_in_the_future():
    draft = after_event(handover.accept, movement("started"), FAR, age_s=-60, **passage("accept", opened=True))
    assert draft.timeline.findings[0].happened_ms == SIGNED_MS


@pytest.mark.parametrize(
    ("side", "flags", "steps"), [(ABROAD, (), ["disputed"]), (HOME, (), []), (ABROAD, ("disputed",), [])]
)
def test_a_finding_of_the_receiving_side_begins_one_dispute(side, flags, steps):
    assert new_steps(after_event(handover.accept, offered(unanswered(authority=side), flags=flags), FAR)) == steps


@pytest.mark.parametrize(
    ("empty", "limit_s", "flags", "milestone"),
    [
        (True, 0, (), "discharged"),
        (False, 0, (), "handed_over"),
        (True, HOUR, (), "handed_over"),
        (True, 0, ("breach",), "handed_over"),
    ],
)
def test_only_an_empty_truck_without_a_second_leg_or_breach_ends_at_the_border(empty, limit_s, flags, milestone):
    record = with_plan(offered(extension={"empty": empty}, flags=flags), limit_to_destination_s=limit_s)
    assert after_rule(handover.hand_over, record, "accept", FAR).timeline.milestone == milestone


def test_a_reported_difference_that_the_scale_shows_is_one_finding():
    draft = draft_of(offered(), "accept_with_differences", FAR, mass_g=35 * T)
    handover.accept(context_of(offered()), draft)
    assert open_kinds(draft) == ["mass"]


def test_the_departure_side_cannot_restate_what_the_receiving_side_has_weighed():
    def crosses(*findings, **changes):
        weighing = reading("read", FAR, authority=ABROAD, goods_g=20 * T, statement=STATEMENT)
        return after_event(handover.accept, offered(*findings, readings=(weighing,), **changes), FAR).has_crossed

    assert not crosses()
    assert not crosses(finding("vehicle", "misread", seen="KZ/OTHER"))
    assert crosses(finding("mass", "misread"))
    assert crosses(weighed_by=ABROAD)
    assert crosses(measures=())


def at_offline_lane(record, lane_step="offer"):
    return after_rule(outage.note_arrival, record, "read", GATE, age_s=60, **passage(lane_step, opened=False))


def test_an_offline_exit_lane_reports_the_arrival_of_a_started_truck_once():
    draft = at_offline_lane(movement("started"))
    assert (draft.timeline.milestone, new_steps(draft)) == ("at_border", ["gate_at_border"])
    assert not new_steps(at_offline_lane(movement("started"), "seal"))
    assert not new_steps(at_offline_lane(movement("loaded")))
    assert not new_steps(at_offline_lane(movement("started", gate_at_border_ms=BEFORE)))


@pytest.mark.parametrize(
    ("at", "due_ms", "void"), [("started", NOW, SIGNED_MS), ("started", NOW - HOUR * 1000, 0), ("handed_over", NOW, 0)]
)
def test_a_truck_that_reached_an_offline_lane_in_time_was_not_late(at, due_ms, void):
    steps = (step("late", at=1), step("held", at=due_ms), step("late", at=due_ms, void=NOW), step("late", at=due_ms))
    draft = at_offline_lane(movement(at, steps=steps, flags=("late",), late_since_ms=due_ms))
    assert [each.void for each in draft.timeline.steps] == [0, 0, NOW, void]


@pytest.mark.parametrize(
    ("offer", "found"), [(reading(), []), (reading(by=SCALE), ["mass"]), (reading(happened_ms=1), ["mass"])]
)
def test_an_offline_reading_is_outdated_only_by_a_later_offer_of_its_lane(offer, found):
    draft = after_event(
        reports.read, offered(readings=(offer,)), GATE, age_s=60, mass_g=35 * T, **passage("offer", opened=False)
    )
    assert open_kinds(draft) == found


@pytest.mark.parametrize(
    ("taken", "cleared", "sides"),
    [
        (step("handed_over", by=FAR), (), [HOME, ABROAD]),
        (step("handed_over", by=CN), (Clearance("accept", FAR, 1),), [HOME, ABROAD]),
        (step("handed_over", by=FAR), (Clearance("accept", FAR, 2),), []),
        (step("handed_over", by=FAR, void=NOW), (), []),
        (step("found", by=FAR), (), []),
    ],
)
def test_officers_are_called_if_the_record_has_a_truck_behind_a_barrier_that_stayed_shut(taken, cleared, sides):
    record = movement("handed_over", steps=(taken,), clearances=cleared)
    assert sides_asked(after_event(reports.read, record, FAR, **passage("accept", kept_back=True))) == sides
