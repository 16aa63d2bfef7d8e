"""Which peers receive our cosignatures, and when."""

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.finality.cosignature_broadcast import LATE_S, CosignatureBroadcaster
from comity._nodes.validator.finality.cosigning import FinalityTracker, SignedCheckpoint
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.storage.rollback_detector import RollbackDetector
from tests.support.harnesses.memory_validators import ORIGIN, MemoryValidators
from tests.support.ledger.policies import policy_text

WORLD = MemoryValidators()
ROOT = bytes(range(32))
CHECKPOINT = Checkpoint(ORIGIN, 5, ROOT)
COLLEAGUE, OTHERS = "kz-kgd-2", ["cn-gacc-1", "cn-gacc-2"]
OURS = "kz-kgd-1"
VOTERS = {each.name: each for each in MembershipRegister.of_genesis(WORLD.genesis).of(Role.VOTER)}


class Sent:
    """A transport that reaches everybody but `away`, and remembers to whom it was told to send."""

    def __init__(self, away: str | None = None, sender: str = OURS) -> None:
        self.sender = sender
        self.there = [name for name in VOTERS if name not in (sender, away)]
        self.to: list[str] = []

    def connected(self) -> list[str]:
        return self.there

    def reachable(self, name: str) -> bool:
        return name in self.there

    def send(self, name: str, envelope: Any) -> bool:
        assert envelope.cosignatures.size == CHECKPOINT.size
        self.to.append(name)
        return True

    def broadcast(self, envelope: Any) -> None:
        for name in self.there:
            self.send(name, envelope)


def publishing(
    *, majority: bool, leader: str | None, sent: Sent, finality: FinalityTracker | None = None
) -> CosignatureBroadcaster:
    policy = parse_policy(policy_text(WORLD.genesis, "kz-kgd", majority=majority).encode())
    finality = finality or FinalityTracker(WORLD.genesis, policy, None)
    finality.executed(CHECKPOINT)
    config = SimpleNamespace(name=sent.sender, authority="kz-kgd", peers=())
    roster = SimpleNamespace(members=lambda: VOTERS)
    participation = MembershipView(config, SimpleNamespace(further_policy=None), roster, SimpleNamespace())  # type: ignore[arg-type]
    ordering: Any = SimpleNamespace(leader=leader)
    recollection = RollbackDetector(sent.sender, ORIGIN, WORLD.cosigners[sent.sender], 0)
    return CosignatureBroadcaster(sent.sender, "kz-kgd", finality, participation, ordering, sent, recollection)  # type: ignore[arg-type]


def publish(*, majority: bool, leader: str | None, sent: Sent, wait_s: float = 0.0) -> list[str]:
    async def run() -> list[str]:
        publishing(majority=majority, leader=leader, sent=sent).publish(
            SignedCheckpoint(CHECKPOINT, WORLD.lines(sent.sender, CHECKPOINT))
        )
        await asyncio.sleep(wait_s)
        return sorted(sent.to)

    return asyncio.run(run())


@pytest.mark.parametrize("leader", [OURS, COLLEAGUE, "cn-gacc-1", None])
def test_with_a_majority_policy_we_send_to_all_peers_immediately(leader: str | None) -> None:
    assert publish(majority=True, leader=leader, sent=Sent()) == sorted([COLLEAGUE, *OTHERS])


def test_if_one_per_side_is_enough_it_sends_immediately_and_only_to_other_parties() -> None:
    assert publish(majority=False, leader=OURS, sent=Sent()) == OTHERS


def test_if_a_colleague_is_the_sender_we_send_only_when_finality_is_late() -> None:
    assert publish(majority=False, leader=COLLEAGUE, sent=Sent()) == []
    assert publish(majority=False, leader=COLLEAGUE, sent=Sent(), wait_s=0.3) == OTHERS


def test_an_unreachable_leader_is_not_the_designated_sender() -> None:
    assert publish(majority=False, leader=COLLEAGUE, sent=Sent(away=COLLEAGUE)) == OTHERS


def test_a_non_member_receives_nothing() -> None:
    sent = Sent()
    sent.there.append("xx-other-1")
    assert "xx-other-1" not in publish(majority=True, leader=OURS, sent=sent)


@pytest.mark.parametrize(("leader", "sender"), [(COLLEAGUE, COLLEAGUE), ("cn-gacc-1", OURS), (None, OURS)])
def test_only_the_leader_or_else_the_first_validator_of_an_authority_sends_immediately(leader, sender):
    senders = [name for name in (OURS, COLLEAGUE) if publish(majority=False, leader=leader, sent=Sent(sender=name))]
    assert senders == [sender]


@pytest.mark.parametrize(("cosigner", "receivers"), [("cn-gacc-1", []), (COLLEAGUE, OTHERS)])
async def test_a_delayed_signature_is_sent_unless_its_checkpoint_has_become_final(clock, cosigner, receivers):
    sent = Sent()
    finality = WORLD.finality()
    broadcaster = publishing(majority=False, leader=COLLEAGUE, sent=sent, finality=finality)
    broadcaster.publish(SignedCheckpoint(CHECKPOINT, WORLD.lines(OURS, CHECKPOINT)))
    finality.receive(cosigner, CHECKPOINT.size, ROOT, WORLD.lines(cosigner, CHECKPOINT), lambda _: ROOT)
    finality.conclude()
    clock.advance(2 * LATE_S)
    await clock.rest()
    assert sent.to == receivers


def test_the_latest_signature_is_broadcast_once_there_is_one():
    sent = Sent()
    finality = WORLD.finality()
    broadcaster = publishing(majority=False, leader=OURS, sent=sent, finality=finality)
    broadcaster.broadcast_latest()
    assert sent.to == []
    finality.signed(CHECKPOINT, WORLD.lines(OURS, CHECKPOINT))
    broadcaster.broadcast_latest()
    assert sent.to == [COLLEAGUE, *OTHERS]
