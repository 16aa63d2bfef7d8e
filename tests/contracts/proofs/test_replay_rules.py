"""The rules by which the statements of a movement before `escort` 4 follow from each other."""

import pytest

from comity._contracts.proofs.crossing_history import CrossingHistory
from comity._ledger.errors import Untrue
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, bolt
from tests.support.harnesses.signed_chain import DECLARED, OTHER
from tests.support.proofs.replay import (
    AMENDMENT,
    CLEAR,
    CONTROL,
    HOLD,
    IMPOSSIBLE,
    INVALIDATE,
    REFUSE,
    REOPEN,
    SENT_BACK,
    STARTED,
    STATES,
    TAKE_BACK,
    TAKE_OFF,
    TWO,
    UNLOAD_FIRST,
    decide,
    move,
    replayed,
    row_of,
    statements_of,
    undoing,
    until,
)


@pytest.mark.parametrize("name", IMPOSSIBLE)
def test_a_statement_that_cannot_follow_breaks_the_history(name):
    with pytest.raises(Untrue) as refusal:
        replayed(IMPOSSIBLE[name])
    assert refusal.value.code == "story_breaks"
    assert refusal.value.__cause__ is None, "every payload is valid"


@pytest.mark.parametrize("name", STATES)
def test_the_state_follows_from_the_statements(name):
    steps, state = STATES[name]
    assert replayed(steps).state == state


NUMBER = c.make_kz_number(8)
CORRECT = decide("correct", content=c.content(), reason="weighed")
DECLARATIONS = {
    "a rejection reopened": ([DECLARED[0], decide("reject", reasons=["illegible"]), REOPEN], {"status": "lodged"}),
    "reopened without a number": (
        [*DECLARED[:2], AMENDMENT, decide("accept_amendment"), REFUSE, REOPEN],
        {"status": "registered"},
    ),
    "a refusal reopened": ([*DECLARED[:3], CONTROL, REFUSE, REOPEN], {"status": "under_control"}),
    "an invalidation reopened": ([*DECLARED, INVALIDATE, REOPEN], {"status": "released"}),
    "its number corrected": (
        [*DECLARED, decide("correct_number", wrong=c.make_kz_number(1), number=NUMBER, reason="typo")],
        {"number": NUMBER},
    ),
    "the partner's number removed": (
        [*DECLARED, decide("correct_number", wrong=c.make_cn_number(1), reason="typo")],
        {"partner_number": ""},
    ),
    "a control without a change": (
        [*DECLARED[:3], CONTROL, decide("control_result", result="satisfactory")],
        {"version": 1},
    ),
    "corrected": ([*DECLARED, CORRECT], {"version": 2, "recognition": "none"}),
    "imported": (
        [*DECLARED, decide("declare_import", CN, number=c.make_cn_number(5))],
        {"number": c.make_kz_number(1)},
    ),
    "cleared and taken back": ([*SENT_BACK, CLEAR, TAKE_BACK], {"status": "released"}),
    "invalidated and taken back": ([*SENT_BACK, INVALIDATE, TAKE_BACK], {"status": "invalidated"}),
}


@pytest.mark.parametrize("name", DECLARATIONS)
def test_a_declaration_follows_from_its_statements(name):
    steps, expected = DECLARATIONS[name]
    story = CrossingHistory(c.MRN)
    for each in enumerate(statements_of(steps)):
        story.take(*row_of(*each))
    assert {field: getattr(story.declarations[c.UCR], field) for field in expected} == expected


BROKEN = [{**each, "state": "broken"} for each in c.readings()]
SEALS = {
    "left on the old vehicle": (
        [*STARTED, move("incident", code="vehicle_changed"), move("resume", unsealed="bulk")],
        "removed",
    ),
    "broken before a part was unloaded": (
        [*until("arrived", **TWO), move("unload", CN, **UNLOAD_FIRST[3] | {"seals": BROKEN})],
        "replaced",
    ),
    "a new one undone": (undoing([*STARTED, HOLD, move("resume", seals=[bolt("HS9")])]), "intact"),
}


@pytest.mark.parametrize("name", SEALS)
def test_the_seals_follow_from_the_statements(name):
    steps, state = SEALS[name]
    assert {each.id: each.state for each in replayed(steps).seals.values()} == {c.SEAL: state, c.ESEAL_ID: state}


def test_a_new_hold_forgets_the_vehicle_that_an_earlier_one_named():
    first = [move("incident", code="vehicle_changed", vehicle="fleet/B"), move("resume", vehicle="fleet/C")]
    assert replayed([*STARTED, *first, HOLD, move("resume")]).vehicle == "fleet/C"


def test_goods_leave_the_truck_only_once():
    steps = [*until("started", **TWO), *TAKE_OFF]
    story = replayed([*steps, *TAKE_OFF])
    assert story.parted[OTHER].index == len(steps) - 1
    assert story.missing_declarations() == (OTHER,)


def test_a_listed_statement_shows_its_readings_and_changes_no_state():
    steps = until("offered")
    story = replayed(steps, listed=[len(steps) - 1])
    assert story.state == "at_border"
    assert [told.event for told, _ in story.masses_g] == ["load", "offer"]
    assert [(told.event, state) for told, state in story.seals[c.SEAL].readings] == [("offer", "intact")]
