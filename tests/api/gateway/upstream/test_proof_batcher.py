"""Concurrent proof requests share one query, and each gets the result that it would get alone."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress

import pytest

from comity._api.gateway.upstream.pool import PROOFS_TIMEOUT_S, ValidatorPool
from comity._api.gateway.upstream.proof_batcher import ProofBatcher
from comity._api.gateway.upstream.submit_results import Accepted
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.validator_service import MAX_PROOFS
from comity._ledger.merkle import leaf_hash
from tests.api.gateway.upstream.pool_support import submit
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import FakeLedger, FakeValidator, signed_statement
from tests.support.waiting import PATIENCE_S, until


async def _final(pool: ValidatorPool, count: int) -> list[bytes]:
    """Add `count` statements and wait until the gateway knows that they are final."""
    raws = [signed_statement().raw for _ in range(count)]
    answers = await asyncio.gather(*(submit(pool, raw) for raw in raws))
    places = [answer.index for answer in answers if isinstance(answer, Accepted)]
    await asyncio.wait_for(pool.finality.beyond(max(places)), PATIENCE_S)
    return raws


async def test_requests_that_arrive_during_a_batch_are_sent_in_the_next(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    raws = await _final(pool, MAX_PROOFS + 9)
    validators[0].holds_proofs = asyncio.Event()
    first = asyncio.create_task(pool.proof(leaf_hash(raws[0])))
    await until(lambda: bool(validators[0].proofs_asked))
    others = [asyncio.create_task(pool.proof(leaf_hash(raw))) for raw in raws[1:]]
    await asyncio.sleep(0)
    validators[0].holds_proofs.set()
    replies = await asyncio.gather(first, *others)
    assert [reply.statement for reply in replies] == raws
    assert all(reply.proof for reply in replies)
    assert validators[0].proofs_asked == [1, MAX_PROOFS, 8]
    assert "GetProof" not in validators[0].calls


async def test_an_unprovable_statement_does_not_affect_the_rest_of_its_batch(pool: ValidatorPool) -> None:
    raws = await _final(pool, 3)
    ids = [leaf_hash(raws[0]), bytes(32), leaf_hash(raws[1]), leaf_hash(raws[2])]
    replies = await asyncio.gather(*map(pool.proof, ids))
    assert [reply.found for reply in replies] == [True, False, True, True]
    assert [reply.statement for reply in replies if reply.found] == raws


@pytest.mark.parametrize("why", ["hangs", "is behind"])
async def test_proofs_are_requested_separately_if_the_validator_cannot_batch(
    pool: ValidatorPool, ledger: FakeLedger, validators: list[FakeValidator], why: str, clock: Clock
) -> None:
    raws = await _final(pool, 5)
    if why == "hangs":
        validators[0].holds_proofs = validators[1].holds_proofs = asyncio.Event()
    else:
        validators[0].behind_at = 1
    asking = asyncio.gather(*(pool.proof(leaf_hash(raw)) for raw in raws))
    if why == "hangs":
        await until(lambda: validators[0].proofs_asked)
        clock.advance(PROOFS_TIMEOUT_S)
    replies = await asking
    assert [reply.statement for reply in replies] == raws
    assert all(reply.final and reply.proof for reply in replies)


async def test_a_cancelled_request_does_not_affect_the_rest_of_its_batch(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    raws = await _final(pool, 3)
    tasks = [asyncio.create_task(pool.proof(leaf_hash(raw))) for raw in raws]
    await asyncio.sleep(0)
    tasks[1].cancel()
    with suppress(asyncio.CancelledError):
        await tasks[1]
    assert (await tasks[0]).statement == raws[0]
    assert (await tasks[2]).statement == raws[2]


async def test_no_request_is_left_waiting_when_the_batcher_is_not_running() -> None:
    asked = asyncio.Event()

    async def ask(ids: Sequence[bytes]) -> Sequence[wire.ProofReply]:
        asked.set()
        await asyncio.sleep(3600)
        return ()

    questions = ProofBatcher(ask)
    assert await questions.proof(bytes(32)) is None  # it has not begun
    running = asyncio.create_task(questions.run())
    await asyncio.sleep(0)
    on_its_way = asyncio.create_task(questions.proof(bytes(32)))
    await asked.wait()
    waiting = asyncio.create_task(questions.proof(bytes(32)))
    await asyncio.sleep(0)
    running.cancel()
    assert list(await asyncio.wait_for(asyncio.gather(on_its_way, waiting), PATIENCE_S)) == [None, None]
    assert await questions.proof(bytes(32)) is None


async def test_a_batch_with_too_many_replies_is_discarded_and_the_next_is_still_sent() -> None:
    given = [2, 1]
    proof = wire.ProofReply(found=True, final=True, proof=b"a proof")

    async def ask(ids: Sequence[bytes]) -> Sequence[wire.ProofReply]:
        return [proof] * given.pop(0)

    questions = ProofBatcher(ask)
    running = asyncio.create_task(questions.run())
    await asyncio.sleep(0)
    assert await questions.proof(bytes(32)) is None
    assert await questions.proof(bytes(32)) == proof
    running.cancel()
