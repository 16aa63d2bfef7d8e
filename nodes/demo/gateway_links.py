"""Connects a demo device to a gateway of its current side, over HTTP or gRPC.

The HTTP link does not retry: the device does, from its outbox, so that every failure is counted. The gRPC client
retries by itself; there the outbox only covers a power cut.
"""

import asyncio
from collections.abc import Callable
from typing import Final

from comity._api.client.sender.verdicts import Handling, classify
from comity._ledger.statement import Statement
from comity._nodes.demo.delivery import PermanentFailure, Receipt, TemporaryFailure
from comity.client import AsyncClient, ClientError, DeviceClient, RejectedStatement

FINAL_TIMEOUT_MS: Final = 10_000
RETRY_AFTER_S: Final = 0.5
SENT_AT_ONCE_MAX: Final = 16


class HttpSender:
    """Delivers statements with `POST /v1/statements?wait=final`. `client` must not retry."""

    def __init__(self, client: AsyncClient) -> None:
        self._client = client
        self._places = asyncio.Semaphore(SENT_AT_ONCE_MAX)

    async def deliver(self, statement: Statement, leaving: Callable[[], None]) -> Receipt:
        async with self._places:
            leaving()
            try:
                receipt = await self._client.submit(statement.raw, wait="final", timeout_ms=FINAL_TIMEOUT_MS)
            except ClientError as error:
                raise _meaning_of(error) from error
        if not receipt.final:
            raise TemporaryFailure("committed, and not final in time", RETRY_AFTER_S, receipt.missing_authorities)
        return Receipt(receipt.index, receipt.height, receipt.block_time_ms, receipt.duplicate)


class GrpcSender:
    """Delivers one device's statements over its own gRPC stream."""

    def __init__(self, client: DeviceClient) -> None:
        self._client = client

    async def deliver(self, statement: Statement, leaving: Callable[[], None]) -> Receipt:
        leaving()
        try:
            submission = await self._client.submit(statement.raw)
            receipt = await asyncio.wait_for(submission.final(), FINAL_TIMEOUT_MS / 1000)
        except TimeoutError as error:
            raise TemporaryFailure("no answer on the stream yet", RETRY_AFTER_S) from error
        except ClientError as error:
            raise _meaning_of(error) from error
        return Receipt(receipt.index, receipt.height, receipt.block_time_ms, receipt.duplicate)


def _meaning_of(error: ClientError) -> TemporaryFailure | PermanentFailure | ClientError:
    """Classify a client error as a temporary or permanent failure. Unexpected errors are left unchanged."""
    if isinstance(error, RejectedStatement):
        return PermanentFailure(error.outcome, error.detail)
    if classify(error) is Handling.TRY_AGAIN:
        after_s = getattr(error, "retry_after_s", None) or RETRY_AFTER_S
        return TemporaryFailure(str(error), after_s, getattr(error, "missing_authorities", ()))
    return error
