"""Each submitted statement is answered once, and ordered only if a known key signed it."""

import asyncio
from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest.mock import AsyncMock

import pytest
from structlog.testing import capture_logs

from comity._api.proto import validator_pb2
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.statement import Statement, sign_statement
from comity._nodes.config import Tuning
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.intake.budgets import Budgets
from comity._nodes.validator.intake.rejection_limits import REJECTIONS_MAX, REJECTIONS_PER_S, RejectionLimits
from comity._nodes.validator.intake.submissions import SubmissionHandler
from comity._nodes.validator.ordering.read_index import ReadNotConfirmed
from tests.nodes.validator.intake.submissions_support import Asked, answers_of
from tests.support.harnesses.memory_validators import HandClock, MemoryValidators
from tests.support.waiting import PATIENCE_S


def position(key: PrivateKey, truck: str = "kz/truck/t-1") -> Statement:
    return sign_statement(
        key, kind="escort.position", iss=truck, sub="19GBCKKCQSXV2FGVA8", iat_s=1, cti=bytes(16), payload={}
    )


async def submitted(
    statements: list[Statement],
    find_key: Callable[[str, bytes], PublicKey | None],
    limits: RejectionLimits | None = None,
    **more: Any,
) -> tuple[Any, Asked]:
    node = MemoryValidators().node()
    checks = SignatureChecker(find_key, node.metrics, ThreadPoolExecutor(1))
    limits = limits or RejectionLimits(HandClock(0))
    return await answers_of(statements, node.chain, checks, limits, node.metrics, **more)


