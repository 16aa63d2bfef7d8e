"""A recording queue and a driver for tests of a validator's submission service."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Any
from unittest.mock import AsyncMock

from comity._api.proto import validator_pb2
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.intake.pending import TemporaryRefusal
from comity._nodes.validator.intake.rejection_limits import RejectionLimits
from comity._nodes.validator.intake.submissions import SubmissionHandler
from comity._nodes.validator.metrics import Metrics
from tests.support.waiting import PATIENCE_S


class Asked:
    """A queue that records what is submitted to it."""

    def __init__(self) -> None:
        self.raws: list[bytes] = []

    def submit(self, raw: bytes, waiter: Callable[[object], None]) -> None:
        self.raws.append(raw)
        waiter(TemporaryRefusal(False, "test", 1))


async def answers_of(
    statements: list[Statement],
    chain: Chain,
    checks: SignatureChecker,
    limits: RejectionLimits,
    metrics: Metrics,
    readiness: tuple[bool, str] = (True, "ready"),
    **more: Any,
) -> tuple[Any, Asked]:
    asked = Asked()
    queue: Any = asked
    more.setdefault("confirm", AsyncMock())
    submissions = SubmissionHandler(chain, checks, queue, limits, metrics, lambda: readiness, **more)
    items = [validator_pb2.SubmitRequest.Item(tag=tag, statement=each.raw) for tag, each in enumerate(statements)]

    async def requests() -> AsyncIterator[validator_pb2.SubmitRequest]:
        yield validator_pb2.SubmitRequest(items=items)

    async with asyncio.timeout(PATIENCE_S):
        stream = submissions.stream(requests())
        results: list[validator_pb2.Result] = []
        while (reply := await stream.next()) is not None:
            results += reply.results
        stream.close()
    return results, asked
