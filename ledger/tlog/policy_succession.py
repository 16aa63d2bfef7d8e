"""Updates a policy to the current validators, by following the membership changes that both authorities signed.

A policy file names validators. Once all of them have been replaced, nothing new is final under the old file. The signed
membership changes lead to the new policy: each is signed by the registrars that the genesis record, or an earlier
change, names. So the genesis record must come from a trusted source, as the policy did. One from the server that sends
the changes proves nothing: anybody can write a record with the same validators and other registrars.

Guarantees: the new policy names the voters of one later membership, never a mixture of two. The number of each
authority's validators that must cosign never decreases, unless an authority has fewer validators than that; then it is
more than half of them. Log keys and third-party witnesses stay unchanged. A custom policy that does not match any
membership is refused, because its author's requirements for new members are unknown.

Replaced log keys are followed by `ledger.tlog.trust`, not here.
"""

from collections.abc import Sequence
from dataclasses import replace

from comity._ledger.errors import Untrue
from comity._ledger.tlog.cosignature import cosigner_verifier
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Member, MembershipRegister, Role
from comity._ledger.tlog.note import COSIGNATURE_V1, parse_note
from comity._ledger.tlog.policy import Group, Policy, Witness, format_policy, is_trust_file, parse_policy
from comity._ledger.tlog.signed_changes import verify_chain
from comity._ledger.tlog.trust import TrustFile, TrustPolicy
from comity._ledger.tlog.trust.history import FURTHER_COSIGNERS


def succeeding_policies(policy: bytes, genesis: Genesis, changes: Sequence[bytes]) -> list[bytes]:
    """Return the policy, followed by one for each later set of voters, ending with the current set.

    `genesis` must be as trusted as the policy. `changes` are the signed changes since genesis, from any source. Raises
    Malformed, or Untrue if the changes are invalid or the policy matches no membership (code `policy_of_its_own`).
    """
    if is_trust_file(policy):
        return [policy]  # it has its own chain of changes
    _, *later = policies_over(parse_policy(policy), verify_chain(genesis, changes))
    return [policy, *map(format_policy, later)]


def policies_over(policy: Policy, registers: Sequence[MembershipRegister]) -> list[Policy]:
    """Like `succeeding_policies`, for already verified memberships from genesis on."""
    named = {(each.name, each.key) for each in policy.witnesses if _is_validator(each)}
    at = next((at for at in reversed(range(len(registers))) if _voters(registers[at]).keys() == named), None)
    if at is None:
        raise Untrue(
            "policy_of_its_own",
            f"the policy names {', '.join(sorted(name for name, _ in named)) or 'nobody'}, who at no time "
            f"were the voters of {registers[0].origin}: expected a policy derived from its membership",
        )
    found = [policy]
    before = registers[at]
    for register in registers[at + 1 :]:
        if _voters(register).keys() != _voters(before).keys():
            found.append(_next_policy(found[-1], before, register))
            before = register
    return found


def policy_for_checkpoint(note: bytes, policy: bytes, genesis: Genesis, changes: Sequence[bytes]) -> bytes:
    """Return the policy if a checkpoint note is final under it, or else the newest successor under which it is final.

    Raises Malformed, or Untrue if there is no such policy or the changes are invalid.
    """
    parsed = parse_note(note)
    result = parse_policy(policy).check(parsed)
    if result.satisfied or result.log is None:
        result.check()  # a membership change never adds a log key
        return policy
    try:
        policies = succeeding_policies(policy, genesis, changes)
    except Untrue as error:
        if error.code == "policy_of_its_own":
            result.check()
        raise
    for each in reversed(policies):
        if parse_policy(each).check(parsed).satisfied:
            return each
    # Report the failure in terms of the current members; former members no longer sign.
    parse_policy(policies[-1]).check(parsed).check()
    return policy


def upgrade_to_trust_file(policy: bytes, offered: TrustFile) -> TrustFile:
    """Return a trust file with the steps of `offered` that requires what a policy requires. Raises Malformed, Untrue.

    A plain policy has no genesis record, so then `offered` must come from a trusted source, such as one's own
    validator.
    """
    parsed = parse_policy(policy)
    if isinstance(parsed, TrustPolicy):
        return parsed.trust.updated(offered)
    authority = offered.authority_of(log.key.public_key for log in parsed.logs)
    if authority is None:
        raise Untrue("other_network", "the policy names no log key that this network ever had")
    validators = {each.name for each in parsed.witnesses if _is_validator(each)}
    further = len(validators) < len(parsed.witnesses)
    if further and not offered.history.about(FURTHER_COSIGNERS):
        raise Untrue("policy_of_its_own", "the policy requires cosigners that the authorities have not agreed on")
    majority = any(group.threshold > 1 and validators.issuperset(group.members) for group in parsed.groups)
    return replace(offered, authority=authority, majority=majority, further=further)


def _is_validator(witness: Witness) -> bool:
    """Return whether a witness is a validator: third-party witnesses have a URL, and extra keys have other types."""
    return witness.url is None and witness.key.algorithm == COSIGNATURE_V1


def _voters(register: MembershipRegister) -> dict[tuple[str, object], Member]:
    """Return the voters by name and cosigner key, in the order in which policies list them."""
    members = (member for party in register.authorities for member in register.of(Role.VOTER, party))
    return {(each.name, cosigner_verifier(each.name, each.cosigner_key)): each for each in members}


def _next_policy(policy: Policy, before: MembershipRegister, after: MembershipRegister) -> Policy:
    groups = list(policy.groups)
    for party in after.authorities:
        old = {each.name for each in before.of(Role.VOTER, party)}
        new = tuple(each.name for each in after.of(Role.VOTER, party))
        at = next((at for at, group in enumerate(groups) if set(group.members) == old), None)
        if at is None:
            raise Untrue(
                "policy_of_its_own", f"the policy has no group that consists of exactly the validators of {party}"
            )
        wanted = groups[at].threshold
        if wanted > 1:
            wanted = max(len(new) // 2 + 1, min(wanted, len(new)))
        groups[at] = Group(groups[at].name, wanted, new)
    voters = _voters(after).values()
    witnesses = [Witness(each.name, cosigner_verifier(each.name, each.cosigner_key)) for each in voters]
    others = [each for each in policy.witnesses if not _is_validator(each)]
    return replace(policy, witnesses=(*witnesses, *others), groups=tuple(groups))
