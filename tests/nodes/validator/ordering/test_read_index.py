"""Linearizable reads are confirmed by a majority or fail, on any node and across leader changes."""

import asyncio
import contextlib

import pytest

from comity._consensus import Config, Configuration, Membership, Message, MessageType
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering import read_index as reading
from comity._nodes.validator.ordering.interface import NotLeading
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.ordering.read_index import ReadBarrier, ReadNotConfirmed, read_consistently
from comity._nodes.validator.transport import codec as wire
from tests.nodes.validator.ordering.raft_ordering_support import CLOCK, CountingDisk, OrderingGroup, group, taken
from tests.support.nodes.builders import make_ordering
from tests.support.waiting import PATIENCE_S, until

FOUR = Membership(Configuration({"a-1": "a", "a-2": "a", "b-1": "b", "b-2": "b"}))


@pytest.fixture(autouse=True)
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a read time out only in the tests that shorten its limit."""
    for name in ("CONFIRM_TIMEOUT_S", "EXECUTE_TIMEOUT_S", "CONSISTENT_READ_TIMEOUT_S"):
        monkeypatch.setattr(reading, name, PATIENCE_S)


def disks() -> dict[str, CountingDisk]:
    return {name: CountingDisk() for name in FOUR.electors}


def reads_of(node: RaftOrdering, applied: int = 1 << 60) -> ReadBarrier:
    return ReadBarrier(node, lambda: applied, lambda: None)


async def committed(made: OrderingGroup, payload: bytes) -> int:
    leader = next(node for name, node in made.nodes.items() if node.leading and name not in made.cut)
    leader.submit(payload)
    before = leader.committed
    await until(lambda: leader.committed > before)
    return leader.committed


async def test_every_node_returns_an_index_that_covers_all_committed_entries() -> None:
    async with group(FOUR, disks()) as made:
        await made.leader()
        for number in range(5):
            index = await committed(made, b"%d" % number)
            await until(lambda: all(node.leader for node in made.nodes.values()))
            for node in made.nodes.values():
                assert await reads_of(node).confirm() >= index


async def test_a_partitioned_leader_returns_no_stale_state_while_another_commits(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("comity._nodes.validator.ordering.read_index.CONFIRM_TIMEOUT_S", 0.3)
    async with group(FOUR, disks()) as made:
        old = await made.leader()
        await committed(made, b"before")
        made.cut.add(next(name for name, node in made.nodes.items() if node is old))
        asked = asyncio.create_task(reads_of(old).confirm())
        await until(lambda: any(node.leading for node in made.nodes.values() if node is not old))
        index = await committed(made, b"after")
        with pytest.raises(ReadNotConfirmed):
            await asked
        with pytest.raises(ReadNotConfirmed):
            await reads_of(old).confirm()
        made.cut.clear()
        assert await until(reads_of(old).confirm, retry_on=ReadNotConfirmed) >= index


async def test_a_node_waiting_for_its_disk_drops_reads_instead_of_queueing_them(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each question would be kept until the disk has room again."""
    monkeypatch.setattr("comity._nodes.validator.ordering.raft_ordering.DISK_RETRY_S", 0.02)
    stores = disks()
    async with group(FOUR, stores) as made:
        leader = await made.leader()
        name, node = next(each for each in made.nodes.items() if each[1] is not leader)
        stores[name].full = True
        while node.disk_trouble is None:
            with contextlib.suppress(NotLeading):
                (await made.leader()).submit(b"x")
            await asyncio.sleep(0.005)
        with monkeypatch.context() as hurried:
            hurried.setattr(reading, "CONFIRM_TIMEOUT_S", 0.01)
            for _ in range(20):
                with pytest.raises(ReadNotConfirmed):
                    await reads_of(node).confirm()
        assert not any(each.type is MessageType.READ_INDEX for each in node._node._raft.outbox)
        stores[name].full = False
        async with asyncio.timeout(PATIENCE_S):
            await reads_of(node).settle()


