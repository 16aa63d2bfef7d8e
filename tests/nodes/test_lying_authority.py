"""What a fully dishonest authority can do to the other: the model's findings, reproduced in the code.

docs/model/README.md has the theorem. A dishonest leader gives two honest validators of one authority two different
histories, each consistent in itself. Both can become final if the policy accepts *any* validator of a side, but not if
it requires a majority of each side.
"""

import pytest

from comity._consensus import (
    Config,
    Configuration,
    Entry,
    EntryType,
    Membership,
    Message,
    MessageRefused,
    MessageType,
    RawNode,
)
from comity._consensus.storage import MemoryStorage
from comity._ledger.errors import Untrue
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import Note, format_note, parse_note
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._nodes.validator.finality.cosigning import FinalityTracker
from comity._nodes.validator.membership.member_policy import policy_of_members, requires_several_cosigners
from tests.nodes.lying_authority_support import WORLD, _Beginning, participation, wanting
from tests.support.harnesses.memory_validators import ORIGIN

HONEST = ("kz-kgd-1", "kz-kgd-2")
LIAR, OTHER_LIAR = "cn-gacc-1", "cn-gacc-2"
VOTERS = {name: name.rpartition("-")[0] for name in (*HONEST, LIAR, OTHER_LIAR)}
ROOTS = (bytes(range(32)), bytes(32))


def follower(name: str) -> RawNode:
    return RawNode(Config(name, seed=0), MemoryStorage(Membership(Configuration(VOTERS))))


def tell(node: RawNode, story: bytes, *, sender: str = LIAR, term: int = 1) -> tuple[Entry, ...]:
    """What a follower executes after a leader told it one entry, and that it is committed."""
    name = node.status().id
    entry = Entry(term, 1, EntryType.NORMAL, story)
    node.step(Message(MessageType.APPEND, name, sender, term, entries=(entry,), commit=1))
    executed: tuple[Entry, ...] = ()
    while node.has_ready():
        ready = node.ready()
        node._raft.log._storage.append(ready.entries)  # type: ignore[attr-defined]
        executed += ready.committed_entries
        node.advance(ready)
    return executed


def final_at(validator: str, root: bytes, policy: Policy, *cosigners: str) -> bool:
    """Whether what this validator executed is final once these others have signed it too, and not before the last."""
    checkpoint = Checkpoint(ORIGIN, 5, root)
    finality = FinalityTracker(WORLD.genesis, policy, None)
    finality.executed(checkpoint)
    finality.signed(checkpoint, WORLD.lines(validator, checkpoint))
    for cosigner in cosigners:
        assert finality.conclude() is None
        assert finality.receive(cosigner, 5, root, WORLD.lines(cosigner, checkpoint), lambda _: root) is None
    assert finality.refused == 0
    return finality.conclude() is not None


def test_a_dishonest_leader_can_give_two_honest_validators_different_histories() -> None:
    roads = [tell(follower(name), story) for name, story in zip(HONEST, (b"one", b"other"), strict=True)]
    assert [[entry.data for entry in road] for road in roads] == [[b"one"], [b"other"]]


def test_a_validator_that_has_executed_one_history_refuses_the_other() -> None:
    node = follower(HONEST[0])
    tell(node, b"one")
    other = Entry(2, 2, EntryType.NORMAL, b"goes on from the other history")
    append = Message(MessageType.APPEND, HONEST[0], OTHER_LIAR, 2, log_term=2, index=1, entries=(other,), commit=2)
    with pytest.raises(MessageRefused) as refused:
        node.step(append)
    assert refused.value.code == "contradicts_committed"
    assert tell(node, b"other", sender=OTHER_LIAR, term=3) == ()


def test_with_any_validator_of_a_side_both_histories_become_final() -> None:
    assert final_at(HONEST[0], ROOTS[0], wanting("any"), LIAR)
    assert final_at(HONEST[1], ROOTS[1], wanting("any"), LIAR)


def test_with_a_majority_of_each_side_neither_does() -> None:
    for honest, colleague, root in zip(HONEST, reversed(HONEST), ROOTS, strict=True):
        assert not final_at(honest, root, wanting("2"), LIAR, OTHER_LIAR)
        # For want of the colleague, who was led down the other road, and of nothing else.
        assert final_at(honest, root, wanting("2"), LIAR, OTHER_LIAR, colleague)


@pytest.mark.parametrize("last", [HONEST[1], LIAR, OTHER_LIAR])
def test_under_a_majority_policy_the_last_needed_cosignature_finalises_in_any_order(last: str) -> None:
    before = [name for name in (HONEST[1], LIAR, OTHER_LIAR) if name != last]
    assert not final_at(HONEST[0], ROOTS[0], wanting("2"), *before)
    assert final_at(HONEST[0], ROOTS[0], wanting("2"), *before, last)
    assert final_at(HONEST[0], ROOTS[0], wanting("2"), *reversed(before), last)


