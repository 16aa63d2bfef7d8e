"""Who answers a finding, and how far the record follows the answer."""

from dataclasses import replace

import pytest

from comity._contracts.escort.rules import answers, result_checks, verdicts
from comity._contracts.escort.rules.attested_tares import ATTESTED_TARE
from comity._contracts.escort.rules.findings import STATED_TARE
from comity._contracts.escort.timeline import Measure
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    OTHER_BOX,
    SEAL,
    after_event,
    after_rule,
    context_of,
    draft_of,
    open_kinds,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, BEFORE, HOME, UCR, amendment, movement
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY, T


def answered(record, verdict="confirmed", who=KZ):
    numbers = [each.number for each in record.timeline.findings]
    return after_event(answers.answer, record, who, findings=numbers, verdict=verdict, **WHY)


@pytest.mark.parametrize(("found_by", "side", "may"), [(HOME, ABROAD, True), (ABROAD, HOME, False)])
def test_after_the_journey_only_the_side_with_custody_answers_for_the_other(found_by, side, may):
    record = with_findings("handed_over", unanswered(authority=found_by), phase="ended", milestone="unloaded")
    assert bool(answers.answerable(record.timeline, side, "misread")) is may


@pytest.mark.parametrize("verdict", ["confirmed", "vehicle"])
def test_an_answer_about_the_attested_tare_changes_neither_goods_nor_vehicle(verdict):
    record = with_findings("started", unanswered("tare", subject=ATTESTED_TARE, expected=14 * T, seen=15 * T))
    draft = answered(record, verdict)
    assert (draft.on_vehicle_g(), draft.additions.vehicle_changes) == (30 * T, ())


def test_confirming_an_impossible_tare_takes_the_goods_that_it_left():
    draft = answered(with_findings("started", unanswered("tare", expected=None, seen=0)))
    assert (draft.on_vehicle_g(), draft.extension.tare_g) == (0, 15 * T)


def test_a_confirmed_excess_without_a_weighing_keeps_the_mass():
    assert answered(with_findings("started", unanswered("excess", expected=None, seen=None))).on_vehicle_g() == 30 * T


def test_the_vehicle_may_explain_the_tare_of_a_load_that_was_never_weighed():
    record = with_findings(
        "started", unanswered("tare", subject=STATED_TARE, expected=15 * T, seen=16 * T), readings=()
    )
    assert open_kinds(answered(record, "vehicle")) == []


def test_a_confirmed_broken_seal_leaves_the_others_in_force():
    seal = movement("started").seals[0]
    record = with_findings("started", unanswered("seal_broken", subject=SEAL), seals=(seal, replace(seal, id="B")))
    assert answered(record).preview().seals_in_force() == ("B",)


@pytest.mark.parametrize(("at", "place"), [("started", "missing"), ("handed_over", "aboard")])
def test_a_side_that_gives_up_books_goods_as_missing_only_before_they_cross(at, place):
    draft = draft_of(with_findings(at, unanswered("goods_missing", subject=UCR)))
    draft.confirms_for_both_sides = True
    answers.confirm_answerable(draft)
    assert draft.timeline.lots[0].place == place


@pytest.mark.parametrize(("who", "tare_g", "by"), [(KZ, 15 * T, KZ), (GATE, 15 * T, "rule"), (KZ, None, "")])
def test_a_supplied_tare_closes_its_finding_and_counts_as_an_answer_only_from_an_officer(who, tare_g, by):
    record = with_findings("planned", unanswered("tare", seen=None), extension={"tare_g": tare_g})
    assert after_rule(answers.close_unknown_tare, record, who=who).timeline.findings[0].answered_by == by


@pytest.mark.parametrize(
    ("since", "tonnes"), [({}, 20), ({"weighed_by": ABROAD}, 30), ({"amendments": (amendment("goods_g"),)}, 30)]
)
def test_the_receiving_sides_weighing_gives_way_only_to_its_own_or_to_an_amendment(since, tonnes):
    record = with_findings(
        "at_border", unanswered(authority=ABROAD), measures=(Measure("g", 30 * T, 30 * T, 1),), **since
    )
    assert answered(record, who=CN).on_vehicle_g() == tonnes * T


@pytest.mark.parametrize(
    ("found", "at", "changes", "waits"),
    [
        (unanswered("seal_count"), "loaded", {}, True),
        (unanswered("seal_count"), "started", {}, False),
        (unanswered("tare", seen=None), "planned", {}, True),
        (unanswered("tare", seen=None), "loaded", {}, False),
        (unanswered("tare", seen=None), "discharged", {"extension": {"tare_g": None}}, False),
        (unanswered("vehicle", seen="KZ/OTHER"), "started", {"amendments": (amendment("vehicle", at=BEFORE),)}, True),
    ],
)
def test_a_finding_cannot_be_confirmed_while_the_record_can_still_be_mended(found, at, changes, waits):
    assert verdicts.is_contradicted(draft_of(movement(at, **changes)), found) is waits


def test_the_vehicle_explains_an_excess_only_together_with_its_difference_of_mass():
    def outcome(*findings):
        record = with_findings("started", *findings)
        return result_checks.vehicle_can_explain_it.check(context_of(record), answered(record, "vehicle"))

    excess = unanswered("excess", expected=None, seen=31 * T)
    assert outcome(unanswered(seen=31 * T), excess) is None
    assert outcome(excess) is Outcome.OTHER_STATEMENT_NEEDED


@pytest.mark.parametrize(
    "found",
    [
        unanswered("trailer", seen="KZ/OTHER"),
        unanswered("container_missing", subject=BOX),
        unanswered("container_unknown", subject=OTHER_BOX),
    ],
)
def test_other_equipment_cannot_be_confirmed_before_the_record_has_it(found):
    assert verdicts.is_contradicted(draft_of(with_plan(movement("started"), containers=(BOX,))), found)
