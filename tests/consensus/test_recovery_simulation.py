"""Simulated recoveries under faults: the real code passes, and every planted bug is found."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from unittest.mock import patch

import pytest

from comity._consensus.configuration import Recovery
from comity._consensus.log import Log
from comity._consensus.messages import Message
from comity._consensus.quorum import Membership
from comity._consensus.raft import Raft
from tests.consensus.simulation import DEFAULT_STEPS, Violation
from tests.consensus.simulation.recovery import RecoverySimulation
from tests.consensus.simulation_support import planted

SEEDS = 12


def test_no_invariant_breaks_over_many_seeds() -> None:
    totals: Counter[str] = Counter()
    for seed in range(SEEDS):
        simulation = RecoverySimulation(seed)
        simulation.run(DEFAULT_STEPS)
        totals.update(simulation.world.counts)
    assert totals["recovered"] > SEEDS * 3 / 4
    assert totals["recovered"] + totals["stranded"] == SEEDS


def a_longer_log_is_no_objection() -> object:
    """Who is left votes for somebody who has less than itself."""
    return patch.object(Log, "is_up_to_date", lambda self, last_index, last_term: True)


def a_majority_of_who_is_left_is_enough() -> object:
    original = Recovery.__init__

    def init(self: Recovery, before: Membership, change: object, after: Membership) -> None:
        left = after.outgoing
        if left is not None:
            after = Membership(after.incoming, replace(left, unanimous=False), after.lost)
        original(self, before, change, after)  # type: ignore[arg-type]

    return patch.object(Recovery, "__init__", init)


def the_new_alone_commit_it() -> object:
    def committed_index(self: Membership, match: dict[str, int]) -> int:
        return self.incoming.committed_index(match)

    return patch.object(Membership, "committed_index", committed_index)


def the_new_alone_elect() -> object:
    return patch.object(Membership, "vote_result", lambda self, votes: self.incoming.vote_result(votes))


def the_lost_are_heard() -> object:
    original = Raft.step

    def step(self: Raft, message: Message) -> None:
        lost = self.electorate.lost
        if message.sender in lost:
            recovery, membership = self._recovery, self.membership
            self._recovery, self.membership = None, Membership(membership.incoming, membership.outgoing)
            try:
                original(self, message)
            finally:
                self._recovery = recovery
                if self.membership.incoming is membership.incoming:
                    self.membership = membership
            return
        original(self, message)

    return patch.object(Raft, "step", step)


def everybody_may_append_it() -> object:
    return patch.object(Raft, "_may_append", lambda self, recovery: True)


# The bug, the seed to begin with, near the one that finds it today, and within how many it must be found.
PLANTED: list[tuple[Callable[[], object], int, int]] = [
    (a_longer_log_is_no_objection, 16, 250),
    (a_majority_of_who_is_left_is_enough, 3, 250),
    (the_new_alone_commit_it, 90, 250),
    (the_new_alone_elect, 40, 250),
    (the_lost_are_heard, 0, 250),
    (everybody_may_append_it, 88, 250),
]


@pytest.mark.parametrize(("bug", "first", "within"), PLANTED, ids=[each[0].__name__ for each in PLANTED])
def test_a_planted_bug_is_found(bug: Callable[[], object], first: int, within: int) -> None:
    with planted(bug()):
        for seed in range(first, first + within):
            try:
                RecoverySimulation(seed).run(DEFAULT_STEPS)
            except Violation:
                return
    pytest.fail(f"not found within {within} seeds from {first} on")
