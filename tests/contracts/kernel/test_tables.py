"""A table has one row for an event in a state, and an earlier version is derived without touching the later one."""

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.kernel.tables import EventRow, in_order, table

LATER = CONTRACTS["governance", 5]


def row(*states, **others):
    return EventRow(name="go", states=states, senders=(), effect=str, **others)


def test_a_row_without_targets_keeps_each_state():
    transitions = table(row("a", "b"))

    assert {state: each.to for (state, _), each in transitions.items()} == {"a": ("a",), "b": ("b",)}


def test_two_rows_for_one_state_are_refused():
    with pytest.raises(ValueError, match="event go: expected one row for the state b"):
        table(row("a", "b"), row("b"))


def test_each_step_of_an_effect_gets_the_result_of_the_one_before():
    effect = in_order(lambda ctx: "a", lambda ctx, after: after + "b", lambda ctx, after: after + ctx)

    assert effect("c") == "abc"


def test_a_difference_changes_only_its_states_and_only_the_earlier_version():
    later_rows = dict(LATER.machines[0].transitions)

    earlier = earlier_version(LATER, LATER.schemas, Formerly("withdraw", ("open",), guards=()))

    rows = earlier.machines[0].transitions
    assert earlier.version == 4
    assert rows["open", "withdraw"].guards == ()
    assert rows["approved", "withdraw"] is later_rows["approved", "withdraw"]
    assert LATER.machines[0].transitions == later_rows


def test_a_machine_goes_with_its_last_event():
    earlier = earlier_version(LATER, without(LATER.schemas, ["note"]))

    assert [machine.name for machine in earlier.machines] == ["proposal"]


def test_a_difference_in_an_event_that_does_not_exist_is_refused():
    with pytest.raises(ValueError, match="expected an event that both versions have, got aprove"):
        earlier_version(LATER, LATER.schemas, Formerly("aprove", guards=()))
