"""What the core does for a long, slow link: elections, commits that followers find, probes, and windows."""

import random
from collections import deque
from dataclasses import replace

import pytest

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    Configuration,
    ConfigurationChange,
    Membership,
    Message,
    MessageType,
    NotReadable,
    Role,
)
from comity._consensus.log import Log
from tests.support.harnesses.raft_group import RaftGroup

VOTERS = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn"}))
TIMEOUT_TICKS = 5


@pytest.fixture
def group() -> RaftGroup:
    made = RaftGroup(VOTERS).elect("k1")
    for node in made.nodes.values():
        node.report_stored_to(made.nodes)
    return made


def spread(group: RaftGroup, lost=lambda _: False) -> list[Message]:
    """Deliver everything but messages to the leader, which are returned, and those that are `lost`."""
    held: list[Message] = []
    while sent := [message for name in group.nodes for message in group.work(name) if not lost(message)]:
        held += [message for message in sent if message.to == "k1"]
        group.deliver([message for message in sent if message.to != "k1"])
    return held


def committed(group: RaftGroup) -> dict[str, int]:
    return {name: node.status().committed_index for name, node in group.nodes.items()}


def reported_by(*senders: str):
    return lambda message: message.type is MessageType.STORED and message.sender in senders


@pytest.mark.parametrize("missing", [(), ("k2",), ("c2",)])
def test_a_follower_commits_before_the_leader_has_heard_anything(group: RaftGroup, missing: tuple[str, ...]) -> None:
    group.nodes["k1"].propose(b"block")
    spread(group, reported_by(*missing))
    assert (committed(group)["k1"], committed(group)["c1"]) == (1, 2)
    assert group.applied["c1"][-1].data == b"block"


@pytest.mark.parametrize("missing", [("k1",), ("k2", "c2")], ids=["the leader", "a majority"])
def test_a_follower_waits_while_a_report_is_missing(group: RaftGroup, missing: tuple[str, ...]) -> None:
    group.nodes["k1"].propose(b"block")
    spread(group, reported_by(*missing))
    assert committed(group)["c1"] == 1


@pytest.mark.parametrize("forged", [{"term": 2}, {"sender": "stranger"}])
def test_a_report_of_another_term_or_from_a_stranger_does_not_count(group: RaftGroup, forged: dict) -> None:
    group.nodes["k1"].propose(b"block")
    spread(group, reported_by("k2", "c2"))
    report = Message(MessageType.STORED, "c1", "c2", 1, index=2)
    group.deliver([replace(report, **forged)])
    assert committed(group)["c1"] == 1
    group.deliver([report])
    assert committed(group)["c1"] == 2


def test_during_a_membership_change_only_the_leader_commits(group: RaftGroup) -> None:
    group.nodes["k1"].propose_change(ConfigurationChange((ChangeStep(ChangeAction.ADD_LEARNER, "c3"),)))
    group.nodes["k1"].propose(b"block")
    spread(group)
    assert set(committed(group).values()) == {1}


def test_a_read_covers_what_a_follower_has_executed_before_the_leader_knew(group: RaftGroup) -> None:
    leader = group.nodes["k1"]
    leader.propose(b"block")
    acknowledgements = spread(group)
    leader.read_index(b"read")
    group.deliver([message for message in spread(group) if message.type is MessageType.HEARTBEAT_RESPONSE])
    group.work("k1")
    assert group.reads["k1"] == []
    group.deliver(acknowledgements)
    group.settle()
    assert [read.index for read in group.reads["k1"]] == [2]


def test_a_probe_carries_no_block_and_a_window_limits_what_follows(group: RaftGroup) -> None:
    leader = group.nodes["k1"]
    leader.limit_appends({"c1": 2500})
    leader.report_unreachable("c1")
    leader.propose([bytes(1000)] * 10)

    def entries_sent() -> int:
        sent = [message for message in group.work("k1") if message.to == "c1"]
        group.deliver(sent)
        group.deliver(group.work("c1"))
        return sum(len(message.entries) for message in sent)

    assert [entries_sent() for _ in range(3)] == [0, 3, 3]


def test_a_follower_that_cannot_read_a_reported_entry_waits_for_the_leader(
    group: RaftGroup, monkeypatch: pytest.MonkeyPatch
) -> None:
    group.nodes["k1"].propose(b"block")
    spread(group, reported_by("k2", "c2"))
    reports = group.nodes["c1"]._raft.reports
    reports.on_report(Message(MessageType.STORED, "c1", "c2", 1, index=2))
    assert reports.committed_index("k1") == 2

    def unreadable(*_: object) -> int:
        raise NotReadable("too many open files")

    monkeypatch.setattr(Log, "term", unreadable)
    assert reports.committed_index("k1") == 0


def campaign_over_link(group: RaftGroup, name: str, round_trip_ticks: int, ticks: int) -> list[Role]:
    """Return the role of `name` after each tick. Only its clock runs, and responses reach it a round trip late."""
    node, roles = group.nodes[name], []
    under_way: deque[list[Message]] = deque([[]] * (round_trip_ticks - 1))
    node.campaign()
    for _ in range(ticks):
        group.deliver(group.work(name))
        under_way.append([message for other in group.nodes if other != name for message in group.work(other)])
        node.tick()
        group.deliver(under_way.popleft())
        roles.append(node.status().role)
    return roles


@pytest.mark.parametrize("round_trip_ticks", range(1, 2 * TIMEOUT_TICKS - 1))
def test_a_round_trip_that_is_short_enough_to_win_an_election_is_short_enough_to_lead(
    round_trip_ticks: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The candidate draws its longest time-out, so it wins over every one of these links.
    monkeypatch.setattr(random.Random, "randrange", lambda _self, _start, stop: stop - 1)
    group = RaftGroup(VOTERS, election_timeout_ticks=TIMEOUT_TICKS)
    roles = campaign_over_link(group, "k1", round_trip_ticks, 10 * TIMEOUT_TICKS)
    assert set(roles[roles.index(Role.LEADER) :]) == {Role.LEADER}
    assert committed(group) == dict.fromkeys(group.nodes, 1)


def test_a_leader_that_hears_nothing_after_its_votes_steps_down_within_two_time_outs() -> None:
    group = RaftGroup(VOTERS, election_timeout_ticks=TIMEOUT_TICKS)
    assert campaign_over_link(group, "k1", 1, 2)[-1] is Role.LEADER
    group.cut("k1")
    group.tick("k1", 2 * TIMEOUT_TICKS)
    assert group.nodes["k1"].status().role is Role.FOLLOWER
