"""An old policy is updated to the current validators only by changes that both authorities signed."""

from dataclasses import replace

import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.policy import Group, Witness, format_policy, parse_policy, verify_checkpoint
from comity._ledger.tlog.policy_succession import policy_for_checkpoint, succeeding_policies
from comity._ledger.tlog.signed_changes import sign_change, split_change
from comity._nodes.validator.membership.member_policy import policy_of_members
from tests.support.ledger.exchanged import NEW, OLD, Exchanged


@pytest.fixture(scope="module")
def exchanged() -> Exchanged:
    return Exchanged()


def test_a_checkpoint_cosigned_only_by_new_members_is_final_under_the_successor_policy(
    exchanged: Exchanged,
) -> None:
    world, note = exchanged.world, exchanged.note()
    with pytest.raises(Untrue, match="quorum_not_met"):
        verify_checkpoint(note, parse_policy(world.policy()))
    found = policy_for_checkpoint(note, world.policy(), world.genesis, exchanged.changes)
    assert verify_checkpoint(note, parse_policy(found)).size == world.chain.size
    of_members = policy_of_members(world.genesis, "kz-kgd", exchanged.register.of(Role.VOTER))
    assert parse_policy(found) == parse_policy(of_members.encode())


def test_each_successor_policy_names_the_voters_of_its_time_and_can_be_updated_further(exchanged: Exchanged) -> None:
    world = exchanged.world
    policies = succeeding_policies(world.policy(), world.genesis, exchanged.changes)
    named = [{witness.name for witness in parse_policy(each).witnesses} for each in policies]
    assert named == [set(OLD), {*OLD[:2], *NEW[2:]}, set(NEW)]
    for at, each in enumerate(policies):
        assert succeeding_policies(each, world.genesis, exchanged.changes) == policies[at:]


def test_old_and_new_validators_together_make_nothing_final(exchanged: Exchanged) -> None:
    """KZ's old and CN's new validators were voters together; CN's old and KZ's new ones never were."""
    world = exchanged.world
    policy_for_checkpoint(exchanged.note(("kz-kgd-1", "cn-gacc-3")), world.policy(), world.genesis, exchanged.changes)
    with pytest.raises(Untrue, match="quorum_not_met"):
        policy_for_checkpoint(
            exchanged.note(("kz-kgd-3", "cn-gacc-1")), world.policy(), world.genesis, exchanged.changes
        )


def test_thresholds_and_third_party_witnesses_carry_over_to_the_successor_policy(
    exchanged: Exchanged,
) -> None:
    world = exchanged.world
    policy = parse_policy(world.policy())
    harbour = Witness("harbour", NoteSigner.generate().verifier("harbour.example", 4), "https://harbour.example")
    strict = replace(
        policy,
        witnesses=(*policy.witnesses, harbour),
        groups=(
            *(replace(group, threshold=2) for group in policy.groups if group.name != "both"),
            Group("all-three", 3, ("kz", "cn", "harbour")),
        ),
        quorum="all-three",
    )
    last = parse_policy(succeeding_policies(format_policy(strict), world.genesis, exchanged.changes)[-1])
    assert [group.threshold for group in last.groups] == [2, 2, 3]
    assert harbour in last.witnesses
    assert (last.logs, last.quorum) == (policy.logs, "all-three")


def test_a_genesis_record_with_other_registrars_is_refused(exchanged: Exchanged) -> None:
    """Anybody can write one that names the same validators: only the verifier's own copy counts."""
    world = exchanged.world
    registrars = {name: PrivateKey.generate() for name in world.registrars}
    forged = replace(
        world.genesis,
        authorities=tuple(
            replace(each, registrar_key=registrars[each.name].public.cose_key) for each in world.genesis.authorities
        ),
    )
    register, changes = MembershipRegister.of_genesis(forged), []
    for note in exchanged.changes:
        change = register.change(split_change(note)[0].steps)
        signed = change.text().encode()
        for key in registrars.values():
            signed = sign_change(signed, key, register)
        changes.append(signed)
        register = register.after(change)
    assert len(succeeding_policies(world.policy(), forged, changes)) == 3, "by its own record it would hold"
    with pytest.raises(Untrue, match="unknown_signer"):
        policy_for_checkpoint(exchanged.note(), world.policy(), world.genesis, changes)


def test_half_signed_altered_reordered_or_truncated_changes_are_refused(
    exchanged: Exchanged,
) -> None:
    world, note, good = exchanged.world, exchanged.note(), exchanged.changes
    lines = good[-1].splitlines(keepends=True)
    for changes in (
        [*good[:-1], b"".join(lines[:-1])],
        [*good[:-1], b"".join([*lines[:-2], lines[-1]])],
        [*good[:-1], good[-1].replace(b"remove kz-kgd-2", b"remove kz-kgd-3")],
        [*good[:-2], good[-1], good[-2]],
        good[:-1],
        good[1:],
        [],
    ):
        with pytest.raises((Untrue, Malformed)):
            policy_for_checkpoint(note, world.policy(), world.genesis, changes)


def test_a_custom_policy_is_not_updated(exchanged: Exchanged) -> None:
    world = exchanged.world
    policy = parse_policy(world.policy())
    alone = replace(
        policy,
        witnesses=tuple(each for each in policy.witnesses if each.name != "kz-kgd-2"),
        groups=(Group("kz", 1, ("kz-kgd-1",)), *policy.groups[1:]),
    )
    together = replace(policy, groups=(Group("any-two", 2, OLD),), quorum="any-two")
    for own in map(format_policy, (alone, together)):
        with pytest.raises(Untrue, match="policy_of_its_own"):
            succeeding_policies(own, world.genesis, exchanged.changes)
        with pytest.raises(Untrue, match="quorum_not_met"):
            policy_for_checkpoint(exchanged.note(), own, world.genesis, exchanged.changes)


def test_a_log_key_that_the_policy_does_not_name_is_not_adopted(exchanged: Exchanged) -> None:
    world = exchanged.world
    other = parse_policy(Exchanged().world.policy()).logs
    policy = format_policy(
        replace(
            parse_policy(world.policy()),
            logs=(replace(other[0], key=NoteSigner.generate().verifier(other[0].key.name, 1)),),
        )
    )
    with pytest.raises(Untrue, match="log_signature_missing"):
        policy_for_checkpoint(exchanged.note(), policy, world.genesis, exchanged.changes)
