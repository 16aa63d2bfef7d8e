"""A new validator takes a snapshot without the old entries and fetches them later, from honest and lying peers."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from comity._ledger import cbor
from comity._ledger.chain import store_keys
from comity._ledger.chain import summary as _summary
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import Gap, OldEntriesMissing
from comity._ledger.chain.old_entries import SummaryReceiver, store_old_bundles
from comity._ledger.errors import UnknownDurableState, Untrue
from comity._ledger.statement import STATEMENT_START, Statement, parse_statement
from comity._ledger.store.interface import Batch, MemoryStore, Store
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import NoteSignature
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.tiles import entries_path, tile_path
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.statesync import backfill as _backfill
from comity._nodes.validator.statesync import serve
from comity._nodes.validator.statesync.backfill import Backfill
from comity._nodes.validator.statesync.pinned_snapshot import PinnedSnapshot
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.statesync.summary_fetch import SummaryDownload
from comity._nodes.validator.statesync.summary_keeper import SummaryKeeper
from comity._nodes.validator.storage.scrub import walk_ledger
from comity._nodes.validator.transport.fetching import FetchRefused
from tests.nodes.validator.statesync.fetch_support import (
    MEMBERS,
    NETWORK,
    TERM,
    Peers,
    Piece,
    impatient,
    make_catch_up,
    run,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.load.recovery import measure_recovery
from tests.support.waiting import until

__all__ = ["impatient"]

OLD_BUNDLES = 3
OLD = OLD_BUNDLES * 256


@pytest.fixture(autouse=True)
def small_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_backfill, "_RETRY_S", 0.001)
    monkeypatch.setattr(_backfill, "_BATCH_BYTES", 1)
    monkeypatch.setattr(serve, "_SUMMARIES_IN_PIECE", 1)


class Staging(MemoryStore):
    """A store that outlives `close`, and whose write number `failing` fails."""

    failing = writes = 0

    def write(self, batch: Batch, sync: bool = True) -> None:
        self.writes += 1
        if self.writes == self.failing:
            raise Crash
        super().write(batch, sync=sync)

    def close(self) -> None:
        pass


class Crash(Exception):
    pass


class Network(Peers):
    """Servers of one ledger that cosign its summaries, and a newcomer."""

    def __init__(self, folder: Path) -> None:
        self.world = world = ToyChain()
        world.grow(95, statements=9)
        world.chain.put_cosigned(world.chain.size, world.note())
        super().__init__(world)
        self.folder = folder
        self.policy = parse_policy(world.policy())
        self.store = Staging()
        self.keepers = {name: self._keeper(name) for name in self.names}
        for name, keeper in self.keepers.items():
            self.servers[name] = self.server(world.store, world.chain, sign_summaries=keeper.sign)

    def server(self, store: Store, chain: Chain, **more: Any) -> SnapshotServer:
        return SnapshotServer(store, chain, NETWORK, lambda _: (TERM, MEMBERS), self.executor, **more)

    def _keeper(self, name: str) -> SummaryKeeper:
        async def sign(checkpoint: Checkpoint) -> NoteSignature:
            return cosign(self.world.cosigners[name], name, checkpoint, 0)

        return SummaryKeeper(
            self.world.store,
            self.world.chain,
            self.executor,
            recent_entries=100,
            fetch=self.fetch,
            peers=lambda: [peer for peer in self.names if peer != name],
            policy=lambda: self.policy,
            cosign=sign,
        )

    async def cosign_summaries(self) -> None:
        for keeper in self.keepers.values():
            await keeper.refresh()

    async def join(self, **more: Any) -> Chain:
        summaries = SummaryDownload(
            self.world.genesis, lambda _: self.store, self.fetch, lambda: [self.policy], self.executor
        )
        fetcher = make_catch_up(
            self.folder, self.world, self, open_store=lambda _: self.store, summaries=summaries, **more
        )
        assert await run(fetcher)
        return Chain.open(self.store)

    def backfill(self, chain: Chain) -> Backfill:
        return Backfill(self.store, chain, self.executor, fetch=self.fetch, peers=lambda: self.names)

    def statements(self) -> list[Statement]:
        entries = self.world.chain.entries(0, self.world.chain.size)
        return [parse_statement(raw) for raw in entries if raw.startswith(STATEMENT_START)]

    def check_complete(self) -> None:
        """The newcomer's entries and indexes are those of a validator that executed everything."""
        assert Chain.open(self.store, thorough=True)._gap is None
        list(walk_ledger(self.store))
        for prefix in (
            store_keys.ENTRY,
            store_keys.STATEMENT,
            store_keys.CTI,
            store_keys.SUBJECT,
            store_keys.MISSING_ID,
        ):
            ours, theirs = (
                list(store.iterate(prefix, prefix + b"\xff" * 99)) for store in (self.store, self.world.store)
            )
            assert ours == theirs


