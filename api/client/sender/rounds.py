"""Tries once to send what a queue holds, for callers that choose the moment and the client themselves."""

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from comity._api.client.errors import ClientError, GatewayDown, Overloaded, ProblemError, Unavailable, Unreachable
from comity._api.client.sender.queue import INCIDENT, Entry, Refusal, State
from comity._api.client.sender.sender import Report, Sender, size_of, submit
from comity._api.client.sender.verdicts import OTHER_LEDGER, Handling, classify

# These errors end a round: the next attempt would take as long and fail in the same way.
ROUND_ENDING_ERRORS = (Unreachable, Overloaded, GatewayDown)
_EARLY_BUDGET_S = 0.25


@dataclass(slots=True)
class SendResult:
    """The result of one round of sending. `last_error` explains pending items; `refusals` lists permanent failures.

    `committed` counts statements that are on the log but not final yet. They are resent in the next round.
    """

    final: int = 0
    refused: int = 0
    batches: int = 0
    waiting: int = 0  # statements and batches that are still to be sent
    last_error: ClientError | None = None
    refusals: list[Refusal] = field(default_factory=list)
    committed: int = 0


def trying_once(link: Any) -> Any:
    """Return a client that does not retry, if there is one: the sender decides when to retry."""
    return link.trying_once() if hasattr(link, "trying_once") else link


class Round:
    def __init__(self, sender: Sender, link: Any, on_refusal: Callable[[Refusal], None]) -> None:
        self.result = SendResult()
        self.link = trying_once(link)
        self._sender, self._queue, self._on_refusal = sender, sender.queue, on_refusal
        self._not_final: set[int] = set()
        self._tried: set[int] = set()

    @property
    def has_ended(self) -> bool:
        error = self.result.last_error
        # The gateway of another ledger must not get the files either.
        return isinstance(error, ROUND_ENDING_ERRORS) or getattr(error, "code", "") == OTHER_LEDGER

    @property
    def is_blocked(self) -> bool:
        """Whether every further statement would fail in the same way. Files may still pass."""
        return self.has_ended or isinstance(self.result.last_error, Unavailable)

    def _note(self, error: ClientError | OSError) -> None:
        self.result.last_error = error if isinstance(error, ClientError) else ClientError(f"the outbox failed: {error}")

    async def send_urgent(self, subject: str | None = None) -> None:
        """Send the incidents, of one subject or of all, and what they must follow. Each is tried once."""
        while not self.is_blocked:
            due = [each for each in self._queue.urgent() if each.seq not in self._tried and subject in (None, each.sub)]
            if not due:
                return
            report = await self._submit([min(due, key=lambda each: each.kind != INCIDENT)])
            self._tried.update(each.seq for each, _ in report.deferred)

    async def send(self, subject: str, *, only: bool = False) -> None:
        """Send a subject's statements until one must wait. Any incident goes first, or with `only`, its own."""
        while True:
            await self.send_urgent(subject if only else None)
            head = self._queue.head(subject)
            if self.is_blocked or head is None or head.seq in self._tried:
                return
            most = self._sender.window if hasattr(self.link, "submit_many") else 1
            wave = self._queue.wave([head], most, lambda _: False, self._sender.pace.size_bytes(time.monotonic()))
            report = await self._submit(wave)
            if report.failure is not None:
                return
            if len(report.deferred) == len(wave):
                self._tried.add(head.seq)

    async def _submit(self, wave: Sequence[Entry]) -> Report:
        # After one wait for finality has timed out, wait only for commitment.
        wait = "committed" if self.result.committed else "final"
        start_s = time.monotonic()
        results = await submit(self.link, wave, wait=wait)
        end_s = time.monotonic()
        try:
            report = self._sender.settle(wave, results)
        except OSError as error:
            self._note(error)
            self._tried.update(each.seq for each in wave)
            return Report(failure=self.result.last_error)
        self._sender.pace.observe(size_of(wave), start_s, end_s, report.failure)
        for entry, receipt in report.recorded:
            if receipt is not None and not receipt.final:
                self._not_final.add(entry.seq)
                self.result.committed += 1
            elif self._sender.trust is None:
                self.result.final += 1
        for entry, refusal in report.refused:
            self._on_refusal(self._queue.refusal(entry, refusal))
        if report.deferred:
            self.result.last_error = report.failure or report.deferred[0][1]
        return report

    async def confirm(self, subject: str | None = None) -> None:
        """Finish the recorded statements: wait until they are final, and verify their proofs."""
        for state in (State.COMMITTED, State.FINAL):
            after = 0
            while not self.is_blocked and (page := self._queue.in_state(state, after, 1)):
                (entry,), after = page, page[0].seq
                if subject not in (None, entry.sub) or entry.seq in self._not_final:
                    continue
                if state == State.COMMITTED or self._sender.trust is None:
                    await self._submit(page)
                    continue
                try:
                    self.result.final += await self._sender.prove_with_neighbours(self.link, entry)
                except (ClientError, OSError) as error:
                    self._note(error)
                    if getattr(error, "code", "") != "not_found":  # the other proofs would fail too
                        return

    async def upload(self, *, yields: bool = False) -> None:
        """Upload the files. If it `yields`, statements that are signed meanwhile are sent between the parts."""
        after, last_seq = 0, self._queue.last_seq()
        while not self.has_ended and (file := self._queue.next_file(after, of_recorded=False)) is not None:
            after = file.number
            try:
                while not await self._sender.upload_part(self.link, file):
                    if yields and last_seq != (last_seq := self._queue.last_seq()):
                        for subject in [subject for _, subject in self._queue.heads()]:
                            await self.send(subject)
                self.result.batches += 1
            except (ClientError, OSError) as error:
                self._note(error)
                if isinstance(error, ProblemError) and classify(error) is Handling.REFUSED:
                    self._on_refusal(Refusal(error, files=(file.data,)))


class EarlySubjects:
    """Gives the subjects that are too early only a moment of each round, in turn, so that they delay no vehicle."""

    def __init__(self) -> None:
        self._tried_s: dict[str, float] = {}

    async def send(self, attempt: Round, subjects: set[str]) -> None:
        tried_s = self._tried_s = {each: self._tried_s.get(each, 0.0) for each in subjects}
        end_s = time.monotonic() + _EARLY_BUDGET_S
        for subject in sorted(subjects, key=tried_s.__getitem__):
            tried_s[subject] = time.monotonic()
            await attempt.send(subject)
            if time.monotonic() > end_s:
                return
