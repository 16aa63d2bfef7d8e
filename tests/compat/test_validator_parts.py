"""Components that took the whole validator in release 0.2.0 still accept it, and behave like the validator's own."""

from __future__ import annotations

import asyncio
import importlib
import inspect

import pytest
from comity.nodes.config import load_validator_config
from comity.nodes.membership.identity import load_identity
from comity.nodes.proto import peer_pb2
from comity.nodes.validator import Validator

from tests.support.harnesses.validator_processes import make_network


def released(target):
    module, _, name = target.partition(":")
    return getattr(importlib.import_module(f"comity.nodes.{module}"), name)


@pytest.fixture
async def validator(tmp_path):
    make_network(tmp_path / "n")
    config = load_validator_config(tmp_path / "n" / "validators" / "kz-kgd-1" / "validator.toml")
    validator = Validator(config, load_identity(config))
    yield validator
    validator.stores.ledger.close()


async def test_a_status_report_follows_the_validator_that_it_was_given(validator, monkeypatch):
    now_ms = validator.clock.now_ms()
    monkeypatch.setattr(type(validator.environment.clock), "now_ms", lambda _: now_ms)
    report = released("monitoring.status:StatusReport")(validator=validator)
    assert report.status() == validator.report.status()
    validator.halt("a test")
    assert report.readiness() == validator.report.readiness() == (False, "halted: a test")


async def test_peer_messages_reach_the_components_of_the_validator(validator):
    messages = released("peer_messages:PeerMessages")(validator, lambda error, part: pytest.fail(str(error)))
    messages.deliver("cn-gacc-1", peer_pb2.Envelope())
    assert validator.versions.unknown == {"cn-gacc-1": 1}


async def test_membership_changes_update_the_components_of_the_validator(validator, monkeypatch):
    changes = released("membership.changes:Changes")(
        validator, validator.roster, validator.participation, on_removed=pytest.fail
    )
    assert changes.report() == validator.changes.report()
    passive = []
    monkeypatch.setattr(validator.ordering, "set_passive", lambda **given: passive.append(given["passive"]))
    changes.take_effect()
    validator.halted = "a test"
    changes.take_effect()
    assert passive == [False, True]


async def test_components_that_are_built_without_their_safety_checks_allow_everything_as_they_did(validator):
    proofs = released("finality.proof_service:ProofService")(validator.chain, None, None)
    assert proofs._is_current(b"any note")
    arguments = (validator.chain, validator.checks, None, validator.rejections, validator.metrics, None)
    traces = object()
    submissions = released("intake.submissions:SubmissionHandler")(*arguments, traces)
    assert submissions._traces is traces
    confirmed = asyncio.get_running_loop().create_future()
    submissions._freshness.ask(confirmed.set_result)
    assert await confirmed is None


@pytest.mark.parametrize(
    ("target", "checks"),
    [
        ("execution.executor:BlockProcessor", ("may_cosign", "permits", "clock_doubt")),
        ("intake.submissions:SubmissionHandler", ("confirm",)),
        ("finality.proof_service:ProofService", ("is_current",)),
    ],
)
def test_only_the_released_form_of_a_constructor_has_defaults_for_safety_checks(target, checks):
    parameters = inspect.signature(released(target)).parameters
    assert [name for name in checks if parameters[name].default is not inspect.Parameter.empty] == []
