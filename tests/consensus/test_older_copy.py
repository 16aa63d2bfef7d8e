"""What follows if a validator votes again from an older copy of its disk (docs/explanations/threat-model.md)."""

from itertools import permutations

import pytest

from comity._consensus import Configuration, Membership
from tests.support.harnesses.raft_group import RaftGroup

FOUR = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn"}))
THREE = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn"}))


def forget(membership: Membership, leader: str, copied: str, absent: str) -> RaftGroup:
    """A group that committed an entry without one member, and another that has forgotten its vote and the entry."""
    group = RaftGroup(membership)
    group.cut(absent)
    group.elect(leader).propose(leader, b"committed")
    assert [entry.data for entry in group.applied[leader]][-1] == b"committed"
    group.join(copied)  # on the disk as it was before the first start
    return group


@pytest.mark.parametrize(("leader", "copied", "absent"), list(permutations(sorted(FOUR.members), 3)))
def test_with_two_voters_per_authority_there_is_no_second_leader_and_no_committed_entry_is_lost(
    leader: str, copied: str, absent: str
) -> None:
    """A majority is three of four, so two of them would have to vote a second time."""
    group = forget(FOUR, leader, copied, absent)
    group.cut(leader)  # the others do not hear that there is one
    for _ in range(3):
        group.elect(absent).elect(copied)
        assert not any(group.nodes[name].status().leader_id == name for name in (absent, copied))
    (witness,) = FOUR.members - {leader, copied, absent}
    group.elect(witness).propose(witness, b"after")
    payloads = [entry.data for entry in group.applied[absent] if entry.data]
    assert payloads == [b"committed", b"after"]


def test_with_a_single_voter_in_one_authority_a_committed_entry_can_be_lost() -> None:
    """Not one that was final: the only validator of its authority had to sign that, and is shown so."""
    group = forget(THREE, "k1", "c1", "k2")
    group.cut("k1")
    group.elect("k2").propose("k2", b"instead")
    assert group.nodes["k2"].status().leader_id == "k2"
    assert [entry.data for entry in group.applied["k2"] if entry.data] == [b"instead"]
