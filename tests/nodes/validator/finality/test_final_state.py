"""The state of the newest final checkpoint is retained while execution continues, in a bounded number of views."""

import asyncio
from dataclasses import replace

import pytest

from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.state.status_proof import verify_status_proof
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.finality import final_state
from comity._nodes.validator.finality.final_state import MAX_VIEWS, FinalStateUnavailable, FinalStateViews
from tests.nodes.attesters import Network

KEY = "parameter/test"


@pytest.fixture(autouse=True)
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(final_state, "WAIT_S", 0.1)


def value(number: int) -> dict[str, bytes | None]:
    return {KEY: b"%d" % number}


async def test_a_proof_is_of_the_final_block_though_the_state_has_moved_on() -> None:
    network = Network()
    node = network.nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    assert (await node.final_state.latest()).prove(KEY).value == b"1"
    second = node.append(changes=value(2))
    node.append(changes=value(3))
    assert node.chain.state.get(KEY) == b"3"
    before = (await node.final_state.latest()).prove(KEY)
    assert before.value == b"1"
    node.finalise(second)
    after = (await node.final_state.latest()).prove(KEY)
    assert after.value == b"2"
    for proof in (before, after):
        verify_status_proof(proof, network.policy)


async def test_a_waiting_request_gets_the_checkpoint_that_becomes_final() -> None:
    node = Network().nodes["kz-kgd-1"]
    waiting = asyncio.create_task(node.final_state.latest())
    await asyncio.sleep(0)
    checkpoint = node.append(changes=value(1))
    node.append(changes=value(2))
    await asyncio.sleep(0)
    node.finalise(checkpoint)
    assert (await waiting).prove(KEY).value == b"1"


async def test_no_view_is_kept_without_requests() -> None:
    node = Network().nodes["kz-kgd-1"]
    for number in range(10):
        node.finalise(node.append(changes=value(number)))
    assert node.final_state.views == 0


async def test_all_views_are_closed_after_a_while_without_requests(monkeypatch: pytest.MonkeyPatch) -> None:
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    await node.final_state.latest()
    assert node.final_state.views == 1
    monkeypatch.setattr(node.clock, "monotonic_s", lambda: 1e12)
    node.finalise(node.append(changes=value(2)))
    assert node.final_state.views == 0


async def test_views_are_bounded_while_nothing_becomes_final() -> None:
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(0)))
    await node.final_state.latest()
    for number in range(MAX_VIEWS * 2):
        node.append(changes=value(number))
    assert node.final_state.views == MAX_VIEWS


async def test_what_is_final_stays_provable_however_much_is_executed_after_it() -> None:
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(0)))
    await node.final_state.latest()
    for number in range(1, MAX_VIEWS * 2):
        node.append(changes=value(number))
    assert (await node.final_state.latest()).prove(KEY).value == b"0"


async def test_a_failure_to_take_a_view_does_not_stop_execution(monkeypatch: pytest.MonkeyPatch) -> None:
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    await node.final_state.latest()

    def refuse() -> object:
        raise StoreUnavailable("no file descriptor is left")

    monkeypatch.setattr(node.store, "view", refuse)
    node.append(changes=value(2))
    assert (await node.final_state.latest()).prove(KEY).value == b"1"


async def test_without_a_final_checkpoint_with_retained_state_the_request_fails() -> None:
    node = Network().nodes["kz-kgd-1"]
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest()
    checkpoint = node.append(changes=value(1))
    node.finalise(checkpoint)
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest(checkpoint.size + 1)


async def test_after_a_start_in_the_middle_the_next_final_checkpoint_is_proven() -> None:
    """The newest final block is not the newest block, and nobody kept its state: it is not guessed at."""
    network = Network()
    node = network.nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    node.append(changes=value(2))
    restarted = FinalStateViews(node.store, node.chain, node.clock, lambda: node.final, lambda: node.changed)
    with pytest.raises(FinalStateUnavailable):
        await restarted.latest()
    node.final_state = restarted
    node.finalise(node.append(changes=value(3)))
    assert (await restarted.latest()).prove(KEY).value == b"3"


