"""api/gateway/upstream/pool.py against validators that fail in every way they may."""

import asyncio
import errno
from collections.abc import Callable
from functools import partial

import pytest

from comity._api.gateway.config import ValidatorEndpoint
from comity._api.gateway.upstream import submit_streams
from comity._api.gateway.upstream.channel import HEALTH_MISSES_MAX
from comity._api.gateway.upstream.pool import HEALTH_TIMEOUT_S, ValidatorPool
from comity._api.gateway.upstream.submit_results import Accepted, Answer, Refused, Rejected, Unavailable
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._ledger.chain.gap import Gap, OldEntriesMissing
from comity._ledger.merkle import leaf_hash
from comity._nodes.validator.intake.service import MAX_KEYS
from tests.api.gateway.upstream.pool_support import submit
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import FakeLedger, FakeValidator, signed_statement
from tests.support.waiting import PATIENCE_S, until


def _always(result: wire.Result, raw: bytes) -> wire.Result:
    return result


async def test_a_statement_is_accepted_and_its_finality_follows(pool: ValidatorPool, ledger: FakeLedger) -> None:
    answer = await submit(pool, signed_statement().raw)
    assert isinstance(answer, Accepted)
    assert (answer.index, answer.height, answer.duplicate) == (1, 1, False)
    assert await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S) == ledger.final_size == 3
    assert pool.finality.checkpoint == ledger.note()


async def test_a_repeated_statement_is_a_duplicate_with_the_same_index(pool: ValidatorPool) -> None:
    raw = signed_statement().raw
    first, again = await submit(pool, raw), await submit(pool, raw)
    assert isinstance(first, Accepted)
    assert again == Accepted(first.index, first.height, first.block_time_ms, True)


async def test_concurrent_submissions_of_one_statement_are_sent_once_and_both_answered(
    pool: ValidatorPool, ledger: FakeLedger
) -> None:
    raw = signed_statement().raw
    answers = await asyncio.gather(*(submit(pool, raw) for _ in range(5)))
    assert len(set(answers)) == 1
    assert ledger.submissions == [raw]


async def test_rejection_refusal_and_overload_are_distinguished(pool: ValidatorPool, ledger: FakeLedger) -> None:
    refused = wire.Refused
    cases: list[tuple[wire.Result, Answer]] = [
        (
            wire.Result(rejected=wire.Rejected(code=307, name="declaration_not_released")),
            Rejected(307, "declaration_not_released"),
        ),
        (
            wire.Result(rejected=wire.Rejected(code=107, name="payload_field_wrong_type", detail="d")),
            Rejected(107, "payload_field_wrong_type", "d"),
        ),
        (
            wire.Result(refused=refused(reason=refused.UNTRUE, code="bad_signature", detail="d")),
            Refused(False, "bad_signature", "d"),
        ),
        (
            wire.Result(refused=refused(reason=refused.MALFORMED, code="wrong_tag", detail="d")),
            Refused(True, "wrong_tag", "d"),
        ),
        (
            wire.Result(refused=refused(reason=refused.OVERLOADED, detail="full", retry_after_ms=700)),
            Unavailable("overloaded", "full", 700),
        ),
        (wire.Result(), Unavailable("validators_unreachable", "a validator gave no outcome", 1000)),
    ]
    for result, expected in cases:
        ledger.decide = partial(_always, result)
        assert await submit(pool, signed_statement().raw) == expected


class _FullDisk:
    """A logger that raises on every call."""

    def __getattr__(self, name: str) -> Callable[..., None]:
        def fail(*_: object, **__: object) -> None:
            raise OSError(errno.ENOSPC, "No space left on device")

        return fail


