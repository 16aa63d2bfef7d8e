"""Which staged data a validator installs at its start, which it keeps for later, and which it refuses."""

from unittest.mock import Mock

import pytest

from comity._ledger.chain.gap import Gap
from comity._ledger.chain.store_keys import GAP, HEAD, MERGE_MARKER, NOTE, numbered_key
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.overlay import OverlayStore
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.storage import install_snapshot
from comity._nodes.validator.storage.install_snapshot import (
    ADOPTED,
    INCREMENT,
    ORDER_BASE,
    REPLACED,
    STAGING,
    install_staged_snapshot,
)
from tests.support.harnesses.toy_chain import ToyChain


def install(folder, ledger, name=None, staged=None):
    """Install what is staged under a name. An error in the place of the store is raised when it is opened."""
    (folder / "ledger").mkdir()
    if name:
        (folder / STAGING / name).mkdir(parents=True)
    open_staged = Mock(side_effect=[staged] if name else [])
    return install_staged_snapshot(folder, lambda path: ledger if path.parent == folder else open_staged(), DataFiles())


def increment(writes):
    above = MemoryStore()
    OverlayStore(MemoryStore(), above).write(writes)
    return above


def test_no_store_is_created_where_nothing_is_staged(tmp_path):
    assert not install(tmp_path, MemoryStore())


def test_a_ledger_without_its_head_is_kept_for_the_next_download(tmp_path):
    assert not install(tmp_path, MemoryStore(), "ledger", increment({ORDER_BASE: b"base"}))


@pytest.mark.parametrize(("keys", "is_kept"), [([HEAD], True), ([ORDER_BASE], True), ([HEAD, ORDER_BASE], False)])
def test_an_increment_that_does_not_fit_is_discarded_only_once_it_is_complete(tmp_path, keys, is_kept):
    assert not install(tmp_path, MemoryStore(), INCREMENT, increment(dict.fromkeys(keys, b"x")))
    assert (tmp_path / STAGING / INCREMENT).exists() == is_kept


@pytest.mark.parametrize("staged", [MemoryStore, lambda: UnknownDurableState("torn")], ids=["empty", "torn"])
def test_the_loss_of_a_partly_merged_increment_prevents_the_start(tmp_path, staged):
    ledger = MemoryStore()
    ledger.write({MERGE_MARKER: b"base"})
    with pytest.raises(UnknownDurableState):
        install(tmp_path, ledger, INCREMENT, staged())


def test_a_snapshot_extends_only_a_ledger_of_its_genesis_that_is_no_longer(tmp_path):
    present = Mock(size=5, applied=1, root=b"root")
    assert not install_snapshot._extends(tmp_path, present, Mock(size=4, applied=2))
    with pytest.raises(UnknownDurableState, match="another log"):
        install_snapshot._extends(tmp_path, present, Mock(size=6, applied=2, root_at=lambda _: b"root"))


def test_a_snapshot_with_a_gap_replaces_a_ledger_that_has_only_its_genesis(tmp_path):
    toy = ToyChain()
    present = toy.store.view()
    toy.grow(1)
    toy.store.write({ORDER_BASE: b"base", GAP: Gap(0, 0).encode()})
    assert install(tmp_path, present, "ledger", toy.store)


def test_final_notes_are_carried_over_in_limited_batches(tmp_path, monkeypatch):
    monkeypatch.setattr(install_snapshot, "COPIED_NOTES", 2)
    old = MemoryStore()
    old.write({numbered_key(NOTE, size): b"note" for size in range(5)})
    staged = Mock(wraps=ToyChain().store)
    staged.write({ORDER_BASE: b"base"})
    assert install(tmp_path, old, "ledger", staged)
    assert max(len(each.args[0]) for each in staged.write.call_args_list) == 2


def test_the_remains_of_an_earlier_ledger_do_not_block_the_swap(tmp_path):
    (tmp_path / REPLACED / "remains").mkdir(parents=True)
    (tmp_path / STAGING).mkdir()
    (tmp_path / STAGING / ADOPTED).touch()
    assert install(tmp_path, None, "ledger")
    assert [each.name for each in tmp_path.iterdir()] == ["ledger"]
