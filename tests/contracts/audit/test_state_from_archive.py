"""The state that is rebuilt from an archive ends at the given size, and matches each block record."""

from dataclasses import replace
from unittest.mock import ANY, Mock

import pytest

from comity._contracts.audit.state_from_archive import ArchivedState
from comity._ledger.errors import Untrue
from comity._ledger.tlog.entry import BlockRecord
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.harnesses.memory_validators import MemoryValidators

WORLD = MemoryValidators()
STATEMENT = WORLD.enrol(name="first")


@pytest.fixture
def entries():
    node = WORLD.node()
    node.execution.execute(1, encode_block("kz-kgd-1", WORLD.time_ms, [STATEMENT.raw]), 0)
    return list(node.chain.entries(0, 3))


def test_only_the_entries_within_the_size_are_executed_and_observed(entries):
    observe = Mock()
    state = ArchivedState(observe)
    state.read([*entries, b"not read"], 3)
    observe.assert_called_once_with(1, ANY)
    assert STATEMENT.sub in {each.id for each in state.records("registry")}


def test_a_block_record_with_another_state_root_is_refused(entries):
    forged = replace(BlockRecord.decode(entries.pop()), state_root=bytes(32))
    with pytest.raises(Untrue, match="a state root that differs"):
        ArchivedState().read([*entries, forged.encode()], 3)
