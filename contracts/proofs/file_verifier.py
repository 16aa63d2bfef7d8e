"""Detects and verifies, offline, every kind of file that `comity verify` accepts.

A file's content decides its kind. Its name is used only if the content is not recognised, so that the message can say
what is wrong with a damaged file. Invalid input never raises an exception. Every report says what was checked, in which
order, and what such a file cannot prove (`not_checked`).

The caller reads the files, supplies the time and prints the results.

To add a kind, add a row to `KINDS`. Its `check` gets the bytes and a `Context`, and returns a `Verification`. A kind
imports what it needs only when it is used, so a single proof is verified quickly.

## Kinds of file

| file | what it proves | as of |
| --- | --- | --- |
| `.pdf` | [what its attached crossing or journey does](#verify-a-pdf) | that attachment |
| `.crossing` | [a whole crossing](#the-crossing-certificate) | its checkpoint |
| `.journey` | [a journey across several borders](docs/reference/journeys.md) | its oldest leg |
| `.pass` | that this vehicle may cross with these customs seals | now, for `pass_minutes` |
| `.status-proof` | a record's state, or its absence | the newest final block, which may be hours old |
| `.tlog-proof`, beside its statement | that the statement is final | the times of both sides' cosignatures |
| `.cose`, a SCITT transparent statement | the same, by a COSE receipt of each authority | no time |
| `.receipt`, beside its statement | that one authority has it; for use while the other is down | no time |

You can fetch proofs of whatever you may see. Only customs and auditors get proofs of absence, because these reveal
which records exist. If your trust file requires [national signatures](docs/reference/keys.md#national-signatures),
fetch with `--further`.

For the proof of a statement, `comity verify` prints its kind, subject, signer, time and payload. With `--json`, these
are in `statement`. A check's `code`, such as `quorum_not_met`, is stable, but its `detail` may change.

If a file has a newer format than your release knows, `comity verify` checks it as far as it can, and exits with 1 if a
check fails. Otherwise it answers "Not verified: it claims a later format", and exits with 3. As exceptions, a newer
`.cose` or `.receipt` file, or an unknown kind of evidence, is simply invalid.

A crossing pass in a newer format opens no gate until the gate's software is updated. Its format is signed, so a forger
cannot make a pass merely look newer.
"""

import json
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from comity._contracts.proofs.assessment.proofs import assess_statement
from comity._contracts.proofs.freshness.check import compare_with_ledger
from comity._contracts.proofs.later_formats import known_part, not_verified
from comity._contracts.proofs.verifier_types import CheckList, Context, Verification

if TYPE_CHECKING:
    from comity._ledger.tlog.proof_check import ProofReport

__all__ = ["KINDS", "CheckList", "Context", "FileKind", "Verification", "all_not_checked", "kind_of", "verify_file"]


@dataclass(frozen=True, slots=True)
class FileKind:
    """A kind of verifiable file: its name, description, usual suffix and size limit, and how to detect and check it."""

    name: str
    what: str
    suffix: str
    max_bytes: int
    sniff: Callable[[bytes], bool]
    check: Callable[[bytes, Context], Verification]
    # True if the statement that it proves must be supplied as a separate file.
    needs_statement: bool = False


# How zip and gzip files begin.
_COMPRESSED = (b"PK\x03\x04", b"\x1f\x8b")


def kind_of(data: bytes, name: str = "") -> FileKind | None:
    """Detect a file's kind by its content, or else by its name. Return None if neither is recognised."""
    for kind in KINDS:
        if kind.sniff(data):
            return kind
    if (readable := known_part(data)) is not None:
        return kind_of(readable, name)
    return next((kind for kind in KINDS if name.lower().endswith(kind.suffix)), None)


