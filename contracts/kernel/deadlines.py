"""The deadline index: finds the next due record without listing state keys.

It has four levels. `due` lists the hours (since 1970) that have deadlines, `due/<hour>` the minutes,
`due/<hour>/<minute>` the seconds, and `due/<hour>/<minute>/<second>` the record keys. Every list is in ascending order;
the keys of one second are in insertion order.

Guarantees: an entry is removed when its deadline is cancelled, so the first entry is always a live deadline and no
block is proposed needlessly. One second has only as many keys as fit in a state value; the rest move to the next second
with room. Without this limit, a participant could make so many movements due at once that the list would exceed the
state's size limit and halt every validator.
"""

from bisect import insort
from collections.abc import Iterator
from typing import Any, cast

from comity._contracts.kernel.working_set import Row, StateView, WorkingSet
from comity._ledger.state.statemap import MAX_STATE_KEY_BYTES, MAX_STATE_VALUE_BYTES

ROOT = "due"
# Maximum size of the CBOR header of an array, and of a string of at most `MAX_STATE_KEY_BYTES`.
_ARRAY_HEAD_BYTES, _TEXT_HEAD_BYTES = 5, 3


def ceil_s(time_ms: int) -> int:
    """Round a time in milliseconds up to whole seconds, so that a deadline never fires early."""
    return -(-time_ms // 1000)


def _levels(due_s: int) -> Iterator[tuple[str, int]]:
    """Yield the state key and the element of each index level above a second, from the bottom up.

    The caller rarely needs more than the first.
    """
    minutes, second = divmod(due_s, 60)
    hours, minute = divmod(minutes, 60)
    yield f"{ROOT}/{hours}/{minute}", second
    yield f"{ROOT}/{hours}", minute
    yield ROOT, hours


def _second_key(due_s: int) -> str:
    minutes, second = divmod(due_s, 60)
    hours, minute = divmod(minutes, 60)
    return f"{ROOT}/{hours}/{minute}/{second}"


def _row(working: WorkingSet, key: str) -> Row:
    return working.row(key) or ()


def _without(row: Row, value: int | str) -> Row:
    """Return the row without the first occurrence of `value`, or unchanged if it is absent."""
    try:
        at = row.index(value)
    except ValueError:
        return row
    return row[:at] + row[at + 1 :]


def _has_room(due: Row, record_key: str) -> bool:
    """Return whether the list still fits in a state value with one more key, assuming the largest CBOR headers."""
    keys = len(due) + 1
    if keys * (_TEXT_HEAD_BYTES + MAX_STATE_KEY_BYTES) < MAX_STATE_VALUE_BYTES:
        return True
    texts = "".join((*cast(tuple[str, ...], due), record_key)).encode()
    return _ARRAY_HEAD_BYTES + keys * _TEXT_HEAD_BYTES + len(texts) <= MAX_STATE_VALUE_BYTES


def set_deadline(working: WorkingSet, due_s: int, record_key: str) -> int:
    """Schedule `record_key` at `due_s`, or at the first later second with room, and return that second.

    The key must not be scheduled for that second already.
    """
    key = _second_key(due_s)
    due = _row(working, key)
    while not _has_room(due, record_key):
        due_s += 1
        key = _second_key(due_s)
        due = _row(working, key)
    working.put(key, (*due, record_key))
    if due:
        return due_s
    for list_key, element in _levels(due_s):
        elements: list[Any] = list(_row(working, list_key))
        insort(elements, element)
        working.put(list_key, tuple(elements))
        if len(elements) > 1:
            break
    return due_s


def cancel_deadline(working: WorkingSet, due_s: int, record_key: str) -> None:
    """Cancel a deadline that `set_deadline` scheduled."""
    _set_due_keys(working, due_s, _without(_row(working, _second_key(due_s)), record_key))


def take_due(working: WorkingSet, due_s: int) -> tuple[str, ...]:
    """Remove all deadlines of one second and return their record keys."""
    keys = due_at(working, due_s)
    _set_due_keys(working, due_s, ())
    return keys


def _set_due_keys(working: WorkingSet, due_s: int, left: Row) -> None:
    """Replace the keys that are due in one second, and prune index levels that become empty."""
    working.put(_second_key(due_s), left or None)
    if left:
        return
    for list_key, element in _levels(due_s):
        elements = _without(_row(working, list_key), element)
        working.put(list_key, elements or None)
        if elements:
            return


def first_deadline_s(working: WorkingSet) -> int | None:
    """Return the earliest second that has a deadline, or None."""
    hours = working.row(ROOT)
    if not hours:
        return None
    minute = _row(working, f"{ROOT}/{hours[0]}")[0]
    second = _row(working, f"{ROOT}/{hours[0]}/{minute}")[0]
    return int(hours[0]) * 3600 + int(minute) * 60 + int(second)


def first_due_s(working: WorkingSet, time_ms: int) -> int | None:
    """Return the earliest deadline that has passed at `time_ms`, or None. Usually only the list of hours is read."""
    hours = working.row(ROOT)
    if not hours or int(hours[0]) * 3_600_000 > time_ms:
        return None
    due_s = first_deadline_s(working)
    return None if due_s is None or due_s * 1000 > time_ms else due_s


def due_at(working: WorkingSet, due_s: int) -> tuple[str, ...]:
    """Return the keys of the records that are due in one second."""
    return tuple(str(value) for value in _row(working, _second_key(due_s)))


def next_deadline_ms(state: StateView) -> int | None:
    """Return the time of the next deadline, or None. Reads the state between two blocks."""
    due_s = first_deadline_s(WorkingSet(state))
    return None if due_s is None else due_s * 1000
