"""The clock that tests control. `time.sleep` stands for a stall of the process."""

import asyncio
import time

import grpc
import pytest

from comity._api.proto import validator_pb2 as wire
from comity._api.proto.validator_pb2_grpc import ValidatorStub
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import FakeLedger, FakeValidator
from tests.support.waiting import until


async def test_a_time_out_fires_when_the_clock_reaches_it_and_not_after_a_stall(clock):
    waiting = asyncio.create_task(asyncio.wait_for(asyncio.Event().wait(), 1 / 64))
    await clock.rest()
    time.sleep(0.05)  # noqa: ASYNC251
    clock.advance(1 / 128)
    await clock.rest()
    assert not waiting.done()
    clock.advance(1 / 128)
    with pytest.raises(TimeoutError):
        await waiting


async def test_a_sleep_ends_in_reality_or_on_the_clock(clock):
    began_s = clock.time()
    assert await asyncio.sleep(0.001, "result") == "result"
    assert clock.time() == began_s
    await clock.advance_until(asyncio.sleep(3600), step_s=1800)
    assert clock.time() == began_s + 3600


async def test_the_clock_waits_for_a_thread(clock):
    began_s = clock.time()
    await clock.advance_until(asyncio.to_thread(time.sleep, 0.05))
    assert clock.time() == began_s


async def test_the_deadline_of_a_grpc_call_is_on_the_clock(clock):
    validator = FakeValidator("kz-kgd-1", FakeLedger())
    await validator.start()
    async with grpc.aio.insecure_channel(f"127.0.0.1:{validator.port}") as channel:
        ask = ValidatorStub(channel).GetStatus
        assert (await clock.advance_until(ask(wire.StatusQuery(), timeout=1e-6))).ready
        validator.deaf = True
        call = ask(wire.StatusQuery(), timeout=3600)
        await until(lambda: validator.ignored)
        clock.advance(3600)
        with pytest.raises(grpc.aio.AioRpcError, match="DEADLINE_EXCEEDED"):
            await call
    await validator.stop()


async def test_a_test_that_forgets_to_advance_the_clock_fails_instead_of_hanging():
    with pytest.raises(AssertionError, match="without advancing the clock"), Clock(limit_s=0.01):
        await asyncio.wait([asyncio.Future()], timeout=1e-3)
