"""The gateway's gRPC service and the device's client, over real sockets."""

import asyncio
from collections.abc import AsyncIterator

import grpc
import grpc.aio
import pytest

from comity._api.client import grpc as grpc_client
from comity._api.client.exchange import (
    MalformedStatement,
    NotAuthenticated,
    RejectedStatement,
    Unreachable,
    UntrueAnswer,
)
from comity._api.client.grpc import DeviceClient
from comity._api.client.http import TokenSigner
from comity._api.gateway.server.grpc_service import (
    INTAKE_BATCH_STATEMENTS,
    REQUEST_MAX_STATEMENTS,
    STATUS_CODES,
    UNFETCHED_MAX_STATUSES,
    SubmitSession,
)
from comity._api.proto import gateway_pb2 as wire
from comity._api.proto import gateway_pb2_grpc as service
from comity._api.proto import validator_pb2
from comity._api.protocol.problems import PROBLEMS
from comity._ledger.merkle import leaf_hash
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import PATIENCE_S, until


@pytest.fixture
async def device(running: ServedGateway) -> AsyncIterator[DeviceClient]:
    signer = TokenSigner(running.people["kz/truck/t-001"], participant="kz/truck/t-001", origin=ORIGIN)
    async with DeviceClient([running.grpc_target], signer=signer, until_final=False) as client:
        yield client


async def test_a_statement_is_answered_as_committed_and_then_as_final(
    running: ServedGateway, device: DeviceClient
) -> None:
    running.ledger.finalise_at_once = False
    submission = await device.submit(signed_statement().raw)
    receipt = await asyncio.wait_for(submission.committed(), PATIENCE_S)
    assert (receipt.index, receipt.state) == (1, "committed")
    assert device.unanswered == []
    running.ledger.finalise()
    assert (await asyncio.wait_for(submission.final(), PATIENCE_S)).final


async def test_one_that_waits_for_final_is_answered_once(running: ServedGateway) -> None:
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        call = service.GatewayStub(channel).Submit()
        statements = [signed_statement().raw for _ in range(5)]
        await call.write(wire.SubmitRequest(statements=statements, wait=wire.WAIT_FINAL))
        await call.done_writing()
        statuses = [status async for reply in call for status in reply.statuses]
    assert [status.state for status in statuses] == [wire.STATE_FINAL] * 5
    assert sorted(status.index for status in statuses) == [1, 3, 5, 7, 9]


async def test_a_stream_fails_after_a_message_that_cannot_be_decoded(running):
    before, after = (wire.SubmitRequest(statements=[signed_statement().raw], wait=wire.WAIT_FINAL) for _ in range(2))
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        submit = channel.stream_stream("/comity.gateway.v1.Gateway/Submit")
        call = submit(iter([before.SerializeToString(), b"\xff\xff\xff", after.SerializeToString()]))
        (status,) = wire.SubmitReply.FromString(await call.read()).statuses
        assert status.id == leaf_hash(before.statements[0])
        assert await call.code() == grpc.StatusCode.INTERNAL


async def test_a_stream_fails_if_it_stops_waiting_for_a_statement_to_become_final(running, monkeypatch):
    monkeypatch.setattr("comity._api.gateway.server.grpc_service.HALF_CLOSED_TIMEOUT_S", 0)
    running.ledger.finalise_at_once = False
    request = wire.SubmitRequest(statements=[signed_statement().raw], wait=wire.WAIT_FINAL)
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        call = service.GatewayStub(channel).Submit(iter([request]))
        assert await call.code() == grpc.StatusCode.UNAVAILABLE
        assert "not final yet" in await call.details()


async def test_a_response_that_is_not_sent_yet_counts_as_pending():
    session = SubmitSession(None, 10)
    session.end_input()
    session._push(wire.StatementStatus(id=b"late"))
    assert session.has_pending()
    assert len([reply async for reply in session.replies()]) == 1
    assert not session.has_pending()


async def test_a_stream_of_events_fails_when_the_gateway_stops(running, device):
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        stub = service.GatewayStub(channel)
        metadata = await device._metadata(stub)
        running.gateway.stopping.set()
        call = stub.Events(wire.EventsRequest(), metadata=metadata)
        assert await call.code() == grpc.StatusCode.UNAVAILABLE
        assert "resume after the last index" in await call.details()


async def test_thousands_are_answered_once_each_in_batches(running: ServedGateway, device: DeviceClient) -> None:
    raws = [signed_statement().raw for _ in range(2000)]
    submissions = [await device.submit(raw) for raw in raws]
    receipts = await asyncio.gather(*(submission.final() for submission in submissions))
    assert len({receipt.index for receipt in receipts}) == 2000
    assert len(running.ledger.entries) == 4001