def verify_file(data: bytes, name: str, context: Context) -> Verification:
    """Verify a proof, receipt, status proof, crossing pass, crossing certificate, journey, disclosure or evidence.

    A certificate or journey may be a PDF. Only its attached proof is verified, so show the reader `proven_boxes`.
    An invalid or unrecognised file gives failed checks, never an exception.

    Args:
        data: The file's bytes, which decide its kind.
        name: The file's name. Its suffix is used only if the content is not recognised. May be empty.
        context: The trusted policy, the current time, and any other input, such as the statement of a proof.

    Returns:
        The checks, the facts in the file, and the `assessment`: whether it is authentic, in order and current. Trust
        the facts only if `holds` is true.

    Raises:
        SourceUnavailable: The context has sources, and none of them could be compared with the file.
        TypeError: A path or an object was given in place of its bytes.
    """
    _require_bytes("data", data, "Path(...).read_bytes()")
    _require_bytes("context.policy", context.policy, "Path(...).read_bytes()")
    checks = CheckList()
    if (readable := known_part(data)) is not None:
        return not_verified(verify_file(readable, name, context))
    kind = kind_of(data, name)
    if kind is None:
        known = ", ".join(f"{each.what} ({each.suffix})" for each in KINDS)
        packed = "a compressed file, unpack it first; " if data.startswith(_COMPRESSED) else ""
        checks.fails("kind", f"nothing that can be verified: {packed}expected one of {known}")
        return Verification("unknown", checks.made)
    if kind.name == "pdf":  # it has its own answer to a file that is too large, and a source gets only its proof
        return kind.check(data, context)
    if len(data) > kind.max_bytes:
        checks.fails("size", f"too large for {kind.what}: expected at most {kind.max_bytes} bytes, got {len(data)}")
        return Verification(kind.name, checks.made)
    if kind.needs_statement and context.statement is not None:
        _require_bytes("context.statement", context.statement, "statement.raw")
    return compare_with_ledger(kind.check(data, context), data, context)


def _require_bytes(name: str, value: object, example: str) -> None:
    if not isinstance(value, bytes | bytearray | memoryview):
        raise TypeError(f"{name}: expected bytes, such as `{example}`, got {type(value).__name__}")


def all_not_checked(verifications: Sequence[Verification]) -> list[str]:
    """Return everything that these verifications could not check, without duplicates."""
    return list(dict.fromkeys(line for each in verifications for line in each.not_checked))


# --- C2SP tlog-proof -------------------------------------------------------------------------------------------------

_TLOG_PROOF = b"c2sp.org/tlog-proof@"
_MAX_PROOF_BYTES = 353_621  # a test keeps this equal to `ledger.tlog.proof.MAX_PROOF_BYTES`


def _is_tlog_proof(data: bytes) -> bool:
    """Detect a tlog-proof, even with a byte order mark or in UTF-16, so that the error can explain the problem."""
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        data = data[2 : 2 + 2 * len(_TLOG_PROOF)].replace(b"\x00", b"")
    return data.removeprefix(b"\xef\xbb\xbf").startswith(_TLOG_PROOF)


def _check_tlog_proof(data: bytes, context: Context) -> Verification:
    from comity._ledger.tlog.proof_check import NOT_CHECKED, check_proof

    if context.statement is None:
        checks = CheckList()
        checks.fails("statement", "a proof needs its statement, which is a separate file: name it")
        return Verification("tlog-proof", checks.made, NOT_CHECKED)
    report = check_proof(context.policy, data, context.statement)
    return _of_statement(Verification("tlog-proof", report.checks, NOT_CHECKED), report)


def _of_statement(found: Verification, report: ProofReport) -> Verification:
    """Add what the proof of a statement shows."""
    from comity._contracts.proofs.statement_facts import statement_facts

    statement = report.statement
    found.facts |= {
        "index": report.index,
        "tree_size": report.checkpoint.size if report.checkpoint else None,
        "statement": None if statement is None else statement_facts(statement),
        "cosigned_at_s": report.cosigned_at_s,
    }
    found.tree, found.pin = report.checkpoint, report.pin
    if found.holds and statement is not None:
        found.assessment = assess_statement(statement, report.cosigned_at_s)
    return found


