"""Takes the statements that gateways submit, and follows them until they are ordered or refused.

Promises: each statement gets one answer on its stream: at once, if its form or signature is bad or the ledger has it
already; otherwise when it is executed here, or after a limited time if it cannot be ordered. If no key is known for it,
its enrolment may be on the way: the statement is checked again for a moment, and then refused. Whatever is refused for
good because of the state of the ledger here is refused once that state is confirmed (`nodes.intake.freshness_check`).

Does not: check signatures (`nodes.execution.signature_checks`), propose (`nodes.intake.pending`), or check who asks
(`nodes.intake.service`).
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from concurrent.futures import Future
from functools import partial
from typing import Protocol

import structlog

from comity.api.proto import validator_pb2
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.registry.record import participant_key
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import Malformed
from comity.ledger.statement import MAX_STATEMENT_BYTES, Statement
from comity.nodes.execution.executor import Accepted, Rejected
from comity.nodes.execution.signature_checks import Checked, SignatureChecks
from comity.nodes.intake._binding import BindingCheck
from comity.nodes.intake.budgets import Budgets
from comity.nodes.intake.freshness_check import Confirming
from comity.nodes.intake.pending import Proposals, Unordered
from comity.nodes.intake.precheck import wrong_in_itself
from comity.nodes.intake.rejection_limits import RejectionLimits
from comity.nodes.intake.submit_replies import REASON, Replies, malformed, to_result
from comity.nodes.metrics import Metrics

MAX_ITEMS = 4096
MAX_UNANSWERED = 32_768
# A statement of an unknown key is looked at so often, so long apart, before it is refused; so many may wait at once.
KEY_LOOK_S = 0.2
KEY_LOOKS_MAX = 4
LOOKING_MAX_STATEMENTS = 1024
# The last look: at what a majority has confirmed.
CONFIRMED = KEY_LOOKS_MAX + 1
# When to send again what could be neither ordered nor refused.
RETRY_MS = 2000


class AnsweredStream:
    """The answers to one stream of statements. Whoever begins one closes it, however it ends."""

    def __init__(self, replies: Replies, reader: asyncio.Task[None]) -> None:
        self._replies = replies
        self._reader = reader

    async def next(self) -> validator_pb2.SubmitReply | None:
        """The next answers; None when what came in has ended and all of it is answered."""
        replies = self._replies
        while not (reply := replies.take()).results:
            if replies.ended and replies.unanswered <= 0:
                return None
            await replies.wake.wait()
            replies.wake.clear()
        return reply

    def close(self) -> None:
        self._reader.cancel()


async def _as_it_is() -> None:
    """For a ledger that nobody else writes to."""


class _Traces(Protocol):
    """Starts the trace of a submitted statement. Implemented in `nodes.monitoring.traces`."""

    def taken(self, raw: bytes) -> None: ...


class Submissions:
    """Takes streams of statements; `readiness` says whether this validator is up to date as far as it knows, and what
    it waits for. `confirm`: see `ReadBarrier.confirm`.
    """

    def __init__(
        self,
        chain: Chain,
        checks: SignatureChecks,
        proposals: Proposals,
        rejections: RejectionLimits,
        metrics: Metrics,
        readiness: Callable[[], tuple[bool, str]],
        traces: _Traces | None = None,
        confirm: Callable[[], Awaitable[object]] = _as_it_is,
        budgets: Budgets | None = None,
    ) -> None:
        self._budgets = budgets
        self._chain = chain
        self._checks = checks
        self._proposals = proposals
        self._rejections = rejections
        self._metrics = metrics
        self._readiness = readiness
        self._traces = traces
        self._binding = BindingCheck(chain, metrics)
        self._confirming = Confirming(confirm)
        self._log = structlog.get_logger().bind(part="service")
        # Of statements whose key nobody knows, when each is looked at again.
        self._looking: set[asyncio.TimerHandle] = set()

    def stream(self, requests: AsyncIterator[validator_pb2.SubmitRequest]) -> AnsweredStream:
        """Begin to take what comes in."""
        replies = Replies()
        return AnsweredStream(replies, asyncio.create_task(self._read(requests, replies)))

    def close(self) -> None:
        """Look at nothing again: what would check it is about to close."""
        for waiting in self._looking:
            waiting.cancel()
        self._looking.clear()
        self._confirming.close()

    async def _read(self, requests: AsyncIterator[validator_pb2.SubmitRequest], replies: Replies) -> None:
        try:
            async for request in requests:
                try:
                    items = list(request.items)
                    replies.unanswered += len(items)
                    self._start(self._admit_items(items, replies), replies)
                except Exception:
                    self._log.error("submit_stream_failed", exc_info=True)
                    break
        except Exception as error:  # the gateway has gone, or this validator is about to
            self._log.info("submit_stream_broken", reason=f"{type(error).__name__}: {error}")
        finally:
            replies.ended = True
            replies.wake.set()

    def _admit_items(
        self, items: list[validator_pb2.SubmitRequest.Item], replies: Replies
    ) -> list[tuple[int, Checked]]:
        """Begin to check those that are within the limits; answer the others."""
        within = []
        for position, item in enumerate(items):
            if len(item.statement) > MAX_STATEMENT_BYTES:
                detail = f"statement is too large: at most {MAX_STATEMENT_BYTES} bytes, got {len(item.statement)}"
                replies.put(malformed(item.tag, Malformed("too_large", detail)))
            elif position >= MAX_ITEMS or replies.unanswered > MAX_UNANSWERED:
                self._metrics.refused.labels("overloaded").inc()
                replies.put(to_result(item.tag, Unordered(True, "too many statements on one stream", 500)))
            else:
                within.append(item)
        checked = self._checks.expect(item.statement for item in within)
        return list(zip((item.tag for item in within), checked, strict=True))

    def _start(self, admitted: list[tuple[int, Checked]], replies: Replies, looked: int = 0) -> None:
        """Go on with each as soon as it is checked; those that one thread checks in one go come back in one go."""
        together: dict[Future[None], list[tuple[int, Checked]]] = {}
        for tag, checked in admitted:
            future = checked.future
            if future is None or future.done():
                self._checked(tag, checked, replies, looked)
            else:
                together.setdefault(future, []).append((tag, checked))
        loop = asyncio.get_running_loop()
        for future, part in together.items():
            future.add_done_callback(partial(self._call_back, loop, part, replies, looked))

    def _call_back(
        self,
        loop: asyncio.AbstractEventLoop,
        part: list[tuple[int, Checked]],
        replies: Replies,
        looked: int,
        _: object,
    ) -> None:
        """In the thread that checked."""
        loop.call_soon_threadsafe(self._checked_together, part, replies, looked)

    def _checked_together(self, part: list[tuple[int, Checked]], replies: Replies, looked: int) -> None:
        for tag, checked in part:
            self._checked(tag, checked, replies, looked)
        # The future keeps what it called, and each of these keeps the future: nobody would let go of the statements.
        part.clear()

    def _checked(self, tag: int, checked: Checked, replies: Replies, looked: int) -> None:
        """Parsed, and the signature checked if the key is known: answer what is bad, order the rest."""
        try:
            self._go_on(tag, checked, replies, looked)
        except Exception:
            self._failed(tag, replies)

    def _failed(self, tag: int, replies: Replies) -> None:
        """Whatever it was, it is a fault here: the sender is answered, and sends it again."""
        self._log.error("submission_failed", exc_info=True)
        replies.put(to_result(tag, Unordered(False, "this validator could not take it", 1000)))

    def _go_on(self, tag: int, checked: Checked, replies: Replies, looked: int) -> None:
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
        # The indexes are written a moment before the new head is published: until then it is only on its way.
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
            self._unknown_key(tag, checked, replies, looked)
            return
        self._order(tag, checked.raw, checked.statement, replies, looked, is_new=index is None)

    def _order(
        self, tag: int, raw: bytes, statement: Statement, replies: Replies, looked: int, *, is_new: bool
    ) -> None:
        """Hand in a statement whose signature holds, unless its issuer has reached a limit."""
        if is_new and self._binding.is_missing(statement):
            self._refuse_unbound(tag, statement, replies, looked)
            return
        issuer = self._rejections.account_of(statement)
        # A repetition may come from anybody, and must not even reserve a part of the signer's budget.
        budgets = self._budgets if is_new and issuer == statement.iss else None
        limited = self._limited(statement, issuer, is_new)
        if limited is not None:
            self._checks.forget([raw])
            replies.put(to_result(tag, limited))
            return
        wrong = wrong_in_itself(self._chain, statement) if is_new else None
        if wrong is not None:
            self._checks.forget([raw])
            again = partial(self._order, tag, raw, statement, replies, CONFIRMED, is_new=True)
            if self._may_refuse(tag, replies, looked, again, issuer):
                # As if it had been ordered.
                self._rejections.charge(statement)
                self._metrics.refused.labels(wrong.outcome.fact).inc()
                replies.put(to_result(tag, wrong))
            return

        def answered(result: object) -> None:
            self._rejections.ended(issuer)
            if budgets is not None:
                budgets.release(issuer, len(raw))
            replies.put(to_result(tag, result))

        self._rejections.begun(issuer)
        if budgets is not None:
            budgets.reserve(issuer, len(raw))
        if self._traces is not None:
            self._traces.taken(raw)
        self._proposals.submit(raw, answered)

    def _refuse_unbound(self, tag: int, statement: Statement, replies: Replies, looked: int) -> None:
        """Refuse it without counting it against its issuer: anybody may have replayed it."""
        self._checks.forget([statement.raw])

        def again() -> None:
            # From the start: the confirmed state may have it on the log, from before binding was required.
            self._start([(tag, self._checks.expect([statement.raw])[0])], replies, CONFIRMED)

        if self._may_refuse(tag, replies, looked, again):
            self._metrics.refused.labels(Outcome.LEDGER_BINDING_REQUIRED.fact).inc()
            replies.put(to_result(tag, Rejected(Outcome.LEDGER_BINDING_REQUIRED, None)))

    def _limited(self, statement: Statement, account: str, is_new: bool) -> Unordered | None:
        """Return the refusal if too many of the issuer's statements were rejected, or its budget is spent."""
        if wait_ms := self._rejections.wait_ms(account):
            self._metrics.refused.labels("too_many_rejections").inc()
            detail = f"too many statements of {statement.iss} were rejected: send it again later"
            return Unordered(True, detail, wait_ms)
        if is_new and self._budgets is not None and (wait_ms := self._budgets.wait_ms(statement.iss)):
            self._metrics.budget_refusals.inc()
            return Unordered(True, self._budgets.describe(statement.iss), wait_ms)
        return None

    def _may_refuse(
        self, tag: int, replies: Replies, looked: int, again: Callable[[], None], issuer: str | None = None
    ) -> bool:
        """Whether the state here is confirmed. If not, look `again` once it is, or have the sender send it again: what
        we have not executed yet may well enrol a key, or bring a contract that takes the statement. `issuer`: who
        signed it, where that is certain; what waits counts against them.
        """
        ready, state = self._readiness()
        if not ready:
            replies.put(to_result(tag, Unordered(False, state, RETRY_MS)))
        elif looked < CONFIRMED:
            if issuer is not None:
                self._rejections.begun(issuer)
            self._confirming.ask(partial(self._confirmed, tag, replies, again, issuer))
        return ready and looked == CONFIRMED

    def _confirmed(
        self, tag: int, replies: Replies, again: Callable[[], None], issuer: str | None, why_not: str | None
    ) -> None:
        if issuer is not None:
            self._rejections.ended(issuer)
        if why_not is not None:
            replies.put(to_result(tag, Unordered(False, why_not, RETRY_MS)))
            return
        try:
            again()
        except Exception:
            self._failed(tag, replies)

    def _unknown_key(self, tag: int, checked: Checked, replies: Replies, looked: int) -> None:
        """Nobody we know signed this, so its signature could not be checked, and it is not ordered: what is ordered
        stays on every disk. Its enrolment may be on its way, though: look again for a moment.
        """
        self._checks.forget([checked.raw])

        def look(looked: int) -> None:
            self._start([(tag, self._checks.expect([checked.raw])[0])], replies, looked)

        if looked < KEY_LOOKS_MAX and len(self._looking) < LOOKING_MAX_STATEMENTS:

            def look_again() -> None:
                self._looking.discard(waiting)
                look(looked + 1)

            waiting = asyncio.get_running_loop().call_later(KEY_LOOK_S, look_again)
            self._looking.add(waiting)
            return
        if not self._may_refuse(tag, replies, looked, partial(look, CONFIRMED)):
            return
        statement = checked.statement
        known = statement is not None and self._chain.state.get(participant_key(statement.iss)) is not None
        self._metrics.refused.labels((Outcome.KEY_UNKNOWN if known else Outcome.ISSUER_UNKNOWN).fact).inc()
        # One answer for both: who is enrolled is not for strangers to find out.
        replies.put(to_result(tag, Rejected(Outcome.KEY_UNKNOWN, None)))
