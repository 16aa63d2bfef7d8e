"""An increment brings a lagging ledger to exactly the sender's, despite dishonest senders and crashes."""

from collections.abc import Sequence

import pytest

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.increment_builder import (
    PARCEL,
    IncrementBuilder,
    is_merge_unfinished,
    merge_increment,
    open_increment,
)
from comity._ledger.chain.snapshot import SnapshotSource
from comity._ledger.chain.store_keys import BLOCK_AT, HEAD
from comity._ledger.errors import LedgerError, UnknownDurableState, Untrue
from comity._ledger.store.interface import Batch, MemoryStore
from comity._ledger.store.overlay import OverlayStore
from comity._ledger.tlog.policy import parse_policy
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import Piece, genesis_state_root, pieces_of, take

BLOCKS_BEFORE = 40


class Away:
    """A network's world, and the store of a validator that was away since `BLOCKS_BEFORE`."""

    def __init__(self, blocks: int = 50, statements: int = 9) -> None:
        self.world = ToyChain()
        self.world.grow(BLOCKS_BEFORE, statements=statements)
        for number in range(3):
            self.world.append(self.world.enrol(f"kz/passing/{number}"))
        self.before = MemoryStore()
        self.before.write(dict(self.world.store.iterate(b"", b"\xff")))
        self.size = self.world.chain.size
        self.world.append(self.world.revoke("kz/passing/1"))
        self.world.grow(blocks, statements=statements)

    def ledger(self) -> MemoryStore:
        return self.before.reopen()

    def builder(self, store: OverlayStore) -> IncrementBuilder:
        policies = [parse_policy(self.world.policy())]
        return IncrementBuilder(store, policies, self.world.genesis, genesis_state_root(self.world))

    def pieces(self, builder: IncrementBuilder, chunk_bytes: int = 300) -> list[Piece]:
        return pieces_of(self.world, builder.bundles, chunk_bytes)


@pytest.fixture(scope="module")
def away() -> Away:
    return Away()


def receive(builder: IncrementBuilder, pieces: Sequence[Piece]) -> None:
    take(builder, pieces)
    builder.finish()


def begun(ledger: MemoryStore, above: MemoryStore) -> OverlayStore:
    store = open_increment(ledger, above)
    assert store is not None
    return store


def ledger_records(store: MemoryStore) -> dict[bytes, bytes]:
    """All but what only the validator that executed a block knows, and in how many pieces a partial tile came."""
    return {
        key: value
        for key, value in store.iterate(b"", b"\xff")
        if not key.startswith(BLOCK_AT) and not key.startswith((b"\x01p", b"\x01n", HEAD))
    }


def check(ledger: MemoryStore, world: ToyChain) -> None:
    chain = Chain.open(ledger, thorough=True)
    assert (chain.size, chain.root, chain.applied) == (world.chain.size, world.chain.root, world.chain.applied)
    assert ledger_records(ledger) == ledger_records(world.store)  # type: ignore[arg-type]


def test_an_increment_turns_the_old_ledger_into_the_senders(away: Away) -> None:
    ledger, above = away.ledger(), MemoryStore()
    builder = away.builder(begun(ledger, above))
    assert builder.bundles == away.size // 256 > 0
    take(builder, away.pieces(builder))
    chain = builder.finish()
    assert chain.root_at(away.size) == Chain.open(ledger).root
    assert len(above) < len(away.world.store)  # type: ignore[arg-type]
    assert Chain.open(ledger).size == away.size
    merge_increment(ledger, above)
    check(ledger, away.world)
    ledger_chain = Chain.open(ledger)
    ledger_chain.append_block(10**6, 2 * 10**12, "kz-kgd-1", [], {"counter/later": b"1"})
    Chain.open(ledger, thorough=True)


@pytest.mark.parametrize("damaged", [b"", b"\x80", b"\xa1\x41"])
def test_an_unreadable_parcel_produces_no_ledger(away, damaged):
    ledger, above = away.ledger(), MemoryStore()
    store = begun(ledger, above)
    builder = away.builder(store)
    receive(builder, away.pieces(builder))
    key, _ = next(store.changes(PARCEL, PARCEL + b"\xff"))
    store.write({key: damaged})
    with pytest.raises(UnknownDurableState, match="not a CBOR map of records"):
        merge_increment(ledger, above)
    assert is_merge_unfinished(ledger)


def test_an_increment_beyond_the_final_checkpoint_has_every_entry_for_re_execution() -> None:
    away = Away(blocks=80)
    world, ledger, above = away.world, away.ledger(), MemoryStore()
    builder = away.builder(begun(ledger, above))
    take(builder, [piece for piece in away.pieces(builder) if piece.kind != "state"][:-1])
    world.grow(30, statements=9)
    builder, source = away.builder(begun(ledger, above)), SnapshotSource(world.store)
    assert builder.bundles > away.size // 256 + 1, "some came before, under a final checkpoint"
    builder.begin(source.describe(world.chain, beyond=True), beyond=True)
    take(builder, [Piece("hashes", each) for each in source.hashes(builder.bundles)])
    take(builder, [Piece("bundle", each) for each in source.bundles(builder.bundles)])
    take(builder, [Piece("state", each) for each in source.state()])
    size = world.chain.size
    assert list(builder.finish().entries(0, size)) == list(world.chain.entries(0, size))
    merge_increment(ledger, above)
    check(ledger, world)


