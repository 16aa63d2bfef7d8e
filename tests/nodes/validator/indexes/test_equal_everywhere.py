"""However a validator came by its ledger, its lists, totals, look-ups and dwell times equal everybody else's."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from comity._contracts.execute import genesis_state
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotSource
from comity._ledger.chain.snapshot_builder import SnapshotBuilder
from comity._ledger.chain.store_keys import STATE
from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.indexes import dwell_index, log_index, state_lists
from comity._nodes.validator.indexes.block_indexes import open_without_lists
from comity._nodes.validator.indexes.record_index import RecordIndex, index_keys
from comity._nodes.validator.statesync.restore_archive import verify_by_reexecution
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN, T
from tests.support.harnesses.signed_chain import POLICY


def derived(store):
    """Open the indexes as a validator does at its start, let them finish, and return their rows."""
    chain = Chain.open(store)
    index = log_index.LogIndex(store, chain)
    lists = state_lists.StateLists(store, chain, RecordIndex(store))
    while index.catch_up() or lists.catch_up() or lists.list_waiting():
        pass
    return dict(
        row for prefix in (log_index.PREFIX, state_lists.PREFIX) for row in store.iterate(prefix, prefix + b"\xff")
    )


@pytest.fixture(scope="module")
def border():
    border = IndexedPost(NEWEST_ESCORT, phytosanitary="all")
    border.certificate(200)
    ucr = border.wheat(150)
    for state in ("discharged", "handed_over", "offered", "started", "planned"):
        border.trip(ucr, state)
        border.wait(600)
        border.lists.list_waiting()
    figures = {"goods": [{"hs": "100199", "mass_g": 30 * T}]}
    border.must("declaration.declare_import", CN, ucr, {"number": c.make_cn_number(900), "figures": figures})
    border.chain.put_cosigned(border.chain.size, border.note())
    return border


def restored(border):
    store, chain = MemoryStore(), border.chain
    with ThreadPoolExecutor(1) as pool:
        verify_by_reexecution(
            iter(border.entries()),
            chain.size,
            chain.root,
            chain.genesis,
            store,
            pool,
            "restored",
            open_indexes=open_without_lists,
        )
    return store


def restored_by_an_earlier_release(border):
    """Its index was complete, but had no dwell times."""
    store = restored(border)
    intervals = store.iterate(dwell_index.INTERVAL, dwell_index.INTERVAL + b"\xff")
    store.write({**dict.fromkeys(key for key, _ in intervals), log_index.AT: cbor.encode([8, border.chain.size])})
    return store


def synced(border):
    store, genesis = MemoryStore(), border.chain.genesis
    first_root = StateMap(MemoryStore(), STATE).update(genesis_state(genesis)).root
    builder = SnapshotBuilder(store, [parse_policy(POLICY)], genesis, first_root, index_keys)
    source = SnapshotSource(border.store)
    builder.begin(source.describe(border.chain))
    for add, pieces in (
        (builder.add_hashes, source.hashes),
        (builder.add_bundle, source.bundles),
        (lambda chunk: builder.write_state(builder.state_writes(chunk)), source.state),
    ):
        for piece in pieces():
            add(piece)
    builder.finish()
    return store


def rebuilt(border):
    store = MemoryStore()
    rows = border.store.iterate(b"", b"\xff")
    store.write({key: value for key, value in rows if not key.startswith((log_index.PREFIX, state_lists.PREFIX))})
    return store


@pytest.mark.parametrize("way", [restored, restored_by_an_earlier_release, synced, rebuilt])
def test_every_row_equals_that_of_a_validator_that_ran_all_along(border, way):
    expected = derived(border.store)
    for prefix in (dwell_index.INTERVAL, log_index.MENTION, state_lists.ROW, state_lists.TRADE):
        assert any(key.startswith(prefix) for key in expected)
    assert derived(way(border)) == expected
