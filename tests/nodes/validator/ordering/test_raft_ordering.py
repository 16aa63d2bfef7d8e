"""The Ready loop: state is persisted before messages are sent, and every committed entry reaches execution."""

import asyncio
import re
import time
from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    Config,
    Configuration,
    ConfigurationChange,
    Membership,
    MessageRefused,
    MessageType,
    RawNode,
    Role,
)
from comity._ledger.errors import UnknownDurableState
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering import raft_ordering as ordering_module
from comity._nodes.validator.ordering.blocks import block_proposer, block_time_ms, encode_block
from comity._nodes.validator.ordering.interface import NotLeading
from comity._nodes.validator.ordering.raft_store import RaftStore
from tests.nodes.validator.ordering.raft_ordering_support import CLOCK, CountingDisk, OrderingGroup, group, taken
from tests.support.nodes.builders import make_ordering
from tests.support.waiting import PATIENCE_S, until

ALONE = Membership(Configuration({"a-1": "a"}))
PAIR = Membership(Configuration({"a-1": "a", "b-1": "b"}))
FOUR = Membership(Configuration({"a-1": "a", "a-2": "a", "b-1": "b", "b-2": "b"}))


async def test_submitted_payloads_are_delivered_everywhere_in_the_same_order() -> None:
    async with group(PAIR, {"a-1": CountingDisk(), "b-1": CountingDisk()}) as made:
        leader = await made.leader()
        for number in range(50):
            leader.submit(b"%d" % number)
        outs = [await taken(node, 50) for node in made.nodes.values()]
        assert outs[0] == outs[1] == [b"%d" % number for number in range(50)]


async def test_event_loop_delay_is_measured() -> None:
    async with group(ALONE, {"a-1": CountingDisk()}) as made:
        leader = await made.leader()
        leader._metrics.gauges(dict, {})
        time.sleep(0.3)  # noqa: ASYNC251, as whatever keeps the event loop would
        await asyncio.sleep(0.02)
        metrics = leader._metrics.text().decode()
    buckets = dict(re.findall(r'comity_event_loop_late_seconds_bucket\{.*le="([^"]+)".*\} (\S+)', metrics))
    assert float(buckets["+Inf"]) > float(buckets["0.25"])


async def test_a_follower_says_who_leads() -> None:
    async with group(PAIR, {"a-1": CountingDisk(), "b-1": CountingDisk()}) as made:
        leader = await made.leader()
        (follower,) = (node for node in made.nodes.values() if node is not leader)
        await until(lambda: follower.leader)
        with pytest.raises(NotLeading) as error:
            follower.submit(b"x")
        assert error.value.leader == leader.leader


async def test_entries_that_do_not_fit_in_memory_are_read_from_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ordering_module, "WAITING_MAX_BYTES", 25)
    monkeypatch.setattr(ordering_module, "TAKE_MAX_BYTES", 40)
    async with group(ALONE, {"a-1": CountingDisk()}) as made:
        leader = await made.leader()
        expected = [b"%09d" % number for number in range(60)]
        for payload in expected[:40]:
            leader.submit(payload)
        await asyncio.sleep(0.05)
        assert (await taken(leader, 20))[:20] == expected[:20]
        for payload in expected[40:]:
            leader.submit(payload)
        assert await taken(leader, 60) == expected


async def test_delivery_resumes_after_the_applied_index_on_restart() -> None:
    disk = CountingDisk()
    async with group(ALONE, {"a-1": disk}) as made:
        leader = await made.leader()
        for number in range(10):
            leader.submit(b"%d" % number)
        await taken(leader, 10)
    async with group(ALONE, {"a-1": disk}, applied=6) as made:
        again = await made.leader()
        assert await taken(again, 5, after=6) == [b"5", b"6", b"7", b"8", b"9"]


async def test_a_follower_with_a_full_disk_acknowledges_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ordering_module, "DISK_RETRY_S", 0.02)
    disks = {"a-1": CountingDisk(), "b-1": CountingDisk()}
    async with group(PAIR, disks) as made:
        leader = await made.leader()
        await until(lambda: leader.committed)  # the opening of its term
        (name,) = (name for name, node in made.nodes.items() if node is not leader)
        disks[name].full = True
        before = leader.committed
        leader.submit(b"x")
        await until(lambda: made.nodes[name].disk_trouble == "disk is full")
        assert leader.committed == before
        disks[name].full = False
        await until(lambda: made.nodes[name].disk_trouble is None)


async def test_a_temporarily_unreadable_raft_log_is_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ordering_module, "DISK_RETRY_S", 0.02)
    disk = CountingDisk()
    async with group(ALONE, {"a-1": disk}) as made:
        leader = await made.leader()
        leader.submit(b"x")
        await taken(leader, 1)
    async with group(ALONE, {"a-1": disk}) as made:
        disk.unreadable = 3
        # What was ordered before the start is not in memory.
        assert await taken(await made.leader(), 1) == [b"x"]
        assert disk.unreadable == 0
        assert made.nodes["a-1"].disk_trouble is None


