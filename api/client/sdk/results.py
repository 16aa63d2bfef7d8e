"""What a connection returns, and the checks that make it more than the gateway's word. No network is used."""

import os
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.client.errors import ClientError, NotFound, RejectedStatement, UnexpectedAnswer, UntrueAnswer
from comity._api.client.receipt import Receipt
from comity._api.client.responses import Event, check_certificate_subject
from comity._api.client.sdk import records
from comity._api.client.sdk.record import Record
from comity._api.client.usage_warnings import warn
from comity._contracts.proofs.assessment.result import Assessment, InOrder
from comity._contracts.proofs.file_verifier import verify_file
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._contracts.reference.advice import ADVICE
from comity._ledger.statement import Statement
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.proof_check import Verdict

_ADVICE = "no signed change of keys explains that, so distrust this gateway"


class Provable(NamedTuple):
    """The records of a contract that have a status proof: their name in the gateway's paths, and their type."""

    collection: str
    type: type[Record]


PROVABLE = {
    "escort": Provable("movements", records.Movement),
    "declaration": Provable("declarations", records.Declaration),
    "document": Provable("documents", records.OfficialDocument),
    "registry": Provable("participants", records.Participant),
}


@dataclass(frozen=True)
class Result[T]:
    """A statement that is final, and whose proof has been verified. That does not say that its news is good.

    Attributes:
        statement: What was signed.
        index: Its position in the log.
        proof: Its tlog-proof, which anybody can verify offline together with `statement.raw`.
        state: The state in which it left its record, or None if the gateway does not know that.
        later: The statements about the record that came after it, and that `record` already shows. Usually none.

    `state` and `later` are the gateway's word.
    """

    statement: Statement = field(repr=False)
    index: int
    proof: bytes = field(repr=False)
    state: str | None
    later: tuple[Event, ...]
    _record: T | None = field(repr=False)
    _receipt: Receipt = field(repr=False)

    @property
    def record(self) -> T:
        """The record as the statement left it, unless there are `later` ones or a deadline has passed since.

        Raises `NotFound` if the signer may not read the record.
        """
        if self._record is None:
            detail = f"{self.statement.iss} may not read {self.statement.sub}"
            raise after_recording(NotFound("not_found", {"status": 404, "detail": detail}), self._receipt)
        return self._record


@dataclass(frozen=True)
class Certificate:
    """A crossing certificate that has been verified as authentic.

    Attributes:
        raw: The file.
        assessment: What stands against the crossing, and as of when.
        summary: Its content in one sentence.
    """

    raw: bytes = field(repr=False)
    assessment: Assessment = field(repr=False)
    summary: str

    @property
    def in_order(self) -> bool:
        """Whether the crossing has ended, the file shows all of its records, and nothing in them is adverse."""
        return self.assessment.in_order is InOrder.YES

    @property
    def adverse(self) -> bool:
        """Whether something adverse stands, such as a loss. If neither is true, `assessment.in_order` says why."""
        return self.assessment.in_order is InOrder.NO

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write the file, for `comity verify` or a bank."""
        if Path(path).suffix.lower() == ".pdf" and not self.assessment.pdf:
            warn(f"{path} will not be a PDF: fetch one with certificate_pdf(), or name this file .crossing")
        Path(path).write_bytes(self.raw)


def after_recording(cause: Exception, receipt: Receipt) -> ClientError:
    """Return the error of a call whose statement is on the ledger, so that it says so."""
    error = cause if isinstance(cause, ClientError) else UnexpectedAnswer(repr(cause))
    if error is not cause:
        error.__cause__ = cause
    error.args = (f"the statement is recorded at index {receipt.index}, so do not sign it again; but then: {error}",)
    error.receipt = receipt
    return error


def add_advice(error: RejectedStatement) -> None:
    """Add to the message what the outcome means and what to do, unless only a later release knows the outcome."""
    for outcome, advice in ADVICE.items():
        if outcome == error.outcome_code:
            error.args = (f"{error}. {advice.means} {advice.do}",)


def verified(file: bytes, trust: bytes) -> Verification:
    """Verify a file that a gateway has just sent. Raises UntrueAnswer."""
    found = verify_file(file, "", Context(trust, at_s=int(time.time()), present=True))
    if not found.holds:
        faults = "; ".join(f"{each.name}: {each.detail}" for each in found.checks if each.verdict is Verdict.FAILS)
        raise UntrueAnswer(f"the {found.kind} does not verify: {faults}; {_ADVICE}")
    return found


def attached_certificate(pdf: bytes, mrn: str) -> bytes:
    """Return the certificate that a verified PDF carries. Raises ClientError unless it is of this movement."""
    from comity._contracts.proofs.pdf_attachments import read_attachments  # the PDF library is slow to load

    if not pdf.startswith(b"%PDF-"):
        raise UnexpectedAnswer("expected a PDF, got another kind of proof")
    return check_certificate_subject(read_attachments(pdf)[0] or b"", mrn)


def record_in(found: Verification, contract: str) -> Any:
    """Return the record of a verified status proof, or None if it proves that there is none."""
    view = found.facts["record"]
    return None if view is None else PROVABLE[contract].type(view, found.facts["block_time_ms"])


def certified_size(certificate: bytes) -> int:
    """Return the size of the ledger that a certificate proves."""
    # This imports most contract versions, which a client that fetches no certificate does not need.
    from comity._contracts.proofs.certificate import parse_certificate

    return parse_checkpoint(parse_note(parse_certificate(certificate).checkpoint_note).text).size
