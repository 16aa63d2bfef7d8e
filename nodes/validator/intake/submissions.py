"""Handles the statements that gateways submit, until each is executed or refused.

Each statement gets one response on its stream: immediately if it is malformed, has an invalid signature or is already
on the ledger; otherwise when it is executed here, or after a timeout if it cannot be committed. If its key is unknown,
the enrolment may be pending, so the check is retried briefly before the statement is refused. A permanent refusal that
depends on this validator's state is given only once that state is confirmed (`nodes.validator.intake.freshness_check`).

Unknown keys are refused before ordering, or anyone could fill both authorities' disks. The response does not reveal who
is enrolled. Other modules check signatures (`nodes.validator.execution.signature_checks`), propose blocks
(`nodes.validator.intake.pending`) and authenticate the caller (`nodes.validator.intake.service`).
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from concurrent.futures import Future
from dataclasses import dataclass
from functools import partial
from typing import Protocol

import structlog

from comity._api.proto import validator_pb2
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.note_floods import reports_findings
from comity._contracts.registry.record import participant_key
from comity._ledger.cbor import encode
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.errors import Malformed
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement
from comity._nodes.validator.execution.executor import Accepted, OldRepeat, Rejected
from comity._nodes.validator.execution.signature_checks import CheckedStatement, SignatureChecker
from comity._nodes.validator.intake.binding import BindingCheck
from comity._nodes.validator.intake.budgets import Budgets
from comity._nodes.validator.intake.freshness_check import FreshnessCheck
from comity._nodes.validator.intake.pending import StatementQueue, TemporaryRefusal
from comity._nodes.validator.intake.precheck import precheck_payload
from comity._nodes.validator.intake.rejection_limits import RejectionLimits
from comity._nodes.validator.intake.submit_replies import REASON, ReplyQueue, malformed, to_result
from comity._nodes.validator.intake.yard_places import YardPlaces
from comity._nodes.validator.metrics import Metrics

MAX_ITEMS = 4096
MAX_UNANSWERED = 32_768
# For statements with an unknown key: the interval between attempts, their number, and how many may wait at once.
KEY_RETRY_S = 0.2
KEY_RETRIES_MAX = 4
RETRYING_MAX_STATEMENTS = 1024
# The retry delay for a statement that could be neither committed to the Raft log nor refused.
RETRY_MS = 2000


@dataclass(frozen=True, slots=True)
class _Attempt:
    """One attempt to check a statement. The last uses state that a majority has confirmed, and only it may refuse."""

    key_retries: int = 0
    is_confirmed: bool = False


_FIRST_ATTEMPT = _Attempt()
_CONFIRMED_ATTEMPT = _Attempt(is_confirmed=True)


class ResultStream:
    """The responses to one stream of submitted statements. The caller must always close it."""

    def __init__(self, replies: ReplyQueue, reader: asyncio.Task[None]) -> None:
        self._replies = replies
        self._reader = reader

    async def next(self) -> validator_pb2.SubmitReply | None:
        """Wait for the next batch of results. Return None once the input has ended and every statement has its
        result.
        """
        replies = self._replies
        while not (reply := replies.take()).results:
            if replies.ended and replies.unanswered <= 0:
                return None
            await replies.wake.wait()
            replies.wake.clear()
        return reply

    def close(self) -> None:
        self._reader.cancel()


class _TraceStarter(Protocol):
    """Starts the trace of a submitted statement. Implemented in `nodes.validator.monitoring.traces`."""

    def taken(self, raw: bytes) -> None: ...


class SubmissionHandler:
    """Checks submitted statements and queues the valid ones for the Raft log.

    `readiness` returns whether this validator believes it is up to date, and what it is waiting for. `confirm` waits
    until it has executed everything committed (`nodes.validator.ordering.read_index`).
    """

    def __init__(
        self,
        chain: Chain,
        checks: SignatureChecker,
        proposals: StatementQueue,
        rejections: RejectionLimits,
        metrics: Metrics,
        readiness: Callable[[], tuple[bool, str]],
        *,
        confirm: Callable[[], Awaitable[object]],
        traces: _TraceStarter | None = None,
        budgets: Budgets | None = None,
        places: YardPlaces | None = None,
    ) -> None:
        self._places = places
        self._budgets = budgets
        self._chain = chain
        self._checks = checks
        self._proposals = proposals
        self._rejections = rejections
        self._metrics = metrics
        self._readiness = readiness
        self._traces = traces
        self._binding = BindingCheck(chain, metrics)
        self._freshness = FreshnessCheck(confirm)
        self._log = structlog.get_logger().bind(part="service")
        # Retry timers of statements whose key is unknown.
        self._retry_timers: set[asyncio.TimerHandle] = set()
        # The state does not show queued findings yet, so `precheck_payload` would admit a burst of copies.
        self._queued_findings: dict[tuple[str, str, bytes], bytes] = {}

    def stream(self, requests: AsyncIterator[validator_pb2.SubmitRequest]) -> ResultStream:
        """Start reading a stream of requests, and return the stream of results."""
        replies = ReplyQueue()
        return ResultStream(replies, asyncio.create_task(self._read(requests, replies)))

    def close(self) -> None:
        """Cancel all retries, because the signature checker is about to close."""
        for timer in self._retry_timers:
            timer.cancel()
        self._retry_timers.clear()
        self._freshness.close()

    async def _read(self, requests: AsyncIterator[validator_pb2.SubmitRequest], replies: ReplyQueue) -> None:
        try:
            async for request in requests:
                try:
                    items = list(request.items)
                    replies.unanswered += len(items)
                    self._start(self._admit_items(items, replies), replies, _FIRST_ATTEMPT)
                except Exception:
                    self._log.error("submit_stream_failed", exc_info=True)
                    break
        except Exception as error:  # the gateway has disconnected, or this validator is stopping
            self._log.info("submit_stream_broken", reason=f"{type(error).__name__}: {error}")
        finally:
            replies.ended = True
            replies.wake.set()

    def _admit_items(
        self, items: list[validator_pb2.SubmitRequest.Item], replies: ReplyQueue
    ) -> list[tuple[int, CheckedStatement]]:
        """Start checking the items that are within the limits, and refuse the others."""
        within = []
        for position, item in enumerate(items):
            if len(item.statement) > MAX_STATEMENT_BYTES:
                detail = f"statement is too large: at most {MAX_STATEMENT_BYTES} bytes, got {len(item.statement)}"
                replies.put(malformed(item.tag, Malformed("too_large", detail)))
            elif position >= MAX_ITEMS or replies.unanswered > MAX_UNANSWERED:
                self._metrics.refused.labels("overloaded").inc()
                replies.put(to_result(item.tag, TemporaryRefusal(True, "too many statements on one stream", 500)))
            else:
                within.append(item)
        checked = self._checks.expect(item.statement for item in within)
        return list(zip((item.tag for item in within), checked, strict=True))

    def _start(self, admitted: list[tuple[int, CheckedStatement]], replies: ReplyQueue, attempt: _Attempt) -> None:
        """Process each statement once it is checked, with one callback for each chunk that a thread checks."""
        by_chunk: dict[Future[None], list[tuple[int, CheckedStatement]]] = {}
        for tag, checked in admitted:
            future = checked.future
            if future is None or future.done():
                self._handle_checked(tag, checked, replies, attempt)
            else:
                by_chunk.setdefault(future, []).append((tag, checked))
        loop = asyncio.get_running_loop()
        for future, part in by_chunk.items():
            future.add_done_callback(partial(self._call_back, loop, part, replies, attempt))

    def _call_back(
        self,
        loop: asyncio.AbstractEventLoop,
        part: list[tuple[int, CheckedStatement]],
        replies: ReplyQueue,
        attempt: _Attempt,
        _: object,
    ) -> None:
        """Pass a checked chunk from the checking thread to the event loop."""
        loop.call_soon_threadsafe(self._handle_checked_chunk, part, replies, attempt)

    def _handle_checked_chunk(
        self, part: list[tuple[int, CheckedStatement]], replies: ReplyQueue, attempt: _Attempt
    ) -> None:
        for tag, checked in part:
            self._handle_checked(tag, checked, replies, attempt)
        # Break the reference cycle between the future, its callback and the statements, so that they are freed.
        part.clear()

    def _handle_checked(self, tag: int, checked: CheckedStatement, replies: ReplyQueue, attempt: _Attempt) -> None:
        """Refuse a checked statement or propose it for the Raft log. An internal error becomes a temporary refusal."""
        try:
            self._refuse_or_propose(tag, checked, replies, attempt)
        except OldEntriesMissing as error:
            self._checks.forget([checked.raw])
            replies.put(to_result(tag, OldRepeat(str(error))))
        except Exception:
            self._report_failure(tag, replies)

    def _report_failure(self, tag: int, replies: ReplyQueue) -> None:
        """Log an internal error, and tell the sender to retry."""
        self._log.error("submission_failed", exc_info=True)
        replies.put(to_result(tag, TemporaryRefusal(False, "this validator could not process the statement", 1000)))

    def _refuse_or_propose(self, tag: int, checked: CheckedStatement, replies: ReplyQueue, attempt: _Attempt) -> None:
        if checked.malformed is not None:
            self._checks.forget([checked.raw])
            self._metrics.refused.labels("malformed").inc()
            replies.put(malformed(tag, checked.malformed))
            return
        if checked.untrue is not None:
            self._checks.forget([checked.raw])
            self._metrics.refused.labels("untrue").inc()
            refused = validator_pb2.Refused(reason=REASON.UNTRUE, code=checked.untrue.code, detail=str(checked.untrue))
            replies.put(validator_pb2.Result(tag=tag, refused=refused))
            return
        if checked.statement is None:
            raise RuntimeError("the thread that checks signatures failed")
        index = self._chain.find(checked.statement.id)
        # The indexes are written just before the new head is published. Until then the statement is still pending.
        if index is not None and index < self._chain.size:
            record = self._chain.block_of(index)
            self._checks.forget([checked.raw])
            replies.put(to_result(tag, Accepted(index, record.height, record.time_ms, True)))
            return
        foreign = self._binding.other_ledger(checked.statement) if index is None else None
        if foreign is not None:
            self._checks.forget([checked.raw])
            self._metrics.refused.labels(foreign.outcome.fact).inc()
            replies.put(to_result(tag, foreign))
            return
        if index is None and checked.verified_kid is None:
            self._retry_unknown_key(tag, checked, replies, attempt)
            return
        self._order(tag, checked.raw, checked.statement, replies, attempt, is_new=index is None)

    def _order(
        self, tag: int, raw: bytes, statement: Statement, replies: ReplyQueue, attempt: _Attempt, *, is_new: bool
    ) -> None:
        """Queue a correctly signed statement for the Raft log, unless its issuer has reached a limit."""
        if is_new and self._binding.is_missing(statement):
            self._refuse_unbound(tag, statement, replies, attempt)
            return
        issuer = self._rejections.account_of(statement)
        # A repetition may come from anybody, and must not even reserve a part of the signer's budget.
        budgets = self._budgets if is_new and issuer == statement.iss else None
        limited = self._limit_refusal(statement, issuer, is_new)
        if limited is not None:
            self._checks.forget([raw])
            replies.put(to_result(tag, limited))
            return
        rejection = self._early_rejection(statement) if is_new else None
        if rejection is not None:
            self._checks.forget([raw])
            again = partial(self._order, tag, raw, statement, replies, _CONFIRMED_ATTEMPT, is_new=True)
            if self._may_refuse(tag, replies, attempt, again, issuer):
                # Count it as if it had been committed and rejected.
                self._rejections.charge(statement)
                self._metrics.refused.labels(rejection.outcome.fact).inc()
                replies.put(to_result(tag, rejection))
            return
        cost_bytes = 0 if budgets is None else budgets.cost_bytes(statement)
        findings = (statement.iss, statement.sub, encode(statement.payload)) if reports_findings(statement) else None
        if findings and self._queued_findings.setdefault(findings, statement.cti) != statement.cti:
            self._checks.forget([raw])
            replies.put(to_result(tag, TemporaryRefusal(False, "the same findings are being recorded", RETRY_MS)))
            return

        if self._places is not None and statement.kind.startswith("registry."):
            self._places.queued(statement)

        def answered(result: object) -> None:
            if findings:
                self._queued_findings.pop(findings, None)
            self._rejections.ended(issuer)
            if budgets is not None:
                budgets.release(issuer, cost_bytes)
            replies.put(to_result(tag, result))

        self._rejections.begun(issuer)
        if budgets is not None:
            budgets.reserve(issuer, cost_bytes)
        if self._traces is not None:
            self._traces.taken(raw)
        self._proposals.submit(raw, answered)

    def _early_rejection(self, statement: Statement) -> Rejected | None:
        over_limit = None if self._budgets is None else self._budgets.expiry_rejection(statement)
        rejection = over_limit or precheck_payload(self._chain, statement)
        if rejection is None and self._places is not None and statement.kind.startswith("registry."):
            return self._places.rejection(statement)
        return rejection

    def _refuse_unbound(self, tag: int, statement: Statement, replies: ReplyQueue, attempt: _Attempt) -> None:
        """Refuse it without counting it against its issuer: anybody may have replayed it."""
        self._checks.forget([statement.raw])

        def again() -> None:
            # From the start: the confirmed state may have it on the log, from before binding was required.
            self._start([(tag, self._checks.expect([statement.raw])[0])], replies, _CONFIRMED_ATTEMPT)

        if self._may_refuse(tag, replies, attempt, again):
            self._metrics.refused.labels(Outcome.LEDGER_BINDING_REQUIRED.fact).inc()
            replies.put(to_result(tag, Rejected(Outcome.LEDGER_BINDING_REQUIRED, None)))

    def _limit_refusal(self, statement: Statement, account: str, is_new: bool) -> TemporaryRefusal | None:
        """Return the refusal if too many of the issuer's statements were rejected, or its budget is spent."""
        if wait_ms := self._rejections.wait_ms(account):
            self._metrics.refused.labels("too_many_rejections").inc()
            detail = f"too many statements of {statement.iss} were rejected: send it again later"
            return TemporaryRefusal(True, detail, wait_ms)
        if is_new and self._budgets is not None and (wait_ms := self._budgets.wait_ms(statement.iss)):
            self._metrics.budget_refusals.inc()
            return TemporaryRefusal(True, self._budgets.describe(statement.iss), wait_ms)
        return None

    def _may_refuse(
        self, tag: int, replies: ReplyQueue, attempt: _Attempt, again: Callable[[], None], issuer: str | None = None
    ) -> bool:
        """Return whether our state is confirmed, so that a statement may be refused permanently.

        If not, call `again` after confirming it, or tell the sender to retry: blocks that we have not executed yet may
        enrol a key or activate a contract. If the signer is certain, `issuer` names it, and the wait counts against it.
        """
        ready, state = self._readiness()
        if not ready:
            replies.put(to_result(tag, TemporaryRefusal(False, state, RETRY_MS)))
        elif not attempt.is_confirmed:
            if issuer is not None:
                self._rejections.begun(issuer)
            self._freshness.ask(partial(self._after_confirmation, tag, replies, again, issuer))
        return ready and attempt.is_confirmed

    def _after_confirmation(
        self, tag: int, replies: ReplyQueue, again: Callable[[], None], issuer: str | None, failure: str | None
    ) -> None:
        if issuer is not None:
            self._rejections.ended(issuer)
        if failure is not None:
            replies.put(to_result(tag, TemporaryRefusal(False, failure, RETRY_MS)))
            return
        try:
            again()
        except Exception:
            self._report_failure(tag, replies)

    def _retry_unknown_key(self, tag: int, checked: CheckedStatement, replies: ReplyQueue, attempt: _Attempt) -> None:
        """Retry briefly, then refuse, a statement whose key is unknown. Its enrolment may be pending.

        It is never proposed: its signature is unchecked, and the Raft log is stored on every validator.
        """
        self._checks.forget([checked.raw])

        def check_again(next_attempt: _Attempt) -> None:
            self._start([(tag, self._checks.expect([checked.raw])[0])], replies, next_attempt)

        has_retries_left = not attempt.is_confirmed and attempt.key_retries < KEY_RETRIES_MAX
        if has_retries_left and len(self._retry_timers) < RETRYING_MAX_STATEMENTS:

            def retry() -> None:
                self._retry_timers.discard(timer)
                check_again(_Attempt(attempt.key_retries + 1))

            timer = asyncio.get_running_loop().call_later(KEY_RETRY_S, retry)
            self._retry_timers.add(timer)
            return
        if not self._may_refuse(tag, replies, attempt, partial(check_again, _CONFIRMED_ATTEMPT)):
            return
        statement = checked.statement
        known = statement is not None and self._chain.state.get(participant_key(statement.iss)) is not None
        self._metrics.refused.labels((Outcome.KEY_UNKNOWN if known else Outcome.ISSUER_UNKNOWN).fact).inc()
        # The same response for both cases, so that outsiders cannot find out who is enrolled.
        replies.put(to_result(tag, Rejected(Outcome.KEY_UNKNOWN, None)))