async def test_garbage_and_rejections_are_definite_and_do_not_disturb_the_rest(
    running: ServedGateway, device: DeviceClient
) -> None:
    doomed = signed_statement().raw
    rejected = validator_pb2.Rejected(code=300, name="movement_unknown", detail="sub: expected one, got another")
    running.ledger.decide = lambda raw: validator_pb2.Result(rejected=rejected) if raw == doomed else None
    garbage = await device.submit(b"\xff" * 40)
    refused = await device.submit(doomed)
    good = await device.submit(signed_statement().raw)
    assert (await good.committed()).index == 1
    with pytest.raises(MalformedStatement, match="wrong_tag"):
        await garbage.committed()
    with pytest.raises(RejectedStatement) as caught:
        await refused.final()
    assert (caught.value.outcome_code, caught.value.outcome) == (300, "movement_unknown")
    assert caught.value.detail == "sub: expected one, got another"
    with pytest.raises(MalformedStatement):
        await device.submit(bytes(40_000))


async def test_an_absent_authority_only_delays(running: ServedGateway, device: DeviceClient, clock: Clock) -> None:
    running.ledger.missing = ("cn-gacc",)
    raws = [signed_statement().raw for _ in range(20)]
    submissions = [await device.submit(raw) for raw in raws]
    await until(lambda: set(running.ledger.submissions) == set(raws))
    assert device.unanswered == raws
    running.ledger.missing = ()
    receipts = await clock.advance_until(asyncio.gather(*(s.final() for s in submissions)))
    assert len({receipt.index for receipt in receipts}) == 20
    assert len(running.ledger.entries) == 41


async def test_validator_failures_lose_and_duplicate_nothing(running: ServedGateway, device: DeviceClient) -> None:
    running.validators[0].break_after = 50
    raws = [signed_statement().raw for _ in range(400)]
    submissions = [await device.submit(raw) for raw in raws]
    await running.validators[1].stop()
    await asyncio.wait_for(asyncio.gather(*(s.final() for s in submissions)), PATIENCE_S)
    assert sorted(raw for raw, _ in running.ledger.entries if raw in set(raws)) == sorted(raws)


async def test_a_statement_that_is_not_answered_can_be_kept_by_the_device(running: ServedGateway) -> None:
    device = DeviceClient(["127.0.0.1:1"])
    device.start()
    raw = signed_statement().raw
    submission = await device.submit(raw)
    assert await device.submit(raw) is submission
    await device.close()
    assert device.unanswered == [raw]
    with pytest.raises(Unreachable):
        await submission.final()


async def test_the_next_gateway_is_tried_when_one_is_unavailable(running: ServedGateway, clock: Clock) -> None:
    async with DeviceClient(["127.0.0.1:1", running.grpc_target]) as device:
        device_submission = await device.submit(signed_statement().raw)
        await clock.advance_until(lambda: running.ledger.submissions)
        assert (await asyncio.wait_for(device_submission.final(), PATIENCE_S)).final


async def test_a_sender_with_too_many_unanswered_statements_is_slowed_not_disconnected(running: ServedGateway) -> None:
    async with DeviceClient([running.grpc_target], unanswered_max=10) as device:
        for _ in range(100):
            await device.submit(signed_statement().raw)
            assert len(device.unanswered) <= 10
        await asyncio.wait_for(device.drain(), PATIENCE_S)
    assert len(running.ledger.entries) == 201


async def test_each_statement_beyond_the_message_limit_is_refused_by_its_id(running: ServedGateway) -> None:
    raws = [signed_statement().raw for _ in range(REQUEST_MAX_STATEMENTS)]
    beyond = [signed_statement().raw for _ in range(3)] + [b"", b"\xff"]
    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        call = service.GatewayStub(channel).Submit()
        await call.write(wire.SubmitRequest(statements=raws + beyond, wait=wire.WAIT_FINAL))
        await call.done_writing()
        statuses = {status.id: status async for reply in call for status in reply.statuses}
    assert set(statuses) == {leaf_hash(raw) for raw in raws + beyond}
    assert {statuses[leaf_hash(raw)].state for raw in raws} == {wire.STATE_FINAL}
    for raw in beyond:
        status = statuses[leaf_hash(raw)]
        assert (status.state, status.problem) == (wire.STATE_REFUSED, "too_many")
        assert f"got {len(raws + beyond)}" in status.detail


class _Unread:
    """Return a session that nobody reads from, with a limit on pending statements."""

    def __init__(self, running: ServedGateway, clock: Clock, unanswered_max: int) -> None:
        self._clock = clock
        self.session = SubmitSession(running.gateway, unanswered_max)

    async def take(self, request: wire.SubmitRequest) -> bool:
        """Return whether the session accepted the complete message."""
        taking = asyncio.create_task(self.session.take(request))
        await self._clock.rest()
        done = taking.done()
        taking.cancel()
        await asyncio.gather(taking, return_exceptions=True)
        return done


async def test_unread_refusals_do_not_accumulate_without_limit(running: ServedGateway, clock: Clock) -> None:
    unread = _Unread(running, clock, 1_000)
    assert not await unread.take(wire.SubmitRequest(statements=[b""] * 50_000))
    assert len(unread.session._outbox) < 1_000 + INTAKE_BATCH_STATEMENTS


