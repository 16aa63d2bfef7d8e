"""Whatever a movement waits for is somebody's next step, and nobody is asked for a step that would do harm."""

import pytest

from comity._contracts.verdict.next_steps import next_steps
from tests.contracts.verdict.records_support import ABROAD, HOME, finding, movement, proposal
from tests.support.harnesses.memory_post import SILK

ANSWER = ("answer", HOME)
ARRIVE = ("arrive", ABROAD)
NOMINATED = {"nominees": (("receiver", SILK),)}


def found(kind="mass", **more):
    return {"flags": ("finding",), "findings": (finding(kind, "", **more),)}


CASES = {
    "a truck without a computer": ("started", {}, [("reach_border", HOME)]),
    "an empty truck abroad": ("handed_over", {"extension": {"empty": True}}, [ARRIVE]),
    "a dismissal on a cancelled plan": ("planned", {"state": "refused", "awaiting_second": (1,)}, []),
    "one signature": ("handed_over", {"proposals": (proposal(),)}, [("rule", ABROAD), ARRIVE]),
    "two rulings that differ": (
        "handed_over",
        {"proposals": (proposal(), proposal(ABROAD))},
        [("rule", HOME), ("rule", ABROAD)],
    ),
    "a signature that is no ruling": ("handed_over", {"proposals": (proposal(event="resolve"),)}, [ARRIVE]),
    "a nominee": ("handed_over", NOMINATED, [("consent", SILK), ARRIVE]),
    "a nominee after the end": ("discharged", NOMINATED, []),
    "a finding after the end": ("discharged", found(), [ANSWER]),
    "a finding before the end": ("discharged", found(recorded_ms=1), []),
    "an inspection before the end": ("discharged", found("inspection", recorded_ms=1), [ANSWER]),
    "a hold": ("started", {"state": "held", "flags": ("held",)}, [("resume or abort", HOME)]),
    "a dispute": ("at_border", {"state": "disputed", "flags": ("disputed",)}, [("resolve", HOME), ("resolve", ABROAD)]),
    "a difference at unloading": ("handed_over", {"state": "unloaded", **found()}, [ANSWER, ("discrepancy", ABROAD)]),
}


@pytest.mark.parametrize("case", CASES)
def test_the_right_party_is_asked_for_the_right_step(case):
    at, changes, expected = CASES[case]
    assert [(each["event"], each["by"]) for each in next_steps(movement(at, **changes))] == expected