def test_no_more_cosignatures_are_verified_than_the_policy_requires(monkeypatch: pytest.MonkeyPatch) -> None:
    verified: list[str] = []
    monkeypatch.setattr(
        "comity._nodes.validator.finality.cosigning.verify_cosignature",
        lambda key, body, line: verified.append(line.name),
    )
    checkpoint = Checkpoint(ORIGIN, 5, ROOTS[0])
    for each, wanted in (("any", [LIAR]), ("2", [LIAR, OTHER_LIAR, HONEST[1]])):
        finality = FinalityTracker(WORLD.genesis, wanting(each), None)
        finality.executed(checkpoint)
        finality.signed(checkpoint, WORLD.lines(HONEST[0], checkpoint))
        for name in (LIAR, OTHER_LIAR, HONEST[1]) * 2:
            finality.receive(name, 5, ROOTS[0], WORLD.lines(name, checkpoint), lambda _: ROOTS[0])
        assert verified == wanted
        verified.clear()


def test_the_deceived_validators_detect_the_fork_as_soon_as_they_connect() -> None:
    finality = WORLD.finality()
    finality.executed(Checkpoint(ORIGIN, 5, ROOTS[0]))
    theirs = Checkpoint(ORIGIN, 5, ROOTS[1])
    found = finality.receive(HONEST[1], 5, ROOTS[1], WORLD.lines(HONEST[1], theirs), lambda _: ROOTS[0])
    assert found is not None
    assert (found.our_root, found.their_root) == ROOTS


def test_a_liar_that_signs_each_history_with_another_validator_is_not_named_by_the_evidence() -> None:
    """Each note has one validator of each side: nobody signed both, though one authority must have lied."""
    policy = wanting("any")
    signers = [{HONEST[0], LIAR}, {HONEST[1], OTHER_LIAR}]
    assert all(policy.quorum_met_by(names) for names in signers)
    assert signers[0].isdisjoint(signers[1])


def test_any_two_majorities_of_one_side_overlap() -> None:
    voters = MembershipRegister.of_genesis(WORLD.genesis).of(Role.VOTER)
    policy = parse_policy(policy_of_members(WORLD.genesis, "kz-kgd", voters, majority=True).encode())
    assert not policy.quorum_met_by({HONEST[0], LIAR, OTHER_LIAR})
    assert policy.quorum_met_by({*HONEST, LIAR, OTHER_LIAR})
    for group in policy.groups:
        assert 2 * group.threshold > len(group.members)


def test_only_validator_groups_decide_whether_one_per_side_is_enough() -> None:
    # The group of both authorities always wants two: of them.
    assert not requires_several_cosigners(wanting("any"))
    assert requires_several_cosigners(wanting("2"))
    assert requires_several_cosigners(wanting("all"))


def thresholds(policy: Policy) -> dict[str, tuple[int, int]]:
    return {group.name: (group.threshold, len(group.members)) for group in policy.groups}


def test_a_threshold_per_side_survives_a_membership_change() -> None:
    assert thresholds(participation(wanting("2")).policy()) == {"kz": (2, 3), "cn": (2, 2), "both": (2, 2)}
    assert thresholds(participation(wanting("any")).policy()) == {"kz": (1, 3), "cn": (1, 2), "both": (2, 2)}


def test_a_validator_restarts_with_a_stricter_policy_than_its_last_note_satisfies() -> None:
    checkpoint = Checkpoint(ORIGIN, 5, ROOTS[0])
    finality = FinalityTracker(WORLD.genesis, wanting("any"), None)
    finality.executed(checkpoint)
    finality.signed(checkpoint, WORLD.lines(HONEST[0], checkpoint))
    finality.receive(LIAR, 5, ROOTS[0], WORLD.lines(LIAR, checkpoint), lambda _: ROOTS[0])
    concluded = finality.conclude()
    assert concluded is not None
    part = participation(wanting("2"), _Beginning())
    assert FinalityTracker(WORLD.genesis, part.policy_of_note(concluded[1]), concluded[1]).final_size == 5
    # What is to become final goes by the file; a note that was final by neither is still refused.
    assert thresholds(part.policy())["kz"] == (2, 2)
    alone = parse_note(concluded[1])
    short = format_note(Note(alone.text, tuple(line for line in alone.signatures if line.name != LIAR)))
    with pytest.raises(Untrue):
        FinalityTracker(WORLD.genesis, part.policy_of_note(short), short)
