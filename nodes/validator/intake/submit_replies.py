"""The queue of results for one submit stream, and the conversion of results to protobuf messages."""

import asyncio
import collections

from comity._api.proto import validator_pb2
from comity._ledger.errors import Malformed
from comity._nodes.validator.execution.executor import BLOCK_FULL, Accepted, OldRepeat, Rejected, UnparsableStatement
from comity._nodes.validator.intake.pending import TemporaryRefusal

REPLY_MAX_RESULTS = 1024
DETAIL_MAX_CHARS = 500
_BLOCK_FULL_RETRY_MS = 1000
REASON = validator_pb2.Refused.Reason


class ReplyQueue:
    """The results waiting to be sent on one submit stream."""

    def __init__(self) -> None:
        self._results: collections.deque[validator_pb2.Result] = collections.deque()
        self.wake = asyncio.Event()
        self.unanswered = 0
        self.ended = False

    def put(self, result: validator_pb2.Result) -> None:
        self._results.append(result)
        self.unanswered -= 1
        self.wake.set()

    def take(self) -> validator_pb2.SubmitReply:
        reply = validator_pb2.SubmitReply()
        while self._results and len(reply.results) < REPLY_MAX_RESULTS:
            reply.results.append(self._results.popleft())
        return reply


def to_result(tag: int, result: object) -> validator_pb2.Result:
    """Convert a result from execution or from the queue into its protobuf message."""
    if result is BLOCK_FULL:
        # Nothing is wrong with the statement. After a rejection, a truck would drop it, and a lane call an officer.
        result = TemporaryRefusal(True, BLOCK_FULL.detail or "", _BLOCK_FULL_RETRY_MS)
    if isinstance(result, Accepted):
        accepted = validator_pb2.Accepted(
            index=result.index, height=result.height, block_time_ms=result.block_time_ms, duplicate=result.duplicate
        )
        return validator_pb2.Result(tag=tag, accepted=accepted)
    if isinstance(result, Rejected):
        # The detail may quote an unknown field name of any length, and a batch of results must fit one message.
        detail = (result.detail or "")[:DETAIL_MAX_CHARS]
        rejected = validator_pb2.Rejected(code=int(result.outcome), name=result.outcome.fact, detail=detail)
        return validator_pb2.Result(tag=tag, rejected=rejected)
    if isinstance(result, OldRepeat):
        result = TemporaryRefusal(False, f"the statement seems to repeat an old one, and {result.detail}", 1000)
    if isinstance(result, TemporaryRefusal):
        refused = validator_pb2.Refused(
            reason=REASON.OVERLOADED if result.overloaded else REASON.UNAVAILABLE,
            code="overloaded" if result.overloaded else "unavailable",
            detail=result.detail,
            retry_after_ms=result.retry_after_ms,
            missing_authorities=result.missing_authorities,
        )
        return validator_pb2.Result(tag=tag, refused=refused)
    if isinstance(result, UnparsableStatement):
        return malformed(tag, result.error)
    raise TypeError(f"unknown type of result: {result!r}")


def malformed(tag: int, error: Malformed) -> validator_pb2.Result:
    refused = validator_pb2.Refused(reason=REASON.MALFORMED, code=error.code, detail=str(error))
    return validator_pb2.Result(tag=tag, refused=refused)