async def test_a_gateway_reconnects_to_a_validator_even_if_logging_fails(
    pool: ValidatorPool, validators: list[FakeValidator], monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as full:
        full.setattr("comity._api.gateway.upstream.pool.log", _FullDisk())
        full.setattr("comity._api.gateway.upstream.submit_streams.log", _FullDisk())
        full.setattr(pool.unreachable, "_log", _FullDisk())
        for validator in validators:
            await validator.stop()
        await until(lambda: all(lane.misses > HEALTH_MISSES_MAX for lane in pool.lanes))
    for validator in validators:
        await validator.start()
    await until(lambda: pool.best_status() is not None)
    assert isinstance(await submit(pool, signed_statement().raw), Accepted)


async def test_a_failing_callback_does_not_block_other_waiters(pool: ValidatorPool) -> None:
    raw, told = signed_statement().raw, asyncio.Event()

    def fail(_: Answer) -> None:
        raise RuntimeError("a fault of whoever waits")

    pool.streams.submit(leaf_hash(raw), raw, fail)
    pool.streams.submit(leaf_hash(raw), raw, lambda _: told.set())
    await asyncio.wait_for(told.wait(), PATIENCE_S)
    pool.finality.when_final(10, lambda: fail(Accepted(1, 1, 1, False)))
    told.clear()
    pool.finality.when_final(11, told.set)
    pool.finality.advance(20, b"")
    assert told.is_set()


async def test_statements_are_batched_while_a_response_is_slow(
    pool: ValidatorPool,
    validators: list[FakeValidator],
    ledger: FakeLedger,
    monkeypatch: pytest.MonkeyPatch,
    clock: Clock,
) -> None:
    await submit(pool, signed_statement().raw)
    monkeypatch.setattr(submit_streams, "BATCH_DELAY_FRACTION", 1.0)
    monkeypatch.setattr(submit_streams, "BATCH_DELAY_MAX_S", 3600.0)
    monkeypatch.setattr(pool.streams, "_timeout_s", 3 * 3600.0)
    validators[0].holds_answers = True
    answers = [asyncio.create_task(submit(pool, signed_statement().raw))]
    await until(lambda: len(ledger.submissions) == 2)
    await clock.rest()
    clock.advance(3600)  # the next message is followed by a delay as long as this statement has waited
    for _ in range(6):
        answers.append(asyncio.create_task(submit(pool, signed_statement().raw)))
        await clock.rest()
    validators[0].holds_answers = False
    await until(lambda: len(ledger.submissions) >= 3)
    await clock.rest()
    clock.advance(3600)
    assert all(isinstance(each, Accepted) for each in await asyncio.gather(*answers))
    assert [count for validator in validators for count in validator.batches] == [1, 1, 1, 5]


async def test_many_statements_travel_in_few_messages(pool: ValidatorPool, validators: list[FakeValidator]) -> None:
    await submit(pool, signed_statement().raw)
    raws = [signed_statement().raw for _ in range(600)]
    answers = await asyncio.gather(*(submit(pool, raw) for raw in raws))
    assert all(isinstance(answer, Accepted) and not answer.duplicate for answer in answers)
    assert len(validators[0].batches) <= 6


async def test_statements_go_to_the_leader_when_it_is_ours(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    validators[0].leader = validators[1].leader = "kz-kgd-2"
    await until(lambda: all(lane.status is not None and lane.status.leader == "kz-kgd-2" for lane in pool.lanes))
    await submit(pool, signed_statement().raw)
    assert (validators[0].ordered, validators[1].ordered) == (0, 1)


async def test_a_stream_that_breaks_in_mid_flight_loses_and_duplicates_nothing(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger
) -> None:
    await submit(pool, signed_statement().raw)
    validators[0].break_after = 1
    raws = [signed_statement().raw for _ in range(300)]
    answers = await asyncio.gather(*(submit(pool, raw) for raw in raws))
    assert all(isinstance(answer, Accepted) for answer in answers)
    assert [raw for raw, _ in ledger.entries if raw in set(raws)] == raws
    assert pool.streams.resent > 0


async def test_the_pool_can_be_closed_at_any_moment_while_connecting(validators: list[FakeValidator]) -> None:
    endpoints = [ValidatorEndpoint(each.name, "127.0.0.1", each.port) for each in validators]
    for moment in range(60):
        pool = ValidatorPool(endpoints, None)
        await pool.start()
        for _ in range(moment):
            await asyncio.sleep(0)
        await asyncio.sleep(moment % 6 / 1000)
        closing = asyncio.create_task(pool.close())
        done, _ = await asyncio.wait({closing}, timeout=PATIENCE_S)
        assert done, f"still closing, begun {moment} turns after the start"


async def test_a_validator_that_is_killed_is_replaced_and_found_again_when_it_is_back(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    await submit(pool, signed_statement().raw)
    await validators[0].stop()
    assert isinstance(await submit(pool, signed_statement().raw), Accepted)
    assert validators[1].ordered == 1
    await validators[0].start()
    await until(lambda: pool.lanes[0].up)
    await validators[1].stop()
    assert isinstance(await submit(pool, signed_statement().raw), Accepted)
    assert validators[0].ordered == 2


async def test_a_validator_that_hangs_with_its_connection_open_is_abandoned(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger, clock: Clock
) -> None:
    await submit(pool, signed_statement().raw)
    validators[0].silent = validators[0].deaf = True
    submitting = asyncio.create_task(submit(pool, signed_statement().raw))
    await until(lambda: validators[0].ordered == 2)
    for misses in range(HEALTH_MISSES_MAX):
        await until(lambda misses=misses: validators[0].ignored > misses and not pool.lanes[1].misses)
        assert (pool.lanes[0].misses, submitting.done()) == (misses, False)
        clock.advance(HEALTH_TIMEOUT_S)
        await until(lambda misses=misses: pool.lanes[0].misses > misses)
    answer = await submitting
    # The hanging validator had committed it, so the other one already has it.
    assert isinstance(answer, Accepted)
    assert answer.duplicate
    assert len(ledger.entries) == 5


async def test_a_validator_without_a_leader_passes_the_statement_to_the_other(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    await submit(pool, signed_statement().raw)
    validators[0].no_leader = True
    assert isinstance(await submit(pool, signed_statement().raw), Accepted)
    assert validators[1].ordered == 1


async def test_no_leader_is_reported_after_each_validator_was_tried(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger
) -> None:
    for validator in validators:
        validator.no_leader = True
    await until(lambda: all(lane.up for lane in pool.lanes))
    answer = await submit(pool, signed_statement().raw)
    assert answer == Unavailable("not_ordered_in_time", "no leader", 1000)
    assert len(ledger.submissions) == 2


async def test_an_unreachable_authority_is_named_with_a_retry_time(pool: ValidatorPool, ledger: FakeLedger) -> None:
    ledger.missing = ("cn-gacc",)
    answer = await submit(pool, signed_statement().raw)
    assert isinstance(answer, Unavailable)
    assert (answer.code, answer.missing_authorities, answer.retry_after_ms) == (
        "authority_unreachable",
        ("cn-gacc",),
        2500,
    )
    assert "waiting for cn-gacc" in answer.detail
    await until(lambda: pool.missing_authorities() == ("cn-gacc",))


async def test_the_response_is_quick_when_all_validators_are_down(
    pool: ValidatorPool, validators: list[FakeValidator], clock: Clock
) -> None:
    for validator in validators:
        await validator.stop()
    await until(lambda: not any(lane.up for lane in pool.lanes))
    answer = await clock.advance_until(submit(pool, signed_statement().raw))
    assert isinstance(answer, Unavailable)
    assert answer.code == "validators_unreachable"
    with pytest.raises(Problem, match="validators_unreachable"):
        await pool.statement(bytes(32))


async def test_a_statement_submitted_before_any_connection_waits_for_one(ledger: FakeLedger, clock: Clock) -> None:
    validator = FakeValidator("kz-kgd-1", ledger)
    await validator.start()
    pool = ValidatorPool([ValidatorEndpoint("kz-kgd-1", "127.0.0.1", validator.port)], None)
    await pool.start()
    try:
        assert isinstance(await submit(pool, signed_statement().raw), Accepted)
    finally:
        await pool.close()
        await validator.stop()


async def test_an_unanswered_statement_times_out(
    pool: ValidatorPool, validators: list[FakeValidator], clock: Clock
) -> None:
    for validator in validators:
        validator.silent = True
    submitting = asyncio.create_task(submit(pool, signed_statement().raw))
    await clock.rest()
    clock.advance(9)
    await clock.rest()
    assert not submitting.done()
    clock.advance(1)
    assert await submitting == Unavailable("not_ordered_in_time", "no answer within 10 s", 1000)
    assert pool.streams.in_flight == 0


async def test_statements_beyond_the_in_flight_limit_are_refused_immediately(ledger: FakeLedger, clock: Clock) -> None:
    validator = FakeValidator("kz-kgd-1", ledger)
    validator.silent = True
    await validator.start()
    pool = ValidatorPool([ValidatorEndpoint("kz-kgd-1", "127.0.0.1", validator.port)], None, in_flight_max=2)
    await pool.start()
    waiting = [asyncio.create_task(submit(pool, signed_statement().raw)) for _ in range(2)]
    await asyncio.sleep(0)
    answer = await submit(pool, signed_statement().raw)
    assert isinstance(answer, Unavailable)
    assert answer.code == "overloaded"
    await pool.close()
    assert {(await task).code for task in waiting} == {"shutting_down"}  # type: ignore[union-attr]
    assert isinstance(await submit(pool, signed_statement().raw), Unavailable)
    await validator.stop()


async def test_bytes_beyond_the_in_flight_limit_are_refused_until_some_are_answered(
    ledger: FakeLedger, clock: Clock
) -> None:
    validator = FakeValidator("kz-kgd-1", ledger)
    await validator.start()
    small = [signed_statement() for _ in range(3)]
    large = signed_statement(payload={"n": bytes(4_000)})
    limit_bytes = len(large.raw) + len(small[0].raw)
    endpoint = ValidatorEndpoint("kz-kgd-1", "127.0.0.1", validator.port)
    pool = ValidatorPool([endpoint], None, in_flight_max_bytes=limit_bytes)
    first = asyncio.create_task(submit(pool, large.raw))
    second = asyncio.create_task(submit(pool, small[0].raw))
    await asyncio.sleep(0)
    assert pool.streams.in_flight_bytes == limit_bytes
    answer = await asyncio.wait_for(submit(pool, small[1].raw), PATIENCE_S)
    assert isinstance(answer, Unavailable)
    assert (answer.code, answer.retry_after_ms) == ("overloaded", 1000)
    again = asyncio.create_task(submit(pool, large.raw))  # already in flight, so it uses no more memory
    await pool.start()
    assert isinstance(await first, Accepted)
    assert isinstance(await second, Accepted)
    assert isinstance(await again, Accepted)
    assert pool.streams.in_flight_bytes == 0
    assert isinstance(await submit(pool, small[2].raw), Accepted)
    await pool.close()
    await validator.stop()


async def test_a_late_response_does_not_affect_a_resubmission_of_the_same_statement(
    ledger: FakeLedger, clock: Clock
) -> None:
    validator = FakeValidator("kz-kgd-1", ledger)
    validator.holds_answers = True
    await validator.start()
    endpoint = ValidatorEndpoint("kz-kgd-1", "127.0.0.1", validator.port)
    pool = ValidatorPool([endpoint], None)
    await pool.start()
    await until(lambda: pool.lanes[0].up)
    raw = signed_statement().raw
    late = await clock.advance_until(submit(pool, raw))
    assert isinstance(late, Unavailable)
    answers: list[Answer] = []
    for _ in range(2):
        pool.streams.submit(leaf_hash(raw), raw, answers.append)
    validator.holds_answers = False
    await until(lambda: len(answers) == 2)
    assert (pool.streams.in_flight, pool.streams.in_flight_bytes) == (0, 0)
    await pool.close()
    await validator.stop()


async def test_queries_fail_over_when_the_best_validator_is_down(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    raw = signed_statement().raw
    await submit(pool, raw)
    await validators[0].stop()
    info = await pool.statement(leaf_hash(raw))
    assert (info.found, info.statement) == (True, raw)


async def _final(pool: ValidatorPool) -> bytes:
    """A statement that this gateway knows to be final."""
    raw = signed_statement().raw
    answer = await submit(pool, raw)
    assert isinstance(answer, Accepted)
    await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S)
    return leaf_hash(raw)


@pytest.mark.parametrize("lagging", [0, 1])
async def test_a_lagging_validator_cannot_make_a_final_statement_disappear(
    pool: ValidatorPool, validators: list[FakeValidator], lagging: int
) -> None:
    statement_id = await _final(pool)
    validators[lagging].behind_at = 1
    for _ in range(5):
        assert (await pool.statement(statement_id)).final
        assert (await pool.proof(statement_id)).final
        assert (await pool.records_reply(["registry/kz/truck/t-001"])).size >= pool.finality.size
        assert (await pool.list_records("registry/", "", 10)).size >= pool.finality.size
    assert await pool.tile("tile/0/000.p/3") == b"tile/0/000.p/3"
    assert [entry.index for entry in (await pool.entries(1, 10)).entries] == [1, 2]
    assert (await pool.crossing_pass("26KZAAAAAAAAAAAAK4")).crossing_pass


async def test_a_validator_without_the_cosignatures_cannot_downgrade_a_final_statement(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger, clock: Clock
) -> None:
    statement_id = await _final(pool)
    ledger.final_size = 1  # all have executed it, none has it final
    with pytest.raises(Problem) as caught:
        await clock.advance_until(pool.statement(statement_id))
    assert caught.value.code == "validators_unreachable"
    ledger.final_size = len(ledger.entries)
    assert (await pool.statement(statement_id)).final


async def test_if_all_validators_lag_the_result_is_retry_later_and_never_not_found(
    pool: ValidatorPool, validators: list[FakeValidator], clock: Clock
) -> None:
    statement_id = await _final(pool)
    for validator in validators:
        validator.behind_at = 1
    questions = (
        pool.statement(statement_id),
        pool.proof(statement_id),
        pool.records_reply(["registry/x"]),
        pool.tile("tile/0/000.p/3"),
        pool.entries(1, 10),
    )
    for answer in await clock.advance_until(asyncio.gather(*questions, return_exceptions=True)):
        assert isinstance(answer, Problem)
        assert "behind the 3 entries that are final" in str(answer)


@pytest.mark.parametrize("shown_by", ["the statement", "a page of entries"])
async def test_a_statement_reported_as_final_stays_visible_before_its_checkpoint_arrives(
    pool: ValidatorPool, validators: list[FakeValidator], shown_by: str, clock: Clock
) -> None:
    """The validator that reported it stopped before sending the checkpoint, and the other does not have it yet."""
    statement_id = await _final(pool)
    pool.finality.size = 1
    if shown_by == "the statement":
        assert (await pool.statement(statement_id)).final
    else:
        assert len((await pool.entries(1, 10, may_lag=True)).entries) == 2
    for validator in validators:
        validator.behind_at = 1
    with pytest.raises(Problem, match="are behind the") as caught:
        await clock.advance_until(pool.statement(statement_id))
    assert caught.value.code == "validators_unreachable"


async def test_a_validator_that_catches_up_in_time_answers(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    statement_id = await _final(pool)
    for validator in validators:
        validator.behind_at = 1
    asking = asyncio.create_task(pool.statement(statement_id))
    await until(lambda: all("GetStatement" in validator.calls for validator in validators))
    validators[1].behind_at = None
    assert (await asking).final


async def test_an_up_to_date_validator_reports_a_missing_statement(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    await _final(pool)
    validators[0].behind_at = 1
    assert not (await pool.statement(bytes(32))).found
    assert not (await pool.proof(bytes(32))).found


async def test_finality_is_followed_through_another_validator_when_one_breaks(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger
) -> None:
    await submit(pool, signed_statement().raw)
    await pool.finality.beyond(2)
    following = next(v for v in validators if v.followers)
    await following.stop()
    answer = await submit(pool, signed_statement().raw)
    assert isinstance(answer, Accepted)
    assert await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S) == ledger.final_size


async def test_finality_is_followed_only_at_the_validator_that_receives_statements(
    pool: ValidatorPool, validators: list[FakeValidator]
) -> None:
    """Otherwise every response would wait for the slower of the two."""
    for leader in (*validators, validators[0]):
        for each in validators:
            each.leader = leader.name
        await until(lambda: all(each.followers == (each.name == each.leader) for each in validators))
        await until(lambda: all(lane.status.leader == validators[0].leader for lane in pool.lanes))
        before = leader.ordered
        answer = await submit(pool, signed_statement().raw)
        assert leader.ordered == before + 1
        assert await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S) > answer.index


async def test_a_second_validator_is_followed_while_the_best_one_reports_no_checkpoints(
    pool: ValidatorPool, validators: list[FakeValidator], clock: Clock
) -> None:
    best, other = validators[:2]
    await until(lambda: (best.followers, other.followers) == (1, 0))
    best.keeps_finality_to_itself = True
    answer = await submit(pool, signed_statement().raw)
    assert best.ordered == 1
    assert await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S) > answer.index
    best.keeps_finality_to_itself = False
    await clock.advance_until(lambda: (best.followers, other.followers) == (1, 0), step_s=1)


async def test_finality_is_followed_again_when_streams_open_before_the_status_is_answered(
    pool: ValidatorPool, validators: list[FakeValidator], ledger: FakeLedger
) -> None:
    await submit(pool, signed_statement().raw)
    for validator in validators:
        await validator.stop()
    await until(lambda: all(lane.misses >= HEALTH_MISSES_MAX and not lane.up for lane in pool.lanes))
    for validator in validators:
        validator.deaf = True  # like a validator that is busy with recovery
        await validator.start()
    await until(lambda: all(lane.up for lane in pool.lanes))
    await until(lambda: all(validator.ignored for validator in validators))
    for validator in validators:
        validator.deaf = False
    answer = await submit(pool, signed_statement().raw)
    assert isinstance(answer, Accepted)
    assert await asyncio.wait_for(pool.finality.beyond(answer.index), PATIENCE_S) == ledger.final_size


async def test_a_large_set_of_records_is_fetched_in_several_queries(pool: ValidatorPool, ledger: FakeLedger) -> None:
    ledger.records |= {f"successor/kz/declarant/{number}": b"%d" % number for number in range(MAX_KEYS + 1)}
    assert await pool.records(ledger.records) == ledger.records


async def test_a_read_that_needs_missing_old_entries_goes_to_a_colleague_or_gets_503(
    pool: ValidatorPool, validators: list[FakeValidator], clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    statement_id = await _final(pool)

    def missing(_: object) -> None:
        raise OldEntriesMissing(Gap(1, 4))

    for lacking in validators:
        with monkeypatch.context() as patch:
            patch.setattr(lacking, "_proof_of", missing)
            assert (await pool.proof(statement_id)).found
    for lacking in validators:
        monkeypatch.setattr(lacking, "_proof_of", missing)
    with pytest.raises(Problem, match="fetching old entries: 256 of 1024") as caught:
        await clock.advance_until(pool.proof(statement_id))
    assert caught.value.code == "validators_unreachable"
