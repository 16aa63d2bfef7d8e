"""What the components of a validator tell each other. The validator is real but not started."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import ANY, Mock

import pytest

from comity._consensus import Entry, EntryType
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.store.interface import MemoryStore
from comity._nodes.config import load_validator_config
from comity._nodes.validator import components
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.execution.executor import BLOCK_FULL, Accepted, Rejected
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import ValidatorIdentity, load_identity
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.storage.open_stores import FIRST_START
from tests.support.harnesses.validator_processes import make_network

PEER = "cn-gacc-1"


class MemoryEnvironment(Environment):
    def open_store(self, path):
        return MemoryStore()


@pytest.fixture(scope="module")
def build(tmp_path_factory):
    folder = tmp_path_factory.mktemp("components") / "network"
    make_network(folder)
    config = load_validator_config(folder / "validators" / "kz-kgd-1" / "validator.toml")
    identity = load_identity(config)

    def build(leader_side=None):
        (config.data / FIRST_START).touch()
        line = replace(config.line, leader=leader_side)
        return Validator(replace(config, line=line), identity, environment=MemoryEnvironment())

    return build


@pytest.fixture
async def validator(build):
    return build()


@pytest.fixture
def observed(validator):
    """A validator in which the recipients of an executed block only record their calls."""
    for name in ("report", "finality", "keys_in_force", "changes", "publishing", "traces", "proposals"):
        setattr(validator, name, Mock())
    for name in ("rejections", "budgets", "checks", "concluding", "following", "final_state"):
        setattr(validator, name, Mock())
    return validator


async def test_the_clock_of_a_real_machine_is_compared_with_its_uptime(build, monkeypatch):
    monkeypatch.setattr(components, "LedgerClock", Mock(wraps=components.LedgerClock))
    build()
    components.LedgerClock.assert_called_once_with(ANY, ANY, components.uptime_s)


async def test_the_event_loop_never_waits_for_a_hardware_token(build, monkeypatch):
    monkeypatch.setattr(ValidatorIdentity, "signs_with_hardware", True)
    assert not build().applying._is_quick([(1, b"block")])


async def test_statements_are_traced_if_a_tracer_is_configured(build, monkeypatch):
    monkeypatch.setattr(components, "tracer_of", Mock())
    assert build().traces is not None


async def test_proofs_can_have_the_extra_cosignatures_that_are_collected(build, monkeypatch):
    monkeypatch.setattr(components, "make_extra_cosignature_exchange", Mock())
    monkeypatch.setattr(components, "ProofService", Mock())
    collector = build().further.further
    assert collector in components.ProofService.call_args.args


async def test_finality_resumes_from_the_stored_checkpoint(validator, monkeypatch):
    monkeypatch.setattr(components, "FinalityTracker", Mock(return_value=validator.finality))
    monkeypatch.setattr(type(validator.chain), "latest_final", (1, b"note"))
    validator.participation.policy_of_note = lambda note: validator.participation.policy()
    validator._assemble_finality()
    components.FinalityTracker.assert_called_once_with(ANY, ANY, b"note", ANY)


def test_a_block_is_due_at_once_if_the_end_of_a_period_waits_for_one(validator):
    validator._ends.awaits_block = lambda: True
    assert validator.proposals._due_ms() == 0


@pytest.mark.parametrize(
    ("distant", "source"), [((), "leader"), (("leader",), "other"), (("leader", "other"), "leader")]
)
def test_a_snapshot_comes_from_the_leader_unless_another_peer_is_nearer(validator, distant, source):
    validator.transport.links = lambda: {name: SimpleNamespace(distant=name in distant) for name in ("other", "leader")}
    assert validator._snapshot_source("leader") == source


@pytest.mark.parametrize(
    ("gap", "wants_snapshot", "lacks"), [(None, False, False), ("gap", False, True), (None, True, True)]
)
def test_a_validator_admits_that_it_lacks_entries(validator, gap, wants_snapshot, lacks):
    validator.chain = SimpleNamespace(_gap=gap)
    validator.snapshots.catch_up = SimpleNamespace(wanted=wants_snapshot)
    assert validator.changes.lacks_entries() == lacks


@pytest.mark.parametrize(
    ("side", "is_fit", "claimed"), [("kz-kgd", True, "kz-kgd"), ("kz-kgd", False, ""), (None, True, "")]
)
async def test_only_a_validator_that_is_fit_to_lead_asks_for_its_configured_side(build, side, is_fit, claimed):
    validator = build(side)
    validator.report.is_fit_to_lead = lambda: is_fit
    assert validator._leader_side() == claimed


@pytest.mark.parametrize(
    ("data", "growth"),
    [(b"", 0), (b"junk", 1), (encode_block(PEER, 1, [b"a", b"b"]), 3)],
    ids=["empty", "junk", "block"],
)
def test_an_appended_entry_raises_the_signing_ceiling_by_all_that_it_can_add(observed, data, growth):
    observed.signing_watermark = Mock()
    observed._appended([Entry(1, 1, EntryType.NORMAL, data)])
    observed.signing_watermark.appended.assert_called_once_with(1, growth)


def test_an_entry_without_a_block_is_passed_to_nobody(observed):
    observed._on_executed([Mock(block=None)])
    assert observed.proposals.mock_calls == []


def test_a_block_that_extends_the_ledger_is_announced_before_it_is_final(observed):
    executed = Mock(results=())
    observed.concluding.conclude.return_value = False
    observed._on_executed([executed])
    observed.finality.executed.assert_called_once_with(executed.checkpoint, ANY)
    observed.publishing.publish.assert_called_once_with(executed.signed)
    observed.traces.executed.assert_called_once_with(executed)
    observed.following.changed.assert_called_once()


@pytest.mark.parametrize("have_changed", [True, False])
def test_changed_keys_take_effect_with_their_block(observed, have_changed):
    observed.keys_in_force.follow.return_value = have_changed
    observed._on_executed([Mock(results=())])
    assert observed.changes.take_effect.called == have_changed


@pytest.mark.parametrize(
    ("result", "rejected_at", "charged"),
    [
        (Accepted(1, 1, 1, duplicate=False), None, ["budgets"]),
        (Accepted(1, 1, 1, duplicate=True), None, []),
        (Rejected(Outcome.CTI_REUSED, None), 7, ["rejections"]),
        (BLOCK_FULL, 7, []),
    ],
)
def test_an_issuer_pays_for_neither_a_repeat_nor_a_full_block(observed, result, rejected_at, charged):
    observed._on_executed([Mock(index=7, checkpoint=None, results=[(b"raw", result)])])
    observed.proposals.executed.assert_called_once_with(b"raw", result, rejected_at)
    assert [name for name in ("budgets", "rejections") if getattr(observed, name).charge.called] == charged


def test_a_trace_ends_when_its_block_is_final(observed):
    observed._became_final(5)
    observed.traces.final.assert_called_once_with(5)


def test_a_halted_validator_confirms_no_read(validator):
    assert validator._why_reads_unavailable() is None
    validator.halted = "a fault"
    assert validator._why_reads_unavailable() == "this validator has halted"


@pytest.mark.parametrize(
    ("halted", "orders", "is_passive"), [(None, True, False), ("a fault", True, True), (None, False, True)]
)
def test_a_new_membership_activates_only_a_sound_validator_that_may_order(validator, halted, orders, is_passive):
    validator.halted = halted
    validator.participation.orders = lambda: orders
    validator.ordering.set_passive = Mock()
    validator._apply_membership()
    validator.ordering.set_passive.assert_called_once_with(passive=is_passive)


def test_an_authority_without_a_connected_validator_is_missing(validator):
    assert validator.reachable() == {"kz-kgd-1"}
    assert validator.missing_authorities() == ("cn-gacc",)


def test_a_validator_lacks_entries_until_it_has_indexed_them(validator):
    validator.stores = Mock(log_index=Mock(is_rebuilding=True))
    assert validator.changes.lacks_entries()