async def test_a_read_waits_until_its_index_is_executed_locally(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.ordering.read_index.EXECUTE_TIMEOUT_S", 0.2)
    async with group(FOUR, disks()) as made:
        leader = await made.leader()
        index = await committed(made, b"x")
        executed = [0]
        reads = ReadBarrier(leader, lambda: executed[0], lambda: None)
        with pytest.raises(ReadNotConfirmed, match="still to be executed"):
            await reads.confirm()
        monkeypatch.setattr("comity._nodes.validator.ordering.read_index.EXECUTE_TIMEOUT_S", PATIENCE_S)
        asked = asyncio.create_task(reads.confirm())
        await asyncio.sleep(0.05)
        assert not asked.done()
        executed[0] = 1 << 60
        reads.advanced()
        assert await asked >= index  # more, if somebody else has opened a term meanwhile
        assert await taken(leader, 1) == [b"x"]


async def test_a_restarted_validator_reports_missed_blocks_until_it_has_caught_up() -> None:
    async with group(FOUR, disks()) as made:
        await made.leader()
        name, away = next((name, node) for name, node in made.nodes.items() if not node.leading)
        made.cut.add(name)
        index = await committed(made, b"while it was away")
        executed = [index - 1]
        reads = ReadBarrier(away, lambda: executed[0], lambda: None)
        settling = asyncio.create_task(reads.settle())
        made.cut.clear()
        await until(lambda: away.committed >= index)
        assert reads.missed
        assert not settling.done()
        executed[0] = 1 << 60
        reads.advanced()
        async with asyncio.timeout(PATIENCE_S):
            await settling
        assert not reads.missed


async def test_no_missed_blocks_are_reported_when_the_leader_cannot_be_asked() -> None:
    """Its release does not know the question: an upgrade has to go on all the same."""
    async with group(FOUR, disks()) as made:
        assert not ReadBarrier(await made.leader(), lambda: 0, lambda: "a-1 does not know it: upgrade it").missed


async def test_a_halted_validator_confirms_nothing() -> None:
    async with group(FOUR, disks()) as made:
        leader = await made.leader()
        with pytest.raises(ReadNotConfirmed, match="has halted"):
            await ReadBarrier(leader, lambda: 1 << 60, lambda: "this validator has halted").confirm()


async def test_a_read_response_from_before_a_restart_matches_no_later_read() -> None:
    """Its position is from before what has been committed meanwhile."""
    disk, sent = CountingDisk(), list[Message]()

    def send(to: str, envelope: peer_pb2.Envelope) -> bool:
        sent.append(wire.from_raft(envelope.raft, "a-1", to))
        return True

    async def asked(seed: int) -> tuple[RaftOrdering, asyncio.Task[None], asyncio.Task[int], bytes]:
        node = make_ordering(
            Config(id="a-1", seed=seed),
            RaftStore(disk, node="a-1", network=bytes(32), membership=FOUR),
            tick_ms=1_000_000,
            send=send,
            metrics=Metrics("a-1"),
            clock=CLOCK,
        )
        running = asyncio.create_task(node.run())
        sent.clear()
        node.step("b-1", wire.to_envelope(Message(MessageType.HEARTBEAT, "a-1", "b-1", 1)).raft)
        await until(lambda: node.leader)
        read = asyncio.create_task(node.read_index())
        await until(lambda: any(message.type is MessageType.READ_INDEX for message in sent))
        return node, running, read, next(m.context for m in sent if m.type is MessageType.READ_INDEX)

    _, running, read, before = await asked(seed=1)
    for task in (read, running):
        task.cancel()
    await asyncio.gather(read, running, return_exceptions=True)
    node, running, read, context = await asked(seed=2)
    for index, of in ((7, before), (9, context)):
        answer = Message(MessageType.READ_INDEX_RESPONSE, "a-1", "b-1", 1, index=index, context=of)
        node.step("b-1", wire.to_envelope(answer).raft)
    assert await read == 9
    running.cancel()
    await asyncio.gather(running, return_exceptions=True)


# --- beside the thread that executes --------------------------------------------------------------------------------


class SlowChain:
    """Its store shows a block before its head does, for as long as the disk takes."""

    def __init__(self) -> None:
        self.growths = 0
        self.size = self.shown = 1

    def begin(self) -> None:
        self.growths += 1
        self.shown += 1

    def end(self) -> None:
        self.size += 1
        self.growths += 1

    def read(self) -> tuple[int, int]:
        return self.size, self.shown


async def test_a_read_during_a_block_write_sees_all_or_none_of_the_block() -> None:
    ledger = SlowChain()
    assert await read_consistently(ledger, ledger.read) == (1, 1)
    ledger.begin()
    assert ledger.read() == (1, 2), "half of it is there to be seen"
    waiting = asyncio.create_task(read_consistently(ledger, ledger.read))
    await asyncio.sleep(0.01)
    assert not waiting.done()
    ledger.end()
    assert await waiting == (2, 2)


async def test_a_read_is_retried_if_a_block_write_starts_during_it() -> None:
    ledger = SlowChain()
    times: list[int] = []

    def read() -> tuple[int, int]:
        size = ledger.size
        if not times:
            ledger.begin()
            ledger.end()
        times.append(1)
        return size, ledger.shown

    assert await read_consistently(ledger, read) == (2, 2)
    assert len(times) == 2


async def test_a_read_fails_instead_of_waiting_for_a_very_slow_disk(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(reading, "CONSISTENT_READ_TIMEOUT_S", 0.01)
    ledger = SlowChain()
    ledger.begin()
    with pytest.raises(ReadNotConfirmed, match="a block is being written, and the disk is slow"):
        await read_consistently(ledger, ledger.read)
