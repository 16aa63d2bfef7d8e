"""A validator executes governed changes: parameters, a registrar's key, a contract and a CA.

One node has the current program. Another runs an earlier release that lacks a contract version, and must halt before
the activation block without writing or signing anything. The archive is then audited under the rules of each height.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.audit.replay import ContractReplay
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.releases import upcoming_unsupported_versions
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.audit.run import audit_archive
from comity._nodes.validator.execution.executor import Accepted, ExecutionHalted, Rejected
from tests.nodes.governed_execution_support import KZ, GovernedValidator, _archive
from tests.support.harnesses.memory_validators import MemoryValidator
from tests.support.ledger.policies import policy_text


@pytest.fixture
def governed() -> GovernedValidator:
    return GovernedValidator()


def test_the_new_version_decides_from_its_height_on_and_not_before(governed: GovernedValidator) -> None:
    governed.upgrade()
    before = governed.block(governed.rotation())
    assert isinstance(before.results[0][1], Rejected)  # the height is reached as this block begins
    assert before.results[0][1].outcome.fact == "registrar_key_is_governed"
    assert before.height == 3


def test_the_old_version_applies_until_the_activation_block(governed: GovernedValidator) -> None:
    governed.must(KZ, "governance.propose", "kz-kgd/1", {"title": "t", "changes": [_lapse(1_800, 60)]})
    assert isinstance(governed.block(governed.rotation()).results[0][1], Accepted)


@contextmanager
def earlier_program() -> Iterator[None]:
    """One that lacks the version. The catalogue is put back in its order, which the generated pages follow."""
    catalogue = dict(CONTRACTS)
    del CONTRACTS["registry", 2]
    try:
        yield
    finally:
        CONTRACTS.clear()
        CONTRACTS.update(catalogue)


def test_a_program_without_the_version_halts_before_the_block_and_resumes_after_an_upgrade(
    governed: GovernedValidator,
) -> None:
    governed.upgrade()
    governed.enrol()
    old = governed.world.node("kz-kgd-2")
    with earlier_program():
        for index, payload in enumerate(governed.order[:2], 1):
            old.execution.execute(index, payload, 0)
        assert [each.release for each in upcoming_unsupported_versions(old.chain.state)] == ["2.0.0"]
        before = old.whole()
        with pytest.raises(ExecutionHalted, match=r"registry version 2 is in force.*install release 2\.0\.0"):
            old.execution.execute(3, governed.order[2], 0)
        assert old.whole() == before
    again = MemoryValidator(governed.world, "kz-kgd-2", old.store, old.clock)
    again.execution.execute(3, governed.order[2], 0)
    assert (again.chain.size, again.chain.root) == (governed.node.chain.size, governed.node.chain.root)


def test_a_block_with_only_an_activation_is_on_the_log(governed: GovernedValidator) -> None:
    governed.agree("kz-kgd/1", _lapse(1_800, 60))
    size = governed.node.chain.size
    executed = governed.block()
    assert (executed.height, governed.node.chain.size) == (3, size + 1)
    assert governed.block().checkpoint is None


def _lapse(present: int, to: int) -> dict[str, Any]:
    return {"parameter": {"name": "offer_lapse_s", "from": present, "to": to}}


def test_an_archive_that_spans_every_kind_of_change_is_audited_under_the_rules_of_each_height(
    governed: GovernedValidator, tmp_path: Path
) -> None:
    assert isinstance(governed.block(governed.rotation()).results[0][1], Accepted)  # version 1 allows it
    governed.agree("kz-kgd/1", _lapse(1_800, 60), {"ca": _ca(governed)})
    governed.upgrade()
    governed.enrol()
    new, old = PrivateKey.generate(EDDSA), governed.keys[KZ]
    change = {"authority": "kz-kgd", "from": old.public.kid, "key": new.public.cose_key}
    governed.agree("kz-kgd/key", {"registrar_key": change})
    governed.enrol_with(old, refused=True)
    governed.keys[KZ] = new
    governed.enrol_with(new, refused=False)
    governed.agree("kz-kgd/2", _lapse(60, 90))
    governed.block()
    directory = _archive(governed, tmp_path)
    policy = policy_text(governed.world.genesis, "kz-kgd").encode()
    report = audit_archive(directory, policy, ContractReplay())
    assert report.holds, str(report)
    with earlier_program():
        told = audit_archive(directory, policy, ContractReplay())
    assert not told.holds
    assert "install release 2.0.0" in str(told)


def _ca(governed: GovernedValidator) -> dict[str, Any]:
    present = governed.world.genesis.authorities[1].ca_sha256
    return {"authority": "cn-gacc", "from": present, "to": bytes(32), "overlap_s": 3_600}
