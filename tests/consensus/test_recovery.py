"""Recovery in the Raft core, after an authority has lost all its voters and both authorities have signed
replacements.
"""

import pytest

from comity._consensus import (
    ChangeAction,
    ChangeRefused,
    ChangeStep,
    Config,
    Configuration,
    ConfigurationChange,
    EntryType,
    Membership,
    RawNode,
    Role,
    begin_change,
    decode_change,
    encode_change,
    leave_joint,
)
from tests.support.harnesses.raft_group import RaftGroup, allow
from tests.support.nodes.recovery import recovery

FOUR = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn"}))
# The lost side had a majority: its machines, should they come back, elect a leader among themselves.
FIVE = Membership(Configuration({"k1": "kz", "k2": "kz", "k3": "kz", "c1": "cn", "c2": "cn"}))


NEW = recovery(("k1", "k2"), ("k8", "k9"))
NEW_OF_FIVE = recovery(("k1", "k2", "k3"), ("k8", "k9"))


def data(group: RaftGroup, name: str) -> list[bytes]:
    return [entry.data for entry in group.applied[name] if entry.type is EntryType.NORMAL and entry.data]


def give(group: RaftGroup, change: ConfigurationChange, *names: str, before: Membership | None = None) -> None:
    for name in names:
        group.nodes[name].recover(change, before)
    group.settle()


def ticks(group: RaftGroup, count: int, *names: str) -> None:
    for _ in range(count):
        for name in names:
            group.nodes[name].tick()
        group.settle()


def lose(group: RaftGroup, *names: str) -> dict[str, RawNode]:
    """The machines are gone; what they were is returned, for those that come back from the dead."""
    return {name: group.nodes.pop(name) for name in names}


def restart(group: RaftGroup, name: str) -> RawNode:
    applied = group.applied[name][-1].index if group.applied[name] else 0
    group.nodes[name] = RawNode(Config(name, 2, applied=applied, authorise=allow), group.storages[name])
    return group.nodes[name]


def test_the_network_resumes_with_all_committed_entries() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.propose("k1", b"everybody has it")
    group.cut("c2")
    group.propose("k1", b"of those who are left only c1 has it")
    assert data(group, "k1") == data(group, "c1") == [b"everybody has it", b"of those who are left only c1 has it"]
    group.heal()
    lose(group, "k1", "k2")
    group.join("k8", "k9")
    give(group, NEW, "c1", "c2")
    # c2 may ask first as often as it likes.
    ticks(group, 40, "c2")
    assert group.nodes["c2"].status().role is not Role.LEADER
    ticks(group, 40, "c1", "c2", "k8", "k9")
    leader = next(name for name, node in group.nodes.items() if node.status().role is Role.LEADER)
    group.propose(leader, b"after")
    ticks(group, 3, leader)
    for name, node in group.nodes.items():
        assert data(group, name) == [b"everybody has it", b"of those who are left only c1 has it", b"after"]
        assert node.status().membership.incoming.voters == {"c1": "cn", "c2": "cn", "k8": "kz", "k9": "kz"}
        assert node.status().membership.outgoing is None
        assert node.status().membership.lost == {"k1", "k2"}


def test_a_recovery_given_to_only_one_survivor_changes_nothing() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.join("k8", "k9")
    give(group, NEW, "c1")
    ticks(group, 60, "c1", "k8", "k9")
    assert group.nodes["c1"].status().role is not Role.LEADER
    assert not group.nodes["c1"].status().membership.lost
    # Those who were declared lost are there after all, and have a quorum with the other.
    group.propose("k1", b"goes on")
    assert data(group, "k1") == data(group, "c2") == [b"goes on"]
    assert data(group, "c1") == []
    # It can be rid of it again, and is one of them as before.
    group.nodes["c1"].recover(None)
    ticks(group, 40, "k1", "k2", "c1", "c2")
    assert data(group, "c1") == [b"goes on"]


