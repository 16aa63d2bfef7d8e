"""The deadline index, compared with a sorted list."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.kernel import deadlines
from comity._contracts.kernel.deadlines import cancel_deadline, first_due_s, set_deadline
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.cbor import encode
from comity._ledger.state.statemap import check_sizes
from tests.support.contracts.corridor import DictState

TIMES = st.integers(0, 12_000)


@given(st.lists(st.tuples(st.sampled_from(["set", "lift", "pop", "block"]), TIMES, st.integers(0, 5)), max_size=60))
def test_the_index_agrees_with_a_sorted_list_and_leaves_nothing_behind(steps: list[tuple[str, int, int]]) -> None:
    state = DictState({})
    working = WorkingSet(state)
    oracle: list[tuple[int, str]] = []
    for step, due_s, number in steps:
        entry = (due_s, f"escort/{number}")
        if step == "set" and entry not in oracle:
            deadlines.set_deadline(working, *entry)
            oracle.append(entry)
        elif step == "lift" and oracle:
            entry = oracle.pop(number % len(oracle))
            deadlines.cancel_deadline(working, *entry)
        elif step == "pop" and oracle:
            first = min(due for due, _ in oracle)
            for key in deadlines.take_due(working, first):
                oracle.remove((first, key))
        elif step == "block":
            state.write(working.changes())
            working = WorkingSet(state)
            expected = min((due for due, _ in oracle), default=None)
            assert deadlines.next_deadline_ms(state) == (None if expected is None else expected * 1000)
        assert deadlines.first_deadline_s(working) == min((due for due, _ in oracle), default=None)
        for due in {due for due, _ in oracle}:
            assert list(deadlines.due_at(working, due)) == [key for at, key in oracle if at == due]
    for due_s, key in oracle:
        deadlines.cancel_deadline(working, due_s, key)
    state.write(working.changes())
    assert state.records == {}


def test_a_deadline_is_never_early() -> None:
    assert [deadlines.ceil_s(ms) for ms in (0, 1, 999, 1000, 1001)] == [0, 1, 1, 1, 2]


def test_too_many_deadlines_in_one_second_spill_into_the_next() -> None:
    """A list above the state's size limit would halt every validator at that block."""
    filled = tuple(f"escort/26KZ{number:014}" for number in range(37_400))
    hours, minutes = 3600 * 500_000, 60 * 7
    due_s = hours + minutes + 59
    state = DictState(
        {
            "due": encode([500_000]),
            "due/500000": encode([7]),
            "due/500000/7": encode([59]),
            "due/500000/7/59": encode(filled),
        }
    )
    working = WorkingSet(state)
    set_for = [deadlines.set_deadline(working, due_s, f"escort/26CN{number:014}") for number in range(200)]
    changes = working.changes()
    for key, value in changes.items():
        check_sizes(key.encode(), value or b"")
    # Those that find no room fall due in the next second, and are found there.
    assert set_for == sorted(set_for)
    assert set(set_for) == {due_s, due_s + 1}
    assert deadlines.due_at(working, due_s)[: len(filled)] == filled
    assert deadlines.due_at(working, due_s + 1)[-1] == f"escort/26CN{199:014}"


def test_cancelling_one_deadline_keeps_another_of_the_same_second():
    working = WorkingSet(DictState({}))
    for key in ("escort/A", "escort/B"):
        set_deadline(working, 100, key)
    cancel_deadline(working, 100, "escort/A")
    assert first_due_s(working, 100_000) == 100


@pytest.mark.parametrize("gap_s", [0, 1, 60, 3600])
def test_two_deadlines_share_the_index_until_both_are_cancelled(gap_s):
    working = WorkingSet(DictState({}))
    set_deadline(working, 100, "escort/A")
    set_deadline(working, 100 + gap_s, "escort/B")
    cancel_deadline(working, 100, "escort/A")
    assert deadlines.first_deadline_s(working) == 100 + gap_s
    cancel_deadline(working, 100 + gap_s, "escort/B")
    assert working.changes() == {}
