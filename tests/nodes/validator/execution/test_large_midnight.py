"""A block is written whole, however much falls due in it."""

import os
import shutil
from contextlib import closing
from types import SimpleNamespace

import pytest

from comity._contracts.catalogue import read_record
from comity._ledger.chain.chain import Chain
from comity._ledger.store import interface
from comity._nodes.validator.execution import executor as execution
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.storage.checksummed_stores import ACKNOWLEDGED, open_checksummed
from tests.support.harnesses.memory_validators import HandClock
from tests.support.ledger.leveldb import newest_log
from tests.support.load.metered_executor import LONG_GOODS, MeteredExecutor, certificate


@pytest.fixture(scope="module")
def ledger(tmp_path_factory):
    """A store whose log has only the block in which twenty certificates expired."""
    folder = tmp_path_factory.mktemp("midnight")
    with closing(MeteredExecutor(folder)) as executor, pytest.MonkeyPatch.context() as patch:
        executor.accept([executor.sign(*certificate(each, goods=LONG_GOODS)) for each in range(20)])
        executor.store.flush()
        patch.setattr(execution, "MAX_CHANGES_BYTES", 100_000)
        patch.setattr(interface, "MAX_BATCH_BYTES", 200_000)
        executor.now_ms += 100 * 86_400_000
        executor.accept([])
    return folder / "ledger"


@pytest.mark.parametrize(("written_percent", "state"), [(1, "valid"), (50, "valid"), (99, "valid"), (100, "expired")])
def test_a_crash_leaves_all_deadlines_of_an_oversized_block_fired_or_none(ledger, tmp_path, written_percent, state):
    crashed = shutil.copytree(ledger, tmp_path / "ledger", ignore=shutil.ignore_patterns(ACKNOWLEDGED))
    log = newest_log(crashed)
    os.truncate(log, log.stat().st_size * written_percent // 100)
    with closing(open_checksummed(crashed)) as store:
        records = Chain.open(store, thorough=True).state.items()
        states = [read_record("document", raw)[1].state for key, raw in records if key.startswith("document/")]
    assert states == [state] * 20


@pytest.mark.parametrize(("due_ms", "is_on_event_loop"), [(None, True), (60_000, True), (1_000, False), (0, False)])
def test_a_block_in_which_deadlines_may_fire_does_not_hold_up_the_heartbeats(due_ms, is_on_event_loop):
    processor = SimpleNamespace(next_due_ms=due_ms)
    checks = SimpleNamespace(idle=lambda: True)
    unused = dict.fromkeys(("thread", "absorb", "halt", "halted", "hand_over"))
    applying = ApplyLoop(None, processor, checks, clock=HandClock(0), quick_max_bytes=1024, **unused)
    assert applying._is_quick([(1, b"")]) == is_on_event_loop


def test_a_deadline_fires_in_an_empty_block_even_if_it_alone_exceeds_the_limit(tmp_path, monkeypatch):
    with closing(MeteredExecutor(tmp_path)) as executor:
        executor.accept([executor.sign(*certificate(0))])
        height = executor.chain.height
        monkeypatch.setattr(execution, "MAX_CHANGES_BYTES", 1)
        monkeypatch.setattr(execution, "needs_idle_block", lambda *_: False)
        executor.now_ms += 100 * 86_400_000
        executor.accept([])
        assert executor.chain.height == height + 1
