"""Statements that wait for room on the link, and the limit on how many may wait.

Small statements, such as a gate's, may overtake large ones that have to wait. They never overtake a statement of the
same issuer or about the same subject, on which they may depend. While there is room, the order is that of arrival.
"""

import collections
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Protocol

from comity._ledger.errors import Malformed
from comity._ledger.statement import parse_statement

SMALL_STATEMENT_BYTES = 2048
# How far small statements may exceed the room of the link.
_SMALL_EXTRA_BYTES = 32 * 1024
# Each size class may always have this much under way, and more if the link carries it within `_ADMITTED_S`.
_ADMITTED_BYTES = 1024 * 1024
_ADMITTED_S = 4.0
# With less than this under way, a delay is not caused by the link.
_CONGESTED_BYTES = 64 * 1024


class _Statement(Protocol):
    @property
    def raw(self) -> bytes: ...


@dataclass(frozen=True, slots=True)
class _BacklogEntry[Item: _Statement]:
    number: int
    item: Item
    # For one in the slow lane: its issuer and subject.
    names: tuple[str, ...] = ()


def _names_of(raw: bytes) -> tuple[str, ...]:
    try:
        statement = parse_statement(raw)
    except Malformed:
        return ()
    return statement.iss, statement.sub


class Backlog[Item: _Statement]:
    """A queue with a fast and a slow lane. `wanted` returns False for an item that need no longer be sent."""

    def __init__(self, wanted: Callable[[Item], bool]) -> None:
        self._wanted = wanted
        self._fast: collections.deque[_BacklogEntry[Item]] = collections.deque()
        self._slow: collections.deque[_BacklogEntry[Item]] = collections.deque()
        self._slow_names: collections.Counter[str] = collections.Counter()
        self._number = 0

    def __len__(self) -> int:
        return len(self._fast) + len(self._slow)

    def add(self, item: Item, *, may_overtake: bool) -> None:
        """Queue an item. Without `may_overtake`, as on a fast link, statements are not examined."""
        self._number += 1
        large = may_overtake and len(item.raw) > SMALL_STATEMENT_BYTES
        names = _names_of(item.raw) if large or self._slow else ()
        if large or any(name in self._slow_names for name in names):
            self._slow.append(_BacklogEntry(self._number, item, names))
            self._slow_names.update(names)
        else:
            self._fast.append(_BacklogEntry(self._number, item))

    def put_back(self, items: Iterable[Item]) -> None:
        """Return taken items to the front."""
        self._fast.extendleft(_BacklogEntry(0, item) for item in reversed(list(items)))

    def clear(self) -> None:
        self._fast.clear()
        self._slow.clear()
        self._slow_names.clear()

    def take(self, max_count: int, max_bytes: int, room_bytes: int | None) -> list[Item]:
        """Remove and return the next batch. The last statement may exceed `room_bytes`, but not `max_bytes`."""
        taken: list[Item] = []
        size = 0
        while len(taken) < max_count:
            lane = self._next_lane(None if room_bytes is None else room_bytes - size)
            if lane is None or (taken and size + len(lane[0].item.raw) > max_bytes):
                break
            waiting = lane.popleft()
            for name in waiting.names:
                self._slow_names[name] -= 1
                if not self._slow_names[name]:
                    del self._slow_names[name]
            if self._wanted(waiting.item):
                taken.append(waiting.item)
                size += len(waiting.item.raw)
        return taken

    def _next_lane(self, room_bytes: int | None) -> collections.deque[_BacklogEntry[Item]] | None:
        fast, slow = self._fast, self._slow
        if slow and (room_bytes is None or room_bytes > 0) and (not fast or slow[0].number < fast[0].number):
            return slow
        return fast if fast and (room_bytes is None or room_bytes + _SMALL_EXTRA_BYTES > 0) else None


class LinkAdmission:
    """Counts the statements submitted here and not yet executed, and says when the link cannot take more.

    Small and large statements are counted apart, so a flood of declarations does not shut out the gates.
    """

    def __init__(self, patience_s: float) -> None:
        self._patience_s = patience_s
        # By whether they are large: when each statement was submitted, oldest first, and their total size.
        self._submitted_s: tuple[dict[bytes, float], ...] = ({}, {})
        self._bytes = [0, 0]

    def add(self, raw: bytes, now_s: float) -> None:
        large = len(raw) > SMALL_STATEMENT_BYTES
        self._submitted_s[large][raw] = now_s
        self._bytes[large] += len(raw)

    def remove(self, raw: bytes) -> None:
        large = len(raw) > SMALL_STATEMENT_BYTES
        if self._submitted_s[large].pop(raw, None) is not None:
            self._bytes[large] -= len(raw)

    def excess(self, size: int, bytes_per_s: float, now_s: float) -> int:
        """Return how many bytes are ahead of a statement of this size if it should be refused, otherwise 0."""
        large = size > SMALL_STATEMENT_BYTES
        ahead = self._bytes[large]
        if ahead < _CONGESTED_BYTES:
            return 0
        overdue = now_s - next(iter(self._submitted_s[large].values())) > self._patience_s
        return ahead if overdue or ahead + size > max(_ADMITTED_BYTES, bytes_per_s * _ADMITTED_S) else 0
