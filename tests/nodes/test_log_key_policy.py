"""The policy file for a new log key preserves the requirements of the previous file."""

from types import SimpleNamespace

import pytest

from comity._ledger.tlog.agreed_cosigners import parse_agreed, with_agreed
from comity._ledger.tlog.policy import format_policy, parse_policy
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.registrar.log_key_policy import UnprovenPolicy, policy_of_decisions
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.ledger.agreed_cosigners import DEMANDED
from tests.support.ledger.policies import policy_text

WORLD = MemoryValidators()
KZ = "kz-kgd"


@pytest.fixture(autouse=True)
def _no_wait_for_the_key_history(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.client.following.HISTORY_WAIT_S", 0)


def gateway() -> SimpleNamespace:
    key = {"authority": KZ, "kind": "log_key", "waiting": False, "proposal": None}
    value = WORLD.log_keys[KZ].public_key.hex()
    return SimpleNamespace(
        trust_file=TrustFile(WORLD.genesis, KZ).encode,
        membership=lambda: {"changes": []},
        governance=lambda: {"keys": [{**key, "value": value}]},
    )


@pytest.mark.parametrize(("before", "wanted"), [("any", 1), ("2", 2)])
def test_the_new_file_requires_as_many_cosigners_per_side_as_the_old_one(before: str, wanted: int) -> None:
    known = policy_text(WORLD.genesis, KZ)
    for country in ("kz", "cn"):
        known = known.replace(f"group {country} any ", f"group {country} {before} ")
    text = policy_of_decisions(gateway(), WORLD.genesis.encode(), known.encode(), KZ)
    thresholds = {group.name: group.threshold for group in parse_policy(text.encode()).groups}
    assert thresholds == {"kz": wanted, "cn": wanted, "both": 2}


def test_a_gateway_that_shows_no_approval_is_not_trusted() -> None:
    shown = gateway()
    (key,) = shown.governance()["keys"]
    changed = {**key, "value": "00" * 32, "proposal": "kz-kgd/1"}
    shown.governance = lambda: {"keys": [changed]}
    shown.proposal = lambda _: {"record": {"state": "in_force", "approvals": []}}
    before = policy_text(WORLD.genesis, KZ).encode()
    with pytest.raises(UnprovenPolicy, match="shows no statement that approves it"):
        policy_of_decisions(shown, WORLD.genesis.encode(), before, KZ)


def by_law() -> bytes:
    """A file that demands further cosigners, as `--further` writes it."""
    return format_policy(with_agreed(parse_policy(policy_text(WORLD.genesis, KZ).encode()), parse_agreed(DEMANDED)))


def test_extra_cosigners_do_not_raise_the_number_of_required_validators() -> None:
    text = policy_of_decisions(gateway(), WORLD.genesis.encode(), by_law(), KZ)
    assert text == policy_text(WORLD.genesis, KZ)


def test_a_file_that_requires_extra_cosigners_gets_proofs_with_them() -> None:
    asked: list[bool] = []

    def proof(statement_id: str, *, wait_s: float, further: bool) -> bytes:
        asked.append(further)
        return b"no proof"

    shown = gateway()
    (key,) = shown.governance()["keys"]
    shown.governance = lambda: {"keys": [{**key, "value": "00" * 32, "proposal": "kz-kgd/1"}]}
    shown.proposal = lambda _: {"record": {"state": "in_force", "approvals": [{"statement": "00" * 32}]}}
    shown.statement = lambda _: SimpleNamespace(raw=b"")
    shown.proof = proof
    for known, demands in ((by_law(), True), (policy_text(WORLD.genesis, KZ).encode(), False)):
        with pytest.raises(UnprovenPolicy, match="not proved by the old policy") as refused:
            policy_of_decisions(shown, WORLD.genesis.encode(), known, KZ)
        assert ("without extra cosigners" in str(refused.value)) is demands
    assert asked == [True, False]


def test_pending_extra_cosigners_are_distinguished_from_none() -> None:
    shown = gateway()
    keys = shown.governance()["keys"]
    approved = {"id": "kz-kgd/1", "topics": ["further_cosigners"], "effect_height": 12}
    before = policy_text(WORLD.genesis, KZ).encode()
    for waiting, why in (([approved], "take effect at height 12"), ([], "omit --further")):
        shown.governance = lambda: {"keys": keys, "further_cosigners": None, "approved": waiting}  # noqa: B023
        with pytest.raises(UnprovenPolicy, match=why):
            policy_of_decisions(shown, WORLD.genesis.encode(), before, KZ, further=True)
