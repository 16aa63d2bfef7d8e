"""The calendar of deadlines: finds what is due next without listing keys.

It has four levels. `due` has the hours (since 1970) in which something is due, `due/<hour>` the minutes,
`due/<hour>/<minute>` the seconds, and `due/<hour>/<minute>/<second>` the keys of the records. Every list is in
ascending order; the keys of one second are in the order in which they were set.

Promises: an entry is removed when its deadline is lifted. So the first entry is always a real deadline, and no block is
proposed for nothing. A second has only as many keys as fit into a record of the state; others move to the next second
with room. Without this limit, somebody who plans movements could make so many due together that the state refuses the
list, and every validator stops.
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Iterator
from typing import Any, cast

from comity.contracts.kernel.working_set import Row, StateView, Working
from comity.ledger.state.statemap import MAX_STATE_KEY_BYTES, MAX_STATE_VALUE_BYTES

ROOT = "due"
# What stands before an array, or before a text of at most `MAX_STATE_KEY_BYTES`.
_ARRAY_HEAD_BYTES, _TEXT_HEAD_BYTES = 5, 3


def ceil_s(time_ms: int) -> int:
    """The whole second at which a deadline at `time_ms` falls due: never before it."""
    return -(-time_ms // 1000)


def _levels(due_s: int) -> Iterator[tuple[str, int]]:
    """The lists above a second, from below: the key of each and the element of it that leads to the second.

    The caller seldom needs more than the first.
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


def _row(working: Working, key: str) -> Row:
    return working.row(key) or ()


def _without(row: Row, value: int | str) -> Row:
    """The row without a value that stands in it once; the row if it does not."""
    try:
        at = row.index(value)
    except ValueError:
        return row
    return row[:at] + row[at + 1 :]


def _has_room(due: Row, record_key: str) -> bool:
    """Whether the state takes a list of these keys and one more, whatever stands before each of them."""
    keys = len(due) + 1
    if keys * (_TEXT_HEAD_BYTES + MAX_STATE_KEY_BYTES) < MAX_STATE_VALUE_BYTES:
        return True
    texts = "".join((*cast(tuple[str, ...], due), record_key)).encode()
    return _ARRAY_HEAD_BYTES + keys * _TEXT_HEAD_BYTES + len(texts) <= MAX_STATE_VALUE_BYTES


def set_deadline(working: Working, due_s: int, record_key: str) -> int:
    """Let `record_key` fall due at `due_s`, or in the first second after it that has room; returns which.

    It must not be due then already.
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


def lift_deadline(working: Working, due_s: int, record_key: str) -> None:
    """Take back what `set_deadline` did."""
    _leave(working, due_s, _without(_row(working, _second_key(due_s)), record_key))


def take_due(working: Working, due_s: int) -> tuple[str, ...]:
    """The keys of the records that fall due in a second, whose deadlines are lifted, all at once."""
    keys = due_at(working, due_s)
    _leave(working, due_s, ())
    return keys


def _leave(working: Working, due_s: int, left: Row) -> None:
    """Let nothing but these keys fall due in a second."""
    working.put(_second_key(due_s), left or None)
    if left:
        return
    for list_key, element in _levels(due_s):
        elements = _without(_row(working, list_key), element)
        working.put(list_key, elements or None)
        if elements:
            return


def first_deadline_s(working: Working) -> int | None:
    """The earliest second at which something falls due."""
    hours = working.row(ROOT)
    if not hours:
        return None
    minute = _row(working, f"{ROOT}/{hours[0]}")[0]
    second = _row(working, f"{ROOT}/{hours[0]}/{minute}")[0]
    return int(hours[0]) * 3600 + int(minute) * 60 + int(second)


def first_due_s(working: Working, time_ms: int) -> int | None:
    """The earliest second at which something fell due by `time_ms`. Nearly always its hour tells that nothing did."""
    hours = working.row(ROOT)
    if not hours or int(hours[0]) * 3_600_000 > time_ms:
        return None
    due_s = first_deadline_s(working)
    return None if due_s is None or due_s * 1000 > time_ms else due_s


def due_at(working: Working, due_s: int) -> tuple[str, ...]:
    """The keys of the records that fall due in a second."""
    return tuple(str(value) for value in _row(working, _second_key(due_s)))


def next_deadline_ms(state: StateView) -> int | None:
    """When the next deadline falls due, read from the state between two blocks."""
    due_s = first_deadline_s(Working(state))
    return None if due_s is None else due_s * 1000
