"""The rules that the contract shares with lanes and readers: dismissals, stops, signatures and a lane's steps."""

from dataclasses import replace

import pytest

from comity._contracts.escort import dismissals, holds, lane_steps, proposals
from comity._contracts.escort.additions import PoorReading
from comity._contracts.escort.timeline import RulingSignature
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.rules.drafts_support import COLLEAGUE, SEAL, customs_post
from tests.contracts.verdict.records_support import (
    ABROAD,
    AFTER,
    BEFORE,
    HOME,
    NOW,
    OTHER_STATEMENT,
    STATEMENT,
    finding,
    movement,
    proposal,
    reading,
    ruling,
    step,
)
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ

MISREAD = finding("mass", "misread", answer_statement=OTHER_STATEMENT)
MISSING_SEAL = finding("seal_missing", "misread", subject=SEAL)
UNREAD_SEAL = PoorReading("seal", SEAL, "", "offer", GATE, STATEMENT, 0)
WRONG_TARE = finding("tare", subject=dismissals.ATTESTED_TARE)
STOP = step("held", by=CN)


@pytest.mark.parametrize(
    ("found", "changes", "is_dismissal"),
    [
        (MISREAD, {}, True),
        (MISREAD._replace(answered_by="rule"), {}, False),
        (
            MISREAD,
            {"rulings": (ruling()._replace(signatures=(RulingSignature(HOME, KZ, OTHER_STATEMENT, "", ""),)),)},
            False,
        ),
        (MISSING_SEAL, {"poor_readings": (UNREAD_SEAL,)}, False),
        (MISSING_SEAL, {"poor_readings": (UNREAD_SEAL._replace(by=FAR),)}, True),
        (MISSING_SEAL, {"poor_readings": (UNREAD_SEAL._replace(expected="OTHER"),)}, True),
        (WRONG_TARE, {}, True),
        (WRONG_TARE._replace(verdict="misread"), {}, False),
        (finding("excess", "misread"), {}, True),
        (finding("excess", "misread", seen=None), {}, False),
        (finding("excess", "misread"), {"findings": (MISREAD,)}, False),
        (finding("reported", "misread", subject=dismissals.CONTESTED), {}, True),
    ],
)
def test_a_dismissal_is_one_officers_word_against_bad_news_about_the_goods(found, changes, is_dismissal):
    assert dismissals.is_dismissal(movement(**changes).timeline, found) is is_dismissal


@pytest.mark.parametrize(
    ("found", "changes", "stands_alone"),
    [
        (MISREAD, {"witnesses": ((1, COLLEAGUE),)}, False),
        (MISREAD, {"witnesses": ((1, KZ),)}, True),
        (MISREAD, {"readings": (reading("accept", FAR),)}, False),
        (MISREAD, {"readings": (reading("accept", FAR, recorded_ms=BEFORE),)}, True),
        (MISREAD, {"readings": (reading("accept", FAR, goods_g=None),)}, True),
        (MISREAD, {"readings": (reading("accept", FAR, statement=STATEMENT),)}, True),
        (MISREAD, {"readings": (reading("read", FAR),)}, True),
        (MISREAD, {"readings": (reading("offer", GATE),)}, True),
        (WRONG_TARE, {"readings": (reading("accept", FAR),)}, True),
    ],
)
def test_a_dismissal_stands_alone_until_a_colleague_or_another_gate_agrees(found, changes, stands_alone):
    assert dismissals.is_uncorroborated(movement(findings=(found,), **changes).timeline, found) is stands_alone


@pytest.mark.parametrize(
    ("steps", "changes", "sides"),
    [
        ([STOP], {}, [ABROAD]),
        ([STOP], {"flags": ()}, []),
        ([STOP], {"phase": "received"}, []),
        ([STOP._replace(void=AFTER)], {}, []),
        ([STOP, step("resumed"), step("held")], {}, [HOME]),
        ([STOP, step("held"), step("own_hold_lifted", by=CN)], {}, [HOME]),
        ([step("held", by="")], {}, [HOME]),
    ],
)
def test_a_sides_stop_stands_until_it_is_lifted_or_the_truck_has_crossed(steps, changes, sides):
    timeline = movement("at_border", steps, **{"flags": ("held",), **changes}).timeline
    assert list(holds.standing_stops(WorkingSet(customs_post().state), timeline)) == sides


@pytest.mark.parametrize(
    ("roles", "side"), [(("terminal",), HOME), (("customs.officer", "terminal"), ABROAD), (("auditor",), ABROAD)]
)
def test_only_a_devices_stop_belongs_to_the_side_with_custody(roles, side):
    working = WorkingSet(customs_post().state)
    working.put(f"registry/{CN}", replace(customs_post().participant(CN), roles=roles))
    assert list(holds.standing_stops(working, movement("at_border", [STOP], flags=("held",)).timeline)) == [side]


@pytest.mark.parametrize(
    ("steps", "was_held"),
    [
        ([step("held", at=NOW)], False),
        ([step("held", at=BEFORE, void=AFTER)], True),
        ([step("held", at=BEFORE), step("amended")], True),
        ([step("held", at=BEFORE), step("resumed", at=NOW + 999)], False),
        ([step("held", at=BEFORE), step("resumed", at=NOW + 1000)], True),
    ],
)
def test_later_steps_do_not_change_whether_a_truck_was_held(steps, was_held):
    assert holds.was_held_at(movement("at_border", steps).timeline, NOW) is was_held


@pytest.mark.parametrize(
    ("event", "void", "counts"), [("accept", 0, True), ("accept", AFTER, False), ("rule", 0, False)]
)
def test_an_unruled_handover_is_an_acceptance_that_stands(event, void, counts):
    timeline = movement("at_border", [step("handed_over", event=event, void=void)]).timeline
    assert (holds.unruled_handover(timeline) is not None) is counts


@pytest.mark.parametrize(
    ("changes", "is_live"),
    [
        ({"then": [step("late", at=AFTER + 1)]}, True),
        ({"then": [step("resumed", at=AFTER + 1)]}, False),
        ({"readings": (reading("read", recorded_ms=AFTER + 1),)}, True),
        ({"readings": (reading("load", recorded_ms=AFTER + 1),)}, False),
    ],
)
def test_a_signature_outlasts_reports_but_no_decision(changes, is_live):
    assert bool(proposals.live_proposals(movement("started", proposals=(proposal(),), **changes).timeline)) is is_live


@pytest.mark.parametrize(
    ("name", "milestone", "when_loaded", "when_empty"),
    [
        ("accept", "discharged", False, True),
        ("offer", "discharged", False, False),
        ("accept", "started", False, False),
        ("weigh_in", "started", False, True),
        ("weigh_in", "offered", False, False),
        ("reach_border", "at_border", True, True),
    ],
)
def test_a_step_counts_as_done_while_the_truck_may_still_stand_at_its_barrier(name, milestone, when_loaded, when_empty):
    assert lane_steps.is_done(name, milestone, is_empty=False, is_at_border=True) is when_loaded
    assert lane_steps.is_done(name, milestone, is_empty=True, is_at_border=True) is when_empty
