"""The conditions under which the executor signs, each by itself."""

from types import SimpleNamespace

import pytest
from structlog.testing import capture_logs

from comity._ledger.keys.token import KeyUnavailable
from comity._nodes.validator.execution import executor
from tests.nodes.validator.execution.executor_support import WORLD, block, run


@pytest.mark.parametrize("check", ["_may_cosign", "_permits"])
def test_a_block_is_executed_but_not_signed_while_a_safety_check_objects(check, monkeypatch):
    node = WORLD.node()
    with monkeypatch.context() as patch:
        patch.setattr(node.execution, check, lambda *_: False)
        (executed,) = run(node, block(WORLD.enrol()))
        assert executed.checkpoint is not None
        assert (executed.signed, node.execution.sign_now(), node.execution.intent) == (None, None, None)
    assert node.execution.sign_now().checkpoint == executed.checkpoint


def test_a_new_validator_signs_the_genesis_record_once():
    execution = WORLD.node().execution
    assert execution.open_signature() is None
    signed = execution.sign_now()
    assert signed.checkpoint.size == 1
    assert (execution.open_signature(), execution.sign_now()) == (signed, None)


def test_the_loss_and_the_return_of_a_key_are_each_logged_once(monkeypatch):
    def unavailable(*_):
        raise KeyUnavailable("the token is absent")

    with capture_logs() as events:
        node = WORLD.node()
        with monkeypatch.context() as patch:
            key = WORLD.cosigners["kz-kgd-1"]
            patch.setattr(key, "signer", SimpleNamespace(material=key.signer.material, sign=unavailable))
            run(node, block(WORLD.enrol()))
            assert node.execution.sign_now() is None
        assert node.execution.sign_now() is not None
        run(node, block(WORLD.enrol()))
    assert [each["event"] for each in events] == ["key_unavailable", "key_back"]


def test_the_empty_entry_of_a_new_leader_is_not_reported_as_malformed():
    with capture_logs() as events:
        (executed,) = run(WORLD.node(), b"")
    assert (executed.block, events) == (None, [])


def test_the_keys_for_a_checkpoint_are_those_of_its_blocks_height_and_time():
    node = WORLD.node()
    (executed,) = run(node, block(WORLD.enrol(), after_ms=7))
    node.execution.keys = SimpleNamespace(log_keys_of_all_at=lambda height, time_ms: (height, time_ms))
    assert node.execution.log_keys_at(1) == (0, WORLD.time_ms)
    assert node.execution.log_keys_at(executed.checkpoint.size) == (1, WORLD.time_ms + 7)


def test_a_long_run_of_blocks_that_change_nothing_is_not_executed_again_after_a_restart(monkeypatch):
    monkeypatch.setattr(executor, "ADVANCE_EVERY", 2)
    node = WORLD.node()
    stored = []
    for _ in range(4):
        run(node, block(b"no statement"))
        stored.append(node.chain.applied)
    assert stored == [0, 2, 2, 4]