# --- disclosure of private fields ------------------------------------------------------------------------------------

# An array of four or five, its format, and the start of a statement as a byte string.
_DISCLOSURE = re.compile(rb"(\x84\x01|\x85\x02)(\x58.|\x59..)\xd2\x84", re.DOTALL)
_MAX_DISCLOSURE_BYTES = 5 * 1024 * 1024  # a test keeps this equal to that of `contracts.proofs.disclosure`


def _check_disclosure(data: bytes, context: Context) -> Verification:
    from comity._contracts.kernel.plain_view import plain_json_view
    from comity._contracts.proofs.disclosure import NOT_CHECKED, check_disclosure

    report = check_disclosure(context.policy, data)
    fields = {each.name: plain_json_view(each.value) for each in report.fields} if report.holds else {}
    summary = "; ".join(f"{name}: {json.dumps(value, ensure_ascii=False)}" for name, value in fields.items())
    found = Verification("disclosure", report.checks, NOT_CHECKED, {"fields": fields}, summary)
    return found if report.proof is None else _of_statement(found, report.proof)


# --- formats of this project, or of others with a profile of this project's ------------------------------------------

# The start of the unprotected header: a map with one label, 394 for receipts or 396 for a proof.
_RECEIPTS_HEADER = b"\xa1\x19\x01\x8a"
_PROOF_HEADER = b"\xa1\x19\x01\x8c"
_STATUS_PROOF = b"\x87\x70comity.status.v1"
_PASS = b"\xd8\x62\x84"
# Tests keep these equal to the limits of `ledger.tlog.receipt`, `ledger.state.status_proof`,
# `contracts.proofs.crossing_pass` and `ledger.evidence.bundle`.
_MAX_TRANSPARENT_BYTES = 98_368
_MAX_RECEIPT_BYTES = 4_096
_MAX_STATUS_PROOF_BYTES = 539_824
_MAX_PASS_BYTES = 16_384
_EVIDENCE = b"dtypercomity.evidence.v1"  # CBOR: the text `type`, then the text of 18 characters
_EVIDENCE_WITHIN_BYTES = 8 * 1024
_MAX_EVIDENCE_BYTES = 1_048_576


def _unprotected_header_start(data: bytes) -> bytes:
    """Return the first four bytes after the protected header of a COSE_Sign1, or empty bytes for other data."""
    for start, width in ((b"\xd2\x84\x58", 1), (b"\xd2\x84\x59", 2)):
        if data.startswith(start):
            end = 3 + width + int.from_bytes(data[3 : 3 + width], "big")
            return data[end : end + 4]
    return b""


