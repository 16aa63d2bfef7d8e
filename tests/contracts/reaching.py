"""Searches all reachable ledger states for dead ends.

The search is breadth-first over every accepted move, until no new state is found. `seen_as` abstracts a ledger: two
ledgers with the same abstraction are one state. A dead end is a state from which no successful end is reachable; it
is reported with the moves that lead to it.
"""

from collections import deque
from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field
from typing import Any

from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts.corridor import MemoryLedger


@dataclass(frozen=True)
class Move:
    """One statement. `name` identifies it in a reported path."""

    kind: str
    who: str
    subject: str
    payload: dict[str, Any] = field(hash=False)
    name: str = ""

    def __str__(self) -> str:
        return self.name or self.kind


@dataclass
class Reached[L: MemoryLedger]:
    """The search result: a ledger for each state, the path to it, and its successors."""

    ledgers: dict[Hashable, L]
    ways: dict[Hashable, tuple[str, ...]]
    leads_to: dict[Hashable, set[Hashable]]
    taken: set[str]

    def dead_ends(self, good: Callable[[L], bool]) -> list[str]:
        """The ways into states from which nothing good can be reached, the shortest first."""
        comes_from: dict[Hashable, set[Hashable]] = {}
        for state, following in self.leads_to.items():
            for each in following:
                comes_from.setdefault(each, set()).add(state)
        fine = {state for state, ledger in self.ledgers.items() if good(ledger)}
        found = deque(fine)
        while found:
            for before in comes_from.get(found.popleft(), ()):
                if before not in fine:
                    fine.add(before)
                    found.append(before)
        lost = sorted((self.ways[state] for state in self.ledgers if state not in fine), key=len)
        return [" > ".join(way) for way in lost]


def search[L: MemoryLedger](
    start: L,
    moves: Callable[[L], Iterable[Move]],
    seen_as: Callable[[L], Hashable],
    at_most: int = 20_000,
) -> Reached[L]:
    """Everything that the moves lead to; AssertionError if it is more than `at_most` states."""
    first = seen_as(start)
    reached: Reached[L] = Reached({first: start}, {first: ()}, {first: set()}, set())
    waiting = deque([first])
    while waiting:
        state = waiting.popleft()
        ledger = reached.ledgers[state]
        for move in moves(ledger):
            after: Any = ledger.copy()
            if after.send(move.kind, move.who, move.subject, move.payload) is not Outcome.ACCEPTED:
                continue
            reached.taken.add(move.kind)
            to = seen_as(after)
            reached.leads_to[state].add(to)
            if to not in reached.ledgers:
                assert len(reached.ledgers) < at_most, "more states than were expected: look at what counts"
                reached.ledgers[to], reached.leads_to[to] = after, set()
                reached.ways[to] = (*reached.ways[state], str(move))
                waiting.append(to)
    return reached