async def test_a_view_taken_during_a_block_write_is_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    take = node.store.view

    def late() -> object:
        monkeypatch.setattr(node.store, "view", take)
        node.append(changes=value(2))
        return take()

    monkeypatch.setattr(node.store, "view", late)
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest()


async def test_a_view_taken_when_asked_stays_open_when_execution_reports_its_block_afterwards(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The others made it final, and somebody asks, between the block on the disk and the word that it is."""
    node = Network().nodes["kz-kgd-1"]
    node.finalise(node.append(changes=value(1)))
    await node.final_state.latest()
    told = node.final_state.grown
    monkeypatch.setattr(node.final_state, "grown", lambda _: None)
    checkpoint = node.append(changes=value(2))
    node.finalise(checkpoint)
    assert (await node.final_state.latest()).prove(KEY).value == b"2"
    told(checkpoint.size)
    assert node.final_state.views == 1
    assert (await node.final_state.latest()).prove(KEY).value == b"2"


@pytest.fixture
def node(monkeypatch):
    """A validator whose requests for the final state do not wait."""
    monkeypatch.setattr(final_state, "WAIT_S", -1)
    return Network().nodes["kz-kgd-1"]


async def test_views_of_pending_blocks_are_kept_from_the_first_request_on(node):
    node.append(changes=value(1))
    assert node.final_state.views == 0
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest()
    node.append(changes=value(2))
    node.final_state.became_final()
    assert node.final_state.views == 1


async def test_the_genesis_record_alone_proves_no_state(node):
    node.finalise(Checkpoint(node.chain.genesis.origin, 1, node.chain.root))
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest()


async def test_a_newer_final_checkpoint_is_served_even_before_it_is_announced(node):
    node.finalise(node.append(changes=value(1)))
    newer_size = (await node.final_state.latest()).size + 1
    newer = node.append(changes=value(2))
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest(newer_size)
    node.final = newer.size, node.network.note(newer)
    assert (await node.final_state.latest()).prove(KEY).value == b"2"


async def test_no_view_is_taken_while_a_block_is_being_written_or_after_it(node, monkeypatch):
    node.finalise(node.append(changes=value(1)))
    with monkeypatch.context() as writing:
        writing.setattr(node.chain, "growths", node.chain.growths + 1)
        with pytest.raises(FinalStateUnavailable):
            await node.final_state.latest()
    node.append(changes=value(2))
    with pytest.raises(FinalStateUnavailable):
        await node.final_state.latest()


async def test_both_views_of_one_block_are_closed(node, monkeypatch):
    checkpoint = node.append(changes=value(1))
    node.finalise(checkpoint)
    views = [node.store.view(), node.store.view()]
    monkeypatch.setattr(node.store, "view", list(views).pop)
    await node.final_state.latest()
    node.final_state.grown(checkpoint.size)
    node.final_state.close()
    for view in views:
        with pytest.raises(Misuse):
            view.get(b"key")


async def test_a_state_that_differs_from_its_block_record_is_never_proven(node, monkeypatch):
    node.finalise(node.append(changes=value(1)))
    final = await node.final_state.latest()
    outdated = node.store.view()
    monkeypatch.setattr(node.store, "view", lambda: outdated)
    node.finalise(node.append(changes=value(2)))
    with pytest.raises(UnknownDurableState):
        replace(final, state=node.chain.state).prove(KEY)
    with pytest.raises(UnknownDurableState):
        await node.final_state.latest()


async def test_a_final_checkpoint_that_ends_with_no_block_record_is_reported_as_damage(node, monkeypatch):
    statement = node.network.world.enrol()
    node.finalise(node.append(statement))
    monkeypatch.setattr(node.chain, "entry", lambda _: statement.raw)
    with pytest.raises(UnknownDurableState):
        await node.final_state.latest()