async def test_a_statement_with_an_unknown_key_is_refused_and_never_ordered(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.intake.submissions.KEY_RETRY_S", 0.01)
    stranger = PrivateKey.generate()
    forged = sign_statement(
        stranger, kind="registry.enrol", iss="kz/nobody", sub="kz/x", iat_s=1, cti=bytes(16), payload={}
    )
    unknown = sign_statement(
        stranger, kind="registry.enrol", iss="kz-kgd/registrar", sub="kz/x", iat_s=1, cti=bytes(16), payload={}
    )
    results, asked = await submitted([forged, unknown], lambda issuer, kid: None)
    assert {result.tag: result.rejected.name for result in results} == {0: "key_unknown", 1: "key_unknown"}
    assert asked.raws == []


async def test_a_stopping_validator_cancels_its_retries(monkeypatch: pytest.MonkeyPatch) -> None:
    """The threads that check are gone by then."""
    monkeypatch.setattr("comity._nodes.validator.intake.submissions.KEY_RETRY_S", 0.05)
    node = MemoryValidators().node()
    looked = asyncio.Event()
    loop = asyncio.get_running_loop()

    def find_key(issuer: str, kid: bytes) -> None:
        loop.call_soon_threadsafe(looked.set)

    checks = SignatureChecker(find_key, node.metrics, ThreadPoolExecutor(1))
    queue: Any = Asked()
    limits = RejectionLimits(HandClock(0))
    submissions = SubmissionHandler(
        node.chain, checks, queue, limits, node.metrics, lambda: (True, "ready"), confirm=AsyncMock()
    )
    statement = sign_statement(
        PrivateKey.generate(), kind="registry.enrol", iss="kz/nobody", sub="kz/x", iat_s=1, cti=bytes(16), payload={}
    )

    async def requests() -> AsyncIterator[validator_pb2.SubmitRequest]:
        yield validator_pb2.SubmitRequest(items=[validator_pb2.SubmitRequest.Item(statement=statement.raw)])

    faults: list[dict[str, Any]] = []
    loop.set_exception_handler(lambda _, context: faults.append(context))
    stream = submissions.stream(requests())
    async with asyncio.timeout(PATIENCE_S):
        await looked.wait()
    await asyncio.sleep(0.02)
    submissions.close()
    checks.close()
    await asyncio.sleep(0.1)
    stream.close()
    assert faults == []


@pytest.mark.parametrize(
    ("request_", "said"),
    [(ConnectionError("server stopped"), ("submit_stream_broken", "info")), (None, ("submit_stream_failed", "error"))],
    ids=["a stream that breaks off", "a fault of ours"],
)
async def test_only_an_internal_fault_is_logged_as_an_error(request_: Any, said: tuple[str, str]) -> None:
    node = MemoryValidators().node()
    checks = SignatureChecker(lambda issuer, kid: None, node.metrics, ThreadPoolExecutor(1))
    queue: Any = Asked()
    with capture_logs() as events:
        submissions = SubmissionHandler(
            node.chain,
            checks,
            queue,
            RejectionLimits(HandClock(0)),
            node.metrics,
            lambda: (True, "ready"),
            confirm=AsyncMock(),
        )

        async def requests() -> AsyncIterator[Any]:
            if request_ is not None:
                raise request_
            yield request_

        async with asyncio.timeout(PATIENCE_S):
            stream = submissions.stream(requests())
            assert await stream.next() is None
    checks.close()
    assert [(event["event"], event["log_level"]) for event in events] == [said]


async def test_a_statement_whose_key_becomes_known_a_moment_later_is_ordered(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._nodes.validator.intake.submissions.KEY_RETRY_S", 0.01)
    key = PrivateKey.generate()
    statement = position(key)
    looks: list[bytes] = []

    def find_key(issuer: str, kid: bytes) -> PublicKey | None:
        looks.append(kid)
        return key.public if len(looks) > 2 else None

    _, asked = await submitted([statement], find_key)
    assert asked.raws == [statement.raw]


async def test_a_key_that_only_peers_know_yet_is_not_refused_as_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    """Cut off since before the enrolment, a validator is ready as far as it can see."""
    monkeypatch.setattr("comity._nodes.validator.intake.submissions.KEY_RETRY_S", 0.001)
    key = PrivateKey.generate()
    statement = position(key)
    enrolled: list[PublicKey] = []

    async def catch_up() -> None:
        enrolled.append(key.public)

    async def cut_off() -> None:
        raise ReadNotConfirmed("no majority has confirmed the leader in time")

    def find_key(issuer: str, kid: bytes) -> PublicKey | None:
        return enrolled[0] if enrolled else None

    (result,), asked = await submitted([statement], find_key, confirm=cut_off)
    assert (result.refused.code, result.refused.detail) == (
        "unavailable",
        "no majority has confirmed the leader in time",
    )
    assert result.refused.retry_after_ms > 0
    assert asked.raws == []
    _, asked = await submitted([statement], find_key, confirm=catch_up)
    assert asked.raws == [statement.raw]


async def test_only_a_participant_with_too_many_rejections_is_told_to_retry_later() -> None:
    keys = {name: PrivateKey.generate() for name in ("kz/truck/t-1", "kz/truck/t-2")}
    statements = [position(key, name) for name, key in keys.items()]
    clock = HandClock(1_000_000)
    limits = RejectionLimits(clock)
    for _ in range(REJECTIONS_MAX):
        limits.rejected("kz/truck/t-1", clock.time_ms)
    results, asked = await submitted(statements, lambda issuer, kid: keys[issuer].public, limits)
    assert asked.raws == [statements[1].raw]
    limited = next(result for result in results if result.tag == 0).refused
    assert limited.reason == validator_pb2.Refused.OVERLOADED
    assert limited.retry_after_ms == 1000 / REJECTIONS_PER_S
    assert "kz/truck/t-1" in limited.detail
    clock.time_ms += limited.retry_after_ms
    _, asked = await submitted(statements, lambda issuer, kid: keys[issuer].public, limits)
    assert asked.raws == [statement.raw for statement in statements]


async def test_a_document_beyond_its_issuers_limit_is_never_ordered_but_a_trucks_step_is():
    key = PrivateKey.generate()
    fields = {"iss": "kz-kgd/system", "sub": "origin/KZ/1", "iat_s": 1, "cti": bytes(16), "payload": {}}
    document = sign_statement(key, kind="document.issue", **fields)
    step = position(key, "kz-kgd/system")
    budgets = Budgets(Tuning(), HandClock(0), {}.get, expiring_bytes=lambda _: 10**12)
    results, asked = await submitted([document, step], lambda issuer, kid: key.public, budgets=budgets)
    assert next(each for each in results if each.tag == 0).rejected.name == "state_limit_reached"
    assert asked.raws == [step.raw]
