"""A recovery on one validator: its submission, its storage, and how it is passed to Raft."""

from types import SimpleNamespace
from typing import Any

import pytest

from comity._consensus import Configuration, ConfigurationChange, Membership, begin_change
from comity._ledger import cbor
from comity._ledger.errors import Untrue
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.membership import Step, StepAction, appoint_step
from comity._nodes.validator.membership.changes import ChangeState, MembershipCoordinator
from comity._nodes.validator.membership.roster import Roster, configuration_of
from comity._nodes.validator.ordering.raft_store import decode_membership, encode_membership, membership_to_bytes
from tests.nodes.validator.membership.roster_support import Log


@pytest.fixture
def log() -> Log:
    return Log()


def lost(log: Log, *signers: str) -> ConfigurationChange:
    gone = (name for name, each in log.register.members.items() if each.party == "kz-kgd")
    return log.change(*(Step(StepAction.LOST, name) for name in gone), appoint_step(log.add()), signers=signers)


def test_a_recovery_survives_a_restart_until_it_is_committed(log: Log) -> None:
    store, change = MemoryStore(), lost(log)
    roster = Roster(log.genesis, store)
    assert roster.recovery() is None
    assert roster.learn_recovery(change.authorisation)
    assert not roster.learn_recovery(change.authorisation)
    again = Roster(log.genesis, store)
    assert again.recovery() == (change, None)
    assert again.recovering
    assert again.appointed == {"kz-kgd-3"}
    # Who comes is connected to; whose cosignatures count is as before.
    assert "kz-kgd-3" in again.known()
    assert again.voters().keys() == log.register.members.keys()
    again.appended([log.entry(4, change)])
    assert again.recovery() is None
    assert again.recovering
    assert again.record(4)
    assert not again.recovering
    assert again.appointed == set()


def test_a_forwarded_recovery_does_not_count_as_ordered(log: Log) -> None:
    """Else one side could end the other's validators with a recovery that never came to be."""
    roster = Roster(log.genesis, MemoryStore())
    roster.learn_recovery(lost(log).authorisation)
    assert roster.removed("kz-kgd-1") is None


def test_a_recovery_is_void_after_another_change(log: Log) -> None:
    change, roster = lost(log), Roster(log.genesis, MemoryStore())
    roster.learn_recovery(change.authorisation)
    roster.appended([log.entry(2, log.change(log.add("kz-kgd-7", 7)))])
    assert roster.recovery() is None
    assert roster.record(2)
    with pytest.raises(Untrue, match="out_of_turn"):
        roster.learn_recovery(change.authorisation)


def test_a_validator_that_lacks_the_preceding_change_takes_part_without_leading(log: Log) -> None:
    first = log.change(log.add("kz-kgd-7", 7))
    after = Roster(log.genesis, MemoryStore())
    after.appended([log.entry(2, first)])
    gone = [Step(StepAction.LOST, name) for name, each in after.register.members.items() if each.party == "kz-kgd"]
    change = log.change(*gone, appoint_step(log.add()), on=after.register)
    late = Roster(log.genesis, MemoryStore())
    late.learn([first.authorisation], "cn-gacc-2")
    assert late.learn_recovery(change.authorisation)
    assert late.recovery() == (change, Membership(configuration_of(after.register)))


async def hand_in(log: Log, note: bytes, reachable: set[str]) -> tuple[str, list[object]]:
    given: list[object] = []
    roster = Roster(log.genesis, MemoryStore())
    dependencies: Any = SimpleNamespace(
        apply_membership=lambda: None,
        ordering=SimpleNamespace(leading=True, recover=lambda *recovery: given.append(recovery)),
        versions=SimpleNamespace(require=lambda *_, **__: None, said=lambda name: name),
        missing_authorities=lambda: ["kz-kgd"],
        reachable=lambda: reachable,
        transport=SimpleNamespace(broadcast=lambda envelope: given.append(envelope), reachable=lambda name: False),
    )
    changes = MembershipCoordinator(
        dependencies, roster, SimpleNamespace(role=True, of_authorities=dict), on_removed=lambda _: None
    )  # type: ignore[arg-type]
    changes.take_effect = changes._follow_recovery  # type: ignore[method-assign]
    outcome = await changes.submit(note)
    assert (outcome.state is ChangeState.REFUSED) == (not given)
    return outcome.code or outcome.detail, given


async def test_a_recovery_needs_both_signatures_and_unreachable_lost_validators(
    log: Log, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("comity._nodes.validator.membership.changes.COMMIT_TIMEOUT_S", 0.01)
    note = lost(log).authorisation
    assert (await hand_in(log, note, {"cn-gacc-1", "kz-kgd-2"}))[0] == "not_lost"
    for alone in ("kz-kgd", "cn-gacc"):
        assert (await hand_in(log, lost(log, alone).authorisation, {"cn-gacc-1"}))[0] == "signature_missing"
    assert (await hand_in(Log(), note, {"cn-gacc-1"}))[0] in ("other_network", "unknown_signer", "bad_signature")
    detail, given = await hand_in(log, note, {"cn-gacc-1"})
    assert "cn-gacc-2, kz-kgd-3 cannot be reached" in detail
    assert len(given) == 2, "it is followed here, and shown to everybody"


def test_the_raft_log_records_a_recovery_and_encodes_other_changes_as_before() -> None:
    before = Membership(Configuration({"k1": "kz", "c1": "cn"}))
    assert membership_to_bytes(before) == cbor.encode(
        {"incoming": {"voters": {"k1": "kz", "c1": "cn"}, "witnesses": [], "learners": []}, "changes": 0}
    )
    from tests.support.nodes.recovery import recovery

    after = begin_change(before, recovery(("k1",), ("k8",)))
    assert decode_membership(encode_membership(after)) == after
    assert after.recovering
    assert after.lost == {"k1"}