def test_a_vote_from_a_survivor_unaware_of_the_recovery_does_not_count() -> None:
    group = RaftGroup(FOUR).elect("k1")
    lose(group, "k1", "k2")
    group.join("k8", "k9")
    give(group, NEW, "c1")
    ticks(group, 100, "c1", "c2", "k8", "k9")
    assert all(node.status().role is not Role.LEADER for node in group.nodes.values())
    give(group, NEW, "c2")
    ticks(group, 60, "c1", "c2", "k8", "k9")
    assert any(node.status().role is Role.LEADER for node in group.nodes.values())


@pytest.mark.parametrize("cut_off", ["c1", "c2"])
def test_a_recovery_is_not_committed_while_a_survivor_lacks_it(cut_off: str) -> None:
    group = RaftGroup(FOUR).elect("k1")
    lose(group, "k1", "k2")
    group.join("k8", "k9")
    other = "c1" if cut_off == "c2" else "c2"
    give(group, NEW, "c1", "c2")
    group.nodes[other].campaign()
    while group.nodes[other].status().role is not Role.LEADER:
        group.deliver([message for name in list(group.nodes) for message in group.work(name)])
    group.cut(cut_off)
    ticks(group, 5, other)
    status = group.nodes[other].status()
    assert status.membership.recovering
    assert status.change_pending
    group.heal()
    ticks(group, 60, "c1", "c2", "k8", "k9")
    assert not any(node.status().change_pending for node in group.nodes.values())


def test_lost_members_that_return_are_ignored() -> None:
    group = RaftGroup(FIVE).elect("k1")
    group.propose("k1", b"before")
    dead = lose(group, "k1", "k2", "k3")
    group.join("k8", "k9")
    give(group, NEW_OF_FIVE, "c1", "c2")
    ticks(group, 60, "c1", "c2", "k8", "k9")
    leader = next(name for name, node in group.nodes.items() if node.status().role is Role.LEADER)
    group.propose(leader, b"after")
    group.nodes |= dead
    # Three of five: they elect one of themselves, in ever later terms.
    for _ in range(5):
        for name in ("k2", "k3"):
            group.nodes[name].campaign()
            group.settle()
        ticks(group, 25, "k1", "k2", "k3")
    old = next((name for name in dead if group.nodes[name].status().role is Role.LEADER), None)
    assert old is not None
    group.nodes[old].propose(b"of the dead")
    group.settle()
    ticks(group, 20, *group.nodes)
    for name in dead:
        assert b"of the dead" not in data(group, name)
    for name in group.nodes.keys() - dead.keys():
        assert data(group, name) == [b"before", b"after"]


def test_a_restart_in_the_middle_changes_nothing() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.propose("k1", b"before")
    lose(group, "k1", "k2")
    group.join("k8", "k9")
    for again in range(4):
        give(group, NEW, "c1", "c2", before=FOUR)
        ticks(group, 11 + 3 * again, "c1", "c2", "k8", "k9")
        terms = {name: group.nodes[name].status().term for name in group.nodes}
        for name in ("c1", "c2", "k8"):
            assert restart(group, name).status().term == terms[name]
    give(group, NEW, "c1", "c2", before=FOUR)
    ticks(group, 80, "c1", "c2", "k8", "k9")
    assert all(data(group, name) == [b"before"] for name in group.nodes)
    assert all(node.status().membership == leave_joint(begin_change(FOUR, NEW)) for node in group.nodes.values())


