"""A validator starts again only on the stores that it left. The folders are real, and the stores are in memory."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._consensus import Membership
from comity._ledger import cbor
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.finality.cosigning import INTENT_KEY
from comity._nodes.validator.indexes.block_indexes import open_all_indexes
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.roster import configuration_of
from comity._nodes.validator.ordering.raft_store import membership_to_bytes
from comity._nodes.validator.storage.install_snapshot import ORDER_BASE, RaftLogBase, install_raft_log_base
from comity._nodes.validator.storage.open_stores import FIRST_START, RESTORED, open_stores
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord
from tests.nodes.validator.membership.roster_support import Log, after

LOG = Log()
VOTERS = Membership(configuration_of(LOG.register))


class Machine:
    files = DataFiles()

    def __init__(self, folder):
        self.folder = folder
        self.stores = {}
        (folder / FIRST_START).touch()
        self.first = self.start()

    def open_store(self, path):
        path.mkdir(exist_ok=True)
        return self.stores.setdefault(path.name, MemoryStore())

    def lose(self, name, *, with_folder=True):
        del self.stores[name]
        if with_folder:
            (self.folder / name).rmdir()

    def start(self, genesis=LOG.genesis, notes=()):
        identity = SimpleNamespace(genesis=genesis, network=bytes(32), membership=VOTERS, notes=notes)
        return open_stores(
            SimpleNamespace(data=self.folder, name="kz-kgd-1"), identity, self, open_indexes=open_all_indexes
        )

    def assert_refused(self, reason, **identity):
        with pytest.raises(UnknownDurableState, match=reason):
            self.start(**identity)


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


def test_a_restart_finds_what_was_signed(machine):
    intent = LOG.world.cosigner("kz-kgd-1").intend(Checkpoint(LOG.genesis.origin, 1, bytes(32)), 5)
    machine.first.ledger.write({INTENT_KEY: intent.encode()})
    assert machine.start().intent == intent


@pytest.mark.parametrize("with_folder", [True, False])
@pytest.mark.parametrize(("name", "advice"), [("ledger", "storage repair"), ("order", "storage check")])
def test_a_lost_store_is_not_replaced_by_an_empty_one(machine, name, advice, with_folder):
    machine.first.order.put_watermark(WatermarkRecord(5).encode())
    machine.lose(name, with_folder=with_folder)
    machine.assert_refused(f"has no {name}.*{advice}")


def test_an_empty_folder_suggests_a_missing_disk(machine):
    machine.lose("ledger")
    machine.lose("order")
    machine.assert_refused("is its disk mounted")


def test_a_ledger_that_a_repair_has_set_aside_begins_anew(machine):
    machine.first.order.put_watermark(WatermarkRecord(5, floor=5).encode())
    machine.lose("ledger")
    assert machine.start().chain.size == 1


def test_a_folder_that_was_found_to_be_an_older_copy_never_starts(machine):
    (machine.folder / ROLLBACK_MARKER).write_text("an older copy")
    machine.assert_refused("an older copy")


def test_the_ledger_of_another_network_is_refused(machine):
    machine.assert_refused("another genesis record", genesis=replace(LOG.genesis, time_ms=1))


def test_a_raft_log_that_ends_before_the_ledger_is_refused(machine):
    machine.first.chain.advance(3)
    machine.assert_refused("the Raft log ends at 0")


def test_a_restored_ledger_needs_a_snapshot(machine):
    assert not machine.first.behind
    machine.first.ledger.write({RESTORED: b"note"})
    assert machine.start().behind


def test_the_raft_log_and_the_membership_follow_an_installed_snapshot(machine):
    change = LOG.change(LOG.add())
    members = membership_to_bytes(Membership(configuration_of(after(LOG, change))), 1)
    machine.first.ledger.write({ORDER_BASE: RaftLogBase(7, 1, members).encode()})
    stores = machine.start(notes=[change.authorisation])
    assert stores.base == 7
    assert stores.roster.committed.number == 1
    assert stores.behind
    assert not install_raft_log_base(stores.order, RaftLogBase(3, 1, members), VOTERS)


def test_a_small_record_that_is_no_map_is_damage():
    with pytest.raises(UnknownDurableState, match="wrong shape"):
        RaftLogBase.decode(cbor.encode([]))
