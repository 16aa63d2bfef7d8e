"""What a stopped truck is told."""

import pytest

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core.instruction import BACK_OUT, RETURN, WAIT, Instruction, Situation, instruction_for
from comity._api.bridge.lane.core.rules import SideExit

ASIDE = Instruction("aside", "P1")


@pytest.mark.parametrize(
    ("situation", "expected"),
    [
        (Situation(sent=ASIDE, is_recalled=True, has_left=True), RETURN),
        (Situation(sent=ASIDE, is_recalled=True), ASIDE),
        (Situation(sent=ASIDE, has_left=True), ASIDE),
        (Situation(sent=BACK_OUT), BACK_OUT),
        (Situation(sent=BACK_OUT, has_left=True), WAIT),
    ],
)
def test_a_truck_that_was_sent_out_returns_only_after_it_has_left_and_is_recalled(situation, expected):
    assert instruction_for(situation) == expected


def test_an_officer_sends_a_truck_aside_or_else_back():
    assert instruction_for(Situation(is_ordered_out=True, side_exit=SideExit("P1"))) == ASIDE
    assert instruction_for(Situation(is_ordered_out=True)) == BACK_OUT


@pytest.mark.parametrize(("why", "expected"), [(Reason.FINDING, ASIDE), (Reason.BARRIER, WAIT)])
def test_no_truck_is_sent_aside_for_the_lanes_own_fault(why, expected):
    assert instruction_for(Situation(why=why, stopped_s=30, side_exit=SideExit("P1"))) == expected