class Cut(MemoryStore):
    """Its power is cut at the n-th write. It takes none without a sync."""

    writes_left = -1

    def write(self, batch: Batch, sync: bool = True) -> None:
        assert sync, "or a cut could lose this and keep the head that comes after it"
        if self.writes_left == 0:
            raise RuntimeError("the power is cut")
        self.writes_left -= 1
        super().write(batch, sync)


def test_a_power_cut_at_any_point_leaves_the_old_or_the_new_ledger(away: Away, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._ledger.store.overlay.FOLD_BATCH_BYTES", 20_000)
    monkeypatch.setattr("comity._ledger.chain.increment_builder.UNPACK_BATCH_BYTES", 10_000)
    above = MemoryStore()
    builder = away.builder(begun(away.ledger(), above))
    take(builder, away.pieces(builder))
    builder.finish()
    cuts = 0
    for writes in range(10**6):
        ledger = Cut()
        ledger._values = dict(away.before._values)
        ledger.writes_left = writes
        try:
            merge_increment(ledger, above)
            break
        except RuntimeError:
            cuts += 1
        if is_merge_unfinished(ledger):
            with pytest.raises(UnknownDurableState):  # nobody takes what is half done for a ledger
                Chain.open(ledger)
        else:
            assert Chain.open(ledger, thorough=True).size == away.size
        ledger.writes_left = -1
        merge_increment(ledger, above)
        check(ledger, away.world)
    assert cuts > 5


def altered(pieces: Sequence[Piece], kind: str, which: int = 0) -> list[Piece]:
    position = [index for index, piece in enumerate(pieces) if piece.kind == kind][which]
    data = pieces[position].data
    wrong = Piece(kind, data[:-1] + bytes((data[-1] ^ 1,)))
    return [*pieces[:position], wrong, *pieces[position + 1 :]]


def without(pieces: Sequence[Piece], kind: str, which: int) -> list[Piece]:
    position = [index for index, piece in enumerate(pieces) if piece.kind == kind][which]
    return [*pieces[:position], *pieces[position + 1 :]]


def test_altered_dropped_repeated_or_swapped_pieces_are_refused_and_a_retry_succeeds(away: Away) -> None:
    ledger, above = away.ledger(), MemoryStore()
    lies = (
        lambda pieces: altered(pieces, "hashes"),
        lambda pieces: altered(pieces, "bundle"),
        lambda pieces: altered(pieces, "state"),
        lambda pieces: altered(pieces, "state", -1),
        lambda pieces: without(pieces, "state", 1),
        lambda pieces: without(pieces, "state", -1),
        lambda pieces: [piece for piece in pieces if piece.kind != "state"],
        lambda pieces: [*pieces, pieces[-1]],
        lambda pieces: [*pieces[:-2], pieces[-1], pieces[-2]],
    )
    for lie in lies:
        builder = away.builder(begun(ledger, above))
        with pytest.raises(LedgerError):
            receive(builder, lie(away.pieces(builder)))
        assert above.get(HEAD) == b"\x00"  # gone: no ledger
    builder = away.builder(begun(ledger, above))
    take(builder, away.pieces(builder))
    builder.finish()
    merge_increment(ledger, above)
    check(ledger, away.world)


def test_received_data_survives_a_restart_and_a_newer_state_is_accepted() -> None:
    away = Away()
    ledger, above = away.ledger(), MemoryStore()
    builder = away.builder(begun(ledger, above))
    pieces = away.pieces(builder)
    first_state = next(index for index, piece in enumerate(pieces) if piece.kind == "state")
    take(builder, pieces[: first_state + 2])
    bundles = builder.bundles
    away.world.append(away.world.revoke("kz/passing/2"))
    away.world.grow(30, statements=9)
    above = above.reopen()
    builder = away.builder(begun(ledger, above))
    assert builder.bundles == bundles > away.size // 256
    take(builder, away.pieces(builder))
    builder.finish()
    merge_increment(ledger, above)
    check(ledger, away.world)


def test_a_ledger_that_is_not_a_prefix_of_the_cosigned_log_gets_no_increment(away: Away) -> None:
    other = Away(blocks=1)
    other.world.__dict__.update({name: away.world.__dict__[name] for name in ("genesis",)})
    store = begun(other.ledger(), MemoryStore())
    builder = IncrementBuilder(
        store, [parse_policy(away.world.policy())], away.world.genesis, genesis_state_root(away.world)
    )
    with pytest.raises(Untrue):
        take(builder, pieces_of(away.world, builder.bundles))


def test_an_increment_is_merged_only_into_its_own_ledger(away: Away) -> None:
    ledger, above = away.ledger(), MemoryStore()
    builder = away.builder(begun(ledger, above))
    with pytest.raises(UnknownDurableState, match="is incomplete"):
        merge_increment(ledger, above)
    take(builder, away.pieces(builder))
    builder.finish()
    merge_increment(ledger, above)
    with pytest.raises(UnknownDurableState, match="another ledger"):
        merge_increment(ledger, above)
    assert open_increment(ledger, above) is None
    check(ledger, away.world)
