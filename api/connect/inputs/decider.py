"""Turns the messages of the inbox into statements. A message is done once the verified log has all of them."""

import logging
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from comity._api.client.errors import ProblemError, RejectedStatement
from comity._api.client.receipt import Receipt
from comity._api.client.sender.verdicts import DATE_FAULTS, KEY_FAULTS, Handling, classify
from comity._api.connect.config import ConnectorConfig, Input
from comity._api.connect.dead_letters import DeadLetters, plain_file_name
from comity._api.connect.errors import BadMessageError, NotTakenError, NotYetError, backoff_s, for_one_message
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.inputs.documents import open_event, read_documents
from comity._api.connect.inputs.identity import Identifier
from comity._api.connect.inputs.imports import RELEASE_IMPORT, report_skipped_release
from comity._api.connect.inputs.inbox import DEAD, DONE, Inbox, InboxMessage
from comity._api.connect.inputs.planning import Plan, Planner
from comity._api.connect.inputs.retry_order import RetryOrder
from comity._api.connect.inputs.signing import SignedIntent, Signer
from comity._api.connect.inputs.timing import overtakes_its_cause
from comity._api.connect.ledger import Ledger
from comity._api.connect.redaction import without_values
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.inbound.inputs import DeclarationFile
from comity._api.protocol.early import is_early
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.reference.advice import advice_of
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file

_BATCH_MESSAGES = 32
_LONGEST_RETRY_S = 300.0
_FINAL_WAIT_MS = 5_000
_RESEND_S = 60.0
_ON_THE_LOG = (Outcome.CTI_REUSED, Outcome.ALREADY_ACCEPTED)

_log = logging.getLogger("comity.api.connect._inputs.decider")


@dataclass(frozen=True, slots=True)
class _OutgoingStatement:
    message: InboxMessage
    intent: Intent
    signed: SignedIntent


