"""Fake rosters and keys for tests in which one authority is dishonest."""

import dataclasses
from types import SimpleNamespace
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Member, MembershipRegister, Role
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.roster import Roster
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.ledger.policies import policy_text

WORLD = MemoryValidators()
THIRD_KEY = Ed25519PrivateKey.from_private_bytes(bytes(range(32))).public_key().public_bytes_raw()


def wanting(each: str, genesis: Genesis = WORLD.genesis) -> Policy:
    text = policy_text(genesis, "kz-kgd")
    for country in ("kz", "cn"):
        text = text.replace(f"group {country} any ", f"group {country} {each} ")
    return parse_policy(text.encode())


class _Beginning:
    """A roster before any change."""

    def __init__(self) -> None:
        self.committed = MembershipRegister.of_genesis(WORLD.genesis)

    def voters(self) -> dict[str, Member]:
        return {member.name: member for member in self.committed.of(Role.VOTER)}

    def registers(self) -> list[MembershipRegister]:
        return [self.committed]


class _Members:
    """A roster after a change that made a third validator of the first authority a voter."""

    def __init__(self) -> None:
        genesis = MembershipRegister.of_genesis(WORLD.genesis)
        self.members = [*genesis.of(Role.VOTER)]
        third = dataclasses.replace(self.members[0], name="kz-kgd-3", cosigner_key=THIRD_KEY)
        self.members.append(third)
        self.committed = SimpleNamespace(number=1, of=lambda role: self.members)

    def voters(self) -> dict[str, Member]:
        return {member.name: member for member in self.members}

    def registers(self) -> list[Any]:
        return [self.committed]


def participation(
    file: Policy, roster: _Members | _Beginning | Roster | None = None, genesis: Genesis = WORLD.genesis
) -> MembershipView:
    config, identity = (
        SimpleNamespace(name="kz-kgd-9", authority="kz-kgd", peers=()),
        SimpleNamespace(genesis=genesis, policy=file, further_policy=file, majority=False),
    )
    keys = SimpleNamespace(known_to=lambda policy, authority: policy)
    return MembershipView(config, identity, roster or _Members(), keys)  # type: ignore[arg-type]
