"""Derives the verification policy from the current members."""

from collections.abc import Iterable

from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Member
from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, VerifierKey, format_vkey
from comity._ledger.tlog.policy import Policy, Witness
from comity._nodes.config import ConfigError


def policy_of_members(
    genesis: Genesis,
    authority: str,
    voters: Iterable[Member],
    log_key: bytes | None = None,
    *,
    majority: bool = False,
) -> str:
    """Return the policy text for an authority's verifiers: its own log key, and cosignatures from every authority.

    `log_key` is the current key, if it has replaced the one in the genesis record. With `majority`, more than half of
    each authority's validators must cosign instead of any one
    (docs/contribute/design.md#how-many-validators-must-cosign).
    """
    lines = [
        f"log {format_vkey(VerifierKey(genesis.origin, ED25519, log_key or member.log_key))}"
        for member in genesis.authorities
        if member.name == authority
    ]
    if not lines:
        raise ConfigError(f"{authority!r} is not an authority of the genesis record")
    of = list(voters)
    validators = [member for party in genesis.authorities for member in of if member.party == party.name]
    for validator in validators:
        key = format_vkey(VerifierKey(validator.name, COSIGNATURE_V1, validator.cosigner_key))
        lines.append(f"witness {validator.name} {key}")
    groups = [member.country.lower() for member in genesis.authorities]
    for group, member in zip(groups, genesis.authorities, strict=True):
        names = [validator.name for validator in validators if validator.party == member.name]
        lines.append(f"group {group} {len(names) // 2 + 1 if majority else 'any'} {' '.join(names)}")
    lines.append(f"group both all {' '.join(groups)}")
    lines.append("quorum both")
    return "\n".join(lines) + "\n"


def requires_several_cosigners(policy: Policy) -> bool:
    """Return whether a policy requires cosignatures from more than one validator of some authority."""
    validators = {witness.name for witness in policy.witnesses}.difference(
        witness.name for witness in extra_cosigners(policy)
    )
    return any(group.threshold > 1 and validators.issuperset(group.members) for group in policy.groups)


def extra_cosigners(policy: Policy) -> tuple[Witness, ...]:
    """Return a policy's extra cosigners: external witnesses, which have a URL, and keys of other algorithms."""
    return tuple(each for each in policy.witnesses if each.url is not None or each.key.algorithm != COSIGNATURE_V1)