@dataclass(frozen=True, slots=True)
class Judge:
    """Plans, signs and tries out the next statement of a message. It sends nothing, so `--dry-run` uses it too."""

    records: Records
    planner: Planner
    signer: Signer
    tables: CodeTables
    identifier: Identifier

    def plan(self, source: Input, message: InboxMessage, body: bytes) -> Plan:
        event_id, data = open_event(body)
        if event_id:
            message = replace(message, ids=message.ids._replace(event=event_id))
        documents = read_documents(source, message.name, data, self.tables)
        identities = self.identifier.identify(source, message, data, documents)
        whole = Plan()
        for document, identity in zip(documents, identities, strict=True) if identities else ():
            plan = self.planner.plan(source, document, identity)
            ctis = [*plan.done, *([self.records.cti(plan.next)] if plan.next else [])]
            self.identifier.claim_statements(message, identity, ctis)
            whole = Plan(plan.next, whole.done + plan.done, plan.subject or whole.subject, plan.unchanged)
            if plan.next is not None:
                break
        imports = (each for each in map(self.planner.reading_of, documents) if isinstance(each, DeclarationFile))
        return replace(whole, warnings=tuple(without_values(warning) for file in imports for warning in file.warnings))

    def sign(self, intent: Intent) -> SignedIntent | None:
        """Return the statement if the contracts would accept it, or None if it would change nothing."""
        signed = self.signer.sign(intent, self.records.cti(intent))
        outcome, detail = self.records.try_out(signed.statement, time.time_ns() // 1_000_000)
        if outcome is Outcome.NOTHING_CHANGES:
            _report_outdated_release(intent, detail)
            return None
        if outcome is not Outcome.ACCEPTED:
            raise self.rejection(intent, outcome, detail)
        return signed

    def rejection(self, intent: Intent, outcome: Outcome, detail: str) -> Exception:
        reason = f"{intent.kind} about {intent.subject}: {outcome.fact}" + (f" ({detail})" if detail else "")
        if outcome.fact in KEY_FAULTS + DATE_FAULTS:  # the operator or the registrar has to act
            return NotTakenError(reason, f"registry/{self.records.me.id}")
        record, not_had = self.records.get(intent.key), self.records.kinds_not_yet_had(intent.key)
        if is_early(intent.kind, intent.payload, record, outcome) or overtakes_its_cause(
            intent.kind, record, outcome, intent.names_version, not_had
        ):
            return NotYetError(f"too early for {reason}", intent.key)
        return BadMessageError(f"{reason}. {advice_of(outcome).do}")


class Decider:
    """`catch_up` waits, for a short time, until the follower has read the log past an index."""

    def __init__(
        self,
        config: ConnectorConfig,
        ledger: Ledger,
        inbox: Inbox,
        judge: Judge,
        catch_up: Callable[[int], None],
        is_stopping: Callable[[], bool] = lambda: False,
    ) -> None:
        self._inputs: Mapping[str, Input] = {each.name: each for each in config.inputs}
        self._patience_s = config.patience_s
        self._dead_letters = DeadLetters(config.dead_letters)
        self._client = ledger.client
        self._inbox = inbox
        self._judge = judge
        self._catch_up = catch_up
        self._is_stopping = is_stopping
        # For each record: our statement that the validators have taken and the follower has yet to see, and until when.
        self._in_flight: dict[str, tuple[Intent, float]] = {}
        self._retry_order = RetryOrder()

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        """Send the next statement of each ready message, at most one about a record. Return whether any was ready."""
        self._in_flight = {
            key: (intent, until_s)
            for key, (intent, until_s) in self._in_flight.items()
            if time.monotonic() < until_s and not self._judge.records.is_signed(intent)
        }
        ready = self._inbox.ready(_BATCH_MESSAGES)
        batch: dict[str, _OutgoingStatement] = {}
        consulted = self._judge.records.consulted
        for message in ready:
            if self._is_stopping():  # the rest of the batch waits for the next start
                break
            consulted.clear()
            try:
                with for_one_message(message.name):
                    self._prepare(message, batch)
            except (BadMessageError, NotYetError) as error:
                self._put_aside(message, error, consulted)
        if batch:
            self._submit(list(batch.values()))
        return bool(ready)

    def _prepare(self, message: InboxMessage, batch: dict[str, _OutgoingStatement]) -> None:
        source = self._inputs.get(message.input)
        if source is None:
            raise BadMessageError(f"the configuration no longer has the input {message.input}")
        try:
            plan = self._judge.plan(source, message, self._inbox.body(message))
        except BadMessageError:
            self._check_order(message, batch)
            raise
        intent = plan.next
        if intent is not None:
            self._judge.records.consulted.add(intent.key)
        if plan.done:
            self._forget_final(plan.done)
        self._check_order(message, batch)
        if plan.unchanged is not None and self._inbox.has_waiting_before(message, plan.unchanged.other_ctis):
            key = f"declaration/{plan.unchanged.link.ucr}"
            raise NotYetError(f"an earlier file still waits to amend {key}", key)
        if intent is not None:
            self._inbox.add_ctis(message, [self._judge.records.cti(intent)])
        signed = None if intent is None else self._judge.sign(intent)
        if intent is None or signed is None:
            self._finish(message, plan)
            return
        if signed.openings and source.openings is not None:
            name = plain_file_name(f"{intent.subject}.{signed.statement.id_hex[:16]}.openings")
            replace_file(source.openings / name, signed.openings, PRIVATE_FILE_MODE)
        try:
            for upload in signed.uploads:
                self._client.put_attachment(upload.kind.media_type, upload.data)
        except ProblemError as error:
            raise _refusal(error, intent) from error
        _log_warnings(message, f": {intent.subject}", signed.warnings)
        batch[intent.key] = _OutgoingStatement(message, intent, signed)

    def _check_order(self, message: InboxMessage, batch: Collection[str]) -> None:
        """Raise NotTakenError if the plan rests on a record that is about to change: it may then come out otherwise."""
        for key in sorted(self._judge.records.consulted):
            if key in batch or key in self._in_flight:
                raise NotTakenError(f"waits until the last statement about {key} is final", key)
            if self._retry_order.is_behind(message.seq, key):
                raise NotTakenError(f"waits for an earlier message about {key}", key)

    def _forget_final(self, ctis: Collection[bytes]) -> None:
        """Stop waiting for statements that the follower has seen since this step began."""
        records = self._judge.records
        for key in list(self._in_flight):
            if records.cti(self._in_flight[key][0]) in ctis:
                del self._in_flight[key]

    def _wake_successors(self, message: InboxMessage) -> None:
        for key in self._retry_order.leave(message.seq):
            self._inbox.wake(key)

    def _finish(self, message: InboxMessage, plan: Plan) -> None:
        self._wake_successors(message)
        with self._inbox.transaction():
            if plan.done:
                self._inbox.add_ctis(message, plan.done)
            if plan.unchanged is not None:
                self._judge.planner.link(plan.unchanged)
            self._inbox.settle(message, DONE)
        subject = plan.subject and f": {plan.subject}"
        _log.info("%s: %s is done%s", message.input, plain_file_name(message.name), subject)
        _log_warnings(message, subject, plan.warnings)

    def _submit(self, batch: list[_OutgoingStatement]) -> None:
        raws = [each.signed.statement.raw for each in batch]
        results = self._client.submit_many(raws, wait="final", timeout_ms=_FINAL_WAIT_MS)
        # Also after a rejection: it may mean that the record has moved on, and is judged by the record as it is.
        final = [each.index for each in results if isinstance(each, Receipt) and each.final]
        self._catch_up(max(final, default=-1))
        for each, result in zip(batch, results, strict=True):
            outcome = _outcome(result)
            if isinstance(result, Receipt) or outcome in _ON_THE_LOG:
                self._in_flight[each.intent.key] = each.intent, time.monotonic() + _RESEND_S
            elif outcome is Outcome.NOTHING_CHANGES and self._may_have_other_exports(each.intent):
                reason = f"{each.intent.subject} has this decision already, but the import has other exports"
                self._put_aside(each.message, NotYetError(reason, each.intent.key), [each.intent.key])
            elif outcome is Outcome.NOTHING_CHANGES:
                _report_outdated_release(each.intent, result.detail)
                self._finish(each.message, Plan(subject=each.intent.subject))
            elif outcome is not None:
                rejection = self._judge.rejection(each.intent, outcome, result.detail)
                self._put_aside(each.message, rejection, [each.intent.key])
            else:
                self._put_aside(each.message, _refusal(result, each.intent), [each.intent.key])

    def _may_have_other_exports(self, intent: Intent) -> bool:
        return len(self._judge.records.ucrs_of(intent.payload.get("number", ""))) > 1

    def _put_aside(self, message: InboxMessage, error: Exception, keys: Collection[str]) -> None:
        if isinstance(error, NotTakenError):
            self._retry_order.keep(message.seq, keys)
        else:
            self._wake_successors(message)
        if isinstance(error, NotYetError) and error.may_wait(
            message.attempts, message.waiting_since_s, self._patience_s
        ):
            self._inbox.park(message, backoff_s(message.attempts, _LONGEST_RETRY_S), str(error), error.awaited)
            return
        waited = f"it has waited for {self._patience_s / 3600:g} hours: " if isinstance(error, NotYetError) else ""
        name = f"{message.digest.hex()[:8]}-{plain_file_name(message.name)[-120:]}"
        self._dead_letters.put(message.input, name, self._inbox.body(message), f"{waited}{error}")
        self._inbox.settle(message, DEAD)


def _report_outdated_release(intent: Intent, detail: str) -> None:
    if intent.kind == RELEASE_IMPORT:
        report_skipped_release(intent.subject, intent.payload["number"], detail or "it would change nothing")


def _log_warnings(message: InboxMessage, subject: str, warnings: Collection[str]) -> None:
    for warning in warnings:  # the quoting keeps a file's text from forging a line of the log
        _log.warning("%s: %s%s: %r", message.input, plain_file_name(message.name), subject, warning)


def _outcome(result: Receipt | ProblemError) -> Outcome | None:
    with suppress(ValueError):
        if isinstance(result, RejectedStatement) and classify(result) is not Handling.TRY_AGAIN:
            return Outcome(result.outcome_code)
    return None


def _refusal(error: ProblemError, intent: Intent) -> Exception:
    """Classify a gateway's refusal that is not an outcome known to this release."""
    reason = f"{intent.kind} about {intent.subject}: {error}"
    verdict = classify(error)
    if verdict is Handling.REFUSED:
        return BadMessageError(reason)
    return NotYetError(reason) if verdict is Handling.TOO_EARLY else NotTakenError(reason)