@pytest.fixture
async def network(tmp_path: Path) -> Network:
    made = Network(tmp_path)
    await made.cosign_summaries()
    return made


def questions(network: Network) -> list[Callable[[Chain], object]]:
    full, statements = network.world.chain, network.statements()[::7]
    places = [*range(1, full.size, 23), 255, 256, 511, 512, OLD - 1, OLD]
    return [
        *(partial(Chain.find, statement_id=each.id) for each in statements),
        *(partial(Chain.subject_entries, sub=each.sub, limit=limit) for each in statements for limit in (1, 99)),
        *(partial(method, index=at) for at in places for method in (Chain.entry, Chain.block_of)),
        *(partial(Chain.inclusion_proof, index=at, size=full.size) for at in places),
        *(partial(Chain.consistency_proof, old_size=at, new_size=full.size) for at in places),
        *(partial(Chain.root_at, size=at) for at in places),
        *(partial(Chain.block, height=height) for height in range(1, full.height + 1)),
        *(
            partial(Chain.tile, path=path)
            for at in range(OLD_BUNDLES)
            for path in (entries_path(at), tile_path(0, at, 256))
        ),
    ]


async def test_a_newcomer_knows_every_used_cti_and_no_other_before_it_has_the_old_entries(network: Network) -> None:
    chain, statements = await network.join(), network.statements()
    assert chain._gap == Gap(0, OLD_BUNDLES)
    assert network.store.get(store_keys.numbered_key(store_keys.ENTRY, 5)) is None
    unused = network.world.add("kz/truck/0", "c1")
    assert chain.used_ctis([*statements, unused]) == {(each.iss, each.cti) for each in statements}
    assert chain.find(unused.id) is None
    assert chain.root_at(1) == network.world.chain.root_at(1)
    list(walk_ledger(network.store))
    await network.backfill(chain).run()
    network.check_complete()


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 0, 1, 2), (1, 0, 1, 2)])
async def test_every_read_is_right_or_refused_whichever_bundles_have_arrived(network: Network, order: Any) -> None:
    chain, full = await network.join(), network.world.chain
    for bundle in order:
        refused = 0
        for ask in questions(network):
            try:
                assert ask(chain) == ask(full)
            except OldEntriesMissing:
                refused += 1
        assert refused
        store_old_bundles(network.store, chain, bundle, [full.tile(entries_path(bundle))])
    assert all(ask(chain) == ask(full) for ask in questions(network))
    network.check_complete()


async def test_the_bundle_that_a_reader_missed_is_fetched_first(network: Network) -> None:
    chain = await network.join()
    with pytest.raises(OldEntriesMissing, match=f"fetching old entries: 0 of {OLD}"):
        chain.block(network.world.chain.block_of(600).height)
    network.requests.clear()
    await network.backfill(chain).run()
    assert [(each.bundles_from, each.bundles_until) for _, each in network.requests] == [(2, 3), (0, 3)]


def without_one_cti(number: int, piece: Piece) -> Piece:
    if number == 2 and piece.HasField("summaries"):
        summary = piece.summaries.summaries[0]
        issuers, rows = cbor.decode(summary[72:], max_bytes=len(summary))
        piece.summaries.summaries[0] = summary[:72] + cbor.encode([issuers, rows[26:]])
    return piece


@pytest.mark.parametrize(
    "lie", [without_one_cti, lambda n, piece: None if n == 2 and piece.HasField("summaries") else piece]
)
async def test_false_or_omitted_summaries_are_refused_and_the_next_peer_continues(network: Network, lie: Any) -> None:
    network.lies["cn-gacc-1"] = lie
    chain = await network.join()
    assert chain._gap is not None
    assert all(chain.find_cti(each.iss, each.cti) for each in network.statements())


async def test_a_note_of_one_authority_or_about_anything_else_is_refused(network: Network) -> None:
    world = network.world
    other_genesis = replace(world.genesis, time_ms=1)
    forged = _summary.summary_checkpoint(world.genesis, 1, bytes(32))
    for note, code in (
        (world.note(forged, without=("kz-kgd-1", "kz-kgd-2")), "not_cosigned"),
        (world.note(_summary.summary_checkpoint(other_genesis, 1, bytes(32))), "another_log"),
        (world.note(Checkpoint(world.genesis.origin, 256, world.chain.root_at(256))), "another_log"),
    ):
        with pytest.raises(Untrue, match=code):
            SummaryReceiver(network.store, world.genesis).begin(note, [network.policy])
    assert not network.store.writes


