"""Recovery of an authority that lost all its validators: what both registrars can sign, and what they cannot."""

import pytest

from comity._ledger.errors import Untrue
from comity._ledger.tlog.membership import MembershipRegister, Role, Step, StepAction, appoint_step, parse_change
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.policy_succession import succeeding_policies
from comity._ledger.tlog.signed_changes import sign_change, split_change, verify_chain, verify_change
from comity._nodes.validator.membership.member_policy import policy_of_members
from tests.ledger.tlog.membership_support import Two, refused


@pytest.fixture(scope="module")
def two() -> Two:
    return Two()


def lost(*names: str) -> list[Step]:
    return [Step(StepAction.LOST, name) for name in names]


def recovery(two: Two, on: MembershipRegister | None = None, name: str = "kz-kgd-3") -> list[Step]:
    register = on or two.register
    gone = (each.name for each in register.members.values() if each.party == "kz-kgd")
    return [*lost(*gone), appoint_step(two.add(name))]


def test_a_recovery_is_readable_text_like_any_other_change(two: Two) -> None:
    change = two.register.change(recovery(two))
    lines = change.text().split("\n")
    assert lines[3] == "number 1"
    assert lines[5:7] == ["lost kz-kgd-1", "lost kz-kgd-2"]
    assert lines[7].startswith("appoint kz-kgd-3 kz-kgd 10.0.0.3:7000 kz-kgd-3+")
    assert change.recovery
    assert parse_change(change.text()) == change


def test_appointed_members_vote_at_once_and_lost_ones_never_again(two: Two) -> None:
    after = two.register.after(two.register.change(recovery(two)))
    assert [each.name for each in after.of(Role.VOTER)] == ["cn-gacc-1", "cn-gacc-2", "kz-kgd-3"]
    assert list(after.retired) == ["kz-kgd-1", "kz-kgd-2"]
    assert refused(lambda: after.change([two.add("kz-kgd-1")])) == "name_used"


@pytest.mark.parametrize("signer", ["kz-kgd", "cn-gacc"])
def test_one_registrar_alone_recovers_nothing(two: Two, signer: str) -> None:
    note = two.sign(two.register.change(recovery(two)), signer)
    assert refused(lambda: verify_change(two.register, note)) == "signature_missing"
    assert refused(lambda: verify_chain(two.genesis, [note])) == "signature_missing"


def test_a_recovery_applies_once_unaltered_and_to_one_ledger(two: Two) -> None:
    change = two.register.change(recovery(two))
    note = two.sign(change)
    present = verify_chain(two.genesis, [note])[-1]
    stranger = Two()
    assert refused(lambda: stranger.register.after(split_change(note)[0])) == "other_network"
    altered = note.replace(b"10.0.0.3", b"10.0.0.4")
    assert refused(lambda: verify_change(two.register, altered)) == "bad_signature"
    assert refused(lambda: present.after(change)) == "out_of_turn"
    # Another change came first, so the signed one no longer applies.
    joined = two.sign(two.register.change([two.add("cn-gacc-3", "cn-gacc")]))
    assert refused(lambda: verify_chain(two.genesis, [joined, note])) == "out_of_turn"


def test_the_surviving_authority_keeps_its_voters_and_gets_no_others(two: Two) -> None:
    new = appoint_step(two.add("kz-kgd-3"))
    for steps, code in (
        ([*lost("kz-kgd-1"), new], "nothing_lost"),
        ([new], "nothing_lost"),
        ([*lost("kz-kgd-1", "kz-kgd-2", "cn-gacc-1"), new], "has_others"),
        ([*lost("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2"), new], "nothing_left"),
        ([*lost("kz-kgd-1", "kz-kgd-2"), appoint_step(two.add("cn-gacc-3", "cn-gacc"))], "has_others"),
        ([*lost("kz-kgd-1", "kz-kgd-2"), appoint_step(two.add("ru-fts-1", "ru-fts"))], "has_others"),
        ([*lost("kz-kgd-1", "kz-kgd-2")], "authority_without_voter"),
        ([*lost("kz-kgd-1", "kz-kgd-2"), new, Step(StepAction.DEMOTE, "cn-gacc-2")], "not_of_a_recovery"),
        ([*lost("kz-kgd-1", "kz-kgd-2"), two.add("kz-kgd-3")], "not_of_a_recovery"),
        ([*lost("kz-kgd-1", "kz-kgd-2", "kz-kgd-7"), new], "unknown_member"),
        ([*lost("kz-kgd-1", "kz-kgd-2"), appoint_step(two.add("kz-kgd-2"))], "bad_membership_change"),
    ):
        assert refused(lambda steps=steps: two.register.change(steps)) == code, code


def test_a_key_that_was_lost_does_not_come_back_under_another_name(two: Two) -> None:
    from comity._ledger.tlog.membership import add_step
    from tests.ledger.tlog.membership_support import vkey

    again = add_step("kz-kgd-3", "kz-kgd", "10.0.0.3:7000", vkey("kz-kgd-3", two.signers["kz-kgd-1"]))
    assert refused(lambda: two.register.change([*lost("kz-kgd-1", "kz-kgd-2"), appoint_step(again)])) == "key_used"


def test_an_old_policy_follows_a_recovery(two: Two) -> None:
    """An auditor or a gate that was offline updates its own file from the signatures alone."""
    note = two.sign(two.register.change(recovery(two)))
    register = verify_chain(two.genesis, [note])[-1]
    before = policy_of_members(two.genesis, "cn-gacc", two.register.of(Role.VOTER)).encode()
    found = succeeding_policies(before, two.genesis, [note])[-1]
    assert parse_policy(found) == parse_policy(
        policy_of_members(two.genesis, "cn-gacc", register.of(Role.VOTER)).encode()
    )
    with pytest.raises(Untrue, match="signature_missing"):
        succeeding_policies(before, two.genesis, [two.sign(two.register.change(recovery(two)), "cn-gacc")])


def test_a_deputy_trusted_by_an_earlier_change_can_sign_a_recovery(two: Two) -> None:
    """The key of the genesis record may be lost with the machines: a deputy's was trusted before."""
    from comity._ledger.algorithms import PrivateKey
    from comity._ledger.tlog.signed_changes import signer_key

    deputy = PrivateKey.generate()
    trust = Step(StepAction.TRUST, "kz-kgd", signer=signer_key("kz-kgd/deputy", deputy.public.cose_key))
    first = two.sign(two.register.change([two.add("kz-kgd-9", address="10.0.0.9:7000"), trust]))
    register = verify_chain(two.genesis, [first])[-1]
    data = register.change(recovery(two, register)).text().encode()
    for key in (deputy, two.registrars["cn-gacc"]):
        data = sign_change(data, key, register)
    assert verify_chain(two.genesis, [first, data])[-1].number == 2
