"""What the kernel derives for a simple contract: stored forms, tasks and deadlines."""

import dataclasses
from dataclasses import dataclass
from unittest.mock import Mock

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel import plain_record
from comity._contracts.kernel.contract_validation import InvalidContract
from comity._contracts.kernel.plain_view import plain_json_view

WEATHER = CONTRACTS["weather", 1]


@dataclass(frozen=True, slots=True, kw_only=True)
class Permit(plain_record.PlainRecord):
    CONTRACT = "permit"
    holder: str = ""


def contract(**options):
    transitions = {("valid", "end"): Mock(who=())}
    return plain_record.plain_contract(
        Permit,
        1,
        "title",
        None,
        visible_to=None,
        transitions=transitions,
        states={"valid": "", "ended": ""},
        schemas={},
        outcomes=WEATHER.outcomes,
        **options,
    )


def test_only_a_state_that_is_not_final_can_lapse():
    assert list(contract(lapse=("ended", "expired")).deadlines.rules) == ["valid"]


@pytest.mark.parametrize("wait", [("nobody", ("end",)), ("holder", ("renew",))])
def test_a_task_names_a_field_and_an_event_that_exist(wait):
    with pytest.raises(InvalidContract, match="waits of valid"):
        contract(waits={"valid": wait})


def test_a_state_that_waits_for_nobody_has_no_task():
    assert contract().listing.tasks(Mock(state="valid"), None) == ()


def test_a_step_keeps_the_deadline_and_copies_only_scalar_fields():
    record = Permit(**dict.fromkeys((each.name for each in dataclasses.fields(Permit)), "") | {"due_s": 9})
    after = plain_record._transition_effect("valid", over=False)(Mock(record=record, payload={"holder": ["a list"]}))
    assert after.due_s == 9
    assert after.holder == ""


def test_nested_values_are_stored_as_tuples_and_shown_as_json():
    assert plain_record._as_tuples([[b"\x01"]]) == ((b"\x01",),)
    assert plain_record._plain(((b"\x01",),)) == [["01"]]
    assert plain_json_view({1: (b"\x01",)}) == {"1": [{"hex": "01"}]}