async def test_an_anonymous_caller_uses_little_memory_however_much_it_sends(
    running: ServedGateway, clock: Clock
) -> None:
    unread = _Unread(running, clock, running.gateway.config.limits.stream_unanswered_max_statements)
    for _ in range(20):
        if not await unread.take(wire.SubmitRequest(statements=[b""] * REQUEST_MAX_STATEMENTS)):
            break
    assert len(unread.session._outbox) <= UNFETCHED_MAX_STATUSES + INTAKE_BATCH_STATEMENTS


async def test_an_unread_stream_releases_its_slot(running: ServedGateway, clock: Clock) -> None:
    def is_open() -> bool:
        return running.gateway.metrics.registry.get_sample_value("comity_gateway_streams", {"kind": "submit"}) == 1

    async with grpc.aio.insecure_channel(running.grpc_target) as channel:
        call = service.GatewayStub(channel).Submit()

        async def send_for_ever() -> None:
            while True:
                await call.write(wire.SubmitRequest(statements=[b""] * REQUEST_MAX_STATEMENTS))

        sending = asyncio.create_task(send_for_ever())
        try:
            await until(is_open)
            await clock.advance_until(lambda: not is_open(), step_s=10)
        finally:
            sending.cancel()
            await asyncio.gather(sending, return_exceptions=True)


async def test_committed_statements_that_are_not_final_slow_the_sender(running: ServedGateway, clock: Clock) -> None:
    running.ledger.finalise_at_once = False
    raws = [signed_statement().raw for _ in range(30)]
    session = SubmitSession(running.gateway, 10)
    replies = session.replies()
    seen: list[wire.StatementStatus] = []

    async def fetch() -> None:
        async for reply in replies:
            seen.extend(reply.statuses)

    async def send() -> None:
        for raw in raws:
            await session.take(wire.SubmitRequest(statements=[raw]))
            await until(lambda: not session._unanswered)
        session.end_input()

    fetching, sending = asyncio.create_task(fetch()), asyncio.create_task(send())
    await until(lambda: len(seen) >= 10)
    await clock.rest()
    assert not sending.done()
    assert {status.state for status in seen} == {wire.STATE_COMMITTED}
    assert len(seen) == len(session._finals) == 10
    running.ledger.finalise_at_once = True
    running.ledger.finalise()
    await asyncio.wait_for(asyncio.gather(fetching, sending), PATIENCE_S)
    assert {status.id for status in seen if status.state == wire.STATE_FINAL} == {leaf_hash(raw) for raw in raws}
    session.close()


def test_every_http_status_of_a_problem_has_a_matching_grpc_code() -> None:
    assert {row.status for row in PROBLEMS.values()} <= set(STATUS_CODES)
    internal = {status for status, code in STATUS_CODES.items() if code is grpc.StatusCode.INTERNAL}
    assert internal == {500}


async def test_status_is_for_those_who_may_see_the_statement(running: ServedGateway, device: DeviceClient) -> None:
    own = signed_statement(running.people["kz/truck/t-001"])
    other = signed_statement(running.people["kz/truck/t-002"], iss="kz/truck/t-002", sub="26KZAAAAAAAAAAAAK4")
    for statement in (own, other):
        await (await device.submit(statement.raw)).final()
    receipt = await device.status(own.id)
    assert receipt is not None
    assert receipt.final
    assert await device.status(other.id) is None
    assert await device.status(bytes(32)) is None
    async with DeviceClient([running.grpc_target]) as stranger:
        with pytest.raises(NotAuthenticated):
            await stranger.status(own.id)


async def test_events_arrive_in_order_and_only_for_visible_statements(
    running: ServedGateway, device: DeviceClient
) -> None:
    own = [signed_statement(running.people["kz/truck/t-001"]) for _ in range(4)]
    other = signed_statement(iss="kz/truck/t-002", sub="26KZAAAAAAAAAAAAK4")
    for statement in (own[0], other, own[1]):
        await (await device.submit(statement.raw)).final()
    events = device.events(first=0)
    seen = [await asyncio.wait_for(anext(events), PATIENCE_S) for _ in range(2)]
    for statement in (other, own[2], own[3]):
        await (await device.submit(statement.raw)).final()
    seen += [await asyncio.wait_for(anext(events), PATIENCE_S) for _ in range(2)]
    assert [event.raw for event in seen] == [statement.raw for statement in own]
    assert [event.index for event in seen] == [1, 5, 7, 9]
    await events.aclose()  # type: ignore[attr-defined]


async def test_a_stream_of_events_needs_a_token(running: ServedGateway) -> None:
    async with DeviceClient([running.grpc_target]) as stranger:
        with pytest.raises(NotAuthenticated):
            await anext(stranger.events())


def test_an_event_contains_the_signed_bytes() -> None:
    position, other = signed_statement(), signed_statement()
    event = wire.Event(index=3, id=position.id, height=1, block_time_ms=1, statement=position.raw)
    assert grpc_client._event(event, position.sub).kind == "escort.position"
    for lie, subject in ((other.id, ""), (position.id, "26KZAAAAAAAAAAAAK4")):
        event.id = lie
        with pytest.raises(UntrueAnswer):
            grpc_client._event(event, subject)