def _check_transparent(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.proof_verifiers import check_transparent

    return check_transparent(data, context)


def _check_receipt(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.proof_verifiers import check_receipt

    return check_receipt(data, context)


def _check_status_proof(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.proof_verifiers import check_status_proof

    return check_status_proof(data, context)


def _is_pass(data: bytes) -> bool:
    if data.startswith(_PASS):
        return True
    from comity._contracts.proofs.pass_code import scanned_text

    return scanned_text(data) is not None


def _check_pass(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.proof_verifiers import check_pass

    return check_pass(data, context)


def _check_evidence(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.evidence_verifier import evidence_verification

    return evidence_verification([context.policy], data)


# --- crossing certificate ------------------------------------------------------------------------------------------

# A test keeps these equal to `contracts.proofs.certificate.START` and `MAX_CERTIFICATE_BYTES`.
_CROSSING = b"\x86\x72comity.crossing.v1"
_ABRIDGED_CROSSING = b"\x87\x72comity.crossing.v2"
_TIMELINE_CROSSINGS = tuple(b"\x88\x72comity.crossing.v%d" % number for number in (3, 4, 5, 6, 7))
_MAX_CROSSING_BYTES = 4 * 1024 * 1024


def _check_crossing(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.assessment.certificate import assess_certificate
    from comity._contracts.proofs.certificate_check import check_certificate
    from comity._contracts.proofs.certificate_facts import certificate_facts, cited_legs

    report = check_certificate(context.policy, data)
    cited = tuple(
        f"the previous leg that {ucr} cites: {each.number} on {each.ledger or '?'}, SHA-256 {each.sha256.hex() or '?'}"
        for ucr, each in cited_legs(report)
    )
    not_checked = (*report.not_checked, *cited)
    found = Verification("crossing", report.checks, not_checked, certificate_facts(report), report.summary)
    found.tree, found.pin = report.checkpoint, None if report.quorum is None else report.quorum.pin
    found.assessment = assess_certificate(report)
    return found


# A test keeps these equal to those of `contracts.proofs.journey.file`.
_JOURNEY = b"\x82\x71comity.journey.v1"
_MAX_JOURNEY_BYTES = 16 * 1024 * 1024


def _check_journey(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.journey.check import journey_verification

    return journey_verification(data, context)


_MAX_PDF_BYTES = 24 * 1024 * 1024  # a test keeps this equal to that of `contracts.proofs.pdf_attachments`


def _check_pdf(data: bytes, context: Context) -> Verification:
    from comity._contracts.proofs.pdf_verifier import pdf_verification

    def verify_attached(proof: bytes) -> Verification | None:
        kind = kind_of(proof)
        return verify_file(proof, "", context) if kind and kind.name in ("crossing", "journey") else None

    return pdf_verification(data, context, verify_attached)


KINDS: tuple[FileKind, ...] = (
    FileKind(
        "tlog-proof",
        "the proof of a statement, C2SP tlog-proof",
        ".tlog-proof",
        _MAX_PROOF_BYTES,
        _is_tlog_proof,
        _check_tlog_proof,
        needs_statement=True,
    ),
    FileKind(
        "transparent-statement",
        "a statement with its COSE receipts, RFC 9943",
        ".cose",
        _MAX_TRANSPARENT_BYTES,
        lambda data: _unprotected_header_start(data) == _RECEIPTS_HEADER,
        _check_transparent,
    ),
    FileKind(
        "receipt",
        "the COSE receipt of one validator, RFC 9942",
        ".receipt",
        _MAX_RECEIPT_BYTES,
        lambda data: _unprotected_header_start(data) == _PROOF_HEADER,
        _check_receipt,
        needs_statement=True,
    ),
    FileKind(
        "status-proof",
        "the proof of a record's present state",
        ".status-proof",
        _MAX_STATUS_PROOF_BYTES,
        lambda data: data.startswith(_STATUS_PROOF),
        _check_status_proof,
    ),
    FileKind(
        "pass",
        "a crossing pass",
        ".pass",
        _MAX_PASS_BYTES,
        _is_pass,
        _check_pass,
    ),
    FileKind(
        "evidence",
        "evidence against signers",
        ".evidence",
        _MAX_EVIDENCE_BYTES,
        lambda data: _EVIDENCE in data[:_EVIDENCE_WITHIN_BYTES] and data[:1] in (b"\xa3", b"\xa4", b"\xa5"),
        _check_evidence,
    ),
    FileKind(
        "crossing",
        "a crossing certificate",
        ".crossing",
        _MAX_CROSSING_BYTES,
        lambda data: data.startswith((_CROSSING, _ABRIDGED_CROSSING, *_TIMELINE_CROSSINGS)),
        _check_crossing,
    ),
    FileKind(
        "journey",
        "a journey file",
        ".journey",
        _MAX_JOURNEY_BYTES,
        lambda data: data.startswith(_JOURNEY),
        _check_journey,
    ),
    FileKind(
        "disclosure",
        "a disclosure of private fields",
        ".disclosure",
        _MAX_DISCLOSURE_BYTES,
        lambda data: _DISCLOSURE.match(data) is not None,
        _check_disclosure,
    ),
    FileKind("pdf", "a printed certificate", ".pdf", _MAX_PDF_BYTES, lambda data: data.startswith(b"%PDF"), _check_pdf),
)
