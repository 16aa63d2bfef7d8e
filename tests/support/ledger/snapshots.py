"""A snapshot as a list of pieces, and a receiver that takes such a list: for tests that alter pieces on the way."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotDescriptor, SnapshotSource
from comity._ledger.chain.snapshot_builder import SnapshotBuilder
from comity._ledger.chain.store_keys import STATE
from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.tlog.policy import parse_policy
from tests.support.harnesses.toy_chain import ToyChain


class Piece(NamedTuple):
    kind: str
    data: bytes


def genesis_state_root(world: ToyChain) -> bytes:
    return StateMap(MemoryStore(), STATE).update(dict(world.replay.genesis_state(world.genesis))).root


def pieces_of(
    world: ToyChain, first_bundle: int = 0, chunk_bytes: int = 200, without: Sequence[str] = ()
) -> list[Piece]:
    """What an honest sender sends, the present size being final by a note that lacks the lines ``without``."""
    source = SnapshotSource(world.store)
    world.chain.put_cosigned(world.chain.size, world.note(without=without))
    descriptor = source.describe(world.chain)
    if descriptor is None:
        raise ValueError("the present size is final, so there is a descriptor")
    pieces = [Piece("descriptor", descriptor.encode())]
    pieces += [Piece("hashes", chunk) for chunk in source.hashes(first_bundle)]
    pieces += [Piece("bundle", bundle) for bundle in source.bundles(first_bundle)]
    pieces += [Piece("state", chunk) for chunk in source.state(chunk_bytes)]
    source.close()
    return pieces


def make_builder(world: ToyChain, store: Store) -> SnapshotBuilder:
    return SnapshotBuilder(store, [parse_policy(world.policy())], world.genesis, genesis_state_root(world))


def take(builder: SnapshotBuilder, pieces: Iterable[Piece]) -> None:
    for kind, data in pieces:
        if kind == "descriptor":
            builder.begin(SnapshotDescriptor.decode(data))
        elif kind == "hashes":
            builder.add_hashes(data)
        elif kind == "bundle":
            builder.add_bundle(data)
        else:
            builder.write_state(builder.state_writes(data))


def receive(world: ToyChain, pieces: Iterable[Piece], store: Store | None = None) -> Chain:
    builder = make_builder(world, MemoryStore() if store is None else store)
    take(builder, pieces)
    return builder.finish()
