"""An agreed policy for extra cosigners is derived from the ledger and the validators."""

from types import SimpleNamespace

from comity._ledger.errors import Misuse
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.finality.agreed_policy import AgreedPolicyReader
from tests.support.contracts.extra_cosigners import further, in_force
from tests.support.contracts.governing import Governed, contract
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.agreed_cosigners import DEMANDED


def test_a_partly_written_block_causes_no_error() -> None:
    """It is written by another thread: the state may be ahead of the list of blocks."""
    ledger = Governed.begin()
    ledger.agree("kz/versions", contract("governance", 1, 3))
    in_force(ledger, "kz/versions")
    ledger.agree("kz/further", further(DEMANDED))
    height = in_force(ledger, "kz/further")
    members, there = parse_policy(ToyChain().policy()), []

    def block(asked_for: int) -> SimpleNamespace:
        if not there:
            raise Misuse(f"no such block: expected 1 to {height - 1}, got {asked_for}")
        return SimpleNamespace(first=70)

    asked = AgreedPolicyReader(SimpleNamespace(state=ledger.state, block=block), lambda: members)  # type: ignore[arg-type]
    assert asked() == members
    there.append(height)
    assert asked() != members
    assert asked.from_size == 71


def test_the_policy_changes_at_the_agreed_height() -> None:
    ledger = Governed.begin()
    ledger.agree("kz/versions", contract("governance", 1, 3))
    in_force(ledger, "kz/versions")
    members = parse_policy(ToyChain().policy())
    chain = SimpleNamespace(state=ledger.state, block=lambda height: SimpleNamespace(first=height * 10))
    asked = AgreedPolicyReader(chain, lambda: members)  # type: ignore[arg-type]
    assert asked() == members

    ledger.agree("kz/further", further(DEMANDED))
    assert asked() == members
    height = in_force(ledger, "kz/further")
    agreed = asked()
    assert [each.name for each in agreed.witnesses[len(members.witnesses) :]] == ["kz-kgd-1-gost", "cn-gacc-1-sm2"]
    assert not agreed.quorum_met_by(each.name for each in members.witnesses)
    assert asked.from_size == height * 10 + 1

    ledger.agree("kz/none", further(None, DEMANDED))
    in_force(ledger, "kz/none")
    assert (asked(), asked.from_size) == (members, 0)
