"""Verifies a file, or audits an archive, in one call. The light install is enough.

No result can be mistaken for a yes: an authentic file may record a loss, so the caller must say what it asks.
"""

import os
import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

from comity._api.client.answer import Answer
from comity._api.client.sources import open_source
from comity._contracts.audit.replay import ContractReplay
from comity._contracts.proofs.file_verifier import KINDS, kind_of, verify_file
from comity._contracts.proofs.sibling_statement import sibling_statement
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._ledger.audit.report import AuditReport
from comity._ledger.audit.run import audit_archive
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.paths import exists
from comity._ledger.statement import Statement
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.proof_check import Verdict

Location = str | os.PathLike[str]
File = bytes | Location
# One more than any parser takes, so that it refuses a larger file for its size.
_READ_BYTES = max(each.max_bytes for each in KINDS) + 1


@dataclass(frozen=True)
class Answers:
    """The three answers about a file. In an `if`, the object itself raises TypeError.

    Attributes:
        authentic: Whether its signatures and proofs are right. `UNKNOWN` if it has no proof that this release reads.
        in_order: Whether the crossing has ended, the file shows all of its records, and nothing in them is adverse.
        current: Whether the ledger still says the same. `NOT_ASKED` without `against`, and `EXPIRED` for an old pass.
        failures: Each check that failed, in words.
        verification: Its summary, facts, remarks and checks.
    """

    authentic: Answer
    in_order: Answer
    current: Answer
    failures: tuple[str, ...]
    verification: Verification = field(repr=False)

    def __bool__(self) -> NoReturn:
        raise TypeError("a file has three answers: test .authentic, .in_order or .current")

    def __str__(self) -> str:
        answers = f"authentic: {self.authentic}, in order: {self.in_order}, current: {self.current}"
        return "\n".join((answers, *self.failures))


@dataclass(frozen=True)
class AuditResult:
    """The result of an audit. In an `if`, the object itself raises TypeError.

    Attributes:
        valid: Whether every check passed, and the whole log was executed again. A valid log can record a loss.
        report: The faults, and what needs attention.
    """

    valid: bool
    report: AuditReport = field(repr=False)

    def __bool__(self) -> NoReturn:
        raise TypeError("test .valid, and read .report for what a valid archive records")


def verify(
    file: File,
    trust: File | Sequence[File],
    *,
    statement: Statement | File | None = None,
    against: Location | Sequence[Location] = (),
) -> Answers:
    """Say whether a file is authentic, in order and current, as `comity verify` does.

    Args:
        file: The path or the bytes of a certificate or any other proof. Of a PDF, only the attached proof is verified.
        trust: The path or the bytes of your trust file. For a journey, a list with one for each ledger.
        statement: For a tlog-proof, its statement. By default, the `.cose` file beside it.
        against: A gateway or an archive to ask whether it is current, or one for each ledger. Only this uses a network.

    Raises:
        OSError: A file cannot be read.
        LedgerError: The trust file is invalid, or the statement is missing. An invalid `file` raises nothing.
        SourceUnavailable: `against` could not be compared with the file.
    """
    data = _read("file", file)
    policies = [_trust(each) for each in (trust if isinstance(trust, list | tuple) else [trust])]
    if not policies:
        raise Misuse("trust: expected a trust file, got none")
    path = Path(file) if isinstance(file, str | os.PathLike) else None
    name = "" if path is None else path.name
    kind = kind_of(data, name)
    raw_statement = None
    if kind is not None and kind.needs_statement:
        raw_statement = _statement(statement, path)
    elif kind is not None and statement is not None:  # the caller would take the answers for that statement's
        raise Misuse(f"statement: it applies only to a tlog-proof or a single receipt, got {kind.what}")
    with ExitStack() as stack:
        locations = [against] if isinstance(against, str | os.PathLike) else against
        sources = tuple(stack.enter_context(open_source(os.fspath(each))) for each in locations)
        context = Context(
            policies[0], int(time.time()), raw_statement, other_policies=tuple(policies[1:]), sources=sources
        )
        return _answers(verify_file(data, name, context))


def audit(archive: Location, trust: File, *, jobs: int = 1) -> AuditResult:
    """Verify every file of an archive's folder offline, and execute its contracts again, in `jobs` processes.

    `trust` is as for `verify`. `audit_archive` has further options, and lists the exceptions.
    """
    report = audit_archive(Path(archive), _trust(trust), ContractReplay(), jobs)
    return AuditResult(report.holds, report)


def _answers(found: Verification) -> Answers:
    assessment = found.assessment
    has_no_proof = assessment.later_format or found.kind == "unknown" or assessment.pdf in ("no_proof", "unreadable")
    otherwise = Answer.UNKNOWN if has_no_proof else Answer.NO
    return Answers(
        authentic=Answer.YES if assessment.authentic else otherwise,
        in_order=Answer(assessment.in_order),
        current=Answer(assessment.current),
        failures=tuple(f"{each.name}: {each.detail}" for each in found.checks if each.verdict is Verdict.FAILS),
        verification=found,
    )


def _statement(given: Statement | File | None, proof: Path | None) -> bytes:
    if given is not None:
        return given.raw if isinstance(given, Statement) else _read("statement", given)
    beside = proof and sibling_statement(proof)
    if beside is None or beside == proof or not exists(beside):
        raise Misuse("statement: expected it, because this kind of proof does not contain its statement")
    return _read("statement", beside)


def _trust(given: object) -> bytes:
    """Refuse an invalid trust file, under which every honest file would look forged."""
    data = _read("trust", given)
    try:
        parse_policy(data)
    except Malformed as error:
        raise Malformed(error.code, f"trust: expected a trust file: {error.args[0]}") from error
    return data


def _read(name: str, given: object) -> bytes:
    if isinstance(given, bytes | bytearray | memoryview):
        return bytes(given)
    if not isinstance(given, str | os.PathLike):
        raise Misuse(f"{name}: expected a path or bytes, such as a certificate's `raw`, got {type(given).__name__}")
    with open(given, "rb") as file:
        return file.read(_READ_BYTES)
