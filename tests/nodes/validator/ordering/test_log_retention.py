"""How many blocks and bytes of the Raft log are retained."""

from collections.abc import AsyncGenerator
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

from hypothesis import given
from hypothesis import strategies as st

from comity._consensus import Configuration, Entry, EntryType, HardState, Membership
from comity._ledger.store.interface import MemoryStore
from comity._nodes.config import load_validator_config
from comity._nodes.proto.peer_pb2 import FetchPiece
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.block_indexes import open_all_indexes, open_without_lists
from comity._nodes.validator.indexes.record_index import index_keys
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.ordering.log_retention import BUCKET, COUNT_BYTES, LogRetention
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.statesync.snapshots import SnapshotService
from comity._nodes.validator.storage.open_stores import open_stores
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN

MEMBERSHIP = Membership(Configuration({"a-1": "a", "b-1": "b"}))


class MemoryOrdering:
    """An order on a disk in memory, of blocks of given sizes."""

    def __init__(self) -> None:
        self.disk = MemoryStore()
        self.sizes: list[int] = []
        self.open()

    def open(self) -> None:
        self.order = RaftStore(self.disk, node="a-1", network=bytes(32), membership=MEMBERSHIP)

    def append(self, *sizes: int) -> None:
        first = self.order.last_index() + 1
        entries = [Entry(1, first + number, EntryType.NORMAL, bytes(size)) for number, size in enumerate(sizes)]
        self.order.write(HardState(1), entries, sync=True)
        self.sizes += sizes

    def kept(self, position: int) -> int:
        return sum(self.sizes[position:])

    def tail(self, *, max_entries: int = 10**9, max_bytes: int) -> LogRetention:
        return LogRetention(self.order, max_entries=max_entries, max_bytes=max_bytes)


def counted(tail: LogRetention, applied: int) -> int:
    """Asked again until nothing is left to count."""
    before, now = (-1, -1), (tail.bytes, tail.compactable_index(applied))
    while now != before:
        before, position = now, tail.compactable_index(applied)
        now = (tail.bytes, position)
    return now[1]


def test_blocks_beyond_the_byte_limit_may_be_compacted() -> None:
    world = MemoryOrdering()
    world.append(*[1000] * 160)
    position = counted(world.tail(max_bytes=50_000), 160)
    assert world.kept(position) <= 50_000 < world.kept(position - BUCKET)


def test_blocks_beyond_the_count_limit_may_be_compacted() -> None:
    world = MemoryOrdering()
    world.append(*[1] * 160)
    assert counted(world.tail(max_entries=100, max_bytes=50_000), 160) == 60


def test_unexecuted_blocks_are_retained_however_large() -> None:
    world = MemoryOrdering()
    world.append(*[100_000] * 64)
    assert counted(world.tail(max_bytes=1), 20) <= 20
    assert counted(world.tail(max_bytes=1), 0) <= 0


def test_a_long_log_is_measured_incrementally_after_startup() -> None:
    world = MemoryOrdering()
    world.append(*[COUNT_BYTES // 4] * 64)
    tail = world.tail(max_bytes=2 * COUNT_BYTES)
    tail.compactable_index(64)
    assert 0 < tail.bytes <= COUNT_BYTES
    assert world.kept(counted(tail, 64)) <= 2 * COUNT_BYTES + BUCKET * COUNT_BYTES // 4


def test_compacted_blocks_no_longer_count() -> None:
    world = MemoryOrdering()
    world.append(*[1000] * 160)
    tail = world.tail(max_bytes=10**9)
    assert counted(tail, 160) <= 0
    world.order.compact(96)
    counted(tail, 160)
    assert tail.bytes == 64_000


def test_a_validator_keeps_what_its_configuration_says(tmp_path: Path) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES)
    config = load_validator_config(network.validators[0].config)
    config = replace(config, tuning=replace(config.tuning, order_tail_entries=100, order_tail_bytes=64 * 1024))
    identity, environment = load_identity(config), Environment()
    stores = open_stores(config, identity, environment, open_indexes=open_all_indexes)
    entries = [Entry(1, index, EntryType.NORMAL, bytes(4096)) for index in range(1, 201)]
    stores.order.write(HardState(1), entries, sync=True)
    stores.chain.advance(200)

    async def nobody(peer: str, request: object) -> AsyncGenerator[FetchPiece]:
        raise PeerFailed(peer)
        yield FetchPiece()

    snapshots = SnapshotService(
        config,
        identity,
        stores,
        environment,
        order_record=lambda index: None,
        party_of=str,
        halt=lambda _: None,
        fetch=nobody,
        peers=list,
        policies=lambda: [identity.policy],
        index_keys=index_keys,
        open_indexes=open_without_lists,
    )
    assert snapshots.compactable() == 0  # of all that nothing is final yet
    stores.chain.put_cosigned(stores.chain.size, b"a note")
    assert snapshots.compactable() == 192  # whole sixteens go, until what is left fits
    stores.order.store.close()
    stores.ledger.close()


_STEPS = st.lists(
    st.one_of(
        st.tuples(st.just("append"), st.lists(st.integers(0, 4000), min_size=1, max_size=40)),
        st.tuples(st.just("apply"), st.integers(0, 60)),
        st.tuples(st.just("compact"), st.booleans()),
        st.tuples(st.just("restart"), st.none()),
    ),
    max_size=25,
)


@given(_STEPS, st.integers(1, 40_000), st.integers(1, 60))
def test_retention_always_meets_the_limits_with_little_excess(
    steps: list[tuple[str, object]], max_bytes: int, max_entries: int
) -> None:
    world, applied = MemoryOrdering(), 0
    tail = world.tail(max_entries=max_entries, max_bytes=max_bytes)
    for what, value in steps:
        if what == "append" and isinstance(value, list):
            world.append(*value)
        elif what == "apply" and isinstance(value, int):
            applied = min(applied + value, world.order.last_index())
        elif what == "restart":
            world.open()
            tail = world.tail(max_entries=max_entries, max_bytes=max_bytes)
        elif what == "compact" and world.order.first_index() <= (position := tail.compactable_index(applied)):
            world.order.compact(position)
        position = counted(tail, applied)
        assert position <= applied
        executed = world.sizes[max(position, world.order.first_index() - 1) : applied]
        # The newest bucket stays whatever its size; all before it fits.
        newest = executed[-(BUCKET + applied % BUCKET) :]
        assert sum(executed) <= max_bytes + sum(newest)
        assert len(executed) <= max_entries
        # Nothing goes that both limits would have kept: with one bucket more, one of them is passed.
        begin = max(0, position - BUCKET)
        if position > max(0, applied - max_entries):
            assert sum(world.sizes[begin:applied]) > max_bytes


def test_the_newest_entries_are_kept_whatever_their_size_and_are_read_once():
    order = Mock(first_index=lambda: 1, last_index=lambda: 1)
    order.entries.return_value = [Entry(1, 1, EntryType.NORMAL, bytes(100))]
    retention = LogRetention(order, max_entries=10, max_bytes=1)
    assert retention.compactable_index(1) == 0
    retention.compactable_index(1)
    order.entries.assert_called_once()
