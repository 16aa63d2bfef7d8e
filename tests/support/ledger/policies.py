"""Plain policies as of a genesis record."""

from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._nodes.validator.membership.member_policy import policy_of_members


def policy_text(genesis: Genesis, authority: str, *, majority: bool = False) -> str:
    """Return an authority's policy. Without `majority`, one validator of each side suffices, as on older ledgers."""
    voters = MembershipRegister.of_genesis(genesis).of(Role.VOTER)
    return policy_of_members(genesis, authority, voters, majority=majority)