async def test_a_leader_that_stepped_down_while_its_disk_hung_has_nothing_to_hand_over(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(ordering_module, "DISK_RETRY_S", 0.02)
    disks = {"a-1": CountingDisk(), "b-1": CountingDisk()}
    async with group(PAIR, disks) as made:
        leader = await made.leader()
        (name,) = (name for name, node in made.nodes.items() if node is leader)
        (other,) = made.nodes.keys() - {name}
        disks[name].full = True
        leader.submit(b"x")
        made.cut.add(name)
        await until(lambda: leader._node.status().role is not Role.LEADER)
        assert leader.leading  # what the core knows is announced with the next write
        leader.transfer_leadership(other)
        leader.transfer_leadership("nobody")
        disks[name].full = False
        await until(lambda: not leader.leading)


async def test_the_ready_loop_exits_if_its_ticker_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    def tick(_: RawNode) -> None:
        raise UnknownDurableState("entry 7 is missing")

    run = asyncio.create_task(OrderingGroup(ALONE, {"a-1": CountingDisk()}).nodes["a-1"].run())
    monkeypatch.setattr(RawNode, "tick", tick)
    with pytest.raises(UnknownDurableState):
        async with asyncio.timeout(PATIENCE_S):
            await run


async def test_a_message_that_no_honest_peer_sends_is_dropped_and_counted() -> None:
    async with group(PAIR, {"a-1": CountingDisk(), "b-1": CountingDisk()}) as made:
        leader = await made.leader()
        term = leader.term
        other = "b-1" if leader.leader == "a-1" else "a-1"
        for message in (
            peer_pb2.RaftMessage(type=99, term=term),
            peer_pb2.RaftMessage(type=1, term=0),
            peer_pb2.RaftMessage(type=1, term=term, entries=[peer_pb2.RaftEntry(term=term, index=77, data=b"x")]),
            peer_pb2.RaftMessage(type=1, term=term, entries=[peer_pb2.RaftEntry(term=term, index=1, type=9)]),
            peer_pb2.RaftMessage(type=1, term=term),  # there is a leader of this term already, and it is us
        ):
            leader.step(other, message)
        assert leader.refused == 5
        assert leader.leading


@pytest.mark.parametrize("time_ms", [0, 1, 2**32 - 1, 2**32, CLOCK.time_ms, 253_402_300_799_999])
def test_the_time_of_a_block_is_read_without_decoding_it(time_ms: int) -> None:
    payload = encode_block("a-1", time_ms, [b"s" * 40])
    assert block_time_ms(payload) == (time_ms if time_ms >= 2**32 else 0)
    assert block_time_ms(b"") == 0


async def test_a_future_dated_block_is_never_committed_and_its_sender_loses_leadership(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    await check_lie_is_not_committed(monkeypatch, lambda liar: encode_block(liar, CLOCK.time_ms + 3_600_000, []))


async def test_a_leader_whose_clock_is_ahead_leaves_nothing_that_blocks_the_others() -> None:
    """What it wrote down nobody would take, and where one more is away, nobody could lead without its vote."""
    names = ["a-1", "a-2", "b-1", "b-2"]
    async with group(FOUR, {name: CountingDisk() for name in names}) as made:
        leader = await made.leader()
        await until(lambda: all(node.committed for node in made.nodes.values()))
        name = next(name for name, node in made.nodes.items() if node is leader)
        others = [other for other in names if other != name]
        for other in others:
            leader._peer_clocks.received(other, CLOCK.time_ms)
        made.cut.add(others[0])
        before = leader.last_index
        with pytest.raises(NotLeading, match=f"s ahead of those of {', '.join(others)}"):
            leader.submit(encode_block(name, CLOCK.time_ms + 3_600_000, [b"s"]))
        assert leader.last_index == before
        good = encode_block(name, CLOCK.time_ms, [b"s"])
        leader.submit(good)
        for other in others[1:]:
            assert await taken(made.nodes[other], 1) == [good]


async def test_one_slow_clock_blocks_nobody() -> None:
    async with group(FOUR, {name: CountingDisk() for name in ("a-1", "a-2", "b-1", "b-2")}) as made:
        leader = await made.leader()
        name = next(name for name, node in made.nodes.items() if node is leader)
        slow = next(other for other in made.nodes if other != name)
        leader._peer_clocks.received(slow, CLOCK.time_ms - 3_600_000)
        assert leader.refusers(CLOCK.time_ms) == [slow]
        block = encode_block(name, CLOCK.time_ms, [b"s"])
        leader.submit(block)
        assert await taken(leader, 1) == [block]


async def test_a_block_in_another_name_is_never_committed_and_its_sender_loses_leadership(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    await check_lie_is_not_committed(monkeypatch, lambda liar: encode_block("z" + liar[1:], CLOCK.time_ms, [b"s"]))


async def check_lie_is_not_committed(monkeypatch: pytest.MonkeyPatch, lie: Callable[[str], bytes]) -> None:
    monkeypatch.setattr(ordering_module, "IGNORE_LEADER_S", 0.3)
    names = ["a-1", "a-2", "b-1", "b-2"]
    async with group(FOUR, {name: CountingDisk() for name in names}) as made:
        liar = await made.leader()
        honest = {name: node for name, node in made.nodes.items() if node is not liar}
        liar.submit(lie(next(name for name, node in made.nodes.items() if node is liar)))
        await until(lambda: any(node.leading for node in honest.values()))
        assert all(node.refused for node in honest.values())
        name, leader = next((name, node) for name, node in honest.items() if node.leading)
        good = encode_block(name, CLOCK.time_ms + 4_000, [])
        leader.submit(good)
        for node in honest.values():
            assert await taken(node, 1) == [good]


async def test_an_unauthorised_change_is_refused_and_its_sender_loses_leadership(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(ordering_module, "IGNORE_LEADER_S", 0.3)
    async with group(FOUR, {name: CountingDisk() for name in ("a-1", "a-2", "b-1", "b-2")}) as made:
        liar = await made.leader()
        await until(lambda: liar.committed)  # before its term is open, it makes no change at all
        honest = [node for node in made.nodes.values() if node is not liar]
        core = liar._node._raft
        core.config = replace(core.config, authorise=lambda change, before: None)
        victim = next(name for name, node in made.nodes.items() if node is not liar)
        liar._node.propose_change(ConfigurationChange((ChangeStep(ChangeAction.ADD_LEARNER, victim),)))
        liar._wake.set()
        await until(lambda: any(node.leading for node in honest))
        for node in honest:
            assert victim in node._node.status().membership.electors


async def test_entries_after_a_hung_write_do_not_count_as_the_leaders_offence() -> None:
    """The register is as of what was written: a second change of the membership seems out of turn until then."""

    def offered(index: int, entries: object) -> None:
        if index:
            raise MessageRefused("membership_refused", "out of turn")

    roster: Any = SimpleNamespace(
        offered=offered, appended=lambda _: False, in_force=lambda _: None, record=lambda _: False
    )
    node = make_ordering(
        Config(id="a-1", seed=1),
        RaftStore(CountingDisk(), node="a-1", network=bytes(32), membership=PAIR),
        tick_ms=1000,
        send=lambda to, envelope: True,
        metrics=Metrics("a-1"),
        clock=CLOCK,
        roster=roster,
    )

    def append(index: int) -> None:
        entry = peer_pb2.RaftEntry(term=1, index=index + 1, data=encode_block("b-1", CLOCK.time_ms, []))
        kind = int(MessageType.APPEND)
        node.step("b-1", peer_pb2.RaftMessage(type=kind, term=1, log_term=min(index, 1), index=index, entries=[entry]))

    append(0)
    append(1)
    assert (node.refused, node._node.status().last_index) == (0, 1)
    running = asyncio.create_task(node.run())
    await until(lambda: node.last_index == 1)
    append(1)
    assert node.refused == 1
    running.cancel()


async def test_blocks_of_earlier_terms_carry_the_names_of_their_own_leaders() -> None:
    """Whoever leads sends what others proposed before: that is no lie."""
    disks = {"a-1": CountingDisk(), "b-1": CountingDisk()}
    first = encode_block("a-1", CLOCK.time_ms, [b"one"])
    async with group(PAIR, disks) as made:
        leader = await made.leader()
        name = next(name for name, node in made.nodes.items() if node is leader)
        first = encode_block(name, CLOCK.time_ms, [b"one"])
        leader.submit(first)
        for node in made.nodes.values():
            await taken(node, 1)
        (other,) = (each for each in made.nodes if each != name)
        leader.transfer_leadership(other)
        await until(lambda: made.nodes[other].leading)
        second = encode_block(other, CLOCK.time_ms, [b"two"])
        made.nodes[other].submit(second)
        assert await taken(leader, 2) == [first, second]
        assert leader.refused == 0


@given(st.text(max_size=300), st.integers(0, 2**53), st.lists(st.binary(max_size=8), max_size=3))
def test_the_proposer_of_a_block_is_read_without_decoding_it(
    proposer: str, time_ms: int, statements: list[bytes]
) -> None:
    found = block_proposer(encode_block(proposer, time_ms, statements))
    assert found == (proposer.encode() if len(proposer.encode()) < 256 else None)


@given(st.binary(max_size=40))
def test_the_proposer_of_an_invalid_block_is_none_or_a_slice_of_it(payload: bytes) -> None:
    found = block_proposer(payload)
    assert found is None or found in payload


async def test_a_passive_leader_hands_over_and_orders_nothing_more() -> None:
    async with group(PAIR, {"a-1": CountingDisk(), "b-1": CountingDisk()}) as made:
        leader = await made.leader()
        (other,) = (node for node in made.nodes.values() if node is not leader)
        leader.submit(b"before")
        await taken(other, 1)
        leader.set_passive(passive=True)
        await until(lambda: other.leading)
        with pytest.raises(NotLeading):
            leader.submit(b"after")
        other.submit(b"goes on")
        assert await taken(leader, 2) == [b"before", b"goes on"]
