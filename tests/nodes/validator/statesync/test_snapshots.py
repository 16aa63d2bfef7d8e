"""What a validator's snapshot service hands to its parts, and which membership it accepts."""

from unittest.mock import AsyncMock, Mock

import pytest

from comity._consensus import Configuration
from comity._consensus.quorum import Membership
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.merkle import leaf_hash
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.note import Note, format_note
from comity._nodes.validator.indexes.block_indexes import open_without_lists
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.ordering.raft_store import membership_to_bytes
from comity._nodes.validator.statesync import snapshots
from comity._nodes.validator.statesync.restore_archive import _LedgerRebuilder, verify_by_reexecution
from comity._nodes.validator.storage.install_snapshot import STAGING
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.nodes.validator.membership.roster_support import Log

LOG = Log()


@pytest.fixture
def service(tmp_path):
    node = LOG.world.node()
    config = Mock(data=tmp_path, authority="kz-kgd", tuning=Mock(order_tail_entries=10))
    config.name = "kz-kgd-1"
    stores = Mock(ledger=node.store, chain=node.chain, roster=Roster(LOG.genesis, MemoryStore()), base=7)
    stores.order.first_index.return_value = 1
    environment = Mock(files=DataFiles(), open_staging=lambda path: path.mkdir() or MemoryStore())
    unused = dict.fromkeys(("order_record", "fetch", "policies", "halt", "index_keys"))
    return snapshots.SnapshotService(
        config,
        Mock(genesis=LOG.genesis),
        stores,
        environment,
        peers=lambda: ["cn-gacc-1", "kz-kgd-2"],
        party_of=lambda name: name[:-2],
        open_indexes=open_without_lists,
        **unused,
    )


def test_only_our_own_authority_can_corroborate_a_position(service):
    assert service.corroboration._colleagues() == ["kz-kgd-2"]


def test_an_ordinary_validator_may_fetch_increments_and_summaries(service):
    assert service.catch_up._own_store is not None
    assert service.catch_up._summaries is not None


@pytest.mark.parametrize(("changes", "error"), [(0, Untrue), (1, PeerFailed)])
def test_a_snapshot_cannot_bring_a_membership_that_nobody_signed(service, changes, error):
    with pytest.raises(error):
        service._decode_membership(membership_to_bytes(Membership(Configuration({"cn-gacc-1": "cn-gacc"})), changes))


def test_the_raft_log_is_compacted_up_to_the_pinned_state(service):
    service._tail.compactable_index = lambda _: 9
    service._held.refresh = lambda: 5
    assert service.compactable() == 5


async def test_a_validator_that_starts_behind_its_raft_log_wants_a_snapshot(service):
    service.catch_up.run = AsyncMock()
    await service.run()
    assert service.catch_up.wanted


def test_a_re_execution_does_not_build_on_an_earlier_one(service, tmp_path):
    leftover = tmp_path / STAGING / snapshots.EXECUTED
    leftover.mkdir(parents=True)
    service._execute_again(LOG.world.node().chain)
    assert not leftover.exists()


@pytest.mark.parametrize("entries", [[], [LOG.genesis.encode()]], ids=["empty", "another root"])
def test_a_re_execution_must_end_at_the_stated_root(entries):
    with pytest.raises(LedgerError, match="the ledger ends at"):
        verify_by_reexecution(
            iter(entries), 1, bytes(32), LOG.genesis, MemoryStore(), Mock(), "a", open_indexes=open_without_lists
        )


def test_a_ledger_of_the_genesis_record_alone_is_rebuilt_without_checking_a_statement():
    pool = Mock()
    rebuilding = _LedgerRebuilder(MemoryStore(), LOG.genesis, pool, "a", open_without_lists)
    rebuilding.expect([LOG.genesis.encode()])
    rebuilding.take(LOG.genesis.encode())
    checkpoint = Checkpoint(LOG.genesis.origin, 1, leaf_hash(LOG.genesis.encode()))
    lines = LOG.world.lines("kz-kgd-1", checkpoint) + LOG.world.lines("cn-gacc-1", checkpoint)
    assert (
        rebuilding.finish(checkpoint, format_note(Note(checkpoint_body(checkpoint), lines)), LOG.world.policy()).height
        == 0
    )
    pool.submit.assert_not_called()