async def test_a_stored_note_is_kept_when_the_other_authority_no_longer_signs(network: Network) -> None:
    world, note = network.world, network.world.store.get(store_keys.SUMMARY_NOTE)
    world.grow(30, statements=9)
    world.chain.put_cosigned(world.chain.size, world.note())
    network.names.remove("kz-kgd-2")
    assert not await network.keepers["cn-gacc-2"].refresh()
    assert not await network.keepers["cn-gacc-1"].refresh()
    assert world.store.get(store_keys.SUMMARY_NOTE) == note
    with pytest.raises(FetchRefused, match="expected 1 to 4 summarised bundles, got 5"):
        await network.keepers["cn-gacc-1"].sign(5)


async def test_an_altered_old_entry_is_refused_and_the_status_says_so(network: Network) -> None:
    masks = iter([0])  # only the very first bundle is true, or a retry could get further meanwhile

    def alter(_: int, piece: Piece) -> Piece:
        piece.bundle.data = piece.bundle.data[:-1] + bytes((piece.bundle.data[-1] ^ next(masks, 1),))
        return piece

    backfill = network.backfill(await network.join())
    network.lies["cn-gacc-1"], network.names = alter, ["cn-gacc-1"]
    task = asyncio.create_task(backfill.run())
    await until(lambda: backfill.refused)
    assert backfill.to_do()[0].startswith(f"fetching old entries: 256 of {OLD} (those of cn-gacc-1 were refused")
    network.names = ["cn-gacc-2"]
    await task
    assert backfill.to_do() == []
    network.check_complete()


async def test_a_false_summary_that_both_authorities_signed_stops_the_validator(network: Network) -> None:
    chain, key = await network.join(), store_keys.numbered_key(store_keys.SUMMARY, 0)
    network.store.write({key: network.store.get(key)[:72] + cbor.encode([[], b""])})
    with pytest.raises(UnknownDurableState, match="summary of bundle 0 that does not match its entries"):
        await network.backfill(chain).run()


async def test_a_crash_at_any_write_loses_nothing(network: Network) -> None:
    await network.backfill(await network.join()).run()
    for failing in range(1, network.store.writes + 1):
        network.store = Staging()
        network.store.failing = failing
        for _ in range(2):
            with suppress(Crash):
                is_installed = network.store.get(store_keys.HEAD) is not None
                await network.backfill(Chain.open(network.store) if is_installed else await network.join()).run()
        network.check_complete()


async def test_a_validator_sends_no_entries_that_it_lacks_but_passes_on_its_summaries(network: Network) -> None:
    server = network.server(network.store, chain := await network.join())
    chain.put_cosigned(chain.size, network.world.note())
    for request in ({}, {"bundles_from": OLD_BUNDLES - 1}, {"bundles_from": 1, "bundles_until": 2}):
        with pytest.raises(FetchRefused, match="it is itself fetching old entries"):
            await anext(server.serve("kz-kgd-1", peer_pb2.FetchRequest(network=NETWORK, **request)))
    network.servers["cn-gacc-1"], network.store = server, Staging()
    network.requests.clear()
    assert (await network.join())._gap is not None
    assert network.asked() == ["cn-gacc-1"]


@pytest.mark.parametrize("is_pinned", [True, False])
async def test_a_recovery_starts_from_the_last_final_state_or_else_re_executes_everything(
    network: Network, is_pinned: bool
) -> None:
    world, executed = network.world, []
    final_size, held = world.chain.size, PinnedSnapshot(world.store, world.chain)
    for _ in range(2 * is_pinned):
        held.refresh()
    world.grow(2)
    network.names = ["cn-gacc-1"]
    network.servers["cn-gacc-1"] = network.server(world.store, world.chain, recovering=lambda: True, held=held)

    class Files(DataFiles):
        def remove_folder(self, path: Path) -> None:
            network.store = Staging()

    chain = await network.join(recovering=lambda: True, execute_again=executed.append, files=Files())
    assert (chain.size, len(executed)) == ((final_size, 0) if is_pinned else (world.chain.size, 1))
    assert (chain._gap is not None) == is_pinned


def test_the_benchmark_counts_fewer_bytes_until_cosigning_and_leaves_the_ledger_unchanged(tmp_path: Path) -> None:
    world = ToyChain()
    world.grow(110, statements=9)
    before = list(world.store.iterate(b"", b"\xff"))
    measured = measure_recovery(world.store, tmp_path / "summaries")
    whole = measure_recovery(world.store, tmp_path / "whole", summaries=False)
    assert (measured.old_entries, whole.old_entries) == (1024, 0)
    assert measured.until_cosigning.bytes * 3 < whole.until_cosigning.bytes < measured.until_complete.bytes
    assert list(world.store.iterate(b"", b"\xff")) == before