def test_a_change_in_progress_need_not_finish_before_a_recovery() -> None:
    """k2 was being replaced by k3, and c2 by c3, when the others were lost."""
    group = RaftGroup(FOUR).elect("k1")
    for name, authority in (("k3", "kz"), ("c3", "cn")):
        group.change("k1", ConfigurationChange((ChangeStep(ChangeAction.ADD_LEARNER, name, authority),)))
        group.join(name)
        group.tick("k1", 2)
    steps = (
        ChangeStep(ChangeAction.ADD_VOTER, "k3", "kz"),
        ChangeStep(ChangeAction.ADD_VOTER, "c3", "cn"),
        ChangeStep(ChangeAction.REMOVE, "k2"),
        ChangeStep(ChangeAction.REMOVE, "c2"),
    )
    group.nodes["k1"].propose_change(ConfigurationChange(steps))
    group.deliver(group.work("k1"))
    group.work("c1"), group.work("c2"), group.work("c3")
    assert group.nodes["c1"].status().membership.outgoing is not None
    lose(group, "k1", "k2", "k3")
    group.join("k8")
    change = recovery(("k1", "k3"), ("k8",))
    after = begin_change(group.nodes["c1"].status().membership, change)
    assert after.lost == {"k1", "k2", "k3"}
    assert after.outgoing is not None
    assert after.outgoing.electors == ("c1", "c2", "c3")
    give(group, change, "c1", "c2", "c3")
    ticks(group, 100, "c1", "c2", "c3", "k8")
    members = group.nodes["c1"].status().membership
    assert members == leave_joint(after)
    assert members.incoming.voters == {"c1": "cn", "c3": "cn", "k8": "kz"}


@pytest.mark.parametrize(
    ("change", "code"),
    [
        (recovery(("k1",), ("k8",)), "nothing_lost"),
        (recovery(("k1", "k2", "c1", "c2"), ("k8",)), "authority_without_voter"),
        (recovery(("k1", "k2", "c1"), ("k8",)), "has_others"),
        (recovery(("k1", "k2"), ()), "authority_without_voter"),
        (recovery(("k1", "k2"), ("k8",), "ru"), "authority_without_voter"),
        (
            ConfigurationChange((*NEW.steps, ChangeStep(ChangeAction.ADD_LEARNER, "c2", "cn")), recovery=True),
            "malformed",
        ),
    ],
)
def test_an_invalid_recovery_is_refused(change: ConfigurationChange, code: str) -> None:
    with pytest.raises(ChangeRefused, match=code):
        begin_change(FOUR, change)
    group = RaftGroup(FOUR)
    with pytest.raises(ChangeRefused, match=code):
        group.nodes["c1"].recover(change)
    assert group.nodes["c1"].status().term == 0


def test_a_recovery_is_refused_if_both_authorities_lost_all_voters() -> None:
    steps = [ChangeStep(ChangeAction.REMOVE, name) for name in ("k1", "k2", "c1", "c2")]
    steps += [ChangeStep(ChangeAction.ADD_VOTER, "k8", "kz"), ChangeStep(ChangeAction.ADD_VOTER, "c8", "cn")]
    with pytest.raises(ChangeRefused, match="nothing_left"):
        begin_change(FOUR, ConfigurationChange(tuple(steps), recovery=True))


def test_a_recovery_cannot_be_proposed_to_a_leader() -> None:
    group = RaftGroup(FOUR).elect("c1")
    with pytest.raises(ChangeRefused, match="not_proposed"):
        group.nodes["c1"].propose_change(NEW)
    with pytest.raises(ChangeRefused, match="not_a_recovery"):
        group.nodes["c1"].recover(ConfigurationChange((ChangeStep(ChangeAction.REMOVE, "k1"),)))


def test_a_recovery_round_trips_and_is_encoded_differently_from_an_ordinary_change() -> None:
    encoded = encode_change(NEW)
    assert decode_change(encoded) == NEW
    ordinary = encode_change(ConfigurationChange(NEW.steps, NEW.authorisation))
    assert (encoded[0], ordinary[0]) == (2, 1)
    assert encoded[1:] == ordinary[1:]
    with pytest.raises(ChangeRefused, match="malformed"):
        decode_change(bytes((2, 0, 0, 0, 0, 0)))
